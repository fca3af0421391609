"""Labels, annotations and other well-known names of the managed topology.

The values are stored in clusters and hashed, so none may change. The first part is shared with cisco-virtual-kubelet.
The second part holds our own choices, which that project may define differently.
"""

from typing import Final

GROUP: Final = "cisco.vk"
OPERATIONS_GROUP: Final = "ops.cisco.vk"
DEVICE_KIND: Final = "CiscoDevice"
ROLLOUT_KIND: Final = "IOSXESoftwareRollout"
UPGRADE_KIND: Final = "IOSXESoftwareUpgrade"

# Label key prefixes.
TOPOLOGY: Final = "topology.cisco.vk/"
OPERATIONS: Final = "operations.cisco.vk/"
DISTRIBUTION: Final = "distribution.cisco.vk/"

# Rollout annotations that its upgrades inherit.
TRACEPARENT: Final = "cisco.vk/traceparent"
UPSTREAM_TRACEPARENT: Final = "cisco.vk/upstream-traceparent"
TRACESTATE: Final = "cisco.vk/tracestate"
TRACE_WINDOW_END: Final = "cisco.vk/trace-window-end"
LIFECYCLE_ID: Final = "cisco.vk/lifecycle-id"

# Labels.
MANAGED: Final = "topology.cisco.vk/managed"  # label on a CiscoDevice, annotation on a Node and an upgrade
REGION: Final = "topology.kubernetes.io/region"
ZONE: Final = "topology.kubernetes.io/zone"
IMAGE_FAMILY: Final = "operations.cisco.vk/image-family"
COHORT: Final = "operations.cisco.vk/qualification-cohort"
ROLLOUT_UID_KEY: Final = "topology.cisco.vk/campaign-uid"  # label and annotation on an upgrade
PURPOSE: Final = "cisco.vk/purpose"
PURPOSE_IMAGE_SOURCE: Final = "software-image-source"
LEASE_DEVICE: Final = "cisco.vk/device"
LEASE_FAMILY: Final = "cisco.vk/family"
COMPONENT: Final = "app.kubernetes.io/component"
COMPONENT_POLICY: Final = "topology-policy"
DEFAULT_POLICY_NAME: Final = f"gitops-ctl-{COMPONENT_POLICY}"
COMPONENT_LEDGER: Final = "topology-ledger"

# Identity labels of a Node.
HOSTNAME: Final = "kubernetes.io/hostname"
PLATFORM: Final = "platform"
PROVIDER: Final = "provider"
NODE_TYPE: Final = "type"
PLATFORM_XE: Final = "cisco-ios-xe"
PROVIDER_APPHOSTING: Final = "cisco-apphosting"
TYPE_VIRTUAL: Final = "virtual-kubelet"

# Annotations of the policy and ledger ConfigMaps.
MANAGED_POLICY: Final = "topology.cisco.vk/managed-policy"
ADMISSION_POLICY_PREFIX: Final = "topology.cisco.vk/admission-policy-prefix"
APP_HOSTING_ACCOUNT: Final = "topology.cisco.vk/app-hosting-service-account"
NETWORK_MANAGEMENT_ACCOUNT: Final = "topology.cisco.vk/network-management-service-account"
CONFIG_LEASE_NAMESPACE: Final = "topology.cisco.vk/config-lease-namespace"
LEDGER_UID: Final = "topology.cisco.vk/ledger-uid"  # also on an upgrade
MANAGED_LEDGER: Final = "topology.cisco.vk/managed-ledger"
POLICY_KEY: Final = "policy.json"
LEDGER_KEY: Final = "ledger.json"

# Node annotations.
DEVICE_NAMESPACE: Final = "topology.cisco.vk/device-namespace"  # also on an upgrade
DEVICE_NAME: Final = "topology.cisco.vk/device-name"  # also on an upgrade
DEVICE_UID: Final = "topology.cisco.vk/device-uid"  # also on an upgrade
NODE_UID: Final = "topology.cisco.vk/node-uid"  # also on an upgrade
WORKER_USERNAME: Final = "topology.cisco.vk/worker-username"  # Node: app account; upgrade: network account
WORKER_PROTOCOL: Final = "topology.cisco.vk/worker-protocol"  # also on an upgrade
WORKER_OBSERVED_REVISION: Final = "topology.cisco.vk/worker-observed-revision"
PROJECTED_KEYS: Final = "topology.cisco.vk/projected-keys"
PROJECTION_HASH: Final = "topology.cisco.vk/projection-hash"
MANAGED_TAINTS: Final = "topology.cisco.vk/managed-taints"
APP_WORKER_USERNAME: Final = "topology.cisco.vk/app-worker-username"  # also on an upgrade
APP_WORKER_POD_NAME: Final = "topology.cisco.vk/app-worker-pod-name"  # also on an upgrade
APP_WORKER_POD_UID: Final = "topology.cisco.vk/app-worker-pod-uid"  # also on an upgrade
NETWORK_WORKER_USERNAME: Final = "topology.cisco.vk/network-worker-username"  # also on an upgrade
NETWORK_WORKER_POD_NAME: Final = "topology.cisco.vk/network-worker-pod-name"  # also on an upgrade
NETWORK_WORKER_POD_UID: Final = "topology.cisco.vk/network-worker-pod-uid"  # also on an upgrade

