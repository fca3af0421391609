"""Reads the Ethernet ports of a switch. Each has the settings of its templates and its port channel."""

from collections.abc import Set
from functools import lru_cache
from typing import Final, cast

import msgspec

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.switch import DEFAULT_MTU, Port, PortGroup, PortMode
from gitops_ctl.devices.consequences.vlans import DEFAULT_VLAN, VlanSet, build_vlan_set
from gitops_ctl.devices.drivers.iosxe.config.ports import DeclaredPort, list_ports, read_allowed_vlans
from gitops_ctl.devices.drivers.iosxe.config.span import count_span_ports, has_span_port
from gitops_ctl.devices.drivers.iosxe.config.summary.templates import InterfaceTemplates
from gitops_ctl.devices.drivers.iosxe.config.summary.values import find_closed_list, read_number, read_vlan
from gitops_ctl.devices.model.interfaces import get_parent_interface

_BLOCKS: Final = ("switchport", "spanning_tree", "ipv4", "network_access_control")
"""A template or a port channel gives its ports these."""
_OWN_KEYS: Final = frozenset({"type", "id", "description"})
_MODES: Final = ("access", "trunk", "dynamic-auto", "dynamic-desirable")
_PRIVATE_MODES: Final = ("private-vlan-host", "private-vlan-promiscuous")
_FEW_ADDRESSES: Final = 10
"""A switch brings more addresses than this. Port security admits one by default."""
_FALLBACKS: Final = (
    "authentication_event_server_dead_action_authorize",
    "authentication_event_server_dead_action_authorize_vlan",
    "authentication_event_server_dead_action_reinitialize_vlan",
    "authentication_event_no_response_action_authorize_vlan",
    "authentication_event_fail_action_authorize_vlan",
)
_MAX_SPAN_PORTS: Final = 1024


class PortReader:
    """Reads the ports of one configuration. `closed_lists` names its access lists that admit nothing."""

    def __init__(self, configuration: JsonObject, closed_lists: Set[str]) -> None:
        self._configuration = configuration
        self._closed_lists = closed_lists
        self._templates = InterfaceTemplates(configuration)
        self._system_mtu = get_object(configuration, "system").get("mtu")
        self.channels = {port.name: port for port in list_ports(configuration, "port_channels")}

        sessions = get_objects(configuration, "monitor_sessions")
        names = (
            get_str(item, "name") for session in sessions for item in get_objects(session, "destination_interface")
        )
        self._span_destinations = [name for name in names if count_span_ports(name) <= _MAX_SPAN_PORTS]

    def read_groups(self) -> tuple[PortGroup, ...]:
        """Return the ports, grouped by their settings."""
        known: dict[tuple[bytes, bool], Port] = {}
        groups: dict[Port, dict[str, str]] = {}
        ports = list(list_ports(self._configuration, "ethernets"))
        parents = {get_parent_interface(name) for name in (*(port.name for port in ports), *self.channels)}
        for port in ports:
            if get_parent_interface(port.name):
                continue
            is_span_destination = any(has_span_port(text, port.name) for text in self._span_destinations)

            # Most ports of a switch differ only in their description.
            key = msgspec.json.encode([item for item in port.data.items() if item[0] not in _OWN_KEYS])
            if (settings := known.get((key, is_span_destination))) is None:
                settings = known[key, is_span_destination] = self._read_port(port, is_span_destination)
            if (settings.channel or port.name) in parents:
                settings = msgspec.structs.replace(settings, mode="routed")
            groups.setdefault(settings, {})[port.name] = port.pointer
        return tuple(PortGroup(settings, pointers) for settings, pointers in groups.items())

    def _read_port(self, port: DeclaredPort, is_span_destination: bool) -> Port:
        own = port.data
        channel = self.channels[port.channel].data if port.channel in self.channels else EMPTY
        data = self._merge_layers(own, channel)
        switchport = get_object(data, "switchport")
        spanning_tree = get_object(data, "spanning_tree")
        ipv4 = get_object(data, "ipv4")
        access_control = get_object(data, "network_access_control")
        allowed, is_list_known = _read_allowed(switchport)

        return Port(
            mode=_read_mode(switchport, (own, channel)),
            # Private VLANs are not followed. Such a port is not in its access VLAN.
            is_configured=bool(switchport.keys() - {"enable"}) and switchport.get("mode") not in _PRIVATE_MODES,
            is_shut=own.get("shutdown") is True or channel.get("shutdown") is True,
            access_vlan=read_vlan(switchport.get("access_vlan"), DEFAULT_VLAN),
            voice_vlan=read_vlan(switchport.get("voice_vlan")),
            native_vlan=read_vlan(switchport.get("trunk_native_vlan_id"), DEFAULT_VLAN),
            allowed=allowed,
            is_list_known=is_list_known,
            negotiates=switchport.get("nonegotiate") is not True,
            channel=port.channel,
            channel_mode=get_str(own, "port_channel_mode", default="on") if port.channel else "",
            differs_from_channel=_differs(get_object(own, "switchport"), get_object(channel, "switchport")),
            min_links=read_number(channel.get("min_links")),
            speed=str(read_number(own.get("speed")) or ""),
            mtu=read_number(channel.get("mtu") or own.get("mtu") or self._system_mtu, DEFAULT_MTU),
            guards_access=self._has_bpdu_guard(spanning_tree, is_trunk=False),
            guards_trunk=self._has_bpdu_guard(spanning_tree, is_trunk=True),
            guards_root=spanning_tree.get("guard") == "root",
            filters_bpdus=spanning_tree.get("bpdufilter") is True,
            is_edge=self._has_portfast(spanning_tree) or switchport.get("host") is True,
            is_edge_trunk=spanning_tree.get("portfast_trunk") is True,
            authenticates=_authenticates(access_control),
            is_closed=_is_closed(access_control),
            limits_addresses=_limits_addresses(switchport),
            admits_one_address=_limits_addresses(switchport, below=2),
            needs_server=_is_closed(access_control) and not self._has_fallback(own, access_control),
            is_span_destination=is_span_destination,
            trusts_dhcp=ipv4.get("dhcp_snooping_trust") is True,
            trusts_arp=ipv4.get("arp_inspection_trust") is True,
            closed_list=find_closed_list(data, self._closed_lists),
        )

    def _merge_layers(self, own: JsonObject, channel: JsonObject) -> JsonObject:
        """Return the blocks of a port. Its own values win over its templates', and those of its port channel over both."""
        layers = [layer for port in (own, channel) for layer, _ in self._templates.list_layers(port)]
        merged: dict[str, JsonValue] = {}
        for block in _BLOCKS:
            merged[block] = {key: value for layer in layers for key, value in get_object(layer, block).items()}

        # A trunk without a list allows all VLANs, so the list of a member must not fill that gap.
        if "mode" in get_object(channel, "switchport"):
            merged["switchport"] = get_object(channel, "switchport")
        return merged

    def _has_fallback(self, own: JsonObject, access_control: JsonObject) -> bool:
        """Return True if a port may admit a host although no server answers."""
        has_policy = any(
            "service_policy_type_control_subscriber" in layer for layer, _ in self._templates.list_layers(own)
        )
        return has_policy or any(access_control.get(key) for key in _FALLBACKS)

    def _has_bpdu_guard(self, spanning_tree: JsonObject, *, is_trunk: bool) -> bool:
        """Return True if BPDU guard is on: on the port, or by default for a port on which PortFast is in effect."""
        if spanning_tree.get("bpduguard") is True:
            return True
        defaults = get_object(self._configuration, "spanning_tree")
        is_disabled = spanning_tree.get("bpduguard_disable") or spanning_tree.get("portfast_disable")
        if is_disabled or not defaults.get("portfast_bpduguard_default"):
            return False
        if is_trunk:
            return spanning_tree.get("portfast_trunk") is True
        return self._has_portfast(spanning_tree)

    def _has_portfast(self, spanning_tree: JsonObject) -> bool:
        """Return True if PortFast is in effect while the port is an access port."""
        if spanning_tree.get("portfast_disable"):
            return False
        is_default = get_object(self._configuration, "spanning_tree").get("portfast_default")
        return bool(is_default) or any(
            spanning_tree.get(key) for key in ("portfast", "portfast_edge", "portfast_trunk")
        )


