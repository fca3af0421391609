"""The parts of `gitops-ctl demo rollout` that need no cluster. See also tests/e2e/test_rollout_demo.py."""

from dataclasses import replace

import yaml

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.upgrades.explain.preview import apply_defaults
from gitops_ctl.kube.worker_pod import ADDRESS_ARGS
from gitops_ctl.lab.demo.rollout.environment import FAILING
from gitops_ctl.lab.demo.rollout.repository import (
    FIRST,
    SECOND,
    list_example_switches,
    point_to_simulator,
    render_rollout,
)
from gitops_ctl.lab.simulators.switches import ServedImage, SwitchPorts
from gitops_ctl.server.workers.device import WorkerHost, WorkerPod, wait_for_worker_pod, write_token_kubeconfig
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.upgrades.cluster import rollout_server

POD = WorkerPod("network-1", "pod-uid", "gitops-ctl-network-management", f"sha256:{'a' * 64}")


def test_the_demo_plays_the_switches_of_the_example():
    switches = list_example_switches({FAILING: (SECOND.version,)})
    assert len(switches) == 12
    assert [(switch.name, switch.failing) for switch in switches if switch.failing] == [(FAILING, (SECOND.version,))]
    assert len({switch.serial for switch in switches}) == 12


def test_a_device_is_found_where_its_simulator_listens():
    gnoi = {"port": 9339, "transportSecurity": "tls", "tls": {"secretRef": {"name": "access-tls"}}}
    obj = {
        "metadata": {"name": "access-a1"},
        "spec": {"driver": "XE", "address": "192.0.2.1", "username": "x", "gnoi": gnoi},
    }
    spec = point_to_simulator(obj, {"access-a1": SwitchPorts(gnoi=7001, netconf=7002)})["spec"]
    assert spec == {"driver": "XE", "address": "127.0.0.1", "netconfPort": 7002, "gnoi": {**gnoi, "port": 7001}}


def test_the_rollout_names_the_image_that_the_simulator_serves():
    text = render_rollout(FIRST, ServedImage("https://127.0.0.1:7003/image.bin", "ab" * 32))
    obj = apply_defaults(yaml.safe_load(text), now=SystemClock().wall())
    plan = obj["spec"]["plan"]
    assert (plan["image"]["sha256"], plan["targetVersion"]) == ("ab" * 32, "17.18.03")
    assert [source["url"] for source in plan["image"]["sources"]] == ["https://127.0.0.1:7003/image.bin"]
    assert plan["health"]["canarySoakSeconds"] == 1


def test_a_worker_runs_with_the_digest_of_its_pod_and_its_own_directories(tmp_path):
    place = WorkerHost("campus", tmp_path, {"SSL_CERT_FILE": "/ca"}, {"network": ("--worker-poll=1",)})
    spec = place.build_process("network", POD, kubeconfig=tmp_path / "kubeconfig")
    assert f"--template-digest={POD.digest}" in spec.argv
    assert spec.argv[-1] == "--worker-poll=1"
    assert f"--journal-dir={tmp_path / 'worker-network/journal'}" in spec.argv
    assert spec.environment == {"SSL_CERT_FILE": "/ca", "GITOPS_CTL_PACKED_STORAGE": "false"}


def test_a_worker_outside_its_pod_opens_no_port_to_the_network(tmp_path):
    host = WorkerHost("campus", tmp_path, {}, {"node": ()})
    spec = host.build_process("node", replace(POD, options=ADDRESS_ARGS), kubeconfig=tmp_path / "kubeconfig")
    last = dict(argument.split("=", 1) for argument in spec.argv if argument.startswith("--"))
    assert (last["--health-address"], last["--metrics-address"]) == ("127.0.0.1:0", "")


async def test_the_kubeconfig_of_a_worker_holds_the_token_of_its_pod(tmp_path):
    class Kubelet:
        async def create(self, path, obj):
            self.asked = (path, obj["spec"]["boundObjectRef"])
            return {"status": {"token": "bound"}}

    kubelet, ca = Kubelet(), tmp_path / "ca.crt"
    ca.write_text("certificate")
    path = await write_token_kubeconfig(
        kubelet, POD, namespace="campus", server="https://127.0.0.1:1", ca=ca, path=tmp_path / "k"
    )
    assert kubelet.asked == (
        "/api/v1/namespaces/campus/serviceaccounts/gitops-ctl-network-management/token",
        {"apiVersion": "v1", "kind": "Pod", "name": "network-1", "uid": "pod-uid"},
    )
    obj = yaml.safe_load(path.read_text())
    token_file = tmp_path.joinpath(obj["users"][0]["user"]["tokenFile"])
    assert (token_file.read_text(), token_file.stat().st_mode & 0o077) == ("bound", 0)


async def test_the_running_pod_of_a_plane_is_found():
    api = rollout_server()
    labels = {"app.kubernetes.io/component": "node", "app.kubernetes.io/part-of": "managed-topology"}
    meta = {"name": "n-1", "namespace": "campus", "uid": "u-1", "labels": labels}
    annotations = {"topology.cisco.vk/worker-template-digest": POD.digest}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {**meta, "annotations": annotations},
        "spec": {"serviceAccountName": "gitops-ctl-app-hosting"},
        "status": {"phase": "Running"},
    }
    api.store.put(("", "pods"), ("campus", "n-1"), pod)
    async with direct_client(api, component="demo", clock=SystemClock()) as client:
        result = await wait_for_worker_pod(client, namespace="campus", plane="node")
    assert result == WorkerPod("n-1", "u-1", "gitops-ctl-app-hosting", POD.digest)
