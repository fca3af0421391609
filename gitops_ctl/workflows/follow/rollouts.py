"""Poll software rollouts until each has ended or needs a person, and report each step of their devices."""

from collections.abc import Callable, Collection, Iterable
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.repository.store import EMPTY_TREE, ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.devices.model.names import ROLLOUT_KIND, ROLLOUT_UID_KEY, UPGRADE_KIND
from gitops_ctl.devices.model.reload_window import find_bounds
from gitops_ctl.devices.upgrades.explain.progress import describe_device, rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import RolloutStanding, decide_standing, describe_next_step
from gitops_ctl.devices.upgrades.job import add_pull_request
from gitops_ctl.documents.edit.location import list_documents
from gitops_ctl.kube.resources import PROPOSAL, ROLLOUT, UPGRADE
from gitops_ctl.kube.write_holds import fetch_holds
from gitops_ctl.workflows.follow.objects import describe_unassessed
from gitops_ctl.workflows.follow.polling import poll_until
from gitops_ctl.workflows.follow.steps import FollowResult, FollowStep
from gitops_ctl.workflows.status.objects import list_installed_objects, list_visible_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_PATIENCE_S: Final = 120.0
"""How long a rollout may stand still. A failed preflight is repeated after a minute."""
_QUIET_S: Final = 15.0
_WINDOW_WAIT_S: Final = 600.0
_RESULTS: Final = {
    RolloutStanding.SUCCEEDED: FollowResult.LANDED,
    RolloutStanding.CANCELLED: FollowResult.NOT_WRITTEN,
    RolloutStanding.CANARIES_PASSED: FollowResult.NOT_WRITTEN,
    RolloutStanding.AWAITING_APPROVAL: FollowResult.NOT_APPROVED,
    RolloutStanding.RUNNING: FollowResult.TIMED_OUT,
    RolloutStanding.SCHEDULED: FollowResult.TIMED_OUT,
}
_WORST_FIRST: Final = ("Stopped", "Stale", "NotApproved", "TimedOut", "NotWritten", "Landed")


def select_changed(store: ObjectStore, base: str, commit: str, live: Iterable[JsonObject]) -> list[JsonObject]:
    """Return the live rollouts whose file changed from `base`, by default the first parent, to `commit`."""
    declared = list_changed_rollouts(store, base, commit)
    keyed = ((NamespacedName.from_object(obj), obj) for obj in live)
    return [obj for key, obj in keyed if key in declared or ("", key.name) in declared]


def list_changed_rollouts(store: ObjectStore, base: str, commit: str) -> set[tuple[str, str]]:
    """Return the namespace and name of each rollout in the changed files. A document may name no namespace."""
    base = base or next(iter(store.links(commit).parents), "")
    declared = set()
    for change in diff_trees(store, store.links(base).tree if base else EMPTY_TREE, store.links(commit).tree):
        is_manifest = change.path.endswith((".yaml", ".yml", ".json"))
        if change.new and is_manifest and b"IOSXESoftware" in (data := store.blob(change.new.id)):
            ids = (document.id for document in list_documents(Path(change.path), data))
            declared |= {(item.namespace, item.name) for item in ids if item.kind in (ROLLOUT_KIND, UPGRADE_KIND)}
    return declared


def describe_unread_rollouts(store: ObjectStore, base: str, commit: str) -> list[FollowStep]:
    """Return the steps of the changed rollouts, for a user who may not list rollouts."""
    names = (ObjectId(*ROLLOUT.gvk.group_kind, *key) for key in sorted(list_changed_rollouts(store, base, commit)))
    return [describe_unassessed(name, f"you may not list {ROLLOUT.plural}") for name in names]


def combine_results(result: FollowResult, summaries: Iterable[JsonObject], *others: FollowResult) -> FollowResult:
    """Return the worst of a commit's own result, those of its rollouts, and `others`."""
    results = [_RESULTS.get(decide_standing(summary), FollowResult.STOPPED) for summary in summaries]
    return min([result, *results, *others], key=_WORST_FIRST.index)


async def fetch_summary(client: KubeClient, rollout: JsonObject) -> JsonObject:
    """Return a rollout's entry of `status`, with its standing and the next step."""
    upgrades = await list_upgrades(client, rollout)
    summary = rollout_summary(rollout, {get_str(item, "metadata", "name"): item for item in upgrades})
    if decide_standing(summary) in (RolloutStanding.AWAITING_APPROVAL, RolloutStanding.CANARIES_PASSED):
        proposals = await list_visible_objects(client, PROPOSAL.path(get_str(summary, "namespace")))
        summary = add_pull_request(summary, proposals)
    return {**summary, "standing": decide_standing(summary).value, "nextStep": describe_next_step(summary)}


