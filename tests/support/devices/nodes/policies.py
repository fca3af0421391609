"""Put the device and rollout admission policies into effect for one test device, whichever user manages it."""

import asyncio
import copy
import secrets
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from typing import Any

from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import device_key
from tests.support.api.rollouts import an_upgrade
from tests.support.cluster.chart_install import keep_the_parameter_watch
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.plain_api import PlainApi
from tests.support.waiting import block_until
from tools.render_install import chart_objects

ADMIN = "gitops-ctl:admin"
_GROUP = "/apis/admissionregistration.k8s.io/v1"
_FOLDERS = {
    "ValidatingAdmissionPolicy": f"{_GROUP}/validatingadmissionpolicies",
    "ValidatingAdmissionPolicyBinding": f"{_GROUP}/validatingadmissionpolicybindings",
}
_OF_NODES = ("gitops-ctl-device-nodes", "gitops-ctl-device-foreign-nodes", "gitops-ctl-device-leases")
_PREFIXES = ("gitops-ctl-rollout-", "gitops-ctl-device-", "gitops-ctl-config-")


@dataclass(frozen=True, kw_only=True)
class PolicyCheckedDevice:
    """The scope of the policies: a namespace and, if a device is named, its Node and Leases.

    Attributes:
        others: further devices.
        manager: user name of the manager.
        app, network: names of the accounts of the workers.
    """

    namespace: str
    device: str = ""
    others: tuple[str, ...] = ()
    manager: str
    app: str
    network: str

    def selector(self, policy: str) -> dict[str, Any]:
        """Where one policy is in force."""
        devices = [self.device, *self.others]
        if policy.endswith("-nodes"):
            return _select(names.HOSTNAME, devices)
        if policy == "gitops-ctl-device-leases":
            return _select(names.LEASE_DEVICE, [device_key(self.namespace, device) for device in devices])
        return {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.namespace}}}


def _select(label: str, values: list[str]) -> dict[str, Any]:
    return {"objectSelector": {"matchExpressions": [{"key": label, "operator": "In", "values": values}]}}


@contextmanager
def policies_in_force(api: PlainApi, judged: PolicyCheckedDevice) -> Iterator[None]:
    """Put the policies into effect, with the server's administrator acting as the Syncs and as a restorer."""
    keep_the_parameter_watch(api)
    suffix, paths = secrets.token_hex(4), []
    data = {
        "manager": judged.manager,
        "appHosting": judged.app,
        "networkManagement": judged.network,
        "syncAccounts": ADMIN,
        "writers": ADMIN,
    }
    maps = f"/api/v1/namespaces/{judged.namespace}/configmaps/gitops-ctl-admission"
    parameter = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "gitops-ctl-admission"}, "data": data}
    assert api.apply(maps, parameter).message == ""
    try:
        for path, obj in _objects(judged, suffix):
            reply = api.apply(path, obj)
            assert reply.message == "", reply.message
            paths.append(path)
        _wait(api, judged)
        yield
    finally:
        for path in reversed(paths):
            api.delete(path)


@asynccontextmanager
async def policing(control_plane: ControlPlaneHandle, judged: PolicyCheckedDevice) -> AsyncIterator[None]:
    """The same for a test with a loop."""
    api = PlainApi(control_plane)
    blocking = policies_in_force(api, judged)
    await asyncio.to_thread(blocking.__enter__)
    try:
        yield
    finally:
        await asyncio.to_thread(blocking.__exit__, None, None, None)
        api.close()


def _wait(api: PlainApi, judged: PolicyCheckedDevice) -> None:
    """Wait until a user with every permission is denied."""
    person = api.acting_as("network-author@example.net", "system:masters")
    upgrades = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{judged.namespace}/iosxesoftwareupgrades?dryRun=All"
    upgrade = an_upgrade(namespace=judged.namespace)
    block_until(lambda: "created by the manager" in person.post(upgrades, upgrade).message, timeout_s=60)
    if judged.device:
        node, probe = f"/api/v1/nodes/{judged.device}?dryRun=All", {"metadata": {"labels": {"probe": "a"}}}
        block_until(lambda: "change the CiscoDevice" in person.merge(node, probe).message, timeout_s=60)
    person.close()


def _objects(judged: PolicyCheckedDevice, suffix: str) -> Iterator[tuple[str, dict[str, Any]]]:
    values = {"managedTopology": {"enabled": True, "namespaces": [judged.namespace]}}
    for obj in chart_objects(values, namespace=judged.namespace):
        name = obj["metadata"]["name"]
        if obj["kind"] not in _FOLDERS or not name.startswith(_PREFIXES):
            continue
        if not judged.device and name in _OF_NODES:
            continue
        own = copy.deepcopy(obj)
        own["metadata"]["name"] = f"{name}-{suffix}"
        if "policyName" in own["spec"]:
            own["spec"] |= {"policyName": f"{name}-{suffix}", "matchResources": judged.selector(name)}
        yield f"{_FOLDERS[obj['kind']]}/{name}-{suffix}", own
