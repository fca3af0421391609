"""Waits until the device worker has compared each device with the commit.

First the GitSource is asked to fetch, and the Sync must apply the commit. Then the configurations are polled. One in
report mode may still show the result of an earlier run. It gets a request for a new comparison, and its status counts
only once it repeats the token of that request.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.api.cisco.config_kinds import parse_config
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import get_ready_condition, is_true
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.devices.config.explain.observation import list_plan_notes
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER
from gitops_ctl.devices.onboarding.model import Comparison, OnboardedDevice
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.reconcile_requests import make_request_token
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, GIT_SOURCE, SYNC
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER, Tenant

_POLL_S: Final = 0.25
_UNFINISHED_READS: Final = 5
"""How many unfinished configurations one poll reads. Reading all would slow the API server that the worker needs."""
_SETTLE_S: Final = 20.0
"""How long a stalled source or Sync is awaited. New permissions take a moment to apply."""
_NEIGHBORS_S: Final = 10.0
"""How long the first samples are awaited. A large fleet gets the rest of them in the background."""


class _WaitingDevice(NamedTuple):
    """`is_asked` for a new comparison. `is_observed`: the worker has compared some generation of its spec."""

    device: OnboardedDevice
    is_asked: bool
    is_observed: bool = False


_WaitingDevices: TypeAlias = dict[str, _WaitingDevice]
"""By the API path of their configuration."""


class _ListedConfig(NamedTuple):
    """What is kept of a listed configuration. `is_old_report`: it only reports drift, and has an earlier result."""

    device: str
    name: str
    is_old_report: bool


async def wait_for_comparisons(
    client: KubeClient,
    tenant: Tenant,
    devices: Sequence[OnboardedDevice],
    *,
    head: str,
    limit_s: float,
    progress: ProgressDisplay,
) -> None:
    """Wait for the worker to compare each device with the commit `head`, and store the result in its `comparison`.

    It first asks the GitSource to fetch, and waits for the Sync to apply the commit. After `limit_s` without progress,
    each remaining device gets the reason why it has no result.
    """
    clock = client.clock
    token = make_request_token(clock)
    request: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
    await client.patch_merge(GIT_SOURCE.path(tenant.namespace, tenant.source), request, manager=TENANT_MANAGER)
    progress.update("verifying the commit")
    if problem := await wait_for_commit(client, tenant, head=head, limit_s=limit_s):
        for device in devices:
            device.comparison = Comparison(problem=problem)
        return
    waiting = await _request_comparisons(client, tenant.namespace, devices, request)
    deadline_s = clock.boot_s() + limit_s
    while waiting:
        progress.update("comparing devices with Git", done=len(devices) - len(waiting), total=len(devices))
        await clock.sleep(_POLL_S * (1 + min(len(waiting), _UNFINISHED_READS) / _UNFINISHED_READS))
        is_late = clock.boot_s() >= deadline_s
        # The last poll reads all, so that each device has its own reason.
        unfinished_limit = len(waiting) if is_late else _UNFINISHED_READS
        if await _poll_comparisons(client, waiting, token, unfinished_limit=unfinished_limit):
            deadline_s = clock.boot_s() + limit_s
        elif is_late:
            return


async def wait_for_neighbors(
    client: KubeClient, namespace: str, devices: Sequence[OnboardedDevice], *, progress: ProgressDisplay
) -> None:
    """Wait briefly until each compared device has its first network sample, so that the next plan knows the cables."""
    clock = client.clock
    deadline_s = clock.boot_s() + _NEIGHBORS_S
    compared = [device for device in devices if device.comparison and not device.comparison.problem]
    for done, device in enumerate(compared):
        progress.update("reading the neighbors", done=done, total=len(compared))
        path = DEVICE.path(namespace, device.listed.object_name)
        while clock.boot_s() < deadline_s and _awaits_sample(await client.find(path) or EMPTY):
            await clock.sleep(_POLL_S)


def _awaits_sample(device: JsonObject) -> bool:
    """Return True if a CiscoDevice has no sample yet. The worker samples only a device with a serial number."""
    has_sample = bool(get_object(device, "status", "healthObservation", "network"))
    return bool(get_str(device, "spec", "physicalIdentity")) and not has_sample


async def _poll_comparisons(client: KubeClient, waiting: _WaitingDevices, token: str, *, unfinished_limit: int) -> bool:
    """Read configurations in turn, until that many were unfinished. Return True if the worker has made progress.

    A device with a final comparison leaves `waiting`, and another that was read goes to its end. The first comparison
    of a large site is not final, because its spec is then packed. That alone can take the whole time limit.
    """
    has_progress = False
    unfinished = 0
    for path in list(waiting):
        device, is_asked, was_observed = waiting.pop(path)
        config = parse_config(await client.get(path))
        device.comparison, is_final = _read_comparison(config, token if is_asked else "")
        is_observed = bool(config.status.observed_generation)
        has_progress |= is_final or (is_observed and not was_observed)
        if not is_final:
            waiting[path] = _WaitingDevice(device, is_asked, is_observed)
            unfinished += 1
        if unfinished == unfinished_limit:
            break
    return has_progress


async def wait_for_commit(client: KubeClient, tenant: Tenant, *, head: str, limit_s: float) -> str:
    """Wait until the Sync has applied `head`, and return "". If it does not in time, return the reason."""
    clock = client.clock
    end_s = deadline_s = clock.boot_s() + limit_s
    while True:
        source = await client.get(GIT_SOURCE.path(tenant.namespace, tenant.source))
        sync = await client.get(SYNC.path(tenant.namespace, tenant.sync))
        if (view_as(Sync, sync).status.last_applied_revision or "").endswith(head):
            return ""
        accepted = view_as(GitSource, source).status.accepted
        behind = sync if accepted and accepted.revision.endswith(head) else source
        is_stalled = is_true(get_object(behind, "status"), "Stalled")
        end_s = min(end_s, clock.boot_s() + _SETTLE_S) if is_stalled else deadline_s
        if clock.boot_s() >= end_s:
            message = get_str(get_ready_condition(behind), "message") or "no manager has handled it"
            return f"the commit is not applied: {message}"
        await clock.sleep(_POLL_S)


async def _request_comparisons(
    client: KubeClient, namespace: str, devices: Sequence[OnboardedDevice], request: JsonObject
) -> _WaitingDevices:
    """Ask for a new comparison of each device in report mode that has an earlier result, by patching in `request`.

    Return the devices to wait for. An enforced device gets no request, since that would also retry a failed write. A
    device without a configuration gets a problem as its `comparison` instead.
    """
    drivers = {device.facts.driver if device.facts else DEFAULT_DRIVER for device in devices}
    configs: dict[str, tuple[str, bool]] = {}
    for resource in (DEVICE_CONFIGS[kind] for kind, driver in DRIVER_BY_CONFIG_KIND.items() if driver in drivers):
        listed = await client.collect(resource.path(namespace), keep=_summarize, page_size=25)
        configs |= {item.device: (resource.path(namespace, item.name), item.is_old_report) for item in listed.items}
    waiting = {}
    for device in devices:
        if device.listed.object_name not in configs:
            device.comparison = Comparison(problem="the data does not manage this device")
            continue
        path, is_old_report = configs[device.listed.object_name]
        waiting[path] = _WaitingDevice(device, is_old_report)
        if is_old_report:
            await client.patch_merge(path, request, manager=TENANT_MANAGER)
    return waiting


def _summarize(obj: JsonObject) -> _ListedConfig:
    config = view_as(IOSXEConfig, obj)
    is_old_report = config.spec.drift_policy == "report" and bool(config.status.phase)
    return _ListedConfig(config.spec.device_ref.name, config.metadata.name, is_old_report)


def _read_comparison(config: IOSXEConfig, token: str) -> tuple[Comparison, bool]:
    """Return the comparison that a configuration's status shows, and True if it is final.

    With a `token`, the status counts only if it answers that request.
    """
    status = config.status
    generation = config.metadata.generation
    ready = find_condition(status.conditions, "Ready")
    if config.spec.drift_policy == "pause":
        return Comparison(problem="driftPolicy is pause, so the device is not read"), True
    if (
        ready is None
        or status.observed_generation != generation
        or (token and status.last_handled_reconcile_at != token)
    ):
        return Comparison(problem="the device worker has not read it yet"), False
    is_blocked = status.phase not in ("InSync", "Drifted") and not (status.plan and status.plan.blockers)
    if status.plan is None or status.plan.generation != generation or is_blocked:
        return Comparison(problem=f"{ready.reason}: {ready.message}"), status.phase == "Failed"
    return Comparison(status.plan.counts.total, notes=tuple(list_plan_notes(status))), True
