"""Keeps the transactions of a group of devices in step, so that all of them confirm their change or none does.

Each member stores the stage that it has reached in its own record, and waits until it reads that stage in the records
of the others. There is no coordinator, so the members may have different workers. A member that has stored `CHECKED`
does not give up by itself, not even after a restart, until its timer is about to end. The others stop counting on it
one margin earlier. So the devices differ afterwards only if a confirm fails, or a device undoes the change by itself.
"""

from datetime import timedelta
from typing import Final

import msgspec

from gitops_ctl.devices.config.worker.transaction.model import GroupMember, GroupStage, TransactionStep
from gitops_ctl.devices.config.worker.transaction.state import TransactionState, await_callback

JOIN_TIMEOUT_S: Final = 60
_POLL_S: Final = 2.0
_CONFIRMED: Final = (TransactionStep.CONFIRMING, TransactionStep.SENDING_CLI, TransactionStep.CONFIRMED)


async def reach_stage(state: TransactionState, stage: GroupStage) -> str:
    """Record that this transaction has reached `stage`, and wait until the other devices of its group have too.

    Returns "" if they have, or else why the change cannot go on.
    """
    await state.record(state.attempt.step, group_stage=stage)
    state.note("waiting for the group", stage=stage.name.capitalize())
    return await await_members(state)


async def await_members(state: TransactionState) -> str:
    """Wait until the other devices of the group reach this transaction's stage. Return "", or why they will not.

    At the first stage, it also takes the longest timer extension that any member needs for its network check.
    """
    clock = state.context.clock
    is_joining = state.attempt.group_stage is GroupStage.READY
    end_s = state.compute_confirm_by_s()
    if is_joining:
        end_s = clock.boot_s() + JOIN_TIMEOUT_S

    while True:
        members = await await_callback(state.context.events.read_group())
        behind = [member for member in members if not _has_reached(state, member)]
        if not behind:
            break

        # One that has failed before may be about to try again.
        if not is_joining and (failed := next((member for member in behind if member.failure), None)):
            return f"{failed.name} of the group failed ({failed.failure})"
        if clock.boot_s() + _POLL_S > end_s:
            return f"{behind[0].name} of the group did not {'start' if is_joining else 'finish'} its change in time"
        await clock.sleep(_POLL_S)

    if is_joining:  # each timer has to outlast the slowest check
        attempts = (state.attempt, *(member.attempt for member in members if member.attempt))
        state.begin(msgspec.structs.replace(state.attempt, check_s=max(attempt.check_s for attempt in attempts)))
    return ""


def _has_reached(state: TransactionState, member: GroupMember) -> bool:
    """Return True if another member has our stage and enough of its timer left, or has confirmed already."""
    attempt = member.attempt
    if attempt is None or member.failure:
        return member.is_done

    cutoff = state.context.clock.wall() + timedelta(seconds=2 * state.options.margin_s)
    return attempt.step in _CONFIRMED or (
        attempt.group_stage >= state.attempt.group_stage and attempt.deadline > cutoff
    )
