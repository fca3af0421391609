"""The cluster worker's effects on simulators: both directions, lost replies, kills and withdrawals."""

import asyncio
import os
import signal
import subprocess
import sys
from typing import Any

import pytest

from gitops_ctl.clusters.operations.kube_proxy.helm.job import MODE_CHANGED_EXIT, observe_jobs
from gitops_ctl.clusters.operations.worker.observe.target_cluster import JOBS
from gitops_ctl.lab.simulators.target_cluster import CONTROL_PLANES, WORKERS
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.clusters.operations.helm_pods import HelmHarness, helm_harness
from tests.support.clusters.operations.target_cluster import (
    APPS,
    BINDING,
    CLUSTER,
    GROUP,
    INVENTORY,
    SYSTEM,
    Peers,
    TargetHarness,
    installed,
    kwok,
    peers,
    target_harness,
    target_harness_on,
    target_plane,
)
from tests.support.clusters.talos.configs import KEY, SECRET
from tests.support.clusters.talos.peer import ROOT
from tests.support.waiting import until

__all__ = ["helm_harness", "kwok", "peers", "target_harness", "target_plane"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow]

PLURALS = ("talosclusters", "talosmachines", "talosoperations")
REMOVE = {"id": f"replaced/6-remove/{CLUSTER}#90", "action": "remove-kube-proxy", "mode": "replaced"}
RESTORE = {"id": f"enabled/4-verify/{CLUSTER}#91", "action": "restore-kube-proxy", "mode": "enabled"}
PROBE = {"id": f"replaced/7-probe/{CLUSTER}#92", "action": "probe-service", "mode": "replaced"}


async def switch_machines(harness: TargetHarness, mode: str) -> None:
    """Request every machine as the reconciler does, with the observed hashes."""
    seen = await harness.observed(10, mode=mode)
    for item in seen["machines"]:
        if item["hashActive"] == item["hashWanted"]:
            continue
        request = {
            "id": f"{mode}/5-switch-machines/{item['name']}#20",
            "action": "apply-mode",
            "machine": item["name"],
            "mode": mode,
            "hashBefore": item["hashActive"],
            "hashWanted": item["hashWanted"],
        }
        await harness.ask(request)
        receipt = await harness.receipt(request["id"])
        assert receipt["result"] == "Done", receipt
        assert receipt["hashApplied"] == item["hashWanted"]


async def set_baseline(harness: TargetHarness) -> None:
    """The baseline that the reconciler records before the configuration has the desired value."""
    seen = await harness.observed(5)
    await harness.write(baseline={"generation": seen["cilium"]["templateGeneration"], "at": seen["at"]})


async def proxy_objects(harness: TargetHarness) -> list[str]:
    """Return the kinds of the existing kube-proxy objects."""
    paths = {"DaemonSet": f"{APPS}/daemonsets/kube-proxy", "ServiceAccount": f"{SYSTEM}/serviceaccounts/kube-proxy"}
    result = [kind for kind, path in {**paths, "ClusterRoleBinding": BINDING}.items() if await harness.admin.find(path)]
    listed: Any = (await harness.admin.list_all(f"{SYSTEM}/configmaps")).items
    return result + ["ConfigMap" for item in listed if item["metadata"]["name"].startswith("kube-proxy")]


async def gone(harness: TargetHarness) -> bool:
    return await proxy_objects(harness) == []


