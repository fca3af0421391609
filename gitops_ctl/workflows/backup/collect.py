"""Collect the objects of a backup from the API server, in the same way for a single server and for a cluster."""

from collections.abc import Collection, Iterator, Sequence
from typing import Final

from gitops_ctl import __version__
from gitops_ctl.api.names import DEVICE_RECORDS, MOVED_HOLDER, RESTORE_HOLDER, WORKER_KEY_SECRET
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import get_namespace
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.names import COMPONENT, COMPONENT_LEDGER, COMPONENT_POLICY
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.first_uid import fetch_cluster_id
from gitops_ctl.workflows.backup.installation import WORKER_ROLES, fetch_installation, list_objects
from gitops_ctl.workflows.backup.model import (
    CLUSTER_ROLE,
    FORMAT,
    OWN_RESOURCES,
    RESOURCES,
    Backup,
    get_label,
    get_path,
)

_GENERATED_TYPES: Final = ("kubernetes.io/service-account-token", "helm.sh/release.v1")
_GENERATED_NAMES: Final = (("ConfigMap", "kube-root-ca.crt"), ("ServiceAccount", "default"))
_OF_THE_SITE: Final = (WORKER_KEY_SECRET, DEVICE_RECORDS, "gitops-ctl-tenant")
"""Objects of the chart or the manager that a new installation lacks, or has without their content."""


async def collect_backup(client: KubeClient, *, server: str) -> Backup:
    """Read the Kubernetes objects that an installation holds outside Git into a `Backup`.

    `server` is the API server's URL, for the record. The configuration history is not included.

    Raises:
        Refused: BACKUP_INCOMPLETE, there is no GitSource, or a restore is unfinished.
        GitopsError: something cannot be read.
    """
    installation = await fetch_installation(client)
    created = to_rfc3339(client.clock.wall())
    if installation.lease_holder.startswith(RESTORE_HOLDER):
        hint = "run `gitops-ctl restore` again"
        raise Refused("a restore is unfinished, so no file was written", code=ErrorCode.BACKUP_INCOMPLETE, hint=hint)
    own = [obj for kind in RESOURCES if kind in OWN_RESOURCES for obj in await _list(client, RESOURCES[kind])]
    if not any(obj["kind"] == "GitSource" for obj in own):
        message = f"{server} has no GitSource, so no file was written"
        hint = "name the cluster with --kubeconfig"
        raise Refused(message, code=ErrorCode.BACKUP_INCOMPLETE, hint=hint)
    namespaces = {installation.namespace, *map(get_namespace, own)} - {""}
    others = await _collect_access(client, namespaces)
    for namespace in sorted(namespaces):
        for resource in (resources.SERVICE_ACCOUNT, resources.SECRET, resources.CONFIG_MAP, resources.ROLE):
            others += await _list(client, resource, namespace)
    kept = list({get_path(obj): obj for obj in others if _belongs_to_site(obj)}.values())
    used = sorted({*namespaces, *map(get_namespace, kept)} - {""})
    kept += [await client.get(resources.NAMESPACE.path(name=name)) for name in used]
    return Backup(
        format=FORMAT,
        version=__version__,
        created=created,
        server=server,
        cluster_id=await fetch_cluster_id(client),
        namespace=installation.namespace,
        is_moved=installation.lease_holder == MOVED_HOLDER,
        sync_accounts=sorted(installation.sync_accounts),
        workers={kind: _list_worker_namespaces(own, others, kind) for kind in WORKER_ROLES},
        gaps=list(_find_gaps(own, kept)),
        objects=[dict(obj) for obj in (*kept, *own)],
    )


async def _list(client: KubeClient, resource: resources.Resource, namespace: str = "") -> list[JsonObject]:
    return list(await list_objects(client, resource, namespace) or ())


async def _collect_access(client: KubeClient, namespaces: Collection[str]) -> list[JsonObject]:
    """Return the RBAC bindings in these namespaces or with a subject in them, and the roles that they refer to.

    Bindings that Kubernetes, the chart or the manager creates again are left out.
    """
    everywhere = [*await _list(client, resources.ROLE_BINDING), *await _list(client, resources.CLUSTER_ROLE_BINDING)]
    bindings = [
        binding
        for binding in filter(_belongs_to_site, everywhere)
        if get_namespace(binding) in namespaces
        or any(get_str(subject, "namespace") in namespaces for subject in get_objects(binding, "subjects"))
    ]
    paths = {
        (resources.ROLE if get_str(binding, "roleRef", "kind") == "Role" else CLUSTER_ROLE).path(
            get_namespace(binding), get_str(binding, "roleRef", "name")
        )
        for binding in bindings
    }
    return [*bindings, *filter(None, [await client.find(path) for path in sorted(paths)])]


def _belongs_to_site(obj: JsonObject) -> bool:
    """Return True if an object must be backed up; False if Kubernetes, the chart or the manager creates it again."""
    name = get_str(obj, "metadata", "name")
    if name in _OF_THE_SITE or get_label(obj, COMPONENT) in (COMPONENT_POLICY, COMPONENT_LEDGER):
        return True
    return not (
        get_label(obj, "app.kubernetes.io/part-of") in ("gitops-ctl", "managed-topology")
        or get_label(obj, "kubernetes.io/bootstrapping")
        or get_str(obj, "type") in _GENERATED_TYPES
        or (obj["kind"], name) in _GENERATED_NAMES
    )


def _list_worker_namespaces(own: Sequence[JsonObject], others: Sequence[JsonObject], kind: str) -> list[str]:
    roles = (obj for obj in others if (obj["kind"], get_str(obj, "metadata", "name")) == ("Role", WORKER_ROLES[kind]))
    return sorted({*map(get_namespace, roles)} & {get_namespace(obj) for obj in own if obj["kind"] == kind})


def _find_gaps(own: Sequence[JsonObject], others: Sequence[JsonObject]) -> Iterator[str]:
    keyed = {
        get_namespace(obj)
        for obj in others
        if (obj["kind"], get_str(obj, "metadata", "name")) == ("Secret", WORKER_KEY_SECRET) and get_object(obj, "data")
    }
    owning = {get_namespace(obj) for obj in own if get_str(obj, "status", "ownership")}
    for namespace in sorted(owning - keyed):
        yield (
            f"the key of the network worker in {namespace}, which is only on its volume. Upgrade the chart, restart "
            f"the worker, and wait until the Secret {WORKER_KEY_SECRET} has data"
        )
