"""Control a migration with signed commits: cancel, breakLock and revert.

The manager's controllers run on a real API server with real keys. A fake cluster worker stands in for the machines.
"""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import suppress
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ICHOR_API_VERSION
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import GitopsError
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    AUTHOR,
    PLATFORM,
    RunningControllers,
    make_keys,
    running_controllers,
)
from tests.support.cluster.talos_clusters import wait_until_compared
from tests.support.clusters.operations.live_cluster import Live, LiveMachine
from tests.support.clusters.operations.simulation.model_worker import ModelWorker
from tests.support.core.repository.keys import SshKey
from tests.support.trust.authorization import APPROVER, CLUSTER, FORGE, ROBOT, SECOND_KEY, AuthorizationHarness
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300)]

NAME = "one"
ROLES = {"cp-1": "controlplane", "node-1": "worker"}
MACHINES = "site/clusters/machines.yaml"


@pytest.fixture(scope="session")
def people(tmp_path_factory: pytest.TempPathFactory) -> dict[str, SshKey]:
    names = (AUTHOR, PLATFORM, ADMIN, APPROVER, SECOND_KEY, FORGE, ROBOT)
    return make_keys(tmp_path_factory.mktemp("steering"), names)


def declared(mode: str, *, consent: bool = True, **operation: object) -> str:
    """Return the TalosCluster with the desired mode, its consent and its controls."""
    metadata: dict[str, Any] = {"name": NAME}
    if consent:
        metadata["annotations"] = {ANNOTATION_CONFIRM_SWITCH: mode}
    cni: dict[str, Any] = {"kubeProxy": mode, **({"operation": operation} if operation else {})}
    spec = {"talosconfigSecretRef": {"name": "talosconfig"}, "cni": cni}
    obj = {"apiVersion": ICHOR_API_VERSION, "kind": "TalosCluster", "metadata": metadata, "spec": spec}
    return json.dumps(obj, indent=1) + "\n"


def machines() -> str:
    trees = [
        {
            "apiVersion": ICHOR_API_VERSION,
            "kind": "TalosMachine",
            "metadata": {"name": name},
            "spec": {"clusterRef": {"name": NAME}, "address": "192.0.2.1", "role": role},
        }
        for name, role in ROLES.items()
    ]
    return "".join(f"---\n{json.dumps(obj)}\n" for obj in trees)


class Switch:
    """A tenant whose cluster is waiting for its CNI to be changed."""

    def __init__(self, authorization: AuthorizationHarness) -> None:
        self.scene, self.harness = authorization, authorization.harness
        now = SystemClock().wall()
        self.live = Live(now, {name: LiveMachine(name, role, "enabled") for name, role in ROLES.items()})
        self.live.written = self.live.template_written = self.live.started = now - timedelta(days=1)
        self._model = ModelWorker(
            self.harness.admin,
            namespace=self.harness.namespace,
            cluster=NAME,
            live=self.live,
            wall=SystemClock().wall,
        )

    async def work(self) -> None:
        """Run the worker until cancelled."""
        while True:
            with suppress(GitopsError):
                await self._model.look()
            await asyncio.sleep(0.2)

    async def begin(self) -> None:
        await wait_until_compared(self.harness.admin, self.harness.namespace, NAME)
        self.harness.commit({MACHINES: machines()}, by=AUTHOR)
        self.harness.commit({CLUSTER: declared("replaced", consent=False)}, by=AUTHOR)
        self.harness.push({CLUSTER: declared("replaced")}, by=APPROVER)
        await self.reached("AwaitingCNIChange")

    def owner_changes_the_cni(self) -> None:
        self.live.now = SystemClock().wall()
        self.live.change_cni("true")

    async def reached(self, phase: str) -> Any:
        """Wait for the only operation to reach that phase."""
        path = f"/apis/{ICHOR_API_VERSION}/namespaces/{self.harness.namespace}/talosoperations"

        async def there() -> Any:
            [result] = (await self.harness.admin.list_all(path)).items or [{}]
            status: Any = result.get("status", {})
            return result if status.get("phase") == phase else None

        return await until(there, timeout_s=90.0, what=phase)

    async def ended(self, reason: str) -> Any:
        """Wait until the operation is cancelled for that reason and the lock is released."""
        result = await self.reached("Cancelled")
        [output] = [item for item in result["status"]["conditions"] if item["type"] == "Succeeded"]
        assert output["reason"] == reason

        async def freed() -> bool:
            return "lock" not in (await self.scene.cluster())["status"]

        await until(freed, what="the lock is freed")
        return result


