"""Plans a namespace's workers: a ServiceAccount and RBAC objects for each type, and a Deployment for each worker.

Workers read Secrets through the API, so adding a device or rotating a Secret restarts nothing and changes only RBAC
objects.
"""

import enum
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import (
    ENV_DRIVERS,
    ENV_PACKED_STORAGE,
    HISTORY_IMPORT_SECRET,
    HISTORY_LOCAL,
    HISTORY_OFF_OPTION,
    HISTORY_SECRET,
    RBAC_GROUP,
)
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.encoding import sha256_json
from gitops_ctl.devices.model.health import DEFAULT_OBSERVATION_AGE_S
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.devices.nodes.deployments.rbac import PODS_ROLE
from gitops_ctl.devices.nodes.options import MAX_NETWORK_WORKERS, ManagedTopologyOptions, WorkerAccess
from gitops_ctl.kube.resources import (
    CLUSTER_ROLE_BINDING,
    DEPLOYMENT,
    PERSISTENT_VOLUME_CLAIM,
    ROLE,
    ROLE_BINDING,
    SERVICE_ACCOUNT,
    Resource,
)
from gitops_ctl.kube.worker_pod import ADDRESS_ARGS, GRACE_PERIOD_S, build_probes

_WORKER_COMMAND: Final = ("worker", "device")
OWNED: Final = {"app.kubernetes.io/managed-by": "gitops-ctl", "app.kubernetes.io/part-of": "managed-topology"}
"""Labels on all worker objects."""
PLANE_LABEL: Final = "app.kubernetes.io/component"
ACCOUNT_EPOCH: Final = "topology.cisco.vk/worker-account-epoch"
"""Annotation of a worker's ServiceAccount: the epoch in which it was created."""
ACCOUNT_WORKERS: Final = "topology.cisco.vk/network-workers"
"""Annotation of a network account: the number of workers that it was created for. Absent for one."""
SHARE_LABEL: Final = "topology.cisco.vk/worker-share"
"""Label of the Pods of one among several network workers, such as `2-of-3`.

It is in the Deployment's selector, which is immutable. So no manager can give a running Deployment other devices.
"""
JOURNAL_DIR: Final = "/var/lib/gitops-ctl/journal"
SPOOL_DIR: Final = "/var/cache/gitops-ctl/spool"
_IMAGE_CA_DIR: Final = "/etc/gitops-ctl/image-source-ca"
ROLE_PREFIX: Final = "cisco-virtual-kubelet-"
"""Prefix of the workers' ClusterRoles. Their names are shared with cisco-virtual-kubelet."""

NODE_LEASES: Final = "kube-node-lease"
"""Namespace of Node heartbeat Leases."""

_DEFAULTS: Final = ManagedTopologyOptions()
"""Also the worker's own defaults."""
_ALL: Final = WorkerShare()


class Plane(enum.StrEnum):
    """The type of a device worker: the node worker or the network worker."""

    NETWORK = "network"
    NODE = "node"


