"""P7: killing the manager at every write of a full cycle loses nothing and repeats nothing that must not be repeated.

In turn for each write k of a step (accept and apply, drift, prune, delete) the process dies before the write is sent, and once
more before its answer is read.  A process with an empty memory goes on, and the end must be the same as without a death.  Every day
each third write of accepting, applying and pruning has its turn; `make soak` takes all.  Real processes and SIGKILL: tests/cluster/app/test_rbac_process.py.
"""

import secrets
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack
from typing import Any

import pytest

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from tests.support.cluster.controllers import RunningControllers, config_map, people, running_controllers  # noqa: F401
from tests.support.kube.crash import CrashTrigger
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.ci, pytest.mark.timeout(900)]

MOST_WRITES = 40
"""More writes than any step has; a step that needs more is a finding by itself."""


class ManagerRuns:
    """Runs of the manager on one tenant: each has a client, a memory and a fuse of its own."""

    def __init__(self, harness: RunningControllers, stack: AsyncExitStack, kubeconfig: Any) -> None:
        self.harness = harness
        self._stack = stack
        self._kubeconfig = kubeconfig
        self.fuse: CrashTrigger | None = None

    async def begin(self, *, at: int = 0, after: bool = False) -> None:
        """A new process; with `at` it dies at that write."""
        await self.harness.kill()
        config = await load_cluster(self._kubeconfig, allow_exec=False)
        client = KubeClient(config, component=f"product-{secrets.token_hex(3)}")
        self.harness.manager = await self._stack.enter_async_context(client)
        self.fuse = CrashTrigger(client, at=at, after=after)
        await self.harness.start()

    def _is_idle(self) -> bool:
        """Whether no pass runs or is due, delayed ones apart."""
        rooms = self.harness.rooms
        assert rooms is not None
        gauges = {
            **rooms.sources.queue.collect_gauges(),
            **{f"sync {k}": v for k, v in rooms.syncs.queue.collect_gauges().items()},
        }
        return not any(value for name, value in gauges.items() if "depth" in name or "unfinished" in name)

    @property
    def dead(self) -> bool:
        return self.fuse is not None and self.fuse.blown

    async def step(
        self, act: Callable[[], Awaitable[None]], reached: Callable[[], Awaitable[bool]], k: int, *, after: bool
    ) -> bool:
        """Do `act` before a process that dies at write k, let another finish; False when the step has fewer writes."""
        await act()
        await self.begin(at=k, after=after)

        async def over() -> bool:
            # An effect can be seen before its answer is read: only a process with nothing in hand has survived.
            return self.dead or (await reached() and self._is_idle() and await reached())

        await until(over, what=f"the step is over or the process died at write {k}", timeout_s=60)
        died = self.dead
        if died:
            await self.begin()
            await until(reached, what=f"the step is over after a death at write {k}", timeout_s=60)
        return died


@pytest.fixture
async def manager_runs(harness: RunningControllers, control_plane: Any) -> AsyncIterator[ManagerRuns]:
    async with AsyncExitStack() as stack:
        made = ManagerRuns(harness, stack, control_plane.kubeconfig)
        yield made
        await harness.kill()


async def in_cluster(harness: RunningControllers) -> dict[str, str]:
    """Value of each ConfigMap of the tenant that we own."""
    page = await harness.admin.list_all(f"/api/v1/namespaces/{harness.namespace}/configmaps")
    trees: Any = page.items
    return {obj["metadata"]["name"]: obj["data"]["value"] for obj in trees if "value" in obj.get("data", {})}


async def uids(harness: RunningControllers) -> dict[str, str]:
    page = await harness.admin.list_all(f"/api/v1/namespaces/{harness.namespace}/configmaps")
    trees: Any = page.items
    return {obj["metadata"]["name"]: obj["metadata"]["uid"] for obj in trees}


