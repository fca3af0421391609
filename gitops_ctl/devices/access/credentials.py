"""Parses the credential Secret of a device.

The Secret has `username` (unless the device's spec sets one), and either `password` or `privateKey` with an optional
`passphrase`. `known_hosts` (or `knownHosts`) pins the host key. The Secret of a jump host has the same keys. No error
contains a value.

While `device login` changes the password, the Secret also has `nextPassword`, and `nextUsername` if the name changes.
"""

import io
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Final
from weakref import WeakKeyDictionary

import paramiko
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

from gitops_ctl.api.names import ANNOTATION_SSH_PORT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, TerminalError
from gitops_ctl.core.host_key import HostKey, find_pinned_keys
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_str
from gitops_ctl.devices.access.accounts.model import LoginTurns

NETCONF_PORT: Final = 830
SSH_PORT: Final = 22
NEXT_USERNAME_KEY: Final = "nextUsername"
NEXT_PASSWORD_KEY: Final = "nextPassword"  # noqa: S105
_KEY_CLASSES: Final = (
    (ed25519.Ed25519PrivateKey, paramiko.Ed25519Key),
    (rsa.RSAPrivateKey, paramiko.RSAKey),
    (ec.EllipticCurvePrivateKey, paramiko.ECDSAKey),
)


class LoginRejected(BlockedError):
    """The device itself, not its jump host, rejected the login."""

    code = ErrorCode.DEVICE_CREDENTIAL_REFUSED


@dataclass(slots=True, eq=False, weakref_slot=True)
class LoginChoice:
    """Remembers which login to try first during a password change; see `open_with_either_login`.

    `rejections` counts the rejected logins since the last success.
    """

    prefers_next: bool = False
    rejections: int = 0


@dataclass(frozen=True, slots=True, weakref_slot=True)
class Login:
    """A username with either a password or a private key, as written in the Secret."""

    username: str
    password: str = field(default="", repr=False)
    private_key: str = field(default="", repr=False)
    passphrase: str = field(default="", repr=False)
    next: Login | None = None
    """The login that is taking the place of this one. The device may have either."""
    choice: LoginChoice = field(default_factory=LoginChoice, compare=False, repr=False)
    turns: LoginTurns | None = field(default=None, compare=False, repr=False)
    """Decides when the password may be sent; see `AccountGuard`."""

    @property
    def preferred(self) -> Login:
        """The login to try first: this one, or the next one of a password change if `choice` prefers it."""
        return self.next if self.next and self.choice.prefers_next else self

    @property
    def secrets(self) -> tuple[str, ...]:
        """The values to redact from messages."""
        own = tuple(value for value in (self.password, self.private_key, self.passphrase) if value)
        return own + (self.next.secrets if self.next else ())


@dataclass(frozen=True, slots=True)
class SshEndpoint:
    """An SSH server with its pinned host keys and the login for it."""

    name: str
    """The name of the server in messages."""

    address: str
    port: int
    host_keys: tuple[HostKey, ...]
    login: Login
    allow_sha1: bool = False
    jump_host: SshEndpoint | None = None
    """The SSH server that forwards the connection."""


def parse_device_endpoint(
    spec: JsonObject, data: Mapping[str, bytes], jump_data: Mapping[str, bytes], *, name: str
) -> SshEndpoint:
    """Return the NETCONF endpoint of a CiscoDevice, given the data of its credential Secret and of its jump host's.

    Raises:
        TerminalError: DEVICE_CREDENTIAL_INVALID or HOST_KEYS_INVALID.
    """
    address = get_str(spec, "address")
    port = get_int(spec, "netconfPort") or NETCONF_PORT
    endpoint = parse_ssh_endpoint(data, name=name, address=address, port=port, username=get_str(spec, "username"))
    jump_host = None
    if spec.get("jumpHost") is not None:
        jump = get_object(spec, "jumpHost")
        jump_host = parse_jump_host(
            jump_data, name=name, address=get_str(jump, "address"), port=get_int(jump, "port") or SSH_PORT
        )
    return replace(endpoint, allow_sha1=get_bool(spec, "allowSshSha1"), jump_host=jump_host)


def select_ssh_port(annotations: Mapping[str, str], netconf: SshEndpoint) -> int | None:
    """Return the SSH port of a CiscoDevice's command line and SCP server, or None if the port annotation is invalid.

    Without that annotation, it is 22 if NETCONF uses 830, and otherwise the NETCONF port. Such an address is often that
    of a port forwarder, whose own port 22 is not the device.
    """
    if (text := annotations.get(ANNOTATION_SSH_PORT)) is None:
        return SSH_PORT if netconf.port == NETCONF_PORT else netconf.port
    return int(text) if text.isdecimal() and len(text) <= 5 and 0 < int(text) < 2**16 else None


def build_shell_endpoint(netconf: SshEndpoint, port: int, data: Mapping[str, bytes]) -> SshEndpoint:
    """Return the endpoint of a device's command line and SCP server, given the data of its credential Secret."""
    known_hosts = get_known_hosts(data, name=netconf.name)
    # The two servers of a device can have one key or two.
    keys = find_pinned_keys(known_hosts, host=netconf.address, port=port, required=False)
    return replace(netconf, port=port, host_keys=tuple(dict.fromkeys((*keys, *netconf.host_keys))))


