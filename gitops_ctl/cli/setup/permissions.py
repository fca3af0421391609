"""The permissions that a new Sync needs, which `bootstrap` grants or prints among the next steps."""

from collections.abc import Iterator, Sequence

import yaml

from gitops_ctl.api.names import GROUP, RBAC_GROUP
from gitops_ctl.bootstrap.install import Tenant, build_sync
from gitops_ctl.bootstrap.rbac import RbacOptions, Resources, ServiceAccountRef, build_rbac
from gitops_ctl.cli.output import echo
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.documents.schemas.catalog import SchemaCatalog, is_crd
from gitops_ctl.git.store import ObjectStore
from gitops_ctl.kube.resources import Resource


def list_resources(store: ObjectStore, tree: str, *, path: str, target_namespace: str) -> Resources:
    """Return the objects that the tree of a commit declares, each with its resource."""
    document_set = load_set(store, tree=tree, path=path, cache=DocumentCache())
    catalog = SchemaCatalog(crds=(document for document in document_set.documents if is_crd(document)))
    resources = {}
    for document in document_set.documents:
        item, known = document.id, catalog.is_namespaced(document.gvk)
        namespace = item.namespace or target_namespace
        resource = Resource(document.gvk, catalog.get_plural(document.gvk), bool(namespace) if known is None else known)
        resources[ObjectId(item.group, item.kind, namespace if resource.namespaced else "", item.name)] = resource
    return resources


def build_permissions(tenant: Tenant, resources: Resources) -> list[JsonObject]:
    """Return the roles and bindings for the Sync's account."""
    return build_rbac(ServiceAccountRef(tenant.namespace, tenant.service_account), resources, RbacOptions())


def format_objects(objects: Sequence[JsonObject]) -> list[str]:
    """Format objects as indented YAML."""
    return [f"   {line}" for line in yaml.safe_dump_all(objects, sort_keys=False).splitlines()]


def write_next_steps(tenant: Tenant, resources: Resources, *, is_granted: bool, status_command: str) -> None:
    """Print the numbered steps that remain."""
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
