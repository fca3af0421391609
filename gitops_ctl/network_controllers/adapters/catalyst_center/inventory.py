"""Reads the section `inventory`, and `border_devices` of the section `fabric`, which extends its devices."""

from collections.abc import Collection
from dataclasses import replace
from functools import partial
from itertools import accumulate
from typing import Any, Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.network_controllers.adapters.catalyst_center import devices, fabric_devices, settings
from gitops_ctl.network_controllers.adapters.catalyst_center.fabric import GATEWAY, L2_NETWORK
from gitops_ctl.network_controllers.adapters.catalyst_center.fabric_devices import CONTROL_PLANE, NODE
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import DEVICE, SITE, Declarations, build_key
from gitops_ctl.network_controllers.adapters.catalyst_center.templates import COMMIT, DEPLOY_KEYS, TAG, TemplateIndex
from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar
from gitops_ctl.network_controllers.adapters.fields import (
    Field,
    FieldTable,
    Values,
    build_choice,
    build_list,
    mark_unused,
    read_fields,
    read_items,
    read_mapping,
    read_names,
    to_address,
    to_bool,
    to_name,
)
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, IntentProblem, Key

_DESIGN: Final = {"switching_profile_site", *(handler.name for handler in settings.HANDLERS)}
_PROVISIONED: Final = ("PROVISION", "REPROVISION", "MARK_FOR_REPLACEMENT")
_EMBEDDED: Final = "EMBEDDED_WIRELESS_CONTROLLER_NODE"
_ROLES: Final = ("BORDER_NODE", CONTROL_PLANE, "EDGE_NODE", "EXTENDED_NODE", "WIRELESS_CONTROLLER_NODE", _EMBEDDED)
DEVICE_FIELDS: Final[FieldTable] = {
    "name": Field("", to_name, required=True),
    "state": Field("", build_choice("INIT", "PNP", "ASSIGN", *_PROVISIONED), required=True),
    # `hostname` is what early releases of the module called `fqdn_name`.
    **dict.fromkeys(("fqdn_name", "hostname", "site", "fabric_site", "fabric_zone", "type"), Field("", to_name)),
    **dict.fromkeys(devices.LOCATION_KEYS, Field("", build_list(to_name))),
    "device_ip": Field("", to_address),
    "device_role": Field("", build_choice("ACCESS", "CORE", "DISTRIBUTION", "BORDER ROUTER")),
    "role_source": Field("", build_choice("MANUAL", "AUTO")),
    "fabric_roles": Field("", build_list(build_choice(*_ROLES))),
}
_PNP_KEYS: Final = ("pid", "serial_number")
_CHILDREN: Final = (*_PNP_KEYS, "tags", "port_assignments", "port_channels", "dayn_templates")
_PROVISION_KEYS: Final = (
    "fabric_site",
    "fabric_zone",
    "fabric_roles",
    "port_assignments",
    "port_channels",
    "dayn_templates",
    *devices.LOCATION_KEYS,
)
_DEPLOY: Final[FieldTable] = {
    "redeploy_template": Field("", build_choice("NEVER", "ON_CHANGE", "ALWAYS")),
    **dict.fromkeys(("force_push_template", "copying_config"), Field("", to_bool)),
}
DEPLOY_DEFAULTS: Final = {"redeploy_template": "NEVER", "force_push_template": True, "copying_config": True}


def _to_argument(value: JsonValue) -> JsonValue:
    items = [convert_scalar(item, "String") for item in (value if isinstance(value, list) else [value])]
    return items[0] if len(items) == 1 else items


_VARIABLE: Final[FieldTable] = {
    "name": Field("", to_name, required=True),
    "value": Field("", _to_argument, required=True),
    "template_name": Field("", to_name),
}


