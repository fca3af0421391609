"""Runs the preflight of a device: read-only checks before a rollout is approved.

It runs for each new plan, when the device, its Secrets or the plan change, and after the preflight interval. A check
that cannot be evaluated is Unknown and counts as failed.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.chassis import require_chassis
from gitops_ctl.devices.access.gnoi.channel import GnoiUnavailable
from gitops_ctl.devices.access.gnoi.client import VerifyResult
from gitops_ctl.devices.access.images.flash_copy import build_copy_path
from gitops_ctl.devices.access.images.identity import ImageIdentity, check_image
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.install import resolve_running
from gitops_ctl.devices.access.operational.model import (
    DeviceReading,
    FlashFile,
    HostedApps,
    InstallState,
    Platform,
    SavedConfiguration,
    SoftwareFile,
)
from gitops_ctl.devices.access.preflight import (
    PreflightCheck,
    check_flash_file,
    check_gnoi,
    check_hosted_apps,
    check_netconf,
    fail_check,
    merge_checks,
    summarize_checks,
    warn_check,
)
from gitops_ctl.devices.access.shell import DeviceShell
from gitops_ctl.devices.drivers.flash_plan import FlashContents, FlashPlan, FlashRequest, plan_flash
from gitops_ctl.devices.drivers.operations import (
    INSTALL,
    UPGRADE,
    require_capability,
)
from gitops_ctl.devices.drivers.readiness import Readiness, UpgradeRequest, check_readiness, read_readiness
from gitops_ctl.devices.drivers.snapshot import SNAPSHOT
from gitops_ctl.devices.model.apps import is_app_name
from gitops_ctl.devices.model.device import NO_FLASH_SPACE, UNKNOWN_SOURCE, Device
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.worker.credentials import DeviceCredentials
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies, require_endpoint
from gitops_ctl.devices.worker.network.images import ImageChecker, ImageCheckResult
from gitops_ctl.devices.worker.network.journal_check import has_sent_reload
from gitops_ctl.devices.worker.network.rollout_requests import (
    CachedRollouts,
    PreflightRequest,
    find_unsupported_call,
    list_ended_rollouts,
)

MAX_ENTRIES: Final = 8
_UNKNOWN_SIZE: Final = "the image size is unknown"
_UNREAD_FILE: Final = DeviceReading(FlashFile(), ("the files of the device were not read",))
_MIN_RETRY_S: Final = 60.0
_MAX_APPS: Final = 32
_MAX_REMOVALS: Final = 32
_POD_UID: Final = re.compile(r"[0-9a-f]{32}$")
"""Ends the name of an application that another kubelet runs for a Pod."""


@dataclass(frozen=True, slots=True)
class _LastRun:
    """The time, inputs and result of the last preflight in this process."""

    at_s: float
    inputs: tuple[object, ...]
    has_failed: bool


@dataclass(frozen=True, slots=True)
class PreflightObservation:
    """What a preflight read from the device over NETCONF and gNOI. A reading that failed lists its gaps."""

    access: tuple[PreflightCheck, ...]
    """The checks of NETCONF, its install requests, the reads for the comparison, and SCP."""
    readiness: Readiness
    apps: DeviceReading[HostedApps]
    file: DeviceReading[FlashFile] = _UNREAD_FILE
    uses_gnoi: bool = False
    verified: VerifyResult | None = None
    gnoi_error: GitopsError | None = None
    unsupported_call: str = ""
    software_files: tuple[SoftwareFile, ...] = ()

    @property
    def running(self) -> str:
        """The running version; empty if it is unknown."""
        if not self.uses_gnoi:
            return resolve_running(self.readiness.install)
        return self.verified.version if self.verified is not None else ""


class PreflightRunner:
    """Runs one device's read-only checks for each rollout that targets it, and writes them to `status.preflight`."""

    def __init__(
        self, deps: NetworkWorkerDependencies, context: DeviceContext, *, images: ImageChecker, cached: CachedRollouts
    ) -> None:
        self._deps = deps
        self._context = context
        self._images = images
        self._cached = cached
        self._last_runs: dict[str, _LastRun] = {}

    async def run_once(self) -> float | None:
        """Run the due preflights. Return the seconds until the next one, or None if none is needed.

        Raises:
            GitopsError: a result cannot be written.
        """
        device = self._context.device
        credentials = self._context.credentials
        if device is None or credentials is None or device.deleting or device.retired is not None:
            return None
        requests = self._cached.list_requests(device.uid)
        wanted = {request.rollout_uid for request in requests}
        self._last_runs = {uid: last_run for uid, last_run in self._last_runs.items() if uid in wanted}
        for request in requests:
            if self._get_seconds_left(device, credentials, request) <= 0:
                await self._run_preflight(device, credentials, request)
        left = [self._get_seconds_left(device, credentials, request) for request in requests]
        return min(left, default=None)

    def _get_seconds_left(self, device: Device, credentials: DeviceCredentials, request: PreflightRequest) -> float:
        last_run = self._last_runs.get(request.rollout_uid)
        if last_run is None or last_run.inputs != _compute_input_key(device, credentials, request):
            return 0.0
        interval_s = self._deps.intervals.preflight_s
        # A failure may be fixed soon, so retry before the full interval.
        wait_s = max(_MIN_RETRY_S, interval_s / 60) if last_run.has_failed else interval_s
        return last_run.at_s + min(wait_s, interval_s) - self._deps.clock.boot_s()

    async def _run_preflight(self, device: Device, credentials: DeviceCredentials, request: PreflightRequest) -> None:
        observed = await self._observe(credentials, request)
        is_downloaded = not request.preinstalled and not request.local_path
        image = await self._images.check(request) if is_downloaded else ImageCheckResult((), None)
        unsupported = find_unsupported_call(device.uid, observed.running, self._cached.upgrades())
        observed = replace(observed, unsupported_call=unsupported)
        checks = build_checks(observed, image, request, block=self._deps.block_on_unsaved)
        if self._context.credentials is not credentials:
            return  # the credentials changed; the next run uses the new ones
        entry: dict[str, JsonValue] = {
            "rolloutUID": request.rollout_uid,
            "planHash": request.plan_hash,
            "observedAt": to_rfc3339(self._deps.clock.wall()),
            "workerPodUID": self._deps.identity.pod_uid,
            "workerRevision": credentials.revision,
            "result": summarize_checks(checks),
        }
        if image.size is not None:
            entry["imageSize"] = image.size
        elif observed.file.value.size:
            entry["imageSize"] = observed.file.value.size
        if observed.running:
            state = observed.readiness.install.value
            entry["runningVersion"] = state.true_running if observed.running == state.running else observed.running
        if removals := list_removals(observed, image, request):
            entry["removals"] = removals[:_MAX_REMOVALS]
        if apps := _list_foreign_apps(observed.apps.value, request):
            entry["hostedApps"] = apps[:_MAX_APPS]
        if has_sent_reload(self._deps.journal, request, device):
            entry["reloadSent"] = True
        entry["checks"] = [_encode_check(check) for check in checks]
        await self._write(device, entry)
        has_failed = entry["result"] == "Failed"
        at_s = self._deps.clock.boot_s()
        inputs = _compute_input_key(device, credentials, request)
        self._last_runs[request.rollout_uid] = _LastRun(at_s, inputs, has_failed)
        self._deps.count_result("preflight", not has_failed)

    async def _observe(self, credentials: DeviceCredentials, request: PreflightRequest) -> PreflightObservation:
        async with self._context.lock:
            try:
                observed = await self._context.run_until_rotated(self._read(credentials, request))
            except GitopsError as error:
                observed = _build_unread(error)
            if not credentials.uses_gnoi:
                return observed

            try:
                verified = await self._context.run_until_rotated(self._verify(credentials))
            except GitopsError as error:
                return replace(observed, uses_gnoi=True, gnoi_error=error)
            return replace(observed, uses_gnoi=True, verified=verified)

    async def _read(self, credentials: DeviceCredentials, request: PreflightRequest) -> PreflightObservation:
        endpoint = require_endpoint(credentials, subject=str(self._context.key))
        device = self._context.device
        declared = canonical_identity(device.physical_identity) if device is not None else ""
        async with self._deps.netconf.session(endpoint) as session:
            serial = await require_capability(credentials.driver, INSTALL).read_chassis_serial(session, declared)
            require_chassis(serial, expected=declared, subject=endpoint.name)
            shell = self._deps.open_device_shell(credentials)
            return await read_device(session, shell, request, uses_gnoi=credentials.uses_gnoi)

    async def _verify(self, credentials: DeviceCredentials) -> VerifyResult:
        if credentials.target is None:
            raise GnoiUnavailable(credentials.gnoi_problem, subject=str(self._context.key))
        async with self._deps.gnoi.session(credentials.target) as session:
            return await session.verify()

    async def _write(self, device: Device, entry: JsonObject) -> None:
        path = self._deps.get_device_path(self._context.key)
        stored = get_objects(await self._deps.client.get(path), "status", "preflight")
        if any(self._is_up_to_date(item, entry) for item in stored):
            return
        entries = merge_entry(stored, entry, ended=list_ended_rollouts(self._cached.rollouts()))
        await self._deps.patch_device_status(device, {"preflight": list(entries)})

    def _is_up_to_date(self, stored: JsonObject, entry: JsonObject) -> bool:
        """Return True if two preflight results differ only in time, and `stored` is younger than the interval."""
        observed = get_time(stored, "observedAt")
        if observed is None or {**stored, "observedAt": ""} != {**entry, "observedAt": ""}:
            return False
        return (self._deps.clock.wall() - observed).total_seconds() < self._deps.intervals.preflight_s


