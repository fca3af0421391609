"""Decide which hooks run, in which order, and which applies wait for them. No I/O.

A run has the phases Pre, During and Post. A phase is a list of steps, and the hooks of a step start together. Each step
has a token, which its objects carry, so that a new process can tell them from those of an earlier run.
"""

import json
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from itertools import groupby
from typing import Final

from gitops_ctl.api.gitops.hook_run import HookOperation, HookPhase, HookRun
from gitops_ctl.api.names import ANNOTATION_HOOK_INSTALL, ANNOTATION_HOOK_STEP
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.documents.check.sync_paths import SYNC
from gitops_ctl.documents.rules.hooks import INSTALL_EVENTS, HookSettings, parse_hook
from gitops_ctl.kube.merge_patch import apply_merge_patch
from gitops_ctl.sync.desired.order import CLAIM, CONTAINER_KINDS, VOLUME
from gitops_ctl.sync.desired.waves import list_implicit_dependencies
from gitops_ctl.sync.model import (
    ApplyMode,
    ApplyStage,
    DesiredManifest,
    DesiredState,
    Hook,
    InventoryEntry,
    short_digest,
)

TASK_KINDS: Final = frozenset(
    {
        GroupKind("batch", "Job"),
        GroupKind("", "Pod"),
        *(GroupKind("argoproj.io", kind) for kind in ("Workflow", "AnalysisRun")),
        *(GroupKind("tekton.dev", kind) for kind in ("PipelineRun", "TaskRun")),
    }
)
"""Kinds that run to completion, and so are replaced in each run. Any other hook is updated in place."""

TTL: Final = "ttlSecondsAfterFinished"

INCOMPLETE: Final = "no hook runs and nothing changes while a document of the Sync has an error"

_NEVER_DELETED: Final = CONTAINER_KINDS | {CLAIM, VOLUME}
_FOLLOWS_GIT: Final = (ApplyMode.SHARED, ApplyMode.OVERRIDE)
_NEXT_PHASE: Final[Mapping[HookPhase, HookPhase]] = {"Pre": "During", "During": "Post", "Post": "Done"}


@dataclass(frozen=True, slots=True)
class HookStep:
    """Hooks that start together, in the form in which they are applied.

    `event` is the Helm or Argo CD name of the phase, such as `pre-install`. `token` identifies the step on its objects.
    """

    hooks: tuple[Hook, ...]
    event: str
    token: str

    @property
    def weight(self) -> int:
        return self.hooks[0].settings.weight

    @property
    def is_argo(self) -> bool:
        return self.hooks[0].settings.is_argo


def split_hooks(state: DesiredState) -> DesiredState:
    """Return the desired state with its Helm and Argo CD hooks moved from `objects` to `hooks`.

    They are then neither planned nor checked for drift or health.
    """
    hooks = {
        item: _build_hook(desired, settings)
        for item, desired in state.objects.items()
        if (settings := parse_hook(desired.manifest)) is not None
    }
    if not hooks:
        return state

    def detach(desired: DesiredManifest) -> DesiredManifest:
        """Return the object without its dependencies on hooks, which are ordered by phase and weight alone."""
        return replace(desired, depends_on=tuple(item for item in desired.depends_on if item not in hooks))

    return replace(
        state,
        objects={item: detach(desired) for item, desired in state.objects.items() if item not in hooks},
        hooks={item: replace(hook, desired=detach(hook.desired)) for item, hook in hooks.items()},
        content=_compute_content_digest(state, hooks),
    )


def _build_hook(desired: DesiredManifest, settings: HookSettings) -> Hook:
    return Hook(desired, settings, get_object(desired.manifest, "spec").get(TTL) if is_task(desired.id) else None)


def _compute_content_digest(state: DesiredState, hooks: Mapping[ObjectId, Hook]) -> str:
    """Return the digest of a Sync's objects that decides whether its hooks run again.

    It omits hooks with random content, the Sync's own document, and objects with the mode Ignore or IfNotPresent. Their
    changes are no new version of the application.
    """
    return digest(
        [
            [str(item), desired.manifest]
            for item, desired in sorted(state.objects.items())
            if desired.mode in _FOLLOWS_GIT and not _is_own_sync(desired)
            if item not in hooks or not hooks[item].settings.is_random
        ]
    )


def _is_own_sync(desired: DesiredManifest) -> bool:
    return desired.id == ObjectId(*SYNC, desired.owner.namespace, desired.owner.sync)