# CiscoDevice annotations.
ADOPT_NODE_UID: Final = "topology.cisco.vk/adopt-node-uid"
APPROVE_RECLASSIFICATION: Final = "topology.cisco.vk/approve-reclassification-from"

# Upgrade annotations.
ROLLOUT_NAMESPACE_KEY: Final = "topology.cisco.vk/campaign-namespace"
ROLLOUT_NAME_KEY: Final = "topology.cisco.vk/campaign-name"
PLAN_HASH: Final = "topology.cisco.vk/plan-hash"
RESERVATION_ID: Final = "topology.cisco.vk/reservation-id"
DEVICE_GENERATION: Final = "topology.cisco.vk/device-generation"
NODE_NAME: Final = "topology.cisco.vk/node-name"
SOURCE_SECRET_UID: Final = "topology.cisco.vk/source-secret-uid"  # noqa: S105  names a Secret, holds none
APP_WORKER_CONFIG_REVISION: Final = "topology.cisco.vk/app-worker-config-revision"

# Lease annotations.
MAINTENANCE: Final = "topology.cisco.vk/maintenance-"
MAINTENANCE_FIELDS: Final = (
    "request-version",
    "session-token",
    "requested-at",
    "operation-namespace",
    "operation-name",
    "operation-uid",
    "control-revision",
    "purpose",
)
"""Annotation suffixes of a maintenance request; each follows `MAINTENANCE`."""
LEASE_PURPOSE: Final = "topology.cisco.vk/lease-purpose"
LEASE_WRITE_STEP: Final = "topology.cisco.vk/write-step"
"""A step of the last configuration write. It outlasts the hold, and only the network worker reads it."""
LEASE_NODE_HEARTBEAT: Final = "node-heartbeat"
LEASE_MUTATION: Final = "device-mutation"

# Workers.
WORKER_TEMPLATE_DIGEST: Final = "topology.cisco.vk/worker-template-digest"
ENV_MANAGED_TOPOLOGY: Final = "CISCO_VK_MANAGED_TOPOLOGY"
ENV_WORKER_NAMESPACE: Final = "CISCO_VK_WORKER_NAMESPACE"
ENV_WORKER_TEMPLATE_DIGEST: Final = "CISCO_VK_WORKER_TEMPLATE_DIGEST"

# Workloads.
DRAIN_SAFE: Final = "operations.cisco.vk/drain-safe"  # label of the Pods that a drain may evict

# Taint keys, values and effect.
UNINITIALIZED: Final = "topology.cisco.vk/uninitialized"
UNINITIALIZED_VALUE: Final = "true"
DEVICE_MAINTENANCE: Final = "cisco.vk/device-maintenance"
DEVICE_MAINTENANCE_VALUE: Final = "gnoi"
NO_SCHEDULE: Final = "NoSchedule"

# Finalizers and Leases.
ROLLOUT_FINALIZER: Final = "ops.cisco.vk/iosxesoftwarerollout-safety"
UPGRADE_FINALIZER: Final = "ops.cisco.vk/iosxesoftwareupgrade-cleanup"
DEVICE_FINALIZER: Final = "cisco.vk/device-cleanup"
DEVICE_KEY: Final = "cvk-device-"
FOREIGN_LEADER_LEASE: Final = "ciscodevice.cisco.vk"
HOLDER_UPGRADE: Final = "software-upgrade/"  # followed by the upgrade's UID
HOLDER_DRAIN: Final = "software-drain/"  # followed by the upgrade's UID
HOLDER_WRITE: Final = "device-write/"  # followed by the IOSXEConfig's UID
HOLDER_APP: Final = "app-write/"  # followed by the application and the step; does not taint the Node
HOLDER_ROTATION: Final = "worker-rotation"
MAX_LEASE_S: Final = 7 * 86400 + 26 * 3600

# Conditions of Nodes, devices and upgrades.
MANAGED_WRITER: Final = "CiscoVirtualKubeletManagedReady"
MANAGED_WRITER_REASON: Final = "StatusOnlyRolloutV1"
APP_INVENTORY: Final = "CiscoVirtualKubeletAppInventory"
NODE_IDENTITY_READY: Final = "NodeIdentityReady"
TOPOLOGY_READY: Final = "TopologyReady"
TOPOLOGY_INCOMPLETE: Final = "TopologyIncomplete"
TOPOLOGY_CONFLICT: Final = "TopologyConflict"
GNOI_READY: Final = "GNOIConfigurationReady"
MAINTENANCE_READY: Final = "MaintenanceReady"
REQUIRED_CONDITIONS: Final = (NODE_IDENTITY_READY, TOPOLOGY_READY, GNOI_READY)
"""A healthy device has each of these True for its current generation."""
MUTATION_SETTLED: Final = "DeviceMutationSettled"

