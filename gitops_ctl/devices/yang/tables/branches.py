"""Avoids rendering a whole configuration again when only some top-level keys have changed.

A branch is a child of the root with all below it. A row reads and writes only the nodes on its path. So a branch is the
same as in the whole tree if all keys whose tables can reach it are rendered. `select_overlapping` finds those keys.

`BranchCache` keeps the branches of each group of overlapping keys under a digest of their inputs, so devices with the
same data share them. They are packed, because the trees of a fleet would take more memory than the rest of a worker.
Each reader gets nodes of its own, which are unpacked only if it looks into them. A branch with a secret is never kept.
"""

import hashlib
import marshal
import zlib
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from functools import cache, lru_cache
from operator import attrgetter
from typing import Any, Final, Literal

import msgspec

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.data.changed_keys import list_changed_keys, select_keys
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.syntax import TableTemplate
from gitops_ctl.devices.yang.tables.table import MappingTable, TableGroup, TableRow
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, defer_section, has_secret

_BRANCH_BYTES: Final = 600
"""About what a kept branch takes besides its nodes."""
_FIELDS: Final = [field.name for field in fields(ConfigNode)]
_get_plain_fields: Final = attrgetter(*_FIELDS[_FIELDS.index("children") + 1 : _FIELDS.index("stored")])


def select_overlapping(keys: Iterable[str], changed: Collection[str], profile: DeviceProfile) -> set[str]:
    """Return the top-level keys `changed`, and those of `keys` that can write to the same children of the YANG root.

    These must be rendered together. Each key must have a mapping table.
    """
    load = profile.dialect.tables.load
    root = profile.schema
    branches = {branch for key in changed for branch in _list_branches(load(key), root)}
    return {*changed, *(key for key in keys if not branches.isdisjoint(_list_branches(load(key), root)))}


def select_affected(before: JsonObject, after: JsonObject, profile: DeviceProfile) -> tuple[JsonObject, JsonObject]:
    """Return both configurations with only the keys that differ, and those that must be rendered with them."""
    changed = list_changed_keys(before, after)
    groups = _group_overlapping(frozenset((*before, *after)), profile)
    keys = changed.union(*(group for group in groups if not group.isdisjoint(changed)))
    return select_keys(before, keys), select_keys(after, keys)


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
class RenderedTree:
    """A rendered configuration, with what each top-level key has contributed.

    Attributes:
        first_keys: the key that created each branch. Keys are rendered in alphabetical order.
        keys_with_secrets: the keys that have a secret, or a reference to one.
    """

    root: DesiredConfig
    diagnostics: list[MappingDiagnostic]
    first_keys: dict[NodeId, str]
    keys_with_secrets: set[str]

    @property
    def errors(self) -> list[MappingDiagnostic]:
        return [diagnostic for diagnostic in self.diagnostics if diagnostic.severity == "error"]


@dataclass(frozen=True, slots=True, repr=False)
class _PackedBranch:
    """A branch in serialized, compressed form. Each node refers to `schemas` by position.

    `head` is its top node without any content.
    """

    head: ConfigNode
    schemas: tuple[YangNode, ...]
    nodes: bytes

    def unpack(self) -> ConfigNode:
        packed = marshal.loads(zlib.decompress(self.nodes))  # noqa: S302 - from `_pack_branch`
        (branch,) = _unpack(packed, self.schemas)
        return branch


@dataclass(frozen=True, slots=True, repr=False)
class _KeptGroup:
    """What is kept of a group of overlapping keys.

    Attributes:
        first_keys: as in `RenderedTree`, for all branches of the group in their order.
        packed: its branches that hold no secret.
        skipped_keys: its keys that have no secret and write only to those branches.
    """

    first_keys: dict[NodeId, str]
    packed: dict[NodeId, _PackedBranch]
    skipped_keys: frozenset[str]


class BranchCache:
    """An LRU cache of rendered branches, up to about `limit_bytes`. Threads may share it."""

    def __init__(self, limit_bytes: int) -> None:
        self._groups = SectionCache[_KeptGroup](limit_bytes)

    def render(
        self,
        configuration: JsonObject,
        profile: DeviceProfile,
        secrets: Mapping[str, str | None],
        render_keys: Callable[[JsonObject], RenderedTree],
    ) -> RenderedTree:
        """Return the tree and the errors of `render_keys(configuration)`, without rendering the keys that are kept."""
        kept = []
        new = {}
        for keys, digest in digest_key_groups(configuration, profile, secrets).items():
            if (group := self._groups.find(digest)) is not None:
                kept.append(group)
            else:
                new[keys] = digest

        skipped = {key for group in kept for key in group.skipped_keys}
        tree = render_keys({key: value for key, value in configuration.items() if key not in skipped})
        if tree.errors:
            return render_keys(configuration) if skipped else tree

        for keys, digest in new.items():
            group = _pack_group(keys, tree, profile)
            size = sum(len(branch.nodes) + _BRANCH_BYTES for branch in group.packed.values())
            self._groups.keep(digest, group, size=size + _BRANCH_BYTES)

        _add_kept_branches(tree, kept)
        return tree


