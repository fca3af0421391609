"""Waits until a controller's worker has compared it with the commit."""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.api.cisco.network_controller_config_status import ConfigReason
from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.reconcile_requests import make_request_token
from gitops_ctl.kube.resources import GIT_SOURCE, NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER, Tenant
from gitops_ctl.workflows.onboarding.comparison import wait_for_commit

_POLL_S: Final = 0.25
_COMPARED: Final = (ConfigReason.IN_SYNC, ConfigReason.DRIFTED, ConfigReason.UNSUPPORTED)
_FINAL: Final = (*_COMPARED, ConfigReason.APPLY_FAILED, ConfigReason.SECTION_OWNED_ELSEWHERE)


@dataclass(frozen=True, slots=True)
class ControllerComparison:
    """The first result for a config.

    Attributes:
        problem: why there is no result; empty if there is one.
        message: the worker's summary.
        is_complete: False if the data has keys that the adapter does not compare.
    """

    problem: str = ""
    objects: int = 0
    differences: int = 0
    message: str = ""
    is_complete: bool = True


async def wait_for_comparison(
    client: KubeClient, tenant: Tenant, config_name: str, *, head: str, limit_s: float
) -> ControllerComparison:
    """Have the commit `head` applied, and return the result for its config. After `limit_s`, return why there is none."""
    clock = client.clock
    token = make_request_token(clock)
    request: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
    await client.patch_merge(GIT_SOURCE.path(tenant.namespace, tenant.source), request, manager=TENANT_MANAGER)
    if problem := await wait_for_commit(client, tenant, head=head, limit_s=limit_s):
        return ControllerComparison(problem)

    # The result of an earlier run does not count. An enforced config gets no request, which would retry a failed push.
    path = NETWORK_CONTROLLER_CONFIG.path(tenant.namespace, config_name)
    config = view_as(NetworkControllerConfig, await client.get(path))
    is_old_report = config.spec.mode == "report" and config.status.phase is not None
    if is_old_report:
        await client.patch_merge(path, request, manager=TENANT_MANAGER)

    deadline_s = clock.boot_s() + limit_s
    while clock.boot_s() < deadline_s:
        config = view_as(NetworkControllerConfig, await client.get(path))
        status = config.status
        ready = find_condition(status.conditions, "Ready")
        is_answered = not is_old_report or status.last_handled_reconcile_at == token
        if (
            ready
            and ready.reason in _FINAL
            and status.observed_generation == config.metadata.generation
            and is_answered
        ):
            problem = "" if ready.reason in _COMPARED else f"{ready.reason}: {ready.message}"
            objects = sum(section.resource_count for section in status.section_status)
            is_complete = ready.reason != ConfigReason.UNSUPPORTED
            return ControllerComparison(problem, objects, status.drift_count, ready.message, is_complete)
        await clock.sleep(_POLL_S)

    controller = await client.find(NETWORK_CONTROLLER.path(tenant.namespace, config.spec.controller_ref.name))
    ready_now = get_ready_condition(await client.get(path)) or get_ready_condition(controller or EMPTY)
    cause = get_str(ready_now, "message") or "no worker has read it"
    return ControllerComparison(f"there is no result after {limit_s:g} s: {cause}")
