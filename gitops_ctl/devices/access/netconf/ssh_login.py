"""Logs in to an SSH server with a key, a password, or a password at a prompt (RFC 4256).

AAA servers lock an account after a few failures, so a rejected password is not sent again. The server is first asked
which methods it has. Like OpenSSH, a login prefers the prompt: some devices list `password` and accept only the prompt.
"""

# paramiko's stubs lack the private members that this module extends; tests/peers/devices/test_netconf_ssh.py covers them.
# mypy: disable-error-code="misc, attr-defined, union-attr"

import threading
from collections.abc import Callable
from typing import Final

import paramiko
from paramiko.auth_handler import AuthHandler

from gitops_ctl.devices.access.credentials import Login, load_private_key
from gitops_ctl.devices.access.netconf.ssh_transport import (
    RSA_SHA2_SIGNATURES,
    SHA1_SIGNATURE,
    PinnedTransport,
    Sha1Required,
    Sha1RsaKey,
)

_PROMPT: Final = "keyboard-interactive"
_REJECTED: Final = "the credential was rejected"


class LoginDenied(Exception):
    """The server answered, and did not accept the login."""


class PasswordRejected(LoginDenied):
    """The server got the password, and did not accept it."""


def log_in(transport: PinnedTransport, login: Login, *, name: str) -> None:
    """Log in on a transport whose host key is verified, with the login's private key or else its password.

    `name` is the device's name in messages.

    Raises:
        LoginDenied: the server rejected the credential, or requires another method.
        Sha1Required: the server accepts the key only with SHA-1, which is not allowed.
        paramiko.SSHException, OSError, EOFError: there was no answer.
    """
    attempts = transport.auth_handler = _LoginAttempts(transport, login)
    if login.private_key:
        attempts.send_key(load_private_key(login, name=name))
    else:
        attempts.send_password()


class _LoginAttempts(AuthHandler):
    """Makes the login attempts of one connection, requesting the authentication service only once.

    paramiko would request it again for each attempt, which some servers refuse.
    """

    def __init__(self, transport: PinnedTransport, login: Login) -> None:
        super().__init__(transport)
        self._login = login
        self._allow_sha1 = transport.allow_sha1
        self._methods: list[str] = []
        self._signature = ""
        self._has_service = False
        self._is_answered = False
        self._is_password_sent = False
        self._asks_for_more = False

    def send_key(self, key: paramiko.PKey) -> None:
        if self._allow_sha1 and isinstance(key, paramiko.RSAKey):
            key = Sha1RsaKey(key=key.key)
        while not self._attempt(lambda done: self.auth_publickey(self._login.username, key, done)):
            if "publickey" not in self._methods:
                raise LoginDenied(self._describe_methods())
            if not isinstance(key, Sha1RsaKey) or self._signature == SHA1_SIGNATURE:
                raise LoginDenied(_REJECTED)
            # OpenSSH lists the algorithms that it knows, not those that it is configured to accept.
            self._signature = SHA1_SIGNATURE

    def send_password(self) -> None:
        username = self._login.username
        password = self._login.password
        if self._attempt(lambda done: self.auth_none(username, done)):
            return
        if _PROMPT in self._methods:
            if self._attempt(lambda done: self.auth_interactive(username, lambda *_: [], done)):
                return
            if self._is_password_sent and not self._asks_for_more:
                raise PasswordRejected(_REJECTED)
        if "password" not in self._methods:
            more = ", and it asks for more than a password" if self._asks_for_more else ""
            kind = PasswordRejected if self._is_password_sent else LoginDenied
            raise kind(self._describe_methods() + more)
        if not self._attempt(lambda done: self.auth_password(username, password, done)):
            raise PasswordRejected(_REJECTED)

    def _attempt(self, send: Callable[[threading.Event], None]) -> bool:
        """Make one login attempt with `send`, and return True if the server accepted it."""
        done = threading.Event()
        self._is_answered = False
        send(done)
        try:
            missing = self.wait_for_response(done)
        except paramiko.AuthenticationException:
            # paramiko raises the same for a timeout and for a closed connection.
            if not self._is_answered:
                raise
            return False
        if missing:
            raise LoginDenied(f"the server also requires {', '.join(missing)}")
        return True

    def _describe_methods(self) -> str:
        return f"only {', '.join(self._methods)[:100]} is allowed"

    def _request_auth(self) -> None:
        if self._has_service:
            self._parse_service_accept(paramiko.Message(paramiko.Message().add_string("ssh-userauth").asbytes()))
        else:
            self._has_service = True
            super()._request_auth()

    def _parse_userauth_failure(self, m: paramiko.Message) -> None:
        self._methods = paramiko.Message(m.get_remainder()).get_list()
        self._is_answered = True
        super()._parse_userauth_failure(m)

    def _parse_userauth_info_request(self, m: paramiko.Message) -> None:
        """Handle a keyboard-interactive request: send the password, at most once, in answer to a single prompt for it.

        A request without prompts gets an empty answer. Any other is left unanswered, which ends this login attempt.
        """
        prompts = _parse_prompts(paramiko.Message(m.get_remainder()))
        is_named = len(prompts) == 1 and b"password" in prompts[0][0].lower()
        # A prompt in another language is the only way in if there is no other method.
        is_only_way = len(prompts) == 1 and not prompts[0][1] and "password" not in self._methods
        if self.auth_method == _PROMPT and (not prompts or ((is_named or is_only_way) and not self._is_password_sent)):
            self._is_password_sent |= bool(prompts)
            self.interactive_handler = lambda *_: [self._login.password] * len(prompts)
            super()._parse_userauth_info_request(m)
        else:
            self._asks_for_more = not is_named
            self._is_answered = True
            self.auth_event.set()

    def _finalize_pubkey_algorithm(self, key_type: str) -> str:
        if key_type != "ssh-rsa":
            return key_type
        self._signature = self._signature or self._select_rsa_signature()
        return self._signature

    def _select_rsa_signature(self) -> str:
        """Choose the signature algorithm for an RSA login key: SHA-2 if listed, SHA-1 only if allowed.

        A server that does not list its algorithms (RFC 8308) may predate SHA-2, so the type of its host key counts too.
        """
        listed = self.transport.server_extensions.get("server-sig-algs", b"").decode(errors="replace").split(",")
        if common := [name for name in RSA_SHA2_SIGNATURES if name in listed]:
            return common[0]
        if self._allow_sha1 and (SHA1_SIGNATURE in listed or self.transport.host_key_type == SHA1_SIGNATURE):
            return SHA1_SIGNATURE
        if SHA1_SIGNATURE in listed:
            raise Sha1Required("accepts only the signature algorithm ssh-rsa (SHA-1) for an RSA login key")
        return RSA_SHA2_SIGNATURES[0]


def _parse_prompts(request: paramiko.Message) -> list[tuple[bytes, bool]]:
    """Return the first two prompts of a keyboard-interactive request, each with whether its answer is echoed."""
    for _ in ("name", "instruction", "language"):
        request.get_string()
    return [(request.get_string(), request.get_boolean()) for _ in range(min(request.get_int(), 2))]