def _read_mode(switchport: JsonObject, layers: tuple[JsonObject, ...]) -> PortMode:
    has_address = any(key in get_object(layer, "ipv4") for layer in layers for key in ("address", "address_dhcp"))
    has_routing = any(key in layer for layer in layers for key in ("vrf_forwarding", "subinterfaces", "ipv6"))
    # The macro `switchport host` sets the access mode and PortFast.
    mode = "access" if switchport.get("host") is True else get_str(switchport, "mode")
    if switchport.get("enable") is False or (not mode and (has_address or has_routing)):
        return "routed"
    if mode in _MODES:
        return cast("PortMode", mode)
    if not mode:
        return "dynamic-auto"
    # Private VLANs and tunnels are not followed.
    return "trunk" if mode.endswith("trunk") else "access"


def _differs(member: JsonObject, channel: JsonObject) -> bool:
    """Return True if a member has a setting that must be that of its port channel, and is not."""
    if "mode" not in channel:
        return False
    defaults = {"mode": "", "access_vlan": DEFAULT_VLAN, "trunk_native_vlan_id": DEFAULT_VLAN}
    if any(str(member[key]) != str(channel.get(key, default)) for key, default in defaults.items() if key in member):
        return True
    return "trunk_allowed_vlans" in member and _read_allowed(member) != _read_allowed(channel)


def _authenticates(access_control: JsonObject) -> bool:
    """Return True if a port has 802.1X or MAB, by the newer or the older commands."""
    return "auto" in (
        access_control.get("access_session_port_control"),
        access_control.get("authentication_port_control"),
    )


def _is_closed(access_control: JsonObject) -> bool:
    """Return True if a port drops traffic before a login. That is the default only with the older commands."""
    if access_control.get("access_session_port_control") == "auto":
        return access_control.get("access_session_closed") is True
    is_open = access_control.get("authentication_open") is True
    return access_control.get("authentication_port_control") == "auto" and not is_open


def _limits_addresses(switchport: JsonObject, below: int = _FEW_ADDRESSES) -> bool:
    if switchport.get("port_security") is not True or "port_security_maximum_ranges" in switchport:
        return False
    return read_number(switchport.get("port_security_maximum"), 1) < below


def _read_allowed(switchport: JsonObject) -> tuple[VlanSet, bool]:
    """Return the most VLANs that a trunk may allow, and whether that is its list for certain."""
    lists = {key: switchport[key] for key in ("trunk_allowed_vlans", "trunk_allowed_vlans_legacy") if key in switchport}
    return _parse_allowed(msgspec.json.encode(lists))


@lru_cache(maxsize=1024)
def _parse_allowed(encoded: bytes) -> tuple[VlanSet, bool]:
    switchport = msgspec.json.decode(encoded)
    at_most = read_allowed_vlans(switchport)
    return build_vlan_set(at_most), at_most == read_allowed_vlans(switchport, frozenset())
