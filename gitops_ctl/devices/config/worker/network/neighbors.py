"""Asks a device's managed neighbors what they have lost, as a part of its network check.

They see what the device cannot: that they refuse its prefixes, that a session between two of them ran through it, or
that it was their way to the management network. They are read without their lock, which a group's member would hold.
"""

import asyncio
import math
from collections import Counter
from collections.abc import Mapping, Sequence, Set
from enum import Enum, auto
from functools import cached_property, partial
from ipaddress import ip_address
from typing import Final

import structlog

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.access.operational.compare import ROUTING_TYPES, LossExcuses, NetworkComparison, is_ignored
from gitops_ctl.devices.access.operational.discovery import (
    get_announcement,
)
from gitops_ctl.devices.access.operational.gateway_groups import (
    list_active_on_both,
    list_peer_groups,
    takes_address_of_peer,
)
from gitops_ctl.devices.access.operational.health import SHUT, ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.device_access import access_device
from gitops_ctl.devices.config.worker.model import ConfigBlocked
from gitops_ctl.devices.config.worker.network.reader import read_network
from gitops_ctl.devices.model.interfaces import get_parent_interface, is_physical_port
from gitops_ctl.devices.model.neighbors import DeviceDirectory
from gitops_ctl.devices.worker.device_context import DeviceContext

MAX_NEIGHBORS: Final = 64
_EXCUSE_TIMEOUT_S: Final = 10.0
_SHARE_WAIT_S: Final = 3.0
"""How long after it is due a check waits for others, to share its login to a neighbor with them."""
_SHARE_POLL_S: Final = 0.1

log = structlog.get_logger(__name__)


class NeighborQuery(Enum):
    """What a check asks of a neighbor. A session from before a change would not show that it still accepts a login."""

    STATE = auto()
    LOGIN = auto()
    LOGIN_AND_STATE = auto()


