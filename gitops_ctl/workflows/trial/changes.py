"""Works out what a ticket, or a second folder, changes on each switch. No I/O."""

import difflib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Final

import msgspec

from gitops_ctl.api.names import CONFIG_GROUP
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_fleets
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite, WriteObstacle, forecast_obstacles
from gitops_ctl.devices.config.explain.text import format_commands
from gitops_ctl.devices.config.validation.configuration import check_mapping
from gitops_ctl.devices.consequences.cabling import NetworkCabling
from gitops_ctl.devices.consequences.facts import HiddenFacts, add_facts
from gitops_ctl.devices.consequences.management import find_management
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.drivers.iosxe.config.ports import drop_hidden_ports
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, TABLES, Profile
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import TextOnlyLine
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, assign_lines, build_refusal, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.ledger import list_origins
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.drivers.iosxe.config.tickets.unread import is_harmless_line, is_removal, list_unread_removals
from gitops_ctl.devices.drivers.iosxe.config.tickets.unsendable import UnsendableEdit, find_unsendable
from gitops_ctl.devices.drivers.iosxe.config.tickets.walk import walk_commands
from gitops_ctl.devices.yang.data.changed_keys import empty_same_lists, select_changed
from gitops_ctl.devices.yang.data.diff import DataDiff, diff_data
from gitops_ctl.devices.yang.data.tree import build_data_tree
from gitops_ctl.devices.yang.tables.branches import select_affected
from gitops_ctl.documents.nac.sections import GLOBAL
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.workflows.trial.cut_off import is_always_harmless
from gitops_ctl.workflows.trial.reading import BackupSwitch, SwitchFolder
from gitops_ctl.workflows.twins.seed import find_secrets

_OUTPUT_SUFFIXES: Final = (".cdp", ".lldp", ".mac", ".csv", ".xlsx")
"""A file such as `dist-1.cdp` belongs to a switch, and is not meant as its configuration."""
_BY_HAND: Final = "judged as if typed by hand; `gitops-ctl ticket` refuses it"


@dataclass(frozen=True)
class SwitchChange:
    """The change of one switch.

    Attributes:
        before: None for a switch that only the second folder has.
        facts: those after the change.
        source: what `origins` has the lines of: the ticket, or the second text.
        unjudged: the lines that differ between two texts and are not in the data, each with its file and line.
        is_partly_seen: the backup is cut off, and the ticket may stop traffic through a setting that it lacks.
        unread_removals: the lines that go, are not in the data, and are not known to be harmless.
    """

    name: str
    before: BackupSwitch | None
    after: JsonObject
    facts: HiddenFacts
    source: str
    origins: Sequence[KeyOrigin]
    is_ticket: bool
    notes: Sequence[str] = ()
    unjudged: Sequence[str] = ()
    is_partly_seen: bool = False
    unread_removals: Sequence[TextOnlyLine] = ()

    @cached_property
    def _changed_sections(self) -> bytes:
        sections = select_changed(self.before.configuration if self.before else {}, self.after)
        return msgspec.json.encode(empty_same_lists(*sections))

    @property
    def diff(self) -> DataDiff:
        """Its trees have only the top-level keys that change."""
        return _compare_sections(self._changed_sections)

    @property
    def commands(self) -> Sequence[str]:
        return _list_commands(self._changed_sections)

    @cached_property
    def switch(self) -> Switch:
        """The summary of the switch after the change."""
        return add_facts(IOS_XE.read_switch(self.after), self.facts)

    @property
    def is_empty(self) -> bool:
        has_same_facts = self.before is None or self.before.summary.facts == self.facts
        return has_same_facts and not self.diff.changes and not self.unjudged


@lru_cache(maxsize=256)  # switches that get one ticket often have the same sections
def _compare_sections(encoded: bytes) -> DataDiff:
    before, after = (build_data_tree(TABLES, data) for data in msgspec.json.decode(encoded))
    return DataDiff(before, after, tuple(diff_data(before, after)), IOS_XE)


@lru_cache(maxsize=256)
def _list_commands(encoded: bytes) -> Sequence[str]:
    return format_commands(_compare_sections(encoded))


def find_obstacles(changes: Sequence[SwitchChange]) -> dict[str, list[WriteObstacle]]:
    """Return by switch the consents that `plan` would forecast, apart from that to an outage."""
    known = [(change.name, change.before, change.after) for change in changes if change.before]
    before = [_declare(switch, switch.configuration) for _, switch, _ in known]
    after = [_declare(switch, data) for _, switch, data in known]
    # What the reader has taken from a text is valid, and the changed keys are rendered anyway.
    diffs = {diff.name: diff for diff in compare_fleets(before, after, valid_files={spec.file for spec in after})}

    obstacles = {}
    for (name, switch, _), old, new in zip(known, before, after, strict=True):
        diff = diffs.get(new.id.name) or DeviceDiff(new.id.namespace, new.id.name, new.device)
        if own := list(forecast_obstacles(PlannedWrite(old, new, diff, EMPTY, _describe_device(name, switch)))):
            obstacles[name] = own
    return obstacles


