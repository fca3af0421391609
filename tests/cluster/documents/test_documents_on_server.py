"""`check` and a real API server agree about documents of built-in kinds."""

import gzip
import json
from pathlib import Path

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.documents.schemas.builtin import load_builtin_kinds
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.support.documents.builders import document
from tests.support.runner.cli import run_cli
from tools.generate_builtin_schemas import TARGET, Server, generate

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

POD = "apiVersion: v1\nkind: Pod\nmetadata: {name: p, namespace: %s}\nspec: {serviceAccountName: default, automountServiceAccountToken: false, containers: [{name: a, image: x, %s}]}\n"
SERVICE = "apiVersion: v1\nkind: Service\nmetadata: {name: s, namespace: %s}\nspec: {%s}\n"
CONFIG = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c, namespace: %s}\n%s\n"

CASES = {
    "S01 env": (POD, "env: [{name: A, value: '1'}, {name: A, value: '2'}]", False),
    "S01 ports": (POD, "ports: [{containerPort: 53}, {containerPort: 53, protocol: TCP}]", False),
    "S01 tcp and udp": (POD, "ports: [{containerPort: 53, protocol: TCP}, {containerPort: 53, protocol: UDP}]", True),
    "S01 service": (SERVICE, "ports: [{name: a, port: 1}, {name: b, port: 1}]", False),
    "Y04 boolean": (POD, "env: [{name: A, value: False}]", False),
    "Y05 number": (CONFIG, "data: {a: 0777}", False),
    "Y05 time": (CONFIG, "data: {a: 12:30:45, b: 2024-01-01}", True),
    "unknown member": (POD, "comand: [x]", False),
    "unknown at the top": (CONFIG, "dataa: {}", False),
    "enumeration": (POD, "imagePullPolicy: always", False),
    "missing": (POD, "ports: [{name: a}]", False),
    "base64": (
        "apiVersion: v1\nkind: Secret\nmetadata: {name: c, namespace: %s}\n%s\n",
        "data: {a: 'no base64!'}",
        False,
    ),
    "quantity": (POD, "resources: {limits: {cpu: 1, memory: 1Gi}}", True),
    "port name": (SERVICE, "ports: [{port: 1, targetPort: http}]", True),
    "list for a mapping": (CONFIG, "data: [a]", False),
}


@pytest.mark.parametrize("case", CASES)
async def test_check_and_the_server_agree(kube_admin, namespace, case):
    text, extra, is_good = CASES[case]
    item = document(text % (namespace, extra))
    plural = SchemaCatalog().get_plural(item.gvk)
    path = f"/api/v1/namespaces/{namespace}/{plural}/{item.id.name}"
    assert (SchemaCatalog().check(item) == []) == is_good
    assert await accepts(kube_admin, path, item.tree) == is_good


async def accepts(client, path, obj):
    try:
        await client.apply(path, obj, manager="check", dry_run=True)
    except GitopsError:
        return False
    return True


async def test_S16_a_member_without_a_value_gives_the_same_object_both_times(kube_admin, namespace):
    item = document(
        f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: nulls, namespace: {namespace}, labels: null}}\ndata: {{a: x}}\nbinaryData:\n"
    )
    path = f"/api/v1/namespaces/{namespace}/configmaps/nulls"
    first = await kube_admin.apply(path, item.tree, manager="check")
    second = await kube_admin.apply(path, item.tree, manager="check")
    assert first["metadata"]["resourceVersion"] == second["metadata"]["resourceVersion"]
    assert "binaryData" not in second


def test_the_committed_schemas_are_those_of_this_server(newest_control_plane):
    server = Server(str(newest_control_plane.kubectl), str(newest_control_plane.kubeconfig))
    fresh = generate(server)
    committed = json.loads(gzip.decompress(Path(TARGET).read_bytes()))
    assert fresh["version"] == load_builtin_kinds().version
    assert {name: kind["plural"] for name, kind in committed["kinds"].items()} == {
        name: kind["plural"] for name, kind in fresh["kinds"].items()
    }
    assert committed["definitions"] == json.loads(json.dumps(fresh["definitions"]))


async def test_check_takes_a_kind_that_the_repository_does_not_define_from_the_cluster(control_plane, tmp_path):
    def crd(size_type):
        schema = {"type": "object", "properties": {"size": {"type": size_type}}}
        version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
        gone = {**version, "name": "v1beta1", "served": False, "storage": False}
        names = {"kind": "Shelf", "plural": "shelves"}
        return {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": "shelves.checked.example.net"},
            "spec": {"group": "checked.example.net", "scope": "Cluster", "names": names, "versions": [version, gone]},
        }

    async def check(*options):
        cache = {"XDG_CACHE_HOME": str(tmp_path / "cache")}
        return await run_cli("check", *options, kubeconfig=control_plane.kubeconfig, cwd=site, environment=cache)

    site = tmp_path / "site"
    site.mkdir()
    (site / "a.yaml").write_text("apiVersion: checked.example.net/v1\nkind: Shelf\nmetadata: {name: a}\nsize: wide\n")
    made = control_plane.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd("integer"))
    assert made.status == 201, made.body
    alone, asked = await check(), await check("--cluster")
    assert (alone.code, "GC1016" in alone.out) == (0, True)
    assert (asked.code, "a.yaml:4:" in asked.out, "GC1016" in asked.out) == (1, True, False)
    (site / "crd.json").write_text(json.dumps(crd("string")))
    assert (await check("--cluster", "--strict")).code == 0, "that of the repository comes first"
    (site / "b.yaml").write_text("apiVersion: checked.example.net/v1beta1\nkind: Shelf\nmetadata: {name: b}\n")
    assert "v1beta1/Shelf is not served" in (await check("--cluster")).out
    stranger = await run_cli("check", "--cluster", kubeconfig=control_plane.kubeconfig_for("stranger"), cwd=site)
    assert (stranger.code, stranger.out) == (1, "")
    assert "cannot list" in stranger.err
