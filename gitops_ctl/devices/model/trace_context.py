"""Trace context annotations that upgrades inherit from their rollout.

Anyone who can annotate a rollout can set them, so only known keys with well-formed values are copied, and no decision
depends on them.
"""

import re
from collections.abc import Mapping
from typing import Final

from gitops_ctl.devices.model import names

_MAX_LENGTH: Final = 512
_PARENT: Final = r"00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}"
"""W3C Trace Context version 00. An all-zero ID is invalid."""
_STATE_MEMBER: Final = r"[a-z0-9][a-z0-9_*/@-]*=[ -+\--<>-~]+"
"""The value is printable ASCII without commas or equals signs."""
_PATTERNS: Final = {
    names.TRACEPARENT: _PARENT,
    names.UPSTREAM_TRACEPARENT: _PARENT,
    names.TRACESTATE: rf"{_STATE_MEMBER}(, *{_STATE_MEMBER}){{0,31}}",
    names.TRACE_WINDOW_END: r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)",
    names.LIFECYCLE_ID: r"[A-Za-z0-9][\w.:/@-]{0,127}",
}


def extract_trace_context(annotations: Mapping[str, str]) -> dict[str, str]:
    """Return the annotations that upgrades inherit."""
    known = {key: value for key, value in annotations.items() if key in _PATTERNS and len(value) <= _MAX_LENGTH}
    return {key: value for key, value in known.items() if re.fullmatch(_PATTERNS[key], value, re.ASCII)}
