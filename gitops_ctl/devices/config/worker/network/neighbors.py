"""The part of a check that asks the device's managed neighbors.

They see what the device cannot: that they refuse its prefixes, that a session between two of them ran through it, or
that it was their way to the management network. They are read without their lock, which a group's member would hold.
"""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.access.operational.health import ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.device_access import access_device
from gitops_ctl.devices.config.worker.model import ConfigBlocked
from gitops_ctl.devices.config.worker.network.compare import ROUTING_TYPES, is_named, list_losses
from gitops_ctl.devices.config.worker.network.reader import read_entries
from gitops_ctl.devices.worker.device_context import DeviceContext
from gitops_ctl.documents.nac.device import build_object_name

MAX_NEIGHBORS: Final = 64
_READ_TIMEOUT_S: Final = 20.0


class ManagedNeighbors:
    """The devices of this worker that one device sees by CDP or LLDP."""

    def __init__(self, deps: ConfigWorkerDependencies, device: NamespacedName) -> None:
        self._deps = deps
        self._device = device
        self._own: Sequence[HealthEntry] = ()
        self._before: dict[str, list[HealthEntry]] = {}
        self._seen: dict[str, set[str]] = {}
        """The other devices that each neighbor sees."""
        self._started_s = 0.0

    async def read_before(self, own: Sequence[HealthEntry], ignore: Sequence[str]) -> list[HealthEntry]:
        """Remember and return the routing sessions of the neighbors. One that does not answer now is left out."""

        def is_watched(entry: HealthEntry) -> bool:
            return entry.is_up and not any(is_named(entry, name) for name in ignore)

        self._own, self._started_s = own, self._deps.worker.clock.boot_s()
        found = self._find_devices(list(filter(is_watched, own))) - set(ignore)
        names = sorted(filter(self._is_untouched, found))[:MAX_NEIGHBORS]
        for name, reading in zip(names, await asyncio.gather(*map(self._read, names)), strict=True):
            if reading is not None and reading.is_complete:
                self._seen[name] = self._find_devices(reading.value)
                self._before[name] = [
                    entry for entry in reading.value if entry.type in ROUTING_TYPES and is_watched(entry)
                ]
        return [entry for entries in self._before.values() for entry in entries]

    async def list_losses(self, own: Sequence[HealthEntry], *, withdraws: bool) -> list[str]:
        """Describe what the neighbors have lost. The device's own check has passed: what `own` lacks was meant to go."""
        kept = {entry.key for entry in own if entry.is_up}
        ended = {entry.type for entry in self._own if entry.is_up and entry.key not in kept}
        ended |= {"BFD"} if ended.intersection(ROUTING_TYPES) else set()
        addresses = {entry.local_address for entry in self._own} - {""}
        # The far end of a session cannot always be told from its address, so one removal excuses its whole protocol.
        impact = ChangeImpact(ends=lambda entry: entry.type in ended or entry.address in addresses, withdraws=withdraws)
        names = sorted(filter(self._is_untouched, self._find_devices(own) & self._before.keys()))
        losses: list[str] = []
        for name, reading in zip(names, await asyncio.gather(*map(self._read, names)), strict=True):
            if reading is None or not self._is_untouched(name):
                continue
            before = [entry._replace(received=None) if withdraws else entry for entry in self._before[name]]
            if any(map(self._is_busy, self._seen[name])):  # any of its other sessions may be with that device
                before = [entry._replace(sent=None) for entry in before if entry.address in addresses]
            found = list_losses(before, reading.value, impact) if reading.is_complete else [reading.gap_summary]
            losses += (f"on {name}, {text}" for text in found)
        return losses

    def _find_devices(self, entries: Sequence[HealthEntry]) -> set[str]:
        """A neighbor announces its host name, often with a domain that its CiscoDevice does not have."""
        announced = {build_object_name(entry.name) for entry in entries if entry.type in ("CDP", "LLDP")}
        names = {name for full in announced for name in (full, full.partition(".")[0])}
        return set(filter(self._deps.worker.share.has, names - {"", self._device.name}))

    def _find_context(self, name: str) -> DeviceContext | None:
        return self._deps.devices.find_context(NamespacedName(self._device.namespace, name))

    def _is_busy(self, name: str) -> bool:
        """Return True for a device that is written or upgraded during this check, and so has a check of its own."""
        if (context := self._find_context(name)) is None or context.device is None:
            return False
        upgrade = context.device.session
        return context.written_until_s >= self._started_s or (upgrade is not None and upgrade.phase != "Settled")

    def _is_untouched(self, name: str) -> bool:
        return self._find_context(name) is not None and not self._is_busy(name)

    async def _read(self, name: str) -> DeviceReading[list[HealthEntry]] | None:
        """Return None if a cause in the cluster, such as a missing Secret, keeps the worker from asking."""
        key = NamespacedName(self._device.namespace, name)
        with suppress(ConfigBlocked):
            async with access_device(self._deps, key, is_exclusive=False) as device:
                try:
                    async with asyncio.timeout(_READ_TIMEOUT_S):
                        return await device.read_state(read_entries)
                except (ConfigBlocked, TimeoutError) as error:
                    return DeviceReading([], (f"the worker gets no answer any more: {str(error) or 'timed out'}",))
        return None
