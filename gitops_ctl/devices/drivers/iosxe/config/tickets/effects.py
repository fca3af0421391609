"""What IOS does to the other lines of a mode when it gets a command. All commands are written in full."""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Sequence, Set
from ipaddress import IPv6Address
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.commands import ADDRESS, VRF_FORWARDING
from gitops_ctl.devices.drivers.iosxe.config.listing.spelling import respell
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.lists import LineChange
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import SEQUENCE_STEP
from gitops_ctl.devices.drivers.iosxe.config.tickets import habits
from gitops_ctl.devices.drivers.iosxe.config.tickets.editor import LineRefused

_ANY_VALUE: Final = re.compile(
    r"description|name|hostname|snmp-server (?:location|contact)|switchport (?:access|voice|trunk native) vlan"
    r"|switchport mode|mtu|speed|duplex|bandwidth|neighbor \S+ description|ip(?:v6)? prefix-list \S+ description"
)
"""The `no` form of these settings works whichever value follows it."""
_WITH_OPTIONS: Final = re.compile(
    r"redistribute |area |default-information |max-metric |standby \d+ preempt|transport |neighbor \S+ default-orig"
    r"|username |eigrp stub|aggregate-address|log-adjacency-changes|service timestamps"
)
"""The `no` form of these, with an option, may remove only that option."""
_REPLACED_WHOLE: Final = re.compile(
    r"ip(?:v6)? route |sequence |udld port|macro description|ipv6 address |network |channel-group "
)
"""Typed again, these lose the options that they had."""
_IPV6: Final = re.compile(r"(?<!\S)(?:[0-9A-Fa-f]{0,4}:){2,7}[0-9A-Fa-f]{0,4}(?![^/ ])")
_CLEAR_PASSWORD: Final = re.compile(
    r"(user\w* +\S+(?: +pr\w* +\d+)? +(?:sec|pas)\w*)(?: +0)? +((?![0-9] )\S(?!.* pr\w* +\d+$).*)", re.IGNORECASE
)
_SCRYPT: Final = re.compile(r"^((?:user|enable).*?) +algo[\w-]* +scrypt(?= +sec)", re.IGNORECASE)
_SNMP_CONTEXT: Final = re.compile(r"snmp-server group \S+ v3 \S+( context \S+)?")
ESCAPED_SPACE: Final = "\ue002"
"""A user's password is the rest of the line. This stands for its spaces, so that it is read as one word."""
_NUMBERED: Final = re.compile(r"((?:sequence |ip(?:v6)? prefix-list \S+ seq )?)([0-9]+) (permit|deny|remark|eval)(.*)")


def list_displaced(command: str, present: Collection[str]) -> list[str]:
    """Return the lines of other settings that a command takes away."""
    # IOS removes the addresses of an interface that enters, leaves or changes a VRF, but not if the VRF stays the same.
    if VRF_FORWARDING.match(command.removeprefix("no ")):
        old = [line for line in present if VRF_FORWARDING.match(line)]
        is_change = bool(old) if command.startswith("no ") else command not in old
        return [line for line in present if is_change and ADDRESS.match(line)]

    # `switchport` displaces the addresses only when it turns a routed port into a switch port.
    if command == "switchport" and command in present:
        return []

    for rule in habits.DISPLACEMENTS:
        if found := rule.pattern.fullmatch(command):
            # `{0}` in a rule is what its pattern captured: a new limit for the voice VLAN displaces only that VLAN's
            # limit.
            other = re.compile(rule.displaced.format(*map(re.escape, found.groups())))
            return [line for line in filter(other.fullmatch, present) if line != command]
    return []


def find_family(text: str, parents: PlacedLine) -> str:
    """Return the start of the lines that a `no` form such as `no route-map NAME` removes, or "" for another line."""
    found = habits.find_rule(habits.FAMILY_REMOVALS, text, parents) if text.startswith("no ") else None
    return found[1] if found else ""


def change_passive(command: str, present: Collection[str]) -> LineChange | None:
    """Return what `[no] passive-interface NAME` does, which depends on the default. None for another command."""
    if not re.fullmatch(r"(?:no )?passive-interface (?!default).+", command):
        return None
    is_exception = command.startswith("no ")
    if is_exception == ("passive-interface default" in present):
        return LineChange(added=[command] * (command not in present))
    opposite = command.removeprefix("no ") if is_exception else f"no {command}"
    return LineChange(removed=[opposite] * (opposite in present))


def require_removable(typed: str, name: str, present: str) -> None:
    """Raise LineRefused unless `no TYPED` surely removes the line `present` of the setting `name`."""
    if _ANY_VALUE.fullmatch(name) or (typed == present and not _WITH_OPTIONS.match(typed)):
        return
    raise LineRefused(f"the device has `{present}`; write `no {name}` to remove all of it")


def require_replaceable(name: str, present: str, *, keeps_options: bool) -> None:
    """Raise LineRefused if IOS would not simply put a new line in the place of `present`."""
    if _REPLACED_WHOLE.match(present):
        return
    if not keeps_options or _NUMBERED.fullmatch(present):
        raise LineRefused(f"the device has `{present}`; remove it first with `no {name}`")


def require_same_context(command: str, present: str) -> None:
    """Raise LineRefused if IOS would keep the line `present` of an SNMP group beside a new one, for another context."""
    new, old = map(_SNMP_CONTEXT.match, (command, present))
    if new and old and new[1] != old[1]:
        message = f"IOS would keep `{present}` too, but the YANG model holds one context; send it with a CLI template"
        raise LineRefused(message, LookupResult.NO_KEY)


