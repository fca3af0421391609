"""Observes an upgrade: reads its device and Node, evaluates the claim gate, and publishes the gate's state."""

from gitops_ctl.core.errors import Conflict
from gitops_ctl.devices.model.claim_gate import check_bindings, evaluate_gate
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.model import UpgradeObservation


async def observe_upgrade(ctx: StepContext, upgrade: Upgrade) -> UpgradeObservation:
    """Evaluate the gate for an upgrade that was just read, and publish the result.

    This may run during a transfer: it writes only `workerControl`, and only on the version that it evaluated.

    Raises:
        Conflict: the upgrade was modified in between; read it again.
    """
    device, node = await ctx.store.get_device(upgrade), await ctx.store.get_node(upgrade)
    bindings = check_bindings(upgrade, device, node, ctx.access.runtime)
    gate = evaluate_gate(upgrade, bindings)
    patch = status.set_worker_control(upgrade, gate, revision=ctx.access.runtime.loaded_revision, now=ctx.now)
    upgrade = await ctx.store.patch_status(upgrade, patch)
    return UpgradeObservation(upgrade, device, node, gate, is_ours=not bindings.identity)


async def reobserve_upgrade(ctx: StepContext, upgrade: Upgrade) -> UpgradeObservation:
    """Evaluate the gate again directly before a claim, without publishing it.

    Raises:
        Conflict: the upgrade changed since it was observed, or its binding does not match any more.
    """
    latest = await ctx.store.get_upgrade(upgrade.namespace, upgrade.name)
    if latest is None or (latest.uid, latest.resource_version) != (upgrade.uid, upgrade.resource_version):
        raise Conflict("the upgrade changed since it was read", subject=upgrade.name)
    device, node = await ctx.store.get_device(latest), await ctx.store.get_node(latest)
    bindings = check_bindings(latest, device, node, ctx.access.runtime)
    if bindings.identity:
        raise Conflict(f"the upgrade's binding does not match: {bindings.identity}", subject=latest.name)
    return UpgradeObservation(latest, device, node, evaluate_gate(latest, bindings), is_ours=True)
