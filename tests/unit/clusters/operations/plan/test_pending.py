"""The status of a machine whose supplied base has not been applied yet."""

import pytest

from gitops_ctl.clusters.operations.model import Cluster, ClusterRecord, Machine, Mode
from gitops_ctl.clusters.operations.observed import PendingChange
from gitops_ctl.clusters.operations.plan.pending import build_machine_report
from gitops_ctl.core.ids import NamespacedName

PROXY = PendingChange("KubeProxyConfig.enabled", "kube-proxy")
LEGACY = PendingChange("cluster.proxy.disabled", "kube-proxy")
KERNEL = PendingChange("machine.install.extraKernelArgs", "reboot")
API_SERVER = PendingChange("cluster.apiServer.extraArgs", "api-server")
SAFE = PendingChange("cluster.inlineManifests", "safe")


def cluster(mode: Mode, consent: str, status: Mode | None) -> Cluster:
    return Cluster(NamespacedName("lab", "north"), "u", mode, consent, ClusterRecord(mode=status))


def machine(*pending: PendingChange, base: bool = True) -> Machine:
    return Machine("cp-1", "controlplane", has_base=base, pending=pending)


@pytest.mark.parametrize(
    ("mode", "before"), [(Mode.REPLACED, None), (Mode.REPLACED, Mode.ENABLED), (Mode.ENABLED, Mode.REPLACED)]
)
@pytest.mark.parametrize("path", [PROXY, LEGACY])
def test_a_pending_migration_does_not_look_like_a_reboot_in_either_direction(
    mode: Mode, before: Mode | None, path: PendingChange
) -> None:
    report = build_machine_report(cluster(mode, mode.value, before), machine(path, SAFE))
    assert report.ready.reason == "KubeProxySwitchPending"
    assert report.ready.status == "False"
    assert report.ready.message == (
        f"the kube-proxy migration to {mode} applies this change without a reboot; do not reboot the machine for it"
    )
    assert report.reboot_paths == ()


def test_a_machine_with_another_reboot_path_keeps_all_its_paths_and_gets_the_advice() -> None:
    report = build_machine_report(cluster(Mode.REPLACED, "replaced", None), machine(PROXY, KERNEL))
    assert report.ready.reason == "RebootRequired"
    assert report.reboot_paths == (PROXY.path, KERNEL.path)
    assert (
        "keep the kube-proxy settings of the base at the current mode until the other paths have converged, then migrate"
        in (report.ready.message)
    )


@pytest.mark.parametrize(("consent", "status"), [("", None), ("enabled", None), ("replaced", Mode.REPLACED)])
def test_without_a_pending_migration_the_change_stays_reboot_required(consent: str, status: Mode | None) -> None:
    report = build_machine_report(cluster(Mode.REPLACED, consent, status), machine(PROXY))
    assert report.ready.reason == "RebootRequired"
    assert report.reboot_paths == (PROXY.path,)
    assert "keep the kube-proxy settings" not in report.ready.message


def test_a_kube_proxy_change_that_restarts_the_api_server_is_none_of_the_migration() -> None:
    report = build_machine_report(cluster(Mode.REPLACED, "replaced", None), machine(PROXY, API_SERVER))
    assert report.ready.reason == "RebootRequired"
    assert report.reboot_paths == (PROXY.path,)
    assert report.ready.message == (
        "a reboot applies KubeProxyConfig.enabled; cluster.apiServer.extraArgs restarts the API server; "
        "keep the kube-proxy settings of the base at the current mode until the other paths have converged, then migrate"
    )


def test_a_restart_of_the_api_server_alone_is_no_reason_for_a_reboot_and_a_worker_has_none() -> None:
    alone = build_machine_report(cluster(Mode.REPLACED, "replaced", None), machine(API_SERVER))
    assert (alone.ready.reason, alone.reboot_paths) == ("Observed", ())
    worker = Machine("node-1", "worker", has_base=True, pending=(LEGACY, API_SERVER))
    assert (
        build_machine_report(cluster(Mode.REPLACED, "replaced", None), worker).ready.reason == "KubeProxySwitchPending"
    )


def test_without_a_supplied_base_there_is_no_pending_path() -> None:
    report = build_machine_report(cluster(Mode.REPLACED, "replaced", None), machine(base=False))
    assert (report.ready.status, report.reboot_paths) == ("True", ())


def test_a_machine_that_was_never_observed_is_unknown() -> None:
    report = build_machine_report(cluster(Mode.REPLACED, "replaced", None), Machine("cp-1", "controlplane"))
    assert (report.ready.status, report.ready.reason) == ("Unknown", "NotObserved")
