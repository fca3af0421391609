"""Verifies that the running worker has loaded a device's current configuration.

Proof takes three things: the Deployment has the desired template and is complete, exactly one of its Pods is ready, and
that Pod reported the revision. An available Deployment is not enough, and neither is a heartbeat from before the Pod
started.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import Condition, get_condition, is_true
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.core.worker_release import describe_other_release
from gitops_ctl.devices.drivers.registry import list_drivers
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.jump_host import add_jump_version, get_jump_secret, list_secret_names
from gitops_ctl.devices.model.worker_revision import get_device_secrets, worker_revision
from gitops_ctl.devices.nodes.deployments.plan import Plane, get_template_digest, is_worker_pod
from gitops_ctl.devices.nodes.lifecycle.plan.node import BoundWorker
from gitops_ctl.devices.nodes.reasons import DeviceReason

_TIMES: Final = ("readyHeartbeatTime", "podReadyTime", "observedAt")


@dataclass(frozen=True)
class WorkerDeployment:
    """Observed state of one worker in a namespace.

    Attributes:
        name: of its Deployment.
        digest: digest of the desired Pod template.
        deployment: None if it does not exist.
        pods: the Pods with the worker's labels.
    """

    plane: Plane
    name: str
    account: str
    username: str
    digest: str
    deployment: JsonObject | None
    pods: tuple[JsonObject, ...]

    @cached_property
    def worker(self) -> BoundWorker:
        """The worker's user name and Pod. The Pod is empty unless the Deployment is complete with one ready Pod."""
        pod = self.sole_pod if not self.deployment_problem else None
        if pod is None:
            return BoundWorker(self.username)
        return BoundWorker(self.username, *(get_str(pod, "metadata", key) for key in ("name", "uid")))

    @cached_property
    def deployment_problem(self) -> str:
        """A message if the Deployment is missing, outdated or incomplete, else ""."""
        deployment = self.deployment
        if deployment is None:
            return f"Deployment {self.name} does not exist yet"
        if get_template_digest(deployment) != self.digest:
            return f"Deployment {self.name} still has an outdated template"
        status = get_object(deployment, "status")
        is_observed = get_int(status, "observedGeneration") >= get_int(deployment, "metadata", "generation")
        counts = [get_int(status, f"{prefix}eplicas") for prefix in ("r", "updatedR", "readyR", "availableR")]
        if not is_observed or counts != [1, 1, 1, 1] or get_int(deployment, "spec", "replicas", default=1) != 1:
            return f"Deployment {self.name} is not complete"
        return ""

    @cached_property
    def sole_pod(self) -> JsonObject | None:
        """The worker's only running Pod if it is ready and has the desired template and account, or else None."""
        alive = [pod for pod in self.pods if get_str(pod, "status", "phase") not in ("Succeeded", "Failed")]
        ready = [pod for pod in alive if is_true(get_object(pod, "status"), "Ready") and not is_terminating(pod)]
        return ready[0] if len(ready) == 1 == len(alive) and self._is_own(ready[0]) else None

    def _is_own(self, pod: JsonObject) -> bool:
        """Return True if the Pod has this worker's template digest, ServiceAccount, labels and owning ReplicaSet."""
        return (
            get_str(pod, "metadata", "annotations", names.WORKER_TEMPLATE_DIGEST) == self.digest
            and get_str(pod, "spec", "serviceAccountName") == self.account
            and is_worker_pod(pod, self.account, self.plane)
        )


def desired_revision(device: JsonObject, *, digest: str, versions: Mapping[str, str]) -> str:
    """Return the hash that a worker must report for a device, of its Pod template and the device's Secret versions.

    `digest` is that of the template. `versions` maps Secret names to resourceVersions.
    """
    spec = get_object(device, "spec")
    credential, tls, provisioning, jump_host = (
        versions.get(name, "") if name else "" for name in (*get_device_secrets(spec), get_jump_secret(spec))
    )
    revision = worker_revision(template_digest=digest, credential=credential, tls=tls, provisioning=provisioning)
    return add_jump_version(revision, jump_host)


@dataclass(frozen=True, slots=True)
class RevisionProof:
    """Whether a worker has loaded a device's current settings and Secrets.

    `revision` is the record for the device's status. `problem` says what is missing for a proof, or is empty.
    """

    revision: JsonObject
    problem: str


class _Evidence(NamedTuple):
    """What a worker Pod reported about its revision.

    Attributes:
        observed: the revision.
        time_field, since: the status field that records the time of the report, and that time.
        problem: what is missing for a proof.
    """

    observed: str
    time_field: str
    since: str
    problem: str


def prove_network_revision(
    device: JsonObject, worker: WorkerDeployment, *, desired: str, now: datetime
) -> RevisionProof:
    """Check that the network worker has loaded the `desired` revision, by its report in the device's status."""
    report = get_object(device, "status", "workerReport")
    pod = worker.sole_pod
    message = "the worker has not reported for this device yet"
    if pod is not None and get_str(report, "podUID") == get_str(pod, "metadata", "uid"):
        message = describe_other_release(get_str(report, "release"))
    observed = "" if message else get_str(report, "observedRevision")
    ready = get_condition(get_object(pod or {}, "status"), "Ready") or {}
    since = get_str(ready, "lastTransitionTime")
    old = get_object(device, "status", "networkWorkerRevision")
    return _build_proof(worker, old, _Evidence(observed, "podReadyTime", since, message), desired=desired, now=now)


