"""The lab's Catalyst Center."""

from pathlib import Path

from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.lab.simulators.controllers.catalyst_center.server import CatalystCenterSimulator


def build_simulator(directory: Path, sections: JsonObject) -> CatalystCenterSimulator:
    """Return a controller that has discovered the devices of the data, and has no design yet."""
    simulator = CatalystCenterSimulator(directory)
    for device in get_objects(sections, "inventory", "devices"):
        hostname = get_str(device, "fqdn_name") or get_str(device, "hostname") or get_str(device, "name")
        simulator.store.add_device(hostname, get_str(device, "device_ip"))
    return simulator
