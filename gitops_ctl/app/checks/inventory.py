"""Ask the controller's planner what a pull request does to live CiscoDevices. This runs in the check's child process."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_fields import get_str_map, get_strings
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.devices.model.jump_host import list_secret_names
from gitops_ctl.devices.model.names import APPROVE_RECLASSIFICATION, POLICY_KEY
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, matches_fleet, parse_policy
from gitops_ctl.devices.model.projection import describe_move_risks, list_moved_labels
from gitops_ctl.devices.nodes.lifecycle.plan.node import plan_projection
from gitops_ctl.devices.nodes.reasons import DeviceReason
from gitops_ctl.devices.upgrades.plan.frozen import ENDED, parse_frozen_rollout
from gitops_ctl.jobs.change import DeclaredChange, DueAnnotation, ObjectPlan
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, ROLLOUT, SECRET

_PROJECTION_INPUTS: Final = (
    ("metadata", "labels"),
    ("spec", "labels"),
    ("spec", "region"),
    ("spec", "zone"),
    ("spec", "nodeName"),
)


@dataclass(frozen=True, slots=True)
class LiveInventory:
    """The part of `LiveState` that is decoded here."""

    policy_name: NamespacedName | None = None
    fleet_policy: list[dict[str, Any]] = field(default_factory=list)
    inventory: list[dict[str, Any]] = field(default_factory=list)
    rollouts: list[dict[str, Any]] = field(default_factory=list)
    secrets: dict[str, bool] = field(default_factory=dict)


def list_wanted_inventory(change: DeclaredChange) -> Iterator[tuple[str, str, str]]:
    """Yield the devices that a change may move or retires, and the Secrets that they newly need."""
    for name, old, new in change.list_changed(DEVICE):
        namespace = name.namespace or change.namespace
        if old and (not new or _may_move(old, new)):
            yield DEVICE.gvk.kind, namespace, name.name
        yield from ((SECRET.gvk.kind, *secret) for secret in _list_new_secrets(change, namespace, old, new))


def plan_inventory(change: DeclaredChange, state: LiveInventory) -> Iterator[tuple[ObjectId, ObjectPlan]]:
    """Yield the plan of each changed CiscoDevice."""
    policy = _find_policy(change, state)
    devices = {get_key(device): device for device in state.inventory}
    for name, old, new in change.list_changed(DEVICE):
        key = NamespacedName(name.namespace or change.namespace, name.name)
        risks = tuple(_describe_secrets(_list_new_secrets(change, key.namespace, old, new), state.secrets))
        plan = ObjectPlan(f"Device {name.name}", risks=risks if new else tuple(_describe_rollouts(change, state, key)))
        if old and new and _may_move(old, new) and policy and key in devices:
            plan = _add_move(plan, name, (old, new), devices[key], policy)
        else:
            plan = replace(plan, risks=(*describe_move_risks(name.name, old, new), *plan.risks))
        yield name, plan


def _may_move(old: JsonObject, new: JsonObject) -> bool:
    has_other_hash = _get_hash(old) != _get_hash(new)
    return has_other_hash or any(
        get_object(old, part).get(key) != get_object(new, part).get(key) for part, key in _PROJECTION_INPUTS
    )


def _get_hash(device: JsonObject) -> str:
    return get_str(device, "metadata", "annotations", APPROVE_RECLASSIFICATION)


def _find_policy(change: DeclaredChange, state: LiveInventory) -> FleetPolicy | None:
    """Return the fleet policy after the merge; None if there is no valid one."""
    if state.policy_name is None:
        return None
    declared = change.new.get(ObjectId(*CONFIG_MAP.gvk.group_kind, *state.policy_name))
    try:
        return parse_policy(get_str(declared or next(iter(state.fleet_policy), EMPTY), "data", POLICY_KEY))
    except Refused:
        return None


def _add_move(
    plan: ObjectPlan, name: ObjectId, edit: tuple[JsonObject, JsonObject], live: JsonObject, policy: FleetPolicy
) -> ObjectPlan:
    """Return a plan with what the controller decides about the labels of the device's Node."""
    old, new = edit
    recorded = get_object(live, "status", "topologyProjection")
    metadata = {
        **get_object(live, "metadata"),
        "labels": _apply_edit(live, old, new, "metadata", "labels"),
        "annotations": _apply_edit(live, old, new, "metadata", "annotations"),
    }
    # The lock of a rollout only delays the edit, which the Sync holds until then.
    status = {"topologyProjection": recorded}
    device = {**live, "metadata": metadata, "spec": _apply_edit(live, old, new, "spec"), "status": status}
    if not matches_fleet(policy, get_str_map(device, "metadata", "labels")):
        return plan

    moves = "; ".join(f"{key} changes from {a or 'none'} to {b or 'none'}" for key, a, b in list_moved_labels(old, new))
    risks = [f"{moves}."] if moves else []
    if rollout := get_str(live, "status", "topologyLock", "campaignName"):
        risks.append(f"The upgrade {rollout} has locked it, so this change waits until that releases it.")
    plan = replace(plan, risks=(*risks, *plan.risks))

    _, problem = plan_projection(device, policy)
    if problem is None:
        return plan
    failure = Refused(
        "; ".join(filter(None, (moves, f"{problem.reason}: {problem.message}"))), code=ErrorCode.WOULD_FAIL
    )
    due = DueAnnotation(name, APPROVE_RECLASSIFICATION, get_str(recorded, "effectiveLabelHash"))
    return replace(plan, failure=failure, due=(due,) if problem.reason == DeviceReason.RECLASSIFICATION else ())


