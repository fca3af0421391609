"""Decides when a device is read for the history, and listens for its changes.

Each device has a task that reads it once in `POLL_S`. A subscription only makes that task due at once and tells it the
user, so a lost notification or a device without any costs time, not correctness. The reconciler adds the
configuration before a write, which would otherwise erase a change by hand, and the one after it. It needs both reads
itself, and shares them. A failure here never stops a write.

The task's read is always a new login. That proves the account, so that routine reads can borrow the session of the
subscription.

The read after a write also answers the notification of that write, so the task does not read again.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterator, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Final

import structlog

from gitops_ctl.api.names import ANNOTATION_RENAMED_FROM
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.history.hand_edits import HandHistory
from gitops_ctl.devices.config.history.model import (
    OWN_PROCESS,
    HistoryDamaged,
    HistoryEntry,
    HistoryGap,
    PastWrite,
    StateOrigin,
    clean_text,
    name_user,
)
from gitops_ctl.devices.config.history.revealed import reveal_values
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.secret_origins import SecretOrigins
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies, HistoryDependencies
from gitops_ctl.devices.config.worker.device_access import DeviceAccess, access_device
from gitops_ctl.devices.config.worker.followed_device import FollowedDevice
from gitops_ctl.devices.config.worker.history_indexer import HistoryIndexer
from gitops_ctl.devices.config.worker.model import LOGIN_RETRY_S, ConfigBlocked, WriteRecord
from gitops_ctl.devices.config.worker.past_writes import describe_write, find_last_write
from gitops_ctl.devices.config.worker.transaction.model import RunningConfig
from gitops_ctl.devices.drivers.base import ChangeSession, digest_payload
from gitops_ctl.devices.yang.secret_mask import SecretMask

log = structlog.get_logger(__name__)

POLL_S: Final = 3600.0
_SETTLE_S: Final = 1.0
"""The commands of one paste arrive as several notifications."""
_RETRY_S: Final = 5.0
_PUSH_RETRY_S: Final = 60.0
_FIRST_PACK_S: Final = 600.0
_PACK_S: Final = 86400.0
_CONCURRENT_READS: Final = 8
_NOT_STORED: Final = "NotRecorded"
_MAX_AWAITED_READS: Final = 50
_CATCH_UP_S: Final = 20.0
"""How long a query waits for the reads that are due. One that asks for new reads waits for `_REFRESH_S`."""
_REFRESH_S: Final = 60.0


class HistoryRecorder:
    """Records the configuration history of each device that is passed to `follow`, by polling and by notifications.

    It calls `on_change` with the device's name after a change that the worker did not make, and when it loses a device.
    """

    def __init__(
        self,
        deps: ConfigWorkerDependencies,
        history: HistoryDependencies,
        *,
        on_change: Callable[[str], None],
        fetch_origins: Callable[[str], Awaitable[SecretOrigins]],
        fetch_configs: Callable[[str], Awaitable[list[JsonObject]]],
    ) -> None:
        self._fetch_configs = fetch_configs
        self._fetch_origins = fetch_origins
        self._deps = deps
        self._history = history
        self._on_change = on_change
        self._worker = deps.worker
        self._devices: dict[str, FollowedDevice] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        self._subscribed: set[str] = set()
        self._reads = asyncio.Semaphore(_CONCURRENT_READS)
        self._unpushed: dict[str, None] = {}
        self._pusher = PeriodicTask("history push", self._push, clock=self._worker.clock, retry_s=_PUSH_RETRY_S)
        self._indexer = HistoryIndexer(history.update_index, self._worker.clock) if history.update_index else None

    async def run(self) -> None:
        """Pack and index the history, and push it to any Git remote, until cancelled. Then cancel all device tasks."""
        if self._history.pack is not None:
            pack = partial(_pack, self._history.pack)
            packer = PeriodicTask("history pack", pack, clock=self._worker.clock, retry_s=POLL_S)
            self._track(asyncio.create_task(packer.run(delay_s=_FIRST_PACK_S)))
        if self._indexer is not None:
            self._track(asyncio.create_task(self._indexer.run()))
        try:
            await self._pusher.run()
        finally:
            await cancel_tasks(*self._tasks)

    def follow(self, name: str) -> None:
        if name not in self._devices:
            reader = PeriodicTask("history", partial(self._read, name), clock=self._worker.clock, subject=name)
            delay_s = self._worker.intervals.spread_s * self._worker.client.draw()
            self._devices[name] = FollowedDevice(reader, self._track(asyncio.create_task(reader.run(delay_s=delay_s))))

    def unfollow(self, name: str) -> None:
        if (followed := self._devices.pop(name, None)) is not None:
            for task in filter(None, (followed.reading, followed.listening)):
                task.cancel()

    def retry(self, name: str) -> None:
        if (followed := self._devices.get(name)) is not None:
            followed.login_at_s = 0.0
            followed.request_read()

    def count_changes(self, name: str) -> int:
        return followed.changes if (followed := self._devices.get(name)) else 0

    def has_unjudged_change(self, name: str, config_name: str) -> bool:
        """Return True if others have changed the device since `note_judged` for this configuration."""
        followed = self._devices.get(name)
        return followed is not None and followed.changes > 0 and config_name not in followed.judged_by

    def note_judged(self, name: str, config_name: str) -> None:
        if (followed := self._devices.get(name)) is not None:
            followed.judged_by.add(config_name)

    def note_maybe_saved(self, name: str) -> None:
        """Have the next entry say that a save may have kept a foreign change in it."""
        if (followed := self._devices.get(name)) is not None:
            followed.may_be_saved = True

    def get_login_failure(self, name: str) -> ConfigBlocked | None:
        """Return why no new login succeeded after the session with a device ended; None once the device answers."""
        return followed.login_failure if (followed := self._devices.get(name)) else None

    def get_last_users(self, name: str) -> tuple[str, ...] | None:
        """Return whom the device named for the last change that the worker did not make; None if none is known."""
        return followed.changed_by if (followed := self._devices.get(name)) else None

    async def list_changed_by_hand(self, name: str) -> HandHistory | None:
        """Return what persons have changed on a device; None if the history cannot be read."""
        if (followed := self._devices.get(name)) is None:
            return None
        if followed.by_hand is None:
            key = NamespacedName(self._worker.namespace, name)
            followed.by_hand = asyncio.create_task(asyncio.to_thread(self._history.list_changed_by_hand, key))

        with log_and_suppress(
            GitopsError, OSError, LookupError, ValueError, action="find the changes by hand", device=name
        ):
            return await asyncio.shield(followed.by_hand)
        followed.by_hand = None
        return None

    def note_in_sync(self, name: str) -> None:
        """Note that a device is in sync: forget who changed it last, and read it at once if its last read failed."""
        if (followed := self._devices.get(name)) is not None:
            followed.changed_by = None
            followed.login_failure = None
            if followed.problem is not None and followed.problem[0] != _NOT_STORED:
                followed.problem = None
                self.retry(name)

    def note_write(self, name: str, write: WriteRecord, *, is_interrupted: bool) -> None:
        """Credit the next configuration that is read from the device to this write.

        If it was interrupted, the entry is marked: others may have changed the device meanwhile, unheard.
        """
        if (followed := self._devices.get(name)) is not None:
            followed.has_missed_write |= is_interrupted
            followed.has_missed_write |= followed.write is not None and followed.write.spec_hash != write.spec_hash
            followed.write = write

    def note_read_start(self, name: str) -> None:
        """Note that the caller is about to read all of a device, and will pass the result to `record`."""
        if (followed := self._devices.get(name)) is not None:
            followed.start_read(self._worker.clock.wall())

    async def record(self, device: DeviceAccess, running: RunningConfig | None = None) -> None:
        """Add a followed device's configuration to the history if it changed. Without `running`, read it now.

        A failure of the device or the storage is logged and retried later, not raised.
        """
        if (followed := self._devices.get(name := device.context.key.name)) is None:
            return
        try:
            with followed.count_read():
                await self._record(device, followed, running)
        except (ConfigBlocked, GitopsError, OSError) as error:
            self._report_failure(name, followed, error)
            followed.request_read()

    async def catch_up(self, names: Sequence[str], *, refresh: bool) -> None:
        """Start the history reads that are due for these devices, and wait a limited time for them to finish.

        It does not wait for more than 50. `refresh` makes each device due, unless its login was recently rejected.
        """
        clock = self._worker.clock
        devices = [self._devices[name] for name in names if name in self._devices]
        if refresh:
            for followed in devices:
                if followed.login_at_s <= clock.boot_s():
                    followed.problem = None
                    followed.poll_at_s = 0.0

        behind = [followed for followed in devices if followed.is_behind]
        for followed in behind:
            followed.reader.trigger()

        deadline_s = clock.boot_s() + (_REFRESH_S if refresh else _CATCH_UP_S)
        while 0 < len(behind) <= _MAX_AWAITED_READS and clock.boot_s() < deadline_s:
            await clock.sleep(_SETTLE_S / 10)
            behind = [followed for followed in behind if followed.is_behind]

    def describe_coverage(self, names: Sequence[str]) -> tuple[tuple[HistoryGap, ...], datetime]:
        """Return why some of these devices have no current entry, and the time up to which the others are recorded."""
        gaps = []
        complete_until = self._worker.clock.wall()
        for name in names:
            key = NamespacedName(self._worker.namespace, name)
            followed = self._devices.get(name)
            if followed is None:
                gaps.append(HistoryGap(key, "Paused", "not read, because its driftPolicy is pause"))
            elif followed.problem is not None:
                since = f"not read since {to_rfc3339(followed.read_at)}" if followed.read_at else "could not be read"
                gaps.append(HistoryGap(key, followed.problem[0], f"{since}: {followed.problem[1]}"))
            elif followed.read_at is None or followed.is_behind:
                gaps.append(HistoryGap(key, "ReadPending", "it is being read or written now"))
            elif name not in self._subscribed:
                complete_until = min(complete_until, followed.read_at)
        return tuple(gaps), complete_until

    def _track(self, task: asyncio.Task[None]) -> asyncio.Task[None]:
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def _read(self, name: str) -> float:
        key = NamespacedName(self._worker.namespace, name)
        followed = self._devices[name]
        clock = self._worker.clock
        if (left_s := followed.login_at_s - clock.boot_s()) > 0:
            return left_s

        await clock.sleep(_SETTLE_S if followed.users else 0)
        if not (followed.users or followed.write) and (left_s := followed.poll_at_s - clock.boot_s()) > 0:
            return left_s

        async with self._reads:
            # A write can hold the device for minutes, and would keep the other devices from their turn.
            context = self._deps.devices.find_context(key)
            if not self._deps.devices.is_ready or (context is not None and context.lock.locked()):
                return _SETTLE_S

            interval_s = followed.poll_at_s - clock.boot_s()
            if interval_s <= 0:
                interval_s = POLL_S * (1 - self._worker.client.draw() / 10)
                followed.poll_at_s = clock.boot_s() + interval_s
                followed.digest = ""  # a poll stores the same bytes too: the Secrets or the files may have changed

            try:
                with followed.count_read():
                    async with access_device(self._deps, key) as device:
                        is_settled = await self._subscribe(device, followed)
                        if device.physical_identity:
                            await device.verify_chassis()
                        await self._record(device, followed)
            except (ConfigBlocked, GitopsError, OSError) as error:
                followed.poll_at_s = 0.0
                return self._handle_failure(name, followed, error)

        followed.failures = 0
        followed.has_lost_session &= not is_settled
        if not is_settled and not followed.has_retried:
            # The device came back between the two logins. One that never has a second session is asked only once more.
            followed.has_retried = True
            followed.poll_at_s = 0.0
            return _RETRY_S
        return interval_s

    def _handle_failure(self, name: str, followed: FollowedDevice, error: Exception) -> float:
        """Record a failed read, and return the seconds until the next one, with backoff.

        After a lasting error, such as a rejected login, that is `POLL_S`, and no notification shortens it.
        """
        self._report_failure(name, followed, error)
        if followed.has_lost_session and isinstance(error, ConfigBlocked) and _is_login_failure(error):
            followed.has_lost_session = False
            followed.login_failure = error
            followed.losses = 0  # the device is away, and is not one that drops its subscriptions
            self._on_change(name)
        if (
            followed.listening
            and isinstance(error, ConfigBlocked)
            and error.readiness.reason == ConfigReason.DEVICE_NOT_FOUND
        ):
            followed.listening.cancel()
        if _is_lasting(error):
            followed.login_at_s = self._worker.clock.boot_s() + POLL_S
            return POLL_S
        followed.failures += 1
        return _back_off(followed.failures)

    async def _record(
        self, device: DeviceAccess, followed: FollowedDevice, running: RunningConfig | None = None
    ) -> None:
        name = device.context.key.name
        write = followed.write
        own = {"", OWN_PROCESS, device.endpoint.login.username} if write else {""}

        try:
            if followed.read_at is None:
                await self._continue_former_name(device)
            past_write = await self._find_past_write(name, followed, is_in_write=running is not None)
            if running is None:
                followed.start_read(self._worker.clock.wall())
                running = await device.read(device.driver.select_all())
            entry = await self._store(device, followed, running, own, past_write)
        except ConfigBlocked, GitopsError, OSError:
            # Drift is compared at once also while nothing can be stored.
            if not write and followed.users - own:
                users = await self._mask_unrecorded(name, followed.users - own)
                if users != followed.changed_by:
                    self._note_change(name, followed, users)
            raise

        followed.users = set(followed.late_users)
        followed.write = None
        followed.has_missed_write = False
        followed.may_be_saved = False
        followed.login_failure = None
        followed.problem = None
        followed.read_at = followed.started_at
        self._worker.count_result("history", True)

        if self._history.push is not None and (entry is not None or not followed.is_pushed):
            if not self._unpushed:  # otherwise the pusher is at work, or waits after a failure
                self._pusher.trigger()
            followed.is_pushed = True
            self._unpushed[name] = None
        if entry is not None and entry.is_outside_change:
            self._note_change(name, followed, entry.origin.users)

    async def _find_past_write(self, name: str, followed: FollowedDevice, *, is_in_write: bool) -> PastWrite | None:
        """Return a write that the history may have missed. The first read after a restart asks the status for it."""
        now = self._worker.clock.wall()
        if followed.write is not None:
            return describe_write(followed.write, now) if followed.has_missed_write else None
        if followed.read_at is not None:
            return None
        return find_last_write(await self._fetch_configs(name), unfinished_at=None if is_in_write else now)

    async def _mask_unrecorded(self, name: str, users: set[str]) -> tuple[str, ...]:
        """Mask the users of a change that could not be stored. If the Secrets are unknown, name nobody."""
        with log_and_suppress(ConfigBlocked, GitopsError, OSError, action="mask the user names", device=name):
            mask = SecretMask(await self._deps.fetch_mask_key())
            mask.add_referenced((await self._fetch_origins(name)).values)
            return _mask_users(users, mask)
        return ()

    def _note_change(self, name: str, followed: FollowedDevice, users: tuple[str, ...]) -> None:
        followed.changes = followed.changes + 1
        followed.changed_by = users
        followed.judged_by.clear()
        self._on_change(name)

    async def _continue_former_name(self, device: DeviceAccess) -> None:
        """If a device is annotated as renamed, move the history and copy the known secrets of its former name to it.

        Nothing happens if another chassis now has that name.
        """
        key = device.context.key
        declared = device.context.device
        former = key._replace(name=declared.annotations.get(ANNOTATION_RENAMED_FROM, "") if declared else "")
        if self._history.rename is None or not is_subdomain(former.name):
            return
        namesake = context.device if (context := self._deps.devices.find_any_context(former)) else None
        if namesake is None or namesake.physical_identity == device.physical_identity:  # else the name is in use again
            await self._deps.remember_secrets(key.name, await self._deps.remember_secrets(former.name, ()))
            await asyncio.to_thread(self._history.rename, former, key, self._worker.clock.wall())

    async def _store(
        self,
        device: DeviceAccess,
        followed: FollowedDevice,
        running: RunningConfig,
        own_users: set[str],
        past_write: PastWrite | None,
    ) -> HistoryEntry | None:
        """Add a whole read to the history with secrets masked. Return the new entry; None if it is unchanged or empty.

        The entry names the users of the notifications, except `own_users`. One that arrives after the start of the read
        may be for this state or the next, so both name its user.
        """
        if running.payload is None:
            return None
        digest = digest_payload(device.driver, running.payload)
        if digest == followed.digest:  # as is usual before a write, so that the write does not wait for the masking
            return None

        write = followed.write
        key = await self._deps.fetch_mask_key()
        secrets = await self._fetch_origins(device.context.key.name)
        origin = StateOrigin(
            users=tuple(sorted((followed.users | followed.late_users) - own_users)),
            trigger=write.trigger if write else "",
            commit=(write.commit or "") if write else "",
            signer=write.signer if write else "",
            release=clean_text(running.release),
            platform=running.platform,
            driver=device.driver_name.upper(),
            may_be_saved=followed.may_be_saved,
        )

        def store() -> HistoryEntry | None:
            profile = build_profile(origin.driver, origin.release, origin.platform)
            mask = secrets.build_mask(key, running.payload, origin.driver, profile)
            for secret in device.endpoint.login.secrets:
                mask.remember(secret)
            content = device.driver.format_masked(running.payload, mask, profile)

            def mask_again(stored: bytes) -> bytes:
                return reveal_values(secrets.mask_stored(stored, key=key, origin=origin), content, mask)

            masked = replace(origin, users=_mask_users(origin.users, mask))
            now = self._worker.clock.wall()
            return self._history.append(device.context.key, content, masked, now, mask_again, past_write)

        entry = await asyncio.to_thread(store)
        followed.digest = digest
        if entry is not None:
            followed.by_hand = None
        if self._indexer is not None:
            self._indexer.note_read(device.context.key, is_changed=entry is not None)
        return entry

    async def _subscribe(self, device: DeviceAccess, followed: FollowedDevice) -> bool:
        """Subscribe to the device's change notifications, if there is room. Return False after a transient error.

        This comes before the read, so that no change falls between the two.
        """
        name = device.context.key.name
        now_s = self._worker.clock.boot_s()
        is_full = len(self._subscribed) >= self._history.max_subscriptions
        if is_full or name in self._subscribed or now_s < followed.subscribe_at_s:
            return True

        async with AsyncExitStack() as stack:
            self._subscribed.add(name)
            stack.callback(self._subscribed.discard, name)
            try:
                client = self._deps.netconf.held.for_holder(self._history.netconf)
                session = await stack.enter_async_context(device.driver.connect(client, device.endpoint))
                if isinstance(session, ChangeSession) and await session.subscribe():
                    listening = asyncio.create_task(self._listen(device, followed, session, stack.pop_all()))
                    followed.listening = self._track(listening)
                    followed.has_retried = False
                    await asyncio.sleep(0)  # a task that is cancelled before it starts would not close the session
                    return True
            except (NetconfRefused, TransientError) as error:
                # The read shows whether the device is away, or only has no second session or no notifications.
                log.info("no subscription", device=name, error=error.message)
                if isinstance(error, TransientError):
                    return False
            except GitopsError as error:
                raise ConfigBlocked(error.reason, error.message, retry_s=LOGIN_RETRY_S) from None

        followed.subscribe_at_s = now_s + POLL_S
        return True

    async def _listen(
        self, device: DeviceAccess, followed: FollowedDevice, session: ChangeSession, stack: AsyncExitStack
    ) -> None:
        clock = self._worker.clock
        began_s = clock.boot_s()

        async def receive() -> None:
            while True:
                followed.note_user(name_user(await session.wait_for_change()))
                followed.reader.trigger()

        try:
            async with stack:
                await device.context.run_until_rotated(receive())
        except GitopsError as error:
            log.info("subscription ended", device=device.context.key.name, error=error.message)
        followed.has_lost_session = True
        followed.poll_at_s = 0.0
        followed.losses = followed.losses + 1 if clock.boot_s() - began_s < LOGIN_RETRY_S[0] else 1
        await clock.sleep(_back_off(followed.losses))
        followed.reader.trigger()

    async def _push(self) -> float | None:
        """Push the history of one device to the Git remote. Return 0 while there may be more to push, otherwise None.

        A device whose push fails goes to the end of the queue. With nothing to push, replaced entries are purged.
        """
        if self._history.push is None:
            return None
        if (name := next(iter(self._unpushed), None)) is None:
            if self._history.purge is not None:
                await asyncio.to_thread(self._history.purge)
            return 0.0 if self._unpushed else None

        del self._unpushed[name]
        try:
            await self._history.push(NamespacedName(self._worker.namespace, name))
        except HistoryDamaged as error:
            # It is tried again after its next read. A pause now would delay the other devices.
            log.warning("history not pushed", device=name, error=error.message)
            self._worker.count_result("history-push", False)
            if (followed := self._devices.get(name)) is not None:
                followed.is_pushed = False
            return 0.0
        except GitopsError:
            self._unpushed[name] = None
            self._worker.count_result("history-push", False)
            raise
        self._worker.count_result("history-push", True)
        return 0.0

    def _report_failure(self, name: str, followed: FollowedDevice, error: Exception) -> None:
        if isinstance(error, ConfigBlocked):
            followed.problem = error.readiness.reason, error.readiness.message
        else:
            followed.problem = _NOT_STORED, error.message if isinstance(error, GitopsError) else str(error)
        self._worker.count_result("history", False)
        log.warning("configuration not recorded", device=name, error=str(error))


async def _pack(pack: Callable[[], Iterator[NamespacedName]]) -> float:
    """Pack the history, one device at a time, and return the seconds until the next time."""
    devices = pack()
    while await asyncio.to_thread(next, devices, None):
        pass
    return _PACK_S


def _mask_users(users: Collection[str], mask: SecretMask) -> tuple[str, ...]:
    """Return the sorted names, with a fingerprint in place of each one that the data takes from a Secret."""
    named = set(users) - {OWN_PROCESS} or users  # the device's sync only follows what a person has typed
    return tuple(sorted(mask.format_masked(user) if mask.has_referenced(user) else user for user in named))


def _is_lasting(error: Exception) -> bool:
    """Return True for an error that is not retried soon. Repeating a rejected login could lock the account."""
    if isinstance(error, ConfigBlocked):
        return error.retry_s == LOGIN_RETRY_S
    return isinstance(error, GitopsError) and not isinstance(error, TransientError)


def _is_login_failure(error: ConfigBlocked) -> bool:
    return error.readiness.reason == TransactionReason.UNREACHABLE or _is_lasting(error)


def _back_off(failures: int) -> float:
    return compute_backoff_s(failures, first_s=_RETRY_S, cap_s=LOGIN_RETRY_S[1])
