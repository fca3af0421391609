"""Read and write the backup file: JSON, compressed with gzip and encrypted with age. Errors quote no keys."""

import gzip
import io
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
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.name_formats import is_dns_label, is_subdomain
from gitops_ctl.documents.sops.decryption import parse_identities
from gitops_ctl.workflows.backup.model import FORMAT, MODELS, RESOURCES, Backup, format_name

MAX_BYTES: Final = 512 * 2**20
"""Of the file, and of the JSON in it."""
_MAX_KEY_BYTES: Final = 2**20
_TOO_LARGE: Final = f"larger than {MAX_BYTES // 2**20} MiB, which is the limit of a backup"
_MAGIC: Final = b"age-encryption.org/v1\n"
_SSH_KEY: Final = b"-----BEGIN OPENSSH PRIVATE KEY-----"
_DAMAGED: Final = "the file is damaged or truncated"


class _Header(msgspec.Struct):
    format: int
    version: str


def parse_recipients(lines: Iterable[str], *, subject: str) -> list[Any]:
    """Parse the age or SSH public keys to encrypt a backup for, one for each line that is not empty or a comment.

    Raises:
        Refused: USAGE, a line is something else. The error names `subject` but does not quote the line, which may be a
            private key.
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


def read_key_file(path: Path) -> bytes:
    """Return the content of a file with keys; raises Refused for one that is too large to be that."""
    with path.open("rb") as stream:
        data = stream.read(_MAX_KEY_BYTES + 1)
    if len(data) > _MAX_KEY_BYTES:
        hint = "give the file that `age-keygen` or `ssh-keygen` wrote"
        raise Refused("the file is too large to be a key", code=ErrorCode.USAGE, subject=str(path), hint=hint)
    return data


def read_identities(path: Path, *, ask_passphrase: Callable[[], str]) -> list[Any]:
    """Return the private keys that decrypt a backup, from a file written by `age-keygen` or `ssh-keygen`.

    `ask_passphrase` is called if the file is an encrypted SSH key.

    Raises:
        Refused: USAGE, the file has no usable key or is too large, or the passphrase is wrong.
    """
    data = read_key_file(path)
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
    """Compress and encrypt a backup, for a list of recipients or with a passphrase.

    Raises:
        Refused: BACKUP_INCOMPLETE, a restore would refuse it for its size.
    """
    if len(text := msgspec.json.encode(backup)) > MAX_BYTES:
        hint = "back up the cluster with a snapshot of etcd"
        raise Refused(f"the objects are {_TOO_LARGE}", code=ErrorCode.BACKUP_INCOMPLETE, hint=hint)
    packed = gzip.compress(text, compresslevel=6, mtime=0)
    return bytes(pyrage.passphrase.encrypt(packed, key) if isinstance(key, str) else pyrage.encrypt(packed, list(key)))


def read_file(path: Path) -> bytes:
    """Return the encrypted content of a backup file, after checking its first bytes and its size.

    Raises:
        Refused: BACKUP_UNREADABLE, it is no backup.
    """
    with path.open("rb") as stream:
        needs_passphrase(start := stream.read(len(_MAGIC)), subject=str(path))
        # A pipe has no size.
        if os.fstat(stream.fileno()).st_size > MAX_BYTES or (data := _read_within_limit(stream, start)) is None:
            raise _refuse(f"this is not a backup: it is {_TOO_LARGE}", str(path))
    return data


def _read_within_limit(stream: io.BufferedIOBase, start: bytes = b"") -> bytes | None:
    """Return `start` followed by the rest of the stream, or None once that exceeds `MAX_BYTES`."""
    data = io.BytesIO()
    data.write(start)
    while chunk := stream.read(2**20):
        if data.tell() + len(chunk) > MAX_BYTES:
            return None
        data.write(chunk)
    return data.getvalue()


def needs_passphrase(data: bytes, *, subject: str) -> bool:
    """Return True if the file is encrypted with a passphrase, and not for recipients.

    Raises:
        Refused: BACKUP_UNREADABLE, it is no age file.
    """
    if not data.startswith(_MAGIC):
        raise _refuse("this is not a backup, or its start is damaged", subject)
    return data.startswith(_MAGIC + b"-> scrypt ")


def decrypt_backup(data: bytes, key: Sequence[Any] | str, *, subject: str) -> Backup:
    """Decrypt and parse a backup file, and validate its objects and the device names in its history.

    `key` is a list of private keys or a passphrase. `subject` names the file in errors.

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
        if (text := _read_within_limit(gzip.GzipFile(fileobj=io.BytesIO(packed)))) is None:
            raise _refuse(f"this is not a backup: its content is {_TOO_LARGE}", subject)
        header = msgspec.json.decode(text, type=_Header)
        if header.format != FORMAT:
            message = f"gitops-ctl {header.version} wrote format {header.format}, and this release reads {FORMAT}"
            raise _refuse(message, subject, hint="restore it with that release or a later one")
        backup = msgspec.json.decode(text, type=Backup)
    except OSError, EOFError, zlib.error, msgspec.MsgspecError:
        raise _refuse("the file was decrypted, but is not a backup of gitops-ctl", subject) from None
    _check_objects(backup, subject)
    _check_history(backup, subject)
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


def _check_history(backup: Backup, subject: str) -> None:
    """Refuse a history with an invalid device name or namespace, because these names become paths."""
    for pack in backup.history:
        namespaces = {device.namespace for device, _ in pack.tips}
        has_names = all(map(is_dns_label, namespaces)) and all(is_subdomain(device.name) for device, _ in pack.tips)
        if len(namespaces) != 1 or not has_names:
            raise _refuse("its history names a device that cannot exist", subject)


def _refuse(message: str, subject: str, *, hint: str = "") -> Refused:
    return Refused(message, code=ErrorCode.BACKUP_UNREADABLE, subject=subject, hint=hint)


def write_file(path: Path, data: bytes) -> None:
    """Atomically and durably write a file that only its owner can read. A crash leaves no partial file at `path`."""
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
