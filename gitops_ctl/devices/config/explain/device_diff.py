"""Compares the device configurations of two revisions. No result holds a secret or CLI text."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Final

import msgspec

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.core.system.forks import count_processes, map_slices
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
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
_NOTHING: Final = read_device_spec({})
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
_REMEMBERED_VALUES: Final = 200_000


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
    """

    namespace: str
    name: str
    device: str
    notes: tuple[str, ...] = ()
    changes: tuple[Change, ...] = ()
    error: str = ""
    data: DataDiff = field(default_factory=DataDiff)
    enforced: tuple[str, ...] = ()
    pending: "DeviceDiff | None" = None
    staying: tuple[DataChange, ...] = ()
    removable: tuple[DataChange, ...] = ()
    removals: tuple[JsonObject, ...] = ()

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
        with_trees: False leaves out the data trees, which only the output format `cli` needs. A large comparison can
            then use several cores.
    """

    def compare(pairs: Sequence[tuple[DeclaredSpec | None, DeclaredSpec | None]]) -> list[DeviceDiff]:
        comparer = _FleetComparer(valid_files, with_trees)
        return [_compare_objects(old, new, comparer.compare) for old, new in pairs]

    paired = list(_pair_specs(before, after))
    processes = 1 if with_trees else count_processes(len(paired) // _DEVICES_PER_PROCESS)
    diffs = map_slices(compare, paired, processes=processes)
    return sorted(
        (diff for diff in diffs if not diff.is_empty),
        key=lambda diff: (diff.namespace, diff.name),
    )


def _pair_specs(
    before: Sequence[DeclaredSpec], after: Sequence[DeclaredSpec]
) -> Iterator[tuple[DeclaredSpec | None, DeclaredSpec | None]]:
    for find_key in _PAIRING_KEYS:
        waiting: dict[object, list[DeclaredSpec]] = {}
        for old in before:
            waiting.setdefault((old.id.kind, find_key(old)), []).append(old)
        unpaired = []
        for new in after:
            candidates = waiting.get((new.id.kind, find_key(new)))
            if candidates and (candidates[0].id == new.id or not (candidates[0].file and new.file)):
                yield candidates.pop(0), new
            else:
                unpaired.append(new)
        before = [old for candidates in waiting.values() for old in candidates]
        after = unpaired
    renamed = {new.id._replace(name=new.former_name): new for new in after if new.former_name}
    pairs = [(old, renamed.pop(old.id, None)) for old in before]
    yield from pairs
    paired = {id(new) for _, new in pairs}
    yield from ((None, new) for new in after if id(new) not in paired)


def compare_specs(old: DeclaredSpec | None, new: DeclaredSpec | None) -> DeviceDiff:
    """Return the diff of two versions of one device configuration. None stands for a version that does not exist."""
    return _compare_objects(old, new, _compare_content)


def _compare_objects(
    old: DeclaredSpec | None,
    new: DeclaredSpec | None,
    compare_content: Callable[[DeclaredSpec, DeclaredSpec], _ContentDiff],
) -> DeviceDiff:
    spec = new or old
    assert spec is not None
    names = spec.id.namespace, spec.id.name, spec.device
    if new is None:
        return DeviceDiff(*names, ("it is no longer managed; the device keeps its configuration",))
    diff = DeviceDiff(*names, (*_describe_settings(old, new), *_describe_cli(old or _NOTHING, new)))
    # Of a new object, everything is listed anyway.
    if old is not None and new.settings["driftPolicy"] == "revert" != old.settings["driftPolicy"]:
        diff = replace(diff, notes=(*diff.notes, UNKNOWN_WRITE_NOTE), enforced=(old.content_digest, new.content_digest))
    found = compare_content(old or _NOTHING, new)
    notes = (*diff.notes, *found.notes)
    if old is not None and found.data.changes:
        notes += tuple(new.profile.dialect.describe_effects(old.configuration, new.configuration))
    return replace(diff, notes=notes, changes=found.changes, error=found.error, data=found.data)


def _compare_content(old: DeclaredSpec, new: DeclaredSpec) -> _ContentDiff:
    try:
        trees = _render_both(old, new)
    except Refused as error:
        return _ContentDiff(error=error.message)
    return _ContentDiff() if trees is None else _compare_trees(old, new, trees)


def _compare_trees(old: DeclaredSpec, new: DeclaredSpec, trees: Sequence[DesiredConfig]) -> _ContentDiff:
    ignored = {found.pointer: f"{found.message}; {found.hint}" for found in list_ignored_types(*trees)}
    diff = _ContentDiff(tuple(dict.fromkeys(ignored.values())))
    if not (changes := tuple(change for change in diff_trees(*trees) if change.pointer not in ignored)):
        return diff
    return replace(diff, changes=changes, data=_describe_data(old, new, changes, diff_trees(*reversed(trees))))


@dataclass(slots=True)
class _FleetComparer:
    """Compares many pairs of configurations quickly: only the top-level keys that differ, and each such change once.

    In unusual cases, such as an error or another release, it compares the whole configurations.
    """

    valid_files: Collection[str]
    with_trees: bool
    _validator: RepeatedValidator = field(default_factory=lambda: RepeatedValidator(_REMEMBERED_VALUES))
    _known: dict[tuple[DeviceProfile, bytes], _ContentDiff] = field(default_factory=dict)

    def compare(self, old: DeclaredSpec, new: DeclaredSpec) -> _ContentDiff:
        """Return how two configurations differ, and reuse the result of an earlier pair with the same change."""
        with suppress(Refused):
            if parts := self._narrow(old, new):
                inputs = new.profile, msgspec.json.encode([(part.configuration, part.secrets) for part in parts])
                if inputs not in self._known:
                    self._known[inputs] = self._trim(_compare_trees(*parts, _render_for(*parts, new.profile)))
                return self._known[inputs]
        return self._trim(_compare_content(old, new))

    def _narrow(self, old: DeclaredSpec, new: DeclaredSpec) -> tuple[DeclaredSpec, DeclaredSpec] | None:
        """Return both specs with only the top-level keys that affect their diff.

        Return None if the whole configurations must be compared, for example because another key has an error.
        """
        before = old.configuration
        after = new.configuration
        keys = before.keys() | after.keys()
        changed = {key for key in keys if canonical_json(before.get(key)) != canonical_json(after.get(key))}
        if not changed or (old.driver, old.declared_profile) != (new.driver, new.declared_profile):
            return None
        # Each secret has a part in how all of them are rendered; see `_render_for`.
        changed |= {pointer[1:].partition("/")[0] for pointer in (*old.secrets, *new.secrets)}
        if not (keys | changed).issubset(new.profile.dialect.tables.keys):
            return None
        if new.file not in self.valid_files:
            others = {key: value for key, value in after.items() if key not in changed}
            if any(found.severity == "error" for found in self._validator.validate(others, new.profile)):
                return None
        kept = select_overlapping(keys, changed, new.profile)
        return (
            replace(old, configuration={key: value for key, value in before.items() if key in kept}),
            replace(new, configuration={key: value for key, value in after.items() if key in kept}),
        )

    def _trim(self, diff: _ContentDiff) -> _ContentDiff:
        return diff if self.with_trees else replace(diff, data=DataDiff(changes=diff.data.changes))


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
    old: DeclaredSpec, new: DeclaredSpec, changes: Sequence[Change], undone: Sequence[Change]
) -> DataDiff:
    """Return the YANG `changes` between two configurations as a diff of their Network as Code data.

    `undone` is the reverse YANG diff, from `new` to `old`, which has the pointers into the old data.
    """
    names = {change.key for change in (*changes, *undone)}
    dialect = new.profile.dialect
    before, after = (
        build_data_tree(
            dialect.tables, {name: value for name, value in spec.configuration.items() if name in names}, spec.secrets
        )
        for spec in (old, new)
    )
    lost, gained = ({change.pointer for change in side} for side in (undone, changes))
    found = list(diff_data(before, after, lost=lost, gained=gained))
    listed = {change.steps for change in found}
    for change in (change for change in changes if change.operation == "move"):
        if (key := after.find_by_pointer(change.pointer).key) not in listed:
            found.append(DataChange("move", key, note="moves within its list"))
            listed.add(key)
    return DataDiff(before, after, tuple(found), dialect)


def _render_both(old: DeclaredSpec, new: DeclaredSpec) -> list[DesiredConfig] | None:
    """Render both configurations into YANG trees, or return None if their inputs are the same.

    A value from a Secret counts as different if it comes from another Secret or key.

    Raises:
        InvalidConfiguration: one of the two cannot be mapped.
    """
    # Compared as JSON, because for Python `true` equals 1.
    is_same = old.secrets == new.secrets and canonical_json(old.configuration) == canonical_json(new.configuration)
    if is_same and old.declared_profile == new.declared_profile:
        return None
    try:
        return _render_for(old, new, new.profile)
    except InvalidConfiguration:
        render_configuration(new.configuration, new.profile, secret_pointers=new.secrets)
        # The change may be the one that removes what this release does not take.
        return _render_for(old, new, build_profile(new.driver))


def _render_for(old: DeclaredSpec, new: DeclaredSpec, profile: DeviceProfile) -> list[DesiredConfig]:
    try:
        return [render_configuration(spec.configuration, profile, secrets=spec.secrets) for spec in (old, new)]
    except InvalidConfiguration:
        # A key name is not a valid placeholder for every leaf, for example for an address.
        return [render_configuration(spec.configuration, profile, secret_pointers=spec.secrets) for spec in (old, new)]


def _describe_settings(old: DeclaredSpec | None, new: DeclaredSpec) -> Iterator[str]:
    policy = new.settings["driftPolicy"]
    effect = _POLICY_EFFECTS.get(policy, "this is not a valid policy")
    if old is None:
        yield f"the configuration is new, with driftPolicy {policy}: {effect}"
    elif old.settings["driftPolicy"] != policy:
        yield f"driftPolicy: {old.settings['driftPolicy']} -> {policy}: {effect}"
    before = {"deviceRef": new.device} if old is None else old.settings
    for name in sorted({*before, *new.settings} - {"driftPolicy"}):
        if before.get(name) != new.settings.get(name):
            label = "device" if name == "deviceRef" else name
            yield f"{label}: {before.get(name, '(not set)')} -> {new.settings.get(name, '(not set)')}"
    if old is not None and old.profile != new.profile:
        yield f"yangProfile: {old.profile} -> {new.profile}"
    if any(removal not in (old or _NOTHING).removals for removal in new.removals):
        yield REMOVED_NOTE
    for secret in sorted(set(new.secrets.values()) - set((old or _NOTHING).secrets.values())):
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
    if canonical_json(old.configuration) != canonical_json(new.configuration):
        changes = fold_entries(compare_specs(old, new).data.changes)
        for change in changes:
            before = None if change.operation == "create" else change.old or "present"
            after = None if change.operation == "remove" else change.new or change.note or "present"
            yield f"{_INLINE}/{change.key}", before, after
        if not changes:
            yield _INLINE, REDACTED, REDACTED
    for name in {**old.cli, **new.cli}:
        if old.cli.get(name) != new.cli.get(name):
            path = format_pointer(("spec", "cli", f"name={name}"))
            yield path, REDACTED if name in old.cli else None, REDACTED if name in new.cli else None
    if old.cli.keys() == new.cli.keys() and list(old.cli) != list(new.cli):
        yield "/spec/cli", list(old.cli), list(new.cli)
