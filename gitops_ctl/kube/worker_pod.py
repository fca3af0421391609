"""The ports, probes, grace period and settings that every worker Pod has. The chart repeats them for the cluster worker.

Both probes ask only the process, so a slow device or API server never fails them. They still wait for five minutes of
silence: a restart interrupts a write, and so does the loss of readiness, because the manager trusts only a ready Pod.
"""

from typing import Any, Final

import msgspec

from gitops_ctl.core.json_value import JsonObject, get_object, get_objects

_HEALTH_PORT: Final = 8081
_METRICS_PORT: Final = 8080
_SILENCE_S: Final = 300

GRACE_PERIOD_S: Final = 40
"""A worker Pod's grace period. After SIGTERM, it gives running requests up to 25 s, then records their state."""
ADDRESS_ARGS: Final = (f"--health-address=:{_HEALTH_PORT}", f"--metrics-address=:{_METRICS_PORT}")

_NO_SWITCHES: Final[JsonObject] = {
    "nodeAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [
                {"matchExpressions": [{"key": "type", "operator": "NotIn", "values": ["virtual-kubelet"]}]}
            ]
        }
    }
}


class WorkerPodSettings(msgspec.Struct, frozen=True, kw_only=True, rename="camel", forbid_unknown_fields=True):
    """What an administrator sets for every worker Pod: the chart value `workerPods`."""

    node_selector: dict[str, str] = {}
    tolerations: list[dict[str, Any]] = []
    labels: dict[str, str] = {}
    priority_class_name: str = ""
    resources: dict[str, dict[str, str | int | float]] = {}

    def apply(self, template: JsonObject) -> JsonObject:
        """Return a Pod template with these settings. Its own labels win, because selectors use them."""
        placement: JsonObject = {
            "nodeSelector": self.node_selector,
            "tolerations": self.tolerations,
            # A wide toleration would also cover the taint that keeps Pods off the Nodes of switches.
            "affinity": _NO_SWITCHES if self.tolerations else None,
            "priorityClassName": self.priority_class_name,
        }
        # YAML makes a number of `cpu: 0.5`, and the digest of a template takes no fractions.
        amounts = {kind: {name: str(amount) for name, amount in each.items()} for kind, each in self.resources.items()}
        resources = {"resources": amounts} if amounts else {}
        spec = {
            **get_object(template, "spec"),
            **{name: value for name, value in placement.items() if value},
            "containers": [{**container, **resources} for container in get_objects(template, "spec", "containers")],
        }
        labels = {**self.labels, **get_object(template, "metadata", "labels")}
        return {"metadata": {**get_object(template, "metadata"), "labels": labels}, "spec": spec}


def build_probes() -> JsonObject:
    """Return the ports and probes of a container that is started with `ADDRESS_ARGS`."""
    return {
        "ports": [
            {"name": "metrics", "containerPort": _METRICS_PORT},
            {"name": "health", "containerPort": _HEALTH_PORT},
        ],
        "livenessProbe": _build_probe("/healthz", period_s=20),
        "readinessProbe": _build_probe("/readyz", period_s=5),
    }


def _build_probe(path: str, *, period_s: int) -> JsonObject:
    timing = {"periodSeconds": period_s, "timeoutSeconds": 5, "failureThreshold": _SILENCE_S // period_s}
    return {"httpGet": {"path": path, "port": "health"}, **timing}
