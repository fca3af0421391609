"""Plan which CiscoDevices to create, update and prune for the switches of a Nexus Dashboard inventory."""

import hashlib
import ipaddress
import re
from collections import Counter
from collections.abc import Container, Mapping, Sequence
from typing import Final, Literal, NamedTuple, TypeAlias

from gitops_ctl.api import patterns
from gitops_ctl.api.cisco.network_controller import DeviceAdoption
from gitops_ctl.api.names import CISCO_GROUP
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.network_controllers.adapters.model import ControllerInventory

OUTCOMES: Final = (
    "created",
    "updated",
    "unchanged",
    "unreachable",
    "invalid",
    "conflicts",
    "failed",
    "missing",
    "deleted",
    "prune-guarded",
)
OWNER_LABEL: Final = "cisco.vk/network-controller-uid"
"""Marks an adopted device. An owner reference would delete the devices together with the NetworkController."""

MISSING_ANNOTATION: Final = "nd.cisco.vk/missing"
"""The time since which a device's switch is not in the inventory. It is set only while pruning is on."""

PruneStep: TypeAlias = Literal["keep", "mark", "guard", "delete"]

_DRIVER: Final = "NXOS"
_FABRIC_LABEL: Final = "nd.cisco.vk/fabric"
_LABELS: Final = {_FABRIC_LABEL: "fabricName", "nd.cisco.vk/role": "switchRole", "nd.cisco.vk/model": "model"}
_SERIAL: Final = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._:/-]{0,126}[A-Za-z0-9])?")
_MAX_NAME_LENGTH: Final = 63


class DeviceWrite(NamedTuple):
    """A new CiscoDevice, or a merge patch for an existing one."""

    name: str
    is_new: bool
    body: JsonObject


def is_nxos(switch: JsonObject) -> bool:
    """Return True for a Nexus 9000 that does not run as an ACI node."""
    return get_str(switch, "model").startswith("N9K") and get_str(switch, "additionalData", "usage") != "aci"


def plan_adoption(
    controller: JsonObject, switches: Sequence[JsonObject], devices: Sequence[JsonObject]
) -> tuple[list[DeviceWrite], Counter[str]]:
    """Return the CiscoDevice writes for the NX-OS switches, and a count by outcome of those that get no write."""
    uid = get_str(controller, "metadata", "uid")
    existing = {get_str(device, "metadata", "name"): device for device in devices}
    identities = {get_str(device, "spec", "physicalIdentity") for device in devices}
    names = Counter(build_device_name(get_str(switch, "switchId")) for switch in switches)
    node_names = Counter(get_str(switch, "hostname") for switch in switches) + names
    node_names.update(get_str(device, "spec", "nodeName") or name for name, device in existing.items())
    writes: list[DeviceWrite] = []
    counts: Counter[str] = Counter()
    for switch in filter(is_nxos, switches):
        serial = get_str(switch, "switchId")
        name = build_device_name(serial)
        current = existing.get(name)
        if get_str(switch, "additionalData", "discoveryStatus") != "ok":
            counts["unreachable"] += 1
        elif not _SERIAL.fullmatch(serial) or not _is_address(get_str(switch, "fabricManagementIp")):
            counts["invalid"] += 1
        elif names[name] > 1 or (serial in identities if current is None else not _is_ours(current, uid, serial)):
            counts["conflicts"] += 1
        elif current is None:
            writes.append(DeviceWrite(name, True, _build_device(controller, switch, node_names)))
        elif patch := _build_patch(current, _build_owned_fields(controller, switch)):
            # The version makes sure that the device is still ours when the patch arrives.
            version = {"resourceVersion": get_str(current, "metadata", "resourceVersion")}
            writes.append(DeviceWrite(name, False, {**patch, "metadata": {**get_object(patch, "metadata"), **version}}))
        else:
            counts["unchanged"] += 1
    return writes, counts


