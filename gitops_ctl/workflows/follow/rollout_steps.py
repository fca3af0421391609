"""Turn a software rollout into steps of a commit, for the commit's status and the condition Delivered."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.devices.config.explain.commit_specs import load_rollouts
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.names import ROLLOUT_KIND, UPGRADE_KIND
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import (
    decide_standing,
)
from gitops_ctl.devices.upgrades.job import assess_rollout
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.trust.attribution.declared import SyncOwner, parse_owner
from gitops_ctl.workflows.follow.steps import FollowStep, build_step, get_target_namespace, reads_file

_WRITING_PHASES: Final = ("Admitted", "Running", "Soaking", "Cancelling")


@dataclass(frozen=True, slots=True)
class WatchedRollout:
    """A live rollout, reduced to its own step and those of its devices."""

    owner: SyncOwner | None
    generation: int
    has_ended: bool
    steps: tuple[FollowStep, ...]


def trim_rollout(obj: JsonObject) -> WatchedRollout:
    """Reduce a live rollout to its cache entry."""
    key = NamespacedName.from_object(obj)
    generation = get_int(obj, "metadata", "generation")
    summary = rollout_summary(obj, {})
    own = build_step(ROLLOUT_KIND, *key, assess_rollout(obj))

    finished = _list_finished(obj)
    devices = (_assess_device(device, own, finished) for device in get_objects(summary, "devices"))
    return WatchedRollout(parse_owner(obj), generation, decide_standing(summary).has_ended, (own, *devices))


def _list_finished(rollout: JsonObject) -> set[str]:
    """Return the devices that have succeeded, without those whose reload is still to come."""
    spec = get_object(rollout, "spec")
    status = get_object(rollout, "status")
    targets = [target for target in get_objects(status, "targets") if get_str(target, "phase") == "Succeeded"]
    has_activations = get_object(spec, "plan", "activationWindow") or get_object(spec, "activationApproval")
    if has_activations:
        planned = get_objects(status, "frozenPlan", "targets")
        activations = {activation_child_name(get_str(target, "childName")) for target in planned}
        targets = [target for target in targets if get_str(target, "leafName") in activations]
    return {get_str(target, "deviceName") for target in targets}


def _assess_device(device: JsonObject, rollout: FollowStep, finished: set[str]) -> FollowStep:
    """Return the step of a device. One that has not started shares the stage of its rollout."""
    step = FollowStep(UPGRADE_KIND, rollout.namespace, get_str(device, "device"), rollout.stage)
    phase = get_str(device, "phase")
    if step.name in finished:
        return replace(step, stage=CommitStage.APPLIED)
    if phase in _WRITING_PHASES:
        return replace(step, stage=CommitStage.WRITING)
    if phase == "Failed":
        reason = get_str(device, "reason")
        return replace(step, stage=CommitStage.FAILED, reason=reason, message=get_str(device, "message"))
    return step


def list_requested_rollouts(
    store: ObjectStore, changes: Iterable[PathChange], syncs: Sequence[Sync], cache: DocumentCache
) -> frozenset[NamespacedName]:
    """Return the rollouts that the changes add or edit. A cancellation asks nothing of a device, and is left out."""
    old, new = _load_specs(store, changes, syncs, cache)
    edited = (key for key, spec in new.items() if spec != old.get(key))
    return frozenset(key for key in edited if not get_bool(new[key], "control", "cancel"))


def list_removed_rollouts(
    store: ObjectStore, changes: Iterable[PathChange], syncs: Sequence[Sync], cache: DocumentCache
) -> frozenset[NamespacedName]:
    """Return the rollouts that the changes take out of Git."""
    old, new = _load_specs(store, changes, syncs, cache)
    return frozenset(old.keys() - new.keys())


def _load_specs(
    store: ObjectStore, changes: Iterable[PathChange], syncs: Sequence[Sync], cache: DocumentCache
) -> tuple[dict[NamespacedName, JsonObject], dict[NamespacedName, JsonObject]]:
    """Return the specs of the rollouts in the changed files that a Sync reads, before and after."""
    old: dict[NamespacedName, JsonObject] = {}
    new: dict[NamespacedName, JsonObject] = {}
    for change in changes:
        namespaces = {get_target_namespace(sync) for sync in syncs if reads_file(sync, change.path)}
        for specs, entry in ((old, change.old), (new, change.new)):
            for document in load_rollouts(store, change.path, entry, cache):
                keys = (NamespacedName(document.id.namespace or name, document.id.name) for name in namespaces)
                specs.update(dict.fromkeys(keys, get_object(document.tree, "spec")))
    return old, new
