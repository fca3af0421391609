"""For each kind: a commit that changes it, and the cluster after it has failed, waits, or kept an old result."""

import json
from copy import deepcopy
from dataclasses import dataclass

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.clusters.scheduling.sources.snapshot import decode
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.reasons import load_meanings
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.wait_reasons import needs_attention
from gitops_ctl.jobs.description import NOT_OBSERVED
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from tests.support.api import talos
from tests.support.api.documents import a_source, a_sync
from tests.support.api.model_deployments import build_deployment, build_role
from tests.support.api.network_controllers import a_controller, a_controller_config
from tests.support.api.proposals import a_proposal
from tests.support.api.rollouts import a_device, a_policy_snapshot, an_activation
from tests.support.api.telemetry import build_telemetry
from tests.support.api.topology import in_config_map
from tests.support.clusters.scheduling.objects import nodes, queue, queue_document
from tests.support.devices.config.configs import MOMENT, a_config
from tests.support.devices.upgrades.progress import a_moving_rollout, a_summary

NAMESPACE = "team-a"
COMMIT = "COMMIT"
"""Stands for the commit in a status."""


@dataclass
class Situation:
    """`cause` is what every output must name. `documents` is empty for a kind that no commit changes.

    `before` are the documents of the commit's parent.
    """

    cause: str
    documents: list
    objects: list
    sync_status: dict | None = None
    before: list | tuple = ()


def condition(status, reason, kind="Ready", generation=2):
    times = {"lastTransitionTime": MOMENT, "observedGeneration": generation}
    return {"type": kind, "status": status, "reason": reason, "message": f"because of {reason}", **times}


def live(document, *conditions, **status):
    """The object that the Sync made of a document, at its second generation."""
    obj = deepcopy(document)
    name = ObjectId.from_object(obj)
    owner = f"c/{NAMESPACE}/main/main:{name.group}/{name.kind}:{name.namespace}/{name.name}"
    annotations = {**obj["metadata"].get("annotations", {}), ANNOTATION_OWNER_ID: owner}
    obj["metadata"] |= {"generation": 2, "annotations": annotations}
    return {**obj, "status": {"observedGeneration": 2, "conditions": list(conditions), **status}}


def by_ready(document, *, fail, wait, others=(), changed=None, **status):
    """Situations of a kind that has a Ready condition. `fail` and `wait` are its status and reason, and a phase."""

    def build(cause, ready, **more):
        return Situation(cause, [changed or document], [live(document, ready, **{**status, **more}), *others])

    return {
        "fail": build(fail[1], condition(*fail[:2]), phase=fail[2:] and fail[2]),
        "wait": build(wait[1], condition(*wait[:2]), phase=wait[2:] and wait[2]),
        "stale": build(NOT_OBSERVED, condition("True", "Fine"), observedGeneration=1, phase="InSync"),
        "good": build("", condition("True", "InSync"), phase="InSync"),
    }


def of_config(kind):
    document = {**a_config(metadata={"namespace": NAMESPACE}, driftPolicy="revert"), "kind": kind}
    if kind != "IOSXEConfig":
        document["spec"] |= {"source": {"inline": {}}, **({"driver": "XE"} if kind == "DeviceConfig" else {})}

    def build(cause, state, reason, *conditions, **status):
        grant = {"generation": 2, "commit": COMMIT, "state": state, "reason": reason, "message": "", "since": MOMENT}
        return Situation(cause, [document], [live(document, *conditions, grant=grant, **status)])

    refused = {"generation": 2, "result": "Failed", "reason": "EditRefused", "at": MOMENT}
    failed = (condition("False", "EditRefused"), condition("True", "EditRefused", "Stalled"))
    fine = condition("True", "InSync")
    return {
        "fail": build("EditRefused", "Granted", "Completed", *failed, phase="Failed", outcome=refused),
        "wait": build("CanaryPending", "Waiting", "CanaryPending", condition("Unknown", "GrantPending")),
        "stale": build("PlanPending", "Waiting", "PlanPending", fine, phase="InSync", observedGeneration=1),
        "good": build("", "Granted", "Completed", fine, phase="InSync", outcome={"generation": 2, "result": "Applied"}),
    }


def of_device():
    broken = live(a_device(), condition("False", "LabelsMissing", "TopologyReady"), phase="Error")
    # A device has no progress of its own; its configuration has.
    return {**of_config("IOSXEConfig"), "fail": Situation("LabelsMissing", [], [broken])}


