"""Create Cilium's Helm Jobs: one for the request of a migration, and one whenever the signed values change.

Only the latest Job is kept, and it is the record of what was deployed. None is created while another is running.
"""

import asyncio
from collections.abc import Callable, Sequence

import structlog

from gitops_ctl.api.names import FIELD_MANAGER_CNI_WORKER
from gitops_ctl.api.talos.helm import HelmJobObservation, HelmStatus
from gitops_ctl.clusters.operations.kube_proxy.helm.job import (
    ANNOTATION_HASH,
    ANNOTATION_REQUEST,
    HelmRun,
    build_job,
    observe_jobs,
)
from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import APPLIED, FAILED, LOCKED, RUNNING
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.model import ClusterOperation, Mode, RequestResult, WorkerRequest
from gitops_ctl.clusters.operations.observed import ObservedKubeProxy
from gitops_ctl.clusters.operations.plan.checks import check_kube_proxy
from gitops_ctl.clusters.operations.worker.helm_plan import find_job, find_mode_to_keep, plan_run, require_spec
from gitops_ctl.clusters.operations.worker.observe.cilium import CiliumObjects, live_mode
from gitops_ctl.clusters.operations.worker.observe.kube_proxy import KubeProxyState
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSnapshot, error_to_problem
from gitops_ctl.clusters.operations.worker.observe.target_cluster import JOBS, SYSTEM, TargetCluster, observe_target
from gitops_ctl.clusters.operations.worker.operation_store import (
    OperationStore,
    PreconditionFailed,
    RequestClaim,
    RequestOutcome,
    read_cluster,
    refused_outcome,
    require_lock,
)
from gitops_ctl.clusters.operations.worker.status import ObservedStatusWriter
from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import (
    decode_record,
)
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import AlreadyExists

log = structlog.get_logger(__name__)


