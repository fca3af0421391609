"""Which hosts of the campus reach their gateway.

There is a host on each host port that is not shut. It sends a frame, which is passed from switch to switch. This uses no
code of the product's model of the network, so that it can judge that.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from tests.support.devices.campus.network import GATEWAYS, HOST_PORTS, MANAGEMENT_VLAN, SwitchSettings, list_joined

Campus = dict[str, SwitchSettings]


class Host(NamedTuple):
    switch: str
    port: str


def list_hosts(campus: Campus) -> dict[Host, int]:
    """Return the hosts with their VLANs."""
    return dict(_list_hosts(campus))


def _list_hosts(campus: Campus) -> Iterator[tuple[Host, int]]:
    for name, switch in campus.items():
        for port in HOST_PORTS:
            if not switch.ports[port].is_shut:
                yield Host(name, port), switch.ports[port].access_vlan


def list_served(campus: Campus) -> set[Host]:
    """Return the hosts that reach their gateway."""
    return {host for host, vlan in list_hosts(campus).items() if _reaches_gateway(campus, host, vlan)}


def _reaches_gateway(campus: Campus, host: Host, vlan: int) -> bool:
    if vlan not in GATEWAYS or vlan not in campus[host.switch].vlans:
        return False
    joined = (campus[name] for name in list_joined(campus, host.switch, vlan))
    address = GATEWAYS[vlan].address
    return any(switch.gateways.get(vlan) == address and vlan not in switch.shut_gateways for switch in joined)


def list_cut_hosts(before: Campus, after: Campus) -> set[Host]:
    """Return the hosts that lose their gateway. One whose port is shut, or in a quarantine, was taken off on purpose."""
    return (list_served(before) & list_hosts(after).keys()) - list_served(after) - _list_quarantined(after)


def list_doubtful_hosts(before: Campus, after: Campus) -> set[Host]:
    """Return the hosts that are cut off if their switch still has their VLAN, which its data lacks."""

    def complete(campus: Campus) -> Campus:
        used = {name: {vlan: "" for host, vlan in _list_hosts(before) if host.switch == name} for name in campus}
        return {name: replace(switch, vlans=used[name] | switch.vlans) for name, switch in campus.items()}

    return list_cut_hosts(complete(before), complete(after)) - list_served(before)


def _list_quarantined(campus: Campus) -> set[Host]:
    """Return the hosts in a VLAN that has a name, and no gateway anywhere."""
    hosts = list_hosts(campus).items()
    return {host for host, vlan in hosts if vlan not in GATEWAYS and campus[host.switch].vlans.get(vlan)}


def list_stranded_hosts(before: Campus, after: Campus) -> set[Host]:
    """Return the hosts that keep a gateway which loses its way to other subnets.

    The default route of a gateway leaves by the management interface, and so does the way to the other gateway.
    """
    down = {name for name in after if _has_management_interface(before[name]) > _has_management_interface(after[name])}
    vlans = list_hosts(after)
    return {host for host in list_served(after) if GATEWAYS[vlans[host]].switch in down}


def _has_management_interface(switch: SwitchSettings) -> bool:
    return MANAGEMENT_VLAN in switch.vlans and not switch.is_management_shut


def has_new_next_hop(before: Campus, after: Campus) -> bool:
    """Return True if a gateway gets another next hop. No switch has those addresses, so it may be mistyped."""
    return any(before[gateway.switch].next_hops != after[gateway.switch].next_hops for gateway in GATEWAYS.values())


def name_outage(campus: Campus, host: Host) -> str:
    """Return the name under which a consent accepts that a host is cut off."""
    return f"{host.switch}:vlan-{campus[host.switch].ports[host.port].access_vlan}"
