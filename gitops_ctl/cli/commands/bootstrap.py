"""`gitops-ctl bootstrap`: set up a GitSource with a pinned trust root, and its Sync.

The command writes no commit, and asks for confirmation before it changes the cluster. It is idempotent: equal values
change nothing, and different values are shown as a diff and confirmed again, which is also how a new root is pinned.
Settings that a repeated run does not mention are kept.
"""

import asyncio
import os
import re
import shlex
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import click
from click.core import ParameterSource

from gitops_ctl.api.gitops.kinds import parse_git_source, parse_sync
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import GROUP, POLICY_PATH, PRODUCT_MANAGER
from gitops_ctl.cli.connection import ClusterTarget, connect, load_cluster_config, run_async
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.setup.permissions import format_objects, list_account_resources, write_next_steps
from gitops_ctl.cli.setup.wait import wait_for_source, wait_until_ready
from gitops_ctl.cli.tenant_options import GitAccess, TenantOptions, parse_tenant
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object
from gitops_ctl.core.repository.remote.transport import ChildTransport, Credentials
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.server.state import SystemDirectory, default_directory
from gitops_ctl.workflows.bootstrap.crd_plan import CrdPlan, plan_crds
from gitops_ctl.workflows.bootstrap.grant import plan_grant
from gitops_ctl.workflows.bootstrap.install import (
    TENANT_MANAGER,
    PlannedChange,
    Tenant,
    apply_change,
    build_git_source,
    build_sync,
    fetch_installed_image,
    get_manager_image,
    is_installed_by_helm,
    plan_change,
    with_image,
)
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects, wait_until_established
from gitops_ctl.workflows.bootstrap.permissions import build_permissions
from gitops_ctl.workflows.bootstrap.rbac import Resources
from gitops_ctl.workflows.bootstrap.root_summary import RemoteBranch, RootSummary, fetch_root_summary
from gitops_ctl.workflows.bootstrap.update import (
    ExistingObjects,
    build_desired_objects,
    fetch_existing,
    has_sync,
    merge_existing_settings,
)
from gitops_ctl.workflows.crds import list_used_features


@dataclass(frozen=True, slots=True)
class _BootstrapFlags(TenantOptions):
    """The command line of `bootstrap`, not checked yet."""

    access: GitAccess
    allow_file_url: bool
    expect_commit: str
    expect_digest: str
    yes: bool
    no_install: bool
    no_topology: bool
    image: str
    grant: bool
    wait: bool
    timeout: float
    local: bool
    kubeconfig: Path | None
    context: str | None


@dataclass(frozen=True, slots=True)
class BootstrapOptions:
    """Parsed options of `bootstrap`. `given` names those that were set on the command line."""

    target: ClusterTarget
    remote: RemoteBranch
    tenant: Tenant
    expect_commit: str
    expect_digest: str
    install: bool
    image: str
    confirmed: bool
    given: frozenset[str]
    grant: bool = False
    wait_s: float = 0.0
    topology: bool = True


