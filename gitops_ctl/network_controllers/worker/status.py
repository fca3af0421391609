"""Builds the status of a config from the result of a reconcile. No I/O."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import islice
from typing import Final, NamedTuple

from msgspec.structs import replace

from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.api.cisco.network_controller_config_status import (
    MAX_DRIFT_ENTRIES,
    MAX_LISTED_ENTRIES,
    MAX_MESSAGE_LENGTH,
    MAX_TASKS,
    ConfigCondition,
    ConfigPhase,
    ConfigReason,
    SectionState,
)
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.conditions import Condition, Status, format_causes, format_list, merge_conditions, truncate
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.network_controllers.adapters.model import Key
from gitops_ctl.network_controllers.worker.plan.journal import (
    MAX_APPLIED_ENTRIES,
    Journal,
    OperationAttempt,
    decode_journal,
    encode_journal,
)
from gitops_ctl.network_controllers.worker.plan.model import ControllerPlan, Difference, ReconcileProgress
from gitops_ctl.network_controllers.worker.plan.settle import is_repeatable
from gitops_ctl.network_controllers.worker.plan.takeover import list_uncompared

_KEPT: Final = (
    "journal",
    "lastHandledReconcileAt",
    "lastAppliedHash",
    "lastAppliedTime",
    "lastAppliedSourceRevision",
    "lastControllerCheck",
    "sealedRefusals",
)
_CONTROL: Final = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]")


class ReconcileVerdict(NamedTuple):
    """The phase of a config, and the reason and message of its Ready condition."""

    phase: ConfigPhase
    reason: str
    message: str

    @property
    def condition(self) -> Condition:
        status: Status = "True" if self.phase == "InSync" else "False"
        return Condition(ConfigCondition.READY, status, self.reason, clean_text(self.message))


@dataclass(frozen=True, slots=True)
class ConfigResult:
    """The result of reconciling a NetworkControllerConfig that passed validation, from which its status is built.

    Attributes:
        owners: the other config that owns a section, by section.
        error: what ended the reconcile early, or why it has no result yet.
        checkpoint: the packed progress of a comparison that has not ended.
    """

    config: NetworkControllerConfig
    progress: ReconcileProgress
    owners: Mapping[str, str]
    api_version: str
    error: ReconcileVerdict | None = None
    checkpoint: str = ""


def clean_text(text: str, limit: int = MAX_MESSAGE_LENGTH) -> str:
    """Return the text with control characters and line breaks replaced by spaces, truncated to `limit`."""
    return truncate(_CONTROL.sub(" ", text), limit=limit)


def build_stopped_status(
    obj: JsonObject, verdict: ReconcileVerdict, conditions: Sequence[Condition], now: datetime
) -> JsonObject:
    """Return a config's status with the phase and Ready condition of `verdict`, and no comparison results.

    It keeps the journal and the records of the last apply, check and handled request, and drops drift, tasks and
    sections.
    """
    previous = get_object(obj, "status")
    generation = get_int(obj, "metadata", "generation")
    cleaned = [Condition(item.type, item.status, item.reason, clean_text(item.message)) for item in conditions]
    return {
        **{name: previous[name] for name in _KEPT if previous.get(name)},
        "phase": verdict.phase,
        "observedGeneration": generation,
        "conditions": merge_conditions(previous, desired=[verdict.condition, *cleaned], generation=generation, now=now),
    }


def build_refused_status(obj: JsonObject, refusal: Condition, now: datetime) -> JsonObject:
    """Return the status of a config that failed validation, with `refusal` as the cause."""
    status = dict(
        build_stopped_status(obj, ReconcileVerdict("Failed", refusal.reason, refusal.message), [refusal], now)
    )
    if status["observedGeneration"] != get_int(obj, "status", "observedGeneration"):
        # The upgrade hold would take it for a comparison of this spec by an earlier release.
        status.pop("lastControllerCheck", None)
    return status


def build_status(obj: JsonObject, result: ConfigResult, now: datetime) -> JsonObject:
    """Return a NetworkControllerConfig's complete status, with its drift and tasks, during or after a reconcile."""
    progress = result.progress
    spec = result.config.spec
    verdict = result.error or _judge_attempts(result, now.timestamp())
    verdict = verdict or _judge_deliveries(result) or _judge_comparison(result)
    status = dict(build_stopped_status(obj, verdict, list(_list_conditions(result, verdict)), now))
    if progress.policy.applies:
        status |= {"journal": encode_journal(progress.journal), "tasks": _list_tasks(progress)}
    elif progress.plan is not None and len(progress.desired.entries) <= MAX_APPLIED_ENTRIES:
        status["journal"] = _pack_found_entries(get_str(obj, "status", "journal"), progress.journal)
    status["checkpoint"] = result.checkpoint
    status["sectionStatus"] = [_describe_section(result, name) for name in spec.managed_sections]
    if (plan := progress.plan) is not None:
        status |= {
            "controllerAPIVersion": result.api_version,
            "lastControllerCheck": to_rfc3339(now),
            "lastObservedHash": _hash_comparison(progress.desired.digest, plan.differences),
            "drift": _list_drift(plan, get_object(obj, "status"), now),
            "driftCount": sum(len(difference.paths) or 1 for difference in plan.differences),
            "retained": [clean_text(name, 512) for name in progress.journal.retained],
        }
        if uncompared := _list_uncompared(progress):
            status["uncompared"] = [clean_text(str(key), 512) for key in uncompared[:MAX_LISTED_ENTRIES]]
            status["uncomparedCount"] = len(uncompared)
    if progress.policy.applies and verdict.phase == "InSync":
        has_written = progress.accepted.total() or get_objects(obj, "status", "tasks")
        if has_written or status.get("lastAppliedHash") != progress.desired.digest:
            status["lastAppliedTime"] = to_rfc3339(now)
        status["lastAppliedHash"] = progress.desired.digest
        status["lastAppliedSourceRevision"] = spec.model_source.source_revision or ""
    return {name: value for name, value in status.items() if value not in ("", [])}


