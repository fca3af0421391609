"""Say how far a commit got, for `follow`, the forge and the web view. They differ only in what they have read. No I/O."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.jobs.state import LiveObjects, Progress
from gitops_ctl.workflows.follow.devices import assess_devices
from gitops_ctl.workflows.follow.objects import assess_objects
from gitops_ctl.workflows.follow.scope import CommitScope, assess_configs
from gitops_ctl.workflows.follow.steps import FollowedCommit, FollowStep, assess_sync, has_applied


@dataclass(frozen=True, slots=True)
class CommitPassage:
    """An accepted commit and the Syncs that it passes through.

    Attributes:
        later: the accepted commits after it.
        is_fresh: whether the status of a Sync is known to be newer than the commit.
        owners: all Syncs of its source.
    """

    commit: FollowedCommit
    later: Collection[str]
    syncs: Sequence[Sync]
    is_fresh: Callable[[Sync], bool]
    owners: Collection[NamespacedName]


@dataclass(frozen=True, slots=True)
class CommitAssessment:
    """The steps of a commit's Syncs, devices and other objects. `is_applied` means that all its Syncs have applied it."""

    syncs: Sequence[FollowStep]
    configs: Mapping[ObjectId, FollowStep]
    objects: Sequence[FollowStep]
    is_applied: bool

    def list_steps(self) -> list[FollowStep]:
        return [*self.syncs, *self.configs.values(), *self.objects]


def build_passage(
    commit: str, later: Collection[str], syncs: Sequence[Sync], owners: Collection[NamespacedName] = ()
) -> CommitPassage:
    """Return the passage for a reader that asks no Sync to reconcile. A Sync counts once it has attempted the commit."""
    followed = FollowedCommit(commit, lambda _commit, revision: revision == commit or revision in later)

    def is_fresh(sync: Sync) -> bool:
        return followed.is_in(sync.status.last_attempted_revision or "")

    return CommitPassage(followed, later, syncs, is_fresh, owners)


def assess_scope(
    scope: CommitScope,
    passage: CommitPassage,
    configs: Mapping[ObjectId, JsonObject],
    live: LiveObjects,
    devices: Mapping[ObjectId, Progress],
) -> CommitAssessment:
    """Return how far a commit got in all that it changes. The Syncs must have been read before the other objects."""
    commit = passage.commit
    syncs = [
        assess_sync(sync, commit, scope.files, is_fresh=passage.is_fresh(sync), has_plain=scope.objects.has_plain)
        for sync in passage.syncs
    ]
    is_applied = has_applied(passage.syncs, syncs, commit)
    written = assess_configs(scope, configs, is_applied=is_applied, later=passage.later)
    objects = assess_objects(scope.objects, live, passage.owners, is_applied=is_applied)
    objects += assess_devices(scope.objects.devices, devices, is_applied=is_applied)
    return CommitAssessment(syncs, written, [*objects, *scope.unread], is_applied)
