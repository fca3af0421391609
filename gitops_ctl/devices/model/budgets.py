"""Counts devices against the budgets of the fleet policy, for configuration writes and software upgrades alike.

A budget limits how many devices of a scope may be disrupted at once. The scopes are the whole fleet, each value of a
topology label (a zone, a rack), and each risk group. A device may start only if every scope that it is in has room for one
more. Writes and upgrades take from the same budgets: otherwise each could take one switch of a redundant pair.

No count is stored, because a stored one would be wrong after a crash. Each planner lists the occupants anew, writes from
the grants and upgrades from the ledger, and adds the devices that the other one holds.

Missing data counts against the request. A device without a topology label could be in any domain of that label, so it
counts in all of them, and all devices count for it.
"""

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from typing import Final, NamedTuple

from msgspec import Struct


class Occupant(Struct, frozen=True):
    """A device that counts against the disruption budgets. It is listed once for each reason.

    Attributes:
        device: identifies it. A device that is listed for several reasons counts once.
        name: for messages. The last one listed is used.
        domains: its topology labels.
        groups: its risk groups.
    """

    device: Hashable
    name: str
    domains: Mapping[str, str]
    groups: Collection[str]


class BudgetScope(NamedTuple):
    """The devices that share a budget: those with one value of a topology key, a risk group, or else the fleet."""

    key: str = ""
    value: str = ""
    group: str = ""

    def list_holders(self, occupants: Iterable[Occupant]) -> Collection[str]:
        """Return one name for each device among the occupants that counts against this scope's budget.

        A device without the scope's topology label counts, because it could be in any domain.
        """
        key, value, group = self
        if group:
            return {item.device: item.name for item in occupants if group in item.groups}.values()
        if value:
            return {item.device: item.name for item in occupants if (item.domains.get(key) or value) == value}.values()
        return {item.device: item.name for item in occupants}.values()


FLEET: Final = BudgetScope()


def list_scopes(keys: Iterable[str], domains: Mapping[str, str], groups: Iterable[str]) -> Iterator[BudgetScope]:
    """Yield the scopes of a device: the fleet, its domain for each of the `keys`, and its risk groups."""
    yield FLEET
    yield from (BudgetScope(key, domains.get(key, "")) for key in sorted(keys))
    yield from (BudgetScope(group=name) for name in groups)
