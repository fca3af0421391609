"""A manager exports and announces exactly the objects that it reconciles, of every domain that has started."""

import asyncio

import pytest

from gitops_ctl.app.controllers import build_controllers
from gitops_ctl.app.metrics import build_refresher
from gitops_ctl.app.monitoring import TAKEOVER_S, ResourceMonitor
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.runtime.cache import diff_event
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.managed_topology.options import ManagedTopologyOptions
from gitops_ctl.network.options import NetworkOptions
from gitops_ctl.telemetry.metrics import Metrics
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.api.documents import a_condition, a_source, a_sync, with_status
from tests.support.kube.clocks import SteppedClock


class Harness:
    """Controllers that do not run, whose informers the test fills. It also plays the notifier."""

    def __init__(self, cache):
        self.clock, self.metrics, self.held, self.changes = SteppedClock(), Metrics(), set(), []
        client = direct_client(ApiServer(), component="manager", clock=self.clock)
        self.controllers = build_controllers(
            client,
            cache=cache,
            events=EventRecorder(client, instance="tests"),
            require_leader=lambda: None,
            devices=ManagedTopologyOptions(),
            network=NetworkOptions(namespaces=frozenset(["campus"]), worker_image="worker"),
        )
        self.monitor = ResourceMonitor(self.controllers, holds=self.held.__contains__, notifier=self)
        self.metrics.resources.read, self.metrics.resources.clock = self.monitor.list_states, self.clock

    def observe_change(self, subject, old, new):
        self.changes.append((subject.kind, "first" if old is None else "changed"))

    def put(self, informer, obj, *, version="1", deleted=False):
        key, entry = informer._to_entry({**obj, "metadata": {**obj["metadata"], "resourceVersion": version}})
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
    following = asyncio.create_task(harness.monitor.follow_takeovers(harness.clock))
    harness.put(sources, a_source())
    harness.put(syncs, a_sync())
    assert (harness.read("resource_ready"), harness.read("syncs")["Unknown"], harness.changes) == ({}, 0, [])

    harness.held.add(NamespacedName("team-a", "network"))
    await harness.clock.advance(2 * TAKEOVER_S)
    harness.put(syncs, a_sync(), version="2")
    assert harness.changes == [("GitSource", "first"), ("Sync", "first"), ("Sync", "changed")]
    assert (harness.read("resource_ready"), harness.read("syncs")["Unknown"]) == ({"GitSource": 0, "Sync": 0}, 1)

    harness.put(syncs, a_sync(), deleted=True)
    assert harness.read("resource_ready") == {"GitSource": 0}
    harness.held.clear()
    harness.put(sources, a_source(), version="2")
    assert (harness.read("resource_ready"), len(harness.changes)) == ({}, 3)
    following.cancel()


async def test_configurations_and_rollouts_are_reported_once_their_domains_start(harness):
    fleet, network = harness.controllers.domains.fleet.load(), harness.controllers.domains.network.load()
    ready = a_condition(type="Ready", status="True", lastTransitionTime="2026-01-01T00:00:00Z")
    obj = {"metadata": {"namespace": "campus", "name": "one"}}
    harness.put(fleet.configs.informer, with_status(obj, conditions=[ready], lastDeviceCheck="2026-01-01T00:10:00Z"))
    harness.put(fleet.rollouts.rollouts, with_status(obj, phase="Failed"))
    harness.put(network.configs, with_status(obj, phase="Drifted"))
    assert harness.read("resource_ready") == {"IOSXEConfig": 1, "IOSXESoftwareRollout": 0, "NetworkControllerConfig": 0}
    assert harness.read("resource_attention") == {"IOSXESoftwareRollout": 1, "NetworkControllerConfig": 1}
    assert harness.read("resource_ready_age_seconds") == {"IOSXEConfig": 1000}
    assert harness.read("resource_check_age_seconds") == {"IOSXEConfig": 400}
    assert [kind for kind, _ in harness.changes] == ["IOSXEConfig", "IOSXESoftwareRollout", "NetworkControllerConfig"]
