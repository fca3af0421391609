"""Works out what a write does to each value that earlier data had, and which `spec.removals` would remove the rest."""

import json
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import MAX_REMOVALS
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain.commit_specs import EarlierSpec
from gitops_ctl.devices.config.explain.device_diff import DOUBTFUL_NOTE, LEFT_NOTE, DeviceDiff, compare_specs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.lost_secrets import name_lost_secrets
from gitops_ctl.devices.config.explain.removal_commands import correct_trees
from gitops_ctl.devices.config.explain.removal_data import drop_values, list_cuts
from gitops_ctl.devices.config.explain.removal_lines import RemovalLine, RemovalReader, merge_lines
from gitops_ctl.devices.config.explain.removal_plan import AssumedDevice, Outcomes, RemovalOutcome, adopt
from gitops_ctl.devices.config.removals import identify_removal, list_due, render_removals
from gitops_ctl.devices.yang.data.diff import DataDiff, add_note
from gitops_ctl.devices.yang.data.tree import DataChange, DataKey, DataNode, build_data_tree
from gitops_ctl.devices.yang.lists.foreign import ListPolicy
from gitops_ctl.devices.yang.plan.model import Change
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.removals import add_claims
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.branches import select_overlapping
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import DesiredConfig, format_path

_RACE_NOTE: Final = "an earlier commit has not been written yet; if it is written first, Git owns and removes them"
_UNOWNED: Final = "stays on the device: Git does not own it"
_UNREMOVED: Final = "stays on the device: this commit cannot remove it"
_UNMANAGED: Final = "stays as the device has it, and is no longer managed"
_HAD_BEFORE: Final = (
    "stays on the device, which had it before; to remove it, next commit it as the device has it, then delete it again"
)
_UNOWNED_CHASSIS: Final = "stays on the new chassis, if that has it"


@dataclass(frozen=True, slots=True)
class _Version:
    """Earlier data that has values which the new data lacks, with its diff to that.

    Attributes:
        whole: all of that data, while `earlier` has only the top-level keys that are judged.
        is_doubtful: the device was neither imported, written nor last compared with this data.
    """

    earlier: EarlierSpec
    diff: DeviceDiff
    data: DataNode
    device: AssumedDevice
    whole: JsonObject
    is_doubtful: bool