def of_rollout():
    def build(cause, *conditions, spec=(), **status):
        rollout = a_moving_rollout(effectivePolicy={"epoch": 1, "policy": a_policy_snapshot()})
        rollout["spec"] |= spec
        document = {name: value for name, value in rollout.items() if name != "status"}
        document["metadata"] = {"namespace": NAMESPACE, "name": rollout["metadata"]["name"]}
        return Situation(cause, [document], [live(rollout, *conditions, **{**rollout["status"], **status})])

    done = {"phase": "Succeeded", "targets": [a_summary(number, "Succeeded") for number in range(1, 6)], "message": ""}
    return {
        "fail": build("TargetFailed", condition("False", "TargetFailed"), phase="Failed", message="TargetFailed: sw1"),
        "wait": build("AdmissionBlocked"),
        "stale": build("activation", spec={"activationApproval": an_activation()}, observedGeneration=1, **done),
        "good": build("", **done),
    }


def of_operation():
    patched = talos.a_cluster(kubernetes={"version": "1.34.1"})
    operation = talos.an_operation(kind="kubernetes")

    def build(cause, ready, *conditions, phase):
        cluster = live(patched, ready, lock={"holder": "north-1", "kind": "kubernetes"})
        return Situation(cause, [patched], [cluster, live(operation, *conditions, phase=phase)])

    paused = condition("True", "NodeNotReady", "Paused")
    return {
        **of_cluster(),
        "fail": build("NodeNotReady", condition("False", "MaintenanceRunning"), paused, phase="Paused"),
        "wait": build("MaintenanceRunning", condition("Unknown", "MaintenanceRunning"), phase="Running"),
    }


def of_cluster(changed=None):
    ended = live(talos.an_operation(), condition("True", "Served", "Succeeded"), phase="Succeeded")
    states = {"fail": ("False", "ReplacementOff"), "wait": ("True", "HelmJobRunning")}
    return by_ready(talos.a_cluster(), **states, others=[ended], changed=changed)


def of_proposal():
    def build(cause, *conditions, **status):
        return Situation(cause, [], [live(a_proposal(), *conditions, **status)])

    # Its spec is the manager's own, so no result of it is outdated by a commit.
    waiting = build("Queued", condition("Unknown", "Queued"), phase="Pending")
    failed = build("PushRefused", condition("False", "PushRefused"), phase="Pending")
    return {
        "fail": failed,
        "wait": waiting,
        "stale": waiting,
        "good": build("", condition("True", "Merged"), phase="Merged"),
    }


def of_controller_config(changed=None, status=(), **spec):
    worker = live(a_controller(), condition("True", "Connected"), phase="Ready", worker={"readyReplicas": 1})
    states = {"fail": ("False", "ApplyFailed", "Failed"), "wait": ("False", "TaskRunning", "Waiting")}
    return by_ready(
        a_controller_config(mode="apply", **spec), **states, others=[worker], changed=changed, **dict(status)
    )


def of_queue():
    document = queue_document()

    def build(cause, status, reason, generation=2):
        obj = live(document, condition(status, reason, "TopologyReady", generation))
        obj["spec"] = queue(nodes("a"))["spec"]  # the manager writes the flavors, without which it admits nothing
        del obj["status"]["observedGeneration"]
        return Situation(cause, [document], [obj])

    return {
        "fail": build("QuotaInvalid", "False", "QuotaInvalid"),
        "wait": build("Migrating", "False", "Migrating"),
        "stale": build(NOT_OBSERVED, "True", "Ready", 1),
        "good": build("", "True", "Ready"),
    }


def of_plain_object():
    document = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop"}, "spec": {}}

    def build(cause, ready, **status):
        return Situation(cause, [document], [], {"conditions": [ready], "counts": {"unhealthy": 1}, **status})

    return {
        "fail": build("HealthCheckFailed", condition("False", "HealthCheckFailed")),
        "wait": build("Progressing", condition("Unknown", "Progressing")),
        "stale": build(NOT_OBSERVED, condition("True", "Succeeded"), observedGeneration=1),
        "good": build("", condition("True", "Succeeded"), counts={}),
    }


def a_config_map(namespace, name, data):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": namespace, "name": name}, "data": data}


