"""The edits that engineers make to the data of the campus. Whether one does harm depends on the state of the network."""

import itertools
import random
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

from tests.support.devices.campus.network import (
    ACL,
    ADDRESSES,
    FAR_ENDS,
    GATEWAY_MASK,
    GATEWAYS,
    HOST_PORTS,
    MANAGEMENT_VLAN,
    SWITCHES,
    UNUSED_VLAN,
    USER_VLANS,
    Port,
    SwitchSettings,
)

RESOLVED = "clusters/network/configs"
_SHARED = "data/global.nac.yaml"
_EXTRA_VLANS = (30, 40, 50)


def _load(file: Path) -> Any:
    return yaml.load(file.read_text(), yaml.CSafeLoader)


def find_named(items: list[Any], name: str) -> Any:
    return next(item for item in items if item["name"] == name)


def read_declared(checkout: Path) -> dict[str, SwitchSettings]:
    """Return what the resolved files say about each switch."""
    return {name: _read_configuration(_load_resolved(checkout, name)["spec"]["source"]["inline"]) for name in SWITCHES}


def read_consents(checkout: Path) -> dict[str, str]:
    """Return the consent to outages in the resolved file of each switch, or "" if it has none."""
    annotations = {name: _load_resolved(checkout, name)["metadata"].get("annotations", {}) for name in SWITCHES}
    return {name: own.get("config.cisco.vk/allow-outage", "") for name, own in annotations.items()}


def _load_resolved(checkout: Path, name: str) -> Any:
    return _load(checkout / RESOLVED / f"{name}.yaml")


def _read_configuration(configuration: Any) -> SwitchSettings:
    interfaces = {entry["id"]: entry for entry in configuration["interfaces"]["vlans"]}
    management = interfaces.pop(MANAGEMENT_VLAN)
    entries = find_named(configuration["access_lists"]["standard"], ACL)["entries"]
    return SwitchSettings(
        vlans={vlan["id"]: vlan["name"] for vlan in configuration["vlan"]["vlans"]},
        ports={port["id"]: _read_port(port) for port in configuration["interfaces"]["ethernets"]},
        address=management["ipv4"]["address"],
        is_management_shut=management.get("shutdown", False),
        rules={entry["sequence"]: (entry["action"], entry["prefix"], entry["prefix_mask"]) for entry in entries},
        ntp_servers={server["ip"] for server in configuration["ntp"]["servers"]},
        next_hops={hop["ip"] for hop in configuration["routing"]["static_routes"][0]["next_hops"]},
        gateways={vlan: entry["ipv4"]["address"] for vlan, entry in interfaces.items()},
        shut_gateways={vlan for vlan, entry in interfaces.items() if entry.get("shutdown")},
    )


def _read_port(entry: Any) -> Port:
    switchport = entry["switchport"]
    allowed = switchport.get("trunk_allowed_vlans")
    return Port(
        is_trunk=switchport["mode"] == "trunk",
        allowed=frozenset(allowed["vlans"]["ids"]) if allowed else None,
        access_vlan=switchport.get("access_vlan"),
        is_shut=entry.get("shutdown", False),
        description=entry.get("description", ""),
    )