def digest_key_groups(
    configuration: JsonObject,
    profile: DeviceProfile,
    secrets: Mapping[str, str | None],
    *,
    order: Literal["sorted"] | None = None,
) -> dict[frozenset[str], str]:
    """Return each group of overlapping top-level keys with a digest of all that its branches are rendered from.

    With `order`, the digests do not depend on the order of the keys in a mapping.
    """
    groups = _group_overlapping(frozenset(configuration), profile)
    return {keys: _digest_group(keys, configuration, profile, secrets, order) for keys in groups}


@lru_cache(maxsize=256)
def _group_overlapping(given: frozenset[str], profile: DeviceProfile) -> tuple[frozenset[str], ...]:
    """Split the top-level keys that have a table into groups, so that no two groups can write to the same branch."""
    left = set(given.intersection(profile.dialect.tables.keys))
    groups = []
    while left:
        group = {left.pop()}
        while (larger := select_overlapping(left, group, profile)) != group:
            group = larger
        groups.append(frozenset(group))
        left -= group
    return tuple(groups)


def _digest_group(
    keys: frozenset[str],
    configuration: JsonObject,
    profile: DeviceProfile,
    secrets: Mapping[str, str | None],
    order: Literal["sorted"] | None,
) -> str:
    """Return a digest of the data and the secrets of these keys, and of the device's driver, release and platform."""
    data = [(key, configuration[key]) for key in sorted(keys)]
    values = sorted(item for item in secrets.items() if item[0][1:].partition("/")[0] in keys)
    return digest_bytes(msgspec.json.encode((profile.dialect.data_key, profile, data, values), order=order))


def _pack_group(keys: frozenset[str], tree: RenderedTree, profile: DeviceProfile) -> _KeptGroup:
    root = tree.root
    first_keys = {node_id: key for node_id, key in tree.first_keys.items() if key in keys and node_id in root.children}
    may_have_secret = not keys.isdisjoint(tree.keys_with_secrets)
    with_secret_leaf = {cursor[1] for cursor in root.secret_leaves}

    packed = {}
    secret_branches = set()
    for node_id in first_keys:
        branch = root.children[node_id]
        if may_have_secret and (branch in with_secret_leaf or has_secret(branch)):
            secret_branches.add(_name_branch(node_id[0], branch.schema))
        else:
            packed[node_id] = _pack_branch(branch)

    load = profile.dialect.tables.load
    skipped = frozenset(
        key
        for key in keys - tree.keys_with_secrets
        if secret_branches.isdisjoint(_list_branches(load(key), root.schema))
    )
    return _KeptGroup(first_keys, packed, skipped)


def _add_kept_branches(tree: RenderedTree, groups: Iterable[_KeptGroup]) -> None:
    """Complete a tree that was rendered without the skipped keys of `groups`, in the order of a whole rendering."""
    branches = tree.root.children
    for group in groups:
        for node_id, key in group.first_keys.items():
            tree.first_keys[node_id] = key
            if (packed := group.packed.get(node_id)) is None:
                branches[node_id] = branches.pop(node_id)
            else:
                branches.pop(node_id, None)  # a key with a secret may have rendered a part of it
                branches[node_id] = defer_section(packed.head, packed.unpack)

    tree.root.children = dict(sorted(branches.items(), key=lambda item: tree.first_keys[item[0]]))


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


def _pack_branch(branch: ConfigNode) -> _PackedBranch:
    positions: dict[YangNode, int] = {}
    nodes = zlib.compress(marshal.dumps(_pack([branch], positions)), 1)
    return _PackedBranch(replace(branch, children={}, stored=()), tuple(positions), nodes)


def _pack(nodes: Iterable[ConfigNode], positions: dict[YangNode, int]) -> list[Any]:
    return [
        (
            positions.setdefault(node.schema, len(positions)),
            node.node_id,
            node.keys,
            node.value,
            _pack(node.children.values(), positions) if node.children else None,
            _get_plain_fields(node),
            _pack(node.stored, positions) if node.stored else None,
        )
        for node in nodes
    ]


def _unpack(packed: list[Any], schemas: Sequence[YangNode]) -> Iterator[ConfigNode]:
    for position, node_id, keys, value, below, plain, stored in packed:
        node = ConfigNode(schemas[position], node_id, keys, value, {}, *plain)
        if below:
            node.children = {child.node_id: child for child in _unpack(below, schemas)}
        if stored:
            node.stored = tuple(_unpack(stored, schemas))
        yield node
