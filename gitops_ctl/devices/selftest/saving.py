"""The checks of what the worker's save rests on: what the device adds to a write, whom it names, and its flag.

The save itself is tried only on request, and only for a device that was saved and is again as it was found.
"""

from collections.abc import Collection
from contextlib import AsyncExitStack, suppress
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.access.timeouts import run_with_timeout
from gitops_ctl.devices.config.history.model import OWN_PROCESS, clean_text, name_user
from gitops_ctl.devices.config.worker.baseline import Baseline
from gitops_ctl.devices.config.worker.change_steps import PlanSteps
from gitops_ctl.devices.config.worker.own_changes import describe_write, list_changed, select_own, select_second_nodes
from gitops_ctl.devices.config.worker.transaction.model import PreparedChange, RunningConfig, TransactionResult
from gitops_ctl.devices.config.worker.transaction.steps import DeviceBusy
from gitops_ctl.devices.drivers.base import ChangeSession
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.model import SelftestVerdict
from gitops_ctl.devices.selftest.trials import TrialWriter
from gitops_ctl.devices.worker.startup import read_flag, read_synced, save_if_ours
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.plan.tree_digest import digest_nodes

_MAX_NOTIFICATIONS: Final = 20


class SaveChecks:
    """Writes the test loopback once more, and watches what the device does by itself. Call `note_start` first."""

    def __init__(self, writer: TrialWriter) -> None:
        self._writer = writer
        self._device = writer.device
        self._report = writer.device.report
        self._was_saved: bool | None = None

    async def note_start(self) -> None:
        """Read the flag before the first write."""
        with suppress(GitopsError):  # the flag is then unknown, and the next check reports the error
            self._was_saved = await self._read_flag()

    async def run(self, *, saves: bool) -> None:
        """Add the results to the report. With `saves`, a save is tried too."""
        if not self._device.profile.dialect.has_startup:
            self._report.skip(model.SAVE_CHECKS, "the device needs no save")
            return
        if self._report.get_verdict(model.TRANSACTION) is not SelftestVerdict.HOLDS:
            self._report.skip_after(model.SAVE_CHECKS, model.TRANSACTION)
            return

        self._device.progress.update("watching the sync after a write")
        current = model.SYNC_ADDITIONS
        try:
            await self._check_write()
            current = model.SAVE
            await self._check_save(saves=saves)
        except DeviceBusy as busy:
            self._report.skip(model.SAVE_CHECKS, str(busy))
        except GitopsError as error:
            self._report.add(current, SelftestVerdict.FAILS, error.message)
            self._report.skip_after(model.SAVE_CHECKS, current)

    async def _check_write(self) -> None:
        before = await self._writer.clear()
        async with AsyncExitStack() as stack:
            listener = await self._subscribe(stack)
            await self._create_loopback()
            after = await self._writer.read_synchronized()
            is_saved = await self._read_flag()
            if listener is not None:
                self._judge_users(await self._list_users(listener))

        self._judge_additions(before, after)
        await self._writer.clear()
        self._judge_flag(after_write=is_saved, after_removal=await self._read_flag())

    async def _create_loopback(self) -> None:
        device = self._device
        loopback = self._writer.loopback

        async def prepare(running: RunningConfig) -> PreparedChange | None:
            if loopback.is_in(running.payload):
                return None
            return PlanSteps(device.driver, device.plan(loopback.created, running.payload), device.profile).prepare()

        outcome = await self._writer.run_transaction(prepare)
        if outcome.result in (TransactionResult.BLOCKED, TransactionResult.UNCHANGED):
            raise DeviceBusy(outcome.reason, f"the write had to wait: {outcome.message}")
        if outcome.result is not TransactionResult.APPLIED:
            raise Refused(f"{outcome.result}, {outcome.reason}: {outcome.message}")

    def _judge_additions(self, before: Payload, after: Payload) -> None:
        """Judge what else has changed as the worker does before a save."""
        device = self._device
        plan = device.plan(self._writer.loopback.created, before)
        write = describe_write(plan.observed, plan.edit.build_result())
        old_nodes = digest_nodes(device.parse(before))
        baseline = Baseline(nodes=old_nodes, write=write)

        running = device.parse(after)
        nodes = digest_nodes(running)
        changed = list_changed(old_nodes, nodes)
        own = select_own(changed, nodes, running, baseline, device.profile.dialect)
        own |= select_second_nodes(changed - own, own, running, baseline)

        names = _name_paths(changed - own or changed - write.values.keys())
        verdict = SelftestVerdict.DIFFERS if changed - own else SelftestVerdict.HOLDS
        self._report.add(model.SYNC_ADDITIONS, verdict, format_list(names, limit=3) if names else "nothing", names)

    async def _subscribe(self, stack: AsyncExitStack) -> ChangeSession | None:
        session = await stack.enter_async_context(self._device.connect())
        with suppress(NetconfRefused):  # the check of the notifications has reported it
            if isinstance(session, ChangeSession) and await session.subscribe():
                return session
        self._report.skip((model.SYNC_USER,), model.NOTIFICATION.skip_reason)
        return None

    async def _list_users(self, listener: ChangeSession) -> set[str]:
        """Return the users of the notifications since the subscription."""
        users = set()
        with suppress(TimeoutError):
            for _ in range(_MAX_NOTIFICATIONS):
                change = listener.wait_for_change()
                users.add(await run_with_timeout(change, seconds=self._writer.timers.poll_s, clock=self._device.clock))
        return users

    def _judge_users(self, users: Collection[str]) -> None:
        others = sorted(user for user in users if user not in ("", self._device.endpoint.login.username))
        if not users:
            self._report.skip((model.SYNC_USER,), "no notification came")
        elif not others:
            self._report.add(
                model.SYNC_USER, SelftestVerdict.HOLDS, "no notification names another user than the login"
            )
        else:
            is_known = all(name_user(user) == OWN_PROCESS for user in others)
            verdict = SelftestVerdict.HOLDS if is_known else SelftestVerdict.DIFFERS
            self._report.add(model.SYNC_USER, verdict, f"it names {format_list([*map(clean_text, others)])}")

    def _judge_flag(self, *, after_write: bool | None, after_removal: bool | None) -> None:
        if self._was_saved is None or after_write is None or after_removal is None:
            self._report.skip((model.FLAG,), model.SAVED.skip_reason)
        elif not self._was_saved:
            self._report.skip((model.FLAG,), "the device had unsaved changes before the first write")
        else:
            words = {True: "saved", False: "unsaved"}
            seen = f"saved at the start, {words[after_write]} after a write, {words[after_removal]} after its removal"
            self._report.add(model.FLAG, SelftestVerdict.DIFFERS if after_write else SelftestVerdict.HOLDS, seen)

    async def _check_save(self, *, saves: bool) -> None:
        device = self._device
        if not saves:
            self._report.skip((model.SAVE,), "it needs --save")
            return
        if not self._was_saved:
            self._report.skip((model.SAVE,), "the device did not report before the first write that it was saved")
            return

        # This read is older than the flag, so it has nothing that was unsaved.
        async def is_as_found(running: Payload | None) -> bool:
            return running is not None and not device.driver.list_differences(device.running, running)

        async with device.connect() as session:
            whole = await read_synced(session, device.driver, device=device.endpoint.name)
            is_sent = await save_if_ours(session, whole, is_as_found)
        if not is_sent:
            self._report.skip((model.SAVE,), "the configuration is not as it was found")
        elif await self._read_flag():
            self._report.add(model.SAVE, SelftestVerdict.HOLDS)
        else:
            self._report.add(
                model.SAVE, SelftestVerdict.FAILS, "it took the save, and does not report that it is saved"
            )

    async def _read_flag(self) -> bool | None:
        """Return whether the device says that it is saved, or None if it does not tell."""
        async with self._device.connect() as session:
            flag = await read_flag(session)
        return flag.value.saved if flag.is_complete else None


def _name_paths(paths: Collection[NodePath]) -> list[str]:
    """Name nodes without the keys of their entries, which may be secrets."""
    return sorted({"/".join(node_id[0].rpartition("}")[2] for node_id in path) for path in paths})
