"""A table format for admission tests of rollouts, upgrades, devices, Nodes, Leases and ServiceAccounts.

This module also has the allowed requests. Each row is sent as a dry run, so rows are independent.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from gitops_ctl.devices.model import names
from tests.support.api.devices import a_lock, a_preflight, a_sample
from tests.support.api.documents import DIGEST, MOMENT
from tests.support.api.rollouts import a_control, a_device, a_frozen_plan, a_recovery, a_rollout, an_approval
from tests.support.api.upgrades import a_manager_control, an_admission
from tests.support.cluster.plain_api import Reply
from tests.support.devices.upgrades.admission_policies import (
    AUTHOR,
    FOREIGN_LEASE,
    LEDGER,
    NETWORK,
    OPERATOR,
    POLICY,
    PolicyHarness,
    a_device_node,
    a_lease,
    a_pod,
    a_token_request,
    build_upgrade,
)

ROLLOUTS, UPGRADES, DEVICES = "iosxesoftwarerollouts", "iosxesoftwareupgrades", "ciscodevices"
Body = dict[str, Any] | Callable[[PolicyHarness], dict[str, Any]] | None
DELETE: Body = None


@dataclass(frozen=True)
class Row:
    """One request: the user, the target (`kind/name[/subresource]`, or `kind` to create), and any expected denial."""

    who: str
    what: str
    body: Body
    policy: str = ""
    says: str = ""

    def send(self, harness: PolicyHarness) -> Reply:
        """Send it as a dry run."""
        plural, _, rest = self.what.partition("/")
        name, _, subresource = rest.replace("NODE", harness.node).replace("HOST", harness.host).partition("/")
        path = f"{harness.path(plural, name)}{'/' + subresource if subresource else ''}?dryRun=All"
        client, body = harness[self.who], self.body(harness) if callable(self.body) else self.body
        if body is None:
            return client.delete(path)
        return client.post(path, body) if not name or subresource == "token" else client.merge(path, body)


def spec(**members: Any) -> dict[str, Any]:
    return {"spec": members}


def status(**members: Any) -> dict[str, Any]:
    return {"status": members}


def marks(**members: Any) -> dict[str, Any]:
    """Annotations of the topology; `_` in a name stands for `-`."""
    return {
        "metadata": {"annotations": {f"topology.cisco.vk/{key.replace('_', '-')}": v for key, v in members.items()}}
    }


def labels(**members: Any) -> dict[str, Any]:
    return {"metadata": {"labels": {key.replace("__", "/").replace("_", "."): v for key, v in members.items()}}}


def stop(revision: int, user: str = OPERATOR, **members: Any) -> dict[str, Any]:
    return spec(control=a_control(revision, requestedBy=user, **members))


def report(pod: str) -> Callable[[PolicyHarness], dict[str, Any]]:
    def body(harness: PolicyHarness) -> dict[str, Any]:
        journal = {"id": "5a0dd3a1-9f0c-4f1e-8f60-0d3ad0f3a6c1", "sequence": 0, "state": "Ready"}
        seen = {"podUID": harness.pods[pod], "observedRevision": DIGEST, "loadedAt": MOMENT}
        return status(workerReport={**seen, "materialValid": True, "journal": journal})

    return body


def sample(pod: str) -> Callable[[PolicyHarness], dict[str, Any]]:
    return lambda harness: status(healthObservation={"network": a_sample(workerPodUID=harness.pods[pod])})


def preflight(pod: str) -> Callable[[PolicyHarness], dict[str, Any]]:
    return lambda harness: status(preflight=[a_preflight(workerPodUID=harness.pods[pod])])


def asking(*without: str, **members: str) -> Callable[[PolicyHarness], dict[str, Any]]:
    """A worker takes the Lease for an upgrade and asks for maintenance."""

    def body(harness: PolicyHarness) -> dict[str, Any]:
        asked = {
            "request-version": "rollout-v1",
            "session-token": "0a" * 16,
            "requested-at": MOMENT,
            "operation-namespace": harness.namespace,
            "operation-name": "bound",
            "operation-uid": harness.uids["bound"],
            "control-revision": "0",
            "purpose": "SoftwareMutation",
            **{key.replace("_", "-"): value for key, value in members.items()},
        }
        kept = {f"{names.MAINTENANCE}{key}": value for key, value in asked.items() if key not in without}
        held = {"holderIdentity": f"software-upgrade/{harness.uids['bound']}", "leaseDurationSeconds": 3600}
        return {"metadata": {"annotations": kept}, "spec": held}

    return body


def letting_go() -> dict[str, Any]:
    """A worker resets the Lease to its initial state."""
    return {
        "metadata": {"annotations": {f"{names.MAINTENANCE}{member}": None for member in names.MAINTENANCE_FIELDS}},
        "spec": dict.fromkeys(("holderIdentity", "acquireTime", "renewTime")),
    }


def new_rollout(**blocks: Any) -> Callable[[PolicyHarness], dict[str, Any]]:
    return lambda harness: a_rollout(name="new", namespace=harness.namespace, **blocks)


def new_device(harness: PolicyHarness) -> dict[str, Any]:
    return a_device(name="new", namespace=harness.namespace)


def new_upgrade(harness: PolicyHarness) -> dict[str, Any]:
    return build_upgrade(harness, "new")


def build_partial_upgrade(harness: PolicyHarness) -> dict[str, Any]:
    obj = build_upgrade(harness, "new")
    del obj["metadata"]["annotations"][names.LEDGER_UID]
    return obj


def new_node(harness: PolicyHarness) -> dict[str, Any]:
    return a_device_node(harness, f"new-{harness.namespace}")


def half_a_node(harness: PolicyHarness) -> dict[str, Any]:
    obj = new_node(harness)
    del obj["metadata"]["annotations"][names.DEVICE_UID]
    return obj


def unmanaged_node(harness: PolicyHarness) -> dict[str, Any]:
    obj = new_node(harness)
    del obj["metadata"]["annotations"]
    return obj


def new_lease(harness: PolicyHarness) -> dict[str, Any]:
    return a_lease(harness, "new", purpose="device-mutation", account=NETWORK)


def for_pod(name: str = "") -> Callable[[PolicyHarness], dict[str, Any]]:
    return lambda harness: a_token_request(name, harness.uids.get(name, ""))


def a_deployment(account: str) -> dict[str, Any]:
    """A Deployment under an account."""
    mark = {"app": "worker"}
    template = {"metadata": {"labels": mark}, "spec": {**a_pod("x", account)["spec"]}}
    return {"metadata": {"name": "d"}, "spec": {"selector": {"matchLabels": mark}, "template": template}}


def a_token_secret(account: str) -> dict[str, Any]:
    """A Secret that the server would fill with a token for ever."""
    note = {"kubernetes.io/service-account.name": account}
    return {"metadata": {"name": "token", "annotations": note}, "type": "kubernetes.io/service-account-token"}


BEATS = status(
    conditions=[{"type": "Ready", "status": "True", "lastHeartbeatTime": MOMENT, "lastTransitionTime": MOMENT}]
)
GUARD = {"key": names.UNINITIALIZED, "value": "true", "effect": "NoSchedule"}
TAINTED = spec(taints=[GUARD, {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}])
SILENT = status(
    conditions=[{"type": "Ready", "status": "Unknown", "lastHeartbeatTime": MOMENT, "lastTransitionTime": MOMENT}]
)
DEVICE_STATUS = status(phase="Ready")
UPGRADE_STATUS = status(phase="Transferring")

ALLOWED: dict[str, Row] = {
    # What comes from Git.
    "a Sync requests a rollout": Row("applier", ROLLOUTS, new_rollout()),
    "a Sync approves": Row("applier", f"{ROLLOUTS}/campaign", spec(approval=an_approval())),
    "a Sync names the person": Row("applier", f"{ROLLOUTS}/campaign", stop(1, AUTHOR, pause=True)),
    "a Sync takes a recovery in": Row("applier", f"{ROLLOUTS}/campaign", spec(recovery=a_recovery())),
    "a Sync loosens with a larger revision": Row("applier", f"{ROLLOUTS}/campaign", stop(7, AUTHOR)),
    "a Sync removes a rollout": Row("applier", f"{ROLLOUTS}/campaign", DELETE),
    "a Sync makes a device": Row("applier", DEVICES, new_device),
    "a Sync moves a device": Row("applier", f"{DEVICES}/free", labels(topology_kubernetes_io__zone="hall-2")),
    "a person removes a free device": Row("person", f"{DEVICES}/free", DELETE),
    "a Sync changes the policy": Row("applier", f"configmaps/{POLICY}", {"data": {"policy.json": "{ }"}}),
    # The emergency stop.
    "a person with control pauses": Row("operator", f"{ROLLOUTS}/campaign", stop(1, pause=True)),
    "a person with control cancels": Row("operator", f"{ROLLOUTS}/campaign", stop(1, cancel=True, reason="smoke")),
    "a person with control pauses and cancels": Row(
        "operator", f"{ROLLOUTS}/campaign", stop(1, pause=True, cancel=True)
    ),
    "a person with control deletes a rollout": Row("operator", f"{ROLLOUTS}/campaign", DELETE),
    "a person annotates a rollout": Row("person", f"{ROLLOUTS}/campaign", {"metadata": {"annotations": {"note": "a"}}}),
    # Plain changes of devices.
    "a person changes an address": Row("person", f"{DEVICES}/free", spec(address="192.0.2.9")),
    "a person changes a plain label of a locked device": Row("person", f"{DEVICES}/locked", labels(note="b")),
    # The manager.
    "the manager makes a leaf": Row("manager", UPGRADES, new_upgrade),
    "the manager names another Pod of a leaf": Row("manager", f"{UPGRADES}/bound", marks(network_worker_pod_uid="p")),
    "the manager halts a leaf": Row("manager", f"{UPGRADES}/bound", marks(halted="true")),
    "the manager holds a reload back": Row("manager", f"{UPGRADES}/bound", marks(over_budget="1 of 1 unavailable")),
    "the manager grants": Row("manager", f"{UPGRADES}/bound/status", status(managerAdmission=an_admission("Granted"))),
    "the manager publishes a plan": Row("manager", f"{ROLLOUTS}/going/status", status(frozenPlan=a_frozen_plan())),
    "the manager locks a device": Row("manager", f"{DEVICES}/free/status", status(topologyLock=a_lock())),
    "the manager makes a Node": Row("manager", "nodes", new_node),
    "the manager guards a Node": Row("manager", "nodes/NODE", TAINTED),
    "the manager removes a Node": Row("manager", "nodes/NODE", DELETE),
    "the manager makes a Lease": Row("manager", "leases", new_lease),
    "the manager binds the ledger": Row("manager", f"configmaps/{POLICY}", marks(ledger_uid="u")),
    "the manager writes the ledger": Row("manager", f"configmaps/{LEDGER}", {"data": {"ledger.json": "{}"}}),
    "the manager makes a Deployment of a worker": Row("manager", "deployments", a_deployment(NETWORK)),
    "the manager frees a rollout": Row("manager", f"{ROLLOUTS}/going", {"metadata": {"finalizers": []}}),
    # The workers.
    "the network worker writes its leaf": Row("network worker", f"{UPGRADES}/bound/status", UPGRADE_STATUS),
    "the network worker reports": Row("network worker", f"{DEVICES}/locked/status", report("network worker")),
    "the network worker samples": Row("network worker", f"{DEVICES}/locked/status", sample("network worker")),
    "the network worker checks": Row("network worker", f"{DEVICES}/free/status", preflight("network worker")),
    "the network worker asks for maintenance": Row("network worker", "leases/mutation", asking()),
    "the network worker stores a step": Row("network worker", "leases/mutation", marks(write_step="x")),
    "the network worker lets go": Row("network worker", "leases/mutation", letting_go()),
    "the node worker beats": Row("app worker", "nodes/NODE/status", BEATS),
    "the node worker says its revision": Row(
        "app worker", "nodes/NODE/status", {**BEATS, **marks(worker_observed_revision=DIGEST)}
    ),
    "the node worker renews its Lease": Row("app worker", "leases/heartbeat", spec(holderIdentity="x")),
    # Kubernetes, and emergencies.
    "the node controller taints": Row("node-controller", "nodes/NODE", TAINTED),
    "the node controller says that a Node is silent": Row("node-controller", "nodes/NODE/status", SILENT),
    "the node controller names the architecture": Row(
        "node-controller", "nodes/NODE", {"metadata": {"labels": {"beta.kubernetes.io/arch": "amd64"}}}
    ),
    "the node controller gives an address range": Row(
        "node-controller", "nodes/NODE", spec(podCIDR="192.0.2.0/24", podCIDRs=["192.0.2.0/24"])
    ),
    "the ttl controller says how long to wait": Row(
        "node-controller", "nodes/NODE", {"metadata": {"annotations": {"node.alpha.kubernetes.io/ttl": "0"}}}
    ),
    "somebody takes a Lease that is none of a device": Row(
        "person", f"leases/{FOREIGN_LEASE}", spec(holderIdentity="x")
    ),
    "a kubelet gets a token for its Pod": Row("kubelet", f"serviceaccounts/{NETWORK}/token", for_pod("network-worker")),
    "a ReplicaSet makes a worker's Pod": Row(
        "replicaset-controller", "pods", lambda harness: a_pod("other", NETWORK, node=harness.host)
    ),
    "a person makes a Node that nobody manages": Row("person", "nodes", unmanaged_node),
    "a person gets a token of another account": Row("person", "serviceaccounts/default/token", for_pod()),
    "a person runs a Pod under another account": Row("person", "pods", a_pod("plain", "default")),
    "break-glass repairs the ledger": Row("keeper", f"configmaps/{LEDGER}", {"data": {"ledger.json": "{}"}}),
    "break-glass removes the ledger": Row("keeper", f"configmaps/{LEDGER}", DELETE),
    "a restore writes both halves of a leaf": Row(
        "restorer",
        f"{UPGRADES}/bound/status",
        {"status": {**UPGRADE_STATUS["status"], "managerControl": a_manager_control()}},
    ),
}
