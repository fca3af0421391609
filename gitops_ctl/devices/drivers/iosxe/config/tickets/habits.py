"""The habits of IOS, as named rules. All commands are written in full.

Each rule has an `example`: the lines that cause it, separated by `;`. The tests type each example.
"""

import re
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.lists import ALLOWED

_SVI: Final = "interface Vlan9"
_PORT: Final = "interface GigabitEthernet1/0/1"
_ADDRESS: Final = "ip address 192.0.2.1 255.255.255.0"
_NEIGHBOR: Final = "router bgp 1;neighbor 192.0.2.1 remote-as 2"


@dataclass(frozen=True)
class Displacement:
    """A command takes away the lines of another setting. In `displaced`, `{0}` is the first group of `command`.

    The last line of the example takes away the one before it.
    """

    name: str
    command: str
    displaced: str
    example: str

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        return re.compile(self.command)


DISPLACEMENTS: Final = (
    Displacement(
        "one filter in each direction",
        r"(ip access-group|ipv6 traffic-filter|hold-queue|(?:ipv6 )?access-class) \S+ (in|out)(?: vrf-also)?",
        r"{0} \S+ {1}(?: vrf-also)?",
        f"{_SVI};ip access-group A in;ip access-group B in",
    ),
    Displacement(
        "one routing policy in each direction",
        r"(neighbor \S+ (?:route-map|prefix-list|filter-list)|distribute-list|route-map) \S+ (in|out)",
        r"{0} \S+ {1}",
        f"{_NEIGHBOR};address-family ipv4;neighbor 192.0.2.1 route-map A in;neighbor 192.0.2.1 route-map B in",
    ),
    Displacement(
        "one primary address of a gateway group, and one kind of soft reconfiguration",
        r"((?:standby|vrrp) \d+ ip|neighbor \S+ soft-reconfiguration) \S+",
        r"{0} [^ ]+",
        f"{_SVI};standby 1 ip 192.0.2.8;standby 1 ip 192.0.2.9",
    ),
    Displacement(
        "a network is in one area",
        r"(network \S+ \S+ area) \S+",
        r"{0} \S+",
        "router ospf 1;network 192.0.2.0 0.0.0.255 area 0;network 192.0.2.0 0.0.0.255 area 1",
    ),
    Displacement(
        "an interface is in one OSPF process and area",
        r"(ip|ipv6) ospf \d+ area \S+",
        r"{0} ospf \d+ area \S+",
        f"{_SVI};ip ospf 1 area 0;ip ospf 2 area 0",
    ),
    Displacement(
        "one mode of PIM",
        r"ip pim (?:sparse|dense|sparse-dense)-mode",
        r"ip pim (?:sparse|dense|sparse-dense)-mode",
        f"{_SVI};ip pim dense-mode;ip pim sparse-mode",
    ),
    Displacement(
        "one limit of addresses for each VLAN of a port",
        r"switchport port-security maximum \d+ vlan (\w+)",
        r"switchport port-security maximum \d+ vlan {0}",
        f"{_PORT};switchport port-security maximum 2 vlan voice;switchport port-security maximum 3 vlan voice",
    ),
    Displacement(
        "one way to log in",
        r"login (?:local|authentication \S+)",
        r"login (?:local|authentication \S+)",
        "line vty 0 4;login local;login authentication ADMINS",
    ),
    Displacement(
        "one mode of UDLD", r"udld (?:enable|aggressive)", r"udld (?:enable|aggressive)", "udld enable;udld aggressive"
    ),
    Displacement(
        "a level turns logging on",
        r"(logging (?:console|monitor)) \S+",
        r"(?:no )?{0}",
        "no logging console;logging console errors",
    ),
    Displacement(
        "logging that is off has no level",
        r"no (logging (?:console|monitor))",
        r"{0} \S+",
        "logging console errors;no logging console",
    ),
    Displacement(
        "an own address ends a borrowed one",
        r"ip address (?:dhcp|\S+ \S+)",
        r"ip unnumbered .+",
        f"{_SVI};ip unnumbered Loopback0;{_ADDRESS}",
    ),
    Displacement(
        "a borrowed, leased or missing address ends all fixed ones",
        r"ip unnumbered .+|no ip address|ip address dhcp",
        r"ip address .+",
        f"{_SVI};{_ADDRESS};ip address dhcp",
    ),
    Displacement(
        "a routed port has no VLANs",
        r"no switchport",
        r"(?:no )?switchport .+",
        f"{_PORT};switchport mode access;no switchport",
    ),
    Displacement(
        "a switchport has no address", r"switchport", r"ip(?:v6)? address .+", f"{_PORT};{_ADDRESS};switchport"
    ),
    Displacement(
        "a trunk without a list allows all VLANs",
        rf"no {ALLOWED}",
        rf"{ALLOWED} .+",
        f"{_PORT};{ALLOWED} 9;no {ALLOWED}",
    ),
    Displacement(
        "a new default of passive interfaces forgets the exceptions",
        r"(?:no |default )?passive-interface default",
        r"(?:no )?passive-interface (?!default).+",
        "router ospf 1;passive-interface Vlan9;passive-interface default",
    ),
    Displacement(
        "a log host goes with its transports",
        r"no (logging host (?:ipv6 )?\S+(?: vrf \S+)?)",
        r"{0} transport .+",
        "logging host 192.0.2.1 transport tcp port 601;no logging host 192.0.2.1",
    ),
    Displacement(
        "a user goes with all its lines", r"no (username \S+)", r"{0} .+", "username a privilege 5;no username a"
    ),
    Displacement(
        "a key of NTP is removed by its number",
        r"no (ntp authentication-key) (\d+)",
        r"{0} {1} .+",
        "ntp authentication-key 1 md5 word;no ntp authentication-key 1",
    ),
)


