"""Handlers for a device in a fabric: its roles, the handoffs of a border, and the ports of an edge."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, Final

import msgspec

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.api import Request
from gitops_ctl.network_controllers.adapters.catalyst_center.client import PAGING
from gitops_ctl.network_controllers.adapters.catalyst_center.fabric import EXTENSION, GATEWAY, IN_FABRIC, L2_NETWORK
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    DEVICE,
    FABRIC,
    ControllerReading,
    Declarations,
    build_key,
    load_resource,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType
from gitops_ctl.network_controllers.adapters.catalyst_center.pools import RESERVATION
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows, read_rows
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderResource
from gitops_ctl.network_controllers.adapters.fields import (
    Field,
    Values,
    mark_unused,
    read_fields,
    read_items,
    read_mapping,
    read_names,
    to_name,
)
from gitops_ctl.network_controllers.adapters.model import EntryOperation, IntentProblem, Key, Observed

CONTROL_PLANE: Final = "CONTROL_PLANE_NODE"
_NODE: Final = "fabric_device"
_SEGMENTS: Final = (GATEWAY.name, L2_NETWORK.name)
_MAX_PORTS: Final = 4096
_RANGE: Final = re.compile(r"([A-Za-z]+[0-9]{1,3}(?:/[0-9]{1,3})?/)([0-9]{1,3})-(?:\1)?([0-9]{1,3})")
_NAME: Final = {"name": Field("", to_name, required=True)}


@dataclass(frozen=True, kw_only=True, eq=False)
class _PerFabricType(ObjectType):
    """Handles objects that the API lists for only one fabric at a time."""

    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        items: dict[object, JsonObject] = {}
        for _, fabric in reading.list_objects(FABRIC):
            paging = replace(PAGING, id=self.id_member)
            params = {"fabricId": fabric.id}
            items |= {
                item[paging.id]: item for item in await reading.api.list_all(self.resource.endpoint, paging, params)
            }
        return list(items.values())

    async def observe(self, reading: ControllerReading) -> None:
        await super().observe(reading)
        segments = {
            (segment.raw["fabricId"], segment.raw.get(member)): key
            for kind in _SEGMENTS
            for key, segment in reading.list_objects(kind)
            for member in ("vlanName", "vlanId")
        }
        for _, current in reading.list_objects(self.name):
            vlans = (current.raw.get(member) for member in ("dataVlanName", "voiceVlanName", "internalVlanId"))
            current.needs += tuple(
                key for vlan in vlans if vlan and (key := segments.get((current.raw["fabricId"], vlan)))
            )


@dataclass(frozen=True, kw_only=True, eq=False)
class _NodeType(_PerFabricType):
    async def observe(self, reading: ControllerReading) -> None:
        await super().observe(reading)
        # The last control plane of a fabric is deleted after the other nodes. A declared one is not about to go.
        nodes = sorted(reading.list_objects(self.name), key=lambda node: node[0] in reading.scope.entries)
        planes = {node.raw["fabricId"]: key for key, node in nodes if CONTROL_PLANE in node.raw["deviceRoles"]}
        for key, node in nodes:
            if planes.get(node.raw["fabricId"], key) != key:
                node.needs += (planes[node.raw["fabricId"]],)

    def _align(self, declared: Values, found: Values) -> Values:
        # A switch gets this role when its embedded controller is enabled, which happens through another API.
        added = {"WIRELESS_CONTROLLER_NODE"}.difference(declared["fabric_roles"])
        roles = [role for role in found["fabric_roles"] if role not in added]
        return super()._align(declared, found | {"fabric_roles": roles})


@dataclass(frozen=True, kw_only=True, eq=False)
class _PortType(_PerFabricType):
    @cached_property
    def resource(self) -> ProviderResource:
        """The resource definition of one port, cut out of the provider's resource for all ports of a device."""
        whole = load_resource(self.source)
        items = (item for parent in whole.attributes for item in parent.attributes if item.name != "id")
        moved = (msgspec.structs.replace(item, path=f"0.{item.path}", reply_paths=(item.path,)) for item in items)
        return ProviderResource(whole.endpoint, whole.options, tuple(moved))


@dataclass(frozen=True, kw_only=True, eq=False)
class _SdaHandoffType(_PerFabricType):
    def _build_delete(self, current: Observed, path: str) -> Request:
        # Without both filters, this request would delete the handoffs of other devices.
        return Request(
            "DELETE", path, params={key: to_name(current.raw[key]) for key in ("fabricId", "networkDeviceId")}
        )


@dataclass(frozen=True, kw_only=True, eq=False)
class _L2HandoffType(_PerFabricType):
    def _build_kind_options(self) -> dict[str, Any]:
        return super()._build_kind_options() | {"changes": frozenset({"Add", "Delete"})}  # the API has no update

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        (segment,) = (observed[key] for key in operation.needs if key.kind in _SEGMENTS)
        return super()._build_attributes(operation, observed) | {"internal_vlan_id": segment.raw["vlanId"]}


