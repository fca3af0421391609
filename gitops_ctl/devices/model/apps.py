"""Names and conditions of the Pods that run as applications on devices, shared by the manager and the workers."""

import re
from typing import Final

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.devices.model.device import Device

TAINT_KEY: Final = "virtual-kubelet.io/provider"
"""Key of the NoSchedule taint on the Node of a device that hosts applications."""
APP_HOSTING: Final = "CiscoVirtualKubeletAppHosting"
"""Node condition: the Node offers Pods. Only the Node of a device that opts in has it."""
DEVICE_CLEAN: Final = "cisco.vk/DeviceClean"
"""Pod condition: a complete inventory, read after the Pod's end was decided, has no trace of its application."""

_APP_PREFIX: Final = "gitops_"
_APP_NAME: Final = re.compile(rf"{_APP_PREFIX}[0-9a-f]{{32}}")


def hosts_apps(spec: JsonObject) -> bool:
    """Return True if the spec of a CiscoDevice opts in to app hosting."""
    return bool(get_object(spec, "appHosting"))


def get_app_name(pod_uid: str) -> str:
    """Return the name of a Pod's application on the device: `gitops_` and the Pod's UID without dashes.

    IOS-XE allows 40 letters, digits and underscores.
    """
    return _APP_PREFIX + pod_uid.replace("-", "")


def is_app_name(name: str) -> bool:
    """Return True for a name of the form that `get_app_name` gives: `gitops_` and 32 hex digits."""
    return _APP_NAME.fullmatch(name) is not None


def get_container_id(app: str) -> str:
    """Return the container ID that the node worker reports for an application."""
    return f"iox://{app}"


def is_run_by_worker(pod: JsonObject) -> bool:
    """Return True if a Pod's status has the container ID that a device's node worker reports for it.

    No other kubelet sets the condition `DEVICE_CLEAN`.
    """
    own = get_container_id(get_app_name(get_str(pod, "metadata", "uid")))
    return any(get_str(item, "containerID") == own for item in get_objects(pod, "status", "containerStatuses"))


def is_device_clean(pod: JsonObject) -> bool:
    """Return True if the node worker has seen the device without this Pod's application. This is final."""
    return is_true(get_object(pod, "status"), DEVICE_CLEAN)


def find_maintenance_blocker(device: Device) -> str:
    """Return why the device's maintenance session forbids an application step, or an empty string."""
    session = device.session
    if session is None or not session.is_maintenance:
        return ""
    return f"the device is in maintenance for IOSXESoftwareUpgrade {session.operation.name}"
