"""Finds the objects that a Sync with `stages` applies at any hour. No I/O.

Each device has windows of its own then, which its grant obeys. A configuration comes with its CiscoDevice and with the
Secrets of both, or a device would get half of a commit.
"""

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP, DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_object, get_objects, get_str
from gitops_ctl.sync.model import DesiredState


def list_staged_objects(state: DesiredState) -> set[ObjectId]:
    """Return the device configurations of a Sync, their CiscoDevices, and the Secrets that these name."""
    staged = set()
    for item, config in state.objects.items():
        if item.group != CONFIG_GROUP or item.kind not in DRIVER_BY_CONFIG_KIND:
            continue
        spec = get_object(config.manifest, "spec")
        device = ObjectId(CISCO_GROUP, "CiscoDevice", item.namespace, get_str(spec, "deviceRef", "name"))
        secrets = [get_str(reference, "name") for reference in get_objects(spec, "secretRefs")]
        if device in state.objects:
            access = get_object(state.objects[device].manifest, "spec")
            secrets.append(get_str(access, "credentialSecretRef", "name"))
            secrets.append(get_str(access, "jumpHost", "credentialSecretRef", "name"))
        staged |= {item, device, *(ObjectId("", "Secret", item.namespace, name) for name in secrets)}
    return staged & state.objects.keys()
