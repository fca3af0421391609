"""Derives the operational state of a simulated device's interfaces from its configuration and its cables.

The given state lists the physical ports. The state of bundles, subinterfaces and VLAN interfaces that it does not list
follows from their ports. These keys of the state name ports with a special condition:

    darkPorts       have no link
    disabledPorts   are error-disabled. Without this key, a switch reports no errors of ports, as a router with IOS-XE.
    unbundledPorts  have a link, but no agreement by LACP
    standbyPorts    are spare members of their bundle
    blockedPorts    are blocked by spanning tree
    assignedVlans   the VLAN that RADIUS has given to a port
"""

import re
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any, Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.converters import parse_vlans
from gitops_ctl.lab.simulators.iosxe.etherchannel import is_suspended
from gitops_ctl.lab.simulators.iosxr.configuration import find_all, get_text, index_interfaces
from gitops_ctl.lab.simulators.netconf.tree import Tree, get_node

State = dict[str, Any]

_BUNDLE: Final = re.compile(r"(?:Port-channel|Bundle-Ether)\d+")
_GATEWAY: Final = re.compile(r"(?:Vlan|BVI)\d+")
_EVERY_VLAN: Final = "*"
_PARTNER: Final = "00:00:5e:00:53:01"
_LACP_STATES: Final = {"active": "bndl", "standby": "hot-sby", "negotiating": "susp", "configured": "down"}


@dataclass(slots=True)
class _Settings:
    """What a simulated device's configuration says about one interface.

    Attributes:
        is_held_down: it is down without being shut down itself, as is the interface of a VLAN that is shut down.
        is_held_up: a VLAN interface stays up without a forwarding port.
        is_suspended: a member differs from its port channel.
        gateways: the VLAN interfaces or BVIs that the port carries.
    """

    is_shut: bool = False
    is_held_down: bool = False
    is_held_up: bool = False
    is_suspended: bool = False
    bundle: str = ""
    min_links: int = 1
    gateways: Collection[str] = ()
    address: str = ""