def an_intent(site="north"):
    text = json.dumps({"demo": {"sites": {"name": site}, "wireless": {}}})
    return a_config_map(NAMESPACE, "intent", {"data": text})


def a_snapshot(revision="r1", rack="a"):
    text = json.dumps({"revision": revision, "nodes": {"gpu-1": {"example.net/rack": rack}}})
    return a_config_map(SNAPSHOT["namespace"], SNAPSHOT["name"], {"snapshot.yaml": text})


def of_topology(changed=None):
    return by_ready(
        in_config_map(),
        fail=("False", "SnapshotInvalid"),
        wait=("Unknown", "Reading"),
        changed=changed,
        lastSuccessfulRevision="r1",
        snapshotDigest=decode(a_snapshot()["data"]["snapshot.yaml"]).snapshot.digest,
        selectedNodes=1,
    )


SNAPSHOT = in_config_map()["spec"]["configMap"]["configMapRef"]
SITUATIONS = {
    "GitSource": by_ready(a_source(), fail=("False", "FetchFailed"), wait=("Unknown", "Verifying")),
    "Sync": by_ready(a_sync(), fail=("False", "ApplyRefused"), wait=("Unknown", "Progressing")),
    "a plain object": of_plain_object(),
    "TalosCluster": of_cluster(),
    "TalosMachine": of_cluster(talos.a_machine()),
    "TalosConfigPatch": of_cluster(talos.a_patch()),
    "TalosOperation": of_operation(),
    "Proposal": of_proposal(),
    "CiscoDevice": of_device(),
    **{kind: of_config(kind) for kind in ("IOSXEConfig", "IOSXRConfig", "DeviceConfig")},
    "NetworkController": by_ready(
        a_controller(), fail=("False", "AuthenticationFailed", "Error"), wait=("False", "Connecting", "Connecting")
    ),
    "NetworkControllerConfig": of_controller_config(),
    "the ConfigMap of a controller": of_controller_config(
        an_intent(),
        {"lastAppliedHash": digest({"sites": {"name": "north"}, "wireless": {}})},
        source={"configMapRef": {"name": "intent", "key": "data"}},
    ),
    "IOSXESoftwareRollout": of_rollout(),
    "IOSXETelemetry": by_ready(
        {**build_telemetry(), "metadata": {"namespace": NAMESPACE, "name": "counters"}},
        fail=("False", "StreamLost"),
        wait=("False", "Subscribing"),
    ),
    "ModelDeployment": by_ready(
        {**build_deployment(build_role("server")), "metadata": {"namespace": NAMESPACE, "name": "chat"}},
        fail=("False", "QueueMissing"),
        wait=("False", "Starting"),
    ),
    "TopologySource": of_topology(),
    "the ConfigMap of a topology": of_topology(a_snapshot()),
    "ClusterQueue": of_queue(),
}


def list_failing_objects(kind):
    """Yield the objects of a kind's failure once for each reason that the manual has for it, or that an error has."""
    failure = SITUATIONS[kind]["fail"]
    page = "IOSXEConfig" if kind in DEVICE_CONFIGS else kind
    reasons = {word for word, rows in load_meanings().items() if any(page in row.where for row in rows)}
    if kind in ("GitSource", "Sync", "IOSXEConfig"):
        reasons |= {code.reason for code in ErrorCode}
    texts = [json.dumps(failure.objects).replace(failure.cause, reason) for reason in sorted(reasons)]

    if kind in DEVICE_CONFIGS:
        # Besides a failed write, the worker may be unable to start one, and the manager may withhold the grant.
        (good,) = SITUATIONS[kind]["good"].objects
        blocked = [{"phase": "Pending", "conditions": [condition("False", reason)]} for reason in sorted(reasons)]
        grant = {**good["status"]["grant"], "state": "Waiting"}
        blocked += [
            {"grant": {**grant, "reason": reason, "message": reason}}
            for reason in sorted(filter(needs_attention, GrantReason))
        ]
        texts += [json.dumps([{**good, "status": good["status"] | status}]) for status in blocked]

    for number, text in enumerate(texts):
        for obj in json.loads(text.replace(NAMESPACE, f"{NAMESPACE}-{number}")):
            if "namespace" not in obj["metadata"]:
                obj["metadata"]["name"] += f"-{number}"
            yield obj
