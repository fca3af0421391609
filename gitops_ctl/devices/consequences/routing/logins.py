"""Judges whether the addresses that the vty lines of a switch admit still reach it by SSH."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.evaluate import filter_packets
from gitops_ctl.devices.consequences.filters.model import TCP, AccessList, Ranges
from gitops_ctl.devices.consequences.filters.packets import build_packets, join_ranges
from gitops_ctl.devices.consequences.filters.text import describe_addresses
from gitops_ctl.devices.consequences.model import Consequence, Effect, Level
from gitops_ctl.devices.consequences.routing.delivery import Outcome
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork
from gitops_ctl.devices.consequences.routing.segments import POINT_TO_POINT_LENGTH
from gitops_ctl.devices.consequences.routing.switch_needs import SSH_PORT, SwitchNeeds
from gitops_ctl.devices.consequences.routing.verdicts import Loss, Need, judge_need
from gitops_ctl.devices.consequences.switch import Switch

_SSH: Final = build_packets(protocol=TCP, destination_port=SSH_PORT, is_established=False)


class Clients(NamedTuple):
    """Admitted addresses of one subnet. `is_named`: an entry permits these and no others."""

    addresses: Ranges
    is_named: bool


class LoginJudge:
    """Judges the logins to the switches in one change. An edit of a vty list itself has the rules for lockouts."""

    def __init__(self, state: RoutedNetwork, before: SwitchNeeds, after: SwitchNeeds, differences: Differences) -> None:
        self._before = before
        self._after = after
        self._differences = differences
        self._subnets = sorted(item for item in state.segments.by_subnet if item.length < POINT_TO_POINT_LENGTH)
        self._clients: dict[AccessList, Sequence[Clients]] = {}

    def list_clients(self, switch: Switch) -> Sequence[Clients]:
        """Return who may log in to a switch, those that an entry names first; nobody if it has no vty list."""
        uses = (use for use in switch.list_uses if (use.kind, use.direction) == ("vty", "in"))
        found: list[Clients] = []
        for access_list in (switch.access_lists[use.name] for use in uses):
            if access_list not in self._clients:
                self._clients[access_list] = list(self._split_permits(access_list))
            found += self._clients[access_list]
        return sorted(dict.fromkeys(found), key=lambda item: not item.is_named)

    def _split_permits(self, access_list: AccessList) -> Iterator[Clients]:
        for decision in filter_packets(access_list, _SSH).decisions:
            if not decision.permits or not decision.is_certain:
                continue
            sources = join_ranges(item for match in decision.packets.list_matches() for item in match.sources)
            parts = [part for subnet in self._subnets if (part := _clip(sources, subnet.first, subnet.last))]
            # Addresses in no managed subnet are beyond a way out.
            yield from (Clients(part, is_named=len(parts) < 2) for part in parts or [sources])

    def judge(self, device: str, clients: Sequence[Clients]) -> Consequence | None:
        """Return a lockout if named clients lose a switch, or if no admitted one keeps it."""
        losses: list[tuple[Clients, Loss]] = []
        is_reached = False
        for item in clients:
            if is_reached and not item.is_named:
                break
            after = self._after.follow_logins(device, item.addresses)
            if not after.is_certain and (loss := self._judge_clients(device, item, after)):
                losses.append((item, loss))
            else:
                is_reached |= after.is_possible
        if not losses:
            return None

        counted = [pair for pair in losses if pair[0].is_named or not is_reached]
        item, loss = min(counted or losses, key=lambda pair: (not pair[1].needs_consent, pair[1].level))
        if not counted:
            loss = loss._replace(level=Level.RISK, doubt="another admitted subnet still reaches it", remedy="")
        detail = describe_addresses(item.addresses)
        return Consequence(
            loss.level, Effect.SSH_LOST, device, 0, (), loss.causes, detail, loss.doubt, remedy=loss.remedy
        )

    def _judge_clients(self, device: str, clients: Clients, after: Outcome) -> Loss | None:
        need = Need({0: after}, lambda: {0: self._before.follow_logins(device, clients.addresses)}, is_named=False)
        loss = judge_need(need, self._differences)
        return loss if loss and loss.causes else None


def _clip(ranges: Ranges, lowest: int, highest: int) -> Ranges:
    return join_ranges((max(first, lowest), min(last, highest)) for first, last in ranges)
