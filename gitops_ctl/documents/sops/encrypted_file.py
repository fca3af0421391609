"""Reads a SOPS file in YAML, JSON, dotenv or binary format. No key is needed, and nothing is decrypted."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Final, Literal

import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.parsing.json_parser import require_unicode
from gitops_ctl.documents.parsing.scalars import NotJsonError, parse_plain_scalar
from gitops_ctl.documents.parsing.yaml_parser import BoundedComposer
from gitops_ctl.documents.shape import is_encrypted

MARKER: Final = "ENC[AES256_GCM,"
DOTENV_PREFIX: Final = "sops_"
CIPHERTEXT: Final = re.compile(r"ENC\[AES256_GCM,data:([^,]*),iv:([^,]+),tag:([^,]+),type:(\w+)\]")
_MAX_DEPTH: Final = 64
_DOTENV_AGE: Final = re.compile(r"(?:key_groups__list_(\d+)__map_)?age__list_\d+__map_(enc|recipient)")

FileFormat = Literal["yaml", "json", "dotenv", "binary"]


class DecryptionError(BlockedError):
    """A value cannot be decrypted, or its file was changed after it was encrypted."""

    def __init__(self, message: str) -> None:
        super().__init__(message, code=ErrorCode.DECRYPTION_FAILED)


@dataclass(frozen=True, eq=False)
class EncryptedFile:
    """A SOPS file.

    Attributes:
        documents: its content in file order, which the MAC depends on, without the metadata.
        metadata: the value of the `sops` key.
    """

    path: str
    format: FileFormat
    documents: tuple[dict[str, Any], ...] = field(repr=False)
    metadata: JsonObject = field(repr=False)

    @cached_property
    def ciphertexts(self) -> frozenset[str]:
        """Every encrypted value."""
        return frozenset(text for document in self.documents for text in list_ciphertexts(document))


def is_ciphertext(value: object) -> bool:
    """Return True for a value that SOPS encrypted."""
    return isinstance(value, str) and value.startswith(MARKER) and CIPHERTEXT.fullmatch(value) is not None


def list_ciphertexts(value: Any) -> Iterator[str]:
    """Yield the encrypted values at any depth."""
    if isinstance(value, (dict, list)):
        for child in value.values() if isinstance(value, dict) else value:
            yield from list_ciphertexts(child)
    elif is_ciphertext(value):
        yield value


def parse_encrypted_file(path: str, data: bytes) -> EncryptedFile | None:
    """Parse a SOPS file without decrypting it, or return None if `data` is not one. The content decides the format."""
    if MARKER.encode() not in data:
        return None
    try:
        text = data.decode("utf-8-sig").replace("\r\n", "\n")
        if f"\n{DOTENV_PREFIX}mac={MARKER}" in text:
            return _parse_dotenv(path, text)
        is_json = text.lstrip().startswith("{")
        documents = [_parse_json(text)] if is_json else list(_parse_yaml(text))
    except ValueError, RecursionError, yaml.YAMLError:
        return None
    if not documents or not all(isinstance(document, dict) for document in documents) or not is_encrypted(documents[0]):
        return None
    contents = tuple({key: value for key, value in document.items() if key != "sops"} for document in documents)
    is_binary = is_json and contents[0].keys() == {"data"} and isinstance(contents[0]["data"], str)
    return EncryptedFile(path, "binary" if is_binary else "json" if is_json else "yaml", contents, documents[0]["sops"])


def _parse_json(text: str) -> Any:
    """Parse JSON. Unlike the loader, this keeps nulls: they are part of a decrypted file."""
    document = json.loads(text)
    require_unicode(document)
    return document


def _parse_yaml(text: str) -> Iterator[Any]:
    composer = BoundedComposer(text.encode(), depth=_MAX_DEPTH)
    try:
        while composer.check_node():
            if (document := _convert(composer.get_node(), set())) is not None:
                yield document
    finally:
        composer.dispose()


def _convert(node: Any, visited: set[int]) -> Any:
    """Convert a YAML node to plain values. Raise ValueError for an alias.

    Unlike the loader, this keeps nulls: they are part of a decrypted file.
    """
    if id(node) in visited:
        raise ValueError("SOPS writes no aliases")
    visited.add(id(node))
    if isinstance(node, yaml.MappingNode):
        return {str(key.value): _convert(child, visited) for key, child in node.value}
    if isinstance(node, yaml.SequenceNode):
        return [_convert(item, visited) for item in node.value]
    try:
        return node.value if node.style else parse_plain_scalar(node.value)
    except NotJsonError:
        return int(node.value) if node.value.lstrip("-").isdecimal() else float(node.value)


def _parse_dotenv(path: str, text: str) -> EncryptedFile:
    lines = (line.partition("=") for line in text.split("\n") if line and not line.startswith("#"))
    values = {name: value.replace("\\n", "\n") for name, _, value in lines}
    flat = {
        name.removeprefix(DOTENV_PREFIX): values.pop(name) for name in list(values) if name.startswith(DOTENV_PREFIX)
    }
    groups: dict[str, list[JsonObject]] = {}
    for name, value in flat.items():
        if match := _DOTENV_AGE.fullmatch(name):
            groups.setdefault(match[1], []).append({match[2]: value})
    metadata: JsonObject = {
        **flat,
        "mac_only_encrypted": flat.get("mac_only_encrypted") == "true",
        "key_groups": [{"age": entries} for entries in groups.values()],
    }
    return EncryptedFile(path, "dotenv", (values,), metadata)
