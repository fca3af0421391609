"""Plans the edit of the data files for a ticket, and checks that the files then resolve to exactly its result."""

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import partial, reduce
from typing import Any

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.driver import read_profile
from gitops_ctl.devices.config.history.data_edit import (
    Files,
    build_device_tree,
    count_steps,
    describe_module_key,
    get_value,
)
from gitops_ctl.devices.config.model import read_hostname
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.devices.consequences.facts import HiddenFacts
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import list_entry_keys
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.drivers.iosxe.config.port_channels.data import list_ticket_hints
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, TABLES, Profile
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import (
    MAX_NAMED_LINES,
    TicketResult,
    apply_ticket,
    assign_lines,
    build_refusal,
)
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.drivers.iosxe.config.tickets.unsendable import find_unsendable
from gitops_ctl.devices.yang.data.changed_keys import list_changed_keys, select_changed, select_keys
from gitops_ctl.devices.yang.data.diff import diff_data
from gitops_ctl.devices.yang.data.tree import DataChange, DataKey, DataNode, build_data_tree
from gitops_ctl.devices.yang.tables.branches import select_affected
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.documents.nac.iosxe_keys import IOSXE_KEYS
from gitops_ctl.documents.nac.model import VARIABLE_ADVICE, ResolvedDevice, ResolvedProject
from gitops_ctl.documents.nac.secrets import build_env_marker
from gitops_ctl.documents.nac.sections import DataSection
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.workflows.tickets.layers import DataPart, carry_change
from gitops_ctl.workflows.tickets.rewriting import edit_configuration
from gitops_ctl.workflows.tickets.sections import TicketTargets

Resolver = Callable[[Files, Collection[str] | None], ResolvedProject]
"""Resolves the devices with these object names, or all, with some files replaced."""


@dataclass(frozen=True, slots=True)
class TicketEdit:
    """The new content of the files that change, and by device what that changes.

    Attributes:
        notes: the devices for each note on a line.
        secrets: the number of the line for each `!env` key that is new.
        warnings: what `check` will report, and did not before.
    """

    files: Files
    changes: Mapping[str, Sequence[DataChange]]
    notes: Mapping[tuple[int, str], Sequence[str]]
    secrets: Mapping[str, int]
    warnings: Sequence[Diagnostic]


