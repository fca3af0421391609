"""Label keys, name validation, and the hash that names profiles and NodeFeatures.

These strings are stored in clusters and must not change.
"""

import re
from typing import Final

from gitops_ctl.core.name_formats import is_subdomain

WORKER_GROUP: Final = "worker.gpustack.ai"
WORKER_API_VERSION: Final = f"{WORKER_GROUP}/v1alpha1"
SOURCE_KIND: Final = "TopologySource"
SOURCE_FINALIZER: Final = f"{WORKER_GROUP}/topology-source"
WORKER_NAMESPACE: Final = "gpustack-system"

TOPOLOGY: Final = "topology.gpustack.ai"
PROFILE: Final = f"{TOPOLOGY}/profile"
SOURCE_UID: Final = f"{TOPOLOGY}/source-uid"
HOSTNAME: Final = "kubernetes.io/hostname"
REGION: Final = "topology.kubernetes.io/region"
ZONE: Final = "topology.kubernetes.io/zone"
READ_ONLY_PARENTS: Final = frozenset({REGION, ZONE})
"""Levels that a snapshot may repeat but never sets."""

RESOURCE_TYPE: Final = "resource.gpustack.ai/type"
"""The label that marks managed objects. Its value is `topology`, `nodes` or `instancetypes`."""
NOTE: Final = "note.gpustack.ai/"
MANAGED: Final = "gpustack.ai/managed"
OS: Final = "kubernetes.io/os"
ARCH: Final = "kubernetes.io/arch"
ACCELERATABLE: Final = "feature.gpustack.ai/acceleratable"
CPU_ONLY: Final = "feature.gpustack.ai/cpu-only"
GENERAL: Final = "general.feature.gpustack.ai/"
ACCELERATOR: Final = "acceleratable.feature.gpustack.ai/"
DETECTED: Final = f"{GENERAL}detected"
"""The CPU type of a Node whose hardware labels the controller wrote."""

MAX_LEVELS: Final = 16
MAX_LABEL_LENGTH: Final = 63
"""The maximum length of a label value, and of the name part of a label key."""

_OFFSET: Final = 0xCBF29CE484222325
_PRIME: Final = 0x100000001B3
_MASK: Final = 2**64 - 1

# Use `fullmatch` and explicit classes: `$` would accept a trailing newline, and `\w` letters of any script.
_LABEL_TEXT: Final = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9_.]*[A-Za-z0-9])?")


def fnv64(*parts: str) -> str:
    """Return the FNV-1a 64 hash of the NUL-joined UTF-8 parts, as 16 lowercase hex digits."""
    value = _OFFSET
    for byte in "\0".join(parts).encode():
        value = ((value ^ byte) * _PRIME) & _MASK
    return f"{value:016x}"


def is_label_key(text: str) -> bool:
    """Return True for a valid label key: an optional subdomain and `/`, then a name of at most 63 characters."""
    prefix, slash, name = text.rpartition("/")
    return is_label_value(name) and (not slash or is_subdomain(prefix))


def is_label_value(text: str) -> bool:
    """Return True for a valid, non-empty label value."""
    return len(text) <= MAX_LABEL_LENGTH and _LABEL_TEXT.fullmatch(text) is not None


def is_blank(text: str) -> bool:
    """Return True if `text` is empty or only whitespace, as either Python or Go defines it.

    The two definitions differ in U+001C to U+001F, which only Python trims. No character is trimmed by Go alone.
    """
    return not text.strip()


def is_within_domain(domain: str, parent: str) -> bool:
    """Return True if `domain` is `parent` or a subdomain of it."""
    return domain == parent or domain.endswith(f".{parent}")