class DataEditor:
    """Changes the data files at random. Each public method but `save` is one edit, and does nothing if it cannot apply."""

    def __init__(self, checkout: Path, draw: random.Random) -> None:
        self._checkout = checkout
        self._draw = draw
        self._files: dict[str, Any] = {}

    def save(self) -> None:
        for name, data in self._files.items():
            (self._checkout / name).write_text(yaml.dump(data, Dumper=yaml.CSafeDumper, sort_keys=False))

    def _open(self, name: str) -> Any:
        if name not in self._files:
            self._files[name] = _load(self._checkout / name)
        return self._files[name]["iosxe"]

    def _open_shared(self) -> Any:
        return self._open(_SHARED)["device_groups"][0]["configuration"]

    def _open_switch(self, name: str) -> Any:
        return self._open(f"data/devices/{name}.nac.yaml")["devices"][0]["configuration"]

    def _open_port(self, switch: str, port: str) -> Any:
        return next(entry for entry in self._open_switch(switch)["interfaces"]["ethernets"] if entry["id"] == port)

    def _pick_cabled_port(self) -> Any:
        return self._open_port(*self._draw.choice(list(FAR_ENDS)))

    def _pick_host_port(self) -> Any:
        return self._open_port(self._draw.choice(SWITCHES), self._draw.choice(HOST_PORTS))

    def _pick_allowed_vlans(self) -> list[int]:
        return _get_allowed_vlans(self._pick_cabled_port())

    def _drop_or_allow(self, vlan: int) -> None:
        allowed = self._pick_allowed_vlans()
        if allowed != [vlan]:
            _toggle(allowed, vlan)
            allowed.sort()

    def _open_interfaces(self, switch: str) -> list[Any]:
        return self._open_switch(switch)["interfaces"]["vlans"]

    def _open_interface(self, switch: str, vlan: int) -> Any:
        return next(entry for entry in self._open_interfaces(switch) if entry["id"] == vlan)

    def _open_shared_rules(self) -> list[Any]:
        return find_named(self._open_shared()["access_lists"]["standard"], ACL)["entries"]

    def _remove_vlan(self, number: int) -> None:
        section = self._open_shared()["vlan"]
        section["vlans"] = [vlan for vlan in section["vlans"] if vlan["id"] != number]

    def add_or_remove_vlan(self) -> None:
        number = self._draw.choice(_EXTRA_VLANS)
        _toggle(self._open_shared()["vlan"]["vlans"], {"id": number, "name": f"vlan-{number}"}, key="id")

    def remove_unused_vlan(self) -> None:
        self._remove_vlan(UNUSED_VLAN)

    def rename_vlan(self) -> None:
        self._draw.choice(self._open_shared()["vlan"]["vlans"])["name"] = f"name-{self._draw.randrange(1000)}"

    def replace_ntp_server(self) -> None:
        self._open_shared()["ntp"]["servers"] = [{"ip": f"203.0.113.{self._draw.randrange(1, 200)}"}]

    def replace_next_hop(self) -> None:
        route = self._open_shared()["routing"]["static_routes"][0]
        route["next_hops"] = [{"ip": f"192.0.2.{self._draw.randrange(200, 255)}"}]

    def describe_port(self) -> None:
        port = self._draw.choice((self._pick_cabled_port, self._pick_host_port))()
        if port.pop("description", None) is None:
            port["description"] = f"text {self._draw.randrange(1000)}"

    def move_host(self) -> None:
        """The VLAN must exist. IOS would create it for the port, and the simulated switch does not."""
        switchport = self._pick_host_port()["switchport"]
        other = next(vlan for vlan in USER_VLANS if vlan != switchport["access_vlan"])
        if any(vlan["id"] == other for vlan in self._open_shared()["vlan"]["vlans"]):
            switchport["access_vlan"] = other

    def shut_or_open_host_port(self) -> None:
        _toggle_shutdown(self._pick_host_port())

    def change_user_vlans_of_trunk(self) -> None:
        self._drop_or_allow(self._draw.choice((USER_VLANS[1], *_EXTRA_VLANS)))

    def drop_or_allow_host_vlan(self) -> None:
        self._drop_or_allow(self._draw.choice(USER_VLANS))

    def forget_add(self) -> None:
        """Replace the VLANs of a trunk where one was to be added, but keep the management VLAN."""
        self._pick_allowed_vlans()[:] = [self._draw.choice(_EXTRA_VLANS), MANAGEMENT_VLAN]

    def move_host_to_other_vlan(self) -> None:
        """Only the user VLANs have a gateway."""
        self._pick_host_port()["switchport"]["access_vlan"] = self._draw.choice((*_EXTRA_VLANS, UNUSED_VLAN))

    def remove_host_vlan(self) -> None:
        self._remove_vlan(USER_VLANS[1])

    def shut_or_open_gateway(self) -> None:
        _toggle_shutdown(self._open_interface(GATEWAYS[USER_VLANS[0]].switch, USER_VLANS[0]))

    def remove_gateway(self) -> None:
        interfaces = self._open_interfaces(GATEWAYS[USER_VLANS[1]].switch)
        interfaces[:] = [entry for entry in interfaces if entry["id"] != USER_VLANS[1]]

    def reconnect_hosts(self) -> None:
        """Bring back the user VLANs, their gateways and their trunks, and move every host into one of them."""
        for vlan, gateway in GATEWAYS.items():
            _add_missing(self._open_shared()["vlan"]["vlans"], {"id": vlan, "name": f"vlan-{vlan}"})
            address = {"address": gateway.address, "address_mask": GATEWAY_MASK}
            _add_missing(self._open_interfaces(gateway.switch), {"id": vlan, "ipv4": address})
            self._open_interface(gateway.switch, vlan).pop("shutdown", None)

        for switch, port in FAR_ENDS:
            allowed = _get_allowed_vlans(self._open_port(switch, port))
            allowed[:] = sorted({*allowed, *USER_VLANS})

        for switch, port in itertools.product(SWITCHES, HOST_PORTS):
            switchport = self._open_port(switch, port)["switchport"]
            if switchport["access_vlan"] not in USER_VLANS:
                switchport["access_vlan"] = USER_VLANS[0]

    def add_or_remove_rule(self) -> None:
        rules = self._open_shared_rules()
        free = min({15, 25, 35} - {entry["sequence"] for entry in rules})
        _toggle(rules, _build_rule(free, "permit", "203.0.113.0", "0.0.0.255"), key="prefix")

    def swap_rules(self) -> None:
        one, other = self._draw.sample(self._open_shared_rules(), 2)
        one["sequence"], other["sequence"] = other["sequence"], one["sequence"]

    def drop_or_allow_management_vlan(self) -> None:
        self._drop_or_allow(MANAGEMENT_VLAN)

    def shut_port(self, switch: str, port: str) -> None:
        self._open_port(switch, port)["shutdown"] = True

    def shut_or_open_cabled_port(self) -> None:
        _toggle_shutdown(self._pick_cabled_port())

    def change_mode_of_cabled_port(self) -> None:
        port = self._pick_cabled_port()
        trunk = {"mode": "trunk", "trunk_allowed_vlans": {"vlans": {"ids": [*USER_VLANS, MANAGEMENT_VLAN]}}}
        access = {"mode": "access", "access_vlan": USER_VLANS[0]}
        port["switchport"] = access if port["switchport"]["mode"] == "trunk" else trunk

    def remove_management_vlan(self) -> None:
        self._remove_vlan(MANAGEMENT_VLAN)

    def deny_station(self) -> None:
        rule = _build_rule(5, "deny", "192.0.2.0", "0.0.0.7")
        acl = {"name": "MANAGEMENT", "entries": [rule]}
        self._open_switch(self._draw.choice(SWITCHES))["access_lists"] = {"standard": [acl]}

    def mistype_management_interface(self) -> None:
        name = self._draw.choice(SWITCHES)
        interface = self._open_interface(name, MANAGEMENT_VLAN)
        if self._draw.random() < 0.5:
            interface["shutdown"] = True
        else:
            interface["ipv4"]["address"] = f"{ADDRESSES[name]}0"


