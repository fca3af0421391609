"""Informer entries detect relevant changes and unpack to the whole object."""

from typing import Any

from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.cached import trim_device, trim_lease, trim_node
from tests.support.devices.nodes.objects import NODE_UID, bound, device, lease, node


def test_an_object_comes_back_whole_without_its_managers() -> None:
    obj = device(managedFields=[{"manager": "x"}])
    assert trim_device(obj).unpack() == device()
    assert trim_node(node()).unpack() == node()
    assert trim_lease(lease()).unpack() == lease()


def test_an_object_comes_back_whole_after_a_much_longer_one_was_packed() -> None:
    trees = [device(), device(annotations={"note": "long " * 20_000}), device()]
    assert [seen.unpack() for seen in list(map(trim_device, trees))] == trees


def observed(at: str, **members: Any) -> Any:
    return bound(device(resourceVersion=at[-3:]), healthObservation={"observedAt": at, **members})


def test_our_own_evidence_asks_for_nothing_and_everything_else_does() -> None:
    first = trim_device(observed("2026-02-01T00:00:00Z"))
    assert (
        trim_device(observed("2026-02-01T00:01:40Z", deviceConditionsHash="sha256:1")).trigger_key == first.trigger_key
    )
    others = (
        observed("2026-02-01T00:00:00Z", network={"sampleSequence": 1}),
        bound(device()),
        {**observed("2026-02-01T00:00:00Z"), "spec": {}},
        {**observed("2026-02-01T00:00:00Z"), "status": {**first.unpack()["status"], "phase": "Error"}},  # type: ignore[dict-item]
    )
    assert first.trigger_key not in {trim_device(other).trigger_key for other in others}
    labelled = observed("2026-02-01T00:00:00Z")
    labelled["metadata"]["labels"] = {}
    assert trim_device(labelled).trigger_key != first.trigger_key


def beating(at: str, *, status: str = "True", **spec: Any) -> Any:
    ready = {"type": "Ready", "status": status, "lastHeartbeatTime": at, "lastTransitionTime": "2026-02-01T00:00:00Z"}
    return {**node(), "spec": spec, "status": {"conditions": [ready]}}


def test_a_heartbeat_asks_for_nothing_and_a_taint_or_another_status_does() -> None:
    first = trim_node(beating("2026-02-01T00:00:00Z"))
    assert trim_node(beating("2026-02-01T00:00:10Z")).trigger_key == first.trigger_key
    assert trim_node(beating("2026-02-01T00:00:00Z", status="Unknown")).trigger_key != first.trigger_key
    assert trim_node(beating("2026-02-01T00:00:00Z", taints=[{"key": "x"}])).trigger_key != first.trigger_key
    assert trim_node(node(uid=NODE_UID, **{names.DEVICE_UID: "x"})).trigger_key != trim_node(node()).trigger_key


def test_the_pulse_is_the_older_heartbeat_of_both_writers() -> None:
    ready = {"type": "Ready", "lastHeartbeatTime": "2026-02-01T00:00:20Z"}
    writer = {"type": names.MANAGED_WRITER, "lastHeartbeatTime": "2026-02-01T00:00:10Z"}

    def pulse(*conditions: Any) -> str:
        return trim_node({**node(), "status": {"conditions": [*conditions]}}).heartbeat

    assert pulse(ready, writer) == "2026-02-01T00:00:10Z"
    assert pulse(ready) == pulse(writer) == ""
    assert pulse(ready, {**writer, "lastHeartbeatTime": "2026-02-01T01:00:10+01:00"}) == ""


def test_the_floor_is_the_later_time_that_a_heartbeat_has_to_reach() -> None:
    projection = {"lastSuccessfulTime": "2026-02-01T00:00:30Z"}
    seen = observed("2026-02-01T00:01:40Z", nodeReadyHeartbeatTime="2026-02-01T00:01:30Z")
    assert trim_device(seen).heartbeat_floor == ""
    seen["status"]["topologyProjection"] = projection
    assert trim_device(seen).heartbeat_floor == "2026-02-01T00:01:30Z"
    projection["lastSuccessfulTime"] = "2026-02-01T00:02:00Z"
    assert trim_device(seen).heartbeat_floor == "2026-02-01T00:02:00Z"


def test_the_renewal_of_a_lease_asks_for_nothing_and_another_holder_or_request_does() -> None:
    first, renewed = trim_lease(lease()), lease()
    renewed["spec"]["renewTime"] = "2026-02-01T00:00:10.000000Z"
    assert trim_lease(renewed).trigger_key == first.trigger_key
    assert trim_lease(lease("")).trigger_key != first.trigger_key
    assert trim_lease(lease(purpose="WorkloadDrain")).trigger_key != first.trigger_key


def test_a_device_is_settled_once_it_is_ready_and_its_node_plane_is_proven() -> None:
    proven = {"readyHeartbeatTime": "2026-02-01T00:00:00Z"}
    assert trim_device(bound(device(), phase="Ready", workerRevision=proven)).is_settled
    assert not trim_device(bound(device(), phase="Ready")).is_settled
    assert not trim_device(bound(device(), phase="Provisioning", workerRevision=proven)).is_settled
