"""API groups, labels, annotations, finalizers and field managers that gitops-ctl uses."""

from typing import Final

GROUP: Final = "gitops-ctl.dev"
VERSION: Final = "v1alpha1"
API_VERSION: Final = "gitops-ctl.dev/v1alpha1"

RBAC_GROUP: Final = "rbac.authorization.k8s.io"

ICHOR_GROUP: Final = "ichor.maesh.dev"
"""Group of the Talos kinds."""
ICHOR_API_VERSION: Final = "ichor.maesh.dev/v1alpha1"

WORKER_GROUP: Final = "worker.gpustack.ai"
"""Group of TopologySource."""
WORKER_API_VERSION: Final = f"{WORKER_GROUP}/v1alpha1"

CISCO_GROUP: Final = "cisco.vk"
"""Group of CiscoDevice."""
CISCO_API_VERSION: Final = f"{CISCO_GROUP}/v1alpha1"

OPS_GROUP: Final = "ops.cisco.vk"
"""Group of IOSXESoftwareRollout and IOSXESoftwareUpgrade."""

CONFIG_GROUP: Final = "config.cisco.vk"
"""Group of IOSXEConfig and IOSXRConfig."""
CONFIG_API_VERSION: Final = f"{CONFIG_GROUP}/v1alpha1"
DRIVER_BY_CONFIG_KIND: Final = {"IOSXEConfig": "XE", "IOSXRConfig": "XR", "DeviceConfig": ""}
"""The driver of each kind of device config. These kinds share their names. DeviceConfig has its driver in its spec."""

OWN_GROUPS: Final = frozenset({GROUP, ICHOR_GROUP, WORKER_GROUP, CISCO_GROUP, OPS_GROUP, CONFIG_GROUP})
"""Groups of all kinds that gitops-ctl defines."""

ANNOTATION_ALLOW_MASS_REMOVAL: Final = f"{CONFIG_GROUP}/allow-mass-removal"
"""On an IOSXEConfig: consent to remove many entries from the device; the value is the digest of the plan."""
ANNOTATION_ALLOW_MANAGEMENT_CHANGE: Final = f"{CONFIG_GROUP}/allow-management-change"
"""On an IOSXEConfig: consent to change a login, or the management path without a confirmed commit.

The value is the digest of the plan. For the first write of an object, it can be the digest of the spec.
"""
ANNOTATION_LEAVE_DELETED: Final = f"{CONFIG_GROUP}/leave-deleted-values"
"""On an IOSXEConfig: the values that were deleted before it was enforced stay on the device. Each answer has a new value."""
ANNOTATION_TAKES_OVER: Final = f"{CONFIG_GROUP}/takes-over"
"""On the IOSXEConfig of a renamed device: `NAME/UID` of the former object, whose record of the device it continues."""
ANNOTATION_ALLOW_OUTSIDE_WINDOW: Final = f"{CONFIG_GROUP}/allow-outside-window"
"""On an IOSXEConfig: the digest of a spec that may be written while the windows of its Sync are closed."""
ANNOTATION_ALLOW_OUTAGE: Final = f"{CONFIG_GROUP}/allow-outage"
"""On an IOSXEConfig: consent to the outages that its write causes; the value names them, and the spec."""
ANNOTATION_ALLOW_HALTED_CHANGE: Final = f"{CONFIG_GROUP}/allow-halted-change"
"""On an IOSXEConfig: consent to write a change that failed on another device; the value is the digest of the halt."""

ANNOTATION_CONFIRM_SWITCH: Final = f"{ICHOR_GROUP}/confirm-kube-proxy-switch"
"""On a TalosCluster: consent to a kube-proxy migration; the value is the target mode."""

ANNOTATION_HOLD: Final = f"{ICHOR_GROUP}/hold"
"""On a TalosMachine: `"true"` excludes the machine from operations."""

ANNOTATION_CORDONED_BY: Final = f"{ICHOR_GROUP}/cordoned-by"
"""On a Node of a Talos cluster: the TalosOperation that cordoned it for a reboot."""

LABEL_OWNER: Final = f"{GROUP}/owner"
"""Short hash of the owner ID, which informers select on."""

ANNOTATION_OWNER_ID: Final = f"{GROUP}/owner-id"
"""The owner ID and the identity of the annotated object."""

ANNOTATION_FIRST_UID: Final = f"{GROUP}/first-uid"
"""Set by a restore on an object whose UID is part of stored values: the UID that it had before any restore."""

ANNOTATION_RESTORED_AT: Final = f"{GROUP}/restored-at"
"""On a restored NetworkControllerConfig, until its Sync first applies it, and on kube-system: the backup's time."""