async def list_upgrades(client: KubeClient, rollout: JsonObject) -> list[JsonObject]:
    """Return the upgrades of a rollout's devices."""
    path = UPGRADE.path(get_str(rollout, "metadata", "namespace"))
    page = await client.list_all(path, label_selector=f"{ROLLOUT_UID_KEY}={get_str(rollout, 'metadata', 'uid')}")
    return list(page.items)


async def list_rollouts(client: KubeClient, namespace: str) -> list[JsonObject]:
    """Return the rollouts, oldest first. Raises Forbidden if the user may not list them."""
    found = await list_installed_objects(client, ROLLOUT.path(namespace))
    return sorted(found, key=lambda obj: get_str(obj, "metadata", "creationTimestamp"))


class _RolloutReading(NamedTuple):
    """A rollout with its summary. `is_resumed` means that its status still names a pause that its Sync has ended."""

    rollout: JsonObject
    summary: JsonObject
    is_resumed: bool


class RolloutFollower:
    """Follows rollouts for at most `timeout_s`, or without a limit if that is None."""

    def __init__(self, client: KubeClient, report: Callable[[str], None], *, timeout_s: float | None) -> None:
        self._client = client
        self._report = report
        self._timeout_s = timeout_s
        self._shown: dict[tuple[str, str], object] = {}
        self._moved_s = client.clock.boot_s()

    async def follow(self, keys: Collection[NamespacedName]) -> list[JsonObject]:
        """Return the last summary of each rollout."""

        async def read() -> list[_RolloutReading]:
            return [await self._read(key) for key in keys]

        def is_done(readings: list[_RolloutReading]) -> bool:
            for reading in readings:
                self._show(reading.summary)
                self._show_wait(reading.summary)
            return not any(map(self._goes_on, readings))

        last = await poll_until(self._client.clock, read, is_done, timeout_s=self._timeout_s)
        return [reading.summary for reading in last]

    async def _read(self, key: NamespacedName) -> _RolloutReading:
        rollout = await self._client.get(ROLLOUT.path(*key))
        summary = await fetch_summary(self._client, rollout)
        is_resumed = False
        if decide_standing(summary) is RolloutStanding.HELD and (sync := get_owning_sync(rollout)):
            left = (device for device in get_objects(summary, "devices") if get_str(device, "phase") != "Succeeded")
            owners = {NamespacedName(key.namespace, get_str(device, "device")): [sync] for device in left}
            is_resumed = not await fetch_holds(self._client, owners)
        return _RolloutReading(rollout, summary, is_resumed)

    def _show(self, summary: JsonObject) -> None:
        """Report each device that has reached another step, or another tenth of its transfer."""
        for device in get_objects(summary, "devices"):
            name = get_str(device, "device")
            size = get_int(device, "totalBytes")
            tenths = 10 * get_int(device, "bytesTransferred") // size if size else 0
            state = (tenths, describe_device({**device, "bytesTransferred": 0}))
            if get_str(device, "step") == "Succeeded" and get_str(device, "phase") == "Running":
                continue  # the manager is about to report what follows
            if state[1] and self._shown.get((get_str(summary, "name"), name)) != state:
                self._shown[get_str(summary, "name"), name] = state
                self._report(f"{name}: {describe_device(device)}")

    def _show_wait(self, summary: JsonObject) -> None:
        """Report once why the whole rollout stands still, unless that passes quickly."""
        key = (get_str(summary, "name"), "")
        standing = decide_standing(summary)
        lasts = standing is RolloutStanding.SCHEDULED or self._client.clock.boot_s() - self._moved_s >= _QUIET_S
        if lasts and get_str(summary, "cause") and self._shown.get(key) is not standing:
            self._shown[key] = standing
            self._report(f"{key[0]}: {get_str(summary, 'cause')}")

    def _goes_on(self, reading: _RolloutReading) -> bool:
        rollout, summary, is_resumed = reading
        clock = self._client.clock
        standing = decide_standing(summary)
        if standing is RolloutStanding.RUNNING or (
            standing is RolloutStanding.SCHEDULED and self._opens_soon(rollout, clock.wall())
        ):
            self._moved_s = clock.boot_s()
            return True

        is_behind = get_int(rollout, "status", "observedGeneration") < get_int(rollout, "metadata", "generation")
        is_unjudged = get_object(rollout, "spec", "approval") and not get_bool(rollout, "status", "approval", "valid")
        may_clear = is_behind or is_unjudged or standing in (RolloutStanding.PLANNING, RolloutStanding.BLOCKED)
        return (may_clear or is_resumed) and clock.boot_s() - self._moved_s < _PATIENCE_S

    def _opens_soon(self, rollout: JsonObject, now: datetime) -> bool:
        spec = get_object(rollout, "spec")
        window = get_object(spec, "plan", "activationWindow") or get_object(spec, "activationApproval")
        start, _ = find_bounds(window, now)
        return start is not None and (start - now).total_seconds() < (self._timeout_s or _WINDOW_WAIT_S)
