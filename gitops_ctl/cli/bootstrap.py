"""`gitops-ctl bootstrap`: from a repository address to a running, pinned source (gitops.md, section 23.1).

It writes no commit, shows before it sends, asks, and can be repeated: equal values change nothing, other values are shown as a
difference and asked for again, which is also how a new root is pinned.  What a repeat does not name stays.
"""

import re
import sys
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

import click
import yaml
from click.core import ParameterSource

from gitops_ctl.api import patterns
from gitops_ctl.api.gitops import parse_git_source, parse_sync
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.connection import (
    Target,
    checked_name,
    checked_namespace,
    cluster_of,
    connected,
    require_namespace,
    run_async,
)
from gitops_ctl.cli.installing import (
    TENANT_MANAGER,
    Planned,
    Tenant,
    git_source,
    image_of,
    installed_image,
    is_installed_by_helm,
    planned,
    sync_document,
    with_image,
    write,
)
from gitops_ctl.cli.introduce import Introduction, Remote, introduced
from gitops_ctl.cli.output import say
from gitops_ctl.cli.rbac import Account, Resources, RightsOptions, build_rights
from gitops_ctl.cli.repeating import Present, as_it_will_be, has_sync, present_of, wanted_objects
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, text_at
from gitops_ctl.documents.index import DocumentCache, load_set
from gitops_ctl.documents.schema import SchemaCatalog, is_crd
from gitops_ctl.git.store import ObjectStore
from gitops_ctl.git.transport import ChildTransport, Credentials
from gitops_ctl.git.tree import entry_at
from gitops_ctl.kube.answers import KindNotServed
from gitops_ctl.kube.mapper import Mapper, Resource
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.local.product import PRODUCT_MANAGER, established, product_objects
from gitops_ctl.sync.order import RBAC_GROUP


@dataclass(frozen=True, slots=True)
class Wish:
    """What the options say; `given` names those that stand on the command line."""

    target: Target
    remote: Remote
    tenant: Tenant
    expect_commit: str
    expect_digest: str
    install: bool
    image: str
    confirmed: bool
    given: frozenset[str]


