"""The descriptor of an adapter: plain data, which is all that the manager knows of a product."""

import hashlib
import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.network_controllers.roles import DESCRIPTOR_ROLES, REPORT_ROLE

_LABEL: Final = r"[a-z]([a-z0-9-]{0,61}[a-z0-9])?"
_SECTION: Final = r"[a-z][a-z0-9_]{0,62}"
_FORMAT: Final = r"(?=.{1,63}\Z)netascode(-[a-z0-9]+)+"
_TEXT: Final = r"[^\s\x00-\x1f\x7f]([^\x00-\x1f\x7f]{0,126}[^\s\x00-\x1f\x7f])?"
_GO_ESCAPES: Final = {ord(character): f"\\u{ord(character):04x}" for character in "<>&\u2028\u2029"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Descriptor:
    """The fixed facts of an adapter. An invalid field raises ValueError.

    Attributes:
        type: the value of a NetworkController's `spec.type`.
        format: the value of a config's `modelSource.format`.
        stripe: the only top-level key of a document.
        model_versions: the versions of the data model that the adapter is qualified for.
        sections: the keys below the stripe that a config may manage.
        capabilities: candidates only; an endpoint's status tells which of them work.
        apply_sections: the sections that the adapter is qualified to change. If empty, it only reports, and
            `mode: apply` and the Delete policies are refused.
    """

    type: str
    display_name: str
    format: str
    stripe: str
    model_versions: tuple[str, ...]
    sections: tuple[str, ...]
    capabilities: tuple[str, ...] = ()
    worker_role: str = REPORT_ROLE
    apply_sections: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        checks = {
            "type": _are_valid([self.type], _LABEL),
            "display_name": _are_valid([self.display_name], _TEXT),
            "format": _are_valid([self.format], _FORMAT),
            "stripe": _are_valid([self.stripe], _SECTION),
            "model_versions": _are_valid(self.model_versions, _TEXT, most=16),
            "sections": _are_valid(self.sections, _SECTION, most=64),
            "capabilities": not self.capabilities or _are_valid(self.capabilities, _LABEL, most=32),
            "worker_role": self.worker_role in DESCRIPTOR_ROLES,
            "apply_sections": set(self.apply_sections) <= set(self.sections),
        }
        if invalid := [name for name, is_valid in checks.items() if not is_valid]:
            raise ValueError(f"the descriptor of adapter {self.type!r} has an invalid {', '.join(invalid)}")

    def encode(self) -> str:
        """Return the descriptor as canonical JSON, in the member order and with the escapes of Go's encoder."""
        members = {
            "Type": self.type,
            "DisplayName": self.display_name,
            "NetAsCode": {
                "format": self.format,
                "stripe": self.stripe,
                "modelVersions": sorted(self.model_versions),
                "sections": sorted(self.sections),
            },
            "Capabilities": sorted(self.capabilities) or None,
            "WorkerClusterRole": self.worker_role,
            **({"ApplySections": sorted(self.apply_sections)} if self.apply_sections else {}),
        }
        return json.dumps(members, separators=(",", ":"), ensure_ascii=False).translate(_GO_ESCAPES)

    @property
    def digest(self) -> str:
        """The hex SHA-256 of `encode`. A worker starts only if its digest equals the manager's."""
        return hashlib.sha256(self.encode().encode()).hexdigest()


def _are_valid(values: Sequence[str], pattern: str, *, most: int = 1) -> bool:
    return 1 <= len(set(values)) == len(values) <= most and all(re.fullmatch(pattern, value) for value in values)
