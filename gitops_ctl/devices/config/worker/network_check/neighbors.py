"""Asks other managed devices what a change has cost them, as a part of its network check.

They see what the changed device cannot: that they refuse its prefixes, that a session between two of them ran through
it, or that it was their way to the management network. No device is left to a check of its own. One that cannot be asked
is noted as a gap.
"""

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence, Set
from functools import cached_property
from ipaddress import ip_address
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.devices.access.operational.compare import ROUTING_TYPES, LossExcuses, NetworkComparison, is_ignored
from gitops_ctl.devices.access.operational.discovery import get_announcement
from gitops_ctl.devices.access.operational.gateway_groups import (
    list_active_on_both,
    list_peer_groups,
    takes_address_of_peer,
)
from gitops_ctl.devices.access.operational.health import SHUT, ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.intent import InterfaceIntent, NetworkState
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.model import ConfigBlocked, RetryDelays
from gitops_ctl.devices.config.worker.network_check.answers import NeighborAnswer, NeighborQuery
from gitops_ctl.devices.config.worker.network_check.gaps import GapList
from gitops_ctl.devices.config.worker.network_check.live_writes import Doubt, LiveWrite
from gitops_ctl.devices.config.worker.network_check.neighbor_reader import NeighborReader
from gitops_ctl.devices.config.worker.network_check.scope import CheckScope, plan_scope
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.interfaces import get_parent_interface, is_management_port, is_physical_port
from gitops_ctl.devices.model.neighbors import DeviceDirectory

_SPARE_S: Final = 60.0
"""How long a check may wait for another write. The shortest rollback timer then still leaves time to ask and confirm."""
_DOUBT_S: Final = 600.0
"""A device that is still silent after this long has not come back by a rollback, and is a gap like any other."""
_DOUBT_RETRY_S: Final = RetryDelays(10.0, 30.0)


