"""Read the versions that device configurations had in Git since they were last enforced."""

from collections.abc import Iterable, Iterator, Sequence

from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, EarlierSpec, load_changed_specs, load_configs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_specs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.removals import judge_removals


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

    unfinished = [history for history in histories.values() if _continues(history)]
    commits = _walk_changes(store, changed.parent)
    while unfinished and (step := next(commits, None)):
        unfinished = _add_versions(store, unfinished, *step)
    return histories


def judge_newly_enforced(store: ObjectStore, parent: str, commit: str) -> list[DeviceDiff]:
    """Return the diff of each device that a commit starts to enforce, with what it loses and keeps as Git tells it."""
    changed = load_changed_specs(store, parent, commit)
    enforced = [spec for spec in changed.after if spec.settings["driftPolicy"] == "revert"]
    histories = load_histories(store, changed, enforced)
    return [
        judge_removals(compare_specs(history[0].spec, spec), spec, history, EMPTY)
        for spec in enforced
        if _continues((history := histories[spec.id])[:1])
    ]


def _continues(history: Sequence[EarlierSpec]) -> bool:
    return bool(history) and history[-1].spec.settings["driftPolicy"] != "revert"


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
    """Add the version in `parent` to each history whose file is among `files`. Return those that go further back."""
    touched = {file.path for file in files} & {history[-1].spec.file for history in histories}
    if not touched:
        return [history for history in histories if _continues(history)]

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
        if _continues(history):
            unfinished.append(history)
    return unfinished
