"""Read the versions that device configurations had in Git since they were last enforced."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import dropwhile
from typing import TypeAlias

from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, EarlierSpec, load_configs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec

_Continues: TypeAlias = Callable[[Sequence[EarlierSpec]], bool]


def load_histories(
    store: ObjectStore, changed: ChangedSpecs, specs: Iterable[DeclaredSpec]
) -> dict[ObjectId, list[EarlierSpec]]:
    """Return the earlier versions of each of `specs`, newest first, up to and including the last enforced one.

    It follows a file that was moved and a device that was renamed. A new configuration has none.
    """
    before = {spec.id: spec for spec in changed.before}
    histories: dict[ObjectId, list[EarlierSpec]] = {}
    for spec in specs:
        old = _find_predecessor(spec, before)
        histories[spec.id] = [EarlierSpec(changed.parent, old)] if old else []

    _extend(store, changed.parent, list(histories.values()), _continues)
    return histories


def load_unenforced(
    store: ObjectStore, commit: str, specs: Iterable[DeclaredSpec], is_recent: Callable[[EarlierSpec], bool] = bool
) -> dict[ObjectId, list[EarlierSpec]]:
    """Return the history of each of `specs`, which `commit` enforces, from before the commit that enforced it.

    It is empty if the configuration was enforced from its start, since its device was renamed or replaced, or already
    in a version that is not `is_recent`.
    """

    def continues(history: Sequence[EarlierSpec]) -> bool:
        if not all(map(_is_enforced, history)):
            return _continues(history)
        devices = {(item.spec.device, item.spec.settings.get("replacement")) for item in history}
        return len(devices) == 1 and is_recent(history[-1])

    histories = {spec.id: [EarlierSpec(commit, spec)] for spec in specs}
    _extend(store, commit, list(histories.values()), continues)
    return {key: list(dropwhile(_is_enforced, history)) for key, history in histories.items()}


def _extend(store: ObjectStore, commit: str, histories: Sequence[list[EarlierSpec]], continues: _Continues) -> None:
    """Add the versions from before `commit` to each history, for as long as it `continues`."""
    unfinished = list(filter(continues, histories))
    commits = _walk_changes(store, commit)
    while unfinished and (step := next(commits, None)):
        unfinished = list(filter(continues, _add_versions(store, unfinished, *step)))


def _is_enforced(version: EarlierSpec) -> bool:
    return version.spec.settings["driftPolicy"] == "revert"


def _continues(history: Sequence[EarlierSpec]) -> bool:
    return bool(history) and not _is_enforced(history[-1])


def _find_predecessor(spec: DeclaredSpec, before: dict[ObjectId, DeclaredSpec]) -> DeclaredSpec | None:
    return before.get(spec.id) or before.get(spec.id._replace(name=spec.former_name))


def _walk_changes(store: ObjectStore, commit: str) -> Iterator[tuple[str, Sequence[PathChange]]]:
    """Yield each first parent from `commit` backwards, with the files that its child changed."""
    while commit and (links := store.links(commit)).parents:
        commit = links.parents[0]
        try:
            tree = store.links(commit).tree
        except NotFound:  # the edge of a shallow clone
            return
        yield commit, diff_trees(store, tree, links.tree)


def _add_versions(
    store: ObjectStore, histories: Sequence[list[EarlierSpec]], parent: str, files: Sequence[PathChange]
) -> list[list[EarlierSpec]]:
    """Add the version in `parent` to each history whose file is among `files`. Return those that may have more."""
    touched = {file.path for file in files} & {history[-1].spec.file for history in histories}
    if not touched:
        return list(histories)

    before = {
        document.id: read_device_spec(document.tree, file=document.file)
        for file in files
        if file.path in touched or file.new is None
        for document in load_configs(store, file.path, file.old)
    }

    unfinished = []
    for history in histories:
        spec = history[-1].spec
        if spec.file in touched:
            if (old := _find_predecessor(spec, before)) is None:
                continue
            history.append(EarlierSpec(parent, old))
        unfinished.append(history)
    return unfinished
