"""Emit a Sync's Events for the fields that a reconcile took back and the objects that it deleted."""

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.sync.apply.stages import ApplyContext
from gitops_ctl.sync.prune.run import PruneResult
from gitops_ctl.trust.provenance import AcceptedRevision


def emit_events(
    context: ApplyContext, *, prune_result: PruneResult, obj: JsonObject, revision: AcceptedRevision, emit: Emit
) -> None:
    """Emit at most one Event each for forced fields, recreated objects and pruning, naming the commits."""
    commit = f"{revision.commit} (signed by {revision.signer})" if revision.signer else revision.commit
    hooks = context.state.hooks
    taken = sorted((item.id, item.took_from) for item in context.applied if item.took_from and item.id not in hooks)
    if taken:
        text = format_list([f"{item} from {', '.join(managers)}" for item, managers in taken])
        emit(obj, "Warning", "Drifted", f"took back fields of {text}, as declared at {commit}")
    if context.recreated:
        recreated = sorted(context.recreated)
        text = format_list([f"{item.id} (uid {item.uid}), with the consent of {item.commit}" for item in recreated])
        emit(obj, "Normal", "Recreated", f"deleted and recreated, as declared at {commit}: {text}")
    if prune_result.report is not None:
        by = f", with the consent of {prune_result.report.consent_commit}" if prune_result.report.consent_commit else ""
        count, left = prune_result.report.count, prune_result.report.terminating
        what = "1 object" if count == 1 else f"{count} objects"
        verb, rest = ("started to remove", f"; {left} still terminating") if left else ("removed", "")
        emit(obj, "Normal", "Pruned", f"{verb} {what} that {commit} does not declare{by}{rest}")
