"""Dependencies of the rollout steps, and uncached reads of a target's inputs."""

from collections.abc import Awaitable, Callable, Mapping, Set
from dataclasses import dataclass, field

from gitops_ctl.api.names import ANNOTATION_RENAMED_FROM
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import Refused, ReplyLost, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.node import DeviceNode, decode_node
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.preconditions import TargetInputs, list_active_pods
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import UpgradePlan
from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record
from gitops_ctl.devices.upgrades.ledger.lock import DeviceLocks
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER, LedgerRef, LedgerSize, LedgerStore
from gitops_ctl.devices.upgrades.plan.epochs import ObservedFleetPolicy
from gitops_ctl.devices.upgrades.plan.fleet_scan import EvidenceLimits, FleetScan
from gitops_ctl.devices.upgrades.plan.freeze import is_history_lost
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.plan.waves import ReloadCabling, UnknownCabling
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import AlreadyExists
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, NODE, ROLLOUT, UPGRADE

ScanFleet = Callable[[FleetPolicy, EvidenceLimits], FleetScan | None]
"""Scans the cached fleet with a policy and evidence limits. Returns None until the informers have synced."""


async def _find_no_commit(_device: NamespacedName, _uid: str) -> str:
    return ""


@dataclass(frozen=True, slots=True)
class StepDependencies:
    """Clients and callbacks shared by all steps.

    Attributes:
        new_id: returns 32 new lowercase hex characters on each call.
        fleet: see `ScanFleet`.
        secrets: reads the metadata and `allowed*` keys of a rollout's source Secrets, uncached.
        get_cached_device: only for display, or for values that are read again before they are acted on.
        is_held_by_writes: returns True while the cabling keeps a device apart from a configuration write.
        read_cabling: returns what the cabling means for reloads.
        list_missing_outsiders: returns the devices outside the fleet that seem to be down. No budget counts them.
        get_cached_node: the Node of a device, as `get_cached_device`.
        find_removal_commit: returns the accepted commit if it retires or replaces the device with this UID, or "".
        ledger_size: the last observed size of the ledger.
    """

    client: KubeClient
    clock: Clock
    new_id: Callable[[], str]
    fleet: ScanFleet
    secrets: Callable[[FrozenRollout], Awaitable[Mapping[str, SourceSecret]]]
    get_cached_device: Callable[[NamespacedName], Device | None]
    is_held_by_writes: Callable[[NamespacedName], bool] = lambda _device: False
    read_cabling: Callable[[], ReloadCabling] = UnknownCabling
    list_missing_outsiders: Callable[[], Set[NamespacedName]] = frozenset
    get_cached_node: Callable[[NamespacedName], DeviceNode | None] = lambda _device: None
    find_removal_commit: Callable[[NamespacedName, str], Awaitable[str]] = _find_no_commit
    ledger_size: LedgerSize = field(default_factory=LedgerSize)

    def find_former_name(self, key: NamespacedName) -> str:
        """Return the name that a device had before its rename, unless another device has it now."""
        device = self.get_cached_device(key)
        name = device.annotations.get(ANNOTATION_RENAMED_FROM, "") if device else ""
        return "" if not name or self.get_cached_device(key._replace(name=name)) else name

    @property
    def locks(self) -> DeviceLocks:
        return DeviceLocks(self.client, clock=self.clock, new_id=self.new_id)

    def ledger(self, rollout: FrozenRollout) -> LedgerStore:
        """Return the store for the reservation ledger that the rollout's plan was frozen with."""
        frozen = rollout.frozen
        ref = LedgerRef(frozen.ledger_namespace, frozen.ledger_name, frozen.ledger_uid)
        return LedgerStore(self.client, ref, size=self.ledger_size)

    async def read_rollout(self, initial: FrozenRollout) -> FrozenRollout | None:
        """Read the rollout again. Return None if it was deleted or recreated, or has no frozen plan."""
        obj = await self.client.find(ROLLOUT.path(initial.namespace, initial.name))
        current = parse_frozen_rollout(obj) if obj is not None else None
        return current if current is not None and current.uid == initial.uid else None

    async def read_policy(self, initial: FrozenRollout) -> ObservedFleetPolicy:
        """Read the policy ConfigMap that the plan was frozen with."""
        obj = await self.client.find(CONFIG_MAP.path(initial.frozen.namespace, initial.frozen.name))
        return observe_policy(obj)

    async def read_fleet(self, rollout: FrozenRollout) -> FleetScan | None:
        """Scan the fleet under the live policy. Return None if that is unusable, or the informers have not synced."""
        live = (await self.read_policy(rollout)).record
        return None if live is None else self.fleet(live.policy, rollout.evidence_limits(live.policy))

    async def read_upgrade(self, namespace: str, name: str) -> Upgrade | None:
        """Read an upgrade, if it exists."""
        obj = await self.client.find(UPGRADE.path(namespace, name))
        return None if obj is None else decode_upgrade(obj)

    async def read_device(self, namespace: str, name: str) -> Device | None:
        """Read a device, if it exists."""
        obj = await self.client.find(DEVICE.path(namespace, name))
        return None if obj is None else decode_device(obj)

    async def read_node(self, name: str) -> DeviceNode | None:
        """Read a Node, if it exists."""
        obj = await self.client.find(NODE.path(name=name))
        return None if obj is None else decode_node(obj)

    async def create_upgrade(self, plan: UpgradePlan, manifest: JsonObject) -> JsonObject:
        """Create the upgrade, or return the object that has its name. The caller must compare that with the plan."""
        try:
            return await self.client.create(UPGRADE.path(plan.rollout.namespace), manifest, manager=FIELD_MANAGER)
        except (AlreadyExists, ReplyLost) as error:
            obj = await self.client.find(plan.path)
            if obj is None:
                raise TransientError(f"cannot tell whether upgrade {plan.name} was created: {error.message}") from error
            return obj

    async def read_inputs(self, initial: FrozenRollout, target: FrozenTarget) -> TargetInputs:
        """Read what a target's admission depends on: the rollout, policy, device, Node, Pods, upgrades and Secrets.

        The reads bypass the caches. Only the scan of the whole fleet comes from the informers.
        """
        rollout = await self.read_rollout(initial)
        policy = await self.read_policy(initial)
        device = await self.read_device(initial.namespace, target.device_name)
        node = await self.read_node(target.node_name)
        listed = (await self.client.list_all(UPGRADE.path(initial.namespace))).items
        upgrades = [
            decode_upgrade(obj) for obj in listed if get_str(obj, "spec", "deviceRef", "name") == target.device_name
        ]
        live = None if policy.record is None else policy.record.policy
        return TargetInputs(
            rollout=rollout,
            policy=policy,
            device=device,
            node=node,
            active_pods=list_active_pods(await list_node_pods(self.client, target.node_name)),
            upgrades=upgrades,
            secrets=await self.secrets(initial),
            fleet=None if live is None else self.fleet(live, initial.evidence_limits(live)),
            history_lost=device is not None and is_history_lost(upgrades, device),
            now=self.clock.wall(),
        )


def observe_policy(config_map: JsonObject | None) -> ObservedFleetPolicy:
    """Parse the fleet policy's ConfigMap. If it is None or invalid, the result has the reason instead of a policy."""
    if config_map is None:
        return ObservedFleetPolicy("", None, "it does not exist")
    uid = get_str(config_map, "metadata", "uid")
    try:
        return ObservedFleetPolicy(uid, parse_policy_record(config_map))
    except Refused as error:
        return ObservedFleetPolicy(uid, None, error.message)


async def list_node_pods(client: KubeClient, node: str) -> list[JsonObject]:
    """List the Pods on a Node, in all namespaces."""
    pages = client.list_pages("/api/v1/pods", field_selector=f"spec.nodeName={node}")
    return [pod async for page in pages for pod in page.items]
