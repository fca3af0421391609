"""Decides what becomes of a commit whose writes have begun: which devices wait, and which finish it. No I/O."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import TypeAlias

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import sort_names
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, OutageHold
from gitops_ctl.devices.config.plan.order import MutualWrites

Members: TypeAlias = Sequence[tuple[ConfigState, DeclaredConfig]]
"""Configurations of one network, each with what Git declares for it."""
Holds: TypeAlias = Mapping[str, OutageHold]
"""By the name of the configuration."""


def hold_until_planned(mutual: Sequence[MutualWrites], behind: Members) -> Iterator[tuple[str, OutageHold]]:
    """Yield the configurations that rely on each other, while one of them has no plan. That may show an obstacle."""
    for circle in mutual:
        members = [(config, declared) for config, declared in behind if declared.device in circle.devices]
        unplanned = {declared.device for config, declared in members if declared.is_outdated or config.is_unplanned}
        for config, declared in members:
            if others := sort_names(unplanned - {declared.device}):
                message = f"waiting for the plan of {format_list(others)}, because the writes rely on each other"
                yield config.key.name, OutageHold(message, reason=GrantReason.OTHER_WRITE_FIRST)


def hold_until_written(holds: Holds, behind: Members) -> Iterator[tuple[str, OutageHold]]:
    """Yield the configurations whose commit became held during a write of it. They wait, but ask for no consent yet.

    That write may itself have silenced a switch and so raised a doubt, which its rollback settles.
    """
    writing: dict[str, set[str]] = defaultdict(set)
    for config, declared in behind:
        if _is_under_way(config, declared) and (hold := holds.get(config.key.name)):
            for commit in hold.commits:
                writing[commit].add(declared.device)

    for name, hold in holds.items():
        if devices := sort_names({device for commit in hold.commits for device in writing[commit]}):
            message = f"waiting for the end of the write of {format_list(devices)}, because the network has changed"
            yield name, OutageHold(message, reason=GrantReason.OTHER_WRITE_FIRST)


def _is_under_way(config: ConfigState, declared: DeclaredConfig) -> bool:
    """Return True if the spec in Git is being written to a device. A repair does not count."""
    return config.is_changing and config.is_granted and not config.is_settled and not declared.is_outdated


def _was_written(config: ConfigState, declared: DeclaredConfig) -> bool:
    return config.outcome is not None and config.outcome.result == "Applied" and not declared.is_outdated


def list_written(holds: Holds, members: Members) -> list[tuple[ConfigState, DeclaredConfig]]:
    """Return the configurations whose present spec is from a commit that was held only after it was written to them."""
    held = {commit for hold in holds.values() for commit in hold.commits}
    return [(config, own) for config, own in members if own.commit in held and _was_written(config, own)]


def list_finishing(holds: Holds, members: Members, circles: Collection[Collection[str]]) -> set[str]:
    """Return the held configurations that go on, because to stop them would leave half of a change in the network.

    These are the other members of a group that has begun, and the rest of the `circles` of devices that rely on each
    other. A device that a later commit has changed since stays held, because its write would carry that along.
    """
    written = list_written(holds, members)
    begun = (*written, *(member for member in members if _is_under_way(*member)))
    groups = {(config.group.name, declared.commit) for config, declared in begun if config.group}
    relying = {
        (device, declared.commit)
        for _, declared in written
        for circle in circles
        if declared.device in circle
        for device in circle
    }

    finishing = set()
    for config, declared in members:
        hold = holds.get(config.key.name)
        if hold is None or declared.is_outdated or declared.commit not in hold.commits:
            continue
        is_grouped = config.group is not None and (config.group.name, declared.commit) in groups
        if is_grouped or (declared.device, declared.commit) in relying:
            finishing.add(config.key.name)
    return finishing


def name_written(holds: Holds, members: Members) -> Iterator[tuple[str, OutageHold]]:
    """Yield the holds of commits that some devices have already, with the names of those devices in the message."""
    devices: dict[str, set[str]] = defaultdict(set)
    for config, declared in members:
        records = (config.grant.commits if config.grant else None) or ()
        for commit in (*config.written_commits, *(item.commit for item in records if item.result == "Applied")):
            devices[commit].add(declared.device)

    for name, hold in holds.items():
        if written := sort_names({device for commit in hold.commits for device in devices[commit]}):
            yield name, hold._replace(message=f"{hold.message}. The change is already on {format_list(written)}")
