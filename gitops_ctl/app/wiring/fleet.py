"""Build the controllers of managed devices, their rollouts and their configurations, which share caches."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import partial

from gitops_ctl.api.cisco.config_kinds import CONFIG_MODELS
from gitops_ctl.app.fleet_view import ManagedFleet
from gitops_ctl.app.iosxe_inventory import TopologyInventory
from gitops_ctl.app.on_demand import run_together
from gitops_ctl.app.wiring.shared import STALE_CHECK_MODULE, SharedDependencies
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.devices.config.controller import ConfigController
from gitops_ctl.devices.config.dependencies import ConfigDependencies, Enforcement
from gitops_ctl.devices.config.earlier_objects import EarlierObjects
from gitops_ctl.devices.config.emergency_writes import EmergencyWrites
from gitops_ctl.devices.config.outages.data_commits import SuspectCommit
from gitops_ctl.devices.config.outages.guard import OutageGuard
from gitops_ctl.devices.config.stage_history import StageHistory
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.controller import RolloutController, RolloutOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.devices.upgrades.ledger.bootstrap import bind_policy
from gitops_ctl.git.source.resolved_files import StaleSandbox
from gitops_ctl.git.source.stale_request import StaleRequest
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.builder import ManagedController
from gitops_ctl.trust.provenance import AcceptedRevision
from gitops_ctl.workflows.crds import require_crd


@dataclass(frozen=True, slots=True)
class FleetControllers:
    """Runs the controllers of devices, rollouts and configurations together.

    With shards, `devices` is already running, so it is neither started nor stopped here.
    """

    devices: ManagedTopologyController
    rollouts: RolloutController
    configs: ConfigController
    is_sharded: bool = False

    @property
    def _members(self) -> tuple[ManagedController, ...]:
        return (self.rollouts, self.configs) if self.is_sharded else (self.devices, self.rollouts, self.configs)

    @property
    def queues(self) -> Mapping[str, AsyncQueue[NamespacedName]]:
        """The work queues by controller name."""
        return {name: queue for member in self._members for name, queue in member.queues.items()}

    async def run(self) -> None:
        """Run until `stop` is called or one controller fails."""
        await run_together(self._members)

    def stop(self) -> None:
        """Start no more reconciles."""
        for member in self._members:
            member.stop()


def build_fleet(
    shared: SharedDependencies,
    topology: ManagedTopologyController,
    intervals: RolloutIntervals,
    *,
    is_sharded: bool = False,
) -> FleetControllers:
    """Build the rollout and device configuration controllers on the caches of `topology`, and group all three.

    `is_sharded` means that `topology` is already running, so the group does not start or stop it.
    """
    configs = _build_configs(shared, topology)
    return FleetControllers(topology, _build_rollouts(shared, topology, configs, intervals), configs, is_sharded)


def build_topology(shared: SharedDependencies, options: ManagedTopologyOptions) -> ManagedTopologyController:
    """Build the controller of the devices and their workers."""

    async def bind(namespace: str, name: str) -> FleetPolicy:
        return (await bind_policy(shared.client, namespace=namespace, name=name)).record.policy

    return ManagedTopologyController(
        shared.client,
        bind=bind,
        options=options,
        emit=shared.build_emitter("Project"),
        require=shared.require_leader,
        timing=shared.timing,
    )


def _build_rollouts(
    shared: SharedDependencies,
    topology: ManagedTopologyController,
    configs: ConfigController,
    intervals: RolloutIntervals,
) -> RolloutController:
    """Build the rollout controller, which shares the caches, policy and leadership of `topology`."""
    options = RolloutOptions(
        namespace=topology.options.namespace,
        policy=topology.options.policy,
        intervals=intervals,
        emit=shared.build_emitter("Roll"),
        require_leader=topology.require_writable,
        list_busy=configs.list_busy_devices,
        is_held_by_writes=configs.is_held_by_writes,
        read_cabling=configs.read_reload_rules,
        list_missing_outsiders=configs.list_missing_outsiders,
        timing=topology.timing,
    )
    return RolloutController(
        shared.client,
        revisions=shared.revisions,
        read=shared.reader,
        read_file=shared.reader.read_file,
        withdrawn=shared.reader.is_withdrawn,
        fleet_source=ManagedFleet(topology.caches, topology.options),
        options=options,
    )


def _list_deleted_keys(
    shared: SharedDependencies, revision: AcceptedRevision, enforcements: Iterable[Enforcement]
) -> dict[ObjectId, tuple[str, ...]]:
    # It loads the drivers' modules, which a manager needs only when a switch is about to be enforced.
    from gitops_ctl.workflows.changes.deleted_values import list_deleted_keys  # noqa: PLC0415

    return list_deleted_keys(shared.reader.open_store, revision, enforcements)


async def _find_data_commits(
    shared: SharedDependencies, revision: AcceptedRevision, suspect: SuspectCommit
) -> tuple[str, ...]:
    request = StaleRequest(
        str(revision.store_path), suspect.commit, held_files=suspect.files, held_interfaces=suspect.interfaces
    )
    with shared.clones.lease_path(revision.store_path):
        report = await StaleSandbox(STALE_CHECK_MODULE).find_stale_files(request)
    return report.data_commits if report else ()


def _build_configs(shared: SharedDependencies, topology: ManagedTopologyController) -> ConfigController:
    """Build the controller of device configurations, and tell `topology` which Secrets its workers need."""
    guard = OutageGuard(
        shared.revisions, shared.reader.open_store, shared.reader.documents, partial(_find_data_commits, shared)
    )
    deps = ConfigDependencies(
        client=shared.client,
        revisions=shared.revisions,
        read=shared.reader,
        list_unproposable=shared.reader.list_unproposable,
        list_earlier_commits=shared.reader.list_earlier_commits,
        find_network_edit=shared.reader.find_network_edit,
        list_deleted_values=partial(_list_deleted_keys, shared),
        read_outage_holds=guard.read_holds,
        read_stage_history=StageHistory(shared.revisions, shared.reader.open_store, shared.reader.documents).complete,
        read_emergencies=EmergencyWrites(shared.revisions, shared.reader.open_store, shared.reader.documents).complete,
        get_expected_routes=guard.get_expected_routes,
        earlier_objects=EarlierObjects(shared.reader.open_store, shared.reader.documents),
        inventory=TopologyInventory(topology.caches, topology.options),
        emit=shared.build_emitter("Grant"),
        require_crd=lambda kind: require_crd(shared.client, CONFIG_MODELS[kind]),
        namespace=shared.namespace,
        system_namespace=topology.options.namespace,
    )
    controller = ConfigController(deps, timing=topology.timing)
    # With shards, `topology` asks before this controller has started.
    topology.caches.list_config_secrets = lambda namespace: (
        controller.list_secrets(namespace) if controller.informer.is_settled else None
    )
    topology.caches.find_undoable_commit = controller.find_undoable_commit
    controller.subscribe_to_secrets(topology.enqueue_workers)
    return controller
