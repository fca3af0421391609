"""The section `topology`: switches, interfaces, vPC pairs and links. They are compared and never changed."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.network_controllers.adapters.api import ControllerApi, join_path
from gitops_ctl.network_controllers.adapters.fields import Values, read_items, read_mapping, to_host, to_text
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, Key, Observed
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import (
    ItemList,
    Members,
    SettingTable,
    TemplateSetting,
    UnusedSetting,
    decode_table,
    read_table,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.fabric import REST_PATH, Fabric, SwitchRef, read_list
from gitops_ctl.network_controllers.adapters.nexus_dashboard.interfaces import (
    index_interfaces,
    observe_interface,
    parse_interface,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import (
    to_flag,
    to_interface,
    to_ip,
    to_lines,
    to_number,
    to_prefixes,
    to_role,
    to_segment,
)

KINDS: Final = ("switch", "interface", "vpc_pair", "fabric_link", "edge_connection")
PRIVATE_KEYS: Final = frozenset(
    {
        "bgp_password",
        "freeform_config",
        *(f"{name}_freeform" for name in ("peer1", "peer2", "bgp", "interface", "peer_template")),
    }
)
_READERS: Final = 4


def to_switch_name(value: JsonValue) -> str:
    """Return a host name in lower case."""
    return to_segment(value).lower()


_ADDRESS: Final = TemplateSetting("ipAddress", to_host)
_POAP: Final = "it serves only to boot a new switch with poap, which is not supported"
_ONBOARDING: Final[SettingTable] = {
    **dict.fromkeys(("default_gateway_v4", "default_gateway_v6"), UnusedSetting("", to_text, cause=_POAP)),
    **dict.fromkeys(("subnet_mask_ipv4", "subnet_mask_ipv6"), UnusedSetting("", to_number, cause=_POAP)),
}
_SECOND_ADDRESS: Final = UnusedSetting("", to_host, cause="the controller knows the switch by its IPv4 address")
_SWITCH: Final[SettingTable] = {
    "name": TemplateSetting("logicalName", to_switch_name, required=True),
    "serial_number": TemplateSetting("serialNumber", to_text),
    "role": TemplateSetting("switchRole", to_role),
    "routing_loopback_id": TemplateSetting("BGP_LB_ID", to_number),
    "vtep_loopback_id": TemplateSetting("NVE_LB_ID", to_number),
    "management": {**_ONBOARDING, "management_ipv4_address": _ADDRESS, "management_ipv6_address": _SECOND_ADDRESS},
}
_IPV6_SWITCH: Final[SettingTable] = {**_SWITCH, "management": {**_ONBOARDING, "management_ipv6_address": _ADDRESS}}
_PEER_LINK: Final = ItemList({"name": TemplateSetting("", to_interface, required=True)})
_VPC: Final[SettingTable] = {
    "peer1": TemplateSetting("", to_switch_name, required=True),
    "peer2": TemplateSetting("", to_switch_name, required=True),
    "peer1_peerlink_interfaces": _PEER_LINK,
    "peer2_peerlink_interfaces": _PEER_LINK,
    "domain_id": TemplateSetting("vpcDomain", to_number),
    "fabric_peering": TemplateSetting("useVirtualPeerlink", to_flag),
}
_LINK: Final[SettingTable] = {
    "source_device": TemplateSetting("", to_switch_name, required=True),
    "source_interface": TemplateSetting("", to_interface, required=True),
    "dest_device": TemplateSetting("", to_switch_name, required=True),
    "dest_interface": TemplateSetting("far_interface", to_interface, required=True),
    "template": TemplateSetting("templateName", to_text),
    "admin_state": TemplateSetting("ADMIN_STATE", to_flag),
    "mtu": TemplateSetting("MTU", to_number),
    "source_description": TemplateSetting("PEER1_DESC", to_text),
    "destination_description": TemplateSetting("PEER2_DESC", to_text),
    "peer1_freeform": TemplateSetting("PEER1_CONF", to_lines),
    "peer2_freeform": TemplateSetting("PEER2_CONF", to_lines),
    "ipv4": {"source_ipv4": TemplateSetting("PEER1_IP", to_ip), "dest_ipv4": TemplateSetting("PEER2_IP", to_ip)},
}
_EDGE: Final[SettingTable] = {
    "source_device": TemplateSetting("", to_switch_name, required=True),
    "source_interface": TemplateSetting("", to_interface, required=True),
    "dest_device": TemplateSetting("", to_switch_name, required=True),
    "dest_interface": UnusedSetting("", to_text, cause="the other end is not configured from this fabric"),
    "dest_fabric": TemplateSetting("", to_segment, required=True),
    "local_ip": TemplateSetting("IP_MASK", to_prefixes),
    "neighbor_ip": TemplateSetting("NEIGHBOR_IP", to_ip),
    "source_interface_mtu": TemplateSetting("MTU", to_number),
    "source_interface_enabled": TemplateSetting("ADMIN_STATE", to_flag),
    "bgp_section": {
        "description": TemplateSetting("DESC", to_text),
        "routing_tag": TemplateSetting("ROUTING_TAG", to_number),
        "bgp_freeform": TemplateSetting("FF_CONF", to_lines),
        "interface_freeform": TemplateSetting("INTF_CONF", to_lines),
        "neighbor_asn": TemplateSetting("NEIGHBOR_ASN", to_text),
        "bgp_password": TemplateSetting("BGP_PASSWORD", to_text),
        "bgp_password_enable": TemplateSetting("BGP_PASSWORD_ENABLE", to_flag),
        "peer_template_freeform": TemplateSetting("CONF", to_lines),
    },
}
_LISTS: Final = {
    "vpc_peers": ("vpc_pair", _VPC, ("peer1", "peer2")),
    "fabric_links": ("fabric_link", _LINK, ("source_device", "source_interface")),
    "edge_connections": ("edge_connection", _EDGE, ("source_device", "source_interface", "dest_fabric", "dest_device")),
}
"""The kind, the table and the identifying keys of each list."""
_PEER_TEMPLATE_MEMBERS: Final = ("NEIGHBOR_ASN", "BGP_PASSWORD", "BGP_PASSWORD_ENABLE", "CONF")


@dataclass(slots=True)
class DeclaredSwitches:
    """The switches of the section `topology`, to which attach groups and policies can refer.

    Attributes:
        refs: by name and by management address, in the order of the data.
        peers: the name of each switch's vPC peer.
    """

    refs: dict[str, SwitchRef] = field(default_factory=dict)
    peers: dict[str, str] = field(default_factory=dict)


def parse_topology(intent: Intent, sections: JsonObject, fabric: str) -> DeclaredSwitches:
    """Add the entries of the section `topology` to `intent`, and return its switches."""
    section = read_mapping(intent, sections, "", "topology")
    switches = DeclaredSwitches()
    read_table(intent, section, "/topology", {}, ("switches", *_LISTS))
    for pointer, node in read_items(intent, section, "/topology", "switches"):
        values = read_table(intent, node, pointer, _choose_switch_table(node), ("interfaces",))
        if name := values.get("name"):
            intent.entries.append(Entry(Key("switch", f"{fabric}/{name}"), pointer, values))
            aliases = (name, *(address.lower() for address in values.get("management", {}).values()))
            switches.refs.update(dict.fromkeys(aliases, SwitchRef(name, values.get("serial_number", ""))))
            for at, interface in read_items(intent, node, pointer, "interfaces"):
                parse_interface(intent, interface, at, f"{fabric}/{name}")
    for name, (kind, table, identity) in _LISTS.items():
        for pointer, node in read_items(intent, section, "/topology", name):
            values = read_table(intent, node, pointer, table)
            if values.keys() >= set(identity):
                intent.entries.append(
                    Entry(Key(kind, "/".join([fabric, *map(values.__getitem__, identity)])), pointer, values)
                )
                if kind == "vpc_pair":
                    switches.peers |= {values["peer1"]: values["peer2"], values["peer2"]: values["peer1"]}
    return switches


def _choose_switch_table(node: JsonObject) -> SettingTable:
    """Return the table of a switch's keys. It compares the IPv6 address if `management` has no IPv4 address.

    The controller knows only one management address.
    """
    management = node.get("management")
    return _IPV6_SWITCH if isinstance(management, Mapping) and "management_ipv4_address" not in management else _SWITCH


class TopologyReader:
    """Reads the declared switches, interfaces, vPC pairs, links and edge connections of a fabric from the controller.

    It requests at most two lists for each switch, and one list of links.
    """

    def __init__(self, api: ControllerApi, fabric: Fabric, entries: Sequence[Entry]) -> None:
        self._api = api
        self._fabric = fabric
        self._entries = entries
        switches = (entry.values for entry in entries if entry.key.kind == "switch")
        self._serials = {str(values["name"]): str(values.get("serial_number", "")) for values in switches}
        self._interfaces: dict[tuple[str, str], Members] = {}
        self._links: dict[tuple[str, str], list[Members]] = {}

    async def read(self) -> dict[Key, Observed]:
        await map_bounded(self._read_interfaces, self._list_interface_serials(), width=_READERS)
        if any(entry.key.kind in ("vpc_pair", "fabric_link") for entry in self._entries):
            links = await read_list(self._api, join_path(f"{REST_PATH}/control/links/fabrics", self._fabric.name))
            for end, members in _index_links(links):
                self._links.setdefault(end, []).append(members)
        observed = {}
        for entry in self._entries:
            switch = self._find_switch(entry.key.name.split("/")[1])
            if switch is not None and (found := await self._observe(entry, switch)) is not None:
                observed[entry.key] = found
        return observed

    def _find_switch(self, name: Any) -> Members | None:
        return self._fabric.find_switch(SwitchRef(name, self._serials.get(name, "")))

    def _list_interface_serials(self) -> list[str]:
        """Return the serial numbers of the switches with declared interfaces, and of their vPC peers.

        A vPC may be listed under only one of the peers.
        """
        names = {entry.key.name.split("/")[1] for entry in self._entries if entry.key.kind == "interface"}
        switches = [switch for switch in map(self._find_switch, names) if switch is not None]
        peers = filter(None, map(self._fabric.find_peer, switches))
        return sorted({switch["serialNumber"] for switch in (*switches, *peers)})

    async def _read_interfaces(self, serial: str) -> None:
        groups = await read_list(self._api, f"{REST_PATH}/interface", {"serialNumber": serial})
        self._interfaces.update(index_interfaces(groups, serial))

    async def _observe(self, entry: Entry, switch: Members) -> Observed | None:
        declared: Any = entry.values
        kind = entry.key.kind
        serial = switch["serialNumber"]
        if kind == "switch":
            return Observed(
                "", decode_table({**self._fabric.settings, **switch}, _choose_switch_table(declared), declared)
            )
        if kind == "interface":
            members = self._interfaces.get((serial, declared["name"].lower()))
            return None if members is None else observe_interface(members, entry)
        if kind == "vpc_pair":
            values = await self._observe_pair(declared, switch)
        elif kind == "fabric_link":
            values = self._observe_link(declared, serial)
        else:
            values = await self._observe_edge(declared, serial)
        return None if values is None else Observed("", values)

    def _find_link(self, serial: str, interface: str, far: Members) -> Members | None:
        links = self._links.get((serial, interface.lower()), ())
        return next((link for link in links if link["far_serial"] == far["serialNumber"]), None)

    async def _observe_pair(self, declared: Members, switch: Members) -> Values | None:
        peer = self._fabric.find_peer(switch)
        if peer is None or peer is not self._find_switch(declared["peer2"]):
            return None
        members = dict(switch)
        if "fabric_peering" in declared:
            members |= (
                await self._api.get(f"{REST_PATH}/vpcpair", {"serialNumber": switch["serialNumber"]})
            ).json_object()
        values = _decode_with_identity(members, _VPC, declared)
        for name, near, far in (
            ("peer1_peerlink_interfaces", switch, peer),
            ("peer2_peerlink_interfaces", peer, switch),
        ):
            items = declared.get(name, ())
            values[name] = [item if self._find_link(near["serialNumber"], item["name"], far) else {} for item in items]
        return values

    def _observe_link(self, declared: Members, serial: str) -> Values | None:
        far = self._find_switch(declared["dest_device"])
        link = self._find_link(serial, declared["source_interface"], far) if far else None
        return None if link is None else _decode_with_identity(link, _LINK, declared)

    async def _observe_edge(self, declared: Members, serial: str) -> Values | None:
        """Return the controller's values for an edge connection, or None if it does not exist.

        They come from two policies of the switch. Only a policy's description names the far switch.
        """
        template = f"{self._fabric.name}-{declared['dest_fabric']}-IPV4-EBGP"
        session = None
        peer = {}
        for policy in await self._fabric.read_policies(self._api, serial):
            members = policy.get("nvPairs") or {}
            if members.get("TEMPLATE_NAME") == template:
                peer = {name: members.get(name) for name in _PEER_TEMPLATE_MEMBERS}
            elif (
                members.get("BGP_TEMPLATE_NAME") == template
                and to_interface(members["INTF_NAME"]) == declared["source_interface"]
                and str(policy.get("description")).lower().endswith(f"_{declared['dest_device']}")
            ):
                session = members
        return None if session is None else _decode_with_identity({**session, **peer}, _EDGE, declared)


def _decode_with_identity(members: Members, table: SettingTable, declared: Members) -> Values:
    """Return the value in the controller's template `members` for each declared key.

    Keys that `table` maps to no member keep their declared value, because they were used to find the object.
    """
    identity = {name: value for name, value in declared.items() if getattr(table[name], "member", None) == ""}
    return decode_table(members, table, {name: declared[name] for name in declared.keys() - identity}) | identity


def _index_links(links: list[Members]) -> Iterator[tuple[tuple[str, str], Members]]:
    """Yield each link once for each end, as `((serial number, lowercase interface), members)`.

    In the members, `PEER1` is that end, and `far_serial` and `far_interface` are the other.
    """
    for link in links:
        ends = link.get("sw1-info") or {}, link.get("sw2-info") or {}
        members = link.get("nvPairs") or {}
        swapped = {
            key.replace("PEER1", "PEER2") if "PEER1" in key else key.replace("PEER2", "PEER1"): value
            for key, value in members.items()
        }
        for near, far, own in ((*ends, members), (*ends[::-1], swapped)):
            seen = {"far_serial": far.get("sw-serial-number"), "far_interface": far.get("if-name")}
            end = near.get("sw-serial-number", ""), str(near.get("if-name")).lower()
            yield end, {**own, **seen, "templateName": link.get("templateName")}
