"""Find the Pods whose applications a change of their switch would leave behind, or leave on the old network."""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, get_condition, is_true
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.devices.config.explain.commit_specs import load_devices
from gitops_ctl.devices.model.apps import APP_STEP, changes_network, has_network, hosts_apps, is_device_clean
from gitops_ctl.kube.resources import DEVICE, NODE, POD

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@dataclass(frozen=True, slots=True)
class HostedPods:
    """The Pods that have an application on one switch.

    Attributes:
        is_known: False if the user may not list Pods.
        is_reachable: False if the switch's Node is known not to be Ready, so that nothing can be removed from it.
    """

    device: JsonObject
    pods: Sequence[JsonObject] = ()
    is_known: bool = True
    is_reachable: bool = True

    @property
    def name(self) -> str:
        return get_str(self.device, "metadata", "name")

    @property
    def may_have_apps(self) -> bool:
        return bool(self.pods if self.is_known else get_list(self.device, "spec", "appHosting", "namespaces"))

    def describe(self) -> str:
        """Return the Pods as the object of a sentence."""
        if not self.is_known:
            return "any of its Pods, which you may not list"
        return f"the Pod {format_list([str(NamespacedName.from_object(pod)) for pod in self.pods])}"


async def fetch_hosted_pods(client: KubeClient, device: JsonObject) -> HostedPods:
    """Read the Pods of a live CiscoDevice. A switch without app hosting costs no request."""
    if not hosts_apps(get_object(device, "spec")):
        return HostedPods(device)

    name = get_str(device, "spec", "nodeName") or get_str(device, "metadata", "name")
    is_reachable = True
    try:
        node = await client.find(NODE.path(name=name)) or EMPTY
        is_reachable = is_true(get_object(node, "status"), "Ready")
        listed = await client.collect(POD.path(), keep=lambda pod: pod, field_selector=f"spec.nodeName={name}")
    except Forbidden:
        return HostedPods(device, is_known=False, is_reachable=is_reachable)
    return HostedPods(device, [pod for pod in listed.items if _has_app(pod)], is_reachable=is_reachable)


def _has_app(pod: JsonObject) -> bool:
    return get_condition(get_object(pod, "status"), APP_STEP) is not None and not is_device_clean(pod)


def require_no_apps(hosted: HostedPods, file: str, *, may_be_dead: bool) -> list[str]:
    """Refuse to change the identity of a switch that has our applications, because nobody would remove them then.

    With `may_be_dead`, a switch that does not answer passes, and a warning is returned. `file` has its CiscoDevice.
    """
    if not hosted.may_have_apps:
        return []
    if may_be_dead and not hosted.is_reachable:
        return [
            f"warning: {hosted.name} does not answer, so its old chassis keeps the application of {hosted.describe()}. "
            "Remove the applications named gitops_* before you connect it again."
        ]
    raise Refused(
        f"{hosted.name} would keep running the application of {hosted.describe()}; nothing was changed",
        code=ErrorCode.USAGE,
        subject=file,
        hint="set spec.appHosting.namespaces to [] in this file and commit that, which removes them; "
        "run this command again when the Pods have ended, and then list the namespaces again",
    )


def list_moved_hosts(store: ObjectStore, base: str, commit: str, namespace: str) -> list[NamespacedName]:
    """Return the switches whose applications get another interface or VLAN from `base`, or the parent, to `commit`."""
    base = base or next(iter(store.links(commit).parents), "")
    if not base or not store.contains(base):
        return []

    files = diff_trees(store, store.links(base).tree, store.links(commit).tree)
    hosting = [file for file in files if file.new and file.new.is_file and b"appHosting" in store.blob(file.new.id)]
    before = {item.id: item.tree for file in hosting for item in load_devices(store, file.path, file.old)}
    return [
        NamespacedName(item.id.namespace or namespace, item.id.name)
        for file in hosting
        for item in load_devices(store, file.path, file.new)
        if changes_network(before.get(item.id, EMPTY), item.tree)
    ]


async def describe_restarts(client: KubeClient, switches: Sequence[NamespacedName]) -> list[str]:
    """Return lines that name each Pod whose application is not on the network that its switch now declares."""
    lines: list[str] = []
    for key in switches:
        if key.namespace:
            device = await client.find(DEVICE.path(*key)) or EMPTY
            lines += _describe_outdated(await fetch_hosted_pods(client, device))
    return lines


def _describe_outdated(hosted: HostedPods) -> Iterator[str]:
    hosting = get_object(hosted.device, "spec", "appHosting")
    outdated = [pod for pod in hosted.pods if not is_terminating(pod) and not has_network(pod, hosting)]
    if not outdated and hosted.is_known:
        return

    pods = HostedPods(hosted.device, outdated, hosted.is_known).describe()
    yield f"{hosted.name}: a restart is needed for {pods}, which keeps the old interface and VLAN until then"
    for namespace, name in map(NamespacedName.from_object, outdated):
        yield f"  next: {shlex.join(('kubectl', '-n', namespace, 'delete', 'pod', name))}"
