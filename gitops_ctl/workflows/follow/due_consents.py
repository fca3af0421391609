"""Collect the annotations for which the steps of an accepted commit wait, as the controller asks for them."""

import stat
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial

from gitops_ctl.api.names import ANNOTATION_ALLOW_HALTED_CHANGE, ANNOTATION_ALLOW_OUTSIDE_WINDOW
from gitops_ctl.api.view import get_json
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import LoadLimits
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.source.checks.consent_offer import build_offer
from gitops_ctl.git.source.checks.previews import ConsentOffer
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.change import DueAnnotation
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.workflows.follow.judge import CommitHistory, SourceView
from gitops_ctl.workflows.follow.steps import FollowStep, reads_file


def list_due_annotations(
    view: SourceView, history: CommitHistory, steps: Iterable[FollowStep]
) -> tuple[DueAnnotation, ...]:
    """Return what a person would have to sign for a commit to go on. The hold of another commit is left to that."""
    waiting = (step for step in steps if not (step.has_commit or step.held_by or step.stage is CommitStage.SUPERSEDED))
    due = tuple(item for step in waiting for item in _list_own(view, step))
    devices = (view.devices[name] for name in sorted(history.scope.objects.devices) if name in view.devices)
    due += tuple(item for device in devices for item in device.due)

    # The devices of one halt share their value, and one of them is to try the change.
    first = {item.value: item for item in reversed(due)}
    due = tuple(item for item in due if item.key != ANNOTATION_ALLOW_HALTED_CHANGE or first[item.value] is item)

    # Whoever accepts an outage must not skip the maintenance window with the same patch.
    return tuple(item for item in due if item.key != ANNOTATION_ALLOW_OUTSIDE_WINDOW) or due


def _list_own(view: SourceView, step: FollowStep) -> Iterator[DueAnnotation]:
    kind = next((item for item in registry.KINDS if item.resource.gvk.kind == step.kind), None)
    if kind is None:
        return
    name = ObjectId(*kind.resource.gvk.group_kind, step.namespace, step.name)
    obj: JsonObject = view.live.get_object(kind.resource, step.namespace, step.name)
    if name in view.configs:
        obj = view.configs[name].decode()
    elif kind.resource == SYNC:
        obj = next((get_json(sync) for sync in view.syncs if sync.metadata.name == step.name), EMPTY)

    for consent in kind.description.list_consents(obj, view.live):
        if consent.annotation:  # the approval of a rollout gets a pull request of its own
            owner = ObjectId.parse(consent.object) if consent.object else name
            yield DueAnnotation(owner, consent.annotation, consent.value, consent.file)


def load_offer(
    store: ObjectStore, view: SourceView, due: Sequence[DueAnnotation], cache: DocumentCache
) -> ConsentOffer:
    """Return the offer of these annotations for the tip of the source."""
    located = (item if item.file else replace(item, file=_find_file(store, view, item.object, cache)) for item in due)
    return build_offer(store, view.tip, located)


def _find_file(store: ObjectStore, view: SourceView, name: ObjectId, cache: DocumentCache) -> str:
    """Return the file in which the source's Syncs find an object; empty unless there is exactly one."""
    found: list[str] = []
    for path, mode, blob in walk_tree(store, store.links(view.tip).tree):
        if (
            not stat.S_ISREG(mode)
            or not is_document_name(path)
            or not any(reads_file(sync, path) for sync in view.syncs)
        ):
            continue
        text = store.blob(blob)
        if name.kind.encode() in text and name.name.encode() in text:
            loaded = cache.load(file=path, blob=blob, read=partial(store.blob, blob), limits=LoadLimits())
            found += (path for item in loaded.documents if item.id in (name, name._replace(namespace="")))
    return found[0] if len(found) == 1 else ""
