"""`gitops-ctl demo cni` migrates a cluster in both directions with real components.

The target cluster has a separate API server here, so the test can verify that the manager never connects to it.
"""

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.support.clusters.operations.demo import (
    Demo,
    Watch,
    assert_printed,
    forge_says,
    kept_demo,
    planted,
    scrape,
    start_demo,
)
from tests.support.runner.processes import processes_of
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

STORY = (
    "1. kube-proxy serves the Services of cluster north, alongside Cilium",
    "2. A change approver requests the migration to Cilium",
    "+    ichor.maesh.dev/confirm-kube-proxy-switch: replaced",
    "an operation has started",
    "AwaitingCNIChange   replaced/2-await-cni",
    "a pull request for cni/north/replaced is open",
    "set kubeProxyReplacement: true, with k8sServiceHost: localhost and k8sServicePort: 7445",
    "4. A platform author merges it",
    "Merge pull request #1: cni/north/replaced",
    "5. The owner of Cilium deploys the values",
    "SwitchingMachines   replaced/5-switch-machines",
    "north-cp-1 (controlplane) is done",
    "north-cp-3 (controlplane) is done",
    "north-w-2 (worker) is done",
    "Succeeded   replaced/7-probe-service",
    "the cluster worker reached the Service kubernetes",
    "7. A second pull request removes the consumed consent",
    "-    ichor.maesh.dev/confirm-kube-proxy-switch: replaced",
    "ConsentMissing",
    "+    ichor.maesh.dev/confirm-kube-proxy-switch: enabled",
    "the migration to enabled is in phase AwaitingCNIChange",
    "a pull request for cni/north/enabled is open",
    "Succeeded   enabled/6-verify-cni",
    "13. This consent is removed too",
    "14. Nothing is left to do",
    "All steps passed.",
)
"""The expected output lines, in order."""


@dataclass
class WatchedDemo:
    """A demo that has finished its scenario and is still running, with the connections observed so far."""

    demo: Demo
    watch: Watch


@pytest.fixture(scope="module")
def finished_demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WatchedDemo]:
    with kept_demo(tmp_path_factory.mktemp("cni"), "--separate", name="cni") as demo:
        with Watch(demo) as watch:
            demo.until_over(timeout_s=700)
        yield WatchedDemo(demo, watch)


def test_the_migration_is_shown_both_ways_with_real_components(finished_demo: WatchedDemo) -> None:
    assert_printed(finished_demo.demo.printed, STORY)


def test_no_machine_reboots_and_each_control_plane_takes_one_configuration_a_way(finished_demo: WatchedDemo) -> None:
    for name in ("north-cp-1", "north-cp-2", "north-cp-3", "north-w-1", "north-w-2"):
        kept = finished_demo.demo.machine(name)
        assert kept["boots"] == 1
        # In the document form, only control planes have kube-proxy settings.
        assert len(kept["applies"]) == (2 if kept["type"] == "controlplane" else 0)


def test_kube_proxy_is_whole_again_after_the_way_back(finished_demo: WatchedDemo) -> None:
    named = finished_demo.demo.kubectl(
        "target", "get", "daemonset/kube-proxy", "serviceaccount/kube-proxy", "-n", "kube-system", "-o", "name"
    )
    assert named.split() == ["daemonset.apps/kube-proxy", "serviceaccount/kube-proxy"]
    assert "kube-proxy" in finished_demo.demo.kubectl("target", "get", "clusterrolebindings", "-o", "name")
    assert "configmap/kube-proxy" in finished_demo.demo.kubectl(
        "target", "get", "configmaps", "-n", "kube-system", "-o", "name"
    )


def test_guarantee_05_the_manager_connects_to_no_machine_and_not_to_the_target(finished_demo: WatchedDemo) -> None:
    machines = finished_demo.demo.home / "checkout" / "clusters" / "north" / "machines.yaml"
    talos = {line.split()[1] for line in machines.read_text().splitlines() if "address:" in line}
    target = finished_demo.demo.system("target")["url"].removeprefix("https://")
    own = finished_demo.demo.system("management")["url"].removeprefix("https://")
    watch = finished_demo.watch
    assert watch.samples > 200
    assert own in watch.manager, "the samples see the connections of the manager"
    assert not watch.manager & {target, *talos}
    assert not [remote for remote in watch.manager if remote.startswith("127.96.")]
    assert watch.worker >= {own, target}, "the samples see the connections of the worker"
    assert watch.worker & talos


