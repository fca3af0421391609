"""A Secret change enqueues its webhook source, and no Secret data is cached."""

from base64 import b64encode
from dataclasses import replace

import pytest

from gitops_ctl.clusters.scheduling.sources.status import SnapshotFailure
from gitops_ctl.clusters.scheduling.sources.webhook import WebhookRequest
from tests.support.clusters.scheduling.harness import REGION, ZONE, ZONED, SchedulingHarness, with_harness

NAMESPACE = "gpustack-system"
FIRST, ROTATED = "only-for-tests-4c1d", "only-for-tests-9e7f"
ANSWER = f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r1\nnodes:\n  n1: {{{REGION}: north, {ZONE}: a}}\n"
WEBHOOK = {
    "url": "https://inventory.example.net/halls",
    "pollInterval": "1h",
    "timeout": "5s",
    "maxStaleness": "3h",
    "bearerTokenSecretRef": {"namespace": NAMESPACE, "name": "inventory"},
}


async def put_secret(harness: SchedulingHarness, name: str, token: str, *, namespace: str = NAMESPACE) -> None:
    metadata = {"name": name, "namespace": namespace}
    data = {"token": b64encode(token.encode()).decode()}
    await harness.put({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data})


async def asking(harness: SchedulingHarness) -> list[str]:
    """Run the controller with one Ready webhook source, recording the token of each request."""
    tokens: list[str] = []

    async def answer(inquiry: WebhookRequest) -> bytes | SnapshotFailure:
        tokens.append(inquiry.token)
        return ANSWER.encode()

    await harness.node("n1")
    await put_secret(harness, "inventory", FIRST)
    await harness.source(REGION, ZONE, webhook=WEBHOOK)
    controller = await harness.start()
    controller._sources._deps = replace(controller._sources._deps, http=answer)

    async def is_zoned() -> bool:
        return await harness.profile("n1") == ZONED

    await harness.until(is_zoned, what="the answer is applied")
    await harness.clock.sleep(30.0)
    return tokens


@pytest.mark.ci
def test_a_rotated_secret_enqueues_its_webhook_source_long_before_the_next_poll() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        tokens = await asking(harness)
        before = len(tokens)
        await put_secret(harness, "inventory", ROTATED)
        await harness.clock.sleep(10.0)
        assert tokens[before:] == [ROTATED]

    with_harness(scenario)


def test_a_secret_that_comes_back_enqueues_its_source_too() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        tokens = await asking(harness)
        before = len(tokens)
        await harness.admin.delete(f"/api/v1/namespaces/{NAMESPACE}/secrets/inventory")
        await harness.clock.sleep(10.0)
        source = await harness.get("/apis/worker.gpustack.ai/v1alpha1/topologysources/hall")
        assert "Secret gpustack-system/inventory does not exist" in str(source["status"]["conditions"])
        await put_secret(harness, "inventory", ROTATED)
        await harness.clock.sleep(10.0)
        assert tokens[before:] == [ROTATED]

    with_harness(scenario)


def test_a_secret_that_no_source_refers_to_enqueues_nothing() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        tokens = await asking(harness)
        before = len(tokens)
        await put_secret(harness, "another", ROTATED)
        await put_secret(harness, "inventory", ROTATED, namespace="team")
        await harness.clock.sleep(60.0)
        assert len(tokens) == before
        assert await harness.at_rest(60.0) == []

    with_harness(scenario)


def test_of_a_secret_nothing_is_kept_but_that_it_is_there() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await asking(harness)
        await put_secret(harness, "inventory", ROTATED)
        await harness.clock.sleep(10.0)
        assert harness.controller is not None
        kept = {key.name: value for key, value in harness.controller.caches.secrets.cache.items()}
        assert kept == {"inventory": None}
        watched = [
            entry for entry in harness.api.audit if entry.resource == "secrets" and entry.verb in ("list", "watch")
        ]
        assert {entry.namespace for entry in watched if "manager" in entry.user_agent} == {NAMESPACE}

    with_harness(scenario)
