"""A manager exports the objects that it reconciles, of every domain that has started, and one manager announces all."""

import asyncio
from contextlib import asynccontextmanager
from datetime import timedelta

import pytest

from gitops_ctl.api.names import ANNOTATION_SITE
from gitops_ctl.api.write_holds import Pause
from gitops_ctl.app.controllers import build_controllers
from gitops_ctl.app.metrics import build_refresher
from gitops_ctl.app.monitoring import SWEEP_S, ResourceMonitor
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.kube.runtime.cache import diff_event
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.notify import record
from gitops_ctl.notify.notifier import RELOAD_S, Notifier
from gitops_ctl.notify.outbox import MAX_AGE_S, MAX_RETRY_S, NotifyDependencies
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.api.documents import a_condition, a_source, a_sync, with_status
from tests.support.api.write_holds import a_paused_sync
from tests.support.clocks import SteppedClock
from tests.support.notify.endpoints import write_settings

pytestmark = pytest.mark.ci


class Harness:
    """Controllers that do not run, whose informers the test fills."""

    def __init__(self, cache, clock=None):
        self.clock, self.metrics, self.held = clock or SteppedClock(), Metrics(), set()
        client = direct_client(ApiServer(), component="manager", clock=self.clock)
        self.controllers = build_controllers(
            client,
            cache=cache,
            events=EventRecorder(client, instance="tests"),
            require_leader=lambda: None,
            devices=ManagedTopologyOptions(),
            network=NetworkOptions(namespaces=frozenset(["campus"]), worker_image="worker"),
        )
        self.monitor = ResourceMonitor(self.controllers, holds=self.held.__contains__)
        self.metrics.resources.read, self.metrics.resources.clock = self.monitor.list_states, self.clock

    def put(self, informer, obj, *, version="1", deleted=False):
        key, entry = informer._to_entry(
            {"kind": informer.resource.gvk.kind, **obj, "metadata": {**obj["metadata"], "resourceVersion": version}}
        )
        for change in diff_event(informer.cache.get_entry(key), key=key, deleted=deleted, observed=entry):
            informer._apply_change(change)
        assert not informer.counts["handler_errors"]

    def read(self, metric):
        build_refresher(self.metrics, syncs=self.controllers.syncs.syncs, holds=self.held.__contains__)()
        samples = (sample for family in self.metrics.registry.collect() for sample in family.samples)
        return {next(iter(item.labels.values())): item.value for item in samples if item.name == f"gitops_ctl_{metric}"}


@pytest.fixture
async def harness(tmp_path):
    return Harness(tmp_path)


async def test_a_source_and_its_syncs_are_reported_only_while_their_shard_is_held(harness):
    sources, syncs = harness.controllers.sources.informer, harness.controllers.syncs.informer
    harness.put(sources, a_source())
    harness.put(syncs, a_sync())
    assert (harness.read("resource_ready"), harness.read("syncs")["Unknown"]) == ({}, 0)

    harness.held.add(NamespacedName("team-a", "network"))
    assert (harness.read("resource_ready"), harness.read("syncs")["Unknown"]) == ({"GitSource": 0, "Sync": 0}, 1)

    harness.put(syncs, a_sync(), deleted=True)
    assert harness.read("resource_ready") == {"GitSource": 0}
    harness.held.clear()
    assert harness.read("resource_ready") == {}


RECORD = CONFIG_MAP.path("default", record.RECORD_NAME)


