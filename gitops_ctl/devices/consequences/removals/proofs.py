"""Shows for some edits that nothing uses what they take away, or that a second server, path or session remains."""

from collections.abc import Iterator, Sequence
from functools import cached_property

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.gateways import has_other_interface
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.removals.data import SwitchData, open_data
from gitops_ctl.devices.consequences.removals.edits import Action, DataEdit
from gitops_ctl.devices.consequences.removals.keys import COMPUTED_IN_BGP, has_key
from gitops_ctl.devices.consequences.removals.values import (
    admits_the_rest,
    matches_only_prefixes,
    read_entry,
    read_prefix,
    select_values,
    sets_only_preferences,
)
from gitops_ctl.devices.consequences.routing.bgp_proof import keeps_bgp_routes
from gitops_ctl.devices.consequences.routing.segments import TRANSIT_LENGTH
from gitops_ctl.devices.consequences.routing.summary import (
    DEFAULT_ROUTE,
    STATIC,
    Prefix,
    StaticRoute,
    format_address,
    parse_address,
    parse_subnet,
)
from gitops_ctl.devices.consequences.switch import Interface, Port
from gitops_ctl.devices.consequences.vlans import has_vlan


class EditProofs:
    """The proofs for the edits of one switch. Each returns True if nothing is lost by an edit."""

    def __init__(self, change: NetworkChange, device: str) -> None:
        self._change = change
        self._device = device
        self._old = change.before.switches[device]
        self._new = change.after.switches[device]

    @cached_property
    def _old_data(self) -> SwitchData:
        return open_data(self._old.data)

    @cached_property
    def _new_data(self) -> SwitchData:
        return open_data(self._new.data)

    def has_no_ike(self, edit: DataEdit) -> bool:
        return get_object(self._new_data.sections, "crypto").keys().isdisjoint(("ikev2", "isakmp"))

    def keeps_another(self, edit: DataEdit) -> bool:
        return edit.keeps_sibling

    # Ports

    def find_port(self, edit: DataEdit) -> Port | None:
        """Return the settings that the port of an edit has afterwards; None if it is no Ethernet port."""
        found = self._new.find_port(edit.interface.name) if edit.interface else None
        return found[1].settings if found else None

    def has_known_list(self, edit: DataEdit) -> bool:
        if edit.interface is None or not edit.interface.is_modelled:
            return False
        names = set(self._select_new(edit))
        lists = get_object(self._new_data.sections, "access_lists")
        return names <= {str(item.get("name")) for kind in lists for item in get_objects(lists, kind)}

    def _select_new(self, edit: DataEdit) -> list[str]:
        """Return the values that the key of an edit has on its interface afterwards."""
        interface = self._new_data.interfaces.get(edit.interface.name) if edit.interface else None
        return select_values(interface.settings, edit.key.split(".")[1:]) if interface else []

    def stays_open(self, edit: DataEdit) -> bool:
        if port := self.find_port(edit):
            return not port.is_closed or self._select_new(edit) == ["multi-auth"]
        down = self._change.before.get_sample(self._device).down
        return not any(port.is_closed and not port.is_shut for name, port in self._new.list_ports() if name not in down)

    def has_bindings(self, edit: DataEdit) -> bool:
        port = self.find_port(edit)
        return port is not None and bool(port.host_vlans) and not port.host_vlans & ~self._new.dhcp.snooped

    def inspects_known_hosts(self, edit: DataEdit) -> bool:
        """The model judges the switch's own desks, and its links to managed switches."""
        after = self._change.after
        vlans = self._new.dhcp.inspected & ~self._old.dhcp.inspected & ~self._new.dhcp.snooped & after.named_vlans
        cabled = (end.settings for end, far, _ in after.ends.get(self._device, {}).values() if far.switch is None)
        ports = (*cabled, *(port for _, port in after.list_open_trunks(self._device)))
        return not any(port.mode == "trunk" and port.allowed & vlans and not port.trusts_arp for port in ports)

    def is_edge(self, edit: DataEdit) -> bool:
        port = self.find_port(edit)
        return port is not None and bool(port.host_vlans) and port.is_edge

    def keeps_phones(self, edit: DataEdit) -> bool:
        """A phone learns its VLAN by CDP or LLDP. The model judges a move to another voice VLAN."""
        if edit.interface is None:
            return not any(port.voice_vlan for _, port in self._new.list_ports())
        found = self._old.find_port(edit.interface.name)
        vlan = found[1].settings.voice_vlan if found else 0
        return edit.action is not Action.REMOVES or not has_vlan(self._new.forwarded_vlans, vlan)

    # Addresses

    def is_subnet_judged(self, edit: DataEdit) -> bool:
        """The model judges the gateway of a VLAN, and a subnet between managed routers."""
        if edit.interface is None or not edit.interface.is_modelled:
            return False
        old = self._old.find_interface(edit.interface.name)
        if old is None or not old.ipv4 or old.is_management_port:
            return old is None or old.is_management_port
        if old.name.startswith("Loopback"):
            return not self._is_named(old)

        new = self._new.find_interface(old.name)
        subnet = parse_subnet(old.ipv4[0].text)
        is_wider = edit.key.endswith("address_mask") and new and all(map(new.has_subnet_of, _list_ends(subnet)))
        if new is not None and edit.key.startswith("interface.ipv4.secondary"):
            return all(
                new.has_subnet_of(address.ip) or self._change.after.find_owners(address.ip) for address in old.secondary
            )
        is_gateway = (
            old.vlan and not _is_transit(old) and not edit.key.endswith(("_vlan_id", "_native", "vrf_forwarding"))
        )
        is_shared = _is_transit(old) and any(self._list_peers(self._change.before, old))
        is_removed = new is None or new.is_shut or not new.ipv4
        # The hosts keep the other gateway, so the model finds nothing. But an address of this router is gone.
        if is_gateway and new and not is_removed and not new.has_subnet_of(old.ipv4[0].ip):
            is_gateway = not any(self._list_peers(self._change.after, old))
        return bool(is_wider or is_gateway or is_shared or (is_removed and self.keeps_other_link(old)))

    def _is_named(self, loopback: Interface) -> bool:
        """Return True if a setting names a loopback or its address, or a protocol announces it."""
        names = {loopback.name, *(address.ip for address in loopback.ipv4)}
        members = (member.interface for process in self._old.forwarding.processes for member in process.members)
        if loopback.name in members or not names.isdisjoint(self._new_data.used_names):
            return True
        neighbors = (item for switch in self._change.after.switches.values() for item in switch.routing.neighbors)
        return any(item.address in names for item in neighbors)

    def keeps_other_link(self, link: Interface) -> bool:
        """Return True if all that is routed over a link to another router has a second way."""
        if not _is_transit(link):
            return False
        if any(
            get_str(item.settings, "tunnel_source") in (link.name, link.ipv4[0].ip)
            for item in self._new_data.interfaces.values()
        ):
            return False
        cabled = self._change.before.ends.get(self._device, {}).get(link.port)
        for end, far, cable in self._change.after.ends.get(self._device, {}).values():
            is_parallel = cabled and far.device == cabled[1].device and end.port != link.port and not cable.faults
            if is_parallel and (other := self._new.find_interface(end.interface)) and other.vrf == link.vrf:
                return True

        def is_over_link(route: StaticRoute) -> bool:
            return route.interface == link.name or link.has_subnet_of(format_address(route.next_hop))

        if self._sends_hellos(link):
            return False
        routed = {(item.vrf, item.prefix) for item in self._old.forwarding.static_routes if is_over_link(item)}
        others = (item for item in self._new.forwarding.static_routes if not is_over_link(item))
        kept = {(item.vrf, item.prefix) for item in others if self._is_live(item)}
        has_session = any(map(link.has_subnet_of, _list_sessions(self._old_data)))
        return routed <= kept and (not has_session or keeps_bgp_routes(self._change))

    def keeps_gateway(self, edit: DataEdit) -> bool:
        """A router may leave an HSRP or VRRP group whose address a managed one keeps."""
        name = edit.interface.name if edit.interface else ""
        old = self._old.find_interface(name)
        new = self._new.find_interface(name)
        if old is None or not old.virtual:
            return True
        if new is not None and set(new.virtual) < set(old.virtual):
            return all(self._change.after.find_owners(ip) for ip in old.virtual)
        return self.agrees_with_neighbors(edit)

    def has_managed_gateway(self, edit: DataEdit) -> bool:
        gateway = self._new.routing.default_gateway
        return not gateway or self._new.routes or bool(self._change.after.find_owners(gateway))

    def keeps_pool(self, edit: DataEdit) -> bool:
        pool = edit.items[0]
        subnet = read_prefix(pool, "network_number", "network_mask")
        if subnet is None:  # the reservation of one host
            return edit.is_item_gone and "host_number" in pool
        is_retired = subnet in self._change.before.subnets and subnet not in self._change.after.subnets
        # A default route to a provider leads to no relay.
        if is_retired or not self._may_reach(subnet, is_inside=self._translates):
            return True

        pools = get_objects(self._new_data.sections, "dhcp_pools")
        new = next((item for item in pools if item.get("network_number") == pool.get("network_number")), None)
        if new is None:
            others = (switch for name, switch in self._change.after.switches.items() if name != self._device)
            has_pool = any(pool.get("network_number") in switch.dhcp.pools for switch in others)
            return has_pool or self._has_known_relay(subnet)
        return self._keeps_pool_value(edit.key.split(".")[1:], pool, new, subnet)

    def _keeps_pool_value(self, keys: Sequence[str], old: JsonObject, new: JsonObject, subnet: Prefix) -> bool:
        if keys == ["name"] or select_values(old, keys) == select_values(new, keys):  # it is only renamed
            return True
        if keys == ["network_mask"]:
            wider = read_prefix(new, "network_number", "network_mask")
            return wider is not None and wider.length < subnet.length
        routers = [ip for ip in map(str, get_list(new, "default_routers")) if subnet.has(parse_address(ip))]
        if keys == ["default_routers"]:
            return any(map(self._change.after.find_owners, routers[:1]))
        pools = (item for switch in self._change.before.switches.values() for item in switch.forwarding.pools)
        known = {format_address(server) for item in pools for server in item.name_servers}
        return keys == ["dns_servers"] and not known.isdisjoint(select_values(new, keys))

    def keeps_relay(self, edit: DataEdit) -> bool:
        interface = self._new.find_interface(edit.interface.name) if edit.interface else None
        if interface is None or not interface.ipv4:
            return edit.keeps_sibling
        has_pool = any(map(interface.has_subnet_of, self._new.dhcp.pools))
        return has_pool or not self._known_helpers.isdisjoint(interface.helpers)

    def _has_known_relay(self, subnet: Prefix) -> bool:
        helpers = {ip for _, item in self._change.after.subnets.get(subnet, ()) for ip in item.helpers}
        return any(not self._change.after.find_owners(ip) for ip in helpers & self._known_helpers)

    @cached_property
    def _known_helpers(self) -> set[str]:
        """The servers to which some interface relayed before the change. A new address may be mistyped."""
        switches = self._change.before.switches.values()
        return {ip for switch in switches for item in switch.interfaces if not item.is_shut for ip in item.helpers}

    # Routes

    def routes_nothing(self, edit: DataEdit) -> bool:
        return not self._old.routes or not has_other_interface(self._new)

    def keeps_route(self, edit: DataEdit) -> bool:
        prefix = read_prefix(edit.items[0], "prefix", "mask")
        vrf = get_str(edit.items[0], "vrf")
        old = [item for item in self._old.forwarding.static_routes if (item.prefix, item.vrf) == (prefix, vrf)]
        if prefix is None or not any(map(self._is_live, old)):  # it leads nowhere, or its link goes too and is judged
            return bool(old)

        # The routes that are left for the whole prefix; the longest ones decide.
        wider = [
            item
            for item in self._new.forwarding.static_routes
            if item.vrf == vrf and item.prefix.length <= prefix.length and item.prefix.has(prefix.first)
            if self._is_live(item)
        ]
        length = max((item.prefix.length for item in wider), default=0)
        nearest = [item for item in wider if item.prefix.length == length]
        ways = {(item.next_hop, item.interface) for item in old}
        new_hops = [item.next_hop for item in nearest if (item.next_hop, item.interface) not in ways]
        if nearest and not new_hops and (length == prefix.length or not self._is_announced(prefix)):
            return edit.action is not Action.RESTRICTS or len(nearest) > 1 or prefix == DEFAULT_ROUTE

        # The model follows the way out, and the traffic between managed routers to managed subnets.
        if length == prefix.length and not all(map(self._is_managed, new_hops)):
            return False
        if prefix == DEFAULT_ROUTE:
            return bool(nearest) or self.keeps_default_source(edit)
        is_inside = all(self._is_managed(item.next_hop) for item in old)
        return is_inside and any(map(prefix.overlaps, self._change.after.subnets))

    def _may_reach(self, prefix: Prefix, *, is_inside: bool) -> bool:
        """Return False for addresses that are nowhere. With `is_inside`, they cannot be behind a default route."""
        routes = (item.prefix for item in self._new.forwarding.static_routes)
        known = (*(item for item in routes if not is_inside or item != DEFAULT_ROUTE), *self._change.after.subnets)
        return self._new.routing.has_other_routes or any(map(prefix.overlaps, known))

    @property
    def _translates(self) -> bool:
        return any(item.translates for item in self._new.forwarding.features.values())

    def _is_announced(self, prefix: Prefix) -> bool:
        """Return True if a protocol may pass the static route to a prefix on."""
        family = get_object(self._old_data.sections, "routing", "bgp", "address_family", "ipv4_unicast")
        tables = [family, *get_objects(family, "vrfs")]
        is_in_bgp = format_address(prefix.first) in select_values(tables, ["networks", "network"])
        is_in_igp = any(STATIC in process.redistributed for process in self._old.forwarding.processes)
        return is_in_igp or is_in_bgp or bool(select_values(tables, ["redistribute", "static"]))

    def _is_managed(self, address: int) -> bool:
        return bool(self._change.after.find_owners(format_address(address)))

    def _is_live(self, route: StaticRoute) -> bool:
        """Return False if the next hop of a route is certainly out of reach after the change."""
        live = [item for item in self._new.interfaces if not item.is_shut]
        if not route.next_hop:
            known = self._new_data.interfaces.get(route.interface)
            return known is None or not known.is_shut
        if any(item.is_leased or item.has_subnet_of(format_address(route.next_hop)) for item in live):
            return True
        if any(item.has_subnet_of(format_address(route.next_hop)) for item in self._old.interfaces):
            return False
        others = (item.prefix for item in self._new.forwarding.static_routes if item.prefix != DEFAULT_ROUTE)
        has_tunnels = not all(item.is_modelled for item in self._new_data.interfaces.values())
        return has_tunnels or self._new.routing.has_other_routes or any(item.has(route.next_hop) for item in others)

    def keeps_process(self, edit: DataEdit) -> bool:
        """A process may be written anew, as in the named mode of EIGRP. What it loses by that is judged."""
        names = {process.name for process in self._new.forwarding.processes}
        is_kept = names.issuperset(process.name for process in self._old.forwarding.processes)
        return is_kept and edit.key.endswith(("_processes.autonomous_system", "_processes.name"))

    def keeps_default_source(self, edit: DataEdit) -> bool:
        """The model follows a default route to managed neighbors. The router behind its next hop needs none."""
        processes = (item for switch in self._change.after.switches.values() for item in switch.forwarding.processes)
        if edit.key.startswith("routing.ospf") and any(item.originates_default for item in processes):
            return True
        defaults = (item for item in self._old.forwarding.static_routes if item.prefix == DEFAULT_ROUTE)
        hops = [format_address(item.next_hop) for item in defaults]
        return all(
            any(map(link.has_subnet_of, hops)) or any(self._list_peers(self._change.before, link))
            for link in self._old.interfaces
            if _is_transit(link)
            and (self._sends_hellos(link) or any(map(link.has_subnet_of, self._old.routing.next_hops)))
        )

    def _sends_hellos(self, link: Interface) -> bool:
        members = (member for process in self._old.forwarding.processes for member in process.members)
        return any(member.interface == link.name and not member.passive_pointer for member in members)

    def _keeps_bgp_routes(self, edit: DataEdit) -> bool:
        is_binding = has_key("routing.bgp*.route_maps", edit.key) and not edit.is_item_gone
        if is_binding and not matches_only_prefixes(self._new_data.sections, str(edit.items[-1].get("name"))):
            return False
        return self._is_for_ipv4(edit) and has_key(COMPUTED_IN_BGP, edit.key) and keeps_bgp_routes(self._change)

    def _is_for_ipv4(self, edit: DataEdit) -> bool:
        # A neighbor of another family has its session here too.
        families = get_object(self._old_data.sections, "routing", "bgp", "address_family").keys()
        is_family_own = ".ipv4_unicast." in edit.key or families <= {"ipv4_unicast"}
        return is_family_own and not any(":" in str(item.get("ip")) for item in edit.items)

    def keeps_session(self, edit: DataEdit) -> bool:
        if self._is_open_policy(edit) or self._keeps_bgp_routes(edit):
            return True
        if ".neighbors" not in edit.key:
            return not _list_sessions(self._old_data)
        ip = str(next((item["ip"] for item in edit.items if "ip" in item), ""))
        if ip not in _list_sessions(self._old_data):  # it was shut down, or is new
            return True
        return ip not in _list_sessions(self._new_data) and self._is_for_ipv4(edit) and keeps_bgp_routes(self._change)

    def _is_open_policy(self, edit: DataEdit) -> bool:
        """Return True if an edit binds or unbinds a route map for preferences, or binds a list that names what it denies."""
        name = str(edit.items[-1].get("name")) if edit.items else ""
        sections = (self._old_data if edit.is_item_gone else self._new_data).sections
        if has_key("routing.bgp*.route_maps", edit.key):
            return sets_only_preferences(sections, name)
        return edit.key.endswith(".prefix_lists") and admits_the_rest(sections, name)

    # Lists

    def keeps_filtered(self, edit: DataEdit) -> bool:
        is_only_for_bgp = bool(edit.items) and not self._new_data.without_bgp.is_used(edit.key, edit.items[0])
        if is_only_for_bgp and edit.key.startswith("route_maps"):
            name = str(edit.items[0].get("name"))
            if all(sets_only_preferences(data.sections, name) for data in (self._old_data, self._new_data)):
                return True
        return self._keeps_permit(edit) or (is_only_for_bgp and self._keeps_bgp_routes(edit))

    def _keeps_permit(self, edit: DataEdit) -> bool:
        if len(edit.items) != 2 or not edit.key.startswith(("access_lists", "prefix_lists")):
            return False
        definition, entry = edit.items
        if entry.get("action") == "deny":
            is_aimed = not get_object(entry, "destination").keys().isdisjoint(("prefix", "host"))
            return is_aimed and edit.key.endswith(".entries")

        old = read_entry(entry)
        if old is None:
            return False
        rules = get_object(self._new_data.sections, "nat")
        is_for_nat = any(str(definition.get("name")) in select_values(rule, ["id"]) for rule in rules.values())
        if not self._may_reach(old.prefix, is_inside=is_for_nat):
            return True

        path = edit.key.split(".")[: 2 if edit.key.startswith("access_lists") else 1]
        lists = (
            item for item in get_objects(self._new_data.sections, *path) if item.get("name") == definition.get("name")
        )
        entries = (other for item in lists for key in ("entries", "seqs") for other in get_objects(item, key))
        permits = (read_entry(other) for other in entries if other.get("action") == "permit")
        # A `deny` that an entry moves behind may take its traffic.
        has_deny = "deny" in select_values(definition, ["entries", "action"]) + select_values(
            definition, ["seqs", "action"]
        )
        return (not has_deny or not edit.is_item_gone) and any(new and new.covers(old) for new in permits)

    # Settings that neighbors share

    def agrees_with_neighbors(self, edit: DataEdit) -> bool:
        """Return True if there are managed neighbors, and all have the same value afterwards."""
        after = self._change.after
        keys = edit.key.removeprefix("interface.").split(".")
        if edit.interface is None:
            far_ends = [far for _, far, link in after.ends.get(self._device, {}).values() if link.vlans]
            if any(far.switch is None and far.device not in after.routers for far in far_ends):
                return False
            own = self._new_data.sections
            others = [open_data(far.switch.data).sections for far in far_ends if far.switch]
        else:
            interface = self._new.find_interface(edit.interface.name)
            peers = self._list_peers(after, interface) if interface else ()
            own = self._new_data.interfaces[edit.interface.name].settings
            found = (open_data(after.switches[name].data).interfaces.get(peer.name) for name, peer in peers)
            others = [item.settings for item in found if item]
        return bool(others) and all(select_values(item, keys) == select_values(own, keys) for item in others)

    def agrees_on_region(self, edit: DataEdit) -> bool:
        return not (self._old.runs_mst and self._new.runs_mst) or self.agrees_with_neighbors(edit)

    def agrees_on_keys(self, edit: DataEdit) -> bool:
        return edit.keeps_sibling or self.agrees_with_neighbors(edit)

    def _list_peers(self, network: Network, own: Interface) -> Iterator[tuple[str, Interface]]:
        """Yield the interfaces that other managed routers have in the subnet of one."""
        found = network.subnets.get(parse_subnet(own.ipv4[0].text), ()) if own.ipv4 else ()
        return ((name, item) for name, item in found if name != self._device and network.switches[name].routes)


def _is_transit(interface: Interface) -> bool:
    is_link = bool(interface.ipv4) and not interface.name.startswith("Loopback")
    return is_link and parse_subnet(interface.ipv4[0].text).length >= TRANSIT_LENGTH


def _list_sessions(data: SwitchData) -> set[str]:
    """Return the address of each BGP neighbor that is not shut down, in any family."""
    bgp = get_object(data.sections, "routing", "bgp")
    shut = {item.get("name") for item in get_objects(bgp, "peer_groups") if item.get("shutdown") is True}
    tables = (bgp, *get_objects(bgp, "address_family", "ipv4_unicast", "vrfs"))
    neighbors = (item for table in tables for item in get_objects(table, "neighbors"))
    return {
        str(item.get("ip")) for item in neighbors if not item.get("shutdown") and item.get("peer_group") not in shut
    }


def _list_ends(subnet: Prefix) -> tuple[str, str]:
    return format_address(subnet.first), format_address(subnet.last)
