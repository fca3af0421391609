"""Finds the edits of a device's data that are neither judged nor known to be harmless, so that a preview can name them."""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from fnmatch import translate
from functools import cache
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects
from gitops_ctl.devices.consequences.unjudged import UnjudgedEdit
from gitops_ctl.devices.drivers.iosxe.config.summary.list_uses import list_uses
from gitops_ctl.devices.drivers.iosxe.config.summary.quiet_keys import HARMLESS, JUDGED
from gitops_ctl.devices.drivers.iosxe.config.summary.unjudged_subjects import DEFINITIONS, SUBJECTS, Definition, Subject
from gitops_ctl.devices.drivers.iosxe.config.summary.values import read_number

_INTERFACE_PATHS: Final = (
    *(("interfaces", kind) for kind in ("ethernets", "port_channels", "vlans", "loopbacks")),
    ("templates",),
)
_WITHOUT_EFFECT: Final = re.compile(
    r"description|remarks?|log(_\w+)?|bfd\w*|nsf\w*|nsr|timeout|retransmit|automate_\w+"
)
"""Keys that stop no traffic, wherever they are."""
_RESTRICTIONS: Final = re.compile(
    r"shutdown|stub\w*|nssa\w*|password|\w*(route_maps?|prefix_lists?|filter_lists?|distribute_lists?\w*)|maximum_prefix"
    r"|summary_addresses|prefix_suppression|max_metric_router_lsa|track_id"
)
"""Keys that take something away from a setting that was there before."""
_NUMBER_KEYS: Final = ("sequence", "seq")
_NAMES_A_LIST: Final = re.compile("list|acl|group|address|map|chain")
"""Under other keys, a number is not the name of a list."""


class _Edit(NamedTuple):
    """The data of a device or an interface before and after, and the pointer of the latter."""

    old: JsonObject
    new: JsonObject
    pointer: str


def list_unjudged(before: JsonObject, after: JsonObject) -> Iterator[UnjudgedEdit]:
    """Yield what an edit changes, and the model does not follow."""
    sections = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
    device = _Edit({key: before.get(key) for key in sections}, {key: after.get(key) for key in sections}, "")
    interfaces = list(_list_interface_edits(device))
    interfaces += list(_list_template_uses(interfaces, before, after))

    for subject in SUBJECTS:
        yield from _check_subject(subject, device, interfaces)
    for definition in DEFINITIONS:
        yield from _check_definitions(definition, device, after)
    if not sections.isdisjoint(("interfaces", "templates", "line")):
        yield from _list_unknown_lists(before, after)

    yield from _list_other_keys(device, "")
    for edit in interfaces:
        if edit.new:  # who loses a deleted interface is judged
            yield from _list_other_keys(edit, "interface.")


def _list_other_keys(edit: _Edit, start: str) -> Iterator[UnjudgedEdit]:
    """Yield each changed key that no table has. It is named by its first two steps."""
    old = Counter(_list_values(edit.old, ()))
    new = Counter(_list_values(edit.new, ()))
    changed = {keys for keys, _ in (old - new) + (new - old)}
    for keys in sorted({keys[:2] for keys in changed if not _compile_known().match(f"{start}{'.'.join(keys)}.")}):
        yield UnjudgedEdit(f"`{'.'.join(keys)}`", "/".join((edit.pointer, *keys)))


def _list_values(value: JsonValue, keys: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], tuple[object, ...]]]:
    """Yield the keys down to each value, and that value with the names of the items that it is in."""
    if keys in _INTERFACE_PATHS:
        return
    if isinstance(value, Mapping):
        name = _identify(value) if keys else ()
        for key, child in value.items():
            below = keys if key == "subinterfaces" else (*keys, key)
            yield from ((path, (name, *found)) for path, found in _list_values(child, below))
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _list_values(item, keys)
    elif value is not None:
        yield keys, (str(value),)


