"""What `cni import` of b8f181e3c stored for a Talos cluster, on the server and in its checkout (see README.md)."""

from pathlib import Path
from types import SimpleNamespace

from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.server.workers.cluster import fetch_credentials
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, read_checkout_cluster
from gitops_ctl.workflows.cni_import.repository import BRANCH, find_deployed_checkout
from tests.compatibility.releases import FIXTURES, read_json

STATE = FIXTURES / "b8f181e3c" / "state" / "talos"


async def test_the_label_of_the_secret_still_gives_the_local_worker_its_talosconfig():
    cluster, secret = read_json(STATE / "objects.json")

    async def list_all(path):
        return SimpleNamespace(items=[cluster] if path.endswith("/talosclusters") else [])

    async def find(path):
        return secret if path.endswith(f"/secrets/{secret['metadata']['name']}") else None

    files = await fetch_credentials(SimpleNamespace(list_all=list_all, find=find), "talos")
    assert files == {"clusters/north/talosconfig": b"throwaway"}


def test_the_checkout_keeps_its_system_its_branch_and_the_checkout_that_it_was_made_from(tmp_path):
    run_git("init", directory=tmp_path)
    config = (STATE / "gitconfig").read_text().replace("= /srv/cluster\n", f"= {tmp_path}\n")
    (tmp_path / ".git" / "config").write_text(config)

    expected = CheckoutCluster(Path("/srv/state/admin.kubeconfig"), "", "talos", is_pinned=True)
    assert read_checkout_cluster(tmp_path) == expected
    assert find_deployed_checkout(tmp_path) == tmp_path
    assert run_git("config", f"branch.{BRANCH}.remote", directory=tmp_path) == "origin"
