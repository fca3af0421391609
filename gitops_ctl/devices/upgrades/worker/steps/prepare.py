"""Steps that end a PrepareOnly upgrade with a receipt for its installed image, or invalidate that receipt.

Both only read the device and delete nothing.
"""

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.gnoi.client import VerifyResult
from gitops_ctl.devices.access.operational.model import InstallState, get_inventory_state
from gitops_ctl.devices.model.encoding import drop_empty, sha256_json
from gitops_ctl.devices.model.receipt import (
    CONTENT_BINDING,
    PREPARE_PROTOCOL,
    PREPARING_STAGES,
    READ_BACK_BINDING,
    invalidation_hash,
    receipt_hash,
    source_identity_hash,
    trust_identity_hash,
)
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import get_install_deadline, has_passed
from gitops_ctl.devices.upgrades.worker.model import Requeue, StepResult, UpgradeAction, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.steps.observe import DeviceObservation, observe_device


async def finish_preparation(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """End a PrepareOnly upgrade as Prepared, with a receipt, once its image is proven installed but not running.

    Until then it waits, and at the install deadline it fails.
    """
    upgrade = observed.upgrade
    device = await observe_device(ctx.deps, ctx.access)
    if problem := _explain_unproven(device, upgrade.target_version):
        if not has_passed(get_install_deadline(upgrade), ctx.now):
            return _wait(ctx, upgrade, "InstallConverging", problem)
        failed = status.mark_ended(upgrade, "Failed", now=ctx.now, reason="InstallNotConverged", message=problem)
        return StepResult(failed)
    message = f"{get_str(upgrade.status, 'validatedVersion')} is installed, and the device runs {device.running}"
    ended = status.mark_ended(upgrade, "Prepared", now=ctx.now, message=message, settled=True)
    return StepResult({**ended, "preparedReceipt": _build_receipt(ctx, upgrade, device), "inventoryState": "Installed"})


def _wait(ctx: StepContext, upgrade: Upgrade, reason: str, message: str) -> StepResult:
    return StepResult(status.report_waiting(upgrade, reason, message, now=ctx.now), Requeue.AFTER_POLL)


def _explain_unproven(device: DeviceObservation, target: str) -> str:
    if device.quiescence_problem:
        return device.quiescence_problem
    if matches_target(device.full_running, target):
        return f"the device already runs {target}"
    if device.install.value.is_partial(target):
        return f"not every supervisor lists {target}"
    state = get_inventory_state(device.install, target)
    return "" if state == "Installed" else f"the device lists {target} as {state}"


def _build_receipt(ctx: StepContext, upgrade: Upgrade, device: DeviceObservation) -> JsonObject:
    """Build the receipt that records which image was installed on which device, under which plan and policy.

    Its `receiptHash` covers the other fields.
    """
    admission = upgrade.admission
    assert admission is not None
    assert device.verified is not None
    stored = upgrade.status
    secret_versions = ctx.access.secret_versions
    claims = [
        claim for claim in get_objects(stored, "managedMutationClaims") if get_str(claim, "stage") in PREPARING_STAGES
    ]
    receipt: dict[str, JsonValue] = {
        "protocolVersion": PREPARE_PROTOCOL,
        "upgradeUID": upgrade.uid,
        "deviceUID": upgrade.binding.device_uid,
        "nodeUID": admission.node_uid,
        "physicalIdentity": admission.physical_identity,
        "deviceGeneration": upgrade.binding.device_generation,
        "campaignUID": upgrade.binding.campaign_uid,
        "planHash": upgrade.binding.plan_hash,
        "managedProtocolVersion": admission.protocol_version,
        "policyUID": admission.policy_uid,
        "policyResourceVersion": admission.policy_version,
        "policyEpoch": admission.policy_epoch,
        "workerRevision": ctx.access.runtime.loaded_revision,
        "sourceDigest": get_str(stored, "sourceDigest"),
        "sourceSize": get_int(stored, "sourceSize"),
        "sourceIdentityHash": source_identity_hash(get_object(upgrade.spec, "imageSource")),
        "sourceSecretUID": upgrade.binding.source_secret_uid,
        "trustIdentityHash": trust_identity_hash(**secret_versions._asdict()),
        "contentBinding": CONTENT_BINDING if claims else READ_BACK_BINDING,
        "targetVersion": upgrade.target_version,
        "validatedVersion": get_str(stored, "validatedVersion"),
        "runningVersion": device.running,
        **_describe_supervisors(stored, device.verified),
        "installStartedAt": get_str(stored, "installStartTime"),
        "managedMutationClaims": list(claims),
        "preparedAt": to_rfc3339(ctx.now),
    }
    always = ("primarySupervisorInstalled",)
    return {**drop_empty(receipt, keep=always), "receiptHash": receipt_hash(receipt)}


def _describe_supervisors(stored: JsonObject, verified: VerifyResult) -> dict[str, JsonValue]:
    """Return which supervisors have the image. The standby is listed only if it is installed separately."""
    result: dict[str, JsonValue] = {"primarySupervisorInstalled": get_bool(stored, "primarySupervisorInstalled")}
    if not get_bool(stored, "individualSupervisorInstall"):
        return result
    return result | {
        "individualSupervisorInstall": True,
        "standbySupervisorInstalled": get_bool(stored, "standbySupervisorInstalled"),
        "standbySupervisorID": verified.standby.id,
        "standbyRunningVersion": verified.standby.version,
    }


async def invalidate_preparation(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Move a Prepared upgrade to PreparedInvalidated at the manager's request, with evidence from the device.

    It waits while the request does not match the receipt, or the device is not idle in the state that the receipt
    expects. Nothing is deleted on the device.
    """
    upgrade = observed.upgrade
    receipt = upgrade.receipt or {}
    request = get_object(upgrade.status, "managerInvalidation")
    if problem := _find_request_problem(upgrade, receipt, request):
        return _wait(ctx, upgrade, "InvalidationRefused", problem)
    device = await observe_device(ctx.deps, ctx.access)
    state = get_inventory_state(device.install, get_str(receipt, "validatedVersion"))
    if problem := device.quiescence_problem or _compare_with_receipt(device, receipt, state):
        return _wait(ctx, upgrade, "InvalidationPending", problem)
    evidence: JsonObject = {
        "requestHash": invalidation_hash(request),
        "nativeEvidenceHash": sha256_json(_build_native_inventory(device.running, device.install.value)),
        "observedAt": to_rfc3339(ctx.now),
        "workerRevision": ctx.access.runtime.loaded_revision,
        "workerPodUID": ctx.access.runtime.pod_uid,
        "runningVersion": device.running,
        "targetState": state if state == "Absent" else "Installed",
    }
    message = f"the preparation is invalidated, and the device runs {device.running}"
    ready = status.set_conditions(upgrade, Condition("Ready", "True", "PreparedInvalidated", message), now=ctx.now)
    return StepResult({"phase": "PreparedInvalidated", "preparedInvalidation": evidence, **ready})


def _build_native_inventory(running: str, install: InstallState) -> JsonObject:
    """Return the input of `nativeEvidenceHash`: the device's software, sorted by version."""
    versions: list[JsonValue] = [
        {"version": version.name, "state": version.state.value} for version in install.versions
    ]
    return {"running": running, "committed": install.committed, "versions": versions}


def _find_request_problem(upgrade: Upgrade, receipt: JsonObject, request: JsonObject) -> str:
    """Return why an invalidation request does not match the upgrade's intact receipt, or "" if it does."""
    for field_name in ("receiptHash", "planHash", "campaignUID"):
        if get_str(request, field_name) != get_str(receipt, field_name):
            return f"{field_name} of the request does not match the receipt"
    if receipt_hash(receipt) != get_str(receipt, "receiptHash"):
        return "the receipt was modified"
    return "" if get_str(receipt, "upgradeUID") == upgrade.uid else "the receipt is for another upgrade"


def _compare_with_receipt(device: DeviceObservation, receipt: JsonObject, state: str) -> str:
    if device.running != get_str(receipt, "runningVersion"):
        return f"the device runs {device.running}, but the receipt has {get_str(receipt, 'runningVersion')}"
    return "" if state in ("Absent", "Installed") else f"the device lists the prepared version as {state}"
