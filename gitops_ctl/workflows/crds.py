"""Which CRDs a feature needs, whose an installed one is, and whether it has every field of this release.

Several kinds have the group and name that GPUStack, Cisco's virtual kubelet or Ichor gave them, so a cluster may have
that program's CRD. The fields come from the shipped CRDs, because building them from the models would import every
domain.
"""

from collections.abc import Collection
from typing import Final

import structlog

from gitops_ctl.api.base import Model
from gitops_ctl.api.names import CISCO_GROUP, GROUP, ICHOR_GROUP, OPS_GROUP, WORKER_GROUP
from gitops_ctl.api.schemas.compat import require_fields
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CRDS_PATH, TALOS_CLUSTER, is_own_crd

CORE_CRDS: Final = tuple(f"{plural}.{GROUP}" for plural in ("gitsources", "syncs", "inventories", "proposals"))
SOURCE_CRD: Final = f"topologysources.{WORKER_GROUP}"
TALOS_CRDS: Final = tuple(
    f"{plural}.{ICHOR_GROUP}" for plural in ("talosclusters", "talosmachines", "talosconfigpatches", "talosoperations")
)
DEVICE_CRD: Final = f"ciscodevices.{CISCO_GROUP}"
_FLEET_CRDS: Final = (DEVICE_CRD, f"iosxesoftwarerollouts.{OPS_GROUP}", f"iosxesoftwareupgrades.{OPS_GROUP}")

CRDS_BY_FEATURE: Final = {
    "topology": (SOURCE_CRD, f"modeldeployments.{GROUP}"),
    "devices": (
        *_FLEET_CRDS,
        f"deviceoperations.{OPS_GROUP}",
        f"iosxeconfigs.config.{CISCO_GROUP}",
        f"iosxetelemetries.config.{CISCO_GROUP}",
        f"iosxrconfigs.config.{CISCO_GROUP}",
        f"deviceconfigs.config.{CISCO_GROUP}",
    ),
    "controllers": (DEVICE_CRD, f"networkcontrollers.{CISCO_GROUP}", f"networkcontrollerconfigs.config.{CISCO_GROUP}"),
    "talos": TALOS_CRDS,
}
"""What each feature needs besides `CORE_CRDS`. The chart has the same table in templates/_crds.tpl."""
CHECKED_CRDS: Final = (*CORE_CRDS, *TALOS_CRDS, SOURCE_CRD, *_FLEET_CRDS)
"""Those that the manager checks when it starts. The controller of any other kind checks its CRD on first use."""

_OWNER_POLL_S: Final = 30.0

log = structlog.get_logger(__name__)


def list_needed_crds(features: Collection[str]) -> frozenset[str]:
    """Return the names of the CRDs that an installation with these features needs."""
    return frozenset(CORE_CRDS).union(*(CRDS_BY_FEATURE[feature] for feature in features))


def list_used_features(crds: Collection[str]) -> set[str]:
    """Return the features that these kinds belong to. A kind of several features counts for the first."""
    owners = {name: feature for feature, names in reversed(CRDS_BY_FEATURE.items()) for name in names}
    return {owners[name] for name in crds if name in owners}


def build_foreign_error(crd: JsonObject, *, hint: str = "") -> Refused:
    """Build the error for a needed CRD that is another program's. `hint` says how to do without it."""
    entries = get_objects(crd, "metadata", "managedFields")
    writers = sorted({get_str(entry, "manager") for entry in entries if not get_str(entry, "subresource")})
    owner = get_str(crd, "metadata", "annotations", "meta.helm.sh/release-name") or ", ".join(writers)
    return Refused(
        "gitops-ctl needs its own CRD of this name, but the cluster has that of " + (owner or "another program"),
        code=ErrorCode.CRD_FOREIGN,
        subject=f"CustomResourceDefinition/{get_str(crd, 'metadata', 'name')}",
        hint=hint,
    )


async def require_crds(client: KubeClient, *, has_devices: bool = False) -> None:
    """Require the CRDs that the manager cannot start without, and that those of its other features are current.

    An earlier installation may have left outdated CRDs of features that are not in use. Those stop nothing.

    Raises:
        BlockedError: a required CRD is missing.
        Refused: a CRD lacks a field, or a required one is another program's.
    """
    required = (*CORE_CRDS, *(_FLEET_CRDS if has_devices else ()))
    for name in CHECKED_CRDS:
        served = await _fetch_crd(client, name)
        if name not in required and not _is_ours(served):
            continue
        try:
            _require_current(name, served)
        except Refused as error:
            if name in required or await _is_in_use(client, name):
                raise
            log.warning("an unused CRD is outdated", crd=name, error=error.message)


async def _is_in_use(client: KubeClient, name: str) -> bool:
    """Return True if a controller would write the kind of a CRD that is not required. Kueue alone starts scheduling."""
    if name not in TALOS_CRDS:
        return name == SOURCE_CRD
    try:
        clusters = await client.collect(TALOS_CLUSTER.path(), keep=lambda _obj: None, metadata_only=True)
    except NotFound:
        return False
    return bool(clusters.items)


async def require_crd(client: KubeClient, kind: type[Model]) -> None:
    """Require that the CRD of one kind is installed with all fields of this release.

    Raises:
        BlockedError: it is missing.
        Refused: it lacks a field, or is another program's.
    """
    names = get_custom_kind(kind)
    name = f"{names.plural}.{names.group}"
    _require_current(name, await _fetch_crd(client, name))


async def wait_for_own_crd(client: KubeClient, name: str) -> None:
    """Return once the cluster has gitops-ctl's CRD of this name. Until then, its objects are another program's.

    The CRDs of Talos must be current too, since the manager starts with outdated ones while there is no TalosCluster.
    """
    while True:
        try:
            if await _is_usable(client, name):
                return
        except GitopsError as error:
            log.warning("cannot use a CRD", crd=error.subject or name, error=error.message)
        await client.clock.sleep(_OWNER_POLL_S)


async def _is_usable(client: KubeClient, name: str) -> bool:
    """Return True if the CRD is ours. For a CRD of Talos, raise Refused if one of those is outdated."""
    served = await _fetch_crd(client, name)
    if not _is_ours(served):
        return False

    if name in TALOS_CRDS:
        for sibling in TALOS_CRDS:
            crd = served if sibling == name else await _fetch_crd(client, sibling)
            if _is_ours(crd):
                _require_current(sibling, crd)
    return True


async def _fetch_crd(client: KubeClient, name: str) -> JsonObject | None:
    try:
        return await client.get(f"{CRDS_PATH}/{name}")
    except NotFound:
        return None


def _is_ours(served: JsonObject | None) -> bool:
    return served is not None and is_own_crd(served)


def _require_current(name: str, served: JsonObject | None) -> None:
    """Raise unless `served` is our CRD of this name, with all fields of this release."""
    if served is None:
        raise BlockedError(
            "the CRD is not installed", code=ErrorCode.CRD_OUTDATED, subject=f"CustomResourceDefinition/{name}"
        )
    if not is_own_crd(served):
        raise build_foreign_error(served)
    require_fields(served, needed=load_shipped_crd(name))


def load_shipped_crd(name: str) -> JsonObject:
    """Return this release's CRD of this name."""
    plural, _, group = name.partition(".")
    text = (find_manifest("crds") / f"{group}_{plural}.yaml").read_bytes()
    crd: JsonObject = load_all(text)[0]
    return crd
