"""Install the chart with managed topology on a real API server, with one identity per role and objects to act on.

ServiceAccounts and users have their own certificates and the chart's roles, bound as an administrator would bind them.
The device workers have Pod-bound tokens requested by a kubelet. Only `admin` is a cluster administrator.
"""

import secrets
import ssl
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from gitops_ctl.devices.model import names
from gitops_ctl.server.cluster.control_plane import build_client_context
from tests.support.api.devices import a_health, a_lock, a_node_identity, a_session
from tests.support.api.rollouts import a_device, a_frozen_plan, a_rollout, a_target_status, an_upgrade
from tests.support.api.upgrades import an_admission
from tests.support.cluster.chart_install import CHART_LABEL, Installation, installed_chart
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.plain_api import PlainApi, Reply, install_crds
from tests.support.waiting import block_until

APP, NETWORK = "gitops-ctl-app-hosting", "gitops-ctl-network-management"
POLICY, LEDGER = "gitops-ctl-topology-policy", "gitops-ctl-topology-ledger"
FOREIGN_LEASE = "kept-by-somebody"
AUTHOR, OPERATOR, BREAKGLASS = "network-author@example.net", "operator@example.net", "ledger-keeper@example.net"
_RBAC = "/apis/rbac.authorization.k8s.io/v1"
_WRITE = ["get", "list", "watch", "create", "update", "patch", "delete"]
_DELEGATED = (
    "topology-author",
    "rollout-planner",
    "rollout-approver",
    "rollout-activator",
    "rollout-recoverer",
    "topology-policy-admin",
)


@dataclass(frozen=True)
class _Server:
    url: str
    ssl_context: ssl.SSLContext


@dataclass
class PolicyHarness:
    """The namespace, its objects, and a client for each role.

    Attributes:
        pods: UID of the Pod of each plane.
        uids: UID of each object that the set-up made.
    """

    installation: Installation
    clients: dict[str, PlainApi] = field(default_factory=dict)
    pods: dict[str, str] = field(default_factory=dict)
    uids: dict[str, str] = field(default_factory=dict)

    @property
    def namespace(self) -> str:
        return self.installation.namespace

    def __getitem__(self, role: str) -> PlainApi:
        return self.clients[role]

    def path(self, plural: str, name: str = "") -> str:
        """Where objects of a kind are."""
        group = {
            "ciscodevices": "/apis/cisco.vk/v1alpha1",
            "iosxesoftwarerollouts": "/apis/ops.cisco.vk/v1alpha1",
            "iosxesoftwareupgrades": "/apis/ops.cisco.vk/v1alpha1",
            "leases": "/apis/coordination.k8s.io/v1",
            "deployments": "/apis/apps/v1",
            "rolebindings": _RBAC,
        }.get(plural, "/api/v1")
        scope = "" if plural == "nodes" else f"/namespaces/{self.namespace}"
        return f"{group}{scope}/{plural}{'/' + name if name else ''}"

    @property
    def node(self) -> str:
        return f"device-{self.namespace}"

    @property
    def host(self) -> str:
        """The Node that the workers' Pods run on."""
        return f"host-{self.namespace}"

    def account(self, name: str) -> str:
        return f"system:serviceaccount:{self.namespace}:{name}"

    def made(self, role: str, plural: str, obj: dict[str, Any]) -> Reply:
        """Create an object that the test needs."""
        reply = _allowed(lambda: self[role].post(self.path(plural), obj))
        self.uids[obj["metadata"]["name"]] = reply.body["metadata"]["uid"]
        return reply

    def recorded(self, role: str, plural: str, name: str, **status: Any) -> None:
        """Write fields of a status that the test needs."""
        _allowed(lambda: self[role].merge(f"{self.path(plural, name)}/status", {"status": status}))


def _allowed(send: Callable[[], Reply], *, deadline_s: float = 30.0) -> Reply:
    """The answer once the server allows it: it follows roles, parameters and Pods that were made just before with some delay."""
    replies: list[Reply] = []

    def done() -> bool:
        replies.append(send())
        assert replies[-1].status in (200, 201, 403, 404), replies[-1].message
        return replies[-1].status < 300

    try:
        block_until(done, timeout_s=deadline_s)
    except AssertionError as error:
        raise AssertionError(replies[-1].message) from error
    return replies[-1]


