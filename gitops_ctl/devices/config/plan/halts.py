"""Finds the commits whose rollout to devices is halted by a failed write.

A halt is stored in `status.grant` of every object that it stops, and in their records, so it outlasts a change or the
deletion of any of them. It ends when the change succeeds under a grant that named the halt: in a retry, or on a device that a
consent let through. A write that was already running when the failure came has no such grant, so its success ends
nothing. A halt whose change broke the network takes precedence over the other halts of its commit, and the retry of one
of those does not end it.
"""

from collections.abc import Collection, Iterable
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import ApplyRecord, Grant, Halt, Outcome
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.conditions import truncate
from gitops_ctl.devices.config.grant_reasons import SETTLED_REASONS, SLOT_REASONS, UNDO_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState
from gitops_ctl.devices.config.reasons import HARM_REASONS

_MAX_HARM_LENGTH: Final = 256


def build_halt(config: ConfigState, failure: Outcome | ApplyRecord, commit: str) -> Halt:
    """Return the halt that stops the other devices of `commit` after this object's write has failed."""
    # A repair that fails on a device that has had the commit says nothing against that commit.
    harm = None
    if failure.reason in HARM_REASONS and config.applied_commit != commit:
        loss = failure.message.partition("; ")[0] if isinstance(failure, Outcome) else ""
        harm = truncate(loss or failure.reason, limit=_MAX_HARM_LENGTH)

    return Halt(
        harm=harm,
        digest=digest([commit, str(config.key), failure.at]),
        commit=commit,
        config=str(config.key),
        result=failure.result,
        reason=failure.reason,
        at=failure.at,
        content=config.content if failure.generation == config.generation else None,
    )


def build_deletion_halt(config: ConfigState, at: str) -> Halt | None:
    """Return the halt for the commit of a deleted configuration whose write failed, or None if none failed.

    No other grant may have recorded it yet. A change that was still being written counts as failed: it may be the
    reason why the device did not answer. `at` is the time of the deletion, or "" for an object that still exists.
    """
    grant = config.grant
    if grant is None or grant.commit is None or config.is_settled:
        return None
    if config.outcome is not None and config.has_failed:
        return build_halt(config, config.outcome, grant.commit)
    if not config.is_writing or not at:
        return _find_unrecorded(config)

    unknown = Outcome(generation=grant.generation, result="Failed", reason="DeletedDuringWrite", at=at)
    return build_halt(config, unknown, grant.commit)


def list_known_halts(config: ConfigState, *, deleted_at: str = "") -> list[Halt]:
    """Return the halts that would be lost with the status of a configuration: its failure, and the one that stops it."""
    grant = config.grant
    if grant is None:
        return []

    halts = [
        build_deletion_halt(config, deleted_at),
        grant.halt if grant.halt and grant.halt.secret else _get_held(config),
    ]

    write = config.failed_write
    for item in config.secret_values:
        if item.failed and write is not None and write.commit:
            halts.append(
                build_halt(config, write, write.commit).model_copy(update={"secret": item.identify(item.failed)})
            )
    return list(dict.fromkeys(filter(None, halts)))


