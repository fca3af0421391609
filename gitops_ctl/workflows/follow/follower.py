"""Poll the objects that a commit passes through, until it has reached its devices or stopped.

The follower first asks each GitSource to fetch, and polls until it has accepted the commit. It then finds the Syncs and
the objects that the commit changes, asks those Syncs to apply, and polls them all.

A status can be older than the commit, so a failure does not count at once. That of a GitSource or Sync counts when the
object has handled our request ("fresh"), or when it is known to be about this commit. A device is not asked, because a
request would repeat a failed write. Its blocked stage ("doubtful") counts once it has lasted a few seconds.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import cache, partial
from itertools import product
from statistics import median
from typing import TYPE_CHECKING, Any, Final

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, CLI_MANAGER, REQUEST_WITHOUT_RETRY
from gitops_ctl.api.object_names import validate_namespace
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.clusters.operations.summary import find_migration, get_mode, is_requested, is_unfinished
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import format_estimate
from gitops_ctl.core.errors import Forbidden, NotFound, Refused, TransientError
from gitops_ctl.core.ids import NamespacedName, ObjectId, split_numbers
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.declared_cables import edits_network
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.devices.config.explain.live_config import LiveConfig, has_secret_request
from gitops_ctl.devices.config.explain.progress import assess_secret_progress
from gitops_ctl.devices.config.explain.waves import PacedFleet, fetch_paced_fleet, read_device_changes
from gitops_ctl.devices.config.reasons import HARM_REASONS
from gitops_ctl.documents.rules.windows import evaluate_windows
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.state import CommitStage, LiveObjects, Progress
from gitops_ctl.kube.reconcile_requests import make_request_token
from gitops_ctl.kube.resources import DEVICE_CONFIGS, GIT_SOURCE, SYNC, TALOS_CLUSTER, TALOS_OPERATION, Resource
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.checkout.sources import list_checkout_sources
from gitops_ctl.workflows.follow.assessment import CommitPassage, assess_scope
from gitops_ctl.workflows.follow.devices import fetch_device_progress, fetch_rendered_devices
from gitops_ctl.workflows.follow.objects import ChangedObjects
from gitops_ctl.workflows.follow.polling import poll_until
from gitops_ctl.workflows.follow.scope import (
    CommitScope,
    add_device_configs,
    add_objects,
    add_released_configs,
    add_rendered_devices,
    add_unread_devices,
    build_scope,
    find_base,
    find_only_steered,
    list_live_ids,
    update_inputs,
)
from gitops_ctl.workflows.follow.steps import (
    FollowedCommit,
    FollowReason,
    FollowStep,
    assess_source,
    describe_device,
    get_settle_s,
    get_target_namespace,
    is_finished,
    mark_stage_waits,
    mark_window_waits,
)
from gitops_ctl.workflows.status.objects import fetch_live_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_POLL_S: Final = 0.5
_QUIET_WAIT_S: Final = 15.0
_QUIET_MESSAGE_S: Final = 5.0
_PROGRESS_INTERVAL_S: Final = 10.0
_MAX_SINGLE_READS: Final = 20
_LONGEST_WAIT_S: Final = 1e9
"""Stands in for a timeout that no date can express."""


@dataclass(frozen=True, slots=True)
class FollowRequest:
    """What to follow: the changes from `base` to `commit`. An empty `base` stands for the commit's first parent."""

    checkout: Checkout
    commit: str
    base: str = ""
    namespace: str = ""
    timeout_s: float = 600.0
    follows_devices: bool = True


