"""Find the Syncs and device configurations that a commit affects, and judge them. `follow` and the manager share this."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.object_names import validate_name, validate_namespace
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.ids import NamespacedName, ObjectId, split_numbers
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object
from gitops_ctl.core.repository.history import list_commits_between, list_reachable
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_devices
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.live_config import is_present
from gitops_ctl.devices.config.explain.progress import assess_progress, is_released_by
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.jobs.state import CommitStage, get_key
from gitops_ctl.kube.resources import DEVICE, TALOS_CLUSTER
from gitops_ctl.workflows.changes.documents import load_changed_documents
from gitops_ctl.workflows.changes.migrations import find_changed_migrations
from gitops_ctl.workflows.follow.objects import ChangedObjects, DeviceEdit, describe_unassessed, find_changed_objects
from gitops_ctl.workflows.follow.steps import (
    FollowReason,
    FollowStep,
    describe_device,
    get_target_namespace,
    reads_file,
)
from gitops_ctl.workflows.upgrade.labels import drop_upgrade_labels

_MAINTENANCE_FIELDS: Final = ("machineConfig", "kubernetes")


@dataclass(frozen=True, slots=True)
class CommitScope:
    """The files, Syncs and device configurations of one GitSource that a commit affects.

    Attributes:
        commits: the commit with those that it merges.
        configs: for each configuration, whether it keeps the spec of an earlier commit.
        devices: the CiscoDevices in modified files.
        unread: the steps of the changed configurations if no Sync reads any, and of devices that the user cannot read.
        objects: all else that it changes.
        edits_network: it changes declared cables or facts, which can end the hold of any device.
    """

    source: NamespacedName
    commits: frozenset[str]
    files: frozenset[str]
    syncs: tuple[NamespacedName, ...]
    configs: dict[ObjectId, bool]
    devices: frozenset[NamespacedName]
    unread: tuple[FollowStep, ...]
    objects: ChangedObjects = field(default_factory=ChangedObjects)
    edits_network: bool = False


def find_base(store: ObjectStore, source: GitSource, commit: str) -> str:
    """Return the commit that was accepted before `commit`: the base of a recovery, the first parent, or ""."""
    records = source.status.accepted.recoveries if source.status.accepted else ()
    bases = [record.base for record in records if record.commit == commit]
    return next(iter((*bases, *store.links(commit).parents)), "")


def build_scope(  # noqa: PLR0913 - the cache only saves reads
    store: ObjectStore,
    source: NamespacedName,
    syncs: Iterable[Sync],
    changed: ChangedSpecs,
    *,
    base: str,
    commit: str,
    cache: DocumentCache | None = None,
) -> CommitScope:
    """Return the scope of `changed`, the changes from `base` to `commit`. Complete it with `add_device_configs`."""
    files = frozenset(file.path for file in changed.files)
    readers = [
        sync
        for sync in syncs
        if sync.spec.source_ref.name == source.name
        and (is_present(sync.spec.render) or any(reads_file(sync, file) for file in files))
    ]

    configs = {key: spec.id in changed.kept for spec in changed.after for key in list_live_ids(spec, readers)}
    unread = () if configs else tuple(map(_describe_unread, changed.after))
    devices = frozenset(
        NamespacedName(document.id.namespace or get_target_namespace(sync), document.id.name)
        for file in changed.files
        if file.old is not None and not _is_only_labelled(store, file, cache)
        for document in load_devices(store, file.path, file.new, cache)
        for sync in readers
        if reads_file(sync, file.path)
    )

    commits = list_commits_between(store, base, commit) if base else list_reachable(store, [commit])
    keys = tuple(NamespacedName(sync.metadata.namespace, sync.metadata.name) for sync in readers)
    return CommitScope(source, frozenset(commits), files, keys, configs, devices, unread)


def add_objects(
    scope: CommitScope,
    store: ObjectStore,
    changed: ChangedSpecs,
    syncs: Iterable[Sync],
    cache: DocumentCache,
    *,
    has_devices: bool = True,
) -> CommitScope:
    """Add the changed objects of the other jobs. Without `has_devices`, the devices are among those."""
    readers = [sync for sync in syncs if (sync.metadata.namespace, sync.metadata.name) in scope.syncs]
    files = [file for file in changed.files if any(reads_file(sync, file.path) for sync in readers)]
    objects = find_changed_objects(*load_changed_documents(store, files, cache), readers, has_devices=has_devices)

    # These have a step already.
    passed = {("GitSource", *scope.source), *(("Sync", *key) for key in scope.syncs)}
    declared = {name: is_kept for name, is_kept in objects.declared.items() if name[1:] not in passed}
    scope = replace(scope, objects=replace(objects, declared=declared))
    return scope if has_devices else replace(scope, configs={}, devices=frozenset(), unread=())


def update_inputs(
    scope: CommitScope, store: ObjectStore, commits: tuple[str, str], syncs: Sequence[Sync], cache: DocumentCache
) -> CommitScope:
    """Give each input the version that it has in the second, later commit. A status names only the newest one."""
    if not scope.objects.inputs:
        return scope
    changes = diff_trees(store, *(store.links(commit).tree for commit in commits))
    files = [file for file in changes if file.path in scope.files]
    later = find_changed_objects(*load_changed_documents(store, files, cache), syncs).inputs
    newest = {item.name: item.new for item in later}
    inputs = [replace(item, new=newest.get(item.name, item.new)) for item in scope.objects.inputs]
    return replace(scope, objects=replace(scope.objects, inputs=inputs))


def find_only_steered(store: ObjectStore, files: Sequence[PathChange], cache: DocumentCache) -> set[NamespacedName]:
    """Return the TalosClusters whose migration these files start or control, without a new request for maintenance."""
    old, new = load_changed_documents(store, files, cache)
    steered = set(find_changed_migrations(store, files))
    for name, document in new.items():
        before = old[name].tree if name in old else EMPTY
        is_edited = (
            get_object(document.tree, "spec", key) not in (EMPTY, get_object(before, "spec", key))
            for key in _MAINTENANCE_FIELDS
        )
        if name.group_kind == TALOS_CLUSTER.gvk.group_kind and any(is_edited):
            steered.discard(NamespacedName(name.namespace, name.name))
    return steered


def _is_only_labelled(store: ObjectStore, file: PathChange, cache: DocumentCache | None) -> bool:
    """Return True if the devices of a file only got the labels of an upgrade, for which no write waits."""
    old, new = ([item.tree for item in load_devices(store, file.path, entry, cache)] for entry in (file.old, file.new))
    return old != new and list(map(drop_upgrade_labels, old)) == list(map(drop_upgrade_labels, new))


def list_live_ids(spec: DeclaredSpec, syncs: Iterable[Sync]) -> Iterator[ObjectId]:
    """Yield the objects that these Syncs make of a configuration in Git."""
    for sync in syncs:
        if reads_file(sync, spec.file):
            namespace = validate_namespace(spec.namespace or get_target_namespace(sync))
            yield spec.id._replace(namespace=namespace, name=validate_name(spec.name))


def add_device_configs(scope: CommitScope, live: Iterable[JsonObject]) -> CommitScope:
    """Add the enforced configurations of the scope's CiscoDevices, whose write may have waited for this commit.

    Git does not show which rendered configurations a commit changes, so all of those are added too.
    """
    if not scope.devices and not scope.objects.rendering:
        return scope
    added = {}
    for config in live:
        key = ObjectId.from_object(config)
        spec = view_config(config).spec
        is_released = (key.namespace, spec.device_ref.name) in scope.devices and spec.drift_policy == "revert"
        if is_released or get_owning_sync(config) in scope.objects.rendering:
            added[key] = True
    return replace(scope, configs=added | scope.configs, unread=() if added else scope.unread)


def add_released_configs(scope: CommitScope, live: Iterable[JsonObject]) -> CommitScope:
    """Add the configurations whose hold the commit has ended, although it leaves their files alone."""
    released = (ObjectId.from_object(config) for config in live if is_released_by(config, scope.commits))
    return replace(scope, configs=dict.fromkeys(released, False) | scope.configs)


def add_rendered_devices(scope: CommitScope, live: Iterable[ObjectId]) -> CommitScope:
    """Add the `live` CiscoDevices of the Syncs that render. Git does not show which of them a commit changes."""
    devices = {**dict.fromkeys(live, DeviceEdit.DECLARED), **scope.objects.devices}
    return replace(scope, objects=replace(scope.objects, devices=devices))


def add_unread_devices(scope: CommitScope, readable: Iterable[JsonObject]) -> CommitScope:
    """Add a step for each changed CiscoDevice without a `readable` configuration, for a user who may not list some."""
    known = {(get_key(config)[0], view_config(config).spec.device_ref.name) for config in readable}
    cause = "its configuration cannot be read, for lack of a permission"
    unknown = (ObjectId(*DEVICE.gvk.group_kind, *key) for key in sorted(scope.devices) if key not in known)
    return replace(scope, unread=(*scope.unread, *(describe_unassessed(name, cause) for name in unknown)))


def assess_configs(
    scope: CommitScope, live: Mapping[ObjectId, JsonObject], *, is_applied: bool, later: Collection[str]
) -> dict[ObjectId, FollowStep]:
    """Return the step of each configuration in the scope. `later` are the accepted commits after the followed one."""
    steps = {}
    for key, keeps_spec in sorted(
        scope.configs.items(), key=lambda item: (item[0].namespace, split_numbers(item[0].name))
    ):
        if key not in live and is_applied:
            message = "the system does not have this configuration; a later commit may have removed it"
            steps[key] = FollowStep(*key[1:], CommitStage.BLOCKED, FollowReason.NOT_FOUND.value, message)
        elif key not in live or (keeps_spec and not is_applied):
            message = "the commit has not reached it yet"
            steps[key] = FollowStep(*key[1:], CommitStage.WAITING, message=message, is_reached=False)
        else:
            progress = assess_progress(live[key], commits=scope.commits, later=later, keeps_spec=keeps_spec)
            steps[key] = describe_device(progress, live[key])
    return steps


def _describe_unread(spec: DeclaredSpec) -> FollowStep:
    return FollowStep(*spec.id[1:], CommitStage.BLOCKED, FollowReason.NOT_SYNCED.value, f"no Sync reads {spec.file}")