@contextmanager
def open_policy_harness(control_plane: ControlPlaneHandle) -> Iterator[PolicyHarness]:
    """Set up everything, and remove it at the end. The policies take a moment to become effective."""
    with ExitStack() as stack:
        admin = PlainApi(control_plane)
        stack.callback(admin.close)
        install_crds(admin)
        namespace = f"adm-{secrets.token_hex(4)}"  # a name in a certificate has 64 characters
        assert admin.post("/api/v1/namespaces", {"metadata": {"name": namespace}}).status == 201
        stack.callback(_remove_the_rest, admin, namespace)
        values = {
            "tenants": [{"namespace": namespace, "serviceAccounts": ["applier", "planner"]}],
            "managedTopology": {"enabled": True, "namespaces": [namespace]},
            "admission": {"restorers": ["restorer@example.net"]},
        }
        harness = PolicyHarness(stack.enter_context(installed_chart(admin, namespace, values)), {"admin": admin})
        _identities(harness, control_plane, stack)
        _rights(harness)
        _workers(harness, control_plane, stack)
        _objects(harness)
        yield harness


def _identities(harness: PolicyHarness, control_plane: ControlPlaneHandle, stack: ExitStack) -> None:
    accounts = ("system:serviceaccounts", f"system:serviceaccounts:{harness.namespace}")
    people = {
        "manager": (harness.installation.manager, accounts),
        "applier": (harness.account("applier"), accounts),
        "planner": (harness.account("planner"), accounts),
        "unbound worker": (harness.account(NETWORK), accounts),
        "person": (AUTHOR, ()),
        "operator": (OPERATOR, ()),
        "keeper": (BREAKGLASS, ()),
        "restorer": ("restorer@example.net", ()),
        "kubelet": (f"system:node:{harness.host}", ("system:nodes",)),
    }
    for role, (user, groups) in people.items():
        context = build_client_context(control_plane.directory, control_plane.kubeconfig_for(user, groups))
        harness.clients[role] = PlainApi(_Server(control_plane.url, context))
        stack.callback(harness[role].close)
    for role in ("replicaset-controller", "node-controller", "generic-garbage-collector"):
        harness.clients[role] = harness["admin"].acting_as(
            f"system:serviceaccount:kube-system:{role}", "system:masters"
        )
        stack.callback(harness[role].close)


def _bind(harness: PolicyHarness, name: str, role: str, *users: str, everywhere: bool = False) -> None:
    subjects = [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user} for user in users]
    reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role}
    own = f"{harness.namespace}-{name}" if everywhere else name
    obj = {"metadata": {"name": own}, "roleRef": reference, "subjects": subjects}
    path = f"{_RBAC}/clusterrolebindings" if everywhere else harness.path("rolebindings")
    reply = harness["admin"].post(path, obj)
    assert reply.status == 201, reply.message


def _rights(harness: PolicyHarness) -> None:
    """Bind the roles as an administrator would. Users get every plain verb, so that only policies deny them."""
    suffix = harness.installation.suffix
    for role in _DELEGATED:
        _bind(harness, role, f"gitops-ctl-{role}{suffix}", harness.account("applier"))
    _bind(harness, "ledger", f"gitops-ctl-topology-ledger-breakglass{suffix}", BREAKGLASS)
    rules = [
        {"apiGroups": ["cisco.vk", "ops.cisco.vk"], "resources": ["*"], "verbs": _WRITE},
        {"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": _WRITE},
        {"apiGroups": ["apps"], "resources": ["deployments"], "verbs": _WRITE},
        {
            "apiGroups": [""],
            "resources": [
                "nodes",
                "nodes/status",
                "configmaps",
                "secrets",
                "pods",
                "pods/ephemeralcontainers",
                "serviceaccounts",
                "serviceaccounts/token",
            ],
            "verbs": _WRITE,
        },
    ]
    plain = f"{harness.namespace}-plain"
    assert harness["admin"].post(f"{_RBAC}/clusterroles", {"metadata": {"name": plain}, "rules": rules}).status == 201
    people = (AUTHOR, OPERATOR, "restorer@example.net", harness.account("planner"), harness.account(NETWORK))
    _bind(harness, "plain", plain, *people, everywhere=True)
    control = {"apiGroups": ["ops.cisco.vk"], "resources": ["iosxesoftwarerollouts"], "verbs": ["control"]}
    stop = f"{harness.namespace}-stop"
    assert (
        harness["admin"].post(f"{_RBAC}/clusterroles", {"metadata": {"name": stop}, "rules": [control]}).status == 201
    )
    _bind(harness, "stop", stop, OPERATOR)
    for worker, account, everywhere in (
        ("network-management-read-write", NETWORK, False),
        ("network-management-lease-read-write", NETWORK, False),
        ("network-management-global-read", NETWORK, True),
        ("app-hosting-read-write", APP, True),
        ("heartbeats", APP, False),
        ("app-hosting-device-read", APP, False),
    ):
        shipped = "network-management-lease-read-write" if worker == "heartbeats" else worker
        role = f"cisco-virtual-kubelet-{shipped}{suffix}"
        _bind(harness, worker, role, harness.account(account), everywhere=everywhere)


