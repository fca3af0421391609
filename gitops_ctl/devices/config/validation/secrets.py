"""Finds the values of a configuration that the mapping tables mark as secret."""

from collections.abc import Iterator
from functools import cache

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.data.leaves import ConfigLeaf, walk_leaves
from gitops_ctl.devices.yang.tables.catalog import list_secret_leaves, list_table_keys


def find_secret_leaves(configuration: JsonObject) -> Iterator[ConfigLeaf]:
    """Yield each secret value, whether it is written out or comes from a Secret."""
    for key, value in configuration.items():
        if key in list_table_keys() and (paths := _list_secret_paths(key)):
            yield from (leaf for leaf in walk_leaves({key: value}) if leaf.path in paths)


@cache
def _list_secret_paths(key: str) -> frozenset[str]:
    return frozenset(list_secret_leaves(key))
