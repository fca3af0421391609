"""A controller worker Pod reports and applies sites and pools, as docs/howto/network-controllers.md describes."""

import asyncio
import json
import shutil
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from gitops_ctl.lab.demo.controllers.environment import CONTROLLER, NAMESPACE, build_access_objects
from gitops_ctl.lab.demo.repository import read_example
from gitops_ctl.lab.simulators.controllers.catalyst_center.server import CatalystCenterSimulator
from gitops_ctl.lab.simulators.controllers.server import LoggedRequest
from gitops_ctl.network_controllers.names import WORKER_SELECTOR
from tests.support.pods.cluster import DEADLINE_S, PodCluster
from tests.support.pods.repository import Repository
from tests.support.pods.workers import add_rules, count_restarts, grant_rights, wait_for_field
from tests.support.waiting import until
from tools.pods.commands import ROOT

pytestmark = pytest.mark.timeout(900)

CONFIG = f"nccfg/{CONTROLLER} -n {NAMESPACE}"
CONFIG_FILE = f"configs/{CONTROLLER}-config.yaml"
ENTRIES = 8


@pytest.fixture
async def center(cluster: PodCluster, tmp_path: Path) -> AsyncIterator[CatalystCenterSimulator]:
    simulator = CatalystCenterSimulator(tmp_path / "center")
    await simulator.start(address=cluster.address)
    yield simulator
    await simulator.stop()


async def test_a_pod_reports_takes_a_new_password_and_applies_each_entry_once_though_it_is_killed(
    cluster: PodCluster, repository: Repository, center: CatalystCenterSimulator
) -> None:
    await cluster.apply(*build_access_objects(center))
    await declare(repository, center.url)
    config = await wait_for_field(cluster, CONFIG, ".status.phase", "Drifted")
    assert ([item["change"] for item in config["status"]["drift"]], center.mutations) == (["Add"] * ENTRIES, [])
    pod = await cluster.wait_for_pod(NAMESPACE, WORKER_SELECTOR)
    cluster.record("a drift report for a Catalyst Center", pod)
    await rotate_password(cluster, center)
    await apply_and_kill(repository, center)


async def declare(repository: Repository, url: str) -> None:
    await repository.init(NAMESPACE)
    await add_rules(
        repository,
        "--kind NetworkController --verb endpoint --role policy-admin",
        "--kind NetworkControllerConfig --verb enforce --verb prune --verb secret --role approver",
    )
    await repository.bootstrap(NAMESPACE)
    shutil.copytree(ROOT / "examples-repo/catalyst-center", repository.path / "project")
    await repository.run(f"gitops-ctl nac resolve project --write configs -n {NAMESPACE} --controller {CONTROLLER}")
    endpoint = read_example("clusters/controllers/endpoints/catalyst.yaml")
    await repository.push({"endpoint.yaml": endpoint.replace("https://catalyst.example.net", url)})
    await grant_rights(repository, NAMESPACE)


async def rotate_password(cluster: PodCluster, center: CatalystCenterSimulator) -> None:
    """The kubelet replaces the mounted file, and the worker logs in again by itself."""
    center.password = "the-second-password"
    center.expire_sessions()
    patch = json.dumps({"stringData": {"password": center.password}})
    await cluster.kubectl(f"patch secret catalyst-login -n {NAMESPACE} --patch-file /dev/stdin", stdin=patch)

    async def has_logged_in() -> bool:
        return bool(center._tokens)

    await until(has_logged_in, what="a login with the new password", timeout_s=DEADLINE_S)
    pod = await cluster.wait_for_pod(NAMESPACE, WORKER_SELECTOR)
    assert count_restarts(pod) == 0
    cluster.record("a rotated controller password, from a mounted Secret", pod)


async def apply_and_kill(repository: Repository, center: CatalystCenterSimulator) -> None:
    """The third request takes effect, but the worker is dead before the reply."""
    cluster, reached, released = repository.cluster, asyncio.Event(), asyncio.Event()

    async def hold(request: LoggedRequest) -> None:
        if request.is_mutation and len(center.mutations) == 3:
            reached.set()
            await released.wait()

    center.on_request = hold
    text = (repository.path / CONFIG_FILE).read_text()
    await repository.push({CONFIG_FILE: text.replace("mode: report", "mode: apply")})
    await grant_rights(repository, NAMESPACE)
    await asyncio.wait_for(reached.wait(), DEADLINE_S)
    pod = await cluster.wait_for_pod(NAMESPACE, WORKER_SELECTOR)
    await cluster.kill_pod(pod)
    released.set()
    await wait_for_field(cluster, CONFIG, ".status.phase", "InSync")
    design = center.design
    assert len(center.mutations) == len(design.sites) - 1 + len(design.pools) + len(design.reservations) == ENTRIES
    cluster.record("sites and pools applied to a Catalyst Center, with SIGKILL during a request", pod)
