"""The gate for the static pods of a control plane."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.worker.observe.observation import build_observation
from tests.support.clusters.operations.target_cluster_fakes import COMPONENTS, SYSTEM, WorkerHarness

API, MANAGER, SCHEDULER = COMPONENTS


@pytest.fixture
async def harness(tmp_path: Path) -> AsyncIterator[WorkerHarness]:
    async with WorkerHarness(tmp_path) as made:
        yield made


async def held_back(harness: WorkerHarness) -> str:
    """Return the gate's message for cp-1; empty if it passes."""
    target, look = await harness.target.observe(nodes=()), await harness.watches["cp-1"].observe()
    question = harness.desired_mode(Mode.REPLACED)
    seen: Any = build_observation(
        target, [look], desired_mode=question, request="", service=None, at="2026-03-01T08:00:00Z"
    )
    [gate] = [item for item in seen["machines"][0]["gates"] if item["name"] == "static-pods"]
    assert gate["passed"] is not bool(gate.get("message"))
    return str(gate.get("message", ""))


def mirror(harness: WorkerHarness, component: str, version: str, *, ready: bool = True) -> None:
    """Return the mirror pod of one of cp-1's static pods."""
    name = f"{component}-cp-1"
    marks = {"labels": {"tier": "control-plane"}, "annotations": {"talos.dev/config-version": version}}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": "kube-system", **marks},
        "spec": {"containers": [{"name": component, "image": component}]},
    }
    harness.put(f"{SYSTEM}/pods/{name}", pod, status={"conditions": [{"type": "Ready", "status": str(ready)}]})


@pytest.mark.ci
@pytest.mark.parametrize(
    ("defined", "pods", "message"),
    [
        ((), {}, f"missing: kube-system/{API}-cp-1"),
        (COMPONENTS, {API: True, MANAGER: True}, f"missing: kube-system/{SCHEDULER}-cp-1"),
        ((API,), {API: False}, f"not ready: kube-system/{API}-cp-1"),
        ((API,), {API: True}, ""),
    ],
)
async def test_the_api_server_and_every_component_that_is_not_disabled_must_be_there_and_ready(
    harness: WorkerHarness, defined: tuple[str, ...], pods: dict[str, bool], message: str
) -> None:
    harness.machines["cp-1"].defined, harness.machines["cp-1"].pods = dict.fromkeys(defined, "1"), pods
    assert await held_back(harness) == message


async def test_a_static_pod_counts_only_when_it_is_ready_with_the_new_config_version(harness: WorkerHarness) -> None:
    harness.machines["cp-1"].defined[SCHEDULER] = "2"
    old = f"not ready with the current config version: kube-system/{SCHEDULER}-cp-1"
    mirror(harness, API, "1")
    mirror(harness, MANAGER, "1")
    assert await held_back(harness) == old
    for version, ready, message in (("1", True, old), ("2", False, old), ("2", True, "")):
        mirror(harness, SCHEDULER, version, ready=ready)
        assert await held_back(harness) == message
