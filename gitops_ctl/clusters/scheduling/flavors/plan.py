"""Plan the ResourceFlavors that the Nodes need.

Flavors are immutable: a differing spec is reported and never rewritten. The exceptions are the tolerations and the
selector for `mixed-on-node`, for which the flavor is deleted and recreated once the old object is gone.
"""

import enum
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.flavors.hardware import CAPACITY, COUNT, FlavorIdentity, compute_node_flavors
from gitops_ctl.clusters.scheduling.flavors.tolerations import Tolerations, encode_toleration, get_tolerations
from gitops_ctl.clusters.scheduling.names import (
    ACCELERATABLE,
    ARCH,
    CPU_ONLY,
    GENERAL,
    NOTE,
    OS,
    PROFILE,
    RESOURCE_TYPE,
)
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.topologies.plan import (
    KUEUE_API_VERSION,
    has_resource_type,
    profile_in_flavor_name,
)
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import (
    get_str_map,
)
from gitops_ctl.core.json_value import (
    JsonObject,
    JsonValue,
    get_list,
    get_object,
    get_str,
)

MARK: Final = "nodes"
LOST_PROFILE_S: Final = 10.0
"""Requeue delay for a flavor whose Nodes have lost their profile label."""
LOST_HARDWARE_S: Final = 60.0
"""How long a flavor outlives the hardware labels of its Nodes; the same as the wait for labels from NFD."""
_NOTED: Final = ("product", "family", "memory", "cores")


@dataclass(frozen=True, slots=True)
class DesiredFlavor:
    """The desired state of a flavor.

    Attributes:
        contributors: the sorted names of the Nodes that contribute to it.
        notes: annotation values by name, without the prefix.
    """

    identity: FlavorIdentity
    contributors: tuple[str, ...]
    notes: Mapping[str, str]
    tolerations: Tolerations = ()

    @property
    def name(self) -> str:
        return self.identity.name

    @property
    def capacity(self) -> int:
        """The total cores or devices of all contributors."""
        return len(self.contributors) * self.identity.count


class FlavorAction(enum.Enum):
    """The action to take on the live object."""

    CREATE = "create"
    UPDATE = "update"
    NOTHING = "nothing"
    DELETE = "delete"
    RECREATE = "recreate"
    """Delete now, and create again once the old object is gone."""
    WAIT = "wait"
    DRIFT = "drift"


@dataclass(frozen=True, slots=True)
class FlavorStep:
    """The next action for one flavor.

    Attributes:
        object: the object to write, for CREATE and UPDATE.
        reason: one sentence, for WAIT and DRIFT.
        requeue_s: the requeue delay in seconds.
    """

    action: FlavorAction
    object: JsonObject | None = None
    reason: str = ""
    requeue_s: float | None = None


def compute_flavors(nodes: Mapping[str, Labels], *, options: SchedulingOptions) -> Mapping[str, DesiredFlavor]:
    """Return the flavors of these Nodes, by name. Callers include terminating Nodes, which still count."""
    contributors: dict[FlavorIdentity, list[str]] = {}
    for node in sorted(nodes):
        for identity in compute_node_flavors(nodes[node], options=options).flavors:
            contributors.setdefault(identity, []).append(node)
    return {
        identity.name: DesiredFlavor(identity, tuple(names), _build_notes(identity, nodes[names[0]]))
        for identity, names in contributors.items()
    }


def build_flavor(flavor: DesiredFlavor) -> JsonObject:
    """Return the ResourceFlavor object."""
    tolerations = [encode_toleration(toleration) for toleration in flavor.tolerations]
    return {
        "apiVersion": KUEUE_API_VERSION,
        "kind": "ResourceFlavor",
        "metadata": {
            "name": flavor.name,
            "labels": _build_labels(flavor),
            "annotations": {f"{NOTE}{key}": value for key, value in flavor.notes.items()},
        },
        "spec": {
            "nodeLabels": flavor.identity.node_labels,
            # Kueue's own updates omit an empty list, which its rule of immutability would refuse.
            **({"tolerations": tolerations} if tolerations else {}),
            "topologyName": flavor.identity.topology,
        },
    }


def plan_flavor(flavor: DesiredFlavor, live: JsonObject | None) -> FlavorStep:
    """Return the next action that brings the `live` ResourceFlavor, None if missing, in line with the desired one.

    It is created or its metadata is updated. A differing spec is reported as drift, or recreated if only the selector
    for `mixed-on-node` or the tolerations differ. One that is being deleted is left alone.
    """
    if live is None:
        return FlavorStep(FlavorAction.CREATE, build_flavor(flavor))
    if is_terminating(live):
        return FlavorStep(FlavorAction.NOTHING)
    difference = _spec_difference(live, flavor)
    if difference:
        return FlavorStep(
            FlavorAction.RECREATE if difference in (_MIXING, _TOLERATIONS) else FlavorAction.DRIFT, reason=difference
        )
    return plan_metadata(flavor, live)


def plan_metadata(flavor: DesiredFlavor | None, live: JsonObject | None) -> FlavorStep:
    """Return the update of only the capacity and notes of a flavor, if it exists, has Nodes, and they differ."""
    if flavor is None or live is None:
        return FlavorStep(FlavorAction.NOTHING)
    desired = _merge_metadata(live, flavor)
    return FlavorStep(FlavorAction.NOTHING) if desired == live else FlavorStep(FlavorAction.UPDATE, desired)