class RemovalJudge:
    """Judges one device. It renders only the top-level keys that have lost something."""

    def __init__(
        self, new: DeclaredSpec, history: Sequence[EarlierSpec], live: LiveConfig, keys: set[str], *, is_replaced: bool
    ) -> None:
        self._history = history
        self._whole = new
        self._live = live
        self._is_replaced = is_replaced
        self._enforced = next((item.spec for item in history if item.spec.settings["driftPolicy"] == "revert"), None)

        # The ownership record has the paths of the device's own release.
        status = live.status
        self._profile = new.profile
        if status.device_release:
            self._profile = build_profile(new.driver, status.device_release, status.device_platform or "")

        owned = self._read_record()
        self._due = list_due(new.removals, owned)
        keys = keys.union(*(get_object(removal, "inline") for removal in self._due))
        known = set(self._profile.dialect.tables.keys)
        present = known & set(new.configuration).union(*(item.spec.configuration for item in history))
        self._keys = select_overlapping(present, keys & known, self._profile)

        self._new = self._narrow(new)
        self._after = self._render(self._new)
        self._owned = owned
        if self._enforced and self._is_record_unknown():
            self._owned = add_claims(owned, adopt(self._render(self._narrow(self._enforced)), self._profile))

    def _read_record(self) -> Ownership:
        if text := self._live.status.ownership:
            return self._profile.dialect.read_ownership(text)
        if self._enforced and self._is_record_unknown():
            return Ownership(removals=tuple(map(identify_removal, self._enforced.removals)))
        return Ownership()

    def _is_record_unknown(self) -> bool:
        """Return True if the status does not tell what is owned once the commits before this one are written."""
        live = self._live
        if self._is_replaced:
            return False
        if not live.status.ownership:
            # The check of a pull request does not get the record.
            return bool(live.status.last_applied_hash) or live.status.plan is None
        old = self._history[0].spec if self._history else None
        is_current = live.plan.generation and old and old.configuration == live.spec.source.inline
        return live.is_enforced and not is_current

    def _narrow(self, spec: DeclaredSpec) -> DeclaredSpec:
        return replace(
            spec,
            configuration={key: value for key, value in spec.configuration.items() if key in self._keys},
            secrets={pointer: name for pointer, name in spec.secrets.items() if pointer.split("/")[1] in self._keys},
        )

    def _render(self, spec: DeclaredSpec) -> DesiredConfig:
        return _render_once(canonical_json(spec.configuration), tuple(spec.secrets), self._profile, spec.driver)

    def _render_removals(self, removals: Sequence[JsonObject]) -> list[DesiredConfig]:
        return render_removals(removals, self._profile, build_profile(self._new.driver), self._after.mask)

    def judge(self, diff: DeviceDiff) -> DeviceDiff:
        """Return `diff` with the outcome of each value that one of the earlier versions has, and the new one lacks."""
        versions = list(self._list_versions(diff))
        due = self._render_removals(self._due)
        predictions = [version.device.predict(due) for version in versions]
        offer = self._build_offer(versions, [outcomes for outcomes, _ in predictions], due)
        offered = [*due, *self._render_removals(offer)]

        shown = _ShownRemovals(diff)
        for version, (outcomes, plan) in zip(versions, predictions, strict=True):
            if offer:
                outcomes = _mark_removable(outcomes, version.device.predict(offered)[0])  # noqa: PLW2901
            shown.add(version, outcomes)
            shown.correct_effects(version, outcomes, self._whole)
            if version.diff is diff:
                restored = [change for change in plan.changes if change.restores and change.key in self._keys]
                shown.restore(restored, self._describe_restore)

        lost_secrets = (name for _, plan in predictions for name in name_lost_secrets(plan, self._profile))
        judged = replace(shown.build(self._new), lost_secrets=tuple(dict.fromkeys(lost_secrets)))
        if self._is_replaced:
            return replace(judged, staying=add_note(judged.staying, _UNOWNED_CHASSIS))
        if not judged.removable:
            return judged
        is_racing = self._live.is_enforced and self._live.outcome.result not in ("Applied", "Unchanged")
        note = f"{LEFT_NOTE}; {_RACE_NOTE}" if is_racing else LEFT_NOTE
        return replace(judged, notes=(*judged.notes, note), removals=(*self._due, *offer))

    def _list_versions(self, diff: DeviceDiff) -> Iterator[_Version]:
        """Yield the version that `diff` starts from, and each other one that has a value which the new data lacks."""
        chosen = (replace(self._new, configuration=get_object(item, "inline"), secrets={}) for item in self._due)
        seen = []
        for position, item in enumerate((*self._history, *(EarlierSpec("", spec) for spec in chosen))):
            earlier = replace(item, spec=self._narrow(item.spec))
            if earlier.spec.configuration in seen:
                continue
            seen.append(earlier.spec.configuration)

            own = diff if position == 0 and self._history else compare_specs(earlier.spec, self._new)
            operations = {change.operation for change in own.changes} | {
                change.operation for change in own.data.changes
            }
            if "remove" in operations:
                yield self._build_version(earlier, own, item.spec.configuration)

    def _build_version(self, earlier: EarlierSpec, diff: DeviceDiff, whole: JsonObject) -> _Version:
        spec = earlier.spec
        entries = self._live.drift.entries if self._live.plan.generation else ()
        drift = {entry.path: entry for entry in entries if not entry.resent and not entry.unverified}
        data = build_data_tree(self._profile.dialect.tables, spec.configuration, spec.secrets)
        device = AssumedDevice(
            self._render(spec), self._after, self._owned, self._profile, self._build_list_policy(), drift
        )
        known = [self._narrow(item.spec).configuration for item in (*self._history[:1], *self._history[-1:])]
        return _Version(earlier, diff, data, device, whole, is_doubtful=spec.configuration not in known)

    def _build_list_policy(self) -> ListPolicy:
        """Return the policy that the worker will have. It compares a device under `report` before that is enforced."""
        was_reported = bool(self._history) and self._history[0].spec.settings["driftPolicy"] == "report"
        return ListPolicy(
            is_preview=was_reported and not self._is_replaced,
            reported=self._live.status.reported_lists or (),
            cli="\n".join(self._whole.cli.values()),
        )

    def _build_offer(
        self, versions: Sequence[_Version], outcomes: Sequence[Outcomes], due: Sequence[DesiredConfig]
    ) -> list[JsonObject]:
        """Return the further items of `spec.removals` that would remove the staying values."""
        offer: list[JsonObject] = []
        for version, known in zip(versions, outcomes, strict=True):
            if self._is_replaced or len(self._due) + len(offer) >= MAX_REMOVALS:
                break
            if _list_staying(known) and version.earlier.commit:
                offer += self._cut_removal(version, [*due, *self._render_removals(offer)])
        return offer

    def _cut_removal(self, version: _Version, others: Sequence[DesiredConfig]) -> list[JsonObject]:
        """Return the smallest item that removes the most of a version's values; none if `others` do as much."""
        staying = _list_staying(version.device.predict(others)[0])
        best: list[JsonObject] = []
        fewest = len(staying)
        for data in list_cuts(version.earlier.spec, version.data, staying):
            if not fewest:
                break
            removal: JsonObject = {"commit": version.earlier.commit, "inline": data}
            with suppress(InvalidConfiguration):  # a larger part follows
                left = _list_staying(version.device.predict([*others, *self._render_removals([removal])])[0])
                if len(left) < fewest:
                    best = [removal]
                    fewest = len(left)
        return best

    def _describe_restore(self, change: Change) -> DataChange:
        entry = {"path": change.path, "desired": change.desired, "observed": change.observed}
        reader = DriftReader(self._new.configuration, self._new.secrets, self._profile)
        return reader.describe_entry({**entry, "operation": change.operation, "restores": True})


