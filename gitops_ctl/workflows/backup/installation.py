"""Finds the parts of an installation that both a backup and a restore need."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import ADMISSION, MANAGER_LEASE
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import CONFIG_MAP, LEASE, Resource
from gitops_ctl.workflows.foreign_crds import has_foreign_crd

WORKER_ROLES: Final = {"CiscoDevice": "gitops-ctl-device-workers", "NetworkController": "gitops-ctl-controller-workers"}
"""By kind, the Role that the chart puts into each namespace whose objects get workers."""

_ACCOUNT_LISTS: Final = ("syncAccounts", "tenantAccounts", "inheritedAccounts")


@dataclass(frozen=True, slots=True)
class Installation:
    """The manager's namespace, its Lease, and the ConfigMap of accounts that the admission policies read.

    `lease` and `admission` are empty if the object is missing.
    """

    namespace: str
    lease: JsonObject
    admission: JsonObject

    @property
    def lease_holder(self) -> str:
        return get_str(self.lease, "spec", "holderIdentity")

    @property
    def sync_accounts(self) -> frozenset[str]:
        return get_sync_accounts(self.admission)


def get_sync_accounts(admission: JsonObject) -> frozenset[str]:
    """Return the accounts that the admission policies accept for a Sync, given their ConfigMap."""
    return frozenset(line for key in _ACCOUNT_LISTS for line in get_str(admission, "data", key).splitlines() if line)


async def fetch_installation(client: KubeClient) -> Installation:
    """Read the manager's namespace, its Lease and the ConfigMap of the admission policies."""
    namespace = await client.fetch_system_namespace()
    lease = await client.find(LEASE.path(namespace, MANAGER_LEASE))
    return Installation(namespace, lease or EMPTY, await client.find(CONFIG_MAP.path(namespace, ADMISSION)) or EMPTY)


async def list_objects(client: KubeClient, resource: Resource, namespace: str = "") -> Sequence[JsonObject] | None:
    """Return the objects of a kind, or None if the cluster does not serve it or its CRD is another program's."""
    try:
        # Small pages, because an object may have 1 MiB.
        objects = (await client.collect(resource.path(namespace), keep=lambda obj: obj, page_size=25)).items
    except KindNotServed:
        return None
    return None if objects and await has_foreign_crd(client, resource) else objects
