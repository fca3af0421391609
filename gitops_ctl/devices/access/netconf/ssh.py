"""One SSH connection to a device, directly or through its jump host. It blocks, and every wait has a timeout.

At each hop, the whole host key is compared before any credential is sent. The jump host only forwards TCP, so it sees
neither the device's login nor its configuration. No agent and no OpenSSH configuration is used.
The connections of a process to one device are spaced; see `ConnectionSpacer`.
"""

import errno
import socket
import sys
import threading
from typing import Final

import paramiko
from paramiko.common import OPEN_FAILED_ADMINISTRATIVELY_PROHIBITED

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable, caused_by
from gitops_ctl.core.host_key import HostKey
from gitops_ctl.core.redact import redact_text
from gitops_ctl.devices.access.accounts.model import LoginAnswer
from gitops_ctl.devices.access.accounts.turns import take_turn_in_thread
from gitops_ctl.devices.access.credentials import LoginRejected, SshEndpoint
from gitops_ctl.devices.access.netconf.reply import LoginUnanswered
from gitops_ctl.devices.access.netconf.ssh_login import LoginDenied, PasswordRejected, log_in
from gitops_ctl.devices.access.netconf.ssh_transport import PinnedTransport, Sha1Required
from gitops_ctl.devices.access.rate_limiter import SSH_SPACER
from gitops_ctl.devices.access.suppression import log_and_suppress, log_device_event

SSH_ERRORS: Final = (paramiko.SSHException, OSError, EOFError)
_FAST_POLL_S: Final = 0.1
_KEEPALIVE_S: Final = 15
_SILENCE_S: Final = 120
"""A connection ends after this long without an acknowledgement. It outlasts a spanning tree that converges again."""
_WATCH_KEEPALIVE_S: Final = 10
_WATCH_SILENCE_S: Final = 20
"""The same for a session that waits for notifications. Its end breaks no write, and is how a loss of power is noticed."""
_TRIES: Final = 4
"""For a connection that the server closes before its first line. No credential has been sent by then."""


class _ClosedAtOnce(Unavailable):
    """The server closed the connection before its first line, as it does above its rate limit."""


def _shut_down(connection: socket.socket) -> None:
    """Shut a socket down. It is no error if either side has closed it already, as after every `close-session`."""
    try:
        connection.shutdown(socket.SHUT_RDWR)
    except OSError as error:
        if error.errno not in (errno.ENOTCONN, errno.EBADF):
            raise


