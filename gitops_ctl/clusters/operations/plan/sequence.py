"""The ordered steps of a migration in each direction, and of each kind of maintenance."""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.plan.steps_cni import preflight, verify_cni
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_helm import change_cni
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_machines import migrate_machines
from gitops_ctl.clusters.operations.kube_proxy.plan.steps_objects import (
    migrate_machines_back,
    probe_service,
    remove_kube_proxy,
    require_kube_proxy,
    restore_kube_proxy,
    verify_both_dataplanes,
)
from gitops_ctl.clusters.operations.maintenance import steps as maintenance
from gitops_ctl.clusters.operations.maintenance import upgrade
from gitops_ctl.clusters.operations.maintenance.cleanup import clean_up
from gitops_ctl.clusters.operations.model import ClusterOperation, Mode, Phase
from gitops_ctl.clusters.operations.plan.step import StepFunction


@dataclass(frozen=True, slots=True)
class OperationStep:
    """One step of an operation. `evaluate` is None for the step that sets the cluster's mode."""

    name: str
    phase: Phase
    evaluate: StepFunction | None


# In both directions, the new provider of Services is verified before the old one is turned off.
STEPS: Final[dict[Mode, tuple[OperationStep, ...]]] = {
    # From kube-proxy to Cilium.
    Mode.REPLACED: (
        OperationStep("replaced/1-preflight", Phase.PREFLIGHT, preflight),
        # A change in Git or a Helm Job turns Cilium's replacement on. Then every agent must have restarted with it.
        OperationStep("replaced/2-await-cni", Phase.AWAITING, change_cni),
        OperationStep("replaced/3-verify-cni", Phase.VERIFYING, verify_cni),
        # The mode in the cluster's status lets the worker change machines. From here on, `cancel` is ignored.
        OperationStep("replaced/4-set-mode", Phase.SWITCHING, None),
        # Disable kube-proxy in each machine's configuration first, or a control plane would recreate its objects.
        OperationStep("replaced/5-switch-machines", Phase.SWITCHING, migrate_machines),
        # Services are probed before the removal, and again after it.
        OperationStep("replaced/6-remove-kube-proxy", Phase.REMOVING, remove_kube_proxy),
        OperationStep("replaced/7-probe-service", Phase.VERIFYING, probe_service),
    ),
    # From Cilium back to kube-proxy.
    Mode.ENABLED: (
        OperationStep("enabled/1-preflight", Phase.PREFLIGHT, preflight),
        OperationStep("enabled/2-set-mode", Phase.SWITCHING, None),
        # Enable kube-proxy on the control planes, restore its objects, change the workers, and wait for its Pods.
        OperationStep("enabled/3-switch-machines", Phase.SWITCHING, migrate_machines_back),
        OperationStep("enabled/4-verify-kube-proxy", Phase.VERIFYING, restore_kube_proxy),
        # Turn Cilium's replacement off. These steps go back if a kube-proxy object disappears meanwhile.
        OperationStep("enabled/5-await-cni", Phase.AWAITING, require_kube_proxy(change_cni)),
        OperationStep("enabled/6-verify-cni", Phase.VERIFYING, require_kube_proxy(verify_both_dataplanes)),
    ),
}

CLEANUP_STEP: Final = OperationStep("config/5-clean-up", Phase.CONFIGURING, clean_up)
"""Entered from any step when a commit ends the rollout. A rollout that succeeds finishes before it."""

MAINTENANCE_STEPS: Final[dict[str, tuple[OperationStep, ...]]] = {
    "config": (
        OperationStep("config/1-preflight", Phase.PREFLIGHT, maintenance.preflight),
        OperationStep("config/2-dry-run", Phase.PREFLIGHT, maintenance.prepare),
        OperationStep("config/3-configure-machines", Phase.CONFIGURING, maintenance.change_machines),
        OperationStep("config/4-verify", Phase.CONFIGURING, maintenance.verify_machines),
        CLEANUP_STEP,
    ),
    # The worker takes the component to change from the name of the step.
    "kubernetes": (
        OperationStep("kubernetes/1-preflight", Phase.PREFLIGHT, upgrade.preflight),
        OperationStep("kubernetes/2-pull-images", Phase.PREFLIGHT, maintenance.prepare),
        OperationStep("kubernetes/3-kube-apiserver", Phase.UPGRADING, upgrade.upgrade_component),
        OperationStep("kubernetes/4-kube-controller-manager", Phase.UPGRADING, upgrade.upgrade_component),
        OperationStep("kubernetes/5-kube-scheduler", Phase.UPGRADING, upgrade.upgrade_component),
        OperationStep("kubernetes/6-kube-proxy", Phase.UPGRADING, upgrade.upgrade_component),
        OperationStep("kubernetes/7-kubelet", Phase.UPGRADING, upgrade.upgrade_kubelets),
        OperationStep("kubernetes/8-sync-kube-proxy", Phase.UPGRADING, upgrade.sync_kube_proxy),
        OperationStep("kubernetes/9-verify", Phase.UPGRADING, upgrade.verify_upgrade),
    ),
}


def list_steps(operation: ClusterOperation) -> tuple[OperationStep, ...]:
    """Return all steps of an operation."""
    if operation.maintenance is not None:
        return MAINTENANCE_STEPS[operation.kind]
    return STEPS[operation.target]


def get_current_step(operation: ClusterOperation) -> OperationStep:
    """Return the step that the operation is in."""
    return next(step for step in list_steps(operation) if step.name == operation.state.step)


def get_next_step(operation: ClusterOperation) -> OperationStep | None:
    """Return the step after the current one, or None after the last."""
    steps = list_steps(operation)
    number = steps.index(get_current_step(operation)) + 1
    return steps[number] if number < len(steps) else None


def get_previous_step(operation: ClusterOperation) -> OperationStep:
    """Return the step before the current one."""
    steps = list_steps(operation)
    return steps[steps.index(get_current_step(operation)) - 1]


def count_steps_since_mode(operation: ClusterOperation) -> int:
    """Return how many steps a migration is past the step that sets the cluster's kube-proxy mode.

    The result is 0 in that step, negative before it, and -1 for a maintenance operation.
    """
    if operation.maintenance is not None:
        return -1
    steps = list_steps(operation)
    mode_index = next(index for index, step in enumerate(steps) if step.evaluate is None)
    return steps.index(get_current_step(operation)) - mode_index
