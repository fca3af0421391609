"""What IOS does to the other lines of a mode when it gets a command. All commands are written in full."""

import re
from collections.abc import Collection, Iterable, Sequence
from ipaddress import IPv6Address
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.commands import ADDRESS, VRF_FORWARDING
from gitops_ctl.devices.drivers.iosxe.config.listing.spelling import respell
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.lists import ALLOWED, LineChange
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import SEQUENCE_STEP
from gitops_ctl.devices.drivers.iosxe.config.tickets.editor import LineRefused

_DISPLACED: Final = {
    r"(ip access-group|ipv6 traffic-filter|hold-queue|(?:ipv6 )?access-class) \S+ (in|out)(?: vrf-also)?": (
        r"{0} \S+ {1}(?: vrf-also)?"
    ),
    r"(neighbor \S+ (?:route-map|prefix-list|filter-list)|distribute-list|route-map) \S+ (in|out)": r"{0} \S+ {1}",
    r"((?:standby|vrrp) \d+ ip|neighbor \S+ soft-reconfiguration) \S+": r"{0} [^ ]+",
    r"(network \S+ \S+ area) \S+": r"{0} \S+",
    r"(ip|ipv6) ospf \d+ area \S+": r"{0} ospf \d+ area \S+",
    r"ip pim (?:sparse|dense|sparse-dense)-mode": r"ip pim (?:sparse|dense|sparse-dense)-mode",
    r"switchport port-security maximum \d+ vlan (\w+)": r"switchport port-security maximum \d+ vlan {0}",
    r"login (?:local|authentication \S+)": r"login (?:local|authentication \S+)",
    r"udld (?:enable|aggressive)": r"udld (?:enable|aggressive)",
    r"(logging (?:console|monitor)) \S+": r"(?:no )?{0}",
    r"no (logging (?:console|monitor))": r"{0} \S+",
    r"ip address (?:dhcp|\S+ \S+)": r"ip unnumbered .+",
    r"ip unnumbered .+|no ip address|ip address dhcp": r"ip address .+",
    r"no switchport": r"(?:no )?switchport .+",
    r"switchport": r"ip(?:v6)? address .+",
    rf"no {ALLOWED}": rf"{ALLOWED} .+",
    r"(?:no |default )?passive-interface default": r"(?:no )?passive-interface (?!default).+",
    r"no (logging host (?:ipv6 )?\S+(?: vrf \S+)?)": r"{0} transport .+",
    r"no (username \S+)": r"{0} .+",
    r"no (ntp authentication-key) (\d+)": r"{0} {1} .+",
}
"""For the pattern of a command, that of the lines which it takes away. `{0}` is the first group of the command."""

_FAMILIES: Final = tuple(
    (re.compile(mode), re.compile(command))
    for mode, command in (
        ("", r"no ((?:ip|ipv6) prefix-list \S+(?: seq \d+)?|route-map \S+|ip as-path access-list \d+)"),
        ("", r"no (ip community-list (?:standard|expanded) \S+|monitor session \d+|snmp-server enable traps)"),
        ("", r"no (ip route (?:vrf \S+ )?[0-9.]+ [0-9.]+|ipv6 route (?:vrf \S+ )?\S+/\d+|ip name-server)"),
        ("", r"no (router ospf \d+|snmp-server view \S+)"),
        ("interface ", r"no (standby \d+|vrrp \d+|ipv6 address|ip helper-address)"),
        ("interface ", r"no (service-policy (?:input|output)|standby \d+ ip)"),
        ("router bgp |address-family ", r"no (neighbor \S+)(?: remote-as(?: \S+)?)?"),
        ("ip access-list ", r"no (\d+(?: remark)?)"),
        ("route-map ", r"no (set (?:as-path prepend|community|ip next-hop)|match (?:as-path|community|interface|tag))"),
    )
)
"""In these modes, these `no` forms remove every line that starts with their words."""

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
ESCAPED_SPACE: Final = "\ue002"
"""A user's password is the rest of the line. This stands for its spaces, so that it is read as one word."""
_NUMBERED: Final = re.compile(r"((?:sequence |ip(?:v6)? prefix-list \S+ seq )?)([0-9]+) (permit|deny|remark|eval)(.*)")


