"""Maintain the etcd of a local system through its JSON gateway, since the download has no etcdctl."""

import asyncio
from base64 import b64encode
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.core.system.ports import LOOPBACK, format_url
from gitops_ctl.core.tls import PYTHON_FLAGS, build_client_context
from gitops_ctl.server.state import SystemDirectory

if TYPE_CHECKING:
    import aiohttp

QUOTA_BYTES: Final = 8 * 1024**3
SNAPSHOT_ENTRIES: Final = 1000
_MIN_WASTE_BYTES: Final = 64 * 1024**2
_QUIET_WRITES: Final = 300
_PADDING_BYTES: Final = 512 * 1024
_BATCH: Final = 50


@dataclass(frozen=True, slots=True)
class StoreStatus:
    """The size of etcd's file and of its used part in bytes, its revision, and its alarms.

    `alarms` are the members with the alarm NOSPACE, which rejects writes until it is cleared.
    """

    size: int
    in_use: int
    revision: str
    alarms: tuple[JsonObject, ...]

    @property
    def is_full(self) -> bool:
        return bool(self.alarms)

    @property
    def is_fragmented(self) -> bool:
        """True if over half of etcd's file, and over 64 MiB, is free pages, which only a defragmentation returns."""
        return self.size - self.in_use > max(self.in_use, _MIN_WASTE_BYTES)

    def needs_shrinking(self, minute_ago: StoreStatus | None) -> bool:
        """Return True if etcd is full, or is fragmented and had few writes since `minute_ago`.

        A defragmentation waits for a quiet minute: on a busy machine, it stops etcd for so long that the manager loses
        its Lease.
        """
        is_quiet = minute_ago is not None and int(self.revision) - int(minute_ago.revision) < _QUIET_WRITES
        return self.is_full or (self.is_fragmented and is_quiet)


class EtcdStore:
    """A maintenance client for a running etcd, over its JSON gateway. A failed call raises TransientError."""

    def __init__(self, directory: SystemDirectory, session: aiohttp.ClientSession) -> None:
        self._directory = directory
        self._session = session

    async def fetch_status(self) -> StoreStatus:
        status = await self.call("maintenance/status", {})
        alarms = get_objects(await self.call("maintenance/alarm", {"action": "GET"}), "alarms")
        size, in_use = (int(get_str(status, name) or 0) for name in ("dbSize", "dbSizeInUse"))
        full = tuple(alarm for alarm in alarms if alarm.get("alarm") == "NOSPACE")
        return StoreStatus(size, in_use, get_str(status, "header", "revision"), full)

    async def shrink(self, *, drop_history: bool) -> None:
        """Defragment etcd and clear its NOSPACE alarms.

        `drop_history` first compacts all earlier revisions, after which clients have to list again.
        """
        status = await self.fetch_status()
        if drop_history:
            await self.call("kv/compaction", {"revision": status.revision, "physical": True}, ignored="compacted")
        await self.call("maintenance/defragment", {})
        for alarm in status.alarms:
            await self.call("maintenance/alarm", {**alarm, "action": "DEACTIVATE"})

    async def roll_write_ahead_log(self) -> None:
        """Make etcd close its current log file and take a snapshot, after which it deletes the older files.

        etcd has no call for that, but it logs a transaction even if its condition is false and nothing is stored.
        """
        member = self._directory.etcd / "member"
        for files, size, count in (("wal/*.wal", _PADDING_BYTES, 1), ("snap/*.snap", 0, _BATCH)):
            before = set(member.glob(files))
            key = b64encode(b"/padding").decode()
            value = b64encode(bytes(size)).decode()
            never: JsonObject = {"key": key, "target": "VERSION", "result": "GREATER", "version": 0}
            padding: JsonObject = {"compare": [never], "success": [{"requestPut": {"key": key, "value": value}}]}
            while set(member.glob(files)) <= before:
                await asyncio.gather(*(self.call("kv/txn", padding) for _ in range(count)))

    async def call(self, method: str, body: JsonObject, *, ignored: str = "") -> JsonObject:
        """POST `body` to a method of etcd's v3 API, and return the reply. An error with the text `ignored` passes."""
        import aiohttp  # noqa: PLC0415 - keeps --help fast

        try:
            async with self._session.post(f"/v3/{method}", json=body) as reply:
                result: JsonObject = await reply.json(content_type=None)
        except (aiohttp.ClientError, TimeoutError, ValueError) as error:
            raise _build_error(method, str(error) or "no answer") from error
        if not reply.ok and not (ignored and ignored in get_str(result, "message")):
            raise _build_error(method, get_str(result, "message"))
        return result


@asynccontextmanager
async def open_store(directory: SystemDirectory, *, timeout_s: float = 300.0) -> AsyncIterator[EtcdStore]:
    """Connect to the etcd of a running system, with the certificate of the API server."""
    import aiohttp  # noqa: PLC0415 - keeps --help fast

    context = build_client_context(directory.certs / "etcd-ca.crt", flags=PYTHON_FLAGS)
    context.load_cert_chain(directory.certs / "etcd-client.crt", directory.certs / "etcd-client.key")
    if not (ports := directory.ports()):
        raise _build_error("connect", "ports.json is missing or damaged")
    url = format_url(LOOPBACK, ports[0 if directory.old_etcd_marker.exists() else 3])
    connector = aiohttp.TCPConnector(ssl=context)
    timeout = aiohttp.ClientTimeout(total=timeout_s)
    async with aiohttp.ClientSession(url, connector=connector, timeout=timeout) as session:
        yield EtcdStore(directory, session)


def _build_error(method: str, cause: str) -> TransientError:
    return TransientError(f"etcd {method}: {cause}", code=ErrorCode.LOCAL_SYSTEM)
