# This Source Code Form is subject to the terms of the Mozilla Public License, v. 2.0. If a copy of the MPL was not
# distributed with this file, You can obtain one at https://mozilla.org/MPL/2.0/.
"""The Kubernetes versions that each Talos release supports, and the settings that each Kubernetes release removes.

All numbers are minor versions. The facts are those that `talosctl upgrade-k8s` uses, from pkg/machinery/compatibility
in siderolabs/talos, and kubernetes/upgrade in siderolabs/go-kubernetes.
"""

from collections.abc import Mapping
from typing import Final

KUBERNETES_BY_TALOS: Final[Mapping[int, range]] = {
    11: range(29, 35),
    12: range(30, 36),
    13: range(31, 37),
    14: range(32, 38),
    15: range(33, 39),
}

REMOVED: Final[Mapping[int, Mapping[str, str]]] = {
    30: {
        "feature-gates": "ExpandedDNSConfig ExperimentalHostUserNamespaceDefaultingGate IPTablesOwnershipCleanup "
        "KubeletPodResources KubeletPodResourcesGetAllocatable MinimizeIPTablesRestore ProxyTerminatingEndpoints "
        "RemoveSelfLink",
        "enable-admission-plugins": "SecurityContextDeny",
    },
    31: {
        "feature-gates": "APIPriorityAndFairness CSINodeExpandSecret ConsistentHTTPGetHandlers "
        "DefaultHostNetworkHostPortsInPodTemplates ServiceNodePortStaticSubrange SkipReadOnlyValidationGCE",
        "kube-controller-manager": "horizontal-pod-autoscaler-downscale-delay horizontal-pod-autoscaler-upscale-delay "
        "volume-host-allow-local-loopback volume-host-cidr-denylist",
        "kubelet": "iptables-drop-bit iptables-masquerade-bit keep-terminated-pod-volumes",
    },
    32: {
        "feature-gates": "AllowServiceLBStatusOnNonLB CloudDualStackNodeIPs DRAControlPlaneController "
        "HPAContainerMetrics KMSv2 KMSv2KDF LegacyServiceAccountTokenCleanUp MinDomainsInPodTopologySpread "
        "NewVolumeManagerReconstruction NodeOutOfServiceVolumeDetach ServerSideApply ServerSideFieldValidation "
        "StableLoadBalancerNodeSet ValidatingAdmissionPolicy ZeroLimitedNominalConcurrencyShares",
    },
    33: {
        "feature-gates": "AppArmor AppArmorFields CPUManager DisableCloudProviders "
        "DisableKubeletCloudCredentialProviders JobPodFailurePolicy KubeProxyDrainingTerminatingNodes "
        "PDBUnhealthyPodEvictionPolicy PersistentVolumeLastPhaseTransitionTime VolumeCapacityPriority",
        "kube-apiserver": "cloud-config",
    },
    34: {
        "feature-gates": "DevicePluginCDIDevices LegacySidecarContainers PodDisruptionConditions",
        "kubelet": "cloud-config",
    },
    35: {
        "feature-gates": "SizeMemoryBackedVolumes UserNamespacesHostNetworkSupport",
        "kubelet": "pod-infra-container-image",
    },
    36: {
        "feature-gates": "CSIMigrationPortworx HonorPVReclaimPolicy InTreePluginPortworxUnregister "
        "WatchFromStorageWithoutResourceVersion",
    },
    37: {
        "feature-gates": "AnyVolumeDataSource DeclarativeValidationTakeover GangScheduling "
        "PreventStaticPodAPIReferences WorkloadAwarePreemption",
        "kubelet": "application-metrics-count-limit boot-id-file container-hints containerd containerd-namespace "
        "enable-load-reader event-storage-age-limit event-storage-event-limit global-housekeeping-interval "
        "log-cadvisor-usage machine-id-file storage-driver-buffer-duration storage-driver-db storage-driver-host "
        "storage-driver-password storage-driver-secure storage-driver-table storage-driver-user",
    },
}
"""For each release that can be upgraded to, what it removes: a component's flags, or the values of a flag."""