@click.command()
@click.argument("url")
@click.option("--branch", default="main", show_default=True)
@click.option("--path", default="", help="Directory of the documents. Default: the repository root.")
@click.option("--policy-path", default=POLICY_PATH, show_default=True)
@click.option("-n", "--namespace", required=True, help="Namespace of the GitSource and the Sync; created if missing.")
@click.option("--name", default="main", show_default=True, help="Name of the GitSource and of the Sync.")
@click.option(
    "--service-account",
    default="gitops-ctl-sync",
    show_default=True,
    help="ServiceAccount that applies the documents. See --grant for its permissions.",
)
@click.option("--username", help="User name for HTTPS; the password is read from --password-file.")
@click.option("--password-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--bearer-token-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--ssh-key-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--known-hosts-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--ca-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--allow-file-url", is_flag=True, help="Accept a file:// URL. For local use only.")
@click.option("--expect-commit", default="", help="Fail unless the branch tip is this commit. For scripts.")
@click.option("--expect-digest", default="", help="Fail unless the trust policy has this digest. For scripts.")
@click.option("--yes", is_flag=True, help="Do not prompt. Requires --expect-commit and --expect-digest.")
@click.option(
    "--no-install",
    is_flag=True,
    help="Do not install the CRDs and the manager, for example because the Helm chart does.",
)
@click.option("--no-topology", is_flag=True, help="Do not install the CRDs for Kueue's topology, as beside GPUStack.")
@click.option(
    "--image",
    default="",
    help="Manager image, built from the Containerfile. Default: keep the installed image.",
)
@click.option(
    "--grant",
    is_flag=True,
    help="Give the ServiceAccount the least permissions for the objects of the root commit, including rendered ones. They are shown first.",
)
@click.option("--wait", is_flag=True, help="Wait until the Sync is Ready, and print the status.")
@click.option("--timeout", type=click.FloatRange(1), default=300.0, show_default=True, help="Seconds for --wait.")
@click.option(
    "--local",
    is_flag=True,
    help="Use the system that `up` started, or --kubeconfig. URL may be a directory. Implies --no-install and "
    "--allow-file-url.",
)
@click.option("--kubeconfig", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--context", help="Kubeconfig context.")
@group_options("access", GitAccess)
@group_options("options", _BootstrapFlags)
def bootstrap(options: _BootstrapFlags) -> None:
    """Create a GitSource and a Sync for the repository at URL.

    Shows the root commit, the trust policy digest and the people in the policy, and asks for confirmation. Existing
    objects are changed only after you confirm the diff. In an existing GitSource or Sync, only the trust root and the
    options that you pass are updated.
    """
    context = click.get_current_context()
    given = frozenset(
        name for name in context.params if context.get_parameter_source(name) is not ParameterSource.DEFAULT
    )
    run_async(_bootstrap(_parse_options(_expand_local(options) if options.local else options, given=given)))


def _expand_local(options: _BootstrapFlags) -> _BootstrapFlags:
    """Return the options with what `--local` implies: the local system's kubeconfig, no install, and file URLs.

    A directory becomes a `file://` URL. KUBECONFIG is ignored, since it may name a real cluster.
    """
    url = options.url
    kubeconfig = options.kubeconfig
    if options.image:
        raise Refused("--image and --local are mutually exclusive", code=ErrorCode.USAGE, hint="pass only one of them")
    if kubeconfig is None:
        if (state := SystemDirectory(default_directory()).state()) is None:
            hint = "run `gitops-ctl up`; if it has another directory, pass its kubeconfig with --kubeconfig"
            raise Refused("no local system is running", code=ErrorCode.USAGE, hint=hint)
        kubeconfig = Path(state.kubeconfig)
    url = Path(url).resolve().as_uri() if os.path.isdir(url) else url
    return replace(options, url=url, kubeconfig=kubeconfig, no_install=True, allow_file_url=True)


def _parse_options(options: _BootstrapFlags, *, given: frozenset[str] = frozenset()) -> BootstrapOptions:
    if options.yes and not (options.expect_commit and options.expect_digest):
        raise Refused(
            "--yes requires --expect-commit and --expect-digest, so that the trust root is still verified",
            code=ErrorCode.USAGE,
            hint="run once without --yes, and compare the values with `gitops-ctl trust show` in your own clone",
        )
    if (directory := options.url).startswith(("/", ".")):
        hint = f"for a local repository, use file://{Path(directory).resolve()} with --allow-file-url, or pass --local"
        raise Refused("a directory path is not a repository URL", code=ErrorCode.URL_REFUSED, hint=hint)
    if options.url.startswith("file:") and not options.allow_file_url:
        raise Refused("file:// URLs are for local use only", code=ErrorCode.URL_REFUSED, hint="pass --allow-file-url")
    tenant = parse_tenant(options, options.access)
    return BootstrapOptions(
        target=ClusterTarget(options.kubeconfig, options.context or None, tenant.namespace),
        remote=_build_remote(tenant, allow_file=options.allow_file_url),
        tenant=tenant,
        expect_commit=options.expect_commit,
        expect_digest=options.expect_digest,
        install=not options.no_install,
        image=parse_image(options.image, install=not options.no_install),
        confirmed=options.yes,
        given=given,
        grant=options.grant,
        wait_s=options.timeout if options.wait else 0.0,
        topology=not options.no_topology,
    )


def parse_image(image: str, *, install: bool = True) -> str:
    """Return the value of --image. Raise Refused if it is malformed, or is combined with --no-install."""
    if image and not install:
        raise Refused(
            "--image and --no-install are mutually exclusive", code=ErrorCode.USAGE, hint="pass only one of them"
        )
    if not re.fullmatch(r"[\w.:/@\[\]-]*", image, re.ASCII) or "://" in image:
        hint = "use the form registry.example.net/gitops-ctl:TAG"
        raise Refused("--image is not a valid image reference", code=ErrorCode.USAGE, hint=hint)
    return image


def _build_remote(tenant: Tenant, *, allow_file: bool) -> RemoteBranch:
    secret = tenant.credentials
    credentials = Credentials(
        username=secret.get("username", ""),
        password=secret.get("password", ""),
        bearer_token=secret.get("bearerToken", ""),
        ssh_private_key=secret.get("identity", ""),
    )
    return RemoteBranch(
        url=tenant.url,
        branch=tenant.branch,
        policy_path=tenant.policy_path,
        credentials=credentials if secret else None,
        ca=tenant.ca.encode() or None,
        known_hosts=tenant.known_hosts.encode() or None,
        allow_file=allow_file,
    )


async def _bootstrap(settings: BootstrapOptions) -> None:
    async with fetch_root_summary(settings.remote, transport=ChildTransport(), now=SystemClock().wall()) as root:
        _require_expected(settings, root)
        tenant = replace(settings.tenant, root=root.commit.id, policy_digest=root.digest)
        # These two are written last, so validate them before anything is changed.
        parse_git_source(build_git_source(tenant))
        parse_sync(build_sync(tenant))
        cluster = await load_cluster_config(settings.target)
        echo(*root.format_lines(), f"cluster        {cluster.host}", f"  namespace    {tenant.namespace}")
        _warn_if_path_missing(root, path=tenant.path)
        echo("", "Earlier history is not verified: all later trust rests on this commit and this digest.")
        _confirm(settings, "Trust this root and install into this cluster?")
        async with connect(cluster) as client:
            await _set_up(client, settings, tenant=tenant, root=root)


async def _set_up(client: KubeClient, settings: BootstrapOptions, *, tenant: Tenant, root: RootSummary) -> None:
    existing = await _fetch_existing(client, settings)
    tenant = replace(tenant, system_namespace=await client.fetch_system_namespace())
    objects = tuple(build_desired_objects(tenant, existing, given=settings.given))
    is_synced = has_sync(existing, given=settings.given)
    tenant = merge_existing_settings(tenant, existing, given=settings.given)
    sync = _build_future_sync(tenant, existing)
    resources = await asyncio.to_thread(list_account_resources, root.store, root.commit.tree, sync)
    if settings.grant and is_synced:
        objects = await _add_grant(client, settings, tenant=tenant, objects=objects, resources=resources)
    mapper = RestMapper(client)
    if settings.install and not await _is_managed_by_helm(client, image=settings.image):
        crds = await _plan_crds(client, settings, resources)
        product = crds.select_objects(await _build_product_objects(client, image=settings.image))
        await _install(client, mapper, settings=settings, objects=product, manager=PRODUCT_MANAGER)
        await wait_until_established(client, mapper)
    # A Sync that is created before its source is accepted starts with a warning.
    delayed = objects[-1:] if settings.wait_s and is_synced and not existing.sync else ()
    first = objects[: len(objects) - len(delayed)]
    await _install(client, mapper, settings=settings, objects=first, manager=TENANT_MANAGER)
    deadline_s = client.clock.boot_s() + settings.wait_s
    if delayed:
        try:
            await wait_for_source(client, tenant, deadline_s=deadline_s)
        finally:
            await _install(client, mapper, settings=settings, objects=delayed, manager=TENANT_MANAGER)
    if not is_synced:
        name = f"{tenant.namespace}/{tenant.source}"
        echo("", f"GitSource {name} is pinned. It has no Sync of the same name; pass --path to create one.")
        return
    if settings.wait_s:
        await wait_until_ready(client, tenant, deadline_s=deadline_s)
    command = ["gitops-ctl", "status", "-n", tenant.namespace, "--watch"]
    command += ["--kubeconfig", str(settings.target.kubeconfig)] if "local" in settings.given else []
    write_next_steps(tenant, resources, is_granted=settings.grant, status_command=shlex.join(command))


def _build_future_sync(tenant: Tenant, existing: ExistingObjects) -> Sync:
    """Return the Sync as it will be after this `bootstrap`: the existing spec with the tenant's path and account."""
    new = build_sync(tenant)
    spec = {**get_object(new, "spec"), **get_object(existing.sync, "spec")}
    return parse_sync({**new, "spec": {**spec, "path": tenant.path, "serviceAccountName": tenant.service_account}})


async def _add_grant(
    client: KubeClient,
    settings: BootstrapOptions,
    *,
    tenant: Tenant,
    objects: Sequence[JsonObject],
    resources: Resources,
) -> tuple[JsonObject, ...]:
    """Show the RBAC objects that the Sync needs, ask for confirmation, and return `objects` with them.

    They come before the GitSource and the Sync, so that the first apply is not denied.
    """
    rbac = build_permissions(tenant, resources)
    grant = await plan_grant(client, rbac, declared=resources.keys(), created=tenant.namespace)
    for name in grant.missing_namespaces:
        echo(f"warning: the namespace {name} neither exists nor is declared, so nothing is granted in it", err=True)
    echo("", f"permissions for {tenant.account}:", "", *format_objects(grant.objects), "")
    _confirm(settings, "Grant these permissions?")
    last = [obj for obj in objects if ObjectId.from_object(obj).group == GROUP]
    return (*(obj for obj in objects if obj not in last), *grant.objects, *last)


async def _is_managed_by_helm(client: KubeClient, *, image: str) -> bool:
    """Return True, and print a note, if the manager belongs to a Helm release. With an `image`, raise Refused instead.

    Overwriting a release would reset its values, and the next `helm upgrade` would conflict.
    """
    if not await is_installed_by_helm(client):
        return False
    if image:
        hint = "omit --image, and set image.repository and image.tag with `helm upgrade`"
        raise Refused("the manager belongs to a Helm release", code=ErrorCode.USAGE, hint=hint)
    echo("the manager belongs to a Helm release and is left unchanged", err=True)
    return True


async def _plan_crds(client: KubeClient, settings: BootstrapOptions, resources: Resources) -> CrdPlan:
    """Choose the CRDs of the chart's default values, and those of each feature that the repository uses."""
    used = {f"{resource.plural}.{resource.gvk.group}" for resource in resources.values()}
    features = list_used_features(used) - {"topology"}
    if settings.topology:
        features.add("topology")
    hint = "beside GPUStack, pass --no-topology; other kinds must not be among the Sync's documents, or need another cluster"
    return await plan_crds(client, features, hint=hint)


async def _build_product_objects(client: KubeClient, *, image: str) -> list[JsonObject]:
    """Return the manifests that install this release, with `image`, or else the installed or the shipped image.

    Without `image`, a note on stderr says which one is used.
    """
    shipped = load_product_objects()
    if not image:
        placeholder = next(filter(None, map(get_manager_image, shipped)))
        image = await fetch_installed_image(client) or placeholder
        is_unknown = image == placeholder
        note = (
            "is not published, so the manager starts only on nodes that already have it"
            if is_unknown
            else "is already installed and is kept"
        )
        echo(f"{'warning: ' if is_unknown else ''}the image {image} {note}; use --image to choose another", err=True)
    return [with_image(obj, image) for obj in shipped]


async def _fetch_existing(client: KubeClient, settings: BootstrapOptions) -> ExistingObjects:
    try:
        return await fetch_existing(client, settings.tenant)
    except KindNotServed:
        if not settings.install:
            raise
        return ExistingObjects(EMPTY, EMPTY, EMPTY)


def _warn_if_path_missing(root: RootSummary, *, path: str) -> None:
    """Warn if the root commit has no directory `path`. That is no error, because a later commit may add it."""
    with ObjectStore.open(root.store) as store:
        if path and ((entry := find_entry(store, root.commit.tree, path)) is None or entry.is_file):
            echo(f"warning: this commit has no directory {path}, so the Sync would find no documents", err=True)


def _require_expected(settings: BootstrapOptions, root: RootSummary) -> None:
    for name, expected, actual in (
        ("commit", settings.expect_commit, root.commit.id),
        ("policy digest", settings.expect_digest, root.digest),
    ):
        if expected and expected != actual:
            raise Refused(
                f"the {name} is {actual}, expected {expected}",
                code=ErrorCode.POLICY_INVALID,
                subject=settings.remote.branch,
                hint="find out who changed the branch before you trust it",
            )


def _confirm(settings: BootstrapOptions, question: str) -> None:
    if not settings.confirmed:
        confirm(question, hint="in a script, pass --expect-commit, --expect-digest and --yes")


async def _install(
    client: KubeClient, mapper: RestMapper, *, settings: BootstrapOptions, objects: Iterable[JsonObject], manager: str
) -> None:
    """Apply those of `objects` that are missing or differ, as the field manager `manager`.

    It prints the changes first, and asks once for confirmation if any would replace a value.
    """
    changes = [await _plan_object(client, mapper, desired=desired, manager=manager) for desired in objects]
    pending = [item for item in changes if item.is_pending]
    for item in pending:
        echo(*item.format_lines())
    if any(item.replaces_value for item in pending):
        _confirm(settings, "Change the existing objects?")
    for item in pending:
        await apply_change(client, mapper, item=item, manager=manager)


async def _plan_object(client: KubeClient, mapper: RestMapper, *, desired: JsonObject, manager: str) -> PlannedChange:
    try:
        return await plan_change(client, mapper, desired=desired, manager=manager)
    except KindNotServed:
        # Its CRD is among the objects that are applied first.
        return PlannedChange(desired)