_PLACE: Final = {"fabric": IN_FABRIC, "device": AttributeRow("network_device_id", id_of=DEVICE)}
_ON_NODE: Final[Values] = {"pace": "staged", "is_pushed": True, "uses": {_NODE: "{device}"}, "part_of": (_NODE,)}
_BORDER_ROWS: Final = build_rows(
    "border_types local_autonomous_system_number default_exit import_external_routes border_priority"
    " prepend_autonomous_system_count"
)
NODE: Final = _NodeType(
    name=_NODE,
    section="inventory",
    source="fabric_device",
    keys=build_rows("fabric_roles=device_roles", **_PLACE, **_BORDER_ROWS),
    identity=("device",),
    unset={"border_priority": 10, "prepend_autonomous_system_count": 0},
    uses={"provision": "{device}"},
    is_pushed=True,
    pace="staged",
)
_PORT: Final = _PortType(
    name="port_assignment",
    section="inventory",
    source="fabric_port_assignments",
    keys=build_rows(
        "interface_name connected_device_type data_vlan_name voice_vlan_name security_group_name"
        " authenticate_template_name interface_description",
        **_PLACE,
    ),
    identity=("device", "interface_name"),
    reads=_SEGMENTS,
    fixed=("fabric",),
    **_ON_NODE,
)
_CHANNEL: Final = _PerFabricType(
    name="port_channel",
    section="inventory",
    source="fabric_port_channel",
    keys=build_rows(
        "interface_names connected_device_type protocol description native_vlan_id allowed_vlan_ranges", **_PLACE
    ),
    identity=("device", "interface_names"),
    **_ON_NODE,
)
_ADDRESSES: Final = (
    "local_ip_address peer_ip_address=remote_ip_address local_ipv6_address peer_ipv6_address=remote_ipv6_address"
)
_L3_HANDOFF: Final = _PerFabricType(
    name="l3_handoff",
    section="fabric",
    source="fabric_l3_handoff_ip_transit",
    keys=build_rows(
        f"name=virtual_network_name interface=interface_name vlan=vlan_id tcp_mss_adjustment {_ADDRESSES}",
        transit=AttributeRow("transit_network_id", id_of="transit"),
        external_handoff_pool=AttributeRow("external_connectivity_ip_pool_name", name_of=RESERVATION),
        **_PLACE,
    ),
    identity=("device", "interface", "name"),
    uses={_NODE: "{device}", EXTENSION: "{fabric}#{name}"},
    part_of=(_NODE,),
    pace="staged",
)
_SDA_ROWS: Final = build_rows(
    "affinity_id_prime affinity_id_decider connected_to_internet multicast_over_transit=is_multicast_over_transit_enabled",
    sda_transit=AttributeRow("transit_network_id", id_of="transit"),
)
_SDA_HANDOFF: Final = _SdaHandoffType(
    name="sda_handoff",
    section="fabric",
    source="fabric_l3_handoff_sda_transit",
    keys=_SDA_ROWS | _PLACE,
    identity=("device",),
    id_member="networkDeviceId",
    **_ON_NODE,
)
_L2_HANDOFF: Final = _L2HandoffType(
    name="l2_handoff",
    section="fabric",
    source="fabric_l2_handoff",
    keys=build_rows("interface=interface_name external_vlan=external_vlan_id", **_PLACE),
    identity=("device", "interface", "external_vlan"),
    reads=_SEGMENTS,
    **_ON_NODE,
)
HANDLERS: Final = (NODE, _PORT, _CHANNEL, _L3_HANDOFF, _SDA_HANDOFF, _L2_HANDOFF)


def read_border_settings(found: Declarations, border: JsonObject, pointer: str) -> Values:
    """Return the values in an item of `border_devices` that are settings of the fabric device, not handoffs."""
    given = NODE.drop_unset(border)
    return read_rows(found.intent, given, pointer, {key: NODE.rows[key] for key in _BORDER_ROWS}, given)


def parse_ports(found: Declarations, device: JsonObject, pointer: str, place: Values) -> None:
    """Add entries for the port assignments and port channels of a device. `place` has its name and its fabric."""
    count = 0
    for here, node in read_items(found.intent, device, pointer, "port_assignments"):
        names = list(_expand_range(found, node, here)) if "interfaces_range" in node else [{}]
        count += len(names)
        if count > _MAX_PORTS:
            found.intent.problems.append(
                IntentProblem(here, f"the device has more than {_MAX_PORTS:,} port assignments")
            )
            break
        if names and (values := _PORT.read(found, node, here, place | names[0], ("interfaces_range",))):
            for name in names:
                _PORT.declare(found, values | name, here)
    for here, node in read_items(found.intent, device, pointer, "port_channels"):
        if values := _CHANNEL.read(found, node, here, place, ("id",)):
            mark_unused(found.intent, node, here, ("id",), "the controller chooses the number of a port channel")
            _CHANNEL.declare(found, values, here)


