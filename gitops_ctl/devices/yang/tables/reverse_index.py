"""Tells which keys of a table can read anything below a node, so that an import skips the others.

A port has a handful of settings, and its table has a hundred keys.
"""

from collections.abc import Iterable
from functools import cache

from gitops_ctl.devices.yang.tables.table import Group, Row

_Variants = tuple[Row | Group, ...]


@cache
def index_keys(group: Group) -> tuple[tuple[str, _Variants, frozenset[str] | None], ...]:
    """Return each key with its variants, and the children of which it needs one. None means that it is always read."""
    return tuple(
        # A leaf that is true by default reads as false where it is absent.
        (key, variants, None if any(map(_is_true_by_default, variants)) else _list_needed_children(variants))
        for key, variants in group.children.items()
    )


def _is_true_by_default(variant: Row | Group) -> bool:
    return isinstance(variant, Row) and variant.default == "true"


def _list_needed_children(variants: Iterable[Row | Group]) -> frozenset[str] | None:
    names: set[str] = set()
    for variant in variants:
        path = variant.path
        if path.absolute or path.up:
            return None
        if path.steps and not path.steps[0].name.placeholders and not _leaves_subtree(variant, 0):
            names.add(path.steps[0].name.text)
        elif not path.steps and isinstance(variant, Group):
            if (below := _list_needed_children(_list_members(variant))) is None:
                return None
            names |= below
        else:
            return None
    return frozenset(names)


def _leaves_subtree(variant: Row | Group, depth: int) -> bool:
    """Return True if a member of `variant`, whose base is `depth` levels down, can match outside of the first level."""
    if isinstance(variant, Row):
        return False
    depth += len(variant.path.steps) - variant.path.up
    return any(
        member.path.absolute or member.path.up >= depth or _leaves_subtree(member, depth)
        for member in _list_members(variant)
    )


def _list_members(group: Group) -> list[Row | Group]:
    return [*group.also, *(variant for variants in group.children.values() for variant in variants)]
