"""Rewrites commands that IOS accepts in one form and stores in another."""

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.commands import INTERFACE_TYPES, load_command_table
from gitops_ctl.devices.drivers.iosxe.config.converters import is_vlan_set, parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import MAX_LINE_LENGTH

MAX_MEMBERS: Final = 1024
SEQUENCE_STEP: Final = 10
_SHORT_TYPES: Final = {
    "f": "FastEthernet",
    "t": "TenGigabitEthernet",
    "tw": "TwoGigabitEthernet",
    "fi": "FiveGigabitEthernet",
    "fo": "FortyGigabitEthernet",
}
"""Short names that start several types."""
_OLDER_FORMS: Final = (
    (r"ip +domain-(\w+)", r"ip domain \1"),
    (r"line +cons\w*", "line con"),
    (r"logging +(?=\d+\.\d+\.)", "logging host "),
    (r"standby +(?=ip |pri|pre|timers|track|auth|name)", "standby 0 "),
    (r"sw\w* +port(?= |$)", "switchport port-security"),
    (r"(standby +\d+ +auth\w*) +text(?= )", r"\1"),
    (r"(vrrp +\d+ +auth\w*)(?= +\S+$)", r"\1 text"),
    (r"(route-map +\S+)$", r"\1 permit 10"),
    (r"(route-map +\S+ +(?:permit|deny))$", r"\1 10"),
    (r"(route-map +\S+)(?= +[0-9]+$)", r"\1 permit"),
    (r"(address-family +ipv[46]) +unicast(?= +vrf +\S+$|$)", r"\1"),
    (r"(span\w*(?:-tree)? +(?:vlan|mst) +\S+) +root +pri\w*$", r"\1 priority 24576"),
    (r"(span\w*(?:-tree)? +(?:vlan|mst) +\S+) +root +sec\w*$", r"\1 priority 28672"),
    (r"snmp +ifmib +ifindex", "snmp-server ifindex"),
    (r"((?:nei\w* +\S+ +)?send-comm\w*)$", r"\1 standard"),
    (r"(hard\w*(?:-\w+)? +\S+) +ethernet$", r"\1"),
    (r"mac-address-table", "mac address-table"),
    (r"(spanning-tree +portfast) +edge(?= +(?:bpdu|default))", r"\1"),
    (r"ip +vrf +forwarding", "vrf forwarding"),
    (r"(snmp-server +host +\S+(?: +vrf +\S+)?) +traps?(?= )", r"\1"),
    (r"(redistribute +(?:static|connected))$", r"\1 subnets"),
    (r'((?:action +\S+|event) +(?:cli|syslog) +(?:command|msg|pattern)) +([^" ]+)(?= |$)', r'\1 "\2"'),
)
_NUMBERED_ACL: Final = re.compile(r"(no +)?access-l\w* +([0-9]{1,4})(?: +(.+))?", re.IGNORECASE)
_WITH_VLANS: Final = re.compile(
    r"(vl(?:an?)?|vlan \w+ \S+ vlan-list|monitor session \d+ \w+ vlan) (\d+(?: ?[,-] ?\d+)+)(.*)", re.IGNORECASE
)
_WITH_PORTS: Final = re.compile(r"(mon\w* ses\w* \d+ \w+ int\w*) (.+?\d)((?: [a-z].*)?)")
_PORT_RANGE: Final = re.compile(r" *([a-z-]+) *((?:[0-9]+/)*)([0-9]{1,4})(?: *- *(?:\1 *)?(?:\2)?([0-9]{1,4}))? *")


def expand_interface_type(short: str) -> str:
    """Return the type of interface that a name such as `gi` stands for, or ""."""
    types = {full for name, full in INTERFACE_TYPES.items() if name.lower().startswith(short.lower())}
    return types.pop() if len(types) == 1 else _SHORT_TYPES.get(short.lower(), "")


def strip_no(text: str) -> str:
    """Return a typed command without its `no`."""
    return re.sub(r"(?i)^no +", "", text)


