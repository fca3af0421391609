"""Samples a device's interfaces and neighbors over NETCONF, at intervals of a third of a sample's maximum age.

A sample is written only into a `healthObservation` that the manager has created. An unreachable device gets one
incomplete sample, and is not contacted again until the next one is due.
"""

import math
from dataclasses import replace

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_list, get_str
from gitops_ctl.devices.access.netconf.client import NetconfSession, NetconfSessionFactory
from gitops_ctl.devices.access.operational.model import Connectivity, DeviceReading
from gitops_ctl.devices.access.operational.network_sample import (
    SampleCollector,
    SampleRun,
    add_routing_neighbors,
    build_sample,
    encode_addressing,
)
from gitops_ctl.devices.access.suppression import log_device_event
from gitops_ctl.devices.drivers.operations import (
    STATE,
    AddressingReader,
    MacTableReader,
    RoutingReader,
    require_capability,
)
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.identity import canonical_identity, device_identity_hash
from gitops_ctl.devices.model.names import TOPOLOGY_READY
from gitops_ctl.devices.model.port_lists import encode_learned_vlans
from gitops_ctl.devices.worker.change_progress import MAX_ROUTINE_DELAY_S
from gitops_ctl.devices.worker.credentials import DeviceCredentials
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies, require_endpoint
from gitops_ctl.devices.worker.network.mac_table import MacTablePoller
from gitops_ctl.devices.worker.network.rollout_requests import (
    SETTLED_PHASES,
    CachedRollouts,
    SampleRequirements,
    get_sample_requirements,
)
from gitops_ctl.devices.worker.network.routing import RoutingPoller
from gitops_ctl.devices.worker.network.session_source import SessionSourcePoller

OPTIONAL_FIELDS = (
    "unknownReason",
    "otherHosts",
    "lastNeighbors",
    "otherDownPorts",
    "learnedVlans",
    "sessionSource",
    "routing",
)
"""Fields that a sample may omit. The patch clears them, so that no old value remains."""
_ADDRESSING_MAX_AGE_S = 900.0
"""The interfaces of a stack are a long reply, so their configuration is not read for each sample."""


