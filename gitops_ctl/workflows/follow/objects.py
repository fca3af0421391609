"""Find the objects that a commit changes, and ask their jobs whether each is delivered. No I/O.

Device configurations and rollouts record earlier commits, so `scope` and `rollout_steps` follow them device by device.
"""

import enum
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.ids import NamespacedName, ObjectId, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object
from gitops_ctl.devices.config.explain.live_config import is_present
from gitops_ctl.documents.loader import Document
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.change import ChangedInput
from gitops_ctl.jobs.registry import RegisteredKind
from gitops_ctl.jobs.state import CommitStage, LiveObjects, Progress, get_key
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, PROPOSAL, SYNC, TALOS_OPERATION
from gitops_ctl.workflows.follow.steps import FollowReason, FollowStep, build_step, get_target_namespace, reads_file
from gitops_ctl.workflows.upgrade.labels import drop_upgrade_labels

_NOT_RESULTS: Final = (GIT_SOURCE, SYNC, PROPOSAL, TALOS_OPERATION)
"""A GitSource or Sync has commits of its own, and the others are never in Git."""


class DeviceEdit(enum.Enum):
    """What a commit does to a CiscoDevice."""

    DECLARED = enum.auto()
    RELABELLED = enum.auto()
    REMOVED = enum.auto()


@dataclass(frozen=True, slots=True)
class ChangedObjects:
    """What a commit changes below the paths of some Syncs.

    Attributes:
        declared: the objects that a job describes. The value is False for one that leaves Git.
        inputs: the documents that such objects may read.
        rendering: the Syncs that render. Git does not show which of their objects change, so all count.
        unassessed: the steps of the objects that nobody can assess.
        has_plain: it changes or removes an object for which only the Sync answers.
        devices: the CiscoDevices, which `devices` follows.
    """

    declared: Mapping[ObjectId, bool] = field(default_factory=dict)
    inputs: Sequence[ChangedInput] = ()
    rendering: frozenset[NamespacedName] = frozenset()
    unassessed: Sequence[FollowStep] = ()
    has_plain: bool = False
    devices: Mapping[ObjectId, DeviceEdit] = field(default_factory=dict)

    def list_kinds(self) -> list[RegisteredKind]:
        """Return the kinds whose live objects `assess_objects` needs."""
        readers = {kind for item in self.inputs for kind in registry.list_readers(item.name.group_kind)}
        named = {name.group_kind for name in self.declared}
        return [
            kind
            for kind in registry.KINDS
            if kind in readers or kind.resource.gvk.group_kind in named or (self.rendering and is_result(kind))
        ]


def is_result(kind: RegisteredKind) -> bool:
    """Return True if each object of the kind that a Sync applies tells whether that Sync's revision is delivered."""
    return not kind.has_history and kind.resource not in _NOT_RESULTS


def find_changed_objects(
    old: Mapping[ObjectId, Document],
    new: Mapping[ObjectId, Document],
    syncs: Sequence[Sync],
    *,
    has_devices: bool = True,
) -> ChangedObjects:
    """Return what these Syncs make of the changed documents. Without `has_devices`, nobody else follows a device."""
    declared: dict[ObjectId, bool] = {}
    inputs: dict[ObjectId, ChangedInput] = {}
    devices: dict[ObjectId, DeviceEdit] = {}
    unassessed = []
    has_plain = bool(old.keys() - new.keys())
    for sync, document in _list_read(syncs, [*old.values(), *new.values()]):
        kind = registry.find_kind(document.id.group_kind)
        is_namespaced = kind is None or kind.resource.namespaced
        name = document.id._replace(
            namespace=(is_namespaced and (document.id.namespace or get_target_namespace(sync))) or ""
        )
        is_kept = new.get(document.id) is document
        is_remote = sync.spec.kube_config_secret_ref is not None

        if kind and kind.has_history and has_devices:
            if kind.resource == DEVICE and not is_remote and not sync.spec.dry_run:
                devices[name] = _classify_edit(old.get(document.id), document) if is_kept else DeviceEdit.REMOVED
            continue
        if kind is None or not kind.description.is_managed(document.tree) or (is_remote and sync.spec.wait):
            has_plain = True
            if not is_remote:
                known = inputs.get(name, ChangedInput(name, EMPTY, EMPTY))
                inputs[name] = replace(known, new=document.tree) if is_kept else replace(known, old=document.tree)
            if is_kept and registry.is_undescribed(name.group_kind):
                unassessed.append(describe_unassessed(name, "no job describes this kind"))
        elif not is_remote:
            declared[name] = is_kept  # the new documents come last
        elif is_kept:
            unassessed.append(describe_unassessed(name, "it is in another cluster, and its Sync lacks spec.wait"))

    rendering = frozenset(_get_key(sync) for sync in syncs if is_present(sync.spec.render))
    read = [item for name, item in inputs.items() if any(registry.list_readers(name.group_kind))]
    return ChangedObjects(declared, read, rendering, unassessed, has_plain or bool(rendering), devices)


def _classify_edit(old: Document | None, new: Document) -> DeviceEdit:
    before, after = (get_object(drop_upgrade_labels(item.tree), "metadata", "labels") for item in (old or new, new))
    return DeviceEdit.DECLARED if before == after else DeviceEdit.RELABELLED


