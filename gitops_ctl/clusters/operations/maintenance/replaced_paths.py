"""The paths of a machine configuration whose value a patch replaces as a whole, in each release of Talos.

They are the fields with the tag `merge:"replace"`, or with such a `Merge` method, in pkg/machinery/config/types of
siderolabs/talos. A patch is appended to any other list, and merged into any other mapping. `[]` stands for an item.
"""

import re
from typing import Final

from gitops_ctl.clusters.operations.plan.versions import Triple

_ALWAYS: Final = re.compile(
    r"cluster\.network\.(podSubnets|serviceSubnets)|cluster\.apiServer\.auditPolicy|.*\.extraArgs\..*"
    r"|KubeNetworkConfig\.(podSubnets|serviceSubnets)|Kube(AuditPolicy|CredentialProvider|Authentication)Config\.configuration"
    r"|KubeStaticPodConfig\.pod|CRIBaseRuntimeSpecConfig\.overrides|BGPInstanceConfig\.(advertise|importRoutes|neighbors)"
    r"|NetworkRuleConfig\.(ingress|portSelector\.ports)|ImageVerificationConfig\.rules\[\]"
)

_SINCE: Final[dict[str, Triple]] = {
    "ResolverConfig.searchDomains.domains": (1, 14, 1),
    "CPUPartitionConfig.virtualMachines.slices": (1, 15, 0),
    "ContainerConfig.args": (1, 15, 0),
    "ContainerConfig.entrypoint": (1, 15, 0),
    "ContainerConfig.lifecycle.healthCheck": (1, 15, 0),
    "ContainerConfig.security.seccompProfile": (1, 15, 0),
    "KubeCredentialProviderConfig.configFiles": (1, 15, 0),
    "NetworkLinkIngressConfig.destinationAddresses": (1, 15, 0),
    "SeccompProfileConfig.profile": (1, 15, 0),
    "VirtualMachineConfig.cpu.topology.pinning.vcpus": (1, 15, 0),
    "VirtualMachineConfig.networking.interfaces": (1, 15, 0),
    "ContainerConfig.network.interfaces": (1, 16, 0),
}

OLDEST_RULES: Final[Triple] = (1, 14, 0)
NEWEST_RULES: Final = max(_SINCE.values())
"""The releases that replace the fewest and the most paths."""


def is_replaced(path: str, release: Triple) -> bool:
    """Return True if that release of Talos replaces the value at `path`."""
    if path in _SINCE:
        return release >= _SINCE[path]
    return _ALWAYS.fullmatch(path) is not None


def depends_on_release(path: str) -> bool:
    """Return True if only later releases replace the value at `path`."""
    return path in _SINCE
