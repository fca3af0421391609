"""Reads the summary of a whole switch."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.filters.evaluate import admits_nothing
from gitops_ctl.devices.consequences.filters.packets import join_ranges
from gitops_ctl.devices.consequences.removals.data import pack_data
from gitops_ctl.devices.consequences.routing.summary import parse_address
from gitops_ctl.devices.consequences.switch import Dhcp, Switch, VlanDatabase
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, VlanSet, build_vlan_set, unite
from gitops_ctl.devices.drivers.iosxe.config.summary.access_lists import read_access_lists
from gitops_ctl.devices.drivers.iosxe.config.summary.forwarding import read_forwarding, read_pool_subnet
from gitops_ctl.devices.drivers.iosxe.config.summary.interfaces import list_interfaces
from gitops_ctl.devices.drivers.iosxe.config.summary.list_uses import list_uses
from gitops_ctl.devices.drivers.iosxe.config.summary.logins import lacks_port_servers, list_login_faults
from gitops_ctl.devices.drivers.iosxe.config.summary.ports import PortReader
from gitops_ctl.devices.drivers.iosxe.config.summary.routing import read_routing
from gitops_ctl.devices.drivers.iosxe.config.summary.values import (
    read_number,
    read_vlan,
    read_vlans,
    select_ips,
)

_DEFAULT_PRIORITY: Final = 32768
_INSTANCES: Final = re.compile(r"([0-9]{1,4})(?:-([0-9]{1,4}))?")


def read_switch(configuration: JsonObject) -> Switch:
    """Return what the model of the network needs of one device. A setting that the data lacks has its default."""
    uses = tuple(list_uses(configuration))
    access_lists = read_access_lists(configuration, (use.name for use in uses))
    closed_lists = {name for name, access_list in access_lists.items() if admits_nothing(access_list)}
    ports = PortReader(configuration, closed_lists)
    spanning_tree = get_object(configuration, "spanning_tree")
    interfaces = tuple(list_interfaces(configuration, closed_lists))
    return Switch(
        groups=ports.read_groups(),
        channels={name: channel.pointer for name, channel in ports.channels.items()},
        interfaces=interfaces,
        vlans=_read_database(configuration),
        runs_mst=spanning_tree.get("mode") == "mst",
        priorities=_read_priorities(spanning_tree),
        routing=read_routing(configuration),
        forwarding=read_forwarding(configuration, interfaces),
        dhcp=_read_dhcp(configuration),
        login_faults=list_login_faults(configuration, closed_lists),
        access_lists=access_lists,
        list_uses=uses,
        lacks_port_servers=lacks_port_servers(configuration),
        data=pack_data(configuration),
    )


def _read_database(configuration: JsonObject) -> VlanDatabase:
    entries = {read_vlan(item.get("id")): item for item in get_objects(configuration, "vlan", "vlans")}
    vtp = get_object(configuration, "vtp")
    # With version 3, a mode for the MST database says nothing of the VLANs.
    mode = get_str(vtp, "mode", default="server") if vtp.get("mode_instance") in (None, "vlan") else "server"
    return VlanDatabase(
        listed=build_vlan_set(entries),
        stopped=build_vlan_set(vlan for vlan, item in entries.items() if item.get("shutdown") is True),
        filtered=unite(_list_filtered(configuration)),
        # Data without any VLAN leaves them to be managed by hand.
        may_have_others=mode in ("server", "client") or not entries,
        tags_native=get_object(configuration, "vlan").get("dot1q_tag_native") is True,
        vtp_mode=mode,
        vtp_domain=str(vtp.get("domain", "")),
        names={vlan: str(item["name"]) for vlan, item in entries.items() if "name" in item},
    )


def _list_filtered(configuration: JsonObject) -> Iterator[VlanSet]:
    """Yield the VLANs of each filter whose map only drops. A map that matches IP also drops the IP that it misses."""
    entries = get_objects(configuration, "vlan", "access_maps")
    for item in get_objects(configuration, "vlan", "filters"):
        own = [entry for entry in entries if entry.get("name") == item.get("name")]
        concerns_ipv4 = any("match_ipv4_addresses" in entry for entry in own)
        if concerns_ipv4 and all(entry.get("action") == "drop" for entry in own):
            yield read_vlans(item.get("vlan_lists"))


def _read_priorities(spanning_tree: JsonObject) -> dict[int, VlanSet]:
    """Return the VLANs of each spanning-tree priority that is better than the default. The lowest wins the root."""
    priorities: dict[int, VlanSet] = defaultdict(int)
    if spanning_tree.get("mode") == "mst":
        # `spanning-tree mst 1-2 priority 4096` names instances, and `instance 1 vlan 10-20` gives those their VLANs.
        mapped = get_objects(spanning_tree, "mst_instances")
        instances = {read_number(item.get("id")): read_vlans(item.get("vlans")) for item in mapped}
        # Instance 0 has every VLAN that no other instance has.
        instances[0] = ALL_VLANS & ~unite(vlans for number, vlans in instances.items() if number)
        for item in get_objects(spanning_tree, "mst_priorities"):
            for first, last in _INSTANCES.findall(str(item.get("instances"))):
                own = (vlans for number, vlans in instances.items() if int(first) <= number <= int(last or first))
                priorities[read_number(item.get("priority"), _DEFAULT_PRIORITY)] |= unite(own)
    else:
        # The other modes have a tree for each VLAN: `spanning-tree vlan 10-20 priority 4096`.
        for item in get_objects(spanning_tree, "vlans"):
            vlans = read_vlans(item.get("vlans") or item.get("id"))
            priorities[read_number(item.get("priority"), _DEFAULT_PRIORITY)] |= vlans
    return {priority: vlans for priority, vlans in priorities.items() if priority < _DEFAULT_PRIORITY and vlans}


def _read_dhcp(configuration: JsonObject) -> Dhcp:
    dhcp = get_object(configuration, "dhcp")
    pools = get_objects(configuration, "dhcp_pools")
    arp = get_object(configuration, "arp")
    # An ARP access list admits hosts that have no lease, and its entries have no key in the data.
    filters = (vlans for item in get_objects(arp, "inspection_filters") for vlans in get_objects(item, "vlans"))
    filtered = unite(read_vlans({key: item[key] for key in ("ids", "ranges") if key in item}) for item in filters)
    service = get_object(configuration, "service")
    excluded = [pool for pool in pools if _is_excluded(pool, get_objects(dhcp, "excluded_addresses"))]
    return Dhcp(
        is_enabled=service.get("dhcp_config", service.get("dhcp")) is not False,
        pools=select_ips(pool.get("network_number") for pool in pools if pool not in excluded),
        excluded_pools=select_ips(pool.get("network_number") for pool in excluded),
        routers=select_ips(router for pool in pools for router in get_list(pool, "default_routers")),
        snooped=read_vlans(dhcp.get("snooping_vlans")) if dhcp.get("snooping") is True else 0,
        inspected=read_vlans(arp.get("inspection_vlan")) & ~filtered,
        adds_option_82=dhcp.get("snooping_information_option") is not False,
        accepts_option_82=dhcp.get("relay_information_trust_all") is True,
        snoops_option_82=dhcp.get("snooping_information_option_allow_untrusted") is True,
    )


def _is_excluded(pool: JsonObject, exclusions: Sequence[JsonObject]) -> bool:
    """Return True if `ip dhcp excluded-address` leaves a pool no address but those of its routers."""
    subnet = read_pool_subnet(pool)
    if subnet is None or not exclusions or "secondary_networks" in pool:
        return False
    routers = (parse_address(str(router)) for router in get_list(pool, "default_routers"))
    taken = [(address, address) for address in (subnet.first, subnet.last, *routers)]
    for item in exclusions:
        if item.get("vrf") == pool.get("vrf"):
            taken.append((parse_address(get_str(item, "from")), parse_address(str(item.get("to", item.get("from"))))))
    return any(first <= subnet.first and subnet.last <= last for first, last in join_ranges(taken))