@cache
def _compile_known() -> re.Pattern[str]:
    """Return a pattern for the keys that are quiet, or have a row of their own. It takes a key with a last dot."""
    rows = (*HARMLESS.values(), *JUDGED.values(), *(row.paths for row in (*SUBJECTS, *DEFINITIONS)))
    return re.compile("|".join(translate(f"{key}.*") for row in rows for key in row.split()))


def _list_interface_edits(device: _Edit) -> Iterator[_Edit]:
    """Yield each interface or template that is edited or deleted."""
    for path in _INTERFACE_PATHS:
        old = {_identify(item): item for item in get_objects(device.old, *path)}
        for position, item in enumerate(get_objects(device.new, *path)):
            before = old.pop(_identify(item), EMPTY)
            # A new SVI had no traffic. But a port exists without data, and a new channel takes over from its members.
            if before != item and (before or path[-1] in ("ethernets", "port_channels")):
                yield _Edit(before, item, "/".join(("", *path, str(position))))
        yield from (_Edit(item, EMPTY, "/".join(("", *path))) for item in old.values())


def _list_template_uses(interfaces: Sequence[_Edit], before: JsonObject, after: JsonObject) -> Iterator[_Edit]:
    """Yield each template that an interface takes up or gives up, as an edit of all its settings."""
    for edit in interfaces:
        old = _collect_templates(edit.old)
        new = _collect_templates(edit.new)
        if old == new or not edit.new:
            continue
        for position, template in enumerate(get_objects(after, "templates")):
            name = str(template.get("name"))
            if name in new - old:
                yield _Edit({"name": name}, template, f"/templates/{position}")
        for template in get_objects(before, "templates"):
            name = str(template.get("name"))
            if name in old - new:
                yield _Edit(template, {"name": name}, f"{edit.pointer}/source_templates")


def _collect_templates(interface: JsonObject) -> set[str]:
    return {str(item.get("name")) for item in get_objects(interface, "source_templates")}


def _identify(item: JsonObject) -> tuple[str, ...]:
    return tuple(str(item.get(key)) for key in ("type", "id", "name"))


def _check_subject(subject: Subject, device: _Edit, interfaces: Sequence[_Edit]) -> Iterator[UnjudgedEdit]:
    for path in subject.paths.split():
        keys = path.removeprefix("interface.").split(".")
        edits = interfaces if path.startswith("interface.") else [device]
        for edit in edits:
            if subject.is_partly_judged and not edit.new:  # who loses a deleted interface is judged
                continue
            old = _select(edit.old, keys)
            new = _select(edit.new, keys)
            is_added = not subject.may_be_added and not _is_kept(new, old, subject.skipped)
            if is_added or not _is_kept(old, new, subject.skipped):
                yield UnjudgedEdit(subject.words, "/".join((edit.pointer, *keys)), subject.is_partly_judged)


def _select(value: JsonValue, keys: Sequence[str]) -> list[JsonValue]:
    """Return the values at a path. Each item of a list counts as one, and a subinterface as its interface."""
    if isinstance(value, list | tuple):
        return [found for item in value for found in _select(item, keys)]
    if not keys:
        return [] if value is None or value is False else [value]
    if not isinstance(value, Mapping):
        return []
    return [*_select(value.get(keys[0]), keys[1:]), *_select(value.get("subinterfaces"), keys)]


def _is_kept(old: JsonValue, new: JsonValue, skipped: Collection[str] = ()) -> bool:
    """Return True if `new` has all that `old` has, in any order, and adds no restriction to it."""
    if old == new:
        return True
    if isinstance(old, Mapping):
        return _is_object_kept(old, new if isinstance(new, Mapping) else EMPTY, skipped)
    if isinstance(old, list | tuple):
        return _is_list_kept(old, new if isinstance(new, list | tuple) else (), skipped)
    return str(old) == str(new)


