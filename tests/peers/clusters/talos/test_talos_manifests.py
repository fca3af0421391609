"""The Talos simulator's manifest controller and manifest sync, against a real API server."""

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.talos.machine_config import set_kube_proxy_mode
from gitops_ctl.clusters.talos.manifests import FIELD_MANAGER, INVENTORY_NAME, OWNING_INVENTORY, with_inventory
from gitops_ctl.core.json_value import get_object, get_str
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.clusters.talos.configs import machine_config
from tests.support.clusters.talos.harness import IMAGE, MachineHarness, machine_harness
from tests.support.clusters.talos.kube_proxy_lock import kube_proxy_turn
from tests.support.clusters.talos.peer import ROOT
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow, pytest.mark.cluster]

DAEMON_SET = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
ACCOUNT = "/api/v1/namespaces/kube-system/serviceaccounts/kube-proxy"
BINDING = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/kube-proxy"
CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"
INVENTORY = f"{CONFIG_MAPS}/{INVENTORY_NAME}"
BASE = machine_config(form="document", image=IMAGE)
WANTED = set_kube_proxy_mode(BASE, mode="replaced", contract="v1.14", role="controlplane")


class Objects:
    """The kube-proxy objects in the cluster."""

    def __init__(self, plane: ControlPlaneHandle) -> None:
        self._plane = plane

    def live(self, path: str) -> dict[str, Any] | None:
        result = self._plane.request("GET", path)
        return result.body if result.status == 200 else None

    def config_maps(self) -> list[str]:
        listed = self._plane.request("GET", CONFIG_MAPS).body["items"]
        return sorted(item["metadata"]["name"] for item in listed if item["metadata"]["name"].startswith("kube-proxy"))

    def entries(self) -> set[str]:
        return set((self.live(INVENTORY) or {}).get("data") or {})

    def delete_all(self) -> None:
        for path in (DAEMON_SET, ACCOUNT, BINDING, *(f"{CONFIG_MAPS}/{name}" for name in self.config_maps())):
            self._plane.request("DELETE", path, {"propagationPolicy": "Background"})

    def apply(self, path: str, obj: Any) -> None:
        query = f"{path}?fieldManager={FIELD_MANAGER}"
        done = self._plane.request("PATCH", query, obj, content_type="application/apply-patch+yaml")
        assert done.status in {200, 201}, done.body


async def until_inventory(objects: Objects) -> None:
    await until(lambda: len(objects.entries()) == 4, what="the inventory", timeout_s=30)


@pytest.fixture
def objects(control_plane: ControlPlaneHandle) -> Iterator[Objects]:
    result = Objects(control_plane)
    with kube_proxy_turn(control_plane):
        yield result
        result.delete_all()
        control_plane.request("DELETE", INVENTORY)


@pytest.fixture
def harness(tmp_path: Path, control_plane: ControlPlaneHandle, objects: Objects) -> Iterator[MachineHarness]:
    yield from machine_harness(tmp_path, config=BASE, kubeconfig=control_plane.kubeconfig)


def manifest_sync(
    harness: MachineHarness, plane: ControlPlaneHandle, *options: str
) -> subprocess.CompletedProcess[str]:
    command = [
        sys.executable,
        "-m",
        "tests.support.clusters.talos.manifest_sync",
        f"--state={harness.machine.state_file}",
    ]
    command += [f"--kubeconfig={plane.kubeconfig}", *options]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)


async def switched(harness: MachineHarness, config: bytes) -> None:
    async with harness.client() as client:
        await client.apply_configuration(config, dry_run=False)


async def test_it_creates_what_it_renders_and_keeps_an_inventory(harness: MachineHarness, objects: Objects):
    await until(lambda: objects.live(DAEMON_SET), what="the DaemonSet", timeout_s=30)
    await until_inventory(objects)
    assert {item for item in objects.entries() if "ConfigMap" not in item} == {
        "kube-system_kube-proxy_apps_DaemonSet",
        "kube-system_kube-proxy__ServiceAccount",
        "_kube-proxy_rbac.authorization.k8s.io_ClusterRoleBinding",
    }
    live = objects.live(DAEMON_SET)
    assert live is not None
    assert live["metadata"]["annotations"][OWNING_INVENTORY] == INVENTORY_NAME
    assert [item["manager"] for item in live["metadata"]["managedFields"] if item["operation"] == "Apply"] == ["talos"]
    assert len(objects.config_maps()) == 1


