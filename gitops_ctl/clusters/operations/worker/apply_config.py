"""Apply or stage a configuration on one Talos machine, at most once, and read it back.

The request has the hashes of the active and the desired configuration that the reconciler approved. The machine is
changed only if reading and computing again gives exactly those, a dry run passes, and the worker has recorded its claim
on the request. A lost reply is resolved by reading back, never by applying again: the configuration is then as desired,
unchanged after the apply's deadline, or unknown.
"""

import enum
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.clusters.operations.model import Action, RequestResult, WorkerRequest
from gitops_ctl.clusters.operations.worker.desired import DesiredMode, build_desired_config
from gitops_ctl.clusters.operations.worker.edits import PatchedConfig
from gitops_ctl.clusters.operations.worker.observe.machine import (
    MachineConnection,
    MachineSnapshot,
    MachineWatch,
    read_configuration,
)
from gitops_ctl.clusters.operations.worker.operation_store import (
    PreconditionFailed,
    RequestClaim,
    RequestOutcome,
    refused_outcome,
)
from gitops_ctl.clusters.talos.config_diff import redacted_diff
from gitops_ctl.clusters.talos.errors import ApplyRefused
from gitops_ctl.clusters.talos.machine_config import config_hash
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError, TransientError

POLL_S: Final = 2.0
_RESULTS: Final = {
    Action.STAGE: ("staged", "for the next boot"),
    Action.UNSTAGE: ("discarded", "the staged change"),
    Action.REBOOT: ("rebooted", "into the change"),
}


class ReadBackState(enum.Enum):
    """The state of a machine's active and persistent configuration after an apply."""

    DESIRED = "as desired"
    UNCHANGED = "unchanged"
    OTHER = "neither unchanged nor as desired"
    UNREADABLE = "in an unknown state because it does not respond"


@dataclass(frozen=True, slots=True)
class ApplyAttempt:
    """The response to an apply: `accepted`, rejected with `errors`, or neither if the result is unknown."""

    accepted: bool = False
    errors: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()


class MachineUnavailable(Exception):
    """A Talos machine was unreachable before the worker claimed the request, so nothing was changed.

    `error` is the transient cause.
    """

    def __init__(self, error: TransientError) -> None:
        super().__init__(error.message)
        self.error = error


async def apply_mode(  # noqa: PLR0913 - one callback for each write around the apply
    request: WorkerRequest,
    watch: MachineWatch,
    *,
    desired_mode: DesiredMode,
    snapshots: Iterable[MachineSnapshot],
    claim: Callable[[], Awaitable[RequestClaim]],
    settle: Callable[[ApplyAttempt], Awaitable[RequestOutcome]],
    record_added: Callable[[str, PatchedConfig], Awaitable[None]],
) -> RequestOutcome:
    """Apply or stage the desired configuration on one Talos machine, at most once, and return the outcome.

    A machine whose hashes differ from the request's, or that fails the dry run, gives a refused outcome. The caller
    must hold the machine's lock.

    Args:
        snapshots: the latest snapshots of the cluster's machines, which determine the configuration format.
        claim: records that the request is about to be executed. The machine is changed only afterwards.
        settle: reads the configuration back.
        record_added: records what patches add to a machine or overwrite, before it gets them.

    Raises:
        MachineUnavailable: the machine was unreachable before the claim.
        RequestWithdrawn: the request was withdrawn before the claim; nothing was changed.
    """
    try:
        link = watch.connect()
        async with link as machine:
            active, desired, talos = await _prepare_config(
                request, watch, machine=machine, desired_mode=desired_mode, snapshots=snapshots
            )
            if config_hash(desired) == request.hash_before:
                return RequestOutcome(
                    RequestResult.DONE,
                    "nothing to apply: the machine already has the desired configuration",
                    request.hash_desired,
                )
            dry_run = await machine.apply_configuration(desired, dry_run=True, staged=request.action is Action.STAGE)
    except TransientError as error:
        raise MachineUnavailable(error) from error
    except GitopsError as error:
        return refused_outcome(error)

    patched = desired_mode.edit.patch(active, watch.spec, talos=talos) if desired_mode.edit is not None else None
    if patched is not None and (patched.added or patched.overwritten):
        await record_added(watch.spec.name, patched)
    claimed = await claim()
    try:
        claimed.require_fresh()
    except PreconditionFailed as error:
        return refused_outcome(error)
    attempt = await _send(watch, desired, staged=request.action is Action.STAGE)
    outcome = await settle(ApplyAttempt(attempt.accepted, attempt.errors, (*dry_run.warnings, *attempt.warnings)))
    watch.task.trigger()
    if outcome.result is not RequestResult.DONE:
        return outcome
    difference = "; ".join(redacted_diff(active, desired).splitlines())
    return replace(outcome, message=f"{outcome.message}: {difference}")


async def unstage_config(
    request: WorkerRequest,
    watch: MachineWatch,
    *,
    claim: Callable[[], Awaitable[RequestClaim]],
    settle: Callable[[ApplyAttempt], Awaitable[RequestOutcome]],
) -> RequestOutcome:
    """Discard the staged configuration that the request names. The arguments and errors are those of `apply_mode`.

    Talos has no call for that. Staging the active configuration replaces the saved one, and restarts nothing.
    """
    try:
        async with watch.connect() as machine:
            await machine.require_identity()
            configuration = await read_configuration(machine, base=None)
    except TransientError as error:
        raise MachineUnavailable(error) from error
    except GitopsError as error:
        return refused_outcome(error)
    if (configuration.hash_active, configuration.hash_persistent) != (request.hash_before, request.hash_desired):
        return RequestOutcome(RequestResult.DONE, "nothing to discard: the change is no longer staged")

    claimed = await claim()
    try:
        claimed.require_fresh()
    except PreconditionFailed as error:
        return refused_outcome(error)
    return await settle(await _send(watch, configuration.active, staged=True))


