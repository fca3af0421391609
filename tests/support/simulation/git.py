"""An in-memory Git server that serves commits created once by real git. Its branch tip is simulation state."""

import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.layout import lock_repository, prepare_repository
from gitops_ctl.core.repository.remote.fetch import FetchRequest, FetchResult, RemoteTip
from gitops_ctl.core.repository.remote.push import PushRequest, PushResult
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from tests.support.core.repository.repositories import RepoBuilder

FOLDERS = ("site", "extra")


@dataclass
class SignedCommits:
    """Commits by name, with the manifests and reachable objects of each."""

    repo: RepoBuilder
    commits: dict[str, str] = field(default_factory=dict)
    names: dict[str, str] = field(default_factory=dict)
    declared: dict[str, dict[str, Mapping[ObjectId, JsonObject]]] = field(default_factory=dict)
    objects: dict[str, tuple[str, ...]] = field(default_factory=dict)

    def add(self, name: str, commit: str) -> None:
        """Add a commit, and load each of its directories as the manager does."""
        self.commits[name], self.names[commit] = commit, name
        listed = self.repo.git("rev-list", "--objects", "--no-object-names", commit)
        self.objects[commit] = tuple(listed.split())
        cache = DocumentCache()
        with ObjectStore.open(self.repo.git_dir) as store:
            tree = self.repo.tree(commit)
            self.declared[commit] = {}
            for directory in FOLDERS:
                result = load_set(store, tree=tree, path=directory, cache=cache)
                assert not result.problems, result.problems
                self.declared[commit][directory] = {item.id: item.tree for item in result.documents}


class SimulatedGit:
    """The Git transport of one process. `point` is called before and after each call and may raise."""

    def __init__(
        self, signed_commits: SignedCommits, *, tip: Callable[[], str], point: Callable[[str, str], None]
    ) -> None:
        self._signed_commits = signed_commits
        self._tip = tip
        self._point = point

    async def resolve(self, request: FetchRequest) -> RemoteTip:
        self._point("git resolve", "before")
        tip = RemoteTip(self._tip(), None)
        self._point("git resolve", "after")
        return tip

    async def fetch(self, request: FetchRequest) -> FetchResult:
        """Copy what the tip reaches and the copy lacks."""
        self._point("git fetch", "before")
        tip = self._tip()
        with lock_repository(request.repository):
            prepare_repository(request.repository)
            for object_id in self._signed_commits.objects[tip]:
                _copy(self._signed_commits.repo.git_dir, request.repository, object_id)
                if object_id == self._signed_commits.objects[tip][0]:
                    self._point("git fetch of one object", "after")
        self._point("git fetch", "after")
        return FetchResult(tip, None, changed=True, shallow=False, received_bytes=1, complete=True)

    async def push(self, request: PushRequest) -> PushResult:
        raise AssertionError("nobody proposes anything here")

    async def collect(self, request: FetchRequest, *, keep: tuple[str, ...], into: Path) -> None:
        raise AssertionError("no copy of a simulation grows that large")


def _copy(source: Path, target: Path, object_id: str) -> None:
    place = Path("objects", object_id[:2], object_id[2:])
    if not (target / place).exists():
        (target / place).parent.mkdir(exist_ok=True)
        os.link(source / place, target / place)
