"""Track how far each commit got on the devices, and list the recent commits and writes, for the web UI. No I/O."""

import heapq
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from itertools import chain
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.ids import NamespacedName, ObjectId, split_numbers
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.reasons import load_meanings
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.progress import ConfigProgress, assess_progress, list_commits
from gitops_ctl.jobs.registry import KINDS, get_description
from gitops_ctl.jobs.state import CommitStage, Key, Progress
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, SYNC
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.web.commits import CommitRow
from gitops_ctl.web.snapshot import Snapshot
from gitops_ctl.workflows.follow.assessment import assess_scope, build_passage
from gitops_ctl.workflows.follow.devices import assess_device
from gitops_ctl.workflows.follow.objects import ChangedObjects, DeviceEdit, is_result
from gitops_ctl.workflows.follow.scope import CommitScope

_STAGES: Final = tuple(CommitStage)
_COLORS: Final = {
    **{stage: "False" if stage.is_failure else "Unknown" for stage in CommitStage},
    **dict.fromkeys((CommitStage.APPLIED, CommitStage.UNCHANGED), "True"),
    **dict.fromkeys((CommitStage.COMPARED, CommitStage.PAUSED, CommitStage.SUPERSEDED), "neutral"),
}


@lru_cache(maxsize=256)
def explain_reason(reason: str) -> str:
    """Return the first sentence of the manual's explanation of an IOSXEConfig's reason code; "" if it has none.

    It is for records that keep no message.
    """
    meanings = load_meanings().get(reason, ())
    meaning = next((item.meaning for item in meanings if "IOSXEConfig" in item.where), "")
    return meaning.partition(". ")[0].removesuffix(".").replace("`", "")


def get_stage_color(stage: CommitStage | None) -> str:
    """Return the color of a stage's badge: `True`, `False`, `Unknown` or `neutral`."""
    return _COLORS[stage] if stage else "neutral"


@dataclass(frozen=True, slots=True)
class CommitDevice:
    """A device configuration that a commit affects, and how far the commit got on it.

    Attributes:
        spec: what the commit declares, or removes; None if only the status of the object names the commit.
        progress: None if the commit is not in force for it. `note` then says why.
        is_accepted: False if the commit was sent to no device.
    """

    key: Key
    device: str
    spec: DeclaredSpec | None
    progress: ConfigProgress | None
    note: str = ""
    is_accepted: bool = True

    @property
    def stage(self) -> CommitStage | None:
        return self.progress.stage if self.progress else None

    @property
    def stage_name(self) -> str:
        """The word on the badge. A device that has left Git took along its record of what it was sent."""
        if self.stage:
            return self.stage.value
        return "Unmanaged" if self.is_accepted else "NotApplied"

    @property
    def color(self) -> str:
        return "Unknown" if self.progress and self.progress.held_by else get_stage_color(self.stage)

    def describe(self) -> str:
        """Return why the device is at its stage, as `reason: message`, or else the note.

        For a halted device, the advice after the first `; ` is cut: the page of the device that failed shows it.
        """
        if self.progress is None:
            return self.note
        message = (
            self.progress.message.partition("; ")[0] if self.stage is CommitStage.HALTED else self.progress.message
        )
        return ": ".join(filter(None, (self.progress.reason, message or explain_reason(self.progress.reason))))


@dataclass(frozen=True, slots=True)
class TrackedCommit:
    """A commit with the number of devices at each stage, worst first.

    Attributes:
        undelivered: the summaries of its Syncs and other objects that fail or wait.
        is_stopped: one of those has failed or needs a person.
        held_by: the commits that it waits behind, if nothing else blocks it on a device.
    """

    source: Key
    row: CommitRow
    stages: tuple[tuple[CommitStage, int], ...]
    undelivered: Sequence[JsonObject] = ()
    is_stopped: bool = False
    held_by: tuple[str, ...] = ()

    def get_color(self, stage: CommitStage) -> str:
        """Return the color of the devices at a stage. Waiting behind another commit is no failure of this one."""
        if stage is CommitStage.NOT_ASSESSED:
            return "neutral"  # as for each commit that is older than the record
        return "Unknown" if stage is CommitStage.BLOCKED and self.held_by else get_stage_color(stage)

    @property
    def ready(self) -> str:
        """The readiness that colors the commit's badge.

        It is that of `row`, but `neutral` instead of `True` unless all has arrived, from resolved files that are current.
        """
        is_open = self.undelivered or any(get_stage_color(stage) != "True" for stage, _ in self.stages)
        return "neutral" if (is_open or self.row.is_stale) and self.row.ready == "True" else self.row.ready


@dataclass(frozen=True, slots=True)
class Activity:
    """An entry of the recent activity: a commit, or a device write without one (drift repair or changed secret)."""

    time: str
    commit: TrackedCommit | None = None
    config: JsonObject | None = None
    write: JsonObject | None = None


