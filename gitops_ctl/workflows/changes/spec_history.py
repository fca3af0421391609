"""Read the versions that device configurations had in Git since they were last enforced.

The search ends early at a file that has recorded all that its data has lost. The parts of that record stand for the
earlier versions.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import takewhile, zip_longest
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, EarlierSpec, load_configs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.earlier_data import RecordedVersion

_BATCH: Final = 100
"""A rebuilt cluster asks about the whole fleet, whose versions must not be in memory at once."""

Continues: TypeAlias = Callable[[Sequence[EarlierSpec], str], bool]
"""Says whether older versions are wanted, given a history and a commit that has its last version."""


class _Step(NamedTuple):
    """A step back from `child` to one of its parents. `merged` are the further parents whose branches are read too."""

    child: str
    parent: str
    merged: Sequence[str]


def load_histories(
    store: ObjectStore, changed: ChangedSpecs, specs: Iterable[DeclaredSpec]
) -> dict[ObjectId, list[EarlierSpec]]:
    """Return the earlier versions of each of `specs`, newest first, up to and including the last enforced one.

    It follows a file that was moved and a device that was renamed. A new configuration has only those of its
    record.
    """
    before = {spec.id: spec for spec in changed.before}
    specs = list(specs)
    histories: dict[ObjectId, list[EarlierSpec]] = {}
    for spec in specs:
        old = _find_predecessor(spec, before)
        histories[spec.id] = [EarlierSpec(changed.parent, old)] if old else []

    _extend(store, _walk_back(store, changed.parent), list(histories.values()), _lacks_enforced)
    return {spec.id: _add_all_recorded(EarlierSpec(changed.parent, spec), histories[spec.id]) for spec in specs}


def _add_all_recorded(new: EarlierSpec, history: list[EarlierSpec]) -> list[EarlierSpec]:
    """Return `history` with the recorded parts, also those of `new`. Its first version stays the one before `new`."""
    is_written = bool(history) and is_enforced(history[-1])
    _, *versions = add_recorded([new, *history], is_oldest_written=is_written)
    if not versions:
        return []
    first = history[0] if history else _build_recorded(new, RecordedVersion({}), None)
    return [first, *(version for version in versions if version is not first)]


def add_recorded(versions: Sequence[EarlierSpec], *, is_oldest_written: bool) -> list[EarlierSpec]:
    """Return the versions, each followed by the parts of earlier data that it was the first to record.

    Args:
        is_oldest_written: the device has had the last of `versions`, so that its record has no question left.
    """
    found = []
    for version, older in zip_longest(versions, versions[1:]):
        found.append(version)
        if older is None and is_oldest_written:
            break
        known = _list_parts(older) if older else ()
        parts = [part for part in reversed(_list_parts(version)) if part not in known]
        found += (_build_recorded(version, part, older) for part in parts)
    return found


def _list_parts(version: EarlierSpec) -> Sequence[RecordedVersion]:
    return version.spec.earlier_data.versions if version.spec.earlier_data else ()


def _build_recorded(version: EarlierSpec, part: RecordedVersion, older: EarlierSpec | None) -> EarlierSpec:
    """Return a part of the record of `version` as a version that was only compared."""
    # An answer in an enforced version was given after the deletion, so the part must not have it.
    before = older if is_enforced(version) else version
    settings = {**(before.spec.settings if before else {}), "driftPolicy": "report"}
    spec = replace(version.spec, configuration=part.configuration, secrets=part.secrets, settings=settings, removals=())
    return EarlierSpec(version.commit, spec)


def load_versions(
    store: ObjectStore, commit: str, specs: Sequence[DeclaredSpec], continues: Continues
) -> Iterator[list[EarlierSpec]]:
    """Yield for each of `specs` its version in `commit`, and then the earlier ones for as long as it `continues`."""
    for start in range(0, len(specs), _BATCH):
        histories = [[EarlierSpec(commit, spec)] for spec in specs[start : start + _BATCH]]
        _extend(store, _walk_back(store, commit), histories, continues)
        yield from histories


def is_enforced(version: EarlierSpec) -> bool:
    """Return True if the drift policy of a version is `revert`."""
    return version.spec.settings["driftPolicy"] == "revert"


def _extend(
    store: ObjectStore, steps: Iterable[_Step], histories: Sequence[list[EarlierSpec]], continues: Continues
) -> None:
    """Add to each history the versions along `steps`, for as long as it `continues`."""
    for step in steps:
        histories = [history for history in histories if continues(history, step.child) and not _is_recorded(history)]
        if not histories:
            return
        histories = _add_versions(store, histories, step)


def _is_recorded(history: Sequence[EarlierSpec]) -> bool:
    """Return True if the record of the oldest version has all that still older ones could add."""
    record = history[-1].spec.earlier_data
    return record is not None and not is_enforced(history[-1]) and record.is_complete


def _lacks_enforced(history: Sequence[EarlierSpec], _commit: str) -> bool:
    return bool(history) and not is_enforced(history[-1])


def _find_predecessor(spec: DeclaredSpec, before: dict[ObjectId, DeclaredSpec]) -> DeclaredSpec | None:
    return before.get(spec.id) or before.get(spec.id._replace(name=spec.former_name))


def _walk_back(store: ObjectStore, commit: str) -> Iterator[_Step]:
    """Yield the steps along the first parents of `commit`. The edge of a shallow clone ends them."""
    while commit and (parents := store.links(commit).parents) and store.contains(parents[0]):
        yield _Step(commit, parents[0], parents[1:])
        commit = parents[0]


def _add_versions(store: ObjectStore, histories: Sequence[list[EarlierSpec]], step: _Step) -> list[list[EarlierSpec]]:
    """Add the earlier versions to each history whose file differs in the parent. Return those that may have more."""
    files = diff_trees(store, store.links(step.parent).tree, store.links(step.child).tree)
    touched = {file.path for file in files} & {history[-1].spec.file for history in histories}
    if not touched:
        return list(histories)

    before = {
        document.id: read_device_spec(document.tree, file=document.file)
        for file in files
        if file.path in touched or file.new is None
        for document in load_configs(store, file.path, file.old)
    }
    # A file that one commit has broken has older versions.
    readable = {spec.file for spec in before.values()}
    touched -= {file.path for file in files if file.old and file.path not in readable}
    unfinished = [history for history in histories if history[-1].spec.file not in touched]
    changed = [
        (history, _find_predecessor(history[-1].spec, before))
        for history in histories
        if history[-1].spec.file in touched
    ]

    # A branch can import values and delete them again, so that no commit of the main line has them.
    unowned = [history for history, old in changed if old is None or old.settings["driftPolicy"] != "revert"]
    if unowned:
        for tip in step.merged:
            _add_merged_versions(store, unowned, step, tip)

    for history, old in changed:
        if old is not None:
            history.append(EarlierSpec(step.parent, old))
            unfinished.append(history)
    return unfinished


def _add_merged_versions(store: ObjectStore, histories: Sequence[list[EarlierSpec]], merge: _Step, tip: str) -> None:
    """Add the versions that were not enforced on the branch that ends at `tip`."""
    own: set[str] = set()
    with suppress(NotFound):  # a shallow clone lacks the branch
        own.update(list_commits_between(store, merge.parent, tip))
    if not own:
        return

    branches = [history[-1:] for history in histories]
    steps = (_Step(merge.child, tip, ()), *takewhile(lambda step: step.parent in own, _walk_back(store, tip)))
    _extend(store, steps, branches, lambda _history, _commit: True)
    for history, branch in zip(histories, branches, strict=True):
        history.extend(version for version in branch[1:] if not is_enforced(version))
