"""Register the document rules of topology-aware scheduling, and how a Sync applies managed queues."""

from functools import cache

from gitops_ctl.api.names import FIELD_MANAGER_SCHEDULING
from gitops_ctl.clusters.scheduling.health import queue_pending_reason, source_pending_reason
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.validation import rules
from gitops_ctl.clusters.scheduling.validation.model_deployments import check_model_deployment
from gitops_ctl.clusters.scheduling.validation.queues import (
    build_adoption_apply,
    build_initial_apply,
    build_release_apply,
    is_managed_queue,
    move_requests_to_annotations,
)
from gitops_ctl.clusters.scheduling.validation.rules import CLUSTER_QUEUE
from gitops_ctl.clusters.scheduling.validation.snapshots import CONFIG_MAP, SOURCE
from gitops_ctl.clusters.scheduling.validation.workloads import check_required_levels
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.rules.annotations import register_annotation
from gitops_ctl.documents.rules.document_rules import register_check, register_general_check
from gitops_ctl.documents.rules.holds import register_hold
from gitops_ctl.kube.resources import MODEL_DEPLOYMENT
from gitops_ctl.sync.apply.create_hooks import CreateHook, register_create_hook
from gitops_ctl.sync.desired.transform import register_transform
from gitops_ctl.sync.health.kstatus import compute_generic_health, register_health
from gitops_ctl.sync.model import CURRENT, HealthStatus, ObjectHealth


@cache
def register() -> None:
    """Register the rules, with default options, and the hooks, once per process."""
    register_check(CLUSTER_QUEUE, rules.check_queue_document)
    register_check(CONFIG_MAP, rules.check_config_map)
    register_check(MODEL_DEPLOYMENT.gvk.group_kind, check_model_deployment)
    register_general_check(check_required_levels)
    rules.configure(SchedulingOptions())
    register_hold(CLUSTER_QUEUE, rules.check_stays_managed)
    for name, check in rules.ANNOTATION_CHECKS.items():
        register_annotation(name, check)
    register_transform(CLUSTER_QUEUE, move_requests_to_annotations)
    creation = CreateHook(
        FIELD_MANAGER_SCHEDULING, is_managed_queue, build_initial_apply, build_release_apply, build_adoption_apply
    )
    register_create_hook(CLUSTER_QUEUE, creation)
    register_health(CLUSTER_QUEUE, _queue_health)
    register_health(SOURCE, _source_health)


def _source_health(obj: JsonObject) -> ObjectHealth:
    return _health(source_pending_reason(obj))


def _queue_health(obj: JsonObject) -> ObjectHealth:
    return _health(queue_pending_reason(obj)) if is_managed_queue(obj) else compute_generic_health(obj)


def _health(pending_reason: str) -> ObjectHealth:
    return ObjectHealth(HealthStatus.IN_PROGRESS, pending_reason) if pending_reason else CURRENT
