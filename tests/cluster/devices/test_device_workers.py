"""Both planes as processes on a real API server, with the tokens of their Pods and no right but those that the manager gave them.

The switch is a real sshd with the responder behind it, and a gNOI server, both of one device.
"""

import asyncio
import contextlib
import getpass
import json
import os
import secrets
import subprocess
import sys
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.devices.model import names
from gitops_ctl.kube.client import KubeClient
from tests.cluster.devices.test_managed_topology import CRDS, POLICY_NAME, OneDeviceFleet, _is_served
from tests.support.api.rollouts import HEX, a_frozen_plan, a_planned_target, a_rollout
from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle
from tests.support.devices.access.gnoi_peer import Switch, a_switch
from tests.support.devices.access.netconf_device import NetconfDevice
from tests.support.devices.nodes.fake_workers import FakeDeviceWorkers
from tests.support.devices.nodes.objects import APP_ACCOUNT, NETWORK_ACCOUNT, REGION, ZONE, policy_objects
from tests.support.devices.nodes.policies import PolicyCheckedDevice, policing
from tests.support.waiting import until
from tools.render_install import chart_objects

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.exclusive("device nodes")]

QUICK = (
    "--worker-poll=1",
    "--heartbeat-interval=1",
    "--node-lease-interval=1",
    "--secret-interval=600",
    "--start-spread=0",
    "--log-level=warning",
)


class OnlyKubelet(FakeDeviceWorkers):
    """Makes Pods run; what runs in them are the processes of this test."""

    async def _beat(self, device: Any, pod: dict[str, Any], versions: dict[str, str]) -> None:
        return None

    async def _report(self, device: Any, pod: dict[str, Any], versions: dict[str, str]) -> None:
        return None


