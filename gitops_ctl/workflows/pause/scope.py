"""Find what can be paused in a namespace, and the Syncs that have to store the pause."""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Forbidden, GitopsError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.core.json_value import EMPTY, get_bool, get_str
from gitops_ctl.kube import resources

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_TARGETS: Final = (resources.DEVICE, resources.NETWORK_CONTROLLER, resources.TALOS_CLUSTER)
_WRITERS: Final = (*resources.DEVICE_CONFIGS.values(), resources.NETWORK_CONTROLLER_CONFIG, resources.ROLLOUT)


@dataclass(frozen=True, slots=True)
class PauseScope:
    """What can be paused in one namespace or in all: the devices, network controllers and Talos clusters.

    Attributes:
        targets: each with the Sync that owns it.
        syncs: those that own a target, or an object that writes to one.
        unowned: the configs of network controllers that were made by hand, and may write. No Sync can hold them.
        controllers: the targets that are network controllers.
        hidden: the kinds that the user may not list.
    """

    targets: Mapping[NamespacedName, NamespacedName | None]
    syncs: frozenset[NamespacedName]
    unowned: frozenset[NamespacedName]
    controllers: frozenset[NamespacedName]
    hidden: Sequence[str]

    def list_gaps(self, selected: Sequence[NamespacedName]) -> list[str]:
        """Say what may still write to the `selected` targets, or to any if none is, while the Syncs are paused."""
        gaps = []
        # A target that was selected is known, so only what writes to it can be hidden.
        writers = {kind.gvk.kind for kind in _WRITERS}
        if hidden := [kind for kind in self.hidden if not selected or kind in writers]:
            gaps.append(f"you may not list {format_list(hidden)}; ask an administrator to run this command too")
        controllers = self.controllers.intersection(selected)
        namespaces = {controller.namespace for controller in controllers}
        if unowned := sorted(str(key) for key in self.unowned if not selected or key.namespace in namespaces):
            gaps.append(f"no Sync manages {format_list(unowned)}; set spec.paused of its controller")
        return gaps

    def select(self, names: Sequence[str], *, also: Iterable[NamespacedName] = ()) -> list[NamespacedName]:
        """Return the targets with these names, each an object name or a name as the data spells it.

        `also` has further targets that count as known.

        Raises:
            NotFound: a name is unknown.
            Refused: the selected targets are in several namespaces.
        """
        wanted = {build_object_name(name): name for name in names}
        selected = sorted(target for target in {*self.targets, *also} if target.name in wanted)
        if unknown := [given for name, given in wanted.items() if name not in {target.name for target in selected}]:
            known = format_list(sort_names({target.name for target in self.targets})) or "none"
            raise NotFound(f"there is no device {format_list(unknown)}", hint=f"nothing changed; the names are {known}")
        if len(namespaces := sorted({target.namespace for target in selected})) > 1:
            message = f"these devices are in the namespaces {format_list(namespaces)}"
            raise Refused(message, code=ErrorCode.USAGE, hint="choose one with --namespace")
        return selected


async def list_owners(
    client: KubeClient, resource: resources.Resource, namespace: str, hidden: list[str] | None = None
) -> dict[NamespacedName, NamespacedName | None]:
    """Map each object of a kind to the Sync that owns it, or to None.

    The result is empty if the kind is not installed or the user may not list it. In the latter case, the kind is
    appended to `hidden`.
    """
    try:
        listed = await client.collect(
            resource.path(namespace),
            keep=lambda obj: (NamespacedName.from_object(obj), get_owning_sync(obj)),
            metadata_only=True,
        )
    except NotFound:  # the kind is not installed
        return {}
    except Forbidden:  # an emergency stop does what it can
        if hidden is not None:
            hidden.append(resource.gvk.kind)
        return {}
    return dict(listed.items)


async def read_scope(client: KubeClient, namespace: str) -> PauseScope:
    """List what can be paused in a namespace, with the owning Syncs. It reads only metadata, to stay quick."""
    hidden: list[str] = []
    kinds = (*_TARGETS, *_WRITERS)
    listed = await asyncio.gather(*(list_owners(client, kind, namespace, hidden) for kind in kinds))
    owners = dict(zip(kinds, listed, strict=True))
    by_hand = [key for key, sync in owners[resources.NETWORK_CONTROLLER_CONFIG].items() if sync is None]
    return PauseScope(
        targets={key: sync for kind in _TARGETS for key, sync in owners[kind].items()},
        syncs=frozenset(sync for by_key in owners.values() for sync in by_key.values() if sync is not None),
        unowned=frozenset([key for key in by_hand if await _may_write(client, key)]),
        controllers=frozenset(owners[resources.NETWORK_CONTROLLER]),
        hidden=sorted(hidden),
    )


async def _may_write(client: KubeClient, key: NamespacedName) -> bool:
    """Return False if a network controller's config only compares, or its controller has `spec.paused`."""
    try:
        config = await client.find(resources.NETWORK_CONTROLLER_CONFIG.path(*key)) or EMPTY
        if get_str(config, "spec", "mode") != "apply":
            return False
        name = get_str(config, "spec", "controllerRef", "name")
        controller = await client.find(resources.NETWORK_CONTROLLER.path(key.namespace, name)) or EMPTY
    except GitopsError:  # an emergency stop does what it can
        return True
    return not get_bool(controller, "spec", "paused")
