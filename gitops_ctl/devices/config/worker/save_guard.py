"""Decides whether a device may be saved to startup, and saves it. Each write, undo, recovery and repair ends here.

A person who tries something without saving relies on a reload to take it back, and a save stores all of running. So a
device is saved only if all that differs from its `Baseline` is the worker's own, or is as Git declares it. Neither the
user in a notification nor the way in which the write ended counts. ADR 0138 has the reasons.

A read at which the device's flag says that all is saved becomes the baseline. A flag that nothing explains holds the
save too, because NETCONF hides some lines.
"""

import asyncio
import hmac
import math
from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import Final

from msgspec.structs import replace

from gitops_ctl import __version__
from gitops_ctl.api.cisco.iosxe_config_status import MAX_BLOCKERS, MAX_UNSAVED_CHANGES, ChangesByHand, PublishedPlan
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.operational.model import DeviceReading, SavedConfiguration
from gitops_ctl.devices.config.history.hand_edits import HandEdit
from gitops_ctl.devices.config.history.model import clean_text
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.unsaved import UNKNOWN_CHANGE, describe_unsaved
from gitops_ctl.devices.config.worker.baseline import Baseline, OwnWrite, derive_digest_key
from gitops_ctl.devices.config.worker.cli_changes import select_typed
from gitops_ctl.devices.config.worker.comparison import DeviceComparison
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.model import ConfigBlocked, PlanOutdated, Trigger, build_blocker, limit_notes
from gitops_ctl.devices.config.worker.own_changes import (
    describe_write,
    list_changed,
    select_own,
    select_partly_read,
    select_second_nodes,
)
from gitops_ctl.devices.config.worker.planner import ConfigPlanner, InvalidSpec
from gitops_ctl.devices.config.worker.read_nodes import DigestedRead, digest_read
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.status import names_secret
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import OutgoingCliBlock
from gitops_ctl.devices.config.worker.transaction.state import BUSY_POLLS, SYNC_POLL_S
from gitops_ctl.devices.config.worker.undeclared import DeclaredPaths
from gitops_ctl.devices.config.worker.write_history import WriteHistory
from gitops_ctl.devices.drivers.base import ConfigSession, digest_payload
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.worker.startup import DeviceSyncing, read_flag, read_synced, save_if_ours
from gitops_ctl.devices.yang.plan.overlay import is_below
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode

type _Flag = DeviceReading[SavedConfiguration]

_MAX_READ_AGE_S: Final = 1.0
"""An older read is repeated before the save, because a change by hand since then would be saved unseen."""


