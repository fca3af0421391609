"""Build the Job that deploys Cilium, and read the state of an existing one.

A Job is named by the hash of what it deploys, so creating it twice has no effect, and the Job of a migration is also the
one that the mode needs afterwards.
"""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import GROUP
from gitops_ctl.api.talos.helm import HelmJobObservation
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import HelmSpec
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.talos.nodes import CONTROL_PLANE_LABEL
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.conditions import MESSAGE_LIMIT, get_condition, truncate
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str

NAMESPACE: Final = "kube-system"
LABEL: Final = f"{GROUP}/cilium-helm-job"
ANNOTATION_HASH: Final = f"{GROUP}/values-hash"
ANNOTATION_CLUSTER: Final = f"{GROUP}/talos-cluster"
ANNOTATION_REQUEST: Final = f"{GROUP}/request"
ANNOTATION_VALUES: Final = f"{GROUP}/helm-values"
DEADLINE_S: Final = 600
MODE_CHANGED_EXIT: Final = 42

_TOLERATED: Final = (
    CONTROL_PLANE_LABEL,
    # A node has these taints for as long as Cilium is missing or broken.
    "node.kubernetes.io/not-ready",
    "node.kubernetes.io/network-unavailable",
    "node.cilium.io/agent-not-ready",
    "node.cloudprovider.kubernetes.io/uninitialized",
)
_HOME: Final = "/helm"
_VALUES: Final = "/values"

# The kubelet reads LIVE_VALUE from cilium-config when the container starts. A Job that starts late, or that a stalled
# worker created, therefore cannot put back the mode from before a migration.
_SCRIPT: Final = f"""\
if [ "$LIVE_VALUE" != "$OBSERVED_VALUE" ] && [ "$LIVE_VALUE" != "$TARGET_VALUE" ]; then
  echo "kube-proxy-replacement has changed to '$LIVE_VALUE' since this Job was created" >&2
  exit {MODE_CHANGED_EXIT}
fi
exec helm "$@"
"""


@dataclass(frozen=True, slots=True)
class HelmRun:
    """The inputs of one Job that deploys Cilium with Helm for the kube-proxy mode `mode`.

    Attributes:
        spec: the spec with the effective values.
        observed_value: `kube-proxy-replacement` when the run was planned; empty if it is not set.
        prism_port: the KubePrism port through which Helm reaches the API server; 0 to use the Service.
    """

    spec: HelmSpec
    mode: Mode
    observed_value: str
    prism_port: int

    @property
    def name(self) -> str:
        return f"cilium-helm-{self.spec.hash.removeprefix('sha256:')[:16]}"


def with_effective_values(spec: HelmSpec, mode: Mode, *, address: JsonObject) -> HelmSpec:
    """Return `spec` with the Helm values that the controller adds: those of `address`, the mode, and an agent restart.

    `address` holds the values that say how the agents reach the API server.
    """
    managed = {"kubeProxyReplacement": mode is Mode.REPLACED, "rollOutCiliumPods": True}
    return replace(spec, values={**spec.values, **address, **managed})


def build_job(run: HelmRun, *, cluster: str, request: str = "") -> JsonObject:
    """Return the manifest of the Job that deploys Cilium with Helm.

    `cluster` is the name of the TalosCluster, and `request` the ID of the migration's request, if there is one. Both
    become annotations.
    """
    annotations = {ANNOTATION_HASH: run.spec.hash, ANNOTATION_CLUSTER: cluster}
    if request:
        annotations[ANNOTATION_REQUEST] = request
    mode_changed: JsonObject = {"action": "FailJob", "onExitCodes": {"operator": "In", "values": [MODE_CHANGED_EXIT]}}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": run.name, "namespace": NAMESPACE, "labels": {LABEL: "true"}, "annotations": annotations},
        "spec": {
            "activeDeadlineSeconds": DEADLINE_S,
            "backoffLimit": 2,
            "podReplacementPolicy": "Failed",  # never two Helm processes at once
            "podFailurePolicy": {"rules": [mode_changed]},
            "template": {
                "metadata": {"annotations": {ANNOTATION_VALUES: canonical_json(run.spec.values).decode()}},
                "spec": _build_pod(run),
            },
        },
    }