class Site:
    """The IOSXEConfigs, the record and the two endpoints that outlive each manager."""

    def __init__(self, directory):
        self.directory, self.clock, self.objects, self.manager = directory, SteppedClock(), {}, None
        self.client = direct_client(ApiServer(), component="manager", clock=self.clock)
        self.settings = write_settings(directory / "endpoints.yaml", *({"name": n, "chat": n} for n in ("a", "b")))
        self.away, self.got, self.ids = set(), {"a": [], "b": []}, set()

    def put(self, name, *, namespace="campus", **status):
        obj = {"metadata": {"namespace": namespace, "name": name, "uid": name, "generation": 1}, "status": status}
        self.objects[name] = obj
        if self.manager is not None:
            self.manager.put(self.configs, obj, version=str(status))

    def fail(self, name):
        """The conditions are old, so that only the record can tell whether the failure is news."""
        since = {"lastTransitionTime": "2025-01-01T00:00:00Z", "reason": "EditRefused"}
        states = {"Ready": "False", "Stalled": "True"}
        self.put(name, phase="Failed", conditions=[a_condition(type=k, status=v, **since) for k, v in states.items()])

    async def send(self, endpoint, notifications, _cluster):
        self.ids |= {item.id for item in notifications}
        if endpoint.name in self.away:
            raise Unavailable("no connection")
        self.got[endpoint.name] += [item.subject.key.name for item in notifications]

    @asynccontextmanager
    async def run(self, *, is_elected=True):
        """Run a manager, and kill it at the end. It holds no shard."""
        self.manager, self.elected = Harness(self.directory, self.clock), asyncio.Event()
        if is_elected:
            self.elected.set()
        deps = NotifyDependencies(self.clock, self.send, lambda *_: None, self.manager.metrics.notifications)
        notifier, store = Notifier(self.settings, deps), record.RecordStore(self.client, "default")
        controllers = self.manager.controllers
        notifying = self.manager.monitor.notify(notifier, store, self.elected, self.client)
        work = asyncio.gather(controllers.verdicts.run(), notifier.run(), notifying)
        try:
            await self.clock.advance(1)
            self.configs = controllers.deliveries.configs["IOSXEConfig"]
            for obj in self.objects.values():
                self.manager.put(self.configs, obj)
            self.configs.synced.set()
            controllers.sources.informer.synced.set()
            controllers.syncs.informer.settled.set()
            await self.clock.advance(SWEEP_S)
            yield
            await self.clock.advance(5)
            assert not work.done()
        finally:
            work.cancel()
            await asyncio.gather(work, return_exceptions=True)
            self.manager = None
            self.clock.wall_offset += timedelta(days=2)

    async def restart(self):
        async with self.run():
            await self.clock.advance(2 * SWEEP_S)


@pytest.fixture
async def site(tmp_path):
    made = Site(tmp_path)
    await made.client.create(CONFIG_MAP.path("default"), {"metadata": {"name": record.RECORD_NAME}})
    return made


async def test_a_failure_that_began_while_no_manager_ran_is_sent_once_and_one_from_before_the_record_never(site):
    site.fail("old")
    await site.restart()
    site.fail("new")
    await site.restart()
    version = (await site.client.get(RECORD))["metadata"]["resourceVersion"]
    await site.restart()
    assert site.got == {"a": ["new"], "b": ["new"]}
    assert (await site.client.get(RECORD))["metadata"]["resourceVersion"] == version


async def test_a_failure_waits_through_restarts_for_an_endpoint_that_is_away_even_if_it_has_cleared(site):
    site.away = {"b"}
    async with site.run():
        site.fail("one")
        await site.clock.advance(1)
        site.put("one", phase="InSync")
    async with site.run():
        await site.clock.advance(MAX_AGE_S + MAX_RETRY_S)
    site.away = set()
    await site.restart()
    await site.restart()
    assert (site.got, len(site.ids)) == ({"a": ["one"], "b": ["one"]}, 1)


async def test_a_problem_that_clears_during_a_start_is_not_repeated_and_one_that_returns_later_is(site):
    async with site.run():
        site.fail("one")
    site.put("one", phase="Pending")
    async with site.run():
        site.fail("one")
        await site.clock.advance(SWEEP_S)
        assert site.got["a"] == ["one"]
        site.put("one", phase="InSync")
        await site.clock.advance(SWEEP_S)
    site.fail("one")
    await site.restart()
    assert site.got["a"] == ["one", "one"]


async def test_a_halt_is_sent_once_for_each_namespace_and_raises_no_alert_for_each_device(site):
    grant = {"generation": 1, "state": "Halted", "reason": "CommitFailed", "halt": {"digest": "sha256:" + "a" * 64}}
    async with site.run():
        for name, namespace in (("one", "campus"), ("two", "campus"), ("three", "access")):
            site.put(name, namespace=namespace, grant=grant)
        await site.clock.advance(1)
        assert site.manager.read("resource_attention") == {}
    del site.objects["one"]
    await site.restart()
    assert site.got["a"] == ["one", "three"]