def parse_jump_host(data: Mapping[str, bytes], *, name: str, address: str, port: int) -> SshEndpoint:
    """Parse the Secret of the device `name`'s jump host like `parse_ssh_endpoint`. An error names the jump host."""
    try:
        return parse_ssh_endpoint(data, name=name, address=address, port=port)
    except TerminalError as error:
        raise TerminalError(f"the jump host {address}: {error.message}", code=error.code, subject=name) from None


def parse_ssh_endpoint(
    data: Mapping[str, bytes], *, name: str, address: str, port: int, username: str = ""
) -> SshEndpoint:
    """Parse the decoded data of a credential Secret. A non-empty `username` overrides the Secret's.

    Raises:
        TerminalError: DEVICE_CREDENTIAL_INVALID or HOST_KEYS_INVALID.
    """
    login = parse_login(data, name=name, username=username)
    known_hosts = get_known_hosts(data, name=name)
    return SshEndpoint(name, address, port, find_pinned_keys(known_hosts, host=address, port=port), login)


def get_known_hosts(data: Mapping[str, bytes], *, name: str) -> str:
    """Return the pinned host keys of a credential Secret, as text."""
    key = "known_hosts" if data.get("known_hosts") else "knownHosts"
    return _decode_value(data.get(key, b""), key=key, name=name)


def parse_login(data: Mapping[str, bytes], *, name: str, username: str = "") -> Login:
    """Parse only the login of a credential Secret. A non-empty `username` overrides the Secret's."""
    values = {key: _decode_value(value, key=key, name=name) for key, value in data.items() if key in _SECRET_KEYS}
    login = Login(
        username or values.get("username", "").strip(),
        values.get("password", "").rstrip("\r\n"),
        values.get("privateKey", ""),
        values.get("passphrase", "").rstrip("\r\n"),
    )
    if not login.username:
        raise _build_credential_error("no username is set in the credential Secret", name)
    if bool(login.password) == bool(login.private_key):
        raise _build_credential_error("the credential Secret must contain exactly one of password and privateKey", name)
    if login.private_key:
        load_private_key(login, name=name)
    elif next_password := values.get(NEXT_PASSWORD_KEY, "").rstrip("\r\n"):
        next_username = username or values.get(NEXT_USERNAME_KEY, "").strip() or login.username
        return replace(login, next=Login(next_username, next_password))
    return login


_SECRET_KEYS: Final = (
    "username",
    "password",
    "privateKey",
    "passphrase",
    "known_hosts",
    "knownHosts",
    NEXT_USERNAME_KEY,
    NEXT_PASSWORD_KEY,
)
_LOADED_KEYS: Final[WeakKeyDictionary[Login, paramiko.PKey]] = WeakKeyDictionary()
"""To decrypt and check a key costs many times as much as a login. A key is forgotten together with its Login."""


def load_private_key(login: Login, *, name: str) -> paramiko.PKey:
    """Load the private key of a login.

    Raises:
        TerminalError: DEVICE_CREDENTIAL_INVALID: the key is unreadable or of an unsupported type, or the passphrase is
            wrong.
    """
    if (loaded := _LOADED_KEYS.get(login)) is not None:
        return loaded
    raw = login.private_key.encode()
    passphrase = login.passphrase.encode() or None
    private_key = None
    for load in (serialization.load_ssh_private_key, serialization.load_pem_private_key):
        try:
            private_key = load(raw, password=passphrase)
            break
        except ValueError, TypeError, UnsupportedAlgorithm:
            continue
    for kind, key_class in _KEY_CLASSES:
        if isinstance(private_key, kind):
            plain = private_key.private_bytes(
                serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
            )
            return _LOADED_KEYS.setdefault(login, key_class.from_private_key(io.StringIO(plain.decode())))
    raise _build_credential_error(
        "invalid private key: it is not an RSA, ECDSA or Ed25519 key, or its passphrase is wrong", name
    )


def is_login_rejected(transport: paramiko.Transport, error: paramiko.AuthenticationException) -> bool:
    """Return True if an SSH authentication error means that the server rejected the login.

    paramiko raises the same exception for a timeout and for a closed connection, but clears the username only on a
    rejection. Interactive prompts that a password cannot satisfy count as a rejection; they show up as a plain
    SSHException in the context.
    """
    asks_for_more = type(error.__context__) is paramiko.SSHException
    return asks_for_more or transport.auth_handler is None or transport.auth_handler.get_username() is None


def _decode_value(value: bytes, *, key: str, name: str) -> str:
    try:
        return value.decode()
    except UnicodeDecodeError:
        raise _build_credential_error(f"the value of {key} in the credential Secret is not UTF-8", name) from None


def _build_credential_error(message: str, name: str) -> TerminalError:
    return TerminalError(message, code=ErrorCode.DEVICE_CREDENTIAL_INVALID, subject=name)