@dataclass(frozen=True, slots=True, kw_only=True)
class WorkerNamespace:
    """A namespace with devices.

    Attributes:
        accounts: each plane's ServiceAccount name, which is also the name of its first Deployment.
        secrets: the Secrets used by its devices, image sources and IOSXEConfigs.
        lease_namespace: holds the Leases of its devices.
        freshness_s: maximum evidence age under the fleet policy.
        app_nodes: the Nodes of its devices that host applications, or whose applications are being removed.
        epoch: identifies the admission policies that protect the accounts.
        network_workers: the number of network workers that run now, which may not be the configured one yet.
        device_count: its devices that the workers serve.
        is_growing: a device was added a short time ago.
        undoable_commit: a commit that its devices may be about to take back.
        needs_node_worker: False while a node worker that runs on demand has nothing to do.
        packs_by_default: the first `onboard` has chosen packed storage.
    """

    namespace: str
    accounts: Mapping[Plane, str]
    secrets: Collection[str]
    lease_namespace: str
    freshness_s: int = DEFAULT_OBSERVATION_AGE_S
    app_nodes: Collection[str] = ()
    epoch: str = ""
    network_workers: int = 1
    device_count: int = 0
    is_growing: bool = False
    undoable_commit: str = ""
    needs_node_worker: bool = True
    packs_by_default: bool = False

    @property
    def app_nodes_role(self) -> str:
        """The name of the Role that lists the Nodes on which the node worker may run Pods."""
        return f"{self.accounts[Plane.NODE]}-nodes"

    def list_shares(self, plane: Plane) -> list[WorkerShare]:
        """Return the number and total of each worker of one type. Only network workers can be more than one."""
        total = self.network_workers if plane is Plane.NETWORK else 1
        return [WorkerShare(number, total) for number in range(1, total + 1)]

    def format_worker(self, plane: Plane, share: WorkerShare) -> str:
        """Return the name of a worker's Deployment. That of the first never changes, so it keeps its journal."""
        return self.accounts[plane] + (f"-share-{share.number}" if share.number > 1 else "")


@dataclass(frozen=True, slots=True)
class DesiredObject:
    """An object that must exist, or must be absent if `manifest` is None."""

    resource: Resource
    namespace: str
    name: str
    manifest: JsonObject | None
    plane: Plane


def is_worker_object(live: JsonObject) -> bool:
    """Return True if the object has the labels that the manager gives to a worker's objects."""
    labels = get_object(live, "metadata", "labels")
    return all(labels.get(key) == value for key, value in OWNED.items())


def get_access(plane: Plane, options: ManagedTopologyOptions) -> WorkerAccess:
    """Return the access level that the options give to the network worker or to the node worker."""
    return options.network if plane is Plane.NETWORK else options.app_hosting


def has_pod(plane: Plane, options: ManagedTopologyOptions) -> bool:
    """Return True if this type of worker runs at its access level.

    A disabled one does not, and a read-only node worker has only an account.
    """
    access = get_access(plane, options)
    return access is WorkerAccess.READ_WRITE or (plane is Plane.NETWORK and access is WorkerAccess.READ_ONLY)


def has_lasting_node_worker(options: ManagedTopologyOptions) -> bool:
    """Return True if the node worker runs all the time, which Pods on devices need."""
    return has_pod(Plane.NODE, options) and not options.node_worker_on_demand


def desired_objects(tenant: WorkerNamespace, options: ManagedTopologyOptions) -> tuple[DesiredObject, ...]:
    """Return the accounts, RBAC objects, volume claims and Deployments of a namespace's workers, in apply order.

    An object that must be absent, such as one of a disabled worker, has no manifest.
    """
    objects: list[DesiredObject] = []
    for plane in Plane:
        objects += _plane_objects(
            tenant, plane, options, exists=get_access(plane, options) is not WorkerAccess.DISABLED
        )
    objects += _app_hosting_objects(tenant, options)
    order = (SERVICE_ACCOUNT, ROLE, ROLE_BINDING, CLUSTER_ROLE_BINDING, PERSISTENT_VOLUME_CLAIM, DEPLOYMENT)
    return tuple(sorted(objects, key=lambda item: order.index(item.resource)))


def plan_teardown(tenant: WorkerNamespace, options: ManagedTopologyOptions) -> tuple[DesiredObject, ...]:
    """Return the worker objects to delete from a namespace without devices, in reverse apply order.

    The journal's volume claim is kept: its record of what was sent is needed if a device returns or is replaced.
    """
    gone = (item for item in desired_objects(tenant, options) if item.resource is not PERSISTENT_VOLUME_CLAIM)
    return tuple(reversed([replace(item, manifest=None) for item in gone]))