class TicketPlanner:
    """Plans a ticket for the devices of `project`, which must be valid. `files` has all that they were resolved from."""

    def __init__(
        self,
        project: ResolvedProject,
        targets: TicketTargets,
        sections: Sequence[DataSection],
        files: Files,
        resolve: Resolver,
        read_facts: Callable[[str], HiddenFacts | None],
    ) -> None:
        self._project = project
        self._targets = targets
        self._sections = sections
        self._files = files
        self._resolve = resolve
        self._read_facts = read_facts
        self._devices = {device.name: device for device in project.devices}
        self._edited: dict[str, bytes] = {}
        self._results: dict[str, TicketResult] = {}

    def plan(self, lines: Sequence[TypedLine]) -> TicketEdit:
        """Return the edit. Raises Refused, with the number of the line, unless all of the ticket can be written."""
        taken = {key.decode() for text in self._files.values() for key in re.findall(rb"!env +([\w.-]+)", text)}
        secrets = SecretNames(taken)
        prompts = {name: (name, read_hostname(device.configuration)) for name, device in self._devices.items()}
        for name, own in assign_lines(lines, prompts).items():
            device = self._devices[name]
            profile = read_profile(device.driver, device.declared_profile)
            try:
                self._results[name] = apply_ticket(_mark_secrets(device), own, secrets, profile)
            except Refused as error:
                error.subject = name
                raise
            read_facts = partial(self._read_facts, device.object_name)
            if unsendable := find_unsendable(device.configuration, self._results[name], read_facts):
                raise build_refusal(unsendable.problems, subject=name, hint="nothing was changed")
            _require_own_keys(device, self._results[name])

        # The groups get what their devices agree on, and each device gets the rest.
        project = self._project
        for group, members in self._targets.groups.items():
            kind = "global" if group == "global" else "group"
            self._carry(kind, group, project, members, adds=group in self._targets.named)
            project = self._resolve_edited() if self._edited else project
        for name in self._devices:
            self._carry("device", name, project, [name], adds=True)

        project = self._resolve_edited()
        for device in project.devices:
            self._require_result(device)
        return self._describe(project, secrets)

    def _carry(self, kind: str, name: str, project: ResolvedProject, members: Sequence[str], *, adds: bool) -> None:
        """Edit the sections of one device or group towards the results of `members`."""
        devices = [device for device in project.devices if device.name in members]
        pairs = [(_mark_secrets(device), self._results[device.name].configuration) for device in devices]
        keys = {key for pair in pairs for key in list_changed_keys(*pair)}
        if not keys:
            return

        before = [DataPart.build(select_keys(present, keys)) for present, _ in pairs]
        after = [DataPart.build(select_keys(result, keys)) for _, result in pairs]
        sections = [section for section in self._sections if (section.kind, section.name) == (kind, name)]
        sections.sort(key=lambda section: section.has_configuration)

        for section in sections:
            text = self._edited.get(section.file, self._files[section.file])
            change = partial(carry_change, before=before, after=after, adds=adds and section is sections[-1])
            try:
                edited = edit_configuration(text, section, change)
            except SpliceRefused as error:
                message = f"the file cannot be edited in place: {error.message}"
                hint = "nothing was changed; edit it by hand, with the YAML from `gitops-ctl explain -`"
                raise Refused(message, code=ErrorCode.USAGE, subject=section.file, hint=hint) from None
            if edited != text:
                self._edited[section.file] = edited

    def _resolve_edited(self) -> ResolvedProject:
        project = self._resolve(self._edited, [build_object_name(name) for name in self._devices])
        if error := next((problem for problem in project.problems if problem.is_error), None):
            hint = "nothing was changed; edit the data by hand, with the YAML from `gitops-ctl explain -`"
            message = f"the edited data would not resolve: {error.message}"
            raise Refused(message, code=ErrorCode.USAGE, subject=error.file, hint=hint)
        return project

    def _require_result(self, device: ResolvedDevice) -> None:
        """Raise Refused unless a device resolves to the result of the ticket, and `commit` would take that."""
        result = self._results[device.name]
        marked = _mark_secrets(device)
        tree, wanted = (build_data_tree(TABLES, data) for data in select_changed(marked, result.configuration))
        if difference := next(diff_data(tree, wanted), None):
            repeated = _find_repeated_entry(device.configuration, tree.find(difference.steps), result.configuration)
            raise self._explain_difference(self._devices[device.name], repeated or difference.steps)

        alone = ResolvedProject(self._project.root, (device,))
        errors = [(item.pointer, item.message, item.hint) for item in validate_project(alone) if item.is_error]
        earlier = self._devices[device.name]
        unsafe = IOS_XE.check_edit(earlier.configuration, device.configuration)
        fixes = list_ticket_hints(earlier.configuration, device.configuration)
        errors += [(item.pointer, item.message, fixes.get(item.pointer, item.hint)) for item in unsafe]
        errors += [(item.pointer, item.message, item.hint) for item in _list_ineffective(earlier, device)]
        if not errors:
            return

        tree = build_data_tree(TABLES, marked)
        problems = [
            (result.find_line(tree.find_by_pointer(pointer).key), message.removesuffix(f" (device {device.name})"))
            for pointer, message, _ in errors[:MAX_NAMED_LINES]
        ]
        hints = dict.fromkeys(hint for _, _, hint in errors[:MAX_NAMED_LINES] if hint)
        raise build_refusal(problems, subject=device.name, hint="; ".join(("nothing was changed", *list(hints)[:3])))

    def _explain_difference(self, device: ResolvedDevice, key: DataKey) -> Refused:
        """Say which layer keeps a key from getting its value. `device` is as it was before the ticket."""
        line = self._results[device.name].find_line(key)
        tree = build_data_tree(TABLES, _mark_secrets(device))
        declared = tree.find(key[: count_steps(tree, key)]) or tree
        node = reduce(lambda node, step: node.find_child(step) or node, parse_pointer(declared.pointer), device.tree)

        problem = f"it needs a change to {node.layer}, at {node.origin}"
        hint = "nothing was changed; edit that place by hand"
        if group := re.fullmatch(r"group ([^,]+)|(global)", node.layer):
            hint = f"nothing was changed; give the ticket to {group[1] or group[2]}, or move the setting to its devices"
            hint += f"; for another value on this device, {VARIABLE_ADVICE}"
        return build_refusal([(line, problem)], subject=device.name, hint=hint)

    def _describe(self, project: ResolvedProject, secrets: SecretNames) -> TicketEdit:
        changes = {device.name: _list_changes(self._devices[device.name], device) for device in project.devices}
        notes: dict[tuple[int, str], list[str]] = {}
        for name, result in self._results.items():
            for note in result.notes:
                notes.setdefault(note, []).append(name)

        used = {secret.key for device in project.devices for secret in device.secrets}
        lines = {key: number for (number, _), key in secrets.by_place.items() if key in used}
        files = {file: text for file, text in self._edited.items() if text != self._files[file]}
        return TicketEdit(files, changes, dict(sorted(notes.items())), lines, list(self._list_new_warnings(project)))

    def _list_new_warnings(self, project: ResolvedProject) -> Iterator[Diagnostic]:
        """Yield each new warning once, although each port of a range may have it."""
        found = validate_project(project)
        known = {problem.message for problem in validate_project(self._project)} if found else set()
        for problem in found:
            if problem.message not in known:
                known.add(problem.message)
                yield problem


