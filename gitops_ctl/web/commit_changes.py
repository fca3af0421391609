"""Read which device configurations a commit changed, from a checkout on this machine."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.devices.config.explain.device_diff import compare_pairs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.web.changes import ShownChange, show_diff
from gitops_ctl.web.commits import find_checkout
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit

_CACHED_COMMITS: Final = 4


@dataclass(frozen=True, slots=True)
class CommitChanges:
    """The device configurations that a commit changed from its first parent. `show` diffs each on first use."""

    specs: ChangedSpecs
    _shown: dict[ObjectId, ShownChange] = field(default_factory=dict)

    def show(self, specs: Sequence[DeclaredSpec]) -> list[ShownChange]:
        missing = [spec.id for spec in specs if spec.id not in self._shown]
        # The status of a device names an error in the data that the commit leaves alone.
        files = {spec.file for spec in self.specs.after}
        diffs = compare_pairs(map(self._find_versions, missing), valid_files=files)
        self._shown.update(zip(missing, map(show_diff, diffs), strict=True))
        return [self._shown[spec.id] for spec in specs]

    def _find_versions(self, name: ObjectId) -> tuple[DeclaredSpec | None, DeclaredSpec | None]:
        sides = (self.specs.before, self.specs.after)
        old, new = (next((item for item in side if item.id == name), None) for side in sides)
        if old is None and new is not None:  # a renamed device is compared with what it had under its old name
            former = new.id._replace(name=new.former_name)
            old = next((item for item in self.specs.before if item.id == former), None)
        return old, new


@dataclass(frozen=True, slots=True)
class CommitContent:
    """The changes of a commit, and the later commits up to the accepted one. Without `changes`, `notice` says why."""

    changes: CommitChanges | None = None
    later: frozenset[str] = frozenset()
    notice: str = ""


class CommitChangesReader:
    """Reads what a commit changed from a checkout, and caches the last few. It blocks, so call it in a thread."""

    def __init__(self, directories: Sequence[Path]) -> None:
        self._directories = directories
        self._cache: dict[str, CommitChanges] = {}

    def read(self, source: JsonObject, commit: str) -> CommitContent:
        accepted = get_accepted_commit(source)
        try:
            with open_checkout(find_checkout(self._directories, source)) as checkout:
                store = checkout.store
                if not store.contains(commit):
                    raise NotFound(f"{checkout.path} lacks this commit", hint="run `git fetch` there")
                if commit not in self._cache:
                    parent = next(iter(store.links(commit).parents), "")
                    kept = list(self._cache.items())[1 - _CACHED_COMMITS :]
                    self._cache = dict([*kept, (commit, CommitChanges(load_changed_specs(store, parent, commit)))])
                later = list_commits_between(store, commit, accepted) if accepted else ()
                return CommitContent(self._cache[commit], frozenset(later))
        except GitopsError as error:
            return CommitContent(notice=f"The changes are not shown, because {error.message}: {error.hint}.")
