"""Reconciles one NetworkControllerConfig in its controller's worker.

It validates the config, loads its document, determines which sections it owns, compares them with the controller,
applies the differences if it may, and writes the status.
"""

import asyncio
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Final

import structlog

from gitops_ctl.api.cisco.network_controller_config import CLEANUP_FINALIZER, NetworkControllerConfig
from gitops_ctl.api.cisco.network_controller_config_status import ConfigCondition, ConfigReason
from gitops_ctl.api.names import REQUEST_WITHOUT_RETRY
from gitops_ctl.api.write_holds import WriteHold, get_owning_sync
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import NamespacedName, get_resource_version, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.kube.write_holds import fetch_hold
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.refusals import REQUEST_FOR_REFUSALS, seal_refusals
from gitops_ctl.network_controllers.worker.apply import ApplyHooks, SectionApplier, WritesHeld
from gitops_ctl.network_controllers.worker.cached import CachedConfig, find_other_owners, trim_config
from gitops_ctl.network_controllers.worker.dependencies import ControllerWorkerDependencies
from gitops_ctl.network_controllers.worker.gate import ConfigRefused, read_intent_secrets, validate_config_contract
from gitops_ctl.network_controllers.worker.grants import find_missing_grant, list_declared_configs
from gitops_ctl.network_controllers.worker.health import find_spec_problem
from gitops_ctl.network_controllers.worker.leases import LeaseLost
from gitops_ctl.network_controllers.worker.plan.checkpoint import Checkpoint, resume_checkpoint
from gitops_ctl.network_controllers.worker.plan.journal import decode_journal, encode_journal
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, PlanPolicy, ReconcileProgress
from gitops_ctl.network_controllers.worker.plan.operations import compute_next_check_s, handle_reconcile_request
from gitops_ctl.network_controllers.worker.plan.upgrade_hold import start_upgrade_hold
from gitops_ctl.network_controllers.worker.refusal_texts import collect_refusals
from gitops_ctl.network_controllers.worker.source import build_desired_state, fetch_source
from gitops_ctl.network_controllers.worker.status import (
    ConfigResult,
    ReconcileVerdict,
    build_refused_status,
    build_status,
    build_stopped_status,
    has_current_result,
    is_unchanged,
)
from gitops_ctl.network_controllers.worker.store import ConfigStatusStore, Superseded, find_current_controller

ERROR_RETRY_S: Final = 5.0
"""The first pause after a reconcile that ended early. It doubles up to the drift detection interval."""
REFUSED_RETRY_S: Final = 300.0

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class WorkerView:
    """Callbacks through which the config reconciler reads the worker's caches and health monitor.

    Attributes:
        list_configs: the cached configs of this worker's controller.
        get_config_version, get_source_version: the cached resource version of a config or a ConfigMap, by name.
        get_api_version: the API version that the last successful health probe reported.
    """

    list_configs: Callable[[], Iterable[CachedConfig]]
    get_config_version: Callable[[str], str]
    get_source_version: Callable[[str], str]
    get_api_version: Callable[[], str]


@dataclass(slots=True)
class _ConfigState:
    """What is kept between the reconciles of one generation of a config."""

    config: NetworkControllerConfig
    spec_digest: str
    """Empty unless the config is in apply mode."""
    source_digest: str | None = None
    store: ConfigStatusStore | None = None
    inputs: object = field(default=None, repr=False)
    desired: DesiredState | None = None
    failures: int = 0
    hold: WriteHold | None = None
    """Set for a reconcile without a grant. That one writes nothing, even if the pause ends meanwhile."""
    replies: dict[str, str] = field(default_factory=dict, repr=False)
    error: ControllerError | None = None
    """What ended the last reconcile early."""
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)
    answered_request: str = ""


