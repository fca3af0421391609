"""Sharded managers as processes, with the chart's permissions on the real API server."""

import asyncio
import base64
import signal
import socket
from collections import Counter
from collections.abc import Sequence

import aiohttp
import pytest

from gitops_ctl.app.sharding.leases import FLEET_LEASE, format_shard_lease
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.kube.resources import GIT_SOURCE, TALOS_OPERATION
from tests.support.cluster.controllers import ADMIN, config_map, people  # noqa: F401
from tests.support.cluster.manager_process import Managed, managed_tenant, manager_plane  # noqa: F401
from tests.support.cluster.shards import LEASES, ShardedSite, get_mark, get_received_s, run_sharded_site
from tests.support.cluster.talos_clusters import wait_until_compared
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(420)]


class Releases:
    """Commits to many sources, and tracks what must be applied and deleted as a result.

    Each release changes one ConfigMap, adds one, removes the one that the previous release added, and leaves one alone.
    """

    def __init__(self, site: ShardedSite) -> None:
        self.site = site
        self.commits: dict[str, str] = {}
        self.numbers = Counter[str]()
        self.applies = Counter[str]()
        self.removed: set[str] = set()
        self.values: dict[str, str] = {}

    async def commit(self, sources: Sequence[str]) -> None:
        for source in sources:
            self.numbers[source] += 1
            number = self.numbers[source]
            values = {f"{source}-same": "1", f"{source}-changed": str(number), f"{source}-only-{number}": "1"}
            text = "".join(config_map(name, value) for name, value in values.items())
            self.commits[source] = await asyncio.to_thread(self.site.commit, source, {"apps/all.yaml": text})
            self.applies.update(name for name, value in values.items() if self.values.get(name) != value)
            self.values |= values
            if self.values.pop(old := f"{source}-only-{number - 1}", None):
                self.removed.add(old)

    async def announce(self, sources: Sequence[str]) -> None:
        for source in sources:
            await self.site.poll(source)