@dataclass(slots=True)
class _Links:
    state: State
    settings: dict[str, _Settings]
    listed: dict[str, State] = field(init=False)
    _opers: dict[str, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.listed = {record["name"]: record for record in self.state["interfaces"]}

    def find_oper(self, name: str) -> str:
        if name not in self._opers:
            self._opers[name] = self._compute_oper(name, self.settings.get(name, _Settings()))
        return self._opers[name]

    def _compute_oper(self, name: str, own: _Settings) -> str:
        parent = name.rpartition(".")[0]
        if own.is_shut or name in self.state.get("disabledPorts", ()):
            return "shut" if own.is_shut else "disabled"
        if own.is_held_down or name in self.state.get("darkPorts", ()) or (parent and self.find_oper(parent) != "up"):
            return "down"
        if name in self.listed:
            return str(self.listed[name]["oper"])
        if _BUNDLE.fullmatch(name):
            return "up" if list(self.list_members(name).values()).count("active") >= own.min_links else "down"
        if _GATEWAY.fullmatch(name):
            # One forwarding port keeps it up: https://packetlife.net/blog/2009/nov/9/svi-autostate/
            return "up" if own.is_held_up or any(self._forwards(port, name) for port in self.settings) else "down"
        # A router lists no port without settings, but its subinterfaces work.
        return "up" if parent or name not in self.settings else "down"

    def _forwards(self, port: str, gateway: str) -> bool:
        own = self.settings[port]
        assigned = self.state.get("assignedVlans", {}).get(port)
        gateways = (f"Vlan{assigned}",) if assigned else own.gateways
        if own.bundle or port in self.state.get("blockedPorts", ()):
            return False
        return (gateway in gateways or _EVERY_VLAN in gateways) and self.find_oper(port) == "up"

    def list_members(self, bundle: str) -> dict[str, str]:
        """Return the LACP state of each member port of a bundle: `active`, `standby`, `negotiating` or `configured`.

        These are the terms of IOS XR. The members of a bundle that is shut down keep their link, but leave the bundle:
        https://github.com/YangModels/yang/blob/main/vendor/cisco/xr/2442/Cisco-IOS-XR-pfi-im-cmd-oper-sub1.yang
        """
        own = self.settings.get(bundle, _Settings())
        members = {}
        for name in (name for name, port in self.settings.items() if port.bundle == bundle):
            if own.is_shut or own.is_held_down or self.find_oper(name) != "up":
                members[name] = "configured"
            elif self.settings[name].is_suspended or name in self.state.get("unbundledPorts", ()):
                members[name] = "negotiating"
            else:
                members[name] = "standby" if name in self.state.get("standbyPorts", ()) else "active"
        return members

    def build_state(self) -> State:
        """Return the device's operational state with the status of each interface derived from the configuration.

        A port that goes down by this derivation loses its CDP and LLDP neighbors.
        """
        records = [record | {"oper": self.find_oper(name)} for name, record in self.listed.items()]
        for name, own in self.settings.items():
            if name not in self.listed and is_derived(name):
                record = {"name": name, "oper": self.find_oper(name), "speed": 10**9, "inKbps": 0, "outKbps": 0}
                record |= {"address": own.address} if own.address else {}
                records.append(record | {"members": self.list_members(name)} if _BUNDLE.fullmatch(name) else record)
        down = {record["name"] for record in records if record["oper"] != "up"} - self._list_known_down()
        neighbors = {
            key: [record for record in self.state[key] if record["interface"] not in down]
            for key in ("cdp", "lldp")
            if key in self.state
        }
        return self.state | neighbors | {"interfaces": records}

    def _list_known_down(self) -> set[str]:
        """Return the ports that the device's input state lists as not up, before the configuration is considered.

        Their neighbors are kept, because that state also decides whether they have aged out yet.
        """
        return {name for name, record in self.listed.items() if record["oper"] != "up"}


def is_derived(name: str) -> bool:
    """Return True for the name of a subinterface, bundle, VLAN interface or BVI, whose state follows its ports."""
    return bool("." in name or _BUNDLE.fullmatch(name) or _GATEWAY.fullmatch(name))


def follow_router_links(state: State, config: etree._Element) -> State:
    """Return a router's operational state with its interfaces and neighbors adjusted to its configuration."""
    settings = {
        name: _Settings(
            is_shut=bool(find_all(entry, "shutdown")),
            is_held_down=bool(find_all(entry, "bundle/shutdown")),
            bundle=f"Bundle-Ether{number}" if (number := get_text(entry, "bundle/id/bundle-id")) else "",
            min_links=int(get_text(entry, "bundle/minimum-active/links") or 1),
            address=get_text(entry, "ipv4/addresses/address/address"),
        )
        for name, entry in index_interfaces(config).items()
    }
    for domain in find_all(config, "l2vpn/bridge/groups/group/bridge-domains/bridge-domain"):
        for port in find_all(domain, "interfaces/interface"):
            own = settings.setdefault(get_text(port, "interface-name"), _Settings())
            own.gateways = (get_text(domain, "routed/interface/interface-name"),)
    return _Links(state, settings).build_state()


def follow_switch_links(state: State, native: Tree) -> State:
    """Return a switch's operational state with its interfaces and neighbors adjusted to its configuration."""
    settings = {
        name: _read_switch_interface(native, name, entry) for name, entry in index_switch_interfaces(native).items()
    }
    state = _Links(state, settings).build_state()
    members = [
        {"channel": record["name"].removeprefix("Port-channel"), "interface": name, "partner": _PARTNER}
        | {"state": _LACP_STATES[member]}
        for record in state["interfaces"]
        for name, member in record.get("members", {}).items()
    ]
    return {"lacp": members} | state if members else state


def index_switch_interfaces(native: Tree) -> dict[str, Tree]:
    """Return the settings of a switch's interfaces by their full names."""
    sections = dict(native.get("interface", {}))
    subinterfaces = get_node(sections.pop("Port-channel-subinterface", {}), "Port-channel") or {}
    return {
        kind + entry["name"]: entry
        for kind, entries in (*sections.items(), ("Port-channel", subinterfaces))
        for entry in entries.values()
    }


def list_carried_vlans(native: Tree, port: str) -> set[str]:
    """Return the VLANs of a switch that a port or its port channel carries, under names such as `Vlan10`."""
    interfaces = index_switch_interfaces(native)
    if number := get_node(interfaces, port, "channel-group", "number"):
        port = f"Port-channel{number}"
    if port not in interfaces:
        return set()
    allowed = _read_switch_interface(native, port, interfaces[port]).gateways
    vlans = (get_node(native, "vlan", "vlan-list") or {}).values()
    existing = {"Vlan1", *(f"Vlan{vlan['id']}" for vlan in vlans if "shutdown" not in vlan)}
    return existing if _EVERY_VLAN in allowed else existing.intersection(allowed)


def _read_switch_interface(native: Tree, interface: str, entry: Tree) -> _Settings:
    number = get_node(entry, "channel-group", "number")
    vlan = get_node(native, "vlan", "vlan-list", (entry["name"],))
    names = get_node(entry, "source", "template", "template-name") or ()
    templates = (get_node(native, "template", "template_details", name, "switchport") for name in names)
    port: Tree = get_node(entry, "switchport-config", "switchport") or next(filter(None, templates), {})
    return _Settings(
        is_shut="shutdown" in entry,
        is_held_down=interface.startswith("Vlan") and entry["name"] != "1" and (vlan is None or "shutdown" in vlan),
        is_held_up=entry.get("autostate") == "false",
        is_suspended=is_suspended(native, entry),
        bundle=f"Port-channel{number}" if number else "",
        gateways=_list_gateways(port),
        address=get_node(entry, "ip", "address", "primary", "address") or "",
    )


def _list_gateways(port: Tree) -> Collection[str]:
    if get_node(port, "mode", "trunk") is None:
        # An interface has one more container around the number than a template.
        found = (get_node(port, kind, "vlan") for kind in ("access", "voice"))
        return [f"Vlan{vlan.get('vlan') if isinstance(vlan, dict) else vlan}" for vlan in found if vlan]
    allowed = get_node(port, "trunk", "allowed")
    text = get_node(allowed, "vlan-v2", "vlan-choices", "vlans") or get_node(allowed, "vlan", "vlans")
    added = [line for (line,) in get_node(allowed, "vlan-v2", "add-vlans", "add") or ()]
    return {f"Vlan{vlan}" for vlan in parse_vlans([text, *added])} if text else (_EVERY_VLAN,)
