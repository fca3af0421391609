"""Finds the GitSource that verifies a checkout's branch, and the Sync that applies a directory of it."""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.kube.reviews import is_allowed, may_manager
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.checkout.repository import UserRepository
from gitops_ctl.workflows.checkout.scope import is_within
from gitops_ctl.workflows.forge.preparation import fetch_followed_source, require_accepted_commit

_WORKLOADS: Final = (
    ("", "pods"),
    ("apps", "deployments"),
    ("apps", "daemonsets"),
    ("apps", "statefulsets"),
    ("batch", "jobs"),
    ("batch", "cronjobs"),
)
"""The kinds with which a signer can have a Secret of the namespace mounted."""


@dataclass(frozen=True, slots=True)
class FollowedBranch:
    """A GitSource that verifies the branch, with all Syncs of its namespace."""

    obj: JsonObject
    syncs: tuple[Sync, ...]

    @property
    def source(self) -> GitSource:
        return view_as(GitSource, self.obj)

    @property
    def namespace(self) -> str:
        return self.source.metadata.namespace

    @property
    def name(self) -> str:
        return self.source.metadata.name

    def find_sync(self, directory: str) -> Sync | None:
        """Return the Sync that applies `directory` already, or None.

        Raises:
            Refused: a Sync applies only a part of it, or does not apply it as it is to this cluster.
        """
        found = None
        for sync in self.syncs:
            path = normalize_directory(sync.spec.path)
            covers = is_within(directory, path)
            if sync.spec.source_ref.name != self.name or not (covers or is_within(path, directory)):
                continue
            if not covers or sync.spec.render is not None or sync.spec.kube_config_secret_ref is not None:
                raise build_overlap_error(sync, directory)
            found = sync
        return found


def build_overlap_error(sync: Sync, directory: str) -> Refused:
    """Return the error for a directory whose documents `sync` would take too."""
    return Refused(
        f"it reads {sync.spec.path or 'the whole repository'}, which overlaps {directory or 'the root'}",
        code=ErrorCode.USAGE,
        subject=f"Sync/{sync.metadata.namespace}/{sync.metadata.name}",
        hint="choose a directory that no Sync reads with --path",
    )


async def find_followed(client: KubeClient, repository: UserRepository, *, namespace: str) -> FollowedBranch | None:
    """Return how the cluster verifies the current branch, or None. A GitSource in `namespace` is preferred.

    Raises:
        Refused: it verifies another branch, several GitSources verify this one, or the checkout is behind.
    """
    if repository.read_committed(POLICY_PATH) is None:
        return None
    with open_checkout(repository.checkout) as checkout:
        source = None
        for place in dict.fromkeys((namespace, "")):
            try:
                source = await fetch_followed_source(client, checkout, namespace=place)
                break
            except NotFound, KindNotServed:
                continue
        if source is None:
            return None

        if not source.status.accepted:
            message = "the controller has accepted no commit of this branch yet"
            raise Refused(message, code=ErrorCode.USAGE, hint="correct what `gitops-ctl status` shows")
        require_accepted_commit(checkout, source, head=repository.head)

    metadata = source.metadata
    syncs = (await client.list_all(SYNC.path(metadata.namespace))).items
    obj = await client.get(GIT_SOURCE.path(metadata.namespace, metadata.name))
    return FollowedBranch(obj, tuple(view_as(Sync, sync) for sync in syncs))


async def require_granted_account(client: KubeClient, sync: Sync) -> None:
    """Refuse a Sync whose account no administrator has set up. Its authors choose the name, so it may be any account."""
    account = sync.spec.service_account_name
    action = {
        "namespace": sync.metadata.namespace,
        "verb": "impersonate",
        "resource": "serviceaccounts",
        "name": account,
    }
    if not await may_manager(client, action, system_namespace=await client.fetch_system_namespace()):
        raise Refused(
            f"the manager may not act as its ServiceAccount {account}",
            code=ErrorCode.USAGE,
            subject=f"Sync/{sync.metadata.namespace}/{sync.metadata.name}",
            hint="correct what `gitops-ctl status` shows for that Sync, or choose another directory with --path",
        )


async def find_secret_reader(client: KubeClient, followed: FollowedBranch) -> Sync | None:
    """Return a Sync that may run Pods in the source's namespace, so that its authors could read any Secret there."""
    for sync in followed.syncs:
        user = service_account_username(followed.namespace, sync.spec.service_account_name)
        for group, resource in _WORKLOADS:
            action = {"namespace": followed.namespace, "group": group, "resource": resource, "verb": "create"}
            if await is_allowed(client, user=user, action=action):
                return sync
    return None