def _is_object_kept(old: JsonObject, new: JsonObject, skipped: Collection[str]) -> bool:
    for key in old.keys() | new.keys():
        if key in skipped or _WITHOUT_EFFECT.fullmatch(key):
            continue
        if old.get(key) in (None, False):
            if new.get(key) and _RESTRICTIONS.fullmatch(key):
                return False
        elif not _is_kept(old[key], new.get(key), skipped):
            return False
    return True


def _is_list_kept(old: Sequence[JsonValue], new: Sequence[JsonValue], skipped: Collection[str]) -> bool:
    # Most items of a long list are unchanged, so only the others are compared in pairs.
    unchanged = set(map(repr, old)) & set(map(repr, new))
    gone = [item for item in old if repr(item) not in unchanged]
    added = [item for item in new if repr(item) not in unchanged]
    return all(any(_is_kept(item, other, skipped) for other in added) for item in gone)


def _check_definitions(definition: Definition, device: _Edit, after: JsonObject) -> Iterator[UnjudgedEdit]:
    for path in definition.paths.split():
        keys = path.split(".")
        old = _group_by_name(get_objects(device.old, *keys))
        new = _group_by_name(get_objects(device.new, *keys))
        edited = [name for name in old if _strip_numbers(old[name]) != _strip_numbers(new[name])]
        if not edited:
            continue
        for name in sorted(_collect_names(after, definition).intersection(edited)):
            yield UnjudgedEdit(f"what uses the {definition.noun} {name}", "/".join(("", *keys)))


def _group_by_name(items: Sequence[JsonObject]) -> dict[str, list[JsonObject]]:
    groups = defaultdict(list)
    for item in items:
        groups[str(item.get("name"))].append(item)
    return groups


def _strip_numbers(value: JsonValue) -> JsonValue:
    """Return a definition with its entries in their order, and without their numbers and remarks."""
    if isinstance(value, list | tuple):
        stripped = (_strip_numbers(item) for item in sorted(value, key=_read_sequence))
        return [item for item in stripped if item != {}]
    if not isinstance(value, Mapping):
        return str(value)
    keys = (key for key in value if key not in _NUMBER_KEYS and not _WITHOUT_EFFECT.fullmatch(key))
    return {key: _strip_numbers(value[key]) for key in keys}


def _read_sequence(item: JsonValue) -> int:
    if not isinstance(item, Mapping):
        return 0
    return max(read_number(item.get(key)) for key in _NUMBER_KEYS)


def _collect_names(configuration: JsonObject, definition: Definition) -> set[str]:
    """Return the values among the users of a definition that can be the name of one."""
    interfaces = [*get_object(configuration, "interfaces").values(), configuration.get("templates")]
    names: set[str] = set()
    for path in definition.users.split():
        keys = path.removeprefix("interface.").split(".")
        values = _select(interfaces if path.startswith("interface.") else configuration, keys)
        names.update(_list_names(values, keys[-1]))
    return names


def _list_names(value: JsonValue, key: str) -> Iterator[str]:
    if isinstance(value, Mapping):
        for name, child in value.items():
            # The rules of NAT have their list under `id`.
            yield from _list_names(child, "list" if name == "id" and key.startswith("inside_source") else name)
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _list_names(item, key)
    elif not str(value).isdecimal() or _NAMES_A_LIST.search(key):
        yield str(value)


def _list_unknown_lists(before: JsonObject, after: JsonObject) -> Iterator[UnjudgedEdit]:
    """Yield each list that is newly applied, and that the data lacks. The switch may have it from someone else."""
    lists = (item for kind in ("standard", "extended") for item in get_objects(after, "access_lists", kind))
    defined = {str(item.get("name")) for item in lists}
    unknown = [use for use in list_uses(after) if use.name not in defined]
    if not unknown:
        return

    applied = {(use.name, use.place, use.direction) for use in list_uses(before)}
    for use in unknown:
        if (use.name, use.place, use.direction) not in applied:
            yield UnjudgedEdit(f"the access list {use.name}, which the data lacks", use.pointer)
