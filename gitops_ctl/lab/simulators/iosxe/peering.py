"""Derives the HSRP and VRRPv3 groups and the EIGRP neighbors of simulated switches, for IPv4.

Two interfaces hear each other if cables, and the VLANs of the switches between them, connect them. The state follows a
change at once, and the highest priority always wins. VRRPv2 has no state, because Cisco's model knows only version 3.
"""

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Interface
from typing import Any, Final, NamedTuple, Protocol

from gitops_ctl.lab.simulators.links import State, index_switch_interfaces, list_carried_vlans
from gitops_ctl.lab.simulators.netconf.tree import Tree, get_node

_DEFAULT_WEIGHTS: Final = {"K1": "1", "K2": "0", "K3": "1", "K4": "0", "K5": "0"}


class CabledSwitch(Protocol):
    """A switch, with the switch and the port at the far end of each of its cabled ports."""

    far_ends: dict[str, tuple[CabledSwitch, str]]

    def peek_running(self) -> Tree: ...

    def observe_links(self) -> State: ...


class _Interface(NamedTuple):
    native: Tree
    name: str
    settings: Tree
    address: IPv4Interface


class _Group(NamedTuple):
    """One router of a group. It hears those that have the same `agreement`."""

    priority: int
    address: IPv4Address
    number: str
    virtual: str
    agreement: tuple[object, ...]
    settings: Tree


def observe_peering(switch: CabledSwitch) -> State:
    """Return the keys `hsrp`, `vrrp` and `eigrp` of a switch's operational state."""
    native = switch.peek_running().get("native", {})
    instances = list(_list_eigrp_instances(native))
    state: State = {"hsrp": [], "vrrp": [], "eigrp": [key | {"interfaces": []} for key, _ in instances]}
    segments = _Segments()

    for name, settings in index_switch_interfaces(native).items():
        if not (instances or "standby" in settings or "vrrp" in settings):
            continue
        if (own := _find_interface(switch, name)) is None:
            continue
        is_up = segments.is_up(switch, name)
        peers = [peer for peer in segments.list_heard(switch, name) if peer.address.ip in own.address.network]
        state["hsrp"] += _elect_hsrp(own, peers, is_up=is_up)
        state["vrrp"] += _elect_vrrp(own, peers, is_up=is_up)
        for record, (key, instance) in zip(state["eigrp"], instances, strict=True):
            if is_up and (hello := _build_hello(own, key, instance)):
                neighbors = [str(peer.address.ip) for peer in peers if hello in _list_hellos(peer)]
                hold_s = _get_eigrp_hold_s(own, key, instance)
                record["interfaces"].append({"name": name, "holdS": hold_s, "neighbors": neighbors})
    return {key: records for key, records in state.items() if records}


def _find_interface(switch: CabledSwitch, name: str) -> _Interface | None:
    """Return an interface of a switch if it has a valid address."""
    native = switch.peek_running().get("native", {})
    settings = index_switch_interfaces(native).get(name, {})
    primary = get_node(settings, "ip", "address", "primary") or {}
    if not primary.keys() >= {"address", "mask"}:
        return None
    try:
        address = IPv4Interface(f"{primary['address']}/{primary['mask']}")
    except ValueError:  # the YANG model takes any address as a mask
        return None
    return _Interface(native, name, settings, address)


class _Segments:
    """Finds the interfaces that share a cable or a VLAN. It observes the links of each switch once."""

    def __init__(self) -> None:
        self._up: dict[CabledSwitch, set[str]] = {}

    def is_up(self, switch: CabledSwitch, name: str) -> bool:
        if switch not in self._up:
            self._up[switch] = {item["name"] for item in switch.observe_links()["interfaces"] if item["oper"] == "up"}
        return name in self._up[switch]

    def list_heard(self, switch: CabledSwitch, name: str) -> Iterator[_Interface]:
        """Yield the interfaces of other switches that get the multicasts of this one."""
        if not self.is_up(switch, name):
            return
        if name in switch.far_ends:
            ends = [switch.far_ends[name]]
        else:
            ends = [(other, name) for other in self._list_switches_in_vlan(switch, name)]
        for other, far_name in ends:
            if self.is_up(other, far_name) and (interface := _find_interface(other, far_name)):
                yield interface

    def _list_switches_in_vlan(self, switch: CabledSwitch, vlan: str) -> list[CabledSwitch]:
        reached = [switch]
        for near in reached:
            for port, (far, far_port) in near.far_ends.items():
                if far not in reached and self._carries(near, port, vlan) and self._carries(far, far_port, vlan):
                    reached.append(far)
        return reached[1:]

    def _carries(self, switch: CabledSwitch, port: str, vlan: str) -> bool:
        return self.is_up(switch, port) and vlan in list_carried_vlans(switch.peek_running().get("native", {}), port)


def _list_entries(tree: Tree, *path: str) -> list[Tree]:
    return list((get_node(tree, *path) or {}).values())


def _list_hsrp_groups(interface: _Interface) -> Iterator[_Group]:
    version = get_node(interface.settings, "standby", "version") or "1"
    for entry in _list_entries(interface.settings, "standby", "standby-list"):
        if virtual := get_node(entry, "ip-config", "address") or get_node(entry, "ip", "address"):
            number = entry["group-number"]
            agreement = (number, version, entry.get("authentication") or None)
            yield _Group(int(entry.get("priority", 100)), interface.address.ip, number, virtual, agreement, entry)


