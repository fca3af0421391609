"""The blocking side of a NETCONF session over SSH. It runs in the session's dedicated thread.

ncclient handles message ids, the hello and waiting for replies; this module replaces the parts that it gets wrong. The
connection is an `SshConnection`, because ncclient's vendor handlers accept any host key. Every wait has a timeout, and
after a timeout or an error the connection is aborted instead of closed gracefully. ncclient's reader thread is not
started: the session's thread writes a request and blocks until its reply arrives, so nothing polls.
"""

import logging
import re
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from lxml import etree
from ncclient.devices.default import DefaultDeviceHandler
from ncclient.operations.errors import TimeoutExpiredError
from ncclient.operations.rpc import RPC
from ncclient.transport.errors import SessionCloseError, TransportError
from ncclient.transport.ssh import SSHSession

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, ReplyLost, Unavailable
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.netconf.framing import MAX_REPLY_BYTES, NetconfFramer
from gitops_ctl.devices.access.netconf.reply import BASE, NetconfReply, SubsystemRejected, parse_reply, parse_xml
from gitops_ctl.devices.access.netconf.ssh import SSH_ERRORS, SshConnection
from gitops_ctl.devices.access.suppression import log_and_suppress

BASE_11: Final = "urn:ietf:params:netconf:base:1.1"
_CAPABILITIES: Final = ["urn:ietf:params:netconf:base:1.0", BASE_11]
_READ_BYTES: Final = 64 * 1024
_FIRST_TAG: Final = re.compile(r"(?:<\?xml [^<>]{0,100}>\s{0,100})?(<[^<>]{1,1000})>")


@dataclass(frozen=True, slots=True)
class NetconfLimits:
    """Timeouts in seconds, and the maximum size of a reply."""

    tcp_s: float = 10.0
    hello_s: float = 20.0
    rpc_s: float = 30.0
    read_s: float = 120.0
    """For a read of configuration or of state."""
    commit_s: float = 120.0
    """For a validation, a sync or a save."""
    write_s: float = 1800.0
    """For an edit or a commit, which a device turns into commands one by one. Keepalives detect a dead connection."""
    close_s: float = 5.0
    margin_s: float = 5.0
    """Extra time for a call, because DNS lookups and opening a subsystem have no timeout of their own."""
    max_reply_bytes: int = MAX_REPLY_BYTES

    @property
    def open_s(self) -> float:
        """The seconds allowed to open a session at one hop: TCP, key exchange, authentication and the hello."""
        return self.tcp_s + 3 * self.hello_s + self.margin_s


class _Handler(DefaultDeviceHandler):
    """The ncclient device handler. Its hello announces NETCONF base 1.0 and 1.1, and no other capability."""

    def get_capabilities(self) -> list[str]:
        return _CAPABILITIES

    def handle_raw_dispatch(self, raw: str) -> Exception:
        """Turn text that is not XML into an error, so that the caller does not wait for the timeout."""
        error: Exception = TransportError(f"{len(raw)} characters that are not XML")
        return error


class _NotSent(TransportError):
    """The session closed before the first byte was sent."""


class _InputSignal(threading.Event):
    """The event that paramiko sets while a channel can be read. No thread waits for it; it calls `wake` instead."""

    def __init__(self, wake: Callable[[], None]) -> None:
        super().__init__()
        self._wake = wake

    def set(self) -> None:
        self._wake()


