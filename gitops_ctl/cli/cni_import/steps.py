"""The steps of `gitops-ctl cni import`. Start at `ClusterImport.run`.

Each step skips what is done already, so running the command again completes an interrupted run.
"""

import os
import posixpath
import shlex
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.cli.cni_import.joining import (
    JoinedBranch,
    describe_system,
    find_joined_branch,
    get_sync_name,
    start_system,
)
from gitops_ctl.cli.cni_import.request import ImportRequest
from gitops_ctl.cli.commands.forge import ask_token, read_token, require_certificates
from gitops_ctl.cli.connection import run_async, run_with_client
from gitops_ctl.cli.onboard.system import choose_system
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.setup.options import SetupRequest
from gitops_ctl.cli.setup.repository import ImportedJob, RepositorySetup
from gitops_ctl.cli.tenant_options import GitAccess
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.documents.edit.location import scan_documents
from gitops_ctl.git.forge.address import parse_project_url
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.workflows.bootstrap.job_rights import TALOS_JOB
from gitops_ctl.workflows.checkout.cluster import read_checkout_cluster
from gitops_ctl.workflows.checkout.files import normalize_repository_path
from gitops_ctl.workflows.cni_import import documents, repository, values_source
from gitops_ctl.workflows.cni_import.cluster import FoundCluster, read_cluster
from gitops_ctl.workflows.cni_import.credentials import read_kubeconfig, read_talosconfig, require_same_ca
from gitops_ctl.workflows.cni_import.documents import ImportedCluster
from gitops_ctl.workflows.cni_import.readiness import wait_until_observed
from gitops_ctl.workflows.forge.access import ForgeAccess

_JOB: Final = ImportedJob(
    name="talos",
    namespace="talos",
    rights=TALOS_JOB,
    kinds=("TalosCluster", "TalosMachine"),
    verbs=("consent", "control", "install"),
    rules=documents.TALOS_RULES,
)