def is_task(item: ObjectId) -> bool:
    """Return True if an object is of a kind that runs to completion, such as a Job, a Pod or a Workflow."""
    return item.group_kind in TASK_KINDS


def may_delete(desired: DesiredManifest) -> bool:
    """Return True if a hook's delete policy may remove this object.

    It may not remove a Namespace, CRD, volume or volume claim, which hold data, or an object with pruning disabled.
    """
    return desired.id.group_kind not in _NEVER_DELETED and not desired.prune_disabled


def list_install_indicators(state: DesiredState) -> list[DesiredManifest]:
    """Return the objects whose existence shows that the application is already installed.

    Namespaces, CRDs and the Sync itself do not count, because they are often created beforehand. Nor do objects with
    the mode Ignore or IfNotPresent. Hooks count only if there is nothing else.
    """

    def is_evidence(desired: DesiredManifest) -> bool:
        return (
            desired.mode in _FOLLOWS_GIT and desired.id.group_kind not in CONTAINER_KINDS and not _is_own_sync(desired)
        )

    hooks = (hook.desired for hook in state.hooks.values())
    return list(filter(is_evidence, state.objects.values())) or list(filter(is_evidence, hooks))


def get_next_operation(previous: HookRun) -> HookOperation:
    """Return whether the hook run after `previous` is an Install, a FinishInstall or an Upgrade.

    An install is repeated until its Pre phase has succeeded, and is then a FinishInstall until the run is done.
    """
    phase = _NEXT_PHASE[previous.phase] if 0 < previous.steps <= previous.step else previous.phase
    if previous.operation == "Upgrade" or phase == "Done":
        return "Upgrade"
    return previous.operation if phase == "Pre" else "FinishInstall"


def start_run(state: DesiredState, *, operation: HookOperation, number: int, commit: str, inputs: str) -> HookRun:
    """Return the record of a new hook run, at the first step of its Pre phase.

    `inputs` is a digest of the commit and the Sync's generation, by which a new process recognizes the run.
    """
    run = HookRun(
        number=number,
        revision=commit,
        digest=state.content,
        inputs=inputs,
        operation=operation,
        phase="Pre",
        step=0,
        steps=0,
    )
    return run.model_copy(update={"steps": len(list_steps(state, run))})


def finish_step(run: HookRun) -> HookRun:
    """Return the run after the success of its current step."""
    return run.model_copy(update={"step": run.step + 1, "started_at": None, "failure": None, "request": None})


def finish_phase(state: DesiredState, run: HookRun) -> HookRun:
    """Return the run at the first step of its next phase."""
    later = run.model_copy(update={"phase": _NEXT_PHASE[run.phase], "step": 0})
    return later.model_copy(update={"steps": len(list_steps(state, later))})


def compute_token(run: HookRun, step: int) -> str:
    """Return the digest that identifies a step in the current phase of a hook run. The step's objects carry it."""
    return short_digest(f"{run.number}/{run.revision}/{run.phase}/{step}".encode())


def _list_events(run: HookRun) -> tuple[str, ...]:
    return {
        "Pre": ("PreSync", "pre-install" if run.operation == "Install" else "pre-upgrade"),
        "During": ("Sync",),
        "Post": ("PostSync", "post-upgrade" if run.operation == "Upgrade" else "post-install"),
    }.get(run.phase, ())


def _list_due(state: DesiredState, run: HookRun) -> list[Hook]:
    return [hook for hook in _list_hooks(state, run) if not hook.settings.events.isdisjoint(_list_events(run))]


def _list_hooks(state: DesiredState, run: HookRun) -> list[Hook]:
    """Return all hooks, each with the content that the chart has for the event of the current phase."""
    is_install = not INSTALL_EVENTS.isdisjoint(_list_events(run))
    return [_select_form(hook, is_install=is_install) for hook in state.hooks.values()]


def _select_form(hook: Hook, *, is_install: bool) -> Hook:
    manifest = hook.desired.manifest
    if not (patch := get_str(manifest, "metadata", "annotations", ANNOTATION_HOOK_INSTALL)):
        return hook
    manifest = apply_merge_patch(manifest, json.loads(patch)) if is_install else manifest
    manifest = apply_merge_patch(manifest, {"metadata": {"annotations": {ANNOTATION_HOOK_INSTALL: None}}})
    return _build_hook(replace(hook.desired, manifest=manifest), parse_hook(manifest) or hook.settings)