@lru_cache(maxsize=8)
def _render_once(data: bytes, secrets: tuple[str, ...], profile: DeviceProfile, driver: str) -> DesiredConfig:
    """Render data for the device's release, or else for any. The devices of a group have the same, so it is cached."""
    configuration = json.loads(data)
    try:
        return render_configuration(configuration, profile, secret_pointers=secrets)
    except InvalidConfiguration:
        return render_configuration(configuration, build_profile(driver), secret_pointers=secrets)


def _list_staying(outcomes: Outcomes) -> list[str]:
    """Return the pointer of each node that stays, and that is something to remove."""
    staying = (RemovalOutcome.STAYS, RemovalOutcome.REMOVABLE)
    return [trail[-1].pointer for trail, outcome in outcomes.items() if outcome in staying and trail[-1].pointer]


def _mark_removable(outcomes: Outcomes, if_chosen: Outcomes) -> Outcomes:
    return {
        trail: RemovalOutcome.REMOVABLE
        if outcome.is_staying and not if_chosen.get(trail, outcome).is_staying
        else outcome
        for trail, outcome in outcomes.items()
    }


class _ShownRemovals:
    """Collects the outcomes of all versions, and puts them into the diff of the commit."""

    def __init__(self, diff: DeviceDiff) -> None:
        self._diff = diff
        self._changes = list(diff.changes)
        self._data = list(diff.data.changes)
        self._notes = list(diff.notes)
        self._lines: list[RemovalLine] = []
        self._restored: list[DataKey] = []

    def add(self, version: _Version, outcomes: Outcomes) -> None:
        reader = RemovalReader(version.data, outcomes, version.device.drifted)
        split = [reader.split(change) for change in version.diff.data.changes]
        lines = [replace(line, is_doubtful=version.is_doubtful) for found, _ in split for line in found]
        by_path = {format_path(trail): outcome for trail, outcome in outcomes.items()}

        if version.diff is self._diff:
            self._data = [rest for _, rest in split if rest is not None]
            self._changes = [change for change in self._changes if not _is_unsent(change, by_path)]
            self._lines += lines
            return

        # Only the commit's own diff has a line for an update, or for a default.
        unlisted = (RemovalOutcome.UNMANAGED, RemovalOutcome.UNKNOWN)
        self._lines += (
            replace(line, is_implied=False, is_earlier=True) for line in lines if line.outcome not in unlisted
        )
        listed = {change.steps for change in self._changes}
        for change in version.diff.changes:
            if by_path.get(change.path) is RemovalOutcome.REMOVED and change.steps not in listed:
                self._changes.append(change)

    def correct_effects(self, version: _Version, outcomes: Outcomes, new: DeclaredSpec) -> None:
        """Warn of the effects of what the device loses, such as a VLAN in use, and not of what stays."""
        # A node with a removed value below it does not stay as it was, so it still counts as a loss.
        removed = [f"{trail[-1].pointer}/" for trail, outcome in outcomes.items() if outcome is RemovalOutcome.REMOVED]
        staying = {item for item in _list_staying(outcomes) if not any(key.startswith(f"{item}/") for key in removed)}
        describe = new.profile.dialect.describe_effects

        # The commit's own diff has warned as if the device lost all that the data lost. A VLAN that stays stops
        # no traffic, so those warnings are taken back, and made again without what stays.
        is_own = version.diff is self._diff
        has_false_warnings = is_own and bool(staying)
        if has_false_warnings:
            wrong = set(describe(version.whole, new.configuration))
            self._notes = [note for note in self._notes if note not in wrong]

        # The diff has no warning yet for what an earlier commit deleted, and only this write removes.
        # A version without a commit is an item of `spec.removals`, not a whole configuration.
        has_late_removals = not is_own and bool(removed) and bool(version.earlier.commit)
        if has_false_warnings or has_late_removals:
            self._notes += describe(drop_values(version.whole, staying), new.configuration)

    def restore(self, changes: Collection[Change], describe: Callable[[Change], DataChange]) -> None:
        self._changes += changes
        described = list(map(describe, changes))
        self._data += described
        self._restored += (change.steps for change in described)

    def build(self, new: DeclaredSpec) -> DeviceDiff:
        lines = list(merge_lines(self._lines))
        removed = [
            replace(line.change, note=DOUBTFUL_NOTE) if line.is_doubtful else line.change
            for line in lines
            if line.outcome >= RemovalOutcome.REMOVED and not line.is_implied
        ]
        # What earlier commits deleted comes first, and the commit's own lines keep their order.
        positions = {change.steps: position for position, change in enumerate(self._diff.data.changes)}
        data = sorted((*removed, *self._data), key=lambda change: positions.get(change.steps, -1))

        return replace(
            self._diff,
            notes=tuple(dict.fromkeys(self._notes)),
            changes=tuple(self._changes),
            data=replace(self._correct_trees(lines, new), changes=tuple(data)),
            staying=tuple(self._describe_staying(line) for line in lines if line.outcome.is_staying),
            removable=tuple(line.change for line in lines if line.outcome is RemovalOutcome.REMOVABLE),
            pending=self._build_pending(),
        )

    def _correct_trees(self, lines: Sequence[RemovalLine], new: DeclaredSpec) -> DataDiff:
        data = self._diff.data
        if data.changes and data.dialect is None:  # of many different changes, only the first have trees
            return data
        if not any(line.is_earlier == (line.outcome >= RemovalOutcome.REMOVED) for line in lines):
            return data

        dialect = new.profile.dialect
        declared = build_data_tree(dialect.tables, new.configuration, new.secrets)
        return correct_trees(replace(data, dialect=dialect), lines, declared)

    def _describe_staying(self, line: RemovalLine) -> DataChange:
        steps = line.change.steps
        if line.outcome is RemovalOutcome.REMOVABLE:
            cause = _UNOWNED
        elif line.outcome is RemovalOutcome.UNMANAGED:
            cause = _UNMANAGED
        elif any(key[: len(steps)] == steps for key in self._restored):
            cause = _HAD_BEFORE
        else:
            cause = _UNREMOVED
        return replace(line.change, note=f"{DOUBTFUL_NOTE}, it {cause}" if line.is_doubtful else cause)

    def _build_pending(self) -> DeviceDiff | None:
        """Return what already differed, without calling an entry new that holds a deleted value on the device."""
        if (pending := self._diff.pending) is None:
            return None

        keys = [line.change.steps for line in self._lines if line.outcome < RemovalOutcome.UNKNOWN]
        present = {key[:length] for key in keys for length in range(1, len(key))}
        changes = tuple(
            replace(change, entry=()) if change.operation == "create" and change.entry in present else change
            for change in pending.data.changes
            if change.operation != "create" or change.steps not in present
        )
        return replace(pending, data=replace(pending.data, changes=changes))


def _is_unsent(change: Change, outcomes: dict[str, RemovalOutcome]) -> bool:
    outcome = outcomes.get(change.path, RemovalOutcome.UNKNOWN)
    return change.operation == "remove" and outcome < RemovalOutcome.REMOVED
