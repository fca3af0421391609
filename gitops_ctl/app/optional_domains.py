"""The optional groups of controllers (domains) that start on demand, and the kinds that start each of them.

List every kind that a domain must act on even if no other of its kinds exists. Import a domain only inside its `build`.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

from gitops_ctl.app.lifecycle import wait_for_first
from gitops_ctl.app.on_demand import DomainControllers, OnDemandDomain, Trigger, wait_for_group, wait_for_object
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.kube import resources
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.workflows.crds import wait_for_own_crd

if TYPE_CHECKING:
    from gitops_ctl.app.wiring.devices import ShardedDevices
    from gitops_ctl.app.wiring.fleet import FleetControllers
    from gitops_ctl.clusters.operations.controller import TalosClusterController
    from gitops_ctl.clusters.scheduling.controller import SchedulingController
    from gitops_ctl.network_controllers.controller import NetworkControllerManager


@dataclass(frozen=True, slots=True)
class OptionalDomains:
    """The groups of controllers that a manager starts on demand; None for those that its options disable."""

    cluster_operations: OnDemandDomain[TalosClusterController]
    scheduling: OnDemandDomain[SchedulingController] | None
    fleet: OnDemandDomain[FleetControllers] | None
    network_controllers: OnDemandDomain[NetworkControllerManager] | None
    models: OnDemandDomain[DomainControllers] | None = None
    """Answers ModelDeployments if `scheduling` runs none."""
    devices: OnDemandDomain[ShardedDevices] | None = None
    """With shards, the part of `fleet` that runs on every replica."""

    @property
    def enabled(self) -> tuple[OnDemandDomain[DomainControllers], ...]:
        """The domains that may start in this process."""
        domains = (
            self.cluster_operations,
            self.scheduling,
            self.fleet,
            self.network_controllers,
            self.models,
            self.devices,
        )
        return tuple(domain for domain in domains if domain is not None)

    async def wait_for_quiet_fleet(self) -> None:
        """Wait, up to a limit, while this process's device configuration controller is busy with a large change."""
        if self.fleet is not None and self.fleet.loaded is not None:
            await self.fleet.loaded.configs.wait_until_quiet()

    def get_drain_ages(self) -> Mapping[str, float | None]:
        """Return the age in seconds of each queue's drain, None where unknown; empty until scheduling is loaded."""
        controller = None if self.scheduling is None else self.scheduling.loaded
        return {} if controller is None else controller.drains()


def prepare_domains(
    shared: SharedDependencies,
    scheduling: SchedulingOptions | None,
    devices: ManagedTopologyOptions | None,
    intervals: RolloutIntervals,
    network: NetworkOptions | None,
) -> OptionalDomains:
    """Return the groups of controllers that start on demand, without importing them. None options disable a group."""
    sharded = None if devices is None or shared.held is None else _prepare_devices(shared, devices, shared.held)
    fleet = None if sharded is None else _prepare_sharded_fleet(shared, sharded, intervals)
    return OptionalDomains(
        cluster_operations=_prepare_cluster_operations(shared),
        scheduling=None if scheduling is None else _prepare_scheduling(shared, scheduling),
        fleet=None if devices is None else fleet or _prepare_fleet(shared, devices, intervals),
        devices=sharded,
        network_controllers=None if network is None else _prepare_network_controllers(shared, network),
        models=None if scheduling is None or scheduling.model_namespaces else _prepare_models(shared),
    )


def _watch_for(shared: SharedDependencies, *kinds: resources.Resource, namespace: str = "") -> list[Trigger]:
    return [partial(wait_for_object, shared.client, kind, namespace=namespace, timing=shared.timing) for kind in kinds]


def _await_own_crd(shared: SharedDependencies, triggers: Sequence[Trigger], kind: resources.Resource) -> list[Trigger]:
    """Hold the triggers back until the kind's CRD is ours, so that no controller acts on another program's objects."""

    async def wait() -> None:
        await wait_for_first(triggers)
        await wait_for_own_crd(shared.client, f"{kind.plural}.{kind.gvk.group}")

    return [wait]