def _list_vrrp_groups(interface: _Interface) -> Iterator[_Group]:
    for entry in _list_entries(interface.settings, "vrrp", "vrrp-group"):
        family = get_node(entry, "address-family", "ipv4")
        if virtual := get_node(family, "address", "primary", "address"):
            number = entry["group-id"]
            agreement = (number, virtual, "shutdown" in family)
            yield _Group(int(family.get("priority", 100)), interface.address.ip, number, virtual, agreement, family)


def _rank_routers(own: _Group, others: list[_Group]) -> list[str]:
    """Return the addresses of a group's routers, the best first."""
    ranks = [(group.priority, group.address) for group in (own, *others) if group.agreement == own.agreement]
    return [str(address) for _, address in sorted(ranks, reverse=True)]


def _elect_hsrp(own: _Interface, peers: list[_Interface], *, is_up: bool) -> Iterator[State]:
    others = [group for peer in peers for group in _list_hsrp_groups(peer)]
    for group in _list_hsrp_groups(own):
        record = {"interface": own.name, "group": group.number, "virtual": group.virtual, "state": "init"}
        if is_up:
            roles = dict(zip(_rank_routers(group, others), ("active", "standby"), strict=False))
            record["state"] = roles.get(str(group.address), "listen")
            record |= {role: address for address, role in roles.items()}
        yield record


def _elect_vrrp(own: _Interface, peers: list[_Interface], *, is_up: bool) -> Iterator[State]:
    others = [group for peer in peers for group in _list_vrrp_groups(peer)]
    for group in _list_vrrp_groups(own):
        record: State = {"interface": own.name, "group": group.number, "virtual": group.virtual, "state": "init"}
        record["priority"] = group.priority
        record["intervalMs"] = int(get_node(group.settings, "timers", "advertise") or 1000)
        if is_up and "shutdown" not in group.settings:
            routers = _rank_routers(group, others)
            record["master"] = routers[0]
            record["state"] = "master" if routers[0] == str(group.address) else "backup"
            if record["state"] == "master":
                record["reason"] = "preempt" if len(routers) > 1 else "master-no-response"
        yield record


def _list_eigrp_instances(native: Tree) -> Iterator[tuple[State, Tree]]:
    """Yield the AS and VRF, and the settings, of each instance. A named process hands its `shutdown` down."""
    for form in ("classic-mode", "named-mode"):
        for process in _list_entries(native, "router", "router-eigrp", "eigrp", form):
            families = get_node(process, "address-family", "ipv4") or {}
            instances = [instance for entries in families.values() for instance in entries.values()]
            if form == "classic-mode":
                instances.append(process)
            elif process.get("shutdown") == "true":
                instances = [instance | {"shutdown": "true"} for instance in instances]
            for instance in instances:
                if "autonomous-system" in instance:
                    yield {"as": instance["autonomous-system"], "vrf": instance.get("vrf", "")}, instance


def _list_hellos(interface: _Interface) -> list[tuple[object, ...]]:
    return [_build_hello(interface, *instance) for instance in _list_eigrp_instances(interface.native)]


def _build_hello(interface: _Interface, key: State, instance: Tree) -> tuple[object, ...]:
    """Return what two neighbors must agree on (RFC 7868, 5.3.2), or nothing if the interface sends no hellos."""
    named = _merge_interface_settings(interface, instance)
    passive = instance.get("passive-interface", {})
    silencers = (
        instance.get("shutdown"),
        named.get("shutdown"),
        named.get("passive-interface"),
        passive.get("default"),
    )
    if "true" in silencers or (interface.name,) in passive.get("interface", {}):
        return ()
    if key["vrf"] != (get_node(interface.settings, "vrf", "forwarding") or ""):
        return ()
    networks = [entry for entries in instance.get("network", {}).values() for entry in entries.values()]
    if not any(_covers(network, interface.address.ip) for network in networks):
        return ()

    weights = get_node(instance, "metric", "weights") or {}
    authentication = named.get("authentication") or get_node(interface.settings, "ip", "authentication-eigrp")
    return key["as"], [weights.get(name, default) for name, default in _DEFAULT_WEIGHTS.items()], bool(authentication)


def _merge_interface_settings(interface: _Interface, instance: Tree) -> dict[str, Any]:
    entries = instance.get("af-interface", {})
    settings = dict(entries.get(("default",), {}))
    if own := entries.get((interface.name,)):
        # The datastore omits `no passive-interface`, which is the model's default.
        settings |= {"passive-interface": "false"} | own
    return settings


def _covers(network: Tree, address: IPv4Address) -> bool:
    base = int(IPv4Address(network["ipv4-address"]))
    host_bits = (24, 24, 16, 8)[base >> 30] if base else 32  # by the class of the address
    wildcard = int(IPv4Address(network.get("wildcard", 2**host_bits - 1)))
    return base | wildcard == int(address) | wildcard


def _get_eigrp_hold_s(interface: _Interface, key: State, instance: Tree) -> int:
    classic = get_node(interface.settings, "ip", "hold-time-eigrp", "hold-time", (key["as"],), "hold-time-value")
    return int(_merge_interface_settings(interface, instance).get("hold-time") or classic or 15)
