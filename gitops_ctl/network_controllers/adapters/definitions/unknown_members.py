"""Carries the members that a resource's definition does not know from a reply into the update of that object.

An update replaces the whole object, so it would reset each setting that a later release of the controller has added.
"""

from collections.abc import Collection, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.network_controllers.adapters.definitions.codec import OPTION, get_member
from gitops_ctl.network_controllers.adapters.definitions.model import ProviderAttribute

_ITEM_MARKS: Final = frozenset({"vipOptional", "priority-order"})
"""The members that the codec writes into the items of a feature template, although no attribute describes them."""
_LIST_WRAPPER: Final = ("vipObjectType", "vipType", "vipPrimaryKey")


@dataclass(slots=True)
class _KnownMember:
    """A member that attributes describe: a value, a list whose items have `item_attributes`, or a parent of others."""

    children: dict[str, _KnownMember] = field(default_factory=dict)
    item_attributes: list[ProviderAttribute] = field(default_factory=list)
    is_value: bool = False


def keep_unknown_members(
    attributes: Sequence[ProviderAttribute],
    body: Any,
    held: Any,
    *,
    read_only: Collection[str] = (),
    prefixes: Sequence[str] = (),
) -> None:
    """Copy the members of the object `held` that no attribute describes into `body`, at any depth.

    Nothing is copied into a parent or a list item that `body` no longer has.

    Args:
        attributes: those of the resource, or of one item if `body` and `held` are lists.
        body: the object in the request, which is changed.
        held: the object as the controller has it.
        read_only: the names of the members that only replies have.
        prefixes: the starts of the attributes' paths that lead to the object in a request or a reply.
    """
    skipped = _ITEM_MARKS.union(read_only)
    if isinstance(body, list):
        _merge_items(attributes, body, held, skipped)
    else:
        _merge(_index_members(attributes, prefixes), body, held, skipped)


def _index_members(attributes: Sequence[ProviderAttribute], prefixes: Sequence[str] = ()) -> _KnownMember:
    root = _KnownMember()
    for attribute in attributes:
        for path in filter(None, {attribute.path, attribute.put_path, *attribute.reply_paths}):
            prefix = next((prefix for prefix in prefixes if path.startswith(prefix)), "")
            steps = path.removeprefix(prefix).split(".")
            member = root
            for step in steps:
                member = member.children.setdefault(step, _KnownMember())
            if not attribute.attributes:
                member.is_value |= attribute.constant != {}
            elif attribute.wrapper in (None, OPTION):
                member.item_attributes += attribute.attributes
            else:
                member.children |= {name: _KnownMember(is_value=True) for name in _LIST_WRAPPER}
                member.children.setdefault("vipValue", _KnownMember()).item_attributes += attribute.attributes
    return root


def _merge(known: _KnownMember, sent: Any, held: Any, skipped: Collection[str]) -> None:
    if known.is_value:
        return
    if isinstance(sent, list) and known.item_attributes:
        _merge_items(known.item_attributes, sent, held, skipped)
    elif isinstance(sent, list):
        for step, child in known.children.items():
            _merge(child, get_member(sent, step), get_member(held, step), skipped)
    elif isinstance(sent, dict) and isinstance(held, dict):
        for name, value in held.items():
            if name == "value" and "optionType" in known.children:
                # It belongs to the held option type. Beside another one it would hide that a write changes the option.
                continue
            if name in known.children:
                _merge(known.children[name], sent.get(name), value, skipped)
            elif value is not None and name not in skipped and not _may_be_masked(name, value):
                sent.setdefault(name, deepcopy(value))


def _may_be_masked(name: str, value: Any) -> bool:
    """Return True for a password. A reply may have a placeholder there, which must not become the new password."""
    return isinstance(value, str) and is_secret_name(name)


def _merge_items(attributes: Sequence[ProviderAttribute], sent: list[Any], held: Any, skipped: Collection[str]) -> None:
    if not isinstance(held, list) or sent == held:
        return
    known = _index_members(attributes)
    for item, other in _pair_items([item.path for item in attributes if item.path and item.name], sent, held):
        _merge(known, item, other, skipped)


def _pair_items(paths: Sequence[str], sent: list[Any], held: list[Any]) -> Iterator[tuple[Any, Any]]:
    """Yield each item of a request with the held item that it stands for.

    That is the one with the same values. Otherwise it is the only one with the same first value, such as its name.
    """
    others = list(held)
    changed = []
    for item in sent:
        values = {path: value for path in paths if (value := get_member(item, path)) is not None}
        same = (other for other in others if all(get_member(other, path) == value for path, value in values.items()))
        if (match := next(same, None)) is None:
            changed.append(item)
        else:
            yield item, others.pop(others.index(match))

    for item in changed:
        first = next((path for path in paths if get_member(item, path) is not None), "")
        rivals, matches = (
            [x for x in items if get_member(x, first) == get_member(item, first)] for items in (changed, others)
        )
        if len(rivals) == len(matches) == 1:
            yield item, matches[0]
