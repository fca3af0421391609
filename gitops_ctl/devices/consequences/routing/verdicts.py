"""Compares what becomes of a need before and after a change, and says how bad and how certain a loss is."""

from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.model import Cause, Fault, Level
from gitops_ctl.devices.consequences.routing.delivery import Drop, Outcome
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.hops import Evidence, PathEnd
from gitops_ctl.devices.consequences.routing.host_needs import Servers
from gitops_ctl.devices.consequences.routing.summary import format_address

_NAMED_DROPS: Final = 4
_SETTLE_ROUTE: Final = "keep another route or permit that is known to work, or review the change yourself and consent"


class Loss(NamedTuple):
    """A need that gets worse.

    Attributes:
        is_aimed: entries that name its destinations cause all of it.
        remedy: as in `Consequence`.
    """

    level: Level
    causes: tuple[Cause, ...]
    doubt: str = ""
    is_aimed: bool = False
    remedy: str = ""

    @property
    def needs_consent(self) -> bool:
        return self.level is Level.OUTAGE or (self.level is Level.UNKNOWN and bool(self.remedy))


class Need(NamedTuple):
    """What becomes of a need after a change, and how to find out the same before it.

    Attributes:
        is_named: the data names its servers, which shows that they were reached. A static route names a way out.
        gateways: the devices of which one is the active gateway.
    """

    after: Servers
    follow_before: Callable[[], Servers]
    is_named: bool = True
    gateways: Collection[str] = ()


def judge_need(need: Need, differences: Differences) -> Loss | None:
    """Return how a need gets worse; None if it does not. All paths fail in an outage, and some in a risk."""
    after = need.after
    if all(item.is_possible and not item.drops for item in after.values()):
        return None
    before = need.follow_before()
    working = [item for item in before.values() if item.is_possible]
    drops = _collect_new_drops(before, after)
    is_lost = not any(item.is_possible for item in after.values())
    if not working:
        return None
    remedy = _SETTLE_ROUTE if _is_weakened(working, after) else ""
    if not (drops or is_lost or remedy):
        return _judge_withdrawals(working, after, differences)

    new_drops = [item for own in drops.values() for item in own]
    all_drops = [item for outcome in after.values() for item in outcome.drops.values()]
    found = sorted(new_drops or all_drops, key=lambda item: bool(item.doubt))
    is_by_lists = bool(found) and all(item.cause.fault == Fault.LIST_DENIES for item in found)
    edits = [] if is_by_lists else differences.explain(working, after.values())
    loss = Loss(
        Level.OUTAGE, _select_causes(edits, found), is_aimed=is_by_lists and all(item.is_aimed for item in found)
    )

    if is_lost:
        # Without a certain path before, the change may remove what is not computed, or the need was never met.
        is_named = need.is_named or any(map(_leaves_by_static_route, working))
        is_evident = is_by_lists or (is_named and not differences.removes_uncomputed)
        was_met = is_evident or any(item.is_certain for item in working)
        return loss if was_met else loss._replace(level=Level.UNKNOWN, doubt=working[0].doubt, remedy=remedy)
    if remedy or found[0].doubt or not any(item.is_certain for item in after.values()):
        doubt = found[0].doubt if found and found[0].doubt else max(item.doubt for item in after.values())
        return loss._replace(level=Level.UNKNOWN, doubt=doubt, remedy=remedy)
    lost_servers = [server for server in drops if not after[server].is_possible]
    return loss._replace(level=Level.RISK, doubt=_describe_rest(need, lost_servers, found[0]))


def _judge_withdrawals(working: Sequence[Outcome], after: Servers, differences: Differences) -> Loss | None:
    """Judge a need whose paths are all in doubt. They look the same without a route that is no longer announced."""
    if any(item.is_certain for item in after.values()) or not (causes := differences.explain_withdrawals(working)):
        return None
    return Loss(Level.UNKNOWN, tuple(causes), max(item.doubt for item in after.values()))


def _is_weakened(working: Sequence[Outcome], after: Servers) -> bool:
    """Return True if less speaks for the best path of a need than before."""
    return _weigh_best(after.values()) < _weigh_best(working)


def _weigh_best(outcomes: Iterable[Outcome]) -> Evidence:
    found = (Evidence.CERTAIN if item.is_certain else min(item.evidence, Evidence.COMPUTED) for item in outcomes)
    return max(found, default=Evidence.GUESSED)


def _leaves_by_static_route(outcome: Outcome) -> bool:
    """Return True if known routes lead some traffic to a router that sends it out by a static one."""
    for trip in outcome.trips:
        routed = trip.paths.select_routed(hop.router for hop in trip.sender.hops if hop.router)
        exits = (item.router for item in trip.arrivals if item.hop.end in (PathEnd.OUTSIDE, PathEnd.UNKNOWN))
        if any(router and router in routed and trip.paths.choose(router).is_static for router in exits):
            return True
    return False


def _collect_new_drops(before: Servers, after: Servers) -> dict[int, list[Drop]]:
    """Return the new drops by server. A further server that may be reached makes nothing worse."""
    is_extended = before.keys() < after.keys()
    compared = (server for server, item in after.items() if server in before or not (is_extended and item.is_possible))
    return {server: found for server in compared if (found := _list_new_drops(before.get(server), after[server]))}


def _list_new_drops(before: Outcome | None, after: Outcome) -> list[Drop]:
    """Return where the traffic to one server newly fails. One that was not reached before cannot get worse."""
    if before is None:
        return list(after.drops.values())
    return [item for key, item in after.drops.items() if key not in before.drops] if before.is_possible else []


def _select_causes(edits: Sequence[Cause], drops: Sequence[Drop]) -> tuple[Cause, ...]:
    """Return the edits, or else the drops. A drop at an edited route or list says more than that edit."""
    telling = [item.cause for item in drops if item.cause.fault not in (Fault.NO_ROUTE, Fault.ROUTING_LOOP)]
    places = {(cause.device, cause.pointer) for cause in telling}
    causes = [*(cause for cause in edits if (cause.device, cause.pointer) not in places), *telling[:_NAMED_DROPS]]
    loops = [item.cause for item in drops if item.cause.fault == Fault.ROUTING_LOOP]
    chosen = [*causes, *loops[:1]] or [item.cause for item in drops[:_NAMED_DROPS]]

    # One setting can drop the traffic to several servers.
    by_place: dict[Cause, Cause] = {}
    for cause in chosen:
        by_place.setdefault(cause._replace(detail=""), cause)
    return tuple(by_place.values())


def _describe_rest(need: Need, lost_servers: Sequence[int], first: Drop) -> str:
    """Say why a loss is only a risk."""
    if lost_servers and lost_servers[0]:
        return f"{format_address(lost_servers[0])} is lost, and another remains"
    if first.cause.device in need.gateways and len(need.gateways) > 1 and first.cause.fault != Fault.LIST_DENIES:
        return f"{first.cause.device} has no working route, and may be the active gateway"
    return "only some of the paths or addresses fail"