def _plane_objects(
    tenant: WorkerNamespace, plane: Plane, options: ManagedTopologyOptions, *, exists: bool
) -> Iterable[DesiredObject]:
    account = tenant.accounts[plane]
    namespace = tenant.namespace

    def build(
        resource: Resource, name: str, body: JsonObject, *, keep: bool = exists, at: str = namespace
    ) -> DesiredObject:
        return _build_object(resource, at, name, plane, body if keep else None)

    shares = tenant.list_shares(plane)
    workers = {ACCOUNT_WORKERS: str(len(shares))} if len(shares) > 1 else {}
    stamp: JsonObject = {"annotations": {ACCOUNT_EPOCH: tenant.epoch, **workers}}
    yield build(SERVICE_ACCOUNT, account, {"metadata": stamp, "automountServiceAccountToken": True})
    secrets = sorted({*tenant.secrets, *_list_history_secrets(plane, options)})
    has_secrets = exists and bool(secrets)
    rule = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"], "resourceNames": secrets}
    yield build(ROLE, f"{account}-secrets", {"rules": [rule]}, keep=has_secrets)
    binding = _build_binding("Role", f"{account}-secrets", tenant, account)
    yield build(ROLE_BINDING, f"{account}-secrets", binding, keep=has_secrets)
    for name, role, at in _role_bindings(tenant, plane, options):
        resource = ROLE_BINDING if at else CLUSTER_ROLE_BINDING
        yield build(
            resource, name, _build_binding("ClusterRole", f"{ROLE_PREFIX}{role}", tenant, account), at=at or namespace
        )
    is_needed = plane is Plane.NETWORK or tenant.needs_node_worker
    has_worker = exists and is_needed and has_pod(plane, options) and bool(options.worker_image)
    for share in shares:
        name = tenant.format_worker(plane, share)
        if plane is Plane.NETWORK and exists:
            # The journal outlives its worker, its plane and its last device. Only an administrator deletes it.
            yield build(PERSISTENT_VOLUME_CLAIM, f"{name}-journal", {"spec": _build_claim_spec(options)})
        yield build(DEPLOYMENT, name, {"spec": _build_deployment_spec(tenant, plane, options, share)}, keep=has_worker)


def _list_history_secrets(plane: Plane, options: ManagedTopologyOptions) -> tuple[str, ...]:
    if plane is not Plane.NETWORK or options.history in ("", HISTORY_OFF_OPTION):
        return ()
    return (HISTORY_IMPORT_SECRET,) if options.history == HISTORY_LOCAL else (HISTORY_IMPORT_SECRET, HISTORY_SECRET)


def _app_hosting_objects(tenant: WorkerNamespace, options: ManagedTopologyOptions) -> Iterable[DesiredObject]:
    """Yield the node worker's Role and bindings for hosting Pods. They are marked as absent unless they are needed."""
    account = tenant.accounts[Plane.NODE]
    namespace = tenant.namespace
    exists = bool(tenant.app_nodes) and has_lasting_node_worker(options)
    everywhere = f"{namespace}-{account}"
    nodes = tenant.app_nodes_role
    rule = {"apiGroups": [names.GROUP], "resources": ["nodes"], "verbs": ["host"]}
    pods = f"{ROLE_PREFIX}{PODS_ROLE}"
    leases = f"{ROLE_PREFIX}network-management-lease-read-write"
    bodies: tuple[tuple[Resource, str, str, JsonObject], ...] = (
        (ROLE, namespace, nodes, {"rules": [{**rule, "resourceNames": sorted(tenant.app_nodes)}]}),
        (ROLE_BINDING, namespace, nodes, _build_binding("Role", nodes, tenant, account)),
        (
            ROLE_BINDING,
            tenant.lease_namespace,
            f"{everywhere}-leases",
            _build_binding("ClusterRole", leases, tenant, account),
        ),
        (CLUSTER_ROLE_BINDING, "", f"{everywhere}-pods", _build_binding("ClusterRole", pods, tenant, account)),
    )
    for resource, at, name, body in bodies:
        yield _build_object(resource, at, name, Plane.NODE, body if exists else None)


