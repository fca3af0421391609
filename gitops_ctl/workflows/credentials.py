"""Find the passwords, tokens and keys of an installation, which an uninstall leaves in the cluster."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import HISTORY_SECRET, LABEL_OWNER
from gitops_ctl.core.ids import NamespacedName, get_namespace
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEPLOYMENT, PERSISTENT_VOLUME_CLAIM, SECRET
from gitops_ctl.workflows.backup.installation import list_objects
from gitops_ctl.workflows.backup.model import OWN_RESOURCES

_REFERENCE_ENDINGS: Final = ("secretref", "secretrefs", "secretsources", "secretkeyref")
_OUR_MANAGERS: Final = "gitops-ctl-"
"""Prefix of the field managers of the commands and the workers. That of a Sync has no suffix."""
_JOURNALS: Final = "app.kubernetes.io/managed-by=gitops-ctl,app.kubernetes.io/part-of=managed-topology"


@dataclass(frozen=True, slots=True, order=True)
class StoredCredential:
    """A Secret, or the volume of a network worker.

    Attributes:
        users: the objects that refer to it.
        is_ours: gitops-ctl wrote it. Other programs may use one that it only reads.
    """

    kind: str
    name: NamespacedName
    users: tuple[str, ...]
    is_ours: bool


async def list_credentials(client: KubeClient) -> list[StoredCredential]:
    """Return the Secrets that gitops-ctl wrote or reads, and the workers' volumes. No value is read."""
    users = await _fetch_references(client)
    found = []
    for secret in (await client.collect(SECRET.path(), keep=lambda obj: obj, metadata_only=True)).items:
        name = NamespacedName.from_object(secret)
        managers = [get_str(entry, "manager") for entry in get_objects(secret, "metadata", "managedFields")]
        is_from_git = LABEL_OWNER in get_object(secret, "metadata", "labels")
        is_written = any(manager.startswith(_OUR_MANAGERS) for manager in managers) and not is_from_git
        is_ours = is_written or name.name == HISTORY_SECRET
        if is_ours or name in users:
            found.append(StoredCredential("secret", name, tuple(sorted(users.get(name, ()))), is_ours))

    for claim in (await client.list_all(PERSISTENT_VOLUME_CLAIM.path(), label_selector=_JOURNALS)).items:
        found.append(StoredCredential("persistentvolumeclaim", NamespacedName.from_object(claim), (), is_ours=True))
    return sorted(found)


async def _fetch_references(client: KubeClient) -> Mapping[NamespacedName, set[str]]:
    """Return, by Secret, the objects of gitops-ctl that name it. They include the manager's Deployment."""
    objects = [obj for resource in OWN_RESOURCES.values() for obj in await list_objects(client, resource) or ()]
    if manager := await client.find(DEPLOYMENT.path(await client.fetch_system_namespace(), "gitops-ctl-manager")):
        objects.append(manager)

    users = defaultdict(set)
    for obj in objects:
        for reference in _find_references(get_object(obj, "spec")):
            namespace = get_str(reference, "namespace") or get_namespace(obj)
            users[NamespacedName(namespace, get_str(reference, "name"))].add(
                f"{get_str(obj, 'kind')} {get_str(obj, 'metadata', 'name')}"
            )
    return users


def _find_references(value: JsonValue) -> Iterator[JsonObject]:
    if isinstance(value, (list, tuple)):
        for item in value:
            yield from _find_references(item)
    elif isinstance(value, Mapping):
        for key, item in value.items():
            if key == "secretName":
                yield {"name": item}
            elif key.lower().endswith(_REFERENCE_ENDINGS):
                yield from get_objects(value, key) or [get_object(value, key)]
            else:
                yield from _find_references(item)
