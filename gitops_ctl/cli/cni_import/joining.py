"""The part of `cni import` that puts the cluster on a branch which gitops-ctl verifies already."""

import posixpath
import sys
from dataclasses import dataclass, replace
from functools import partial

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.cni_import.request import ImportRequest
from gitops_ctl.cli.connection import run_async, run_with_client
from gitops_ctl.cli.onboard.system import TargetSystem, choose_system
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.setup.repository import RepositorySetup
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.progress import open_progress
from gitops_ctl.documents.edit.location import DocumentLocation, scan_documents
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.system import Provider, bring_up
from gitops_ctl.workflows.checkout.cluster import read_checkout_cluster
from gitops_ctl.workflows.checkout.repository import UserRepository
from gitops_ctl.workflows.cni_import.documents import ImportedCluster
from gitops_ctl.workflows.joining.followed import FollowedBranch, find_followed, find_secret_reader
from gitops_ctl.workflows.joining.second_source import fetch_second_source


@dataclass(frozen=True, slots=True)
class JoinedBranch:
    """A verified branch, the system that follows it, and the TalosClusters that it has."""

    repository: UserRepository
    system: TargetSystem
    followed: FollowedBranch
    namespace: str
    declared: tuple[DocumentLocation, ...]

    def place(self, cluster: ImportedCluster, directory: str) -> ImportedCluster:
        """Return the cluster as this branch gets it. By default its documents stay where they are."""
        if not directory and (known := self._find_file(cluster)):
            directory = posixpath.dirname(known)
        is_beside = self.namespace == self.followed.namespace
        return replace(
            cluster,
            directory=directory,
            values_source=self.followed.name if is_beside else get_sync_name(cluster),
            takes_pull_requests=self.followed.source.spec.proposer is not None,
        )

    def list_proposed(self, cluster: ImportedCluster) -> list[str]:
        """Return the files that the controller's pull requests change: Cilium's values, and the used consent."""
        if not cluster.found.cilium_namespace:
            return []
        values = cluster.values_path
        if values and (self.repository.checkout / values).is_dir():
            values = f"{values}/**"
        return [name for name in (values, self._find_file(cluster) or cluster.file) if name]

    def _find_file(self, cluster: ImportedCluster) -> str:
        files = (item.file for item in self.declared if item.id.name == cluster.name)
        return next((file.relative_to(self.repository.checkout).as_posix() for file in files), "")

    async def connect(self, client: KubeClient, setup: RepositorySetup) -> None:
        """Have `setup` use the branch's GitSource, or a copy of it if the cluster goes into another namespace."""
        if self.namespace != self.followed.namespace:
            setup.add_second_source(await fetch_second_source(client, self.followed, proposes=True))
            return

        if not self.declared and (sync := await find_secret_reader(client, self.followed)):
            raise Refused(
                f"it may run Pods in the namespace {self.namespace}, so its authors could read the talosconfig there",
                code=ErrorCode.USAGE,
                subject=f"Sync/{self.namespace}/{sync.metadata.name}",
                hint="choose a namespace of its own, such as with --namespace talos",
            )
        await setup.join(client, self.followed)


def get_sync_name(cluster: ImportedCluster) -> str:
    """Return the name of the cluster's own Sync. Its ServiceAccount's name is longer, and must be valid too."""
    return f"talos-{cluster.name}"[:47].rstrip("-")


def find_joined_branch(request: ImportRequest, repository: UserRepository) -> JoinedBranch | None:
    """Return the checkout's branch if the system verifies it, unless the options ask for a branch of its own."""
    if request.checkout or repository.read_committed(POLICY_PATH) is None:
        return None

    system = choose_system(repository.checkout, kubeconfig=request.server_kubeconfig, context=None)
    recorded = read_checkout_cluster(repository.checkout)
    declared = tuple(scan_documents(repository.checkout, "TalosCluster"))
    wanted = request.namespace or next((item.id.namespace for item in declared), "")

    followed = None
    is_stopped = system.local is not None and system.get_running_state() is None
    if system.has_stored_state() and not (request.prints and is_stopped):
        start_system(system)
        preferred = wanted or (recorded.namespace if recorded else "")
        followed = run_with_client(system.target, partial(find_followed, repository=repository, namespace=preferred))
    if followed is None:
        if not request.prints:
            text = f"{repository.branch} has a trust policy, but {describe_system(system)} does not verify it"
            echo(f"note: {text}; to join it, name the system that does with --server-kubeconfig", err=True)
        return None

    has_forge = followed.source.spec.forge is not None
    if request.no_forge and has_forge:
        return None
    _report_forge_options(request, has_forge=has_forge)
    return JoinedBranch(repository, system, followed, wanted or followed.namespace, declared)


def _report_forge_options(request: ImportRequest, *, has_forge: bool) -> None:
    if not (request.url or request.token_file or request.ca_file):
        return
    if not has_forge:
        message = "gitops-ctl verifies this branch, and has no forge for it yet"
        hint = "run `gitops-ctl forge connect URL`, and then this command without --url, --token-file and --ca-file"
        raise Refused(message, code=ErrorCode.USAGE, hint=hint)
    echo("note: --url, --token-file and --ca-file have no effect, because the forge is connected already", err=True)


def describe_system(system: TargetSystem) -> str:
    """Return what the user calls the system."""
    return "the local system" if system.local else f"the server of {system.kubeconfig}"


def start_system(system: TargetSystem) -> None:
    """Start the local system with the options that it had, unless it runs. Any other system is left alone."""
    local = system.local
    if local is not None and system.get_running_state() is None:
        request = replace(SystemOptions.load(local).build_request(local.path), provider=Provider.PROCESSES)
        with open_progress(sys.stderr) as progress:
            run_async(bring_up(request, progress=progress, clock=SystemClock()))
