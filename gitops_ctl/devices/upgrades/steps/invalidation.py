"""Invalidates the receipts of a cancelled PrepareOnly rollout.

The manager writes a request to each upgrade, and the worker responds with what it observes. Nothing is deleted on a
device. A request is made once, for exactly one receipt. A mismatch is reported and never retried with other values.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade, decode_upgrade, find_unused
from gitops_ctl.devices.upgrades.evaluate.activation import build_receipt_reference
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.kube.resources import UPGRADE
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import patch_status

BLOCK: Final = "preparationInvalidation"
_FIELDS: Final = ("planHash", "receipts", "reason")


def check_receipt(
    rollout: FrozenRollout, reference: JsonObject, upgrade: Upgrade | None, upgrades: Mapping[str, Upgrade]
) -> str:
    """Return why the receipt of an image prepared on a device cannot be invalidated, or "".

    Args:
        reference: the entry of `spec.preparationInvalidation.receipts` with the device, upgrade and receipt hash.
        upgrade: the upgrade that prepared the device.
        upgrades: all upgrades of the rollout, by name.
    """
    device = get_str(reference, "deviceUID")
    target = rollout.by_device.get(device)
    if target is None:
        return f"device {device} is not part of this plan"
    if upgrade is None or upgrade.receipt is None:
        return f"nothing is prepared on {target.device_name}"
    names = (get_str(reference, "upgradeUID"), get_str(reference, "receiptHash"))
    if names != (upgrade.uid, get_str(upgrade.receipt, "receiptHash")):
        return f"the receipt of {target.device_name} does not match"
    used = [item for item in upgrades.values() if item.binding.prepared_upgrade_uid == upgrade.uid and item.claims]
    if used:
        return f"the activation of {target.device_name} was claimed by upgrade {used[0].name}"
    control = upgrade.manager_control
    if not upgrade.is_released or control is None or not control.cancel or control.pause:
        return f"upgrade {upgrade.name} is not cancelled and settled yet"
    return ""


def build_request(rollout: FrozenRollout, upgrade: Upgrade, *, now: str) -> dict[str, JsonValue]:
    """Build `status.managerInvalidation`, which asks an upgrade's worker to invalidate the prepared image's receipt.

    Requester, time and reason come from the rollout's `spec.preparationInvalidation`, or else from its cancellation.
    """
    spec = get_object(rollout.obj, "spec")
    block = get_object(spec, BLOCK) or {
        "requestedBy": get_str(spec, "control", "requestedBy") or get_str(spec, "plan", "requestedBy"),
        "reason": "the rollout was cancelled before its scheduled reload",
    }
    return {
        "receiptHash": get_str(upgrade.receipt or {}, "receiptHash"),
        "planHash": rollout.plan_hash,
        "campaignUID": rollout.uid,
        "controlRevision": upgrade.manager_control.revision if upgrade.manager_control is not None else 0,
        "requestedBy": get_str(block, "requestedBy"),
        "requestedAt": get_str(block, "requestedAt") or now,
        "reason": get_str(block, "reason"),
    }


async def invalidate(
    deps: StepDependencies, rollout: FrozenRollout, authorization: GitBlock, upgrades: Mapping[str, Upgrade]
) -> str:
    """Ask the workers to invalidate the receipts in `spec.preparationInvalidation`, and return a status message.

    The request must be for this plan, and in Git by someone with the verb `recover`. The message is "" if there is no
    request, the plan is not PrepareOnly, or the state of Git is unknown.

    A plan with an `activationWindow` needs no request: nothing else can use its receipts once it is cancelled.

    Args:
        authorization: `/spec/preparationInvalidation` in Git.
        upgrades: the rollout's upgrades by name, as read in this reconcile.
    """
    block = get_object(rollout.obj, "spec", BLOCK)
    if rollout.plan.activation_window:
        unused = [build_receipt_reference(upgrade) for upgrade in find_unused(upgrades.values())]
        return await _request_all(deps, rollout, unused, upgrades) if unused else ""
    if not block or rollout.plan.strategy != PREPARE_ONLY or not authorization.known:
        return ""
    if authorization.get_author(block, verb="recover", fields=_FIELDS) is None:
        return f"the invalidation has no effect: {authorization.message or 'it is not in the accepted revision'}"
    if get_str(block, "planHash") != rollout.plan_hash:
        return f"the invalidation is for the plan {get_str(block, 'planHash')}, but this one is {rollout.plan_hash}"
    return await _request_all(deps, rollout, get_objects(block, "receipts"), upgrades)


async def _request_all(
    deps: StepDependencies, rollout: FrozenRollout, references: Iterable[JsonObject], upgrades: Mapping[str, Upgrade]
) -> str:
    rejected = []
    pending = 0
    for reference in references:
        target = rollout.by_device.get(get_str(reference, "deviceUID"))
        upgrade = upgrades.get(target.child_name) if target is not None else None
        message = check_receipt(rollout, reference, upgrade, upgrades)
        if message:
            rejected.append(message)
        elif upgrade is not None and upgrade.phase != "PreparedInvalidated":
            pending += 1
            await _request(deps, rollout, upgrade, reference)
    return _summarize(rejected, pending)


async def _request(deps: StepDependencies, rollout: FrozenRollout, upgrade: Upgrade, reference: JsonObject) -> None:
    path = UPGRADE.path(upgrade.namespace, upgrade.name)

    async def attempt() -> None:
        obj = await deps.client.get(path)
        current = decode_upgrade(obj)
        if get_object(current.status, "managerInvalidation") or check_receipt(rollout, reference, current, {}):
            return
        request = build_request(rollout, current, now=to_rfc3339(deps.clock.wall()))
        await patch_status(deps.client, path, obj, {"managerInvalidation": request}, manager=FIELD_MANAGER)

    await retry_on_conflict(deps.client, attempt)


def _summarize(rejected: list[str], pending: int) -> str:
    if rejected:
        return f"not invalidated: {format_list(rejected)}"
    if pending:
        return f"{pending} receipts are being invalidated; their workers are checking the devices"
    return "all receipts were invalidated"
