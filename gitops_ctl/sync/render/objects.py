"""Decide what becomes of each rendered object: it is applied, held or left out. No I/O."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from gitops_ctl.api.gitops.render import ExcludedObjects, Render
from gitops_ctl.api.names import ANNOTATION_APPLY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document, Loaded
from gitops_ctl.documents.rules.hooks import (
    IDLE_EVENTS,
    RUN_EVENTS,
    UNSUPPORTED_EVENTS,
    list_hook_events,
    list_unknown_values,
)
from gitops_ctl.documents.sops.encrypted_file import EncryptedFile
from gitops_ctl.documents.sops.marking import mark_document
from gitops_ctl.kube.resources import TALOS_CONFIG_PATCH
from gitops_ctl.sync.render.hooks import attach_install_form, build_hook_annotations, find_copies
from gitops_ctl.sync.render.upgrade_hooks import RenderOutput
from gitops_ctl.trust.changes.kind_verbs import CLUSTER_QUEUE, CONFIG_MAP
from gitops_ctl.trust.changes.verbs import find_verbs, list_registered_kinds

_ORDINARY_KINDS: Final = frozenset({CONFIG_MAP, CLUSTER_QUEUE, TALOS_CONFIG_PATCH.gvk.group_kind})
"""Kinds that have special verbs only if an object carries a marker."""
_HOOK_HINT: Final = "set spec.render.hooks: Run to run hooks, or Skip to leave them out"
_EVENT_HINT: Final = f"the event is unknown: write it like pre-upgrade or PreSync, or patch {ANNOTATION_APPLY}: Override onto it to apply it"
_RANDOM_HINT: Final = "give the chart a fixed value or an existing Secret, or set spec.render.randomValues: CreateOnce"


def build_document_set(
    result: RenderOutput,
    *,
    settings: Render,
    path: str,
    plain: Sequence[Document],
    unstable: Collection[ObjectId],
    locate: Callable[[str], str] = str,
) -> DocumentSet:
    """Turn a render's output into the set that a Sync applies, with an error for each object that must be held.

    Excluded objects and skipped hooks are left out, and the Sync's labels and annotations are added.

    Args:
        result: the parsed output of the programs.
        settings: the Sync's `spec.render`.
        path: the Sync's `spec.path`.
        plain: the documents that kustomizations list. One under `path` stands for an equal object in the output.
        unstable: the objects that differ between two renders.
        locate: adds to a value of a hook annotation where it is written.
    """
    output = result.loaded
    unchanged = {(item.id, item.digest): item for item in plain if not path or item.file.startswith(f"{path}/")}
    documents: dict[ObjectId, Document] = {}
    hidden = {
        problem.object for problem in output.problems if problem.object and _is_excluded(problem.object, settings)
    }
    problems = [problem for problem in output.problems if problem.is_error and problem.object not in hidden]
    kept = [
        item for item in output.documents if not _is_excluded(item.id, settings) and not _is_left_out(item, settings)
    ]
    copies = find_copies(kept) if settings.hooks == "Run" else []
    for rendered in kept:
        if rendered in copies:
            continue
        forms = (rendered, *filter(None, [result.install_forms.get(rendered.id)]))
        marked = [_add_metadata(form, settings, is_unstable=form.id in unstable, copies=copies) for form in forms]
        document = attach_install_form(*marked)
        original = None if document.encrypted else unchanged.get((document.id, document.digest))
        first = documents.setdefault(document.id, original or document)
        check = partial(_check_object, is_plain=original is not None, is_unstable=first.id in unstable, locate=locate)
        found = [problem for form in marked for problem in check(form, settings)]
        if first.digest != document.digest:
            found = [(ErrorCode.DUPLICATE_IDENTITY, f"{document.id} is rendered twice with different content", "")]
        problems += (
            Diagnostic(code, message, first.file, first.line, hint=hint, object=first.id)
            for code, message, hint in found
        )
    warnings = (*_warn_of_hooks(output.documents, settings, locate), *_warn_of_install_forms(result, kept, unstable))
    return DocumentSet(
        tree="",
        path=path,
        documents=tuple(documents.values()),
        problems=sort_diagnostics(problems),
        warnings=sort_diagnostics(warnings),
        hidden_ids=frozenset(hidden.union(item.id for item in output.documents) - documents.keys()),
    )


def _check_object(
    document: Document, settings: Render, *, is_plain: bool, is_unstable: bool, locate: Callable[[str], str]
) -> Iterator[tuple[ErrorCode, str, str]]:
    kind = document.id.group_kind
    if kind in list_registered_kinds() - _ORDINARY_KINDS:
        message = f"a {kind.kind} can carry authorizing fields, so it never comes from a render"
        yield ErrorCode.RENDER_NOT_AUTHORIZED, message, "declare it in the directory of a Sync without spec.render"
    elif verbs := find_verbs(None, document.tree_with_nulls).keys() - ({"edit", "consent"} if is_plain else {"edit"}):
        message = f"the object needs the verb {', '.join(sorted(verbs))}, which a render cannot give"
        yield ErrorCode.RENDER_NOT_AUTHORIZED, message, "declare it in a plain document that no render changes"
    if get_str(document.tree, "metadata", "annotations", ANNOTATION_APPLY) in ("IfNotPresent", "Ignore"):
        return
    runs_hooks = settings.hooks == "Run"
    if is_unstable and not (runs_hooks and settings.random_values == "CreateOnce"):
        yield ErrorCode.RENDER_UNSTABLE, "the chart renders the object differently each time", _RANDOM_HINT
    if (events := list_hook_events(document.tree)) and not (runs_hooks and events & RUN_EVENTS):
        names = sorted(events) if events & RUN_EVENTS else map(locate, sorted(events))
        message = f"the object is a hook ({', '.join(names)}), which is not run"
        yield ErrorCode.NOT_RESOLVED, message, _HOOK_HINT if events & RUN_EVENTS else _EVENT_HINT


def _is_left_out(document: Document, settings: Render) -> bool:
    events = list_hook_events(document.tree)
    return bool(events) and (settings.hooks == "Skip" or events <= IDLE_EVENTS | UNSUPPORTED_EVENTS)


def _warn_of_hooks(
    documents: Sequence[Document], settings: Render, locate: Callable[[str], str]
) -> Iterator[Diagnostic]:
    if settings.hooks != "Run":
        return
    for item in documents:
        if list_hook_events(item.tree) & RUN_EVENTS and (unknown := list_unknown_values(item.tree)):
            values = ", ".join(map(locate, unknown))
            message = f"the hook has an unknown event, weight or delete policy, which is ignored: {values}"
            yield Diagnostic(
                ErrorCode.ANNOTATION_INVALID,
                message,
                item.file,
                item.line,
                hint="correct the annotation",
                severity="warning",
                object=item.id,
            )
        if (events := list_hook_events(item.tree) & UNSUPPORTED_EVENTS) and not _is_excluded(item.id, settings):
            message = f"the hook is not run at {', '.join(sorted(events))}, which a Sync does not support"
            hint = "do its work by hand when it is needed; spec.render.exclude leaves the hook out altogether"
            yield Diagnostic(
                ErrorCode.NOT_RESOLVED, message, item.file, item.line, hint=hint, severity="warning", object=item.id
            )


def _warn_of_install_forms(
    result: RenderOutput, kept: Sequence[Document], unstable: Collection[ObjectId]
) -> Iterator[Diagnostic]:
    """Yield a warning for each hook that runs at an upgrade with the content that was rendered for an install.

    Hooks with random content are skipped, because they differ between renders anyway.
    """
    for item in kept:
        if item.id not in result.unchanged or item.id in unstable:
            continue
        message = f"the hook runs at an upgrade as it is rendered for an install: {result.unchanged[item.id]}"
        hint = "make sure that it does the same in both; spec.render.exclude leaves the hook out"
        yield Diagnostic(
            ErrorCode.NOT_RESOLVED, message, item.file, item.line, hint=hint, severity="warning", object=item.id
        )


def _is_excluded(name: ObjectId, settings: Render) -> bool:
    return any(_matches(selector, name) for selector in settings.exclude)


def _matches(selector: ExcludedObjects, name: ObjectId) -> bool:
    pairs = ((selector.kind, name.kind), (selector.namespace, name.namespace), (selector.name, name.name))
    return selector.group == name.group and all(wanted in (None, actual) for wanted, actual in pairs)


def _add_metadata(document: Document, settings: Render, *, is_unstable: bool, copies: Sequence[Document]) -> Document:
    is_created_once = is_unstable and settings.random_values == "CreateOnce" and not list_hook_events(document.tree)
    metadata = get_object(document.tree, "metadata")
    has_mode = get_str(metadata, "annotations", ANNOTATION_APPLY) == "Ignore"
    mode = {ANNOTATION_APPLY: "IfNotPresent"} if is_created_once and not has_mode else {}
    if settings.hooks == "Run":
        mode |= build_hook_annotations(document, copies=copies, is_random=is_unstable)
    added: Mapping[str, Mapping[str, str]] = {
        "labels": settings.labels,
        "annotations": {**settings.annotations, **mode},
    }
    changes = {part: {**get_object(metadata, part), **values} for part, values in added.items() if values}
    return replace(document, tree={**document.tree, "metadata": {**metadata, **changes}}) if changes else document


def mark_encrypted(output: Loaded, sources: Sequence[EncryptedFile] | None) -> Loaded:
    """Return the output without SOPS metadata, and with an error for each object that cannot be decrypted.

    `sources` are the SOPS files among the inputs, or None if the Sync does not decrypt. Nothing is decrypted here.
    """
    marked = [mark_document(document, sources) for document in output.documents]
    return replace(
        output,
        documents=tuple(item for item in marked if isinstance(item, Document)),
        problems=(*output.problems, *(item for item in marked if isinstance(item, Diagnostic))),
    )