async def read_device(
    session: NetconfSession, shell: DeviceShell | None, request: PreflightRequest, *, uses_gnoi: bool
) -> PreflightObservation:
    """Read what a preflight needs over NETCONF and SSH. Raises GitopsError if the session is lost."""
    state = require_capability(request.driver, INSTALL)
    driver = require_capability(request.driver, UPGRADE)
    readiness = await read_readiness(request.driver, session, shell)
    file = await state.read_flash_file(session, request.local_path) if request.local_path else _UNREAD_FILE
    access = [check_netconf(None)]
    if matches_target(readiness.install.value.true_running, request.version):
        # Nothing is sent to this device, and no application restarts.
        return PreflightObservation(tuple(access), readiness, DeviceReading(HostedApps()), file)

    apps = await state.read_hosted_apps(session)
    access += await driver.check_install_requests(session)
    if request.compares:
        access += await _check_comparable(session, request.driver)
    if not uses_gnoi and not request.preinstalled:
        access += await driver.check_file_copy(shell)
        if not request.local_path:
            file = await state.read_flash_file(session, build_copy_path(request.sha256))
        if not file.is_complete:
            access.append(fail_check("Source", "SourceUnreachable", file.gap_summary, unknown=True))
    files = () if request.preinstalled else (await state.read_software_files(session)).value
    return PreflightObservation(tuple(access), readiness, apps, file, software_files=files)