def _apply_edit(live: JsonObject, old: JsonObject, new: JsonObject, *path: str) -> JsonObject:
    """Return a mapping of a live object once the Sync has applied `new`. It keeps what Git never set."""
    kept = {key: value for key, value in get_object(live, *path).items() if key not in get_object(old, *path)}
    return {**kept, **get_object(new, *path)}


def _list_new_secrets(change: DeclaredChange, namespace: str, old: JsonObject, new: JsonObject) -> list[NamespacedName]:
    """Return the Secrets that a device starts to use, and that the change does not bring along."""
    names = set(list_secret_names(get_object(new, "spec"))).difference(list_secret_names(get_object(old, "spec")))
    added = (name for name in change.new if name.group_kind == SECRET.gvk.group_kind)
    names -= {name.name for name in added if name.namespace in ("", namespace)}
    return [NamespacedName(namespace, name) for name in sorted(names)]


def _describe_secrets(secrets: list[NamespacedName], existing: Mapping[str, bool]) -> Iterator[str]:
    for secret in secrets:
        if str(secret) not in existing:
            yield f"Not known: whether its Secret {secret} exists."
        elif not existing[str(secret)]:
            yield f"Its Secret {secret} does not exist. The device cannot be used until someone creates it."


def _describe_rollouts(change: DeclaredChange, state: LiveInventory, device: NamespacedName) -> Iterator[str]:
    """Name each open rollout of a retired device, unless the change ends that too."""
    ended = {
        (name.namespace or change.namespace, name.name)
        for name, _, new in change.list_changed(ROLLOUT)
        if not new or get_bool(new, "spec", "control", "cancel")
    }
    for rollout in state.rollouts:
        namespace, name = get_key(rollout)
        is_open = get_str(rollout, "status", "phase") not in ENDED and (namespace, name) not in ended
        if is_open and namespace == device.namespace and device.name in _list_targets(rollout):
            yield (
                f"It is retired, but the open upgrade {name} names it, and may stop or fail without it. "
                "Let that upgrade end first, or cancel it and plan a new one."
            )


def _list_targets(rollout: JsonObject) -> list[str]:
    if frozen := parse_frozen_rollout(rollout):
        return [target.device_name for target in frozen.targets]
    plan = get_object(rollout, "spec", "plan")
    groups = (get_object(plan, "targets"), *get_objects(plan, "canaries"))
    return [name for group in groups for name in get_strings(group, "devices")]