def _pack_found_entries(stored: str, journal: Journal) -> str:
    """Return the stored journal with what a report has found. A report polls no task, so the attempts stay as they are.

    Whoever then sets apply mode asks for the writes, so none of them waits for an upgrade.
    """
    updated = replace(
        decode_journal(stored) or Journal(),
        owned=journal.owned,
        retained=journal.retained,
        retained_revision=journal.retained_revision,
    )
    return encode_journal(replace(updated, held_revision="", held_kinds_revision="") if updated.owned else updated)


def _list_uncompared(progress: ReconcileProgress) -> list[Key]:
    if progress.plan is None or progress.policy.sends_uncompared:
        return []
    return sorted(list_uncompared(progress.desired, progress.journal, progress.plan.fingerprints))


def has_current_result(obj: JsonObject, desired_digest: str) -> bool:
    """Return True if status has a finished comparison of this spec that can stay while a new one runs.

    It can stay if it shows drift, or if it found this very document in sync.
    """
    status = get_object(obj, "status")
    is_same_spec = get_int(status, "observedGeneration") == get_int(obj, "metadata", "generation")
    return is_same_spec and (bool(status.get("driftCount")) or status.get("lastObservedHash") == desired_digest)


def is_unchanged(previous: JsonObject, status: JsonObject) -> bool:
    """Return True if two statuses are equal apart from `lastControllerCheck` and empty fields."""
    return _get_content(previous) == _get_content(status)


def _get_content(status: JsonObject) -> JsonObject:
    return {name: value for name, value in status.items() if value and name != "lastControllerCheck"}


def _describe_attempt(attempt: OperationAttempt) -> str:
    return f"{attempt.change} of {attempt.key}" + (f": {attempt.message}" if attempt.message else "")


