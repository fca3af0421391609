"""Load and apply the manifests that install gitops-ctl."""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.api.names import API_VERSION, PRODUCT_MANAGER
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import CRDS_PATH
from gitops_ctl.workflows.crds import CRDS_BY_FEATURE, list_needed_crds, load_shipped_crd

_ESTABLISH_S: Final = 30.0
_POLL_S: Final = 0.1


def load_product_objects() -> tuple[JsonObject, ...]:
    """Return the CRDs, manager, RBAC objects and admission policies of this release in apply order.

    The CRDs are those of every feature. For a user's cluster, a `CrdPlan` chooses among them.
    """
    text = find_manifest("install.yaml").read_text(encoding="utf-8")
    namespace, *defaults = (obj for obj in load_all(text) if isinstance(obj, dict))
    others = list_needed_crds(CRDS_BY_FEATURE) - {get_str(obj, "metadata", "name") for obj in defaults}
    return (namespace, *map(load_shipped_crd, sorted(others)), *defaults)


async def apply_crds(client: KubeClient, names: Iterable[str]) -> None:
    """Apply this release's CRDs of these names, which a `CrdPlan` has chosen."""
    for name in sorted(names):
        await client.apply(f"{CRDS_PATH}/{name}", load_shipped_crd(name), manager=PRODUCT_MANAGER, force=True)


async def force_apply(client: KubeClient, mapper: RestMapper, *, obj: JsonObject, manager: str) -> None:
    """Apply one object, taking ownership of conflicting fields because the user requested the change."""
    resource = await mapper.get_resource(GroupVersionKind.from_object(obj))
    name = ObjectId.from_object(obj)
    await client.apply(resource.path(name.namespace, name.name), obj, manager=manager, force=True)


async def wait_until_established(client: KubeClient, mapper: RestMapper) -> None:
    """Wait until the gitops-ctl kinds are served. Their paths return 404 briefly after the CRDs are applied.

    Raises:
        KindNotServed: they are still not served after 30 seconds.
    """
    deadline_s = client.clock.boot_s() + _ESTABLISH_S
    while True:
        try:
            for plural in ("gitsources", "syncs"):
                await client.list_all(f"/apis/{API_VERSION}/{plural}")
        except KindNotServed:
            if client.clock.boot_s() > deadline_s:
                raise
            await client.clock.sleep(_POLL_S)
        else:
            await mapper.refresh()
            return
