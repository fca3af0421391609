"""Judge, from the manager's caches, whether the devices have the accepted commits of one GitSource.

The steps are those of `follow`.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final

import msgspec

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.kinds import GitSource, Sync
from gitops_ctl.api.names import CHECKING_RESOLVED_FILES, RESOLVED_FILES_STALE, VERDICT_FIELD
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.explain.progress import assess_progress
from gitops_ctl.devices.config.explain.reachability import summarize_contact
from gitops_ctl.devices.model.names import ROLLOUT_KIND
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.registry import RegisteredKind
from gitops_ctl.jobs.state import CommitStage, LiveObjects, Progress
from gitops_ctl.trust.attribution.declared import SyncOwner, parse_owner
from gitops_ctl.workflows.follow.assessment import assess_scope, build_passage
from gitops_ctl.workflows.follow.devices import WatchedDevice, assess_devices
from gitops_ctl.workflows.follow.objects import ChangedObjects, DeviceEdit, assess_object, assess_objects, is_result
from gitops_ctl.workflows.follow.rollout_steps import WatchedRollout, list_removed_rollouts, list_requested_rollouts
from gitops_ctl.workflows.follow.scope import (
    CommitScope,
    add_device_configs,
    add_objects,
    add_released_configs,
    add_rendered_devices,
    build_scope,
    find_base,
    update_inputs,
)
from gitops_ctl.workflows.follow.steps import FollowStep, assess_sync, describe_device

MAX_COMMITS: Final = 100
_ROUTINE_FIELDS: Final = ("lastDeviceCheck", VERDICT_FIELD)


@dataclass(frozen=True)
class WatchedConfig:
    """A live device configuration without its data. It is kept encoded, which takes far less memory."""

    id: ObjectId
    owner: SyncOwner | None
    generation: int
    encoded: bytes
    device: str
    contact: tuple[str, ...] = field(compare=False)
    """What the verdict on its CiscoDevice depends on."""
    routine: JsonObject = field(default_factory=dict, compare=False)
    """The fields of the status that change without any progress of a commit."""

    def decode(self) -> JsonObject:
        obj: JsonObject = msgspec.json.decode(self.encoded)
        return obj

    @property
    def was_released(self) -> bool:
        """False if no commit has ended a hold of it. That spares decoding it for each commit."""
        return b'"releasedBy"' in self.encoded

    def unpack(self) -> JsonObject:
        """Return the object with those fields too."""
        obj = self.decode()
        return {**obj, "status": {**get_object(obj, "status"), **self.routine}}

    @cached_property
    def step(self) -> FollowStep:
        """How far the current spec got, whichever commit brought it."""
        obj = self.decode()
        return describe_device(assess_progress(obj, commits=(), keeps_spec=True), obj)


def trim_config(obj: JsonObject) -> WatchedConfig:
    """Reduce a live configuration to its cache entry. A routine check of the device leaves the entry equal."""
    omitted = {
        "metadata": ("managedFields", "resourceVersion"),
        "spec": ("source",),
        "status": ("ownership", *_ROUTINE_FIELDS),
    }
    parts = {
        part: {name: value for name, value in get_object(obj, part).items() if name not in names}
        for part, names in omitted.items()
    }
    encoded = msgspec.json.encode({**obj, **parts})
    routine = {name: value for name, value in get_object(obj, "status").items() if name in _ROUTINE_FIELDS}
    generation = get_int(obj, "metadata", "generation")
    device = get_str(obj, "spec", "deviceRef", "name")
    contact = summarize_contact(LiveConfig(obj))
    return WatchedConfig(ObjectId.from_object(obj), parse_owner(obj), generation, encoded, device, contact, routine)


def trim_object(obj: JsonObject) -> JsonObject:
    """Reduce a live object of another job to what its verdict needs."""
    unused = {"metadata": ("managedFields", "resourceVersion"), "status": ("journal", "checkpoint", "observed")}
    parts = {
        part: {name: value for name, value in get_object(obj, part).items() if name not in names}
        for part, names in unused.items()
    }
    spec = get_object(obj, "spec")
    return {**obj, **parts, "spec": {**spec, "source": {}} if get_object(spec, "source", "inline") else spec}


@dataclass(frozen=True, slots=True)
class SourceView:
    """A GitSource with its accepted commit `tip`, its Syncs, and the devices, configurations and rollouts of those.

    `live` has the objects of the other jobs, whoever applied them. Without `has_devices`, this manager runs no devices.
    """

    source: GitSource
    tip: str
    syncs: Sequence[Sync]
    configs: Mapping[ObjectId, WatchedConfig]
    rollouts: Mapping[NamespacedName, WatchedRollout]
    live: LiveObjects
    has_devices: bool = True
    devices: Mapping[ObjectId, WatchedDevice] = field(default_factory=dict)

    @property
    def device_progress(self) -> dict[ObjectId, Progress]:
        return {name: device.progress for name, device in self.devices.items()}

    @property
    def owners(self) -> set[NamespacedName]:
        return {NamespacedName(sync.metadata.namespace, sync.metadata.name) for sync in self.syncs}

    def list_objects(self) -> list[tuple[RegisteredKind, JsonObject]]:
        """Return the objects of the other jobs that the source's Syncs have applied."""
        owners = self.owners
        return [
            (kind, obj)
            for kind in filter(is_result, registry.KINDS)
            for obj in self.live.get_objects(kind.resource).values()
            if get_owning_sync(obj) in owners and kind.description.is_managed(obj)
        ]