@pytest.mark.parametrize(
    ("count", "shards"),
    [(9, 6), pytest.param(100, 12, marks=[pytest.mark.soak, pytest.mark.timeout(880)])],
)
async def test_each_source_has_one_writer_through_rebalancing_and_kill_9(
    managed: Managed, count: int, shards: int
) -> None:
    async with run_sharded_site(managed, shards=shards, lease_s=15.0, timeout_s=max(90, count * 1.5)) as site:
        sources = site.pick_names(number % shards for number in range(shards))
        sources += [name for number in range(count) if (name := f"s{number:03}") not in sources][: count - shards]
        releases, busy = Releases(site), sources[: max(shards, count // 5)]
        replicas = {mark: await site.start(mark) for mark in "ab"}
        await releases.commit(sources)
        await site.until_balanced("a", "b")
        for source in sources:
            await site.add_source(source)
            await site.put_sync(source)
        await site.until_applied(releases.commits)

        # A third replica joins while the others apply and prune.
        await releases.commit(busy)
        replicas["c"] = await site.start("c")
        await until(lambda: "c" in map(site.get_holder, site.leases.objects), what="c has joined", timeout_s=60)
        await releases.announce(busy)
        await site.until_balanced("a", "b", "c")
        await site.until_applied(releases.commits)
        assert count_requests(site, "patch") == releases.applies

        # The replica that also leads the fleet is killed as soon as it has applied something.
        victim = site.get_holder(FLEET_LEASE)
        await releases.commit(busy)
        seen = len(site.config_maps.events)
        announcing = asyncio.create_task(releases.announce(busy))
        await until(
            lambda: victim in list_writers(site, since=seen), what=f"{victim} applies", timeout_s=site.timeout_s
        )
        replicas.pop(victim).signal(signal.SIGKILL)
        await announcing
        await site.until_balanced(*replicas)
        await site.until_applied(releases.commits)

        # Its replacement joins, and another replica is terminated during the next release.
        await releases.commit(busy)
        replicas["d"] = await site.start("d")
        await site.until_balanced(*replicas)
        await releases.announce(busy)
        assert await replicas.pop(min(replicas)).terminate() == 0
        await site.until_balanced(*replicas)
        await site.reconcile_all(sources)
        await site.until_applied(releases.commits)
        assert [process.process.poll() for process in replicas.values()] == [None, None]

        writers = site.check_writers()
        assert set(writers) == set("abcd")
        repeated = check_objects(site, releases, victim=victim)
        print(f"writes by replica: {dict(writers)}; applies: {releases.applies.total()}; unrecorded: {repeated}")
        print(f"pruned: {len(releases.removed)}; Lease periods: {sum(map(len, site.list_tenures().values()))}")


def list_writers(site: ShardedSite, *, since: int) -> set[str]:
    return {site.get_source_holder(obj["metadata"]["name"][:4]) for _, obj in site.config_maps.events[since:]}


def count_requests(site: ShardedSite, verb: str) -> Counter[str]:
    names = Counter(entry["objectRef"]["name"] for entry in site.list_writes("configmaps") if entry["verb"] == verb)
    del names["base"]
    return names


def check_objects(site: ShardedSite, releases: Releases, *, victim: str) -> int:
    """Assert that each version was applied once and each removed object deleted once.

    A killed process cannot record its last applies, so its successor sends them again, which must change nothing.
    Return how many there were.
    """
    events = [
        (kind, obj["metadata"]["name"]) for kind, obj in site.config_maps.events if obj["metadata"]["name"] != "base"
    ]
    live = {name: obj["data"]["value"] for name, obj in site.config_maps.objects.items() if name != "base"}
    assert live == releases.values
    assert Counter(name for kind, name in events if kind != "DELETED") == releases.applies
    assert Counter(name for kind, name in events if kind == "DELETED") == Counter(releases.removed)
    assert set(count_requests(site, "delete")) == releases.removed
    aborted = Counter(
        entry["objectRef"]["name"]
        for entry in site.list_writes("configmaps")
        if (get_mark(entry), entry["verb"]) == (victim, "delete") and entry["responseStatus"]["code"] >= 499
    )
    assert count_requests(site, "delete") - aborted <= Counter(releases.removed)
    recorded_s = {
        entry["objectRef"]["name"][:4]: get_received_s(entry)
        for entry in site.list_writes("inventories")
        if get_mark(entry) == victim and entry["responseStatus"]["code"] < 300
    }
    unrecorded = Counter(
        entry["objectRef"]["name"]
        for entry in site.list_writes("configmaps")
        if (get_mark(entry), entry["verb"]) == (victim, "patch")
        and get_received_s(entry) > recorded_s.get(entry["objectRef"]["name"][:4], float("inf"))
    )
    repeated = count_requests(site, "patch") - releases.applies
    assert repeated <= unrecorded
    return repeated.total()


def get_reason(site: ShardedSite, sync: str) -> object:
    return (get_condition(site.get_status(sync), "Ready") or {}).get("reason")


def get_uid(site: ShardedSite, name: str) -> str:
    return str(site.config_maps.objects[name]["metadata"]["uid"])


USER_OF_SETTINGS = """\
apiVersion: batch/v1
kind: CronJob
metadata: {name: user}
spec:
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: app, image: registry.example.net/app, envFrom: [{configMapRef: {name: settings}}]}]
"""


async def test_syncs_of_different_replicas_wait_for_and_protect_each_other(managed: Managed) -> None:
    async with run_sharded_site(managed, shards=2) as site:
        ports = {mark: find_free_port() for mark in "ab"}
        for mark, port in ports.items():
            await site.start(mark, f"--webhook-address=127.0.0.1:{port}")
        left, right = site.pick_names([0, 1])
        files = {f"apps/{name}.yaml": config_map(name) for name in ("stays", "settings", "wanted", "moved", "unused")}
        commits = {left: site.commit(left, files), right: site.commit(right, {"apps/user.yaml": USER_OF_SETTINGS})}
        await site.until_balanced("a", "b")
        forge = {"provider": "plain", "baseURL": "https://git.example.net", "project": "site"}
        await site.add_source(left, forge={**forge, "webhookSecretRef": {"name": "network-git"}})
        await site.add_source(right)

        await site.put_sync(right, dependsOn=[left])
        try:
            await until(lambda: get_reason(site, right) == "DependencyNotReady", what="the dependent Sync waits")
        except AssertionError as error:
            source = await managed.admin.get(GIT_SOURCE.path(site.namespace, right))
            logs = [process.log.read_text()[-4000:] for process in managed.processes]
            raise AssertionError(f"{error}; {site.get_status(right)}; {source.get('status')}; {logs}") from None
        await site.put_sync(left)
        await site.until_applied(commits)
        uids = {name: get_uid(site, name) for name in ("settings", "wanted", "moved")}

        # An object that both declare stays with its owner.
        commits[right] = site.commit(right, {"apps/wanted.yaml": config_map("wanted", "2")})
        await site.poll(right)
        held = await until(lambda: site.get_status(right).get("held"), what="the object is held")
        assert [item["reason"] for item in held] == ["OwnedElsewhere"]

        # Only Git shows that the suspended Sync declares `moved`, and only its manifest that it uses `settings`.
        await site.put_sync(right, dependsOn=[left], suspend=True)
        await until(lambda: get_reason(site, right) == "Suspended", what="the Sync is suspended")
        commits[right] = site.commit(right, {"apps/moved.yaml": config_map("moved", "2")})
        await site.poll(right)
        await until(lambda: is_accepted(site, right, commits[right]), what="the commit is accepted")

        # The webhook reaches the replica that does not hold the source.
        commits[left] = site.commit(left, delete=[name for name in files if "stays" not in name])
        assert await deliver_webhook(site, left, port=ports[site.get_source_holder(right)]) == 202
        await site.until_applied({left: commits[left]})
        await site.put_sync(right, dependsOn=[left])
        await site.until_applied(commits)
        assert count_requests(site, "delete") == {"unused": 1}
        assert {name: get_uid(site, name) for name in uids} == uids
        assert [await managed.tenant.config_map(name) for name in ("wanted", "moved")] == ["2", "2"]
        await until(lambda: site.get_status(left)["counts"]["kept"] == 1, what="only `settings` is still kept")


async def is_accepted(site: ShardedSite, source: str, commit: str) -> bool:
    obj = await site.managed.admin.get(GIT_SOURCE.path(site.namespace, source))
    return obj.get("status", {}).get("accepted", {}).get("revision") == commit


def find_free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


async def deliver_webhook(site: ShardedSite, source: str, *, port: int) -> int:
    secret = f"/api/v1/namespaces/{site.namespace}/secrets/network-git"
    await site.managed.admin.patch_merge(secret, {"data": {"token": base64.b64encode(b"hook").decode()}})
    headers = {"X-Gitlab-Event": "Push Hook", "X-Gitlab-Token": "hook"}
    async with (
        aiohttp.ClientSession() as session,
        session.post(f"http://127.0.0.1:{port}/hooks/{site.namespace}/{source}", headers=headers) as response,
    ):
        return response.status


CLUSTER_FILE = """\
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosCluster
metadata:
  name: north{annotations}
spec:
  talosconfigSecretRef: {{name: north-talosconfig}}
  kubeconfigSecretRef: {{name: north-kubeconfig}}
  cni: {{kubeProxy: {mode}}}
"""
CONSENT = "\n  annotations: {ichor.maesh.dev/confirm-kube-proxy-switch: replaced}"


async def test_the_fleet_leader_acts_on_a_consent_that_another_replica_accepted(managed: Managed) -> None:
    async with run_sharded_site(managed, shards=2) as site:
        await site.start("a")
        await site.start("b")
        await site.until_balanced("a", "b")
        leader, path = site.get_holder(FLEET_LEASE), "site/talos/north.yaml"
        source = next(name for name in site.pick_names([0, 1]) if site.get_source_holder(name) != leader)
        commit = site.commit(source, {path: CLUSTER_FILE.format(annotations="", mode="enabled")})
        await site.add_source(source)
        await site.put_sync(source, path="site/talos")
        await until(lambda: site.get_status(source).get("lastAppliedRevision") == commit, what="it is applied")
        await wait_until_compared(managed.admin, site.namespace, "north")
        site.commit(source, {path: CLUSTER_FILE.format(annotations="", mode="replaced")})
        consent = site.commit(source, {path: CLUSTER_FILE.format(annotations=CONSENT, mode="replaced")}, by=ADMIN)
        await site.poll(source)
        await until(lambda: site.list_writes("talosoperations"), what="the migration starts", timeout_s=60)
        (operation,) = (await managed.admin.list_all(TALOS_OPERATION.path(site.namespace))).items
        assert consent in str(operation["spec"])
        # Each replica watches the operations, to report the delivery of its own commits.
        fleet_requests = [
            entry
            for entry in managed.entries()
            if (resource := entry.get("objectRef", {}).get("resource")) == "proposals"
            or (resource == "talosoperations" and entry["verb"] not in ("list", "watch"))
        ]
        assert set(map(get_mark, fleet_requests)) == {leader}


def list_marks(site: ShardedSite) -> list[str]:
    """Return the managers in the order in which they wrote anything but Leases, without consecutive repeats."""
    marks = [get_mark(entry) for entry in site.list_writes() if entry["objectRef"]["resource"] != "leases"]
    return [mark for mark, before in zip(marks, ["", *marks], strict=False) if mark != before]


async def test_managers_with_and_without_shards_never_write_together(managed: Managed) -> None:
    """An upgrade and a rollback. A manager with one shard uses only the Lease that earlier releases use."""

    async def has_read(mark: str, resource: str, *, times: int) -> bool:
        return sum(entry.get("objectRef", {}).get("resource") == resource for entry in managed.entries(mark)) >= times

    async with run_sharded_site(managed, shards=2) as site:
        old = await site.start("old", shards=1)
        await managed.until_leads("old")
        new = await site.start("new")
        await until(lambda: has_read("new", "leases", times=4), what="the new manager is waiting", timeout_s=60)
        await managed.tenant.until_applied(await managed.push({"site/one.yaml": config_map("one")}))
        assert managed.entries("new", writes=True) == []

        assert await old.terminate() == 0
        await site.until_balanced("new")
        await site.start("rollback", shards=1)
        await until(lambda: has_read("rollback", "leases", times=2), what="it is waiting", timeout_s=60)
        await managed.tenant.until_applied(await managed.push({"site/two.yaml": config_map("two")}))
        assert managed.entries("rollback", writes=True) == []

        # The sharded manager freezes, is replaced, and resumes with work to do.
        new.signal(signal.SIGSTOP)
        await managed.tenant.until_applied(await managed.push({"site/three.yaml": config_map("three")}))
        new.signal(signal.SIGCONT)
        assert await new.ended() == 1
        assert list_marks(site) == ["old", "new", "rollback"]


async def test_a_replica_whose_shard_lease_is_deleted_exits(managed: Managed) -> None:
    async with run_sharded_site(managed, shards=2) as site:
        replica = await site.start("a")
        await site.until_balanced("a")
        await managed.admin.delete(f"{LEASES}/{format_shard_lease(0)}")
        assert await replica.ended() == 1
