"""List the hooks that a Sync would run for a checkout, for `gitops-ctl diff`."""

from collections.abc import Iterator, Mapping

from gitops_ctl.api.gitops.hook_run import HookOperation, HookRun
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync.explain.model import DiffAction, DiffItem, build_item
from gitops_ctl.sync.hooks import plan
from gitops_ctl.sync.model import DesiredState, Hook, InventoryEntry
from gitops_ctl.sync.prune.delete import Remover


async def preview_hooks(
    state: DesiredState, run: HookRun | None, *, entries: Mapping[ObjectId, InventoryEntry], remover: Remover
) -> list[DiffItem]:
    """Return a diff item for each hook of a Sync, saying whether it would run. `run` is from the Sync's status."""
    hooks = list(state.hooks.values())
    if not hooks:
        return []
    if not state.complete:
        return _list_alike(
            hooks,
            DiffAction.HELD,
            ErrorCode.OBJECTS_HELD,
            plan.INCOMPLETE,
        )
    if run is None:
        evidence = [InventoryEntry(desired.id, desired.gvk.version) for desired in plan.list_install_indicators(state)]
        is_applied = any(item.id in entries and entries[item.id].uid for item in evidence)
        views = {} if is_applied else await remover.read(evidence)
        is_installed = is_applied or any(views.values())
        if not is_installed and len(views) < len(evidence):
            text = "cannot tell an install from an upgrade, because some objects of the Sync cannot be read"
            return _list_alike(hooks, DiffAction.UNKNOWN, ErrorCode.FORBIDDEN, text)
        run = _start(state, "Upgrade" if is_installed else "Install")
    elif run.digest != state.content:
        run = _start(state, plan.get_next_operation(run))
    notes: dict[ObjectId, list[str]] = {}
    for number, step in enumerate(_list_remaining_steps(state, run), 1):
        for hook in step.hooks:
            notes.setdefault(hook.id, []).append(f"{step.event} hook, step {number}")
    return [_build_item(hook, run, notes.get(hook.id, [])) for hook in hooks]


def _start(state: DesiredState, operation: HookOperation) -> HookRun:
    return plan.start_run(state, operation=operation, number=0, commit="0" * 40, inputs=state.content)


def _list_remaining_steps(state: DesiredState, run: HookRun) -> Iterator[plan.HookStep]:
    while run.phase != "Done":
        yield from plan.list_steps(state, run)[run.step :]
        run = plan.finish_phase(state, run)


def _list_alike(hooks: list[Hook], action: DiffAction, code: ErrorCode, message: str) -> list[DiffItem]:
    return [build_item(hook.desired, action, reason=code.reason, message=message) for hook in hooks]


def _build_item(hook: Hook, run: HookRun, notes: list[str]) -> DiffItem:
    if not notes:
        return build_item(hook.desired, DiffAction.SAME, message=f"a hook that is not due ({hook.settings.describe()})")
    if run.failure:
        return build_item(hook.desired, DiffAction.HELD, reason=ErrorCode.HOOK_FAILED.reason, message=run.failure)
    if hook.settings.deletes_on_success and plan.may_delete(hook.desired):
        notes = [*notes, "deleted after success"]
    return build_item(hook.desired, DiffAction.RUN, message="; ".join(notes))
