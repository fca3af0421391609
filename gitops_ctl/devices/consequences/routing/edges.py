"""Judges what the last router does to hosts that keep a route out: NAT, and the list on a link with a leased address."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import TCP
from gitops_ctl.devices.consequences.filters.packets import (
    NO_PACKETS,
    PacketSet,
    build_packets,
    build_replies,
    unite_packets,
)
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.routing.delivery import Exchange
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork
from gitops_ctl.devices.consequences.routing.hops import Evidence
from gitops_ctl.devices.consequences.routing.host_needs import ANSWERING, WAY_OUT, HostNeeds, select_web
from gitops_ctl.devices.consequences.routing.lists import apply_filter, explain_denial
from gitops_ctl.devices.consequences.routing.nat import find_outside_addresses, list_translations, rewrite
from gitops_ctl.devices.consequences.routing.scope import ListEdit
from gitops_ctl.devices.consequences.routing.segments import find_filter
from gitops_ctl.devices.consequences.routing.verdicts import Loss
from gitops_ctl.devices.consequences.switch import Interface, Switch

_SETTLE_NAT: Final = "translate them there too, or consent if the next router does"
_SETTLE_BORDER: Final = "permit their traffic in the list, or consent"
_BGP_PORT: Final = 179
_Key = tuple[str, str]


class _Exit(NamedTuple):
    """An interface by which the web requests of some hosts leave. `entries` are those by which they reach its router."""

    device: str
    switch: Switch
    interface: Interface
    entries: tuple[Interface, ...]
    requests: PacketSet

    @property
    def is_entered_inside(self) -> bool:
        features = self.switch.forwarding.features
        return any(item.name in features and features[item.name].is_nat_inside for item in self.entries)

    @property
    def translated(self) -> PacketSet:
        if not self.is_entered_inside:
            return NO_PACKETS
        return unite_packets(packets for _, packets, _ in list_translations(self.switch, self.interface, self.requests))

    def blame(self, interface: Interface, detail: str) -> Cause:
        return Cause(Fault.OTHER, self.device, interface.name, interface.pointer, detail)


def judge_edges(before: HostNeeds, after: HostNeeds) -> Loss | None:
    """Return the loss of hosts that are no longer translated, or whose answers no longer get in."""
    switches = before.state.network.switches.values()
    if not any(item.forwarding.nat_rules or any(own.is_leased for own in item.interfaces) for item in switches):
        return None
    old = _find_exits(before, after)
    new = _find_exits(after, after)
    loss = _judge_translation(old, new) or _judge_leased_links(old, new)
    return loss if loss and after.may_leave else None


def list_closed_borders(state: RoutedNetwork, edits: Iterable[ListEdit]) -> Iterator[Consequence]:
    """Yield the links to unmanaged routers whose list newly lets no TCP through. Who is behind those is not known."""
    for place, is_inbound, denied, passing, _ in edits:
        applied = place.inbound if is_inbound else place.outbound
        neighbors = {item for item in state.borders.attachments if item.router == place.router}
        if applied is None or place not in neighbors or len(neighbors) < 2:
            continue
        # With NAT, the answers go to the router's own address.
        own = () if place.features.translates else tuple((item.first, item.last) for item in place.subnets)
        through = (ANSWERING & build_packets(protocol=TCP)) - build_packets(destination=own)
        through -= build_packets(source_port=_BGP_PORT) | build_packets(destination_port=_BGP_PORT)
        if denied & through and not passing & through:
            causes = (explain_denial(place.device, applied, through, stopped="TCP"),)
            found = Consequence(Level.UNKNOWN, Effect.FAR_END_UNKNOWN, place.device, 0, (place.interface.name,), causes)
            yield found._replace(doubt="the routers beside it are not managed", remedy=_SETTLE_BORDER)


def list_outside_addresses(hosts: HostNeeds) -> list[int] | None:
    """Return an address of each NAT pool that some hosts get; None unless they are translated on all their ways out."""
    if not any(item.forwarding.nat_rules for item in hosts.state.network.switches.values()):
        return None
    exits = _find_exits(hosts, hosts).values()
    if not exits or not all(item.translated for item in exits):
        return None
    rules = (rule for item in exits for rule, _, _ in list_translations(item.switch, item.interface, item.requests))
    return [first for rule in rules for first, _ in rule.addresses]


def _find_exits(hosts: HostNeeds, kept: HostNeeds) -> Mapping[_Key, _Exit]:
    # No host has the first or the last address of a subnet, or that of a gateway.
    own = (kept.subnet.first, kept.subnet.last, *(ip for item in kept.gateways for ip in item.addresses))
    requests = select_web(kept.subnet) - build_packets(source=tuple((ip, ip) for ip in own))
    outcome = hosts.send(WAY_OUT, Exchange(requests, ANSWERING), skips_gateway_lists=True)

    found = {}
    for trip in outcome.trips:
        if trip.is_reply:
            continue
        entries = defaultdict(list)
        for hop in trip.list_hops():
            if hop.entry:
                entries[hop.router].append(hop.entry.interface)
        for router, hop, _, _, evidence in trip.arrivals:
            if router is None or evidence is Evidence.GUESSED:
                continue
            switch = hosts.state.network.switches[router.device]
            leased = (item for item in switch.interfaces if item.is_leased and not item.is_shut)
            for item in [hop.out.interface] if hop.out else leased:
                found[router.device, item.name] = _Exit(router.device, switch, item, tuple(entries[router]), requests)
    return found


def _judge_translation(old: Mapping[_Key, _Exit], new: Mapping[_Key, _Exit]) -> Loss | None:
    anywhere = unite_packets(item.translated for item in old.values())
    for key, item in new.items():
        if key in old and old[key].translated - item.translated:
            return Loss(Level.OUTAGE, (_explain_translation(old[key], item),))

    # On another way out, the next router may translate them, or need no NAT.
    is_lost = bool(anywhere - unite_packets(item.translated for item in new.values()))
    untranslated = [item for key, item in new.items() if anywhere - item.translated and (is_lost or key not in old)]
    if not untranslated:
        return None
    causes = tuple(item.blame(item.interface, "sends them out without NAT") for item in untranslated)
    return Loss(Level.UNKNOWN, causes, "they were translated until now", remedy=_SETTLE_NAT)


def _explain_translation(old: _Exit, new: _Exit) -> Cause:
    if not new.is_entered_inside and new.entries:
        return new.blame(new.entries[0], "has no `ip nat inside`")
    features = new.switch.forwarding.features.get(new.interface.name)
    if features is None or not features.translates:
        return new.blame(new.interface, "has no `ip nat outside`")

    lost = old.translated - new.translated
    rule, _, _ = next(list_translations(old.switch, old.interface, lost))
    lists = (item.selector for item in new.switch.forwarding.nat_rules if item.selector.name == rule.selector.name)
    if (kept := next(lists, None)) and kept.entries != rule.selector.entries and kept.name:
        return Cause(
            Fault.OTHER, new.device, "", kept.pointer or "/nat", f"no longer has them in its NAT list {kept.name}"
        )
    return Cause(Fault.OTHER, new.device, "", "/nat", "has no NAT rule left for them")


def _judge_leased_links(old: Mapping[_Key, _Exit], new: Mapping[_Key, _Exit]) -> Loss | None:
    """Judge the lists of the links whose address is not known, which no path passes."""
    causes = [next(_list_stops(item), None) for item in new.values()]
    if not causes or not all(causes) or all(any(_list_stops(item)) for item in old.values()):
        return None
    return Loss(Level.OUTAGE, tuple(filter(None, causes)))


def _list_stops(item: _Exit) -> Iterator[Cause]:
    if not item.interface.is_leased:
        return
    addresses = find_outside_addresses(item.switch, item.interface, item.requests)
    requests = rewrite(item.requests, addresses, is_reply=False) if addresses else item.requests
    for direction, packets, words in (
        ("out", requests, "that"),
        ("in", build_replies(requests) & ANSWERING, "the replies"),
    ):
        applied = find_filter(item.switch, item.interface.name, direction)
        if applied and not apply_filter(applied, packets).passing:
            yield explain_denial(item.device, applied, packets, stopped=words)
