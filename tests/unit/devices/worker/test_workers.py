"""The two planes of a device worker with a manager, on virtual time: from a new device to one that is ready, and at rest."""

from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.health import get_health_time
from gitops_ctl.devices.model.network_gate import ExpectedProducer, NetworkRules, check_sample
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.worker.device_context import DeviceWorkerIntervals
from tests.support.devices.access.workers import PASSWORD, WorkerHarness, in_planes

pytestmark = pytest.mark.slow


@pytest.mark.ci
def test_both_workers_together_make_a_new_device_ready(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()

        async def has_sample() -> bool:
            return bool(await planes.sample())

        await planes.harness.until(has_sample, what="a sample is there")
        node, report = await planes.node_of(), await planes.status("workerReport")
        assert node["status"]["capacity"]["pods"] == node["status"]["allocatable"]["pods"] == "0"
        assert node["status"]["nodeInfo"]["machineID"] == "FOC-access-1"
        assert (await planes.condition(names.APP_INVENTORY))["reason"] == "Empty"
        assert report["materialValid"]
        assert report["journal"]["state"] == "Ready"
        revision: Any = await planes.status("networkWorkerRevision")
        assert revision["desiredRevision"] == revision["observedRevision"] == report["observedRevision"]
        device = decode_device(await planes.harness.seen())
        sample, now = await planes.sample(), planes.harness.clock.wall()
        problem = check_sample(
            sample, rules=NetworkRules(), expected=ExpectedProducer.from_device(device), now=now, freshness_s=300
        )
        assert problem == ""
        assert sample["complete"]
        assert sample["producerRevision"] == report["observedRevision"]

    in_planes(tmp_path, scenario)


@pytest.mark.parametrize("answer", ["", "a webhook denied the request"], ids=["let in", "refused by another"])
def test_no_node_is_written_until_the_policy_keeps_the_worker_from_its_labels(tmp_path: Path, answer: str) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        in_force, planes.label_refusal = planes.label_refusal, answer
        await planes.switch()
        await planes.node()
        await planes.harness.clock.sleep(120)
        assert planes.writes == []
        planes.label_refusal = in_force
        await planes.network()
        await planes.harness.ready()

    in_planes(tmp_path, scenario)


def test_idle_only_evidence_that_is_due_is_written(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        await planes.harness.clock.sleep(60)
        planes.writes.clear()
        await planes.harness.clock.sleep(900)
        device = "/apis/cisco.vk/v1alpha1/namespaces/campus/ciscodevices/access-1/status"
        lease = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/access-1"
        node = "/api/v1/nodes/access-1/status"
        assert {path for _, path in planes.writes} == {device, lease, node}
        count = {path: sum(item == path for _, item in planes.writes) for path in (device, lease, node)}
        assert count[device] in (8, 9, 10)
        assert count[node] in (14, 15, 16)
        assert 85 <= count[lease] <= 91

    in_planes(tmp_path, scenario)


def test_under_a_strict_policy_a_device_stays_fresh_all_the_time(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.harness.policy(healthFreshnessSeconds=60)
        planes.intervals = DeviceWorkerIntervals(heartbeat_s=12)
        await planes.switch()
        await planes.node()
        await planes.network(freshness_s=60)
        await planes.harness.ready()
        await planes.harness.clock.sleep(60)
        for _ in range(60):
            await planes.harness.clock.sleep(5)
            now, seen = planes.harness.clock.wall(), decode_device(await planes.harness.seen())
            healthy_at = get_health_time(seen, decode_node(await planes.node_of()), now)
            assert isinstance(healthy_at, datetime), healthy_at
            assert now - healthy_at < timedelta(seconds=60)
            sample = await planes.sample()
            rules, expected = NetworkRules(), ExpectedProducer.from_device(seen)
            assert check_sample(sample, rules=rules, expected=expected, now=now, freshness_s=60) == ""

    in_planes(tmp_path, scenario)


def test_no_object_of_the_cluster_shows_a_password(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        planes.netconf.away.add("access-1")
        await planes.harness.clock.sleep(300)
        shown = [await planes.harness.seen(), await planes.node_of()]
        assert PASSWORD not in str(shown)

    in_planes(tmp_path, scenario)
