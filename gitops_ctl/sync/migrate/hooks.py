"""Decide what becomes of the hooks in a Sync's output. No I/O."""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.rules.hooks import ARGO_HOOK, HELM_HOOK, INSTALL_EVENTS, list_hook_events, parse_hook
from gitops_ctl.sync.migrate.model import APPLICATION, Severity, SyncDraft
from gitops_ctl.sync.migrate.source_object import SourceObject


def may_have_hooks(output: DocumentSet) -> bool:
    """Return True if the output has a hook, leaves one out, or has a document without a name, as hooks often are."""
    has_unnamed = any(problem.code is ErrorCode.GENERATE_NAME for problem in output.problems)
    has_hook = any(list_hook_events(item.tree) for item in output.documents)
    return has_hook or has_unnamed or bool(output.hidden_ids)


def apply_hooks_as_objects(draft: SyncDraft) -> None:
    """Flux applies whatever a kustomization yields, whether it has the annotation of a hook or not."""
    for name in (HELM_HOOK, ARGO_HOOK):
        draft.set_apply_mode("Override", target={"annotationSelector": name})


def report_hooks(source: SourceObject, output: DocumentSet) -> None:
    """Name the hooks that the switch runs, and those that a Sync never runs."""
    hooks = {item.id.name: hook for item in output.documents if (hook := parse_hook(item.tree))}
    if due := sorted(name for name, hook in hooks.items() if hook.events - INSTALL_EVENTS):
        source.report(Severity.TODO, "", f"the switch counts as an upgrade, so these hooks run once: {', '.join(due)}")
    # Argo CD cannot tell an install from an upgrade, and runs the hooks of both at every sync.
    once = sorted(name for name, hook in hooks.items() if hook.events <= INSTALL_EVENTS)
    if once and source.id.group_kind == APPLICATION:
        text = f"these install hooks ran at every sync, and now stop: add an upgrade event to keep {', '.join(once)}"
        source.report(Severity.TODO, "", text)
    for warning in output.warnings:
        if warning.code in (ErrorCode.NOT_RESOLVED, ErrorCode.ANNOTATION_INVALID):
            source.report(Severity.DROPPED, "", f"{warning.object}: {warning.message}")
