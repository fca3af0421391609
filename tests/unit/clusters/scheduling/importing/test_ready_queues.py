"""An import writes queues that match its Nodes, and calls only those ready that admit jobs."""

from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from gitops_ctl.cli.scheduling.import_report import format_usage
from gitops_ctl.clusters.scheduling.explain.forecast import LiveCluster, ProposedDocuments, forecast
from gitops_ctl.clusters.scheduling.explain.live_cluster import by_name
from gitops_ctl.clusters.scheduling.importing.cluster import wait_for_queues
from gitops_ctl.clusters.scheduling.importing.documents import TopologyFiles
from gitops_ctl.clusters.scheduling.importing.model import ListedHost, RackList
from gitops_ctl.clusters.scheduling.importing.planner import ImportChoices, plan_import
from gitops_ctl.clusters.scheduling.names import ACCELERATABLE, GENERAL, MANAGED
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import BlockedError
from tests.support.clusters.scheduling.gpu_nodes import build_node

CPU_LABELS = {MANAGED: "true", f"{GENERAL}amd-23-49": "true", f"{GENERAL}amd-23-49.count": "96"}
CHOICES = ImportChoices(racks=RackList(("rack",), (ListedHost("n1", ("r1",), "n1"),)))
DETECTED_NODES = by_name([build_node("n1")])
SKIPPED_NODES = by_name([build_node("n1", CPU_LABELS)])


@pytest.fixture
def files():
    return TopologyFiles({}, path="", worker_namespace="gpustack-system")


def predict(files, nodes):
    proposed = ProposedDocuments(
        sources=tuple(item.tree for item in files.list_documents("TopologySource")),
        config_maps={(item.id.namespace, item.id.name): item.tree for item in files.list_documents("ConfigMap")},
        queues=tuple(item.tree for item in files.list_documents("ClusterQueue")),
    )
    return forecast(LiveCluster(nodes), proposed, now=datetime(2031, 4, 2, tzinfo=UTC), options=SchedulingOptions())


def list_filled(expected):
    return {change.queue: bool(change.after) for change in expected.preview.queues}


class AppliedSource:
    """A client of a cluster whose source has applied the forecast revision, and in which no queue is active."""

    def __init__(self, expected):
        self.clock = SystemClock()
        self._revision = expected.sources[0].revision

    async def find(self, _path):
        conditions = [{"type": "Ready", "status": "True"}]
        status = {"observedGeneration": 1, "lastSuccessfulRevision": self._revision, "conditions": conditions}
        return {"metadata": {"generation": 1}, "spec": {"configMap": {}}, "status": status}

    async def list_all(self, _path, **_options):
        return SimpleNamespace(items=())


@pytest.mark.parametrize(("nodes", "queue"), [(DETECTED_NODES, "gpu"), (SKIPPED_NODES, "cpu")])
def test_the_queue_of_gpu_nodes_gets_a_flavor_whether_or_not_detection_skips_them(files, nodes, queue):
    plan_import(nodes, CHOICES, files)
    assert list_filled(predict(files, nodes)) == {queue: True}


def test_the_note_on_skipped_gpu_nodes_names_their_queue_and_the_cause(files):
    (note,) = plan_import(SKIPPED_NODES, CHOICES, files).notes
    assert all(part in note for part in ("nvidia.com/gpu", "queue cpu", "GPUStack", "n1"))


async def test_a_queue_without_nodes_fails_the_import_with_a_hint_that_works(files):
    plan_import(DETECTED_NODES, CHOICES, files)
    expected = predict(files, SKIPPED_NODES)
    with pytest.raises(BlockedError, match="queue gpu") as caught:
        await wait_for_queues(AppliedSource(expected), expected, files, timeout_s=0)
    assert all(part in caught.value.hint for part in (ACCELERATABLE, '"false"', "queue-gpu.yaml"))

    files.set_pool(files.list_documents("ClusterQueue")[0], "cpu")
    plan_import(SKIPPED_NODES, CHOICES, files)
    assert list_filled(predict(files, SKIPPED_NODES)) == {"gpu": True}


async def test_a_queue_that_git_holds_is_no_failure_and_is_not_offered_to_jobs(files):
    plan = plan_import(DETECTED_NODES, CHOICES, files)
    assert "queue-name: gpu" in "\n".join(format_usage(plan, files))

    text = files.contents["queue-gpu.yaml"]
    files.contents["queue-gpu.yaml"] = text.replace(b"  namespaceSelector", b"  stopPolicy: Hold\n  namespaceSelector")
    expected = predict(files, SKIPPED_NODES)
    await wait_for_queues(AppliedSource(expected), expected, files, timeout_s=0)
    shown = "\n".join(format_usage(plan, files))
    assert ("queue-name" in shown, "ready" in shown, "stopPolicy" in shown) == (False, False, True)