def _build_object(resource: Resource, at: str, name: str, plane: Plane, body: JsonObject | None) -> DesiredObject:
    """Return a worker's `DesiredObject` in the namespace `at`, with our labels. A `body` of None marks it as absent."""
    scope = {"namespace": at} if resource.namespaced else {}
    labels = {**OWNED, PLANE_LABEL: plane.value}
    head: JsonObject = {
        "apiVersion": resource.gvk.api_version,
        "kind": resource.gvk.kind,
        "metadata": {"name": name, **scope, "labels": labels, **get_object(body or {}, "metadata")},
    }
    return DesiredObject(resource, scope.get("namespace", ""), name, None if body is None else {**body, **head}, plane)


def _build_claim_spec(options: ManagedTopologyOptions) -> JsonObject:
    storage_class = {"storageClassName": options.worker_storage_class} if options.worker_storage_class else {}
    return {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, **storage_class}


def _role_bindings(
    tenant: WorkerNamespace, plane: Plane, options: ManagedTopologyOptions
) -> Iterable[tuple[str, str, str]]:
    """Yield each ClusterRole binding of one type of worker: its name, the role without prefix, and its namespace.

    The namespace is "" for a cluster-wide binding.
    """
    account = tenant.accounts[plane]
    suffix = _ROLE_SUFFIXES[get_access(plane, options)]
    everywhere = f"{tenant.namespace}-{account}"
    if plane is Plane.NODE:
        yield everywhere, f"app-hosting-{suffix}", ""
        yield f"{account}-devices", "app-hosting-device-read", tenant.namespace
        # The permission is limited to that namespace: a cluster-wide one would cover other programs' Leases.
        yield f"{everywhere}-heartbeats", f"network-management-lease-{suffix}", NODE_LEASES
        return
    yield f"{everywhere}-read", "network-management-global-read", ""
    yield account, f"network-management-{suffix}", tenant.namespace
    # All namespaces use the same account name, so a shared Lease namespace needs qualified binding names.
    leases = account if tenant.lease_namespace == tenant.namespace else everywhere
    yield f"{leases}-leases", f"network-management-lease-{suffix}", tenant.lease_namespace


_ROLE_SUFFIXES: Final = {
    WorkerAccess.READ_WRITE: "read-write",
    WorkerAccess.READ_ONLY: "read-only",
    WorkerAccess.DISABLED: "read-only",
}


def _build_binding(kind: str, name: str, tenant: WorkerNamespace, account: str) -> JsonObject:
    subject = {"kind": "ServiceAccount", "name": account, "namespace": tenant.namespace}
    return {"roleRef": {"apiGroup": RBAC_GROUP, "kind": kind, "name": name}, "subjects": [subject]}


def _build_deployment_spec(
    tenant: WorkerNamespace, plane: Plane, options: ManagedTopologyOptions, share: WorkerShare
) -> JsonObject:
    return {
        "replicas": 1,
        "strategy": {"type": "Recreate"},
        "selector": {"matchLabels": pod_labels(tenant.accounts[plane], plane, share)},
        "template": pod_template(tenant, plane, options, share, digest=desired_digest(tenant, plane, options, share)),
    }


def pod_labels(account: str, plane: Plane, share: WorkerShare = _ALL) -> dict[str, JsonValue]:
    """Return the labels of a worker's Pods. With the default `share`, they select all workers of that type."""
    own = {} if share == _ALL else {SHARE_LABEL: f"{share.number}-of-{share.total}"}
    return {**OWNED, PLANE_LABEL: plane.value, "app.kubernetes.io/instance": account, **own}


