"""Decide whether a NetworkController gets a worker, and which finalizers its configs need.

Only one NetworkController of a namespace may run a worker for an endpoint, so the oldest one is elected.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from gitops_ctl.api.cisco.network_controller import ControllerReason, NetworkControllerSpec
from gitops_ctl.api.cisco.network_controller_config import CLEANUP_FINALIZER
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.network_controllers.adapters.descriptor import Descriptor
from gitops_ctl.network_controllers.model import ConfigState, WorkerBinding, normalize_endpoint, parse_controller_spec
from gitops_ctl.network_controllers.plan.manifests import DesiredWorker
from gitops_ctl.network_controllers.plan.projection import ProjectionPlan, plan_projections
from gitops_ctl.network_controllers.roles import ADOPTION_ROLE, PRUNING_ROLE, REPORT_ROLE


@dataclass(frozen=True, slots=True)
class WorkerRefusal:
    """Why a NetworkController gets no worker."""

    reason: ControllerReason
    message: str


@dataclass(frozen=True, slots=True)
class WorkerAdmission:
    """The decision that a NetworkController gets a worker, with the adapter, objects and Secrets for it."""

    descriptor: Descriptor
    worker: DesiredWorker
    projections: ProjectionPlan


def decide_worker(
    controller: JsonObject, *, owner: JsonObject, configs: Sequence[ConfigState], descriptors: Mapping[str, Descriptor]
) -> WorkerAdmission | WorkerRefusal:
    """Return the worker that a NetworkController gets, or why it gets none.

    The spec must be valid, the controller must own its endpoint, and its adapter must exist, in this order.

    Args:
        owner: the elected owner of the endpoint.
        configs: those that refer to this controller.
    """
    try:
        spec = parse_controller_spec(controller)
    except Refused as error:
        return WorkerRefusal(ControllerReason.INVALID_SPEC, f"invalid spec: {error.message}")
    if (winner := get_str(owner, "metadata", "name")) != get_str(controller, "metadata", "name"):
        message = f"NetworkController {winner} has the same endpoint and owns it; delete one of the two"
        return WorkerRefusal(ControllerReason.DUPLICATE_ENDPOINT, message)
    descriptor = descriptors.get(spec.type)
    if descriptor is None:
        known = ", ".join(sorted(descriptors)) or "none"
        message = f"this build has no adapter of type {spec.type}; it has: {known}"
        return WorkerRefusal(ControllerReason.ADAPTER_NOT_REGISTERED, message)
    projections = plan_projections(spec.intent_secret_sources, {item.name: item.secret_refs for item in configs})
    worker = DesiredWorker(
        binding=WorkerBinding.from_object(controller, descriptor.digest),
        spec=spec,
        role=_choose_role(spec, descriptor),
        may_mutate=bool(descriptor.apply_sections) and any(config.applies for config in configs),
        projections=projections.projections,
    )
    return WorkerAdmission(descriptor, worker, projections)


def _choose_role(spec: NetworkControllerSpec, descriptor: Descriptor) -> str:
    role = descriptor.worker_role if spec.adopts_devices else REPORT_ROLE
    return PRUNING_ROLE if role == ADOPTION_ROLE and spec.prunes_devices else role


def needs_cleanup_finalizer(config: ConfigState, decision: WorkerAdmission | WorkerRefusal | None) -> bool:
    """Return True if a NetworkControllerConfig needs the finalizer that keeps it until its remote objects are removed.

    Only a config in apply mode with `deletionPolicy: Delete` does, until its cleanup is done. The finalizer is first
    added when a worker may write.

    Args:
        decision: whether its controller gets a worker; None if the controller does not exist, which gives False.
    """
    if decision is None or not config.wants_cleanup or (config.is_deleting and config.is_cleaned_up):
        return False
    if CLEANUP_FINALIZER in config.finalizers:
        return True  # a worker that is missing now may return, and entries may exist
    # The API server accepts no new finalizer on a deleted object.
    return not config.is_deleting and isinstance(decision, WorkerAdmission) and decision.worker.may_mutate


def rank_claimants(controller: JsonObject, controllers: Iterable[JsonObject]) -> list[JsonObject]:
    """Return the NetworkControllers with the namespace and exact endpoint of this one, the oldest (the owner) first.

    An object competes until it is gone, even if it is paused, invalid or being deleted.
    """
    claimants = (other for other in controllers if _get_claim(other) == _get_claim(controller))
    return sorted(
        claimants, key=lambda obj: [get_str(obj, "metadata", name) for name in ("creationTimestamp", "name", "uid")]
    )


def find_equivalent_endpoints(controller: JsonObject, controllers: Iterable[JsonObject]) -> list[NamespacedName]:
    """Return the NetworkControllers that have the same endpoint in another spelling or another namespace.

    The election of an endpoint's owner ignores them.
    """
    address = normalize_endpoint(get_str(controller, "spec", "endpoint"))
    return sorted(
        NamespacedName.from_object(other)
        for other in controllers
        if address is not None
        and _get_claim(other) != _get_claim(controller)
        and normalize_endpoint(get_str(other, "spec", "endpoint")) == address
    )


def _get_claim(obj: JsonObject) -> tuple[str, str]:
    return get_str(obj, "metadata", "namespace"), get_str(obj, "spec", "endpoint")
