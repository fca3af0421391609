"""Tells how the entries of a list will be moved, and which entries IOS would not take."""

from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.devices.drivers.iosxe.config.sequenced.bridge import Gap
from gitops_ctl.devices.drivers.iosxe.config.sequenced.lists import EditedList, list_edited_lists
from gitops_ctl.devices.drivers.iosxe.config.sequenced.model import DENY, PERMIT
from gitops_ctl.devices.yang.data.changed_keys import empty_same_lists
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.reverse import plan_reverse
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.documents.shape import ObjectDiagnostic

_LISTS: Final = (
    (("access_lists", "standard"), "entries", "sequence"),
    (("access_lists", "extended"), "entries", "sequence"),
    (("access_lists", "ipv6"), "entries", "sequence"),
    (("access_lists", "role_based"), "entries", "sequence"),
    (("prefix_lists",), "seqs", "seq"),
    (("ipv6_prefix_lists",), "seqs", "seq"),
)
"""Where the data has lists, and the keys of their entries and of an entry's number."""
_GAP_EFFECTS: Final = {
    (PERMIT, False): "may permit what both lists deny",
    (DENY, False): "may deny what both lists permit, management access too",
    (DENY, True): "may deny an address that differs in one bit from that of the entry",
}


def describe_moves(before: JsonObject, after: JsonObject, profile: DeviceProfile) -> Iterator[str]:
    """Yield notes on the steps that an edit of the data takes, on a device that has exactly `before`."""
    keys = {path[0] for path, _, _ in _LISTS}
    changed = [key for key in sorted(keys) if key in before and key in after and before[key] != after[key]]
    if not changed:
        return
    try:
        old, new = (_render({key: data[key] for key in changed}, profile) for data in empty_same_lists(before, after))
    except InvalidConfiguration as error:
        yield f"the steps for renumbered entries of {format_list(changed)}, if any, are not known: {error.message}"
        return

    yield from _describe_steps(list_edited_lists(plan_reverse(new, old, None)))


def describe_list_writes(edit: EditNode) -> Iterator[str]:
    """Yield notes on the lists in the edit of a device: the entries that IOS will ignore, and the steps."""
    edited = list(list_edited_lists(edit))
    yield from _describe_ignored_entries(edited)
    yield from _describe_steps(edited)


def _describe_steps(edited: Iterable[EditedList]) -> Iterator[str]:
    """Yield a note for each list that an edit changes in several steps, and one for each risk that this has."""
    stepwise = [found for found in edited if found.needs_bridge]

    # Status keeps only the first notes, so the lists without safe steps go first.
    for found in sorted(stepwise, key=lambda found: not found.bridge.gaps):
        yield from _describe_list(found)


def _describe_ignored_entries(edited: Iterable[EditedList]) -> Iterator[str]:
    """Yield a note for each list that already has entries of the edit under other numbers, which the edit leaves."""
    for found in edited:
        if repeats := found.find_repeats():
            pairs = format_list([f"{new} as {old}" for new, old in repeats.items()])
            yield (
                f"the device has entries of {found.syntax.title} {found.name} under other numbers ({pairs}). "
                "IOS ignores the new entries unless those are removed from it. Or use the device's numbers in the data"
            )


def _render(data: JsonObject, profile: DeviceProfile) -> ConfigNode:
    tree = render_configuration(data, profile)
    _drop_absent(tree)
    return tree


def _drop_absent(node: ConfigNode) -> None:
    node.children = {node_id: child for node_id, child in node.children.items() if child.exists}
    for child in node.children.values():
        _drop_absent(child)


def _describe_list(found: EditedList) -> Iterator[str]:
    title = f"{found.syntax.title} {found.name}"
    bridge = found.bridge
    steps = len(found.first_steps) + len(found.last_steps)
    if found.has_moves:
        note = f"{title} is renumbered in {steps} steps, because IOS does not take an entry twice"
    else:
        note = f"{title} is changed in {steps} steps, because IOS refuses a host behind an entry that covers it"
    if count := len(bridge.temporary):
        note += f". Meanwhile it has {count} temporary {'entry' if count == 1 else 'entries'}"
    if unchanged := [str(entry.number) for entry in bridge.deferred if entry in found.old]:
        note += f". These unchanged entries are removed and added again: {format_list(unchanged)}"
    yield f"{note}. If the connection fails before the change is confirmed, the device's rollback may lose an entry"

    for kind, effect in _GAP_EFFECTS.items():
        if gaps := [gap for gap in bridge.gaps if (gap.action, gap.is_beside) == kind]:
            yield (
                f"{title} has no safe steps: for some seconds, while {_name_entries(gaps)} missing, it {effect}. "
                "To avoid that, keep the numbers, or write the list under a new name and use that"
            )


def _name_entries(gaps: list[Gap]) -> str:
    numbers = format_list([str(gap.number) for gap in gaps])
    return f"entry {numbers} is" if len(gaps) == 1 else f"entries {numbers} are"


def check_repeated_entries(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each entry that repeats another one of its list."""
    for path, entries_key, number_key in _LISTS:
        for index, item in enumerate(get_objects(configuration, *path)):
            numbers: dict[str, object] = {}
            for position, entry in enumerate(get_objects(item, entries_key)):
                words = _format_rule(entry, skipped=(number_key, "remark", "remarks"))
                if "action" in entry and numbers.setdefault(words, entry.get(number_key)) != entry.get(number_key):
                    yield ObjectDiagnostic(
                        ErrorCode.CONFIGURATION_INVALID,
                        f"entry {entry.get(number_key)} of {item.get('name')} repeats entry {numbers[words]}",
                        f"/{'/'.join(path)}/{index}/{entries_key}/{position}",
                        "remove one of the two; IOS does not take an entry twice",
                        "warning",
                    )


def _format_rule(words: JsonObject, skipped: tuple[str, ...] = ()) -> str:
    return " ".join(
        f"{key}=({_format_rule(value) if isinstance(value, dict) else value})"
        for key, value in sorted(words.items())
        if key not in skipped and value is not False
    )
