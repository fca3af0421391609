"""Keep the values of Secrets out of the message of a failed program, which may quote any input (guarantee 9)."""

import base64
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_objects, get_str
from gitops_ctl.core.redact import REDACTED, redact_text
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml

_MAX_FILE_BYTES: Final = 2**20
_MIN_INSIDE_WORDS: Final = 6
"""A shorter value is hidden only as a whole word, or the message would be unreadable."""
_QUOTED_INPUT: Final = re.compile(
    r"(?<=literal sources )\[.*\](?=: )|(?<=literal source )\S+|(?<=cannot unmarshal !!str )`.*?`"
    r"|(?<=\bdata:)map\[.*\]|(?<=\bstringData:)map\[.*\]|\[\d+(?: \d+){3,}\]"
)
"""How Kustomize and Go quote what they could not read, also in part or as a list of bytes."""
_QUOTED_PATCH: Final = re.compile(r"(?<=with config: )`.*`(?=: )|(?<=\[patch: )\".*\"", re.DOTALL)
"""A patch that cannot be parsed is quoted whole, and its values cannot be told from the rest."""


def redact_inputs(message: str, root: Path) -> str:
    """Return a program's message without the secret values of the files under `root`."""
    if "Secret" in message or "stringData" in message:
        message = _QUOTED_PATCH.sub(REDACTED, message)
    lines = {line.strip() for value in _list_file_values(root) for line in value.splitlines()} - {""}
    message = redact_text(message, known=tuple(line for line in lines if len(line) >= _MIN_INSIDE_WORDS))
    if short := sorted((line for line in lines if len(line) < _MIN_INSIDE_WORDS), key=len, reverse=True):
        message = re.sub(rf"(?<![\w./-])(?:{'|'.join(map(re.escape, short))})(?![\w/-])", REDACTED, message)
    return _QUOTED_INPUT.sub(REDACTED, message)


def _list_file_values(root: Path) -> Iterator[str]:
    for file in root.rglob("*"):
        if not file.is_symlink() and (data := _read(file, root)):
            for value in _parse(data):
                yield from _list_values(value, file.parent, root, is_secret=False)


def _read(file: Path, root: Path) -> bytes:
    with suppress(OSError, ValueError):
        if file.resolve().is_relative_to(root) and file.is_file() and file.stat().st_size <= _MAX_FILE_BYTES:
            return file.read_bytes()
    return b""


def _parse(data: bytes) -> Iterator[JsonValue]:
    limits = ParseLimits(size=16 * len(data) + 2**16)
    return (parse_yaml(text, limits=limits, relaxed=True).value for text in split_texts(data))


def _list_values(value: JsonValue, directory: Path, root: Path, *, is_secret: bool) -> Iterator[str]:
    if isinstance(value, Mapping):
        for generator in get_objects(value, "secretGenerator"):
            yield from _list_generated(generator, directory, root)
        if get_str(value, "target", "kind") == "Secret":
            yield from _list_values(list(_list_patched(value, directory, root)), directory, root, is_secret=True)
        for key, child in value.items():
            is_data = key == "stringData" or (key == "data" and value.get("kind") == "Secret")
            is_named = is_secret_name(key) and not isinstance(child, Mapping | list)
            yield from _list_values(child, directory, root, is_secret=is_secret or is_data or is_named)
    elif isinstance(value, list | tuple):
        for child in value:
            yield from _list_values(child, directory, root, is_secret=is_secret)
    elif is_secret and value is not None and not isinstance(value, bool):
        yield str(value)
        with suppress(ValueError):
            yield base64.b64decode(str(value), validate=True).decode()
    elif isinstance(value, str) and ("Secret" in value or "stringData" in value):
        for inline in (item for item in _parse(value.encode()) if isinstance(item, Mapping | list)):
            yield from _list_values(inline, directory, root, is_secret=False)


def _list_patched(entry: JsonObject, directory: Path, root: Path) -> Iterator[JsonValue]:
    """Yield what the operations of a JSON patch or a strategic merge patch set."""
    for patch in _parse(get_str(entry, "patch").encode() or _read(directory / get_str(entry, "path"), root)):
        for operation in patch if isinstance(patch, list) else [patch]:
            if isinstance(operation, Mapping):
                yield from (operation.get(name) for name in ("value", "data"))


def _list_generated(generator: JsonObject, directory: Path, root: Path) -> Iterator[str]:
    """A line without `=` may be all value."""
    pairs = [str(item) for item in get_list(generator, "literals")]
    for name in (*get_list(generator, "envs"), get_str(generator, "env")):
        pairs += _read(directory / str(name), root).decode(errors="replace").splitlines()
    yield from (pair.partition("=")[2].strip("\"'") or pair for pair in pairs)
    for source in get_list(generator, "files"):
        yield _read(directory / str(source).rpartition("=")[2], root).decode(errors="replace")
