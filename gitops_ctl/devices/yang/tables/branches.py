"""Avoids rendering a whole configuration again when only some top-level keys have changed.

A branch is a child of the root with all below it. A row reads and writes only the nodes on its path. So a branch is the
same as in the whole tree if all keys whose tables can reach it are rendered. `select_overlapping` finds those keys.

`BranchCache` keeps rendered branches under a digest of their inputs, so devices with the same data share them. They are
packed, because the trees of a fleet would take more memory than the rest of a worker. Each reader also gets nodes of
its own to change that way.
"""

import hashlib
import marshal
import zlib
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, fields
from functools import cache, lru_cache
from operator import attrgetter
from threading import Lock
from typing import Any, Final

import msgspec

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.lru import LruCache
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.tables.syntax import TableTemplate
from gitops_ctl.devices.yang.tables.table import MappingTable, TableGroup, TableRow
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

_ENTRY_BYTES: Final = 600
"""About what an entry takes besides its nodes."""
_FIELDS: Final = [field.name for field in fields(ConfigNode)]
_get_later_fields: Final = attrgetter(*_FIELDS[_FIELDS.index("children") + 1 :])


def select_overlapping(keys: Iterable[str], changed: Collection[str], profile: DeviceProfile) -> set[str]:
    """Return the top-level keys `changed`, and those of `keys` that can write to the same children of the YANG root.

    These must be rendered together. Each key must have a mapping table.
    """
    load = profile.dialect.tables.load
    root = profile.schema
    branches = {branch for key in changed for branch in _list_branches(load(key), root)}
    return {*changed, *(key for key in keys if not branches.isdisjoint(_list_branches(load(key), root)))}


@cache
def _list_branches(table: MappingTable, root: YangNode) -> frozenset[str]:
    """Return the names of the YANG root's children that a mapping table can write to."""
    templates = set(_list_first_steps(table.variants, 0))
    return frozenset(
        _name_branch(name, child)
        for name, child in (*root.children.items(), *root.missing.items())
        if any(template.match(name) is not None for template in templates)
    )


def _name_branch(name: str, schema: YangNode) -> str:
    # The cases of a choice exclude each other, so they share the name of the choice.
    return schema.cases[0][0] if schema.cases else schema.rules.resolve_id((name,))[0]


def _list_first_steps(variants: Iterable[TableRow | TableGroup], depth: int) -> Iterator[TableTemplate]:
    """Yield the name template of the first step of each table path that starts at the YANG root.

    `variants` are rows and groups of a mapping table, `depth` levels below the root. Nested ones are included.
    """
    for variant in variants:
        path = variant.path
        start = 0 if path.absolute else depth - path.up
        if start <= 0 and path.steps:
            yield path.steps[0].name
        if isinstance(variant, TableGroup):
            for members in (variant.also, *variant.children.values()):
                yield from _list_first_steps(members, start + len(path.steps))


@dataclass(frozen=True, slots=True, repr=False)
class _PackedBranches:
    """Subtrees of a configuration in serialized, compressed form. Each node refers to `schemas` by position."""

    schemas: tuple[YangNode, ...]
    nodes: bytes


class BranchCache:
    """An LRU cache of rendered configuration subtrees by a digest of their inputs, up to about `limit_bytes`.

    Threads may share it.
    """

    def __init__(self, limit_bytes: int) -> None:
        self._lock = Lock()
        self._packed = LruCache[str, _PackedBranches](limit_bytes)

    def restore(self, inputs: str) -> dict[NodeId, ConfigNode] | None:
        """Return fresh copies of the subtrees cached under the digest `inputs`, by node id, or else None."""
        with self._lock:
            packed = self._packed.get(inputs)
        if packed is None:
            return None
        return _unpack(marshal.loads(zlib.decompress(packed.nodes)), packed.schemas)  # noqa: S302 - from `keep`

    def keep(self, inputs: str, branches: Iterable[ConfigNode]) -> None:
        positions: dict[YangNode, int] = {}
        nodes = zlib.compress(marshal.dumps(_pack(branches, positions)), 1)
        with self._lock:
            self._packed.put(inputs, _PackedBranches(tuple(positions), nodes), weight=len(nodes) + _ENTRY_BYTES)


def digest_independent_keys(
    configuration: JsonObject, profile: DeviceProfile, secret_pointers: Collection[str]
) -> dict[str, str]:
    """Return a cache key for each top-level key of `configuration` that can be rendered on its own.

    Such a key uses no Secret, and shares no child of the YANG root with another. The digest covers its data, and the
    device's driver, release and platform.
    """
    with_secrets = {pointer[1:].partition("/")[0] for pointer in secret_pointers}
    device = (profile.dialect.data_key, profile)
    return {
        key: digest_bytes(msgspec.json.encode((device, key, configuration[key])))
        for key in _list_independent(frozenset(configuration), profile)
        if key not in with_secrets
    }


def digest_branches(
    desired: DesiredConfig, configuration: JsonObject, profile: DeviceProfile, secrets: Mapping[str, str | None]
) -> Iterator[tuple[ConfigNode, bytes]]:
    """Yield each branch of a rendered tree with a digest of its data, the secrets, the mask's key and the profile."""
    shared = (profile.dialect.data_key, profile, sorted(secrets.items()))
    start = desired.mask.fingerprint(msgspec.json.encode(shared).decode()).encode()

    digests: dict[str, bytes] = {}
    for key in sorted(configuration):
        data = msgspec.json.encode((key, configuration[key]))
        for name in _list_branches(profile.dialect.tables.load(key), desired.schema):
            digests[name] = hashlib.sha256(digests.get(name, start) + data).digest()

    for node_id, node in desired.children.items():
        if digest := digests.get(_name_branch(node_id[0], node.schema)):
            yield node, digest


@lru_cache(maxsize=256)
def _list_independent(given: frozenset[str], profile: DeviceProfile) -> tuple[str, ...]:
    keys = given.intersection(profile.dialect.tables.keys)
    return tuple(key for key in keys if select_overlapping(keys, {key}, profile) == {key})


def _pack(nodes: Iterable[ConfigNode], positions: dict[YangNode, int]) -> list[Any]:
    return [
        (
            positions.setdefault(node.schema, len(positions)),
            node.node_id,
            node.keys,
            node.value,
            _pack(node.children.values(), positions) if node.children else None,
            _get_later_fields(node),
        )
        for node in nodes
    ]


def _unpack(packed: list[Any], schemas: Sequence[YangNode]) -> dict[NodeId, ConfigNode]:
    return {
        node_id: ConfigNode(schemas[position], node_id, keys, value, _unpack(below, schemas) if below else {}, *later)
        for position, node_id, keys, value, below, later in packed
    }
