"""Check that the cluster's CRDs have every field of this release.

The fields come from the shipped CRDs, because building them from the models would import every domain.
"""

from typing import Final

from gitops_ctl.api.base import Model
from gitops_ctl.api.names import CISCO_GROUP, GROUP, ICHOR_GROUP, OPS_GROUP, WORKER_GROUP
from gitops_ctl.api.schemas.compat import require_fields
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient

REQUIRED_CRDS: Final = {
    GROUP: ("gitsources", "syncs", "inventories", "proposals"),
    ICHOR_GROUP: ("talosclusters", "talosmachines", "talosconfigpatches", "talosoperations"),
    WORKER_GROUP: ("topologysources",),
    CISCO_GROUP: ("ciscodevices",),
    OPS_GROUP: ("iosxesoftwarerollouts", "iosxesoftwareupgrades"),
}
"""The plurals by group. Any newer CRD is optional, because `helm upgrade` does not install it."""


async def require_crds(client: KubeClient) -> None:
    """Require that the CRDs which the manager cannot start without are installed with all fields of this release.

    The controller of an optional kind checks its CRD on first use.

    Raises:
        BlockedError: a CRD is missing.
        Refused: a CRD lacks a field.
    """
    for group, plurals in REQUIRED_CRDS.items():
        for plural in plurals:
            await _require_served(client, group, plural)


async def require_crd(client: KubeClient, kind: type[Model]) -> None:
    """Require that the CRD of one kind is installed with all fields of this release.

    Raises:
        BlockedError: it is missing.
        Refused: it lacks a field.
    """
    names = get_custom_kind(kind)
    await _require_served(client, names.group, names.plural)


async def _require_served(client: KubeClient, group: str, plural: str) -> None:
    name = f"{plural}.{group}"
    try:
        served = await client.get(f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}")
    except NotFound as error:
        raise BlockedError(
            "the CRD is not installed", code=ErrorCode.CRD_OUTDATED, subject=f"CustomResourceDefinition/{name}"
        ) from error
    require_fields(served, needed=_load_shipped_crd(group, plural))


def _load_shipped_crd(group: str, plural: str) -> JsonObject:
    text = (find_manifest("crds") / f"{group}_{plural}.yaml").read_bytes()
    crd: JsonObject = load_all(text)[0]
    return crd
