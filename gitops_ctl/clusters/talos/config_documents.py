"""Split a machine configuration into its YAML documents without changing a byte.

The legacy document has no kind and contains `version: v1alpha1`. All others have a kind and sometimes a name. Documents
of unknown kinds are preserved.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from itertools import pairwise
from typing import Final

from gitops_ctl.clusters.talos.errors import ConfigRefused
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml

LEGACY: Final = "v1alpha1"
MAX_BYTES: Final = 16 * 2**20

_MARKER: Final = re.compile(rb"^---(?=[ \t\r\n]|\Z)", re.MULTILINE)
_END: Final = re.compile(rb"^\.\.\.[ \t]*\r?$", re.MULTILINE)
_NOT_BLANK: Final = re.compile(rb"^[ \t]*[^\s#]", re.MULTILINE)
_LIMITS: Final = ParseLimits(depth=128, size=64 * 2**20)
_UNREADABLE: Final = (ErrorCode.YAML_SYNTAX, ErrorCode.NOT_RESOLVED, ErrorCode.EXPANSION_LIMIT, ErrorCode.DUPLICATE_KEY)


@dataclass(frozen=True, slots=True)
class ConfigDocument:
    """One document of a machine configuration.

    Attributes:
        text: the raw bytes, including the leading `---` line.
        kind: `v1alpha1` for the legacy document, otherwise its kind; empty if it has no kind or no content.
        name: its name, for kinds that can occur several times.
        content: the parsed document, without null fields.
        null_pointers: JSON pointers of the fields that are present but null.
    """

    text: bytes
    kind: str
    name: str
    content: JsonObject
    null_pointers: tuple[str, ...] = ()

    @property
    def label(self) -> str:
        """The kind and name for display, such as `KubeProxyConfig` or `VolumeConfig[EPHEMERAL]`."""
        return f"{self.kind}[{self.name}]" if self.name else self.kind


def split_documents(text: bytes) -> tuple[ConfigDocument, ...]:
    """Return the documents in order. Joining their bytes gives `text` again.

    Raises:
        ConfigRefused: the text is too large or a document is not valid YAML. The message gives a line number, never the
            content.
    """
    if len(text) > MAX_BYTES:
        raise ConfigRefused(f"the machine configuration is larger than {MAX_BYTES // 2**20} MiB")
    starts = [match.start() for match in _MARKER.finditer(text)]
    cuts = sorted({0, *starts, len(text)})
    parts = [text[start:end] for start, end in pairwise(cuts)]
    documents = []
    line = 1
    for part in parts:
        documents.append(_parse_document(part, line=line))
        line += part.count(b"\n")
    return tuple(documents)


def find_single_document(documents: tuple[ConfigDocument, ...], kind: str) -> int | None:
    """Return the index of the document of that kind, or None if there is none.

    Raises:
        ConfigRefused: there are several.
    """
    indexes = [index for index, document in enumerate(documents) if document.kind == kind]
    if len(indexes) > 1:
        raise ConfigRefused(f"the machine configuration has {len(indexes)} {kind} documents instead of one")
    return indexes[0] if indexes else None


def _parse_document(text: bytes, *, line: int) -> ConfigDocument:
    end = _END.search(text)
    if end is not None and _NOT_BLANK.search(text, end.end()):
        raise ConfigRefused(f"the machine configuration has a document without a --- marker after line {line}")
    parsed = parse_yaml(text, limits=_LIMITS)
    for finding in parsed.diagnostics:
        if finding.code in _UNREADABLE:
            error_line = line + max(0, finding.line - 1)
            raise ConfigRefused(f"the machine configuration cannot be read: {finding.code.slug} in line {error_line}")
    content: JsonObject = parsed.value if isinstance(parsed.value, Mapping) else EMPTY
    kind = get_str(content, "kind")
    if not kind and "kind" not in content and get_str(content, "version") == LEGACY:
        kind = LEGACY
    return ConfigDocument(text, kind, get_str(content, "name") if kind != LEGACY else "", content, parsed.nulls)
