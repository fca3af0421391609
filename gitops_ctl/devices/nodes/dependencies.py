"""Dependencies shared by the managed topology reconcilers."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.caches import TopologyCaches
from gitops_ctl.devices.nodes.deployments.observed import WorkerDeployments
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import Emit

BindPolicy = Callable[[str, str], Awaitable[FleetPolicy]]
"""Validates the policy ConfigMap with the given namespace and name, and binds it to its ledger."""

VerifyAdmission = Callable[[KubeClient, str], Awaitable[str]]
"""Takes the manager's namespace and returns the account epoch. Raises unless the admission policies are enforced."""


@dataclass(frozen=True, slots=True)
class TopologyDependencies:
    """Clients, caches and callbacks of the reconcilers.

    Attributes:
        policy: returns the current policy, or None if there is no usable one.
        epoch: returns the account epoch, which is known whenever there is a policy.
        require_leader: raises if this process may not write. Called before writes.
    """

    client: KubeClient
    caches: TopologyCaches
    workers: WorkerDeployments
    clock: Clock
    emit: Emit
    policy: Callable[[], FleetPolicy | None]
    epoch: Callable[[], str]
    require_leader: Callable[[], None]
    options: ManagedTopologyOptions