@dataclass(frozen=True, slots=True)
class CommitHistory:
    """What Git says about a commit: its scope, and the commits after it.

    It adds or edits the `rollouts`, and later commits take the `removed_rollouts` out of Git.
    """

    commit: str
    scope: CommitScope
    later: frozenset[str]
    rollouts: frozenset[NamespacedName]
    removed_rollouts: frozenset[NamespacedName]


def list_recent_commits(store: ObjectStore, source: GitSource, tip: str) -> list[str]:
    """Return the latest accepted commits of the branch, oldest first. Those that a recovery skipped are left out."""
    root = source.spec.trust.root.commit if source.spec.trust else ""
    commits = [tip]
    while (
        len(commits) < MAX_COMMITS and commits[-1] != root and (base := _find_stored_base(store, source, commits[-1]))
    ):
        commits.append(base)
    return commits[::-1]


def load_history(
    store: ObjectStore, view: SourceView, commit: str, *, cache: DocumentCache, base: str = ""
) -> CommitHistory:
    """Read what a commit changes since `base`, or else by itself, and what the later commits have made of that."""

    def load_changes(old: str, new: str) -> ChangedSpecs:
        return load_changed_specs(store, old, new, cache=cache, preloads=False)

    if not base or not store.contains(base):
        base = _find_stored_base(store, view.source, commit)
    changed = load_changes(base, commit)
    key = NamespacedName(view.source.metadata.namespace, view.source.metadata.name)
    scope = build_scope(store, key, view.syncs, changed, base=base, commit=commit, cache=cache)
    scope = add_objects(scope, store, changed, view.syncs, cache, has_devices=view.has_devices)
    scope = update_inputs(scope, store, (commit, view.tip), view.syncs, cache)

    later = frozenset(list_commits_between(store, commit, view.tip))

    rollouts = list_requested_rollouts(store, changed.files if view.has_devices else (), view.syncs, cache)
    later_files = load_changes(commit, view.tip).files if rollouts else ()
    removed_rollouts = list_removed_rollouts(store, later_files, view.syncs, cache)
    return CommitHistory(commit, scope, later, rollouts, removed_rollouts)


