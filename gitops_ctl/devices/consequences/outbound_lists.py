"""Judges again the management of a switch whose own outbound list admits nothing. IOS does not filter what it sends."""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.filters.evaluate import admits_nothing
from gitops_ctl.devices.consequences.management import list_management_losses
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.redundancy import list_lost_routed_links
from gitops_ctl.devices.consequences.routing.segments import find_filter, is_router
from gitops_ctl.devices.consequences.switch import PortGroup, Switch

_SETTLE_LIST: Final = "permit what the switch must forward there, or check who is behind it and consent"


def correct_management_losses(change: NetworkChange, found: Sequence[Consequence]) -> list[Consequence]:
    """Return the consequences, with each such loss replaced by what the rest of the change does to that switch."""
    suspects = {item: cause for item in found if (cause := _find_own_list(change, item))}
    corrected = [item for item in found if item not in suspects]

    # The list of a router may cut off another router, so each is judged while the others keep theirs.
    devices = list(dict.fromkeys(item.device for item in suspects))
    routers = [name for name in devices if is_router(change.edited[name])]
    closets = [name for name in devices if name not in routers]
    for group in filter(None, (closets, *([name] for name in routers))):
        opened = {name: _open_outbound(change.edited[name]) for name in group}
        other = NetworkChange(change.before, {**change.edited, **opened}, change.declared)
        losses = (*list_management_losses(VlanPaths(other)), *list_lost_routed_links(other))
        own = [item for item in losses if item.device in group]
        corrected += (item for item in own if item.effect is Effect.MANAGEMENT_LOST)

        # A link that loses an address is no way to the switch either.
        unlinked = {item.device for item in own if item.effect is Effect.ROUTED_LINK_LOST}
        corrected += (item for item in suspects if item.device in unlinked and not item.vlans)
    return corrected


def list_closed_links(
    change: NetworkChange, found: Sequence[Consequence], known: Sequence[Consequence]
) -> Iterator[Consequence]:
    """Yield a doubt for each last routed link among `found` that forwards nothing, unless its victims are `known`."""
    held = {cause.device for item in known if item.needs_consent for cause in item.causes}
    for item in found:
        cause = _find_own_list(change, item)
        if cause and not item.vlans and item.device not in held and is_router(change.edited[item.device]):
            closed = Consequence(Level.UNKNOWN, Effect.FAR_END_UNKNOWN, item.device, 0, (cause.interface,), (cause,))
            yield closed._replace(doubt="the switch forwards nothing there", remedy=_SETTLE_LIST)


def _find_own_list(change: NetworkChange, item: Consequence) -> Cause | None:
    switch = change.edited.get(item.device)
    if switch is None or item.effect is not Effect.MANAGEMENT_LOST:
        return None
    own = (cause for cause in item.causes if cause.fault == Fault.CLOSED_LIST and cause.device == item.device)
    return next((cause for cause in own if _is_only_outbound(switch, cause.interface)), None)


def _is_only_outbound(switch: Switch, name: str) -> bool:
    inbound = find_filter(switch, name, "in")
    return switch.find_interface(name) is not None and not (inbound and admits_nothing(inbound.access_list))


def _open_outbound(switch: Switch) -> Switch:
    interfaces = tuple(
        replace(item, closed_list="") if _is_only_outbound(switch, item.name) else item for item in switch.interfaces
    )
    groups = []
    for group in switch.groups:
        for name, pointer in group.pointers.items():
            port = group.settings
            is_opened = port.closed_list and _is_only_outbound(switch, port.channel or name)
            groups.append(PortGroup(replace(port, closed_list="") if is_opened else port, {name: pointer}))
    return replace(switch, interfaces=interfaces, groups=tuple(groups))
