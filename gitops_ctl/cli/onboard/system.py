"""The cluster in which `onboard` sets up the controller: the local system of `gitops-ctl up`, or that of --kubeconfig.

KUBECONFIG and ~/.kube/config are not used as defaults, since they may name a cluster that the user does not mean.
"""

import sys
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final, Literal, TypeAlias

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_STORAGE_UNSET
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.connection import ClusterTarget, connect, load_cluster_config
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.core.progress import open_progress
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.kubeconfig import read_current_context
from gitops_ctl.kube.resources import DEPLOYMENT, ROLE, SECRET
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.state import SystemDirectory, SystemState, default_directory
from gitops_ctl.server.system import Provider, bring_up, take_down
from gitops_ctl.workflows.bootstrap.install import (
    Tenant,
    fetch_installed_image,
)
from gitops_ctl.workflows.bootstrap.update import fetch_existing
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, choose_cluster, read_checkout_cluster
from gitops_ctl.workflows.checkout.scope import is_within
from gitops_ctl.workflows.doctor.check import CheckedInstallation, find_manager
from gitops_ctl.workflows.doctor.devices import DEVICE_WORKERS
from gitops_ctl.workflows.doctor.packing import check_packing
from gitops_ctl.workflows.onboarding.installation import LiveState
from gitops_ctl.workflows.onboarding.layout import RepositoryLayout
from gitops_ctl.workflows.onboarding.storage import is_installation_new

Workers: TypeAlias = Literal["devices", "controllers"]
_WORKER_NOUNS: Final = {"devices": "device", "controllers": "controller"}


@dataclass(frozen=True, slots=True)
class TargetSystem:
    """The cluster that `onboard` sets up: a kubeconfig and its context.

    Attributes:
        local: set only for the local system.
        workers: what is onboarded, and so which workers it needs.
    """

    kubeconfig: Path
    context: str
    local: SystemDirectory | None
    workers: Workers = "devices"

    @property
    def worker_noun(self) -> str:
        return f"{_WORKER_NOUNS[self.workers]} worker"

    def _get_served_namespace(self, state: SystemState | SystemOptions) -> str:
        return state.devices if self.workers == "devices" else state.controllers

    @property
    def target(self) -> ClusterTarget:
        return ClusterTarget(self.kubeconfig, self.context or None, "")

    def get_running_state(self) -> SystemState | None:
        """Return the state of the local system, or None if it is stopped or the target is another cluster."""
        state = self.local.state() if self.local else None
        return state if state and state.supervisor else None

    def has_stored_state(self) -> bool:
        """Return True if the system may hold objects already: any system but a local one that never ran."""
        return self.local is None or self.local.etcd.exists() or self.get_running_state() is not None

    def build_record(self, namespace: str) -> CheckoutCluster:
        return CheckoutCluster(self.kubeconfig, self.context, namespace)

    def describe_start(self) -> Iterator[str]:
        """Yield a phrase for the user if `start` would start or restart the local system."""
        if self.local is not None and (state := self.get_running_state()) is None:
            yield f"start the local system, which compares the {self.workers} with Git, in {self.local.path}"
        elif self.local is not None and state and not self._get_served_namespace(state):
            yield f"restart the local system with its {self.worker_noun}"

    async def start_if_stopped(self, namespace: str) -> None:
        """Start the local system if it is stopped. A running one is left alone, even without the worker."""
        if self.get_running_state() is None:
            await self.start(namespace)

    async def start(self, namespace: str) -> None:
        """Start the local system with the worker, or restart it to add the worker. For a cluster, do nothing.

        Its data and its other parts are kept.
        """
        if self.local is None:
            return
        earlier = SystemOptions.load(self.local)
        options = earlier
        if (state := self.get_running_state()) and not self._get_served_namespace(state) and state.kind == "processes":
            options = replace(options, nodes=state.nodes, audit=bool(state.audit_log), forge=bool(state.forge))
            options = replace(options, devices=state.devices, controllers=state.controllers)
            await take_down(self.local, purge=False)
        if self.workers == "devices":
            options = replace(options, devices=namespace).with_default_history(earlier)
        else:
            options = replace(options, controllers=namespace)
        request = replace(options.build_request(self.local.path), provider=Provider.PROCESSES)
        with open_progress(sys.stderr) as progress:
            await bring_up(request, progress=progress, clock=SystemClock())
        options.save(self.local)

    async def fetch_advice(self, client: KubeClient, namespace: str) -> list[str]:
        """Return the advice of `doctor` on packed storage, or why there is none."""
        format_command = self.local.format_command if self.local else None
        try:
            installation = CheckedInstallation(client, namespace, "", await find_manager(client), format_command)
            workers = await installation.list_objects(DEPLOYMENT, labels=DEVICE_WORKERS)
            findings = await check_packing(installation, workers)
        except GitopsError as error:
            return [f"it is not known whether packed storage would make changes faster: {error.message}"]
        return [f"{finding.message}: {finding.fix}" for finding in findings if not finding.subject]

    async def fetch_state(self, tenant: Tenant) -> LiveState:
        """Read the GitSource, the Sync and the Secrets from the running system, and whether gitops-ctl is installed."""
        config = await load_cluster_config(self.target)
        async with connect(config) as client:
            try:
                existing = await fetch_existing(client, tenant)
            except KindNotServed:
                existing = LiveState().existing
            secrets = (await client.list_all(SECRET.path(tenant.namespace))).items
            role = await client.find(ROLE.path(tenant.namespace, f"gitops-ctl-{_WORKER_NOUNS[self.workers]}-workers"))
            return LiveState(
                config.host,
                existing,
                {get_str(secret, "metadata", "name"): secret for secret in secrets},
                role is not None,
                bool(await fetch_installed_image(client)),
                is_storage_unset=ANNOTATION_STORAGE_UNSET in get_object(role or {}, "metadata", "annotations"),
                is_new=not existing.source and await is_installation_new(client),
            )