def count_workers(deployments: Iterable[JsonObject]) -> int:
    """Return the number of network workers that a namespace's Deployments were created for."""
    labels = (get_str(obj, "spec", "selector", "matchLabels", SHARE_LABEL) for obj in deployments)
    return max((parse_worker_count(label.rpartition("-")[2]) for label in labels), default=1)


def parse_worker_count(text: str) -> int:
    """Parse a number of workers, and limit it to the range 1 to `MAX_NETWORK_WORKERS`. Any other text gives 1."""
    return min(max(int(text), 1), MAX_NETWORK_WORKERS) if text.isdecimal() else 1


def desired_digest(
    tenant: WorkerNamespace, plane: Plane, options: ManagedTopologyOptions, share: WorkerShare = _ALL
) -> str:
    """Return the digest of a worker's desired Pod template."""
    return template_digest(pod_template(tenant, plane, options, share))


def pod_template(
    tenant: WorkerNamespace,
    plane: Plane,
    options: ManagedTopologyOptions,
    share: WorkerShare = _ALL,
    *,
    digest: str = "",
) -> JsonObject:
    """Build a worker's Pod template. If `digest` is given, add it as an annotation and a variable."""
    mounts, volumes, arguments = _build_storage(tenant.format_worker(plane, share), plane, options)
    if get_access(plane, options) is WorkerAccess.READ_ONLY:
        arguments.append("--read-only")
    arguments += _build_option_args(tenant, plane, options)
    arguments += [] if share == _ALL else [f"--share={share.number}/{share.total}"]
    container: JsonObject = {
        "name": "worker",
        "image": options.worker_image,
        "args": [
            *_WORKER_COMMAND,
            f"--plane={plane.value}",
            f"--namespace={tenant.namespace}",
            f"--lease-namespace={tenant.lease_namespace}",
            *ADDRESS_ARGS,
            *arguments,
        ],
        **build_probes(),
        "env": _build_env(tenant, plane, digest, options),
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
        "volumeMounts": mounts,
    }
    pull_secrets: list[JsonValue] = [{"name": name} for name in options.worker_pull_secrets]
    # A block volume is mounted as root, so the journal is writable only through a group.
    group = {"fsGroup": options.worker_fs_group} if options.worker_fs_group else {}
    annotations = {"annotations": {names.WORKER_TEMPLATE_DIGEST: digest}} if digest else {}
    template: JsonObject = {
        "metadata": {"labels": pod_labels(tenant.accounts[plane], plane, share), **annotations},
        "spec": {
            "serviceAccountName": tenant.accounts[plane],
            "terminationGracePeriodSeconds": GRACE_PERIOD_S,
            "securityContext": {"runAsNonRoot": True, **group, "seccompProfile": {"type": "RuntimeDefault"}},
            **({"imagePullSecrets": pull_secrets} if pull_secrets else {}),
            "containers": [container],
            "volumes": volumes,
        },
    }
    return options.worker_pod.apply(template)


def _build_option_args(tenant: WorkerNamespace, plane: Plane, options: ManagedTopologyOptions) -> Iterable[str]:
    """Return a worker's arguments for the options that differ from their defaults.

    Defaults are left out, because every added argument restarts the Pod.
    """
    args = [f"--image-source-allow={network}" for network in options.image_source_allow]
    if plane is Plane.NODE:
        is_strict = tenant.freshness_s < DEFAULT_OBSERVATION_AGE_S
        # A heartbeat must be fresh when the snapshot is renewed, after a third of the limit, and stay so until the next
        # renewal.
        return args + ([f"--heartbeat-interval={tenant.freshness_s / 5:g}"] if is_strict else [])
    args += [f"--evidence-freshness={tenant.freshness_s}"] if tenant.freshness_s != DEFAULT_OBSERVATION_AGE_S else []
    args += [] if options.unsaved_blocks else ["--unsaved-configuration=warn"]
    args += [f"--worker-poll={options.worker_poll_s:g}"] if options.worker_poll_s != _DEFAULTS.worker_poll_s else []
    args += [f"--preflight-interval={options.preflight_s:g}"] if options.preflight_s != _DEFAULTS.preflight_s else []
    args += (
        [f"--history={options.history}", f"--history-sessions={options.history_sessions}"] if options.history else []
    )
    return args