class CommitFollower:
    """Tracks one commit through its GitSources and Syncs to the devices, by polling the cluster.

    `report` is called for each new stage of an object, and for a wait that lasts. `report_progress` gets a line for the
    whole commit now and then. `warn` is told what the estimate of the time left cannot read.
    """

    def __init__(
        self,
        client: KubeClient,
        request: FollowRequest,
        report: Callable[[FollowStep], None],
        report_progress: Callable[[str], None],
        warn: Callable[[str], None],
    ) -> None:
        self._warn = warn
        self._report_progress = report_progress
        self._estimator = ProgressEstimator(client.clock.boot_s())
        self._configs: dict[NamespacedName, JsonObject] = {}
        self._fleet: PacedFleet | None = None
        self._is_fleet_read = False
        self._client = client
        self._request = request
        self._report = report
        self._store = request.checkout.store
        self._commit = FollowedCommit(request.commit, self._is_ancestor)
        self._compare_commits = cache(lambda old, new: is_ancestor(self._store, old, new))
        self._list_later = cache(lambda tip: frozenset(list_commits_between(self._store, request.commit, tip)))
        self._token = REQUEST_WITHOUT_RETRY + make_request_token(client.clock)
        self._deadline_s = client.clock.boot_s() + request.timeout_s
        self._shown: dict[tuple[str, str, str], tuple[CommitStage, str]] = {}
        self._seen: dict[tuple[str, str, str], tuple[tuple[CommitStage, str], float]] = {}
        self._shown_messages: dict[tuple[str, str, str], str] = {}
        self._seen_messages: dict[tuple[str, str, str], tuple[str, float]] = {}
        self._owners: set[NamespacedName] = set()
        self._steered: set[NamespacedName] = set()
        self._fetched: set[str] = set()
        self._tokens: dict[str, str] = {}
        self._rotated: list[ObjectId] = []

    async def follow(self) -> list[FollowStep]:
        """Ask the GitSources and Syncs to reconcile, poll them and the devices, and return each object's last step.

        It returns when nothing more can happen without a person, or at the timeout. Unless every source accepts the
        commit, only the sources' steps are returned.

        Raises:
            NotFound: no GitSource reads this repository, or the checkout lacks history.
        """
        found = await list_checkout_sources(self._client, self._request.checkout, namespace=self._request.namespace)
        if not found:
            hint = "name the cluster with --kubeconfig or --context; a shallow clone needs `git fetch --unshallow`"
            raise NotFound("no GitSource in the cluster reads this repository", hint=hint)
        keys = [NamespacedName.from_object(source) for source in found]
        for key in keys:
            await self._request_reconcile(GIT_SOURCE, key)
        sources = await self._poll(lambda: self._read_sources(keys), lambda _steps: False)
        if any(step.stage is not CommitStage.APPLIED for step in sources):
            return sources
        scopes = [await self._find_scope(NamespacedName(step.namespace, step.name)) for step in sources]
        for key in (key for scope in scopes for key in scope.syncs):
            await self._request_reconcile(SYNC, key)
        if not self._request.follows_devices:
            scopes = [replace(scope, configs={}, unread=(), objects=ChangedObjects()) for scope in scopes]
        keeps_spec = any(any(scope.configs.values()) for scope in scopes)
        if self._request.follows_devices:
            self._rotated = await self._find_new_secrets(scopes)

        def is_doubtful(step: FollowStep) -> bool:
            return step.is_doubtful(keeps_spec=keeps_spec)

        def may_clear(steps: Sequence[FollowStep]) -> bool:
            is_applied = any(step.is_device and step.stage is CommitStage.APPLIED for step in steps)
            may_undo = is_applied and any(step.reason in HARM_REASONS for step in steps)
            may_release = any(scope.edits_network for scope in scopes)
            return may_undo or may_release or any(is_doubtful(step) or not step.stage.is_final for step in steps)

        async def read() -> list[FollowStep]:
            steps = [step for scope in scopes for step in await self._read_scope(scope)]
            if is_finished(steps):
                scopes[:] = [await self._add_released(scope) for scope in scopes]
                if sum(len(scope.configs) for scope in scopes) > sum(step.kind in DEVICE_CONFIGS for step in steps):
                    steps = [step for scope in scopes for step in await self._read_scope(scope)]
            steps = await self._add_secret_steps(steps)
            await self._show_progress(steps)
            return steps

        return [*sources, *await self._poll(read, may_clear, is_doubtful)]

    async def _poll(
        self,
        read: Callable[[], Awaitable[list[FollowStep]]],
        may_clear: Callable[[Sequence[FollowStep]], bool],
        is_doubtful: Callable[[FollowStep], bool] = lambda _step: False,
    ) -> list[FollowStep]:
        clock = self._client.clock
        changed_s = clock.boot_s()
        last: list[FollowStep] | None = None

        async def read_or_repeat() -> list[FollowStep]:
            nonlocal last
            try:
                last = await read()
            except TransientError:  # the commit has a deadline, at which its last state is the result
                if last is None:
                    raise
            return last

        def is_done(steps: Sequence[FollowStep]) -> bool:
            nonlocal changed_s
            if self._show(steps, is_doubtful):
                changed_s = clock.boot_s()
            is_settled = not may_clear(steps) or clock.boot_s() - changed_s >= get_settle_s(*steps)
            return is_finished(steps) and is_settled

        def get_interval_s(steps: Sequence[FollowStep]) -> float:
            return _POLL_S * max(1, len(steps) / 100)

        left_s = self._deadline_s - clock.boot_s()
        steps = await poll_until(clock, read_or_repeat, is_done, timeout_s=left_s, get_interval_s=get_interval_s)
        self._show(steps, is_doubtful, is_last=True)
        return steps

    def _show(
        self, steps: Sequence[FollowStep], is_doubtful: Callable[[FollowStep], bool], *, is_last: bool = False
    ) -> bool:
        """Report each step whose stage or reason is new. Return True if any step changed since the previous call.

        A waiting step, or one that `is_doubtful` finds possibly outdated, is reported only once it lasts, or if
        `is_last`. So is another message of an object that waits.
        """
        now_s = self._client.clock.boot_s()
        has_moved = False
        for step in steps:
            # A write passes through many reasons in a few seconds.
            key = (step.kind, step.namespace, step.name)
            state = (step.stage, step.reason)
            state = (step.stage, "") if step.stage is CommitStage.WRITING else state
            if key not in self._seen or self._seen[key][0] != state:
                self._seen[key] = (state, now_s)
                has_moved = True
            quiet_s = (
                _QUIET_WAIT_S if step.stage is CommitStage.WAITING else get_settle_s(step) if is_doubtful(step) else 0.0
            )
            is_due = is_last or now_s - self._seen[key][1] >= quiet_s
            has_new_message = self._track_message(step, is_last=is_last)
            if is_due and (self._shown.get(key) != state or has_new_message):
                self._shown[key] = state
                self._shown_messages[key] = step.message
                self._report(step)
        return has_moved

    def _track_message(self, step: FollowStep, *, is_last: bool) -> bool:
        """Note the message of an object that waits, and return True if it has lasted and is not shown yet.

        A Talos rollout has one reason from its first machine to its last, so only the message says what it waits for.
        """
        if not step.is_object or step.stage is not CommitStage.WAITING:
            return False
        key = (step.kind, step.namespace, step.name)
        now_s = self._client.clock.boot_s()
        if key not in self._seen_messages or self._seen_messages[key][0] != step.message:
            self._seen_messages[key] = (step.message, now_s)
        has_lasted = is_last or now_s - self._seen_messages[key][1] >= _QUIET_MESSAGE_S
        return has_lasted and self._shown_messages.get(key) != step.message

    async def _show_progress(self, steps: Sequence[FollowStep]) -> None:
        if self._estimator.observe(steps, self._client.clock.boot_s()):
            if not self._is_fleet_read:
                self._fleet = await fetch_paced_fleet(self._client, [*self._configs.values()], warn=self._warn)
                self._is_fleet_read = True
            self._report_progress(self._estimator.describe(steps, self._configs, self._fleet))

    async def _request_reconcile(self, kind: Resource, key: NamespacedName) -> None:
        """Ask a GitSource or a Sync to reconcile now, and note which request it had handled before."""
        body: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: self._token}}}
        with suppress(Forbidden):  # someone who may only read waits for the poll
            obj = await self._client.patch_merge(kind.path(*key), body, manager=CLI_MANAGER)
            status = (view_as(Sync, obj) if kind == SYNC else view_as(GitSource, obj)).status
            self._tokens[kind.path(*key)] = status.last_handled_reconcile_at or ""

    def _is_fresh(self, kind: Resource, obj: GitSource | Sync) -> bool:
        """Return True once the object has handled our reconcile request, or a later one that replaced it."""
        before = self._tokens.get(kind.path(obj.metadata.namespace, obj.metadata.name))
        handled = obj.status.last_handled_reconcile_at or ""
        requested = obj.metadata.annotations.get(ANNOTATION_REQUESTED_AT, "")
        return before is not None and (handled == self._token or handled == requested != before)

    def _is_ancestor(self, old: str, new: str) -> bool:
        return all(commit and self._store.contains(commit) for commit in (old, new)) and self._compare_commits(old, new)

    async def _read_source(self, key: NamespacedName) -> GitSource:
        """Read a GitSource, and try `git fetch` once if the checkout lacks the commit that it has observed."""
        source = view_as(GitSource, await self._client.get(GIT_SOURCE.path(*key)))
        tip = source.status.observed.revision if source.status.observed else ""
        if tip and tip not in self._fetched and not self._store.contains(tip):
            self._fetched.add(tip)
            with suppress(Refused):
                await asyncio.to_thread(run_git, "fetch", "--quiet", directory=self._request.checkout.path)
        return source

    async def _read_sources(self, keys: Sequence[NamespacedName]) -> list[FollowStep]:
        steps = []
        for key in keys:
            source = await self._read_source(key)
            step = assess_source(source, self._commit, is_fresh=self._is_fresh(GIT_SOURCE, source))
            tip = source.status.observed.revision if source.status.observed else ""
            if step.reason == FollowReason.NOT_PUSHED and not self._store.contains(tip):
                message = f"the cluster is at {tip[:12]}, which this checkout does not have and could not fetch"
                reason = ErrorCode.HISTORY_UNAVAILABLE.reason
                step = replace(step, reason=reason, message=message, next_step="fetch it and follow again")
            steps.append(step)
        # Other sources may follow other branches of the repository.
        return [step for step in steps if step.reason != FollowReason.NOT_PUSHED] or steps

    async def _find_scope(self, key: NamespacedName) -> CommitScope:
        commit = self._request.commit
        base = self._request.base or find_base(self._store, await self._read_source(key), commit)
        documents = self._request.checkout.documents
        changed = load_changed_specs(self._store, base, commit, cache=documents, preloads=False)
        syncs = [view_as(Sync, obj) for obj in (await self._client.list_all(SYNC.path(key.namespace))).items]
        scope = build_scope(self._store, key, syncs, changed, base=base, commit=commit, cache=documents)
        scope = add_objects(scope, self._store, changed, syncs, documents)
        if self._request.follows_devices:
            scope = replace(scope, edits_network=edits_network(self._store, changed.files, documents))
        if any(name.kind == TALOS_CLUSTER.gvk.kind for name in scope.objects.declared):
            self._steered |= find_only_steered(self._store, changed.files, documents)
        if self._request.base:
            restored = await self._find_restored(scope, syncs, changed)
            readers = dict.fromkeys((*scope.syncs, *restored.values()))
            scope = replace(scope, syncs=tuple(readers), configs=dict.fromkeys(restored, True) | scope.configs)
        self._owners |= {
            NamespacedName(key.namespace, item.metadata.name) for item in syncs if item.spec.source_ref.name == key.name
        }

        rendering = (sync for sync in syncs if (key.namespace, sync.metadata.name) in scope.objects.rendering)
        namespaces = {device.namespace for device in scope.devices} | set(map(get_target_namespace, rendering))
        kinds = [kind for kind in registry.KINDS if kind.resource in DEVICE_CONFIGS.values() and namespaces]
        live = await fetch_live_objects(self._client, *sorted(map(validate_namespace, namespaces)), kinds=kinds)
        configs = [config for kind in kinds for config in live.get_objects(kind.resource).values()]
        scope = add_device_configs(scope, configs)
        return add_unread_devices(scope, configs) if live.forbidden else scope

    async def _add_released(self, scope: CommitScope) -> CommitScope:
        """Add the configurations whose hold the commit has ended. The fleet is listed only if it may have ended one."""
        own = (self._configs.get(NamespacedName(key.namespace, key.name), EMPTY) for key in scope.configs)
        if not (scope.edits_network or any(scope.configs.values()) or any(map(_has_lacked_commit, own))):
            return scope
        namespaces = {key.namespace for key in scope.configs} or {self._request.namespace or scope.source.namespace}
        for namespace, resource in product(sorted(namespaces), DEVICE_CONFIGS.values()):
            with suppress(Forbidden, NotFound):  # these are not part of the commit
                listed = await self._client.collect(resource.path(namespace), keep=_trim, page_size=100)
                scope = add_released_configs(scope, listed.items)
        return scope

    async def _find_restored(
        self, scope: CommitScope, syncs: Sequence[Sync], net: ChangedSpecs
    ) -> dict[ObjectId, NamespacedName]:
        """Return the configurations that a range changes and changes back, each with its Sync.

        A device may still have the change in between.
        """
        if len(scope.commits) <= 1:
            return {}
        store = self._store
        own = [sync for sync in syncs if sync.spec.source_ref.name == scope.source.name]
        known = {spec.id for spec in (*net.before, *net.after)}
        found: dict[ObjectId, NamespacedName] = {}
        for commit in scope.commits:
            parent = next(iter(store.links(commit).parents), "")
            changed = load_changed_specs(store, parent, commit, cache=self._request.checkout.documents, preloads=False)
            for sync, spec in product(own, (spec for spec in changed.after if spec.id not in known)):
                found |= dict.fromkeys(list_live_ids(spec, [sync]), scope.source._replace(name=sync.metadata.name))
        live = await self._read_configs(sorted(found))
        return {key: sync for key, sync in found.items() if key in live}

    async def _read_scope(self, scope: CommitScope) -> list[FollowStep]:
        # Syncs come first: what one has applied is then in the objects that are read after it.
        syncs = [view_as(Sync, await self._client.get(SYNC.path(*key))) for key in scope.syncs]
        configs = await self._read_configs(list(scope.configs))
        accepted = (await self._read_source(scope.source)).status.accepted
        tip = accepted.revision if accepted else ""
        later = self._list_later(tip) if self._commit.is_in(tip) else frozenset()
        if later:
            scope = update_inputs(scope, self._store, (self._commit.id, tip), syncs, self._request.checkout.documents)
        live = await self._read_objects(scope.objects, syncs)
        devices: dict[ObjectId, Progress] = {}
        if all(map(self._has_attempted, syncs)):  # until then, the CiscoDevices are those of an earlier commit
            scope = add_rendered_devices(
                scope, await fetch_rendered_devices(self._client, syncs, scope.objects.rendering)
            )
            devices = await fetch_device_progress(self._client, scope.objects.devices)

        passage = CommitPassage(self._commit, later, syncs, partial(self._is_fresh, SYNC), self._owners)
        assessment = assess_scope(scope, passage, configs, live, devices)
        steps = [step for step in assessment.list_steps() if not _is_migrating(step, live, self._steered)]
        return mark_stage_waits(self._mark_windows(steps, syncs), configs.values(), self._find_end())

    def _mark_windows(self, steps: list[FollowStep], syncs: Sequence[Sync]) -> list[FollowStep]:
        if self._opens_too_late(syncs):
            return mark_window_waits(steps)
        if any(sync.spec.windows for sync in syncs):
            return steps
        # The window of a released device is then that of another Sync, whose opening time is not known here.
        return [mark_window_waits([step])[0] if step.kind in DEVICE_CONFIGS else step for step in steps]

    def _has_attempted(self, sync: Sync) -> bool:
        revisions = (sync.status.last_attempted_revision, sync.status.last_applied_revision)
        return any(self._commit.is_in(revision or "") for revision in revisions)

    async def _read_objects(self, changed: ChangedObjects, syncs: Sequence[Sync]) -> LiveObjects:
        named = {name.namespace for name in (*changed.declared, *(item.name for item in changed.inputs))}
        namespaces = (named | set(map(get_target_namespace, syncs if changed.rendering else ()))) - {""}
        return await fetch_live_objects(self._client, *sorted(namespaces), kinds=changed.list_kinds())

    def _find_end(self) -> datetime:
        clock = self._client.clock
        return clock.wall() + timedelta(seconds=min(self._deadline_s - clock.boot_s(), _LONGEST_WAIT_S))

    def _opens_too_late(self, syncs: Sequence[Sync]) -> bool:
        """Return True if some Syncs are outside their maintenance windows, and none of those opens by the timeout."""
        now = self._client.clock.wall()
        end = self._find_end()
        states = (evaluate_windows(list(map(get_json, sync.spec.windows)), now=now) for sync in syncs)
        closed = [state for state in states if state.closed]
        return bool(closed) and all(state.opens_at is None or state.opens_at > end for state in closed)

    async def _find_new_secrets(self, scopes: Sequence[CommitScope]) -> list[ObjectId]:
        """Return the configurations whose changed secret is not yet written, or was written after the commit.

        Of those that the commit changes, only the ones that have had the commit are returned.
        """
        keys: set[ObjectId] = set()
        for namespace in {self._request.namespace or scope.source.namespace for scope in scopes}:
            for resource in DEVICE_CONFIGS.values():
                with suppress(Forbidden, NotFound):  # these are not part of the commit
                    listed = await self._client.collect(resource.path(namespace), keep=_trim, metadata_only=True)
                    asked = filter(has_secret_request, listed.items)
                    keys |= {ObjectId(*resource.gvk.group_kind, *NamespacedName.from_object(obj)) for obj in asked}
        configs = await self._read_configs(sorted(keys))
        changed = {key for scope in scopes for key in scope.configs}
        commits = {commit for scope in scopes for commit in scope.commits}
        committed_at = self._store.commit(self._commit.id).committer.time

        found = []
        for key in sorted(keys & configs.keys(), key=_order_by_name):
            live = LiveConfig(configs[key])
            if key in changed:
                is_new = live.lacks_secret and live.status.last_applied_commit in commits
            else:
                is_new = live.lacks_secret or _has_got_secret(live, after=committed_at)
            if is_new:
                found.append(key)
        return found

    async def _add_secret_steps(self, steps: Sequence[FollowStep]) -> list[FollowStep]:
        """Return the steps with one for each device that gets a new secret. A device never has two."""
        configs = await self._read_configs(self._rotated)
        by_name = {(step.kind, step.namespace, step.name): step for step in steps if step.is_device}
        for key in filter(configs.__contains__, self._rotated):
            step = by_name.get(key[1:]) or describe_device(assess_secret_progress(configs[key]), configs[key])
            by_name[key[1:]] = replace(step, is_for_secret=True)

        shown = [by_name.pop((step.kind, step.namespace, step.name), step) for step in steps]
        return [*shown, *by_name.values()]

    async def _read_configs(self, keys: Sequence[ObjectId]) -> dict[ObjectId, JsonObject]:
        found: list[JsonObject | None] = []
        if len(keys) <= _MAX_SINGLE_READS:
            found += [await self._client.find(DEVICE_CONFIGS[key.kind].path(key.namespace, key.name)) for key in keys]
        else:
            for path in sorted({DEVICE_CONFIGS[key.kind].path(key.namespace) for key in keys}):
                with suppress(NotFound):
                    found += (await self._client.collect(path, keep=_trim, page_size=100)).items
        configs = {ObjectId.from_object(obj): obj for obj in found if obj is not None}
        self._configs |= {NamespacedName(key.namespace, key.name): configs[key] for key in keys if key in configs}
        return configs


