"""Find the clusters without kube-proxy that a merge would harm: by a denied Cilium, or by turning its replacement off."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.clusters.operations.decode import parse_cluster
from gitops_ctl.clusters.operations.kube_proxy.denied_versions import list_declared_denials
from gitops_ctl.clusters.operations.kube_proxy.git_mode import NEEDED, WAY_BACK, GitMode
from gitops_ctl.clusters.operations.kube_proxy.helm.spec import parse_helm_spec
from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryOrigin
from gitops_ctl.clusters.operations.kube_proxy.values.model import ValuesLocator
from gitops_ctl.clusters.operations.kube_proxy.values.read_mode import read_git_mode
from gitops_ctl.clusters.operations.model import KIND, Cluster, Mode
from gitops_ctl.clusters.operations.summary import get_mode
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic

_VERSION_HINT: Final = "choose another version, or take the row out of spec.cni.deniedVersions in this pull request"


@dataclass(frozen=True, slots=True)
class ValuesSide:
    """One side of a merge: its files, and a TalosCluster as it is on that side."""

    files: Mapping[str, bytes]
    cluster: JsonObject

    def read_mode(self, origin: RepositoryOrigin) -> GitMode:
        if helm := parse_helm_spec(self.cluster):
            return GitMode(detail="a Helm Job deploys Cilium", version=helm.agent_version)
        locator = ValuesLocator.from_json(get_object(self.cluster, "spec", "cni", "values"))
        return read_git_mode(self.files, locator=locator, origin=origin)


def relies_on_replacement(cluster: JsonObject) -> bool:
    """Return True if a live or declared TalosCluster has no kube-proxy, or is on its way to that."""
    status = get_object(cluster, "status")
    if get_condition(status, NEEDED) is not None:
        return True
    # A check is not repeated when the cluster changes, so it must fail from the start of the migration.
    is_migrating = get_str(status, "lock", "kind") == KIND
    return get_mode(cluster) == Mode.REPLACED and (is_migrating or not status.get("conditions"))


def check_merge(before: ValuesSide, after: ValuesSide, origin: RepositoryOrigin) -> Iterator[Diagnostic]:
    """Yield what a merge does to the mode and the version of Cilium. What the base has already stops no merge."""
    old = before.read_mode(origin)
    new = after.read_mode(origin)
    cluster = parse_cluster(after.cluster)
    if new.mode is not Mode.REPLACED:
        yield from _check_mode(old, new, cluster.key.name)
    if new.version != old.version:
        yield from _check_version(new.version, cluster)


def _check_version(version: str, cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield an error for a denied version, or a warning if Git does not show which one is deployed."""
    start = f"cluster {cluster.key.name} has no kube-proxy or is losing it"
    for denial in list_declared_denials(cluster.denied, version):
        problem = Diagnostic(ErrorCode.WOULD_FAIL, f"{start}, and {denial.message}", "", hint=_VERSION_HINT)
        yield problem if denial.is_certain else replace(problem, severity="warning", hint="name one release in Git")


def _check_mode(old: GitMode, new: GitMode, name: str) -> Iterator[Diagnostic]:
    """Yield an error if the merge turns the replacement off, or a warning if it hides a value that was on."""
    danger = f"cluster {name} has no kube-proxy or is losing it, so nothing would serve its Services"
    if new.contradicts(Mode.REPLACED) and not old.contradicts(Mode.REPLACED):
        message = f"this turns kubeProxyReplacement off, in {new.detail}; {danger}"
        yield Diagnostic(ErrorCode.REPLACEMENT_OFF, message, "", hint=WAY_BACK)
    elif old.mode is Mode.REPLACED:
        message = f"kubeProxyReplacement can no longer be read: {new.detail}; make sure that it stays on: {danger}"
        yield Diagnostic(ErrorCode.REPLACEMENT_OFF, message, "", severity="warning")
