"""What the chart lets the manager do to Pods in a drain namespace, on a real API server."""

from collections.abc import Iterator
from typing import Any

import pytest

from gitops_ctl.devices.upgrades.drain.model import FINALIZER, SESSION
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.plain_api import PlainApi
from tests.support.waiting import block_until
from tools.render_install import chart_objects

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

_LABEL = {"metadata": {"labels": {"a": "b"}}}


@pytest.fixture
def manager(control_plane: ControlPlaneHandle, namespace: str) -> Iterator[PlainApi]:
    """The manager of a release in the test's namespace, which has the Pod `probe`."""
    admin, paths, account = PlainApi(control_plane), [], ""
    values = {"managedTopology": {"enabled": True, "drainNamespaces": [namespace]}}
    for obj in chart_objects(values, namespace=namespace):
        if obj["metadata"]["name"] != "gitops-ctl-drain":
            continue
        scope = f"/namespaces/{namespace}" if "namespace" in obj["metadata"] else ""
        plural = f"{obj['kind'].lower()}s".replace("policys", "policies")
        account = obj["subjects"][0]["name"] if "subjects" in obj else account
        paths.append(f"/apis/{obj['apiVersion']}{scope}/{plural}/gitops-ctl-drain")
        assert admin.apply(paths[-1], obj).message == ""
    spec = {"nodeName": "absent", "containers": [{"name": "probe", "image": "flash:probe.tar"}]}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "probe", "finalizers": ["example.net/keep"]},
        "spec": spec,
    }
    path = f"/api/v1/namespaces/{namespace}/pods/probe"
    block_until(lambda: admin.apply(path, pod).message == "", timeout_s=60)
    result = admin.acting_as(f"system:serviceaccount:{namespace}:{account}")
    block_until(lambda: "only the annotation" in result.merge(f"{path}?dryRun=All", _LABEL).message, timeout_s=60)
    yield result
    admin.merge(path, {"metadata": {"finalizers": None}})
    for each in reversed(paths):
        admin.delete(each)
    result.close()
    admin.close()


def test_the_manager_protects_and_evicts_a_pod_but_neither_changes_nor_deletes_it(
    manager: PlainApi, namespace: str
) -> None:
    path = f"/api/v1/namespaces/{namespace}/pods/probe"

    def evict(grace_s: int) -> str:
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "probe"}}
        return manager.post(
            f"{path}/eviction?dryRun=All", {**body, "deleteOptions": {"gracePeriodSeconds": grace_s}}
        ).message

    denied: list[Any] = [
        {"metadata": {"annotations": {"a": "b"}}},
        {"metadata": {"finalizers": [FINALIZER]}},
        {"spec": {"activeDeadlineSeconds": 1}},
    ]
    for change in denied:
        assert "only the annotation" in manager.merge(f"{path}?dryRun=All", change).message, change
    assert "cannot delete" in manager.delete(path).message
    assert "grace period" in evict(0)
    protection = {"annotations": {SESSION: "token"}, "finalizers": ["example.net/keep", FINALIZER]}
    assert manager.merge(f"{path}?dryRun=All", {"metadata": protection}).message == ""
    assert evict(30) == ""
