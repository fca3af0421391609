"""The lab's Catalyst SD-WAN Manager."""

from pathlib import Path

from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.lab.simulators.controllers.sdwan.server import SdwanSimulator


def build_simulator(directory: Path, sections: JsonObject) -> SdwanSimulator:
    """Return a Manager that has the routers of the data in its inventory, and no configuration for them."""
    routers = (router for site in get_objects(sections, "sites") for router in get_objects(site, "routers"))
    return SdwanSimulator(directory, routers=[get_str(router, "chassis_id") for router in routers])
