"""The part of a pull request check that renders Syncs with `spec.render`, and compares base and head.

It fetches nothing, since anyone may open a pull request: only remote inputs that a Sync has already fetched are used.
"""

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NoReturn

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.sandbox.memory_budget import RemoteBudget
from gitops_ctl.documents.check.per_sync import warn_of_unchecked_rules
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.rules.hooks import INSTALL_EVENTS, parse_hook
from gitops_ctl.documents.schemas.catalog import is_crd
from gitops_ctl.git.source.checks.model import PullCheckRequest
from gitops_ctl.sync.render.checks import SyncOutput, check_outputs, list_rendered_files, render_declared
from gitops_ctl.sync.render.declared import DeclaredSync, list_declared_syncs
from gitops_ctl.sync.render.errors import build_fetch_error
from gitops_ctl.sync.render.programs import PROGRAM_DIRECTORY, Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import SyncRenderer
from gitops_ctl.sync.render.trees import FileTree


@dataclass(frozen=True, slots=True)
class RenderedSide:
    """The documents and render diagnostics of either the base or the head of a pull request.

    Attributes:
        documents: its documents, without those that are inputs of a render.
        diagnostics: those of the Syncs whose inputs differ between base and head.
    """

    documents: DocumentSet
    diagnostics: Sequence[Diagnostic]


@dataclass(frozen=True, slots=True)
class PullRenders:
    """The render results for a pull request's base and head, and the rendered objects that it affects.

    Each of `touched` has an action: `added`, `changed`, `removed`, or `run` for a hook.
    """

    base: RenderedSide
    head: RenderedSide
    touched: Sequence[tuple[str, ObjectId]]


class _RenderingSyncs:
    """The Syncs with `spec.render` in one Git tree. Their inputs are collected at once; rendering is on request."""

    def __init__(
        self, documents: DocumentSet, tree: FileTree, *, renderer: SyncRenderer, remotes: RemoteStore, source: str
    ) -> None:
        self._documents = documents
        self._tree = tree
        self._renderer = renderer
        self._remotes = remotes
        declared = list_declared_syncs((*documents.documents, *documents.duplicates, *documents.unrendered))
        self._all = [item for item in declared if item.sync.spec.render is not None]
        self._syncs = {
            (item.document.file, item.sync.metadata.name): item
            for item in self._all
            if item.sync.spec.source_ref.name == source
        }
        self._inputs: set[str] = set()
        self.keys = {name: self._compute_key(item) for name, item in self._syncs.items()}

    def _compute_key(self, declared: DeclaredSync) -> str:
        try:
            key, inputs = self._renderer.collect_inputs(declared.sync, self._tree, remotes=self._remotes)
        except GitopsError as error:
            return error.message
        self._inputs |= inputs.files
        return f"{key} {declared.document.digest}"

    def render_changed(self, other: _RenderingSyncs) -> dict[tuple[str, str], SyncOutput]:
        return {
            name: render_declared(item, self._tree, renderer=self._renderer, remotes=self._remotes)
            for name, item in self._syncs.items()
            if self.keys[name] != other.keys.get(name)
        }

    def summarize(self, outputs: Mapping[tuple[str, str], SyncOutput], *, base: DocumentSet) -> RenderedSide:
        files = list_rendered_files(self._all, self._inputs)
        documents = self._documents
        crds = [item for item in (*base.documents, *base.duplicates, *base.unrendered) if is_crd(item)]
        readers = documents.sync_paths
        own = {item.document.file for item in self._all}
        moved = {item for item in documents.documents if item.file not in own and files.has(item.file, readers)}
        plain = replace(
            documents,
            documents=tuple(item for item in documents.documents if item not in moved),
            duplicates=tuple(item for item in documents.duplicates if not files.has(item.file, readers)),
            problems=tuple(item for item in documents.problems if not files.explains(item, readers)),
            warnings=tuple(item for item in documents.warnings if not files.explains(item, readers)),
            hidden_ids=documents.hidden_ids | {item.id for item in moved},
        )
        server_only: set[str] = set()
        problems = [problem for _, problem in check_outputs(outputs.values(), crds=crds, server_only=server_only)]
        return RenderedSide(plain, [*problems, *warn_of_unchecked_rules(server_only)])


