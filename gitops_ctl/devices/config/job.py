"""Switch configuration: whether a device has its spec, and what is in the way. The judgement is in `explain`.

The plan of a configuration needs its live state and the fleet's waves, so `workflows.changes.preview` puts it together
from `explain`.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial
from typing import Final

from gitops_ctl.api.base import parse_or_none
from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config_status import UndeclaredChange
from gitops_ctl.api.fields import DueConsent
from gitops_ctl.api.names import ANNOTATION_ALLOW_CERTIFICATE, ANNOTATION_MODEL, ANNOTATION_SITE
from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.api.write_holds import SyncHolds, WriteHold, get_owning_sync
from gitops_ctl.core.conditions import format_list, get_condition, pluralize
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import (
    EMPTY,
    JsonObject,
    get_int,
    get_list,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.core.next_step import NextStep, build_cluster_step
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.next_steps import build_enforce_step, build_revert
from gitops_ctl.devices.config.explain.progress import ConfigProgress, DerivedReason, assess_progress
from gitops_ctl.devices.config.explain.reachability import find_lost_contact
from gitops_ctl.devices.config.explain.status_rows import summarize_config
from gitops_ctl.devices.config.explain.summary import summarize_config_state
from gitops_ctl.devices.config.explain.verdict import PARTIAL, judge_device, list_foreign_steps
from gitops_ctl.devices.config.grant_reasons import UNDO_REASONS, GrantReason
from gitops_ctl.devices.config.outages.consent import list_consented
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.wait_reasons import Ender, is_ended_by, needs_attention
from gitops_ctl.devices.model.apps import describe_hosting_risks
from gitops_ctl.devices.model.handoff import describe_handoff_risks
from gitops_ctl.devices.model.names import REGION, ZONE
from gitops_ctl.devices.model.projection import describe_move_risks
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.jobs.description import (
    NO_STATUS,
    KindDescription,
    build_own_consent,
)
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube.resources import DEVICE, SYNC

_STATUS_DRIFT_ENTRIES: Final = 5
_HALT_REASONS: Final = UNDO_REASONS | {GrantReason.COMMIT_FAILED}
_DEVICE_READINESS: Final = {"Ready": "True", "Error": "False"}


class ConfigDescription(KindDescription):
    """Describes a device configuration of any platform."""

    def assess_delivery(self, obj: JsonObject, _live: LiveObjects) -> Progress:
        return add_next_steps(assess_progress(obj, commits=(), keeps_spec=True), obj)

    def summarize(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        row = summarize_config(obj, now=live.now)
        return {**row, "paused": True} if find_write_hold(obj, live) else row

    def assess_readiness(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        return summarize_config_state(obj, judge_device(obj, now=live.now))  # the differences need the mapping tables

    def get_recheck_s(self, obj: JsonObject) -> float:
        config = LiveConfig(obj)
        if config.status.attempt:
            return 10.0  # time alone makes a write overdue, which is a failure
        return 60.0 if config.status.observed_generation != config.generation else 300.0

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        verdict = judge_device(obj, now=live.now)
        if verdict.ready not in ("True", PARTIAL):
            reason = verdict.reason or NO_STATUS
            finding = Finding(reason, verdict.message, verdict.steps, verdict.is_failure, verdict.since, verdict.commit)
            grant = LiveConfig(obj).grant
            holder = next(iter(grant.outage_commits or ()), "")
            yield replace(finding, commit=finding.commit or holder, offers_consents=not grant.waits_behind)
        yield from _list_hidden_outages(LiveConfig(obj))

    def list_consents(self, obj: JsonObject, _live: LiveObjects) -> Iterable[DueConsent]:
        listed = LiveConfig(obj).grant.due_consents or ()
        return filter(None, (parse_or_none(DueConsent, get_json(consent)) for consent in listed))

    def is_under_way(self, row: JsonObject) -> bool:
        return get_str(row, "ready") == "Unknown" and get_str(row, "reason") != DerivedReason.STALE

    def format_details(self, row: JsonObject) -> Iterable[str]:
        yield from format_config_details(row)
        yield from _format_outside_git(row)

    def list_notices(self, config: ObjectSummary, verdict: Verdict) -> Iterator[NotifiedProblem]:
        finding = next(iter(verdict.findings), None)
        if finding is None:
            return
        if config.halt is not None and finding.reason in _HALT_REASONS:
            digest, message = config.halt
            yield NotifiedProblem(Topic.ROLLOUT_FAILED, "CommitFailed", message, digest, is_shared=True)
        if is_ended_by(finding.reason, Ender.APPROVER) and verdict.consents:
            # Each value needs its own signature, so a wait for another one is another problem.
            value = verdict.consents[0].value.removeprefix("sha256:")
            yield NotifiedProblem(Topic.APPROVAL_WAITING, finding.reason, verdict.message, value)
            return

        # The phase is the worker's word. It says nothing of a verdict with another cause, such as a newer commit.
        ready = config.ready
        if finding.reason != ready.reason:
            return
        if config.phase == "Drifted":
            yield NotifiedProblem(Topic.DRIFT, finding.reason, finding.message)
        elif config.phase == "Failed" and config.get_condition("Stalled").status == "True":
            # A correction that fails for the same reason is another failure.
            yield NotifiedProblem(Topic.ROLLOUT_FAILED, finding.reason, ready.message, config.attempted)


class DeviceDescription(KindDescription):
    """Describes a CiscoDevice. `workflows.follow.devices` tells whether a change of it has arrived.

    Only a device that has failed is shown: without a node worker, a configured device never becomes Ready. One
    that does not answer is not ready, but `status` and notifications tell of that by its configuration.
    """

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        risks: list[str] = []
        for name, old, new in change.list_changed(self.resource):
            risks += describe_hosting_risks(name.name, old, new)
            risks += describe_handoff_risks(name.name, old, new)
            # The check of a pull request has asked the planner about the live device.
            if isinstance(judged := change.observed.get(name), ObjectPlan):
                yield judged
            else:
                risks += describe_move_risks(name.name, old, new)
        for plan in super().plan_change(change):
            yield replace(plan, risks=(*plan.risks, *risks))

    def summarize(self, obj: JsonObject, _live: LiveObjects) -> JsonObject:
        row = {**summarize_device(obj), "revision": ""}
        if _has_failed(obj):
            cause = get_condition(row, "TopologyReady") or EMPTY
            return {**row, "reason": get_str(cause, "reason") or get_str(row, "reason")}
        return row

    def assess_readiness(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        if _has_failed(obj):
            return self.summarize(obj, live)
        configs = live.configs_by_device.get(get_key(obj), ())
        if lost := find_lost_contact(obj, configs):
            return {"ready": "False", "reason": lost.reason, "message": lost.message}
        for verdict in (judge_device(config, now=live.now) for config in configs):
            if verdict.reason in (DerivedReason.WORKER_DOWN, DerivedReason.STALE):
                return {"ready": "Unknown", "reason": verdict.reason, "message": verdict.message}
        message = "its configuration says whether the device answers and is in sync"
        return {"ready": "True", "reason": DerivedReason.REGISTERED.value, "message": message}

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        return super().list_findings(obj, live) if _has_failed(obj) else iter(())

    def list_consents(self, obj: JsonObject, _live: LiveObjects) -> Iterator[DueConsent]:
        certificate = view_as(CiscoDevice, obj).status.certificate
        if certificate and certificate.phase == "CertificateAwaitingConsent" and certificate.material_digest:
            yield build_own_consent(obj, ANNOTATION_ALLOW_CERTIFICATE, certificate.material_digest)

    def is_shown(self, obj: JsonObject, _live: LiveObjects) -> bool:
        return _has_failed(obj)


def _list_hidden_outages(config: LiveConfig) -> Iterator[Finding]:
    """Yield the outages that hold a write while its grant names another obstacle, such as a switch that is off."""
    grant = config.grant
    if grant.outage_commits or not needs_attention(grant.reason):
        return
    for outage in grant.pending_outages or ():
        commits = format_list([commit[:12] for commit in outage.commits], limit=2)
        lost = format_list(sorted(list_consented(outage.consent)), limit=3)
        message = f"commit {commits} would cause an outage{f' ({lost})' if lost else ''}, and stays held"
        revert = build_revert("To take back the commit with the outage:", outage.commits)
        commit = next(iter(outage.commits), "")
        yield Finding(GrantReason.CONSENT_REQUIRED.value, message, (revert,), since=outage.since or "", commit=commit)


def _has_failed(device: JsonObject) -> bool:
    return get_str(device, "status", "phase") == "Error"


def find_write_hold(config: JsonObject, live: LiveObjects) -> WriteHold | None:
    """Return the pause or suspension that stops a device's writes. Its own status tells only once a write is due."""
    if (sync := get_owning_sync(config)) is None:
        return None
    device = NamespacedName(get_str(config, "metadata", "namespace"), get_str(config, "spec", "deviceRef", "name"))
    return SyncHolds.from_sync(live.get_object(SYNC, *sync)).find(device, live.now)