async def _prepare_config(
    request: WorkerRequest,
    watch: MachineWatch,
    *,
    machine: MachineConnection,
    desired_mode: DesiredMode,
    snapshots: Iterable[MachineSnapshot],
) -> tuple[bytes, bytes, str]:
    """Return the active configuration, the one to apply, and the machine's version of Talos.

    Raises:
        GitopsError: the machine is not in the state that the reconciler approved.
    """
    identity = await machine.require_identity()
    configuration = await read_configuration(machine, base=watch.base())
    if not configuration.is_settled:
        raise PreconditionFailed(
            "StagedConfigPending",
            "the active and persistent configurations differ: another client has staged or is trying a change",
        )
    require_hash("the machine has", configuration.hash_active, request.hash_before)
    spec = watch.spec
    others = [snapshot for snapshot in snapshots if snapshot.spec.name != spec.name]
    own = MachineSnapshot(spec, 0.0, identity=identity, configuration=configuration)
    desired = build_desired_config(
        configuration, spec, talos=identity.version, desired_mode=desired_mode, snapshots=[*others, own]
    )
    require_hash("the desired configuration is", config_hash(desired), request.hash_desired)
    return configuration.active, desired, identity.version


def require_hash(description: str, actual: str, approved: str) -> None:
    """Raise PreconditionFailed unless the hash `actual` equals `approved`. `description` starts the error message."""
    if actual != approved:
        raise PreconditionFailed("HashChanged", f"{description} {actual[:19]}, but the request expects {approved[:19]}")


async def _send(watch: MachineWatch, desired: bytes, *, staged: bool) -> ApplyAttempt:
    """Apply or stage the configuration once, over a new connection, and return the machine's response.

    A failure other than a rejection, such as a lost connection, gives an attempt with an unknown result.
    """
    try:
        async with watch.connect() as machine:
            result = await machine.apply_configuration(desired, dry_run=False, staged=staged)
    except ApplyRefused as error:
        return ApplyAttempt(errors=error.errors)
    except GitopsError:
        return ApplyAttempt()
    return ApplyAttempt(accepted=True, warnings=result.warnings)


async def read_back(
    request: WorkerRequest, watch: MachineWatch, *, attempt: ApplyAttempt, clock: Clock, settle_s: float
) -> RequestOutcome:
    """Poll a machine's configuration for up to `settle_s` to learn whether an apply, stage or reboot took effect.

    The outcome is done, refused or unknown; machine errors are never raised. An `attempt` without a reply may still be
    running, so an unchanged machine counts as refused only when the time is up.
    """
    end_s = clock.boot_s() + settle_s
    while True:
        state = await _read_state(request, watch)
        if state is ReadBackState.DESIRED:
            done, detail = _RESULTS.get(request.action, ("applied", "without a reboot"))
            lost = "the reply was lost, but reading the configuration back confirmed it"
            message = f"{done} {detail}" if attempt.accepted else f"{done}; {lost}"
            applied = request.hash_before if request.action is Action.UNSTAGE else request.hash_desired
            return RequestOutcome(RequestResult.DONE, message, applied, attempt.warnings)
        if state is ReadBackState.UNCHANGED and attempt.errors:
            return RequestOutcome(
                RequestResult.REFUSED, "; ".join(attempt.errors), warnings=attempt.warnings, reason="ApplyRefused"
            )
        if clock.boot_s() >= end_s:
            return _timeout_outcome(state, attempt)
        await clock.sleep(POLL_S)


def _timeout_outcome(state: ReadBackState, attempt: ApplyAttempt) -> RequestOutcome:
    if state is ReadBackState.UNCHANGED and not attempt.accepted:
        return RequestOutcome(
            RequestResult.REFUSED,
            "no reply arrived, and the machine is unchanged",
            reason="NotApplied",
            warnings=attempt.warnings,
        )
    message = "was accepted" if attempt.accepted else "has no known result"
    return RequestOutcome(
        RequestResult.UNKNOWN, f"the apply {message}, and the machine is {state.value}", warnings=attempt.warnings
    )


async def _read_state(request: WorkerRequest, watch: MachineWatch) -> ReadBackState:
    try:
        async with watch.connect() as machine:
            await machine.require_identity()
            configuration = await read_configuration(machine, base=None)
    except GitopsError:
        return ReadBackState.UNREADABLE
    hashes = (configuration.hash_active, configuration.hash_persistent)
    old = request.hash_before
    new = request.hash_desired
    before, after = {
        Action.STAGE: ((old, old), (old, new)),
        Action.UNSTAGE: ((old, new), (old, old)),
        Action.REBOOT: ((old, new), (new, new)),
    }.get(request.action, ((old, old), (new, new)))
    if hashes == after:
        return ReadBackState.DESIRED
    return ReadBackState.UNCHANGED if hashes == before else ReadBackState.OTHER