class ManagedNeighbors:
    """Reads the managed neighbors of one device before and after its change, and finds what they have lost.

    These are the devices of this worker that it sees by CDP or LLDP.
    """

    def __init__(self, deps: ConfigWorkerDependencies, device: NamespacedName) -> None:
        self._deps = deps
        self._device = device
        self._own = NetworkState()
        self._ignore: Sequence[str] = ()
        self._before: dict[str, NetworkState] = {}
        self._started_s = 0.0
        self._share_until_s = -math.inf

    async def read_before(self, own: NetworkState, ignore: Sequence[str]) -> list[HealthEntry]:
        """Read the managed neighbors before the change, keep their state, and return their live routing sessions.

        `own` is the changed device's state, and `ignore` is `checks.ignore`. A neighbor that does not answer, or is
        being upgraded, is left out.
        """
        self._own = own
        self._ignore = ignore
        self._started_s = self._deps.worker.clock.boot_s()
        found = self._find_devices([entry for entry in own.entries if not is_ignored(entry, ignore)]) - set(ignore)
        if (context := self._find_context(self._device.name)) is not None:
            context.neighbors = found
            context.neighbor_checks += 1
            context.check_due_s = math.inf

        names = sorted(filter(self._can_ask, found))[:MAX_NEIGHBORS]
        readings = await self._read_all(dict.fromkeys(names, NeighborQuery.STATE))
        self._before = {name: reading.value for name, reading in readings.items() if reading.is_complete}
        return [entry for state in self._before.values() for entry in state.entries if self._is_watched(entry)]

    def announce_check(self, *, in_s: float, grace_s: float) -> None:
        """Tell the checks of other devices when this one asks the neighbors again.

        Its own wait for them stays within `grace_s`, which the rollback timer allows for.
        """
        due_s = self._deps.worker.clock.boot_s() + in_s
        self._share_until_s = due_s + min(grace_s, _SHARE_WAIT_S)
        self._set_due(due_s)

    def _set_due(self, due_s: float) -> None:
        if (context := self._find_context(self._device.name)) is not None:
            context.check_due_s = due_s

    async def _wait_for_others(self, name: str) -> None:
        """Wait briefly while the check of another device next to the neighbor `name` is about to ask it too."""
        clock = self._deps.worker.clock
        if clock.boot_s() >= self._share_until_s or (neighbor := self._find_context(name)) is None:
            return

        others = [self._find_context(other) for other in neighbor.neighbors if other != self._device.name]
        writing = [other for other in others if other is not None and other.written_until_s == math.inf]
        while clock.boot_s() < self._share_until_s and any(
            other.check_due_s < self._share_until_s for other in writing
        ):
            await clock.sleep(_SHARE_POLL_S)
        await asyncio.sleep(0)  # the last of them asks from tasks that it has only just created

    def _is_watched(self, entry: HealthEntry) -> bool:
        return entry.is_up and entry.type in ROUTING_TYPES and not is_ignored(entry, self._ignore)

    async def find_ended(self, lost: Sequence[HealthEntry], after: NetworkState) -> set[HealthEntry]:
        """Return those of the device's losses that somebody has caused on purpose on a neighbor, such as by `shutdown`.

        `after` is the device's state now. A virtual address that gives way to that of a neighbor is returned too.
        """
        self._share_until_s = -math.inf  # the change may be broken, so it waits for no other check
        self._set_due(math.inf)

        shared = {name: self._select_shared(name, lost) for name in filter(self._can_ask, self._before)}
        readings: Mapping[str, DeviceReading[NetworkState]] = {}
        try:
            # The loss may be the way to that neighbor, and a broken change must not stay live for the answer.
            async with asyncio.timeout(_EXCUSE_TIMEOUT_S):
                names = [name for name, entries in shared.items() if entries]
                readings = await self._read_all(dict.fromkeys(names, NeighborQuery.LOGIN_AND_STATE))
        except TimeoutError:
            log.info("no neighbor explained a loss in time", device=self._device.name)
        ended = {entry for entry in lost for peer in self._before.values() if takes_address_of_peer(entry, after, peer)}
        for name in (name for name, reading in readings.items() if reading.is_complete):
            far = Counter(entry.type for entry in self._list_far_ends_shut(self._before[name], readings[name].value))
            near = Counter(entry.type for entry in shared[name])
            ended.update(entry for entry in shared[name] if near[entry.type] <= far[entry.type])
        return ended

    def _select_shared(self, name: str, entries: Sequence[HealthEntry]) -> list[HealthEntry]:
        """Return those of the device's `entries` that are its sessions with the neighbor `name`, or its ports to it."""
        addresses = _list_addresses(self._before[name])
        ports = self._list_ports_to(name, self._own)
        return [
            item for item in entries if (item.name in ports if item.type == "Interface" else item.address in addresses)
        ]

    def _list_far_ends_shut(self, before: NetworkState, after: NetworkState) -> list[HealthEntry]:
        """Return a neighbor's ports to the device, and its sessions with it, that were ended there on purpose."""
        shut = {entry.name for entry in after.entries if entry.state == SHUT} & self._list_ports_to(
            self._device.name, before
        )
        addresses = _list_addresses(self._own)
        return [
            entry
            for entry in before.entries
            if entry.is_up
            and (entry.type == "Interface" or entry.address in addresses or list_peer_groups(entry, before, self._own))
            and (
                _runs_over(entry, shut, before)
                or (entry.type != "Interface" and after.intent.ends(entry, before.intent))
            )
        ]

    async def list_losses(self, own: NetworkComparison) -> list[str]:
        """Read the managed neighbors again after the change, and describe the routing sessions and prefixes they lost.

        A neighbor that no longer answers is reported too. Call it once the device's own check, `own`, has passed. What
        the device itself lacks was then meant to go.
        """
        names = sorted(filter(self._can_ask, self._find_devices(own.after.entries) & self._before.keys()))
        queries = {name: _choose_query(self._before[name]) for name in names}
        self._set_due(math.inf)
        readings = await self._read_all(queries)

        losses: list[str] = []
        for name, reading in readings.items():
            if not reading.is_complete:
                losses.append(f"on {name}, {reading.gap_summary}")
            elif queries[name] is NeighborQuery.LOGIN_AND_STATE and not self._is_busy(name):
                losses += (f"on {name}, {text}" for text in self._compare(self._before[name], reading.value, own))
        return losses

    def _compare(self, before: NetworkState, after: NetworkState, own: NetworkComparison) -> list[str]:
        """Describe what one neighbor has lost, apart from what the device has ended on purpose."""
        addresses = _list_addresses(self._own)
        ended_types = {entry.type for entry in own.excused}
        failed = self._list_failed_ports(before, after)
        is_near_change = any(map(self._is_busy, self._find_devices(before.entries)))

        def shares_group(entry: HealthEntry) -> bool:
            return any(group.name == entry.name for group in list_peer_groups(entry, before, self._own))

        def is_excused(entry: HealthEntry) -> bool:
            is_ours = entry.address in addresses or (
                entry.type in ended_types and _may_be_among(entry.address, addresses)
            )
            return is_ours or _runs_over(entry, failed, before) or shares_group(entry)

        def is_left_out(entry: HealthEntry) -> bool:
            # While a device that the neighbor sees is changed, any of its other sessions may be with that one.
            return not self._is_watched(entry) or (is_near_change and entry.address not in addresses)

        entries = [
            entry._replace(
                received=None if entry.received and entry.received <= own.withdrawn else entry.received,
                sent=None if is_near_change else entry.sent,
            )
            for entry in before.entries
        ]
        excuses = LossExcuses(is_ignored=is_left_out, is_ended=is_excused, withdrawn=own.withdrawn)
        comparison = NetworkComparison(before._replace(entries=entries), after, ChangeImpact(), excuses)
        return [*comparison.list_losses(), *self._list_split_groups(before, after, own)]

    def _list_split_groups(self, before: NetworkState, after: NetworkState, own: NetworkComparison) -> list[str]:
        """Describe each virtual address that has become active both on a neighbor and on the device.

        The device cannot see that if it is a VRRP master, or if its group is new.
        """
        known = {group.key for group in list_active_on_both(before, own.before)}
        return [
            f"{group.label}: active there and on {self._device.name}"
            for group in list_active_on_both(after, own.after)
            if group.key not in known and self._is_watched(group)
        ]

    def _list_failed_ports(self, before: NetworkState, after: NetworkState) -> set[str]:
        """Return a neighbor's ports that are down and do not lead to the changed device, which cannot have caused that.

        The result is empty if it is not known which of its ports lead there.
        """
        ours = self._list_ports_to(self._device.name, before)
        down = {entry.name for entry in after.entries if entry.type == "Interface" and not entry.is_up}
        bundles = {entry.name for entry in before.entries if entry.type == "LACP"}
        return {name for name in down - ours if is_physical_port(name) or name in bundles} if ours else set()

    @cached_property
    def _directory(self) -> DeviceDirectory:
        return self._deps.devices.directory

    def _recognize(self, entry: HealthEntry) -> Set[str]:
        """Return the managed devices that a CDP or LLDP neighbor may be. Any other entry gives none."""
        if entry.type not in ("CDP", "LLDP"):
            return frozenset()
        return self._directory.find(get_announcement(entry))

    def _find_devices(self, entries: Sequence[HealthEntry]) -> set[str]:
        return {name for entry in entries for name in self._recognize(entry)} - {self._device.name}

    def _list_ports_to(self, name: str, state: NetworkState) -> set[str]:
        """Return the ports on which a device sees the one of this name, and their bundles."""
        ports = {entry.interface for entry in state.entries if name in self._recognize(entry)}
        return ports | {entry.name for entry in state.entries if entry.type == "LACP" and entry.interface in ports}

    def _find_context(self, name: str) -> DeviceContext | None:
        return self._deps.devices.find_context(NamespacedName(self._device.namespace, name))

    def _is_busy(self, name: str) -> bool:
        """Return True for a device that is written or upgraded during this check."""
        if (context := self._find_context(name)) is None or context.device is None:
            return False
        upgrade = context.device.session
        return context.written_until_s >= self._started_s or (upgrade is not None and upgrade.phase != "Settled")

    def _can_ask(self, name: str) -> bool:
        """Return True for a device of this worker, even a written one: its write does not prove that it stays reachable."""
        return self._find_context(name) is not None

    async def _read_all(self, queries: Mapping[str, NeighborQuery]) -> dict[str, DeviceReading[NetworkState]]:
        """Ask these neighbors at the same time, sharing each read with the other checks that wait for it."""
        readings = await asyncio.gather(*(self._read_shared(name, query) for name, query in queries.items()))
        return {name: reading for name, reading in zip(queries, readings, strict=True) if reading is not None}

    async def _read_shared(self, name: str, query: NeighborQuery) -> DeviceReading[NetworkState] | None:
        def is_failure(reading: DeviceReading[NetworkState] | None) -> bool:
            # Before the change, a failure leaves the neighbor out of the check. So each check then gets its own try.
            return query is not NeighborQuery.STATE and reading is not None and not reading.is_complete

        return await self._deps.neighbor_reads.run(
            (name, query),
            partial(self._read, name, query),
            wait_for_others=partial(self._wait_for_others, name),
            is_failure=is_failure,
        )

    async def _read(self, name: str, query: NeighborQuery) -> DeviceReading[NetworkState] | None:
        """Ask a neighbor. If it does not answer, the reading is incomplete. For a login alone, the state is empty.

        Returns None if a cause in the cluster, such as a missing Secret, prevents the read.
        """

        async def read(session: object) -> DeviceReading[NetworkState]:
            if query is NeighborQuery.LOGIN:
                return DeviceReading(NetworkState())
            reading = await read_network(session)
            device.context.neighbors = self._find_devices(reading.value.entries) | {self._device.name}
            return reading

        key = NamespacedName(self._device.namespace, name)
        needs_login = query is not NeighborQuery.STATE
        with log_and_suppress(ConfigBlocked, action="read a neighbor", device=name):
            async with access_device(self._deps, key, is_exclusive=False) as device:
                try:
                    return await device.read_as_neighbor(read, changed=self._device.name, needs_login=needs_login)
                except ConfigBlocked as error:
                    return DeviceReading(NetworkState(), (f"the worker gets no answer any more: {error}",))
        return None


