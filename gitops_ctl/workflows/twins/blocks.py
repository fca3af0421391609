"""Splits a configuration into blocks, such as ports and VLANs, and finds what the blocks of many switches share. No I/O."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.yang.text_secrets import has_text_secret

_END: Final = "\0"
"""Ends each line of a template. A banner has line breaks, and `split_commands` removes this character."""
_NAME: Final = r"[A-Za-z][\w.-]*"
_TEXT: Final = r"(?=[^\0]*[A-Za-z])(?![^\0]*(?:switchport|:[^ ]*:|  |]]))[\w*#=>\[-][\w *#=.,:;/()+@|>'~\[\]-]{0,150}"
"""A description that JSON and XML hold as it is, and that no rule for other lines or for IPv6 addresses can match."""
_VLAN_NUMBER: Final = r"(?:[1-9]\d{0,2}|[1-3]\d{3}|40[0-8]\d|409[0-4])"
_VLAN: Final = rf"(?!1\0|100[2-5]\0){_VLAN_NUMBER}"
_NO_RANGE: Final = r"(?!.*(?:\d ?- ?\d| rem| exc))"
"""A range of VLANs, or its complement, could give the number that serves as a placeholder."""
_ONE_SPELLING: Final = r"(?!.*\0(?! standby [1-9a-z]) *(?i:(?:no +|def\w* +)?sta))"
"""A line that removes an HSRP group, or spells it in another way, would not get the placeholder."""
_PORT_TYPE: Final = r"(?:[A-Z][A-Za-z]+)?(?:Ethernet|GigE)"
_STICKY: Final = r"\0 switchport port-security mac-address (?:sticky )?"
_MAC: Final = r"[0-9a-f]{4}(?:\.[0-9a-f]{4}){2}"
_OCTET: Final = r"(?:[1-9]?\d|1\d\d|2[0-4]\d|25[0-5])"
_REMOVES_BLOCK: Final = re.compile(r"(?:no|def\w*) +(?:in\w*|vl\w*|vrf|ip +vrf|(?:ip +)?acc\w*-l\w*|obj\S*) ", re.I)


@dataclass(frozen=True)
class BlockKind:
    """Blocks of which each is one entry of a list.

    Attributes:
        header: matches the first line. Its group is the type of a port.
        key: of the list in the data.
        parents: the XML elements above the entries.
    """

    header: str
    key: tuple[str, ...]
    parents: tuple[str, ...]

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        return re.compile(self.header, re.ASCII)


_KINDS: Final = (
    BlockKind(r"vlan [1-9]\d*", ("vlan", "vlans"), ("vlan",)),
    BlockKind(rf"interface ({_PORT_TYPE})\d+(?:/\d+)*", ("interfaces", "ethernets"), ("interface",)),
    BlockKind(r"interface Vlan[1-9]\d*", ("interfaces", "vlans"), ("interface",)),
    BlockKind(r"interface Loopback\d+", ("interfaces", "loopbacks"), ("interface",)),
    BlockKind(rf"ip access-list standard {_NAME}", ("access_lists", "standard"), ("ip", "access-list")),
    BlockKind(rf"ip access-list extended {_NAME}", ("access_lists", "extended"), ("ip", "access-list")),
    BlockKind(rf"object-group network {_NAME}", ("object_groups_network",), ("object-group",)),
    BlockKind(rf"object-group service {_NAME}", ("object_groups_service",), ("object-group",)),
)


@dataclass(frozen=True)
class _Placeholder:
    """Stands for a value that the reader only copies.

    Attributes:
        line: its group matches only values that are always valid.
        repeats_after: the text after which other lines may have the same value.
    """

    text: str
    line: str
    repeats_after: str = ""

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        return re.compile(rf"{self.line}\0", re.ASCII)


# A description may have the other values, so it goes first.
_IN_BLOCKS: Final = (
    _Placeholder("PlaceholderText", rf"\0 description ({_TEXT})"),
    _Placeholder("PlaceholderName", r"^vlan \d+\0 name ([A-Za-z][\w-]{0,31})"),
    _Placeholder("3917", rf"^{_NO_RANGE}(?:vlan |interface Vlan)({_VLAN})"),
    _Placeholder("3719", rf"^{_NO_RANGE}.*\0 switchport access vlan ({_VLAN})"),
    _Placeholder("3791", rf"^{_NO_RANGE}.*\0 switchport voice vlan ({_VLAN})"),
    # Many sites give each HSRP group the number of its VLAN.
    _Placeholder(
        "3971", rf"^{_NO_RANGE}{_ONE_SPELLING}.*\0 standby ({_VLAN_NUMBER}) [^\0]*", repeats_after="\0 standby "
    ),
    _Placeholder("7/9/71", rf"^interface {_PORT_TYPE}({_OCTET}(?:/{_OCTET}){{1,2}})"),
    # A phone and the computer behind it.
    _Placeholder("0a9c.7e1b.0d51", rf"{_STICKY}({_MAC})(?: vlan \w+)?", repeats_after=" "),
    _Placeholder("0a9c.7e1b.0d52", rf"{_STICKY}(?!0a9c\.7e1b)({_MAC})(?: vlan \w+)?", repeats_after=" "),
    # With such a mask, only the last part decides whether an address is valid.
    _Placeholder(
        "203.179.197",
        rf"^(?!.* sec).*\0 ip address ({_OCTET}(?:\.{_OCTET}){{2}})\.\d+ 255\.255\.255\.\d+",
        repeats_after=" ",
    ),
)
_IN_REST: Final = (
    _Placeholder("PlaceholderText", rf"\0snmp-server location ({_TEXT})"),
    _Placeholder("PlaceholderName", r"(?:^|\0)hostname ([A-Za-z][A-Za-z0-9-]{0,60}[A-Za-z0-9])"),
)


@dataclass(frozen=True, slots=True, eq=False)
class Block:
    """A line that is not indented, and the indented lines after it. Without a `kind`, it is never read alone."""

    lines: Sequence[TypedLine]
    kind: BlockKind | None = None
    port_type: str = ""

    @property
    def header(self) -> str:
        return self.lines[0].text


def split_blocks(lines: Sequence[TypedLine]) -> Iterator[Block]:
    """Yield the blocks of a configuration."""
    # In the log of a session, or with a line that removes a block, any block may depend on what follows.
    if any(line.prompt or line.may_be_output or line.is_rejected or _REMOVES_BLOCK.match(line.text) for line in lines):
        yield Block(lines)
        return
    starts = [position for position, line in enumerate(lines) if not (position and line.indent)]
    for start, end in zip(starts, [*starts[1:], len(lines)], strict=False):
        yield _classify_block(lines[start:end])


def _classify_block(lines: Sequence[TypedLine]) -> Block:
    for kind in _KINDS:
        if not lines[0].indent and (found := kind.pattern.fullmatch(lines[0].text)):
            return Block(lines, kind, "".join(found.groups()))
    return Block(lines)


def identify_block(header: str) -> tuple[str, str]:
    """Return what the blocks share that affect each other: a port and its subinterfaces, or two ACLs with one name."""
    return header.partition(" ")[0], header.rpartition(" ")[2].partition(".")[0]


def indent_lines(lines: Sequence[TypedLine]) -> list[str]:
    """Return the text of each line, after its indentation."""
    return [f"{' ' * line.indent}{line.text}" for line in lines]


def build_template(lines: Sequence[TypedLine], *, is_block: bool) -> tuple[list[str], dict[str, str]]:
    """Return the indented lines with placeholders, and the value that each placeholder stands for."""
    text = _END.join([*indent_lines(lines), ""])
    values = {}
    for placeholder in _IN_BLOCKS if is_block else _IN_REST:
        found = placeholder.pattern.search(text)
        if found is None or not _is_replaceable(found[1], placeholder, text):
            continue
        values[placeholder.text] = found[1]
        text = f"{text[: found.start(1)]}{placeholder.text}{text[found.end(1) :]}"
        if before := placeholder.repeats_after:
            for after in (".", " ", _END):
                text = text.replace(f"{before}{found[1]}{after}", f"{before}{placeholder.text}{after}")

    # Filling in one value must not change another.
    if any(placeholder in value for placeholder in values for value in values.values()):
        return indent_lines(lines), {}
    return text.split(_END)[:-1], values


def _is_replaceable(value: str, placeholder: _Placeholder, text: str) -> bool:
    if placeholder.text in text or value.lower() in ("true", "false") or has_text_secret(value, ""):
        return False
    # A second line with the value may repeat the first one, which a line with the placeholder would not.
    return bool(placeholder.repeats_after) or text.count(f" {value}{_END}") <= 1
