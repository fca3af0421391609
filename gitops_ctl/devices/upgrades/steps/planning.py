"""Plans a rollout: reads its inputs, freezes the plan, and builds the status that publishes it.

Devices are selected from the informers. Each selected device and its Node is then read uncached, so that nothing stale
is frozen.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.node import DeviceNode, decode_node
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.model.strict_json import MalformedError
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.status import RolloutPhase, RolloutProgress, build_status, initial_progress
from gitops_ctl.devices.upgrades.ledger.bootstrap import BoundPolicy
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScan
from gitops_ctl.devices.upgrades.plan.freeze import FreezeInput, FreezeProblem, FrozenPlan, freeze, planning_digest
from gitops_ctl.devices.upgrades.plan.problem import HELD
from gitops_ctl.devices.upgrades.plan.selection import select_devices
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret
from gitops_ctl.devices.upgrades.plan.spec import parse_plan
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE, NODE, UPGRADE

PLANNING_FAILED: Final = "PlanningFailed"
_CONCURRENT_READS: Final = 16


@dataclass(frozen=True, slots=True)
class CachedFleet:
    """The fleet as the informers have it.

    Attributes:
        devices: at least all devices that the plan may select.
        nodes: their Nodes, by name.
        scan: the scan of the whole fleet.
    """

    devices: Sequence[Device]
    nodes: Mapping[str, DeviceNode]
    scan: FleetScan


@dataclass(frozen=True, slots=True)
class PlanningDependencies:
    """Dependencies of planning.

    Attributes:
        policy: returns the fleet policy, bound to its ledger.
        fleet: returns the cached fleet for a rollout, or None until the informers have synced.
        secrets: reads the metadata and `allowed*` keys of a rollout's source Secrets, uncached.
    """

    client: KubeClient
    clock: Clock
    policy: Callable[[], Awaitable[BoundPolicy]]
    fleet: Callable[[FleetPolicy, JsonObject], Awaitable[CachedFleet | None]]
    secrets: Callable[[JsonObject], Awaitable[Mapping[str, SourceSecret]]]


@dataclass(frozen=True, slots=True)
class PlanningResult:
    """The result of an attempt to freeze a rollout's plan.

    Attributes:
        status: the status fields to write, if any.
        digest: the input digest of a failed attempt, else "".
        problem: set on failure, unless the attempt was skipped because its inputs were unchanged.
        frozen: set on success.
    """

    status: JsonObject
    digest: str = ""
    problem: FreezeProblem | None = None
    frozen: FrozenPlan | None = None


async def plan_rollout(
    deps: PlanningDependencies, rollout: JsonObject, *, failed_digest: str = ""
) -> PlanningResult | None:
    """Freeze a rollout's plan from current inputs, and return it or its problem with the status to write.

    Return None until the informers have synced.

    Args:
        failed_digest: the input digest of the last failure. Planning is skipped while it is unchanged.

    Raises:
        TransientError, BlockedError: an input cannot be read.
        Refused: the policy or its ledger is unusable.
    """
    bound = await deps.policy()
    cached = await deps.fleet(bound.record.policy, rollout)
    if cached is None:
        return None

    inputs = await _read_inputs(deps, rollout, bound, cached)
    digest = planning_digest(inputs)
    if digest == failed_digest:
        return PlanningResult({}, digest)

    result = freeze(inputs)
    if isinstance(result, FreezeProblem):
        return PlanningResult(_build_failed_status(rollout, result, deps), digest, problem=result)
    return PlanningResult(_build_frozen_status(rollout, result, deps), frozen=result)


async def _read_inputs(
    deps: PlanningDependencies, rollout: JsonObject, bound: BoundPolicy, cached: CachedFleet
) -> FreezeInput:
    namespace = get_str(rollout, "metadata", "namespace")
    devices = {device.name: device for device in cached.devices if device.namespace == namespace}
    nodes = dict(cached.nodes)

    # Replace the selected devices and their Nodes by fresh copies, so that nothing stale is frozen.
    limit = asyncio.Semaphore(_CONCURRENT_READS)
    chosen = _select_for_reread(rollout, tuple(devices.values()), bound, namespace)
    for former, device, node in await asyncio.gather(*(_reread(deps.client, item, limit) for item in chosen)):
        del devices[former.name]
        if device is not None:
            devices[device.name] = device
        nodes.pop(former.node_name, None)
        if node is not None:
            nodes[node.name] = node

    page = await deps.client.list_all(UPGRADE.path(namespace))
    return FreezeInput(
        rollout=rollout,
        policy=bound.record,
        devices=tuple(devices.values()),
        nodes=nodes,
        secrets=await deps.secrets(rollout),
        upgrades=tuple(map(decode_upgrade, page.items)),
        fleet=cached.scan,
        now=deps.clock.wall(),
    )


def _select_for_reread(
    rollout: JsonObject, devices: Sequence[Device], bound: BoundPolicy, namespace: str
) -> tuple[Device, ...]:
    """Return the devices that the rollout's plan selects, or none if the plan is malformed or the selection invalid."""
    try:
        plan = parse_plan(get_object(rollout, "spec", "plan"))
    except MalformedError:
        return ()
    cap = bound.record.get_max_targets(in_waves=plan.is_in_waves)
    selection = select_devices(devices, plan=plan, namespace=namespace, policy_cap=cap)
    return () if selection.problems else selection.devices


async def _reread(
    client: KubeClient, device: Device, limit: asyncio.Semaphore
) -> tuple[Device, Device | None, DeviceNode | None]:
    """Read a cached device and its Node from the API server. Return (`device`, live device, live Node).

    A live object is None if it does not exist.
    """
    async with limit:
        obj = await client.find(DEVICE.path(device.namespace, device.name))
        node = await client.find(NODE.path(name=device.node_name))
    live_device = None if obj is None else decode_device(obj)
    live_node = None if node is None else decode_node(node)
    return device, live_device, live_node


def _build_frozen_status(rollout: JsonObject, result: FrozenPlan, deps: PlanningDependencies) -> JsonObject:
    """Build the AwaitingApproval status of a rollout whose plan was just frozen, with the plan and policy epoch 1."""
    now = deps.clock.wall()
    targets = [initial_progress(target) for target in result.targets]
    progress = RolloutProgress(
        RolloutPhase.AWAITING_APPROVAL, targets, f"waiting for approval of {result.hash}", approved=False
    )
    effective: dict[str, JsonValue] = {
        "epoch": 1,
        "policy": result.snapshot.to_json(),
        "updatedAt": to_rfc3339(now),
    }
    return {
        **build_status(rollout, progress, now=now),
        "frozenPlan": result.to_json(created_at=now),
        "intentHash": result.intent_hash,
        "effectivePolicy": effective,
    }


def _build_failed_status(rollout: JsonObject, result: FreezeProblem, deps: PlanningDependencies) -> JsonObject:
    """Return the status for a failed plan. It is empty while planning only waits for a device."""
    if result.is_deferred:
        return {}
    held = next((problem.reason.value for problem in result.problems if problem.reason in HELD), "")
    progress = RolloutProgress(RolloutPhase.FAILED, (), result.message, held or PLANNING_FAILED)
    return build_status(rollout, progress, now=deps.clock.wall())
