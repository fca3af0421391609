"""Compares the device configurations of two revisions. No result holds a secret or CLI text.

`compare_specs` renders two versions of one configuration into YANG trees, compares those, and names the changes in the
keys of the data. `compare_fleets` pairs the configurations of two revisions, and does that for each pair.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Final, TypeAlias

import msgspec

from gitops_ctl.core.canonical import is_same_json
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import split_numbers
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.core.system.forks import count_processes, map_slices
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.objects import list_signed_entries, name_entries
from gitops_ctl.devices.yang.data.changed_keys import empty_same_lists, list_changed_keys, select_keys
from gitops_ctl.devices.yang.data.diff import DataDiff, chain_changes, diff_data, fold_entries
from gitops_ctl.devices.yang.data.tree import DataChange, build_data_tree
from gitops_ctl.devices.yang.plan.changes import diff_trees
from gitops_ctl.devices.yang.plan.model import Change
from gitops_ctl.devices.yang.plan.secrets import list_ignored_types
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.branches import select_overlapping
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tables.repeated import RepeatedValidator
from gitops_ctl.devices.yang.tree import DesiredConfig
from gitops_ctl.documents.pointer import format_pointer

UNKNOWN_WRITE_NOTE: Final = (
    "this also writes whatever differs on the device, which is not known offline; see `gitops-ctl nac diff --observed`"
)
LEFT_NOTE: Final = "values that were deleted from the data while Git did not own them are left on the device"
DOUBTFUL_NOTE: Final = "if the device has it"
REMOVED_NOTE: Final = "values that were deleted from the data while Git did not own them are removed (spec.removals)"
_EMPTY_SPEC: Final = read_device_spec({})
_POLICY_EFFECTS: Final = {
    "revert": "the configuration is written to the device",
    "report": "nothing is written to the device",
    "pause": "the device is not contacted",
}
_PAIRING_KEYS: Final[tuple[Callable[[DeclaredSpec], object], ...]] = (
    lambda spec: (spec.id, spec.file),
    lambda spec: spec.id,
    lambda spec: spec.id.name,
)
"""Each Sync may declare the same identity, a file may move, and raw data that was never resolved has no namespace."""
_INLINE: Final = "/spec/source/inline"
_DEVICES_PER_PROCESS: Final = 100
_CHANGES_WITH_TREES: Final = 20
"""This many different changes always keep their trees, from which a preview renders their commands."""
_REMEMBERED_VALUES: Final = 200_000

_SpecPair: TypeAlias = tuple[DeclaredSpec | None, DeclaredSpec | None]
"""The old and the new version of one configuration. None stands for a version that does not exist."""


@dataclass(frozen=True, slots=True)
class DeviceDiff:
    """The differences between two versions of one device configuration.

    Attributes:
        notes: what changes besides the configuration, such as the drift policy and CLI blocks.
        changes: the YANG leaves that differ.
        error: why the configurations cannot be compared; `changes` is then empty.
        data: the same changes, in Network as Code keys.
        enforced: if the change sets `driftPolicy` to `revert`, the content digests of the specs before and after it.
        pending: what already differed on the device, which such a change writes too; see `observation.add_comparison`.
        staying: the values that have left the data and stay on the device; see `removals.judge_removals`.
        removable: those of them that the commit can choose to remove, by setting `spec.removals` to `removals`.
        lost_secrets: the keys of the secrets that entries lose while they stay.
    """

    namespace: str
    name: str
    device: str
    notes: tuple[str, ...] = ()
    changes: tuple[Change, ...] = ()
    error: str = ""
    data: DataDiff = field(default_factory=DataDiff)
    enforced: tuple[str, ...] = ()
    pending: DeviceDiff | None = None
    staying: tuple[DataChange, ...] = ()
    removable: tuple[DataChange, ...] = ()
    removals: tuple[JsonObject, ...] = ()
    lost_secrets: tuple[str, ...] = ()

    @property
    def data_changes(self) -> Sequence[DataChange]:
        """The changes in Network as Code keys, combined with those of `pending`, the earlier drift on the device."""
        if self.pending is None:
            return self.data.changes
        staying = {change.steps for change in self.staying}
        pending = [change for change in self.pending.data.changes if change.steps not in staying]
        return chain_changes(pending, self.data.changes)

    @property
    def is_empty(self) -> bool:
        return not (self.notes or self.changes or self.error or self.staying)


@dataclass(frozen=True, slots=True)
class _ContentDiff:
    """The fields of a `DeviceDiff` that come from the two configurations."""

    notes: tuple[str, ...] = ()
    changes: tuple[Change, ...] = ()
    error: str = ""
    data: DataDiff = field(default_factory=DataDiff)


def compare_fleets(
    before: Sequence[DeclaredSpec],
    after: Sequence[DeclaredSpec],
    *,
    valid_files: Collection[str] = (),
    with_trees: bool = True,
) -> list[DeviceDiff]:
    """Pair the configurations of two revisions, and return the diff of each pair that differs, sorted by name.

    Args:
        valid_files: the files of `after` that are known to be valid, and need no validation here.
        with_trees: False keeps the data trees, from which commands are rendered, only for the first changes. A large
            comparison can then use several cores.
    """
    compare = partial(compare_pairs, valid_files=valid_files, with_trees=with_trees)
    pairs = _pair_specs(before, after)
    processes = 1 if with_trees else count_processes(len(pairs) // _DEVICES_PER_PROCESS)
    diffs = map_slices(compare, pairs, processes=processes)

    changed = [diff for diff in diffs if not diff.is_empty]
    return sorted(changed, key=lambda diff: (diff.namespace, split_numbers(diff.name)))


def compare_pairs(
    pairs: Iterable[_SpecPair], *, valid_files: Collection[str] = (), with_trees: bool = True
) -> list[DeviceDiff]:
    """Return what `compare_specs` does for each pair. A change that several have is rendered once."""
    comparer = _FleetComparer(valid_files, with_trees)
    return [_compare_objects(old, new, comparer.compare) for old, new in pairs]


def _pair_specs(before: Sequence[DeclaredSpec], after: Sequence[DeclaredSpec]) -> list[_SpecPair]:
    """Return each configuration of either revision once, together with its version in the other."""
    # Pair by the strictest key first, and try the next key on what is left.
    pairs: list[_SpecPair] = []
    for find_key in _PAIRING_KEYS:
        old_by_key: dict[object, list[DeclaredSpec]] = {}
        for old in before:
            old_by_key.setdefault((old.id.kind, find_key(old)), []).append(old)

        unpaired = []
        for new in after:
            candidates = old_by_key.get((new.id.kind, find_key(new)))
            if candidates and _may_pair(candidates[0], new):
                pairs.append((candidates.pop(0), new))
            else:
                unpaired.append(new)

        before = [old for candidates in old_by_key.values() for old in candidates]
        after = unpaired

    # An old configuration that is left was renamed or removed.
    by_former_id = {new.id._replace(name=new.former_name): new for new in after if new.former_name}
    renamed_or_removed = [(old, by_former_id.pop(old.id, None)) for old in before]

    # A new one that is still left was added.
    renamed = {id(new) for _, new in renamed_or_removed}
    added = [(None, new) for new in after if id(new) not in renamed]
    return [*pairs, *renamed_or_removed, *added]


def _may_pair(old: DeclaredSpec, new: DeclaredSpec) -> bool:
    """Return True if both have the same identity, or one is raw data, which has no file and no namespace."""
    return old.id == new.id or not old.file or not new.file


def compare_specs(old: DeclaredSpec | None, new: DeclaredSpec | None) -> DeviceDiff:
    """Return the diff of two versions of one device configuration. None stands for a version that does not exist."""
    return _compare_objects(old, new, _compare_content)


def _compare_objects(
    old: DeclaredSpec | None,
    new: DeclaredSpec | None,
    compare_content: Callable[[DeclaredSpec, DeclaredSpec], _ContentDiff],
) -> DeviceDiff:
    if new is None:
        assert old is not None
        note = "it is no longer managed; the device keeps its configuration"
        return DeviceDiff(old.id.namespace, old.id.name, old.device, (note,))

    notes = [*_describe_settings(old, new), *_describe_cli(old or _EMPTY_SPEC, new)]

    # To start enforcing also writes the drift. Of a new object, everything is listed anyway.
    enforced: tuple[str, ...] = ()
    if old is not None and not _is_enforced(old) and _is_enforced(new):
        notes.append(UNKNOWN_WRITE_NOTE)
        enforced = (old.content_digest, new.content_digest)

    content = compare_content(old or _EMPTY_SPEC, new)
    notes += content.notes
    if old is not None and content.data.changes:
        notes += new.profile.dialect.describe_effects(old.configuration, new.configuration)

    return DeviceDiff(
        new.id.namespace,
        new.id.name,
        new.device,
        notes=tuple(notes),
        changes=content.changes,
        error=content.error,
        data=content.data,
        enforced=enforced,
    )


def _is_enforced(spec: DeclaredSpec) -> bool:
    return spec.settings["driftPolicy"] == "revert"


def _compare_content(old: DeclaredSpec, new: DeclaredSpec) -> _ContentDiff:
    try:
        trees = _render_both(old, new)
    except Refused as error:
        return _ContentDiff(error=error.message)

    if trees is None:
        return _ContentDiff()
    return _compare_trees(old, new, trees)


def _compare_trees(old: DeclaredSpec, new: DeclaredSpec, trees: Sequence[DesiredConfig]) -> _ContentDiff:
    old_tree, new_tree = trees

    # A new encryption type beside a secret that stays on the device is not sent. It gets a note in place of a change.
    ignored = {found.pointer: f"{found.message}; {found.hint}" for found in list_ignored_types(old_tree, new_tree)}
    notes = tuple(dict.fromkeys(ignored.values()))
    changes = tuple(change for change in diff_trees(old_tree, new_tree) if change.pointer not in ignored)
    if not changes:
        return _ContentDiff(notes)

    reverse_changes = diff_trees(new_tree, old_tree)
    return _ContentDiff(notes, changes, data=_describe_data(old, new, changes, reverse_changes))


@dataclass(slots=True)
class _FleetComparer:
    """Compares many pairs of configurations quickly: only the top-level keys that differ, and each such change once.

    In unusual cases, such as an error or another release, it compares the whole configurations.
    """

    valid_files: Collection[str]
    with_trees: bool
    _validator: RepeatedValidator = field(default_factory=lambda: RepeatedValidator(_REMEMBERED_VALUES))
    _count: int = 0
    _known: dict[tuple[DeviceProfile, bytes], _ContentDiff] = field(default_factory=dict)

    def compare(self, old: DeclaredSpec, new: DeclaredSpec) -> _ContentDiff:
        """Return how two configurations differ, and reuse the result of an earlier pair with the same change."""
        # The comparison of the whole configurations reports an error, or finds another way to render them.
        with suppress(Refused):
            narrowed = self._narrow(old, new)
            if narrowed is not None:
                return self._compare_once(*narrowed)
        return self._drop_unwanted_trees(_compare_content(old, new))

    def _compare_once(self, old: DeclaredSpec, new: DeclaredSpec) -> _ContentDiff:
        inputs = msgspec.json.encode([(spec.configuration, spec.secrets) for spec in (old, new)])
        key = (new.profile, inputs)
        if key not in self._known:
            trees = _render_for(old, new, new.profile)
            self._known[key] = self._drop_unwanted_trees(_compare_trees(old, new, trees))
        return self._known[key]

    def _narrow(self, old: DeclaredSpec, new: DeclaredSpec) -> tuple[DeclaredSpec, DeclaredSpec] | None:
        """Return both specs with only the top-level keys that affect their diff.

        Return None if the whole configurations must be compared, for example because another key has an error.
        """
        if old.driver != new.driver or old.declared_profile != new.declared_profile:
            return None

        keys = old.configuration.keys() | new.configuration.keys()
        changed = list_changed_keys(old.configuration, new.configuration)
        if not changed:
            return None

        # Each secret has a part in how all of them are rendered; see `_render_for`.
        changed |= {pointer[1:].partition("/")[0] for pointer in (*old.secrets, *new.secrets)}

        # An unknown key, or an error in a key that would be left out, must still be reported.
        if not (keys | changed).issubset(new.profile.dialect.tables.keys):
            return None
        if new.file not in self.valid_files and self._has_errors(_select_keys(new, keys - changed)):
            return None

        # Keys that write to the same YANG nodes are rendered together.
        needed = select_overlapping(keys, changed, new.profile)
        has_secret_entries = any(pointer.startswith("/access_lists/") for pointer in (*old.secrets, *new.secrets))
        if new.file in self.valid_files and not has_secret_entries:
            before, after = empty_same_lists(old.configuration, new.configuration)
            old = replace(old, configuration=before)
            new = replace(new, configuration=after)
        return _select_keys(old, needed), _select_keys(new, needed)

    def _has_errors(self, spec: DeclaredSpec) -> bool:
        diagnostics = self._validator.validate(spec.configuration, spec.profile)
        return any(diagnostic.severity == "error" for diagnostic in diagnostics)

    def _drop_unwanted_trees(self, diff: _ContentDiff) -> _ContentDiff:
        self._count += 1
        if self.with_trees or self._count <= _CHANGES_WITH_TREES:
            return diff
        return replace(diff, data=DataDiff(changes=diff.data.changes))


def _select_keys(spec: DeclaredSpec, keys: Collection[str]) -> DeclaredSpec:
    """Return a spec with only these top-level keys of its configuration."""
    return replace(spec, configuration=select_keys(spec.configuration, keys))


def find_ignored_types(old: DeclaredSpec, new: DeclaredSpec) -> list[MappingDiagnostic]:
    """Return a warning for each secret whose encryption type changes while its value is the placeholder `(on device)`.

    Such a change is not written. The list is empty if either configuration is invalid.
    """
    try:
        trees = _render_both(old, new)
    except Refused:
        return []  # the check of the document reports it
    return list(list_ignored_types(*trees)) if trees else []


def _describe_data(
    old: DeclaredSpec, new: DeclaredSpec, changes: Sequence[Change], reverse_changes: Sequence[Change]
) -> DataDiff:
    """Return the YANG `changes` between two configurations as a diff of their Network as Code data.

    `reverse_changes` lead from `new` to `old`, and so have the pointers into the old data.
    """
    dialect = new.profile.dialect
    keys = {change.key for change in (*changes, *reverse_changes)}
    before = build_data_tree(dialect.tables, _select_keys(old, keys).configuration, old.secrets)
    after = build_data_tree(dialect.tables, _select_keys(new, keys).configuration, new.secrets)

    lost = {change.pointer for change in reverse_changes}
    gained = {change.pointer for change in changes}
    data_changes = list(diff_data(before, after, lost=lost, gained=gained))

    # An entry that only moves has the same values, so the diff of the data lacks it.
    listed = {change.steps for change in data_changes}
    for change in changes:
        if change.operation != "move":
            continue
        steps = after.find_by_pointer(change.pointer).key
        if steps not in listed:
            data_changes.append(DataChange("move", steps, note="moves within its list"))
            listed.add(steps)
    return DataDiff(before, after, tuple(data_changes), dialect)


def _render_both(old: DeclaredSpec, new: DeclaredSpec) -> list[DesiredConfig] | None:
    """Render both configurations into YANG trees, or return None if their inputs are the same.

    A value from a Secret counts as different if it comes from another Secret or key.

    Raises:
        InvalidConfiguration: one of the two cannot be mapped.
    """
    is_same_data = old.secrets == new.secrets and is_same_json(old.configuration, new.configuration)
    if is_same_data and old.declared_profile == new.declared_profile:
        return None

    try:
        return _render_for(old, new, new.profile)
    except InvalidConfiguration:
        # This raises if the error is in the new configuration.
        render_configuration(new.configuration, new.profile, secret_pointers=new.secrets)

        # The change may be the one that removes what this release does not take. So render for no particular release.
        return _render_for(old, new, build_profile(new.driver))


def _render_for(old: DeclaredSpec, new: DeclaredSpec, profile: DeviceProfile) -> list[DesiredConfig]:
    """Render both configurations, with the name of each Secret and key in place of its value if that is possible."""
    try:
        return [render_configuration(spec.configuration, profile, secrets=spec.secrets) for spec in (old, new)]
    except InvalidConfiguration:
        # A key name is not a valid placeholder for every leaf, for example for an address.
        return [render_configuration(spec.configuration, profile, secret_pointers=spec.secrets) for spec in (old, new)]


def _describe_settings(old: DeclaredSpec | None, new: DeclaredSpec) -> Iterator[str]:
    """Yield a note for each change of the spec outside its data and CLI blocks."""
    policy = new.settings["driftPolicy"]
    effect = _POLICY_EFFECTS.get(policy, "this is not a valid policy")
    if old is None:
        yield f"the configuration is new, with driftPolicy {policy}: {effect}"
    elif old.settings["driftPolicy"] != policy:
        yield f"driftPolicy: {old.settings['driftPolicy']} -> {policy}: {effect}"

    # The device of a new configuration is in its heading, and needs no note.
    old_settings = {"deviceRef": new.device} if old is None else old.settings
    for name in sorted({*old_settings, *new.settings} - {"driftPolicy"}):
        if old_settings.get(name) != new.settings.get(name):
            label = "device" if name == "deviceRef" else name
            yield f"{label}: {old_settings.get(name, '(not set)')} -> {new.settings.get(name, '(not set)')}"

    if old is not None and old.profile != new.profile:
        yield f"yangProfile: {old.profile} -> {new.profile}"

    earlier = old or _EMPTY_SPEC
    added = [removal for removal in new.removals if removal not in earlier.removals]
    if any(removal.get("inline") for removal in added):
        yield REMOVED_NOTE
    if signed := list_signed_entries(added):
        yield f"these entries, which are not in Git, are removed (spec.removals): {name_entries(signed)}"
    for secret in sorted(set(new.secrets.values()) - set(earlier.secrets.values())):
        name, _, key = secret.partition("/")
        yield f"a value is read from the stored secret {name}/{key}"


def _describe_cli(old: DeclaredSpec, new: DeclaredSpec) -> Iterable[str]:
    for name, content in new.cli.items():
        if old.cli.get(name) != content:
            action = "changed" if name in old.cli else "added"
            yield f"CLI block {name} is {action}: it is sent as text and never compared"
    for name in old.cli:
        if name not in new.cli:
            yield f"CLI block {name} is removed: its commands stay on the device"


def list_spec_differences(live: JsonObject, desired: JsonObject) -> Iterator[tuple[str, JsonValue, JsonValue]]:
    """Yield (path, old, new) for each difference in the data and the CLI blocks of two configurations.

    Below `source.inline`, the path ends in a key of the data. CLI text and data that cannot be mapped are redacted.
    """
    old = read_device_spec(live)
    new = read_device_spec(desired)
    if not is_same_json(old.configuration, new.configuration):
        yield from _list_data_differences(old, new)
    yield from _list_cli_differences(old, new)


def _list_data_differences(old: DeclaredSpec, new: DeclaredSpec) -> Iterator[tuple[str, JsonValue, JsonValue]]:
    changes = fold_entries(compare_specs(old, new).data.changes)
    if not changes:
        # The data differs in a way that the tables do not explain, so any part of it may be a secret.
        yield _INLINE, REDACTED, REDACTED

    for change in changes:
        before = None
        if change.operation != "create":
            before = change.old or "present"
        after = None
        if change.operation != "remove":
            after = change.new or change.note or "present"
        yield f"{_INLINE}/{change.key}", before, after


def _list_cli_differences(old: DeclaredSpec, new: DeclaredSpec) -> Iterator[tuple[str, JsonValue, JsonValue]]:
    for name in {**old.cli, **new.cli}:
        if old.cli.get(name) != new.cli.get(name):
            before = REDACTED if name in old.cli else None
            after = REDACTED if name in new.cli else None
            yield format_pointer(("spec", "cli", f"name={name}")), before, after

    # The same blocks in another order.
    if old.cli.keys() == new.cli.keys() and list(old.cli) != list(new.cli):
        yield "/spec/cli", list(old.cli), list(new.cli)
