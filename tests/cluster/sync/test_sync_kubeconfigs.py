"""Several Syncs that reach their clusters through kubeconfig Secrets."""

import base64
from typing import Any

import pytest
import yaml

from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.sync.harness import SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


@pytest.fixture
def kubeconfig(control_plane: ControlPlaneHandle) -> str:
    return control_plane.kubeconfig.read_text()


async def store(site: SyncHarness, name: str, text: str) -> None:
    obj: Any = {"metadata": {"name": name}, "stringData": {"kubeconfig": text}}
    await site.admin.delete(site.path("secrets", name))
    await site.admin.create(site.path("secrets"), obj)


async def ready_by(site: SyncHarness, **secrets: str) -> None:
    for name, secret in secrets.items():
        await site.sync(name, path=name, prune={"enabled": True}, kubeConfigSecretRef={"name": secret})
        await site.until_ready(name)


async def test_R07_two_kubeconfigs_of_one_cluster_take_nothing_from_each_other(
    site: SyncHarness, kubeconfig: str
) -> None:
    site.push({"a/x.yaml": site.config_map("x", "of a"), "b/other.yaml": site.config_map("other")})
    await store(site, "one", kubeconfig)
    await store(site, "two", f"# of another team\n{kubeconfig}")
    await ready_by(site, a="one", b="two")
    await site.sync("a", path="a", suspend=True, kubeConfigSecretRef={"name": "one"})
    await site.restart()

    site.push({"b/x.yaml": site.config_map("x", "of b")})

    await site.until_held("OwnedElsewhere", name="b")
    assert (await site.get("configmaps", "x"))["data"] == {"key": "of a"}


async def test_R03_what_moves_between_two_kubeconfigs_of_one_cluster_is_not_pruned(
    site: SyncHarness, kubeconfig: str
) -> None:
    site.push({f"{name[0]}/{name}.yaml": site.config_map(name) for name in ("a-moves", "a-stays", "b-stays")})
    await store(site, "one", kubeconfig)
    await store(site, "two", kubeconfig)
    await ready_by(site, a="one", b="two")
    uid = (await site.get("configmaps", "a-moves"))["metadata"]["uid"]
    await site.sync("b", path="b", suspend=True, kubeConfigSecretRef={"name": "two"})
    await site.until_idle()

    site.push({"b/a-moves.yaml": site.config_map("a-moves")}, delete=["a/a-moves.yaml"])
    await site.until_ready("a")
    await ready_by(site, b="two")

    assert (await site.get("configmaps", "a-moves"))["metadata"]["uid"] == uid


@pytest.mark.parametrize("differs", ["server", "certificate-authority-data", "tls-server-name", "secret"])
async def test_a_kubeconfig_that_could_lead_elsewhere_holds_no_prune_back(
    site: SyncHarness, kubeconfig: str, differs: str
) -> None:
    obj = yaml.safe_load(kubeconfig)
    cluster = obj["clusters"][0]["cluster"]
    cluster[differs] = {
        "server": "https://127.0.0.1:1",
        "certificate-authority-data": base64.b64encode(
            base64.b64decode(cluster["certificate-authority-data"]) * 2
        ).decode(),
    }.get(differs, "example.net")
    await store(site, "one", kubeconfig)
    if differs != "secret":
        await store(site, "two", yaml.safe_dump(obj))
    site.push({f"a/{name}.yaml": site.config_map(name) for name in ("moves", "stays")})
    await site.sync("b", path="b", suspend=True, kubeConfigSecretRef={"name": "two"})
    await ready_by(site, a="one")

    site.push({"b/moves.yaml": site.config_map("moves")}, delete=["a/moves.yaml"])

    await site.until_ready("a")
    assert await site.get("configmaps", "moves") is None


async def test_a_new_kubeconfig_that_one_sync_finds_leaves_the_other_not_blind(
    site: SyncHarness, kubeconfig: str
) -> None:
    # Of another kind: an informer that the first begins anew must not do for the second.
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "a", "namespace": site.namespace}}
    site.push({"a/a.yaml": document(account), "b/b.yaml": site.config_map("b")})
    await store(site, "shared", kubeconfig)
    await ready_by(site, a="shared", b="shared")
    await site.until_idle()
    await store(site, "shared", f"# renewed\n{kubeconfig}")
    await site.request(name="a")

    await site.admin.delete(site.path("configmaps", "b"))

    await until(lambda: site.get("configmaps", "b"), what="the drift is repaired")


async def test_the_connection_to_a_cluster_ends_with_its_last_sync(site: SyncHarness, kubeconfig: str) -> None:
    site.push({f"{name}/{name}.yaml": site.config_map(name) for name in "ab"})
    await store(site, "shared", kubeconfig)
    await ready_by(site, a="shared", b="shared")
    assert site.controller is not None
    remotes = site.controller.clusters._remotes

    await site.admin.delete(site.sync_path("a"))
    await until(lambda: site.controller is not None and len(site.controller.deps.states) == 1, what="one is forgotten")
    assert len(remotes) == 1
    await site.sync("b", path="b")

    await until(lambda: not remotes, what="the other goes to the cluster of the manager")
