"""The backup file: a JSON document, compressed with gzip and encrypted with age. No error holds a key or a value."""

import gzip
import os
import tempfile
import zlib
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

import msgspec
import pyrage
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization

from gitops_ctl.api.base import parse
from gitops_ctl.app.backup.model import FORMAT, MODELS, RESOURCES, Backup, format_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.documents.sops.decryption import parse_identities

_MAGIC: Final = b"age-encryption.org/v1\n"
_SSH_KEY: Final = b"-----BEGIN OPENSSH PRIVATE KEY-----"
_DAMAGED: Final = "the file is damaged or truncated"


class _Header(msgspec.Struct):
    format: int
    version: str


def parse_recipients(lines: Iterable[str], *, subject: str) -> list[Any]:
    """Return the age or SSH public keys, one for each line that is not empty or a comment.

    Raises:
        Refused: USAGE, a line is something else. It is not quoted, because it may be a private key.
    """
    recipients = []
    for number, line in enumerate(map(str.strip, lines), start=1):
        if line and not line.startswith("#"):
            try:
                recipients.append((pyrage.ssh if line.startswith("ssh-") else pyrage.x25519).Recipient.from_str(line))
            except pyrage.RecipientError:
                hint = "give a public key that starts with age1, ssh-ed25519 or ssh-rsa"
                raise Refused(
                    f"entry {number} is not a public key", code=ErrorCode.USAGE, subject=subject, hint=hint
                ) from None
    return recipients


def read_identities(path: Path, *, ask_passphrase: Callable[[], str]) -> list[Any]:
    """Return the private keys of a file of `age-keygen` or `ssh-keygen`.

    Raises:
        Refused: USAGE, it has none.
    """
    data = path.read_bytes()
    if identities := parse_identities([data]):
        return identities
    with suppress(ValueError, UnsupportedAlgorithm, pyrage.IdentityError):
        if _SSH_KEY in data:
            try:
                key = serialization.load_ssh_private_key(data, password=None)
            except TypeError:
                key = serialization.load_ssh_private_key(data, password=ask_passphrase().encode())
            formats = serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH
            return [pyrage.ssh.Identity.from_buffer(key.private_bytes(*formats, serialization.NoEncryption()))]
    message = "this is no age key and no Ed25519 or RSA key of OpenSSH, or its passphrase is wrong"
    raise Refused(message, code=ErrorCode.USAGE, subject=str(path), hint="give the private key, not the public one")


def encrypt_backup(backup: Backup, key: Sequence[Any] | str) -> bytes:
    """Return the file's content, for recipients or a passphrase."""
    packed = gzip.compress(msgspec.json.encode(backup), compresslevel=6, mtime=0)
    return bytes(pyrage.passphrase.encrypt(packed, key) if isinstance(key, str) else pyrage.encrypt(packed, list(key)))


def needs_passphrase(data: bytes, *, subject: str) -> bool:
    """Return True if the file is encrypted with a passphrase, and not for recipients.

    Raises:
        Refused: BACKUP_UNREADABLE, it is no age file.
    """
    if not data.startswith(_MAGIC):
        raise _refuse("this is not a backup, or its start is damaged", subject)
    return data.startswith(_MAGIC + b"-> scrypt ")


def decrypt_backup(data: bytes, key: Sequence[Any] | str, *, subject: str) -> Backup:
    """Decrypt a whole file and check every object in it.

    Raises:
        Refused: BACKUP_UNREADABLE.
    """
    try:
        packed = pyrage.passphrase.decrypt(data, key) if isinstance(key, str) else pyrage.decrypt(data, list(key))
    except (pyrage.DecryptError, OSError) as error:
        is_key_wrong = str(error) in ("No matching keys found", "Decryption failed")
        wrong = "the passphrase is wrong" if isinstance(key, str) else "the file is not encrypted for this key"
        raise _refuse(wrong if is_key_wrong else _DAMAGED, subject) from None
    try:
        text = gzip.decompress(packed)
        header = msgspec.json.decode(text, type=_Header)
        if header.format != FORMAT:
            message = f"gitops-ctl {header.version} wrote format {header.format}, and this release reads {FORMAT}"
            raise _refuse(message, subject, hint="restore it with that release or a later one")
        backup = msgspec.json.decode(text, type=Backup)
    except (OSError, EOFError, zlib.error, msgspec.MsgspecError):
        raise _refuse("the file was decrypted, but is not a backup of gitops-ctl", subject) from None
    _check_objects(backup, subject)
    return backup


def _check_objects(backup: Backup, subject: str) -> None:
    hint = f"restore it with gitops-ctl {backup.version} or later"
    for number, obj in enumerate(backup.objects, start=1):
        resource = RESOURCES.get(get_str(obj, "kind"))
        if resource is None or resource.gvk.api_version != get_str(obj, "apiVersion"):
            raise _refuse(f"object {number} is of a kind that this release does not restore", subject, hint=hint)
        names = ("name", "uid", "namespace") if resource.namespaced else ("name", "uid")
        if not all(get_str(obj, "metadata", name) for name in names):
            raise _refuse(f"object {number} lacks its name, namespace or UID", subject)
        if model := MODELS.get(resource.gvk.kind):
            try:
                parse(model, obj)
            except Refused as error:
                raise _refuse(f"{format_name(obj)} is not valid: {error.message}", subject, hint=hint) from None


def _refuse(message: str, subject: str, *, hint: str = "") -> Refused:
    return Refused(message, code=ErrorCode.BACKUP_UNREADABLE, subject=subject, hint=hint)


def write_file(path: Path, data: bytes) -> None:
    """Write a file that only its owner can read. After a crash or a power loss it is whole or absent."""
    descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with open(descriptor, "wb") as stream:
            stream.write(data)
            stream.flush()
            os.fsync(descriptor)
        os.replace(temporary, path)
    finally:
        Path(temporary).unlink(missing_ok=True)
    directory = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(directory)
    finally:
        os.close(directory)
