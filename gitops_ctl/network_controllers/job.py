"""Network controllers: what a commit will send, whether the controller has it, and what is in the way."""

from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.api.write_holds import HOLD_REASONS, WRITES_PAUSED, get_owning_sync
from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.json_value import (
    EMPTY,
    JsonObject,
    get_bool,
    get_objects,
    get_str,
)
from gitops_ctl.core.next_step import NextStep, build_checkout_step, build_cluster_step
from gitops_ctl.jobs.change import ChangedInput, DeclaredChange, ObjectPlan, list_changed_fields
from gitops_ctl.jobs.description import (
    NOT_OBSERVED,
    KindDescription,
    build_explain_step,
    build_finding,
    describe_unread,
    is_observed,
)
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube import resources
from gitops_ctl.network_controllers.document_digest import has_compared
from gitops_ctl.network_controllers.summary import (
    format_controller_details,
    summarize_controller,
    summarize_controller_config,
)
from gitops_ctl.network_controllers.validation.documents import find_refused_edit

_PASSING_REASONS: Final = ("GrantPending", "LeaseHeldElsewhere", "LeaseLost", "WorkerUnavailable", "RateLimited")
"""Ready is False, and usually changes without a person."""
_WRITE_FAILURES: Final = ("ApplyFailed", "TaskTimeout")
_ACCESS_REPAIRS: Final = {
    "AuthenticationFailed": (
        "To store the right password, put it into a file and run:",
        "--password-file",
        "PASSWORD_FILE",
    ),
    "CertificateRefused": ("To trust the controller's certificate or its CA, in PEM:", "--ca-file", "CA_FILE"),
}
_READ_FAILURES: Final = ("ObserveFailed", "Unreachable")
_ACCESS_FIELDS: Final = ("spec.endpoint", "spec.tls", "spec.credentialSecretRef")


class ControllerDescription(KindDescription):
    """Describes a NetworkController: whether its worker runs and can log in."""

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        for name, old, new in change.list_changed(self.resource):
            fields = [field for field in list_changed_fields(old, new) if field in _ACCESS_FIELDS]
            live = change.live.get_object(self.resource, name.namespace or change.namespace, name.name)
            if refusal := find_refused_edit(old, new, live):
                yield ObjectPlan(f"Network controller {name.name}", refusal=refusal)
            elif old and new and fields:
                risk = (
                    f"With another {format_list(fields)}, its login and every enforced config may go to another system."
                )
                yield ObjectPlan(f"Network controller {name.name}", risks=(risk,))
        yield from super().plan_change(change)

    def assess_delivery(self, obj: JsonObject, live: LiveObjects) -> Progress:
        # A commit that pauses the worker has arrived once the worker has stopped.
        is_paused = is_observed(obj) and get_str(obj, "status", "phase") == "Paused"
        return Progress(CommitStage.APPLIED) if is_paused else super().assess_delivery(obj, live)

    def reads(self, obj: JsonObject, changed: ChangedInput, _live: LiveObjects) -> bool:
        return _is_named(obj, changed, get_str(obj, "spec", "credentialSecretRef", "name"))

    def summarize(self, obj: JsonObject, _live: LiveObjects) -> JsonObject:
        return summarize_controller(obj)

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        row = self.summarize(obj, live)
        if get_str(row, "reason") in _PASSING_REASONS:
            yield build_finding(row)
        elif repair := _build_access_step(obj):
            yield build_finding(row, repair, is_failure=True)
        else:
            yield from super().list_findings(obj, live)

    def is_under_way(self, row: JsonObject) -> bool:
        # A Pending object has no status yet.
        return get_str(row, "ready") == "Unknown" and get_str(row, "reason") != "Pending"


