"""The selection of Events in `gitops-ctl events`."""

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.workflows.status.events import list_newest_events
from tests.doubles.apiserver import ApiServer
from tests.doubles.apiserver.direct import direct_client


def about(kind: str, api_version: str) -> JsonObject:
    return {
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {"name": kind.lower(), "namespace": "lab", "uid": f"uid-{kind}"},
    }


async def test_events_of_switches_and_proposals_are_shown_beside_those_of_sources() -> None:
    async with direct_client(ApiServer(), component="tests", clock=SystemClock()) as client:
        await client.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
        recorder = EventRecorder(client, instance="tests")
        for kind, api_version in (
            ("GitSource", "gitops-ctl.dev/v1alpha1"),
            ("Proposal", "gitops-ctl.dev/v1alpha1"),
            ("TalosOperation", "ichor.maesh.dev/v1alpha1"),
            ("ConfigMap", "v1"),
            ("Thing", "gitops-ctl.dev.example.net/v1"),
        ):
            recorder.emit(about(kind, api_version), type="Normal", reason="Told", action="Test", note="n")
        await recorder.flush()
        result = await list_newest_events(client, namespace="lab", limit=50)
    assert [item["object"] for item in result] == [
        "GitSource/lab/gitsource",
        "Proposal/lab/proposal",
        "TalosOperation/lab/talosoperation",
    ]


async def test_events_of_queues_and_nodes_are_shown_when_they_are_our_own() -> None:
    queue: JsonObject = {**about("ClusterQueue", "kueue.x-k8s.io/v1beta2"), "metadata": {"name": "epyc", "uid": "u"}}
    async with direct_client(ApiServer(), component="tests", clock=SystemClock()) as client:
        ours, others = EventRecorder(client, instance="tests"), EventRecorder(client, instance="k", controller="kueue")
        ours.emit(queue, type="Warning", reason="DrainStuck", action="Test", note="n")
        others.emit(queue, type="Normal", reason="Theirs", action="Test", note="n")
        await ours.flush()
        await others.flush()
        result = await list_newest_events(client, namespace="", limit=50)
    assert [(item["object"], item["reason"]) for item in result] == [("ClusterQueue/epyc", "DrainStuck")]


async def test_an_event_that_happened_again_stands_at_its_last_time() -> None:
    events = "/apis/events.k8s.io/v1/namespaces/default/events"
    times = [f"2026-11-30T0{hour}:00:00.000000Z" for hour in (1, 2, 3)]
    common: JsonObject = {
        "regarding": {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "name": "a", "namespace": "default"},
        **dict.fromkeys(("action", "reason", "reportingController", "reportingInstance"), "tests"),
        "type": "Normal",
    }
    series: JsonObject = {"count": 2, "lastObservedTime": times[2]}
    async with direct_client(ApiServer(), component="tests", clock=SystemClock()) as client:
        await client.create(events, {**common, "metadata": {"name": "a"}, "eventTime": times[0], "series": series})
        await client.create(events, {**common, "metadata": {"name": "b"}, "eventTime": times[1]})
        result = await list_newest_events(client, namespace="", limit=1)
    assert [(item["time"], item["count"]) for item in result] == [(times[2], 2)]
