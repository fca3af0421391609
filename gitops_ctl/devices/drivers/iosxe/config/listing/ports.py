"""Lists Ethernet ports from templates. Most ports of a network differ from others only in name and description.

A template is the listing of one port that has placeholders for those two. In the configuration itself, one placeholder
port replaces each series of ports, and shows where their lines belong.
"""

import hashlib
import re
import zlib
from collections import Counter
from collections.abc import Callable, Iterator
from copy import deepcopy
from itertools import groupby
from typing import Final, TypeAlias

import msgspec
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.converters import VOCABULARY
from gitops_ctl.devices.drivers.iosxe.config.listing.sources import Element
from gitops_ctl.devices.yang.encoding.coverage import get_name
from gitops_ctl.devices.yang.listing import ListedLine
from gitops_ctl.devices.yang.profile import DeviceProfile

ListLines: TypeAlias = Callable[[Element], list[ListedLine]]

_PLACEHOLDER: Final = "port-placeholder"
_NAME: Final = f"{_PLACEHOLDER}-name"
_DESCRIPTION: Final = f"{_PLACEHOLDER}-description"
_PORT_NUMBER: Final = re.compile("[0-9/]+")
_SPECIAL_TEXT: Final = re.compile(r"^(?:true|false)$|^[$<]|\?")
"""A text that the data reads as a flag or a marker, or that cannot be pasted."""
_DECODER: Final = msgspec.json.Decoder(list[ListedLine])
_MIN_PORTS: Final = 4
"""A shorter series is quicker to list with the rest of the configuration."""


class PortTemplates:
    """Keeps up to `limit` templates, which take less than 1 kB each for usual ports."""

    def __init__(self, limit: int = 4096) -> None:
        self._limit = limit
        self._templates: dict[tuple[DeviceProfile, bytes], bytes] = {}

    def build_listing(self, native: Element, profile: DeviceProfile, list_lines: ListLines) -> list[ListedLine]:
        """Return what `list_lines` gives for `native`, which this changes. A profile must always get the same lines."""
        interfaces = native.find("{*}interface")
        if interfaces is None or _PLACEHOLDER.encode() in etree.tostring(native):
            return list_lines(native)

        replacements: dict[str, list[ListedLine]] = {}
        for number, ports in enumerate(list(_list_series(interfaces, profile))):
            lines = self._list_ports(ports, profile, list_lines)
            kind = get_name(ports[0])
            name = f"{_NAME}-{number}"
            interfaces.replace(ports[0], _build_placeholder(ports[0], name))
            for port in ports[1:]:
                interfaces.remove(port)

            # Values without a command are at the end of a listing.
            replacements[f"interface {kind}{name}"] = [line for line in lines if line.path != line.values]
            replacements[f"interface {kind} {name} {_PLACEHOLDER}"] = [
                line for line in lines if line.path == line.values
            ]
        return [line for listed in list_lines(native) for line in replacements.get(listed.path[-1], [listed])]

    def _list_ports(self, ports: list[Element], profile: DeviceProfile, list_lines: ListLines) -> list[ListedLine]:
        texts = [_insert_placeholders(port) for port in ports]
        keys = [(profile, hashlib.sha256(etree.tostring(port, with_tail=False)).digest()) for port in ports]
        templates = {key: self._templates.get(key, b"") for key in keys}

        if new := {key: port for key, port in zip(keys, ports, strict=True) if not templates[key]}:
            templates.update(zip(new, _build_templates(list(new.values()), list_lines), strict=True))
            self._templates.update(templates)
            if len(self._templates) > self._limit:
                self._templates.clear()
        unpacked = {key: zlib.decompress(template) for key, template in templates.items()}
        return [line for key, own in zip(keys, texts, strict=True) for line in fill_template(unpacked[key], own)]


def _build_templates(ports: list[Element], list_lines: ListLines) -> Iterator[bytes]:
    """Yield the template of each port. They are listed together, because each listing reads all tables."""
    interfaces, native = (etree.Element(parent.tag) for parent in ports[0].iterancestors())
    native.append(interfaces)
    names = [f"{_NAME}-{number}-" for number in range(len(ports))]
    for name, port in zip(names, map(deepcopy, ports), strict=True):
        next(port.iterchildren("{*}name")).text = name
        interfaces.append(port)

    lines = list_lines(native)
    for name in names:
        own = msgspec.json.encode([line for line in lines if name in line.path[0]])
        yield zlib.compress(own.replace(name.encode(), _NAME.encode()))


def fill_template(template: bytes, texts: dict[str, str]) -> list[ListedLine]:
    """Return the lines in the JSON `template`, with a text in place of each placeholder."""
    filled = template
    for placeholder, text in texts.items():
        filled = filled.replace(placeholder.encode(), msgspec.json.encode(text)[1:-1])
    return _DECODER.decode(filled)


def _list_series(interfaces: Element, profile: DeviceProfile) -> Iterator[list[Element]]:
    """Yield each series of adjacent Ethernet ports of one type whose lines depend on nothing else."""
    kinds = profile.schema.children["interface"].names_by_tag
    names = {port: port.findtext("{*}name") or "" for port in interfaces.iterchildren("*")}
    entry_counts = Counter((port.tag, name.partition(".")[0]) for port, name in names.items())

    def is_independent(port: Element) -> bool:
        # Subinterfaces are listed after their port, and StackWise Virtual links before all other ports.
        return (
            kinds.get(port.tag, "") in VOCABULARY.value_sets["@ethernet"]
            and _PORT_NUMBER.fullmatch(names[port]) is not None
            and entry_counts[port.tag, names[port]] == 1
            and port.find("{*}stackwise-virtual") is None
        )

    for (_, is_series), group in groupby(names, lambda port: (port.tag, is_independent(port))):
        ports = list(group)
        if is_series and len(ports) >= _MIN_PORTS:
            yield ports


def _insert_placeholders(port: Element) -> dict[str, str]:
    """Replace the name and the description of a port. Return the text that each placeholder stands for."""
    texts: dict[str, str] = {}
    for tag, placeholder in (("{*}name", _NAME), ("{*}description", _DESCRIPTION)):
        leaf = next(port.iterchildren(tag), None)
        if leaf is not None and leaf.text and is_listed_verbatim(leaf.text):
            texts[placeholder] = leaf.text
            leaf.text = placeholder
    return texts


def is_listed_verbatim(text: str) -> bool:
    """Return True if a listing has this text exactly where it would have a placeholder."""
    return text.isprintable() and text == text.strip() and not _SPECIAL_TEXT.search(text)


def _build_placeholder(like: Element, name: str) -> Element:
    """Return a port whose listing is its `interface` line, and one value without a command."""
    port = etree.Element(like.tag)
    etree.SubElement(port, f"{{{etree.QName(like).namespace}}}name").text = name
    etree.SubElement(port, _PLACEHOLDER)
    return port