@pytest.fixture
async def switch(harness: RunningControllers, tmp_path: Path) -> AsyncIterator[Switch]:
    made = Switch(await AuthorizationHarness.begin(harness, tmp_path))
    working = asyncio.create_task(made.work())
    try:
        await made.begin()
        yield made
    finally:
        working.cancel()
        await asyncio.gather(working, return_exceptions=True)


async def test_a_signed_cancel_ends_an_operation_that_touched_nothing_and_only_by_a_person_with_the_verb(
    switch: Switch,
) -> None:
    last = await switch.harness.accepted()
    bad = switch.harness.push({CLUSTER: declared("replaced", cancel=True)}, by=APPROVER)
    await switch.scene.refused("PathNotAuthorised", commit=bad, last=last)
    await switch.reached("AwaitingCNIChange")
    switch.scene.reset(last)
    switch.harness.push({CLUSTER: declared("replaced", cancel=True)}, by=AUTHOR)
    result = await switch.ended("Cancelled")
    assert result["status"]["operation"]["cancel"] is True
    assert switch.live.effects == []


async def test_a_signed_break_lock_ends_a_paused_operation_and_undoes_nothing(switch: Switch) -> None:
    switch.live.machines["node-1"].refuses = "ApplyRefused: two documents are wrong"
    switch.owner_changes_the_cni()
    await switch.reached("Paused")
    effects = list(switch.live.effects)
    switch.harness.push({CLUSTER: declared("replaced", breakLock=True)}, by=AUTHOR)
    await switch.ended("LockBroken")
    assert switch.live.effects == effects
    assert switch.live.machines["cp-1"].proxy == "disabled"
    assert (await switch.scene.cluster())["status"]["cni"]["kubeProxy"] == "replaced"


async def test_a_signed_revert_ends_the_operation_although_the_cluster_is_held_and_the_cni_is_changed(
    switch: Switch,
) -> None:
    commit = switch.harness.push({CLUSTER: declared("enabled", consent=False)}, by=AUTHOR)
    held = await switch.scene.held("ConsentMissing")
    assert "changes from replaced to enabled" in held["message"]
    assert await switch.harness.accepted() == commit
    assert await switch.scene.mode() == "replaced"
    await switch.ended("TargetChanged")
    switch.owner_changes_the_cni()
    await switch.scene.others_go_on()
    assert switch.live.effects == []
    assert "kubeProxy" not in (await switch.scene.cluster())["status"].get("cni", {})


async def test_a_cluster_that_is_deleted_and_applied_again_needs_a_new_consent(switch: Switch) -> None:
    harness, api = switch.harness, f"/apis/{ICHOR_API_VERSION}/namespaces/{switch.harness.namespace}"
    first = await switch.reached("AwaitingCNIChange")
    await harness.admin.delete(f"{api}/talosoperations/{first['metadata']['name']}")
    await harness.admin.delete(f"{api}/talosclusters/{NAME}")
    await harness.until_applied(harness.push({MACHINES: f"# once more\n{machines()}"}, by=AUTHOR))

    async def refused() -> bool:
        return "predates this object" in str((await switch.scene.cluster()).get("status"))

    await until(refused, what="the old consent is refused")
    assert not (await harness.admin.list_all(f"{api}/talosoperations")).items
    harness.commit({CLUSTER: declared("replaced", consent=False)}, by=AUTHOR)
    harness.push({CLUSTER: declared("replaced")}, by=APPROVER)
    await switch.reached("AwaitingCNIChange")
