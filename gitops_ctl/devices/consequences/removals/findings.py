"""Holds each finding of the model that leaves a loss open, if a switch that it blames takes something away."""

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.links import Traffic
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.removals.judge import UNPROVEN
from gitops_ctl.devices.consequences.removals.proofs import EditProofs
from gitops_ctl.devices.consequences.vlans import VlanSet, build_vlan_set, unite

_SETTLE: Final = "keep a path that is known to work, or review the change yourself and consent"
_SETTLE_PORT: Final = "onboard the device on that port and declare its cable, or review the change yourself and consent"

_SHOWN_TO_REMAIN: Final = frozenset(
    {
        *(Effect.REDUNDANT_PATH_LOST, Effect.REDUNDANT_GATEWAY_LOST, Effect.ROUTED_LINK_LOST),
        *(
            Effect.DHCP_LOST,
            Effect.DNS_LOST,
            Effect.ROUTE_OUT_LOST,
            Effect.TRAFFIC_LOST,
            Effect.SUBNET_CUT,
            Effect.SUBNETS_LOST,
        ),
        *(Effect.AAA_LOST, Effect.MANAGEMENT_LOST, Effect.SSH_LOST, Effect.FORWARDING_STOPS),
    }
)
"""The model calls one of these a risk only if a second server or path remains, or if the loss is a decision."""
_NO_LOSS: Final = frozenset(
    {
        *(Effect.ROOT_GAINED, Effect.ROOT_LOST, Effect.DEVICES_DISAGREE, Effect.VLAN_LEADS_NOWHERE),
        *(Effect.LOGIN_LOST, Effect.LOGINS_NARROWED),
    }
)
"""A preference, a difference whose effect is judged apart, a move that the model allows, and what lockouts cover."""


