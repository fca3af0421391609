"""Create and delete the objects of hooks as the Sync's ServiceAccount, and read their outcome.

A hook that cannot be created has not run, so it is held and retried like any other object.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace

from gitops_ctl.api.names import ANNOTATION_HOOK_STEP, FIELD_MANAGER
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, TransientError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.documents.rules.hooks import list_hook_events
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from gitops_ctl.sync.apply.stages import ApplyContext, apply_stages
from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.hooks.plan import TTL, HookStep, is_task, may_delete
from gitops_ctl.sync.live.digest import build_view
from gitops_ctl.sync.model import (
    CURRENT,
    ApplyAction,
    ApplyReason,
    ApplyResult,
    DesiredManifest,
    HealthStatus,
    HeldObject,
    Hook,
    InventoryEntry,
    ObjectHealth,
    OwnerId,
)
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.prune.plan import freeze_prune_base

RUNNING = ObjectHealth(HealthStatus.IN_PROGRESS, "has not finished")


class HookHeld(Exception):
    """Raised when a Helm or Argo CD hook cannot proceed. The cause is recorded in `ApplyContext.held`."""


@dataclass(frozen=True, slots=True)
class HookObservation:
    """A hook of the current step and its live object. `result` is None if it has yet to be created."""

    hook: Hook
    live: JsonObject | None
    result: ObjectHealth | None

    @property
    def status(self) -> HealthStatus | None:
        return self.result.status if self.result is not None else None


@dataclass(frozen=True, slots=True)
class HookObjects:
    """Reads, creates and deletes the objects of a Sync's hooks. Methods raise HookHeld if the server refuses."""

    context: ApplyContext
    remover: Remover

    async def observe(self, step: HookStep) -> list[HookObservation]:
        """Return the live object and outcome of each hook of a step, and record in the inventory those that exist.

        They are read from the server, because a stale cache could run one twice.
        """
        return [await self._observe(hook, step.token) for hook in step.hooks]

    async def _observe(self, hook: Hook, token: str) -> HookObservation:
        live = await self._read(hook.desired)
        entries = self.context.entries
        entry = entries.get(hook.id)
        was_created = entry is not None and entry.declared == token and bool(entry.uid)
        metadata = get_object(live or {}, "metadata")
        is_leaving = "deletionTimestamp" in metadata and not was_created
        if live is not None and get_token(live) == token and _is_ours(hook.desired, live) and not is_leaving:
            entries[hook.id] = replace(_build_entry(hook.desired), uid=get_str(metadata, "uid"))
            now_s = self.context.target.clock.wall().timestamp()
            return HookObservation(hook, live, compute_result(hook, live, now_s=now_s))
        if is_task(hook.id) and was_created:
            return HookObservation(hook, None, ObjectHealth(HealthStatus.FAILED, "it was deleted before it succeeded"))
        # A second random value would replace a password or key that is in use.
        is_kept = live is not None and hook.settings.is_random and not is_task(hook.id) and not is_leaving
        return HookObservation(hook, live, CURRENT if is_kept else None)

    async def start(self, observations: Sequence[HookObservation]) -> None:
        """Record hooks in the inventory and create them, replacing the objects of an earlier run."""
        context = self.context
        for item in observations:
            if item.live is not None:
                await self._clear_earlier_object(item.hook, item.live)
        context.entries.update(freeze_prune_base(context.state, context.entries))
        context.entries.update({item.hook.id: _build_entry(item.hook.desired) for item in observations})
        await apply_stages(context, [_build_action(item.hook.desired) for item in observations], is_for_hooks=True)
        refused = [item for item in observations if item.hook.id in context.held]
        for item in refused:
            context.sync_state.release(item.hook.id)
            is_immutable = context.held[item.hook.id].code is ErrorCode.RECREATE_REQUIRED
            if is_immutable and item.live and item.hook.settings.is_replaceable and may_delete(item.hook.desired):
                await self.delete(item.hook.desired, item.live)
                self._hold(item.hook.desired, ErrorCode.DEPENDENCY_NOT_READY, "its earlier object is being replaced")
        if refused:
            raise HookHeld

    async def _clear_earlier_object(self, hook: Hook, live: JsonObject) -> None:
        """Prepare to create a hook whose name is taken by `live`. An object that runs once, such as a Job, is deleted.

        Raises HookHeld if the object may not be replaced, or is not gone yet.
        """
        desired = hook.desired
        view = build_view(live)
        owner = OwnerId.parse_annotation(view.owner, identity=hook.id)
        if owner is not None and owner != desired.owner and self.context.target.is_claimed_by(owner, hook.id):
            raise self._hold(desired, ErrorCode.OWNED_ELSEWHERE, f"belongs to Sync {owner.key}")
        if (is_task(hook.id) or may_delete(desired)) and not list_hook_events(live):
            if owner != desired.owner:
                raise self._hold(desired, ErrorCode.OBJECT_OCCUPIED, "an object that is not a hook has this name")
            # A hook is deleted without a prune, so turning an object into one needs the authority to delete it.
            guard = self.context.state.guard
            if guard is not None and (text := guard.find_denial(hook.id.group_kind, "delete", False)):
                raise self._hold(desired, ErrorCode.RENDER_NOT_AUTHORIZED, text)
        if view.terminating or (is_task(hook.id) and not await self.delete(desired, live)):
            raise self._hold(desired, ErrorCode.DEPENDENCY_NOT_READY, "waiting for its earlier object to be deleted")

    async def delete(self, desired: DesiredManifest, live: JsonObject) -> bool:
        """Delete a hook's object and return True if it is gone. A running Job stays until its Pods have stopped."""
        is_running = is_task(desired.id) and compute_task_result(live) is RUNNING
        with self._holding(desired):
            self.context.require_leader()
            left = await self.context.target.client.delete(
                await self._get_path(desired),
                uid=get_str(live, "metadata", "uid"),
                propagation="Foreground" if is_running else "Background",
                account=self.remover.account,
            )
        return left is None

    async def clean_up(self, hooks: Iterable[Hook], *, has_failed: bool) -> None:
        """Delete the finished hooks whose delete policy covers their outcome, `has_failed`.

        The others get back their `ttlSecondsAfterFinished`, which is withheld while they run.
        """
        for hook in hooks:
            has_policy = hook.settings.deletes_on_failure if has_failed else hook.settings.deletes_on_success
            deletes = has_policy and may_delete(hook.desired)
            expires = hook.ttl_s is not None
            if hook.id not in self.context.entries or not (deletes or expires):
                continue
            live = await self._read(hook.desired)
            if live is not None and (not get_token(live) or not _is_ours(hook.desired, live)):
                continue
            if live is not None and not deletes:
                await self._restore_ttl(hook, live)
            # The entry of a failed hook shows that it has run.
            elif (live is None or await self.delete(hook.desired, live)) and not has_failed:
                del self.context.entries[hook.id]

    async def _restore_ttl(self, hook: Hook, live: JsonObject) -> None:
        if TTL in get_object(live, "spec") or compute_task_result(live) is RUNNING:
            return
        patch: JsonObject = {
            "metadata": {"uid": get_str(live, "metadata", "uid")},
            "spec": {TTL: hook.ttl_s},
        }
        with self._holding(hook.desired), suppress(NotFound):
            self.context.require_leader()
            path = await self._get_path(hook.desired)
            client = self.context.target.client
            await client.patch_merge(path, patch, manager=FIELD_MANAGER, account=self.remover.account)

    async def find_existing(self, objects: Iterable[DesiredManifest]) -> ObjectId | None:
        """Return the ID of the first of these objects that exists in the cluster, or None."""
        for desired in objects:
            if await self._read(desired) is not None:
                return desired.id
        return None

    async def _read(self, desired: DesiredManifest) -> JsonObject | None:
        with self._holding(desired):
            return await self.remover.fetch(_build_entry(desired))

    async def _get_path(self, desired: DesiredManifest) -> str:
        return (await self.context.cluster.mapper.get_resource(desired.gvk)).path(desired.id.namespace, desired.id.name)

    @contextmanager
    def _holding(self, desired: DesiredManifest) -> Iterator[None]:
        try:
            yield
        except LeadershipLost, TransientError:
            raise
        except GitopsError as error:
            raise self._hold(desired, error.code, error.message, reason=ErrorCode.APPLY_REFUSED.reason) from error

    def _hold(self, desired: DesiredManifest, code: ErrorCode, message: str, *, reason: str = "") -> HookHeld:
        held = self.context.held[desired.id] = HeldObject(desired.id, code, message, desired.file, desired.line, reason)
        self.context.applied.append(ApplyResult(_build_action(desired), held=held, retry=True))
        return HookHeld()


