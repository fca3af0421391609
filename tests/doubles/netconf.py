"""NETCONF sessions with an in-memory switch: the responder without processes, SSH or delays."""

import time
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path
from typing import Any

import msgspec
from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import (
    NetconfLimits,
    NetconfReply,
    NetconfSession,
    SshEndpoint,
    UnusableResponse,
)
from gitops_ctl.devices.access.netconf.reply import BASE, parse_reply
from gitops_ctl.devices.access.shell import ScpRefused
from gitops_ctl.lab.simulators.iosxe import flash
from gitops_ctl.lab.simulators.iosxe.command_line import show_boot_settings
from gitops_ctl.lab.simulators.iosxe.netconf import OperationalSession, SessionClosed
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile


class MemoryDevice(DeviceFile):
    """The state of one switch, without a file."""

    def __init__(self, device: dict[str, Any], *, now: Callable[[], float] = time.time) -> None:
        super().__init__(Path("memory"), now=now)
        self.now = now
        self._text = msgspec.json.encode(device)
        self._at_rest: tuple[float, bytes] | None = None

    def read(self) -> dict[str, Any]:
        """Return the current device state. The effects of time are computed once per time and state."""
        result = self.now(), self._text
        if result != self._at_rest:
            super().read()
            self._at_rest = result if result[1] is self._text else None
        device: dict[str, Any] = msgspec.json.decode(self._text)
        return device

    def fault(self, kind: str, **members: Any) -> None:
        """See gitops_ctl/lab/simulators/iosxe/netconf.py."""
        with self.change() as device:
            device["faults"].append({"for": "netconf", "kind": kind, **members})

    @contextmanager
    def _locked(self) -> Iterator[None]:
        yield

    def _load(self) -> bytes:
        return self._text

    def _save(self, device: dict[str, Any]) -> None:
        self._text = msgspec.json.encode(device)


class _Wire:
    """Records what the responder sends, and receives nothing."""

    def __init__(self) -> None:
        self.sent: list[bytes] = []

    def receive(self) -> None:
        return None

    def send(self, message: bytes) -> None:
        self.sent.append(message)

    def write(self, raw: bytes) -> None:
        self.sent.append(raw)


class DirectSession:
    """One session with a switch in memory."""

    def __init__(self, device: MemoryDevice, name: str, known: tuple[str, ...] = ()) -> None:
        self.known = known
        self._over = False
        self.name = name
        self.id = 1
        datastore = "candidate" if device.read().get("candidate") else "writable-running"
        self.capabilities = frozenset({f"urn:ietf:params:netconf:capability:{datastore}:1.0"})
        self.limits, self.login_secrets = NetconfLimits(), known
        self._wire = _Wire()
        self._waited: list[float] = []
        self._responder = OperationalSession(device, self._wire, now=device.now, sleep=self._waited.append)

    offers = NetconfSession.offers

    async def get(self, *trees: etree._Element) -> NetconfReply:
        return await self._read(etree.Element(f"{BASE}get"), trees)

    async def get_config(self, store: str, *trees: etree._Element) -> NetconfReply:
        operation = etree.Element(f"{BASE}get-config")
        etree.SubElement(etree.SubElement(operation, f"{BASE}source"), f"{BASE}{store}")
        return await self._read(operation, trees)

    async def call(
        self, operation: etree._Element, *, timeout_s: float | None = None, secrets: tuple[str, ...] | None = None
    ) -> NetconfReply:
        if self._over:
            raise Unavailable("the session has ended", code=ErrorCode.NETCONF_UNAVAILABLE, subject=self.name)
        self._waited.clear()
        rpc = etree.Element(f"{BASE}rpc", {"message-id": "1"})
        rpc.append(operation)
        try:
            self._responder.respond(rpc)
        except SessionClosed:
            raise self._lost("the device closed the connection") from None
        if sum(self._waited) > (timeout_s or 30):
            raise self._lost("no reply in time")
        text = self._wire.sent.pop().decode()
        if 'message-id="1"' not in text:
            raise self._lost("an answer to somebody else")
        return parse_reply(text, subject=self.name, secrets=self.known, verbatim=secrets is not None)

    async def _read(self, operation: etree._Element, trees: tuple[etree._Element, ...]) -> NetconfReply:
        if trees:
            etree.SubElement(operation, f"{BASE}filter", type="subtree").extend(trees)
        reply = await self.call(operation)
        if not reply.has_data:
            raise UnusableResponse("the reply to a read has no data", subject=self.name)
        return reply

    def _lost(self, why: str) -> ReplyLost:
        self._over = True
        return ReplyLost(why, code=ErrorCode.NETCONF_REPLY_LOST, subject=self.name)


class DirectShell:
    """Replaces the SCP of SshShell. The faults for `scp` are `refuse`, and on `put` also `cut` and `drop-after`."""

    def __init__(self, device: MemoryDevice) -> None:
        self._device = device

    async def put_file(self, path: str, size: int, chunks: AsyncIterator[bytes]) -> None:
        fault = self._connect("put")
        if problem := flash.find_upload_problem(self._device.read(), path, size):
            raise ScpRefused(f"SCP failed: {problem}")
        upload = flash.FlashUpload()
        try:
            async for chunk in chunks:
                upload.feed(chunk[:-1] if fault == "cut" else chunk)
        finally:
            with self._device.change() as device:
                upload.store(device, flash.get_name(path), now=self._device.now())
                device["copies"] = device.get("copies", 0) + 1
        if fault:
            raise ScpRefused("SCP failed: the device closed the session")

    async def read_file(self, path: str) -> AsyncGenerator[bytes]:
        self._connect("get")
        content = flash.read_file(self._device.read(), path)
        if content is None:
            raise ScpRefused(f"SCP failed: {path}: No such file or directory")
        yield content

    async def show(self, command: str) -> str:
        return "\r\n".join(show_boot_settings(self._device.read(), command))

    def _connect(self, direction: str) -> str:
        if self._device.read().get("downUntil", 0) > self._device.now():
            raise Unavailable("no connection", code=ErrorCode.NETCONF_UNAVAILABLE)
        kind: str = (self._device.take_fault("scp", direction) or {}).get("kind", "")
        if kind == "refuse":
            raise ScpRefused("SCP failed: Administratively disabled.")
        return kind


class DirectNetconf:
    """Replaces NetconfClient. Switches are looked up by endpoint name."""

    def __init__(self, devices: Mapping[str, MemoryDevice]) -> None:
        self._devices = devices
        self.away: set[str] = set()
        """Switches that do not answer."""

    def open_shell(self, endpoint: SshEndpoint) -> DirectShell:
        return DirectShell(self._devices[endpoint.name])

    @asynccontextmanager
    async def session(self, endpoint: SshEndpoint) -> AsyncIterator[DirectSession]:
        device = self._devices[endpoint.name]
        down = device.read().get("downUntil", 0) > device.now()
        refused = device.take_fault("netconf", "hello") is not None
        if endpoint.name in self.away or down or refused:
            raise Unavailable("no connection", code=ErrorCode.NETCONF_UNAVAILABLE, subject=endpoint.name)
        login = getattr(endpoint, "login", None)
        yield DirectSession(device, endpoint.name, login.secrets if login is not None else ())