async def _check_comparable(session: NetconfSession, driver: str) -> list[PreflightCheck]:
    """Return a finding for each part of the comparison that cannot be read. The worker would not reload without it."""
    reader = require_capability(driver, SNAPSHOT)
    network = await reader.read_network(session)
    settings = await reader.read_settings(session)
    return [
        fail_check("Netconf", "NetworkUnreadable", f"health.comparison cannot read the device: {gap}", unknown=True)
        for gap in (network.gap_summary, settings.gap_summary)
        if gap
    ]


def build_checks(
    observed: PreflightObservation, image: ImageCheckResult, request: PreflightRequest, *, block: bool
) -> tuple[PreflightCheck, ...]:
    """Evaluate all checks of one preflight, in the order in which the status lists them.

    With `block`, unsaved configuration fails its check instead of causing a warning.
    """
    upgrade = UpgradeRequest(
        target=request.version,
        uses_gnoi=observed.uses_gnoi,
        prepares=request.prepares,
        no_reboot=request.no_reboot,
        local_path=request.local_path,
        block_on_unsaved=block,
    )
    running = observed.running
    checks = [
        *observed.access,
        *check_readiness(request.driver, observed.readiness, upgrade, running=running, verified=observed.verified),
    ]
    if observed.uses_gnoi:
        checks.append(check_gnoi(observed.gnoi_error, running=running, unsupported_call=observed.unsupported_call))

    identity = image.identity
    if request.local_path:
        # The digest is compared only after the approval, because reading the file is a transfer and needs the budget.
        checks.append(check_flash_file(observed.file, request.local_path))
        identity = ImageIdentity(observed.file.value.version, observed.file.value.is_patch)
    elif not request.preinstalled:
        checks += image.checks
    if not request.preinstalled:
        install = observed.readiness.install.value
        checks.append(check_image(identity, request.url, target=request.version, install=install))

    # Last, so that a finding which an approval can accept never hides another one.
    return merge_checks([*checks, *_check_flash(observed, image, request), *_check_apps(observed.apps, request)])


def list_removals(observed: PreflightObservation, image: ImageCheckResult, request: PreflightRequest) -> list[str]:
    """Return the files and versions that the upgrade would remove from flash, or [] if that would not suffice."""
    plan = _plan_flash(observed, image, request, accepted=None)
    return [removal.name for removal in plan.removals] if plan is not None and plan.is_feasible else []


