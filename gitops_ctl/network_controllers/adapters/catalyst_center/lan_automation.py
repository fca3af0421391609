"""The section `lan_automation`: sessions that discover and configure the switches behind a seed device."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request, join_path
from gitops_ctl.network_controllers.adapters.catalyst_center.client import PAGING
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    DEVICE,
    SITE,
    ControllerReading,
    Declarations,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType
from gitops_ctl.network_controllers.adapters.catalyst_center.pools import RESERVATION
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows, to_attributes
from gitops_ctl.network_controllers.adapters.definitions.codec import encode_body
from gitops_ctl.network_controllers.adapters.definitions.model import ProviderAttribute
from gitops_ctl.network_controllers.adapters.fields import Values, read_fields, read_items, read_mapping
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key, Observed, TaskState

_SECTION: Final = "lan_automation"
_PLACE: Final = ("discovered_device_site_name_hierarchy", "primary_device_management_ip_address")
_PORTS: Final = "primary_device_interface_names"
_PAGING: Final = replace(PAGING, size=10, max_pages=1000)
_FAILED: Final = re.compile("error|fail", re.IGNORECASE)
_ENDED: Final = re.compile("complete|stop|error|fail", re.IGNORECASE)


@dataclass(frozen=True, kw_only=True, eq=False)
class _SessionType(ObjectType):
    """Starts and stops LAN automation sessions. Each is started only once.

    It is not started if the controller lists a session for the same site, seed device and ports, or if the worker's
    journal shows that it was sent.
    """

    def _build_kind_options(self) -> dict[str, Any]:
        return {"changes": frozenset({"Update"})}

    async def observe(self, reading: ControllerReading) -> None:
        items: list[Any] = await reading.api.list_all(self.resource.options["get_rest_endpoint"], _PAGING)
        sessions = [(item, self._decode(item)) for item in items]
        for entry in reading.list_entries(self.name):
            values: Values = dict(entry.values)
            matches = [
                item
                for item, found in sessions
                if all(found[key] == values[key] for key in _PLACE) and {*(found[_PORTS] or ())} == {*values[_PORTS]}
            ]
            active = [item for item in matches if not _ENDED.search(f"{item.get('status')} {item.get('action')}")]
            is_due = values["status"] == "START" and not matches
            values["status"] = "START" if active else values["status"]
            hidden = (("status",),) if is_due else ()
            reading.add(entry.key, Observed("", values, raw=active, hidden=hidden, is_unsent=is_due))

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        if operation.values["status"] == "STOP":
            session = observed[operation.key].raw[0]
            return Request("DELETE", join_path(self.resource.options["delete_rest_endpoint"], session["id"]))
        attributes = to_attributes(self.rows, operation.values, lambda _, name: name, self._decode({}))
        return Request("POST", self.resource.endpoint, encode_body(self.resource, attributes))

    async def poll(self, api: ControllerApi, task_id: str) -> TaskState | None:
        """Return whether the start of a session succeeded or failed, or None while the session is not listed.

        The task itself lasts as long as the session, so it cannot tell.
        """
        reply = await api.find(join_path(self.resource.options["get_rest_endpoint"], task_id))
        sessions: Any = reply.json_object().get("response") if reply else None
        if not sessions:
            return None
        return TaskState("Failed", is_final=True) if _FAILED.search(sessions[0]["status"]) else TaskState("Succeeded")


_ROLES: Final = {"PRINCIPAL_IP_ADDRESS_POOL": "MAIN_POOL", "LINK_OVERLAPPING_IP_POOL": "PHYSICAL_LINK_POOL"}
_POOL: Final = build_rows(
    name=AttributeRow("ip_pool_name", name_of=RESERVATION), role=AttributeRow("ip_pool_role", spellings=_ROLES)
)
_DISCOVERED: Final = "device_serial_number device_host_name device_site_name_hierarchy device_management_ip_address"
SESSION: Final = _SessionType(
    name="lan_automation",
    section=_SECTION,
    source="lan_automation",
    keys=build_rows(
        f"{_PLACE[1]} {_PORTS} secondary_device_management_ip_address=peer_device_management_ip_address"
        " multicast_enabled advertise_lan_automation_routes_into_bgp=redistribute_isis_to_bgp isis_domain_password"
        " host_name_prefix discovery_level discovery_timeout",
        name=AttributeRow(facts=ProviderAttribute("name")),
        status=AttributeRow(facts=ProviderAttribute("status", choices=("START", "STOP"))),
        discovered_device_site_name_hierarchy=AttributeRow(name_of=SITE),
        ip_pools=AttributeRow(items=_POOL),
        discovery_devices=AttributeRow(items=build_rows(_DISCOVERED)),
    ),
    defaults={"status": "STOP"},
    pace="staged",
)
HANDLERS: Final = (SESSION,)


def parse_lan_automation(found: Declarations) -> None:
    """Add an entry to `found` for each session in the section `lan_automation`.

    One session runs at a time, so those with the status START after the first are put on hold.
    """
    section = read_mapping(found.intent, found.sections, "", _SECTION)
    read_fields(found.intent, section, f"/{_SECTION}", {}, children=("devices",))
    seeds = {
        entry.values.get("device_ip"): entry.key.name for entry in found.intent.entries if entry.key.kind == DEVICE
    }
    first = None
    for pointer, node in read_items(found.intent, section, f"/{_SECTION}", "devices"):
        if values := SESSION.read(found, node, pointer, {}):
            seed = seeds.get(values[_PLACE[1]], "")
            entry = SESSION.declare(
                found, values, pointer, (Key(kind, seed) for kind in ("site_assignment", "provision"))
            )
            if values["status"] == "START":
                entry.hold = f"one session runs at a time; set the status of {first} to STOP" if first else ""
                first = first or entry.key
