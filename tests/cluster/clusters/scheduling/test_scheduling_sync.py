"""A Sync creates a managed queue on a real API server: two applies, two field managers, one hold."""

from collections.abc import AsyncIterator
from typing import Any

import pytest

from gitops_ctl.app.registry import register_domains
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.errors import NotFound
from tests.doubles.peer_crds import kueue_crds
from tests.support.sync.harness import SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow]

KUEUE = "kueue.x-k8s.io/v1beta2"
WANTED = "topology.gpustack.ai/wanted-stop-policy"


@pytest.fixture
async def queues(site: SyncHarness) -> AsyncIterator[SyncHarness]:
    """A tenant on a server that serves ClusterQueues. The test's queues are deleted afterwards."""
    register_domains(SchedulingOptions())
    (crd,) = (obj for obj in kueue_crds() if obj["spec"]["names"]["kind"] == "ClusterQueue")
    path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{crd['metadata']['name']}"
    await site.admin.apply(path, crd, manager="tests", force=True)

    async def served() -> bool:
        try:
            await site.admin.list_all(site.path("clusterqueues", group=KUEUE, namespace=""))
        except NotFound:
            return False
        return True

    await until(served, what="queues are served")
    yield site
    await site.admin.delete(place(site))


def place(site: SyncHarness) -> str:
    return site.path("clusterqueues", f"{site.namespace}-pool", group=KUEUE, namespace="")


def queue(site: SyncHarness, **spec: Any) -> str:
    labels = {"resource.gpustack.ai/type": "instancetypes", "feature.gpustack.ai/acceleratable": "false"}
    metadata = {"name": f"{site.namespace}-pool", "labels": labels}
    obj = {"apiVersion": KUEUE, "kind": "ClusterQueue", "metadata": metadata}
    return document({**obj, "spec": {"namespaceSelector": {}, **spec}})


async def test_a_queue_exists_held_from_its_first_moment_and_its_two_owners_never_meet(queues: SyncHarness) -> None:
    queues.push({"pool.yaml": queue(queues, stopPolicy="None")})
    await queues.sync()
    await queues.until_ready()
    obj: Any = await queues.admin.get(place(queues))
    owned = {
        entry["manager"]: (entry["operation"], sorted(entry["fieldsV1"].get("f:spec", {})))
        for entry in obj["metadata"]["managedFields"]
    }
    assert owned == {
        "gitops-ctl-scheduling": ("Apply", ["f:stopPolicy"]),
        "gitops-ctl": ("Apply", ["f:namespaceSelector"]),
    }
    assert obj["spec"]["stopPolicy"] == "Hold"
    assert obj["metadata"]["annotations"][WANTED] == "None"
    uid = obj["metadata"]["uid"]

    # The scheduling controller's writes to its fields are not drift, and a new desired policy does not change
    # spec.stopPolicy.
    theirs = {"apiVersion": KUEUE, "kind": "ClusterQueue", "metadata": {"name": obj["metadata"]["name"]}}
    await queues.admin.apply(
        place(queues), {**theirs, "spec": {"stopPolicy": "HoldAndDrain"}}, manager="gitops-ctl-scheduling"
    )
    queues.push({"pool.yaml": queue(queues, stopPolicy="Hold")})
    await queues.until_ready()
    obj = await queues.admin.get(place(queues))
    assert (obj["spec"]["stopPolicy"], obj["metadata"]["uid"]) == ("HoldAndDrain", uid)
    assert obj["metadata"]["annotations"][WANTED] == "Hold"
    assert (await queues.status())["counts"].get("drifted", 0) == 0


async def test_a_queue_that_becomes_managed_never_opens_and_loses_no_groups(queues: SyncHarness) -> None:
    """The document releases both fields in one apply, so another field manager must own them first."""
    quota = {"name": "x", "resources": [{"name": "cpu", "nominalQuota": "1"}]}
    groups = [{"coveredResources": ["cpu"], "flavors": [quota]}]
    plain = {"apiVersion": KUEUE, "kind": "ClusterQueue", "metadata": {"name": f"{queues.namespace}-pool"}}
    spec = {"namespaceSelector": {}, "stopPolicy": "Hold", "resourceGroups": groups}
    queues.push({"pool.yaml": document({**plain, "spec": spec})})
    await queues.sync()
    await queues.until_ready()
    before: Any = await queues.admin.get(place(queues))
    queues.push({"pool.yaml": queue(queues, stopPolicy="Hold")})
    await queues.until_ready()
    after: Any = await queues.admin.get(place(queues))
    assert after["metadata"]["annotations"][WANTED] == "Hold"
    assert after["metadata"]["annotations"]["topology.gpustack.ai/applied-stop-policy"] == "Hold"
    assert (after["spec"]["stopPolicy"], after["spec"]["resourceGroups"]) == ("Hold", before["spec"]["resourceGroups"])
    # Neither field changed even briefly, since every spec change increments the generation.
    assert after["metadata"]["generation"] == before["metadata"]["generation"]
    owned = {entry["manager"]: set(entry["fieldsV1"].get("f:spec", {})) for entry in after["metadata"]["managedFields"]}
    assert owned["gitops-ctl"] == {"f:namespaceSelector"}
    assert owned["gitops-ctl-scheduling"] == {"f:stopPolicy", "f:resourceGroups"}