def _plan_flash(
    observed: PreflightObservation,
    image: ImageCheckResult,
    request: PreflightRequest,
    *,
    accepted: tuple[str, ...] | None,
) -> FlashPlan | None:
    """Return None if there is no image to install, or its size is unknown."""
    size = image.size
    path = "" if observed.uses_gnoi else build_copy_path(request.sha256)
    if request.local_path:
        size = observed.file.value.size if observed.file.value.locations else None
        path = request.local_path
    if request.preinstalled or size is None:
        return None

    readiness = observed.readiness
    contents = FlashContents(readiness.platform, readiness.install, observed.software_files, observed.file.value)
    wanted = FlashRequest(
        request.version,
        size,
        path,
        is_copied=not request.local_path,
        prepares=request.prepares,
        has_separate_standby=observed.verified is not None and observed.verified.individual_installs,
    )
    return plan_flash(require_capability(request.driver, UPGRADE), contents, wanted, accepted=accepted)


def _check_flash(
    observed: PreflightObservation, image: ImageCheckResult, request: PreflightRequest
) -> list[PreflightCheck]:
    """Check that the image fits after the accepted removals, and that a preparation can prove which file was added."""
    plan = _plan_flash(observed, image, request, accepted=request.accepted_removals)
    if plan is None:
        is_due = not request.preinstalled and not request.local_path
        return [fail_check("FlashSpace", NO_FLASH_SPACE, _UNKNOWN_SIZE, unknown=True)] if is_due else []

    removals = format_list(list_removals(observed, image, request), limit=3)
    fix = f"accept the removal of {removals} in approval.acceptedRemovals"
    checks = [plan.space]
    if plan.space.is_blocking and removals:
        checks = [fail_check("FlashSpace", NO_FLASH_SPACE, f"the image does not fit: {fix}")]
    if plan.unproven:
        fix = fix if removals else "run `install remove inactive`"
        message = f"{plan.unproven} was added earlier, from an unknown file: {fix}"
        checks.append(fail_check("Source", UNKNOWN_SOURCE, message))
    return checks


def _list_foreign_apps(apps: HostedApps, request: PreflightRequest) -> list[str]:
    """Return the applications that do not belong to Pods. The manager waits for Pods, or moves them."""
    return [name for name in apps.names if not is_app_name(name) and not (request.drains and _POD_UID.search(name))]


def _check_apps(apps: DeviceReading[HostedApps], request: PreflightRequest) -> list[PreflightCheck]:
    foreign = _list_foreign_apps(apps.value, request)
    of_pods = [name for name in apps.value.names if name not in foreign]
    checks = [check_hosted_apps(apps, accepted=[*request.accepted_restarts, *of_pods])]
    if accepted := [name for name in foreign if name in request.accepted_restarts]:
        checks.append(warn_check("Quiescent", "RestartAccepted", f"the reload restarts {format_list(accepted)}"))
    if of_pods and not request.drains:
        message = "the upgrade waits until the device runs no Pods: delete them, or plan a drain"
        checks.append(warn_check("Quiescent", "WorkloadsRunning", message))
    return checks


def _build_unread(error: GitopsError) -> PreflightObservation:
    gaps = (f"{error.reason}: {error.message}",)
    readiness = Readiness(
        DeviceReading(InstallState(), gaps),
        DeviceReading(Platform(), gaps),
        DeviceReading(SavedConfiguration(saved=False), gaps),
    )
    return PreflightObservation((check_netconf(error),), readiness, DeviceReading(HostedApps(), gaps))


def merge_entry(stored: Iterable[JsonObject], entry: JsonObject, *, ended: frozenset[str]) -> tuple[JsonObject, ...]:
    """Return a device's `status.preflight` with `entry` added, replacing the entry of the same rollout.

    At most `MAX_ENTRIES` are kept. Those of the rollouts in `ended` are dropped first, then the oldest.
    """
    others = [item for item in stored if item.get("rolloutUID") != entry["rolloutUID"]]
    others.sort(key=lambda item: (get_str(item, "rolloutUID") in ended, _get_age_rank(item)))
    return (*others[: MAX_ENTRIES - 1], entry)


def _get_age_rank(entry: JsonObject) -> float:
    """Return a sort key that is larger for older entries. An entry without a time is the oldest."""
    observed = get_time(entry, "observedAt")
    return -observed.timestamp() if observed is not None else float("inf")


def _compute_input_key(device: Device, credentials: DeviceCredentials, request: PreflightRequest) -> tuple[object, ...]:
    """Return the inputs of a preflight. It runs again when they change."""
    return device.uid, device.generation, credentials.revision, credentials.problem, request


def _encode_check(check: PreflightCheck) -> JsonObject:
    message = f"{check.reason}: {check.message}" if check.reason and check.message else check.reason or check.message
    entry: dict[str, JsonValue] = {"name": check.name, "status": check.status.value}
    if check.reason:
        entry["reason"] = check.reason
    if message:
        entry["message"] = message[:256]
    return entry
