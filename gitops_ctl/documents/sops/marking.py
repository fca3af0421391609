"""Marks the Secrets that must be decrypted when they are applied, and refuses what cannot be. No key is needed."""

import base64
from collections.abc import Callable, Sequence
from dataclasses import replace

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document, Loaded, load
from gitops_ctl.documents.shape import is_encrypted
from gitops_ctl.documents.sops.encrypted_file import (
    DOTENV_PREFIX,
    MARKER,
    EncryptedFile,
    list_ciphertexts,
    parse_encrypted_file,
)
from gitops_ctl.documents.sops.secret import EncryptedValue, list_encrypted_values


def add_encrypted_secrets(loaded: Loaded, read: Callable[[], bytes]) -> Loaded:
    """Return a file's load result with its SOPS-encrypted Secrets as documents instead of ENCRYPTED errors.

    This is for a Sync that decrypts. `read` returns the file's content, and is called only if there is such an error.
    The verification of commits has not seen these documents. So only a Secret with encrypted data is added, and no
    error names an object.
    """
    errors = {item.line: item for item in loaded.problems if item.code is ErrorCode.ENCRYPTED}
    if not errors:
        return loaded
    data = read()
    file = next(iter(errors.values())).file
    source = parse_encrypted_file(file, data)
    secrets = []
    for document in load(data, file=file, allow_encrypted=True).documents:
        if is_encrypted(document.tree) and document.line in errors:
            marked = mark_document(document, [source] if source else [])
            if isinstance(marked, Diagnostic):
                errors[document.line] = replace(errors[document.line], message=marked.message, hint=marked.hint)
            elif marked.encrypted:
                secrets.append(marked)
                del errors[document.line]
    others = (item for item in loaded.problems if item.code is not ErrorCode.ENCRYPTED)
    return replace(loaded, documents=(*loaded.documents, *secrets), problems=(*others, *errors.values()))


def mark_document(document: Document, sources: Sequence[EncryptedFile] | None) -> Document | Diagnostic:
    """Record in a Secret's document which entries must be decrypted at apply time, and drop its SOPS metadata.

    A document without encrypted values is returned unchanged. A diagnostic is returned for one that cannot be
    decrypted, such as another kind of object with a ciphertext. `sources` are the SOPS files that its values may come
    from, or None if the Sync does not decrypt.
    """
    is_secret = (document.id.group, document.id.kind) == ("", "Secret")
    values = tuple(list_encrypted_values(_drop_metadata(document.tree), sources or ())) if is_secret else ()
    if sources is None:
        # An encrypted file in a Secret may be meant for an application that has the key.
        values = tuple(value for value in values if value.holds != "file")
    # An encrypted values file of a chart can put a ciphertext into any object.
    if not values and not (MARKER.encode() in document.text and any(list_ciphertexts(document.tree))):
        return document
    if refusal := _find_refusal(document, values, is_secret=is_secret, decrypts=sources is not None):
        message, hint = refusal
        return Diagnostic(ErrorCode.ENCRYPTED, message, document.file, document.line, hint=hint, object=document.id)
    return _mark(document, values)


def _find_refusal(
    document: Document, values: Sequence[EncryptedValue], *, is_secret: bool, decrypts: bool
) -> tuple[str, str] | None:
    if not is_secret:
        return (
            "the object has values that SOPS encrypted, but it is not a Secret",
            "move the encrypted values into a Secret",
        )
    if any(
        list_ciphertexts(
            {key: part for key, part in document.tree.items() if key not in ("data", "stringData", "sops")}
        )
    ):
        return (
            "more than the data of the Secret is encrypted",
            "encrypt it with --encrypted-regex '^(data|stringData)$'",
        )
    if not decrypts:
        return "the Secret is encrypted with SOPS", "set spec.decryption of the Sync"
    for value in values:
        if value.source is None:
            message = f"no SOPS file among the inputs has the encrypted value of {value.key}, so its MAC is unknown"
            return message, "keep the value in a YAML, JSON or dotenv file as sops wrote it, in this repository"
    return None


def _mark(document: Document, values: Sequence[EncryptedValue]) -> Document:
    """Return the document without SOPS metadata, and with `values` recorded as the entries to decrypt.

    The tree keeps the ciphertexts, so that its digest changes with them, but in a form that a schema accepts.
    """
    tree = _drop_metadata(document.tree)
    if encoded := {value.key: _encode(value.ciphertext) for value in values if value.holds == "base64"}:
        tree = {**tree, "data": {**get_object(tree, "data"), **encoded}}
    return replace(document, tree=tree, encrypted=tuple(values))


def _drop_metadata(secret: JsonObject) -> JsonObject:
    """Return the Secret without SOPS metadata: the `sops` field, and the entries that a dotenv file added to `data`."""
    tree = {key: part for key, part in secret.items() if key != "sops"}
    if f"{DOTENV_PREFIX}mac" in (data := get_object(tree, "data")):
        tree["data"] = {key: text for key, text in data.items() if not key.startswith(DOTENV_PREFIX)}
    return tree


def _encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
