"""The `DeviceProfile` and `Dialect` of IOS-XE: what `nac-iosxe` data needs beyond the mapping tables and the schema."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.drivers.iosxe.config.commands import render_commands
from gitops_ctl.devices.drivers.iosxe.config.converters import VOCABULARY
from gitops_ctl.devices.drivers.iosxe.config.facts import (
    FACTS,
    PLATFORM_NAMES,
    RELEASES,
    upgrade_record,
)
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import describe_command
from gitops_ctl.devices.drivers.iosxe.config.modes import MODES
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import add_deprecated_settings, is_declared, require_flags
from gitops_ctl.devices.drivers.iosxe.config.port_channels.data import (
    check_member_edits,
    check_members,
    describe_member_effects,
    drop_copied_settings,
)
from gitops_ctl.devices.drivers.iosxe.config.port_channels.trees import copy_to_members
from gitops_ctl.devices.drivers.iosxe.config.port_import import complete_switchports
from gitops_ctl.devices.drivers.iosxe.config.ports import add_hidden_ports
from gitops_ctl.devices.drivers.iosxe.config.secret_types import read_secret_setting
from gitops_ctl.devices.drivers.iosxe.config.sequenced.notes import (
    check_repeated_entries,
    describe_list_writes,
    describe_moves,
)
from gitops_ctl.devices.drivers.iosxe.config.side_effects import SIDE_EFFECTS
from gitops_ctl.devices.drivers.iosxe.config.spanning_tree import group_priorities, split_vlan_entries
from gitops_ctl.devices.drivers.iosxe.config.stages import list_unmanaged_addresses
from gitops_ctl.devices.drivers.iosxe.config.stopped_vlans import list_stopped_vlans
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.unknown_trunks import (
    describe_trunk_edits,
    mark_partial_lists,
    require_known_trunks,
)
from gitops_ctl.devices.drivers.iosxe.config.validation.addresses import check_addresses, check_routed_ports
from gitops_ctl.devices.drivers.iosxe.config.validation.errdisable import check_detect_causes
from gitops_ctl.devices.drivers.iosxe.config.validation.interfaces import check_interfaces
from gitops_ctl.devices.drivers.iosxe.config.validation.lines import check_local_logins
from gitops_ctl.devices.drivers.iosxe.config.validation.monitor_sessions import (
    check_monitor_sessions,
    describe_new_destinations,
)
from gitops_ctl.devices.drivers.iosxe.config.validation.references import DELETABLE, check_references
from gitops_ctl.devices.drivers.iosxe.config.validation.routing import check_routing, describe_passive_defaults
from gitops_ctl.devices.yang.data.references import describe_deleted_in_use
from gitops_ctl.devices.yang.data.tree import DataChange, DataNode
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile, Dialect, StoppedVlans
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_types import SecretSetting, list_secret_trails
from gitops_ctl.devices.yang.tables.diagnostics import SEVERAL_VALUES
from gitops_ctl.devices.yang.tables.table import Shape, TableSet
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, build_node_id, set_node
from gitops_ctl.documents.shape import ObjectDiagnostic

_INTERFACES: Final = ("interface",)
_OWNERS: Final = {("vlan", "configuration-entry"): "vlan-list", ("ntp", "trusted-key"): "authentication-key"}
"""Lists that the data has in the entries of a sibling list with the same key."""
_PORT_RANGE: Final = re.compile(r"((?:[0-9]+/)*)([0-9]+) ?- ?(?:\1)?([0-9]+)")
TABLES: Final = TableSet(Path(__file__).parent / "tables", VOCABULARY)


class _IosXeDialect(Dialect):
    modes = MODES
    not_modelled = ""

    def __reduce__(self) -> str:
        """Pickle it by its name, so that a forked process can return a diff that refers to it."""
        return "IOS_XE"

    def finish_rendering(self, desired: DesiredConfig, profile: DeviceProfile) -> None:
        split_vlan_entries(desired)
        copy_to_members(desired)
        if profile.is_older:
            require_flags(desired)

    def is_linked_entry(self, name: str, entry: JsonValue) -> bool:
        return name == "port_channels" or (isinstance(entry, Mapping) and "port_channel_id" in entry)

    def is_hidden(self, path: str) -> bool:
        return path.startswith(("/snmp-server/user/", "/vtp/password/"))

    def read_ownership(self, text: str) -> Ownership:
        ownership = super().read_ownership(text)
        upgrade_record(ownership)
        return ownership

    def describe_steps(self, plan: ConfigPlan) -> Iterator[str]:
        return describe_list_writes(plan.edit)

    def is_side_effect(self, path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
        return any(rule(path, written, running) for rule in SIDE_EFFECTS)

    def list_dropped(self, plan: ConfigPlan) -> list[tuple[Trail, str]]:
        return [(trail, "interfaces") for trail in list_unmanaged_addresses(plan)]

    def list_secret_settings(self, desired: DesiredConfig) -> Iterator[SecretSetting]:
        return map(read_secret_setting, list_secret_trails(desired))

    def require_known_values(self, declared: JsonObject, chassis: JsonObject) -> None:
        require_known_trunks(declared, chassis)

    def check_data(
        self, configuration: JsonObject, profile: DeviceProfile, secret_pointers: Collection[str]
    ) -> Iterator[ObjectDiagnostic]:
        yield from check_addresses(configuration, self)
        yield from check_routed_ports(configuration, profile)
        yield from check_interfaces(configuration, profile)
        yield from check_members(configuration)
        yield from check_routing(configuration)
        yield from check_monitor_sessions(configuration)
        yield from check_local_logins(configuration)
        yield from check_repeated_entries(configuration)
        yield from check_detect_causes(configuration, profile)
        yield from check_references(configuration, secret_pointers=secret_pointers)

    def check_edit(self, before: JsonObject, after: JsonObject) -> Iterator[ObjectDiagnostic]:
        return check_member_edits(before, after)

    def describe_effects(self, before: JsonObject, after: JsonObject) -> Iterator[str]:
        yield from (stopped.note for stopped in list_stopped_vlans(before, after))
        yield from describe_deleted_in_use(before, after, DELETABLE, self.tables)
        yield from describe_trunk_edits(before, after)
        yield from describe_member_effects(before, after)
        yield from describe_new_destinations(before, after)
        yield from describe_passive_defaults(before, after)
        yield from describe_moves(before, after, Profile())

    def list_stopped_vlans(self, before: JsonObject, after: JsonObject) -> Iterator[StoppedVlans]:
        return list_stopped_vlans(before, after)

    def read_switch(self, configuration: JsonObject) -> Switch:
        return read_switch(configuration)

    def add_hidden_ports(self, configuration: JsonObject, hidden: Mapping[str, JsonObject]) -> JsonObject:
        return add_hidden_ports(configuration, hidden)

    def describe_type(self, path: str, leaf: YangNode) -> str:
        is_number = _is_interface_id(path) and any(member.patterns for member in leaf.type)
        return "the number of one interface, such as 1/0/1 or 2.100" if is_number else ""

    def describe_command(self, path: str) -> str:
        return describe_command(path)

    def suggest_value(self, path: str, text: str) -> str:
        return _suggest_interface_id(path.split(".")[1], text) if _is_interface_id(path) else ""

    def suggest_mapping(self, shape: Shape) -> str:
        is_trunk = "vlans" in shape.children and shape.children["vlans"].converter
        return 'write {vlans: "10,20"}, {all: true} or {none: true}' if is_trunk else ""

    def finish_import(self, configuration: dict[str, Any], observed: ConfigNode) -> None:
        group_priorities(configuration)
        complete_switchports(configuration, observed)
        mark_partial_lists(configuration)
        drop_copied_settings(configuration)
        add_deprecated_settings(configuration, observed)

    def is_imported(self, name: str, parent: ConfigNode | None) -> bool:
        return is_declared(name, parent)

    def narrow_data(self, configuration: JsonObject, trails: Sequence[Trail]) -> JsonObject:
        if not (ports := get_objects(configuration, "interfaces", "ethernets")):
            return configuration
        # Ports are most of a switch's data. A dropped one becomes None, so that JSON pointers stay valid.
        wanted = {node.keys[0].partition(".")[0] for trail in trails for node in trail if node.keys}
        kept = [port if str(port.get("id")).partition(".")[0] in wanted else None for port in ports]
        return {**configuration, "interfaces": {**get_object(configuration, "interfaces"), "ethernets": kept}}

    def narrow_tree(self, root: ConfigNode, trails: Sequence[Trail]) -> None:
        """Drop from `root` the interfaces that none of `trails` leads through, and add the ports of subinterfaces.

        Reading all ports of a switch would take most of the time. The data has a subinterface in the entry of its port.
        """
        paths = [trail for trail in trails if trail[0].node_id == _INTERFACES and trail[1:]]
        present = root.children.pop(_INTERFACES, None)
        for top, *below in paths:
            port = next((node for node in below if node.keys), None)
            if port is not None and "." in port.keys[0]:
                name = port.node_id[0]
                keys = (port.keys[0].partition(".")[0],)
                schema = top.schema.children[name]
                set_node(root, (top, ConfigNode(schema, build_node_id(name, schema, keys), keys)), "")
        for top, child, *_ in paths:
            set_node(root, (top,), "")
            if present is not None and child.node_id in present.children:
                root.children[_INTERFACES].children[child.node_id] = present.children[child.node_id]

    def add_owner(self, root: ConfigNode, trail: Trail) -> None:
        if trail[1:] and (owner := _OWNERS.get((trail[0].node_id[0], trail[1].node_id[0]))):
            schema = trail[0].schema.children[owner]
            keys = trail[1].keys
            set_node(root, (trail[0], ConfigNode(schema, build_node_id(owner, schema, keys), keys)), "")

    def render_commands(
        self, before: DataNode, after: DataNode, changes: Sequence[DataChange]
    ) -> tuple[list[str], list[DataChange]]:
        return render_commands(before, after, changes)


IOS_XE: Final = _IosXeDialect("iosxe", TABLES, FACTS)


def _is_interface_id(path: str) -> bool:
    """Return True if a dotted data path is the `id` of an Ethernet port, a port channel or a subinterface of either."""
    return re.fullmatch(r"interfaces\.(?:ethernets|port_channels)(?:\.subinterfaces)?\.id", path) is not None


def _suggest_interface_id(kind: str, text: str) -> str:
    if ports := _PORT_RANGE.fullmatch(text):
        bounds = f"from: {ports[1]}{ports[2]} and to: {ports[1]}{ports[3]}"
        return f"move the item to interfaces.ranges.{kind}, with {bounds} in place of id"
    if SEVERAL_VALUES.fullmatch(text):
        return f"write one item for each interface, or use interfaces.ranges.{kind} with from and to"
    named = re.fullmatch(r"[A-Za-z-]+ ?([0-9][0-9/.]*)", text)
    return f"write only the number, {named[1]}" if named else ""


class Profile(DeviceProfile):
    """The release and platform of an IOS-XE device."""

    __slots__ = ()
    product = "IOS XE"
    releases = RELEASES
    platform_names = PLATFORM_NAMES
    dialect = IOS_XE
