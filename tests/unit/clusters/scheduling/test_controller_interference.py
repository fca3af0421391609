"""Interference with the controller: slow sources, admission denials and foreign writers of its fields."""

import asyncio
from collections.abc import Iterable
from functools import partial

import pytest

from gitops_ctl.clusters.scheduling import controller
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.model import PHASE, SAVED_POLICY
from gitops_ctl.clusters.scheduling.sources.dependencies import TopologySourceDependencies
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.webhook import WebhookRequest
from gitops_ctl.core.errors import Refused
from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver.direct import Side
from tests.support.clusters.scheduling.harness import (
    NODES,
    QUEUES,
    REGION,
    SOURCES,
    ZONE,
    ZONED,
    SchedulingHarness,
    flavor_name,
    hall,
    with_harness,
)
from tests.support.clusters.scheduling.source_harness import HALL, NAMESPACE, config_map_arm, snapshot

pytestmark = pytest.mark.ci

SERVED = {flavor_name(ZONED): "16"}
NAMES = [f"n{number}" for number in range(20)]


async def inventory(harness: SchedulingHarness, name: str, labels: dict[str, str], nodes: Iterable[str]) -> None:
    """A source with its ConfigMap, which gives the same labels to all of these Nodes."""
    data = {"snapshot.yaml": snapshot(dict.fromkeys(nodes, labels))}
    metadata = {"name": name, "namespace": NAMESPACE}
    await harness.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
    await harness.source(*labels, name=name, **config_map_arm(name=name))


async def webhook(harness: SchedulingHarness, name: str, every: str) -> None:
    token = {"name": "token", "namespace": NAMESPACE}
    await harness.put({"apiVersion": "v1", "kind": "Secret", "metadata": token, "data": {"token": "eA=="}})
    times = {"pollInterval": every, "timeout": every, "maxStaleness": "1h"}
    await harness.source(
        REGION, name=name, webhook={"url": "https://x.invalid/", "bearerTokenSecretRef": token, **times}
    )


async def soon_ready(harness: SchedulingHarness) -> None:
    async def is_ready() -> bool:
        return TopologySource.from_json(await harness.get(f"{SOURCES}/hall")).ready[0] == "True"

    await harness.until(is_ready, what="the source is Ready", timeout_s=4.0)


@pytest.fixture
def unanswered_requests(monkeypatch: pytest.MonkeyPatch) -> list[WebhookRequest]:
    """The requests to inventory services, none of which ever responds."""
    asked: list[WebhookRequest] = []

    async def never(inquiry: WebhookRequest) -> bytes:
        asked.append(inquiry)
        return await asyncio.Future[bytes]()

    monkeypatch.setattr(controller, "TopologySourceDependencies", partial(TopologySourceDependencies, http=never))
    return asked


def test_services_that_do_not_answer_delay_no_other_source(unanswered_requests: list[WebhookRequest]) -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        for number in range(9):
            await webhook(harness, f"silent-{number}", "10m")
        await harness.start()
        await harness.clock.sleep(5.0)
        await harness.source(REGION)
        await soon_ready(harness)
        assert len(unanswered_requests) == 9

    with_harness(scenario)


def test_a_service_is_polled_once_a_second_at_most(unanswered_requests: list[WebhookRequest]) -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await webhook(harness, "hasty", "50ms")
        await harness.start()
        await harness.clock.sleep(10.0)
        assert 5 <= len(unanswered_requests) <= 11

    with_harness(scenario)


def test_sources_under_a_write_rate_delay_no_other_source() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        for name in NAMES:
            await harness.node(name)
        for name in "abcd":
            await inventory(harness, name, {f"{ZONE}-{name}": "x"}, NAMES)
        await harness.start(SchedulingOptions(write_rate=1))
        await harness.clock.sleep(5.0)
        await harness.source(REGION)
        await soon_ready(harness)

    with_harness(scenario)


def test_a_revision_that_is_withdrawn_under_a_write_rate_does_not_reach_every_node() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        for name in NAMES:
            await harness.node(name)
        await inventory(harness, "hall", {REGION: "mistaken"}, NAMES)
        await harness.start(SchedulingOptions(write_rate=1))
        await harness.clock.sleep(5.0)
        await inventory(harness, "hall", {REGION: "north"}, NAMES)
        await harness.clock.sleep(45.0)
        await soon_ready(harness)
        assert 0 < sum(b"mistaken" in (call.body or b"") for call in harness.writes) < len(NAMES)

    with_harness(scenario)


def test_a_status_that_another_client_wrote_is_evaluated_again() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        status = (await harness.get(f"{SOURCES}/hall"))["status"]
        late = [{**item, "status": "False", "reason": "InvalidHierarchy"} for item in status["conditions"]]
        # No Node is selected, so no profile change enqueues the source as a side effect.
        await harness.source(REGION, nodeLabels={}, nodeSelector={"matchLabels": {"example.net/hall": "9"}})
        await harness.at_rest(60.0)
        await harness.admin.patch_merge(f"{SOURCES}/hall", {"status": {"conditions": late}}, subresource="status")
        await soon_ready(harness)
        assert await harness.at_rest(30.0) == []

    with_harness(scenario)


@pytest.mark.slow
@pytest.mark.parametrize("plural", ["nodefeatures", "nodes", "topologies", "resourceflavors", "clusterqueues"])
def test_work_continues_when_an_admission_rule_stops_refusing(plural: str) -> None:
    def refuse(call: ApiRequest, _side: Side) -> bool:
        if f"/{plural}" in call.path:
            raise Refused("a change freeze denies this request")
        return False

    async def scenario(harness: SchedulingHarness) -> None:
        for name in NAMES[:4]:
            await harness.node(name)
        await inventory(harness, "hall", HALL, NAMES[:4])
        await harness.queue()
        allow, harness.crash_at = harness.crash_at, refuse
        await harness.start()
        await harness.clock.sleep(90.0)
        assert await harness.quotas() != SERVED
        if plural == "clusterqueues":
            assert any(name == "cpu" and "change freeze" in note for _, name, note in harness.warnings)
        harness.crash_at = allow
        await harness.until_serves(SERVED)

    with_harness(scenario)


@pytest.mark.parametrize("phase", ["draining", "switched"])
def test_a_migration_whose_annotations_were_restored_or_corrected_by_hand_ends(phase: str) -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        marks = {PHASE: phase, SAVED_POLICY: "None"}
        await harness.admin.patch_merge(f"{QUEUES}/cpu", {"metadata": {"annotations": marks}}, manager="kubectl")
        await harness.until_serves(SERVED)
        assert (await harness.marks()).keys() == {"policy", "tas-queue", "applied-stop-policy"}
        assert await harness.at_rest(30.0) == []

    with_harness(scenario)


def test_groups_that_a_restore_owns_too_go_with_the_last_node() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        live = await harness.get(f"{QUEUES}/cpu")
        spec = {"resourceGroups": live["spec"]["resourceGroups"]}
        await harness.put(
            {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": {"name": "cpu"}, "spec": spec}
        )
        for name in await harness.names(NODES):
            await harness.admin.delete(f"{NODES}/{name}")
        await harness.until_condition("True/Ready: the pool has no flavor")
        assert await harness.quotas() == {}

    with_harness(scenario)