ANNOTATION_RESTORE_TIME: Final = f"{GROUP}/restore-time"
"""On kube-system: when the last backup was restored."""

HISTORY_IMPORT_SECRET: Final = "gitops-ctl-history-import"  # noqa: S105  a name
"""Carries the history from `restore` to the network worker, one part at a time."""

HISTORY_SECRET: Final = "gitops-ctl-history"  # noqa: S105  a name
"""In a namespace with devices: the credentials for the remote of the configuration history."""
HISTORY_LOCAL: Final = "local"
"""The value of `--history` that keeps the history without a remote."""
HISTORY_OFF_OPTION: Final = "off"
"""The value of `--history` that keeps none, also where it is on by default."""
ACTIVITY_SECRET: Final = "gitops-ctl-worker-activity"  # noqa: S105  a name
"""In a namespace with devices: the writes and checks that several network workers have under way."""

LOGIN_RECORD_SECRET: Final = "gitops-ctl-failed-logins"  # noqa: S105  a name
"""In a namespace with devices: the failed logins of each account, which the workers and the commands share."""

WORKER_KEY_SECRET: Final = "gitops-ctl-worker-key"  # noqa: S105  a name
"""The Secret of a device namespace in which the network worker keeps a copy of its key, for backups."""

ANNOTATION_INTRODUCED_BY: Final = f"{GROUP}/introduced-by"
"""Comma-separated `<verb>=<person>` pairs that record who introduced each authorizing field."""

ANNOTATION_INTRODUCED_COMMIT: Final = f"{GROUP}/introduced-commit"
"""Comma-separated `<verb>=<commit>` pairs, in the order of `introduced-by`."""

ANNOTATION_DECRYPTED: Final = f"{GROUP}/decrypted"
"""Marks a Secret that was decrypted. Its value salts the digest in the Inventory."""

ANNOTATION_HOOK: Final = f"{GROUP}/hook"
"""Set by a render on a hook that its Sync runs: `Run`, or `Random` if the chart renders it differently each time."""

ANNOTATION_HOOK_INSTALL: Final = f"{GROUP}/hook-install"
"""Set by a render on a hook that has other content at an install: the JSON merge patch that gives it. Never applied."""

ANNOTATION_HOOK_STEP: Final = f"{GROUP}/hook-step"
"""On the live object of a hook: identifies the step that applied it."""

ANNOTATION_APPLY: Final = f"{GROUP}/apply"
ANNOTATION_DEPENDS_ON: Final = f"{GROUP}/depends-on"
ANNOTATION_PRUNE: Final = f"{GROUP}/prune"
ANNOTATION_PROPAGATION: Final = f"{GROUP}/propagation"
ANNOTATION_RECREATE: Final = f"{GROUP}/recreate"
ANNOTATION_ALLOW_PRUNE: Final = f"{GROUP}/allow-prune"

ANNOTATION_ALLOW_NODE_DROP: Final = f"{GROUP}/allow-node-drop"
"""On a TopologySource: consent to a revision that removes many Nodes; the value is the digest of the set."""
ANNOTATION_ALLOW_DRAIN: Final = f"{GROUP}/allow-drain"
"""On a managed ClusterQueue: consent to one drain that evicts; the value is the digest of the plan."""
ANNOTATION_DRAIN_WINDOW: Final = f"{GROUP}/drain-window"
"""On a managed ClusterQueue: the period `<start>/<end>` in which an evicting drain may start."""

ANNOTATION_ALLOW_CERTIFICATE: Final = f"{GROUP}/allow-certificate"
"""On a CiscoDevice: permits one install of its gNOI certificate; the value is the digest of the public material."""

ANNOTATION_SSH_PORT: Final = f"{GROUP}/ssh-port"
"""On a CiscoDevice: the port of its SSH server, for diagnostics and for the packages and files of Pods."""

ANNOTATION_RENAMED_FROM: Final = f"{GROUP}/renamed-from"
"""On a CiscoDevice: its former name, whose configuration history it continues."""

ANNOTATION_RELEASE_FROM: Final = f"{GROUP}/release-from"
"""On a CiscoDevice that was erased during its upgrade: the UID of the rollout that is to release it."""

ANNOTATION_CHECK_NAME: Final = f"{GROUP}/check-name"
"""On a second GitSource of a branch: ends the names of its commit statuses, so that they replace no others."""

ANNOTATION_REQUESTED_AT: Final = f"{GROUP}/requested-at"
"""Set in the cluster to request an immediate reconcile; any new value triggers one."""