async def test_both_directions(target_harness: TargetHarness) -> None:
    """Migrate to Cilium and back, requesting each effect as the reconciler does. The last machine is a worker."""
    harness = target_harness
    boots = {name: harness.machines[name].state()["boot_id"] for name in harness.machines}
    harness.start_worker()
    await harness.begin()
    await set_baseline(harness)
    await harness.cilium(True)
    await switch_machines(harness, "replaced")
    assert all(not harness.machines[name].state()["proxy_enabled"] for name in CONTROL_PLANES)
    assert all(len(harness.machines[name].applies) == 1 for name in CONTROL_PLANES)
    assert all(harness.machines[name].applies == [] for name in WORKERS)
    assert {name: harness.machines[name].state()["boot_id"] for name in harness.machines} == boots
    await harness.observed(30)
    await harness.ask(REMOVE)
    receipt = await harness.receipt(REMOVE["id"])
    assert (receipt["result"], "until it reboots" in receipt["message"]) == ("Done", True), receipt
    assert await gone(harness)
    assert {item["kind"] for item in (await harness.status())["removed"]} == {
        "DaemonSet",
        "ServiceAccount",
        "ClusterRoleBinding",
        "ConfigMap",
    }
    await harness.end()

    await harness.begin(target="enabled")
    await switch_machines(harness, "enabled")
    await harness.ask(RESTORE)
    assert (await harness.receipt(RESTORE["id"]))["result"] == "Done"
    await harness.until_serves("kube-proxy")
    daemonset: Any = await harness.admin.get(f"{APPS}/daemonsets/kube-proxy")
    assert (
        daemonset["metadata"]["annotations"]["config.k8s.io/owning-inventory"] == "talos-bootstrap-manifests-inventory"
    )
    managers = {
        entry["manager"] for entry in daemonset["metadata"]["managedFields"] if entry.get("subresource") != "status"
    }
    assert managers == {"talos"}
    assert sorted(await proxy_objects(harness)) == ["ClusterRoleBinding", "ConfigMap", "DaemonSet", "ServiceAccount"]
    inventory: Any = await harness.admin.get(INVENTORY)
    assert "kube-system_kube-proxy_apps_DaemonSet" in inventory["data"]
    await assert_no_secret(harness)


async def test_after_a_manifest_sync_that_pruned_talos_makes_the_objects_itself(target_harness: TargetHarness) -> None:
    """A Kubernetes upgrade between the two directions cleans the inventory, so there is nothing to restore."""
    harness = target_harness
    harness.start_worker()
    await harness.begin()
    await set_baseline(harness)
    await harness.cilium(True)
    await switch_machines(harness, "replaced")
    await harness.observed(30)
    await harness.ask(REMOVE)
    assert (await harness.receipt(REMOVE["id"]))["result"] == "Done"
    await harness.end()
    state = harness.machines["cp-1"].state_file
    argv = [
        sys.executable,
        "-m",
        "tests.support.clusters.talos.manifest_sync",
        f"--state={state}",
        f"--kubeconfig={harness.plane.kubeconfig}",
    ]
    assert (await asyncio.to_thread(subprocess.run, argv, cwd=ROOT, check=False)).returncode == 0
    inventory: Any = await harness.admin.get(INVENTORY)
    assert not [key for key in inventory.get("data", {}) if "kube-proxy" in key]

    await harness.begin(target="enabled")
    await switch_machines(harness, "enabled")
    await harness.until_serves("kube-proxy")
    await harness.ask(RESTORE)
    receipt = await harness.receipt(RESTORE["id"])
    assert (receipt["result"], receipt["message"]) == ("Done", "nothing is missing")
    assert RESTORE["id"] not in [item["id"] for item in (await harness.status())["claims"]]


async def test_the_service_is_asked_where_the_worker_runs(target_harness: TargetHarness) -> None:
    harness = target_harness
    await harness.forwarder.stop()
    harness.start_worker("--observation-interval=1")
    await harness.begin()
    await harness.ask(PROBE)

    async def says(result: str) -> bool:
        service = (await harness.status()).get("observed", {}).get("service", {})
        return bool(service.get("request") == PROBE["id"] and service["result"] == result)

    await until(lambda: says("NotAnswered"), what="the Service does not answer")
    await harness.forwarder.start()
    await until(lambda: says("Answered"), what="the Service answers")
    message = (await harness.status())["observed"]["service"]["message"]
    assert "other nodes were not probed" in message
    assert (await harness.status()).get("claims", []) == []


