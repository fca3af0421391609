"""Work out the permissions that the account of a new Sync needs for the documents in Git."""

from collections.abc import Sequence

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.documents.schemas.catalog import SchemaCatalog, is_crd
from gitops_ctl.kube.resources import Resource
from gitops_ctl.workflows.bootstrap.install import Tenant
from gitops_ctl.workflows.bootstrap.rbac import RbacOptions, Resources, ServiceAccountRef, build_rbac


def list_resources(store: ObjectStore, tree: str, *, path: str, target_namespace: str) -> Resources:
    """Return the objects that the documents under `path` in a Git tree declare, each with its API resource.

    `target_namespace` is used for namespaced documents that name none.
    """
    return index_resources([(load_set(store, tree=tree, path=path, cache=DocumentCache()), target_namespace)])


def index_resources(sets: Sequence[tuple[DocumentSet, str]]) -> Resources:
    """Return the API resource of each object in the document sets. Each set comes with its target namespace.

    The sets are read together, because one Sync may apply the CRDs for the objects of another.
    """
    documents = [(document, namespace) for found, namespace in sets for document in found.documents]
    catalog = SchemaCatalog(crds={document.id: document for document, _ in documents if is_crd(document)}.values())
    resources = {}
    for document, target_namespace in documents:
        item = document.id
        known = catalog.is_namespaced(document.gvk)
        namespace = item.namespace or target_namespace
        resource = Resource(document.gvk, catalog.get_plural(document.gvk), bool(namespace) if known is None else known)
        resources[ObjectId(item.group, item.kind, namespace if resource.namespaced else "", item.name)] = resource
    return resources


def build_permissions(tenant: Tenant, resources: Resources) -> list[JsonObject]:
    """Return the roles and bindings that let a tenant's Sync account apply `resources`, and the manager watch them."""
    account = ServiceAccountRef(tenant.namespace, tenant.service_account)
    return build_rbac(account, resources, RbacOptions(manager_namespace=tenant.system_namespace))
