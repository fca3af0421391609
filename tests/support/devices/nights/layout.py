"""The cables of a large campus, and the rules by which its reloads are judged. It uses no code of the product.

station -- core-1 === core-2           each building has two distribution switches, cabled to both cores
             |    X     |
          dist-1a === dist-1b          an access switch has an uplink to both
             |    X     |
           access-1-1 -- desk-1        one of them also leads to a switch that has no other uplink
"""

from collections.abc import Callable

CORES = ("core-1", "core-2")
_BUILDING_SIZE = 31


class CampusLayout:
    """`size` switches of two series.

    Attributes:
        cables: the neighbors of each switch.
        pairs: the other switch of each redundant pair.
        above: for a switch with one uplink, the switch at its far end.
    """

    def __init__(self, size: int) -> None:
        self.cables: dict[str, list[str]] = {}
        self.pairs: dict[str, str] = {}
        self.above: dict[str, str] = {}
        self._connect_pair(*CORES)
        for number, first in enumerate(range(len(CORES), size, _BUILDING_SIZE), start=1):
            self._add_building(number, min(_BUILDING_SIZE, size - first))

    def _add_building(self, number: int, size: int) -> None:
        dists = (f"dist-{number}a", f"dist-{number}b")
        self._connect_pair(*dists)
        for dist in dists:
            self._connect(dist, *CORES)
        for floor in range(1, size - 2):
            self._connect(f"access-{number}-{floor}", *dists)
        self.above[f"desk-{number}"] = f"access-{number}-1"
        self._connect(f"desk-{number}", f"access-{number}-1")

    def _connect_pair(self, one: str, other: str) -> None:
        self._connect(one, other)
        self.pairs |= {one: other, other: one}

    def _connect(self, name: str, *others: str) -> None:
        for other in others:
            self.cables.setdefault(name, []).append(other)
            self.cables.setdefault(other, []).append(name)

    def get_model(self, name: str) -> str:
        return "C9500-48Y4C" if name in self.pairs else "C9300-48P"

    def list_leaves(self) -> list[str]:
        """Return the access switches on which no other depends."""
        return [name for name in self.cables if name.startswith("access") and name not in self.above.values()]

    def list_violations(self, name: str, is_up: Callable[[str], bool]) -> list[str]:
        """Judge a reload that starts now. The partner must be up, and so must a switch before or behind this one."""
        behind = [desk for desk, access in self.above.items() if access == name]
        others = filter(None, (self.pairs.get(name), self.above.get(name), *behind))
        return [f"{name} reloads while {other} is down" for other in others if not is_up(other)]
