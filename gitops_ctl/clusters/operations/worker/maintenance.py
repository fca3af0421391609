"""Execute the requests that only maintenance has: preparing all machines, rebooting one, and updating kube-proxy."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Final

from gitops_ctl.clusters.operations.decode import parse_machine
from gitops_ctl.clusters.operations.maintenance.quorum import check_quorum
from gitops_ctl.clusters.operations.model import RequestResult, WorkerRequest
from gitops_ctl.clusters.operations.worker.apply_config import MachineUnavailable, require_hash
from gitops_ctl.clusters.operations.worker.edits import MaintenanceEdit
from gitops_ctl.clusters.operations.worker.observe.kube_proxy import read_kube_proxy, restore_objects
from gitops_ctl.clusters.operations.worker.observe.machine import MachineWatch, read_configuration
from gitops_ctl.clusters.operations.worker.operation_store import (
    PreconditionFailed,
    RequestClaim,
    RequestOutcome,
    refused_outcome,
)
from gitops_ctl.clusters.operations.worker.upgrade import get_pod_version, list_new_images
from gitops_ctl.clusters.talos.errors import AnswerUnusable
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.kube.client import KubeClient

_PARALLEL_PULLS: Final = 20


async def prepare_machines(watches: Sequence[MachineWatch], edit: MaintenanceEdit) -> RequestOutcome:
    """Have each machine that is not on hold dry-run its new configuration and, for an upgrade, pull its new images.

    Returns a refused outcome with the first error, or Done.

    Raises:
        MachineUnavailable: the first error is that a machine is unreachable.
    """
    slots = asyncio.Semaphore(_PARALLEL_PULLS)

    async def prepare(watch: MachineWatch) -> GitopsError | None:
        async with slots:
            return await _prepare_machine(watch, edit)

    errors = await asyncio.gather(*(prepare(watch) for watch in watches if not parse_machine(watch.obj).held))
    error = next((error for error in errors if error is not None), None)
    if isinstance(error, TransientError):
        raise MachineUnavailable(error)
    return refused_outcome(error) if error else RequestOutcome(RequestResult.DONE, "every machine accepts its change")


async def _prepare_machine(watch: MachineWatch, edit: MaintenanceEdit) -> GitopsError | None:
    is_pulling = False
    try:
        async with watch.lock, watch.connect() as machine:
            identity = await machine.require_identity()
            active = await machine.machine_config("v1alpha1")
            if (desired := edit.build(active, watch.spec, talos=identity.version)) != active:
                await machine.apply_configuration(desired, dry_run=True, staged=True)
            is_pulling = True
            if edit.version:
                for image, is_kubelet in list_new_images(active, desired):
                    await machine.pull_image(image, system=is_kubelet)
    except TransientError as error:
        return error
    except GitopsError as error:
        reason = "ImageNotPulled" if is_pulling and isinstance(error, AnswerUnusable) else error.reason
        return PreconditionFailed(reason, f"{watch.spec.name}: {error.message}")
    return None


async def sync_kube_proxy(
    client: KubeClient,
    rendered: Mapping[ObjectId, JsonObject],
    *,
    version: str,
    claim: Callable[[], Awaitable[RequestClaim]],
) -> RequestOutcome:
    """Update the live kube-proxy objects to the manifests that Talos has `rendered` for the Kubernetes `version`.

    Nothing is done if the DaemonSet is gone or already has that version, and the request is refused if the manifests
    have another. `claim` records the request as started before anything is changed.

    Raises:
        GitopsError: the objects cannot be read; nothing was changed.
        RequestWithdrawn: the request was withdrawn before the claim; nothing was changed.
    """
    live = (await read_kube_proxy(client)).daemonset
    if live is None or _get_version(live) == version:
        return RequestOutcome(RequestResult.DONE, "nothing to apply")
    identity = ObjectId.from_object(live)
    desired = rendered.get(identity, EMPTY)
    if _get_version(desired) != version:
        return refused_outcome(PreconditionFailed("NotRendered", f"no control plane renders kube-proxy {version}"))
    metadata = {**get_object(desired, "metadata"), "uid": get_str(live, "metadata", "uid")}
    objects = {**rendered, identity: {**desired, "metadata": metadata}}
    claimed = await claim()
    changed = await restore_objects(
        client, [*objects], rendered=objects, require_allowed=claimed.require_fresh, force=True
    )
    return await read_back_kube_proxy(client, version=version, detail=changed.stopped_at)


async def read_back_kube_proxy(client: KubeClient, *, version: str, detail: str = "") -> RequestOutcome:
    """Return the outcome of a kube-proxy update: Done if its DaemonSet, which is applied last, has `version`.

    Otherwise it is Refused with the message `detail`, or Unknown if the DaemonSet cannot be read.
    """
    try:
        live = (await read_kube_proxy(client)).daemonset
    except GitopsError as error:
        return RequestOutcome(RequestResult.UNKNOWN, error.message, reason="ApplyUnknown")
    if _get_version(live or EMPTY) == version:
        return RequestOutcome(RequestResult.DONE, f"the DaemonSet kube-proxy has {version}")
    return RequestOutcome(RequestResult.REFUSED, detail or "the DaemonSet kube-proxy is unchanged", reason="NotApplied")


def _get_version(daemonset: JsonObject) -> str:
    return get_pod_version(get_object(daemonset, "spec", "template"))


async def reboot_machine(
    request: WorkerRequest,
    watch: MachineWatch,
    *,
    control_planes: Sequence[MachineWatch],
    claim: Callable[[], Awaitable[RequestClaim]],
    require_newest: Callable[[], Awaitable[None]],
    settle: Callable[[], Awaitable[RequestOutcome]],
) -> RequestOutcome:
    """Reboot a Talos machine into its staged configuration. The caller must hold the machine's lock.

    The request is refused if etcd would lose its quorum, or if the machine lacks the request's configuration hashes. A
    machine that has rebooted no longer has them, so no second request reboots it again. `claim` records the request as
    started. `require_newest` is the last read before the reboot, and raises if a commit may have taken the change back.
    `settle` finds the result if the reboot call fails.

    Raises:
        MachineUnavailable: the machine was unreachable before the claim.
        RequestWithdrawn: the request was withdrawn before the claim; nothing was changed.
    """
    try:
        if watch.spec.is_control_plane:
            await _require_quorum(watch, control_planes)
        async with watch.connect() as machine:
            await machine.require_identity()
            configuration = await read_configuration(machine, base=None)
        require_hash("the machine has", configuration.hash_active, request.hash_before)
        require_hash("the machine would boot with", configuration.hash_persistent, request.hash_desired)
    except TransientError as error:
        raise MachineUnavailable(error) from error
    except GitopsError as error:
        return refused_outcome(error)
    claimed = await claim()
    try:
        await require_newest()
        claimed.require_fresh()
    except GitopsError as error:
        return refused_outcome(error)

    try:
        async with watch.connect() as machine:
            await machine.reboot()
    except GitopsError:
        return await settle()
    return RequestOutcome(RequestResult.DONE, "the machine is rebooting", request.hash_desired)


async def _require_quorum(watch: MachineWatch, control_planes: Sequence[MachineWatch]) -> None:
    """Raise PreconditionFailed if etcd would lose its quorum while this control plane reboots.

    The other control planes are read again, because the planner's observation may be minutes old.
    """
    others = [await other.observe() for other in control_planes if other is not watch]
    voters = {name for snapshot in (*others, watch.latest) if snapshot is not None for name in snapshot.etcd_voters}
    healthy = [other.spec.node for other in others if other.reachable and not other.problem and not other.failing]
    if problem := check_quorum(watch.spec.node, voters=voters, healthy=healthy, reboots=True):
        raise PreconditionFailed(problem.reason, problem.message)