class ConfigReconciler:
    """Reconciles the configs of one controller. The work queue runs each config on its own."""

    def __init__(self, deps: ControllerWorkerDependencies, view: WorkerView) -> None:
        self._deps = deps
        self._view = view
        self._states: dict[str, _ConfigState] = {}

    async def reconcile(self, key: NamespacedName, is_interrupted: Callable[[], bool]) -> float | None:
        """Compare one config with the controller, apply it if it may write, and store its status.

        Return the seconds until the next reconcile, or None to wait for a change.
        """
        deps = self._deps
        obj = await self._read_config(key)
        if obj is None or trim_config(obj).controller != deps.controller.metadata.name or _is_retained(obj):
            self._states.pop(key.name, None)
            deps.metrics.forget_config(key.name)
            return None
        if (controller := await find_current_controller(deps.kube, deps.controller.metadata)) is None:
            return None  # the manager replaces this worker
        store = ConfigStatusStore(deps.kube, deps.controller.metadata, obj)
        try:
            try:
                state = self._admit(obj)
                state.store = store
                result = await self._prepare(state, obj, list_declared_configs(controller))
            except ConfigRefused as refusal:
                await self._publish(store, build_refused_status(obj, refusal.condition, deps.clock.wall()))
                return REFUSED_RETRY_S
            await self._answer_request_for_refusals(state, store, result.progress)
            missing = state.spec_digest and find_missing_grant(
                controller, obj, spec_digest=state.spec_digest, source_digest=state.source_digest
            )
            # The manager withholds the grant during a pause, and the comparison goes on.
            is_withheld = missing and missing.reason is ConfigReason.GRANT_PENDING
            state.hold = await self._fetch_hold(obj) if is_withheld else None
            if missing and state.hold is None:
                # This status replaces the one from which the upgrade hold was decided.
                await store.save_journal(encode_journal(result.progress.journal))
                await self._publish(store, build_stopped_status(store.obj, missing, [], deps.clock.wall()))
                return REFUSED_RETRY_S
            return await self._run(state, store, result, is_interrupted)
        except Superseded:
            return ERROR_RETRY_S

    async def _answer_request_for_refusals(
        self, state: _ConfigState, store: ConfigStatusStore, progress: ReconcileProgress
    ) -> None:
        answered = (state.answered_request, get_str(store.status, "lastHandledReconcileAt"))
        if store.request.startswith(REQUEST_FOR_REFUSALS) and store.request not in answered:
            refusals = await collect_refusals(self._deps, progress, state.error, state.secrets.values())
            await store.save_refusals(seal_refusals(refusals, store.request))
            state.answered_request = store.request

    async def _fetch_hold(self, obj: JsonObject) -> WriteHold | None:
        controller: JsonObject = {"metadata": self._deps.controller.metadata.to_dict()}
        owners = get_owning_sync(obj), get_owning_sync(controller)
        return await fetch_hold(self._deps.kube, NamespacedName.from_object(controller), *owners)

    async def _find_hold(self, state: _ConfigState, obj: JsonObject) -> WriteHold | None:
        return state.hold or await self._fetch_hold(obj)

    async def _read_config(self, key: NamespacedName) -> JsonObject | None:
        """Return the NetworkControllerConfig, or None if it is gone.

        The last object is reused while the informer has its version, because reading a large one is slow. A stale
        journal does no harm, because nothing is sent before a compare-and-swap has stored the new one.
        """
        state = self._states.get(key.name)
        if state and state.store and get_resource_version(state.store.obj) == self._view.get_config_version(key.name):
            return state.store.obj
        return await self._deps.kube.find(NETWORK_CONTROLLER_CONFIG.path(*key))

    def _admit(self, obj: JsonObject) -> _ConfigState:
        """Validate a config once for each generation, and return its in-memory state. Raises ConfigRefused."""
        deps = self._deps
        cached = trim_config(obj)
        state = self._states.get(cached.name)
        identity = (get_str(obj, "metadata", "uid"), cached.generation)
        if state and (state.config.metadata.uid, state.config.metadata.generation) == identity:
            return state
        self._states.pop(cached.name, None)
        if problem := find_spec_problem(deps):
            raise ConfigRefused(ConfigReason.CONTROLLER_NOT_READY, problem, ConfigCondition.ADAPTER_AVAILABLE)
        config = validate_config_contract(deps.controller, obj, deps.descriptor, deps.adapter)
        spec_digest = digest(config.spec.to_dict()) if config.spec.mode == "apply" else ""
        return self._states.setdefault(cached.name, _ConfigState(config, spec_digest))

    async def _prepare(self, state: _ConfigState, obj: JsonObject, declared: Collection[str]) -> ConfigResult:
        config = state.config
        spec = state.config.spec
        adapter = self._deps.adapter
        assert isinstance(adapter, ConfigAdapter)
        is_deleted = config.metadata.deletion_timestamp is not None
        # A deleted config declares nothing, and its source may be gone already.
        desired = (
            DesiredState(revision=str(config.metadata.generation)) if is_deleted else await self._load(state, adapter)
        )
        journal = decode_journal(get_str(obj, "status", "journal"))
        if journal is None:
            raise ConfigRefused(
                ConfigReason.JOURNAL_INVALID,
                "status.journal is damaged or from a newer version; run that version, or create the config again",
                ConfigCondition.OWNERSHIP_ACQUIRED,
            )
        owners = find_other_owners(trim_config(obj), self._view.list_configs(), declared)
        owned = frozenset(spec.managed_sections).difference(owners)
        policy = PlanPolicy(
            kinds={kind.name: kind for kind in adapter.kinds},
            managed=frozenset(spec.managed_sections),
            owned=owned,
            writable=owned.intersection(self._deps.descriptor.apply_sections),
            applies=spec.mode == "apply",
            prunes=is_deleted or spec.prune_policy == "Delete",
            task_timeout_s=to_seconds(spec.task_timeout),
            owns_declared=spec.ownership_policy == "Declared",
            sends_uncompared=spec.write_only_policy == "Send",
            is_cleanup=is_deleted,
        )
        journal = start_upgrade_hold(journal, obj, policy, desired.revision)
        progress = ReconcileProgress(desired, policy, journal, replies=state.replies)
        return ConfigResult(config, progress, owners, self._view.get_api_version())

    async def _load(self, state: _ConfigState, adapter: ConfigAdapter) -> DesiredState:
        deps = self._deps
        config = state.config
        ref = state.config.spec.source.config_map_ref
        secrets = read_intent_secrets(deps.controller, config, deps.paths.intent)
        inputs = (self._view.get_source_version(ref.name) if ref else "", secrets)
        if state.desired is None or state.inputs != inputs:
            state.desired = None
            text = await fetch_source(deps.kube, config.metadata.namespace, ref) if ref else ""
            state.desired = await asyncio.to_thread(
                build_desired_state, config, text, secrets, adapter, deps.descriptor.stripe
            )
            state.inputs = inputs
            state.secrets = secrets
            state.source_digest = digest(text) if ref else None
        return state.desired

    async def _run(
        self, state: _ConfigState, store: ConfigStatusStore, result: ConfigResult, is_interrupted: Callable[[], bool]
    ) -> float:
        progress = result.progress
        pause_s = 0.0
        now_s = self._deps.clock.wall().timestamp()
        checkpoint = resume_checkpoint(get_str(store.status, "checkpoint"), progress.desired, store.request, now_s)
        is_requested = store.request not in ("", get_str(store.status, "lastHandledReconcileAt"))
        # A comparison that began before a request does not answer it, so another one follows.
        is_answer = not is_requested or checkpoint.request == store.request
        if is_requested and is_answer and not store.request.startswith(REQUEST_WITHOUT_RETRY):
            progress.journal = handle_reconcile_request(progress.journal, store.request, progress.policy)
        publish = partial(self._publish_result, store, result, is_final=False)
        save = partial(self._save_checkpoint, store, result, checkpoint)
        hooks = ApplyHooks(publish, is_interrupted, checkpoint, save, partial(self._find_hold, state, store.obj))
        applier = SectionApplier(self._deps, state.config, progress, hooks)
        state.error = None
        try:
            try:
                if progress.policy.owned:
                    await (applier.apply() if progress.policy.applies else applier.observe())
            except ControllerError as error:
                state.error = error.with_traceback(None)  # its frames hold the whole observation
                result = replace(result, error=_judge_error(error, progress))
                pause_s = error.retry_after_s or 0.0
                if progress.plan is None and error.reason in ("RateLimited", "Unreachable"):
                    result = replace(result, checkpoint=checkpoint.encode())
            except LeaseLost as error:
                result = replace(result, error=ReconcileVerdict("LeaseBlocked", ConfigReason.LEASE_LOST, str(error)))
            except WritesHeld as held:
                result = replace(
                    result, error=ReconcileVerdict("Pending", ConfigReason(held.hold.reason), held.hold.message)
                )
            await self._publish_result(store, result, is_final=is_answer or result.error is not None)
        except Exception:
            if progress.policy.applies:
                await store.save_journal(encode_journal(progress.journal))
            await applier.release()
            if progress.plan is None and checkpoint.results:
                await store.save_checkpoint(checkpoint.encode())
            raise
        await applier.release()
        self._announce_writes(store.obj, progress)
        return self._schedule(state, result, pause_s) if is_answer or result.error else ERROR_RETRY_S

    async def _save_checkpoint(self, store: ConfigStatusStore, result: ConfigResult, checkpoint: Checkpoint) -> None:
        if has_current_result(store.obj, result.progress.desired.digest):
            await store.save_checkpoint(checkpoint.encode())
            return
        verdict = ReconcileVerdict(
            "Planning", ConfigReason.COMPARING, f"entries read so far: {len(checkpoint.results)}"
        )
        await self._publish_result(
            store, replace(result, error=verdict, checkpoint=checkpoint.encode()), is_final=False
        )

    def _schedule(self, state: _ConfigState, result: ConfigResult, pause_s: float) -> float:
        progress = result.progress
        interval_s = to_seconds(state.config.spec.drift_detect_interval)
        if result.error or progress.unleased:
            state.failures += 1
            return max(compute_backoff_s(state.failures, first_s=ERROR_RETRY_S, cap_s=interval_s), pause_s)
        state.failures = 0
        return min(interval_s, compute_next_check_s(progress, self._deps.clock.wall().timestamp()))

    async def _publish_result(self, store: ConfigStatusStore, result: ConfigResult, *, is_final: bool = True) -> None:
        await self._publish(store, build_status(store.obj, result, self._deps.clock.wall()), is_final=is_final)

    async def _publish(self, store: ConfigStatusStore, status: JsonObject, *, is_final: bool = True) -> None:
        if is_final and store.request:
            status = {**status, "lastHandledReconcileAt": store.request}
        name = get_str(store.obj, "metadata", "name")
        previous = store.status
        self._deps.metrics.observe_config(name, status)
        if is_unchanged(previous, status):
            return
        await store.write(status)
        before, ready = (get_condition(item, ConfigCondition.READY) or {} for item in (previous, status))
        reason = get_str(ready, "reason")
        message = get_str(ready, "message")
        if reason not in (get_str(before, "reason"), ConfigReason.TASK_RUNNING, ConfigReason.COMPARING):
            log.info("config changed state", config=name, phase=status["phase"], reason=reason)
            self._emit(store.obj, reason, message)

    def _announce_writes(self, obj: JsonObject, progress: ReconcileProgress) -> None:
        if progress.accepted.total():
            counts = ", ".join(f"{change} {count}" for change, count in sorted(progress.accepted.items()) if count)
            self._emit(obj, "Applied", f"the controller accepted these operations: {counts}")

    def _emit(self, obj: JsonObject, reason: str, note: str) -> None:
        is_normal = reason in ("Applied", ConfigReason.IN_SYNC, ConfigReason.GRANT_PENDING)
        self._deps.events.emit(
            obj, type="Normal" if is_normal else "Warning", reason=reason, action="Reconcile", note=note
        )


def _is_retained(obj: JsonObject) -> bool:
    """Return True if the config is being deleted and what it created stays on the controller.

    That is so unless it has the cleanup finalizer, `mode: apply` and `deletionPolicy: Delete`.
    """
    return is_terminating(obj) and not (
        CLEANUP_FINALIZER in get_list(obj, "metadata", "finalizers")
        and (get_str(obj, "spec", "mode"), get_str(obj, "spec", "deletionPolicy")) == ("apply", "Delete")
    )


def _judge_error(error: ControllerError, progress: ReconcileProgress) -> ReconcileVerdict:
    if error.reason == "UnsupportedRelease":
        return ReconcileVerdict("Failed", ConfigReason.CONTROLLER_NOT_READY, error.message)
    reason = ConfigReason.OBSERVE_FAILED if progress.plan is None else ConfigReason.APPLY_FAILED
    return ReconcileVerdict(
        "Failed", ConfigReason.UNREACHABLE if error.reason == "Unreachable" else reason, error.message
    )