def _build_pod(run: HelmRun) -> JsonObject:
    values: JsonObject = {
        "path": "values.json",
        "fieldRef": {"fieldPath": f"metadata.annotations['{ANNOTATION_VALUES}']"},
    }
    return {
        "restartPolicy": "Never",
        "serviceAccountName": run.spec.service_account,
        "priorityClassName": "system-cluster-critical",
        # Helm must not depend on the Pod network, Services or the cluster DNS, which it is about to change.
        "hostNetwork": True,
        "dnsPolicy": "Default",
        "enableServiceLinks": False,
        "nodeSelector": {CONTROL_PLANE_LABEL: ""},
        "tolerations": [{"key": key, "operator": "Exists"} for key in _TOLERATED],
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": 65532,
            "runAsGroup": 65532,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [_build_container(run)],
        "volumes": [{"name": "home", "emptyDir": {}}, {"name": "values", "downwardAPI": {"items": [values]}}],
    }


def _build_container(run: HelmRun) -> JsonObject:
    variables = {
        "HOME": _HOME,
        "TMPDIR": _HOME,
        "OBSERVED_VALUE": run.observed_value,
        "TARGET_VALUE": "true" if run.mode is Mode.REPLACED else "false",
    }
    if run.prism_port:
        variables |= {"KUBERNETES_SERVICE_HOST": "localhost", "KUBERNETES_SERVICE_PORT": str(run.prism_port)}
    live: JsonObject = {"name": "cilium-config", "key": "kube-proxy-replacement", "optional": True}
    return {
        "name": "helm",
        "image": run.spec.image,
        "command": ["/bin/sh", "-c", _SCRIPT, "helm"],
        "args": [argument.replace("$", "$$") for argument in _build_arguments(run.spec)],  # the kubelet expands $(NAME)
        "workingDir": _HOME,
        "env": [
            *({"name": name, "value": value} for name, value in variables.items()),
            {"name": "LIVE_VALUE", "valueFrom": {"configMapKeyRef": live}},
        ],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "1Gi"}},
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "volumeMounts": [{"name": "home", "mountPath": _HOME}, {"name": "values", "mountPath": _VALUES}],
    }


def _build_arguments(spec: HelmSpec) -> list[str]:
    """Return Helm's arguments. There is no rollback on failure, because that would change the mode unsupervised."""
    if spec.repository.startswith("oci://"):
        chart = [f"{spec.repository}/cilium" + (f"@{spec.chart_digest}" if spec.chart_digest else "")]
    else:
        chart = ["cilium", f"--repo={spec.repository}"]
    return [
        "upgrade",
        "--install",
        spec.release,
        *chart,
        f"--version={spec.version}",
        f"--namespace={NAMESPACE}",
        "--reset-values",
        f"--values={_VALUES}/values.json",
        # The first run takes the objects over from Talos or another tool.
        "--take-ownership",
        "--server-side=true",
        "--force-conflicts",
    ]


def observe_jobs(jobs: Iterable[JsonObject]) -> list[HelmJobObservation]:
    """Return the name, values hash and state of each of Cilium's Helm Jobs, running ones first, then by name."""
    return sorted(map(_observe_job, jobs), key=lambda job: (job.state != "Running", job.name))


def _observe_job(job: JsonObject) -> HelmJobObservation:
    name = get_str(job, "metadata", "name")
    annotations = get_object(job, "metadata", "annotations")
    complete, failed = (get_condition(get_object(job, "status"), kind) or EMPTY for kind in ("Complete", "Failed"))
    is_failed = get_str(failed, "status") == "True"
    message = (
        f"the Job {NAMESPACE}/{name} failed ({get_str(failed, 'reason')}: {get_str(failed, 'message')}); "
        f"see `kubectl -n {NAMESPACE} logs job/{name}`"
    )
    return HelmJobObservation(
        name=name,
        values_hash=truncate(get_str(annotations, ANNOTATION_HASH), limit=256),
        state="Failed" if is_failed else "Succeeded" if get_str(complete, "status") == "True" else "Running",
        message=truncate(message, limit=MESSAGE_LIMIT) if is_failed else "",
    )