def assess_tip(view: SourceView, undelivered: ChangedObjects) -> list[FollowStep]:
    """Return the steps of all Syncs, devices and other objects of a source, whichever commit changed them.

    `undelivered` is what has changed since the source was last delivered.
    """
    steps = []
    passage = build_passage(view.tip, (), view.syncs)
    for sync in view.syncs:
        held = frozenset(entry.file for entry in sync.status.held)
        if not sync.spec.dry_run:
            steps.append(assess_sync(sync, passage.commit, held, is_fresh=passage.is_fresh(sync), has_plain=True))

    # Until then, the results of the devices may be those of an earlier commit.
    applied = {sync.metadata.name for sync in view.syncs if sync.status.last_applied_revision == view.tip}
    if all(step.stage.is_final or step.name in applied for step in steps):
        steps += _assess_all_objects(view, undelivered)
        steps += _assess_all_devices(view, undelivered)
        steps += (config.step for config in view.configs.values())
        steps += (step for rollout in view.rollouts.values() if not rollout.has_ended for step in rollout.steps)
    return [*steps, *_assess_resolved_files(view.source, is_tip=True)]


def _assess_all_objects(view: SourceView, undelivered: ChangedObjects) -> Iterator[FollowStep]:
    """Yield the step of each object. A good status waits until it names the new version of each changed input."""
    changed = assess_objects(undelivered, view.live, view.owners, is_applied=True)
    waiting = {(step.kind, step.namespace, step.name): step for step in changed if step.stage is CommitStage.WAITING}
    rendering = {(sync.metadata.namespace, sync.metadata.name) for sync in view.syncs if is_present(sync.spec.render)}
    for kind, obj in view.list_objects():
        step = assess_object(kind, obj, view.live, is_rendered=get_owning_sync(obj) in rendering)
        yield waiting.get((step.kind, step.namespace, step.name), step)


def _assess_all_devices(view: SourceView, undelivered: ChangedObjects) -> Iterator[FollowStep]:
    edits = {name: undelivered.devices.get(name, DeviceEdit.DECLARED) for name in view.devices}
    return assess_devices(edits, view.device_progress, is_applied=True)


def assess_commit(view: SourceView, history: CommitHistory) -> list[FollowStep]:
    """Return the steps of the Syncs and devices that one commit changes."""
    scope = add_device_configs(history.scope, (config.decode() for config in view.configs.values()))
    scope = add_released_configs(scope, (config.decode() for config in view.configs.values() if config.was_released))
    rendered = (name for name, device in view.devices.items() if device.sync in scope.objects.rendering)
    scope = add_rendered_devices(scope, rendered)
    names = {key.name for key in scope.syncs}
    syncs = [sync for sync in view.syncs if sync.metadata.name in names]
    live = {key: view.configs[key].decode() for key in scope.configs if key in view.configs}
    passage = build_passage(history.commit, history.later, syncs, view.owners)
    assessment = assess_scope(scope, passage, live, view.live, view.device_progress)

    steps = assessment.list_steps()
    if assessment.is_applied:
        steps += _assess_rollouts(view, history)
    return [*steps, *_assess_resolved_files(view.source, is_tip=not history.later)]


def _assess_rollouts(view: SourceView, history: CommitHistory) -> Iterator[FollowStep]:
    for key in sorted(history.rollouts):
        if key in view.rollouts:
            yield from view.rollouts[key].steps
        elif key in history.removed_rollouts:
            yield FollowStep(ROLLOUT_KIND, *key, CommitStage.SUPERSEDED, message="a later commit removed it")
        else:
            yield FollowStep(ROLLOUT_KIND, *key, CommitStage.WAITING, message="the commit has not reached it yet")


def _assess_resolved_files(source: GitSource, *, is_tip: bool) -> Iterator[FollowStep]:
    """Yield a step unless the resolved files match the data. Only the tip is compared, so older commits wait."""
    stale = find_condition(source.status.conditions, RESOLVED_FILES_STALE)
    if stale is None or stale.status == "False":
        return
    step = FollowStep("GitSource", source.metadata.namespace, source.metadata.name, CommitStage.WAITING, stale.reason)
    if stale.reason != CHECKING_RESOLVED_FILES:
        step = replace(step, message=stale.message)
    yield replace(step, stage=CommitStage.BLOCKED) if is_tip and stale.status == "True" else step


def _find_stored_base(store: ObjectStore, source: GitSource, commit: str) -> str:
    """Return the commit's base, or "" if the clone ends before it."""
    base = find_base(store, source, commit)
    return base if base and store.contains(base) else ""
