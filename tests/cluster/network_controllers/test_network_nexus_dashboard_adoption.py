"""Adoption of Nexus Dashboard switches on a real API server, with the chart's adoption role and admission policies."""

import secrets
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.worker.credentials import build_credentials
from gitops_ctl.devices.worker.secret_reader import ObservedSecret
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import build_switch
from gitops_ctl.network_controllers.adapters.model import ControllerInventory
from gitops_ctl.network_controllers.adapters.nexus_dashboard.adapter import NexusDashboardAdapter
from gitops_ctl.network_controllers.adapters.nexus_dashboard.plan import OWNER_LABEL
from gitops_ctl.network_controllers.roles import ADOPTION_ROLE, PRUNING_ROLE
from tests.support.api.rollouts import a_device
from tests.support.cluster.chart_install import installed_chart
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.plain_api import PlainApi, install_crds
from tests.support.waiting import block_until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300), pytest.mark.exclusive("device nodes")]

WORKER = "adoption-worker@example.net"
PRUNER = "pruning-worker@example.net"
REFUSAL = "the verb adopt permits only"
ZONE = {"topology.kubernetes.io/zone": "a"}


@dataclass
class AdoptionNamespace:
    name: str
    admin: PlainApi
    worker: PlainApi

    def path(self, device: str = "") -> str:
        return DEVICE.path(self.name, device)

    def build_device(self, name: str, labels: dict[str, str] | None = None, /, **spec: Any) -> dict[str, Any]:
        return {
            "apiVersion": "cisco.vk/v1alpha1",
            "kind": "CiscoDevice",
            "metadata": {"name": name, "labels": {OWNER_LABEL: "uid"} if labels is None else labels},
            "spec": {"driver": "NXOS", "address": "192.0.2.1", **spec},
        }


@pytest.fixture(scope="module")
def namespace(control_plane: ControlPlaneHandle) -> Iterator[AdoptionNamespace]:
    """A namespace with the IOS-XE device `campus` and the adopted device `adopted`."""
    admin, name = PlainApi(control_plane), f"adopt-{secrets.token_hex(4)}"
    install_crds(admin)
    assert admin.post("/api/v1/namespaces", {"metadata": {"name": name}}).status == 201
    made = AdoptionNamespace(name, admin, admin.acting_as(WORKER))
    values = {"networkControllers": {"namespaces": [name]}}
    with installed_chart(admin, name, values) as installation:
        for role, user in ((ADOPTION_ROLE, WORKER), (PRUNING_ROLE, PRUNER)):
            binding = {
                "metadata": {"name": role},
                "roleRef": {"kind": "ClusterRole", "name": f"{role}{installation.suffix}"},
                "subjects": [{"kind": "User", "name": user}],
            }
            assert (
                admin.post(f"/apis/rbac.authorization.k8s.io/v1/namespaces/{name}/rolebindings", binding).status == 201
            )
        for device in (a_device(name="campus", namespace=name), made.build_device("adopted")):
            block_until(lambda device=device: admin.post(made.path(), device).status == 201, timeout_s=60.0)
        unmarked = made.build_device("probe", {})
        block_until(lambda: REFUSAL in made.worker.post(f"{made.path()}?dryRun=All", unmarked).message, timeout_s=60.0)
        yield made
    admin.delete(made.path())
    admin.delete(f"/api/v1/namespaces/{name}")
    made.worker.close()
    admin.close()


@pytest.fixture
async def client(control_plane: ControlPlaneHandle) -> AsyncIterator[KubeClient]:
    config = await load_cluster(control_plane.kubeconfig_for(WORKER), allow_exec=False)
    async with KubeClient(config, component="controller-worker", clock=SystemClock()) as client:
        yield client


async def test_a_switch_is_adopted_and_followed_and_no_device_worker_gets_its_address(
    namespace: AdoptionNamespace, client: KubeClient
) -> None:
    defaults = {"username": "reader", "credentialSecretRef": {"name": "switches"}}
    controller = {
        "metadata": {"namespace": namespace.name, "uid": "uid"},
        "spec": {"deviceAdoption": {"enabled": True, "defaults": defaults}},
    }
    switch = build_switch("FDO1", "leaf-1", "192.0.2.11", fabricName="east")

    async def adopt() -> set[str]:
        summary = await NexusDashboardAdapter().adopt_devices(client, controller, ControllerInventory("", [switch]))
        return {count for count in summary.split(", ") if not count.endswith(": 0")}

    assert await adopt() == {"created: 1"}
    assert await adopt() == {"unchanged: 1"}
    by_hand = {"metadata": {"labels": ZONE}, "spec": {"labels": {"rack": "7"}}}
    assert namespace.admin.merge(namespace.path("nd-fdo1"), by_hand).status == 200
    switch |= {"fabricManagementIp": "192.0.2.12", "switchRole": "border", "hostname": "renamed"}
    assert await adopt() == {"updated: 1"}

    device = namespace.admin.get(namespace.path("nd-fdo1")).body
    assert (device["spec"]["address"], device["spec"]["nodeName"]) == ("192.0.2.12", "leaf-1")
    assert device["spec"]["labels"].items() >= {"rack": "7", "nd.cisco.vk/role": "border"}.items()
    assert device["metadata"]["labels"].items() >= ZONE.items()
    login = ObservedSecret(
        "switches", "uid", "1", {}, {"username": b"reader", "password": b"secret", "known_hosts": b"*"}
    )
    credentials = build_credentials(decode_device(device), {"switches": login}, template_digest="")
    assert (credentials.endpoint, credentials.target, "NXOS" in credentials.problem) == (None, None, True)