def list_steps(state: DesiredState, run: HookRun, entries: Collection[InventoryEntry] = ()) -> list[HookStep]:
    """Return the hooks that are due in the run's current phase, grouped into steps in the order of execution.

    With the inventory's `entries`, a started hook with a random name keeps the name under which it was started.
    """
    steps = list[HookStep]()
    events = _list_events(run)
    for _, group in groupby(sorted(_list_due(state, run), key=lambda hook: (_rank(hook), hook.id)), key=_rank):
        token = compute_token(run, len(steps))
        hooks = _restore_started_names(list(group), [entry.id for entry in entries if entry.declared == token])
        event = min(hooks[0].settings.events.intersection(events))
        steps.append(HookStep(tuple(_mark(hook, token) for hook in hooks), event, token))
    return steps


def _rank(hook: Hook) -> tuple[int, int, str, str]:
    """Return the sort key of a hook. Hooks with the same key start together.

    Argo CD starts a wave at once, and Helm one hook at a time, by name. What a Pod may need comes before both.
    """
    if hook.settings.is_argo:
        return hook.settings.weight, 1, "", ""
    if hook.desired.stage < ApplyStage.WORKLOADS:
        return hook.settings.weight, 0, "", ""
    return hook.settings.weight, 2, hook.id.name, str(hook.id)


def _restore_started_names(hooks: list[Hook], started: Collection[ObjectId]) -> list[Hook]:
    """Return the hooks, renaming each with a random name to the name under which it was started.

    A new process renders another random name, and would otherwise lose track of the running hook.
    """
    unmatched = sorted(set(started).difference(hook.id for hook in hooks))
    result = []
    for hook in hooks:
        alike = (item for item in unmatched if item._replace(name=hook.id.name) == hook.id)
        if hook.id in started or (item := next(alike, None)) is None:
            result.append(hook)
            continue
        unmatched.remove(item)
        manifest = hook.desired.manifest
        renamed = {**manifest, "metadata": {**get_object(manifest, "metadata"), "name": item.name}}
        result.append(replace(hook, desired=replace(hook.desired, id=item, manifest=renamed)))
    return result


def _mark(hook: Hook, token: str) -> Hook:
    """Return the hook with the step's token and without its TTL, which could delete a Job before its result is read."""
    desired = hook.desired
    manifest = hook.desired.manifest
    if hook.ttl_s is not None:
        spec = {name: value for name, value in get_object(manifest, "spec").items() if name != TTL}
        manifest = {**manifest, "spec": spec}
    introduced = {**desired.introduced, ANNOTATION_HOOK_STEP: token}
    return replace(hook, desired=replace(desired, manifest=manifest, digest=token, introduced=introduced))


def list_finished(state: DesiredState, run: HookRun) -> list[Hook]:
    """Return the hooks to clean up when the current phase ends: Helm's after their phase, and all after the last."""
    hooks = _list_hooks(state, run) if run.phase == "Post" else _list_due(state, run)
    finished = (hook for hook in hooks if run.phase == "Post" or not hook.settings.is_argo)
    return sorted(finished, key=lambda hook: (_rank(hook), hook.desired.stage, hook.id), reverse=True)


def collect_prerequisites(
    state: DesiredState, run: HookRun, entries: Mapping[ObjectId, InventoryEntry]
) -> set[ObjectId]:
    """Return the ordinary objects to apply before the hooks of the current phase.

    Those are new Namespaces and CRDs, and the transitive dependencies of these and of the hooks.
    """
    known = {item for item, entry in entries.items() if entry.uid}
    pending = [
        desired for item, desired in state.objects.items() if item.group_kind in CONTAINER_KINDS and item not in known
    ]
    needed = {desired.id for desired in pending}
    pending += [hook.desired for hook in _list_due(state, run)]
    while pending:
        desired = pending.pop()
        found = {*list_implicit_dependencies(desired, state), *desired.depends_on} & state.objects.keys()
        pending += [state.objects[item] for item in found - needed]
        needed |= found
    return needed


def is_before(item: ObjectId, step: HookStep | None, *, run: HookRun, state: DesiredState) -> bool:
    """Return True if an ordinary object is applied before a hook step, or before the phase ends if `step` is None.

    Always False in the Pre phase. In the During phase, the object's sync wave must be at most the step's weight.
    """
    if run.phase == "During" and step is not None:
        return state.waves.get(item, 0) <= step.weight
    return run.phase != "Pre"
