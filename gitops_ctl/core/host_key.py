"""Pin the SSH host keys of devices and Git servers with known_hosts data.

There is no trust on first use. A missing key is an error, and so is an unparsable line, because a skipped line could be
the one that pins the key. Entries for `[address]:port` take precedence over entries for the bare address. Whole keys
are compared, never fingerprints.

Unsupported key types and `@cert-authority` lines pin nothing; if only those match the address, the error names them. A
`@revoked` key is rejected even if another line lists it.
"""

import base64
import binascii
import hashlib
import hmac
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError

_ALGORITHMS: Final = {
    "ssh-ed25519": ("ssh-ed25519",),
    "ecdsa-sha2-nistp256": ("ecdsa-sha2-nistp256",),
    "ecdsa-sha2-nistp384": ("ecdsa-sha2-nistp384",),
    "ecdsa-sha2-nistp521": ("ecdsa-sha2-nistp521",),
    "ssh-rsa": ("rsa-sha2-512", "rsa-sha2-256"),
}
"""The signature algorithms allowed for each key type. SHA-1 is excluded."""

KEY_TYPES: Final = tuple(_ALGORITHMS)

_REVOKED: Final = "@revoked"
_CERT_AUTHORITY: Final = "@cert-authority"
_MAX_LENGTH: Final = 256 * 1024
_DEFAULT_PORT: Final = 22


@dataclass(frozen=True, slots=True)
class HostKey:
    """A public host key: its type and its wire encoding."""

    type: str
    blob: bytes

    @property
    def fingerprint(self) -> str:
        """The `SHA256:…` fingerprint, for display only. Comparisons use `blob`."""
        digest = hashlib.sha256(self.blob).digest()
        return f"SHA256:{base64.b64encode(digest).decode().rstrip('=')}"


def find_pinned_keys(known_hosts: str, *, host: str, port: int, required: bool = True) -> tuple[HostKey, ...]:
    """Return the host keys that the `known_hosts` text pins for an address, in file order, without revoked ones.

    An address without an entry gives an empty result if `required` is False.

    Raises:
        TerminalError: HOST_KEYS_INVALID if the text is too long or cannot be parsed, the address has only revoked keys,
            or it has none and one is `required`.
    """
    if len(known_hosts) > _MAX_LENGTH:
        raise _invalid_error(f"known_hosts is longer than {_MAX_LENGTH} characters", host)
    bare = host.lower()
    bracketed = f"[{host.lower()}]:{port}"
    keys_by_name: dict[str, list[HostKey]] = {bare: [], bracketed: []}
    revoked: set[HostKey] = set()
    unusable: list[str] = []
    for number, line in enumerate(known_hosts.splitlines(), start=1):
        entry = _parse_entry(line, number=number, host=host)
        if entry is None:
            continue
        matched = [name for name in keys_by_name if entry.matches(name)]
        if entry.key is None:
            unusable += [entry.kind] if matched else []
        elif entry.marker == _REVOKED:
            revoked.add(entry.key)
        else:
            for name in matched:
                keys_by_name[name] += [entry.key] if entry.key not in keys_by_name[name] else []
    chosen = keys_by_name[bracketed] or keys_by_name[bare]
    pinned = tuple(key for key in chosen if key not in revoked)
    if not pinned and (required or chosen):
        address = bare if port == _DEFAULT_PORT else bracketed
        problem = "lists only revoked keys" if chosen else "has no entry"
        if unusable and not chosen:
            problem = f"has only {', '.join(sorted(set(unusable)))}, which cannot be pinned,"
        raise _invalid_error(f"known_hosts {problem} for {address}", host)
    return pinned


def list_key_algorithms(keys: tuple[HostKey, ...]) -> tuple[str, ...]:
    """Return the host key algorithms to offer so that the server presents one of `keys`."""
    return tuple(dict.fromkeys(name for key in keys for name in _ALGORITHMS[key.type]))


def format_known_hosts_line(key: HostKey, *, host: str, port: int) -> str:
    """Return the known_hosts line that pins `key` for an address."""
    name = host if port == _DEFAULT_PORT else f"[{host}]:{port}"
    return f"{name} {key.type} {base64.b64encode(key.blob).decode()}"


@dataclass(frozen=True, slots=True)
class _Entry:
    names: tuple[str, ...]
    kind: str
    key: HostKey | None
    marker: str

    def matches(self, name: str) -> bool:
        return not any(_matches(pattern[1:], name) for pattern in self.names if pattern.startswith("!")) and any(
            _matches(pattern, name) for pattern in self.names
        )


def _parse_entry(line: str, *, number: int, host: str) -> _Entry | None:
    fields = line.split()
    if not fields or fields[0].startswith("#"):
        return None
    marker = fields.pop(0) if fields[0].startswith("@") else ""
    if marker not in ("", _REVOKED, _CERT_AUTHORITY):
        raise _invalid_error(f"line {number} of known_hosts: {marker} is not supported", host)
    if len(fields) < 3:
        raise _invalid_error(f"line {number} of known_hosts is not `names type key`", host)
    names, kind, encoded = fields[:3]
    usable = kind in _ALGORITHMS and marker != _CERT_AUTHORITY
    key = _parse_key(kind, encoded, number=number, host=host) if usable else None
    return _Entry(tuple(names.split(",")), _CERT_AUTHORITY if marker == _CERT_AUTHORITY else kind[:40], key, marker)


def _parse_key(kind: str, encoded: str, *, number: int, host: str) -> HostKey:
    try:
        blob = base64.b64decode(encoded, validate=True)
    except (binascii.Error, ValueError) as error:
        raise _invalid_error(f"line {number} of known_hosts: the key is not base64", host) from error
    if next(_read_strings(blob), None) != kind.encode():
        raise _invalid_error(f"line {number} of known_hosts: the key is not of type {kind}", host)
    return HostKey(kind, blob)


def _read_strings(blob: bytes) -> Iterator[bytes]:
    """Yield the length-prefixed fields of a key, stopping early if the blob is truncated."""
    while len(blob) >= 4:
        size = int.from_bytes(blob[:4], "big")
        if size > len(blob) - 4:
            return
        yield blob[4 : 4 + size]
        blob = blob[4 + size :]


def _matches(pattern: str, name: str) -> bool:
    if pattern.startswith("|1|"):
        return _hash_matches(pattern, name)
    # In known_hosts only `*` and `?` are wildcards; the brackets around an address are literal.
    return fnmatchcase(name, pattern.lower().replace("[", "[[]"))


def _hash_matches(pattern: str, name: str) -> bool:
    salt, _, digest = pattern[3:].partition("|")
    try:
        expected = base64.b64decode(digest, validate=True)
        actual = hmac.digest(base64.b64decode(salt, validate=True), name.encode(), "sha1")
    except binascii.Error, ValueError:
        return False
    return hmac.compare_digest(expected, actual)


def _invalid_error(message: str, host: str) -> TerminalError:
    return TerminalError(message, code=ErrorCode.HOST_KEYS_INVALID, subject=host)