def _choose_query(before: NetworkState) -> NeighborQuery:
    """Return what to ask a neighbor after the change. Only its routing sessions and gateway groups are compared."""
    if any(entry.type in ROUTING_TYPES for entry in before.entries):
        return NeighborQuery.LOGIN_AND_STATE
    return NeighborQuery.LOGIN


def _list_addresses(state: NetworkState) -> set[str]:
    configured = {str(address.ip) for port in state.intent.interfaces.values() for address in port.addresses}
    return configured | {entry.local_address for entry in state.entries} - {""}


def _may_be_among(address: str, known: Set[str]) -> bool:
    """Return True if a session's address is too vague to rule out the device that has the `known` addresses.

    That is so if it is missing, is link-local, or is of an IP version in which no address is known.
    """
    return not address or address.startswith("fe80:") or all((":" in other) != (":" in address) for other in known)


def _runs_over(entry: HealthEntry, ports: Set[str], state: NetworkState) -> bool:
    """Return True for an entry on one of the ports or their subinterfaces. A BGP session is found by its subnet."""

    def is_on_port(name: str) -> bool:
        return name in ports or get_parent_interface(name) in ports

    if entry.interface or not ports:
        return is_on_port(entry.interface)
    subnets = (
        own.network for name, port in state.intent.interfaces.items() if is_on_port(name) for own in port.addresses
    )
    try:
        return any(ip_address(entry.address) in subnet for subnet in subnets)
    except ValueError:  # an address with a zone, or a route
        return False