def compare_renders(
    request: PullCheckRequest, base: tuple[DocumentSet, FileTree], head: tuple[DocumentSet, FileTree]
) -> PullRenders:
    """Render the Syncs whose inputs differ between a pull request's base and head, and compare their objects.

    Nothing is downloaded, and no plugin is run.
    """

    def locate(name: str) -> Path:
        program = Path(request.programs.get(name, PROGRAM_DIRECTORY / name))
        if not program.is_file():
            raise build_fetch_error(f"{name} has not been downloaded yet")
        return program

    # A fork must not get at a private chart, which its templates could quote in an error.
    directory = (
        Path(request.remotes, request.source[0]) if request.remotes and not request.is_fork else Path(os.devnull)
    )
    programs = Programs(locate) if request.budget is None else Programs(locate, budget=RemoteBudget(request.budget))
    renderer = SyncRenderer(programs, find_plugin=_refuse_plugin)
    remotes = RemoteStore(directory, is_offline=True)
    old, new = (
        _RenderingSyncs(*side, renderer=renderer, remotes=remotes, source=request.source[1]) for side in (base, head)
    )
    before = old.render_changed(new)
    after = new.render_changed(old)
    touched = [*_list_touched(before, after), *_list_due_hooks(before, after)]
    return PullRenders(old.summarize(before, base=base[0]), new.summarize(after, base=base[0]), touched)


def _refuse_plugin(name: str) -> NoReturn:
    """Raise an error in place of finding the render plugin `name`: a pull request check runs no plugins.

    A plugin may run the scripts of the repository, and nobody has signed those of a pull request.
    """
    hint = "run `gitops-ctl --render-plugins DIRECTORY diff` on the branch"
    raise build_fetch_error(f"a pull request check does not run the plugin {name}", hint=hint)


def _list_touched(
    before: Mapping[tuple[str, str], SyncOutput], after: Mapping[tuple[str, str], SyncOutput]
) -> Iterator[tuple[str, ObjectId]]:
    """Yield ("added", "removed" or "changed", ID) for each rendered object that differs between the two sides.

    A Sync that fails to render on either side is left out.
    """
    unknown = {name for side in (before, after) for name, output in side.items() if output.rendered is None}
    old, new = (
        _index_objects(output for name, output in side.items() if name not in unknown) for side in (before, after)
    )
    for name in sorted(old.keys() | new.keys()):
        if old.get(name) != new.get(name):
            yield "added" if name not in old else "removed" if name not in new else "changed", name


def _list_due_hooks(
    before: Mapping[tuple[str, str], SyncOutput], after: Mapping[tuple[str, str], SyncOutput]
) -> Iterator[tuple[str, ObjectId]]:
    """Yield ("run", ID) for each hook that merging a pull request would run.

    Any change to the objects of a Sync runs its hooks. Hooks only for an install count only for a Sync that is new in
    Git, although only the cluster knows whether it is an install.
    """
    for name, output in sorted(after.items()):
        old = before.get(name)
        if old is None or _index_objects([old]) != _index_objects([output]):
            hooks = ((item.id, parse_hook(item.tree)) for item in output.documents)
            yield from (("run", item) for item, hook in hooks if hook and (old is None or hook.events - INSTALL_EVENTS))


def _index_objects(outputs: Iterable[SyncOutput]) -> dict[ObjectId, list[str]]:
    digests: dict[ObjectId, list[str]] = {}
    for document in (item for output in outputs for item in output.documents):
        digests[document.id] = sorted((*digests.get(document.id, ()), document.digest))
    return digests
