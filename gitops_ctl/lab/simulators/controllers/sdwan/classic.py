"""What the simulated Manager does when a template or policy that is in use changes.

The numbers are issues of https://github.com/CiscoDevNet/terraform-provider-sdwan. Such a change is an edit that locks
the device templates (107). One attach request with `isEdited` puts it into effect, and a second finds it expired (220).
Devices that the request leaves out keep their configuration and still show as in sync (242). An attach without
`isEdited` (440) and an activation (452) report success, and the edit is lost.
"""

import json
import uuid
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.lab.simulators.controllers.sdwan.library import Item, build_factory_library
from gitops_ctl.lab.simulators.controllers.sdwan.parcels import build_refusal
from gitops_ctl.lab.simulators.controllers.sdwan.state import ManagerState, Router
from gitops_ctl.lab.simulators.controllers.sdwan.variables import (
    Column,
    list_policy_columns,
    list_template_columns,
    list_text_columns,
)

_TEMPLATE_LOCKED: Final = "Template locked in edit mode."
_POLICY_LOCKED: Final = "Failed to acquire lock, template or policy locked in edit mode."


@dataclass(slots=True, eq=False)
class Edit:
    """A change that waits for its push. That of the active policy itself locks no template."""

    item: Item
    templates: list[Item]
    id: str = field(default_factory=lambda: f"push_feature_template_configuration-{uuid.uuid4()}")


class ClassicState:
    """Templates, policies and their use by devices.

    Attributes:
        edits: those that are open.
        active_policy: the centralized policy of the vSmarts.
    """

    def __init__(self, state: ManagerState) -> None:
        self._state = state
        self.library = build_factory_library()
        self.edits: list[Edit] = []
        self.active_policy: Item | None = None

    def add_vsmart(self) -> Router:
        """Add a vSmart that is attached to the device template `controllers`."""
        system = self.library.find("Factory_Default_vSmart_System_Template")
        assert system is not None
        body = {
            "templateName": "controllers",
            "templateDescription": "The vSmarts",
            "deviceType": "vsmart",
            "configType": "template",
            "generalTemplates": [{"templateId": system.id, "templateType": "system-vsmart"}],
        }
        template = self.library.find("controllers", "device") or self.library.add("device", body)
        number = len(self._state.vsmarts) + 1
        values = {"host-name": f"vsmart{number}", "system-ip": f"192.0.2.{number}", "site-id": "1"}
        vsmart = Router(str(uuid.uuid4()), model="vsmart", template_id=template.id, status="In Sync")
        vsmart.values = {f"//system/{key}": value for key, value in values.items()}
        vsmart.running = self.render(template, vsmart.values)
        self._state.vsmarts[vsmart.chassis_id] = vsmart
        return vsmart

    def list_attached(self, *templates: Item) -> list[Router]:
        ids = {template.id for template in templates}
        return [device for device in self._state.list_devices() if device.template_id in ids] if ids else []

    def list_outdated(self) -> list[str]:
        """Return the devices that do not run what the Manager holds for them. No reply shows this."""
        return [
            device.chassis_id
            for device in self._state.list_devices()
            if device.template_id
            and device.running != self.render(self.library.items[device.template_id], device.values)
        ]

    def list_columns(self, template: Item, *, is_edited: bool) -> list[Column]:
        def get_body(item_id: str) -> dict[str, Any]:
            return self.library.items[item_id].get_body(is_edited=is_edited)

        body = get_body(template.id)
        columns = list_text_columns(body.get("templateConfiguration", ""))
        columns += list_template_columns(body.get("generalTemplates", ()), get_body)
        for part in self.library.list_parts(template, is_edited=is_edited):
            if part.family in ("definition", "list"):
                columns += list_policy_columns(get_body(part.id))
        return list({column.property: column for column in columns}.values())

    def render(self, template: Item, values: dict[str, str], *, is_edited: bool = False) -> str:
        """Return a stand-in for the configuration of a device: text that changes when the configuration would."""
        parts = self.library.list_parts(template, is_edited=is_edited)
        if self.active_policy and template.body["deviceType"] == "vsmart":
            parts += self.library.list_parts(self.active_policy, is_edited=is_edited)
        return json.dumps([values, *(part.get_body(is_edited=is_edited) for part in parts)], sort_keys=True)

    def update(self, item: Item, body: dict[str, Any]) -> Edit | None:
        """Store a body, or open an edit if devices use the item."""
        body = self.library.check(item, body)
        users = self.library.list_dependents(item)
        ids = {user.id for user in users}
        if self.active_policy in users:
            ids |= {vsmart.template_id for vsmart in self._state.vsmarts.values()}
        in_use = dict.fromkeys(device.template_id for device in self._state.list_devices() if device.template_id)
        templates = [self.library.items[template_id] for template_id in in_use if template_id in ids]
        if any(edit.item is item or set(edit.templates) & set(templates) for edit in self.edits):
            message = _TEMPLATE_LOCKED if item.family in ("feature", "device") else _POLICY_LOCKED
            raise build_refusal("LOCKED", f"an edit that concerns {item.name} is open", message)
        if not templates:
            self.library.store(item, body)
            return None
        self.library.store(item, item.body, body)
        self.edits.append(Edit(item, [] if item is self.active_policy else templates))
        return self.edits[-1]

    def close(self, edits: list[Edit], *, keep: bool) -> None:
        for edit in [edit for edit in edits if edit in self.edits]:
            self.edits.remove(edit)
            self.library.store(edit.item, edit.item.get_body(is_edited=keep))

    def expire_edits(self) -> None:
        self.close(self.edits, keep=False)

    def delete(self, item: Item) -> None:
        if item is self.active_policy or self.list_attached(item):
            raise build_refusal("MTEMP0007", "Template is attached to devices", "Failed to delete template.")
        self.library.delete(item)
