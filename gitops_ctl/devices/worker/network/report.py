"""Writes a device's `status.workerReport`: the worker's loaded configuration revision and its journal's state.

The report is written when one of its fields changes, never on a timer.
"""

import asyncio
from typing import Final

from gitops_ctl import __version__
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.chassis import require_chassis
from gitops_ctl.devices.access.journal.store import ReportedJournal
from gitops_ctl.devices.access.operational.install import resolve_running
from gitops_ctl.devices.access.preflight import find_quiescence_problem
from gitops_ctl.devices.drivers.operations import (
    INSTALL,
    require_capability,
)
from gitops_ctl.devices.model.device import JOURNAL_READY, Device, decode_device
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.model.upgrade import Upgrade, find_retained
from gitops_ctl.devices.worker.credentials import DeviceCredentials
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies, require_endpoint
from gitops_ctl.devices.worker.network.journal_check import (
    UNKNOWN_JOURNAL_ID,
    get_reported_journal,
    list_unknown_claims,
    may_be_activating,
)
from gitops_ctl.devices.worker.network.rollout_requests import CachedRollouts, is_reserved

HISTORY_LOST: Final = "HistoryLost"


class WorkerReporter:
    """Reloads one device's credentials, and reports on them and on the worker's journal in `status.workerReport`."""

    def __init__(self, deps: NetworkWorkerDependencies, context: DeviceContext, *, cached: CachedRollouts) -> None:
        self._deps = deps
        self._context = context
        self._cached = cached
        # All devices are read at the start. Later bursts of that size would hold up writes under a rollback timer.
        self._first_share = 0.5 + 0.5 * deps.client.draw()
        self._unreported_s = 0.0

    @property
    def _uid(self) -> str:
        device = self._context.device
        return device.uid if device is not None else ""

    async def run_once(self) -> float | None:
        """Reload the credentials, write the report, and return the seconds until the next run.

        Raises:
            GitopsError: a read or write failed. As much as possible is reported first.
        """
        credentials, unreadable = await self._context.reload_or_keep()
        device = self._context.device
        if device is not None:
            await self._write(device, credentials)
        if unreadable is not None:
            raise unreadable
        return self._plan_next_run(device, credentials)

    def _plan_next_run(self, device: Device | None, credentials: DeviceCredentials) -> float:
        intervals = self._deps.intervals
        desired = device.network_worker_revision if device is not None else None
        if credentials.problem or (desired is not None and desired.desired != credentials.revision):
            return intervals.worker_poll_s  # Secrets or Pods are changing
        if desired is None:
            # Nobody reports a changed Secret yet, but a new fleet that polled at full rate would hold up the manager.
            self._unreported_s = min(4 * self._unreported_s or intervals.worker_poll_s, intervals.secrets_s)
            return self._unreported_s
        share = self._first_share
        self._first_share = 1.0
        return intervals.secrets_s * share

    async def _write(self, device: Device, credentials: DeviceCredentials) -> None:
        stored = get_object(device.status, "workerReport")
        report = await self._build_report(device, credentials)
        if {**report, "loadedAt": ""} == {**stored, "loadedAt": ""}:
            return
        timestamp = to_rfc3339(self._deps.clock.wall())
        removed: dict[str, JsonValue] = {name: None for name in stored if name not in report}
        await self._deps.patch_device_status(device, {"workerReport": {**removed, **report, "loadedAt": timestamp}})

    async def _build_report(self, device: Device, credentials: DeviceCredentials) -> dict[str, JsonValue]:
        report: dict[str, JsonValue] = {
            "podUID": self._deps.identity.pod_uid,
            "release": __version__,
            "observedRevision": credentials.revision,
            "materialValid": not credentials.problem,
            "journal": await self._build_journal_status(device),
        }
        if credentials.problem:
            report["message"] = credentials.problem
        if self._deps.allowed_networks:
            report["imageSourceAllow"] = list(self._deps.allowed_networks)
        return report

    async def _build_journal_status(self, device: Device) -> JsonObject:
        """Build `workerReport.journal`: the ID and sequence number of the worker's journal, and whether it is complete.

        If it lacks the device's history, the old ID is reported as HistoryLost until the device is unreserved and idle.
        """
        journal = self._deps.journal
        if journal.problem:
            await asyncio.to_thread(journal.retry_create)
        ready: JsonObject = {
            "id": journal.id,
            "sequence": journal.get_sequence(device.uid),
            "state": JOURNAL_READY,
        }
        if get_reported_journal(device) is not None and self._has_full_history(device):
            return ready
        # The cache may be older than this worker's last write.
        live = await self._fetch_device()
        reported = get_reported_journal(live)
        if self._has_full_history(live) and (reported is not None or not self._is_reserved(live)):
            return ready
        lost = reported or ReportedJournal(journal.id if journal.problem else UNKNOWN_JOURNAL_ID, 0)
        history_lost: JsonObject = {"id": lost.id, "sequence": lost.sequence, "state": HISTORY_LOST}
        if journal.problem or reported is None or self._is_reserved(live) or not await self._is_quiescent():
            return history_lost
        # An upgrade may have started while the device was being observed.
        return history_lost if self._is_reserved(await self._fetch_device()) else ready

    async def _fetch_device(self) -> Device:
        return decode_device(await self._deps.client.get(self._deps.get_device_path(self._context.key)))

    def _has_full_history(self, device: Device) -> bool:
        """Return True if the journal has every claim that the cluster knows of for the device."""
        journal = self._deps.journal
        if journal.get_state(device.uid, get_reported_journal(device)) != JOURNAL_READY:
            return False
        return not list_unknown_claims(journal, self._cached.list_upgrades(self._uid))

    def _is_reserved(self, device: Device) -> bool:
        """Return True if a lock, a rollout or an upgrade shows that the device is reserved."""
        is_started = device.lock is not None or is_reserved(self._uid, self._cached.rollouts())
        return is_started or any(map(_is_open, self._cached.list_upgrades(self._uid)))

    async def _is_quiescent(self) -> bool:
        """Return True if the device is idle at a known version, with no sign of a pending activation."""
        try:
            return await self._context.run_until_rotated(self._check_quiescence())
        except GitopsError:
            return False

    async def _check_quiescence(self) -> bool:
        credentials = self._context.credentials
        name = str(self._context.key)
        endpoint = require_endpoint(credentials, subject=name)
        device = self._context.device
        if credentials is None or device is None or device.retired is not None:
            return False

        declared = canonical_identity(device.physical_identity)
        state = require_capability(credentials.driver, INSTALL)
        async with self._context.lock:
            async with self._deps.netconf.session(endpoint) as session:
                require_chassis(await state.read_chassis_serial(session, declared), expected=declared, subject=name)
                install = await state.read_install_state(session)
            running = await self._verify_over_gnoi(credentials) if credentials.uses_gnoi else resolve_running(install)
        if find_quiescence_problem(install, verified=running):
            return False

        # The approval for a prepared device may be in Git but missing from a restored cluster.
        prepared = (item.target_version for item in find_retained(self._cached.list_upgrades(self._uid)))
        pending = {*prepared, *(item.version for item in self._cached.list_requests(self._uid))}
        return not any(may_be_activating(install.value, version=version) for version in pending)

    async def _verify_over_gnoi(self, credentials: DeviceCredentials) -> str:
        """Return the running version, or an empty string if the gNOI credentials are unusable."""
        if credentials.target is None:
            return ""
        async with self._deps.gnoi.session(credentials.target) as software:
            return (await software.verify()).version


def _is_open(upgrade: Upgrade) -> bool:
    """Return True unless the upgrade is resolved or was stopped before its first claim.

    For a stopped one, the device's lock shows whether it is still reserved.
    """
    return not (upgrade.is_outcome_resolved or upgrade.is_abandoned)
