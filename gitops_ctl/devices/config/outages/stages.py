"""Finds the outages that a commit would cause once the earlier commits, which devices still lack, are written.

Judged together, a commit that puts a port into a VLAN and a later one that deletes this VLAN take nothing away. But the
first may reach its switch at any moment, and the second is an outage from then on.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite, SwitchVersions
from gitops_ctl.devices.config.plan.outages import DueWrites
from gitops_ctl.devices.consequences.analysis import find_outages
from gitops_ctl.devices.consequences.model import Consequence


class LaterOutages(NamedTuple):
    """Some outages, and the commits that come after the state in which they would show."""

    outages: Sequence[Consequence]
    commits: frozenset[str]


def list_later_outages(
    files: SwitchVersions, due: DueWrites, versions: Sequence[ConfigVersion], writes: Sequence[ConfigWrite], commit: str
) -> Iterator[LaterOutages]:
    """Yield the further outages of the due `writes` from each state on their way, newest first.

    `versions` has each configuration of the network as it is after the writes.
    """
    known = {item.name for item in due.find_outages(due.after)}
    lasting = set(known)
    seen = [due.before]
    for stage in files.list_stages(writes, commit):
        staged = {write.new.name: write for write in stage.writes}
        steps = [staged.get(write.new.name, write) for write in writes]
        before, after = files.read_states(versions, [step for step in steps if step.old != step.new], commit)
        if before in seen:
            continue
        seen.append(before)

        further = [item for item in find_outages(before, after, due.cabling, due.declared) if item.name not in known]
        if not further:
            continue

        # A state with an outage of its own is held, and so never comes. Its fix must not wait for a consent.
        written = {device: switch for device, switch in before.items() if switch != due.before.get(device)}
        if {item.name for item in find_outages(due.before, written, due.cabling, due.declared)} <= lasting:
            known |= {item.name for item in further}
            yield LaterOutages(further, stage.later)