def _prepare_cluster_operations(shared: SharedDependencies) -> OnDemandDomain[TalosClusterController]:
    def build() -> TalosClusterController:
        from gitops_ctl.app.wiring.cluster_operations import build_cluster_operations  # noqa: PLC0415

        return build_cluster_operations(shared)

    triggers = _watch_for(shared, resources.TALOS_CLUSTER, namespace=shared.namespace)
    return OnDemandDomain("cluster_operations", build, _await_own_crd(shared, triggers, resources.TALOS_CLUSTER))


def _prepare_scheduling(shared: SharedDependencies, options: SchedulingOptions) -> OnDemandDomain[SchedulingController]:
    def build() -> SchedulingController:
        from gitops_ctl.app.wiring.scheduling import build_scheduling  # noqa: PLC0415

        return build_scheduling(shared, options)

    # Kueue alone starts it, to find managed queues and to report an unsupported version.
    kueue = partial(wait_for_group, shared.client, resources.KUEUE_GROUP)
    kinds = (resources.TOPOLOGY_SOURCE, *([resources.MODEL_DEPLOYMENT] if options.model_namespaces else []))
    return OnDemandDomain(
        "scheduling", build, _await_own_crd(shared, [*_watch_for(shared, *kinds), kueue], resources.TOPOLOGY_SOURCE)
    )


def _prepare_models(shared: SharedDependencies) -> OnDemandDomain[DomainControllers]:
    def build() -> DomainControllers:
        from gitops_ctl.app.wiring.models import build_models  # noqa: PLC0415

        return build_models(shared)

    return OnDemandDomain("models", build, _watch_for(shared, resources.MODEL_DEPLOYMENT, namespace=shared.namespace))


def _prepare_fleet(
    shared: SharedDependencies, options: ManagedTopologyOptions, intervals: RolloutIntervals
) -> OnDemandDomain[FleetControllers]:
    def build() -> FleetControllers:
        from gitops_ctl.app.wiring.fleet import build_fleet, build_topology  # noqa: PLC0415

        return build_fleet(shared, build_topology(shared, options), intervals)

    return OnDemandDomain("fleet", build, _watch_for_fleet(shared))


def _prepare_devices(
    shared: SharedDependencies, options: ManagedTopologyOptions, held: HeldShards
) -> OnDemandDomain[ShardedDevices]:
    def build() -> ShardedDevices:
        from gitops_ctl.app.wiring.devices import build_devices  # noqa: PLC0415

        return build_devices(shared, options, held)

    return OnDemandDomain("devices", build, _watch_for_fleet(shared))


def _prepare_sharded_fleet(
    shared: SharedDependencies, devices: OnDemandDomain[ShardedDevices], intervals: RolloutIntervals
) -> OnDemandDomain[FleetControllers]:
    """Prepare the fleet-wide controllers of a sharded manager, which start on demand.

    The caller runs the result once this replica has the fleet Lease. The controllers start after `devices` is loaded
    and has listed all its objects again.
    """
    is_loaded = asyncio.Event()
    devices.when_loaded(lambda _devices: is_loaded.set())

    async def relist() -> None:
        await is_loaded.wait()
        await devices.load().topology.relist()

    return OnDemandDomain("fleet", lambda: devices.load().lead(shared, intervals), [relist])


def _watch_for_fleet(shared: SharedDependencies) -> list[Trigger]:
    return [
        *_watch_for(shared, resources.DEVICE, resources.ROLLOUT, resources.UPGRADE),
        *_watch_for(shared, *resources.DEVICE_CONFIGS.values(), namespace=shared.namespace),
    ]


def _prepare_network_controllers(
    shared: SharedDependencies, options: NetworkOptions
) -> OnDemandDomain[NetworkControllerManager]:
    def build() -> NetworkControllerManager:
        from gitops_ctl.app.wiring.network_controllers import build_network_controllers  # noqa: PLC0415

        return build_network_controllers(shared, options)

    kinds = (resources.NETWORK_CONTROLLER, resources.NETWORK_CONTROLLER_CONFIG)
    return OnDemandDomain("network_controllers", build, _watch_for(shared, *kinds, namespace=shared.namespace))
