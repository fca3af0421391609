"""The Events of a Sync for what one pass took from others or deleted."""

from gitops_ctl.core.conditions import listed
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.events import Emit
from gitops_ctl.sync.converge import Pass
from gitops_ctl.sync.removal import Pruned
from gitops_ctl.trust.provenance import AcceptedRevision


def tell_pass(run: Pass, *, pruned: Pruned, tree: JsonObject, revision: AcceptedRevision, emit: Emit) -> None:
    """One event for all fields that were taken back, one for what was made anew, and one for a removal, each with its commits."""
    commit = f"{revision.commit} (signed by {revision.signer})" if revision.signer else revision.commit
    taken = sorted((item.id, item.took_from) for item in run.applied if item.took_from)
    if taken:
        text = listed([f"{item} from {', '.join(managers)}" for item, managers in taken])
        emit(tree, "Warning", "Drifted", f"took back fields of {text}, as declared at {commit}")
    if run.recreated:
        anew = sorted(run.recreated)
        text = listed([f"{item.id} (uid {item.uid}), with the consent of {item.commit}" for item in anew])
        emit(tree, "Normal", "Recreated", f"deleted and made again, as declared at {commit}: {text}")
    if pruned.report is not None:
        by = f", with the consent of {pruned.report.consent_commit}" if pruned.report.consent_commit else ""
        count, left = pruned.report.count, pruned.report.terminating
        what = "1 object" if count == 1 else f"{count} objects"
        verb, rest = ("began to remove", f"; {left} not gone yet") if left else ("removed", "")
        emit(tree, "Normal", "Pruned", f"{verb} {what} that {commit} does not declare{by}{rest}")