def _list_read(syncs: Sequence[Sync], documents: Sequence[Document]) -> Iterator[tuple[Sync, Document]]:
    plain = [sync for sync in syncs if not is_present(sync.spec.render)]
    return ((sync, document) for document in documents for sync in plain if reads_file(sync, document.file))


def _get_key(sync: Sync) -> NamespacedName:
    return NamespacedName(sync.metadata.namespace, sync.metadata.name)


def assess_objects(
    changed: ChangedObjects, live: LiveObjects, owners: Collection[NamespacedName], *, is_applied: bool
) -> list[FollowStep]:
    """Return the step of each changed object. `owners` are the source's Syncs, and `is_applied` is their result."""
    if not is_applied:
        message = "the commit has not reached it yet"
        kept = (name for name, is_kept in changed.declared.items() if is_kept)
        return [FollowStep(*name[1:], CommitStage.WAITING, message=message, is_object=True) for name in kept]

    steps = []
    for kind in changed.list_kinds():
        group_kind = kind.resource.gvk.group_kind
        objects = {ObjectId(*group_kind, *key): obj for key, obj in live.get_objects(kind.resource).items()}
        for name, obj in objects.items():
            owner = get_owning_sync(obj)
            read = _list_inputs(kind, obj, changed.inputs, live) if owner in owners else []
            is_rendered = owner in changed.rendering and is_result(kind) and kind.description.is_managed(obj)
            is_changed = name in changed.declared and (changed.declared[name] or is_terminating(obj))
            if read or is_rendered or is_changed:
                step = assess_object(kind, obj, live, is_rendered=is_rendered)
                step = replace(step, has_changed_input=bool(read))
                # The status of a new spec covers an input that came with it.
                edited = [item for item in read if item.old or not is_changed]
                steps.append(_require_inputs(step, (kind.description.assess_input(obj, item, live) for item in edited)))

        for name, is_kept in changed.declared.items():
            if is_kept and name.group_kind == group_kind and name not in objects:
                steps.append(describe_missing(name, is_read=group_kind.kind in live.objects))
            elif name.group_kind == group_kind and name not in objects:
                steps += _assess_removal(kind, name, live)
    return [*steps, *_list_unreadable(changed.inputs, live), *changed.unassessed]


def _assess_removal(kind: RegisteredKind, name: ObjectId, live: LiveObjects) -> list[FollowStep]:
    progress = kind.description.assess_removal(live)
    return [] if progress is None else [replace(build_step(*name[1:], progress), is_object=True)]


def _list_inputs(
    kind: RegisteredKind, obj: JsonObject, inputs: Sequence[ChangedInput], live: LiveObjects
) -> list[ChangedInput]:
    own = (item for item in inputs if kind in registry.list_readers(item.name.group_kind))
    return [item for item in own if kind.description.reads(obj, item, live)]


def _require_inputs(step: FollowStep, results: Iterable[Progress]) -> FollowStep:
    """Return a good step only if its status is about the new version of each input. Otherwise say why it is not."""
    lacking = (result for result in results if result.stage is not CommitStage.APPLIED)
    worst = min(lacking, key=lambda result: result.stage.is_final, default=None) if step.has_commit else None
    return replace(step, stage=worst.stage, reason=worst.reason, message=worst.message) if worst else step


def _list_unreadable(inputs: Sequence[ChangedInput], live: LiveObjects) -> Iterator[FollowStep]:
    """Yield a step for each input whose readers cannot be listed. Most ConfigMaps and Secrets have no reader."""
    for name in (item.name for item in inputs if item.name.group in OUR_GROUPS):
        readers = (kind.resource.gvk.kind for kind in registry.list_readers(name.group_kind))
        if unread := next((reader for reader in readers if reader not in live.objects), ""):
            yield describe_unassessed(
                name, f"its {unread} cannot be read, for lack of a permission or of its controller"
            )


def assess_object(kind: RegisteredKind, obj: JsonObject, live: LiveObjects, *, is_rendered: bool) -> FollowStep:
    """Return how far the current spec of a live object got. `is_rendered` means that its Sync renders."""
    step = build_step(kind.resource.gvk.kind, *get_key(obj), kind.description.assess_delivery(obj, live))
    if is_terminating(obj) and not step.stage.is_failure:
        step = replace(step, stage=CommitStage.WAITING, message="it is being deleted")
    return replace(step, is_object=True, has_unproven_input=is_rendered and bool(kind.inputs))


def describe_missing(name: ObjectId, *, is_read: bool) -> FollowStep:
    """Return the step of a declared object that was not found. `is_read` means that its kind could be read."""
    if not is_read:
        return describe_unassessed(name, "its status cannot be read, for lack of a permission or of its controller")
    message = "the system does not have it; a later commit may have removed it"
    return FollowStep(*name[1:], CommitStage.BLOCKED, FollowReason.NOT_FOUND.value, message, is_object=True)


def describe_unassessed(name: ObjectId, cause: str) -> FollowStep:
    """Return the step of an applied object whose result nobody can tell."""
    message = f"it is applied, but what came of that is not known: {cause}"
    return FollowStep(*name[1:], CommitStage.NOT_ASSESSED, message=message, is_object=True)
