"""Tells the other network workers of a namespace what this one is doing, and reads what they are doing.

Each worker has its own key in one Secret. The answer to a patch has the keys of all, and the API server orders the
patches. So of two workers that announce something, exactly the later one finds the other's announcement in its answer.
"""

import asyncio
import math
import zlib
from base64 import b64decode, b64encode
from collections.abc import Callable
from typing import Final

import msgspec

from gitops_ctl.api.names import ACTIVITY_SECRET, FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.devices.access.suppression import describe_cause, log_and_suppress, log_device_event
from gitops_ctl.devices.access.timeouts import run_with_timeout
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET

RENEW_S: Final = 10.0
EXPIRY_S: Final = 60.0
"""An announcement that was not renewed for this long is from a worker that has ended."""
_REQUEST_S: Final = 10.0
_RETRY_S: Final = 1.0
_PAUSE_S: Final = 0.05
"""Between two requests, so that each one serves many writes."""
_MAX_BYTES: Final = 16 * 2**20


class AnnouncedWrite(msgspec.Struct, frozen=True):
    """What other workers need of a `LiveWrite`. `is_disrupting` means that it is not harmless, and has started."""

    device: str
    group: str
    is_harmless: bool
    is_disrupting: bool
    asked: frozenset[str]
    dependents: frozenset[str]
    addresses: frozenset[str]


class WorkerActivity(msgspec.Struct, frozen=True):
    """The writes of workers, and the devices that their checks log in to or wait for. Each has an ID as its key."""

    writes: dict[str, AnnouncedWrite] = {}
    logins: dict[str, str] = {}


class _Announcement(msgspec.Struct, frozen=True):
    """`renewed_at` only makes each renewal differ. The reader may have another clock, so it measures the age itself."""

    activity: WorkerActivity
    renewed_at: float


class ActivityRecord:
    """Exchanges the activity of this worker for that of the others, one request at a time, while `run` is running."""

    def __init__(self, client: KubeClient, namespace: str, share: WorkerShare) -> None:
        self._client = client
        self._path = SECRET.path(namespace, ACTIVITY_SECRET)
        self._share = share
        self._stored: WorkerActivity | None = None
        self._stored_s = -math.inf
        self._failed_s = -math.inf
        self._last_failure = ""
        self._first_seen: dict[int, tuple[str, float]] = {}
        """For each other worker, its present value in the Secret and when this worker first read that."""
        self._due = asyncio.Event()
        self._next: asyncio.Future[WorkerActivity | GitopsError] = asyncio.get_running_loop().create_future()

    def trigger(self) -> None:
        """Start an exchange soon, without waiting for it."""
        self._due.set()

    async def exchange(self) -> WorkerActivity:
        """Return the activity of the others, from the first exchange that begins after this call.

        Raises:
            GitopsError: that exchange failed. It is not known whether the others have got this worker's activity.
        """
        self.trigger()
        result = await asyncio.shield(self._next)
        if isinstance(result, GitopsError):
            raise Unavailable(f"the other network workers cannot be asked for their writes: {result.message}")
        return result

    async def run(
        self,
        *,
        describe_own: Callable[[], WorkerActivity],
        on_others: Callable[[WorkerActivity], None],
        get_interval_s: Callable[[], float],
    ) -> None:
        """Exchange until cancelled. The first exchange removes what an earlier process of this worker has left."""
        clock = self._client.clock
        while True:
            self._due.clear()
            current = self._next
            self._next = asyncio.get_running_loop().create_future()

            result = await self._try_exchange(describe_own())
            current.set_result(result)
            if isinstance(result, WorkerActivity):
                on_others(result)

            await clock.sleep(_PAUSE_S)
            interval_s = get_interval_s() if isinstance(result, WorkerActivity) else _RETRY_S
            await wait_for_event(self._due, clock=clock, timeout_s=interval_s)

    async def _try_exchange(self, own: WorkerActivity) -> WorkerActivity | GitopsError:
        clock = self._client.clock
        try:
            secret = await run_with_timeout(self._send(own), seconds=_REQUEST_S, clock=clock)
        except (GitopsError, TimeoutError) as error:
            self._note_failure(error)
            return error if isinstance(error, GitopsError) else Unavailable("the API server did not answer in time")

        self._last_failure = ""
        return self._read_others(secret)

    def _note_failure(self, error: GitopsError | TimeoutError) -> None:
        self._stored = None
        self._failed_s = self._client.clock.boot_s()
        if (cause := describe_cause(error)) != self._last_failure:
            log_device_event("the activity of the other workers is unknown", device="", cause=cause)
        self._last_failure = cause

    async def _send(self, own: WorkerActivity) -> JsonObject:
        """Store `own` if it has changed or must be renewed, and return the Secret."""
        clock = self._client.clock
        is_idle = own == WorkerActivity()
        if own == self._stored and (is_idle or clock.boot_s() - self._stored_s < RENEW_S):
            return await self._client.get(self._path)

        value = None if is_idle else _encode(_Announcement(own, clock.wall().timestamp()))
        patch: JsonObject = {"data": {_format_key(self._share.number): value}}
        secret = await self._client.patch_merge(self._path, patch, manager=FIELD_MANAGER_DEVICE_WORKER)
        self._stored = own
        self._stored_s = clock.boot_s()
        return secret

    def _read_others(self, secret: JsonObject) -> WorkerActivity:
        # While the API server was away, the others could not renew either.
        may_expire = self._client.clock.boot_s() - self._failed_s > 2 * RENEW_S

        others = WorkerActivity()
        for number in set(range(1, self._share.total + 1)) - {self._share.number}:
            value = get_str(secret, "data", _format_key(number))
            is_expired = self._measure_age_s(number, value) > EXPIRY_S and may_expire
            if not is_expired and (found := _decode(value)):
                others.writes.update(found.activity.writes)
                others.logins.update(found.activity.logins)
        return others

    def _measure_age_s(self, number: int, value: str) -> float:
        """Return for how long this worker has seen the same value of another."""
        now_s = self._client.clock.boot_s()
        if number not in self._first_seen or self._first_seen[number][0] != value:
            self._first_seen[number] = (value, now_s)
        return now_s - self._first_seen[number][1]


def _format_key(number: int) -> str:
    return f"worker-{number}"


def _encode(announcement: _Announcement) -> str:
    """Return the value for the Secret. It is compressed, because many writes name the same devices."""
    return b64encode(zlib.compress(msgspec.json.encode(announcement))).decode()


def _decode(value: str) -> _Announcement | None:
    if not value:
        return None
    with log_and_suppress(
        ValueError, zlib.error, msgspec.DecodeError, action="read another worker's writes", device=""
    ):
        text = zlib.decompressobj().decompress(b64decode(value), _MAX_BYTES)
        return msgspec.json.decode(text, type=_Announcement)
    return None