@dataclass(frozen=True)
class ModeRule:
    """A rule for a command in a mode. `mode` has the starts of the parent line, with `|`. It is empty for a global command."""

    name: str
    mode: str
    command: str
    example: str

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        return re.compile(self.command)

    def holds_below(self, parents: PlacedLine) -> bool:
        if not self.mode:
            return not parents
        return bool(parents) and parents[-1].startswith(tuple(self.mode.split("|")))


FAMILY_REMOVALS: Final = (
    ModeRule(
        "a list goes with all its entries",
        "",
        r"no ((?:ip|ipv6) prefix-list \S+(?: seq \d+)?|route-map \S+|ip as-path access-list \d+"
        r"|ip community-list (?:standard|expanded) \S+|snmp-server view \S+)",
        "route-map A permit 10;no route-map A",
    ),
    ModeRule(
        "a feature goes with all its lines",
        "",
        r"no (monitor session \d+|snmp-server enable traps|ip name-server|router ospf \d+)",
        "monitor session 1 source vlan 9;no monitor session 1",
    ),
    ModeRule(
        "a route goes with all its next hops",
        "",
        r"no (ip route (?:vrf \S+ )?[0-9.]+ [0-9.]+|ipv6 route (?:vrf \S+ )?\S+/\d+)",
        "ip route 0.0.0.0 0.0.0.0 192.0.2.1;no ip route 0.0.0.0 0.0.0.0",
    ),
    ModeRule(
        "a setting of an interface goes with all its values",
        "interface ",
        r"no (standby \d+(?: ip)?|vrrp \d+|ipv6 address|ip helper-address|service-policy (?:input|output))",
        f"{_SVI};ip helper-address 192.0.2.9;no ip helper-address",
    ),
    ModeRule(
        "a neighbor goes with all its lines",
        "router bgp |address-family ",
        r"no (neighbor \S+)(?: remote-as(?: \S+)?)?",
        f"{_NEIGHBOR};no neighbor 192.0.2.1",
    ),
    ModeRule(
        "an entry is removed by its number",
        "ip access-list ",
        r"no (\d+(?: remark)?)",
        "ip access-list standard A;10 permit any;no 10",
    ),
    ModeRule(
        "a clause of a route map goes with all its values",
        "route-map ",
        r"no (set (?:as-path prepend|community|ip next-hop)|match (?:as-path|community|interface|tag))",
        "route-map A permit 10;match tag 1 2;no match tag",
    ),
)
"""These `no` forms remove every line that starts with their first group."""

DEFAULTS: Final = (
    ModeRule(
        "services that are off",
        "",
        r"no (?:ip (?:finger|identd|rcmd (?:rcp|rsh)-enable|gratuitous-arps|scp server enable)|ipv6 cef|mls qos"
        r"|service (?:finger|config|(?:tcp|udp)-small-servers)|boot network|vstack"
        r"|service timestamps (?:debug|log)(?: uptime)?|license smart enable)",
        "no ip finger",
    ),
    ModeRule(
        "features that are on",
        "",
        r"ip (?:cef(?: distributed)?|classless|subnet-zero|forward-protocol nd|flow-export version 9)"
        r"|radius-server vsa send(?: accounting| authentication)?|multilink bundle-name authenticated"
        r"|vlan internal allocation policy ascending|spanning-tree extend system-id|aaa session-id common|logging on",
        "ip classless",
    ),
    ModeRule(
        "features of an interface that are off",
        "interface ",
        r"no (?:ip (?:mask-reply|directed-broadcast)|mop (?:enabled|sysid))",
        f"{_SVI};no ip mask-reply",
    ),
    ModeRule("an interface is enabled", "interface ", r"no shut\w*", f"{_PORT};no shutdown"),
    ModeRule("passwords are stored as typed", "", r"no service password-encryption", "no service password-encryption"),
    ModeRule(
        "what the images of labs print",
        "",
        r"mmi (?:polling-interval 60|snmp-timeout 180)|no mmi (?:auto-configure|pvc)|no scheduler allocate"
        r"|ipv6 ioam timestamp|ip audit (?:notify log|po max-events 100)",
        "no mmi pvc",
    ),
    ModeRule("a port negotiates", "interface ", r"mdix auto|(?:duplex|speed) auto", f"{_PORT};mdix auto"),
    ModeRule(
        "routes are not summarized",
        "router |address-family ",
        r"no (?:auto-summary|synchronization)",
        "router bgp 1;no synchronization",
    ),
    ModeRule("a VLAN is active", "vlan ", r"state active|no shut(?:down)?", "vlan 9;state active"),
    ModeRule("a vty line asks for a password", "line vty ", r"login", "line vty 0 4;login"),
)
"""These repeat what IOS XE 17 does anyway. They count only where the data has no key for them."""

