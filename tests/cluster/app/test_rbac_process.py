"""The manager as a process: SIGTERM, SIGSTOP, SIGKILL, and two replicas (faults H13 and H14, promise P7).

Everything with the shipped rights and the real API server; the Lease is scaled down.
"""

import signal
from contextlib import aclosing
from typing import Any

import pytest

from gitops_ctl.core.json_value import get_str
from tests.support.cluster.controllers import config_map, people  # noqa: F401
from tests.support.cluster.manager_process import Managed, ManagerProcess, managed_tenant, manager_plane  # noqa: F401
from tests.support.core.repository.servers import Fault
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.ci, pytest.mark.timeout(420)]


def many(count: int) -> dict[str, str]:
    return {"site/many.yaml": "".join(config_map(f"many-{number}") for number in range(count))}


async def applied(managed: Managed) -> dict[str, str]:
    """Name to UID of the many that exist."""
    page = await managed.admin.list_all(f"/api/v1/namespaces/{managed.tenant.namespace}/configmaps")
    trees: Any = page.items
    return {
        obj["metadata"]["name"]: obj["metadata"]["uid"] for obj in trees if obj["metadata"]["name"].startswith("many-")
    }


async def recorded(managed: Managed) -> dict[str, str]:
    """Name to UID of the entries that speak of them; an object that was only going to be applied has none yet."""
    page = await managed.admin.list_all(
        f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{managed.tenant.namespace}/inventories"
    )
    trees: Any = page.items
    entries = [entry for obj in trees for entry in obj["spec"].get("entries", ())]
    return {entry["name"]: entry["uid"] for entry in entries if entry["name"].startswith("many-") and entry.get("uid")}


async def signal_in_the_apply(
    managed: Managed, manager: ManagerProcess, number: signal.Signals, *, size: int, after: int
) -> str:
    """Push `size` objects, and send the signal when so many of them are there; the commit.

    By a watch: between two looks the apply could end.
    """
    path = f"/api/v1/namespaces/{managed.tenant.namespace}/configmaps"
    version = (await managed.admin.list_all(path)).resource_version
    commit = await managed.push(many(size))
    names = set[str]()
    async with aclosing(managed.admin.watch(path, resource_version=version, timeout_s=90)) as events:
        async for event in events:
            if (name := get_str(event.object, "metadata", "name")).startswith("many-"):
                names.add(name)
            if len(names) == after:
                manager.signal(number)
                return commit
    raise AssertionError(f"only {len(names)} objects were applied")


async def test_H14_sigterm_on_a_standby_ends_it_without_a_write(managed: Managed) -> None:
    await managed.start("leader")
    await managed.until_leads("leader")
    standby = await managed.start("standby")
    await until(lambda: bool(managed.entries("standby")), what="the standby looks at the Lease", timeout_s=60)
    await managed.tenant.until_applied(managed.tenant.root)
    assert await standby.terminate() == 0
    assert managed.entries("standby", writes=True) == []
    assert (await managed.holder()).startswith("leader/")
    commit = await managed.push({"site/more.yaml": config_map("more")})
    await managed.tenant.until_applied(commit)


@pytest.mark.parametrize("size", [120, pytest.param(400, marks=pytest.mark.soak)])
async def test_H14_sigterm_in_the_middle_of_an_apply_records_what_was_done_and_releases_the_lease(
    managed: Managed, size: int
) -> None:
    first = await managed.start("first")
    await managed.tenant.until_applied(managed.tenant.root)
    commit = await signal_in_the_apply(managed, first, signal.SIGTERM, size=size, after=5)
    assert await first.ended() == 0
    done = await applied(managed)
    assert len(done) < size, "the signal came in the middle"
    assert await recorded(managed) == done
    assert await managed.holder() == ""
    await managed.start("second")
    await managed.tenant.until_applied(commit)
    now = await applied(managed)
    assert len(now) == size
    assert {name: now[name] for name in done} == done


@pytest.mark.parametrize("size", [20, pytest.param(400, marks=pytest.mark.soak)])
async def test_H13_a_stopped_leader_that_goes_on_later_writes_nothing_and_ends(managed: Managed, size: int) -> None:
    old = await managed.start("old", lease_s=6.0)
    await managed.until_leads("old")
    await managed.tenant.until_applied(managed.tenant.root)
    old.signal(signal.SIGSTOP)
    await managed.start("new", lease_s=6.0)
    await managed.until_leads("new")
    commit = await managed.push(many(size))
    await managed.tenant.until_applied(commit)
    managed.audit.mark()
    old.signal(signal.SIGCONT)
    assert await old.ended() == 1
    tried = [
        (event["verb"], event["objectRef"]["resource"], event["responseStatus"]["code"])
        for event in managed.entries("old", writes=True)
    ]
    assert tried in ([], [("update", "leases", 409)]), "at most it asked for the Lease, and did not get it"
    assert (await managed.holder()).startswith("new/")
    assert await managed.tenant.accepted() == commit


@pytest.mark.parametrize(
    ("size", "after"),
    [(120, 20), *(pytest.param(400, after, marks=pytest.mark.soak) for after in (1, 60, 250))],
    ids=["of few", "at the first object", "early", "late"],
)
async def test_guarantee_07_sigkill_in_the_middle_of_an_apply_loses_nothing(
    managed: Managed, size: int, after: int
) -> None:
    first = await managed.start("first")
    await managed.tenant.until_applied(managed.tenant.root)
    commit = await signal_in_the_apply(managed, first, signal.SIGKILL, size=size, after=after)
    assert await first.ended() == -signal.SIGKILL
    done = await applied(managed)
    assert len(done) < size, "the signal came in the middle"
    await managed.start("second")
    await managed.tenant.until_applied(commit)
    now = await applied(managed)
    assert len(now) == size
    assert {name: now[name] for name in done} == done, "nothing was made again"
    assert await recorded(managed) == now


async def test_the_git_server_may_go_and_come_back(managed: Managed) -> None:
    await managed.start()
    await managed.tenant.until_applied(managed.tenant.root)
    managed.server.script(Fault(status=503, times=-1))
    commit = managed.tenant.commit({"site/more.yaml": config_map("more")})
    await managed.poll()
    ready = await managed.tenant.until_reason("FetchFailed")
    assert "503" in ready["message"]
    managed.server.faults.clear()
    await managed.tenant.until_applied(commit)
