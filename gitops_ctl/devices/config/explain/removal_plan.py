"""Predicts what a write does to the nodes that earlier data had, by running the worker's planner on that data. No I/O."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from functools import cached_property
from typing import TypeAlias

from gitops_ctl.api.cisco.iosxe_config_status import MAX_DRIFT_VALUE_LENGTH, DriftEntry
from gitops_ctl.core.conditions import truncate
from gitops_ctl.devices.yang.lists.foreign import ListPolicy, plan_foreign_entries
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.overlay import Trail, find_entry
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.removals import add_claims, claim_earlier
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, format_path


class RemovalOutcome(IntEnum):
    """What a write does to a value that has left the data. A greater one is closer to a removal."""

    UNMANAGED = 1
    """It is a default, or a flag that is off. There is nothing to remove, so the device keeps whatever it has."""
    STAYS = 2
    REMOVABLE = 3
    """It stays, unless the commit chooses to remove it."""
    RESTORED = 4
    REMOVED = 5
    UNKNOWN = 6
    """The device lacks it, or only the worker can find it there."""

    @property
    def is_staying(self) -> bool:
        return self <= RemovalOutcome.REMOVABLE


Outcomes: TypeAlias = dict[Trail, RemovalOutcome]


@dataclass(frozen=True)
class AssumedDevice:
    """A device that has the data `before`, except where its last comparison says otherwise.

    Attributes:
        after: the data that is to be written.
        lists: says which lists lose all entries that `after` lacks.
        drift: the entries of `status.drift`, by path.
        drifted: gets the device's own value of each leaf that differs, by pointer into `before`.
    """

    before: DesiredConfig
    after: DesiredConfig
    owned: Ownership
    profile: DeviceProfile
    lists: ListPolicy = field(default_factory=ListPolicy)
    drift: Mapping[str, DriftEntry] = field(default_factory=dict)
    drifted: dict[str, str] = field(default_factory=dict)

    @cached_property
    def deleted(self) -> list[Trail]:
        """The nodes of `before` that `after` does not declare."""
        return list(_list_deleted(self.before, self.after, ()))

    @cached_property
    def tree(self) -> ConfigNode:
        """What a read of the device would show."""
        rewritten = {path for form in self.owned.forms for path in form.sent}
        return self._build(self.before, (), rewritten)

    def _build(self, node: ConfigNode, trail: Trail, rewritten: Collection[object]) -> ConfigNode:
        built = ConfigNode(node.schema, node.node_id, node.keys, node.value, secret=node.secret)
        has_record = bool(self.owned.children or self.owned.claims)
        for node_id, child in node.children.items():
            below = (*trail, child)
            entry = self.drift.get(format_path(below)) if self.drift else None
            if child.absent and entry and entry.operation == "remove" and child.schema.kind == "leaf":
                self.drifted[child.pointer] = "true" if entry.observed == "present" else entry.observed or ""
            if not child.exists or (entry and entry.operation == "create"):
                continue
            # The record has these under a fingerprint, or in the device's own form.
            if (child.keys and child.secret and has_record) or _list_ids(below) in rewritten:
                continue

            shown = self._build(child, below, rewritten)
            if entry and entry.operation == "update" and not child.secret and not _is_shown_as(child.value, entry):
                shown.value = entry.observed or ""
                self.drifted[child.pointer] = shown.value
            if _has_values(shown) or not _has_values(child):
                built.children[node_id] = shown
        return built

    def predict(self, removals: Sequence[DesiredConfig]) -> tuple[Outcomes, ConfigPlan]:
        """Return the outcome of each deleted node in a write with these `spec.removals`, and the plan of that write."""
        plan = compute_plan(self.after, self.tree, add_claims(self.owned, claim_earlier(removals, self.tree)))
        plan = plan_foreign_entries(plan, self.after, self.tree, self.profile, self.lists)
        result = plan.edit.build_result()
        judged = {trail: _judge(trail, self.tree, result) for trail in self.deleted}
        outcomes = {trail: outcome for trail, outcome in judged.items() if outcome is not None}
        return outcomes, plan


def adopt(data: DesiredConfig, profile: DeviceProfile) -> Ownership:
    """Return the ownership record of a device that had exactly this data when it was enforced."""
    return claim_earlier([data], AssumedDevice(data, data, Ownership(), profile).tree)


def _list_deleted(before: ConfigNode, after: ConfigNode | None, trail: Trail) -> Iterator[Trail]:
    for node_id, child in before.children.items():
        declared = after.children.get(node_id) if after else None
        if child.absent or child.is_default:
            if declared is None:
                yield (*trail, child)
            continue

        # A container is no setting, and nobody expects a physical port to go.
        is_setting = child.exists and child.schema.kind != "container" and not child.permanent
        if is_setting and not (declared and declared.exists):
            yield (*trail, child)
        yield from _list_deleted(child, declared, (*trail, child))


def _judge(trail: Trail, before: ConfigNode, after: ConfigNode) -> RemovalOutcome | None:
    """Return what a write does to a deleted node. None is for a default or a flag, if another line stands for it."""
    had = _find(before, trail)
    has = _find(after, trail)
    if trail[-1].absent or trail[-1].is_default:
        entry = trail[: len(find_entry(trail))]
        is_same = (had and had.value) == (has and has.value)
        return RemovalOutcome.UNMANAGED if is_same and _find(after, entry) else None

    if had is None:
        return RemovalOutcome.UNKNOWN
    if has is None:
        return RemovalOutcome.REMOVED
    return RemovalOutcome.STAYS if has.value == had.value else RemovalOutcome.RESTORED


def _find(root: ConfigNode, trail: Trail) -> ConfigNode | None:
    node = root
    for step in trail:
        child = node.children.get(step.node_id)
        if child is None or not child.exists:
            return None
        node = child
    return node


def _list_ids(trail: Trail) -> tuple[object, ...]:
    return tuple(node.node_id for node in trail)


def _has_values(node: ConfigNode) -> bool:
    return any(child.exists and not child.is_default for child in node.children.values())


def _is_shown_as(value: str, entry: DriftEntry) -> bool:
    return truncate(value, limit=MAX_DRIFT_VALUE_LENGTH) == entry.observed