class PinnedSession(SSHSession):
    """An ncclient session with host key pinning and its own connection, framing and shutdown."""

    def __init__(self, endpoint: SshEndpoint, limits: NetconfLimits) -> None:
        super().__init__(_Handler())
        self.endpoint = endpoint
        self._limits = limits
        self._framing = NetconfFramer(max_bytes=limits.max_reply_bytes)
        self._connection = SshConnection(endpoint, tcp_s=limits.tcp_s, step_s=limits.hello_s)

    @property
    def is_open(self) -> bool:
        """False once either side has ended the session."""
        return bool(self._connected and not (self._channel.closed or self._channel.eof_received))

    def open(self) -> frozenset[str]:
        """Connect, verify the host key, log in, exchange hellos, and return the device's capabilities.

        Raises:
            Unavailable: the connection failed or timed out.
            BlockedError: the host key does not match, the login was rejected, or the device needs SHA-1.
        """
        try:
            self._transport = self._connection.open()
            self._start_subsystem()
            self._connection.set_polling(is_slow=True)
        except BaseException:
            self.disconnect()
            raise
        return frozenset(entry.strip() for entry in self.server_capabilities)

    def call(
        self,
        operation: etree._Element,
        *,
        timeout_s: float,
        secrets: tuple[str, ...] | None = None,
        on_reply: Callable[[str], None] | None = None,
    ) -> NetconfReply:
        """Send one NETCONF request, wait for the reply, and return it parsed.

        If `secrets` is given, even empty, the reply's data is verbatim and those values are redacted from errors.
        `on_reply` gets the text of the reply before it is parsed.

        Raises:
            ReplyLost: the request was sent but no complete reply arrived; the session is closed.
            Unavailable: the request was not sent.
            NetconfRefused, UnusableResponse: see `parse_reply`.
        """
        # In async mode ncclient leaves the reply unparsed. `parse_reply` keeps all errors and expands no entities.
        call = RPC(self, self._device_handler, async_mode=True)
        try:
            call._request(operation)
            self._dispatch_until(call.event.is_set, timeout_s)
        except TimeoutExpiredError as error:
            self.disconnect()
            raise self._build_reply_lost(f"no reply within {timeout_s:g} s") from error
        except _NotSent as error:
            raise self._build_unavailable("the session is closed") from error
        except Exception as error:
            detail = self._describe_error(error)
            self.disconnect()
            raise self._build_reply_lost(detail) from error
        if on_reply is not None:
            on_reply(call.reply.xml)
        all_secrets = (*self.endpoint.login.secrets, *(secrets or ()))
        return parse_reply(
            call.reply.xml, subject=self.endpoint.name, secrets=all_secrets, verbatim=secrets is not None
        )

    def watch_input(self, wake: Callable[[], None]) -> None:
        """Call `wake` whenever data arrives or the session ends, from any thread."""
        self._connection.watch_for_silence()
        self._channel.in_buffer.set_event(_InputSignal(wake))

    def take_notification(self) -> etree._Element | None:
        """Return the next notification that has arrived, or None. It does not wait.

        Raises:
            Unavailable: the session has ended. Keepalives notice a device that is gone.
            UnusableResponse: the notification is not well-formed.
        """
        try:
            self._dispatch_until(self._has_notification_or_is_idle, self._limits.rpc_s)
        except Exception as error:
            detail = self._describe_error(error)
            self.disconnect()
            raise self._build_unavailable(detail) from error
        if self._notification_q.empty():
            return None
        return parse_xml(self._notification_q.get().notification_xml, subject=self.endpoint.name)

    def _has_notification_or_is_idle(self) -> bool:
        return not self._notification_q.empty() or (self.is_open and not self._channel.recv_ready())

    def close_gracefully(self) -> None:
        """Send `close-session` if the session is healthy, then disconnect. Never raises."""
        if self.is_open:
            self._connection.set_polling(is_slow=False)
            request = etree.Element(f"{BASE}close-session")
            # The device frees the session anyway when the connection closes.
            with log_and_suppress(GitopsError, action="close the session", device=self.endpoint.name):
                self.call(request, timeout_s=self._limits.close_s)
        self.disconnect()

    def abort(self) -> None:
        """Close the connection immediately, from any thread. Waiting callers get an error."""
        self._closing.set()
        self._connected = False
        self._connection.abort()

    def disconnect(self) -> None:
        """Abort the connection, and wait a bounded time for its threads to exit."""
        self.abort()
        for thread in self._connection.threads:
            if thread.is_alive() and thread is not threading.current_thread():
                thread.join(self._limits.close_s)

    def close(self) -> None:
        """Override ncclient's `close`, which waits without a timeout."""
        self.disconnect()

    def start(self) -> None:
        """Read the device's hello. This overrides ncclient's `start`, which would start a reader thread."""
        self._dispatch_until(lambda: self.server_capabilities is not None, self._limits.hello_s)

    def send(self, message: str) -> None:
        """Write one message."""
        if not self.is_open:
            raise _NotSent
        self._channel.settimeout(self._limits.rpc_s)
        self._channel.sendall(self._framing.frame(message))

    def _dispatch_until(self, is_done: Callable[[], bool], timeout_s: float) -> None:
        clock = SystemClock()  # a socket waits in real time
        deadline_s = clock.boot_s() + timeout_s
        while not is_done():
            if (left_s := deadline_s - clock.boot_s()) <= 0:
                raise TimeoutExpiredError(f"timed out after {timeout_s:g} s")
            self._channel.settimeout(left_s)
            with suppress(TimeoutError):
                if not (data := self._channel.recv(_READ_BYTES)):
                    raise SessionCloseError(b"")
                for message in self._framing.feed(data):
                    self._dispatch_message(message)

    def _dispatch_message(self, raw: str) -> None:
        """Pass a received message to the listeners, finding its first tag faster than ncclient does.

        ncclient parses 32 KiB for that. A message with an unusual start is still left to it.
        """
        match = _FIRST_TAG.match(raw)
        try:
            root = etree.fromstring(f"{match[1]}/>" if match else "")
        except etree.XMLSyntaxError:
            super()._dispatch_message(raw)
            return
        for listener in list(self._listeners):
            listener.callback((root.tag, root.attrib), raw)

    def _dispatch_error(self, error: Exception) -> None:
        raise error

    def _start_subsystem(self) -> None:
        try:
            self._channel = self._transport.open_session(timeout=self._limits.hello_s)
            self._channel.invoke_subsystem("netconf")
        except SSH_ERRORS as error:
            message = f"the NETCONF subsystem was rejected: {self._describe_error(error)}"
            raise SubsystemRejected(message, subject=self.endpoint.name) from error
        self._connected = True
        try:
            self._post_connect(self._limits.hello_s)
        except Exception as error:
            raise self._build_unavailable(f"no NETCONF hello: {self._describe_error(error)}") from error
        self._framing.chunked = BASE_11 in self.server_capabilities

    def _build_unavailable(self, detail: str) -> Unavailable:
        return Unavailable(detail, code=ErrorCode.NETCONF_UNAVAILABLE, subject=self.endpoint.name)

    def _build_reply_lost(self, detail: str) -> ReplyLost:
        return ReplyLost(detail, code=ErrorCode.NETCONF_REPLY_LOST, subject=self.endpoint.name)

    def _describe_error(self, error: BaseException) -> str:
        """Describe why the connection closed, without the buffer contents that ncclient adds."""
        if isinstance(error, SessionCloseError | _NotSent):
            return self._connection.describe_lost_jump_host() or "the device closed the connection"
        return self._connection.describe_error(error)


def silence_library_logs() -> None:
    """Silence ncclient and paramiko, which log whole messages; our own errors cover every failure."""
    for name in ("ncclient", "paramiko"):
        logging.getLogger(name).setLevel(logging.CRITICAL)