def list_displaced(command: str, present: Collection[str]) -> list[str]:
    """Return the lines of other settings that a command takes away."""
    if VRF_FORWARDING.match(command.removeprefix("no ")):
        old = [line for line in present if VRF_FORWARDING.match(line)]
        is_change = bool(old) if command.startswith("no ") else command not in old
        return [line for line in present if is_change and ADDRESS.match(line)]
    if command == "switchport" and command in present:
        return []

    for pattern, displaced in _DISPLACED.items():
        if found := re.fullmatch(pattern, command):
            other = re.compile(displaced.format(*map(re.escape, found.groups())))
            return [line for line in present if line != command and other.fullmatch(line)]
    return []


def find_family(text: str, parents: PlacedLine) -> str:
    """Return the start of the lines that a `no` form such as `no route-map NAME` removes, or "" for another line."""
    for mode, command in _FAMILIES:
        is_in_mode = bool(mode.pattern and mode.match(parents[-1])) if parents else not mode.pattern
        if is_in_mode and (found := command.fullmatch(" ".join(text.split()))):
            return found[1]
    return ""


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


def find_entry(entry: str, parents: PlacedLine, present: Iterable[str]) -> str:
    """Return the line of an ACL or a prefix list that differs from `entry` at most in its number, or ""."""
    if not _NUMBERED.fullmatch(entry):
        return ""
    wanted = _describe_entry(entry, parents)
    return next((line for line in present if _describe_entry(line, parents) == wanted), "")


def _describe_entry(line: str, parents: PlacedLine) -> tuple[str, ...]:
    if (found := _NUMBERED.fullmatch(line)) is None:
        return ()
    # IOS stores a wildcard of one address as `host`, and one of all addresses as `any`.
    words = re.sub(r"\S+ 255\.255\.255\.255", "any", found[3] + found[4])
    words = re.sub(r"(?<!host )\b([0-9.]{7,}) 0\.0\.0\.0\b", r"host \1", words)
    return found[1], respell(words, "".join(parents[-1:]))[0]


def choose_sequence(text: str, parents: PlacedLine, present: Iterable[str]) -> int:
    """Return the number that IOS gives to an entry of an ACL or a prefix list which is typed without one."""
    named = re.match(r"(ip(?:v6)?) +prefix\S* +(\S+)", text, re.IGNORECASE)
    starts = (f"{named[1].lower()} prefix-list {named[2]} seq ",) if named else ("", "sequence ")
    entries = [found for found in map(_NUMBERED.fullmatch, present) if found and found[1] in starts]
    # In an IPv4 ACL, a remark has the number of the entry that follows it.
    last = max((int(found[2]) for found in entries if found[3] != "remark" or found[1]), default=0)
    step = 5 if named else SEQUENCE_STEP
    waiting = max((int(found[2]) for found in entries), default=0)
    if waiting == last:
        return last + step
    # An entry of a standard ACL has a key for only one remark.
    return waiting + step * (text.lower().startswith("rem") and " standard " in "".join(parents))


def spell_as_present(text: str, present: Iterable[str]) -> str:
    """Return a line with the type of its clear-text password, and with IPv6 addresses as the data writes them."""
    if found := _CLEAR_PASSWORD.fullmatch(text):
        return f"{found[1]} 0 {found[2].replace(' ', ESCAPED_SPACE)}"
    if not _IPV6.search(text):
        return text
    known = {_normalize_ipv6(word): word for line in present for word in _IPV6.findall(line)}
    return _IPV6.sub(lambda found: known.get(_normalize_ipv6(found[0]), found[0]), text)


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
    if not (wanted := _parse_vtys(mode)):
        return [mode]

    modes = []
    for line in present:
        vtys = _parse_vtys(line)
        if vtys - wanted and vtys & wanted:
            raise LineRefused(f"the data has `{line}` as one block; name all of its lines")
        if vtys & wanted:
            modes.append(line)
    rest = sorted(wanted.difference(*map(_parse_vtys, modes)))
    firsts = [number for number in rest if number - 1 not in rest]
    lasts = [number for number in rest if number + 1 not in rest]
    return (
        [*modes, *(f"line vty {first} {last}" for first, last in zip(firsts, lasts, strict=True))] if modes else [mode]
    )


def _parse_vtys(line: str) -> set[int]:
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
