"""The GitSource of the deployed branch. It has no trust policy, so it serves only pull requests and applies nothing."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.names import API_VERSION
from gitops_ctl.api.view import view_as
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, NotFound, Refused
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.git.forge.address import find_address
from gitops_ctl.git.forge.credentials import TOKEN_USER, read_ca_bundle
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.forge.project import get_active_project
from gitops_ctl.git.forge.rest import validate_token
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER, Tenant
from gitops_ctl.workflows.cni_import.documents import VALUES_SOURCE
from gitops_ctl.workflows.forge.access import ForgeAccess, find_connected_address, read_stored_token
from gitops_ctl.workflows.forge.proposer import prepare_proposer
from gitops_ctl.workflows.forge.source import SourceUpdate


@dataclass(frozen=True, slots=True, kw_only=True)
class ForgeRequest:
    """The project and branch that get the pull request. `ask_token` is called if no token is given or stored."""

    url: str
    branch: str
    ca_file: Path | None
    token: str = field(repr=False)
    ask_token: Callable[[], str]


async def fetch_stored_access(client: KubeClient, namespace: str, *, branch: str) -> ForgeAccess | None:
    """Return the access that an earlier import has stored, or None. Refuse if that import was of another branch."""
    obj = await client.find(GIT_SOURCE.path(namespace, VALUES_SOURCE))
    if obj is None:
        return None
    source = view_as(GitSource, obj)
    if source.spec.ref.branch != branch:
        message = f"pull requests go to the branch {source.spec.ref.branch}, but {branch} is checked out"
        hint = "switch to that branch; another repository needs another --namespace"
        raise Refused(message, code=ErrorCode.USAGE, hint=hint)

    address = find_connected_address(source)
    if address is None:
        return None
    async with ForgeHttpClient(clock=client.clock) as http:
        token = await read_stored_token(
            client, source, http=http, system_namespace=await client.fetch_system_namespace()
        )
    return ForgeAccess(address, token, await read_ca_bundle(client, source=source), is_stored=True)


async def verify_access(
    request: ForgeRequest, stored: ForgeAccess | None, *, clock: Clock, warn: Callable[[str], None]
) -> ForgeAccess:
    """Return the controller's access to the project, after reading the project and its branch with it."""
    async with ForgeHttpClient(clock=clock) as http:
        try:
            access = await _choose_access(request, stored, http)
            forge = access.build_adapter(http, clock)
            project = await get_active_project(forge)
            branch = await forge.get_branch(request.branch)
        except GitopsError as error:
            hint = "check --url, --token-file and --ca-file; with --no-forge, you change Cilium's values yourself"
            raise BlockedError(error.message, code=error.code, subject=request.url, hint=hint) from error

    if branch is None:
        hint = f"switch to the branch that is deployed, such as {project.default_branch}"
        raise NotFound(f"the forge has no branch {request.branch}", subject=request.url, hint=hint)
    if request.branch != project.default_branch:
        warn(f"pull requests will go to the current branch {request.branch}, not to {project.default_branch}")
    return access


async def _choose_access(request: ForgeRequest, stored: ForgeAccess | None, http: HttpClient) -> ForgeAccess:
    """A stored token is used only for the project that it was given for."""
    ca = request.ca_file.read_bytes() if request.ca_file else None
    if stored and stored.address.clone_url == f"{request.url}.git":
        token = validate_token(request.token or stored.token)
        return ForgeAccess(stored.address, token, ca or stored.ca, is_stored=False)

    address = await find_address(request.url, provider="", base_url="", http=http, ca=ca)
    return ForgeAccess(address, validate_token(request.token or request.ask_token()), ca, is_stored=False)


def add_login(tenant: Tenant, access: ForgeAccess) -> Tenant:
    """Return the tenant with the forge's token as its Git login."""
    credentials = {"username": TOKEN_USER, "password": access.token}
    return replace(tenant, credentials=credentials, ca=(access.ca or b"").decode())


async def apply_values_source(client: KubeClient, tenant: Tenant, *, branch: str, access: ForgeAccess | None) -> None:
    """Apply the GitSource for `branch` of the tenant's repository, with the token and the key for pull requests."""
    spec: JsonObject = {"url": tenant.url, "ref": {"branch": branch}}
    metadata = {"name": VALUES_SOURCE, "namespace": tenant.namespace}
    obj: JsonObject = {"apiVersion": API_VERSION, "kind": "GitSource", "metadata": metadata, "spec": spec}

    if access is not None:
        source = view_as(GitSource, obj)
        async with ForgeHttpClient(clock=client.clock) as http:
            proposer = await prepare_proposer(client, source, access, http)
        system_namespace = await client.fetch_system_namespace()
        update = SourceUpdate(source, access, tenant.url, proposer, access.ca is not None, system_namespace)
        await update.store_credentials(client)
        added = {name: value for name, value in update.build_spec().items() if value is not None}
        obj = {**obj, "spec": {**spec, **added}}

    await client.apply(GIT_SOURCE.path(tenant.namespace, VALUES_SOURCE), obj, manager=TENANT_MANAGER, force=True)