# Protocols.
PROTOCOL: Final = "rollout-v1"
PROTOCOL_PACING: Final = "rollout-byte-pacing-v1"
PROTOCOL_EVIDENCE: Final = "rollout-network-evidence-v1"
PROTOCOL_STAGED: Final = "rollout-staged-activation-v1"
EXECUTION_MODEL: Final = "AtMostOnceV1"

# ---- Our own choices; cisco-virtual-kubelet may define these differently ----

PREPARED_UPGRADE_UID: Final = "topology.cisco.vk/prepared-upgrade-uid"  # the upgrade that prepared the device
PREPARED_RECEIPT_HASH: Final = "topology.cisco.vk/prepared-receipt-hash"  # the receipt being activated
ACTIVATION_HASH: Final = "topology.cisco.vk/activation-authorization-hash"  # hash of the activation approval
HALTED: Final = "topology.cisco.vk/halted"  # on a granted upgrade while its rollout has no accepted revision
OVER_BUDGET: Final = "topology.cisco.vk/over-budget"  # on a granted upgrade: the budget that blocks its reload
MUTATION_LEASE: Final = "device-disruptive-mutation"  # also hashed into the suffix of the Lease name
PROTECTION_REASONS: Final = ("CriticalService", "SingletonPath")  # no other reason is accepted
POLICY_SEMANTIC_FIELDS: Final = (
    "appHostingServiceAccountName",
    "networkManagementServiceAccountName",
    "configLeaseNamespace",
    "version",
    "fleetSelector",
    "requiredTopologyKeys",
    "projectedTopologyKeys",
    "globalMaxConcurrentTransfers",
    "globalMaxUnavailable",
    "domainMaxConcurrentTransfers",
    "domainMaxUnavailable",
    "healthFreshnessSeconds",
    "maxCampaignTargets",
    "maxActiveReservations",
    "maxLedgerBytes",
    "workloadDrain",
    "disruptionProtections",
    "riskGroups",
    "ledgerName",
)  # hash input, in this order
POLICY_STRUCTURAL_FIELDS: Final = (
    "version",
    "appHostingServiceAccountName",
    "networkManagementServiceAccountName",
    "configLeaseNamespace",
    "fleetSelector",
    "requiredTopologyKeys",
    "projectedTopologyKeys",
    "disruptionProtections",
    "riskGroups",
    "transferDomainKeys",
    "unavailableDomainKeys",
    "ledgerName",
)  # hash input, in this order
PROTECTION_FIELDS: Final = ("name", "reason", "selector")  # hash input, in this order
RESERVATION_FIELDS: Final = (
    "id",
    "campaignUID",
    "planHash",
    "policyUID",
    "policyVersion",
    "policyEpoch",
    "topologyLockID",
    "physicalID",
    "deviceUID",
    "nodeUID",
    "childNamespace",
    "childName",
    "domains",
    "riskGroups",
    "controlRevision",
    "childUID",
    "state",
    "drainSessionToken",
    "drainStartedAt",
    "drainCompletedAt",
)  # field order in the ledger
SAMPLE_FIELDS: Final = (
    "workerPodUID",
    "collectionStartedAt",
    "collectionEndedAt",
    "sampleSequence",
    "observedAt",
    "complete",
    "unknownReason",
    "producerRevision",
    "deviceIdentityHash",
    "interfaces",
    "neighbors",
    "otherHosts",
    "lastNeighbors",
    "addressing",
)  # hash input, in this order
SAMPLE_INTERFACE_FIELDS: Final = (
    "name",
    "operUp",
    "headroomPercent",
    "capacityBitsPerSecond",
    "ingressBitsPerSecond",
    "egressBitsPerSecond",
    "rateSource",
)  # hash input, in this order
SAMPLE_NEIGHBOR_FIELDS: Final = (
    "identity",
    "id",
    "interface",
    "routingDomain",
    "state",
    "source",
    "role",
    "serial",
    "addresses",
)  # hash input, in this order. No gate reads `remoteInterface` or `capability`, so they are left out too.
SAMPLE_ADDRESSING_FIELDS: Final = ("complete", "hostname", "addresses", "gateways")  # hash input, in this order
ACTIVATION_PROTOCOL: Final = "activation-approval-v1"
ACTIVATION_FIELDS: Final = (
    "protocol",
    "campaignUID",
    "planHash",
    "receipts",
    "notBefore",
    "notAfter",
    "approvedBy",
    "approvedAt",
)  # hash input of an activation approval, in this order
ACTIVATION_RECEIPT_FIELDS: Final = ("deviceUID", "upgradeUID", "receiptHash")  # hash input, in this order
ROLLOUT_ENDED_PHASES: Final = ("Succeeded", "Failed", "Cancelled")  # a rollout starts nothing more in these


def service_account_username(namespace: str, service_account: str) -> str:
    """Return the user name of a ServiceAccount."""
    return f"system:serviceaccount:{namespace}:{service_account}"


DEFAULT_HISTORY_SESSIONS: Final = 200
"""How many devices one network worker subscribes to. Each takes a connection and two threads."""
MAX_HISTORY_SESSIONS: Final = 1000
