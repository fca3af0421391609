"""Finds the managed subnets that no longer reach each other. Only the pairs that the change can part are followed."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence, Set
from functools import cache
from typing import Final

from gitops_ctl.devices.consequences.filters.model import TCP, Ranges
from gitops_ctl.devices.consequences.filters.packets import PacketSet, build_packets, join_ranges
from gitops_ctl.devices.consequences.model import Effect, Fault
from gitops_ctl.devices.consequences.routing.delivery import Drop, Outcome
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.host_needs import HostNeeds
from gitops_ctl.devices.consequences.routing.host_subnets import HostSubnet, SubnetFinding
from gitops_ctl.devices.consequences.routing.scope import ListEdit, Scope
from gitops_ctl.devices.consequences.routing.segments import Router
from gitops_ctl.devices.consequences.routing.summary import Prefix
from gitops_ctl.devices.consequences.routing.verdicts import Loss, Need, judge_need

_SEGMENTS: Final = tuple(build_packets(protocol=TCP, is_established=state) for state in (False, True))


def list_parted_subnets(
    subnets: Sequence[HostSubnet], differences: Differences, scope: Scope
) -> Iterator[tuple[HostSubnet, SubnetFinding]]:
    """Yield each subnet that loses another. One that is cut off from many is named in the place of those."""
    partners: dict[int, set[int]] = defaultdict(set)
    filtered = (pair for edit in scope.list_edits for pair in _list_filtered_pairs(subnets, edit))
    for first, second in (*_list_unrouted_pairs(subnets, scope), *filtered):
        if not subnets[first].after.subnet.overlaps(subnets[second].after.subnet):
            partners[first].add(second)
            partners[second].add(first)

    named: set[int] = set()
    for index in sorted(partners, key=lambda item: (-len(partners[item]), item)):
        own = subnets[index]
        for other in (subnets[item] for item in sorted(partners[index] - named)):
            if loss := _judge_pair(own, other, differences) or _judge_pair(other, own, differences):
                named.add(index)
                yield own, SubnetFinding(Effect.SUBNETS_LOST, loss, str(other.after.subnet))
                break


def _judge_pair(sender: HostSubnet, receiver: HostSubnet, differences: Differences) -> Loss | None:
    after = sender.after.follow_subnet(receiver.after)
    gateways = {item.key for item in (*sender.after.gateways, *receiver.after.gateways)}

    def is_decided(drop: Drop) -> bool:
        cause = drop.cause
        is_own_deny = (cause.device, cause.interface) in gateways and not drop.is_implicit
        return cause.fault == Fault.LIST_DENIES and (drop.is_aimed or is_own_deny)

    def follow_before() -> Mapping[int, Outcome]:
        return {0: sender.before.follow_subnet(receiver.before)}

    if after.drops and all(map(is_decided, after.drops.values())):
        return None
    loss = judge_need(Need({0: after}, follow_before, is_named=False), differences)
    return loss if loss and loss.needs_consent else None


def _list_unrouted_pairs(subnets: Sequence[HostSubnet], scope: Scope) -> Iterator[tuple[int, int]]:
    """Yield the pairs in which the gateways of the first lose their path to the second, or their certain one."""
    senders: dict[tuple[Set[Router], Set[Router]], list[int]] = defaultdict(list)
    for index, item in enumerate(subnets):
        senders[_collect_routers(item.before), _collect_routers(item.after)].append(index)
    if len(senders) < 2:  # connected routes join them all
        return

    for index, item in enumerate(subnets):
        if not scope.concerns(item.after.subnet):
            continue
        certain = _select_served(item.after, is_certain=True)
        for (old, new), indexes in senders.items():
            if not new.isdisjoint(certain):
                continue
            is_lost = new.isdisjoint(_select_served(item.after, is_certain=False))
            if not old.isdisjoint(_select_served(item.before, is_certain=not is_lost)):
                yield from ((sender, index) for sender in indexes)


def _collect_routers(hosts: HostNeeds) -> Set[Router]:
    return frozenset(item.router for item in hosts.gateways)


def _select_served(hosts: HostNeeds, *, is_certain: bool) -> Set[Router]:
    return hosts.state.find_paths(hosts.locate_part(hosts.subnet.first)).select_served(is_certain=is_certain)


def _list_filtered_pairs(subnets: Sequence[HostSubnet], edit: ListEdit) -> Iterator[tuple[int, int]]:
    """Yield the pairs whose traffic passes an edited list, which denies more of it and leaves it no TCP connection."""

    @cache
    def is_on_path(routers: Set[Router], receiver: int) -> bool:
        hosts = subnets[receiver].after
        paths = hosts.state.find_paths(hosts.locate_part(hosts.subnet.first))
        hops = (hop for router in paths.select_reached(routers) for hop in paths.choose(router).hops)
        return any((hop.entry if edit.is_inbound else hop.out) is edit.place for hop in hops)

    # The list of a gateway sees only the traffic of its own hosts, unless a route leads through their subnet.
    behind = [index for index, item in enumerate(subnets) if edit.place in item.after.gateways]
    everyone = range(len(subnets))
    receivers = everyone if edit.is_inbound or edit.is_transit else behind
    destinations = _collect_destinations(edit.denied)
    candidates = [index for index in receivers if _overlaps(destinations, subnets[index].after.subnet)]
    if not candidates:
        return

    for index in behind if edit.is_inbound and not edit.is_transit else everyone:
        sender = subnets[index]
        own = build_packets(source=((sender.after.subnet.first, sender.after.subnet.last),))
        denied = _collect_destinations(edit.denied & own)
        concerned = [other for other in candidates if _overlaps(denied, subnets[other].after.subnet)]
        if not concerned:
            continue
        passing = [_collect_destinations(edit.passing & own & segments) for segments in _SEGMENTS]
        routers = _collect_routers(sender.after)
        is_first = edit.is_inbound and edit.place in sender.after.gateways
        for other in concerned:
            is_closed = not all(_overlaps(item, subnets[other].after.subnet) for item in passing)
            if is_closed and (is_first or is_on_path(routers, other)):
                yield index, other


def _collect_destinations(packets: PacketSet) -> Ranges:
    return join_ranges(item for match in packets.list_matches() for item in match.destinations)


def _overlaps(addresses: Ranges, subnet: Prefix) -> bool:
    return any(first <= subnet.last and subnet.first <= last for first, last in addresses)
