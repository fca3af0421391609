"""Chooses among the forms that one setting has in different releases: the `$first` of a table."""

from collections.abc import Sequence
from functools import lru_cache

from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tables.syntax import PathStep, PathTemplate
from gitops_ctl.devices.yang.tables.table import Group, Row
from gitops_ctl.devices.yang.tree import ConfigNode


def is_chosen(variant: Row | Group, base: Sequence[ConfigNode]) -> bool:
    """Return False for a form that does not apply below `base`, the nodes from the root on."""
    return not variant.forms or choose_form(variant.forms, base) is variant.path


def choose_form(forms: Sequence[PathTemplate], base: Sequence[ConfigNode]) -> PathTemplate:
    """Return the first path that exists; an obsolete one, which a device need not implement, only if no other does.

    If none exists, the first one is rendered, and then refused by its key.
    """
    current = (path for path in forms if has_path(path, base, allow_obsolete=False))
    return next(current, None) or next((path for path in forms if has_path(path, base)), forms[0])


def has_path(path: PathTemplate, base: Sequence[ConfigNode], *, allow_obsolete: bool = True) -> bool:
    """Return True if the release and platform have a node that the path can name."""
    return _has_steps(base[0 if path.absolute else -1 - path.up].schema, path.steps, allow_obsolete)


@lru_cache(maxsize=4096)
def _has_steps(node: YangNode, steps: tuple[PathStep, ...], allow_obsolete: bool) -> bool:
    return not steps or any(
        steps[0].name.match(name) is not None
        and steps[0].keys.keys() == set(child.keys)
        and (allow_obsolete or not child.obsolete)
        and _has_steps(child, steps[1:], allow_obsolete)
        for name, child in node.children.items()
    )
