"""The Events of a GitSource: what changed between the facts of two passes."""

from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.events import EventRecorder
from gitops_ctl.source.model import Facts
from gitops_ctl.source.summarise import ACCEPTED, error_text


def tell_changes(events: EventRecorder, tree: JsonObject, *, facts: Facts, before: Facts) -> None:
    """One Event for each acceptance, refusal, error and alarm that is new."""
    if facts.accepted is not None and (before.accepted is None or facts.accepted.revision != before.accepted.revision):
        note = f"accepted {facts.accepted.revision}" + (f", signed by {facts.signer}" if facts.signer else "")
        events.emit(tree, type="Normal", reason=ACCEPTED, action="Judge", note=note)
    if facts.refusal is not None and facts.refusal != before.refusal and not facts.pending:
        events.emit(tree, type="Warning", reason=facts.verdict, action="Judge", note=facts.refusal.message)
    if facts.error is not None and (before.error is None or before.error.code is not facts.error.code):
        note = error_text(facts.error)
        events.emit(tree, type="Warning", reason=facts.error.reason, action="Fetch", note=note)
    if facts.stale_since_s is not None and before.stale_since_s is None:
        note = "no fetch has succeeded for long"
        events.emit(tree, type="Warning", reason="SourceStale", action="Fetch", note=note)
    if facts.old_tip and not before.old_tip:
        note = f"no newer tip was seen for more than {facts.old_tip}"
        events.emit(tree, type="Warning", reason="SourceStale", action="Fetch", note=note)