def _judge_attempts(result: ConfigResult, now_s: float) -> ReconcileVerdict | None:
    progress = result.progress
    attempts = list(progress.journal.attempts.values()) if progress.policy.applies else []
    if progress.is_sending:
        return ReconcileVerdict("Applying", ConfigReason.TASK_RUNNING, "sending changes to the controller")
    if failed := [item for item in attempts if item.phase == "Failed"]:
        reason = ConfigReason.TASK_TIMEOUT if failed[0].is_timed_out else ConfigReason.APPLY_FAILED
        failures = format_list([_describe_attempt(item) for item in failed], limit=3)
        message = "; ".join((failures, *_advise_on_failures(result, failed)))
        return ReconcileVerdict("Failed", reason, message)
    running = [item for item in attempts if item.is_running]
    if late := [item for item in running if now_s - item.submitted_s >= progress.policy.task_timeout_s]:
        message = f"task {late[0].task_id} is still running after spec.taskTimeout ({_describe_attempt(late[0])})"
        return ReconcileVerdict("Failed", ConfigReason.TASK_TIMEOUT, message)
    if unknown := [item for item in attempts if item.phase == "Unknown"]:
        message = f"the outcome is not known, so it is not sent again before spec.taskTimeout: {_describe_attempt(unknown[0])}"
        return ReconcileVerdict("Waiting", ConfigReason.TASK_UNKNOWN, message)
    if running:
        return ReconcileVerdict(
            "Waiting", ConfigReason.TASK_RUNNING, f"tasks running on the controller: {len(running)}"
        )
    message = "waiting for the controller to show the changes"
    return ReconcileVerdict("Verifying", ConfigReason.TASK_RUNNING, message) if attempts else None


def _advise_on_failures(result: ConfigResult, failed: Sequence[OperationAttempt]) -> Iterator[str]:
    progress = result.progress
    name = _name_config(result)
    if in_doubt := [item for item in failed if item.is_refused and item.is_in_doubt]:
        yield f"it may still be under way, so only a change of its data or `gitops-ctl reconcile {name}` sends it again"
        if any(_may_have_open_edit(item, progress) for item in in_doubt):
            yield "if its edit is still open on the controller, cancel that first"
    elif all(item.is_final for item in failed):
        yield "only a change of the data sends it again"

    if any(item.is_timed_out and not progress.policy.kinds[item.kind].is_retried for item in failed):
        yield f"the device may have it already, so check it before you send it again with `gitops-ctl reconcile {name}`"
    elif not failed[0].is_timed_out:
        yield f"`gitops-ctl explain {name} --refusals` shows what the controller said"


def _may_have_open_edit(attempt: OperationAttempt, progress: ReconcileProgress) -> bool:
    current = progress.plan.observed.get(attempt.key) if progress.plan else None
    return attempt.change == "Update" and current is not None and current.is_on_devices


def _judge_deliveries(result: ConfigResult) -> ReconcileVerdict | None:
    progress = result.progress
    if not (progress.policy.applies and progress.journal.undelivered):
        return None
    attempts = list(progress.journal.undelivered.values())
    changes = format_list([_describe_attempt(item) for item in attempts], limit=3)
    command = f"`gitops-ctl reconcile {_name_config(result)}`"
    if all(is_repeatable(item, progress.policy) for item in attempts):
        advice = f"once the devices are reachable, send it again with {command}"
    else:
        advice = f"provision the devices again on the controller, then run {command}"
    message = f"the controller has stored a change that a device may lack: {changes}; {advice}"
    return ReconcileVerdict("Failed", ConfigReason.APPLY_FAILED, message)


def _name_config(result: ConfigResult) -> str:
    return f"nccfg/{result.config.metadata.name} -n {result.config.metadata.namespace}"