async def test_disabling_never_deletes(harness: MachineHarness, objects: Objects):
    await until_inventory(objects)
    before = objects.live(DAEMON_SET)
    await switched(harness, WANTED)
    await until(
        lambda: harness.machine.state()["manifests_applied"] == [], what="a run without kube-proxy", timeout_s=30
    )
    after = objects.live(DAEMON_SET)
    assert before is not None
    assert after is not None
    assert before["metadata"]["uid"] == after["metadata"]["uid"]


async def test_what_was_deleted_stays_away_as_long_as_the_inventory_lists_it(harness: MachineHarness, objects: Objects):
    await until_inventory(objects)
    await switched(harness, WANTED)
    objects.delete_all()
    await switched(harness, BASE)
    await until(
        lambda: harness.machine.state()["manifests_applied"] == ["10-kube-proxy"],
        what="a run with kube-proxy",
        timeout_s=30,
    )
    assert objects.live(DAEMON_SET) is None
    assert objects.live(ACCOUNT) is None


async def test_restored_objects_are_accepted_by_the_next_sync(
    harness: MachineHarness, objects: Objects, control_plane: ControlPlaneHandle
):
    await until_inventory(objects)
    objects.delete_all()
    async with harness.client() as client:
        rendered = await client.kube_proxy_manifests()
    assert rendered is not None
    for obj in rendered:
        name, kind = get_str(obj, "metadata", "name"), get_str(obj, "kind")
        paths = {"DaemonSet": DAEMON_SET, "ServiceAccount": ACCOUNT, "ClusterRoleBinding": BINDING}
        objects.apply(paths.get(kind, f"{CONFIG_MAPS}/{name}"), with_inventory(obj))
    done = manifest_sync(harness, control_plane, "--inventory-policy=MustMatch")
    assert done.returncode == 0, done.stderr
    live = objects.live(DAEMON_SET)
    assert live is not None
    assert get_object(live, "spec", "updateStrategy", "rollingUpdate")["maxUnavailable"] == 1


async def test_a_sync_refuses_objects_without_the_annotation(
    harness: MachineHarness, objects: Objects, control_plane: ControlPlaneHandle
):
    await until_inventory(objects)
    objects.delete_all()
    objects.apply(ACCOUNT, {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "kube-proxy"}})
    done = manifest_sync(harness, control_plane, "--inventory-policy=MustMatch")
    assert done.returncode != 0
    assert "inventory policy MustMatch prevents the apply" in done.stderr


async def test_a_sync_prunes_what_is_no_longer_rendered_and_then_the_controller_creates_it_again(
    harness: MachineHarness, objects: Objects, control_plane: ControlPlaneHandle
):
    await until_inventory(objects)
    await switched(harness, WANTED)
    assert manifest_sync(harness, control_plane, "--no-prune").returncode == 0
    assert objects.live(DAEMON_SET) is not None
    assert manifest_sync(harness, control_plane).returncode == 0
    assert objects.entries() == set()
    await until(lambda: objects.live(DAEMON_SET) is None, what="the DaemonSet to be gone", timeout_s=30)
    await switched(harness, BASE)
    await until(lambda: objects.live(DAEMON_SET), what="the DaemonSet again", timeout_s=30)


async def test_an_object_that_exists_is_taken_into_the_inventory_unchanged(
    tmp_path: Path, objects: Objects, control_plane: ControlPlaneHandle
):
    objects.apply(ACCOUNT, {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "kube-proxy"}})
    before = objects.live(ACCOUNT)
    for harness in machine_harness(tmp_path, config=BASE, kubeconfig=control_plane.kubeconfig):
        assert harness.machine.name
        await until_inventory(objects)
        assert objects.live(ACCOUNT) == before


async def test_manifests_that_are_rendered_late_are_created_late(harness: MachineHarness, objects: Objects):
    await until_inventory(objects)
    await switched(harness, WANTED)
    harness.machine.stage(manifests_late_s=1.0)
    await switched(harness, BASE)
    async with harness.client() as client:
        assert await client.bootstrap_proxy_enabled() is True
        assert await client.kube_proxy_manifests() is None
        await until(client.kube_proxy_manifests, holds=lambda manifests: manifests is not None, timeout_s=20)
