"""The requests that reach devices: attaching a template, activating a policy, and pushing an edit.

The Manager holds back a change of an object that devices use, until their templates are attached again with `isEdited`.
The first such request uses the edit up, and routers that it leaves out keep their configuration although they show as
in sync (https://github.com/CiscoDevNet/terraform-provider-sdwan/issues/242). So an edit goes to one router of each
template, and the engine then attaches the others again, because an attachment follows what it needs.
"""

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, Final

from gitops_ctl.core.json_value import get_str
from gitops_ctl.network_controllers.adapters.api import (
    ControllerApi,
    ControllerError,
    OpenEdit,
    Reply,
    Request,
    join_path,
)
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.classic import model
from gitops_ctl.network_controllers.adapters.sdwan.classic.observe import UNEDITED
from gitops_ctl.network_controllers.adapters.sdwan.classic.variables import CONFIG_PATH, read_variables
from gitops_ctl.network_controllers.adapters.sdwan.observer import read_list

_POLICY_PATH: Final = model.get_path(model.CENTRALIZED_POLICY)
_DETACH_PATH: Final = f"{model.TEMPLATES_PATH}/config/device/mode/cli"
_ATTACH_PATHS: Final = {"template": f"{CONFIG_PATH}/attachfeature", "file": f"{CONFIG_PATH}/attachcli"}
_TASK_PATHS: Final = (f"{CONFIG_PATH}/attach", f"{_POLICY_PATH}/activate/", f"{_POLICY_PATH}/deactivate/", _DETACH_PATH)


def read_task_id(reply: Reply) -> str:
    """Return the task id in the reply to an attach, detach, activate or deactivate request; "" for any other.

    Raise ControllerError if such a reply has no id.
    """
    if not reply.request.path.startswith(_TASK_PATHS):
        return ""
    if task_id := get_str(reply.json_object(), "id"):
        return task_id
    raise ControllerError("ReplyInvalid", f"the reply to {reply.request} names no task")


async def build_attachment(api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that attaches one router to a device template, or detaches it.

    Attaching also moves it from another template. Detaching leaves its configuration.
    """
    chassis = operation.key.name
    if operation.change == "Delete":
        device = {"deviceId": chassis, "deviceIP": observed[operation.key].raw.address}
        return Request("POST", _DETACH_PATH, {"deviceType": "vedge", "devices": [device]})
    item = await _build_item(
        api, observed[operation.needs[0]].id, {chassis: operation.values["device_variables"]}, UNEDITED
    )
    return Request("POST", _ATTACH_PATHS["template"], {"deviceTemplateList": [item]})


def build_activation(operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that activates a centralized policy in place of any other, or deactivates it.

    The Manager does so on all SD-WAN controllers at once.
    """
    if operation.change == "Delete":
        return Request(
            "POST", join_path(f"{_POLICY_PATH}/deactivate", observed[observed[operation.key].needs[0]].id), {}
        )
    return _activate(observed[operation.needs[0]].id, {})


def _activate(policy_id: str, body: Mapping[str, bool]) -> Request:
    return Request("POST", join_path(f"{_POLICY_PATH}/activate", policy_id), body, params={"confirm": "true"})


def find_open_edit(
    api: ControllerApi, operation: EntryOperation, reply: Reply, observed: Mapping[Key, Observed]
) -> OpenEdit | None:
    """Return how to push an object's update to devices if the reply to it says that devices use it, or else None."""
    try:
        answer: Any = reply.json()
    except ControllerError:
        return None
    object_id = observed[operation.key].id
    if operation.key.kind == model.CENTRALIZED_POLICY:

        async def activate() -> Request:
            return _activate(object_id, {"isEdited": True})

        return OpenEdit(activate) if answer and isinstance(answer, list) else None
    is_master = operation.key.kind == model.DEVICE_TEMPLATE
    edit = answer.get("data") if is_master and isinstance(answer, dict) else answer
    if not isinstance(edit, dict) or not edit.get("attachedDevices" if is_master else "masterTemplatesAffected"):
        return None
    templates = [object_id] if is_master else edit["masterTemplatesAffected"]
    process = get_str(edit, "processId")
    discard = Request("DELETE", join_path(f"{model.TEMPLATES_PATH}/lock", process)) if process.strip(".") else None
    flags = {"isEdited": True, "isMasterEdited": is_master}
    return OpenEdit(partial(_build_push, api, templates, flags, observed), discard)


async def _build_push(
    api: ControllerApi, templates: Sequence[str], flags: Mapping[str, bool], observed: Mapping[Key, Observed]
) -> Request:
    listed = await read_list(api, model.get_path(model.DEVICE_TEMPLATE), "data")
    types = {item["templateId"]: item["configType"] for item in listed}
    items = []
    for template_id in templates:
        devices = await read_list(api, join_path(f"{CONFIG_PATH}/attached", template_id), "data")
        if devices:
            items.append(await _build_item(api, template_id, _choose_devices(devices, observed), flags))
    paths = {_ATTACH_PATHS[types[item["templateId"]]] for item in items}
    return Request(
        "POST", paths.pop() if len(paths) == 1 else f"{CONFIG_PATH}/attachment", {"deviceTemplateList": items}
    )


def _choose_devices(devices: Sequence[Any], observed: Mapping[Key, Observed]) -> dict[str, Any]:
    """Return the devices of one template that get an edit first, as their declared variables by UUID.

    That is the first router in the document, preferring reachable ones, or all devices if they are SD-WAN controllers.
    Raise ControllerError if any of the routers is not declared.
    """
    if all(device["personality"] == "vsmart" for device in devices):
        # Controllers with different policies would give routers different routes.
        return {device["uuid"]: {} for device in devices}
    routers = {}
    for chassis in sorted(device["uuid"] for device in devices):
        attachment = observed.get(Key(model.ATTACHMENT, chassis))
        if attachment is None or attachment.raw.variables is None:
            message = (
                f"the change would also reach the router {chassis}; declare it in the section sites of this config"
            )
            raise ControllerError("RequestRefused", message)
        routers[chassis] = attachment.raw
    first = min(routers, key=lambda chassis: (not routers[chassis].is_reachable, routers[chassis].position))
    return {first: routers[first].variables}


async def _build_item(
    api: ControllerApi, template_id: str, devices: Mapping[str, Any], flags: Mapping[str, bool]
) -> dict[str, Any]:
    table = await read_variables(api, template_id, list(devices), flags)
    rows = [table.build_row(device, variables) for device, variables in devices.items()]
    return {"templateId": template_id, **flags, "isDraftDisabled": False, "device": rows}
