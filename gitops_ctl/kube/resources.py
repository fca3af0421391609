"""The Resource type, and the resources that gitops-ctl knows without discovery. No I/O."""

from dataclasses import dataclass, field
from typing import Final
from urllib.parse import quote

from gitops_ctl.api.names import (
    CISCO_GROUP,
    CONFIG_GROUP,
    GROUP,
    ICHOR_GROUP,
    OPS_GROUP,
    RBAC_GROUP,
    VERSION,
    WORKER_GROUP,
)
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, get_str

CRDS_PATH: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
KUEUE_GROUP: Final = "kueue.x-k8s.io"
KUEUE_VERSION: Final = "v1beta2"


@dataclass(frozen=True, slots=True)
class Resource:
    """The REST resource of one kind."""

    gvk: GroupVersionKind
    plural: str
    namespaced: bool
    verbs: frozenset[str] = field(default=frozenset(), compare=False)

    def path(self, namespace: str = "", name: str = "") -> str:
        """Return the path of the collection or of one object. `namespace` is ignored for cluster-scoped kinds."""
        group = self.gvk.group
        version = self.gvk.version
        root = f"/apis/{group}/{version}" if group else f"/api/{version}"
        scope = f"/namespaces/{quote(namespace, safe='')}" if self.namespaced and namespace else ""
        # Escape the name so that it is always one segment and cannot address another object or add a query.
        return f"{root}{scope}/{self.plural}/{quote(name, safe=':')}" if name else f"{root}{scope}/{self.plural}"


def _namespaced(group: str, version: str, kind: str, plural: str) -> Resource:
    return Resource(GroupVersionKind(group, version, kind), plural, namespaced=True)


def _cluster_scoped(group: str, version: str, kind: str, plural: str) -> Resource:
    return Resource(GroupVersionKind(group, version, kind), plural, namespaced=False)


# Kubernetes
CONFIG_MAP: Final = _namespaced("", "v1", "ConfigMap", "configmaps")
NAMESPACE: Final = _cluster_scoped("", "v1", "Namespace", "namespaces")
NODE: Final = _cluster_scoped("", "v1", "Node", "nodes")
PERSISTENT_VOLUME_CLAIM: Final = _namespaced("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims")
POD: Final = _namespaced("", "v1", "Pod", "pods")
SECRET: Final = _namespaced("", "v1", "Secret", "secrets")
SERVICE: Final = _namespaced("", "v1", "Service", "services")
SERVICE_ACCOUNT: Final = _namespaced("", "v1", "ServiceAccount", "serviceaccounts")
DAEMON_SET: Final = _namespaced("apps", "v1", "DaemonSet", "daemonsets")
DEPLOYMENT: Final = _namespaced("apps", "v1", "Deployment", "deployments")
LEASE: Final = _namespaced("coordination.k8s.io", "v1", "Lease", "leases")
CLUSTER_ROLE_BINDING: Final = _cluster_scoped(RBAC_GROUP, "v1", "ClusterRoleBinding", "clusterrolebindings")
ROLE: Final = _namespaced(RBAC_GROUP, "v1", "Role", "roles")
ROLE_BINDING: Final = _namespaced(RBAC_GROUP, "v1", "RoleBinding", "rolebindings")

# gitops-ctl
GIT_SOURCE: Final = _namespaced(GROUP, VERSION, "GitSource", "gitsources")
INVENTORY: Final = _namespaced(GROUP, VERSION, "Inventory", "inventories")
PROPOSAL: Final = _namespaced(GROUP, VERSION, "Proposal", "proposals")
SYNC: Final = _namespaced(GROUP, VERSION, "Sync", "syncs")