def choose_system(checkout: Path, *, kubeconfig: Path | None, context: str | None) -> TargetSystem:
    """Return the cluster of the options, else the one of an earlier run in this checkout, else the local system."""
    local = SystemDirectory(default_directory())
    recorded = None
    if (checkout / ".git").exists():
        recorded = (
            choose_cluster(checkout, kubeconfig, context).recorded if kubeconfig else read_checkout_cluster(checkout)
        )
    file = recorded.kubeconfig if recorded else (kubeconfig or local.admin_kubeconfig).absolute()
    if file == local.admin_kubeconfig:
        return TargetSystem(file, "", local)
    if recorded is None:
        # By name, so that switching the current context does not redirect later commands.
        return TargetSystem(file, context or read_current_context(file), None)
    return TargetSystem(recorded.require_kubeconfig(), recorded.context, None)


def require_usable(system: TargetSystem, live: LiveState, tenant: Tenant, layout: RepositoryLayout, image: str) -> None:
    """Refuse to onboard into a cluster that follows another repository, branch or directory under the same names.

    An external cluster is also refused if its gitops-ctl runs no workers for the namespace, or if it lacks
    gitops-ctl and there is no `image` to install.
    """
    source = live.existing.source
    sync = live.existing.sync
    followed = view_as(GitSource, source).spec
    if source and (followed.url, followed.ref.branch or "") != (tenant.url, tenant.branch):
        hint = _suggest_for_other_source(system, followed.url, tenant.url)
        message = f"the system already follows the branch {followed.ref.branch or ''} of {followed.url}"
        raise Refused(message, code=ErrorCode.USAGE, subject=f"GitSource/{tenant.namespace}/{tenant.source}", hint=hint)
    path = view_as(Sync, sync).spec.path
    if sync and (not is_within(layout.configs, path) or (path != layout.path and not layout.has_sync)):
        subject = f"Sync/{tenant.namespace}/{tenant.sync}"
        hint = f"pass --path {path or '.'}"
        raise Refused(
            f"the system applies the directory {path or '.'}", code=ErrorCode.USAGE, subject=subject, hint=hint
        )
    if system.local is not None or live.has_workers:
        return
    if system.workers == "controllers":
        message = f"this cluster runs no workers for network controllers in the namespace {tenant.namespace}"
        hint = f"install or upgrade the chart with {tenant.namespace} in the value networkControllers.namespaces"
        raise Refused(message, code=ErrorCode.USAGE, subject=live.host, hint=hint)
    if live.has_manager_deployment:
        # Overwriting an installation would reset its settings.
        hint = f"upgrade its chart with {tenant.namespace} in the value `devices`"
        message = f"gitops-ctl in this cluster runs no device workers for the namespace {tenant.namespace}"
        raise Refused(message, code=ErrorCode.USAGE, subject=live.host, hint=hint)
    if not image:
        hint = "pass the image that you built with --image, or install the chart with the value `devices`"
        raise Refused("gitops-ctl is not installed in this cluster", code=ErrorCode.USAGE, subject=live.host, hint=hint)


def _suggest_for_other_source(system: TargetSystem, followed: str, wanted: str) -> str:
    """Return the hint for a system that follows the URL `followed`, where `onboard` was run for `wanted`."""
    if followed != wanted and not wanted.startswith("file://"):
        return "to move the repository there, run `gitops-ctl forge connect` with the project's HTTPS address"
    if followed != wanted and not followed.startswith("file://"):
        return f"run the command in a clone of that repository, with `--url {followed}`"

    anew = "choose another --namespace"
    if system.local:
        anew = f"delete all that it stores with `{system.local.format_command('down --purge')}`"
    return f"run the command in that checkout and branch; to start anew, {anew}"