def _judge_comparison(result: ConfigResult) -> ReconcileVerdict:
    progress = result.progress
    ownership = _build_ownership_condition(result)
    if progress.unleased or progress.plan is None:
        return ReconcileVerdict("LeaseBlocked", ownership.reason, ownership.message)
    held = _describe_held(progress)
    if differences := progress.plan.differences:
        total = sum(len(difference.paths) or 1 for difference in differences)
        cut = f"; status.drift lists {MAX_DRIFT_ENTRIES} of {total} differences" if total > MAX_DRIFT_ENTRIES else ""
        return ReconcileVerdict("Drifted", ConfigReason.DRIFTED, _count_changes(differences) + cut + held)
    if result.owners:
        return ReconcileVerdict("Failed", ownership.reason, ownership.message)
    if unsupported := [pointer for pointers in progress.desired.unsupported.values() for pointer in pointers]:
        message = f"no drift in the supported keys; not compared: {format_list(unsupported)}{held}"
        return ReconcileVerdict("Failed", ConfigReason.UNSUPPORTED, message)
    notes = ["the controller matches the document"]
    if uncompared := list(map(str, _list_uncompared(progress))):
        notes.append(f"write-only values could not be compared and are not sent: {format_list(uncompared, limit=3)}")
    if retained := progress.journal.retained:
        notes.append(f"removed from the document but not deleted: {format_list(retained, limit=3)}")
    return ReconcileVerdict("InSync", ConfigReason.IN_SYNC, "; ".join(notes))


def _describe_held(progress: ReconcileProgress) -> str:
    held = [str(key) for key in progress.desired.held if progress.policy.kinds[key.kind].changes]
    return f"; not written because of unsupported keys: {format_list(held)}" if held else ""


def _count_changes(differences: Sequence[Difference]) -> str:
    counts = Counter(difference.change for difference in differences)
    return "entries: " + ", ".join(f"{count} to {change.lower()}" for change, count in sorted(counts.items()))


def _build_ownership_condition(result: ConfigResult) -> Condition:
    condition = ConfigCondition.OWNERSHIP_ACQUIRED
    if result.error and result.error.reason == ConfigReason.LEASE_LOST:
        return Condition(condition, "False", ConfigReason.LEASE_LOST, result.error.message)
    if unleased := [(f"section {name}", cause) for name, cause in result.progress.unleased.items()]:
        return Condition(condition, "False", ConfigReason.LEASE_HELD_ELSEWHERE, format_causes(unleased))
    if owned := [f"section {name} belongs to the older config {owner}" for name, owner in result.owners.items()]:
        return Condition(condition, "False", ConfigReason.SECTION_OWNED_ELSEWHERE, format_list(owned))
    is_held = result.progress.is_sending
    return Condition(condition, "True", ConfigReason.LEASE_HELD if is_held else ConfigReason.OWNER_ELECTED)


def _list_conditions(result: ConfigResult, verdict: ReconcileVerdict) -> Iterator[Condition]:
    secrets = ConfigReason.PROJECTED if result.config.spec.secret_refs else ConfigReason.NO_SECRET_REFS
    yield Condition(ConfigCondition.INTENT_VALID, "True", ConfigReason.VALIDATED)
    yield Condition(ConfigCondition.INTENT_SECRETS_READY, "True", secrets)
    yield Condition(ConfigCondition.ADAPTER_AVAILABLE, "True", ConfigReason.ADAPTER_REGISTERED)
    yield _build_ownership_condition(result)
    if result.config.metadata.deletion_timestamp:
        plan = result.progress.plan
        attempts = result.progress.journal.attempts
        is_compared = plan is not None and not plan.differences and not attempts and result.error is None
        if is_compared or not result.progress.policy.owned:
            yield Condition(ConfigCondition.REMOTE_CLEANUP, "True", ConfigReason.CLEANUP_COMPLETE)
        else:
            message = f"{verdict.message}; to leave the entries in place, set spec.deletionPolicy to Retain"
            yield Condition(ConfigCondition.REMOTE_CLEANUP, "False", ConfigReason.CLEANUP_PENDING, message)