class CommitHalts:
    """For each commit, the failed device write that halts its rollout, until a later success ends that.

    Of several failures, one that broke the network counts first, and then the newest.
    """

    def __init__(
        self, configs: Collection[ConfigState], failures: Iterable[Halt], recorded: Iterable[Halt] = ()
    ) -> None:
        """Combine the halts in the stored grants and the `recorded` ones with the `failures` that objects report now."""
        held = [halt for halt in recorded if not halt.secret]
        held += [halt for config in configs if (halt := _get_held(config)) is not None]
        ended = [halt for config in configs if (halt := _get_ended(config)) is not None]
        unrecorded = [halt for config in configs if (halt := _find_unrecorded(config)) is not None]
        last_ended = {halt.commit: halt for halt in sorted(ended, key=_order_by_time)}

        # A stored halt comes last: it still knows the content of a spec that has changed since.
        known = {halt.digest: halt for halt in (*unrecorded, *failures, *held)}
        self._held_commits = {halt.commit for halt in held}

        # The last in this order wins for its commit.
        self._active: dict[str, Halt] = {}
        for halt in sorted(known.values(), key=lambda halt: (halt.harm is not None, *_order_by_time(halt))):
            end = last_ended.get(halt.commit)
            if end is None or (halt.digest != end.digest and halt.at >= end.at):
                self._active[halt.commit] = halt

    def get(self, commit: str | None) -> Halt | None:
        """Return the failed write that halts a commit's rollout, or None if it is not halted."""
        return self._active.get(commit) if commit else None

    def find_harmful(self) -> dict[str, Halt]:
        """Return the halts of the commits that have broken the network."""
        return {commit: halt for commit, halt in self._active.items() if halt.harm is not None}

    def get_newest(self) -> Halt | None:
        return max(self._active.values(), key=_order_by_time, default=None)

    def select(self, config: ConfigState, commit: str | None) -> Halt | None:
        """Return the halt to store in the next `status.grant` of a configuration whose spec is from `commit`, or None.

        That is the halt of `commit`, or else one from an earlier spec that is still active. A configuration that has
        succeeded keeps its stored halt, as proof that it ended, while any other object still has it.
        """
        if config.is_settled:
            grant = config.grant
            if grant is None or grant.halt is None or grant.halt.secret or grant.reason in UNDO_REASONS:
                return None
            return grant.halt if grant.halt.commit in self._held_commits else None

        if config.drift_policy == "revert" and (own := self.get(commit)):
            return own

        held = _find_unrecorded(config) or _get_held(config)
        if held is None:
            return None
        # A failed object keeps a halt that has ended, because it goes on reporting that failure.
        if config.has_failed and held.commit == commit:
            return held
        return self.get(held.commit)

    def was_halted(self, config: ConfigState, commit: str | None) -> bool:
        """Return True if a configuration's spec, from `commit`, replaces one that another device's failure halted.

        The new spec may then still contain the change that failed.
        """
        halt = self.select(config, commit)
        if halt is None or halt.commit == commit:
            return False
        return halt.config != str(config.key) and halt.commit not in config.failed_commits


def _order_by_time(halt: Halt) -> tuple[str, str]:
    return halt.at, halt.digest


def _get_held(config: ConfigState) -> Halt | None:
    """Return the halt in a configuration's `status.grant`, or None if it has succeeded since and needs no undo."""
    grant = config.grant
    if grant is None or grant.reason in SETTLED_REASONS or (grant.halt and grant.halt.secret):
        return None
    if config.is_settled and grant.reason not in UNDO_REASONS:
        return None
    return grant.halt


def _get_ended(config: ConfigState) -> Halt | None:
    """Return the halt in an object's grant if the object has since succeeded with the failed change, which ends it."""
    grant = config.current_grant
    outcome = config.outcome
    if grant is None or grant.halt is None or grant.halt.secret or outcome is None or not config.is_settled:
        return None

    halt = grant.halt
    is_other_retry = halt.config != str(config.key) and halt.commit in config.failed_commits
    if grant.reason in UNDO_REASONS or (halt.harm is not None and is_other_retry):
        return None

    is_same_change = grant.commit == halt.commit or (halt.content is not None and config.content == halt.content)
    # Another device may need no write because its part of the commit is a different one.
    if is_same_change and (outcome.result == "Applied" or halt.config == str(config.key)):
        return halt
    return None


def _find_unrecorded(config: ConfigState) -> Halt | None:
    """Return the halt for a write that the outcome does not show, and that no grant has recorded yet, or None.

    Either its spec was replaced before that, or it was interrupted.
    """
    write = config.failed_write
    grant = config.grant
    if grant is None or grant.reason in SETTLED_REASONS:
        return None
    if write is not None and write.commit is not None and grant.generation == write.generation != config.generation:
        return build_halt(config, write, write.commit)
    return _find_interrupted(config, grant)


def _find_interrupted(config: ConfigState, grant: Grant) -> Halt | None:
    """Return the halt for a device that was lost under `grant` before it got the commit request, or None.

    The worker reports no failure, because it sends the change again by itself. But the edit may be what crashed it.
    """
    if not config.is_lost or config.has_failed or grant.reason not in SLOT_REASONS:
        return None
    if grant.commit is None or grant.since is None:
        return None
    return build_interruption(config, grant.commit, at=grant.since)


def build_interruption(config: ConfigState, commit: str, *, at: str) -> Halt:
    """Return the halt for a device that stopped answering in a write."""
    generation = config.grant.generation if config.grant else config.generation
    failure = Outcome(generation=generation, result="Failed", reason=GrantReason.WRITE_INTERRUPTED.value, at=at)
    return build_halt(config, failure, commit)