LOCAL_COMMANDS: Final = (
    ModeRule(
        "a group of servers has a source of its own",
        "aaa group server ",
        r"(?:no )?ip(?:v6)? (?:radius|tacacs) source-interface .+",
        "aaa group server radius A;ip radius source-interface Vlan9 vrf RED",
    ),
    ModeRule(
        "a mode within a mode has its own description and state",
        "service instance |class ",
        r"(?:no )?(?:desc\w* .+|shut\w*)",
        f"{_PORT};service instance 1 ethernet;shutdown",
    ),
    ModeRule(
        "an interface has its own switch for a global feature",
        "interface ",
        r"(?:no )?(?:ip (?:dhcp snooping information option allow-untrusted|dhcp relay information .+|arp gratuitous .+)"
        r"|ipv6 (?:cef|mld snooping)|ip igmp snooping|mpls label protocol \S+|device-tracking|dot1x critical .+)",
        f"{_PORT};ip dhcp snooping information option allow-untrusted",
    ),
)
"""IOS takes these in the mode, so they never fall through to the command with the same words around it."""


@dataclass(frozen=True)
class Macro:
    """A command that IOS never stores. It runs the commands of `expansion` in the same mode."""

    name: str
    command: str
    expansion: tuple[str, ...]
    example: str


MACROS: Final = (
    # http://www.hiddenone.net/general/switchport-host-command/
    Macro(
        "a port for one host",
        "switchport host",
        ("no channel-group", "switchport mode access", "spanning-tree portfast"),
        f"{_PORT};switchport host",
    ),
)
"""What the other macros run depends on the switch, so they are refused: see `_WITH_ADVICE` in lookup/misses.py."""


@dataclass(frozen=True)
class ActionRule:
    """A command that does something once, and is no configuration. It may follow `do`, and be abbreviated."""

    name: str
    command: str
    example: str


ACTIONS: Final = (
    ActionRule("keys", r"cry\w* +key +(?:gen|zero|imp|exp)\w*", "crypto key generate rsa modulus 4096"),
    ActionRule("certificates", r"cry\w* +(?:pki|ca) +(?:enr|auth|imp)\w*", "crypto pki enroll CAMPUS"),
    ActionRule("the master key", r"key +config-key", "key config-key password-encrypt word"),
    ActionRule("counters and tables", r"clear +(?![0-9])[\w-]+", "do clear counters"),
    ActionRule("the time", r"clock +set", "clock set 10:00:00 4 Jan 2026"),
    ActionRule("the primary server of VTP", r"vtp +primary", "do vtp primary vlan"),
    ActionRule("licenses", r"license +smart +(?:trust|sync|register)", "license smart sync all"),
    ActionRule("checks", r"ping|traceroute|test +(?:aaa|cable-diagnostics)|(?:un)?debug", "do ping 192.0.2.1"),
    # `reload in 10` is refused: typed by hand, it would restart the switch unless someone also cancels it.
    ActionRule("a restart at the end of a runbook", r"^reload$", "reload"),
)


_ACTION: Final = re.compile(rf"(?:do +)?(?:{'|'.join(rule.command for rule in ACTIONS)})(?: |$)", re.IGNORECASE)


def find_rule(rules: tuple[ModeRule, ...], text: str, parents: PlacedLine) -> re.Match[str] | None:
    """Return the match of the first of these rules that fits a command in its mode, or None."""
    spaced = " ".join(text.split())
    return next(
        (found for rule in rules if (found := rule.pattern.fullmatch(spaced)) and rule.holds_below(parents)), None
    )


def find_macro(command: str) -> Macro | None:
    """Return the macro that a command is, or None."""
    return next((macro for macro in MACROS if macro.command == command), None)


def is_action(text: str) -> bool:
    """Return True if a command does something once, and is no configuration."""
    return _ACTION.match(text) is not None


def is_default(text: str, parents: PlacedLine) -> bool:
    """Return True if a command repeats a default of IOS XE."""
    return find_rule(DEFAULTS, text.lower(), parents) is not None
