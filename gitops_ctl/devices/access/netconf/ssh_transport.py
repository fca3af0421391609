"""paramiko's SSH transport, with SHA-1 as an opt-in and a record of what the server offers.

paramiko 5 has no SHA-1 signatures (`ssh-rsa`) and no SHA-1 key exchange. They are added to one connection at a time,
after every other algorithm, so a server that has anything better never uses them. The 1024-bit group 1 stays out.
"""

# paramiko's stubs lack the private members that this module extends; tests/peers/devices/test_netconf_ssh.py covers them.
# mypy: disable-error-code="misc, has-type, attr-defined"

import hashlib
import socket
from contextlib import suppress
from typing import Any, Final

import paramiko
from cryptography.hazmat.primitives import hashes
from paramiko.common import cMSG_GLOBAL_REQUEST
from paramiko.kex_gex import KexGexSHA256
from paramiko.kex_group14 import KexGroup14SHA256

from gitops_ctl.core.host_key import HostKey, list_key_algorithms

SHA1_SIGNATURE: Final = "ssh-rsa"
RSA_SHA2_SIGNATURES: Final = ("rsa-sha2-512", "rsa-sha2-256")
_FILE_REKEY_BYTES: Final = 2**32
"""More than an image has. RFC 4344 allows 64 GiB for one AES key."""


class Sha1Required(paramiko.SSHException):
    """The server needs SHA-1, which this connection does not allow. The text completes `the server …`."""


class Sha1RsaKey(paramiko.RSAKey):
    """An RSA key that also signs and verifies with SHA-1."""

    HASHES = {**paramiko.RSAKey.HASHES, SHA1_SIGNATURE: hashes.SHA1}  # noqa: RUF012


class _Group14Sha1(KexGroup14SHA256):
    name = "diffie-hellman-group14-sha1"
    hash_algo = hashlib.sha1


class _GroupExchangeSha1(KexGexSHA256):
    name = "diffie-hellman-group-exchange-sha1"
    hash_algo = hashlib.sha1


_SHA1_EXCHANGES: Final = {exchange.name: exchange for exchange in (_Group14Sha1, _GroupExchangeSha1)}


class PinnedTransport(paramiko.Transport):
    """An SSH client transport that negotiates only the host key types of the pinned keys, and SHA-1 only if allowed.

    The caller must still compare the key that the server presents.
    """

    def __init__(
        self, connection: socket.socket | paramiko.Channel, host_keys: tuple[HostKey, ...], *, allow_sha1: bool
    ) -> None:
        super().__init__(connection)
        self.allow_sha1 = allow_sha1
        self.offered_exchanges: list[str] = []
        self._offered_signatures: list[str] = []
        self._unanswered = 0
        self._pins_rsa = any(key.type == "ssh-rsa" for key in host_keys)
        self._preferred_keys = list_key_algorithms(host_keys)
        if allow_sha1:
            self._key_info = self._key_info | dict.fromkeys((*RSA_SHA2_SIGNATURES, SHA1_SIGNATURE), Sha1RsaKey)
            self._preferred_keys += (SHA1_SIGNATURE,) if self._pins_rsa else ()
            self._kex_info = self._kex_info | _SHA1_EXCHANGES
            self._preferred_kex = (*self._preferred_kex, *_SHA1_EXCHANGES)

    @property
    def preferred_keys(self) -> tuple[str, ...]:
        """The host key types to ask for, without paramiko's certificate types, which cannot be pinned."""
        return self._preferred_keys

    @property
    def is_lost(self) -> bool:
        """True once the connection has ended. paramiko closes the channels before it clears `active`."""
        return not self.active or self.saved_exception is not None

    def run(self) -> None:
        # The thread ends by closing its connection, which fails if that is a channel of a jump host that just left.
        with suppress(EOFError, OSError):
            super().run()

    def tune_for_files(self) -> None:
        """Prepare the connection for a software image. Call it before the key exchange."""
        # AES-GCM needs no separate MAC, which is most of the CPU time of a transfer.
        self._preferred_ciphers = tuple(sorted(self._preferred_ciphers, key=lambda name: "-gcm" not in name))
        # paramiko changes keys after 512 MiB, and can hang in that: https://github.com/paramiko/paramiko/issues/822
        self.packetizer.REKEY_BYTES = _FILE_REKEY_BYTES

    def require_keepalive_replies(self, interval_s: float, limit_s: float) -> None:
        """Send keepalives that need an answer, and end the connection after `limit_s` without one."""

        def send_keepalive() -> None:
            if self._unanswered * interval_s >= limit_s:
                raise paramiko.SSHException(f"no answer to keepalives for {limit_s:g} s")
            self._unanswered += 1
            request = paramiko.Message().add_byte(cMSG_GLOBAL_REQUEST).add_string("keepalive@openssh.com")
            self._send_user_message(request.add_boolean(True))

        self.packetizer.set_keepalive(interval_s, send_keepalive)

    def _parse_request_failure(self, m: paramiko.Message) -> None:
        self._unanswered = 0

    _parse_request_success = _parse_request_failure

    def _really_parse_kex_init(self, m: paramiko.Message, ignore_first_byte: bool = False) -> Any:
        offer = super()._really_parse_kex_init(m, ignore_first_byte)
        if not ignore_first_byte:
            self.offered_exchanges = [name for name in offer["kex_algo_list"] if not name.startswith(("ext-", "kex-"))]
            self._offered_signatures = offer["server_key_algo_list"]
        return offer

    def _parse_kex_init(self, m: paramiko.Message) -> None:
        try:
            super()._parse_kex_init(m)
        except paramiko.ssh_exception.IncompatiblePeer as error:
            if needs := self._list_sha1_needs():
                raise Sha1Required(" and ".join(needs)) from error
            raise

    def _verify_key(self, host_key: bytes, sig: bytes) -> None:
        if not self.allow_sha1 and paramiko.Message(sig).get_string() == SHA1_SIGNATURE.encode():
            raise Sha1Required(f"agreed on {self.host_key_type} but made an ssh-rsa (SHA-1) signature")
        super()._verify_key(host_key, sig)

    def _list_sha1_needs(self) -> list[str]:
        needs = []
        exchanges = set(self.offered_exchanges)
        signatures = set(self._offered_signatures)
        if exchanges.isdisjoint(self.preferred_kex) and (sha1 := sorted(exchanges & _SHA1_EXCHANGES.keys())):
            needs.append(f"offers only SHA-1 key exchange ({', '.join(sha1)})")
        if signatures.isdisjoint(self.preferred_keys) and self._pins_rsa and SHA1_SIGNATURE in signatures:
            needs.append("offers only the signature algorithm ssh-rsa (SHA-1) for its RSA host key")
        return needs