def _expand_range(found: Declarations, node: JsonObject, pointer: str) -> Iterator[Values]:
    match = _RANGE.fullmatch(str(node["interfaces_range"]))
    if match and int(match[2]) <= int(match[3]):
        yield from ({"interface_name": f"{match[1]}{port}"} for port in range(int(match[2]), int(match[3]) + 1))
    else:
        message = "interfaces_range must be ports of one module, such as GigabitEthernet1/0/1-GigabitEthernet1/0/8"
        found.intent.problems.append(IntentProblem(f"{pointer}/interfaces_range", message))


def parse_handoffs(found: Declarations, border: JsonObject, pointer: str, place: Values) -> None:
    """Add entries for the layer 2, layer 3 and SDA transit handoffs in an item of `border_devices`.

    `place` has the names of the border's `device` and `fabric`.
    """
    intent = found.intent
    pool = "external_handoff_pool"
    protocol = "external_domain_routing_protocol_name"
    if border.get(protocol) != "BGP":
        mark_unused(intent, border, pointer, (protocol,), "a handoff always uses BGP")
    known = ("name", "l3_handoffs", "l2_handoffs", protocol, *_BORDER_ROWS, *_SDA_ROWS)
    shared = read_rows(intent, border, pointer, {pool: _L3_HANDOFF.rows[pool]}, known)
    if "sda_transit" in border and (values := _SDA_HANDOFF.read(found, border, pointer, place, border)):
        _SDA_HANDOFF.declare(found, values, pointer)
    for here, transit, link, name in _list_links(found, border, pointer):
        for item_pointer, node in read_items(intent, link, here, "virtual_networks"):
            given = {**place, **shared, "transit": transit, "interface": name}
            if values := _L3_HANDOFF.read(found, node, item_pointer, given):
                pooled = [key for key in values if shared and key.endswith("_address")]
                mark_unused(intent, node, item_pointer, pooled, f"the controller takes the addresses from {pool}")
                values = {key: value for key, value in values.items() if key not in pooled}
                _L3_HANDOFF.declare(found, values, item_pointer)
    _parse_l2_handoffs(found, read_mapping(intent, border, pointer, "l2_handoffs"), f"{pointer}/l2_handoffs", place)


def _list_links(found: Declarations, border: JsonObject, pointer: str) -> Iterator[tuple[str, str, JsonObject, str]]:
    """Yield the JSON pointer, transit name, document data and name of each interface in a border's `l3_handoffs`."""
    for here, node in read_items(found.intent, border, pointer, "l3_handoffs"):
        if transit := read_fields(found.intent, node, here, _NAME, children=("interfaces",)):
            for link_pointer, link in read_items(found.intent, node, here, "interfaces"):
                if named := read_fields(found.intent, link, link_pointer, _NAME, children=("virtual_networks",)):
                    yield link_pointer, transit["name"], link, named["name"]


def _parse_l2_handoffs(found: Declarations, node: JsonObject, pointer: str, place: Values) -> None:
    intent = found.intent
    routed = "l2_with_anycast_gateway"
    bridged = "l2_without_anycast_gateway"
    read_fields(intent, node, pointer, {}, children=(routed, bridged))
    shared = read_mapping(intent, node, pointer, bridged)
    shared_pointer = f"{pointer}/{bridged}"
    read_fields(intent, shared, shared_pointer, {}, children=("vlans", "interfaces"))
    shared_interfaces = read_names(intent, shared, shared_pointer, "interfaces")
    handoffs = [
        (here, item, GATEWAY.name, "ip_pool_name", read_names(intent, item, here, "interfaces"))
        for here, item in read_items(intent, node, pointer, routed)
    ]
    for here, item in read_items(intent, shared, shared_pointer, "vlans"):
        handoffs.append((here, item, L2_NETWORK.name, "name", shared_interfaces))
    for here, item, kind, key, interfaces in handoffs:
        segment = read_fields(intent, item, here, {key: _NAME["name"]}, children=item)
        values = _L2_HANDOFF.read(
            found, item, here, place | {"interface": "any"}, (key, "interfaces", "l3_virtual_network")
        )
        if segment is None or values is None:
            continue
        mark_unused(intent, item, here, ("l3_virtual_network",), "the gateway decides the virtual network")
        for interface in interfaces.values():
            entry = _L2_HANDOFF.declare(found, values | {"interface": interface}, here)
            entry.needs += (build_key(kind, place["fabric"], segment[key]),)