def _workers(harness: PolicyHarness, control_plane: ControlPlaneHandle, stack: ExitStack) -> None:
    """A Pod for each plane, made by a controller on a Node of its own, and the token that its kubelet gets for it."""
    host = {"metadata": {"name": harness.host, "labels": {CHART_LABEL: harness.namespace}}}
    assert harness["admin"].post("/api/v1/nodes", host).status == 201
    for role, account in (("app worker", APP), ("network worker", NETWORK), ("second worker", NETWORK)):
        if role != "second worker":
            harness.made("manager", "serviceaccounts", {"metadata": {"name": account}})
        name = role.replace(" ", "-")
        harness.made("replicaset-controller", "pods", a_pod(name, account, node=harness.host))
        harness.pods[role] = harness.uids[name]
        path, request = f"{harness.path('serviceaccounts', account)}/token", a_token_request(name, harness.uids[name])
        reply = _allowed(partial(harness["kubelet"].post, path, request))
        context = ssl.create_default_context(cafile=str(control_plane.directory.certs / "ca.crt"))
        harness.clients[role] = PlainApi(_Server(control_plane.url, context), token=reply.body["status"]["token"])
        stack.callback(harness[role].close)


def a_pod(name: str, account: str, *, node: str = "") -> dict[str, Any]:
    """A Pod under an account."""
    placed = {"nodeName": node} if node else {}
    container = {"name": "worker", "image": "gitops-ctl:test"}
    spec = {"serviceAccountName": account, "containers": [container], "tolerations": [{"operator": "Exists"}], **placed}
    return {"metadata": {"name": name}, "spec": spec}


def a_token_request(pod: str, uid: str) -> dict[str, Any]:
    """A request for a token for one Pod; without one it is bound to nothing."""
    bound = {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": pod, "uid": uid}} if pod else {}
    return {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {"audiences": [], **bound}}


def a_binding(harness: PolicyHarness, **members: str) -> dict[str, str]:
    """The annotations of an upgrade for the locked device."""
    result = {
        **dict.fromkeys(("campaign-uid", "plan-hash", "ledger-uid", "reservation-id", "device-uid", "node-uid"), "x"),
        "managed": "true",
        "campaign-namespace": harness.namespace,
        "campaign-name": "campaign",
        "device-namespace": harness.namespace,
        "device-name": "locked",
        "device-generation": "1",
        "node-name": harness.node,
        "worker-username": harness.account(NETWORK),
        "network-worker-username": harness.account(NETWORK),
        "network-worker-pod-uid": harness.pods["network worker"],
        "worker-protocol": "rollout-v1",
    }
    both = {**result, **{key.replace("_", "-"): value for key, value in members.items()}}
    return {f"topology.cisco.vk/{key}": value for key, value in both.items()}


def build_upgrade(harness: PolicyHarness, name: str, **members: str) -> dict[str, Any]:
    """An upgrade as the manager makes one."""
    obj = an_upgrade(name=name, namespace=harness.namespace)
    labels = {names.ROLLOUT_UID_KEY: "x"}
    metadata = {"annotations": a_binding(harness, **members), "labels": labels, "finalizers": [names.UPGRADE_FINALIZER]}
    return {**obj, "metadata": {**obj["metadata"], **metadata}}


def a_device_node(harness: PolicyHarness, name: str) -> dict[str, Any]:
    """A Node as the manager makes one."""
    marks = {
        names.MANAGED: "true",
        names.DEVICE_NAMESPACE: harness.namespace,
        names.DEVICE_NAME: "locked",
        names.DEVICE_UID: "x",
        names.WORKER_USERNAME: harness.account(APP),
        names.WORKER_PROTOCOL: names.PROTOCOL,
        names.APP_WORKER_USERNAME: harness.account(APP),
        names.APP_WORKER_POD_UID: harness.pods["app worker"],
        names.NETWORK_WORKER_USERNAME: harness.account(NETWORK),
    }
    labels = {
        CHART_LABEL: harness.namespace,
        names.PROVIDER: names.PROVIDER_APPHOSTING,
        names.NODE_TYPE: "virtual-kubelet",
    }
    taint = {"key": names.UNINITIALIZED, "value": "true", "effect": "NoSchedule"}
    return {"metadata": {"name": name, "labels": labels, "annotations": marks}, "spec": {"taints": [taint]}}


def a_lease(harness: PolicyHarness, name: str, *, purpose: str, account: str) -> dict[str, Any]:
    """A Lease as the manager makes one."""
    marks = {
        names.LEASE_PURPOSE: purpose,
        names.DEVICE_NAMESPACE: harness.namespace,
        names.WORKER_USERNAME: harness.account(account),
    }
    labels = {names.LEASE_DEVICE: "cvk-device-1", CHART_LABEL: harness.namespace}
    return {"metadata": {"name": name, "labels": labels, "annotations": marks}, "spec": {}}


def a_policy_map(content: str = "{}") -> dict[str, Any]:
    """The fleet policy, as a Sync applies it."""
    labels, marks = {names.COMPONENT: names.COMPONENT_POLICY}, {names.MANAGED_POLICY: "true"}
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": POLICY, "labels": labels, "annotations": marks},
        "data": {names.POLICY_KEY: content},
    }


