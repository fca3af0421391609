"""Reads `yang_profile`, the release and platform of a device. Upstream's data model has no such key."""

import re
from collections.abc import Iterable
from typing import Final, get_args

from gitops_ctl.api import patterns
from gitops_ctl.api.cisco.iosxe_config import DevicePlatform
from gitops_ctl.nac.inventory import Section
from gitops_ctl.nac.model import NacError, Node

_PLATFORMS: Final = get_args(DevicePlatform)


def read_yang_profile(sections: Iterable[Section]) -> dict[str, Node]:
    """Return the values by key; that of a later section wins."""
    values: dict[str, Node] = {}
    for section in sections:
        values |= {key: node for key, node in section.get("yang_profile", {}).items() if node.value is not None}
    for key, node in values.items():
        if key not in ("release", "platform"):
            raise NacError(f"unknown key {key[:60]!r} in yang_profile", node.origin, hint="use release and platform")
        if key == "release" and not (type(node.value) is str and re.fullmatch(patterns.RELEASE, node.value)):
            hint = 'write it like "17.12", in quotes: without them YAML reads 17.10 as the number 17.1'
            raise NacError("yang_profile.release must be a version as text", node.origin, hint=hint)
        if key == "platform" and node.value not in _PLATFORMS:
            hint = (
                "write it in capitals; every Catalyst from 9200 to 9600 is C9000; without it, keys of any platform pass"
            )
            raise NacError(f"yang_profile.platform must be one of {', '.join(_PLATFORMS)}", node.origin, hint=hint)
    return values