class _Device(NamedTuple):
    pointer: str
    node: JsonObject
    values: Values

    @property
    def name(self) -> str:
        """The name in the device's entry keys: `fqdn_name`, else `hostname`, else `name`.

        The host name is preferred because the controller still knows it after the device is removed from Git.
        """
        return str(self.values.get("fqdn_name") or self.values.get("hostname") or self.values["name"])

    @property
    def place(self) -> Values:
        return {"device": self.name, "fabric": self.values.get("fabric_zone") or self.values.get("fabric_site", "")}

    @property
    def roles(self) -> list[str]:
        return [role for role in self.values.get("fabric_roles", ()) if role != _EMBEDDED]

    @property
    def locations(self) -> dict[str, list[str]]:
        return {
            key: devices.drop_covered_sites(self.values[key]) for key in devices.LOCATION_KEYS if key in self.values
        }

    @property
    def is_wireless_controller(self) -> bool:
        return bool(self.locations) and _EMBEDDED not in self.values.get("fabric_roles", ())

    @property
    def is_supported(self) -> bool:
        """False for a device in the state PNP, and for an access point to be provisioned. Those need other APIs."""
        is_access_point = self.values.get("type") == "AccessPoint"
        return self.values["state"] != "PNP" and not (is_access_point and self.values["state"] in _PROVISIONED)

    @property
    def is_provisioned(self) -> bool:
        return self.is_supported and self.values["state"] in _PROVISIONED


