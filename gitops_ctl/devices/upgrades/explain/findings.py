"""Decide what a rollout waits for, with the rules of `explain rollout`. No I/O."""

import json
from collections.abc import Iterator
from typing import Final

from gitops_ctl.api.fields import DueConsent, build_due_consent
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.next_step import FILE, NextStep, build_checkout_step, build_cluster_step
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.names import ROLLOUT_UID_KEY
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.approval_block import build_approval
from gitops_ctl.devices.upgrades.explain.inputs import ExplainInputs, UnmetCondition
from gitops_ctl.devices.upgrades.explain.progress import CHECKS_FAILED
from gitops_ctl.devices.upgrades.explain.rollout import explain_rollout
from gitops_ctl.devices.upgrades.explain.standing import (
    DECLINED,
    RolloutStanding,
    decide_standing,
    summarize_upgrade,
)
from gitops_ctl.devices.upgrades.plan.frozen import is_from_command, parse_frozen_rollout
from gitops_ctl.git.forge.proposal_request import build_reopen_step
from gitops_ctl.jobs.description import SIGN, build_finding
from gitops_ctl.jobs.state import Finding, LiveObjects, get_key
from gitops_ctl.kube import resources

_FLAGS: Final = {"ApprovalRequired": "--approve", "Paused": "--continue", "CanariesPassed": "--continue"}
_CLEAR_UNATTENDED: Final = ("AdmissionBlocked", RolloutBlockReason.PREFLIGHT, RolloutBlockReason.WINDOW_NOT_OPEN)
"""Reasons of a blocked device that waits for a budget, for its checks or for a time."""


def list_rollout_findings(obj: JsonObject, row: JsonObject, live: LiveObjects) -> Iterator[Finding]:
    """Yield at most one finding for the rollout with the summary `row`, with the next steps if a person is needed.

    Nothing is yielded if the rollout has ended, and has no unmet condition.
    """
    namespace, name = get_key(row)
    inputs = _build_inputs(obj, row, live)
    first = explain_rollout(inputs).first
    since = get_str(row, "since")
    if first is None:
        if get_str(row, "ready") != "True":
            yield build_finding(row)
        return
    awaits_repair = get_str(row, "phase") == "AwaitingApproval" and get_str(row, "reason") == CHECKS_FAILED
    if not awaits_repair and (steps := tuple(_list_decision_steps(first, inputs, row))):
        if url := get_str(row, "declinedPullRequest"):
            yield Finding(first.reason, f"{DECLINED}; {first.message}", (build_reopen_step(url), *steps), since=since)
        else:
            yield Finding(first.reason, first.message, steps, since=since)
        return
    reason = get_str(row, "reason")
    message = get_str(row, "message")
    is_blocked = any(
        get_str(device, "phase") == "Blocked" and get_str(device, "reason") not in _CLEAR_UNATTENDED
        for device in get_objects(row, "devices")
    )
    if is_from_command(obj):
        yield _build_upgrade_finding(row)
    elif get_str(row, "ready") == "False" or is_blocked or get_str(row, "phase") in ("Paused", "AwaitingApproval"):
        has_failed = get_str(row, "phase") == "Failed"
        ending = "Inspect the device, then replace the rollout in Git with a new one. " if has_failed else ""
        text = f"{ending}To see what each device needs:"
        step = build_cluster_step(text, "explain", "rollout", name, namespace=namespace)
        yield Finding(reason, message, (step,), is_failure=True, since=since)
    else:
        yield Finding(reason, message, since=since)


def list_due_approvals(obj: JsonObject, row: JsonObject, live: LiveObjects) -> Iterator[DueConsent]:
    """Yield the approval that a rollout waits for. It is a field of the spec, so its value is JSON."""
    rollout = parse_frozen_rollout(obj)
    if rollout is None or get_str(row, "reason") == CHECKS_FAILED:
        return
    approval = build_approval(rollout, _build_inputs(obj, row, live).list_preflights(rollout))

    # The Sync adds who approved, which nobody writes by hand.
    given = {name: value for name, value in get_object(obj, "spec", "approval").items() if name in approval}
    text = json.dumps(given, sort_keys=True) if given else ""
    yield build_due_consent("", json.dumps(approval, sort_keys=True), given=text, field="spec.approval")