class NetworkSampler:
    """Samples one device's interfaces and neighbors, and writes them to `status.healthObservation.network`."""

    def __init__(self, deps: NetworkWorkerDependencies, context: DeviceContext, *, cached: CachedRollouts) -> None:
        self._deps = deps
        self._context = context
        self._cached = cached
        self._latest: JsonObject = {}
        self._has_routing = False
        self._gaps_by_login: set[str] = set()
        self._addressing: JsonObject = {}
        self._addressing_read_s = -math.inf
        self._mac_table = MacTablePoller(deps.clock)
        self._session_source = SessionSourcePoller(deps.clock)
        self._routing = RoutingPoller(deps.clock, deps.site_needs)

    async def run_once(self) -> float | None:
        """Collect and write a network health sample if one is due, and return the seconds until the next one.

        Return None if the device needs no samples, or its credentials are not loaded.

        Raises:
            GitopsError: the sample cannot be written.
        """
        return await self._sample_if_due(has_turn=False)

    async def _sample_if_due(self, *, has_turn: bool) -> float | None:
        device = self._context.device
        credentials = self._context.credentials
        if device is None or credentials is None or not _needs_samples(device):
            return None
        # Not the phase: on one server it is Ready also between rollouts, when nothing needs frequent samples.
        is_ready = is_true(device.status, TOPOLOGY_READY)
        requirements = get_sample_requirements(
            device.uid, self._cached.rollouts(), policy_s=self._deps.freshness_s, is_ready=is_ready
        )
        requirements = replace(requirements, has_routing=requirements.has_routing or device.samples_routing)
        requests = self._context.samples
        now_s = self._deps.clock.boot_s()
        left_s = min(self._get_seconds_left(device, credentials, requirements), requests.get_seconds_left(now_s))
        if left_s > 0:
            return left_s
        if not is_ready and (wait_s := self._compute_wait_s(requirements, overdue_s=-left_s)):
            return wait_s
        if not is_ready and not has_turn:
            async with self._deps.sample_turns.take(self._deps.clock):
                # The device or its login may have changed during the wait.
                return await self._sample_if_due(has_turn=True)

        if requests.is_by_user:
            self._mac_table = MacTablePoller(self._deps.clock)
        previous = self._get_previous(device)
        sample = await self._collect(device, credentials, requirements)
        await self._write(device, sample)
        requests.note_sample(now_s, old=previous, new=sample)
        self._latest = sample
        self._has_routing = requirements.has_routing
        self._deps.count_result("sample", bool(sample["complete"]))
        return min(requirements.freshness_s / 3, requests.get_seconds_left(self._deps.clock.boot_s()))

    def _compute_wait_s(self, requirements: SampleRequirements, *, overdue_s: float) -> float:
        """Return how long a due sample waits for a large configuration change; 0 if it does not.

        The last sample must be complete, and keeps a third of its maximum age. No sample waits during a rollout.
        """
        phases = (get_str(rollout, "status", "phase") for rollout in self._cached.rollouts())
        if not self._latest.get("complete") or any(phase not in SETTLED_PHASES for phase in phases):
            return 0.0

        now_s = self._deps.clock.boot_s()
        limit_s = min(requirements.freshness_s / 3, MAX_ROUTINE_DELAY_S)
        return self._deps.changes.compute_wait_s(now_s, latest_s=now_s - overdue_s + limit_s)

    def _get_seconds_left(
        self, device: Device, credentials: DeviceCredentials, requirements: SampleRequirements
    ) -> float:
        """Return the seconds until the next sample is due; zero or less means now.

        It is minus infinity if none is stored, or the last is from another Pod or revision or lacks required routing
        neighbors.
        """
        stored = device.health.network if device.health is not None else None
        sample = max((stored or {}, self._latest), key=lambda item: get_int(item, "sampleSequence"))
        ours = (self._deps.identity.pod_uid, credentials.revision)
        if (get_str(sample, "workerPodUID"), get_str(sample, "producerRevision")) != ours:
            return -math.inf
        observed = get_time(sample, "observedAt")
        if stored is None or observed is None or (requirements.has_routing and not self._has_routing):
            return -math.inf
        age_s = (self._deps.clock.wall() - observed).total_seconds()
        return requirements.freshness_s / 3 - age_s if age_s >= 0 else -math.inf

    async def _collect(
        self, device: Device, credentials: DeviceCredentials, requirements: SampleRequirements
    ) -> JsonObject:
        chassis = canonical_identity(device.physical_identity)
        started = self._deps.clock.wall()
        try:
            reading, serial = await self._context.run_until_rotated(self._read(credentials, chassis, requirements))
            if serial.value:
                chassis = canonical_identity(serial.value)
            else:
                reading = DeviceReading(reading.value, (*serial.gaps, *reading.gaps))
        except GitopsError as error:
            reading = DeviceReading(Connectivity(), (f"{error.reason}: {error.message}",))
        collector = SampleCollector(self._deps.identity.pod_uid, credentials.revision, device_identity_hash(chassis))
        run = SampleRun(
            started,
            self._deps.clock.wall(),
            self._get_next_sequence(device),
            requirements.interfaces,
            requirements.neighbors,
        )
        sample = build_sample(reading, collector=collector, run=run)
        if not (sample["complete"] or sample.get("neighbors")) and (last := self._list_last_neighbors(device)):
            sample = {**sample, "lastNeighbors": last}

        links = [item.interface for item in reading.value.neighbors if item.capability and not item.is_host]
        previous = self._get_previous(device)
        if learned := encode_learned_vlans(previous, self._mac_table.take(), links=links, now=run.ended):
            sample = {**sample, "learnedVlans": learned}
        if self._session_source.address:
            sample = {**sample, "sessionSource": self._session_source.address}
        if routing := self._routing.take(self._deps.freshness_s):
            sample = {**sample, "routing": routing}
        return {**sample, "addressing": self._addressing} if self._addressing else sample

    def _get_previous(self, device: Device) -> JsonObject:
        return self._latest or (device.health.network if device.health is not None else None) or {}

    def _list_last_neighbors(self, device: Device) -> list[JsonValue]:
        previous = self._get_previous(device)
        return list(get_list(previous, "neighbors") or get_list(previous, "lastNeighbors"))

    async def _read(
        self, credentials: DeviceCredentials, declared: str, requirements: SampleRequirements
    ) -> tuple[DeviceReading[Connectivity], DeviceReading[str]]:
        """Read the device's connectivity and the serial number of its chassis."""
        endpoint = require_endpoint(credentials, subject=str(self._context.key))
        state = require_capability(credentials.driver, STATE)

        async def read(client: NetconfSessionFactory) -> tuple[DeviceReading[Connectivity], DeviceReading[str]]:
            async with client.session(endpoint) as session:
                serial = await state.read_chassis_serial(session, declared)
                reading = await state.read_connectivity(session)
                # Routing neighbors are read only on request: the peers of a large router would not fit into a sample.
                if requirements.has_routing:
                    reading = add_routing_neighbors(reading, await state.read_health(session))
                if isinstance(state, AddressingReader):
                    await self._refresh_addressing(state, session)
                await self._session_source.read_if_due(session)
                if isinstance(state, MacTableReader):
                    await self._mac_table.read_if_due(state, session)
                if isinstance(state, RoutingReader):
                    await self._routing.read(state, session, written_s=self._context.written_until_s)
                return reading, serial

        sessions = self._deps.netconf
        async with self._context.lock:
            # A refused request is a gap, and no error. Only a login tells whether the session is its cause.
            held = await sessions.held.read(endpoint, read)
            if held is not None and _list_gaps(*held) <= self._gaps_by_login:
                return held

            async with self._deps.sample_turns.logins:
                readings = await read(sessions)
            self._gaps_by_login = _list_gaps(*readings)
            return readings

    async def _refresh_addressing(self, reader: AddressingReader, session: NetconfSession) -> None:
        """Read the host name and the addresses again if they are old or unknown, or the device was written since."""
        now_s = self._deps.clock.boot_s()
        if self._addressing_read_s > max(self._context.written_until_s, now_s - _ADDRESSING_MAX_AGE_S):
            return

        reading = await reader.read_addressing(session)
        self._addressing = encode_addressing(reading)
        if reading.is_complete:
            self._addressing_read_s = now_s
        else:
            log_device_event("the HSRP and VRRP addresses are unknown", device=session.name, cause=reading.gap_summary)

    def _get_next_sequence(self, device: Device) -> int:
        """Return the sequence number of the next sample.

        It increases across Pods too, so readers need not know which Pod is current.
        """
        stored = device.health.network if device.health is not None else None
        return max(get_int(stored or {}, "sampleSequence"), get_int(self._latest, "sampleSequence")) + 1

    async def _write(self, device: Device, sample: JsonObject) -> None:
        network: JsonObject = {**dict.fromkeys(OPTIONAL_FIELDS), **sample}
        await self._deps.patch_device_status(device, {"healthObservation": {"network": network}})


def _list_gaps(connectivity: DeviceReading[Connectivity], serial: DeviceReading[str]) -> set[str]:
    return {*connectivity.gaps, *serial.gaps}


def _needs_samples(device: Device) -> bool:
    is_gone = device.deleting or device.retired is not None
    return not is_gone and device.health is not None and bool(device.physical_identity)
