"""Finds addresses on ports that a platform makes switch ports by default. Its YANG model refuses those."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.devices.drivers.iosxe.config.facts import load_facts
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.documents.shape import ObjectDiagnostic

MANAGEMENT_PORT: Final = "0/0"
"""It is always routed."""


def check_routed_ports(configuration: JsonObject, profile: DeviceProfile) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each such port. It is no error, because the port may be routed on the device already."""
    node = load_facts(profile)
    for name in ("interface", "GigabitEthernet", "switchport-conf", "switchport"):
        node = node.children.get(name, node)
    for kind in ("ethernets", "port_channels") if node.default == "true" else ():
        for position, port in enumerate(get_objects(configuration, "interfaces", kind)):
            name = str(port.get("id"))
            is_routed = name == MANAGEMENT_PORT or get_object(port, "switchport").get("enable") is False
            if "address" in get_object(port, "ipv4") and not is_routed and port.get("managed") is not False:
                yield ObjectDiagnostic(
                    ErrorCode.CONFIGURATION_INVALID,
                    f"interfaces.{kind}.ipv4.address needs a routed port, and {profile} has switch ports by default",
                    f"/interfaces/{kind}/{position}/ipv4/address",
                    "add `switchport: {enable: false}`; the device refuses the address unless the port is routed already",
                    "warning",
                )