Edit = Callable[[DataEditor], None]
EVERYDAY_EDITS = (
    *[DataEditor.add_or_remove_vlan] * 2,
    DataEditor.rename_vlan,
    DataEditor.replace_ntp_server,
    DataEditor.replace_next_hop,
    DataEditor.add_or_remove_rule,
    DataEditor.swap_rules,
    *[DataEditor.describe_port] * 5,
    *[DataEditor.move_host] * 2,
    DataEditor.shut_or_open_host_port,
    *[DataEditor.change_user_vlans_of_trunk] * 4,
)
FIRST_EDITS = (
    DataEditor.replace_next_hop,
    DataEditor.replace_ntp_server,
    DataEditor.remove_unused_vlan,
    DataEditor.rename_vlan,
    DataEditor.describe_port,
)
"""Made before the switches are enforced. Most take out a value that `onboard` imported."""
UNRELATED_EDITS = (*[DataEditor.describe_port] * 3, DataEditor.replace_ntp_server)
"""Made on top of a held commit. They neither repair it nor add to its harm."""
RISKY_EDITS = (
    *[DataEditor.drop_or_allow_management_vlan] * 5,
    *[DataEditor.shut_or_open_cabled_port] * 2,
    DataEditor.change_mode_of_cabled_port,
    DataEditor.remove_management_vlan,
    DataEditor.deny_station,
    DataEditor.mistype_management_interface,
)
"""They may cut the management off."""
HOST_EDITS = (
    *[DataEditor.drop_or_allow_host_vlan] * 4,
    *[DataEditor.forget_add] * 2,
    *[DataEditor.shut_or_open_cabled_port] * 2,
    DataEditor.move_host_to_other_vlan,
    DataEditor.remove_host_vlan,
    DataEditor.shut_or_open_gateway,
    DataEditor.remove_gateway,
)
"""They may cut hosts off. The same edit is sound on a spare path, or where a VLAN has no hosts."""


def _get_allowed_vlans(port: Any) -> list[int]:
    switchport = port["switchport"]
    return switchport["trunk_allowed_vlans"]["vlans"]["ids"] if switchport["mode"] == "trunk" else []


def _add_missing(entries: list[Any], entry: Any) -> None:
    if all(other["id"] != entry["id"] for other in entries):
        entries.append(entry)


def _build_rule(sequence: int, action: str, network: str, wildcard: str) -> dict[str, Any]:
    return {"sequence": sequence, "action": action, "prefix": network, "prefix_mask": wildcard}


def _toggle(entries: list[Any], entry: Any, *, key: str = "") -> None:
    """Remove the entry from the list, or add it if the list lacks it."""
    same = [other for other in entries if (other[key] == entry[key] if key else other == entry)]
    if same:
        entries.remove(same[0])
    else:
        entries.append(entry)


def _toggle_shutdown(port: Any) -> None:
    if not port.pop("shutdown", False):
        port["shutdown"] = True