class NumberedEntries:
    """The entries of the ACL, or of all prefix lists, in one mode. A list can be long, so it is not searched each time."""

    def __init__(self, parents: PlacedLine, lines: Iterable[str]) -> None:
        self._parents = parents
        self._by_content: dict[tuple[str, ...], str] = {}
        self._last_entries: Counter[str] = Counter()
        self._last_lines: Counter[str] = Counter()
        for line in lines:
            self.add(line)

    def add(self, line: str) -> None:
        if (found := _NUMBERED.fullmatch(line)) is None:
            return
        self._by_content.setdefault(_describe_entry(line, self._parents), line)
        start = found[1].removeprefix("sequence ")
        self._last_lines[start] = max(self._last_lines[start], int(found[2]))
        # In an IPv4 ACL, a remark has the number of the entry that follows it.
        if found[3] != "remark" or found[1]:
            self._last_entries[start] = max(self._last_entries[start], int(found[2]))

    def find(self, entry: str) -> str:
        """Return the line that differs from `entry` at most in its number, or ""."""
        return self._by_content.get(_describe_entry(entry, self._parents), "")

    def choose_sequence(self, text: str) -> int:
        """Return the number that IOS gives to an entry which is typed without one."""
        named = re.match(r"(ip(?:v6)?) +prefix\S* +(\S+)", text, re.IGNORECASE)
        start = f"{named[1].lower()} prefix-list {named[2]} seq " if named else ""
        step = 5 if named else SEQUENCE_STEP
        waiting = self._last_lines[start]
        if waiting == self._last_entries[start]:
            return waiting + step
        # An entry of a standard ACL has a key for only one remark.
        return waiting + step * (text.lower().startswith("rem") and " standard " in "".join(self._parents))


def _describe_entry(line: str, parents: PlacedLine) -> tuple[str, ...]:
    if (found := _NUMBERED.fullmatch(line)) is None:
        return ()
    # IOS stores a wildcard of one address as `host`, and one of all addresses as `any`.
    words = re.sub(r"\S+ 255\.255\.255\.255", "any", found[3] + found[4])
    words = re.sub(r"(?<!host )\b([0-9.]{7,}) 0\.0\.0\.0\b", r"host \1", words)
    return found[1], respell(words, "".join(parents[-1:]))[0]


def spell_password(text: str) -> str:
    """Return a line with the type of its clear-text password. IOS XE 17 hashes that with scrypt anyway."""
    text = _SCRYPT.sub(r"\1", text)
    if found := _CLEAR_PASSWORD.fullmatch(text):
        return f"{found[1]} 0 {found[2].replace(' ', ESCAPED_SPACE)}"
    return text


class AddressSpellings:
    """Remembers how each section of the data writes its IPv6 addresses, so that a typed line can name the same ones."""

    def __init__(self) -> None:
        self._known: dict[tuple[PlacedLine, str], str] = {}

    def add(self, line: PlacedLine) -> None:
        for word in _IPV6.findall(line[-1]):
            self._known[line[:-1][:1], _normalize_ipv6(word)] = word

    def respell(self, text: str, parents: PlacedLine) -> str:
        return _IPV6.sub(lambda found: self._known.get((parents[:1], _normalize_ipv6(found[0])), found[0]), text)


def _normalize_ipv6(word: str) -> str:
    try:
        return str(IPv6Address(word))
    except ValueError:
        return word


def list_same_modes(mode: str, present: Collection[str]) -> Sequence[str]:
    """Return the modes of the data that a line enters. It may name them otherwise than `show running-config` does."""
    if acl := re.fullmatch(r"ip access-list (standard|extended) (\S+)", mode):
        other = f"ip access-list {'standard' if acl[1] == 'extended' else 'extended'} {acl[2]}"
        if other in present:
            raise LineRefused(f"the device has `{other}`; remove that first")
    if re.fullmatch(r"router ospf \d+", mode):
        return [line for line in present if line.startswith(f"{mode} vrf ")] or [mode]
    if not (wanted := parse_vtys(mode)):
        return [mode]

    modes = [line for line in present if parse_vtys(line) & wanted]
    rest = list_runs(wanted.difference(*map(parse_vtys, modes)))
    return [*modes, *(f"line vty {first} {last}" for first, last in rest)] if modes else [mode]


def list_runs(numbers: Set[int]) -> list[tuple[int, int]]:
    """Return the first and the last of each run of consecutive numbers."""
    firsts = sorted(number for number in numbers if number - 1 not in numbers)
    lasts = sorted(number for number in numbers if number + 1 not in numbers)
    return list(zip(firsts, lasts, strict=True))


def parse_vtys(line: str) -> set[int]:
    """Return the numbers of a line such as `line vty 0 4`, and none for another line."""
    found = re.fullmatch(r"line vty (\d{1,4})(?: (\d{1,4}))?", line)
    return set(range(int(found[1]), int(found[2] or found[1]) + 1)) if found else set()


def find_dependent(removed: str, lines: Iterable[str]) -> str:
    """Return a line that IOS would change too when it removes the mode `removed`, or ""."""
    if vrf := re.fullmatch(r"(?:vrf definition|ip vrf) (\S+)", removed):
        pattern = rf"(?!description|\d+ remark).*\bvrf (?:forwarding )?{re.escape(vrf[1])}(?: .*)?"
    elif channel := re.fullmatch(r"interface Port-channel(\d+)", removed):
        pattern = rf"channel-group {channel[1]} .*"
    else:
        return ""
    return next((line for line in lines if re.fullmatch(pattern, line)), "")
