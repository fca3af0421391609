"""Compare the `kubeProxyReplacement` that Git has with the mode of a cluster.

Flux or Argo CD deploys Git's value again at any time, whatever Cilium runs with now. If that value is off while the
cluster has no kube-proxy, nothing serves Services. The steps of a migration, the cluster's Ready condition and the check
of a pull request all ask `GitMode.contradicts`. See docs/adr/0103-git-decides-about-cilium.md.
"""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.clusters.operations.model import Cluster, Mode
from gitops_ctl.clusters.operations.observed import ClusterProblem
from gitops_ctl.core.codes import ErrorCode

REPLACEMENT_OFF: Final = ErrorCode.REPLACEMENT_OFF.reason
NOT_READ: Final = "ValuesNotRead"
NEEDED: Final = "ReplacementNeeded"
"""The condition that a TalosCluster has while only Cilium can serve its Services."""

WAY_BACK: Final = (
    f"to go back to kube-proxy, set spec.cni.kubeProxy and the annotation {ANNOTATION_CONFIRM_SWITCH} of the "
    "TalosCluster to enabled; that migration restores kube-proxy first, and then asks for the values"
)


@dataclass(frozen=True, slots=True)
class GitMode:
    """The mode that Cilium's Helm values in Git ask for.

    Attributes:
        mode: None if it is not known. `detail` then says why, and otherwise where the value is.
        is_pending: the source cannot be read at present. Git may have either mode, so the cluster alone does not count.
        source: the name of the GitSource that was asked, if any.
        version: that of Cilium which the values deploy, or a range; empty if Git does not say.
    """

    mode: Mode | None = None
    detail: str = ""
    is_pending: bool = False
    source: str = ""
    version: str = ""

    def contradicts(self, wanted: Mode) -> bool:
        """Return True if the next deployment of the values would take the cluster out of the `wanted` mode."""
        return self.mode is wanted.other

    def check(self, wanted: Mode) -> ClusterProblem | None:
        """Return why Git is not known to agree with the `wanted` mode. None if it does, or has no readable value."""
        if self.is_pending:
            return ClusterProblem(NOT_READ, f"Cilium's values in Git are not read: {self.detail}")
        if not self.contradicts(wanted):
            return None
        if wanted is Mode.ENABLED:
            return ClusterProblem("ReplacementOnInGit", f"Git still has kubeProxyReplacement on, in {self.detail}")
        message = (
            f"Git has kubeProxyReplacement off, in {self.detail}; once that is deployed, nothing serves Services "
            "without kube-proxy"
        )
        return ClusterProblem(REPLACEMENT_OFF, message)

    @property
    def note(self) -> str:
        """What a status says if there is no value to compare with; otherwise empty."""
        if self.mode is not None or self.is_pending or not self.detail:
            return ""
        return f"only the cluster counts, and Cilium's values in Git are not compared with it: {self.detail}"


NO_GIT_MODE: Final = GitMode()
"""Stands in while nothing depends on the values, so that they are not read."""


def describe_unlocated(cluster: Cluster) -> GitMode | None:
    """Return the result for a cluster that names no values in Git, or None if it names some."""
    if cluster.helm is not None:
        return GitMode(detail="a Helm Job deploys Cilium", version=cluster.helm.agent_version)
    if cluster.locator is None:
        return GitMode(detail="spec.cni.values does not specify their location")
    return None


def check_replacement(git: GitMode) -> ClusterProblem | None:
    """Return why a cluster cannot rely on Cilium's replacement, with the remedy; None if it can."""
    problem = git.check(Mode.REPLACED)
    if problem is None or git.is_pending:
        return problem
    return ClusterProblem(problem.reason, f"{problem.message}; set it to true again; {WAY_BACK}")