class ManagedNeighbors:
    """Asks the devices around one device before and after its change, and finds what they have lost.

    Call `choose`, `read_before`, and after the change `announce_check`, `find_ended` and `list_losses`.
    """

    def __init__(self, deps: ConfigWorkerDependencies, write: LiveWrite, gaps: GapList) -> None:
        self._deps = deps
        self._write = write
        self._gaps = gaps
        self._reader = NeighborReader(deps, write)
        self._own = NetworkState()
        self._ignore: Sequence[str] = ()
        self._scope = CheckScope()
        self._before: dict[str, NetworkState] = {}
        self._answered: set[str] = set()
        self._untried: set[str] = set()
        self._rejecting: set[str] = set()
        self._has_failed = False
        self._wait_until_s = 0.0
        self.suspects: list[LiveWrite] = []
        """After `list_losses`: the other writes that may have caused all of the losses."""

    def choose(self, own: NetworkState, ignore: Sequence[str], impact: ChangeImpact) -> None:
        """Decide whom to ask, and tell the other writes. `own` is the device's state, and `ignore` is `checks.ignore`."""
        self._own = own
        self._ignore = ignore
        seen = self._find_devices([entry for entry in own.entries if not is_ignored(entry, ignore)])
        ignored = (self._find_devices(own.entries) - seen).union(ignore)

        devices = self._deps.devices
        site = self._deps.site_maps.build(self._deps.worker.namespace, devices.list_served(), devices.others)
        is_host_change = _changes_only_hosts(impact, own)
        scope = plan_scope(site, self._write.device, neighbors=seen, ignored=ignored, is_host_change=is_host_change)

        self._scope = scope
        self._write.dependents = scope.neighbors | scope.behind
        self._write.asked = self._write.dependents | scope.distant
        self._write.addresses = _list_addresses(own)

    async def read_before(self) -> list[HealthEntry]:
        """Ask the chosen devices before the change, and return the live routing sessions of the neighbors."""
        scope = self._scope
        asked = {name for name in self._write.asked if self._is_in_service(name)}
        queries = dict.fromkeys(sorted(asked), NeighborQuery.LOGIN_BEFORE)
        queries |= dict.fromkeys(asked & scope.neighbors, NeighborQuery.STATE_BEFORE)
        answers = await self._reader.ask(queries)

        self._answered = {name for name, answer in answers.items() if answer.has_login}
        self._require_doubts_cleared()
        self._untried = {name for name, answer in answers.items() if answer.is_held}
        self._before = {
            name: self._write.routes.select_expected(name, answer.state)
            for name, answer in answers.items()
            if answer.state is not None
        }
        self._wait_until_s = self._deps.worker.clock.boot_s() + _SPARE_S

        self._gaps.add("NoAnswer", answers.keys() - self._answered)
        self._gaps.add("NoAccess", asked - answers.keys())
        self._gaps.add("StateUnreadable", (self._answered & scope.neighbors) - self._before.keys())
        self._gaps.add("TooMany", scope.too_many)
        self._gaps.add("NotManaged", [entry.name for entry in self._own.entries if self._is_unmanaged(entry)])
        self._gaps.add_count("Sampled", len(scope.unsampled))
        return [entry for state in self._before.values() for entry in state.entries if self._is_watched(entry)]

    def announce_check(self, *, in_s: float, grace_s: float) -> None:
        """Note that the devices are asked again in `in_s`, and that the rollback timer allows for `grace_s` more."""
        self._wait_until_s += in_s + grace_s
        self._reader.announce(in_s=in_s, grace_s=grace_s)

    def _is_unmanaged(self, entry: HealthEntry) -> bool:
        """Return True for a switch or router next to the device that is no device of this namespace."""
        if entry.type not in ("CDP", "LLDP") or entry.is_edge or is_management_port(entry.interface):
            return False
        return not is_ignored(entry, self._ignore) and not self._recognize(entry)

    def _is_watched(self, entry: HealthEntry) -> bool:
        return entry.is_up and (entry.type in ROUTING_TYPES or entry.is_need) and not is_ignored(entry, self._ignore)

    async def find_ended(self, lost: Sequence[HealthEntry], after: NetworkState) -> set[HealthEntry]:
        """Return those of the device's losses that somebody has caused on purpose on a neighbor, such as by `shutdown`.

        `after` is the device's state now. A virtual address that gives way to that of a neighbor is returned too.
        """
        shared = {name: self._select_shared(name, lost) for name in self._before}
        answers = await self._reader.ask({name: NeighborQuery.EXCUSE for name, entries in shared.items() if entries})

        ended = {entry for entry in lost for peer in self._before.values() if takes_address_of_peer(entry, after, peer)}
        for name, answer in answers.items():
            if answer.state is None:
                continue
            far = Counter(entry.type for entry in self._list_far_ends_shut(self._before[name], answer.state))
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
            self._write.device, before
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
        """Ask the devices again after the change. Describe each that no longer answers, and what the neighbors lost.

        Call it once the device's own check, `own`, has passed. What the device itself lacks was then meant to go.
        """
        answers = await self._ask_again(self._answered)

        # One read that times out must not undo every change that shared it.
        failed = self._list_failed(answers)
        if failed and not self._has_failed:
            self._has_failed = True
            answers |= await self._ask_again(failed)

        # Another write that is closer to a silent device is the likelier cause, and is undone first.
        failed = self._list_failed(answers)
        if suspects := self._find_suspects(failed):
            await self._wait_for(suspects)
            answers |= await self._ask_again(failed)

        self._gaps.add("NoAccess", self._answered - answers.keys())
        judged = {name: answer for name, answer in answers.items() if name in self._answered}
        losses = [(name, text) for name, answer in judged.items() for text in self._judge(name, answer, own)]

        self._note_suspects({name for name, _ in losses}, silent=set(self._list_failed(answers)))
        return [f"on {name}, {text}" for name, text in losses]

    def _note_suspects(self, losers: Set[str], *, silent: Set[str]) -> None:
        """Note the other writes that may have caused all losses. Their rollback timers can outlast ours."""
        self.suspects = self._find_suspects(losers) if losers <= silent else []
        if self.suspects:
            self._deps.writes.doubts[self._write.device] = Doubt(losers, self._deps.worker.clock.boot_s() + _DOUBT_S)

    def _require_doubts_cleared(self) -> None:
        """Raise ConfigBlocked while the devices that the last try lost are silent. This try could not ask them."""
        doubts = self._deps.writes.doubts
        if (doubt := doubts.get(self._write.device)) is None:
            return

        silent = sorted((doubt.silent & self._write.asked) - self._answered)
        if silent and self._deps.worker.clock.boot_s() < doubt.until_s:
            message = f"waiting for {format_list(silent)} to answer again after another write"
            raise ConfigBlocked(ConfigReason.NEIGHBOR_CHANGING, message, retry_s=_DOUBT_RETRY_S)
        del doubts[self._write.device]

    def _list_failed(self, answers: Mapping[str, NeighborAnswer]) -> list[str]:
        return [name for name, answer in answers.items() if answer.problem and name in self._answered]

    async def _ask_again(self, names: Collection[str]) -> dict[str, NeighborAnswer]:
        answers = await self._reader.ask({name: _choose_query(self._before.get(name)) for name in sorted(names)})
        if self._deps.other_workers is not None:
            await self._deps.other_workers.refresh()  # a write that has just begun may explain an answer

        # A device that rejects the password is reached. If that was not tried before the change, it may have been wrong
        # already. Such a device is left out, and is not sent the password again. If several reject it, the likelier
        # cause is that the change has cut them off from the AAA server, and the account is blocked until the undo.
        self._rejecting |= {name for name, answer in answers.items() if answer.is_rejected}
        if len(self._rejecting) == 1 and self._rejecting <= self._untried:
            self._answered -= self._rejecting
            self._gaps.add("NoAccess", self._rejecting)
        return answers

    def _find_suspects(self, silent: Collection[str]) -> list[LiveWrite]:
        """Return the other writes that are closer to the `silent` devices than this one, if each has such a write."""
        others = [other for other in self._write.concurrent if not other.is_in_group_of(self._write)]
        suspects = [[other for other in others if name == other.device or name in other.dependents] for name in silent]
        if not all(suspects) or not self._write.dependents.isdisjoint(silent):
            return []
        return list(dict.fromkeys(other for closer in suspects for other in closer))

    async def _wait_for(self, suspects: Sequence[LiveWrite]) -> None:
        clock = self._deps.worker.clock
        for other in suspects:
            await wait_for_event(other.ended, clock=clock, timeout_s=max(0.0, self._wait_until_s - clock.boot_s()))

    def _judge(self, name: str, answer: NeighborAnswer, own: NetworkComparison) -> list[str]:
        """Describe what one device has lost through the change. A loss that may have another cause is a gap."""
        writes = [other for other in self._write.concurrent if other.device == name]
        if answer.problem and name not in self._scope.neighbors and self._is_upgrading(name):
            self._gaps.add("Upgrading", [name])  # the reload of a neighbor would have taken its link down too
            return []
        if answer.problem and answer.has_login and writes:
            self._gaps.add("StateUnreadable", [name])  # a locked device may answer only its writer
            return []
        if answer.problem:
            return [answer.problem]
        if answer.state is None:
            return []

        before = self._before[name]
        split = self._list_split_groups(before, answer.state, own)
        if any(other.is_in_group_of(self._write) for other in writes):
            return split  # no member is confirmed before each has passed its own comparison

        is_doubtful = (lambda _entry: True) if writes else self._build_doubt(before)
        certain = self._compare(before, answer.state, own, is_doubtful)
        if is_doubtful is not None and not certain and not split:
            every = self._compare(before, answer.state, own, None)
            self._gaps.add("ChangedNearby", [f"on {name}, {text}" for text in every])
        return [*certain, *split]

    def _build_doubt(self, state: NetworkState) -> Callable[[HealthEntry], bool] | None:
        """Return a test for a neighbor's sessions that may be with a device that is disrupted too; None if none is."""
        seen = self._find_devices(state.entries)
        changed: dict[str, Set[str]] = {name: frozenset() for name in seen if self._is_upgrading(name)}
        changed |= {other.device: other.addresses for other in self._write.concurrent if other.device in seen}
        if not changed:
            return None
        ports = {port for name in changed for port in self._list_ports_to(name, state)}

        def is_doubtful(entry: HealthEntry) -> bool:
            return _runs_over(entry, ports, state) or any(
                entry.address in addresses or _may_be_among(entry.address, addresses) for addresses in changed.values()
            )

        return is_doubtful

    def _compare(
        self,
        before: NetworkState,
        after: NetworkState,
        own: NetworkComparison,
        is_doubtful: Callable[[HealthEntry], bool] | None,
    ) -> list[str]:
        """Describe what one neighbor has lost, apart from what the device has ended on purpose.

        With `is_doubtful`, those sessions are left out unless they are with the device. So are the sent prefixes, which
        may have come from them.
        """
        addresses = _list_addresses(self._own)
        ended_types = {entry.type for entry in own.excused if not entry.is_need}
        failed = self._list_failed_ports(before, after)

        def shares_group(entry: HealthEntry) -> bool:
            return any(group.name == entry.name for group in list_peer_groups(entry, before, self._own))

        def is_excused(entry: HealthEntry) -> bool:
            is_ours = entry.address in addresses or (
                entry.type in ended_types and _may_be_among(entry.address, addresses)
            )
            return is_ours or _runs_over(entry, failed, before) or shares_group(entry)

        def is_left_out(entry: HealthEntry) -> bool:
            if not self._is_watched(entry):
                return True
            return is_doubtful is not None and entry.address not in addresses and is_doubtful(entry)

        entries = [
            entry._replace(
                received=None if entry.received and entry.received <= own.withdrawn else entry.received,
                sent=None if is_doubtful else entry.sent,
            )
            for entry in before.entries
        ]
        excuses = LossExcuses(is_ignored=is_left_out, is_ended=is_excused, withdrawn=own.withdrawn)
        return NetworkComparison(before._replace(entries=entries), after, ChangeImpact(), excuses).list_losses()

    def _list_split_groups(self, before: NetworkState, after: NetworkState, own: NetworkComparison) -> list[str]:
        """Describe each virtual address that has become active both on a neighbor and on the device.

        The device cannot see that if it is a VRRP master, or if its group is new.
        """
        known = {group.key for group in list_active_on_both(before, own.before)}
        return [
            f"{group.label}: active there and on {self._write.device}"
            for group in list_active_on_both(after, own.after)
            if group.key not in known and self._is_watched(group)
        ]

    def _list_failed_ports(self, before: NetworkState, after: NetworkState) -> set[str]:
        """Return a neighbor's ports that are down and do not lead to the changed device, which cannot have caused that.

        The result is empty if it is not known which of its ports lead there.
        """
        ours = self._list_ports_to(self._write.device, before)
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
        return {name for entry in entries for name in self._recognize(entry)} - {self._write.device}

    def _list_ports_to(self, name: str, state: NetworkState) -> set[str]:
        """Return the ports on which a device sees the one of this name, and their bundles."""
        ports = {entry.interface for entry in state.entries if name in self._recognize(entry)}
        return ports | {entry.name for entry in state.entries if entry.type == "LACP" and entry.interface in ports}

    def _find_device(self, name: str) -> Device | None:
        context = self._deps.devices.find_any_context(NamespacedName(self._deps.worker.namespace, name))
        return context.device if context is not None else None

    def _is_in_service(self, name: str) -> bool:
        device = self._find_device(name)
        return device is not None and not device.deleting and device.retired is None

    def _is_upgrading(self, name: str) -> bool:
        device = self._find_device(name)
        return device is not None and device.session is not None and device.session.phase != "Settled"


def _choose_query(before: NetworkState | None) -> NeighborQuery:
    """Return what to ask a device after the change. Only a neighbor's sessions, gateway groups and routes are compared."""
    if before is not None and any(
        entry.type in ROUTING_TYPES or (entry.is_need and entry.is_up) for entry in before.entries
    ):
        return NeighborQuery.STATE_AFTER
    return NeighborQuery.LOGIN_AFTER


def _changes_only_hosts(impact: ChangeImpact, state: NetworkState) -> bool:
    """Return True if a change is confined to the ports of hosts, none of which is a trunk, routed or in a bundle."""
    hosts = {entry.name for entry in state.entries if entry.type == "Interface" and entry.is_edge}

    def is_access_port(name: str) -> bool:
        port = state.intent.interfaces.get(name, InterfaceIntent())
        return name in hosts and is_physical_port(name) and not (port.is_trunk or port.addresses or port.bundle)

    return not impact.is_global and bool(impact.interfaces) and all(map(is_access_port, impact.interfaces))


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