class ProgressEstimator:
    """Builds the progress line of `follow`. The time left is the median write so far, times the remaining waves."""

    def __init__(self, started_s: float) -> None:
        self._writing_since_s: dict[NamespacedName, float] = {}
        self._durations_s: list[float] = []
        self._observed_s = self._shown_s = self._last_done_s = started_s
        self._done: set[NamespacedName] | None = None
        self._shown_done = 0

    def observe(self, steps: Sequence[FollowStep], now_s: float) -> bool:
        """Record how long each finished write took. Return True if a new progress line should be printed."""
        stages = {NamespacedName(step.namespace, step.name): step.stage for step in steps if step.is_device}
        done = {key for key, stage in stages.items() if stage.is_final}
        for key in done - (done if self._done is None else self._done):
            if stages[key] is CommitStage.APPLIED:
                # A quick write can begin and end between two reads.
                self._durations_s.append(now_s - self._writing_since_s.get(key, self._observed_s))
        for key in (key for key, stage in stages.items() if stage is CommitStage.WRITING):
            self._writing_since_s.setdefault(key, self._observed_s)
        if done != self._done:
            self._last_done_s = now_s
        self._done = done
        self._observed_s = now_s

        if len(done) in (self._shown_done, len(stages)) or now_s - self._shown_s < _PROGRESS_INTERVAL_S:
            return False
        # The devices of a wave end together. A line from before the next wave would have no estimate.
        if CommitStage.WRITING not in stages.values() and now_s - self._last_done_s < _PROGRESS_INTERVAL_S:
            return False

        self._shown_done = len(done)
        self._shown_s = now_s
        return True

    def describe(
        self, steps: Sequence[FollowStep], configs: Mapping[NamespacedName, JsonObject], fleet: PacedFleet | None
    ) -> str:
        """Return the progress line. It has no estimate before the first write has ended, or after a failure."""
        devices = [step for step in steps if step.is_device]
        left = [NamespacedName(step.namespace, step.name) for step in devices if not step.stage.is_final]
        writing = sum(step.stage is CommitStage.WRITING for step in devices)
        stopped = sum(step.stage.is_failure for step in devices)
        done = len(devices) - len(left) - stopped
        line = f"Progress: {done} of {len(devices)} devices done, {writing} being written"
        if stopped:
            return f"{line}, {stopped} stopped."
        if fleet is None or not self._durations_s or not writing:
            return f"{line}."
        changes = list(read_device_changes({key: configs.get(key, EMPTY) for key in left}).values())
        waves = fleet.forecast(changes, successes=sum(step.stage is CommitStage.APPLIED for step in devices))
        return f"{line}; about {format_estimate(len(waves) * median(self._durations_s))} left."


