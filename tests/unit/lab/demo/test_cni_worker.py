"""The local cluster worker has the same permissions and files as in a real cluster."""

import stat
from pathlib import Path
from typing import Any

from gitops_ctl.clusters.operations.worker.credentials import MountedCredentials
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.lab.demo.cni.worker import build_worker_process, mount_credentials
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.cluster_rights import build_worker_objects, get_worker_user
from tools.render_install import chart_objects

KINDS = ("ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding")


def test_its_rights_are_those_of_the_chart() -> None:
    values = {"workers": [{"namespace": "team-a", "clusters": [{"name": "north", "talosconfig": "t"}]}]}
    rendered = [obj for obj in chart_objects(values) if obj["metadata"]["name"] == "gitops-ctl-worker"]
    desired = {obj["kind"]: obj for obj in rendered if obj["kind"] in KINDS}
    objects: Any = build_worker_objects("team-a")
    assert [obj["kind"] for obj in objects] == list(KINDS)
    for obj in objects:
        same = desired[obj["kind"]]
        for member in ("rules", "roleRef", "subjects"):
            assert obj.get(member) == same.get(member)
        assert obj["metadata"].get("namespace") == same["metadata"].get("namespace")


def test_mounted_credentials_are_found_and_private(tmp_path: Path) -> None:
    mount_credentials(tmp_path, cluster="north", talosconfig=b"t", kubeconfig=b"k")
    spec = {"talosconfigSecretRef": {"name": "a"}, "kubeconfigSecretRef": {"name": "b"}}
    cluster: Any = {"metadata": {"name": "north"}, "spec": spec}
    assert (MountedCredentials(tmp_path).talosconfig(cluster), MountedCredentials(tmp_path).kubeconfig(cluster)) == (
        b"t",
        b"k",
    )
    for name in ("talosconfig", "kubeconfig"):
        assert stat.S_IMODE((tmp_path / "clusters/north" / name).stat().st_mode) == 0o600


def test_its_process_has_an_identity_of_its_own(tmp_path: Path) -> None:
    directory = SystemDirectory(tmp_path)
    directory.create()
    spec = build_worker_process(
        directory,
        url="https://127.0.0.1:6443",
        namespace="team-a",
        credentials=tmp_path / "mounts",
        clock=SystemClock(),
        probe_port=8443,
    )
    assert "--service-probe-port=8443" in spec.argv
    assert (tmp_path / "worker-team-a.kubeconfig").exists()
    assert get_worker_user("team-a") == "system:serviceaccount:team-a:gitops-ctl-worker"