class ClusterImport:
    """One run of `cni import`. The constructor finds the checkouts, and the system that verifies the user's branch."""

    def __init__(self, request: ImportRequest) -> None:
        self._request = request
        self._clock = SystemClock()
        self._access: ForgeAccess | None = None
        self._patched_nodes: list[str] = []
        self._deployed, self._verified = repository.find_checkouts(request.directory, verified=request.checkout)
        self._is_new = not (self._verified / ".git").exists()

        # An earlier import keeps its own branch.
        self._joined = find_joined_branch(request, self._deployed) if self._is_new else None
        if self._joined:
            self._verified = self._deployed.checkout
            self._system = self._joined.system
            self._namespace = self._joined.namespace
            return

        if request.path:
            raise click.UsageError("--path is for a branch that gitops-ctl verifies already; omit it")
        self._system = choose_system(self._verified, kubeconfig=request.server_kubeconfig, context=None)
        recorded = None if self._is_new else read_checkout_cluster(self._verified)
        self._namespace = request.namespace or (recorded.namespace if recorded else _JOB.namespace)
        if recorded and (recorded.namespace, recorded.kubeconfig) != (self._namespace, self._system.kubeconfig):
            raise click.UsageError(
                f"{self._verified} belongs to the namespace {recorded.namespace} of {recorded.kubeconfig}; "
                "omit --namespace and --server-kubeconfig"
            )

    def run(self) -> None:
        cluster = self._read_cluster()
        if self._joined:
            cluster = self._joined.place(cluster, normalize_directory(self._request.path))
        if self._request.prints:
            echo(*documents.format_documents(documents.build_documents(cluster).values()).splitlines())
            return

        setup = self._commit_beside(self._joined, cluster) if self._joined else self._commit_apart(cluster)
        run_with_client(self._system.target, partial(self._install, setup, cluster))
        self._print_next_steps(cluster)

    def _commit_beside(self, joined: JoinedBranch, cluster: ImportedCluster) -> RepositorySetup:
        """Show the plan for a branch that is verified already, sign the commit there, and push it."""
        request = self._build_request(path=posixpath.dirname(cluster.file), url="")
        setup = RepositorySetup(request, replace(_JOB, name=get_sync_name(cluster)))
        run_with_client(self._system.target, partial(joined.connect, setup=setup))
        run_with_client(self._system.target, partial(self._require_same_ca, cluster))
        self._plan_files(setup, cluster)
        setup.plan_trust(proposed=joined.list_proposed(cluster))
        if cluster.found.cilium_namespace and not cluster.takes_pull_requests:
            _warn("the controller opens no pull request for Cilium's values until you run `gitops-ctl forge connect`")

        setup.confirm(self._describe_steps(setup, cluster))
        self._commit(setup, cluster)
        return setup

    def _commit_apart(self, cluster: ImportedCluster) -> RepositorySetup:
        """Try the forge, show the plan for a branch of its own, sign the commit there, and push it."""
        if self._system.has_stored_state():  # one that has never run is not started before the question
            start_system(self._system)
        url, push_url = self._choose_urls(cluster)

        with repository.open_verified_checkout(self._verified, self._deployed, push_url=push_url):
            setup = RepositorySetup(self._build_request(path=documents.DIRECTORY, url=url), _JOB)
            if self._access:
                setup.tenant = values_source.add_login(setup.tenant, self._access)
            if self._system.has_stored_state():
                run_with_client(self._system.target, setup.inspect)
                run_with_client(self._system.target, partial(self._require_same_ca, cluster))
            self._plan_files(setup, cluster)

            setup.confirm(self._describe_steps(setup, cluster))
            start_system(self._system)
            repository.link_checkouts(self._verified, self._deployed.checkout, url=url, push_url=push_url)
            self._commit(setup, cluster)
        return setup

    def _commit(self, setup: RepositorySetup, cluster: ImportedCluster) -> None:
        record = replace(self._system.build_record(self._namespace), is_pinned=True)
        setup.commit(f"Import the Talos cluster {cluster.name}", cluster=record)

    def _read_cluster(self) -> ImportedCluster:
        request = self._request
        file = request.talosconfig or Path.home() / ".talos/config"
        talosconfig = read_talosconfig(
            file, context=request.talos_context, endpoints=request.endpoints, now=self._clock.wall()
        )
        credentials = {"talosconfig": talosconfig.encode()}
        if request.kubeconfig:
            credentials["kubeconfig"] = read_kubeconfig(request.kubeconfig, context=request.context)

        echo(f"reading the cluster of the context {talosconfig.context} in {file}", err=True)
        found = run_async(read_cluster(talosconfig, credentials.get("kubeconfig"), clock=self._clock, warn=_warn))
        name = request.name or documents.derive_name(talosconfig.context)
        cluster = ImportedCluster(name, self._namespace, found, self._locate_values(found), credentials)
        echo(*_describe_cluster(cluster), err=True)
        return cluster

    def _locate_values(self, found: FoundCluster) -> str:
        given = normalize_repository_path(self._request.values) if self._request.values else ""
        if found.cilium_namespace:
            return documents.locate_values(repository.read_tracked_files(self._deployed.checkout), given, warn=_warn)
        if given:
            _warn("--values has no effect, because Cilium does not run in this cluster")
        return ""

    def _choose_urls(self, cluster: ImportedCluster) -> tuple[str, str]:
        """Return the URL at which the controller reads the repository, and that at which the user pushes to it."""
        request = self._request
        stored = None
        if self._system.has_stored_state():
            fetch = partial(values_source.fetch_stored_access, namespace=self._namespace, branch=self._deployed.branch)
            stored = run_with_client(self._system.target, fetch)

        remote = repository.read_push_url(self._deployed)
        derived = repository.derive_project_url(remote)
        earlier = stored.address.clone_url if stored and not self._is_new else ""
        project = request.url or earlier or derived
        if project and not request.no_forge:
            self._access = self._verify_access(parse_project_url(project), stored)
            url = self._access.address.clone_url
            return url, remote if derived else url

        if request.token_file or request.ca_file or self._system.local is None:
            raise click.UsageError("--token-file, --ca-file and --server-kubeconfig need a forge; name it with --url")
        if cluster.found.cilium_namespace:
            _warn(
                "without a forge there is no pull request; you change Cilium's values when a migration waits for them"
            )
        url = self._deployed.checkout.as_uri()
        return url, url

    def _verify_access(self, url: str, stored: ForgeAccess | None) -> ForgeAccess:
        if self._request.ca_file:
            require_certificates(self._request.ca_file)
        echo(f"reading the project {url}", err=True)
        request = values_source.ForgeRequest(
            url=url,
            branch=self._deployed.branch,
            ca_file=self._request.ca_file,
            token=read_token(self._request.token_file),
            ask_token=ask_token,
        )
        return run_async(values_source.verify_access(request, stored, clock=self._clock, warn=_warn))

    def _build_request(self, *, path: str, url: str) -> SetupRequest:
        return SetupRequest(
            directory=self._verified,
            path=path,
            namespace=self._namespace,
            key=self._request.key,
            confirmed=self._request.confirmed,
            timeout_s=self._request.timeout_s,
            url=url,
            git_access=GitAccess(),
        )

    def _plan_files(self, setup: RepositorySetup, cluster: ImportedCluster) -> None:
        declared = [(str(item.file), item.obj) for kind in _JOB.kinds for item in scan_documents(self._verified, kind)]
        setup.plan_files(documents.plan_new_files(cluster, declared, warn=_warn))
        patches = [item.obj for item in scan_documents(self._verified, "TalosConfigPatch")]
        self._patched_nodes = documents.list_patched_nodes(cluster, [*(obj for _, obj in declared), *patches])

    async def _require_same_ca(self, cluster: ImportedCluster, client: KubeClient) -> None:
        secret = await client.find(SECRET.path(cluster.namespace, f"{cluster.name}-talosconfig"))
        if secret and not self._request.new_ca:
            require_same_ca(secret, cluster.credentials["talosconfig"])

    def _describe_steps(self, setup: RepositorySetup, cluster: ImportedCluster) -> Iterator[str]:
        local = self._system.local
        where = describe_system(self._system)
        branch = self._deployed.branch
        if local and self._system.get_running_state() is None:
            yield f"start the local system in {local.path}"
        if self._is_new and not self._joined:
            yield f"create the branch {repository.BRANCH} in {self._verified}; {branch} stays as it is"
        yield from setup.describe(where)
        if self._patched_nodes:
            yield f"roll the patches in Git out to {format_list(self._patched_nodes)}, which may drain and reboot them"
        yield f"store the {' and the '.join(cluster.credentials)} of {cluster.name} in {where}, not in Git"
        if not self._joined:
            yield f"have {where} read {branch} for Cilium's values, and apply nothing of that branch"
        if self._access:
            yield f"let it open pull requests for {branch}, with the token and a signing key of its own"

    async def _install(self, setup: RepositorySetup, cluster: ImportedCluster, client: KubeClient) -> None:
        await setup.follow(client, secrets=documents.build_secrets(cluster))
        if not self._joined:
            branch = self._deployed.branch
            await values_source.apply_values_source(client, setup.tenant, branch=branch, access=self._access)
        echo("waiting for the cluster worker to read the machines", err=True)
        await wait_until_observed(client, cluster, timeout_s=self._request.timeout_s)

    def _print_next_steps(self, cluster: ImportedCluster) -> None:
        machines = pluralize(len(cluster.found.machines), "machine")
        effect = "The cluster was not changed."
        if self._patched_nodes:
            effect = (
                f"The patches are rolled out to {format_list(self._patched_nodes)}; `gitops-ctl follow` waits for that."
            )
        echo(f"Imported {cluster.name} with {machines} into {self._verified}. {effect}")
        if stopped := [machine.node for machine in cluster.found.machines if machine.is_off]:
            echo(f"Operations skip {format_list(stopped)}. When a machine is back, remove the hold from its file.")

        if cluster.found.mode == "replaced":
            echo("Cilium has replaced its kube-proxy already.")
        can_migrate = bool(cluster.found.cilium_namespace) and cluster.found.mode == "enabled"
        echo("To migrate it:" if can_migrate else "To patch its machines or upgrade Kubernetes:")
        if self._verified != Path.cwd():
            echo(f"  cd {shlex.quote(os.path.relpath(self._verified))}")
        if can_migrate:
            echo(f"  gitops-ctl cni kube-proxy replaced --cluster {cluster.name}")
        else:
            echo(f"  add spec.machineConfig or spec.kubernetes to {cluster.file}", "  gitops-ctl commit --push")


def _describe_cluster(cluster: ImportedCluster) -> Iterator[str]:
    found = cluster.found
    width = max(len(machine.node) for machine in found.machines)
    cni = f"kube-proxy is {found.mode}, Cilium runs in {found.cilium_namespace}"
    if not found.cilium_namespace:
        cni = "Cilium does not run, so it is imported for patches and upgrades only"
    yield f"{cluster.name} at {found.host}: {cni}"
    for machine in found.machines:
        yield f"  {machine.node:{width}}  {machine.role:12}  {machine.version or 'off':7}  {machine.route}"
    if cluster.values_path:
        yield f"Cilium's values: {cluster.values_path}"


def _warn(text: str) -> None:
    echo(f"note: {text}", err=True)
