"""Watches the gate and the time while a long step runs, so that a pause or stop is acknowledged promptly.

A transfer continues regardless of the gate, because the device has already started on it. Work that has not changed
the device yet is cancelled.
"""

import asyncio
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any, TypeVar

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.gate import observe_upgrade

T = TypeVar("T")


class StepTimeout(Exception):
    """The work took too long and was cancelled."""


class GateClosed(Exception):
    """The gate allows no more claims, or the upgrade was replaced. The next iteration plans again."""


async def watch_gate(ctx: StepContext, upgrade: Upgrade, *, until_closed: bool = False) -> None:
    """Evaluate and publish the gate at every poll; with `until_closed`, return once it allows no claim."""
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


async def run_while_allowed(
    ctx: StepContext, upgrade: Upgrade, coroutine: Coroutine[Any, Any, T], *, seconds: float
) -> T:
    """Run work that does not change the device, and return its result. Any error cancels the work.

    Raises:
        StepTimeout: it did not finish within `seconds`.
        GateClosed: the gate allows no more claims.
    """
    deadline_s = ctx.deps.clock.boot_s() + seconds
    task = asyncio.create_task(coroutine)
    gate = asyncio.create_task(watch_gate(ctx, upgrade, until_closed=True))
    timer = asyncio.create_task(_sleep_until(ctx.deps.clock, deadline_s))
    try:
        await asyncio.wait((task, gate, timer), return_when=asyncio.FIRST_COMPLETED)
        if task.done():
            return task.result()
        if timer.done():
            raise StepTimeout
        gate.result()
        raise GateClosed
    finally:
        for pending in (task, gate, timer):
            pending.cancel()
        await asyncio.gather(task, gate, timer, return_exceptions=True)


async def _sleep_until(clock: Clock, deadline_s: float) -> None:
    while (left_s := deadline_s - clock.boot_s()) > 0:
        await clock.sleep(left_s)