def _is_ours(desired: DesiredManifest, live: JsonObject) -> bool:
    return build_view(live).owner == desired.owner.format_annotation(desired.id)


def _build_entry(desired: DesiredManifest) -> InventoryEntry:
    return InventoryEntry(
        desired.id,
        desired.gvk.version,
        declared=desired.digest,
        file=desired.file,
        prune_disabled=desired.prune_disabled,
    )


def _build_action(desired: DesiredManifest) -> ApplyAction:
    """Build an apply that takes fields from any manager, because Helm and Argo CD replace a hook as a whole."""
    return ApplyAction(desired, ApplyReason.NEW, was_ours=True)


def get_token(live: JsonObject | None) -> str:
    """Return the annotation that identifies the step of a hook run that applied an object, or an empty string."""
    return get_str(live or {}, "metadata", "annotations", ANNOTATION_HOOK_STEP)


def compute_result(hook: Hook, live: JsonObject, *, now_s: float) -> ObjectHealth:
    """Return the outcome of a hook from its live object: Current, Failed or InProgress.

    A kind that runs to completion, such as a Job, must finish. Any other hook must be healthy if it is Argo CD's, and
    succeeds at once if it is Helm's.
    """
    if is_task(hook.id):
        return compute_task_result(live)
    health = compute_health(live) if hook.settings.is_argo else CURRENT
    status = health.get_status(now_s)
    is_final = status in (HealthStatus.CURRENT, HealthStatus.FAILED)
    return ObjectHealth(status if is_final else HealthStatus.IN_PROGRESS, health.message)


def compute_task_result(live: JsonObject) -> ObjectHealth:
    """Return the outcome of a hook that runs to completion.

    Unlike for health, a suspended Job and a running Pod have not succeeded, and a Pod can fail.
    """
    kind = get_str(live, "kind")
    conditions = get_objects(live, "status", "conditions")
    if kind == "Job":
        outcomes = {get_str(item, "type"): item for item in conditions if get_str(item, "status") == "True"}
    elif kind in ("PipelineRun", "TaskRun"):
        words = {("Succeeded", "True"): "Succeeded", ("Succeeded", "False"): "Failed"}
        outcomes = {words.get((get_str(item, "type"), get_str(item, "status")), ""): item for item in conditions}
    else:
        outcomes = {get_str(live, "status", "phase"): get_object(live, "status")}
    if failures := outcomes.keys() & {"Failed", "Error", "Inconclusive"}:
        failure = outcomes[min(failures)]
        cause = get_str(failure, "message") or get_str(failure, "reason")
        return ObjectHealth(HealthStatus.FAILED, cause or "see its logs")
    return CURRENT if outcomes.keys() & {"Complete", "Succeeded", "Successful"} else RUNNING
