"""The base class with which a job answers the three questions for one kind. No I/O.

The defaults derive each answer from `summarize`, so that all outputs name the same cause.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.api.fields import DueConsent, build_due_consent
from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_objects, get_str
from gitops_ctl.core.next_step import FILE, NextStep, build_checkout_step, build_cluster_step
from gitops_ctl.jobs.change import ChangedInput, DeclaredChange, ObjectPlan, plan_documents
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import NotifiedProblem
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube.resources import Resource

SIGN: Final = "then sign and push the change"
NO_STATUS: Final = "NoStatus"
NOT_OBSERVED: Final = "LatestGenerationNotObserved"


class KindDescription(ABC):
    """Says for the objects of one kind what a commit will do, whether that is delivered, and what is wrong now."""

    def __init__(self, resource: Resource) -> None:
        self.resource = resource

    # What will a commit do?

    def plan_change(self, change: DeclaredChange) -> Iterable[ObjectPlan]:
        """Return the effects, risks and consents of a change of this kind or of its inputs."""
        return plan_documents(change, self.resource.gvk.group_kind)

    # Has it been delivered?

    def assess_delivery(self, obj: JsonObject, live: LiveObjects) -> Progress:
        """Return how far the object's current spec got. The result of an earlier spec counts for nothing."""
        if not is_observed(obj):
            return Progress(CommitStage.WAITING, NOT_OBSERVED, "its status is still that of an earlier spec")
        if (finding := next(self.list_findings(obj, live), None)) is None:
            return Progress(CommitStage.APPLIED)
        stage = CommitStage.BLOCKED if finding.steps else CommitStage.WAITING
        return Progress(stage, finding.reason, finding.message, finding.steps)

    def assess_removal(self, _live: LiveObjects, /) -> Progress | None:
        """Return what came of a deleted object of this kind, or None if its absence is all that a commit wants."""
        return None

    def is_managed(self, _obj: JsonObject, /) -> bool:
        """Return False for a document or object that the job leaves alone. It is a plain object."""
        return True

    def reads(self, _obj: JsonObject, _changed: ChangedInput, _live: LiveObjects, /) -> bool:
        """Return True if a document of one of the kind's `inputs` is an input of this object."""
        return False

    def assess_input(self, _obj: JsonObject, changed: ChangedInput, _live: LiveObjects, /) -> Progress:
        """Return whether the good status of an object is about the new version of an input, as `APPLIED`."""
        return describe_unproven(changed, "its status does not show which version was read")

    # What is wrong now?

    @abstractmethod
    def summarize(self, obj: JsonObject, live: LiveObjects, /) -> JsonObject:
        """Return the object's row of `status`. Its keys are part of the JSON output."""

    def assess_readiness(self, obj: JsonObject, live: LiveObjects, /) -> JsonObject:
        """Return the part of that row that the verdict needs. A kind whose whole row is costly returns less."""
        return self.summarize(obj, live)

    def list_findings(self, obj: JsonObject, live: LiveObjects, /) -> Iterator[Finding]:
        """Yield each reason why the object is not ready or needs a person, with the next commands."""
        row = self.summarize(obj, live)
        if get_str(row, "ready") == "False" and not self.is_under_way(row):
            yield build_finding(row, build_explain_step(row, "Correct the cause. To see the details:"), is_failure=True)
        elif get_str(row, "ready") != "True":
            yield build_finding(row)

    def list_consents(self, _obj: JsonObject, _live: LiveObjects, /) -> Iterable[DueConsent]:
        """Return the consents that the object waits for, so that a person can write them by hand."""
        return ()

    def is_shown(self, obj: JsonObject, _live: LiveObjects, /) -> bool:
        """Return True if the object gets a row in `status`."""
        return self.is_managed(obj)

    def get_recheck_s(self, _obj: JsonObject, /) -> float | None:
        """Return how soon time alone can change the verdict, or None if only a changed object can."""
        return None

    def is_under_way(self, _row: JsonObject, /) -> bool:
        """Return True if a row that is not ready is no error for `status`, because it goes on by itself or rests."""
        return False

    def format_details(self, _row: JsonObject, /) -> Iterable[str]:
        """Return the lines that `status` prints for a row below its table."""
        return ()

    def list_notices(self, _summary: ObjectSummary, _verdict: Verdict, /) -> Iterable[NotifiedProblem]:
        """Return the findings of a verdict that are announced at once. `summary` tells one occurrence from the next.

        A due consent needs no notice of its own. Any other failure is announced when it has lasted.
        """
        return ()


def is_observed(obj: JsonObject) -> bool:
    """Return True unless the status says that it describes an earlier spec."""
    generation = get_int(obj, "metadata", "generation")
    return get_int(obj, "status", "observedGeneration", default=generation) == generation


def describe_unread(changed: ChangedInput) -> Progress:
    """Return the progress of an object whose status is about another version of its input."""
    message = f"its status is still that of an earlier {changed.name.kind} {changed.name.name}"
    return Progress(CommitStage.WAITING, message=message)


def describe_unproven(changed: ChangedInput, cause: str) -> Progress:
    """Return the progress of an object whose status cannot show that it has read its changed input."""
    message = f"what came of the change of {changed.name.kind} {changed.name.name} is not known: {cause}"
    return Progress(CommitStage.NOT_ASSESSED, message=message)


def build_row(resource: Resource, obj: JsonObject, ready: JsonObject | None = None) -> JsonObject:
    """Return the keys that every row of `status` has. `ready` stands in for the object's Ready condition."""
    ready = get_ready_condition(obj) if ready is None else ready
    namespace, name = get_key(obj)
    return {
        "kind": resource.gvk.kind,
        "namespace": namespace,
        "name": name,
        "ready": get_str(ready, "status", default="Unknown"),
        "reason": get_str(ready, "reason"),
        "message": get_str(ready, "message"),
        "revision": "",
        "since": get_str(ready, "lastTransitionTime"),
        "conditions": list(get_objects(obj, "status", "conditions")),
    }


def build_finding(row: JsonObject, *steps: NextStep, cause: JsonObject = EMPTY, is_failure: bool = False) -> Finding:
    """Return a finding with the reason and message of the condition `cause`, or else of the row."""
    words = cause or row
    since = get_str(cause, "lastTransitionTime") or get_str(row, "since")
    return Finding(get_str(words, "reason") or NO_STATUS, get_str(words, "message"), steps, is_failure, since)


def build_explain_step(row: JsonObject, text: str) -> NextStep:
    """Return the step that runs `explain` for the object of a row."""
    namespace, name = get_key(row)
    return build_cluster_step(text, "explain", f"{get_str(row, 'kind')}/{name}", namespace=namespace)


def build_consent_step(row: JsonObject, command: str, digest: str) -> NextStep:
    """Return the step that writes a consent into the document of a row."""
    words = ("consent", command, digest, FILE, "--name", get_str(row, "name"))
    return build_checkout_step(f"To allow exactly this, write the consent, {SIGN}:", *words)


def build_own_consent(obj: JsonObject, annotation: str, value: str) -> DueConsent:
    """Return a consent that belongs on the object itself."""
    return build_due_consent(annotation, value, given=get_str(obj, "metadata", "annotations", annotation))


def describe_fix(reason: str) -> str:
    """Return a sentence with the fix of the error that has this reason."""
    fixes = {code.fix for code in ErrorCode if code.reason == reason}
    fix = fixes.pop() if len(fixes) == 1 else "correct what the message names"
    return f"{fix[0].upper()}{fix[1:]}."
