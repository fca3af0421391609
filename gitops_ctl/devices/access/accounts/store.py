"""Keeps the record of an account in a Secret, where it reaches the other processes and outlasts a restart.

No login depends on the API server once the record was read. A change that cannot be written counts in this process,
and is written later.
"""

import asyncio
import hashlib
import math
from base64 import b64decode, b64encode
from collections.abc import Callable, Coroutine
from typing import Final

import msgspec

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER, LOGIN_RECORD_SECRET
from gitops_ctl.core.errors import Conflict, GitopsError, NotFound
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.access.accounts.record import AccountRecord, Trial
from gitops_ctl.devices.access.suppression import describe_cause, log_device_event
from gitops_ctl.devices.access.timeouts import run_with_timeout
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET

REFRESH_S: Final = 0.25
_REQUEST_S: Final = 3.0
_RETRY_S: Final = 10.0
_MISSING_RETRY_S: Final = 60.0
_CONFLICT_TRIES: Final = 5
_MAX_UNWRITTEN: Final = 1000


class AccountStore:
    """The shared record of one account.

    Attributes:
        record: the stored record with the changes of this process.
        is_loaded: the record was read, or its Secret does not exist.
    """

    def __init__(self, client: KubeClient, namespace: str, account: str) -> None:
        self.record = AccountRecord()
        self.is_loaded = False
        self._client = client
        self._path = SECRET.path(namespace, LOGIN_RECORD_SECRET)
        self._key = hashlib.sha256(account.encode()).hexdigest()[:16]
        self._version = ""
        self._unwritten: list[Callable[[AccountRecord], AccountRecord]] = []
        self._lock = asyncio.Lock()
        self._read_s = -math.inf
        self._retry_at_s = -math.inf

    @property
    def has_unwritten(self) -> bool:
        return bool(self._unwritten)

    def change(self, change: Callable[[AccountRecord], AccountRecord]) -> None:
        """Change the record in this process. The next `sync` writes that."""
        if (changed := change(self.record)) != self.record:
            self.record = changed
            self._unwritten.append(change)
        if len(self._unwritten) > _MAX_UNWRITTEN and not self._lock.locked():
            self._unwritten = [lambda _stored: changed]

    async def sync(self) -> None:
        """Read the changes of the other processes, and write those of this one. A failure is only logged."""
        async with self._lock:
            for _ in range(_CONFLICT_TRIES):
                now_s = self._client.clock.boot_s()
                is_current = not self._unwritten and now_s - self._read_s < REFRESH_S
                if is_current or now_s < self._retry_at_s or await self._try(self._exchange()):
                    return

    async def announce(self, trial: Trial) -> bool:
        """Tell the other processes of a trial. Return False if the record has changed, so that it must be read again."""
        planned_from = self.record
        async with self._lock:
            if self.record != planned_from:
                return False
            if self._client.clock.boot_s() < self._retry_at_s:
                return True
            return await self._try(self._write(self.record.start_trial(trial), len(self._unwritten)))

    async def _try(self, requests: Coroutine[object, None, None]) -> bool:
        """Send requests, and return False after a conflict. After another error, pause the requests."""
        clock = self._client.clock
        try:
            await run_with_timeout(requests, seconds=_REQUEST_S, clock=clock)
        except Conflict:
            self._read_s = -math.inf
            return False
        except (GitopsError, TimeoutError) as error:
            is_missing = isinstance(error, NotFound)  # a deleted Secret must not end all logins
            self.is_loaded |= is_missing
            self._retry_at_s = clock.boot_s() + (_MISSING_RETRY_S if is_missing else _RETRY_S)
            log_device_event("failed logins are counted in this process only", device="", cause=describe_cause(error))
        return True

    async def _exchange(self) -> None:
        self._load(await self._client.get(self._path))
        if self._unwritten:
            await self._write(self.record, len(self._unwritten))

    async def _write(self, record: AccountRecord, changes: int) -> None:
        """Store a record that includes the first `changes` unwritten changes."""
        value = None if record == AccountRecord() else b64encode(msgspec.json.encode(record)).decode()
        patch: JsonObject = {"metadata": {"resourceVersion": self._version}, "data": {self._key: value}}
        secret = await self._client.patch_merge(self._path, patch, manager=FIELD_MANAGER_DEVICE_WORKER)
        del self._unwritten[:changes]
        self._load(secret)

    def _load(self, secret: JsonObject) -> None:
        try:
            record = msgspec.json.decode(b64decode(get_str(secret, "data", self._key)) or b"{}", type=AccountRecord)
        except (ValueError, msgspec.DecodeError) as error:
            log_device_event("the record of failed logins is unreadable", device="", cause=describe_cause(error))
            record = self.record

        for change in self._unwritten:
            record = change(record)
        self.record = record
        self.is_loaded = True
        self._version = get_str(secret, "metadata", "resourceVersion")
        self._read_s = self._client.clock.boot_s()