def _describe_device(name: str, switch: BackupSwitch) -> JsonObject:
    """Return a CiscoDevice with the address at which the switch is certainly managed, if there is one."""
    management = find_management(Network({name: switch.summary.switch}, NetworkCabling()), name)
    addresses = management.interface.ipv4 if management and management.is_certain else ()
    return {"spec": {"address": addresses[0].ip}} if addresses else EMPTY


def _declare(switch: BackupSwitch, configuration: JsonObject) -> DeclaredSpec:
    """Return the spec that an enforced switch would have in Git."""
    name = switch.backup.name
    sendable = drop_hidden_ports(configuration)
    return DeclaredSpec(
        id=ObjectId(CONFIG_GROUP, "IOSXEConfig", "", name),
        device=name,
        file="",
        configuration=sendable,
        secrets=find_secrets(sendable),
        settings={"driftPolicy": "revert"},
        declared_profile=switch.profile.format_declaration(),
    )


def apply_to_switches(
    folder: SwitchFolder, targets: Sequence[str], lines: Sequence[TypedLine], *, source: str
) -> list[SwitchChange]:
    """Return what a ticket does to some switches.

    Raises:
        NotFound: the folder lacks one of them.
        Refused: a line cannot be applied to the data.
    """
    switches = _select_switches(folder, targets)
    prompts = {name: (name, switch.backup.configuration.hostname) for name, switch in switches.items()}
    secrets = SecretNames(())
    changes = []
    for name, own in assign_lines(lines, prompts).items():
        try:
            changes.append(_apply_to_switch(switches[name], own, secrets, source))
        except Refused as error:
            error.subject = name
            raise
    return changes


def _select_switches(folder: SwitchFolder, targets: Sequence[str]) -> Mapping[str, BackupSwitch]:
    selected: dict[str, BackupSwitch] = {}
    for target in targets:
        name = build_object_name(target)
        backup = None if name in folder.switches else folder.files.find(target, target)
        name = backup.name if backup else name
        if name in folder.switches:
            selected[name] = folder.switches[name]
        elif name == GLOBAL:
            selected |= folder.switches
        elif backup is not None:
            hint = "save its `show running-config` again"
            raise Refused(folder.unread[backup.file], code=ErrorCode.USAGE, subject=str(backup.file), hint=hint)
        else:
            close = difflib.get_close_matches(name, folder.switches, n=1)
            hint = f"did you mean {close[0]}?" if close else f"name one of {format_list(list(folder.switches))}"
            raise NotFound(f"no backup is that of a switch {target[:60]!r}", subject=str(folder.path), hint=hint)
    return selected


def _apply_to_switch(
    switch: BackupSwitch, lines: Sequence[TypedLine], secrets: SecretNames, source: str
) -> SwitchChange:
    lines, removed = _split_unread_removals(switch, lines)
    result = apply_ticket(switch.configuration, lines, secrets, switch.profile)
    facts = switch.summary.facts
    unsendable = find_unsendable(switch.configuration, result, lambda: facts) or UnsendableEdit(facts)
    if unsendable.vlans:  # a VTP server is taken to have each VLAN that a ticket deletes
        vlans = read_ticket("\n".join(f"vlan {vlan}" for vlan in unsendable.vlans))
        switch = switch.replace_configuration(apply_ticket(switch.configuration, vlans, secrets).configuration)
        result = apply_ticket(switch.configuration, lines, secrets, switch.profile)
    before = switch.configuration
    after = result.configuration

    found = [*_list_new_findings(before, after, switch.profile), *IOS_XE.check_edit(before, after)]
    if errors := [item for item in found if item.severity == "error"]:
        tree = build_data_tree(TABLES, after)
        problems = [(result.find_line(tree.find_by_pointer(item.pointer).key), item.message) for item in errors]
        raise build_refusal(problems, hint=errors[0].hint or "correct the line, or take it out of the ticket")

    notes = [
        *(f"line {number}: {note}" for number, note in result.notes),
        *dict.fromkeys(f"line {line.number}: {_BY_HAND}: {problem}" for line, problem in unsendable.problems),
        *_describe_findings(found),
        *IOS_XE.describe_effects(before, after),
    ]
    origins = list(list_origins(result.steps))
    facts_after = unsendable.facts or facts
    return SwitchChange(
        switch.backup.name,
        switch,
        after,
        facts_after,
        source,
        origins,
        is_ticket=True,
        notes=notes,
        unjudged=list(_format_lines(switch, removed, "-")),
        unread_removals=[line for line in removed if not is_harmless_line(line.path)],
        is_partly_seen=switch.is_cut_off and not is_always_harmless(result.steps),
    )


