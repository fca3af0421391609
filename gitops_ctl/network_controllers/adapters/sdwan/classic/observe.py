"""Reads classic templates and policies, the routers on the templates, and the active policy."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.api import ControllerApi, join_path
from gitops_ctl.network_controllers.adapters.definitions.codec import decode_body, encode_body
from gitops_ctl.network_controllers.adapters.definitions.compare import observe_attributes
from gitops_ctl.network_controllers.adapters.definitions.unknown_members import keep_unknown_members
from gitops_ctl.network_controllers.adapters.model import Entry, Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.classic import model
from gitops_ctl.network_controllers.adapters.sdwan.classic.variables import CONFIG_PATH, read_variables
from gitops_ctl.network_controllers.adapters.sdwan.observer import Observer, read_list
from gitops_ctl.network_controllers.adapters.sdwan.values import OTHER_SETTINGS, resolve_values, set_values

UNEDITED: Final = {"isEdited": False, "isMasterEdited": False}
_TEMPLATE_KINDS: Final = {
    resource.options["template_type"]: kind
    for kind, resource in model.RESOURCES.items()
    if "template_type" in resource.options
}


@dataclass(frozen=True, slots=True)
class AttachedRouter:
    """A router that is attached to a device template, as kept in `Observed.raw` of its attachment.

    Attributes:
        variables: the declared ones; None if the config does not declare the router.
        position: orders the routers as the document does.
    """

    address: str
    is_reachable: bool
    variables: Mapping[str, Any] | None = None
    position: tuple[int, ...] = ()


class ClassicObserver(Observer):
    """Reads the classic templates and policies, their routers and the active policy for one observation."""

    async def observe(self) -> Mapping[Key, Observed]:
        kinds = model.KIND_NAMES & self._scope.kinds
        if not kinds:
            return {}
        if not kinds.isdisjoint(_TEMPLATE_KINDS.values()):
            await self._list_feature_templates()
        for kind in sorted(kinds.intersection(model.RESOURCES).difference(_TEMPLATE_KINDS.values())):
            await self._list_objects(kind)
        keys = {observed.id: key for key, observed in self.observed.items()}
        for key, observed in self.observed.items():
            # Lists and feature templates refer to nothing that a delete must wait for.
            if key in self._scope.entries or (self._scope.is_complete and key.kind not in _TEMPLATE_KINDS.values()):
                body = await read_body(self._api, key.kind, observed)
                observed.needs = self._find_references(key, _drop_back_references(body), keys)
                if entry := self._scope.entries.get(key):
                    self._compare(entry, observed, body)
        self._mark_objects_on_devices()
        if model.ATTACHMENT in kinds:
            await self._read_attachments()
        await self._read_activation()
        return self.observed

    async def _list_feature_templates(self) -> None:
        reply: Any = (await self._api.get(f"{model.TEMPLATES_PATH}/feature", {"summary": "true"})).json_object()
        for item in reply["data"]:
            if kind := _TEMPLATE_KINDS.get(item["templateType"]):
                self._add(Key(kind, item["templateName"]), Observed(item["templateId"], {}, raw=item))

    async def _list_objects(self, kind: str) -> None:
        resource = model.RESOURCES[kind]
        name = next(attribute.path for attribute in resource.attributes if attribute.name == "name")
        id_member = resource.options.get("id_attribute", "policyId")  # the security policy's definition names none
        for item in await read_list(self._api, model.get_path(kind), "data"):
            self._add(Key(kind, item[name]), Observed(item[id_member], {}, raw=item))

    def _compare(self, entry: Entry, observed: Observed, body: Any) -> None:
        resource = model.RESOURCES[entry.key.kind]
        sent = resolve_values(entry.values, self._select(entry.needs))
        values = observe_attributes(resource, dict(entry.values), body, sent)
        if entry.key.kind in _TEMPLATE_KINDS.values():
            request = encode_body(resource, decode_body(resource, body))
            keep_other_settings(entry.key.kind, request, body)
            known = request["templateDefinition"]
            values[OTHER_SETTINGS] = sorted(
                {*_list_settings(body["templateDefinition"])}.difference(_list_settings(known))
            )
        set_values(observed, values, entry.values)

    def _mark_objects_on_devices(self) -> None:
        pending = [item for item in self.observed.values() if _is_active(item) or _count_devices(item)]
        while pending:
            if not (observed := pending.pop()).is_on_devices:
                observed.is_on_devices = True
                pending += (self.observed[need] for need in observed.needs)

    async def _read_attachments(self) -> None:
        devices = await read_list(self._api, "/dataservice/system/device/vedges", "data")
        states = {device["uuid"]: device for device in devices}
        for key, template in list(self.observed.items()):
            if key.kind == model.DEVICE_TEMPLATE and _count_devices(template):
                await self._read_routers(key, template.id, states)
        for key in self._scope.entries:
            if key.kind == model.ATTACHMENT_STATUS:
                is_attached = Key(model.ATTACHMENT, key.name) in self.observed
                self.observed[key] = Observed("", {"in_sync": not is_attached or _is_in_sync(states.get(key.name, {}))})

    async def _read_routers(self, template: Key, template_id: str, states: Mapping[str, Any]) -> None:
        declared = {}
        for device in await read_list(self._api, join_path(f"{CONFIG_PATH}/attached", template_id), "data"):
            key = Key(model.ATTACHMENT, device["uuid"])
            entry: Any = self._scope.entries.get(key)
            is_reachable = states.get(key.name, {}).get("reachability") == "reachable"
            wanted = (
                (entry.values["device_variables"], tuple(map(int, entry.pointer.split("/")[2::2]))) if entry else ()
            )
            router = AttachedRouter(device.get("deviceIP", ""), is_reachable, *wanted)
            values = {**(entry.values if entry else {}), "device_template": template.name}
            self.observed[key] = Observed(key.name, values, (template,), router)
            if entry and entry.needs[0] == template:
                declared[key.name] = entry
        if declared:
            table = await read_variables(self._api, template_id, list(declared), UNEDITED)
            for name, entry in declared.items():
                variables = table.read_values(name, entry.values["device_variables"])
                set_values(self.observed[entry.key], {**entry.values, "device_variables": variables}, entry.values)

    async def _read_activation(self) -> None:
        if model.ACTIVATION_STATUS in self._scope.entries:
            devices = await read_list(self._api, "/dataservice/system/device/controllers", "data")
            is_in_sync = all(_is_in_sync(device) for device in devices if device.get("deviceType") == "vsmart")
            self.observed[model.ACTIVATION_STATUS] = Observed("", {"in_sync": is_in_sync})
        for key, policy in list(self.observed.items()):
            if key.kind == model.CENTRALIZED_POLICY and _is_active(policy):
                self.observed[model.ACTIVATION] = Observed("", {"activated_policy": key.name}, (key,))


async def read_body(api: ControllerApi, kind: str, observed: Observed) -> Any:
    """Return a template, list, definition or policy as the Manager has it."""
    if kind.endswith("_policy_object"):
        return observed.raw
    return (await api.get(join_path(model.get_path(kind, "get_rest_endpoint"), observed.id))).json_object()


def keep_other_settings(kind: str, request: Any, held: Any) -> None:
    """Copy the settings of the object `held` that the provider does not know into its update, `request`.

    The top level of a reply is left out, because it has the Manager's records, such as who has changed the object.
    """
    keep_unknown_members(model.RESOURCES[kind].attributes, request, {name: held.get(name) for name in request})


def _is_in_sync(device: Mapping[str, Any]) -> bool:
    return str(device.get("configStatusMessage")).strip().lower() == "in sync"


def _is_active(observed: Observed) -> bool:
    return "policyId" in observed.raw and observed.raw.get("isPolicyActivated") is True


def _count_devices(observed: Observed) -> int:
    return int(observed.raw.get("devicesAttached") or 0)


def _drop_back_references(body: Mapping[str, Any]) -> dict[str, Any]:
    """Return a reply's body without the members that list the objects which use this one."""
    return {name: value for name, value in body.items() if name not in ("references", "activatedId")}


def _list_settings(node: Any, path: str = "") -> Iterator[str]:
    """Yield the path, without list levels, of each value that a template definition sets."""
    if isinstance(node, dict) and "vipType" not in node:
        for name, child in node.items():
            yield from _list_settings(child, f"{path}/{name}" if path else name)
    elif isinstance(node, dict) and node["vipType"] in ("constant", "variableName", "variable"):
        if node.get("vipObjectType") == "tree":
            for item in node.get("vipValue") or ():
                yield from _list_settings(item, path)
        elif node["vipType"] != "constant" or node.get("vipValue") not in (None, "", []):
            yield path
