"""IOSXETelemetries for tests."""

from typing import Any

COUNTERS = "/interfaces/interface/state/counters"


def build_telemetry(*subscriptions, name="counters", device="access-1") -> dict[str, Any]:
    """By default, with the subscription of the first example for telemetry in cisco-virtual-kubelet's manual."""
    listed = list(subscriptions) or [{"paths": [COUNTERS], "sampleInterval": 30_000_000_000}]
    spec = {"deviceRef": {"name": device}, "subscriptions": listed}
    return {
        "apiVersion": "config.cisco.vk/v1alpha1",
        "kind": "IOSXETelemetry",
        "metadata": {"name": name},
        "spec": spec,
    }


def build_full_telemetry() -> dict[str, Any]:
    subscription = {"name": "ports", "paths": [COUNTERS], "sampleInterval": "30s", "origin": "openconfig"}
    subscription |= {"preservePathPrefix": True, "mode": "STREAM", "streamMode": "SAMPLE"}
    ready = {"type": "Ready", "status": "True", "reason": "Streaming", "message": "", "observedGeneration": 1}
    conditions = [{**ready, "lastTransitionTime": "2026-01-01T00:00:00Z"}]
    status = {"phase": "Streaming", "observedGeneration": 1, "conditions": conditions}
    return build_telemetry(subscription) | {"metadata": {"name": "counters", "namespace": "team-a"}, "status": status}
