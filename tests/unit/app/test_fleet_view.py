"""Which Node changes give a device a new version in the rollout controller's fleet view."""

from typing import Any

import pytest

from gitops_ctl.app.fleet_view import ManagedFleet
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.nodes.cached import trim_device, trim_node
from gitops_ctl.devices.nodes.caches import TopologyCaches
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.plan.fleet_scan import DeviceVersions, VersionKey
from gitops_ctl.kube.runtime.cache import CacheChange, CacheEntry
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.model.objects import build_device, build_node


def seen_of(device: Any, node: Any) -> DeviceVersions:
    client = direct_client(ApiServer(), component="manager", clock=SystemClock())
    caches = TopologyCaches(client, options=ManagedTopologyOptions())
    key = NamespacedName.from_object(device)
    caches.devices.cache.apply_change(
        CacheChange("added", key, None, CacheEntry("device-uid", "1", trim_device(device)))
    )
    result = NamespacedName("", node["metadata"]["name"])
    value = CacheEntry("node-uid", node["metadata"]["resourceVersion"], trim_node(node))
    caches.nodes.cache.apply_change(CacheChange("added", result, None, value))
    (seen,) = ManagedFleet(caches, ManagedTopologyOptions()).list_versions()
    assert seen.key == key
    return seen


def version(device: Any, node: Any) -> VersionKey:
    return seen_of(device, node).version


def beaten(node: Any, at: str) -> Any:
    """The Node after both writers wrote it at that time."""
    conditions = [{**item, "lastHeartbeatTime": at} for item in node["status"]["conditions"]]
    metadata = {**node["metadata"], "resourceVersion": f"{node['metadata']['resourceVersion']}1"}
    return {**node, "metadata": metadata, "status": {**node["status"], "conditions": conditions}}


@pytest.fixture
def device() -> Any:
    obj = build_device("edge-1")
    obj["status"]["healthObservation"]["nodeReadyHeartbeatTime"] = "2026-02-01T00:00:00Z"
    obj["status"]["topologyProjection"]["lastSuccessfulTime"] = "2026-01-01T00:00:00Z"
    return obj


def test_a_heartbeat_that_proves_nothing_new_makes_no_other_version(device: Any) -> None:
    node = beaten(build_node(device), "2026-02-01T00:00:00Z")
    assert version(device, node) == version(device, beaten(node, "2026-02-01T00:01:00Z"))


def test_a_heartbeat_from_before_the_observed_one_makes_another_version_each_time(device: Any) -> None:
    node = beaten(build_node(device), "2026-01-31T23:59:59Z")
    assert version(device, node) != version(device, beaten(node, "2026-01-31T23:59:59Z"))
    assert version(device, beaten(node, "2026-02-01T00:01:00Z")) != version(device, node)


def test_anything_else_of_the_node_makes_another_version(device: Any) -> None:
    node = beaten(build_node(device), "2026-02-01T00:00:00Z")
    guarded = {**node, "spec": {"taints": [{"key": "x", "effect": "NoSchedule"}]}}
    assert version(device, node) != version(device, guarded)


def test_without_an_observed_heartbeat_every_version_of_the_node_counts(device: Any) -> None:
    del device["status"]["healthObservation"]
    node = beaten(build_node(device), "2026-02-01T00:00:00Z")
    assert version(device, node) != version(device, beaten(node, "2026-02-01T00:01:00Z"))


def test_evidence_leaves_the_form_as_it_is_and_a_label_of_device_or_node_does_not(device: Any) -> None:
    node = build_node(device)
    forms = [seen_of(device, node).structure_key]
    device["status"]["healthObservation"] |= {"observedAt": "2026-02-02T00:00:00Z", "network": {"sampleSequence": 9}}
    assert seen_of(device, beaten(node, "2026-02-02T00:00:00Z")).structure_key == forms[0]
    for obj in (device, node):
        obj["metadata"]["labels"] = {"moved": "yes"}
        forms.append(seen_of(device, node).structure_key)
    assert len(set(forms)) == 3
