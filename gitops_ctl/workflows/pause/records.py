"""Add pauses to the annotation of a Sync, and end them."""

from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import suppress
from typing import TYPE_CHECKING, Final

import msgspec

from gitops_ctl.api.names import ANNOTATION_PAUSES, CLI_MANAGER
from gitops_ctl.api.write_holds import Pause, encode_pauses, parse_pauses
from gitops_ctl.core.errors import Conflict, TransientError
from gitops_ctl.core.ids import NamespacedName, get_resource_version
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.resources import SYNC

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_TRIES: Final = 20


def end_pauses(pauses: Iterable[Pause], *, namespace: str, names: Collection[str]) -> Iterator[Pause]:
    """Yield the pauses that remain after the targets `names` in a namespace are resumed. No names means all targets.

    A pause of all targets stays, and records the names as resumed. Pauses of other namespaces are unchanged; an empty
    `namespace` matches every pause.
    """
    for pause in pauses:
        if namespace and pause.namespace not in ("", namespace):
            yield pause
        elif names and not pause.names:
            yield msgspec.structs.replace(pause, resumed=pause.resumed.union(names))
        elif names and (remaining := pause.names.difference(names)):
            yield msgspec.structs.replace(pause, names=remaining)


async def edit_pauses(client: KubeClient, sync: NamespacedName, edit: Callable[[list[Pause]], Iterable[Pause]]) -> bool:
    """Replace the active pauses of a Sync with what `edit` makes of them. Return False if the Sync does not exist.

    Raises:
        GitopsError: the Sync cannot be written.
    """
    for _ in range(_TRIES):
        if (obj := await client.find(SYNC.path(*sync))) is None:
            return False
        value = encode_pauses(edit([pause for pause in parse_pauses(obj) if pause.is_active(client.clock.wall())]))
        if (value or "") == get_str(obj, "metadata", "annotations", ANNOTATION_PAUSES):
            return True
        # With the version, so that two people who pause at once both keep their pause.
        metadata: JsonObject = {"resourceVersion": get_resource_version(obj), "annotations": {ANNOTATION_PAUSES: value}}
        with suppress(Conflict):
            await client.patch_merge(SYNC.path(*sync), {"metadata": metadata}, manager=CLI_MANAGER)
            return True
    raise TransientError("the Sync keeps changing", subject=f"Sync/{sync}", hint="run the command again")
