"""Finds the places in a data file that hold the configuration of a device, of a group, or of all devices."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.documents.nac.model import Node

GLOBAL: Final = "global"
_LISTS: Final[dict[Literal["device", "group"], tuple[str, str]]] = {
    "device": ("devices", "device_groups"),
    "group": ("device_groups", "devices"),
}
"""For each kind, the key of its list, and the key by which an item names those of the other kind."""


@dataclass(frozen=True, slots=True)
class DataSection:
    """An item of `devices` or `device_groups`, or `global`. Several files can each have one with the same name.

    Attributes:
        links: the groups that a device names, or the devices that a group names.
    """

    kind: Literal["device", "group", "global"]
    name: str
    file: str
    pointer: str
    links: tuple[str, ...]
    has_configuration: bool


def list_sections(document: Node, product: str) -> Iterator[DataSection]:
    """Yield the sections below a top-level key such as `iosxe`. The document need not be valid."""
    file = document.origin.file
    top = document.find_child(product)
    if top is None:
        return

    if (shared := top.find_child(GLOBAL)) and type(shared.value) is dict and shared.value:
        configuration = shared.find_child("configuration")
        yield DataSection(
            "global", GLOBAL, file, f"/{product}/{GLOBAL}", (), bool(configuration and configuration.value)
        )

    for kind, (key, other_key) in _LISTS.items():
        for index, item in enumerate(_list_items(top, key)):
            if name := item.find_child("name"):
                links = tuple(map(_spell, _list_items(item, other_key)))
                pointer = f"/{product}/{key}/{index}"
                yield DataSection(kind, _spell(name), file, pointer, links, "configuration" in item.value)


def _list_items(parent: Node, key: str) -> list[Node]:
    child = parent.find_child(key)
    return child.value if child and type(child.value) is list else []


def _spell(name: Node) -> str:
    return name.spelling or str(name.to_plain())