class SshConnection:
    """A blocking SSH connection with host key verification, to a device or to its jump host.

    Its errors have the device as their subject, and name the jump host if that hop failed.
    """

    def __init__(
        self, endpoint: SshEndpoint, *, tcp_s: float, step_s: float, device: str = "", for_files: bool = False
    ) -> None:
        """Prepare a connection without opening it.

        `step_s` limits each step of the handshake. `device` is given if `endpoint` is that device's jump host.
        `for_files` tunes both hops for large files.
        """
        self._endpoint = endpoint
        self._tcp_s = tcp_s
        self._step_s = step_s
        self._for_files = for_files
        self._subject = device or endpoint.name
        self._is_jump_host = bool(device)
        self._peer = f"the jump host {endpoint.address}" if device else "the device"
        self._jump: SshConnection | None = None
        if endpoint.jump_host is not None:
            self._jump = SshConnection(
                endpoint.jump_host, tcp_s=tcp_s, step_s=step_s, device=endpoint.name, for_files=for_files
            )
        self._socket: socket.socket | None = None
        self._transport: PinnedTransport | None = None
        self._aborted = threading.Event()

    @property
    def threads(self) -> tuple[threading.Thread, ...]:
        """The paramiko threads of this connection and of its jump host. They exit after `abort`."""
        own = (self._transport,) if self._transport is not None else ()
        return own + (self._jump.threads if self._jump is not None else ())

    def open(self) -> paramiko.Transport:
        """Connect, verify the host key and log in. After an error, call `abort`.

        Raises:
            Unavailable: a connection failed or timed out.
            BlockedError: a host key does not match, a login was rejected, or SHA-1 is needed.
        """
        transport = self._start_transport()
        if (key := self._get_host_key(transport)) not in self._endpoint.host_keys:
            raise self._build_host_key_error(f"{key.type} {key.fingerprint}")
        transport.set_keepalive(_KEEPALIVE_S)
        self._log_in(transport)
        if self._jump is not None:
            # The jump host acknowledges TCP for a device that is gone.
            transport.require_keepalive_replies(_KEEPALIVE_S, _SILENCE_S)
        return transport

    def watch_for_silence(self) -> None:
        """End the connection soon after the device stops answering, also if something in between acknowledges TCP."""
        if self._transport is not None:
            self._transport.require_keepalive_replies(_WATCH_KEEPALIVE_S, _WATCH_SILENCE_S)

    def set_polling(self, *, is_slow: bool) -> None:
        """Set how often the SSH threads wake while nothing arrives. Data wakes them at once.

        paramiko's ten times a second add up over the open sessions of a fleet. Only the keepalives need it, and a
        thread that has missed the end of its connection.
        """
        if self._jump is not None:
            self._jump.set_polling(is_slow=is_slow)
        if self._transport is not None:
            with log_and_suppress(OSError, action="set the socket's timeout", device=self._subject):
                self._transport.sock.settimeout(_KEEPALIVE_S / 5 if is_slow else _FAST_POLL_S)

    def read_host_key(self) -> HostKey:
        """Connect without logging in, and return the key that the server presents. Afterwards, call `abort`.

        The endpoint's host keys only select the key types to ask for. A jump host is verified and logged in to.
        """
        return self._get_host_key(self._start_transport())

    def open_tunnel(self, target: SshEndpoint) -> paramiko.Channel:
        """Return a TCP channel to `target` through this open connection to a jump host, which resolves the name.

        Raises Unavailable if the jump host forbids forwarding or cannot connect.
        """
        transport = self._transport
        where = f"port {target.port} of {target.address}"
        assert transport is not None
        try:
            return transport.open_channel(
                "direct-tcpip", (target.address, target.port), ("127.0.0.1", 0), timeout=self._tcp_s
            )
        except paramiko.ChannelException as error:
            is_prohibited = error.code == OPEN_FAILED_ADMINISTRATIVELY_PROHIBITED
            detail = f"{self._peer} {'does not allow forwarding' if is_prohibited else 'cannot connect'} to {where}"
            raise Unavailable(detail, code=ErrorCode.NETCONF_UNAVAILABLE, subject=self._subject) from error
        except SSH_ERRORS as error:
            raise self._build_unavailable(f"no connection to {where}: {self.describe_error(error)}") from error

    def abort(self) -> None:
        """Close the connection immediately, from any thread."""
        self._aborted.set()
        if self._jump is not None:
            # The jump host is aborted first, so that closing the tunnel has nothing to send and cannot block.
            self._jump.abort()
        self._close_own()

    def _close_own(self) -> None:
        if self._socket is not None:
            # Unlike close, this wakes the SSH thread, which would otherwise exit only after its next poll.
            with log_and_suppress(OSError, action="shut the socket down", device=self._subject):
                _shut_down(self._socket)
        if self._transport is not None:
            with log_and_suppress(*SSH_ERRORS, action="close the connection", device=self._subject):
                self._transport.close()
        if self._socket is not None:
            self._socket.close()

    def describe_error(self, error: BaseException) -> str:
        """Describe why the connection closed, without the login's secrets."""
        text = " ".join(redact_text(str(error), known=self._endpoint.login.secrets).split())
        return self.describe_lost_jump_host() or text[:200] or type(error).__name__

    def describe_lost_jump_host(self) -> str:
        """Return a message if it was the connection to the jump host that ended, and otherwise ""."""
        jump = self._jump
        if jump is None or jump._transport is None or self._aborted.is_set() or not jump._transport.is_lost:
            return ""
        return f"the connection to {jump._peer} was lost"

    def _start_transport(self) -> PinnedTransport:
        """Connect and exchange keys, and try again if the server closes the connection at once.

        A device does that above its rate limit, which other clients may have used up.
        """
        if self._jump is not None:
            self._jump.open()
        for _ in range(_TRIES - 1):
            try:
                return self._try_transport()
            except _ClosedAtOnce as error:
                log_device_event("connecting again", device=self._subject, cause=error.message)
                self._close_own()
        return self._try_transport()

    def _wait_for_rate_limit(self) -> None:
        """Wait until the device may get another connection; raise Unavailable if aborted meanwhile.

        Connections to a jump host are not delayed, because a whole fleet is reached through it.
        """
        endpoint = self._endpoint
        jump_host = self._endpoint.jump_host
        if not self._is_jump_host:
            self._aborted.wait(SSH_SPACER.reserve((jump_host and jump_host.address, endpoint.address, endpoint.port)))
        if self._aborted.is_set():
            raise self._build_unavailable("the connection attempt was aborted")

    def _try_transport(self) -> PinnedTransport:
        self._wait_for_rate_limit()
        connection = self._connect() if self._jump is None else self._jump.open_tunnel(self._endpoint)
        if self._aborted.is_set():
            # The caller stopped waiting while the name was being resolved.
            raise self._build_unavailable("the connection attempt was aborted")
        endpoint = self._endpoint
        self._transport = transport = PinnedTransport(connection, endpoint.host_keys, allow_sha1=endpoint.allow_sha1)
        transport.banner_timeout = transport.handshake_timeout = transport.auth_timeout = self._step_s
        transport.channel_timeout = self._step_s
        if self._for_files:
            transport.tune_for_files()
        self._exchange_keys(transport)
        return transport

    def _connect(self) -> socket.socket:
        endpoint = self._endpoint
        try:
            self._socket = socket.create_connection((endpoint.address, endpoint.port), timeout=self._tcp_s)
            # SSH sends small packets back to back; the second would wait for a delayed ACK of the first.
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if sys.platform == "linux":
                self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, _SILENCE_S * 1000)
        except (OSError, UnicodeError) as error:
            why = getattr(error, "strerror", "") or error
            raise self._build_unavailable(f"cannot connect to port {endpoint.port}: {why}") from error
        return self._socket

    def _exchange_keys(self, transport: PinnedTransport) -> None:
        try:
            transport.start_client(timeout=self._step_s)
        except Sha1Required as error:
            raise self._build_sha1_error(error) from error
        except paramiko.ssh_exception.IncompatiblePeer as error:
            if "host key" in str(error):
                raise self._build_host_key_error("a key of another type") from error
            offer = f"; it offers {', '.join(transport.offered_exchanges)[:200]}" if "kex" in str(error) else ""
            raise self._build_unavailable(f"no common SSH algorithms: {error}{offer}") from error
        except SSH_ERRORS as error:
            is_closed = not transport.remote_version and any(
                caused_by(error, kind) for kind in (EOFError, ConnectionError)
            )
            if is_closed and not self._aborted.is_set() and not self.describe_lost_jump_host():
                detail = (
                    f"the connection to port {self._endpoint.port} was closed before the login; "
                    "the usual causes are an access list, a rate limit, or no free session"
                )
                raise self._build_unavailable(detail, _ClosedAtOnce) from error
            raise self._build_unavailable(
                f"no SSH on port {self._endpoint.port}: {self.describe_error(error)}"
            ) from error

    def _get_host_key(self, transport: PinnedTransport) -> HostKey:
        try:
            presented = transport.get_remote_server_key()
        except paramiko.SSHException as error:
            # paramiko's `start_client` returns silently on a timeout.
            raise self._build_unavailable(f"no SSH on port {self._endpoint.port} within {self._step_s:g} s") from error
        return HostKey(presented.get_name(), presented.asbytes())

    def _log_in_at_turn(self, transport: PinnedTransport) -> None:
        """Log in when the account allows it, and tell the account the answer."""
        login = self._endpoint.login
        with take_turn_in_thread(login.turns, self._aborted) as turn:
            try:
                log_in(transport, login.preferred, name=self._subject)
            except PasswordRejected:
                turn.answer = LoginAnswer.REJECTED
                raise
            turn.answer = LoginAnswer.ACCEPTED

    def _log_in(self, transport: PinnedTransport) -> None:
        try:
            self._log_in_at_turn(transport)
        except LoginDenied as error:
            message = f"{self._peer} denied the stored login: {error}"
            kind = BlockedError if self._is_jump_host else LoginRejected
            raise kind(message, code=ErrorCode.DEVICE_CREDENTIAL_REFUSED, subject=self._subject) from error
        except Sha1Required as error:
            raise self._build_sha1_error(error) from error
        except paramiko.AuthenticationException as error:
            why = self.describe_lost_jump_host() or "it timed out, or the connection closed"
            raise self._build_unavailable(f"the login got no response: {why}", LoginUnanswered) from error
        except SSH_ERRORS as error:
            raise self._build_unavailable(
                f"the connection closed during login: {self.describe_error(error)}", LoginUnanswered
            ) from error

    def _build_unavailable(self, detail: str, kind: type[Unavailable] = Unavailable) -> Unavailable:
        if self._is_jump_host:
            detail = f"{self._peer}: {detail}"
        elif self._jump is not None:
            detail = f"the device behind {self._jump._peer}: {detail}"
        return kind(detail, code=ErrorCode.NETCONF_UNAVAILABLE, subject=self._subject)

    def _build_sha1_error(self, error: Sha1Required) -> BlockedError:
        if self._is_jump_host:
            rule = "SHA-1 is never used with a jump host"
        else:
            rule = "SHA-1 needs spec.allowSshSha1 on the CiscoDevice, or the option --allow-ssh-sha1"
        return BlockedError(f"{self._peer} {error}; {rule}", code=ErrorCode.SSH_SHA1_REQUIRED, subject=self._subject)

    def _build_host_key_error(self, presented: str) -> BlockedError:
        expected = ", ".join(f"{key.type} {key.fingerprint}" for key in self._endpoint.host_keys)
        message = f"{self._peer} presented {presented}, but known_hosts has {expected}; nothing was sent to it"
        return BlockedError(message, code=ErrorCode.DEVICE_HOST_KEY_REFUSED, subject=self._subject)
