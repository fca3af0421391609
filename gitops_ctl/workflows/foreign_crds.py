"""Find out whether another program, such as GPUStack, has a CRD under the name of one of ours."""

from typing import TYPE_CHECKING

from gitops_ctl.api.names import GROUP, OUR_GROUPS
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.kube.resources import CRDS_PATH, Resource, is_own_crd

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


async def has_foreign_crd(client: KubeClient, resource: Resource) -> bool:
    """Return True if the cluster has another program's CRD for one of our kinds.

    A tenant or a scheduled backup may not read CRDs. They get False, since too many objects are better than too few.
    """
    group = resource.gvk.group
    if group == GROUP or group not in OUR_GROUPS:
        return False

    try:
        crd = await client.find(f"{CRDS_PATH}/{resource.plural}.{group}", metadata_only=True)
    except Forbidden, NotFound:
        return False
    return crd is not None and not is_own_crd(crd)