class HelmRelease:
    """Deploys Cilium in one target cluster by creating Helm Jobs there, and reports their state."""

    def __init__(
        self,
        key: NamespacedName,
        *,
        own: KubeClient,
        target: TargetCluster,
        machines: Callable[[], Sequence[MachineSnapshot]],
    ) -> None:
        """Create the object. `own` is the client for the cluster that holds the TalosCluster `key`."""
        self._key = key
        self._own = own
        self._target = target
        self._machines = machines
        self._lock = asyncio.Lock()

    async def reconcile(self) -> str:
        """Start a Helm Job if the signed values are not deployed yet, and write `status.cni.helm`.

        The Job keeps the live kube-proxy mode. None starts while another runs or an operation holds the cluster lock.
        Returns the reason in the status, or `Applied` if the cluster has opted out.

        Raises:
            GitopsError: the TalosCluster cannot be read or written, or the target cluster does not respond.
        """
        async with self._lock:
            checked_s = self._own.clock.boot_s()
            cluster = await read_cluster(self._own, self._key)
            try:
                status = await self._reconcile(cluster, RequestClaim(self._own.clock, checked_s, checked_s))
            except TransientError:
                raise
            except GitopsError as error:
                problem = error_to_problem(error)
                reason = error.cause if isinstance(error, PreconditionFailed) else problem.reason
                status = HelmStatus(reason=reason, message=problem.message) if parse_helm_spec(cluster) else None
        if status is not None and (spec := parse_helm_spec(cluster)) is not None:
            applied = status.applied_values_hash or get_str(cluster, "status", "cni", "helm", "appliedValuesHash")
            status = status.model_copy(update={"spec_hash": spec.hash, "applied_values_hash": applied or None})
        await ObservedStatusWriter(self._own).write_helm(cluster, status)
        return status.reason if status is not None else APPLIED

    async def _reconcile(self, cluster: JsonObject, claim: RequestClaim) -> HelmStatus | None:
        client, cilium, proxy = await self._observe()
        if (running := _find_running(cilium)) is not None:
            return _describe_running(running.name)
        if parse_helm_spec(cluster) is None:
            return None
        if holder := get_str(cluster, "status", "lock", "holder"):
            return HelmStatus(reason=LOCKED, message=f"TalosOperation {holder} holds the cluster lock")
        spec = require_spec(cluster)
        mode = find_mode_to_keep(cluster, cilium, has_proxy=proxy.to_observation(None).present)
        run = plan_run(spec, mode, cilium=cilium, machines=self._machines())
        job = find_job(run, cilium, cluster=self._key)
        if job is None:
            await _require_account(client, run)
            await self._replace_jobs(client, run, previous=cilium.helm_jobs, claim=claim)
            return _describe_running(run.name)
        if job.state == "Failed":
            message = f"{job.message}; to retry, change spec.cni.helm or delete the Job"
            return HelmStatus(reason=FAILED, message=truncate(message, limit=MESSAGE_LIMIT), job=job.name)
        return HelmStatus(reason=APPLIED, job=job.name, applied_values_hash=run.spec.hash)

    async def switch(
        self, request: WorkerRequest, operation: ClusterOperation, *, store: OperationStore
    ) -> RequestOutcome:
        """Start the Helm Job that gives Cilium the kube-proxy mode of a migration's request, and return the outcome.

        `Done` says that the Job exists, not that it succeeded. A failed precondition gives `Refused`.
        """
        async with self._lock:
            checked_s = self._own.clock.boot_s()
            cluster = await read_cluster(self._own, self._key)
            try:
                require_lock(cluster, operation)
                spec = require_spec(cluster)
                client, cilium, proxy = await self._observe()
                _require_safe(request.mode, cilium, proxy)
                run = plan_run(spec, request.mode, cilium=cilium, machines=self._machines())
                job = find_job(run, cilium, cluster=self._key)
                if job is not None and job.state == "Succeeded" and live_mode(cilium.config) == request.mode:
                    return RequestOutcome(RequestResult.DONE, f"the Job {run.name} has already run", run.spec.hash)
                await _require_account(client, run)
            except GitopsError as error:
                return refused_outcome(error)
            claim = await store.claim(request.id, checked_s=checked_s)
            try:
                await self._replace_jobs(client, run, previous=cilium.helm_jobs, claim=claim, request=request.id)
            except TransientError:
                return await self.find_started(request)
            except GitopsError as error:
                return refused_outcome(error)
            return RequestOutcome(RequestResult.DONE, f"the Job {run.name} was created", run.spec.hash)

    async def find_started(self, request: WorkerRequest) -> RequestOutcome:
        """Return Done if the target cluster has a Helm Job that was created for this request; otherwise Unknown."""
        try:
            _, cilium, _ = await self._observe()
        except GitopsError as error:
            return RequestOutcome(RequestResult.UNKNOWN, f"the Helm Jobs cannot be read: {error.message}")
        for job in cilium.helm_jobs:
            annotations = get_object(job, "metadata", "annotations")
            if get_str(annotations, ANNOTATION_REQUEST) == request.id:
                message = f"the Job {get_str(job, 'metadata', 'name')} was created"
                return RequestOutcome(RequestResult.DONE, message, get_str(annotations, ANNOTATION_HASH))
        return RequestOutcome(RequestResult.UNKNOWN, "no Helm Job was found for the claimed request")

    async def _observe(self) -> tuple[KubeClient, CiliumObjects, KubeProxyState]:
        client = await self._target.client()
        snapshot = await observe_target(client, nodes=(), helm=True)
        assert snapshot.cilium is not None
        assert snapshot.kube_proxy is not None
        return client, snapshot.cilium, snapshot.kube_proxy

    async def _replace_jobs(
        self,
        client: KubeClient,
        run: HelmRun,
        *,
        previous: Sequence[JsonObject],
        claim: RequestClaim,
        request: str = "",
    ) -> None:
        """Delete the `previous` Jobs, and then create the Job for `run`.

        An old Job would otherwise count as the result of a later run with the same values.
        """
        for job in previous:
            claim.require_fresh()
            name, uid = (get_str(job, "metadata", field) for field in ("name", "uid"))
            await client.delete(f"{JOBS}/{name}", uid=uid, propagation="Background")
        claim.require_fresh()
        try:
            await client.create(
                JOBS, build_job(run, cluster=str(self._key), request=request), manager=FIELD_MANAGER_CNI_WORKER
            )
        except AlreadyExists:
            log.info("Helm Job already exists", cluster=str(self._key), job=run.name)
        else:
            log.info("Helm Job created", cluster=str(self._key), job=run.name, mode=run.mode.value)


def _find_running(cilium: CiliumObjects) -> HelmJobObservation | None:
    return next((job for job in observe_jobs(cilium.helm_jobs) if job.state == "Running"), None)


def _describe_running(name: str) -> HelmStatus:
    return HelmStatus(reason=RUNNING, message=f"the Helm Job kube-system/{name} is running", job=name)


def _require_safe(mode: Mode, cilium: CiliumObjects, proxy: KubeProxyState) -> None:
    """Require that no Job is running, and that kube-proxy is ready before Cilium stops replacing it."""
    if (running := _find_running(cilium)) is not None:
        raise PreconditionFailed(RUNNING, _describe_running(running.name).message)
    if mode is Mode.ENABLED:
        observed = decode_record(ObservedKubeProxy, proxy.to_observation(None).to_dict())
        if missing := check_kube_proxy(observed):
            raise PreconditionFailed("KubeProxyNotReady", "; ".join(missing))


async def _require_account(client: KubeClient, run: HelmRun) -> None:
    """Raise PreconditionFailed if the Job's ServiceAccount does not exist in the target cluster.

    Without it, the Job would have no Pod and no log until its deadline.
    """
    name = run.spec.service_account
    if await client.find(f"{SYSTEM}/serviceaccounts/{name}") is None:
        raise PreconditionFailed(
            "ServiceAccountMissing", f"the ServiceAccount kube-system/{name} does not exist in the target cluster"
        )
