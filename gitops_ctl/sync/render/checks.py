"""Render the Syncs that a repository declares and validate their output, for `check` and for pull requests."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.documents.check.checker import PolicyEvaluator
from gitops_ctl.documents.check.per_sync import PerSyncChecker
from gitops_ctl.documents.check.sync_paths import RenderedFiles, SyncPathIndex
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import is_rendered_file
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.rules.set_rules import validate_set
from gitops_ctl.documents.schemas.catalog import SchemaCatalog, is_crd
from gitops_ctl.sync.render.declared import DeclaredSync, require_no_nulls
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import Rendered, SyncRenderer
from gitops_ctl.sync.render.trees import FileTree
from gitops_ctl.sync.render.workspace import REPOSITORY, Mount


@dataclass(frozen=True, slots=True)
class SyncOutput:
    """The render of a declared Sync, or else the reason why there is none."""

    declared: DeclaredSync
    rendered: Rendered | None = None
    problem: Diagnostic | None = None

    @property
    def documents(self) -> Sequence[Document]:
        return self.rendered.documents.documents if self.rendered is not None else ()


def render_declared(
    declared: DeclaredSync, tree: FileTree, *, renderer: SyncRenderer, remotes: RemoteStore
) -> SyncOutput:
    """Render a Sync that a document declares. A failure is returned as a diagnostic instead of being raised.

    A missing directory is only a warning, because the Sync may read another repository. So is a remote input that is
    unavailable offline.
    """
    sync = declared.sync
    document = declared.document
    try:
        require_no_nulls(document)
        if Mount(REPOSITORY, tree).find(sync.spec.path) is None:
            message = f"Sync {sync.metadata.name} was not rendered: this repository has no {sync.spec.path}"
            hint = "correct spec.path, unless the Sync reads another repository"
            problem = Diagnostic(ErrorCode.RENDER_FAILED, message, document.file, document.line, 1, hint=hint)
            return SyncOutput(declared, problem=replace(problem, severity="warning"))
        return SyncOutput(declared, renderer.render(sync, tree, remotes=remotes, slot=document.file))
    except GitopsError as error:
        problem = Diagnostic(
            error.code, f"Sync {sync.metadata.name}: {error.message}", document.file, document.line, 1, hint=error.hint
        )
        is_unknown = remotes.is_offline and error.code is ErrorCode.REMOTE_UNAVAILABLE
        return SyncOutput(declared, problem=replace(problem, severity="warning") if is_unknown else problem)


def list_rendered_files(syncs: Iterable[DeclaredSync], inputs: Iterable[str]) -> RenderedFiles:
    """Return the files and directories that these Syncs render from: `inputs`, and those that their settings name.

    The latter count even if a render failed.
    """
    files = set(inputs)
    directories = set[str]()
    for spec in (item.sync.spec for item in syncs):
        assert spec.render is not None
        helm = spec.render.helm
        substitute = spec.render.substitute
        files.update(helm.values_files if helm else (), substitute.files if substitute else ())
        if spec.render.reads_path:
            inputs = spec.render.plugin.inputs if spec.render.plugin else ()
            directories.update((spec.path, *inputs))
            files.update(inputs)
    return RenderedFiles(frozenset(files), frozenset(directories))


def check_outputs(
    outputs: Collection[SyncOutput],
    *,
    crds: Sequence[Document],
    server_only: set[str],
    policies: PolicyEvaluator | None = None,
) -> Iterator[tuple[SyncOutput, Diagnostic]]:
    """Validate the rendered objects of each Sync, and yield each diagnostic with its render.

    A diagnostic of an object that has no file in Git points to the Sync's document. The rules that are left to the API
    server are added to `server_only`.
    """
    known = [*(item for output in outputs for item in output.documents if is_crd(item)), *crds]
    catalog = SchemaCatalog(crds={crd.id: crd for crd in reversed(known)}.values())
    with closing(PerSyncChecker(SyncPathIndex(), crds=(), fallback_crds=known, policies=policies)) as checker:
        for output in outputs:
            if output.problem is not None:
                yield output, output.problem
            for problem in _check_output(output, checker, catalog):
                yield output, _relocate(problem, output.declared) if is_rendered_file(problem.file) else problem
        server_only.update(checker.server_only)


def _check_output(output: SyncOutput, checker: PerSyncChecker, catalog: SchemaCatalog) -> Iterator[Diagnostic]:
    if output.rendered is None:
        return
    documents = output.rendered.documents
    namespace = output.declared.sync.spec.target_namespace or ""
    yield from (*documents.problems, *documents.warnings)
    valid = [document for document in documents.documents if document.id not in documents.held]
    yield from validate_set(valid, namespace=namespace)
    for document in valid:
        yield from checker.check(document, before=None, namespace=namespace)
        if not document.id.namespace and not namespace and catalog.is_namespaced(document.gvk):
            message = "the object has no namespace, and spec.targetNamespace of its Sync is not set"
            yield Diagnostic(
                ErrorCode.RULE, message, document.file, document.line, hint="set one of the two", object=document.id
            )


def _relocate(problem: Diagnostic, declared: DeclaredSync) -> Diagnostic:
    message = f"Sync {declared.sync.metadata.name} renders {problem.object or 'a document'}: {problem.message}"
    return replace(
        problem, message=message, file=declared.document.file, line=declared.document.line, column=1, document=0
    )
