"""Finds the addresses that the access list of the vty lines no longer admits."""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.devices.consequences.filters.compare import compare_lists
from gitops_ctl.devices.consequences.filters.edits import list_replacements
from gitops_ctl.devices.consequences.filters.model import TCP
from gitops_ctl.devices.consequences.filters.packets import PacketSet, build_packets, join_ranges, unite_packets
from gitops_ctl.devices.consequences.filters.text import describe_addresses
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.switch import Switch

_SSH: Final = build_packets(protocol=TCP, destination_port=22)


def list_narrowed_logins(before: Mapping[str, Switch], after: Mapping[str, Switch]) -> Iterator[Consequence]:
    """Yield a risk for each switch whose vty lines admit SSH from fewer addresses. We do not know who logs in from where."""
    for device, switch in after.items():
        denied: list[PacketSet] = []
        causes = []
        for use, old, new in list_replacements(before[device], switch):
            if (use.kind, use.direction) != ("vty", "in"):
                continue
            if decisions := compare_lists(old, new, _SSH).denied:
                denied += (decision.packets for decision in decisions)
                is_edited = old.name == new.name
                pointer = new.find_pointer(decisions[0].entry) if is_edited else use.pointer
                words = f"{'edits' if is_edited else 'applies'} the access list {new.name} of its vty lines"
                causes.append(Cause(Fault.OTHER, device, pointer=pointer, detail=words))

        if denied:
            sources = join_ranges(item for match in unite_packets(denied).list_matches() for item in match.sources)
            detail = describe_addresses(sources)
            yield Consequence(Level.RISK, Effect.LOGINS_NARROWED, device, causes=(causes[0],), detail=detail)
