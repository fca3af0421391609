"""Reads the leaves of an operational YANG model, and collects what is missing or unreadable. No I/O."""

from collections.abc import Iterator
from typing import Final, TypeAlias

from lxml import etree

from gitops_ctl.core.redact import redact_text

_MAX_GAPS: Final = 8
_MAX_NUMBER: Final = 2**63
XmlTrees: TypeAlias = tuple[etree._Element, ...]


class GapReader:
    """Reads YANG leaves by their local names, and collects gaps: messages about missing or unreadable values."""

    def __init__(self) -> None:
        self.gaps: list[str] = []

    def add_gap(self, text: str) -> None:
        redacted = redact_text(text)
        if len(self.gaps) < _MAX_GAPS and redacted not in self.gaps:
            self.gaps.append(redacted)

    def read_str(self, entry: etree._Element, path: str, *, subject: str) -> str:
        """Return the text of the leaf at `path`. If it is missing or empty, record that in `gaps`, naming `subject`."""
        value = get_leaf(entry, path)
        if not value:
            self.add_gap(f"{subject} has no {path.rpartition('/')[2]}")
        return value

    def read_int(self, entry: etree._Element, path: str, *, subject: str, required: bool = True) -> int | None:
        """Return the non-negative integer at `path`, or None if it is missing or invalid.

        That is recorded in `gaps`, naming `subject`, unless the leaf is missing and not `required`.
        """
        value = get_leaf(entry, path)
        if not value and not required:
            return None
        if value.isascii() and value.isdigit() and int(value) < _MAX_NUMBER:
            return int(value)
        self.add_gap(
            f"{subject} has no {path.rpartition('/')[2]}" if not value else f"{subject}: {path} is not a number"
        )
        return None

    def read_enum(self, entry: etree._Element, path: str, *, subject: str, known: tuple[str, ...]) -> str:
        """Return the word of `known` that ends the leaf, after a hyphen. Otherwise add to `gaps` and return ""."""
        value = self.read_str(entry, path, subject=subject)
        for word in known:
            if value.endswith(f"-{word}"):
                return word
        if value:
            self.add_gap(f"{subject}: {path.rpartition('/')[2]} is {value[:60]}")
        return ""


def get_leaf(entry: etree._Element, path: str) -> str:
    """Return the leaf at `path` in the entry's namespace, or an empty string."""
    namespace = etree.QName(entry).namespace
    value = entry.findtext("/".join(f"{{{namespace}}}{step}" for step in path.split("/")))
    return (value or "").strip()


def iter_entries(container: etree._Element | None, name: str) -> Iterator[etree._Element]:
    """Yield the children called `name` in the same namespace."""
    if container is not None:
        yield from container.iterfind(f"{{{etree.QName(container).namespace}}}{name}")


def walk_entries(parent: etree._Element | None, path: str) -> Iterator[etree._Element]:
    """Yield the entries at the end of a path of containers and lists."""
    name, _, rest = path.partition("/")
    for child in iter_entries(parent, name):
        yield from walk_entries(child, rest) if rest else (child,)
