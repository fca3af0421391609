"""Give people access to a local system, list them, and revoke it.

A person is a ServiceAccount, because deleting one invalidates its tokens, while a client certificate cannot be revoked.
"""

import enum
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.api.people import EXPIRES_ANNOTATION, PEOPLE_NAMESPACE, PERSON_LABEL, ROLE_LABEL
from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import CLUSTER_ROLE_BINDING, SERVICE_ACCOUNT
from gitops_ctl.server.manager import install_object
from gitops_ctl.server.tokens import request_token


class Role(enum.Enum):
    """What a person may do."""

    VIEWER = "viewer"
    OPERATOR = "operator"
    ADMIN = "admin"


_CLUSTER_ROLES: Final = {
    Role.VIEWER: ("gitops-ctl-viewer",),
    Role.OPERATOR: ("gitops-ctl-viewer", "gitops-ctl-operator"),
    Role.ADMIN: ("cluster-admin",),
}


@dataclass(frozen=True, slots=True)
class PersonWithAccess:
    """A person who was given access: their name, their role, and when their token expires."""

    name: str
    role: str
    expires: datetime


async def install_roles(client: KubeClient) -> None:
    """Apply `roles.yaml` to the cluster: the RBAC roles for people, and the policy that limits the operator role."""
    mapper = RestMapper(client)
    for obj in load_all(Path(__file__).with_name("roles.yaml").read_bytes()):
        await install_object(client, mapper, obj)


async def grant_access(client: KubeClient, name: str, role: Role, *, days: int) -> str:
    """Create a person's ServiceAccount with a role, and return a token for `days`. Any earlier token stops working."""
    await revoke_access(client, name)
    lifetime = timedelta(days=days)
    account = f"{role.value}.{name}"
    labels: JsonObject = {PERSON_LABEL: name, ROLE_LABEL: role.value}
    annotations: JsonObject = {EXPIRES_ANNOTATION: to_rfc3339(client.clock.wall() + lifetime)}
    metadata: JsonObject = {"name": account, "labels": labels, "annotations": annotations}
    await client.create(SERVICE_ACCOUNT.path(PEOPLE_NAMESPACE), {"metadata": metadata})
    for cluster_role in _CLUSTER_ROLES[role]:
        binding: JsonObject = {
            "metadata": {"name": f"gitops-ctl-person:{name}:{cluster_role}", "labels": labels},
            "roleRef": {"apiGroup": RBAC_GROUP, "kind": "ClusterRole", "name": cluster_role},
            "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": PEOPLE_NAMESPACE}],
        }
        await client.create(CLUSTER_ROLE_BINDING.path(), binding)
    key = NamespacedName(PEOPLE_NAMESPACE, account)
    return await request_token(client, account=key, lifetime_s=int(lifetime.total_seconds()))


async def revoke_access(client: KubeClient, name: str) -> bool:
    """Delete a person's account and bindings. Return False if there were none."""
    found = False
    # The account is last, so that an interrupted run still lists the person.
    for resource in (CLUSTER_ROLE_BINDING, SERVICE_ACCOUNT):
        for obj in (
            await client.list_all(resource.path(PEOPLE_NAMESPACE), label_selector=f"{PERSON_LABEL}={name}")
        ).items:
            await client.delete(resource.path(PEOPLE_NAMESPACE, get_str(obj, "metadata", "name")))
            found = True
    return found


async def list_people(client: KubeClient) -> list[PersonWithAccess]:
    """Return everyone with an account, including those whose token has expired."""
    people = (
        PersonWithAccess(
            get_str(obj, "metadata", "labels", PERSON_LABEL),
            get_str(obj, "metadata", "labels", ROLE_LABEL),
            from_rfc3339(get_str(obj, "metadata", "annotations", EXPIRES_ANNOTATION)),
        )
        for obj in (await client.list_all(SERVICE_ACCOUNT.path(PEOPLE_NAMESPACE), label_selector=PERSON_LABEL)).items
    )
    return sorted(people, key=lambda person: person.name)
