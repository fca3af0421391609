"""Find the writes of earlier commits that a commit releases, on devices whose files it leaves alone. No I/O.

A consent, a revert or a fix ends a hold on all devices that it held. No status says which commit ended a hold, so:

- Only a commit that changes a device which lacked an earlier change can release others.
- A consent to an outage releases the whole commit that it is for.
- Any other earlier write counts from the moment at which it is seen to go on. One that stays held does not count.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.progress import assess_progress
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.workflows.follow.scope import CommitScope, list_live_ids
from gitops_ctl.workflows.follow.steps import FollowStep, describe_device, mark_window_waits

_HELD_STAGES: Final = (CommitStage.BLOCKED, CommitStage.HALTED, CommitStage.PAUSED)
_TURN_REASONS: Final = SLOT_REASONS | {
    GrantReason.CANARY_PENDING,
    GrantReason.BUDGET_EXHAUSTED,
    GrantReason.OTHER_WRITE_FIRST,
}
"""A write with one of these has its turn, or waits only for that."""


def may_release(
    store: ObjectStore,
    scope: CommitScope,
    changed: ChangedSpecs,
    syncs: Sequence[Sync],
    live: Mapping[ObjectId, JsonObject],
) -> bool:
    """Return True if the commit gives a consent or an opt-in, or changes a device that may have lacked a commit."""
    if not changed.parent:
        return False
    if any(scope.configs.values()):
        return True

    @cache
    def list_files_since(commit: str) -> set[str]:
        return {file.path for file in diff_trees(store, store.links(commit).tree, store.links(changed.parent).tree)}

    known = {spec.id for spec in changed.before}
    for spec in changed.after:
        if spec.id not in known:  # a new device has held nothing
            continue
        for key in live.keys() & list_live_ids(spec, syncs):
            had = _find_earlier_commit(LiveConfig(live[key]), scope)
            if not had or not store.contains(had) or spec.file in list_files_since(had):
                return True
    return False


def _find_earlier_commit(live: LiveConfig, scope: CommitScope) -> str:
    """Return the last commit that a device had, apart from the followed ones; "" if its status does not tell."""
    written = (write.commit for write in live.status.history if write.result == "Applied")
    known = (live.status.last_applied_commit, *written)
    return next((commit for commit in known if commit and commit not in scope.commits), "")


def list_consented_commits(
    changed: ChangedSpecs, syncs: Sequence[Sync], live: Mapping[ObjectId, JsonObject]
) -> Iterator[str]:
    """Yield the earlier commits to whose outage a commit consents."""
    before = {spec.id: spec.settings.get(ANNOTATION_ALLOW_OUTAGE) for spec in changed.before}
    for spec in changed.after:
        consent = spec.settings.get(ANNOTATION_ALLOW_OUTAGE)
        if spec.id not in changed.kept or not consent or consent == before.get(spec.id):
            continue
        for key in live.keys() & list_live_ids(spec, syncs):
            yield LiveConfig(live[key]).last_grant.commit or ""


@dataclass(slots=True)
class ReleasedWrites:
    """The devices with a write of an earlier commit that is `watched`. Those in `released` are followed.

    `watched` has the generation of each. Another generation is the change of a later commit, and is not followed.
    """

    consented_commits: frozenset[str] = frozenset()
    watched: dict[ObjectId, int] = field(default_factory=dict)
    released: set[ObjectId] = field(default_factory=set)

    def watch(self, config: JsonObject) -> None:
        """Watch an enforced configuration from an earlier commit, if the followed commit may release its write."""
        key = ObjectId.from_object(config)
        step = _assess(config)
        if LiveConfig(config).last_grant.commit in self.consented_commits:
            self.released.add(key)
        elif step.stage.is_final and step.stage not in _HELD_STAGES:
            return
        self.watched[key] = LiveConfig(config).generation

    def list_steps(self, live: Mapping[ObjectId, JsonObject]) -> Iterator[FollowStep]:
        """Yield the step of each write that is released by now."""
        for key, generation in self.watched.items():
            if key not in live or LiveConfig(live[key]).generation != generation:
                continue
            step = _assess(live[key])
            if _goes_on(step):
                self.released.add(key)
            if key in self.released:
                # Its window can be that of another Sync, whose opening time is not known here.
                yield from mark_window_waits([step])


def _goes_on(step: FollowStep) -> bool:
    """Return True unless a write is held, replaced by a later one, or waits for something else than its turn."""
    if step.stage is CommitStage.WAITING:
        return step.reason in _TURN_REASONS
    return step.stage not in (*_HELD_STAGES, CommitStage.SUPERSEDED)


def _assess(config: JsonObject) -> FollowStep:
    return describe_device(assess_progress(config, commits=(), keeps_spec=True), config)
