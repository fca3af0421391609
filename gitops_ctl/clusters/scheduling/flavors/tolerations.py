"""Parse, encode and match the tolerations of a flavor."""

import re
from collections.abc import Iterable
from typing import Final

from gitops_ctl.clusters.scheduling.names import is_label_key, is_label_value
from gitops_ctl.clusters.scheduling.node_resources import Taint
from gitops_ctl.core.json_value import JsonObject, get_objects

TOLERATE_TAINTS: Final = "gitops-ctl.dev/tolerate-taints"
"""Annotation of a managed ClusterQueue: the taints that its flavors tolerate, separated by commas."""
MAX_TOLERATIONS: Final = 8
"""Kueue's limit for one flavor."""
EVERY_TAINT: Final = (Taint(),)
_ENTRY: Final = re.compile(r"([^=:]+)(?:=([^=:]*))?(?::(NoSchedule|PreferNoSchedule|NoExecute))?")

Tolerations = tuple[Taint, ...]


def parse_tolerations(text: str) -> Tolerations:
    """Parse the value of the annotation. An empty one tolerates nothing.

    Raises:
        ValueError: an entry is not `KEY[=VALUE][:EFFECT]`, or there are too many.
    """
    tolerations = {_parse_entry(entry.strip()) for entry in text.split(",") if entry.strip()}
    if len(tolerations) > MAX_TOLERATIONS:
        raise ValueError(
            f"has {len(tolerations)} taints, but Kueue allows {MAX_TOLERATIONS}; a key alone matches all values"
        )
    return tuple(sorted(tolerations))


def get_tolerations(flavor: JsonObject) -> Tolerations:
    """Return the tolerations of a live ResourceFlavor."""
    return tuple(sorted(map(Taint.from_json, get_objects(flavor, "spec", "tolerations"))))


def encode_toleration(toleration: Taint) -> JsonObject:
    """Return an entry for `spec.tolerations`."""
    fields = {name: value for name, value in toleration._asdict().items() if value}
    return {**fields, "operator": "Equal" if toleration.value else "Exists"}


def is_tolerated(taint: Taint, tolerations: Iterable[Taint]) -> bool:
    """Return True if one of the tolerations matches the taint."""
    return any(
        all(wanted in ("", actual) for wanted, actual in zip(toleration, taint, strict=True))
        for toleration in tolerations
    )


def _parse_entry(entry: str) -> Taint:
    match = _ENTRY.fullmatch(entry)
    if match is None or not is_label_key(match[1]) or (match[2] and not is_label_value(match[2])):
        raise ValueError(
            f"has {entry!r}, but needs KEY[=VALUE][:EFFECT] such as nvidia.com/gpu:NoSchedule, separated by commas"
        )
    return Taint(*match.groups(""))