def _build_upgrade_finding(row: JsonObject) -> Finding:
    """Describe a rollout in the words of `gitops-ctl upgrade`. A pause has a finding of its own."""
    standing = decide_standing(row)
    needs_person = standing in (RolloutStanding.BLOCKED, RolloutStanding.HALTED) or row["ready"] == "False"
    message = summarize_upgrade(row)
    if needs_person or standing is RolloutStanding.SCHEDULED:
        message += f"; {get_str(row, 'cause')}"

    step = build_checkout_step("To see each switch and the next step:", "upgrade", "--name", get_str(row, "name"))
    steps = (step,) if needs_person else ()
    reason = CHECKS_FAILED if get_str(row, "reason") == CHECKS_FAILED else standing.value
    return Finding(reason, message, steps, is_failure=needs_person, since=get_str(row, "since"))


def _build_inputs(obj: JsonObject, row: JsonObject, live: LiveObjects) -> ExplainInputs:
    """Collect what explains a rollout.

    Only `live` is read. That is enough for its approval and its controls, but not for the admission of devices.
    """
    namespace = get_key(row)[0]
    devices = live.get_objects(resources.DEVICE)
    keys = ((namespace, get_str(target, "device")) for target in get_objects(row, "devices"))
    targets = [decode_device(devices[key]) for key in keys if key in devices]
    uid = get_str(obj, "metadata", "uid")
    return ExplainInputs(
        obj,
        live.now,
        devices={device.uid: device for device in targets},
        upgrades=tuple(
            decode_upgrade(upgrade)
            for upgrade in live.get_objects(resources.UPGRADE).values()
            if get_str(upgrade, "metadata", "labels", ROLLOUT_UID_KEY) == uid
        ),
    )


def _approves_only_hash(inputs: ExplainInputs) -> bool:
    rollout = parse_frozen_rollout(inputs.rollout)
    return rollout is None or build_approval(rollout, inputs.list_preflights(rollout)).keys() == {"planHash"}


def _list_decision_steps(first: UnmetCondition, inputs: ExplainInputs, row: JsonObject) -> Iterator[NextStep]:
    obj = inputs.rollout
    namespace, name = get_key(row)
    if is_from_command(obj):
        if flag := _FLAGS.get(first.reason):
            yield build_checkout_step("To see what comes next, and decide:", "upgrade", flag, "--name", name)
    elif first.reason == "ApprovalRequired" and not _approves_only_hash(inputs):
        yield build_cluster_step("To see the approval to write:", "explain", "rollout", name, namespace=namespace)
    elif first.reason == "ApprovalRequired":
        words = ("rollout", "approve", FILE, f"planHash={get_str(row, 'planHash')}", "--name", name)
        yield build_checkout_step(f"To approve by hand, as someone other than the author, run this, {SIGN}:", *words)
    elif first.reason in ("Paused", "CanariesPassed"):
        yield build_cluster_step(f"To continue, run this, {SIGN}:", "rollout", "resume", name, namespace=namespace)
    elif first.reason == "PreparedOwnershipRetained" and get_str(row, "phase") == "Cancelled":
        text = f"To release the devices, run this with your reason, {SIGN}:"
        yield build_cluster_step(text, "rollout", "invalidate", name, "--reason", "REASON", namespace=namespace)
    elif first.reason == "PreparedOwnershipRetained" and not get_object(obj, "spec", "activationApproval"):
        text = f"To activate the devices between two times, such as 2030-01-31T22:00:00Z, run this, {SIGN}:"
        window = ("--not-before", "START", "--not-after", "END")
        yield build_cluster_step(text, "rollout", "activate", name, *window, namespace=namespace)