@pytest.mark.parametrize(
    ("labels", "spec"),
    [
        (None, {"driver": "XE"}),
        ({OWNER_LABEL: "uid", **ZONE}, {}),
        (None, {"labels": ZONE}),
        (None, {"zone": "a"}),
    ],
)
def test_the_adoption_role_creates_no_other_device(
    namespace: AdoptionNamespace, labels: dict[str, str] | None, spec: dict[str, Any]
) -> None:
    assert REFUSAL in namespace.worker.post(namespace.path(), namespace.build_device("new", labels, **spec)).message


@pytest.mark.parametrize(
    ("name", "patch"),
    [
        ("campus", {"spec": {"address": "192.0.2.9"}}),
        ("campus", {"metadata": {"labels": {OWNER_LABEL: "uid"}}, "spec": {"driver": "NXOS"}}),
        ("adopted", {"spec": {"driver": "XE"}}),
        ("adopted", {"metadata": {"labels": ZONE}}),
    ],
)
def test_the_adoption_role_makes_no_other_change(
    namespace: AdoptionNamespace, name: str, patch: dict[str, Any]
) -> None:
    assert REFUSAL in namespace.worker.merge(namespace.path(name), patch).message


def test_the_adoption_role_deletes_nothing(namespace: AdoptionNamespace) -> None:
    assert namespace.worker.delete(namespace.path("adopted")).status == 403


async def test_a_device_is_pruned_when_its_fabric_has_lacked_it_for_the_grace_period(
    namespace: AdoptionNamespace, control_plane: ControlPlaneHandle
) -> None:
    removal = {"policy": "Prune", "gracePeriod": "2h"}
    defaults = {"username": "reader", "credentialSecretRef": {"name": "switches"}}
    adoption = {"enabled": True, "defaults": defaults, "removal": removal}
    controller = {"metadata": {"namespace": namespace.name, "uid": "pruner"}, "spec": {"deviceAdoption": adoption}}
    switch = build_switch("FDO2", "leaf-2", "192.0.2.21", fabricName="east")
    other = build_switch("FOC1", "access-1", "192.0.2.22", fabricName="east", model="C9300-48P")
    unreachable = {**switch, "additionalData": {"discoveryStatus": "unreachable"}}
    config = await load_cluster(control_plane.kubeconfig_for(PRUNER), allow_exec=False)
    async with KubeClient(config, component="controller-worker", clock=SystemClock()) as client:

        async def adopt(*switches: Any, hour: int) -> list[str]:
            inventory = ControllerInventory("", switches, ["east"], hour * 3600.0)
            summary = await NexusDashboardAdapter().adopt_devices(client, controller, inventory)
            return [count.removesuffix(": 1") for count in summary.split(", ") if not count.endswith(": 0")]

        assert await adopt(other, switch, hour=0) == ["created"]
        assert await adopt(other, hour=1) == ["missing"]
        assert await adopt(other, unreachable, hour=2) == ["unreachable"]
        assert await adopt(other, hour=3) == ["missing"]
        assert await adopt(other, hour=4) == ["missing"]
        assert await adopt(hour=5) == ["missing"]
        removal["policy"] = "Retain"
        assert await adopt(other, hour=5) == ["missing"]
        removal["policy"] = "Prune"
        assert await adopt(other, hour=5) == ["deleted"]
    assert [namespace.admin.get(namespace.path(name)).status for name in ("nd-fdo2", "adopted")] == [404, 200]


def test_the_pruning_role_deletes_no_other_device(namespace: AdoptionNamespace) -> None:
    pruner = namespace.admin.acting_as(PRUNER)
    block_until(lambda: REFUSAL in pruner.delete(f"{namespace.path('campus')}?dryRun=All").message, timeout_s=60.0)
    assert pruner.delete(namespace.path()).status == 403
    pruner.close()