class FleetWithWorkers(OneDeviceFleet):
    """A fleet whose one switch answers, and whose workers are the product's."""

    WORKERS = OnlyKubelet

    def __init__(self, admin: KubeClient, namespace: str, *, switch: Switch, netconf: NetconfDevice) -> None:
        super().__init__(admin, namespace)
        self.serial = f"FOC{secrets.token_hex(4).upper()}"
        self.netconf, self.switch = netconf, switch
        switch.set(serial=self.serial)

    async def prepare(self) -> None:
        maps = f"/api/v1/namespaces/{self.namespace}/configmaps"
        for obj in policy_objects(self.namespace, name=POLICY_NAME, fleetSelector={"matchLabels": self.mark}):
            await self.admin.create(maps, obj)
        for obj in chart_objects({"managedTopology": {"enabled": True, "namespaces": [self.namespace]}}):
            name = obj["metadata"]["name"]
            if obj["kind"] == "ClusterRole" and name.startswith("cisco-virtual-kubelet-"):
                path = f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{name}"
                await self.admin.apply(path, obj, manager="tests", force=True)
        secret: Any = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": self.login()}
        await self.admin.create(f"/api/v1/namespaces/{self.namespace}/secrets", secret)
        await self.create_devices()

    async def create_devices(self) -> None:
        spec = {
            "driver": "XE",
            "address": "127.0.0.1",
            "netconfPort": self.netconf.port,
            "gnoi": {"transportSecurity": "plaintext", "port": self.switch.target.port},
            "physicalIdentity": self.serial,
            "credentialSecretRef": {"name": "login"},
        }
        metadata = {"name": self.name, "namespace": self.namespace, "labels": {**self.mark, REGION: "n", ZONE: "h"}}
        device: Any = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}
        await self.admin.create(self.devices, device)

    def login(self) -> dict[str, str]:
        return {
            "username": getpass.getuser(),
            "privateKey": self.netconf.user_key.path.read_text(),
            "known_hosts": f"[127.0.0.1]:{self.netconf.port} {self.netconf.host_key.public}\n",
        }

    async def write_kubeconfig(
        self, plane: str, account: str, plane_kubeconfig: Path, directory: Path
    ) -> tuple[Path, str]:
        """Return a kubeconfig with the token of the plane's Pod, and the digest of its template."""
        pod = await self._pod(account)
        token = await self._token(account, pod)
        obj: Any = yaml.safe_load(plane_kubeconfig.read_text())
        obj["users"] = [{"name": item["name"], "user": {"token": token}} for item in obj["users"]]
        config = directory / f"{plane}.yaml"
        config.write_text(yaml.safe_dump(obj))
        return config, pod["metadata"]["annotations"][names.WORKER_TEMPLATE_DIGEST]

    @contextlib.asynccontextmanager
    async def worker(self, plane: str, account: str, plane_kubeconfig: Path, directory: Path) -> AsyncIterator[int]:
        """The process of a plane with the token of its Pod; its process id."""
        config, digest = await self.write_kubeconfig(plane, account, plane_kubeconfig, directory)
        arguments = [sys.executable, "-m", "gitops_ctl", "worker", "device", f"--plane={plane}", *QUICK]
        arguments += [f"--kubeconfig={config}", f"--namespace={self.namespace}", f"--template-digest={digest}"]
        arguments += [f"--journal-dir={directory / 'journal'}", f"--spool-dir={directory / 'spool'}"]
        with (directory / f"{plane}.log").open("wb") as log:
            process = subprocess.Popen(arguments, stdout=log, stderr=log, env={**os.environ})
        try:
            yield process.pid
            assert process.poll() is None
        except AssertionError as error:
            error.add_note(f"log of the {plane} worker:\n{(directory / f'{plane}.log').read_text()}")
            raise
        finally:
            process.terminate()
            await asyncio.to_thread(process.wait, 60)

    async def _pod(self, account: str) -> Any:
        result: list[Any] = []

        async def is_running() -> bool:
            pods: Any = (await self.admin.list_all(f"/api/v1/namespaces/{self.namespace}/pods")).items
            result[:] = [
                pod
                for pod in pods
                if pod["spec"]["serviceAccountName"] == account and pod["status"]["phase"] == "Running"
            ]
            return bool(result)

        await until(is_running, what=f"the Pod of {account} runs", timeout_s=120)
        return result[0]

    async def _token(self, account: str, pod: Any) -> str:
        bound = {"apiVersion": "v1", "kind": "Pod", "name": pod["metadata"]["name"], "uid": pod["metadata"]["uid"]}
        asked: Any = {
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "spec": {"audiences": [], "expirationSeconds": 3600, "boundObjectRef": bound},
        }
        path = f"/api/v1/namespaces/{self.namespace}/serviceaccounts/{account}/token"
        response: Any = await self.admin.create(path, asked)
        return str(response["status"]["token"])

    async def status(self, *path: str) -> Any:
        result: Any = (await self.seen()).get("status", {})
        for member in path:
            result = result.get(member, {})
        return result

    async def rollout(self) -> None:
        """A rollout whose frozen plan names the device."""
        root = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{self.namespace}/iosxesoftwarerollouts"
        await self.admin.create(root, a_rollout(namespace=self.namespace))
        source = {
            "name": "everywhere",
            "priority": 10,
            "url": "https://127.0.0.1:9/image.bin",
            "sha256": HEX,
        }
        uid = (await self.seen())["metadata"]["uid"]
        target = {**a_planned_target(deviceName=self.name, deviceUID=uid), "source": source}
        status: Any = {"phase": "AwaitingApproval", "frozenPlan": a_frozen_plan(targets=[target])}
        await self.admin.patch_merge(f"{root}/to-17-18", {"status": status}, subresource="status")


@pytest.fixture
async def one_device(
    kube_admin: KubeClient, control_plane: ControlPlaneHandle, namespace: str, tmp_path: Path
) -> AsyncIterator[FleetWithWorkers]:
    for kind in (CiscoDevice, IOSXESoftwareRollout, IOSXESoftwareUpgrade):
        obj: Any = json.loads(json.dumps(build_crd(kind)))
        await kube_admin.apply(f"{CRDS}/{obj['metadata']['name']}", obj, manager="tests", force=True)
    async with a_switch(tmp_path, None) as switch:
        with NetconfDevice(tmp_path / "netconf", state_file=switch.side.file.path) as netconf:
            result = FleetWithWorkers(kube_admin, namespace, switch=switch, netconf=netconf)
            for path in (result.devices, result.upgrades):
                await until(partial(_is_served, kube_admin, path), what=path)
            await result.prepare()
            await result.entitle()
            async with result.working(control_plane):
                yield result
    await result.disentitle()