class FindingJudge:
    """Decides which findings of one change are held. `takers` are the switches that remove or replace something."""

    def __init__(self, change: NetworkChange, found: Sequence[Consequence], takers: Collection[str]) -> None:
        self._change = change
        self._found = found
        self._takers = takers

    def list_findings(self) -> Iterator[Consequence]:
        """Yield the findings, those that leave a loss open as doubts that need a consent."""
        held = {_locate(cause) for item in self._found if item.needs_consent for cause in item.causes}
        for item in self._found:
            if item.effect is Effect.FAR_END_UNKNOWN and not item.needs_consent and self._has_second_way(item):
                continue
            # What another finding holds needs no second consent.
            causes = [cause for cause in item.causes if _locate(cause) not in held]
            is_caused = any(cause.device in self._takers or cause.peer in self._takers for cause in causes)
            if item.needs_consent or not is_caused or self._is_cleared(item):
                yield item
            else:
                remedy = _SETTLE_PORT if item.effect is Effect.FAR_END_UNKNOWN else _SETTLE
                yield item._replace(level=Level.UNKNOWN, doubt=item.doubt or UNPROVEN, remedy=remedy)

    def _is_cleared(self, item: Consequence) -> bool:
        cause = item.causes[0]
        if cause.fault == Fault.ROOT_GUARD:  # the root is rarely below a switch that routes
            return self._change.after.switches[cause.device].routes
        match item.effect:
            case Effect.FAR_END_UNKNOWN:
                return not self._is_routed(item) and not self._select_used(item)
            case Effect.POSSIBLE_USERS_CUT if (cause.device, cause.interface) in self._list_own_ends(item):
                return not item.vlans & self._served.get(item.device) or self._keeps_member(item.device, item.ports[0])
            case Effect.POSSIBLE_USERS_CUT:
                return not item.vlans & unite(self._users.values()) or not self._may_have_switch(item)
            case Effect.NEIGHBOR_LOST:  # between managed routers, what relied on them has a finding of its own
                return not item.doubt
            case _:
                return item.effect in _NO_LOSS or (item.level is Level.RISK and item.effect in _SHOWN_TO_REMAIN)

    def _list_own_ends(self, item: Consequence) -> list[tuple[str, str]]:
        ports = dict(self._change.before.switches[item.device].list_ports())
        return [(item.device, ports[name].channel or name) for name in item.ports if name in ports]

    def _may_have_switch(self, item: Consequence) -> bool:
        """Return True if a switch that is not managed may be on the ports. On any other, the model knows the hosts."""
        after = self._change.after
        cabled = (
            name for name, (_, far, _) in after.ends.get(item.device, {}).items() if far.device not in after.routers
        )
        silent = (name for name, _ in after.list_silent_trunks(item.device))
        return not {*cabled, *silent}.isdisjoint(item.ports)

    def _is_routed(self, item: Consequence) -> bool:
        return dict(self._change.before.switches[item.device].list_ports())[item.ports[0]].mode == "routed"

    def _select_used(self, item: Consequence) -> VlanSet:
        return item.vlans & (self._served.get(item.device) | self._users[item.device])

    def _has_second_way(self, item: Consequence) -> bool:
        """Return True if what is on an edited port keeps a second member or path."""
        device = item.device
        name = item.ports[0]
        before = self._change.before
        old = dict(before.switches[device].list_ports())[name]
        new = dict(self._change.after.switches[device].list_ports()).get(name)
        # A trunk without DTP stays one.
        guards_root = bool(new and new.guards_root and before.switches[device].routes) or old.guards_root
        if self._keeps_member(device, name) or new == replace(old, negotiates=False, guards_root=guards_root):
            return True
        if old.mode == "routed":
            links = (own for own in before.switches[device].interfaces if own.port == (old.channel or name))
            return all(map(EditProofs(self._change, device).keeps_other_link, links))
        used = self._select_used(item)
        return bool(used) and not used & ~self._select_rerouted(device, name, item)

    def _select_rerouted(self, device: str, name: str, item: Consequence) -> VlanSet:
        """Return the VLANs that leave a cable, and still reach its far end, another uplink, or another router."""
        after = self._change.after
        if (cabled := after.ends.get(device, {}).get(name)) is None:
            return 0
        _, far, link = cabled
        reach = Reach(after.get_graph(Traffic.FRAMES), {device: item.vlans})
        kept = unite(map(reach.get, after.routers if far.device in after.routers else [far.node]))
        for other in self._found:
            if other.effect is Effect.REDUNDANT_PATH_LOST and _locate(item.causes[0]) in map(_locate, other.causes):
                kept |= other.vlans
        return kept & ~link.vlans

    def _keeps_member(self, device: str, name: str) -> bool:
        """Return True if the port channel of a port has a member with a link that the change leaves alone."""
        old = dict(self._change.before.switches[device].list_ports())
        down = self._change.before.get_sample(device).down
        return any(
            port.channel and port.channel == old[name].channel and port == old.get(member) and not port.is_shut
            for member, port in self._change.after.switches[device].list_ports()
            if member not in down
        )

    @cached_property
    def _declared_users(self) -> dict[str, VlanSet]:
        """For each switch, the VLANs in which its data has hosts or an address after the change."""
        users = {}
        for name, switch in self._change.after.switches.items():
            addressed = build_vlan_set(item.vlan for item in switch.interfaces if item.vlan and not item.is_shut)
            users[name] = switch.host_vlans | addressed
        return users

    @cached_property
    def _users(self) -> dict[str, VlanSet]:
        """The same, with the VLANs in which each has learned addresses."""
        after = self._change.after
        return {
            name: vlans | (unite(after.get_sample(name).learned.values()) & after.forwarded[name])
            for name, vlans in self._declared_users.items()
        }

    @cached_property
    def _served(self) -> Reach:
        """The VLANs in which each switch still reaches hosts or an address."""
        return Reach(self._change.after.get_graph(Traffic.FRAMES), self._declared_users)


def _locate(cause: Cause) -> tuple[str, str]:
    return cause.device, cause.interface or cause.pointer