def count_stages(stages: Iterable[CommitStage | None]) -> tuple[tuple[CommitStage, int], ...]:
    """Return the number of devices at each stage, worst first."""
    counts = Counter(stages)
    return tuple((stage, counts[stage]) for stage in _STAGES if counts[stage])


class CommitTracker:
    """Finds how far each commit got on the devices, from the configurations in one snapshot."""

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        self._configs = snapshot.configs

    @cached_property
    def _keys_by_commit(self) -> Mapping[str, list[Key]]:
        result: dict[str, list[Key]] = {}
        for key, config in self._configs.items():
            for commit in list_commits(config):
                result.setdefault(commit, []).append(key)
        return result

    def find_sources(self, commit: str) -> set[Key]:
        """Return the keys of the GitSources that own the device configurations whose status names a commit."""
        return {owner for key in self._keys_by_commit.get(commit, ()) if (owner := self._owners[key])}

    def track(self, source: Key, row: CommitRow) -> TrackedCommit:
        """Return how far a commit got, as `follow` does, but from the status of the objects alone."""
        snapshot = self._snapshot
        syncs = self._list_syncs(source) if row.verdict == "Accepted" else []
        keys, unrecorded = self._find_affected(source, row)
        configs = {ObjectId.from_object(self._configs[key]): self._configs[key] for key in keys}
        kept = dict(zip(configs, keys.values(), strict=True))

        # Other objects keep no record of earlier commits, so only the newest one answers for them.
        is_newest = get_str(snapshot.get_object(GIT_SOURCE, *source), "status", "accepted", "revision") == row.commit
        devices = self._assess_devices(source) if is_newest else {}
        edits = dict.fromkeys(devices, DeviceEdit.DECLARED)
        objects = (
            ChangedObjects(self._list_results(source), has_plain=True, devices=edits) if is_newest else ChangedObjects()
        )
        held = frozenset(entry.file for sync in syncs for entry in sync.status.held)
        name = NamespacedName(*source)
        scope = CommitScope(name, frozenset(row.commits), held, (), kept, frozenset(), (), objects)
        assessment = assess_scope(scope, build_passage(row.commit, row.later, syncs), configs, snapshot, devices)

        others = (*assessment.syncs, *assessment.objects)
        lacking = [step for step in others if get_stage_color(step.stage) in ("False", "Unknown")]
        undelivered = [
            snapshot.get_summaries(get_description(step.kind).resource)[step.namespace, step.name] for step in lacking
        ]
        steps = assessment.configs.values()
        stages = count_stages((*(step.stage for step in steps), *[CommitStage.NOT_ASSESSED] * unrecorded))
        holders = {step.held_by for step in steps if step.stage is CommitStage.BLOCKED}
        held_by = () if () in holders else tuple(dict.fromkeys(chain.from_iterable(sorted(holders))))
        return TrackedCommit(source, row, stages, undelivered, any(step.stage.is_failure for step in lacking), held_by)

    def _find_affected(self, source: Key, row: CommitRow) -> tuple[dict[Key, bool], int]:
        """Return the configurations that a commit affects, each with whether it leaves their spec alone.

        Those that have a later spec and no record of it are only counted, which keeps a long list quick.
        """
        keys = dict.fromkeys(self._find_recorded(source, row.commits), False)
        if row.verdict != "Accepted":
            return keys, 0
        own = self._list_by_name(source)
        unrecorded = 0
        for name, keeps_spec in row.configs.items():
            key = (name.namespace, name.name) if name.namespace else own.get(name.name)
            if key is None or key not in self._configs or not self._belongs_to(key, source):
                continue
            if keeps_spec or key in keys or get_str(self._configs[key], "status", "grant", "commit") not in row.later:
                keys[key] = keeps_spec
            else:
                unrecorded += 1
        return keys, unrecorded

    def _list_by_name(self, source: Key) -> dict[str, Key]:
        """Return the configurations of a source by name, for a document that gets the namespace of its Sync."""
        return {key[1]: key for key, owner in self._owners.items() if owner in (None, source)}

    def _list_syncs(self, source: Key) -> list[Sync]:
        syncs = (view_as(Sync, obj) for obj in self._snapshot.get_objects(SYNC).values())
        own = (sync for sync in syncs if (sync.metadata.namespace, sync.spec.source_ref.name) == source)
        return [sync for sync in own if not sync.spec.dry_run]

    def _assess_devices(self, source: Key) -> dict[ObjectId, Progress]:
        return {
            ObjectId(*DEVICE.gvk.group_kind, *key): assess_device(obj)
            for key, obj in self._snapshot.get_objects(DEVICE).items()
            if (owner := parse_owner(obj)) and (owner.namespace, owner.source) == source
        }

    def _list_results(self, source: Key) -> dict[ObjectId, bool]:
        """Return the objects of the other jobs that the source's Syncs have applied, as `ChangedObjects.declared`."""
        return {
            ObjectId(*kind.resource.gvk.group_kind, *key): True
            for kind in filter(is_result, KINDS)
            for key, obj in self._snapshot.get_objects(kind.resource).items()
            if (owner := parse_owner(obj)) and (owner.namespace, owner.source) == source
        }

    def list_devices(
        self, source: Key, row: CommitRow, changed: ChangedSpecs | None, later: Collection[str]
    ) -> list[CommitDevice]:
        """Return the device configurations that a commit changed, or whose status names it, worst stage first.

        `changed` is what the commit changed, or None without a checkout. `later` holds the accepted commits after it.
        """
        devices = {item.key: item for item in self._list_changed(source, row, changed, later)} if changed else {}
        for key in self._find_recorded(source, row.commits) - devices.keys():
            progress = assess_progress(self._configs[key], commits=row.commits, later=later)
            devices[key] = CommitDevice(key, progress.device, None, progress)
        return sorted(
            devices.values(),
            key=lambda item: (
                _STAGES.index(item.stage or CommitStage.SUPERSEDED),
                split_numbers(item.device),
                item.key,
            ),
        )

    def find_running(self) -> tuple[str, list[CommitDevice]]:
        """Return the commit for which the most enforced devices wait or are being written, with all its devices.

        Returns `("", [])` if no commit is being applied.
        """
        running: Counter[tuple[str, Key]] = Counter()
        for key in self._configs.keys() - self._undecided:
            config = self._configs[key]
            commit = get_str(config, "status", "grant", "commit")
            is_enforced = get_bool(self._snapshot.config_summaries[key], "enforced")
            if commit and is_enforced and not assess_progress(config, commits=(commit,)).stage.is_final:
                running[commit, self._owners[key] or ("", "")] += 1
        if not running:
            return "", []
        commit, source = max(running, key=lambda item: (running[item], item))
        return commit, self.list_devices(source, CommitRow(commit, "Accepted", "True"), None, ())

    def list_activity(self, commits: Iterable[TrackedCommit], *, limit: int) -> list[Activity]:
        """Return the newest `limit` entries among the commits and the device writes that no commit triggered."""
        writes = (
            Activity(get_str(write, "at"), config=config, write=write)
            for config in self._snapshot.config_summaries.values()
            for write in get_objects(config, "history")
            if get_str(write, "trigger", default="Change") != "Change"
        )
        entries = (*(Activity(commit.row.time, commit) for commit in commits if commit.row.time), *writes)
        return heapq.nlargest(limit, entries, key=lambda entry: entry.time)

    def _belongs_to(self, key: Key, source: Key) -> bool:
        return self._owners[key] in (None, source)

    @cached_property
    def _owners(self) -> Mapping[Key, Key | None]:
        owners = {key: parse_owner(config) for key, config in self._configs.items()}
        return {key: (owner.namespace, owner.source) if owner else None for key, owner in owners.items()}

    @cached_property
    def _undecided(self) -> set[Key]:
        return {
            key
            for key, config in self._configs.items()
            if get_int(config, "status", "grant", "generation") != get_int(config, "metadata", "generation")
        }

    def _find_newest_commit(self, source: Key) -> str:
        keys = (key for key in self._configs.keys() - self._undecided if self._belongs_to(key, source))
        grants = (get_object(self._configs[key], "status", "grant") for key in keys)
        return max(((get_str(grant, "since"), get_str(grant, "commit")) for grant in grants), default=("", ""))[1]

    def _find_recorded(self, source: Key, commits: Sequence[str]) -> set[Key]:
        keys = {key for commit in commits for key in self._keys_by_commit.get(commit, ())}
        if self._undecided and self._find_newest_commit(source) in commits:
            keys |= self._undecided  # in a large change, a device has no grant before its turn
        return {key for key in keys if self._belongs_to(key, source)}

    def _list_changed(
        self, source: Key, row: CommitRow, changed: ChangedSpecs, later: Collection[str]
    ) -> Iterator[CommitDevice]:
        declared = {spec.id for spec in changed.after}
        own = self._list_by_name(source)
        for spec in (*changed.after, *(spec for spec in changed.before if spec.id not in declared)):
            key = (spec.namespace, spec.name) if spec.namespace else own.get(spec.name, (source[0], spec.name))
            item = CommitDevice(key, spec.device, spec, None)
            if row.ready != "True":
                yield replace(item, note="the commit is not accepted, so nothing was sent", is_accepted=False)
            elif spec.id not in declared:
                yield replace(item, note="no longer managed; the device keeps its configuration")
            elif key not in self._configs or not self._belongs_to(key, source):
                yield replace(item, note="it was renamed or retired since, or you may not see it")
            else:
                keeps_spec = spec.id in changed.kept
                progress = assess_progress(self._configs[key], commits=row.commits, later=later, keeps_spec=keeps_spec)
                yield replace(item, progress=progress)