def plan_unused_flavor(live: JsonObject, nodes: Iterable[Labels], *, has_lost_labels: bool = False) -> FlavorStep:
    """Return the action for a ResourceFlavor to which no Node contributes any more: delete it, or wait.

    It waits while one of `nodes` has its hardware but no profile label, or if `has_lost_labels`: a former contributor
    recently lost its hardware labels. One that is not managed or is being deleted is left alone.
    """
    if is_terminating(live) or not has_resource_type(live, MARK):
        return FlavorStep(FlavorAction.NOTHING)
    selector = {key: value for key, value in node_labels(live).items() if key != PROFILE}
    if any(PROFILE not in labels and selector.items() <= labels.items() for labels in nodes):
        reason = "a Node of this flavor has lost its profile label"
        return FlavorStep(FlavorAction.WAIT, reason=reason, requeue_s=LOST_PROFILE_S)
    if has_lost_labels:
        # Labels disappear and return with their writer; NFD resets its own when it starts.
        reason = "a Node of this flavor has lost its hardware labels"
        return FlavorStep(FlavorAction.WAIT, reason=reason, requeue_s=LOST_PROFILE_S)
    return FlavorStep(FlavorAction.DELETE)


def retiring_siblings(name: str, live: Iterable[JsonObject], desired: Collection[str]) -> tuple[str, ...]:
    """Return the sorted names of the managed `live` flavors with the hardware of `name` that are not `desired`.

    They have another profile. They are deleted after `name` has been synced, so that the replacement exists first.
    """
    base = name.removesuffix(f"-{profile_in_flavor_name(name)}")
    names = [
        get_str(item, "metadata", "name") for item in live if has_resource_type(item, MARK) and not is_terminating(item)
    ]
    siblings = (
        name
        for name in names
        if name not in desired and (profile := profile_in_flavor_name(name)) and name == f"{base}-{profile}"
    )
    return tuple(sorted(siblings))


def node_labels(flavor: JsonObject) -> Labels:
    """Return the Node selector of a live flavor."""
    return get_str_map(flavor, "spec", "nodeLabels")


_MIXING: Final = "only the selector for mixed-on-node differs"
_TOLERATIONS: Final = "only the tolerations differ"


def _build_labels(flavor: DesiredFlavor) -> dict[str, str]:
    identity = flavor.identity
    labels = {
        identity.key: "true",
        OS: identity.os,
        ARCH: identity.arch,
        PROFILE: identity.profile,
        ACCELERATABLE: "true" if identity.is_accelerated else "false",
        f"{identity.key}{COUNT}": str(identity.count),
        f"{identity.key}{CAPACITY}": str(flavor.capacity),
        RESOURCE_TYPE: MARK,
    }
    return {**labels, f"{GENERAL}{identity.general}": "true"} if identity.is_accelerated else labels


def _build_notes(identity: FlavorIdentity, labels: Labels) -> dict[str, str]:
    """Return a flavor's descriptive annotations by name, without their prefix and without upstream's `cpuDetail`.

    An accelerator's product details come from `labels`, those of its first Node.
    """
    notes = {
        "acceleratable": "true" if identity.is_accelerated else "false",
        "generalGroup": identity.general,
        "acceleratorGroup": identity.accelerator,
        "manufacturer": identity.manufacturer,
        "topologyProfile": identity.profile,
    }
    if not identity.is_accelerated:
        return notes
    return {
        **notes,
        **{name: labels[f"{identity.key}.{name}"] for name in _NOTED if f"{identity.key}.{name}" in labels},
    }


def _spec_difference(live: JsonObject, flavor: DesiredFlavor) -> str:
    actual = dict(node_labels(live))
    desired = dict(flavor.identity.node_labels)
    rest = (get_str(live, "spec", "topologyName"), list(get_list(live, "spec", "nodeTaints")))
    is_rest_same = rest == (flavor.identity.topology, [])
    if is_rest_same and actual == desired:
        return "" if get_tolerations(live) == flavor.tolerations else _TOLERATIONS
    for labels in (actual, desired):
        labels.pop(CPU_ONLY, None)
    if actual.get(ACCELERATABLE) == "false":  # written before 0.1.0, for the same purpose
        del actual[ACCELERATABLE]
    if is_rest_same and actual == desired and not flavor.identity.is_accelerated:
        return _MIXING
    return f"immutable topology drift: the spec of ResourceFlavor {flavor.name} does not match its Nodes"


def _merge_metadata(live: JsonObject, flavor: DesiredFlavor) -> JsonObject:
    """Return the live ResourceFlavor with the desired labels merged in, and its note annotations replaced."""
    metadata = get_object(live, "metadata")
    foreign = {key: value for key, value in get_object(metadata, "annotations").items() if not key.startswith(NOTE)}
    notes = {f"{NOTE}{key}": value for key, value in flavor.notes.items()}
    desired: dict[str, JsonValue] = {
        **metadata,
        "labels": {**get_object(metadata, "labels"), **_build_labels(flavor)},
        "annotations": {**foreign, **notes},
    }
    return {**live, "metadata": desired}
