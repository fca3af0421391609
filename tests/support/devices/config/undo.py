"""Plays the manager for a write with the check mode `undo-fleet`, and for its undo."""

from tests.support.devices.config.worker import COMMIT


async def write(rig, inline, commit=COMMIT, **spec):
    await rig.declare(inline, grant=False, checks={"mode": "undo-fleet", "settleSeconds": 1}, **spec)
    digest = (await rig.wait_for(lambda status: "plan" in status))["plan"]["digest"]
    consents = [{"type": kind, "digest": digest} for kind in ("ManagementChange", "MassRemoval")]
    await rig.grant(commit=commit, allowUnconfirmedWrites=True, consents=consents)
    return await rig.wait_for_reason("InSync")


async def ask_for_undo(rig):
    await rig.grant(state="Halted", reason="Undo", allowUnconfirmedWrites=True)


async def wait_for_undo(rig):
    return await rig.wait_for(lambda status: "undo" in status and "attempt" not in status, within_s=600)


async def undo(rig):
    await ask_for_undo(rig)
    return await wait_for_undo(rig)