REQUEST_WITHOUT_RETRY: Final = "follow-"
"""Prefix of a request that only asks for a fresh status, and so repeats no failed hook and no failed write to a device."""

REQUEST_FOR_SECRET: Final = f"{REQUEST_WITHOUT_RETRY}secret-"
"""Prefix of such a request to a device configuration, after a Secret that it uses has changed."""

RETRY_FOR_SECRET: Final = "secret-"  # noqa: S105  a prefix
"""Prefix of a request with a retry, which has replaced a request for a secret that is not sent yet."""

REQUEST_NOT_COMPARED: Final = "-not-compared"
"""Added to such a request in the status, while it is answered but the device was not compared with the secret."""

REQUEST_WITH_LOGIN: Final = "-retry-login"
"""Suffix of a request to a device configuration that also allows one login with a rejected password."""

ANNOTATION_PAUSES: Final = f"{GROUP}/pauses"
"""On a Sync, set in the cluster by `gitops-ctl pause`; see `api.write_holds`."""

ANNOTATION_WHY: Final = f"{GROUP}/why"
"""On a Proposal: a note from the requesting controller on what is waiting and what the merge will cause."""

ANNOTATION_REOPEN_AT: Final = f"{GROUP}/reopen-at"
"""On a Proposal, set in the cluster: any new value reopens a declined or reverted pull request."""

CONTROLLER_OWNED_KEYS: Final = frozenset(
    {LABEL_OWNER, ANNOTATION_OWNER_ID, ANNOTATION_INTRODUCED_BY, ANNOTATION_INTRODUCED_COMMIT}
)
"""Labels and annotations that the controller sets and that a manifest in Git must not have."""

CONSENT_ANNOTATIONS: Final = frozenset(
    {
        ANNOTATION_ALLOW_PRUNE,
        ANNOTATION_RECREATE,
        ANNOTATION_CONFIRM_SWITCH,
        ANNOTATION_ALLOW_NODE_DROP,
        ANNOTATION_ALLOW_DRAIN,
        ANNOTATION_DRAIN_WINDOW,
        ANNOTATION_ALLOW_MASS_REMOVAL,
        ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
        ANNOTATION_ALLOW_HALTED_CHANGE,
        ANNOTATION_ALLOW_OUTSIDE_WINDOW,
        ANNOTATION_ALLOW_OUTAGE,
    }
)
"""Annotations that carry a consent."""

APPLY_MODES: Final = ("Override", "IfNotPresent", "Ignore")
PROPAGATION_POLICIES: Final = ("Foreground", "Background", "Orphan")
PRUNE_DISABLED: Final = "disabled"

FINALIZER: Final = f"{GROUP}/finalizer"
FIELD_MANAGER: Final = "gitops-ctl"
"""Field manager of the objects that a Sync applies."""

CLI_MANAGER: Final = "gitops-ctl-cli"
"""The field manager of what a command writes."""

FIELD_MANAGER_STATUS: Final = "gitops-ctl-status"
"""Field manager of the status of the gitops-ctl.dev kinds."""

VERDICT_FIELD: Final = "verdict"
"""The field of a status that has what `gitops-ctl status` says of the object."""

FIELD_MANAGER_VERDICT: Final = "gitops-ctl-verdict"
"""Field manager of that field."""

FIELD_MANAGER_SCHEDULING: Final = "gitops-ctl-scheduling"
"""Field manager of the scheduling controllers, and of the initial hold on a queue that a Sync creates."""

FIELD_MANAGER_TOPOLOGY: Final = "gitops-ctl-topology"
"""Field manager of the managed topology controller: device Nodes, their labels and device status."""


FIELD_MANAGER_CONFIG: Final = "gitops-ctl-config"
"""Field manager of the grant in the status of an IOSXEConfig."""

FIELD_MANAGER_DEVICE_WORKER: Final = "gitops-ctl-device-worker"
"""Field manager of the device workers."""

FIELD_MANAGER_CNI: Final = "gitops-ctl-cni"
"""Field manager of the CNI controller."""

FIELD_MANAGER_CNI_WORKER: Final = "gitops-ctl-cni-worker"
"""Field manager of the cluster worker."""

LAST_STAGE: Final = "others"
"""The stage of the devices that none of a Sync's `stages` selects."""

SYSTEM_NAMESPACE: Final = "gitops-ctl-system"
RESTORE_HOLDER: Final = "gitops-ctl-restore/"
"""Starts the holder of the manager's Lease during a restore. The digest of the file follows."""
MOVED_HOLDER: Final = "gitops-ctl-moved"
"""The holder of the manager's Lease after `backup --move`."""

