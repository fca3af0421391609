"""Turns the routes of a device into one entry for each need, so that the check allows another way to it. No I/O."""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from gitops_ctl.devices.access.operational.health import DISCARDED, NEED, HealthEntry, RouteQuery
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.model.routes import RouteNeed, list_prefixes


class ExpectedNeeds(NamedTuple):
    """The needs to which no device may lose its route, apart from the devices in `may_lose`."""

    needs: tuple[RouteNeed, ...] = ()
    may_lose: Mapping[RouteNeed, Collection[str]] = {}

    def select_expected(self, device: str, before: NetworkState) -> NetworkState:
        """Return the state of a device without the routes that it may lose."""
        entries = [
            entry
            for entry in before.entries
            if not entry.is_need or device not in self.may_lose.get(RouteNeed(entry.vrf, entry.name), ())
        ]
        return before._replace(entries=entries)


def list_queries(needs: Sequence[RouteNeed]) -> set[RouteQuery]:
    """Return the prefixes to ask for."""
    return {RouteQuery(need.vrf, prefix) for need in needs for prefix in list_prefixes(need.address)}


def fold_routes(
    entries: Sequence[HealthEntry], needs: Sequence[RouteNeed], kept: Collection[RouteQuery]
) -> list[HealthEntry]:
    """Return the entries with one for each need, by its longest route. Of the routes themselves, only `kept` stay."""
    routes = {RouteQuery(entry.vrf, entry.name): entry for entry in entries if entry.type == "Route"}
    folded = [entry for entry in entries if entry.type != "Route" or (entry.vrf, entry.name) in kept]
    for vrf, address in needs:
        found = (routes.get(RouteQuery(vrf, prefix)) for prefix in list_prefixes(address))
        best = next(filter(None, found), None)
        is_up = best is not None and best.state != DISCARDED
        folded.append(HealthEntry("Route", address, best.state if best else "missing", is_up, vrf=vrf, family=NEED))
    return folded