def test_guarantee_05_the_worker_may_read_no_secret_and_the_manager_none_of_a_machine(
    finished_demo: WatchedDemo,
) -> None:
    worker = "system:serviceaccount:network:gitops-ctl-worker"
    verbs = ("get", "list", "watch", "create", "patch", "delete")
    spaces = ("network", "gitops-ctl-system", "kube-system")
    secrets = [{"verb": verb, "resource": "secrets", "namespace": space} for verb in verbs for space in spaces]
    operations = {"verb": "get", "group": "ichor.maesh.dev", "resource": "talosoperations", "namespace": "network"}
    assert allowed(finished_demo.demo, "management", worker, *secrets, operations) == [operations]
    assert allowed(finished_demo.demo, "target", "cluster-worker", *secrets) == []
    manager = "system:serviceaccount:gitops-ctl-system:gitops-ctl-manager"
    forge, talos = (
        {"verb": "get", "resource": "secrets", "namespace": "network", "name": name}
        for name in ("network-forge", "north-talosconfig")
    )
    assert allowed(finished_demo.demo, "management", manager, forge, talos) == [forge]


def allowed(demo: Demo, system: str, user: str, *asked: Mapping[str, str]) -> list[Mapping[str, str]]:
    """Return those that the authorizer allows, checked as `kubectl auth can-i` does."""
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview"}
    reviews = "\n".join(json.dumps({**review, "spec": {"resourceAttributes": item}}) for item in asked)
    options = (f"--as={user}", "--validate=false", "--output=jsonpath={.status.allowed} ")
    responses = demo.kubectl(system, "create", "--filename=-", *options, given=reviews).split()
    return [item for item, response in zip(asked, responses, strict=True) if json.loads(response)]


def test_no_configuration_key_or_kubeconfig_is_in_anything_that_is_written(finished_demo: WatchedDemo) -> None:
    demo = finished_demo.demo
    kinds = "talosclusters,talosmachines,talosoperations,proposals,gitsources,syncs,inventories,events,configmaps"
    output = {
        "the story": demo.printed,
        "objects and events": demo.kubectl("management", "get", kinds, "-A", "-o", "yaml", "--show-managed-fields"),
        "objects of the target": demo.kubectl("target", "get", "events,configmaps,daemonsets", "-A", "-o", "yaml"),
        "metrics": scrape(int(demo.system("management")["manager"])),
        "the forge": forge_says(demo),
        **{
            str(log.relative_to(demo.home)): log.read_text(errors="replace")
            for log in sorted(demo.home.rglob("*.log*"))
        },
    }
    assert "gitops_ctl_" in output["metrics"]
    assert "SwitchingMachines" in output["the story"]
    assert "worker-network.log" in " ".join(output)
    for name, secret in planted(demo).items():
        assert len(secret) >= 12
        assert [place for place, text in output.items() if secret in text] == [], name


def test_the_demo_of_the_migration_ends_with_ctrl_c_and_leaves_nothing(finished_demo: WatchedDemo) -> None:
    assert finished_demo.demo.interrupt() == 130
    assert not processes_of(str(finished_demo.demo.directory))
    assert not finished_demo.demo.home.exists()


@pytest.mark.soak
def test_a_demo_of_the_migration_that_is_killed_takes_everything_with_it(tmp_path: Path) -> None:
    demo = start_demo(tmp_path, "--separate")
    block_until(lambda: "AwaitingCNIChange" in demo.printed, timeout_s=300, what="a switch that runs")
    assert len(processes_of(str(tmp_path))) > 10
    demo.kill()


@pytest.mark.soak
def test_the_demo_of_the_migration_is_told_on_one_api_server_too(tmp_path: Path) -> None:
    demo = start_demo(tmp_path)
    assert demo.process.wait(700) == 0, demo.printed[-6000:]
    assert "All steps passed." in demo.printed
    assert not processes_of(str(tmp_path))


@pytest.mark.soak
def test_helm_jobs_migrate_both_ways_from_signed_commits(tmp_path: Path) -> None:
    with kept_demo(tmp_path, "--helm-job", name="cni") as demo:
        demo.until_over(timeout_s=700)
    modes = [f"live kube-proxy-replacement is {value}" for value in ("false", "false", "true", "true")]
    assert_printed(demo.printed, ("REVISION: 1", *modes, "REVISION: 4", "All steps passed."))