def add_next_steps(progress: ConfigProgress, config: JsonObject) -> Progress:
    """Return a device's progress with the commands that a person can run next."""
    message = progress.message
    steps: tuple[NextStep, ...] = ()
    if progress.stage is CommitStage.SUPERSEDED or (progress.is_replaced and progress.stage.is_failure):
        steps = (NextStep("Follow the later commit."),)
    elif progress.stage.is_failure:
        verdict = judge_device(config, now=None)
        message = verdict.message if progress.stage is CommitStage.HALTED else message
        steps = verdict.steps
    elif progress.stage is CommitStage.PAUSED or (
        progress.stage is CommitStage.COMPARED and progress.reason != ConfigReason.IN_SYNC
    ):
        steps = (build_enforce_step(progress.name),)
    return Progress(progress.stage, progress.reason, message, steps)


def summarize_device(obj: JsonObject) -> JsonObject:
    """Summarize a CiscoDevice.

    It has no Ready condition, so its phase gives `ready`. The message is that of a false `TopologyReady` condition.
    """
    device = view_as(CiscoDevice, obj)
    metadata = device.metadata
    spec = device.spec
    status = device.status
    cause = next((item for item in status.conditions if (item.type, item.status) == ("TopologyReady", "False")), None)
    return {
        "kind": DEVICE.gvk.kind,
        "namespace": metadata.namespace,
        "name": metadata.name,
        "ready": _DEVICE_READINESS.get(status.phase or "", "Unknown"),
        "reason": status.phase or "",
        "message": cause.message if cause else "",
        "since": cause.last_transition_time if cause else "",
        # `spec.region` and `spec.zone` are the older form of the topology labels, so they are only the fallback.
        "region": metadata.labels.get(REGION) or spec.region or "",
        "zone": metadata.labels.get(ZONE) or spec.zone or "",
        "site": metadata.annotations.get(ANNOTATION_SITE, ""),
        "model": metadata.annotations.get(ANNOTATION_MODEL, ""),
        "address": spec.address,
        "identity": spec.physical_identity or "",
        "node": status.node_identity.node_name if status.node_identity else "",
        "lockedBy": status.topology_lock.campaign_name if status.topology_lock else "",
        "conditions": [get_json(item) for item in status.conditions],
    }


