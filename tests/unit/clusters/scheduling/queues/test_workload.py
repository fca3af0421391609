"""Which Workloads hold quota, which wait, and which wait for something that the queue lacks."""

from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue
from gitops_ctl.clusters.scheduling.queues.workload import (
    KueueWorkload,
    holding_quota,
    map_local_queues,
    uncovered_resources,
    waiting_for_quota,
)
from tests.support.clusters.scheduling.objects import ZONE, ZONED_FLAVOR, local_queue, nodes, queue, workload


def test_a_workload_with_quota_is_read():
    result = KueueWorkload.from_json(workload("train", queue="pool", flavor=ZONED_FLAVOR, required=ZONE, evicted=True))
    assert (result.name, result.queue, result.local_queue) == ("default/train", "pool", "default/users")
    assert (result.flavors, result.required) == (frozenset({ZONED_FLAVOR}), frozenset({ZONE}))
    assert result.since == result.evicted_since == "2031-04-02T05:00:00Z"


def test_only_what_is_not_finished_holds_quota_the_oldest_first():
    young, old = workload("a", queue="pool"), workload("b", queue="pool")
    young["status"]["conditions"][0] = {
        **young["status"]["conditions"][0],
        "lastTransitionTime": "2031-04-02T05:30:00Z",
    }
    trees = (young, old, workload("c", queue="other"), workload("d", queue="pool", finished=True), workload("e"))
    assert [item.name for item in holding_quota(map(KueueWorkload.from_json, trees), "pool")] == [
        "default/b",
        "default/a",
    ]


def test_a_workload_waits_for_the_queue_behind_its_local_queue():
    behind = map_local_queues([local_queue(), local_queue("users", namespace="another", queue="other")])
    trees = (workload("a"), workload("b", queue="pool"), workload("c", finished=True))
    assert [item.name for item in waiting_for_quota(map(KueueWorkload.from_json, trees), "pool", behind)] == [
        "default/a"
    ]
    assert waiting_for_quota(map(KueueWorkload.from_json, trees), "other", behind) == ()


def test_resources_that_no_group_covers_are_named_with_who_requests_them():
    pool = ManagedQueue.from_json(queue(nodes("a")))
    asking = [workload("a", requests=("cpu", "memory")), workload("b", requests=("memory", "pods"))]
    assert uncovered_resources(map(KueueWorkload.from_json, asking), pool) == {"memory": ("default/a", "default/b")}
