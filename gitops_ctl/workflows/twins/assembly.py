"""Reads a configuration in parts, and joins the results.

A block is read alone if nothing else can affect it, and it affects nothing else. Of each series of such blocks, only the
first line stays with the rest of the text. Its entry shows where those of the series belong.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby
from operator import attrgetter
from typing import Any, Final

from lxml import etree

from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import list_entry_keys
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine, split_commands
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import TextOnlyLine
from gitops_ctl.devices.drivers.iosxe.config.tickets.walk import leaves_modes
from gitops_ctl.workflows.twins.blocks import Block, BlockKind, identify_block, split_blocks
from gitops_ctl.workflows.twins.parts import PartReading, read_part

_NO_NAMES: Final = frozenset[str]()


@dataclass(frozen=True, slots=True)
class TextReading:
    """What a whole text says. The attributes are those of `PartReading`, with the numbers of the lines in the text."""

    configuration: JsonObject
    native: etree._Element
    imported: JsonObject
    left_out: Sequence[TextOnlyLine]
    origins: Sequence[KeyOrigin]


def read_text(text: str, profile: Profile) -> TextReading:
    """Return what the text of a configuration says. Raises Refused if it is too large."""
    blocks = list(split_blocks(split_commands(text)))
    alone = _read_separate_blocks(blocks, profile)

    # Only the reading of the rest tells whether it names such a block again, perhaps in a range or abbreviated.
    while True:
        series = list(_list_series(blocks, alone))
        firsts = {members[0] for members in series}
        kept = [
            Block(block.lines[:1]) if block in firsts else block
            for block in blocks
            if block not in alone or block in firsts
        ]
        lines = [line for block in kept for line in block.lines]
        names = {name for reading in alone.values() for name in reading.names}
        rest = read_part(lines, profile, names, is_block=False)

        counts = Counter(map(identify_block, rest.headers))
        named_again = [block for block in alone if counts[identify_block(block.header)] != int(block in firsts)]
        # The mode before a series may have taken its first line for its own, and would then take the next one too.
        named_again += [
            block for members in series if not counts[identify_block(members[0].header)] for block in members
        ]
        if not named_again:
            break
        for block in set(named_again):
            del alone[block]

    # How much of a line that is left out can be shown depends on the names of all parts.
    names.update(rest.names)
    for block, reading in alone.items():
        if not reading.is_understood:
            alone[block] = read_part(block.lines, profile, names.difference(reading.names), is_block=True)
    return _join_parts(rest, lines, series, alone)


def _read_separate_blocks(blocks: Sequence[Block], profile: Profile) -> dict[Block, PartReading]:
    """Return the reading of each block that is the only one of its name, gives one entry, and ends with its last line."""
    counts = Counter(identify_block(block.header) for block in blocks)
    alone: dict[Block, PartReading] = {}
    for block, following in zip(blocks, [*blocks[1:], None], strict=False):
        if block.kind is None or counts[identify_block(block.header)] > 1:
            continue
        if any(line.text.startswith("channel-group ") for line in block.lines):  # its reading would be of no use
            continue
        reading = read_part(block.lines, profile, _NO_NAMES, is_block=True)
        if (
            not reading.is_exact
            or reading.open_modes[:1] != ((block.header,),)
            or not _is_one_entry(reading, block.kind)
        ):
            continue
        # As in IOS, the next line belongs to the block if one of its modes knows it. None knows another header.
        if following is None or following.kind or leaves_modes(following.lines[0], reading.open_modes):
            alone[block] = reading
    return alone


def _is_one_entry(reading: PartReading, kind: BlockKind) -> bool:
    """Return False if a block has changed more than its own entry, as `channel-group` does."""
    entries = get_objects(reading.configuration, *kind.key), get_objects(reading.imported, *kind.key)
    is_one_element = reading.single_levels > len(kind.parents)
    return is_one_element and len(reading.headers) == 1 and all(len(found) == 1 for found in entries)


def _list_series(blocks: Sequence[Block], alone: Mapping[Block, PartReading]) -> Iterator[list[Block]]:
    """Yield each series of adjacent blocks of one type that are read alone."""
    for key, members in groupby(blocks, lambda block: block in alone and (block.kind, block.port_type)):
        if key:
            yield list(members)


def _join_parts(
    rest: PartReading, lines: Sequence[TypedLine], series: Sequence[list[Block]], alone: Mapping[Block, PartReading]
) -> TextReading:
    native = etree.fromstring(rest.native)
    for members in series:
        kind = members[0].kind
        assert kind is not None
        readings = [alone[block] for block in members]
        _insert_entries(rest.configuration, kind.key, [reading.configuration for reading in readings])
        _insert_entries(rest.imported, kind.key, [reading.imported for reading in readings])
        _insert_elements(native, kind.parents, [reading.native for reading in readings])

    # The first line of a series was read twice.
    repeated = {members[0].lines[0].number for members in series}
    origins = [item for item in _number_origins(rest, lines) if item.line not in repeated]
    left_out = [item for item in _number_left_out(rest, lines) if item.number not in repeated]
    for block, reading in alone.items():
        origins += _number_origins(reading, block.lines)
        left_out += _number_left_out(reading, block.lines)
    origins.sort(key=attrgetter("line"))
    left_out.sort(key=attrgetter("number"))
    return TextReading(rest.configuration, native, rest.imported, left_out, origins)


def _number_origins(reading: PartReading, lines: Sequence[TypedLine]) -> list[KeyOrigin]:
    return [KeyOrigin(key, lines[position].number) for key, position in reading.origins]


def _number_left_out(reading: PartReading, lines: Sequence[TypedLine]) -> list[TextOnlyLine]:
    return [TextOnlyLine(lines[item.number].number, item.path) for item in reading.left_out]


def _insert_entries(data: Any, key: tuple[str, ...], parts: Sequence[JsonObject]) -> None:
    """Put the entries of a series in the place of the entry that its first line has given."""
    entries = [get_objects(part, *key)[0] for part in parts]
    for step in key:
        data = data[step]
    names = [[entry.get(name) for name in list_entry_keys(key)] for entry in (entries[0], *data)]
    position = names.index(names[0], 1) - 1
    data[position : position + 1] = entries


def _insert_elements(native: etree._Element, parents: tuple[str, ...], parts: Sequence[str]) -> None:
    """Do the same to the XML, in which the first child of an entry is its key."""
    path = "".join(f"{{*}}{name}/" for name in parents)
    entries = etree.fromstring(f"<parts>{''.join(parts)}</parts>").findall(f"*/{path}*")
    first = next(entry for entry in native.iterfind(f"{path}{entries[0].tag}") if entry[0].text == entries[0][0].text)
    for entry in entries:
        first.addprevious(entry)
    parent = first.getparent()
    assert parent is not None
    parent.remove(first)