def _split_unread_removals(
    switch: BackupSwitch, lines: Sequence[TypedLine]
) -> tuple[Sequence[TypedLine], list[TextOnlyLine]]:
    """Return the lines that the data can take, and those of the backup which were not read and which the ticket removes."""
    unread = {line.path: line for line in switch.summary.left_out}
    if not unread or not any(is_removal(line.text) for line in lines):
        return lines, []
    steps = walk_commands(switch.configuration, lines, SecretNames(()), profile=switch.profile).steps
    removals = list(list_unread_removals(steps, list(unread)))
    refused = {step.line for step, _ in removals if step.problem or step.is_default}
    return [line for line in lines if line not in refused], [unread[path] for _, path in removals]


def _list_new_findings(before: JsonObject, after: JsonObject, profile: Profile) -> list[ObjectDiagnostic]:
    """Return what `check` would report for the new data, and not for the old."""
    before, after = map(drop_hidden_ports, (before, after))
    old, new = select_affected(before, after, profile)
    found = _check_data(after, new, profile)
    known = {item.message for item in _check_data(before, old, profile)} if found else set()
    return [item for item in found if item.message not in known]


def _check_data(configuration: JsonObject, part: JsonObject, profile: Profile) -> list[ObjectDiagnostic]:
    """Check the values of the top-level keys in `part`, and how all settings fit together."""
    found = check_mapping(part, secret_pointers=find_secrets(part), profile=profile)
    # A definition with an error would make each of its uses look dangling.
    if all(item.severity != "error" for item in found):
        found += IOS_XE.check_data(configuration, profile, find_secrets(configuration))
    return found


def _describe_findings(found: Sequence[ObjectDiagnostic]) -> list[str]:
    return list(dict.fromkeys(item.message for item in found))


def pair_switches(before: SwitchFolder, after: SwitchFolder) -> dict[str, BackupSwitch]:
    """Return the switches of the second folder, by the names that they have in the first.

    A switch is the same if its host name is. One that gets another host name is known by its file.

    Raises:
        Refused: the new text of a switch cannot be read, or is cut off. Taking it for unchanged would hide its change.
    """
    by_file = {_get_relative(before, switch.backup.file): name for name, switch in before.switches.items()}
    for file, cause in {**after.files.skipped, **after.unread}.items():
        name = by_file.get(_get_relative(after, file)) or build_object_name(file.stem)
        if name in before.switches and name not in after.switches and file.suffix not in _OUTPUT_SUFFIXES:
            raise _build_text_error(file, f"the new text of {name} cannot be read: {cause}")

    paired = {}
    for name, switch in after.switches.items():
        former = by_file.get(_get_relative(after, switch.backup.file), name)
        is_renamed = name not in before.switches and former not in after.switches
        paired[former if is_renamed else name] = switch

    for name in paired.keys() & before.switches.keys():
        if paired[name].is_cut_off and not before.switches[name].is_cut_off:
            raise _build_text_error(
                paired[name].backup.file, f"the new text of {name} lacks its last line, `end`, so it may be cut off"
            )
    return paired


def _build_text_error(file: Path, message: str) -> Refused:
    hint = "give the whole configuration, or remove the file to leave that switch as it is"
    return Refused(message, code=ErrorCode.USAGE, subject=str(file), hint=hint)


def _get_relative(folder: SwitchFolder, file: Path) -> Path:
    return Path(file.name) if file == folder.path else file.relative_to(folder.path)


def compare_switches(before: Mapping[str, BackupSwitch], after: Mapping[str, BackupSwitch]) -> Iterator[SwitchChange]:
    """Yield the change of each switch in `after` whose text says something else than that in `before`."""
    for name, new in after.items():
        old = before.get(name)
        if old is not None and old.summary is new.summary:
            continue
        notes = ["it is new, so only the switches that were there are judged"]
        unjudged = []
        removed = []
        if old is not None:
            found = _list_new_findings(old.configuration, new.configuration, new.profile)
            notes = [*_describe_findings(found), *IOS_XE.describe_effects(old.configuration, new.configuration)]
            removed = _select_own_lines(old, new)
            unjudged = [*_format_lines(old, removed, "-"), *_format_lines(new, _select_own_lines(new, old), "+")]

        source = str(new.backup.file)
        change = SwitchChange(
            name, old, new.configuration, new.summary.facts, source, new.origins, False, notes, unjudged
        )
        if not change.is_empty:
            yield replace(change, unread_removals=[line for line in removed if _may_be_needed(line, change)])


def _select_own_lines(own: BackupSwitch, other: BackupSwitch) -> list[TextOnlyLine]:
    """Return the lines that only one text has, and that the data cannot express."""
    shared = {line.path for line in other.summary.left_out}
    return [line for line in own.summary.left_out if line.path not in shared]


def _format_lines(switch: BackupSwitch, lines: Sequence[TextOnlyLine], sign: str) -> Iterator[str]:
    return (f"{sign} {' / '.join(line.path)} ({switch.backup.file}:{line.number})" for line in lines)


def _may_be_needed(line: TextOnlyLine, change: SwitchChange) -> bool:
    """A line that goes with its whole parent, such as an unused list, is judged with that."""
    return not is_harmless_line(line.path) and f"no {line.path[0]}" not in change.commands