def prove_app_revision(
    device: JsonObject, node: JsonObject | None, worker: WorkerDeployment, *, desired: str, now: datetime
) -> RevisionProof:
    """Check that the node worker has loaded the `desired` revision, by the Node's annotations and heartbeat."""
    pod = worker.sole_pod
    annotations = get_object(node or {}, "metadata", "annotations")
    writer = get_condition(get_object(node or {}, "status"), names.MANAGED_WRITER) or {}
    heartbeat = get_time(writer, "lastHeartbeatTime")
    started = get_time(get_object(pod or {}, "status"), "startTime")
    message = ""
    if pod is None or get_str(annotations, names.APP_WORKER_POD_UID) != get_str(pod, "metadata", "uid"):
        message = "the Node is not bound to the worker's Pod yet"
    elif heartbeat is None or started is None or heartbeat < started:
        message = "the worker's Pod has not sent a heartbeat yet"
    observed = "" if message else get_str(annotations, names.WORKER_OBSERVED_REVISION)
    old = get_object(device, "status", "workerRevision")
    since = get_str(writer, "lastHeartbeatTime") if not message else ""
    return _build_proof(
        worker, old, _Evidence(observed, "readyHeartbeatTime", since, message), desired=desired, now=now
    )


def _build_proof(
    worker: WorkerDeployment, old: JsonObject, evidence: _Evidence, *, desired: str, now: datetime
) -> RevisionProof:
    observed, time_field, since, message = evidence
    pod = worker.sole_pod or {}
    deployment = worker.deployment or {}
    fields: dict[str, JsonValue] = {
        "desiredRevision": desired,
        "observedRevision": observed,
        "deploymentUID": get_str(deployment, "metadata", "uid"),
        "deploymentGeneration": get_int(deployment, "metadata", "generation"),
        "podUID": get_str(pod, "metadata", "uid"),
        "podStartTime": get_str(pod, "status", "startTime"),
    }
    stable = {name: value for name, value in fields.items() if value}
    problem = worker.deployment_problem or ("" if pod else "the worker does not have exactly one ready Pod") or message
    if not problem and observed != desired:
        problem = "the worker has loaded an older configuration of this device"
    if problem:
        return RevisionProof(stable, problem)
    # A later heartbeat from the same Pod proves nothing new. Keep the times to avoid a write.
    if {name: value for name, value in old.items() if name not in _TIMES} == stable and old.get(time_field):
        return RevisionProof(old, "")
    return RevisionProof({**stable, time_field: since, "observedAt": to_rfc3339(now)}, "")


@dataclass(frozen=True, slots=True, kw_only=True)
class GnoiInputs:
    """Inputs of the GNOIConfigurationReady condition.

    Attributes:
        spec_problem: set if the device's spec cannot be used for gNOI.
        versions: resourceVersion of each Secret in the namespace, by name.
        proof: the network plane's revision.
        quarantine: set if the account of a worker is in quarantine.
    """

    device: JsonObject
    spec_problem: str
    versions: Mapping[str, str]
    proof: RevisionProof
    quarantine: str = ""


def gnoi_condition(inputs: GnoiInputs) -> Condition:
    """Build GNOIConfigurationReady from metadata and the worker's report, without contacting the device."""
    reason, message = _check_gnoi(inputs)
    if message:
        return Condition(names.GNOI_READY, "False", reason, message)
    message = "the Secrets exist, and the worker that runs has loaded them; the device was not asked"
    return Condition(names.GNOI_READY, "True", DeviceReason.VALIDATED, message)


def _check_gnoi(inputs: GnoiInputs) -> tuple[DeviceReason, str]:
    if inputs.quarantine:
        return DeviceReason.WORKER_QUARANTINED, inputs.quarantine
    if inputs.spec_problem:
        return DeviceReason.SPEC_INVALID, inputs.spec_problem
    secrets = list_secret_names(get_object(inputs.device, "spec"))
    if missing := [name for name in secrets if name not in inputs.versions]:
        return DeviceReason.SECRET_MISSING, f"Secret {', '.join(missing)} does not exist"
    if inputs.proof.problem:
        return DeviceReason.WORKER_ROLLOUT_PENDING, inputs.proof.problem
    report = get_object(inputs.device, "status", "workerReport")
    if not get_bool(report, "materialValid"):
        message = get_str(report, "message") or "the worker could not use the contents of the Secrets"
        return DeviceReason.MATERIAL_INVALID, message
    return DeviceReason.VALIDATED, ""


def validate_gnoi_spec(device: JsonObject) -> str:
    """Return why a CiscoDevice that passes the schema cannot be used for gNOI, or "".

    It checks the driver, the taints, `maxPods`, and that a credential Secret is named.
    """
    spec = get_object(device, "spec")
    if get_str(spec, "driver") not in (drivers := list_drivers("upgrade")):
        return f"driver {get_str(spec, 'driver') or 'none'} does not support gNOI; only {' or '.join(drivers)} does"
    if any(get_str(taint, "key") == names.UNINITIALIZED for taint in get_objects(spec, "taints")):
        return f"spec.taints must not use {names.UNINITIALIZED}"
    pods = get_int(spec, "maxPods", default=16)
    if not 1 <= pods <= 110:
        return f"spec.maxPods is {pods}, but must be 1 to 110"
    if not get_str(spec, "credentialSecretRef", "name"):
        return "spec.credentialSecretRef does not name a Secret"
    return ""