def _objects(harness: PolicyHarness) -> None:
    """Create a rollout with a published plan; a locked device, a free one and one in a session; upgrades; a Node; Leases."""
    space = harness.namespace
    for name in ("campaign", "going"):
        harness.made("applier", "iosxesoftwarerollouts", a_rollout(name=name, namespace=space))
        finalizers = {"metadata": {"finalizers": [names.ROLLOUT_FINALIZER]}}
        _allowed(partial(harness["manager"].merge, harness.path("iosxesoftwarerollouts", name), finalizers))
    harness.recorded(
        "manager", "iosxesoftwarerollouts", "campaign", frozenPlan=a_frozen_plan(), targets=[a_target_status()]
    )
    for name in ("locked", "free", "busy"):
        obj = a_device(name=name, namespace=space, physicalIdentity=f"foc-{name}")
        labels = {"topology.kubernetes.io/zone": "hall-1", "note": "a"}
        harness.made("applier", "ciscodevices", {**obj, "metadata": {**obj["metadata"], "labels": labels}})
    identity = a_node_identity()
    health = a_health(network=None, acceptedNetwork=None)
    lock = a_lock(campaignNamespace=space, campaignName="campaign")
    harness.recorded(
        "manager", "ciscodevices", "locked", nodeIdentity=identity, topologyLock=lock, healthObservation=health
    )
    harness.recorded("manager", "ciscodevices", "busy", nodeIdentity=identity, maintenanceSession=a_session("Active"))
    for name, pod in (("bound", "network worker"), ("claimed", "network worker"), ("open", "network worker")):
        harness.made(
            "manager", "iosxesoftwareupgrades", build_upgrade(harness, name, network_worker_pod_uid=harness.pods[pod])
        )
        harness.recorded("manager", "iosxesoftwareupgrades", name, managerAdmission=an_admission("Pending"))
    harness.made("manager", "nodes", a_device_node(harness, harness.node))
    harness.made("manager", "leases", a_lease(harness, "mutation", purpose="device-mutation", account=NETWORK))
    harness.made("manager", "leases", a_lease(harness, "heartbeat", purpose="node-heartbeat", account=APP))
    harness.made("person", "leases", {"metadata": {"name": FOREIGN_LEASE}, "spec": {"holderIdentity": "somebody"}})


def _remove_the_rest(admin: PlainApi, namespace: str) -> None:
    """What has no namespace, and the namespace.  The policies are gone by now."""
    for name in (f"host-{namespace}", f"device-{namespace}"):
        admin.delete(f"/api/v1/nodes/{name}")
    for plural in ("clusterrolebindings", "clusterroles"):
        for obj in admin.get(f"{_RBAC}/{plural}").body["items"]:
            if obj["metadata"]["name"].startswith(f"{namespace}-"):
                admin.delete(f"{_RBAC}/{plural}/{obj['metadata']['name']}")
    for group, plural in (("ops.cisco.vk", "iosxesoftwarerollouts"), ("ops.cisco.vk", "iosxesoftwareupgrades")):
        directory = f"/apis/{group}/v1alpha1/namespaces/{namespace}/{plural}"
        for obj in admin.get(directory).body["items"]:
            # The server follows the removal of a policy a moment later, and a namespace that cannot end is asked to for the rest of the run.
            path = f"{directory}/{obj['metadata']['name']}"
            block_until(
                lambda path=path: admin.merge(path, {"metadata": {"finalizers": []}}).status in (200, 404), timeout_s=20
            )
    admin.delete(f"/api/v1/namespaces/{namespace}")