@lru_cache(maxsize=4096)
def modernize(text: str) -> str:
    """Return a command as IOS XE 17 shows it, if it has an older or shorter form."""
    command = text.removeprefix("no ").lstrip()
    if re.fullmatch(r"no +route-map +\S+", text):  # it removes all entries
        return text
    for pattern, replacement in _OLDER_FORMS:
        if found := re.match(pattern, command, re.IGNORECASE):
            return text.removesuffix(command) + found.expand(replacement) + command[found.end() :]
    return text


def list_spelling_notes(text: str, spelling: str) -> list[str]:
    """Return what the reader must know about the form in which a command is stored."""
    if re.search(" root +pri", text, re.IGNORECASE) and spelling.endswith(" priority 24576"):
        return [
            "it is stored as `priority 24576`; if another switch has that priority or a lower one, give a lower one"
        ]
    return []


def list_numbered(text: str, sequence: int) -> list[str]:
    """Return the ways to give a sequence number to an entry that was typed without one."""
    if re.match(r"(?:per|den|rem)\w* ", text, re.IGNORECASE):
        return [f"{sequence} {text}", f"sequence {sequence} {text}"]
    if found := re.match(r"(ip(?:v6)? +prefix\S* +\S+) +((?:per|den).*)", text, re.IGNORECASE):
        return [f"{found[1]} seq {sequence} {found[2]}"]
    return []


def split_numbered_acl(text: str) -> tuple[tuple[str, ...], str] | None:
    """Return the parent lines and the entry for `access-list 10 permit any`, or None for another command."""
    found = _NUMBERED_ACL.fullmatch(text)
    if found is None:
        return None
    number = int(found[2])
    if 1 <= number <= 99 or 1300 <= number <= 1999:
        parent = f"ip access-list standard {number}"
    elif 100 <= number <= 199 or 2000 <= number <= 2699:
        parent = f"ip access-list extended {number}"
    else:
        return None

    # The `no` form removes the whole list, whatever follows the number.
    if found[1]:
        return (), f"no {parent}"
    return ((parent,), found[3]) if found[3] else ((), parent)


def expand_members(text: str) -> list[str]:
    """Return one line for each member of a range, or of a list of flags. Any other line is returned alone."""
    spaced = " ".join(text.split())
    no = "no " * spaced.lower().startswith("no ")
    if len(spaced) > MAX_LINE_LENGTH:
        return [text]
    members = _list_members(spaced[len(no) :])
    return [f"{no}{member}" for member in members] or [text]


def _list_members(spaced: str) -> list[str]:
    for start, flags in (item for joined in load_command_table().get("$joined", ()) for item in joined.items()):
        words = spaced.removeprefix(start).split()
        if spaced.startswith(f"{start} ") and set(words) <= set(flags):
            return [f"{start} {word}" for word in words]

    if (vlans := _WITH_VLANS.fullmatch(spaced)) and is_vlan_set(vlans[2]):
        return [f"{vlans[1]} {vlan}{vlans[3]}" for vlan in sorted(parse_vlans(vlans[2]))]
    if ports := re.fullmatch(r"int\w* r(?:a|an|ang|ange)? (.+)", spaced.lower()):
        return [f"interface {port}" for port in _list_ports(ports[1])]
    if ports := _WITH_PORTS.fullmatch(spaced.lower()):
        return [f"{ports[1]} {port}{ports[3]}" for port in _list_ports(ports[2])]
    return []


def find_range_problem(text: str, members: Sequence[str], parents: Sequence[PlacedLine]) -> str:
    """Return why a line cannot be given for its `members` below each of `parents`, or ""."""
    if len(members) > MAX_MEMBERS:
        return f"the range has more than {MAX_MEMBERS:,} members; split it"
    if len(parents) > 1 and parents[0][0].startswith("vlan") and re.match(r"name? ", text, re.IGNORECASE):
        return "several VLANs cannot have one name; give each its own `vlan` line"
    return ""


def _list_ports(text: str) -> list[str]:
    """Return the ports of `gi1/0/1 - 4 , gi2/0/1`, or nothing if that is no list of ports."""
    ports = []
    for item in text.split(","):
        found = _PORT_RANGE.fullmatch(item)
        if found is None or not (numbers := range(int(found[3]), int(found[4] or found[3]) + 1)):
            return []
        ports += [f"{found[1]}{found[2]}{number}" for number in numbers]
        if len(ports) > MAX_MEMBERS:
            break
    return ports