async def test_a_removal_waits_until_the_agents_have_restarted(target_harness: TargetHarness) -> None:
    harness = target_harness
    harness.start_worker()
    await harness.begin()
    await set_baseline(harness)
    await harness.cilium(True, roll_out_pods=False)
    await switch_machines(harness, "replaced")
    await harness.ask(REMOVE)
    receipt = await harness.receipt(REMOVE["id"])
    assert receipt["result"] == "Refused"
    assert receipt["message"].startswith("NewSideNotReady: ")
    assert len(await proxy_objects(harness)) == 4
    assert REMOVE["id"] not in [item["id"] for item in (await harness.status()).get("claims", ())]


async def claimed(harness: TargetHarness, request_id: str) -> None:
    """Wait for the claim. The machine delays its applies, so the apply has not happened yet."""

    async def found() -> bool:
        return request_id in [item["id"] for item in (await harness.status()).get("claims", ())]

    await until(found, what=f"claim of {request_id}", timeout_s=60)


async def test_a_lost_reply_is_settled_by_reading_back(target_harness: TargetHarness) -> None:
    harness = target_harness
    machine = harness.machines["cp-1"]
    machine.fault("delay", method="ApplyConfiguration", seconds=2, times=10)
    harness.start_worker()
    await harness.begin()
    request = harness.apply_request("cp-1")
    await harness.ask(request)
    await claimed(harness, request["id"])
    machine.fault("drop-after", method="ApplyConfiguration")
    receipt = await harness.receipt(request["id"])
    assert (receipt["result"], "reply was lost" in receipt["message"]) == ("Done", True), receipt
    assert len(machine.applies) == 1


async def test_a_worker_that_is_killed_after_its_claim_never_acts_twice(target_harness: TargetHarness) -> None:
    harness = target_harness
    machine = harness.machines["cp-2"]
    machine.fault("delay", method="ApplyConfiguration", seconds=2, times=10)
    first = harness.start_worker()
    await harness.begin()
    request = harness.apply_request("cp-2")
    await harness.ask(request)
    await claimed(harness, request["id"])
    await until(lambda: machine.state()["calls"]["ApplyConfiguration"] == 2, what="dry run and apply are sent")
    os.kill(first.process.pid, signal.SIGSTOP)
    await until(lambda: len(machine.applies) == 1, what="the apply takes effect")
    first.kill()
    assert "receipts" not in await harness.status()
    harness.start_worker()
    receipt = await harness.receipt(request["id"])
    assert receipt["result"] == "Done"
    assert len(machine.applies) == 1
    assert [item["id"] for item in (await harness.status())["claims"]] == [request["id"]]


async def test_a_withdrawn_request_has_no_effect_or_a_receipt(target_harness: TargetHarness) -> None:
    """A withdrawal at a random time before the claim leads to at most one effect, always with a receipt."""
    harness = target_harness
    harness.start_worker()
    await harness.begin()
    await harness.observed(1)
    for n, name in enumerate(CONTROL_PLANES, start=1):
        request = harness.apply_request(name, n=n)
        await harness.ask(request)
        await asyncio.sleep(0.15 * n)
        await harness.ask()
        await harness.observed(10 + n)
        status = await harness.status()
        claims = [item["id"] for item in status.get("claims", ())]
        if request["id"] in claims:
            assert (await harness.receipt(request["id"]))["result"] in ("Done", "Unknown")
        else:
            assert harness.machines[name].applies == []
        assert len(harness.machines[name].applies) <= 1


async def test_a_staged_change_of_another_client_is_left_alone(target_harness: TargetHarness) -> None:
    harness = target_harness
    harness.machines["cp-1"].stage_config(installed("cp-1", enabled=True, image=harness.image) + b"# staged by hand\n")
    before = harness.machines["cp-1"].state()
    harness.start_worker()
    await harness.begin()
    await harness.ask(harness.apply_request("cp-1"))
    receipt = await harness.receipt(harness.apply_request("cp-1")["id"])
    assert receipt["message"].startswith("StagedConfigPending: ")
    after = harness.machines["cp-1"].state()
    assert (after["applies"], after["persistent"]) == (before["applies"], before["persistent"])
    assert "ApplyConfiguration" not in after["calls"]