def _build_storage(
    worker: str, plane: Plane, options: ManagedTopologyOptions
) -> tuple[list[JsonValue], list[JsonValue], list[str]]:
    """Return a worker's volume mounts, volumes and the arguments that name them.

    Only the network worker's journal is persistent.
    """
    mounts: list[JsonValue] = [{"name": "tmp", "mountPath": "/tmp"}]  # noqa: S108  the container's own
    volumes: list[JsonValue] = [{"name": "tmp", "emptyDir": {}}]
    arguments: list[str] = []
    if plane is Plane.NETWORK:
        mounts.append({"name": "journal", "mountPath": JOURNAL_DIR})
        volumes.append({"name": "journal", "persistentVolumeClaim": {"claimName": f"{worker}-journal"}})
        arguments.append(f"--journal-dir={JOURNAL_DIR}")
    mounts.append({"name": "spool", "mountPath": SPOOL_DIR})
    volumes.append({"name": "spool", "emptyDir": {}})
    arguments.append(f"--spool-dir={SPOOL_DIR}")
    if options.image_source_ca:
        # The volume is optional, so that a namespace without the ConfigMap still has a worker.
        volumes.append({"name": "image-source-ca", "configMap": {"name": options.image_source_ca, "optional": True}})
        mounts.append({"name": "image-source-ca", "mountPath": _IMAGE_CA_DIR, "readOnly": True})
        arguments.append(f"--image-source-ca-file={_IMAGE_CA_DIR}/ca.crt")
    return mounts, volumes, arguments


def _build_env(tenant: WorkerNamespace, plane: Plane, digest: str, options: ManagedTopologyOptions) -> list[JsonValue]:
    drivers = [{"name": ENV_DRIVERS, "value": ",".join(options.drivers)}] if options.drivers else []
    packs = tenant.packs_by_default if options.packed_storage is None else options.packed_storage
    packing = [{"name": ENV_PACKED_STORAGE, "value": "true"}] if packs and plane is Plane.NETWORK else []
    carried = [{"name": names.ENV_WORKER_TEMPLATE_DIGEST, "value": digest}] if digest else []
    return [
        {"name": names.ENV_MANAGED_TOPOLOGY, "value": "true"},
        {"name": names.ENV_WORKER_NAMESPACE, "value": tenant.namespace},
        *drivers,
        *packing,
        *carried,
    ]


def template_digest(template: JsonObject) -> str:
    """Hash a worker's Pod template, independent of field order. It must not carry its own digest yet."""
    return sha256_json(_sort_keys(template))


def _sort_keys(value: JsonValue) -> JsonValue:
    if isinstance(value, Mapping):
        return {name: _sort_keys(value[name]) for name in sorted(value)}
    if isinstance(value, (list, tuple)):
        return [_sort_keys(item) for item in value]
    return value


def get_template_digest(deployment: JsonObject) -> str:
    """Return the digest in a Deployment's Pod template."""
    return get_str(deployment, "spec", "template", "metadata", "annotations", names.WORKER_TEMPLATE_DIGEST)


def is_worker_pod(pod: JsonObject, account: str, plane: Plane) -> bool:
    """Return True if a Pod has the labels of this type of worker, and a ReplicaSet named `<account>-…` controls it."""
    labels = get_object(pod, "metadata", "labels")
    return all(labels.get(key) == value for key, value in pod_labels(account, plane).items()) and any(
        get_str(owner, "kind") == "ReplicaSet"
        and get_str(owner, "name").startswith(f"{account}-")
        and get_bool(owner, "controller")
        for owner in get_objects(pod, "metadata", "ownerReferences")
    )