async def test_both_planes_serve_a_real_switch_with_the_rights_that_the_manager_gave_them(
    one_device: FleetWithWorkers, control_plane: ControlPlaneHandle, tmp_path: Path, audit_log: AuditLog
) -> None:
    audit_log.mark()
    async with (
        one_device.worker("node", APP_ACCOUNT, control_plane.kubeconfig, tmp_path),
        one_device.worker("network", NETWORK_ACCOUNT, control_plane.kubeconfig, tmp_path),
    ):
        await until(lambda: _logged(tmp_path / "node.log", "GC2132"), what="the policy is missed", timeout_s=120)
        assert not await one_device.is_healthy()
        # From here on the admission policies judge the planes and their manager, too.
        evaluated = PolicyCheckedDevice(
            namespace=one_device.namespace,
            device=one_device.name,
            manager=one_device.name,
            app=APP_ACCOUNT,
            network=NETWORK_ACCOUNT,
        )
        async with policing(control_plane, evaluated):
            await _is_healthy_and_sampled(one_device)
            await _is_preflighted(one_device)
            await _takes_up_a_rotated_secret(one_device)
    users = [f"system:serviceaccount:{one_device.namespace}:{account}" for account in (APP_ACCOUNT, NETWORK_ACCOUNT)]
    seen = [entry for user in users for entry in audit_log.entries(user=user)]
    refused = [entry for entry in seen if entry.get("responseStatus", {}).get("code") == 403]
    assert seen
    (probe,) = [entry["requestURI"] for entry in refused if "/secrets/" not in entry["requestURI"]]
    assert probe.startswith(f"/api/v1/nodes/{one_device.name}/status?")
    assert "dryRun=All" in probe


async def _logged(log: Path, text: str) -> bool:
    return text in await asyncio.to_thread(log.read_text)


async def _is_healthy_and_sampled(one_device: FleetWithWorkers) -> None:
    await until(one_device.is_healthy, what="healthy by the gate's own reading", timeout_s=120)
    node = await one_device.node()
    assert node["status"]["nodeInfo"]["machineID"] == one_device.serial
    assert node["status"]["allocatable"]["pods"] == "0"
    await until(
        lambda: _is(one_device, "healthObservation", "acceptedNetwork"), what="a sample is accepted", timeout_s=60
    )
    sample = await one_device.status("healthObservation", "acceptedNetwork")
    assert sample["complete"], sample


async def _is_preflighted(one_device: FleetWithWorkers) -> None:
    await one_device.rollout()
    await until(lambda: _is(one_device, "preflight"), what="the checks are made", timeout_s=120)
    (entry,) = await one_device.status("preflight")
    status = {check["name"]: check["status"] for check in entry["checks"]}
    assert status.pop("Source") == "Fail", "nobody serves the image"
    assert {status.pop("Spool"), status.pop("FlashSpace")} == {"Unknown"}
    assert set(status.values()) == {"Pass"}, entry
    assert len(status) == 5


async def _takes_up_a_rotated_secret(one_device: FleetWithWorkers) -> None:
    before = await one_device.status("workerReport")
    path = f"/api/v1/namespaces/{one_device.namespace}/secrets/login"
    await one_device.admin.patch_merge(path, {"stringData": {"comment": "rotated"}})

    async def is_proved() -> bool:
        report = await one_device.status("workerReport")
        network, app = await one_device.status("networkWorkerRevision"), await one_device.status("workerRevision")
        is_new = report["observedRevision"] != before["observedRevision"]
        proved = [item.get("desiredRevision") == item.get("observedRevision") for item in (network, app)]
        return is_new and all(proved) and network.get("observedRevision") == report["observedRevision"]

    await until(is_proved, what="both planes proved the new version", timeout_s=120)
    await until(one_device.is_healthy, what="healthy again", timeout_s=60)


async def _is(one_device: FleetWithWorkers, *path: str) -> bool:
    return bool(await one_device.status(*path))
