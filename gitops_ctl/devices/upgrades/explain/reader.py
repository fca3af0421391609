"""Reads the inputs of `explain rollout` with the user's permissions."""

import asyncio
from collections.abc import Awaitable, Mapping
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, Forbidden, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.ledger.codec import Ledger, decode_ledger
from gitops_ctl.devices.model.names import LEDGER_KEY, OPERATIONS_GROUP, ROLLOUT_KIND
from gitops_ctl.devices.model.node import DeviceNode, decode_node
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.preconditions import list_active_pods
from gitops_ctl.devices.upgrades.explain.inputs import ExplainInputs, SyncHold
from gitops_ctl.devices.upgrades.explain.preview_inputs import ClusterReader
from gitops_ctl.devices.upgrades.plan.epochs import ObservedFleetPolicy
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScan, FleetScanner
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.dependencies import list_node_pods, observe_policy
from gitops_ctl.git.forge.proposal_request import get_rejection
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, GIT_SOURCE, PROPOSAL, ROLLOUT, SYNC, UPGRADE

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_CONCURRENT_READS: Final = 8
"""Concurrent Pod list requests."""


class RolloutReader:
    """Reads one rollout and everything that it depends on.

    Attributes:
        unseen: descriptions of what could not be read; complete after `read`.
    """

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._unseen: dict[str, None] = {}
        self._semaphore = asyncio.Semaphore(_CONCURRENT_READS)

    @property
    def unseen(self) -> tuple[str, ...]:
        return tuple(self._unseen)

    async def read(self, namespace: str, name: str) -> ExplainInputs:
        """Read a rollout and all that is needed to explain it. With an empty `namespace`, all are searched.

        Optional inputs that the user may not read are left out, and listed in `unseen`.

        Raises:
            NotFound: the rollout is neither in the cluster nor held by a Sync.
            Refused: several namespaces have a rollout with this name.
        """
        obj = await self._read_rollout(namespace, name)
        hold, accepted = await self._read_git_state(obj, namespace, name)
        if not obj:
            return self._handle_missing(namespace, name, hold, accepted)
        rollout_namespace = get_str(obj, "metadata", "namespace")
        rollout = parse_frozen_rollout(obj)
        devices = tuple(map(decode_device, await self._read_devices(rollout_namespace)))
        nodes = await self._if_allowed("the Nodes", self._read_nodes())
        policy = await self._read_policy(rollout, rollout_namespace)
        upgrades = await self._list(UPGRADE.path(rollout_namespace))
        return ExplainInputs(
            rollout=obj,
            now=self._client.clock.wall(),
            policy=policy,
            devices={device.uid: device for device in devices if device.namespace == rollout_namespace},
            nodes=nodes,
            upgrades=tuple(map(decode_upgrade, upgrades)),
            fleet=self._scan_fleet(devices, nodes, policy, rollout),
            secrets=await self._read_secrets(obj, rollout_namespace),
            pods=await self._read_pods(rollout, {get_str(upgrade, "metadata", "name") for upgrade in upgrades}),
            ledger=None if rollout is None else await self._if_allowed("the ledger", self._read_ledger(rollout)),
            hold=hold,
            accepted=accepted,
            requests=await self._if_allowed("the proposals", self._read_pull_requests()) or {},
        )

    def _handle_missing(self, namespace: str, name: str, hold: SyncHold | None, accepted: str) -> ExplainInputs:
        if hold is None:
            where = f"in namespace {namespace}" if namespace else "in any namespace"
            hint = "see `gitops-ctl status`, or set --namespace"
            raise NotFound(f"there is no rollout {name} {where}, and no Sync holds one", subject=name, hint=hint)
        obj: JsonObject = {"metadata": {"name": name, "namespace": namespace}}
        return ExplainInputs(obj, self._client.clock.wall(), hold=hold, accepted=accepted)

    async def _read_rollout(self, namespace: str, name: str) -> JsonObject:
        if namespace:
            return await self._client.find(ROLLOUT.path(namespace, name)) or EMPTY
        every = await self._list(ROLLOUT.path())
        result = [obj for obj in every if get_str(obj, "metadata", "name") == name]
        if len(result) > 1:
            where = format_list([get_str(obj, "metadata", "namespace") for obj in result])
            message = f"there are several rollouts named {name}, in {where}"
            hint = "select one with --namespace"
            raise Refused(message, code=ErrorCode.USAGE, subject=name, hint=hint)
        return result[0] if result else EMPTY

    # ---- Git ----

    async def _read_git_state(self, obj: JsonObject, namespace: str, name: str) -> tuple[SyncHold | None, str]:
        """Return the hold by which a Sync keeps the rollout from being applied, or None, and the accepted Git revision.

        The revision is that of the holding or owning Sync's GitSource, or "" if it is unknown.
        """
        desired = ObjectId(OPERATIONS_GROUP, ROLLOUT_KIND, get_str(obj, "metadata", "namespace") or namespace, name)
        for sync in await self._if_allowed("the Syncs", self._list(SYNC.path())) or ():
            for held in get_objects(sync, "status", "held"):
                if _refers_to(get_str(held, "object"), desired):
                    source = get_str(sync, "metadata", "namespace"), get_str(sync, "spec", "sourceRef", "name")
                    return _parse_hold(sync, held), await self._read_accepted_revision(*source)
        owner = get_str(obj, "metadata", "annotations", ANNOTATION_OWNER_ID).partition(":")[0].split("/")
        if len(owner) != len(("cluster", "namespace", "source", "sync")):
            return None, ""
        return None, await self._read_accepted_revision(owner[1], owner[2])

    async def _read_accepted_revision(self, namespace: str, name: str) -> str:
        source = await self._if_allowed("the source", self._client.find(GIT_SOURCE.path(namespace, name)))
        return get_str(source or EMPTY, "status", "accepted", "revision")

    async def _read_pull_requests(self) -> Mapping[str, str]:
        """Return the URL of each open Proposal's pull request, keyed by the Proposal's `spec.reason`."""
        result = await self._list(PROPOSAL.path())
        pending = (obj for obj in result if get_str(obj, "status", "phase") == "Open" and not get_rejection(obj))
        return {get_str(obj, "spec", "reason"): get_str(obj, "status", "url") for obj in pending}

    # ---- fleet ----

    async def _read_devices(self, namespace: str) -> tuple[JsonObject, ...]:
        everywhere = await self._if_allowed("the devices of other namespaces", self._list(DEVICE.path()))
        if everywhere is not None:
            return everywhere
        return await self._list(DEVICE.path(namespace))

    async def _read_nodes(self) -> Mapping[str, DeviceNode]:
        return {item.name: item for item in map(decode_node, await self._list("/api/v1/nodes"))}

    def _scan_fleet(
        self,
        devices: tuple[Device, ...],
        nodes: Mapping[str, DeviceNode] | None,
        policy: ObservedFleetPolicy | None,
        rollout: FrozenRollout | None,
    ) -> FleetScan | None:
        if nodes is None or policy is None or policy.record is None:
            return None
        max_ages = rollout.evidence_limits(policy.record.policy) if rollout is not None else None
        now = self._client.clock.wall()
        return FleetScanner().scan_objects(devices, nodes, policy=policy.record.policy, now=now, max_ages=max_ages)

    async def _read_policy(self, rollout: FrozenRollout | None, namespace: str) -> ObservedFleetPolicy | None:
        """Read the frozen plan's fleet policy, or the one that planning would use. None if reading it is forbidden."""
        if rollout is None:
            try:
                result = await self._if_allowed(
                    "the fleet policy", ClusterReader(self._client, namespace).find_policy("")
                )
            except (Refused, NotFound) as error:
                return ObservedFleetPolicy("", None, error.message)
            return None if result is None else observe_policy(result)
        path = CONFIG_MAP.path(rollout.frozen.namespace, rollout.frozen.name)
        what = "the fleet policy"
        result = await self._if_allowed(what, self._client.find(path))
        return None if result is None and what in self._unseen else observe_policy(result)

    async def _read_secrets(self, obj: JsonObject, namespace: str) -> Mapping[str, SourceSecret] | None:
        result = await ClusterReader(self._client, namespace).source_secrets(obj)
        if result is None:
            self._unseen["the Secrets of the image sources"] = None
        return result

    async def _read_ledger(self, rollout: FrozenRollout) -> Ledger | None:
        frozen = rollout.frozen
        obj = await self._client.find(CONFIG_MAP.path(frozen.ledger_namespace, frozen.ledger_name))
        if obj is None:
            return None
        return decode_ledger(get_str(get_object(obj, "data"), LEDGER_KEY), frozen.ledger_uid)

    async def _read_pods(self, rollout: FrozenRollout | None, upgrades: set[str]) -> Mapping[str, tuple[str, ...]]:
        """List the active Pods on the Nodes of targets that have no upgrade yet."""
        if rollout is None:
            return {}
        waiting = [target for target in rollout.targets if target.child_name not in upgrades]
        result = await self._if_allowed("the Pods", self._list_target_pods(waiting))
        return result or {}

    async def _list_target_pods(self, targets: list[FrozenTarget]) -> Mapping[str, tuple[str, ...]]:
        return dict(await asyncio.gather(*(self._list_node_pods(target.node_name) for target in targets)))

    async def _list_node_pods(self, name: str) -> tuple[str, tuple[str, ...]]:
        async with self._semaphore:
            return name, list_active_pods(await list_node_pods(self._client, name))

    # ---- permissions ----

    async def _list(self, path: str) -> tuple[JsonObject, ...]:
        return tuple((await self._client.list_all(path)).items)

    async def _if_allowed[T](self, what: str, request: Awaitable[T]) -> T | None:
        """Await a read. Return None if it is forbidden, or if the kind or object does not exist.

        A forbidden read is noted in `unseen`, under the description `what`.
        """
        try:
            return await request
        except Forbidden:
            self._unseen[what] = None
            return None
        except BlockedError as error:
            if error.code not in (ErrorCode.KIND_NOT_SERVED, ErrorCode.NOT_FOUND):
                raise
            return None


def _refers_to(text: str, desired: ObjectId) -> bool:
    try:
        result = ObjectId.parse(text)
    except ValueError:
        return False
    same = (result.group, result.kind, result.name) == (desired.group, desired.kind, desired.name)
    return same and desired.namespace in ("", result.namespace)


def _parse_hold(sync: JsonObject, held: JsonObject) -> SyncHold:
    location = f"{get_str(held, 'file')}:{get_int(held, 'line')}" if get_str(held, "file") else ""
    name = f"Sync {NamespacedName.from_object(sync)}"
    return SyncHold(name, get_str(held, "reason"), get_str(held, "message"), location)
