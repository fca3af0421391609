"""Register the document rules of kube-proxy migrations and Talos maintenance."""

from functools import cache, partial

from gitops_ctl.api.names import ICHOR_GROUP
from gitops_ctl.clusters.operations.validation.annotations import check_annotations
from gitops_ctl.clusters.operations.validation.helm import check_helm
from gitops_ctl.clusters.operations.validation.holds import TALOS_CLUSTER, check_consent, check_migration_in_progress
from gitops_ctl.clusters.operations.validation.operations import check_operation
from gitops_ctl.clusters.operations.validation.patches import (
    CONFIG_PATCH,
    check_config_patch,
    check_patch_targets,
    check_patches,
    check_rollouts,
    find_clusters,
    find_named_machines,
)
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.rules.document_rules import register_check
from gitops_ctl.documents.rules.holds import register_hold
from gitops_ctl.documents.rules.set_rules import SetRule, register_set_rule


@cache
def register() -> None:
    """Register the rules, once per process."""
    register_check(TALOS_CLUSTER, check_annotations)
    register_check(TALOS_CLUSTER, check_helm)
    register_check(TALOS_CLUSTER, check_patches)
    register_check(GroupKind(ICHOR_GROUP, "TalosMachine"), check_annotations)
    register_check(GroupKind(ICHOR_GROUP, "TalosOperation"), check_operation)
    register_check(CONFIG_PATCH, check_config_patch)
    register_set_rule("talos-rollouts", SetRule(CONFIG_PATCH, find_clusters, check_rollouts))
    for kind in (TALOS_CLUSTER, CONFIG_PATCH):
        # A Sync holds nothing for this, because another one may declare the machines. The rollout checks them.
        rule = SetRule(kind, find_named_machines, partial(check_patch_targets, kind), holds=False)
        register_set_rule(f"talos-machines-of-{kind.kind}", rule)
    register_hold(TALOS_CLUSTER, check_migration_in_progress)
    register_hold(TALOS_CLUSTER, check_consent)
