"""Commit graphs in memory, for tests of walks."""

import random
from types import SimpleNamespace

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound


class ShallowHistory:
    """Numbered commits, of which a clone has only some."""

    def __init__(self, parents: dict[str, tuple[str, ...]], *, times: dict[str, int], held: set[str]) -> None:
        self._links = {item: SimpleNamespace(parents=parents[item], time=times[item]) for item in held}
        self.read: set[str] = set()

    def contains(self, commit: str) -> bool:
        return commit in self._links

    def links(self, commit: str) -> SimpleNamespace:
        if commit not in self._links:
            raise NotFound(commit, code=ErrorCode.HISTORY_UNAVAILABLE)
        self.read.add(commit)
        return self._links[commit]


def build_random_parents(dice: random.Random, count: int) -> dict[str, tuple[str, ...]]:
    """A history with merges, criss-crosses, old branches and now and then a second root."""
    parents: dict[str, tuple[str, ...]] = {}
    for number in range(count):
        near = list(parents)[-dice.choice((2, 4, 30)) :]
        wanted = dice.choices((0, 1, 2, 3), weights=(1, 40, 20, 1))[0]
        parents[str(number)] = tuple(dice.sample(near, min(len(near), wanted)))
    return parents


def collect_ancestors(parents: dict[str, tuple[str, ...]]) -> dict[str, set[str]]:
    reached: dict[str, set[str]] = {}
    for name, own in parents.items():
        reached[name] = {name}.union(*(reached[parent] for parent in own))
    return reached