# Cisco devices
DEVICE: Final = _namespaced(CISCO_GROUP, "v1alpha1", "CiscoDevice", "ciscodevices")
IOSXE_TELEMETRY: Final = _namespaced(CONFIG_GROUP, VERSION, "IOSXETelemetry", "iosxetelemetries")
DEVICE_OPERATION: Final = _namespaced(OPS_GROUP, "v1alpha1", "DeviceOperation", "deviceoperations")
IOSXE_CONFIG: Final = _namespaced(CONFIG_GROUP, VERSION, "IOSXEConfig", "iosxeconfigs")
IOSXR_CONFIG: Final = _namespaced(CONFIG_GROUP, VERSION, "IOSXRConfig", "iosxrconfigs")
DEVICE_CONFIG: Final = _namespaced(CONFIG_GROUP, VERSION, "DeviceConfig", "deviceconfigs")
DEVICE_CONFIGS: Final = {resource.gvk.kind: resource for resource in (IOSXE_CONFIG, IOSXR_CONFIG, DEVICE_CONFIG)}
ROLLOUT: Final = _namespaced(OPS_GROUP, "v1alpha1", "IOSXESoftwareRollout", "iosxesoftwarerollouts")
UPGRADE: Final = _namespaced(OPS_GROUP, "v1alpha1", "IOSXESoftwareUpgrade", "iosxesoftwareupgrades")

# Network controllers
NETWORK_CONTROLLER: Final = _namespaced(CISCO_GROUP, VERSION, "NetworkController", "networkcontrollers")
NETWORK_CONTROLLER_CONFIG: Final = _namespaced(
    CONFIG_GROUP, VERSION, "NetworkControllerConfig", "networkcontrollerconfigs"
)

# Talos
TALOS_CLUSTER: Final = _namespaced(ICHOR_GROUP, VERSION, "TalosCluster", "talosclusters")
TALOS_MACHINE: Final = _namespaced(ICHOR_GROUP, VERSION, "TalosMachine", "talosmachines")
TALOS_CONFIG_PATCH: Final = _namespaced(ICHOR_GROUP, VERSION, "TalosConfigPatch", "talosconfigpatches")
TALOS_OPERATION: Final = _namespaced(ICHOR_GROUP, VERSION, "TalosOperation", "talosoperations")

# Topology-aware scheduling
ADMISSION_CHECK: Final = _cluster_scoped(KUEUE_GROUP, KUEUE_VERSION, "AdmissionCheck", "admissionchecks")
CLUSTER_QUEUE: Final = _cluster_scoped(KUEUE_GROUP, KUEUE_VERSION, "ClusterQueue", "clusterqueues")
RESOURCE_FLAVOR: Final = _cluster_scoped(KUEUE_GROUP, KUEUE_VERSION, "ResourceFlavor", "resourceflavors")
TOPOLOGY: Final = _cluster_scoped(KUEUE_GROUP, KUEUE_VERSION, "Topology", "topologies")
NODE_FEATURE: Final = _namespaced("nfd.k8s-sigs.io", "v1alpha1", "NodeFeature", "nodefeatures")
TOPOLOGY_SOURCE: Final = _cluster_scoped(WORKER_GROUP, "v1alpha1", "TopologySource", "topologysources")

# Model deployments
MODEL_DEPLOYMENT: Final = _namespaced(GROUP, VERSION, "ModelDeployment", "modeldeployments")
KUEUE_WORKLOAD: Final = _namespaced(KUEUE_GROUP, KUEUE_VERSION, "Workload", "workloads")
LOCAL_QUEUE: Final = _namespaced(KUEUE_GROUP, KUEUE_VERSION, "LocalQueue", "localqueues")
CSI_NODE: Final = _cluster_scoped("storage.k8s.io", "v1", "CSINode", "csinodes")
NODE_MODEL_STORE: Final = _cluster_scoped(WORKER_GROUP, "v1alpha1", "NodeModelStore", "nodemodelstores")
GPUSTACK_DEVICES: Final = _cluster_scoped(WORKER_GROUP, "v1alpha1", "Devices", "devices")


def is_own_crd(crd: JsonObject) -> bool:
    """Return True if an installed CRD is that of gitops-ctl. Every release has labeled its CRDs."""
    is_labeled = get_str(crd, "metadata", "labels", "app.kubernetes.io/part-of") == "gitops-ctl"
    return is_labeled or get_str(crd, "metadata", "name").endswith(f".{GROUP}")
