"""Finds the encrypted values of a Secret, and the files whose MAC covers them.

Kustomize reorders keys and changes metadata, so the MAC cannot be checked on its output. Each ciphertext is instead
looked up in the file that it came from, and is only decrypted as part of that whole file.
"""

import binascii
from base64 import b64decode
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Literal

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.documents.sops.encrypted_file import MARKER, EncryptedFile, is_ciphertext, parse_encrypted_file


@dataclass(frozen=True, slots=True)
class EncryptedValue:
    """One encrypted entry of a Secret.

    Attributes:
        holds: `base64` for a value of `data`, `text` for one of `stringData` or of a generator's env file, and `file`
            if the entry is a whole encrypted file.
        source: None if no file has the ciphertext.
    """

    key: str
    holds: Literal["base64", "text", "file"]
    ciphertext: str
    source: EncryptedFile | None


def list_encrypted_values(secret: JsonObject, files: Iterable[EncryptedFile]) -> Iterator[EncryptedValue]:
    """Yield the SOPS-encrypted entries of a Secret, each with the file in `files` that has its ciphertext, if any.

    An entry that is a whole SOPS file is its own source.
    """
    sources = tuple(files)
    for key, (text, is_encoded) in _read_entries(secret).items():
        if is_ciphertext(text):
            source = next((file for file in sources if text in file.ciphertexts), None)
            yield EncryptedValue(key, "base64" if is_encoded else "text", text, source)
        elif whole := parse_encrypted_file(f"the file in key {key}", text.encode()):
            yield EncryptedValue(key, "file", "", whole)
        elif MARKER in text:
            yield EncryptedValue(key, "file", "", None)


def _read_entries(secret: JsonObject) -> Mapping[str, tuple[str, bool]]:
    """Return, by key, the text of each entry of a Secret and whether it is a ciphertext written directly in `data`.

    Such a ciphertext decrypts to base64. Other `data` values are decoded, or skipped if that fails. `stringData` takes
    precedence.
    """
    entries = {}
    for key, value in get_object(secret, "data").items():
        text = str(value)
        try:
            entries[key] = (text, True) if MARKER in text else (b64decode(text).decode(errors="replace"), False)
        except binascii.Error, ValueError:
            continue  # the server refuses it
    return entries | {key: (str(value), False) for key, value in get_object(secret, "stringData").items()}