class SaveGuard:
    """Judges and saves one device during one reconcile, and keeps the changes that forbid a save in `status.byHand`.

    Without a `planner`, Git accounts for no change, as it must be for a write that leaves drift on the device.
    `profile` is the device's, if the status does not have it yet.

    Attributes:
        history: shares the reads around a write.
        has_startup: without it, a device keeps each change by itself.
    """

    def __init__(
        self,
        store: ConfigStore,
        device: DeviceAccess,
        recorder: HistoryRecorder | None,
        planner: ConfigPlanner | None = None,
        profile: DeviceProfile | None = None,
    ) -> None:
        self.device = device
        self.history = WriteHistory(recorder, device)
        self._store = store
        self._recorder = recorder
        self._planner = planner
        self._profile = profile or store.get_profile()
        self.has_startup = self._profile.dialect.has_startup
        self._parser = f"{__version__} {self._profile!r}"
        self._name = device.context.key.name
        self._baseline: Baseline | None = None
        self._stored: Baseline | None = None
        self._digest_key = b""  # `_load` sets it
        self._next_write: OwnWrite | None = None
        self._blocks: dict[str, str] = {}
        self._locked_read: Payload | None = None
        self._digested: DigestedRead = (None, {})
        self._synced_read: tuple[Payload | None, float] | None = None

    # Before a write

    async def review(self, plan: PublishedPlan, comparison: DeviceComparison, trigger: Trigger) -> PublishedPlan:
        """Return a plan with what the changes by hand mean for it: no save, or no write at all."""
        changes_login = self._changes_login(comparison, trigger)
        if not (self.has_startup and self._store.spec.write_startup):
            self._set_status(unsaved=())
        else:
            # The read under the lock decides, so a failure here need not stop a comparison.
            with self._store.suppress(ConfigBlocked, action="look for unsaved changes"):
                if changes_login or self._is_read_due() or await self._is_saved_since_difference():
                    await self._read_device(is_written=bool(comparison.changes))

        text = describe_unsaved(self._store.status)
        if not (text and plan.saves_startup):
            return plan
        if changes_login:
            cause = describe_unsaved(self._store.status, self._store.reference)
            message = f"a reload would bring the old login or secret back, so the new one waits: {cause}"
            blocker = build_blocker(ConfigReason.UNSAVED_BY_HAND, message)
            return plan.model_copy(update={"blockers": (blocker, *(plan.blockers or ()))[:MAX_BLOCKERS]})
        notes = limit_notes([f"nothing is saved to startup: {text}", *(plan.notes or ())])
        return plan.model_copy(update={"notes": notes, "saves_startup": None})

    def _is_read_due(self) -> bool:
        """A device tells nobody that it was saved, so it is asked for as long as a save is due or held."""
        is_changed = self._recorder is not None and self._recorder.has_unjudged_change(self._name, self._store.key.name)
        is_held = bool(self._store.status.unsaved or describe_unsaved(self._store.status))
        return is_changed or is_held or not self.device.deps.baselines.has(self._name)

    async def _is_saved_since_difference(self) -> bool:
        """A difference explains the flag only until the next save by hand, which would otherwise go unseen."""
        without_difference = self.device.deps.baselines.without_difference
        if self._name in without_difference:
            return False

        baseline = await self._load()
        if baseline.has_flag and baseline.explains_flag:
            return (await self._fetch_flag()).value.saved
        without_difference.add(self._name)
        return False

    async def _fetch_flag(self) -> _Flag:
        return await self.device.read_held(read_flag) or await self.device.read_state(read_flag)

    async def _read_device(self, *, is_written: bool) -> None:
        device = self.device

        # Only a save gives such a device a baseline again, so the small read is enough.
        baseline = await self._load()
        if baseline.nodes is None and baseline.has_flag:
            flag = await self._fetch_flag()
            if flag.is_complete and not flag.value.saved:
                self._set_status(unsaved=(UNKNOWN_CHANGE,), lacks_flag=False)
                return

        # The flag comes second. In the other order, a trial between the two would become the baseline.
        whole = (await device.read(device.driver.select_all())).payload
        await self._note_read(whole, await self._fetch_flag(), is_written=is_written)

    async def note_locked_read(self, session: ConfigSession, whole: Payload | None) -> None:
        """Judge all of running under the device's lock, before the edit."""
        if self.has_startup:
            self._locked_read = whole
            await self._note_read(whole, await read_flag(session), is_written=True, is_locked=True)

    def require_savable(self, comparison: DeviceComparison, trigger: Trigger) -> None:
        """Raise PlanOutdated if the read under the lock has shown that a new login or secret has to wait."""
        if describe_unsaved(self._store.status) and self._changes_login(comparison, trigger):
            raise PlanOutdated

    def _changes_login(self, comparison: DeviceComparison, trigger: Trigger) -> bool:
        """Return True if a login or a secret is to get a new value. After a repair, a reload brings none back."""
        is_login_change = self.device.driver.is_login_change
        return trigger != "Drift" and any(names_secret(item) or is_login_change(item) for item in comparison.changes)

    async def expect_write(
        self, build_trees: Callable[[], tuple[ConfigNode, ConfigNode]], cli: Sequence[OutgoingCliBlock] = ()
    ) -> None:
        """Note what the write is to change, given the device's part before and after it."""
        if self.has_startup:
            await self._load()
            self._next_write = await asyncio.to_thread(lambda: describe_write(*build_trees(), key=self._digest_key))
            self._blocks = {block.id: block.content for block in cli}

    async def note_write_start(self) -> None:
        """Store the expected write before running gets it, so that a recovery knows it too."""
        if self._next_write is not None:
            baseline = await self._load()
            await self._keep(replace(baseline, write=self._next_write, explains_flag=True))
            self._next_write = None

    async def note_cli_start(self, block_id: str) -> None:
        """Store the text of a CLI block that is about to be sent."""
        if (text := self._blocks.pop(block_id, None)) is not None:
            baseline = await self._load()
            write = baseline.write or OwnWrite()
            await self._keep(replace(baseline, write=replace(write, cli=f"{write.cli}\n{text}")))

    async def note_failed_write(self) -> None:
        """Judge what a failed write has left, and forget that write, so that it explains no later change by hand."""
        if not self.has_startup or (await self._load()).write is None:
            return
        with self._store.suppress(ConfigBlocked, InvalidSpec, action="read after the failed write"):
            await self._list_trials((await self.history.read_all()).payload)
        await self._keep(replace(await self._load(), write=None))

    # The save

    def note_synced_read(self, whole: Payload | None) -> None:
        """Take the transaction's last read, which the save judges if it follows at once."""
        self._synced_read = whole, self.device.deps.worker.clock.boot_s()

    async def save(self, ownership: str | None = None) -> bool:
        """Save and return True, unless that could keep a trial. Raises ConfigBlocked if the save fails.

        `ownership` is the record after a write, if the status does not have it yet.
        """
        if not self.has_startup:
            return True

        for _ in range(BUSY_POLLS):
            # A busy device may be taking in what someone has just typed, so each try reads it again.
            is_saved = await self.device.read_state(partial(self._try_save, ownership))
            if is_saved:
                await self._check_moment(ownership)
            if is_saved is not None:
                return is_saved
            await self.device.deps.worker.clock.sleep(SYNC_POLL_S)
        raise ConfigBlocked(TransactionReason.SAVE_FAILED.value, "the device stays busy")

    async def _try_save(self, ownership: str | None, session: ConfigSession) -> bool | None:
        """Return whether the device is saved, or None if it is busy."""

        async def is_ours(whole: Payload | None) -> bool:
            trials = await self._list_trials(whole, ownership)
            self._set_status(unsaved=trials)
            return not trials

        whole, read_s = self._synced_read or (None, -math.inf)
        self._synced_read = None
        try:
            if self.device.deps.worker.clock.boot_s() - read_s > _MAX_READ_AGE_S:
                whole = await read_synced(session, self.device.driver, device=self._name)
            return await save_if_ours(session, whole, is_ours)
        except DeviceSyncing:
            return None
        except NetconfRefused as refusal:
            if self.device.driver.is_busy_refusal(refusal):
                return None
            raise ConfigBlocked(TransactionReason.SAVE_FAILED.value, refusal.message) from None

    async def _check_moment(self, ownership: str | None) -> None:
        """Report what others have changed between the last read and now, since the save may have kept that."""
        await self._keep(replace(await self._load(), explains_flag=False), is_stored=False)
        trials: Sequence[str] = ()
        with self._store.suppress(ConfigBlocked, action="read after the save"):
            trials = await self._list_trials((await self.history.read_all()).payload, ownership)
        await self._keep(replace(await self._load(), write=None))

        self._set_status(maybe_saved=trials)
        if trials and self._recorder is not None:
            self._recorder.note_maybe_saved(self._name)

    # The rule

    async def _note_read(
        self, whole: Payload | None, flag: _Flag, *, is_written: bool, is_locked: bool = False
    ) -> None:
        """Judge a read with the flag that followed it. With `is_written`, what the plan overwrites holds nothing."""
        baseline = await self._load()
        digest = self._digest(whole)
        has_flag = baseline.has_flag or flag.is_complete
        lacks_flag = flag.value.lacks_flag and not has_flag
        is_requested = not flag.is_complete and self._store.is_save_requested  # also if the flag cannot be read
        is_taken_as_saved = is_requested or (lacks_flag and self._may_assume_saved(baseline))

        if flag.value.saved or is_taken_as_saved:
            nodes = await self._digest_nodes(whole, digest, baseline)
            await self._keep(Baseline(nodes=nodes, digest=digest, parser=self._parser, has_flag=flag.is_complete))
        elif baseline.nodes is None or (has_flag and digest == baseline.digest and not baseline.explains_flag):
            # Without the lock, a trial may have come between the read and the flag. The next read would show it.
            by_hand = self._store.status.by_hand
            is_repeated = flag.is_complete and by_hand is not None and by_hand.unsaved == (UNKNOWN_CHANGE,)
            if baseline.nodes is not None and not (is_locked or is_repeated):
                self._set_status(unsaved=(UNKNOWN_CHANGE,))
                return
            await self._keep(Baseline(has_flag=has_flag))

        trials = await self._list_trials(whole, is_written=is_written)
        await self._keep(replace(await self._load(), write=None))
        self._set_status(unsaved=trials if self._store.spec.write_startup else (), lacks_flag=not flag.is_complete)
        if not trials and self._recorder is not None:
            self._recorder.note_judged(self._name, self._store.key.name)

    def _may_assume_saved(self, baseline: Baseline) -> bool:
        """A device without the flag could never be seen to be saved. Only its history makes a trial stand out."""
        if describe_unsaved(self._store.status):
            return False
        return baseline.nodes is None or (self._recorder is None and not baseline.foreign)

    async def _list_trials(
        self, whole: Payload | None, ownership: str | None = None, *, is_written: bool = False
    ) -> Sequence[str]:
        """Return the changes in a read that forbid a save. The others become a part of the baseline, in memory."""
        baseline = await self._load()
        if baseline.nodes is None:
            return (UNKNOWN_CHANGE,)
        digest = self._digest(whole)
        if digest == baseline.digest:
            current = replace(baseline, nodes=await self._digest_nodes(whole, digest, baseline), parser=self._parser)
            await self._keep(replace(current, foreign=frozenset(), removed=frozenset()), is_stored=False)
            return ()

        # Our own changes, and what follows from them.
        running, nodes = await self._parse(whole)
        known = baseline.nodes
        changed = list_changed(known, nodes)
        write = baseline.write
        if write is not None and write.cli:
            before, _ = await self._parse(self._locked_read)
            typed = await asyncio.to_thread(select_typed, changed - baseline.foreign, write.cli, running, before)
            values = write.values | {path: nodes.get(path) for path in typed}
            baseline = replace(baseline, write=replace(write, values=values))
        accepted = select_own(changed, nodes, running, baseline, self._profile.dialect)

        # What Git declares. That covers the device's own spelling of our values, which the ownership record has.
        declared = DeclaredPaths()
        if self._planner is not None and changed - accepted:
            declared = await self._planner.find_declared(whole, changed - accepted, ownership)
            adopted = {path for path in changed if path not in nodes and is_below(path, baseline.removed)}
            accepted |= {*declared.in_sync, *adopted.difference(declared.planned)}
            accepted |= select_partly_read(changed.difference(declared.planned), running, baseline)
        accepted |= select_second_nodes(changed - accepted, accepted, running, baseline)
        foreign = frozenset(changed - accepted)

        moved = {path: value for path, value in known.items() if path not in accepted}
        moved |= {path: nodes[path] for path in accepted if path in nodes}
        removed = frozenset(
            path for path in foreign - nodes.keys() if path in declared.planned or path in baseline.removed
        )
        baseline = replace(baseline, nodes=moved, parser=self._parser, foreign=foreign, removed=removed)
        baseline = replace(baseline, digest="" if foreign else digest)
        await self._keep(replace(baseline, explains_flag=True), is_stored=baseline.write != write)
        return await self._name_changes(foreign.difference(declared.planned if is_written else ()), nodes)

    async def _digest_nodes(self, whole: Payload | None, digest: str, baseline: Baseline) -> dict[NodePath, bytes]:
        """Return the nodes of a read with this digest, from the baseline if it has them."""
        if baseline.nodes is not None and (digest, self._parser) == (baseline.digest, baseline.parser):
            self._digested = whole, baseline.nodes
            return baseline.nodes
        return (await self._parse(whole))[1]

    async def _parse(self, whole: Payload | None) -> tuple[ConfigNode, dict[NodePath, bytes]]:
        driver = self.device.driver
        return await asyncio.to_thread(digest_read, driver, self._profile, whole, self._digested, key=self._digest_key)

    def _digest(self, whole: Payload | None) -> str:
        """Unlike the nodes, this covers what the device has learned, which sets its flag."""
        return hmac.digest(self._digest_key, digest_payload(self.device.driver, whole).encode(), "sha256").hex()

    # The records

    async def _load(self) -> Baseline:
        if self._baseline is None:
            read = partial(self.device.deps.baselines.read, self._name, chassis=self.device.physical_identity)
            key = await self.device.deps.fetch_mask_key()
            self._digest_key = derive_digest_key(key)
            self._baseline = await asyncio.to_thread(read, key=key)
            self._stored = self._baseline if self._baseline != Baseline() else None
        return self._baseline

    async def _keep(self, baseline: Baseline, *, is_stored: bool = True) -> None:
        self._baseline = baseline
        if is_stored and baseline != self._stored:
            write = partial(self.device.deps.baselines.write, self._name, chassis=self.device.physical_identity)
            await asyncio.to_thread(write, baseline, key=await self.device.deps.fetch_mask_key())
            self._stored = baseline

    def _set_status(
        self,
        *,
        unsaved: Sequence[str] | None = None,
        maybe_saved: Sequence[str] | None = None,
        lacks_flag: bool | None = None,
    ) -> None:
        """Set the given fields of `status.byHand`, and clear those that are no longer in use."""
        status = self._store.status
        known = status.by_hand or ChangesByHand()
        unsaved = known.unsaved if unsaved is None else unsaved
        lacks_flag = known.lacks_flag if lacks_flag is None else lacks_flag
        fields = {
            "unsaved": tuple(unsaved),
            "maybe_saved": known.maybe_saved if maybe_saved is None else tuple(maybe_saved),
            "lacks_flag": True if lacks_flag and unsaved else None,
        }
        found = ChangesByHand().model_copy(update=fields)
        by_hand = None if found == ChangesByHand() else found
        if by_hand != status.by_hand:
            self._store.defer(status.model_copy(update={"by_hand": by_hand}))

    async def _name_changes(self, paths: Collection[NodePath], present: Collection[NodePath]) -> list[str]:
        """Return the uppermost changes for people. Values and users come only from the history, which is masked."""
        uppermost = sorted(path for path in paths if not is_below(path[:-1], paths))[:MAX_UNSAVED_CHANGES]
        if not uppermost:
            return []

        history = await self._recorder.list_changed_by_hand(self._name) if self._recorder else None
        recorded = history.index_standing() if history else {}
        mask = SecretMask(b"")
        mask.add_referenced(await self.device.deps.remember_secrets(self._name, ()))

        names = []
        for path in uppermost:
            unrecorded = HandEdit(_hide_secret_keys(path, self._profile.schema), path not in present, "", ())
            names.append(clean_text(mask.redact_referenced(recorded.get(path, unrecorded).describe())))
        return names


def _hide_secret_keys(path: NodePath, root: YangNode) -> NodePath:
    steps = []
    schema: YangNode | None = root
    for name, *keys in path:
        schema = schema.children.get(name) if schema else None
        is_secret = bool(keys) and (schema is None or any(leaf.secret for leaf in schema.key_nodes))
        steps.append((name, REDACTED) if is_secret else (name, *keys))
    return tuple(steps)