class ControllerConfigDescription(ControllerDescription):
    """Describes a NetworkControllerConfig, with the ConfigMap that may hold its document."""

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        kind = self.resource.gvk.group_kind
        if change.list_names(kind) or any(name.group_kind == kind for name in change.read_after(self.resource)):
            from gitops_ctl.network_controllers.explain.config_plan import plan_configs  # noqa: PLC0415 - it loads the adapters

            yield from plan_configs(change)

    def assess_delivery(self, obj: JsonObject, live: LiveObjects) -> Progress:
        row = self.summarize(obj, live)
        finding = next(self.list_findings(obj, live), None) or build_finding(row)
        controller = self._find_controller(obj, live)
        if not is_observed(obj):
            # The worker takes no new spec while it is stopped or cannot log in.
            describer = ControllerDescription(resources.NETWORK_CONTROLLER)
            waiting = Finding(NOT_OBSERVED, "the worker has not compared the controller with this spec yet")
            finding = next(describer.list_findings(controller, live), waiting) if controller else waiting
            row = EMPTY

        is_paused = get_bool(controller, "spec", "paused")
        stage = CommitStage.PAUSED if is_paused else _decide_stage(row, finding)
        if stage is CommitStage.APPLIED:
            return Progress(stage)
        return Progress(stage, finding.reason, finding.message, finding.steps)

    def reads(self, obj: JsonObject, changed: ChangedInput, live: LiveObjects) -> bool:
        if changed.name.kind == resources.CONFIG_MAP.gvk.kind:
            return _is_named(obj, changed, get_str(obj, "spec", "source", "configMapRef", "name"))

        controller = self._find_controller(obj, live)
        aliases = {get_str(ref, "source") for ref in get_objects(obj, "spec", "secretRefs")}
        sources = get_objects(controller, "spec", "intentSecretSources")
        names = [get_str(source, "name") for source in sources if get_str(source, "alias") in aliases]
        return _is_named(obj, changed, get_str(controller, "spec", "credentialSecretRef", "name"), *names)

    def assess_input(self, obj: JsonObject, changed: ChangedInput, live: LiveObjects) -> Progress:
        if changed.name.kind != resources.CONFIG_MAP.gvk.kind or not changed.new:
            return super().assess_input(obj, changed, live)
        text = get_str(changed.new, "data", get_str(obj, "spec", "source", "configMapRef", "key"))
        return Progress(CommitStage.APPLIED) if has_compared(obj, text) else describe_unread(changed)

    def summarize(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        return summarize_controller_config(obj, self._find_controller(obj, live) or None)

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        row = self.summarize(obj, live)
        namespace, name = get_key(row)
        reason = get_str(row, "reason")
        sync = get_owning_sync(obj)
        if reason == WRITES_PAUSED:
            words = ("resume", get_str(row, "controller"))
            yield build_finding(row, build_cluster_step("To go on:", *words, namespace=namespace))
        elif reason in HOLD_REASONS and sync:
            words = ("resume", f"gsync/{sync.name}")
            yield build_finding(row, build_cluster_step("To go on:", *words, namespace=sync.namespace))
        elif _is_only_reported(row) and reason != "InSync":
            enforce = build_checkout_step("To write what Git has, from now on:", "commit", "--enforce", name)
            yield build_finding(row, build_explain_step(row, "To list the differences:"), enforce)
        elif reason in (*_READ_FAILURES, *_ACCESS_REPAIRS) and (
            repair := _build_access_step(self._find_controller(obj, live))
        ):
            yield build_finding(row, repair, is_failure=True)
        elif reason in _WRITE_FAILURES:
            explain = ("explain", f"nccfg/{name}", "--refusals")
            refusals = build_cluster_step("To see what the controller said:", *explain, namespace=namespace)
            text = "If the cause was outside Git, send the same change again:"
            retry = build_cluster_step(text, "reconcile", f"nccfg/{name}", namespace=namespace)
            yield build_finding(row, refusals, retry, is_failure=True)
        else:
            yield from super().list_findings(obj, live)

    def format_details(self, row: JsonObject) -> Iterable[str]:
        return format_controller_details(row)

    def list_notices(self, config: ObjectSummary, verdict: Verdict) -> Iterator[NotifiedProblem]:
        ready = config.ready
        if not verdict.has_finding(ready.reason):
            return
        if config.phase == "Drifted":
            yield NotifiedProblem(Topic.DRIFT, ready.reason, ready.message)
        elif ready.reason in _WRITE_FAILURES:
            # A correction that fails for the same reason is another failure.
            yield NotifiedProblem(Topic.ROLLOUT_FAILED, ready.reason, ready.message, config.attempted)

    def _find_controller(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        name = get_str(obj, "spec", "controllerRef", "name")
        return live.get_object(resources.NETWORK_CONTROLLER, get_key(obj)[0], name)


def _build_access_step(controller: JsonObject) -> NextStep | None:
    """Return the step that repairs a rejected login or certificate; None for any other object or reason."""
    repair = _ACCESS_REPAIRS.get(get_str(get_ready_condition(controller), "reason"))
    if repair is None:
        return None
    text, *option = repair
    namespace, name = get_key(controller)
    target = f"{name}={get_str(controller, 'spec', 'endpoint')}"
    return build_cluster_step(text, "onboard", target, *option, namespace=namespace)


def _is_named(obj: JsonObject, changed: ChangedInput, *names: str) -> bool:
    return changed.name.namespace == get_key(obj)[0] and changed.name.name in names


def _is_only_reported(row: JsonObject) -> bool:
    """Return True if a config has a finished comparison, and may not write."""
    return get_str(row, "mode") != "apply" and get_str(row, "reason") in ("InSync", "Drifted", "Unsupported")


def _decide_stage(row: JsonObject, finding: Finding) -> CommitStage:
    if _is_only_reported(row):
        return CommitStage.COMPARED
    if get_str(row, "ready") == "True":
        return CommitStage.APPLIED
    if finding.reason in _WRITE_FAILURES:
        return CommitStage.FAILED
    if finding.steps:
        return CommitStage.BLOCKED
    return CommitStage.WRITING if get_str(row, "phase") == "Applying" else CommitStage.WAITING