async def test_a_replica_notifies_once_it_is_elected_and_then_for_every_shard(site):
    await site.restart()
    verified = a_condition(type="Verified", status="False", lastTransitionTime="2026-01-03T00:00:00Z")
    async with site.run(is_elected=False):
        site.fail("one")
        site.manager.put(
            site.manager.controllers.sources.informer,
            with_status(a_source(), conditions=[{**verified, "type": "Ready"}, verified]),
        )
        await site.clock.advance(SWEEP_S)
        assert site.got["a"] == []
        site.elected.set()
    assert sorted(site.got["a"]) == ["network", "one"]


async def test_nothing_counts_as_sent_until_the_settings_are_valid(site):
    await site.restart()
    text = site.settings.read_text()
    site.settings.unlink()
    site.fail("one")
    async with site.run():
        site.settings.write_text(text)
        await site.clock.advance(RELOAD_S)
    assert site.got["a"] == ["one"]


async def test_failures_that_exceed_the_queue_and_the_record_are_all_sent(site, monkeypatch):
    monkeypatch.setattr(record, "MAX_QUEUED_BYTES", 1000)
    monkeypatch.setattr("gitops_ctl.notify.outbox.MAX_QUEUED", 5)
    names, site.away = [f"switch-{number}" for number in range(10)], {"a", "b"}
    async with site.run():
        for name in names:
            site.fail(name)
    assert 0 < (await site.client.get(RECORD))["data"]["record.json"].count("EditRefused") < len(names)
    site.away = set()
    await site.restart()
    assert site.got["a"] == names


@pytest.mark.parametrize("text", [None, "{", '{"known": 3}'])
async def test_a_missing_or_damaged_record_stops_no_notification(site, text):
    await site.client.patch_merge(RECORD, {"data": {"record.json": text}})
    if text is None:
        await site.client.delete(RECORD)
    async with site.run():
        site.put("one", phase="InSync")
        site.fail("one")
    assert site.got["a"] == ["one"]


async def test_each_paused_device_is_exported_with_the_person_and_the_reason_until_the_pause_ends(harness):
    ended = Pause(by="lead", until=harness.clock.wall())
    harness.held.add(NamespacedName("team-a", "network"))
    pauses = Pause(by="oncall", reason="incident", names=frozenset("ab")), Pause(by="noc"), ended
    harness.put(harness.controllers.syncs.informer, a_paused_sync(*pauses))
    (family,) = (item for item in harness.metrics.registry.collect() if item.name == "gitops_ctl_resource_paused")
    labels = [tuple(sample.labels[name] for name in ("device", "by", "reason")) for sample in family.samples]
    assert labels == [("*", "noc", ""), ("a", "oncall", "incident"), ("b", "oncall", "incident")]


@pytest.mark.slow
async def test_the_outage_of_each_site_and_its_end_reach_each_endpoint_once_across_restarts(site):
    sites = {"north-1": "north", "north-2": "north", "south-1": "south"}

    async def run_manager(reason):
        for name in sites:
            site.put(name, conditions=[a_condition(status=str(reason == "InSync"), reason=reason)])
            site.objects[name]["spec"] = {"deviceRef": {"name": name}}
        async with site.run():
            fleet = site.manager.controllers.domains.fleet.load()
            for name, place in sites.items():
                metadata = {"namespace": "campus", "name": name, "annotations": {ANNOTATION_SITE: place}}
                site.manager.put(fleet.devices.caches.devices, {"metadata": metadata})
                site.manager.put(fleet.configs.informer.members[0], site.objects[name])

            # Caches that are not filled yet must not end the outage.
            await site.clock.advance(400)
            for informer in (fleet.devices.caches.devices, *fleet.configs.informer.members):
                informer.synced.set()
            await site.clock.advance(400)

    site.away = {"b"}
    await run_manager("DeviceUnreachable")
    await run_manager("DeviceUnreachable")
    assert site.got == {"a": ["north-1", "south-1"], "b": []}

    await run_manager("DeviceCredentialRefused")
    assert site.got["a"][2:] == ["north-1"]

    await run_manager("InSync")
    site.away = set()
    await site.restart()
    assert site.got["a"] == site.got["b"] == ["north-1", "south-1", "north-1", "north-1", "north-1", "south-1"]
    assert len(site.ids) == 6
