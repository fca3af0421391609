"""What others do to the room: slow sources, admission rules that refuse, foreign writers of its fields (topology-scheduling.md, 3.4, 8 and 10)."""

import asyncio
from collections.abc import Iterable
from functools import partial

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.kube.exchange import Call
from gitops_ctl.scheduling import room
from gitops_ctl.scheduling.options import Options
from gitops_ctl.scheduling.queue import PHASE, SAVED_POLICY
from gitops_ctl.scheduling.source import TopologySource
from gitops_ctl.scheduling.sourceports import SourcePorts
from gitops_ctl.scheduling.webhook import Inquiry
from tests.doubles.apiserver.direct import Side
from tests.support.scheduling_world import (
    NODES,
    QUEUES,
    REGION,
    SOURCES,
    ZONE,
    ZONED,
    World,
    flavor_name,
    hall,
    in_world,
)
from tests.support.source_bench import HALL, NAMESPACE, config_map_arm, snapshot

SERVED = {flavor_name(ZONED): "16"}
NAMES = [f"n{number}" for number in range(20)]


async def inventory(world: World, name: str, labels: dict[str, str], nodes: Iterable[str]) -> None:
    """A source with its ConfigMap, which gives the same labels to all of these Nodes."""
    data = {"snapshot.yaml": snapshot(dict.fromkeys(nodes, labels))}
    metadata = {"name": name, "namespace": NAMESPACE}
    await world.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
    await world.source(*labels, name=name, **config_map_arm(name=name))


async def webhook(world: World, name: str, every: str) -> None:
    token = {"name": "token", "namespace": NAMESPACE}
    await world.put({"apiVersion": "v1", "kind": "Secret", "metadata": token, "data": {"token": "eA=="}})
    times = {"pollInterval": every, "timeout": every, "maxStaleness": "1h"}
    await world.source(REGION, name=name, webhook={"url": "https://x.invalid/", "bearerTokenSecretRef": token, **times})


async def soon_ready(world: World) -> None:
    async def is_ready() -> bool:
        return TopologySource.of(await world.get(f"{SOURCES}/hall")).ready[0] == "True"

    await world.until(is_ready, what="the source is Ready", timeout_s=4.0)


@pytest.fixture
def unanswered(monkeypatch: pytest.MonkeyPatch) -> list[Inquiry]:
    """The requests to inventory services, none of which ever answers."""
    asked: list[Inquiry] = []

    async def never(inquiry: Inquiry) -> bytes:
        asked.append(inquiry)
        return await asyncio.Future[bytes]()

    monkeypatch.setattr(room, "SourcePorts", partial(SourcePorts, http=never))
    return asked


def test_services_that_do_not_answer_delay_no_other_source(unanswered: list[Inquiry]) -> None:
    async def story(world: World) -> None:
        for number in range(9):
            await webhook(world, f"silent-{number}", "10m")
        await world.start()
        await world.clock.sleep(5.0)
        await world.source(REGION)
        await soon_ready(world)
        assert len(unanswered) == 9

    in_world(story)


def test_a_service_is_polled_once_a_second_at_most(unanswered: list[Inquiry]) -> None:
    async def story(world: World) -> None:
        await webhook(world, "hasty", "50ms")
        await world.start()
        await world.clock.sleep(10.0)
        assert 5 <= len(unanswered) <= 11

    in_world(story)


def test_sources_under_a_write_rate_delay_no_other_source() -> None:
    async def story(world: World) -> None:
        for name in NAMES:
            await world.node(name)
        for name in "abcd":
            await inventory(world, name, {f"{ZONE}-{name}": "x"}, NAMES)
        await world.start(Options(write_rate=1))
        await world.clock.sleep(5.0)
        await world.source(REGION)
        await soon_ready(world)

    in_world(story)


def test_a_revision_that_is_taken_back_under_a_write_rate_does_not_reach_every_node() -> None:
    async def story(world: World) -> None:
        for name in NAMES:
            await world.node(name)
        await inventory(world, "hall", {REGION: "mistaken"}, NAMES)
        await world.start(Options(write_rate=1))
        await world.clock.sleep(5.0)
        await inventory(world, "hall", {REGION: "north"}, NAMES)
        await world.clock.sleep(45.0)
        await soon_ready(world)
        assert 0 < sum(b"mistaken" in (call.body or b"") for call in world.writes) < len(NAMES)

    in_world(story)


def test_a_status_that_somebody_else_wrote_is_judged_again() -> None:
    async def story(world: World) -> None:
        await hall(world)
        status = (await world.get(f"{SOURCES}/hall"))["status"]
        late = [{**one, "status": "False", "reason": "InvalidHierarchy"} for one in status["conditions"]]
        # No Node is chosen, so no change of a profile wakes the source by the way.
        await world.source(REGION, nodeLabels={}, nodeSelector={"matchLabels": {"example.net/hall": "9"}})
        await world.at_rest(60.0)
        await world.admin.patch_merge(f"{SOURCES}/hall", {"status": {"conditions": late}}, subresource="status")
        await soon_ready(world)
        assert await world.at_rest(30.0) == []

    in_world(story)


@pytest.mark.parametrize("plural", ["nodefeatures", "nodes", "topologies", "resourceflavors", "clusterqueues"])
def test_work_goes_on_when_an_admission_rule_stops_refusing(plural: str) -> None:
    def refuse(call: Call, _side: Side) -> bool:
        if f"/{plural}" in call.path:
            raise Refused("a change freeze denies this request")
        return False

    async def story(world: World) -> None:
        for name in NAMES[:4]:
            await world.node(name)
        await inventory(world, "hall", HALL, NAMES[:4])
        await world.queue()
        allow, world.crash_at = world.crash_at, refuse
        await world.start()
        await world.clock.sleep(90.0)
        assert await world.quotas() != SERVED
        if plural == "clusterqueues":
            assert any(name == "cpu" and "change freeze" in note for _, name, note in world.warnings)
        world.crash_at = allow
        await world.until_serves(SERVED)

    in_world(story)


@pytest.mark.parametrize("phase", ["draining", "switched"])
def test_a_migration_whose_annotations_were_restored_or_corrected_by_hand_ends(phase: str) -> None:
    async def story(world: World) -> None:
        await hall(world)
        marks = {PHASE: phase, SAVED_POLICY: "None"}
        await world.admin.patch_merge(f"{QUEUES}/cpu", {"metadata": {"annotations": marks}}, manager="kubectl")
        await world.until_serves(SERVED)
        assert (await world.marks()).keys() == {"policy", "tas-queue", "applied-stop-policy"}
        assert await world.at_rest(30.0) == []

    in_world(story)


def test_groups_that_a_restore_owns_too_go_with_the_last_node() -> None:
    async def story(world: World) -> None:
        await hall(world)
        live = await world.get(f"{QUEUES}/cpu")
        spec = {"resourceGroups": live["spec"]["resourceGroups"]}
        await world.put(
            {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": {"name": "cpu"}, "spec": spec}
        )
        for name in await world.names(NODES):
            await world.admin.delete(f"{NODES}/{name}")
        await world.until_condition("True/Ready: the pool has no flavor")
        assert await world.quotas() == {}

    in_world(story)