@click.command()
@click.argument("url")
@click.option("--branch", default="main", show_default=True)
@click.option("--path", default="", help="Folder of the documents; the root when left out.")
@click.option("--policy-path", default=POLICY_PATH, show_default=True)
@click.option("-n", "--namespace", required=True, help="Namespace of the source and its Sync; made when it is missing.")
@click.option("--name", default="main", show_default=True, help="Name of the GitSource and of the Sync.")
@click.option(
    "--service-account", default="gitops-ctl-sync", show_default=True, help="Who applies; its rights are yours to give."
)
@click.option("--username", help="For https; the password is read from --password-file.")
@click.option("--password-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--bearer-token-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--ssh-key-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--known-hosts-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--ca-file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--allow-file-url", is_flag=True, help="Accept a file:// address; for one machine only.")
@click.option("--expect-commit", default="", help="End when the tip is another commit; for scripts.")
@click.option("--expect-digest", default="", help="End when the policy has another digest; for scripts.")
@click.option("--yes", is_flag=True, help="Do not ask; needs both --expect options.")
@click.option("--no-install", is_flag=True, help="Leave out definitions and manager: the chart brings them.")
@click.option(
    "--image",
    default="",
    help="Of the manager, built from the Containerfile; one that is installed stays when left out.",
)
@click.option("--kubeconfig", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--context", help="Context of the kubeconfig.")
def bootstrap(**options: object) -> None:
    """Fetch URL, show root commit, policy digest and people, ask, and install a pinned source.

    What is there already and equal is left alone; what differs is shown and asked for.  Of a source and a Sync that are
    there, only the root and what the command line names are changed.
    """
    context = click.get_current_context()
    given = frozenset(name for name in options if context.get_parameter_source(name) is not ParameterSource.DEFAULT)
    run_async(_bootstrap(_wish(options, given=given)))


def _wish(options: Mapping[str, object], *, given: frozenset[str] = frozenset()) -> Wish:
    if options["yes"] and not (options["expect_commit"] and options["expect_digest"]):
        raise Refused(
            "--yes needs --expect-commit and --expect-digest: trust rests on what was compared",
            code=ErrorCode.USAGE,
            hint="run it once without --yes, and compare with `gitops-ctl trust show` in a clone of your own",
        )
    if (folder := _text(options, "url")).startswith(("/", ".")):
        hint = f"on one machine, write file://{Path(folder).resolve()} and give --allow-file-url"
        raise Refused("a folder is no address of a repository", code=ErrorCode.URL_REFUSED, hint=hint)
    if _text(options, "url").startswith("file:") and not options["allow_file_url"]:
        raise Refused(
            "a file:// address is for one machine only", code=ErrorCode.URL_REFUSED, hint="give --allow-file-url"
        )
    secret = _secret(options)
    kubeconfig = options["kubeconfig"]
    return Wish(
        target=Target(
            kubeconfig if isinstance(kubeconfig, Path) else None,
            _text(options, "context") or None,
            _text(options, "namespace"),
        ),
        remote=_remote(options, secret),
        tenant=_tenant(options, secret),
        expect_commit=_text(options, "expect_commit"),
        expect_digest=_text(options, "expect_digest"),
        install=not options["no_install"],
        image=_image(options),
        confirmed=bool(options["yes"]),
        given=given,
    )


def _image(options: Mapping[str, object]) -> str:
    image = _text(options, "image")
    if image and options["no_install"]:
        raise Refused("--image and --no-install exclude each other", code=ErrorCode.USAGE, hint="give one of them")
    if not re.fullmatch(r"[\w.:/@\[\]-]*", image, re.ASCII) or "://" in image:
        hint = "write it as registry.example.net/gitops-ctl:TAG"
        raise Refused("--image is no name of an image", code=ErrorCode.USAGE, hint=hint)
    return image


def _remote(options: Mapping[str, object], secret: Mapping[str, str]) -> Remote:
    return Remote(
        url=_text(options, "url"),
        branch=_text(options, "branch"),
        policy_path=_text(options, "policy_path"),
        credentials=_credentials(secret),
        ca=_content(options, "ca_file").encode() or None,
        known_hosts=_content(options, "known_hosts_file").encode() or None,
        allow_file=bool(options["allow_file_url"]),
    )


def _tenant(options: Mapping[str, object], secret: Mapping[str, str]) -> Tenant:
    """Root and digest are known after the fetch."""
    require_namespace(_text(options, "namespace"))
    path = patterns.normalize_folder(_text(options, "path"))
    if not re.fullmatch(patterns.FOLDER_PATH, path):
        hint = "write it from the root of the repository, without . and .., such as clusters/lab"
        raise Refused(f"--path {path!r} is no path of a folder", code=ErrorCode.USAGE, hint=hint)
    return Tenant(
        namespace=checked_namespace(_text(options, "namespace")),
        source=checked_name(_text(options, "name")),
        sync=_text(options, "name"),
        url=_text(options, "url"),
        branch=_text(options, "branch"),
        path=path,
        service_account=checked_name(_text(options, "service_account")),
        root="",
        policy_digest="",
        policy_path=_text(options, "policy_path"),
        credentials=secret,
        ca=_content(options, "ca_file"),
        known_hosts=_content(options, "known_hosts_file"),
    )


def _text(options: Mapping[str, object], name: str) -> str:
    return str(options[name] or "")


def _content(options: Mapping[str, object], name: str) -> str:
    path = options[name]
    try:
        return path.read_text(encoding="utf-8") if isinstance(path, Path) else ""
    except UnicodeDecodeError:
        # Without its cause, which holds the bytes of a secret.
        raise Refused(
            "the file is no UTF-8", code=ErrorCode.USAGE, subject=str(path), hint="save it as UTF-8"
        ) from None


def _secret(options: Mapping[str, object]) -> dict[str, str]:
    """The Secret's keys from the one kind of credential that was given."""
    username = _text(options, "username")
    given = [name for name in ("username", "bearer_token_file", "ssh_key_file") if options[name]]
    if len(given) > 1:
        names = " and ".join(f"--{name.replace('_', '-')}" for name in given)
        raise Refused(f"{names} exclude each other", code=ErrorCode.USAGE, hint="give one of them")
    if bool(username) != bool(options["password_file"]):
        raise Refused("--username and --password-file belong together", code=ErrorCode.USAGE, hint="give both")
    if username:
        return {"username": username, "password": _content(options, "password_file").strip("\r\n")}
    if options["bearer_token_file"]:
        return {"bearerToken": _content(options, "bearer_token_file").strip()}
    return {"identity": _content(options, "ssh_key_file")} if options["ssh_key_file"] else {}


def _credentials(secret: Mapping[str, str]) -> Credentials | None:
    if not secret:
        return None
    return Credentials(
        username=secret.get("username", ""),
        password=secret.get("password", ""),
        bearer_token=secret.get("bearerToken", ""),
        ssh_private_key=secret.get("identity", ""),
    )


async def _bootstrap(wish: Wish) -> None:
    async with introduced(wish.remote, transport=ChildTransport(), now=SystemClock().wall()) as root:
        _require_expected(wish, root)
        tenant = replace(wish.tenant, root=root.commit.id, policy_digest=root.digest)
        # They are written last; what the server would refuse of them must be known first.
        parse_git_source(git_source(tenant))
        parse_sync(sync_document(tenant))
        cluster = await cluster_of(wish.target)
        say(*root.lines(), f"cluster        {cluster.host}", f"  namespace    {tenant.namespace}")
        _warn_of_path(root, path=tenant.path)
        say("", "Earlier history is not judged: all later trust rests on this commit and this digest.")
        _confirm(wish, "Is this the root that you trust, and the cluster that you mean?")
        async with connected(cluster) as client:
            present = await _present(client, wish)
            objects = tuple(wanted_objects(tenant, present, given=wish.given))
            tenant = as_it_will_be(tenant, present, given=wish.given)
            target_namespace = text_at(present.sync, "spec", "targetNamespace")
            resources = _list_resources(root, path=tenant.path, target_namespace=target_namespace)
            mapper = Mapper(client)
            if wish.install and not await _is_left_to_helm(client, image=wish.image):
                product = await _product(client, image=wish.image)
                await _install(client, mapper, wish=wish, objects=product, manager=PRODUCT_MANAGER)
                await established(client, mapper)
            await _install(client, mapper, wish=wish, objects=objects, manager=TENANT_MANAGER)
    if has_sync(present, given=wish.given):
        _write_next_steps(tenant, resources)
    else:
        say(
            "",
            f"GitSource {tenant.namespace}/{tenant.source} is pinned.  It has no Sync of its name; --path makes one.",
        )


async def _is_left_to_helm(client: KubeClient, *, image: str) -> bool:
    """Writing over a release would reset its values, and the next `helm upgrade` would conflict."""
    if not await is_installed_by_helm(client):
        return False
    if image:
        hint = "leave out --image, and set image.repository and image.tag with `helm upgrade`"
        raise Refused("the manager belongs to a Helm release", code=ErrorCode.USAGE, hint=hint)
    say("the manager belongs to a Helm release and stays as it is", err=True)
    return True


async def _product(client: KubeClient, *, image: str) -> list[JsonObject]:
    """The objects of this release, with the image that is named, else with the one that is installed."""
    shipped = product_objects()
    if not image:
        placeholder = next(filter(None, map(image_of, shipped)))
        image = await installed_image(client) or placeholder
        is_unknown = image == placeholder
        why = (
            "is in no registry: the manager starts only on nodes that have it"
            if is_unknown
            else "stays as it is installed"
        )
        say(f"{'warning: ' if is_unknown else ''}the image {image} {why}; --image names another", err=True)
    return [with_image(tree, image) for tree in shipped]


async def _present(client: KubeClient, wish: Wish) -> Present:
    try:
        return await present_of(client, wish.tenant)
    except KindNotServed:
        if not wish.install:
            raise
        return Present(EMPTY, EMPTY, EMPTY)


def _warn_of_path(root: Introduction, *, path: str) -> None:
    """No error: the folder may come with a later commit."""
    with ObjectStore.open(root.store) as store:
        if path and ((entry := entry_at(store, root.commit.tree, path)) is None or entry.is_file):
            say(f"warning: this commit has no folder {path}: the Sync would find no documents", err=True)


def _require_expected(wish: Wish, root: Introduction) -> None:
    for name, expected, found in (
        ("commit", wish.expect_commit, root.commit.id),
        ("policy digest", wish.expect_digest, root.digest),
    ):
        if expected and expected != found:
            raise Refused(
                f"the {name} is {found}, expected was {expected}",
                code=ErrorCode.POLICY_INVALID,
                subject=wish.remote.branch,
                hint="find out who changed the branch before you trust it",
            )


def _confirm(wish: Wish, question: str) -> None:
    if wish.confirmed:
        return
    if not sys.stdin.isatty():
        raise Refused(
            "there is nobody to ask",
            code=ErrorCode.USAGE,
            hint="in a script give --expect-commit, --expect-digest and --yes",
        )
    click.confirm(question, abort=True)


async def _install(
    client: KubeClient, mapper: Mapper, *, wish: Wish, objects: Iterable[JsonObject], manager: str
) -> None:
    """Show what would change, ask once where a value would be replaced, apply.  What is equal is not touched."""
    found = [await _planned(client, mapper, wanted=wanted, manager=manager) for wanted in objects]
    due = [item for item in found if item.is_due]
    for item in due:
        say(*item.lines())
    if any(item.replaces for item in due):
        _confirm(wish, "Change what is there?")
    for item in due:
        await write(client, mapper, item=item, manager=manager)


async def _planned(client: KubeClient, mapper: Mapper, *, wanted: JsonObject, manager: str) -> Planned:
    try:
        return await planned(client, mapper, wanted=wanted, manager=manager)
    except KindNotServed:
        # Its definition is among the objects that come first.
        return Planned(wanted)


def _list_resources(root: Introduction, *, path: str, target_namespace: str) -> Resources:
    """Return the objects that the root commit declares, each with its resource."""
    with ObjectStore.open(root.store) as store:
        found = load_set(store, tree=root.commit.tree, path=path, cache=DocumentCache())
    catalog = SchemaCatalog(crds=(document for document in found.documents if is_crd(document)))
    resources = {}
    for document in found.documents:
        item, known = document.id, catalog.is_namespaced(document.gvk)
        namespace = item.namespace or target_namespace
        resource = Resource(document.gvk, catalog.plural_of(document.gvk), bool(namespace) if known is None else known)
        resources[ObjectId(item.group, item.kind, namespace if resource.namespaced else "", item.name)] = resource
    return resources


def _write_next_steps(tenant: Tenant, resources: Resources) -> None:
    rights = build_rights(Account(tenant.namespace, tenant.service_account), resources, RightsOptions())
    sync = yaml.safe_dump(sync_document(tenant), sort_keys=False)
    give = f"gitops-ctl rights {tenant.sync} -n {tenant.namespace} | kubectl apply -f -"
    say("", f"GitSource and Sync {tenant.namespace}/{tenant.source} are there.  What is left to you:", "")
    say(f"1. {tenant.account} needs at least these rights.  Once the Sync shows its objects as held,")
    say(f"   `{give}` gives them:", "", *_indented(yaml.safe_dump_all(rights, sort_keys=False)), "")
    say("   It needs them anew for each new kind, namespace or cluster-scoped object in Git.", "")
    if any(resource.plural == "customresourcedefinitions" for resource in resources.values()):
        say("   It applies definitions: run that again once they are applied, for the kinds that they bring.", "")
    if any(item.group == RBAC_GROUP for item in resources):
        say("   It applies roles: it must hold every right that they give, or have the verbs bind and escalate.")
        say("   It gets these on its own roles by `rights --escalate`; they are a path to cluster-admin.", "")
    say(f"2. The Sync belongs into Git, below {tenant.path or 'the root'}, so that its consents come from there:")
    say("", *_indented(sync), "")
    say(f"3. `gitops-ctl status -n {tenant.namespace} --watch` shows how it goes.")


def _indented(text: str) -> list[str]:
    return [f"   {line}" for line in text.splitlines()]