ADMISSION: Final = "gitops-ctl-admission"
"""Name of the ConfigMap with the account lists of the admission policies."""

MANAGER_ACCOUNT: Final = "gitops-ctl-manager"
"""Name of the manager's ServiceAccount."""

PRODUCT_MANAGER: Final = "gitops-ctl-install"
"""Field manager of the installed manifests."""

MANAGER_LEASE: Final = "gitops-ctl-manager"
"""Name of the manager's leader election Lease, by default in `SYSTEM_NAMESPACE`."""

POLICY_PATH: Final = ".gitops-ctl/trust.yaml"
"""Default path of the trust policy in a repository."""

# These are defined here and not with the model, so that `check` reads `spec.cni.helm` without importing pydantic.
CILIUM_DEFAULT_REPOSITORY: Final = "https://helm.cilium.io"
CILIUM_DEFAULT_RELEASE: Final = "cilium"

ANNOTATION_SAMPLE_ROUTING: Final = f"{CONFIG_GROUP}/sample-routing"
"""With `true` on a CiscoDevice, its network samples always have its routing neighbors."""

ANNOTATION_NODE: Final = f"{GROUP}/node"
"""On a CiscoDevice: when it has a Node. The default is `Always`."""
NODE_ALWAYS: Final = "Always"
NODE_WHEN_NEEDED: Final = "WhenNeeded"

ANNOTATION_SITE: Final = f"{CONFIG_GROUP}/site"
"""On a CiscoDevice: its site in the list that `onboard` read. It is only shown."""

ANNOTATION_MODEL: Final = f"{CONFIG_GROUP}/model"
"""On a CiscoDevice: the product ID of the chassis that has its serial number. It is only shown."""

ANNOTATION_FACTS: Final = f"{CONFIG_GROUP}/facts"
"""On a CiscoDevice: what the judge of outages needs of its settings, and its data cannot have. It is never written."""

ANNOTATION_TEXT_ONLY: Final = f"{CONFIG_GROUP}/text-only"
"""On a CiscoDevice: the lines of its `show running-config` that NETCONF hid from `onboard`, masked. It is only shown."""

ANNOTATION_NAC_SOURCE: Final = f"{CONFIG_GROUP}/nac-source"
"""The project that a file was resolved from, as a path relative to the directory of the file."""

DELIVERED: Final = "Delivered"
"""The condition of a GitSource that says whether its accepted commit has taken effect."""

RESOLVED_FILES_STALE: Final = "ResolvedFilesStale"
"""A condition of a GitSource, and its reason while it is true."""
CHECKING_RESOLVED_FILES: Final = "CheckingResolvedFiles"
RESOLVED_FILES_UNCHECKED: Final = "ResolvedFilesUnchecked"

PACKED_KEY: Final = "$packed"
"""The only key of `spec.source.inline` in a device configuration that is stored packed."""
CONDITION_PACKED_STORAGE: Final = "PackedStorage"
"""The condition, and its reason, with which a network worker asks for a configuration to be stored packed."""
ENV_PACKED_STORAGE: Final = "GITOPS_CTL_PACKED_STORAGE"
"""Is `true` for a network worker with packed storage."""
DEVICE_RECORDS: Final = "gitops-ctl-device-records"
"""The ConfigMap of the manager's namespace with the commit that each device has, and its last failure."""
PACKED_DEFAULT: Final = "gitops-ctl-packed-storage"
"""The name and component of the ConfigMap that turns packed storage on for a manager without an option for it."""
ANNOTATION_STORAGE_UNSET: Final = f"{GROUP}/packed-storage-unset"
"""On the Role for the device workers: the manager has no option for packed storage, so `onboard` may choose."""
MAX_EARLIER_HISTORY_LENGTH: Final = 16384
MAX_SETTLE_S: Final = 480
"""The longest time for which a network check waits after a write."""

ENV_DRIVERS: Final = "GITOPS_CTL_DRIVERS"
"""The enabled drivers of other packages, separated by commas."""

ENV_RENDER_PLUGINS: Final = "GITOPS_CTL_RENDER_PLUGINS"
"""The directory of render plugins. As a variable, it also reaches the manager that `up` starts."""

PRODUCT_BY_ADAPTER: Final = {"catalyst_center": "catalyst_center", "nexus_dashboard": "vxlan", "sdwan": "sdwan"}
"""The adapters for network controllers: the name of each one's package, and the top-level key of its data."""

OUR_GROUPS: Final = (GROUP, ICHOR_GROUP, WORKER_GROUP, CISCO_GROUP, OPS_GROUP, CONFIG_GROUP)