async def test_without_a_kubeconfig_the_one_of_talos_is_used(
    target_plane: ControlPlaneHandle, peers: Peers, tmp_path: Any
) -> None:
    async with target_harness_on(target_plane, target_plane, peers, tmp_path) as harness:
        await harness.install(narrow=False)
        worker = harness.start_worker()
        await harness.begin()
        seen = await harness.observed(1)
        assert seen["cilium"]["present"]
        assert seen.get("problems", []) == []
        assert await worker.terminate() == 0
        await assert_no_secret(harness)


async def test_the_worker_may_run_in_another_cluster(
    control_plane: ControlPlaneHandle, target_plane: ControlPlaneHandle, peers: Peers, tmp_path: Any
) -> None:
    async with target_harness_on(target_plane, control_plane, peers, tmp_path) as harness:
        await harness.install()
        harness.start_worker(probe="auto")
        await harness.begin()
        await harness.observed(1)
        await harness.ask(PROBE)

        async def not_possible() -> bool:
            service = (await harness.status()).get("observed", {}).get("service", {})
            return bool(service.get("result") == "NotPossible" and service["reason"] == "ProbeNotPossible")

        await until(not_possible, what="the probe is not possible from outside")
        request = harness.apply_request("cp-1")
        await harness.ask(request)
        assert (await harness.receipt(request["id"]))["result"] == "Done"


async def assert_no_secret(harness: TargetHarness) -> None:
    """No configuration or credential appears in a log or a stored object."""
    stored = [await harness.own.list_all(f"{GROUP}/{harness.namespace}/{plural}") for plural in PLURALS]
    texts = [str(page.items) for page in stored] + [worker.log.read_text() for worker in harness.workers]
    for text in texts:
        assert text
        for secret in (SECRET, KEY, "client-key-data", "PRIVATE KEY"):
            assert secret not in text


async def test_real_helm_changes_the_mode_only_in_the_job_of_a_migration(helm_harness: HelmHarness) -> None:
    helm, harness = helm_harness, helm_harness.target
    await helm.authorize({"debug": {"enabled": True}, "podAnnotations": {"note": "$(HOME) `x` 'é' $$"}})
    harness.start_worker()
    result = await helm.run_pod()
    assert result.code == 0, result.output
    first = await helm.wait_until_applied()
    config = await helm.read_config()
    assert (config["kube-proxy-replacement"], config["debug"]) == ("false", "true"), "the spec says replaced"

    await harness.begin(phase="AwaitingCNIChange")
    request = {"id": f"replaced/2-await-cni/{CLUSTER}#1", "action": "run-helm-job", "mode": "replaced"}
    await harness.ask(request)
    receipt = await harness.receipt(request["id"])
    result = await helm.run_pod()
    assert (receipt["result"], result.code) == ("Done", 0), (receipt, result.output)
    [switch] = await helm.list_jobs()
    cilium = (await harness.observed(2, step="2-await-cni"))["cilium"]
    assert (cilium["value"], cilium["serviceHost"], cilium["servicePort"]) == ("true", "localhost", "7445")
    assert [job["valuesHash"] for job in cilium["helmJobs"]] == [receipt["hashApplied"]]

    await harness.end()
    await helm.write_status({"lock": None})
    assert (await helm.wait_until_applied())["metadata"]["uid"] == switch["metadata"]["uid"]

    # A worker that stalled before the migration creates its Job only now.
    harness.workers[0].kill()
    template = {
        **first["spec"]["template"],
        "metadata": {"annotations": first["spec"]["template"]["metadata"]["annotations"]},
    }
    spec = {**{name: value for name, value in first["spec"].items() if name != "selector"}, "template": template}
    late = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": first["metadata"]["name"]}, "spec": spec}
    await harness.admin.create(JOBS, late)
    assert (await helm.run_pod()).code == MODE_CHANGED_EXIT

    async def has_failed() -> bool:
        return sorted(job.state for job in observe_jobs(await helm.list_jobs())) == ["Failed", "Succeeded"]

    await until(has_failed, what="the Job fails without a retry", timeout_s=60)
    assert (await helm.read_config())["kube-proxy-replacement"] == "true"
