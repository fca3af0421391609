"""Compares the data of a device with the chassis that takes its place. No I/O."""

from collections.abc import Iterator

from gitops_ctl.devices.config.driver import add_declared_nodes, read_profile
from gitops_ctl.devices.model.interfaces import is_management_port
from gitops_ctl.devices.onboarding.model import DeviceFacts
from gitops_ctl.devices.yang.data.tree import DataNode, DataStep
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import list_needed_nodes
from gitops_ctl.documents.nac.model import ResolvedDevice


def list_address_changes(declared: DataNode, chassis: DataNode, address: str) -> Iterator[tuple[DataNode, str]]:
    """Yield each value of the data that would change the interface address at which the new chassis is reached.

    Each comes with the value that the chassis has there.
    """
    for parent in chassis.walk():
        held = parent.members.get(DataStep("address"))
        if held is None or held.items != (address,) or parent.key[0].text != "interfaces":
            continue
        for node in parent.members.values():
            if not node.is_value or not node.name.startswith("address"):
                continue
            if (own := declared.find(node.key)) is not None and own.items != node.items:
                yield own, node.items[0]


def list_missing_ports(declared: DataNode, chassis: DataNode) -> list[str]:
    """Return the Ethernet ports in the `declared` data that the new chassis lacks.

    Management ports and subinterfaces are ignored. The list is empty if the chassis shows no other port at all.
    """
    present = {port for port in _list_ports(chassis) if not is_management_port(port)}
    wanted = (port for port in _list_ports(declared) if not is_management_port(port) and "." not in port)
    return [port for port in wanted if port not in present] if present else []


def _list_ports(tree: DataNode) -> Iterator[str]:
    for port in (tree.find((DataStep("interfaces"),)) or DataNode("mapping")).members.values():
        if port.name == "ethernets":
            yield "".join(
                port.members[step].items[0] for step in (DataStep("type"), DataStep("id")) if step in port.members
            )


def list_identity_changes(declared: DataNode, chassis: DataNode, facts: DeviceFacts) -> Iterator[tuple[DataNode, str]]:
    """Yield each value of `license udi` in the data that names another chassis, with the value of the new one."""
    for name, reported in (("udi_pid", facts.model), ("udi_sn", facts.serial)):
        key = (DataStep("license"), DataStep(name))
        held = chassis.find(key)
        value = held.items[0] if held else reported
        if value and (own := declared.find(key)) is not None and own.items != (value,):
            yield own, value


def list_assumed_nodes(device: ResolvedDevice, chassis: DeviceProfile) -> list[str]:
    """Return the extra nodes that the data needs, and that a chassis of the same release may have without showing them."""
    profile = add_declared_nodes(chassis, read_profile(device.driver, device.declared_profile))
    needed = list_needed_nodes(device.configuration, profile, secret_pointers=device.secret_pointers)
    return [node for node in needed if node not in chassis.extra_nodes]