def _format_outside_git(summary: JsonObject) -> Iterator[str]:
    """Yield the lines that `status` prints for a device's foreign entries, and for its other changes by hand."""
    label = f"{get_str(summary, 'namespace')}/{get_str(summary, 'name')}"
    device = get_str(summary, "device")
    if entries := get_list(summary, "foreignEntries"):
        yield from ("", f"{label}: its lists have entries that are not in Git")
        yield from (f"  {line}" for line in entries[:_STATUS_DRIFT_ENTRIES])
        if len(entries) > _STATUS_DRIFT_ENTRIES:
            yield f"  and more; see `gitops-ctl nac diff --observed --device {device}`"
        for step in list_foreign_steps(device):
            yield f"  {step.describe()}"

    if finding := find_undeclared_changes(summary):
        yield from ("", f"{label}: {finding.message}; see `gitops-ctl nac history {device}`")


def find_undeclared_changes(summary: JsonObject) -> Finding | None:
    """Return the finding for a device's changes by hand that are no drift, such as a new user; None if it has none.

    The device stays ready, and nothing waits for them, so the verdict leaves them out.
    """
    if not (count := get_int(summary, "undeclaredChanges")):
        return None
    device = get_str(summary, "device")
    build_step = partial(build_cluster_step, namespace=get_str(summary, "namespace"))
    last = view_as(UndeclaredChange, get_object(summary, "lastUndeclaredChange"))
    message = f"{pluralize(count, 'change')} by hand that Git does not declare"
    if last.by:
        message += f", made by {last.by}" if count == 1 else f", the last by {last.by}"

    entry = ("--change", last.entry[:12]) if last.entry else ()
    steps = (
        build_step("To see who changed what:", "nac", "history", device),
        build_step("To keep the last one, take it into the data, and commit that:", "nac", "adopt", device, *entry),
        NextStep("To drop it, undo it on the switch. The controller leaves what Git does not declare."),
    )
    return Finding("UndeclaredChanges", message, steps, since=last.at)


def format_config_details(summary: JsonObject) -> Iterator[str]:
    """Yield the lines that `status` prints for a device's notes and first differences from Git, if it has any.

    Differences in secrets are always included.
    """
    lines = [get_str(change, "line") for change in get_objects(summary, "changes")]
    notes = get_list(summary, "notes")
    if not lines and not notes:
        return
    namespace = get_str(summary, "namespace")
    name = get_str(summary, "name")
    subject = "enforcing would send" if get_str(summary, "driftPolicy") != "revert" else "differs from Git"
    heading = f" {subject} (device -> Git)" if lines else ""
    yield from ("", f"{namespace}/{name}:{heading}")
    yield from (f"  ! {note}" for note in notes)
    # A secret is never among the lines that are left out.
    secrets = {
        get_str(change, "line") for change in get_objects(summary, "changes") if "secret" in get_str(change, "note")
    }
    shown = [line for position, line in enumerate(lines) if position < _STATUS_DRIFT_ENTRIES or line in secrets]
    yield from (f"  {line}" for line in shown)
    if len(lines) > len(shown):
        yield f"  and {len(lines) - len(shown)} more; see `gitops-ctl explain device/{name} -n {namespace}`"
