"""Estimates from the YANG paths of a change which interfaces and neighbors it can affect. No I/O."""

import re
from collections.abc import Iterable
from contextlib import suppress
from ipaddress import IPv4Address
from typing import Final

from gitops_ctl.devices.access.operational.health import ChangeImpact
from gitops_ctl.devices.drivers.config_paths import index_settings, list_steps
from gitops_ctl.devices.yang.plan.model import Change

_KEYS: Final = r"(?:\[[^]]*\])*"
_INTERFACE: Final = r"/interface/(?:Port-channel-subinterface/)?(?P<kind>[\w-]+)\[name=(?P<number>[^]]+)\]"
_TEMPLATE: Final = r"/template/template_details\[template_name=(?P<name>[^]]+)\]"
TEMPLATE_PREFIX: Final = "template "
_LOGICAL: Final = re.compile(
    r"/(?:access-session|authentication|delay|device-tracking|dot1x|ip|ipv6|mab|service-policy|spanning-tree|standby"
    r"|storm-control|switchport(?:-config)?|vrf|vrrp)(?:/|$)"
)
_GUARDS: Final = re.compile(r"[-+]/(?:errdisable|ip/arp|ip/dhcp|spanning-tree|udld)\b")
_ISIS: Final = re.compile(r"[-+](?:/key/|.*/isis\b)")
_HARMLESS: Final = re.compile(
    rf"[-+](?:/(?:banner|logging|mdt-config-data|ntp|snmp-server)(?:[/=].*)?|(?:/[\w-]+{_KEYS})*/description(?:=.*)?"
    rf"|/vlan/vlan-list{_KEYS}/name(?:=.*)?)"
    rf"|\+/vlan/vlan-list{_KEYS}=.*",
    re.DOTALL,
)
_HOLD_FACTORS: Final = {
    "hello-interval": 4,  # OSPF
    "dead-interval": 1,
    "hold-time-value": 1,  # EIGRP
    "hold-time/seconds": 1,  # HSRP
    "advertise/interval": 4,  # VRRP: three intervals, and a skew of less than one
}
"""How many times its value a neighbor can outlast the change of a timer."""
_TIMER: Final = re.compile(rf"\+{_INTERFACE}/.*/(?P<timer>{'|'.join(_HOLD_FACTORS)})=(?P<seconds>\d+)")


def assess_impact(changes: Iterable[Change]) -> ChangeImpact:
    """Return which interfaces and protocols the changes can affect, for the network check."""
    steps = [step for step in dict.fromkeys(list_steps(changes)) if not _HARMLESS.fullmatch(step)]
    timers = (found for step in steps if (found := _TIMER.fullmatch(step)))
    interfaces = (found for step in steps if (found := re.match(f"[-+]{_INTERFACE}", step)))
    templates = (found for step in steps if (found := re.match(f"[-+]{_TEMPLATE}", step)))
    places = [(found["kind"] + found["number"], found.string[found.end() :]) for found in interfaces]
    places += ((TEMPLATE_PREFIX + found["name"], found.string[found.end() :]) for found in templates)
    settings = index_settings(places)
    return ChangeImpact(
        is_harmless=not steps,
        settings=settings,
        logical_settings=frozenset(filter(_LOGICAL.match, settings)),
        is_global=len(places) < len(steps),
        affects_guards=any(map(_GUARDS.match, steps)),
        affects_isis=any(map(_ISIS.match, steps)),
        hold_s=max(
            (int(found["seconds"]) * _HOLD_FACTORS[found["timer"]] for found in timers),
            default=0,
        ),
    )


def is_in_network(network: str, wildcard: str, address: str) -> bool:
    """Return True if an OSPF `network` statement covers the address."""
    with suppress(ValueError):
        return not (int(IPv4Address(network)) ^ int(IPv4Address(address))) & ~int(IPv4Address(wildcard))
    return False