def _is_migrating(step: FollowStep, live: LiveObjects, steered: Collection[NamespacedName]) -> bool:
    """Return True for a `steered` cluster whose migration is to start or runs. `migrations` follows that instead."""
    is_steered = any(NamespacedName(namespace, step.name) in steered for namespace in (step.namespace, ""))
    has_other_work = step.has_changed_input or step.has_unproven_input
    if step.kind != TALOS_CLUSTER.gvk.kind or has_other_work or not is_steered:
        return False
    if not (cluster := live.get_object(TALOS_CLUSTER, step.namespace, step.name)):
        return False
    operation = find_migration(cluster, live.get_objects(TALOS_OPERATION).values())
    is_set = get_str(cluster, "status", "cni", "kubeProxy") == get_mode(cluster)
    return is_unfinished(operation) or (is_requested(cluster, operation) and not is_set)


def _has_lacked_commit(config: JsonObject) -> bool:
    """Return True if the record of a configuration has a commit that a later one carried or replaced."""
    return any(item.by or item.result == "Current" for item in (LiveConfig(config).last_grant.commits or ())[1:])


def _has_got_secret(live: LiveConfig, *, after: datetime) -> bool:
    """Return True if the last write to a device brought it a new secret, later than `after`."""
    last = next(iter(live.status.history), None)
    if last is None or (last.trigger, last.result) != ("SecretRotation", "Applied"):
        return False
    return from_rfc3339(last.at) > after


def _order_by_name(key: ObjectId) -> tuple[Any, ...]:
    return key.namespace, split_numbers(key.name)


def _trim(config: JsonObject) -> JsonObject:
    return {**config, "spec": {key: value for key, value in get_object(config, "spec").items() if key != "source"}}
