"""Find the deletions that destroy data that Git cannot restore, and therefore need a consent."""

from collections.abc import Collection, Mapping

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId, is_terminating
from gitops_ctl.core.json_value import get_list
from gitops_ctl.kube.discovery import Discovery
from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.sync.desired.order import CLAIM, CRD, NAMESPACE, VOLUME
from gitops_ctl.sync.model import InventoryEntry
from gitops_ctl.sync.prune.delete import Remover


async def find_data_loss(
    candidates: Mapping[ObjectId, InventoryEntry], *, remover: Remover, discovery: Discovery
) -> dict[ObjectId, str]:
    """Return the candidates that hold data, or might, each with a description of what would be lost."""
    losses: dict[ObjectId, str] = {}
    defined = {f"{resource.plural}.{kind.group}": kind for kind, resource in discovery.preferred.items()}
    for item in candidates:
        if item.group_kind in (CLAIM, VOLUME):
            losses[item] = "its volume may be deleted with it"
        elif item.group_kind == NETWORK_CONTROLLER_CONFIG.gvk.group_kind:
            losses[item] = await _describe_remote_cleanup(candidates[item], remover)
        elif item.group_kind == NAMESPACE:
            losses[item] = await _describe_contents(CLAIM, item.name, remover=remover, ignored=())
        elif item.group_kind == CRD and item.name in defined:
            losses[item] = await _describe_contents(defined[item.name], "", remover=remover, ignored=candidates)
        elif item.group_kind == CRD:
            losses[item] = "its kind is not served, so its objects cannot be listed"
    return {item: loss for item, loss in losses.items() if loss}


async def _describe_remote_cleanup(entry: InventoryEntry, remover: Remover) -> str:
    """A config can also leave a Sync without a commit that needs the verb `prune`, as when the Sync's path changes."""
    # Imported here, so that a manager without network controllers does not load their models.
    from gitops_ctl.api.cisco.network_controller_config import CLEANUP_FINALIZER  # noqa: PLC0415

    try:
        finalizers = get_list(await remover.fetch(entry) or {}, "metadata", "finalizers")
    except GitopsError as error:
        return f"its deletionPolicy cannot be read ({error.code.reason})"
    return "its entries would be deleted from the network controller" if CLEANUP_FINALIZER in finalizers else ""


async def _describe_contents(
    kind: GroupKind, namespace: str, *, remover: Remover, ignored: Collection[ObjectId]
) -> str:
    try:
        objects = await remover.list_objects(kind, namespace, metadata_only=True)
    except GitopsError as error:
        return f"the {kind} objects that would be deleted with it cannot be listed ({error.code.reason})"
    staying = (item for item, obj in objects.items() if item not in ignored and not is_terminating(obj))
    first = min(staying, default=None)
    return f"deleting it would also delete {first}" if first is not None else ""
