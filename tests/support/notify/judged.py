"""Objects with their verdicts, as the manager passes them to the notifier."""

from datetime import UTC, datetime

from gitops_ctl.api.summary import summarize
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.jobs.judgement import JudgedObject
from gitops_ctl.jobs.registry import get_description
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.jobs.verdict import judge_object

NOW = datetime(2026, 1, 1, tzinfo=UTC)


def judge_live(obj):
    description = get_description(obj["kind"])
    verdict = judge_object(description, obj, LiveObjects(NOW))
    return JudgedObject(description.resource, NamespacedName.from_object(obj), summarize(obj), verdict)


def judge(kind, status, *, name="one", namespace="team-a", **spec):
    metadata = {"namespace": namespace, "name": name, "uid": f"{namespace}/{name}", "generation": 1}
    return judge_live({"kind": kind, "metadata": metadata, "spec": spec, "status": status})


def judge_change(phase, reason, **names):
    """Return a device configuration without a status, and the same with this result of its worker."""
    conditions = [
        {"type": kind, "status": value, "reason": reason} for kind, value in (("Ready", "False"), ("Stalled", "True"))
    ]
    return judge("IOSXEConfig", {}, **names), judge("IOSXEConfig", {"phase": phase, "conditions": conditions}, **names)
