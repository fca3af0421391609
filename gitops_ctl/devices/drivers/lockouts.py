"""Compares the settings of people's logins before and after a write, for the lockout rules of each driver. No I/O.

A rollback needs the worker's own NETCONF login to fail, so it notices none of this. The comparisons therefore take each
difference to admit less, unless it is known not to.
"""

import math
from collections.abc import Collection, Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.devices.yang.values import normalize_value

ValuePath: TypeAlias = tuple[str, ...]
"""The names of the nodes down to a value. Each list entry adds its keys."""
Values: TypeAlias = dict[ValuePath, str]
"""They can be secrets, so a message names only the first step of a path."""

_WITHOUT_EFFECT: Final = frozenset({"remark", "remarks", "log", "log-input", "counter"})
_MAX_NAMED_RISKS: Final = 3
_NO_LIMITS: Final[Mapping[str, int]] = MappingProxyType({})


class ListEntry(NamedTuple):
    """A `permit` or `deny` of an access list, without its number."""

    permits: bool
    words: frozenset[tuple[ValuePath, str]]


def describe_lockout(risks: Sequence[str]) -> str:
    """Return the note on a write with these risks, for a preview and for status."""
    more = f" (and {len(risks) - _MAX_NAMED_RISKS} more)" if len(risks) > _MAX_NAMED_RISKS else ""
    causes = "; ".join(risks[:_MAX_NAMED_RISKS])
    return (
        f"this may lock people out: {causes}{more}. "
        "No rollback notices that, because NETCONF stays open, but a revert still arrives over NETCONF"
    )


def find_node(node: ConfigNode | None, path: str, *keys: str) -> ConfigNode | None:
    """Return the node at a path of names with spaces between them. `keys` are those of its last step."""
    *parents, name = path.split()
    for node_id in (*((parent,) for parent in parents), (name, *keys)):
        node = node.children.get(node_id) if node else None
    return node if node is not None and node.exists else None


def list_entries(node: ConfigNode | None, path: str) -> list[ConfigNode]:
    """Return the entries of the list at a path."""
    above, _, name = path.rpartition(" ")
    parent = find_node(node, above) if above else node
    if parent is None:
        return []
    return [child for node_id, child in parent.children.items() if node_id[0] == name and child.exists]


def read_text(node: ConfigNode | None, path: str, default: str = "") -> str:
    """Return the value of the leaf at a path."""
    leaf = find_node(node, path)
    return default if leaf is None else leaf.value


def read_values(node: ConfigNode | None, *, without: Collection[str] = ()) -> Values:
    """Return the values below a node, except defaults and the nodes, at any depth, whose names are in `without`."""
    values: Values = {}
    if node is None:
        return values

    for tag, elements in (node.unmapped or {}).items():
        if (name := tag.rpartition("}")[2]) not in without:
            values[name,] = repr(elements)

    for node_id, child in node.children.items():
        if not child.exists or child.is_default or child.schema.name in without:
            continue
        if child.schema.kind == "leaf":
            values[node_id] = normalize_value(child.schema, child.value)
        elif child.schema.kind != "container":
            values[node_id] = ""
        values |= {(*node_id, *path): value for path, value in read_values(child, without=without).items()}
    return values


def list_tightened(
    old: Values, new: Values, *, additions: Collection[str] = (), limits: Mapping[str, int] = _NO_LIMITS
) -> list[str]:
    """Return the names of the settings whose change may admit less.

    A further value below one of the nodes in `additions` admits more. So does a higher number in one of the `limits`,
    which has the value that each is taken to have while it is not set. The removal of one may admit less.
    """
    names = []
    for path in old | new:
        if old.get(path) == new.get(path):
            continue
        if path[0] in limits:
            is_tighter = path not in new or int(new[path]) < int(old.get(path, limits[path[0]]))
        else:
            is_tighter = path in old or not any(name in additions for name in path)
        if is_tighter:
            names.append(path[0])
    return list(dict.fromkeys(names))


def list_filled(values: Values, names: Collection[str]) -> list[str]:
    """Return those of `names` that have a value below them.

    A list of algorithms without one offers the device's defaults, so its first entry takes the others away.
    """
    return [name for name in names if any(name in path for path in values)]


def has_fewer_transports(old: Collection[str], new: Collection[str]) -> bool:
    """Return True if a line may take fewer protocols. Each side has the words of `transport input`, if it is set.

    The default differs between releases, so it counts as `all` before the change and as `none` after it.
    """
    if set(old) == set(new) or "none" in old or "all" in new:
        return False
    return not old or not set(old) <= set(new)


def has_fewer_methods(old: Values, new: Values) -> bool:
    """Return True if a method list may admit fewer people. An undefined list has no values.

    A method after the last one is tried only if no earlier one answers, as Cisco's guide to SDM 2.5 says in chapter 35:
    https://manualsdump.com/en/manuals/cisco_systems-2.5/121791/796
    """
    return old != new and not (old and old.items() <= new.items())


def is_newly_undefined(old_name: str, new_name: str, methods: Values) -> bool:
    """Return True if a line newly names a method list that has no `methods`, as after a typing mistake.

    No source says that such a line acts like one without a list, so it is taken to admit nobody.
    """
    return not methods and new_name not in (old_name, "default")


def read_list_entries(entries: Sequence[ConfigNode]) -> list[ListEntry]:
    """Return the permits and denies among the numbered entries of an access list, in the order in which they are tried."""
    found = []
    for entry in sorted(entries, key=lambda entry: entry.number):
        if values := read_values(entry, without=_WITHOUT_EFFECT):
            denies = any(path[0] == "deny" or (path[-1], value) == ("action", "deny") for path, value in values.items())
            found.append(ListEntry(not denies, frozenset(values.items())))
    return found


def keeps_every_permit(old: Sequence[ListEntry], new: Sequence[ListEntry]) -> bool:
    """Return True if each permit of `old` is in `new`, behind no deny that it was not behind before.

    That needs no knowledge of what the entries match. A list without entries is taken to admit everyone before the
    change, and nobody after it.
    """
    if not old:
        return not new
    return {entry for entry in old if entry.permits} <= set(_list_unblocked(old, new))


def _list_unblocked(old: Sequence[ListEntry], new: Sequence[ListEntry]) -> Iterator[ListEntry]:
    """Yield the permits of `new` whose earlier denies all came before them in `old` too."""
    positions: dict[ListEntry, int] = {}
    for position, entry in enumerate(old):
        positions.setdefault(entry, position)

    last_deny = -math.inf
    for entry in new:
        old_position = positions.get(entry, math.inf)
        if not entry.permits:
            last_deny = max(last_deny, old_position)
        elif last_deny < old_position:
            yield entry
