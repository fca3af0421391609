"""Estimates from the YANG paths of a change which interfaces and neighbors it can affect. No I/O."""

import re
from collections.abc import Iterable
from typing import Final

from gitops_ctl.devices.access.operational.health import ChangeImpact
from gitops_ctl.devices.drivers.config_paths import index_settings, list_steps
from gitops_ctl.devices.yang.plan.model import Change

_KEYS: Final = r"(?:\[[^]]*\])*"
_INTERFACE: Final = re.compile(r"[-+]/interfaces/interface\[interface-name=(?P<interface>[^]]+)\]")
_LOGICAL: Final = re.compile(r"/(?:ipv4|ipv6|service-policy|vrf)(?:/|$)")
_ISIS: Final = re.compile(r"[-+]/(?:key|router/isis)\b")
_UNREAD: Final = re.compile(r"[-+]/router/(?P<protocol>eigrp|hsrp|vrrp)\b")
# `clock` is not harmless: the time zone decides which keys of a key chain are valid.
_HARMLESS: Final = re.compile(
    rf"[-+](?:/(?:banners|logging|ntp|snmp-server|telemetry)(?:/.*|=.*)?|(?:/[\w-]+{_KEYS})*/description(?:=.*)?)",
    re.DOTALL,
)
_OSPF_TIMER: Final = re.compile(r"\+/router/ospf/.*/(?P<timer>hello|dead)-interval=(?P<seconds>\d+)")
_HELLOS_PER_DEAD_INTERVAL: Final = 4


def assess_impact(changes: Iterable[Change]) -> ChangeImpact:
    """Return which interfaces and protocols the changes can affect, for the network check."""
    steps = [step for step in dict.fromkeys(list_steps(changes)) if not _HARMLESS.fullmatch(step)]
    timers = (found for step in steps if (found := _OSPF_TIMER.fullmatch(step)))
    holds_s = (
        int(found["seconds"]) * (_HELLOS_PER_DEAD_INTERVAL if found["timer"] == "hello" else 1) for found in timers
    )
    interfaces = filter(None, map(_INTERFACE.match, steps))
    settings = index_settings((found["interface"], found.string[found.end() :]) for found in interfaces)
    return ChangeImpact(
        is_harmless=not steps,
        settings=settings,
        logical_settings=frozenset(filter(_LOGICAL.match, settings)),
        hold_s=max(holds_s, default=0),
        is_global=not all(map(_INTERFACE.match, steps)),
        unread_protocols=frozenset(found["protocol"].upper() for found in map(_UNREAD.match, steps) if found),
        affects_isis=any(map(_ISIS.match, steps)),
    )
