"""Reads an upgrade's device and Node, decides whether the worker may claim new work (the gate), and publishes that.

The gate is also watched while a long step runs, so that a pause or stop is acknowledged promptly. A transfer continues
regardless, because the device has already started on it. Work that has not changed the device yet is cancelled.
"""

import asyncio
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any

from gitops_ctl.core.errors import Conflict, GitopsError
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.timeouts import ProgressDeadline
from gitops_ctl.devices.model.claim_gate import (
    BindingProblems,
    ClaimGate,
    build_held_gate,
    check_bindings,
    evaluate_gate,
)
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import get_install_timeout_s
from gitops_ctl.devices.upgrades.worker.model import UpgradeObservation


async def observe_upgrade(ctx: StepContext, upgrade: Upgrade) -> UpgradeObservation:
    """Read an upgrade's device and Node, decide whether the worker may claim new work, and return all of that.

    The decision is written to `status.workerControl`. This may run during a transfer: it writes no other field, and
    only on the version that it evaluated.

    Raises:
        Conflict: the upgrade was modified in between; read it again.
    """
    device = await ctx.store.get_device(upgrade)
    node = await ctx.store.get_node(upgrade)
    bindings = check_bindings(upgrade, device, node, ctx.access.runtime)
    gate = await _read_gate(ctx, upgrade, device, bindings)
    patch = status.set_worker_control(upgrade, gate, revision=ctx.access.runtime.loaded_revision, now=ctx.now)
    upgrade = await ctx.store.patch_status(upgrade, patch)
    return UpgradeObservation(upgrade, device, node, gate, is_ours=not bindings.identity)


async def reobserve_upgrade(ctx: StepContext, upgrade: Upgrade) -> UpgradeObservation:
    """Read an upgrade, its device and its Node again, and decide whether the worker may still claim new work.

    It is called directly before a claim, and writes nothing.

    Raises:
        Conflict: the upgrade changed since it was observed, or is no longer bound to this worker, device and Node.
    """
    latest = await ctx.store.get_upgrade(upgrade.namespace, upgrade.name)
    if latest is None or (latest.uid, latest.resource_version) != (upgrade.uid, upgrade.resource_version):
        raise Conflict("the upgrade changed since it was read", subject=upgrade.name)
    device = await ctx.store.get_device(latest)
    node = await ctx.store.get_node(latest)
    bindings = check_bindings(latest, device, node, ctx.access.runtime)
    if bindings.identity:
        raise Conflict(f"the upgrade's binding does not match: {bindings.identity}", subject=latest.name)
    return UpgradeObservation(latest, device, node, await _read_gate(ctx, latest, device, bindings), is_ours=True)


async def _read_gate(ctx: StepContext, upgrade: Upgrade, device: Device | None, bindings: BindingProblems) -> ClaimGate:
    gate = evaluate_gate(upgrade, bindings)
    # Once a reload has begun, the other supervisor and a rollback belong to it, and share its deadline.
    if not gate.may_claim or device is None or upgrade.has_activation_claim:
        return gate
    return build_held_gate(upgrade) if await ctx.store.fetch_hold(upgrade, device) else gate


class StepTimeout(Exception):
    """The work given to `run_while_allowed` took too long and was cancelled."""


class GateClosed(Exception):
    """Running work was cancelled because the upgrade may start nothing new, as in a pause, or is gone or replaced."""


async def watch_gate(ctx: StepContext, upgrade: Upgrade, *, until_closed: bool = False) -> None:
    """At every poll interval, decide whether the upgrade may claim new work, and publish that in its status.

    A GitopsError is ignored. It runs until cancelled. With `until_closed`, it returns once no claim is allowed, or the
    upgrade is gone or replaced.
    """
    while True:
        await ctx.deps.clock.sleep(ctx.deps.poll_s)
        with suppress(GitopsError):
            latest = await ctx.store.get_upgrade(upgrade.namespace, upgrade.name)
            if latest is None or latest.uid != upgrade.uid:
                if until_closed:
                    return
                continue
            observed = await observe_upgrade(ctx, latest)
            if until_closed and not (observed.is_ours and observed.gate.may_claim):
                return


async def run_while_allowed[T](
    ctx: StepContext, upgrade: Upgrade, coroutine: Coroutine[Any, Any, T], *, deadline: ProgressDeadline
) -> T:
    """Await work that does not change the device, and return its result. It is cancelled on either error below.

    Raises:
        StepTimeout: it did not finish by the deadline.
        GateClosed: the upgrade may start nothing new, as in a pause, or is gone or replaced.
    """
    task = asyncio.create_task(coroutine)
    gate = asyncio.create_task(watch_gate(ctx, upgrade, until_closed=True))
    timer = asyncio.create_task(deadline.wait())
    try:
        await asyncio.wait((task, gate, timer), return_when=asyncio.FIRST_COMPLETED)
        if task.done():
            return task.result()
        if timer.done():
            raise StepTimeout
        gate.result()
        raise GateClosed
    finally:
        await cancel_tasks(task, gate, timer)


def start_deadline(ctx: StepContext, upgrade: Upgrade, seconds: float) -> ProgressDeadline:
    """Return a deadline in `seconds`. A transfer that is given it has the install timeout after each chunk."""
    return ProgressDeadline(ctx.deps.clock, seconds=seconds, idle_s=get_install_timeout_s(upgrade))