def _describe_section(result: ConfigResult, name: str) -> JsonObject:
    progress = result.progress
    kinds = {kind.name for kind in progress.policy.kinds.values() if kind.section == name}
    differences = []
    if progress.plan:
        differences = [item for item in progress.plan.differences if item.section == name]
    attempts = {**progress.journal.undelivered, **progress.journal.attempts}.values()
    phases = {item.phase for item in attempts if item.kind in kinds and progress.policy.applies}
    unsupported = progress.desired.unsupported.get(name, ())
    fingerprints = (progress.plan or progress.desired).fingerprints
    unread = (key for key in fingerprints if not (progress.policy.applies and progress.policy.kinds[key.kind].changes))
    hidden = sum(key.kind in kinds for key in unread)
    states: list[tuple[SectionState, object]] = [
        ("Skipped", name in result.owners or name in progress.unleased),
        ("ApplyError", "Failed" in phases),
        ("Applying", phases),
        ("Pending", progress.plan is None),
        ("Drifted", differences),
        ("Unsupported", unsupported),
    ]
    notes = [
        f"belongs to the older config {result.owners[name]}" if name in result.owners else "",
        _count_changes(differences) if differences else "",
        f"unsupported: {format_list(unsupported)}" if unsupported else "",
        f"entries with write-only values, which cannot be read back: {hidden}" if hidden else "",
    ]
    return {
        "name": name,
        "state": next((state for state, applies in states if applies), "InSync"),
        "resourceCount": sum(progress.desired.counts[kind] for kind in kinds),
        "message": clean_text("; ".join(filter(None, notes))),
    }


def _hash_comparison(desired_digest: str, differences: Sequence[Difference]) -> str:
    if not differences:
        return desired_digest
    return digest([desired_digest, *(f"{item.change} {item.key} {item.paths}" for item in differences)])


def _describe_leaf(plan: ControllerPlan, difference: Difference, path: str) -> str:
    """Return the message for one path in `status.drift`: why it is not applied, and what else an update changes."""
    if path in difference.cleared:
        return difference.obstacle or "it has left the data, so it is cleared"
    if not difference.is_visible:
        cause = "this write-only value has not been sent" if path else "an earlier change has not been pushed to it"
        return difference.obstacle or cause
    notes = plan.observed[difference.key].notes if path else None
    is_resent = difference.write_only and not difference.obstacle
    resent = f"an update also sends {', '.join(difference.write_only)}" if is_resent else ""
    return "; ".join(filter(None, (difference.obstacle, (notes or {}).get(path), resent)))


def _list_drift(plan: ControllerPlan, previous: JsonObject, now: datetime) -> list[JsonValue]:
    names = ("resource", "path", "change")
    detected = {
        tuple(get_str(item, name) for name in names): item.get("detected") for item in get_objects(previous, "drift")
    }
    leaves = ((difference, path) for difference in plan.differences for path in difference.paths or ("",))
    drift: list[JsonValue] = []
    for difference, path in islice(leaves, MAX_DRIFT_ENTRIES):
        identity = (clean_text(str(difference.key), 512), clean_text(path), difference.change)
        drift.append(
            {
                **dict(zip(names, identity, strict=True)),
                "section": difference.section,
                "detected": detected.get(identity) or to_rfc3339(now),
                "message": clean_text(_describe_leaf(plan, difference, path)),
            }
        )
    return drift


def _list_tasks(progress: ReconcileProgress) -> list[JsonValue]:
    """Return the journal's attempts as `status.tasks`. One without a task id is listed under its entry id."""
    unfinished = {**progress.journal.undelivered, **progress.journal.attempts}
    attempts = sorted(unfinished.items(), key=lambda item: (item[1].phase == "Succeeded", item[0]))
    tasks: dict[str, JsonValue] = {}
    for entry_id, attempt in attempts[:MAX_TASKS]:
        kind = progress.policy.kinds.get(attempt.kind)
        if kind is not None:
            tasks[attempt.task_id or entry_id] = {
                "id": attempt.task_id or entry_id,
                "section": kind.section,
                "operation": clean_text(f"{attempt.change} {attempt.key}", 128),
                "phase": attempt.phase,
                "submittedAt": to_rfc3339(datetime.fromtimestamp(attempt.submitted_s, UTC)),
                "message": clean_text(attempt.message),
            }
    return list(tasks.values())
