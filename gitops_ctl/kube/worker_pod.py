"""The ports, probes and grace period that every worker Pod has. The chart repeats them for the cluster worker.

Both probes ask only the process, so a slow device or API server never fails them. They still wait for five minutes of
silence: a restart interrupts a write, and so does the loss of readiness, because the manager trusts only a ready Pod.
"""

from typing import Final

from gitops_ctl.core.json_value import JsonObject

_HEALTH_PORT: Final = 8081
_METRICS_PORT: Final = 8080
_SILENCE_S: Final = 300

GRACE_PERIOD_S: Final = 40
"""A worker Pod's grace period. After SIGTERM, it gives running requests up to 25 s, then records their state."""
ADDRESS_ARGS: Final = (f"--health-address=:{_HEALTH_PORT}", f"--metrics-address=:{_METRICS_PORT}")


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
