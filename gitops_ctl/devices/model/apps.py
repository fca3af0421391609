"""Names and conditions of the Pods that run as applications on devices, shared by the manager and the workers."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.device import Device

TAINT_KEY: Final = "virtual-kubelet.io/provider"
"""Key of the NoSchedule taint on the Node of a device that hosts applications."""
APP_HOSTING: Final = "CiscoVirtualKubeletAppHosting"
"""Node condition: the Node offers Pods. A Node has it from its device's opt-in until its applications are gone."""
DEVICE_CLEAN: Final = "cisco.vk/DeviceClean"
"""Pod condition: a complete inventory, read after the Pod's end was decided, has no trace of its application."""
APP_STEP: Final = "cisco.vk/AppStep"
"""Pod condition that stores a `StepRecord`."""
APP_NETWORK: Final = "cisco.vk/AppNetwork"
"""Pod condition with the `AppNetwork` that the device has configured for the application."""

_APP_PREFIX: Final = "gitops_"
_APP_NAME: Final = re.compile(rf"{_APP_PREFIX}[0-9a-f]{{32}}")


class AppNetwork(NamedTuple):
    """Where an application is connected. `vlan` is 0 without a trunk."""

    interface: str
    vlan: int = 0

    @classmethod
    def from_hosting(cls, hosting: JsonObject) -> AppNetwork:
        """Return the network that a `spec.appHosting` gives to new applications."""
        return cls(get_str(hosting, "interface"), get_int(hosting, "vlan"))

    def to_condition(self) -> tuple[str, str]:
        """Return the reason and the message of the condition `APP_NETWORK`."""
        return self.interface, f"VLAN {self.vlan}" if self.vlan else ""


def has_network(pod: JsonObject, hosting: JsonObject) -> bool:
    """Return True if the Pod's application is known to be on the network of this `spec.appHosting`."""
    condition = get_condition(get_object(pod, "status"), APP_NETWORK) or EMPTY
    reported = (get_str(condition, "reason"), get_str(condition, "message"))
    return reported == AppNetwork.from_hosting(hosting).to_condition()


def changes_network(old: JsonObject, new: JsonObject) -> bool:
    """Return True if two versions of a CiscoDevice both host applications, on different networks."""
    before = get_object(old, "spec", "appHosting")
    after = get_object(new, "spec", "appHosting")
    return bool(before and after) and AppNetwork.from_hosting(before) != AppNetwork.from_hosting(after)


def describe_hosting_risks(name: str, old: JsonObject, new: JsonObject) -> Iterator[str]:
    """Say what a change of a CiscoDevice leaves undone for its running applications. `new` is empty if it is deleted."""
    if not get_list(old, "spec", "appHosting", "namespaces"):
        return
    if not new:
        yield f"Applications that still run on {name} stay there. To remove them, first empty appHosting.namespaces."
    elif changes_network(old, new):
        yield f"Running Pods on {name} keep the old interface and VLAN until a restart; `gitops-ctl follow` names them."


def hosts_apps(spec: JsonObject) -> bool:
    """Return True if the spec of a CiscoDevice opts in to app hosting."""
    return bool(get_object(spec, "appHosting"))


def may_have_apps(node: JsonObject) -> bool:
    """Return True if a Node hosts applications, or did and its worker has not yet confirmed that they are gone."""
    return get_condition(get_object(node, "status"), APP_HOSTING) is not None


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
