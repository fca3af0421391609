"""Describe how a draft takes the stages of its Sync, and find the groups that their windows keep apart. No I/O."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.devices.config.model import ConfigState
from gitops_ctl.devices.config.plan.stages import FleetStages
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.rules.stages import Stage
from gitops_ctl.documents.rules.windows import find_common_opening
from gitops_ctl.workflows.changes.groups import list_group_members
from gitops_ctl.workflows.changes.waits import DraftWrite, find_carried_wait, plan_draft


def describe_stages(
    writes: Sequence[DraftWrite],
    outages: Mapping[NamespacedName, str],
    *,
    unenforced: Collection[NamespacedName],
    now: datetime,
) -> list[str]:
    """Return lines with the devices of each stage, and with those that do not simply go in their own."""
    staged = [item for item in writes if item.stage and item.emergency is None]
    if not staged:
        return []
    fleet, _ = plan_draft(writes, outages, unenforced=unenforced, now=now)
    planner = FleetStages(fleet)
    configs = {config.key: config for config in fleet.configs}
    changed = [item for item in staged if item.change]

    lines = list(_describe_order({item.device: planner.get_stage(configs[item.key]) for item in changed}))
    for members in _list_groups(staged):
        latest = planner.get_stage(configs[members[0].key])
        if any(item.stage != latest for item in members):
            lines.append(f"The group of {_name(members)} takes the stage {latest.name}, the latest of its members.")

    passing = [item for item in changed if not planner.list_due(configs[item.key]) and not find_carried_wait(item, now)]
    if returning := [item for item in passing if item.is_return]:
        lines.append(
            f"No earlier stage is awaited for {_name(returning)}: this is the data from before the last write."
        )
    if consenting := [item for item in passing if item.has_window_consent and not item.is_return]:
        lines.append(f"No earlier stage is awaited for {_name(consenting)}, by the consent outside-window.")

    for item in staged:
        lines += _describe_exceptions(item, configs[item.key], planner, now)
    return lines


def _describe_order(stages: Mapping[NamespacedName, Stage]) -> Iterator[str]:
    by_stage: dict[tuple[NamespacedName, int], list[NamespacedName]] = defaultdict(list)
    for device, stage in stages.items():
        by_stage[stage.sync, stage.number].append(device)

    for (sync, number), devices in sorted(by_stage.items()):
        stage = stages[devices[0]]
        line = f"Stage {stage.name}: {format_list(sort_names(device.name for device in devices))}"
        if stage.soak and any(other == sync and later > number for other, later in by_stage):
            line += f", and then a soak of {format_duration(stage.soak.total_seconds())}"
        yield f"{line}."


def _describe_exceptions(item: DraftWrite, config: ConfigState, planner: FleetStages, now: datetime) -> Iterator[str]:
    name = item.device.name
    own = planner.get_stage(config)
    if item.has_window_consent and planner.is_excused(config):
        yield f"While {name} is not reachable, the stages after {own.name} go on without it, in their windows."
    if item.change is None:
        return

    if wait := find_carried_wait(item, now):
        change = f"commit {wait.commit[:12]}" if wait.commit else "an earlier change"
        until = f", whose soak ends at {wait.not_before}" if wait.not_before else ""
        yield f"The write of {name} also carries {change}, which still waits for {wait.waits_for}{until}."
    if (held := planner.find_held_stage(config)).number > own.number:
        yield f"{name} relies on a write in the stage {held.name}. It waits for that write, and delays no stage meanwhile."


def list_unwritable_groups(writes: Sequence[DraftWrite], now: datetime) -> Iterator[Diagnostic]:
    """Yield an error for each group whose members are in stages with windows that are never open together."""
    for members in _list_groups(writes):
        due = (item for item in members if item.change and not item.has_window_consent)
        stages = {item.stage.name: item.stage.windows for item in due if item.stage}
        if len(stages) > 1 and find_common_opening(list(stages.values()), now) is None:
            message = (
                f"the group of {_name(members)} is never written: "
                f"the windows of the stages {format_list(sorted(stages))} never overlap"
            )
            hint = "let those windows overlap, or give the consent outside-window for the members of all but one stage"
            yield Diagnostic(ErrorCode.RULE, message, members[0].write.new.file, hint=hint)


def _list_groups(writes: Sequence[DraftWrite]) -> list[list[DraftWrite]]:
    groups: dict[object, list[DraftWrite]] = defaultdict(list)
    for item in writes:
        if item.stage and (members := list_group_members(item.write.new)):
            groups[item.stage.sync, item.key.namespace, members].append(item)
    return list(groups.values())


def _name(writes: Sequence[DraftWrite]) -> str:
    return format_list(sort_names(item.device.name for item in writes))
