"""The section `fabric`: sites and zones of SD-Access, their virtual networks and gateways, and transits."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object
from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request
from gitops_ctl.network_controllers.adapters.catalyst_center.client import keep_other_settings
from gitops_ctl.network_controllers.adapters.catalyst_center.fabric_options import SITE_TEMPLATE, parse_ssid_vlans
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    DEVICE,
    FABRIC,
    SITE,
    ControllerReading,
    Declarations,
    Handler,
    build_key,
    find_key,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType
from gitops_ctl.network_controllers.adapters.catalyst_center.pools import RESERVATION
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows
from gitops_ctl.network_controllers.adapters.definitions.codec import decode_body, encode_body, set_member
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes
from gitops_ctl.network_controllers.adapters.fields import (
    Values,
    read_fields,
    read_items,
    read_mapping,
    read_names,
)
from gitops_ctl.network_controllers.adapters.model import Entry, EntryOperation, IntentProblem, Key, Observed

NETWORK: Final = "virtual_network"
EXTENSION: Final = "fabric_virtual_network"
"""A layer 3 virtual network in one fabric site or zone."""
IN_FABRIC: Final = AttributeRow("fabric_id", id_of=FABRIC)
_CLIENT_OPTIONS: Final = (
    "critical_pool",
    "intra_subnet_routing_enabled",
    "ip_directed_broadcast",
    "layer2_flooding",
    "multiple_ip_to_mac_addresses",
    "wireless_pool",
)
_LISTS: Final = ("l3_virtual_networks", "l2_virtual_networks", "anycast_gateways")


def _find_fabric_site(observed: Mapping[Key, Observed], path: str) -> str:
    """Return the path of the nearest fabric site above the zone at `path`; "" if none is, or it is not a zone."""
    path = path if Key("fabric_zone", path) in observed else ""
    while (path := path.rpartition("/")[0]) and Key("fabric_site", path) not in observed:
        pass
    return path


def _link_zones(reading: ControllerReading, kind: str, needed: str) -> None:
    """Make each observed object of `kind` in a zone depend on its counterpart in the zone's fabric site.

    `needed` is the counterpart's kind. The names of both start with the path of their fabric.
    """
    for key, current in reading.list_objects(kind):
        zone, separator, rest = key.name.partition("#")
        if site := _find_fabric_site(reading.observed, zone):
            current.needs += (Key(needed, site + separator + rest),)


@dataclass(frozen=True, kw_only=True, eq=False)
class _ZonedType(ObjectType):
    """Handles fabric zones, and the layer 2 networks and anycast gateways of fabric sites and zones.

    An object in a zone depends on its counterpart in the zone's fabric site.
    """

    async def observe(self, reading: ControllerReading) -> None:
        await super().observe(reading)
        _link_zones(reading, self.name, "fabric_site" if self.name == "fabric_zone" else self.name)

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        attributes = super()._build_attributes(operation, observed)
        for original in (observed[key] for key in operation.needs if key.kind == self.name == "l2_virtual_network"):
            # The controller refuses a zone's VLAN without the number that it has chosen for the site.
            attributes["vlan_id"] = original.values["vlan_id"]
        return attributes


@dataclass(frozen=True, kw_only=True, eq=False)
class _ExtensionType(Handler):
    """Handles the presence of one layer 3 virtual network in one fabric site or zone.

    The API has one list of fabrics for each network. Each item is an entry of its own, so that a change keeps the
    fabrics that others have added.
    """

    async def observe(self, reading: ControllerReading) -> None:
        for network, current in reading.list_objects(NETWORK):
            for fabric_id in current.raw.get("fabricIds") or ():
                fabric = find_key(reading.observed, Key(FABRIC, reading.find_name(FABRIC, fabric_id)))
                extension = Observed(f"{current.id} {fabric_id}", EMPTY, (network, fabric))
                reading.add(build_key(self.name, fabric.name, network.name), extension)
        _link_zones(reading, self.name, self.name)

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        is_added = operation.change != "Delete"
        network, fabric = (operation.needs if is_added else observed[operation.key].needs)[:2]
        # The operation before this one may have changed the list.
        reply = await api.get(self.resource.endpoint, {"virtualNetworkName": network.name})
        items: Any = reply.json_object()["response"]
        (item,) = (item for item in items if item["id"] == observed[network].id)
        others = [other for other in item.get("fabricIds") or () if other != observed[fabric].id]
        attributes = decode_body(self.resource, {"response": [item]})
        body = encode_body(self.resource, attributes | {"fabric_ids": others + [observed[fabric].id] * is_added})
        keep_other_settings(self.resource, body[0], item)
        return Request("PUT", self.resource.endpoint, set_member(body, "0.id", item["id"]))


_AUTHENTICATION: Final = "authentication_template.name"
_SITE_ROWS: Final = build_rows(
    f"{_AUTHENTICATION}=authentication_profile_name", name=AttributeRow("site_id", id_of=SITE)
)
_FABRIC_SITE: Final = ObjectType(
    name="fabric_site",
    section="fabric",
    source="fabric_site",
    keys=_SITE_ROWS | build_rows("pub_sub_enabled"),
    defaults={_AUTHENTICATION: "No Authentication", "pub_sub_enabled": False},
)
_ZONE: Final = _ZonedType(
    name="fabric_zone",
    section="fabric",
    source="fabric_zone",
    keys=_SITE_ROWS,
    reads=("fabric_site",),
    defaults={_AUTHENTICATION: "No Authentication"},
)
_NETWORK: Final = ObjectType(
    name=NETWORK,
    section="fabric",
    source="fabric_l3_virtual_network",
    keys=build_rows("name=virtual_network_name"),
    built_in=("INFRA_VN", "DEFAULT_VN"),
)
_EXTENSION: Final = _ExtensionType(
    name=EXTENSION,
    section="fabric",
    source="fabric_l3_virtual_network",
    reads=(NETWORK, FABRIC),
    part_of=(NETWORK, FABRIC),
)
L2_NETWORK: Final = _ZonedType(
    name="l2_virtual_network",
    section="fabric",
    source="fabric_l2_virtual_network",
    keys=build_rows(
        "vlan_name vlan_id traffic_type fabric_enabled_wireless associated_l3_virtual_network_name", fabric=IN_FABRIC
    ),
    identity=("fabric", "vlan_name"),
    uses={EXTENSION: "{fabric}#{associated_l3_virtual_network_name}"},
)
GATEWAY: Final = _ZonedType(
    name="anycast_gateway",
    section="fabric",
    source="anycast_gateway",
    keys=build_rows(
        " ".join(_CLIENT_OPTIONS) + " layer2_flooding=l2_flooding_enabled l3_virtual_network=virtual_network_name"
        " vlan_name vlan_id auto_generate_vlan_name traffic_type pool_type security_group_name tcp_mss_adjustment"
        " supplicant_based_extended_node_onboarding group_based_policy_enforcement_enabled",
        fabric=IN_FABRIC,
        ip_pool_name=AttributeRow(name_of=RESERVATION),
    ),
    identity=("fabric", "ip_pool_name"),
    defaults={"traffic_type": "DATA", "auto_generate_vlan_name": False, **dict.fromkeys(_CLIENT_OPTIONS, False)},
    uses={EXTENSION: "{fabric}#{l3_virtual_network}"},
    fixed=("vlan_name", "vlan_id", "pool_type"),
)
_TRANSIT: Final = ObjectType(
    name="transit",
    section="fabric",
    source="transit_network",
    keys=build_rows(
        "name type routing_protocol_name autonomous_system_number"
        " multicast_over_sda_transit=is_multicast_over_transit_enabled",
        control_plane_devices=AttributeRow("control_plane_network_device_ids", id_of=DEVICE, name_of="provision"),
    ),
    defaults={"type": "IP_BASED_TRANSIT", "routing_protocol_name": "BGP", "multicast_over_sda_transit": False},
    pace="serial",
)
_TRANSIT_KEYS: Final = {
    "IP_BASED_TRANSIT": ("routing_protocol_name", "autonomous_system_number"),
    "SDA_LISP_PUB_SUB_TRANSIT": ("control_plane_devices", "multicast_over_sda_transit"),
    "SDA_LISP_BGP_TRANSIT": ("control_plane_devices",),
}
_EXTRANET: Final = ObjectType(
    name="extranet_policy",
    section="fabric",
    source="extranet_policy",
    keys=build_rows(
        "name=extranet_policy_name",
        provider_virtual_network=AttributeRow("provider_virtual_network_name", name_of=NETWORK),
        subscriber_virtual_networks=AttributeRow("subscriber_virtual_network_names", name_of=NETWORK),
        fabric_sites=AttributeRow("fabric_ids", id_of=FABRIC),
    ),
)
HANDLERS: Final = (_FABRIC_SITE, _ZONE, _NETWORK, _EXTENSION, L2_NETWORK, GATEWAY, _TRANSIT, _EXTRANET)


def parse_fabric(found: Declarations, device_names: Mapping[str, str], controllers: list[Key]) -> None:
    """Add the entries of the section `fabric` to `found`, except `border_devices`.

    `device_names` maps each name by which the document may refer to a device to the name in its entry keys.
    `controllers` are the keys that SSID mappings wait for, one for each wireless controller.
    """
    intent = found.intent
    section = read_mapping(intent, found.sections, "", "fabric")
    lists = ("l3_virtual_networks", "transits", "fabric_sites", "extranet_policies", "border_devices")
    read_fields(intent, section, "/fabric", {}, children=lists)
    networks = set()
    for pointer, node in read_items(intent, section, "/fabric", "l3_virtual_networks"):
        if values := _NETWORK.read(found, node, pointer, {}, ("merge_fabric_sites",)):
            networks.add(values["name"])
            _NETWORK.declare(found, values, pointer)
    for pointer, node in read_items(intent, section, "/fabric", "transits"):
        if values := _TRANSIT.read(found, node, pointer, {}):
            values = {key: values[key] for key in ("name", "type", *_TRANSIT_KEYS[values["type"]]) if key in values}
            if names := values.get("control_plane_devices"):
                values["control_plane_devices"] = [device_names.get(name, name) for name in names]
            _TRANSIT.declare(found, values, pointer)
    for pointer, node in read_items(intent, section, "/fabric", "fabric_sites"):
        _FabricParser(found, networks).parse_site(node, pointer, controllers)
    for pointer, node in read_items(intent, section, "/fabric", "extranet_policies"):
        if values := _EXTRANET.read(found, node, pointer, {}):
            names = (values["provider_virtual_network"], *values["subscriber_virtual_networks"])
            after = (build_key(EXTENSION, site, name) for site in values.get("fabric_sites", ()) for name in names)
            _EXTRANET.declare(found, values, pointer, after)


def _rename(node: JsonObject, old: str, new: str) -> JsonObject:
    """Return the mapping with the key `old` renamed to `new`, unless it has `new`. Early data models use `old`."""
    return {new if key == old and new not in node else key: value for key, value in node.items()}


class _FabricParser:
    """Parses one fabric site with its zones. `networks` has the virtual networks that are declared so far."""

    def __init__(self, found: Declarations, networks: set[str]) -> None:
        self._found = found
        self._intent = found.intent
        self._networks = networks
        self._originals: dict[tuple[str, str], Entry] = {}

    def parse_site(self, node: JsonObject, pointer: str, controllers: list[Key]) -> None:
        found = self._found
        named = _rename(node, "authentication_template_name", _AUTHENTICATION)
        template = get_object(node, "authentication_template")
        options = (f"authentication_template.{key}" for key in template)
        values = _FABRIC_SITE.read(found, named, pointer, {}, (*_LISTS, "fabric_zones", "wireless_ssids", *options))
        if values is None:
            return
        site = _FABRIC_SITE.declare(found, values, pointer).key
        count = len(self._intent.problems)
        if values[_AUTHENTICATION] != "No Authentication":
            given = {"fabric": site.name, "name": values[_AUTHENTICATION]}
            SITE_TEMPLATE.parse(found, template, f"{pointer}/authentication_template", given)
        self._extend_networks(node, pointer, site)
        for here, item in read_items(self._intent, node, pointer, "l2_virtual_networks"):
            if values := L2_NETWORK.read(found, item, here, {"fabric": site.name}, ("name",)):
                self._originals["l2_virtual_networks", str(item.get("name"))] = L2_NETWORK.declare(found, values, here)
        for here, item in read_items(self._intent, node, pointer, "anycast_gateways"):
            if values := GATEWAY.read(found, _rename(item, "name", "ip_pool_name"), here, {"fabric": site.name}):
                entry = GATEWAY.declare(found, _select_options(values), here)
                self._originals["anycast_gateways", values["ip_pool_name"]] = entry
        parse_ssid_vlans(found, node, pointer, site, [*controllers, *(entry.key for entry in self._originals.values())])
        # A mistake in the site would also be reported in each zone that refers to it.
        if len(self._intent.problems) == count:
            for here, item in read_items(self._intent, node, pointer, "fabric_zones"):
                self._parse_zone(item, here, site)

    def _parse_zone(self, node: JsonObject, pointer: str, site: Key) -> None:
        values = _ZONE.read(self._found, node, pointer, {}, _LISTS)
        if values is None:
            return
        zone = _ZONE.declare(self._found, values, pointer, [site]).key
        self._extend_networks(node, pointer, zone, site)
        for name, handler in (("l2_virtual_networks", L2_NETWORK), ("anycast_gateways", GATEWAY)):
            for here, item in read_names(self._intent, node, pointer, name).items():
                if original := self._originals.get((name, item)):
                    handler.declare(self._found, {**original.values, "fabric": zone.name}, here, [original.key])
                else:
                    self._intent.problems.append(
                        IntentProblem(here, f"{name} of the fabric site has no item of this name")
                    )

    def _extend_networks(self, node: JsonObject, pointer: str, fabric: Key, site: Key | None = None) -> None:
        for here, name in self._read_network_names(node, pointer):
            if name not in self._networks:
                self._networks.add(name)
                _NETWORK.declare(self._found, {"name": name}, here)
            entry = Entry(build_key(EXTENSION, fabric.name, name), here, EMPTY, (Key(NETWORK, name), fabric))
            self._found.add(entry, [build_key(EXTENSION, site.name, name)] if site else ())

    def _read_network_names(self, node: JsonObject, pointer: str) -> Iterator[tuple[str, str]]:
        """Yield the pointer and name of each item of `l3_virtual_networks`, which is a name or a mapping with one."""
        key = "l3_virtual_networks"
        items = [
            item["name"] if isinstance(item, Mapping) and [*item] == ["name"] else item for item in get_list(node, key)
        ]
        yield from read_names(self._intent, {key: items or node.get(key)}, pointer, key).items()


def _select_options(gateway: Values) -> Values:
    """Return the values of an anycast gateway without the options that do not fit its pool type.

    The controller refuses client options in an infrastructure pool, and the reverse.
    """
    pool_type = gateway.get("pool_type")
    dropped = {*(_CLIENT_OPTIONS if pool_type else ())}
    dropped |= set() if pool_type == "EXTENDED_NODE" else {"group_based_policy_enforcement_enabled"}
    return {key: value for key, value in gateway.items() if key not in dropped}
