"""Compares the data of a device with the chassis that takes its place, and with the one that it had. No I/O."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.history.states import StoredState
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.model.interfaces import is_management_port
from gitops_ctl.devices.onboarding.data_edit import build_device_tree
from gitops_ctl.devices.yang.data.diff import diff_data, format_data_changes
from gitops_ctl.devices.yang.data.tree import DataNode, DataStep, format_key
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.documents.nac.model import ResolvedDevice

_HASH_TYPES: Final = {"$1$": "5", "$8$": "8", "$9$": "9", "$14$": "9"}
_CLEAR_TEXT: Final = "0"


@dataclass(frozen=True, slots=True)
class KeptSecret:
    """A secret that the data leaves as the device has it.

    Attributes:
        place: its key in the data, such as `aaa.usernames[name=admin].secret`.
        key: the name under which its value is stored, if it needs one.
        is_present: the new chassis has a value there.
        type_pointer, declared_type: of the encryption type beside it; empty if there is none.
    """

    pointer: str
    place: str
    key: str
    is_present: bool
    type_pointer: str = ""
    declared_type: str = ""

    def choose_type(self, value: str) -> str:
        """Return the encryption type to declare for a new value of this secret.

        If the declared type is that of a hash and the value has a hash prefix such as `$9$`, it is that prefix's type.
        Otherwise it is `0`, clear text. A declared type that is no number stays.
        """
        if not self.declared_type.isdecimal():
            return self.declared_type
        is_hashed = self.declared_type in _HASH_TYPES.values()
        return next((kind for start, kind in _HASH_TYPES.items() if is_hashed and value.startswith(start)), _CLEAR_TEXT)


def list_kept_secrets(device: ResolvedDevice, chassis: DataNode, profile: DeviceProfile) -> list[KeptSecret]:
    """Return the secrets that a device's data marks as `(on device)`. `chassis` is the import of the new chassis."""
    tree = build_device_tree(device)
    desired = render_configuration(device.configuration, profile, secret_pointers=device.secret_pointers)
    taken = {secret.key for secret in device.secrets}
    secrets: dict[str, KeptSecret] = {}
    for *_, parent, leaf in desired.secret_leaves:
        if not leaf.kept or leaf.pointer in secrets:
            continue
        node = tree.find_by_pointer(leaf.pointer)
        names = [name for step in node.key for name in re.findall(r"=([^,\]]+)", step.text)]
        choices = ((*names, node.name), (format_key(node.key),), (leaf.pointer,))
        key = next(key for words in choices if (key := _build_key(device.object_name, *words)) not in taken)
        taken.add(key)
        kind = next((item for item in parent.children.values() if item.kept and not item.secret), None)
        has_type = kind is not None and tree.find_by_pointer(kind.pointer).is_value
        declared = (kind.pointer, kind.value) if kind and has_type else ("", "")
        secrets[leaf.pointer] = KeptSecret(
            leaf.pointer, format_key(node.key), key, bool(chassis.find(node.key)), *declared
        )
    return list(secrets.values())


def _build_key(*words: str) -> str:
    key = re.sub(r"[^A-Z0-9]+", "_", "_".join(words).upper()).strip("_")[:250]
    return f"_{key}" if key[0].isdigit() else key


def sets_password(device: ResolvedDevice, username: str) -> bool:
    """Return True if the device's data sets a secret of the local user `username` to an actual value."""
    tree = build_device_tree(device)
    keys = (tree.find_by_pointer(pointer).key for pointer in device.secret_pointers)
    return any(step.text == f"usernames[name={username}]" for key in keys for step in key)


def list_address_changes(declared: DataNode, chassis: DataNode, address: str) -> Iterator[tuple[DataNode, str]]:
    """Yield each value of the data that would change the interface address at which the new chassis is reached.

    Each comes with the value that the chassis has there.
    """
    for parent in chassis.walk():
        held = parent.members.get(DataStep("address"))
        if held is None or held.items != (address,) or parent.key[0].text != "interfaces":
            continue
        for node in (node for node in parent.members.values() if node.is_value and node.name.startswith("address")):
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


def list_lost_lines(declared: DataNode, last: StoredState) -> list[str]:
    """Return what the old chassis had in its last recorded state, and the data lacks."""
    driver = last.entry.origin.driver
    running = load_driver(driver).decode(last.content)
    left_out = load_importer(driver).measure_coverage(running, last.imported.unmapped, last.profile).lines
    undeclared = format_data_changes(
        [change for change in diff_data(declared, last.data) if change.operation == "create"]
    )
    return [*left_out, *(line.removeprefix("+ ") for line in undeclared)]
