"""The permissions that a new Sync needs, which `bootstrap` grants or prints among the next steps."""

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final

import yaml

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import GROUP, RBAC_GROUP
from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.cli.output import echo
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.sync.render.declared import list_declared_syncs
from gitops_ctl.sync.render.trees import GitTree
from gitops_ctl.workflows.bootstrap.install import Tenant, build_sync
from gitops_ctl.workflows.bootstrap.permissions import build_permissions, index_resources
from gitops_ctl.workflows.bootstrap.rbac import Resources

_MAX_SYNCS: Final = 5000
"""A chart can render a Sync with new values each time."""


def list_account_resources(directory: Path, tree: str, first: Sync) -> Resources:
    """Return the objects that the ServiceAccount of the Sync `first` must be allowed to apply at the Git tree `tree`.

    That includes the objects of the Syncs that it declares, recursively, if they have the same source and account. A
    warning names what is left out. It may render charts, so do not call it in an event loop.
    """
    sets: list[tuple[DocumentSet, str]] = []
    pending = [first]
    seen = set[str]()
    with ObjectStore.open(directory) as store:
        load = partial(_load_documents, store, tree, DocumentCache())
        while pending and len(sets) < _MAX_SYNCS:
            sync = pending.pop()
            sets.append((documents := load(sync), sync.spec.target_namespace or ""))
            for item in list_declared_syncs(documents.documents):
                key = digest([item.sync.metadata.name, item.sync.spec.to_dict()])
                if key not in seen and _shares_account(item.sync, first, namespace=sets[-1][1]):
                    pending.append(item.sync)
                seen.add(key)
    return index_resources(sets)


def _shares_account(sync: Sync, first: Sync, *, namespace: str) -> bool:
    """Return True if `sync` applies to the local cluster, with the same ServiceAccount and GitSource as `first`.

    `namespace` is used if `sync` names none. Another account or source gets a warning. Nothing is granted to another
    account, because the authors of a Sync choose it.
    """
    spec = sync.spec
    own = (first.metadata.namespace, first.spec.service_account_name, first.spec.source_ref)
    if spec.kube_config_secret_ref is not None:
        return False
    if (sync.metadata.namespace or namespace, spec.service_account_name, spec.source_ref) == own:
        return True
    _warn(sync, "it has another ServiceAccount or GitSource, so its objects are left to `gitops-ctl rights`")
    return False


def _load_documents(store: ObjectStore, tree: str, cache: DocumentCache, sync: Sync) -> DocumentSet:
    spec = sync.spec
    if spec.decryption is not None:
        _warn(
            sync, f"its account must also be allowed to get Secret {spec.decryption.secret_ref.name}, with the age keys"
        )
    try:
        if spec.render is None:
            return load_set(store, tree=tree, path=spec.path, cache=cache, decrypts=spec.decryption is not None)
        return open_renderer(Path()).render_tree(sync, GitTree(store, tree))
    except GitopsError as error:
        _warn(sync, f"its objects are not known here, so they are left to `gitops-ctl rights`: {error.message}")
        return DocumentSet(tree, spec.path, (), ())


def _warn(sync: Sync, text: str) -> None:
    echo(f"warning: Sync {sync.metadata.name}: {text}", err=True)


def format_objects(objects: Sequence[JsonObject]) -> list[str]:
    """Format objects as indented YAML."""
    return [f"   {line}" for line in yaml.safe_dump_all(objects, sort_keys=False).splitlines()]


def write_next_steps(tenant: Tenant, resources: Resources, *, is_granted: bool, status_command: str) -> None:
    """Print the numbered steps after `bootstrap`: grant permissions, commit the Sync if Git lacks it, watch the status.

    `is_granted` says that the permissions for `resources` are granted already.
    """
    steps = [list(_describe_permissions(tenant, resources, is_granted=is_granted))]
    if ObjectId(GROUP, "Sync", tenant.namespace, tenant.sync) not in resources:
        where = tenant.path or "the root"
        first = f"Commit the Sync to Git under {where}, so that it can take its consents from there:"
        steps.append([first, "", *format_objects([build_sync(tenant)])])
    steps.append([f"Follow the progress with `{status_command}`."])
    echo("", f"GitSource and Sync {tenant.namespace}/{tenant.source} are ready. Next steps:")
    for number, (first, *rest) in enumerate(steps, start=1):
        echo("", f"{number}. {first}", *rest)


def _describe_permissions(tenant: Tenant, resources: Resources, *, is_granted: bool) -> Iterator[str]:
    command = (
        f"gitops-ctl rights {tenant.sync} -n {tenant.namespace} | kubectl apply --server-side --force-conflicts -f -"
    )
    if is_granted:
        yield "For each new kind, namespace or cluster-scoped object in Git, extend the permissions with"
        yield f"   `{command}`."
    else:
        yield f"{tenant.account} needs at least these permissions. Once the Sync reports its objects as held,"
        yield f"   grant them with `{command}`:"
        yield from ("", *format_objects(build_permissions(tenant, resources)), "")
        yield "   Repeat this for each new kind, namespace or cluster-scoped object in Git."
    if any(resource.plural == "customresourcedefinitions" for resource in resources.values()):
        yield from ("", "   The Sync applies CRDs: repeat this once they are applied, to cover their kinds.")
    if any(item.group == RBAC_GROUP for item in resources):
        yield ""
        yield "   The Sync applies roles: it needs every permission that they grant, or the verbs bind and escalate."
        yield "   `rights --escalate` grants these verbs on its own roles; they are a path to cluster-admin."
