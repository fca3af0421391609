"""Waits until the device worker has compared each device with the commit."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.api.cisco.config_kinds import parse_config
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, DRIVER_BY_CONFIG_KIND
from gitops_ctl.app.bootstrap.install import TENANT_MANAGER, Tenant
from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC
from gitops_ctl.core.conditions import get_ready_condition, is_true
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.devices.config.explain.observation import list_plan_notes
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER
from gitops_ctl.devices.onboarding.model import Comparison, OnboardedDevice
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.reconcile_requests import make_request_token
from gitops_ctl.kube.resources import DEVICE_CONFIGS

_POLL_S: Final = 0.25
_SETTLE_S: Final = 20.0
"""How long a stalled source or Sync is awaited. New permissions take a moment to apply."""


async def wait_for_comparisons(
    client: KubeClient,
    tenant: Tenant,
    devices: Sequence[OnboardedDevice],
    *,
    head: str,
    limit_s: float,
    progress: ProgressDisplay,
) -> None:
    """Set the comparison of each device. After `limit_s` without progress, the rest get the reason why they wait."""
    clock = client.clock
    token = make_request_token(clock)
    request: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
    await client.patch_merge(GIT_SOURCE.path(tenant.namespace, tenant.source), request, manager=TENANT_MANAGER)
    progress.update("verifying the commit")
    if problem := await _wait_for_commit(client, tenant, head=head, limit_s=limit_s):
        for device in devices:
            device.comparison = Comparison(problem=problem)
        return
    waiting = await _request_comparisons(client, tenant.namespace, devices, request)
    deadline_s = clock.boot_s() + limit_s
    while waiting and clock.boot_s() < deadline_s:
        progress.update("comparing devices with Git", done=len(devices) - len(waiting), total=len(devices))
        await clock.sleep(_POLL_S * (1 + len(waiting) / 25))
        for path, (device, asked) in list(waiting.items()):
            device.comparison, is_final = _read_comparison(parse_config(await client.get(path)), token if asked else "")
            if is_final:
                del waiting[path]
                deadline_s = clock.boot_s() + limit_s


async def _wait_for_commit(client: KubeClient, tenant: Tenant, *, head: str, limit_s: float) -> str:
    """Return why the Sync has not applied `head`; nothing once it has."""
    clock = client.clock
    end_s = deadline_s = clock.boot_s() + limit_s
    while True:
        source = await client.get(GIT_SOURCE.path(tenant.namespace, tenant.source))
        sync = await client.get(SYNC.path(tenant.namespace, tenant.sync))
        if get_str(sync, "status", "lastAppliedRevision").endswith(head):
            return ""
        behind = sync if get_str(source, "status", "accepted", "revision").endswith(head) else source
        is_stalled = is_true(get_object(behind, "status"), "Stalled")
        end_s = min(end_s, clock.boot_s() + _SETTLE_S) if is_stalled else deadline_s
        if clock.boot_s() >= end_s:
            message = get_str(get_ready_condition(behind), "message") or "no manager has handled it"
            return f"the commit is not applied: {message}"
        await clock.sleep(_POLL_S)


async def _request_comparisons(
    client: KubeClient, namespace: str, devices: Sequence[OnboardedDevice], request: JsonObject
) -> dict[str, tuple[OnboardedDevice, bool]]:
    """Return the devices by the path of their configuration, and whether a new comparison was requested.

    An enforced device gets no request, since that would also retry a failed write.
    """
    drivers = {device.facts.driver if device.facts else DEFAULT_DRIVER for device in devices}
    configs: dict[str, tuple[str, bool]] = {}
    for resource in (DEVICE_CONFIGS[kind] for kind, driver in DRIVER_BY_CONFIG_KIND.items() if driver in drivers):
        listed = await client.collect(resource.path(namespace), keep=_summarize, page_size=25)
        configs |= {device: (resource.path(namespace, name), is_old) for device, (name, is_old) in listed.items}
    waiting = {}
    for device in devices:
        if device.listed.object_name not in configs:
            device.comparison = Comparison(problem="the data does not manage this device")
            continue
        path, is_old_report = configs[device.listed.object_name]
        waiting[path] = device, is_old_report
        if is_old_report:
            await client.patch_merge(path, request, manager=TENANT_MANAGER)
    return waiting


def _summarize(obj: JsonObject) -> tuple[str, tuple[str, bool]]:
    is_old_report = get_str(obj, "spec", "driftPolicy") == "report" and bool(get_str(obj, "status", "phase"))
    return get_str(obj, "spec", "deviceRef", "name"), (get_str(obj, "metadata", "name"), is_old_report)


def _read_comparison(config: IOSXEConfig, token: str) -> tuple[Comparison, bool]:
    """Return the result so far, and whether it is worth waiting no longer."""
    status, generation = config.status, config.metadata.generation
    ready = next((condition for condition in status.conditions if condition.type == "Ready"), None)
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
