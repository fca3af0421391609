"""The Talos kinds on a real API server: immutable fields and the columns of `kubectl get`.

Rules about a single version of an object are in tests/cluster/api/test_crds.py. The rules here compare it with the old
version.
"""

from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest

from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_crd
from tests.support.api.talos import PATCHES, a_cluster, a_machine, a_patch, an_operation, full_talos_objects
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.plain_api import PlainApi, install_crds

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

PLURALS = {
    "TalosCluster": "talosclusters",
    "TalosMachine": "talosmachines",
    "TalosOperation": "talosoperations",
    "TalosConfigPatch": "talosconfigpatches",
}


@pytest.fixture(scope="module")
def server(control_plane: ControlPlaneHandle) -> Iterator[PlainApi]:
    api = PlainApi(control_plane)
    install_crds(api)
    yield api
    api.close()


def place_of(obj: dict[str, Any]) -> str:
    return f"/apis/ichor.maesh.dev/v1alpha1/namespaces/{obj['metadata']['namespace']}/{PLURALS[obj['kind']]}"


def made(server: PlainApi, obj: dict[str, Any]) -> str:
    reply = server.post(place_of(obj), obj)
    assert reply.status == 201, reply.message
    return f"{place_of(obj)}/{obj['metadata']['name']}"


FIXED: tuple[tuple[Any, dict[str, Any], dict[str, Any]], ...] = (
    (a_machine, {"clusterRef": {"name": "south"}}, {"address": "192.0.2.12"}),
    (an_operation, {"clusterRef": {"name": "south"}}, {"clusterRef": {"name": "north"}}),
    (an_operation, {"target": "enabled"}, {"target": "replaced"}),
    (an_operation, {"sourceCommit": "90ce" * 10}, {"kind": "cni"}),
    (partial(an_operation, kind="config", machineConfig=PATCHES), {"machineConfig": {"rerun": 1}}, {"kind": "config"}),
    (
        partial(an_operation, kind="config", machineConfig=PATCHES, machines=["w-1"]),
        {"machines": ["w-1", "w-2"]},
        {"machines": ["w-1"]},
    ),
    (
        partial(an_operation, kind="kubernetes", kubernetes={"version": "1.37.1"}),
        {"kubernetes": {"version": "1.37.2"}},
        {"kind": "kubernetes"},
    ),
)


@pytest.mark.parametrize(
    ("kind", "bad", "good"), FIXED, ids=lambda value: str(value) if isinstance(value, dict) else ""
)
def test_what_a_record_is_about_never_changes(server: PlainApi, namespace: str, kind: Any, bad: Any, good: Any):
    path = made(server, kind(namespace=namespace))
    refused = server.merge(path, {"spec": bad})
    assert refused.status == 422
    assert f"spec.{next(iter(bad))}" in refused.message
    assert "must not change" in refused.message
    assert server.merge(path, {"spec": good}).status == 200


def test_every_rule_about_the_old_version_has_a_case():
    tried = {(case[0]()["kind"], name) for case in FIXED for name in case[1]} | {("TalosOperation", "kind")}
    stated = {
        (crd["spec"]["names"]["kind"], name)
        for crd in map(_as_any, ALL_KINDS)
        for name, part in crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"][
            "properties"
        ].items()
        if any("oldSelf" in rule["rule"] for rule in part.get("x-kubernetes-validations", ()))
        and crd["spec"]["group"] == "ichor.maesh.dev"
    }
    assert stated == tried


def _as_any(model: Any) -> Any:
    return build_crd(model)


def test_the_only_kind_of_an_operation_cannot_become_another(server: PlainApi, namespace: str):
    path = made(server, an_operation(namespace=namespace))
    assert server.merge(path, {"spec": {"kind": "upgrade"}}).status == 422


@pytest.mark.parametrize(
    ("tree", "shown"),
    [
        (
            a_cluster(cni={"kubeProxy": "replaced"}),
            ["north", "False", "Any", "replaced", "enabled", "mixed", "north-1"],
        ),
        (a_machine(), ["cp-1", "True", "Succeeded", "north", "controlplane", "enabled"]),
        (
            an_operation(),
            [
                "north-1",
                "False",
                "Any",
                "north",
                "cni",
                "replaced",
                "SwitchingMachines",
                "replaced/5-switch-machines",
                full_talos_objects()["TalosOperation"]["status"]["pullRequest"]["url"],
            ],
        ),
        (a_patch(), ["cni", "north"]),
    ],
    ids=lambda value: value["kind"] if isinstance(value, dict) else "",
)
def test_a_table_shows_what_is_asked_for_and_where_it_stands(server, namespace: str, tree: Any, shown: list[str]):
    tree = {**tree, "metadata": {**tree["metadata"], "namespace": namespace}}
    path = made(server, tree)
    status = full_talos_objects()[tree["kind"]].get("status")
    if tree["kind"] in ("TalosCluster", "TalosOperation"):
        status = {**status, "verdict": {"ready": "False", "reason": "Any"}}
    if status is not None:
        assert server.merge(f"{path}/status", {"status": status}).status == 200
    accept = "application/json;as=Table;g=meta.k8s.io;v=v1"
    table = server.get(f"{place_of(tree)}?includeObject=None", accept=accept).body
    columns = [column["priority"] for column in table["columnDefinitions"]]
    cells = [cell for cell, priority in zip(table["rows"][0]["cells"], columns, strict=True) if priority == 0]
    assert cells[:-1] == shown