class InventoryParser:
    """Turns the devices of the section `inventory`, and `fabric.border_devices`, into entries.

    Keys that have no effect in a device's `state` are validated, but give no entries.
    """

    def __init__(self, found: Declarations, index: TemplateIndex) -> None:
        self._found = found
        self._intent = found.intent
        self._index = index
        # `_checked` only validates: its entries are dropped, but its problems and unsupported keys count.
        self._checked = Declarations(replace(found.intent, entries=[]), found.sections)
        self._section = read_mapping(self._intent, found.sections, "", "inventory")
        count = len(self._intent.problems)
        self._devices = [
            _Device(pointer, node, values)
            for pointer, node in read_items(self._intent, self._section, "/inventory", "devices")
            if (values := read_fields(self._intent, node, pointer, DEVICE_FIELDS, children=_CHILDREN))
        ]
        self._is_valid = len(self._intent.problems) == count
        self.names = {name: device.name for device in self._devices for name in (device.name, device.values["name"])}
        self.names = {name.partition(".")[0]: full for name, full in self.names.items()} | self.names
        self._borders: dict[str, Values] = {}
        self._border_pointers: dict[str, tuple[str]] = {}
        self._design: dict[str, list[Key]] = {}

    def list_controllers(self) -> list[Key]:
        """Return a `fabric_device` entry key for each inventory device that is a standalone wireless controller."""
        return [Key(NODE.name, device.name) for device in self._devices if device.is_wireless_controller]

    def parse_borders(self) -> None:
        """Add the handoff entries of `fabric.border_devices`, and keep each border's settings for `parse_devices`."""
        if not self._is_valid:
            return
        intent = self._intent
        by_name = {device.name: device for device in self._devices}
        section = read_mapping(Intent(), self._found.sections, "", "fabric")
        for pointer, node in read_items(intent, section, "/fabric", "border_devices"):
            device = by_name.get(self.names.get(str(node.get("name")), ""))
            if device is None or not device.place["fabric"]:
                message = "inventory.devices has no device of this name with a fabric_site"
                intent.problems.append(IntentProblem(f"{pointer}/name", message))
            elif not device.is_supported or "BORDER_NODE" not in device.roles:
                intent.unsupported.append(pointer)
            else:
                self._borders[device.name] = fabric_devices.read_border_settings(self._found, node, pointer)
                self._border_pointers[device.name] = (pointer,)
                found = self._found if device.is_provisioned else self._checked
                if not device.is_provisioned:
                    intent.unused.append(IntentProblem(pointer, "its device is not in the state PROVISION"))
                fabric_devices.parse_handoffs(found, node, pointer, device.place)

    def parse_devices(self, managed: Collection[str]) -> None:
        """Add the entries of the section `inventory`."""
        read_fields(self._intent, self._section, "/inventory", {}, children=("devices", "tags"))
        if "templates" in managed:
            TAG.declare_items(self._found, self._section, "/inventory", "tags")
        elif self._section.get("tags"):
            self._intent.unsupported.append("/inventory/tags")
        before: dict[str, list[Key]] = {}
        for entry in self._intent.entries:
            if entry.key.kind in (GATEWAY.name, L2_NETWORK.name):
                before.setdefault(str(entry.values["fabric"]), []).append(entry.key)
            elif entry.key.kind in _DESIGN:
                self._design.setdefault(entry.key.name.rpartition("#")[2], []).append(entry.key)
        planes: dict[str, list[Key]] = {}
        for device in self._devices:
            if CONTROL_PLANE in device.roles:
                planes.setdefault(device.values.get("fabric_site", ""), []).append(Key(NODE.name, device.name))
        for device in self._devices:
            if not device.is_supported:
                self._intent.unsupported.append(device.pointer)
                continue
            self._mark_unused_keys(device)
            found = self._found if device.is_provisioned else self._checked
            self._parse_device(self._found if device.values["state"] != "INIT" else self._checked, device)
            first = [] if CONTROL_PLANE in device.roles else planes.get(device.values.get("fabric_site", ""), [])
            self._parse_node(found, device, [*first, *before.get(device.place["fabric"], ())])
            self._parse_deploys(found, device)

    def _mark_unused_keys(self, device: _Device) -> None:
        if device.values["state"] == "INIT":
            self._intent.unused.append(IntentProblem(device.pointer, "a device in the state INIT is left alone"))
            return
        mark = partial(mark_unused, self._intent, device.node, device.pointer)
        mark(_PNP_KEYS, "it serves only Plug and Play, which is not supported")
        if not device.is_provisioned:
            mark(_PROVISION_KEYS, "it needs the state PROVISION")
        elif not device.roles:
            mark(("fabric_site", "fabric_zone"), "the device has no fabric_roles")

    def _parse_device(self, found: Declarations, device: _Device) -> None:
        pointer = device.pointer
        values = device.values
        key = Key(DEVICE, device.name)
        compared: Values = {name: values[name] for name in ("name", "device_ip", "device_role") if name in values}
        if "device_role" in values:
            compared["role_source"] = values.get("role_source", "MANUAL")
        found.add(Entry(key, pointer, compared))
        for here, tag in read_names(self._intent, device.node, pointer, "tags").items():
            devices.TAGGED.declare(found, tag, device.name, here)
        if "site" not in values:
            if values["state"] != "INIT":
                self._intent.problems.append(IntentProblem(pointer, "site is required unless state is INIT"))
            return
        site = {"site": values["site"]}
        # The device gets the settings and the profiles that its site has at that moment.
        paths = accumulate(values["site"].split("/"), "{}/{}".format)
        assignment = Entry(Key(devices.ASSIGNMENT.name, device.name), pointer, site, (key, Key(SITE, values["site"])))
        found.add(assignment, (need for path in paths for need in self._design.get(path, ())))
        if device.is_provisioned:
            self._parse_provision(device, assignment.key)

    def _parse_provision(self, device: _Device, assignment: Key) -> None:
        found = self._found
        pointer = device.pointer
        state = device.values["state"]
        after = list[Key]()
        wireless = {devices.WIRELESS: True} if device.is_wireless_controller else {}
        if wireless:
            sites = (Key(SITE, path) for paths in device.locations.values() for path in paths)
            needs = (Key(DEVICE, device.name), assignment, *sites)
            profiles = (entry.key for entry in self._intent.entries if entry.key.kind == "wireless_profile_site")
            entry = Entry(Key(devices.LOCATIONS.name, device.name), pointer, device.locations, needs)
            after.append(found.add(entry, profiles).key)
        elif "WIRELESS_CONTROLLER_NODE" in device.roles:
            self._intent.problems.append(
                IntentProblem(pointer, f"a wireless controller needs {devices.LOCATION_KEYS[0]}")
            )
        else:
            self._intent.unsupported += (f"{pointer}/{key}" for key in device.locations)
        values = {"device": device.name, "site": device.values["site"], **wireless}
        provision = devices.PROVISION.declare(found, values, pointer, after).key
        if state == "REPROVISION":
            again = Key(devices.REPROVISION.name, device.name)
            found.add(Entry(again, f"{pointer}/state", {"state": state, **wireless}, (provision,)))
        elif state == "MARK_FOR_REPLACEMENT":
            self._intent.unsupported.append(f"{pointer}/state")

    def _parse_node(self, found: Declarations, device: _Device, after: list[Key]) -> None:
        if _EMBEDDED in device.values.get("fabric_roles", ()):
            self._intent.unsupported.append(f"{device.pointer}/fabric_roles")
        if device.roles and not device.place["fabric"]:
            self._intent.problems.append(
                IntentProblem(device.pointer, "a device with fabric_roles needs a fabric_site")
            )
        elif device.roles:
            border = self._borders.get(device.name, {})
            is_incomplete = device.is_provisioned and "BORDER_NODE" in device.roles and "border_types" not in border
            if is_incomplete and not self._intent.problems:
                message = "a border needs an item with border_types in fabric.border_devices"
                self._intent.problems.append(IntentProblem(f"{device.pointer}/fabric_roles", message))
            node = NODE.declare(found, {**device.place, "fabric_roles": device.roles, **border}, device.pointer, after)
            node.sources = self._border_pointers.get(device.name, ())
        if "EDGE_NODE" in device.roles:
            fabric_devices.parse_ports(found, device.node, device.pointer, device.place)
        else:
            ports = (name for name in ("port_assignments", "port_channels") if device.node.get(name))
            self._intent.unsupported += (f"{device.pointer}/{name}" for name in ports)

    def _parse_deploys(self, found: Declarations, device: _Device) -> None:
        intent = self._intent
        pointer = f"{device.pointer}/dayn_templates"
        node = read_mapping(intent, device.node, device.pointer, "dayn_templates")
        shared = read_fields(intent, node, pointer, _DEPLOY, children=("regular", "composite")) or {}
        after = [Key(NODE.name, device.name), Key(devices.REPROVISION.name, device.name)]
        for name in ("regular", "composite"):
            for here, item in read_items(intent, node, pointer, name):
                if entry := self._read_deploy(device, item, here, shared):
                    found.add(entry, [*after, Key(COMMIT.name, entry.needs[1].name)])
                    # A template may build on what the one before it has configured.
                    after = [entry.key]

    def _read_deploy(self, device: _Device, node: JsonObject, pointer: str, shared: Values) -> Entry | None:
        intent = self._intent
        index = self._index
        early = ["state"] if node.get("state") == "DEPLOY" else []  # as early releases of the module required
        table = {"name": DEVICE_FIELDS["name"], "project_name": Field("", to_name), **_DEPLOY}
        values = read_fields(intent, node, pointer, table, children=("variables", *early))
        items = read_items(intent, node, pointer, "variables")
        variables: list[Any] = [read_fields(intent, item, here, _VARIABLE) for here, item in items]
        if values is None:
            return None
        name = "#".join(values[key] for key in ("project_name", "name") if key in values)
        name = index.resolve(intent, name, f"{pointer}/name")
        options: Values = dict(DEPLOY_DEFAULTS)
        for source in (index.section, index.nodes.get(name, {})):
            options |= read_fields(Intent(), source, "", _DEPLOY, children=source) or {}
        options |= shared | {key: values[key] for key in DEPLOY_KEYS if key in values}
        return Entry(
            build_key(devices.DEPLOY.name, device.name, name),
            pointer,
            {**options, "variables": variables, "content": index.compute_digest(name)},
            (Key(devices.PROVISION.name, device.name), Key("template", name)),
            is_sent_once=options["redeploy_template"] == "NEVER",
        )