def _require_own_keys(device: ResolvedDevice, result: TicketResult) -> None:
    """Raise Refused if the ticket changes what the files have in a shape of Cisco's module."""
    marked = _mark_secrets(device)
    keys = list_changed_keys(marked, result.configuration) & IOSXE_KEYS.below.keys()
    before, after = (build_data_tree(TABLES, select_keys(data, keys)) for data in (marked, result.configuration))
    for change in diff_data(before, after):
        # An entry that is removed, such as an interface, takes all of its keys along.
        removed = (
            before.find(change.steps[: n + 1]) for n in range(count_steps(after, change.steps), len(change.steps))
        )
        key = next((node.key for node in removed if node and node.kind == "entry"), change.steps)
        if problem := describe_module_key(device, before, key):
            hint = "nothing was changed; edit that place by hand"
            raise build_refusal([(result.find_line(change.steps), problem)], subject=device.name, hint=hint)


def _list_changes(before: ResolvedDevice, after: ResolvedDevice) -> list[DataChange]:
    keys = list_changed_keys(_mark_secrets(before), _mark_secrets(after))
    narrowed = (replace(device, configuration=select_keys(device.configuration, keys)) for device in (before, after))
    return list(diff_data(*(build_device_tree(device, TABLES) for device in narrowed)))


def _list_ineffective(before: ResolvedDevice, after: ResolvedDevice) -> Iterator[MappingDiagnostic]:
    """Yield the new values that would not reach the device, for which `check` only warns."""
    old, new = select_affected(before.configuration, after.configuration, Profile())
    found = _validate_mapping(after, new)
    known = Counter(item.message for item in _validate_mapping(before, old)) if found else Counter()
    for item in found:
        known[item.message] -= 1
        if known[item.message] < 0:
            yield replace(item, hint="take the line out of the ticket, or send it with a CLI template")


def _validate_mapping(device: ResolvedDevice, part: JsonObject) -> list[MappingDiagnostic]:
    """Return the errors and warnings of some top-level keys of a device."""
    pointers = [pointer for pointer in device.secret_pointers if parse_pointer(pointer)[0] in part]
    return validate_configuration(part, Profile(), secret_pointers=pointers)


def _find_repeated_entry(configuration: JsonObject, node: DataNode | None, wanted: JsonObject) -> DataKey:
    """Return the key in `wanted` of an entry that the list `node` has twice, or ().

    Entries of two layers do not merge if they differ in a plain value, such as the name of a VLAN.
    """
    if node is None or node.kind != "values":
        return ()
    names = list_entry_keys(tuple(step.text.partition("[")[0] for step in node.key))
    entries = [item for item in get_value(configuration, node.pointer) if isinstance(item, dict)]
    counts = Counter(tuple(str(entry.get(name)) for name in names) for entry in entries)

    parent = build_data_tree(TABLES, wanted).find(node.key[:-1])
    if parent is None:
        return ()
    for member in parent.members.values():
        entry = get_value(wanted, member.pointer)
        if member.kind == "entry" and member.name == node.name and counts[tuple(str(entry.get(n)) for n in names)] > 1:
            return member.key
    return ()


def _mark_secrets(device: ResolvedDevice) -> JsonObject:
    """Return a device's data with a marker for each reference to a secret, so that two references differ."""
    keys = {parse_pointer(pointer)[0] for pointer in device.secret_pointers}
    configuration: Any = {**device.configuration, **deepcopy(select_keys(device.configuration, keys))}
    for secret in device.secrets:
        above, _, step = secret.pointer.rpartition("/")
        parent = get_value(configuration, above)
        parent[int(step) if isinstance(parent, list) else step] = build_env_marker(secret.key)
    return dict(configuration)