def plan_pruning(
    controller: JsonObject, inventory: ControllerInventory, devices: Sequence[JsonObject]
) -> list[tuple[JsonObject, PruneStep]]:
    """Return each adopted CiscoDevice whose switch is not in the inventory, with `keep`, `mark`, `delete` or `guard`.

    A device is marked first, and deleted after the grace period. It is kept if pruning is off or its fabric lists no
    switch. If too many are due, the inventory is more likely to be wrong than the switches to be gone, so they get
    `guard` instead of `delete`.
    """
    uid = get_str(controller, "metadata", "uid")
    serials = {switch.get("switchId") for switch in inventory.devices}
    adopted = [device for device in devices if _is_adopted(device, uid)]
    missing = [device for device in adopted if get_str(device, "spec", "physicalIdentity") not in serials]
    removal = DeviceAdoption.model_validate(get_object(controller, "spec", "deviceAdoption")).pruning
    if removal is None:
        return [(device, "keep") for device in missing]
    # A fabric that is not listed, or lists no switch, may only be hidden from the account.
    fabrics = {get_str(switch, "fabricName") for switch in inventory.devices}.intersection(inventory.scopes)
    due_before_s = inventory.read_s - to_seconds(removal.grace_period)
    steps = [(device, _choose_prune_step(device, fabrics, due_before_s)) for device in missing]
    if sum(step == "delete" for _, step in steps) > max(1, len(adopted) * removal.max_prune_percent // 100):
        return [(device, "guard" if step == "delete" else step) for device, step in steps]
    return steps


def _choose_prune_step(device: JsonObject, fabrics: Container[str], due_before_s: float) -> PruneStep:
    if get_str(device, "metadata", "labels", _FABRIC_LABEL) not in fabrics:
        return "keep"
    try:
        missing_since = from_rfc3339(get_str(device, "metadata", "annotations", MISSING_ANNOTATION))
    except ValueError:
        # There is no mark, or the mark `true` of 0.1.0.
        return "mark"
    return "delete" if missing_since.timestamp() <= due_before_s else "keep"


def list_returned_devices(inventory: ControllerInventory, devices: Sequence[JsonObject]) -> list[JsonObject]:
    """Return the CiscoDevices that are annotated as missing but whose switch is listed again, reachable or not."""
    serials = {switch.get("switchId") for switch in inventory.devices}
    marked = (device for device in devices if MISSING_ANNOTATION in get_object(device, "metadata", "annotations"))
    return [device for device in marked if get_str(device, "spec", "physicalIdentity") in serials]


def build_device_name(serial: str) -> str:
    """Return the CiscoDevice name for a switch's serial number, such as `nd-fdo123`, as cisco-virtual-kubelet does.

    A name over 63 characters is shortened and gets a hash.
    """
    name = f"nd-{re.sub('[^a-z0-9]', '-', serial.lower()).strip('-')}"
    if len(name) <= _MAX_NAME_LENGTH:
        return name
    return f"{name[: _MAX_NAME_LENGTH - 9].rstrip('-')}-{hashlib.sha256(serial.encode()).hexdigest()[:8]}"


def _is_address(text: str) -> bool:
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def _is_ours(device: JsonObject, uid: str, serial: str) -> bool:
    is_marked = get_str(device, "metadata", "labels", OWNER_LABEL) == uid
    spec = get_object(device, "spec")
    return is_marked and (spec.get("driver"), spec.get("physicalIdentity")) == (_DRIVER, serial)


def _is_adopted(device: JsonObject, uid: str) -> bool:
    serial = get_str(device, "spec", "physicalIdentity")
    is_named = get_str(device, "metadata", "name") == build_device_name(serial)
    return is_named and _is_ours(device, uid, serial) and not is_terminating(device)


def _build_device(controller: JsonObject, switch: JsonObject, node_names: Counter[str]) -> JsonObject:
    owned = _build_patch({}, _build_owned_fields(controller, switch))
    serial = get_str(switch, "switchId")
    hostname = get_str(switch, "hostname")
    # A Node name cannot change, so a host name is used only as it is and if nothing else could claim it.
    is_usable = (
        len(hostname) <= _MAX_NAME_LENGTH and re.fullmatch(patterns.NAME, hostname) and node_names[hostname] == 1
    )
    identity = {"driver": _DRIVER, "physicalIdentity": serial, **({"nodeName": hostname} if is_usable else {})}
    return {
        "apiVersion": f"{CISCO_GROUP}/v1alpha1",
        "kind": "CiscoDevice",
        "metadata": {"name": build_device_name(serial), **get_object(owned, "metadata")},
        "spec": {**identity, **get_object(owned, "spec")},
    }


def _build_owned_fields(controller: JsonObject, switch: JsonObject) -> JsonObject:
    """Return the CiscoDevice fields that follow the inventory. None removes a label whose value is gone or invalid."""
    adoption = get_object(controller, "spec", "deviceAdoption")
    overrides = get_objects(adoption, "scopeOverrides")
    override = next((item for item in overrides if item.get("scope") == switch.get("fabricName")), {})
    access = {**get_object(adoption, "defaults"), **override}
    values = {label: get_str(switch, member) for label, member in _LABELS.items()}
    labels = {key: text if text and re.fullmatch(patterns.LABEL_VALUE, text) else None for key, text in values.items()}
    spec: dict[str, JsonValue] = {
        "address": get_str(switch, "fabricManagementIp"),
        "labels": labels,
        **{key: access[key] for key in ("username", "credentialSecretRef") if key in access},
    }
    if "tls" in access:
        spec["tls"] = {"enabled": None, "insecureSkipVerify": None, "secretRef": None, **get_object(access, "tls")}
    return {"metadata": {"labels": {**labels, OWNER_LABEL: get_str(controller, "metadata", "uid")}}, "spec": spec}


def _build_patch(current: JsonObject, wanted: JsonObject) -> dict[str, JsonValue]:
    patch: dict[str, JsonValue] = {}
    for key, value in wanted.items():
        if isinstance(value, Mapping):
            if nested := _build_patch(get_object(current, key), value):
                patch[key] = nested
        elif current.get(key) != value:
            patch[key] = value
    return patch
