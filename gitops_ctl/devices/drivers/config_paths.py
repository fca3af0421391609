"""Searches in a configuration and in the paths of a change, for a driver's management path and impact. No I/O."""

import ipaddress
import re
from collections.abc import Iterable, Iterator, Sequence

from lxml import etree

from gitops_ctl.devices.yang.plan.model import Change


def collect_texts(root: etree._Element, *paths: str) -> set[str]:
    """Return the non-empty texts at and below the XML elements at `paths`, each of node names separated by spaces."""
    return {text for element in find_all(root, paths) for text in list_texts(element)}


def find_all(root: etree._Element, paths: Iterable[str]) -> Iterator[etree._Element]:
    """Yield the elements at these paths. A path is node names with spaces between them, in any namespace."""
    for path in paths:
        yield from root.iterfind("/".join(f"{{*}}{name}" for name in path.split()))


def overlaps(names: Sequence[str], prefixes: Iterable[str]) -> bool:
    """Return True if the path `names` is above, at or below one of `prefixes`, each of names separated by spaces."""
    return any(all(a == b for a, b in zip(names, prefix.split(), strict=False)) for prefix in prefixes)


def list_texts(element: etree._Element) -> list[str]:
    """Return the values at and below an element."""
    return [text for node in element.iter("*") if (text := (node.text or "").strip())]


def normalize_host(text: str) -> str:
    """Return an IP address in its canonical form, without a prefix length. Any other text is returned as it is."""
    try:
        return str(ipaddress.ip_interface(text).ip)
    except ValueError:
        return text


def list_steps(changes: Iterable[Change]) -> Iterator[str]:
    """Yield `+path=value` for each leaf that is set, and `-path` for each removed node and its removed parents."""
    for change in changes:
        if change.operation == "remove":
            ends = range(change.kept_steps + 1, len(change.steps) + 1)
            yield from ("-/" + "/".join(change.steps[:end]) for end in ends)
        else:
            yield f"+{change.path}={change.desired}"


def index_settings(found: Iterable[tuple[str, str]]) -> dict[str, frozenset[str]]:
    """Return the interfaces on which each setting changes, by the setting's path without keys and value.

    `found` has pairs of an interface and the changed path below it, which may end in `=value`.
    """
    settings: dict[str, set[str]] = {}
    for interface, rest in found:
        settings.setdefault(re.sub(r"\[[^]]*\]", "", rest).partition("=")[0], set()).add(interface)
    return {path: frozenset(names) for path, names in settings.items()}
