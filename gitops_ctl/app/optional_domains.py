"""The domains that start on demand, and the kinds that start each of them.

List every kind that a domain must act on even if no other of its kinds exists. Import a domain only inside its `build`.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

from gitops_ctl.app.on_demand import DomainControllers, OnDemandDomain, Trigger, wait_for_group, wait_for_object
from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.controllers.options import NetworkOptions
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.kube import resources

if TYPE_CHECKING:
    from gitops_ctl.app.wiring.fleet import FleetControllers
    from gitops_ctl.clusters.kube_proxy.controller import CniController
    from gitops_ctl.clusters.scheduling.controller import SchedulingController
    from gitops_ctl.controllers.controller import NetworkControllerManager


@dataclass(frozen=True, slots=True)
class OptionalDomains:
    """The optional domains of one manager; None for those that its options disable."""

    cni: "OnDemandDomain[CniController]"
    scheduling: "OnDemandDomain[SchedulingController] | None"
    fleet: "OnDemandDomain[FleetControllers] | None"
    network: "OnDemandDomain[NetworkControllerManager] | None"
    models: OnDemandDomain[DomainControllers] | None = None
    """Answers ModelDeployments if `scheduling` runs none."""

    @property
    def enabled(self) -> tuple[OnDemandDomain[DomainControllers], ...]:
        """The domains that may start in this process."""
        domains = (self.cni, self.scheduling, self.fleet, self.network, self.models)
        return tuple(domain for domain in domains if domain is not None)

    def get_drain_ages(self) -> Mapping[str, float | None]:
        """Return the age of each queue's drain in seconds, or None where it is unknown."""
        controller = None if self.scheduling is None else self.scheduling.loaded
        return {} if controller is None else controller.drains()


def prepare_domains(
    shared: SharedDependencies,
    scheduling: SchedulingOptions | None,
    devices: ManagedTopologyOptions | None,
    intervals: RolloutIntervals,
    network: NetworkOptions | None,
) -> OptionalDomains:
    """Return the optional domains, without importing their controllers."""
    return OptionalDomains(
        cni=_prepare_cni(shared),
        scheduling=None if scheduling is None else _prepare_scheduling(shared, scheduling),
        fleet=None if devices is None else _prepare_fleet(shared, devices, intervals),
        network=None if network is None else _prepare_network(shared, network),
        models=None if scheduling is None or scheduling.model_namespaces else _prepare_models(shared),
    )


def _watch_for(shared: SharedDependencies, *kinds: resources.Resource, namespace: str = "") -> list[Trigger]:
    return [partial(wait_for_object, shared.client, kind, namespace=namespace, timing=shared.timing) for kind in kinds]


def _prepare_cni(shared: SharedDependencies) -> "OnDemandDomain[CniController]":
    def build() -> "CniController":
        from gitops_ctl.app.wiring.cni import build_cni  # noqa: PLC0415

        return build_cni(shared)

    return OnDemandDomain("cni", build, _watch_for(shared, resources.TALOS_CLUSTER, namespace=shared.namespace))


def _prepare_scheduling(
    shared: SharedDependencies, options: SchedulingOptions
) -> "OnDemandDomain[SchedulingController]":
    def build() -> "SchedulingController":
        from gitops_ctl.app.wiring.scheduling import build_scheduling  # noqa: PLC0415

        return build_scheduling(shared, options)

    # Kueue alone starts it, to find managed queues and to report an unsupported version.
    kueue = partial(wait_for_group, shared.client, resources.KUEUE_GROUP)
    kinds = (resources.TOPOLOGY_SOURCE, *([resources.MODEL_DEPLOYMENT] if options.model_namespaces else []))
    return OnDemandDomain("scheduling", build, [*_watch_for(shared, *kinds), kueue])


def _prepare_models(shared: SharedDependencies) -> OnDemandDomain[DomainControllers]:
    def build() -> DomainControllers:
        from gitops_ctl.app.wiring.models import build_models  # noqa: PLC0415

        return build_models(shared)

    return OnDemandDomain("models", build, _watch_for(shared, resources.MODEL_DEPLOYMENT, namespace=shared.namespace))


def _prepare_fleet(
    shared: SharedDependencies, options: ManagedTopologyOptions, intervals: RolloutIntervals
) -> "OnDemandDomain[FleetControllers]":
    def build() -> "FleetControllers":
        from gitops_ctl.app.wiring.fleet import build_fleet  # noqa: PLC0415

        return build_fleet(shared, options, intervals)

    triggers = [
        *_watch_for(shared, resources.DEVICE, resources.ROLLOUT, resources.UPGRADE),
        *_watch_for(shared, resources.IOSXE_CONFIG, namespace=shared.namespace),
    ]
    return OnDemandDomain("fleet", build, triggers)


def _prepare_network(shared: SharedDependencies, options: NetworkOptions) -> "OnDemandDomain[NetworkControllerManager]":
    def build() -> "NetworkControllerManager":
        from gitops_ctl.app.wiring.network import build_network  # noqa: PLC0415

        return build_network(shared, options)

    kinds = (resources.NETWORK_CONTROLLER, resources.NETWORK_CONTROLLER_CONFIG)
    return OnDemandDomain("network", build, _watch_for(shared, *kinds, namespace=shared.namespace))
