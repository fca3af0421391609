"""Names on the Pods and Workloads of ModelDeployments. They are stored in clusters and must not change."""

from typing import Final

KIND: Final = "ModelDeployment"

JOINT_CHECK: Final = "gitops-ctl-joint-admission"
"""The name of the AdmissionCheck."""
JOINT_CONTROLLER: Final = "gitops-ctl.dev/joint-admission"

OWN_PREFIX: Final = "model.gitops-ctl.dev/"
DEPLOYMENT_LABEL: Final = f"{OWN_PREFIX}deployment"
ROLE_LABEL: Final = f"{OWN_PREFIX}role"
REPLICA_LABEL: Final = f"{OWN_PREFIX}replica"
PARKED: Final = f"{OWN_PREFIX}parked"
"""Annotation on a deactivated Workload. Its value is the attempt that was given up."""

KUEUE_PREFIX: Final = "kueue.x-k8s.io/"
GROUP_LABEL: Final = f"{KUEUE_PREFIX}pod-group-name"
"""Kueue gives the Workload of a Pod group the name of the group."""
MEMBER_LABEL: Final = f"{KUEUE_PREFIX}pod-group-pod-index"
GROUP_SIZE: Final = f"{KUEUE_PREFIX}pod-group-total-count"
GROUP_SERVING: Final = f"{KUEUE_PREFIX}pod-group-serving"
GROUP_WORKLOAD: Final = f"{KUEUE_PREFIX}is-group-workload"
POD_SET_NAME: Final = f"{KUEUE_PREFIX}role-hash"
PREFERRED_NODES: Final = "preferredDuringSchedulingIgnoredDuringExecution"
PREFERRED_TOPOLOGY: Final = f"{KUEUE_PREFIX}podset-preferred-topology"
UNCONSTRAINED_TOPOLOGY: Final = f"{KUEUE_PREFIX}podset-unconstrained-topology"
ADMISSION_GATE: Final = f"{KUEUE_PREFIX}admission"
