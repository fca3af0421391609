"""The lab's Nexus Dashboard."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import NexusDashboardSimulator, build_switch
from gitops_ctl.network_controllers.adapters.model import Intent
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import (
    ItemList,
    SettingTable,
    encode_table,
    read_table,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.settings import TABLES


def build_simulator(directory: Path, sections: JsonObject) -> NexusDashboardSimulator:
    """Return a controller with the fabric of the data: its settings, switches and vPC pairs, but no overlay yet."""
    simulator = NexusDashboardSimulator(directory)
    name = get_str(sections, "fabric", "name") or get_str(sections, "global", "name")
    if not name:
        return simulator

    switches = get_objects(sections, "topology", "switches")
    simulator.fabrics[name] = [_build_switch(switch) for switch in switches]
    fabric = simulator.configuration.get_fabric(name)
    serials = {get_str(switch, "name"): get_str(switch, "serial_number") for switch in switches}
    pairs = get_objects(sections, "topology", "vpc_peers")
    fabric.peers = [(serials[get_str(pair, "peer1")], serials[get_str(pair, "peer2")]) for pair in pairs]

    # The adapter only compares these settings, so they must be right from the start.
    for section, table in TABLES.items():
        _set_members(fabric.settings, read_table(Intent(), get_object(sections, section), "", table), table)
    fabric.template = fabric.settings.pop("templateName", fabric.template)
    return simulator


def _build_switch(switch: JsonObject) -> dict[str, Any]:
    address = get_str(switch, "management", "management_ipv4_address")
    role = get_str(switch, "role", default="leaf").replace("_", " ")
    return build_switch(get_str(switch, "serial_number"), get_str(switch, "name"), address, switchRole=role)


def _set_members(members: dict[str, str], values: Mapping[str, Any], table: SettingTable) -> None:
    for name, value in values.items():
        row = table[name]
        if isinstance(row, Mapping):
            _set_members(members, value, row)
        elif isinstance(row, ItemList) and not row.member:
            for key, column in row.columns.items():
                members[column.member] = ",".join(str(item.get(key, "")) for item in value)
        else:
            members |= encode_table({name: value}, table, members)
