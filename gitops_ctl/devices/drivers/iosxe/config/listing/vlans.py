"""Lists the VLANs that have only a name from a template, as `ports` does for ports.

One placeholder VLAN replaces each series of them in the configuration. Its lines are then repeated for each.
"""

from itertools import groupby
from typing import Final

import msgspec
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.listing.ports import ListLines, fill_template, is_listed_verbatim
from gitops_ctl.devices.drivers.iosxe.config.listing.sources import Element
from gitops_ctl.devices.yang.listing import ListedLine

_PLACEHOLDER: Final = "vlan-placeholder"
_NAME: Final = f"{_PLACEHOLDER}-name"
_PLAIN_TAGS: Final = [f"{{{NAMESPACE_PREFIX}vlan}}{name}" for name in ("vlan-list", "id", "name")]


def list_with_vlan_templates(native: Element, list_lines: ListLines) -> list[ListedLine]:
    """Return what `list_lines` gives for `native`, which this changes."""
    sections = native.findall(f"{{{NAMESPACE_PREFIX}native}}vlan")
    if len(sections) != 1 or not _has_separate_vlans(sections[0]) or _PLACEHOLDER.encode() in etree.tostring(native):
        return list_lines(native)
    series = _insert_placeholders(sections[0])

    listing: list[ListedLine] = []
    for command, lines in groupby(list_lines(native), lambda line: line.path[0]):
        if command in series:
            template = msgspec.json.encode(list(lines))
            listing += (line for texts in series[command] for line in fill_template(template, texts))
        else:
            listing += lines
    return listing


def _has_separate_vlans(section: Element) -> bool:
    """Return True if all settings of each VLAN are in one entry."""
    ids = [(leaf.text or "").strip().lstrip("0") for leaf in section.iterfind("{*}vlan-list/{*}id")]
    return len(set(ids)) == len(ids) and section.find("{*}configuration-entry") is None


def _insert_placeholders(section: Element) -> dict[str, list[dict[str, str]]]:
    """Replace each series. Return the texts of its VLANs, by the command of the placeholder."""
    series = {}
    groups = [list(group) for is_plain, group in groupby(section, _is_plain) if is_plain]
    for number, entries in enumerate(groups):
        vlan_id = f"{_PLACEHOLDER}-{number}"
        series[f"vlan {vlan_id}"] = [{vlan_id: entry[0].text or "", _NAME: entry[1].text or ""} for entry in entries]
        entries[0][0].text = vlan_id
        entries[0][1].text = _NAME
        for entry in entries[1:]:
            section.remove(entry)
    return series


def _is_plain(entry: Element) -> bool:
    if [element.tag for element in entry.iter()] != _PLAIN_TAGS or len(entry) != 2:
        return False
    number, name = (leaf.text or "" for leaf in entry)
    return number.isdecimal() and not number.startswith("0") and bool(name) and is_listed_verbatim(name)