async def inventory(harness: RunningControllers) -> dict[str, str]:
    """Name to UID of every entry; a name that stands there twice is a failure."""
    page = await harness.admin.list_all(f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{harness.namespace}/inventories")
    trees: Any = page.items
    entries = [entry for obj in trees for entry in obj["spec"].get("entries", ())]
    result = {entry["name"]: entry["uid"] for entry in entries}
    assert len(result) == len(entries)
    return result


def site(number: int) -> dict[str, str]:
    """Revision `number`: five objects that change, one that is new."""
    files = {f"site/n{index}.yaml": config_map(f"n{index}", str(number)) for index in range(4)}
    return {
        **files,
        "site/wave.yaml": config_map("wave", str(number)),
        f"site/x{number}.yaml": config_map(f"x{number}"),
    }


async def ready(harness: RunningControllers, commit: str) -> bool:
    status = await harness.sync_status()
    result = next((item for item in status.get("conditions", ()) if item["type"] == "Ready"), {})
    return status.get("lastAppliedRevision") == commit and result.get("status") == "True"


@pytest.mark.parametrize("stride", [3, pytest.param(1, marks=pytest.mark.soak)], ids=["each third", "each"])
@pytest.mark.parametrize("after", [False, True], ids=["before it is sent", "before its answer is read"])
async def test_guarantee_07_at_every_write_of_accepting_applying_and_pruning(
    manager_runs: ManagerRuns, after: bool, stride: int
) -> None:
    harness = manager_runs.harness
    outsider = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "outsider"}, "data": {"value": "own"}}
    await harness.admin.create(f"/api/v1/namespaces/{harness.namespace}/configmaps", outsider)
    for number, k in enumerate(range(1, MOST_WRITES, stride), start=1):
        old = [f"site/x{number - 1}.yaml"] if number > 1 else []
        commit = harness.commit(site(number), delete=old)
        kept = await uids(harness)

        async def act() -> None:
            """The repository has moved already."""

        if not await manager_runs.step(act, lambda commit=commit: ready(harness, commit), k, after=after):
            assert k > 8, "a revision of six objects has more writes than that"
            break
        desired = {f"n{index}": str(number) for index in range(4)} | {
            "wave": str(number),
            f"x{number}": "1",
            "base": "1",
        }
        assert await in_cluster(harness) == {**desired, "outsider": "own"}
        now = await uids(harness)
        assert {name: uid for name, uid in now.items() if name in kept} == {
            name: uid for name, uid in kept.items() if name in now
        }, "nothing was deleted and made again"
        assert await inventory(harness) == {name: now[name] for name in desired}
    else:
        pytest.fail(f"more than {MOST_WRITES} writes")


@pytest.mark.parametrize("after", [False, True], ids=["before it is sent", "before its answer is read"])
async def test_guarantee_07_at_every_write_of_a_repair(manager_runs: ManagerRuns, after: bool) -> None:
    harness = manager_runs.harness
    for k in range(1, MOST_WRITES):

        async def act() -> None:
            await harness.kill()
            await harness.set_config_map("base", "drift")

        async def repaired() -> bool:
            return (await in_cluster(harness)).get("base") == "1" and await ready(harness, harness.root)

        if not await manager_runs.step(act, repaired, k, after=after):
            break
        assert await inventory(harness) == {"base": (await uids(harness))["base"]}
    else:
        pytest.fail(f"more than {MOST_WRITES} writes")
    assert k > 1


@pytest.mark.parametrize("after", [False, True], ids=["before it is sent", "before its answer is read"])
async def test_guarantee_07_at_every_write_of_deleting_the_sync(manager_runs: ManagerRuns, after: bool) -> None:
    harness = manager_runs.harness
    outsider = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "outsider"}, "data": {"value": "own"}}
    await harness.admin.create(f"/api/v1/namespaces/{harness.namespace}/configmaps", outsider)
    commit = harness.commit({f"site/n{index}.yaml": config_map(f"n{index}") for index in range(3)})
    harness.poke()
    for k in range(1, MOST_WRITES):
        await harness.sync(deletionPolicy="Delete", prune={"enabled": True, "allowEmpty": True, "maxPercent": 100})
        await until(lambda: ready(harness, commit), what="the Sync is applied again", timeout_s=60)

        async def act() -> None:
            await harness.kill()
            await harness.admin.delete(harness.sync_path())

        async def gone() -> bool:
            return await harness.admin.find(harness.sync_path()) is None

        died = await manager_runs.step(act, gone, k, after=after)
        assert await in_cluster(harness) == {"outsider": "own"}, "what the Sync owned is gone, and nothing else"
        assert await inventory(harness) == {}
        if not died:
            break
    else:
        pytest.fail(f"more than {MOST_WRITES} writes")
    assert k > 2
