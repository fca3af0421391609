"""Computes the labels that a device's Node must have, and their hash."""

import shlex
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import combinations
from typing import Final

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.name_formats import is_label_value, is_qualified_name
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device, is_node_optional
from gitops_ctl.devices.model.encoding import encode_plain, sorted_map
from gitops_ctl.devices.model.policy.model import FleetPolicy

LABELS_MISSING: Final = "RequiredLabelsMissing"
LABELS_DISAGREE: Final = "LegacyTopologyDisagrees"
_TOPOLOGY_PREFIXES: Final = (names.TOPOLOGY, names.OPERATIONS, names.DISTRIBUTION)
_MAX_GUESSED_KEYS: Final = 12
_LEGACY: Final = (("region", names.REGION), ("zone", names.ZONE))


@dataclass(frozen=True, slots=True)
class LabelProjection:
    """The labels that a device's Node must have, sorted by key, and their hash."""

    labels: Mapping[str, str]
    hash: str


@dataclass(frozen=True, slots=True)
class ProjectionProblem:
    """Why the labels of a device's Node cannot be computed: a required label is missing, or labels conflict."""

    reason: str
    message: str

    @property
    def is_conflict(self) -> bool:
        return self.reason == LABELS_DISAGREE


def projected_labels(device: Device, policy: FleetPolicy) -> LabelProjection | ProjectionProblem:
    """Return the labels that a device's Node must have, or the problem if a required label is missing or conflicts.

    They are the fixed labels of a managed Node, `spec.labels` without topology keys, and the device's labels that the
    policy copies to Nodes.
    """
    missing = [key for key in policy.required_keys if not device.labels.get(key)]
    if missing:
        return ProjectionProblem(LABELS_MISSING, f"the device lacks the label {', '.join(sorted(missing))}")
    identity = identity_labels(device.node_name)
    conflict = next(find_label_conflicts(device, identity), "")
    if conflict:
        return ProjectionProblem(LABELS_DISAGREE, conflict)
    labels = {
        **_get_ordinary_labels(device.spec),
        **{key: device.labels[key] for key in policy.projected_keys},
        **identity,
    }
    return LabelProjection(sorted_map(labels), projection_hash(labels))


def may_project_to(device: JsonObject, recorded: str) -> bool:
    """Return False if no policy gives a CiscoDevice the projection with this hash, so the hash is of earlier labels.

    It is for readers without the fleet policy, and tries each choice of the labels that a policy can copy. A device
    with more than `_MAX_GUESSED_KEYS` of those always passes.
    """
    labels = get_str_map(device, "metadata", "labels")
    copyable = [(key, value) for key, value in labels.items() if _is_copyable(key)]
    if len(copyable) > _MAX_GUESSED_KEYS:
        return True

    node_name = get_str(device, "spec", "nodeName") or get_str(device, "metadata", "name")
    fixed = {**_get_ordinary_labels(get_object(device, "spec")), **identity_labels(node_name)}
    choices = (choice for size in range(len(copyable) + 1) for choice in combinations(copyable, size))
    return any(projection_hash({**dict(choice), **fixed}) == recorded for choice in choices)


def _is_copyable(key: str) -> bool:
    return key in (names.REGION, names.ZONE) or key.startswith(names.TOPOLOGY)


def describe_move_risks(name: str, old: JsonObject, new: JsonObject) -> Iterator[str]:
    """Say if a change of a CiscoDevice alters labels that its Node may have, which needs an approval by hash."""
    if not old or not new or is_node_optional(new):
        return
    if not (changed := [key for key, _, _ in list_moved_labels(old, new)]):
        return

    given, kept = (get_str(item, "metadata", "annotations", names.APPROVE_RECLASSIFICATION) for item in (new, old))
    lack = "" if given and given != kept else " This change gives no new hash."
    namespace = get_str(new, "metadata", "namespace")
    words = ["kubectl", "get", f"ciscodevice/{name}", *(["-n", namespace] if namespace else [])]
    command = shlex.join([*words, "-o", "jsonpath={.status.topologyProjection.effectiveLabelHash}"])
    yield (
        f"{name} changes {', '.join(changed)}. If its Node has another value, the move is refused unless the "
        f"annotation {names.APPROVE_RECLASSIFICATION} has the hash that `{command}` prints.{lack}"
    )


def list_moved_labels(old: JsonObject, new: JsonObject) -> list[tuple[str, str, str]]:
    """Return each label that a device's Node may have and that an edit changes, with its old and its new value."""
    before, after = (_list_node_labels(device) for device in (old, new))
    # A label that a policy copies is also required, so a new one is not on the Node.
    keys = sorted(before.keys() | _get_ordinary_labels(get_object(new, "spec")).keys())
    return [(key, before.get(key, ""), after.get(key, "")) for key in keys if before.get(key) != after.get(key)]


def _list_node_labels(device: JsonObject) -> dict[str, str]:
    labels = get_str_map(device, "metadata", "labels")
    copyable = {key: value for key, value in labels.items() if _is_copyable(key)}
    return {**_get_ordinary_labels(get_object(device, "spec")), **copyable}


def projection_hash(labels: Mapping[str, str]) -> str:
    """Hash a label map, independent of its order."""
    return digest_bytes(encode_plain(sorted_map(labels)))


def identity_labels(node_name: str) -> dict[str, str]:
    """Return the labels that mark a Node as a managed device."""
    return {
        names.HOSTNAME: node_name,
        names.PLATFORM: names.PLATFORM_XE,
        names.PROVIDER: names.PROVIDER_APPHOSTING,
        names.NODE_TYPE: names.TYPE_VIRTUAL,
    }


def _get_ordinary_labels(spec: JsonObject) -> dict[str, str]:
    """Return `spec.labels` without topology keys. Those are legacy there; the metadata is authoritative."""
    return {key: value for key, value in get_str_map(spec, "labels").items() if not _is_topology(key)}


def _is_topology(key: str) -> bool:
    return key in (names.REGION, names.ZONE) or key.startswith(_TOPOLOGY_PREFIXES)


def find_label_conflicts(device: Device, identity: Mapping[str, str]) -> Iterator[str]:
    """Yield a message for each region, zone or label in a device's spec that is invalid or contradicts other labels.

    Those are the labels in its metadata, and `identity`, the fixed labels of its Node.
    """
    for field, key in _LEGACY:
        value = get_str(device.spec, field)
        if value and value != device.labels.get(key):
            yield f"spec.{field} is {value!r}, but the label {key} is {device.labels.get(key, '')!r}"
    for key, value in get_str_map(device.spec, "labels").items():
        if not is_qualified_name(key) or not is_label_value(value):
            yield f"spec.labels: {key[:128]!r} with the value {value[:64]!r} is not a valid label"
            continue
        # The spec may add new labels, but not topology labels.
        expected = identity.get(key, device.labels.get(key, "" if _is_topology(key) else value))
        if expected != value:
            yield f"spec.labels has {key}={value}, but the device's metadata or identity requires {expected!r}"
