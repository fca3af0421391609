"""Render a Sync from an accepted revision, and gather the evidence for who may change its objects (ADR 27).

A Sync that does not render needs such evidence too, for its encrypted Secrets (`SecretAudit`). The verifier
reads an encrypted file as one without documents, so no rule for Secrets has been applied to its commits.
"""

import posixpath
import stat
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from threading import Lock

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import get_object
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import FileEntry, walk_tree
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.check.sync_paths import SYNC
from gitops_ctl.documents.diagnostic import sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet, is_rendered_file
from gitops_ctl.documents.files.renderers import is_renderer_file
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import Document, LoadLimits, load
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.documents.sops.encrypted_file import MARKER
from gitops_ctl.documents.sops.marking import add_encrypted_secrets
from gitops_ctl.sync.render.declared import (
    SYNC_MARKER,
    DeclaredSync,
    has_content,
    list_declared_syncs,
    require_no_nulls,
)
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import Rendered, RenderInputs, SyncRenderer
from gitops_ctl.sync.render.trees import GitTree
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.trust.attribution.input_audit import InputAudit, InputHistory
from gitops_ctl.trust.attribution.input_history import InputHistoryCache, InputHistoryReader
from gitops_ctl.trust.authority.audit import AuthorityAudit
from gitops_ctl.trust.authority.needs import SECRET
from gitops_ctl.trust.authority.screen import Authority
from gitops_ctl.trust.provenance import AcceptedRevision

StoreOpener = Callable[[AcceptedRevision], AbstractContextManager[ObjectStore]]
_MAX_DECLARATIONS = 16


@dataclass(frozen=True, slots=True)
class AuditedRender:
    """A Sync's rendered documents, with the evidence of who changed their inputs, which limits what may be applied.

    Attributes:
        inputs: the audit of the files.
        declarations: an audit for each document that has the Sync's settings. One that passes is enough.
        plain_names: the kind and name of each document under `spec.path`, listed or not. None for a chart, plugin or
            remote.
        unauthorized: by kind and name, why an object that decides about a write to a device may not change.
        undeletable: without a render, why an encrypted Secret may not be pruned.
    """

    documents: DocumentSet
    inputs: InputAudit | None = None
    declarations: Sequence[InputAudit] = ()
    plain_names: Collection[tuple[GroupKind, str]] | None = None
    unauthorized: Mapping[tuple[GroupKind, str], str] = field(default_factory=dict)
    undeletable: Mapping[ObjectId, str] = field(default_factory=dict)

    def find_denial(self, kind: GroupKind, verb: str, is_plain: bool) -> str:
        """Return why the authors of the inputs may not use `verb`, such as `edit`, on this kind; empty if they may.

        `is_plain` means that the object comes from a plain document in Git.
        """
        denials = [audit.find_denial(kind, verb, is_plain) for audit in self.declarations]
        own = self.inputs.find_denial(kind, verb, is_plain) if self.inputs is not None else ""
        return own or (denials[0] if denials and all(denials) else "")

    def find_first_denied_step(self, kind: GroupKind, verb: str, is_plain: bool) -> int | None:
        """Return the position in the history from which `find_denial` refuses this verb, or None if it allows it."""
        steps = [audit.find_first_denied_step(kind, verb, is_plain) for audit in self.declarations]
        own = self.inputs.find_first_denied_step(kind, verb, is_plain) if self.inputs is not None else None
        last = None if None in steps else max((step or 0 for step in steps), default=None)
        return min((step for step in (own, last) if step is not None), default=None)


@dataclass
class _SourceState:
    """What is kept for one GitSource. `marked` says for each blob whether it may contain a Sync."""

    history: InputHistoryCache
    lock: Lock = field(default_factory=Lock)
    tree: str = ""
    syncs: Sequence[DeclaredSync] = ()
    marked: dict[str, bool] = field(default_factory=dict)
    secrets: dict[str, frozenset[ObjectId]] = field(default_factory=dict)


class AcceptedRenderer:
    """Renders Syncs from accepted revisions, and audits who changed the inputs of each render. Thread-safe."""

    def __init__(
        self,
        renderer: SyncRenderer,
        *,
        documents: DocumentCache,
        open_store: StoreOpener,
        create_history: Callable[[], InputHistoryCache] = InputHistoryCache,
    ) -> None:
        self._create_history = create_history
        self._renderer = renderer
        self._documents = documents
        self._open_store = open_store
        self._sources: dict[NamespacedName, _SourceState] = {}

    def render(
        self, sync: Sync, revision: AcceptedRevision, *, parent: AcceptedRevision | None, remotes: RemoteStore
    ) -> AuditedRender:
        """Render a Sync at a revision, and return the documents with an audit of who changed their inputs.

        `parent` is the revision of another source that applied the Sync's document.

        Raises:
            GitopsError: the render failed, or Git does not declare the Sync's settings.
        """
        declared_in, declarations = self._find_declarations(sync, revision, parent)
        if declarations:
            spec = sync.spec.model_copy(update={"render": declarations[0].sync.spec.render})
            sync = sync.model_copy(update={"spec": spec})
        with self._open_store(revision) as store:
            rendered = self._renderer.render(sync, GitTree(store, revision.tree), remotes=remotes)
        return self._audit(sync, revision, rendered, declared_in, declarations)

    def audit_output(self, sync: Sync, revision: AcceptedRevision, rendered: Rendered) -> AuditedRender:
        """Audit who changed the inputs of an existing render of a checkout, which may have uncommitted changes."""
        settings = sync.spec.render
        assert settings is not None
        declared = [item for item in self.list_syncs(revision) if item.describes(sync) and has_content(settings)]
        matching = [item for item in declared if item.has_settings(settings)]
        return self._audit(sync, revision, rendered, revision, (matching or declared)[:_MAX_DECLARATIONS])

    def audit_secrets(self, sync: Sync, revision: AcceptedRevision, documents: DocumentSet) -> AuditedRender:
        """Check that the encrypted Secrets of a Sync that does not render were changed by people who may do so.

        The result has an error for each that was not, and lists the removed ones that may not be pruned.
        """
        state = self._get_state(revision)
        with self._open_store(revision) as store, state.lock:
            audit = SecretAudit(sync, store, self._open_history(store, revision), names=state.secrets)
            screened = audit.screen(documents, revision.provenance.authority)
            return AuditedRender(screened, undeletable=dict(audit.list_undeletable()))

    def _audit(
        self,
        sync: Sync,
        revision: AcceptedRevision,
        rendered: Rendered,
        declared_in: AcceptedRevision,
        declarations: Sequence[DeclaredSync],
    ) -> AuditedRender:
        with self._open_store(revision) as store:
            files = self._list_own_files(store, revision.tree, sync)
            homes = _list_files_under_path(sync.spec.path, files, rendered.inputs) or [
                item.document.file for item in declarations
            ]
            with self._get_state(revision).lock:
                reader = self._open_history(store, revision)
                inputs = InputAudit(list(_read_inputs(reader, rendered.inputs)), homes or ["."], reader.policy)
                unauthorized = dict(_list_unauthorized(sync, revision, rendered.documents, reader, inputs.inputs))
            settings = sync.spec.render
            has_plain = settings is not None and settings.reads_path and not (settings.helm or settings.plugin)
            documents = (item for file in files for item in self._load(store, file.path, file.id))
            names = {(item.id.group_kind, item.id.name) for item in documents} if has_plain else None
        audits = [
            self._audit_declaration(item, declared_in, homes if declared_in is revision else [item.document.file])
            for item in declarations
        ]
        return AuditedRender(rendered.documents, inputs, audits, names, unauthorized)

    def render_earlier(self, sync: Sync, revision: AcceptedRevision, *, remotes: RemoteStore) -> AuditedRender:
        """Render a Sync at an earlier commit without an audit, only to learn what was applied from it."""
        with self._open_store(revision) as store:
            tree = GitTree(store, store.links(revision.commit).tree)
            return AuditedRender(self._renderer.render(sync, tree, remotes=remotes, slot="earlier").documents)

    def _find_declarations(
        self, sync: Sync, revision: AcceptedRevision, parent: AcceptedRevision | None
    ) -> tuple[AcceptedRevision, list[DeclaredSync]]:
        """Return the revision that declares a Sync's render settings, and the Sync documents in it that have them.

        Settings that only choose the program need no document. Otherwise, Refused is raised if there is none.
        """
        settings = sync.spec.render
        assert settings is not None
        if not has_content(settings):
            return revision, []
        for source in filter(None, (parent, revision)):
            candidates = [item for item in self.list_syncs(source) if item.describes(sync)]
            matching = [item for item in candidates if item.has_settings(settings)]
            if not matching and source is revision and _is_self_applied(sync):
                # A Sync that applies itself is updated only by a render, so its document's settings are used.
                prefix = f"{sync.spec.path}/".removeprefix("/")
                matching = [
                    item for item in candidates if item.sync.spec.render and item.document.file.startswith(prefix)
                ]
                matching = matching[:1]
            if matching:
                require_no_nulls(matching[0].document)
                return source, matching[:_MAX_DECLARATIONS]
        raise Refused(
            f"no plain Sync document at {revision.commit[:12]} has this name, sourceRef, path and spec.render",
            code=ErrorCode.RENDER_NOT_AUTHORIZED,
            hint="commit the Sync as a plain document, or wait until the Sync that applies it has updated it",
        )

    def list_syncs(self, revision: AcceptedRevision) -> Sequence[DeclaredSync]:
        """Return the Syncs that plain documents declare anywhere in a revision."""
        state = self._get_state(revision)
        with state.lock:
            if state.tree != revision.tree:
                with self._open_store(revision) as store:
                    files = self._walk(store, revision.tree, "")
                    known = state.marked
                    state.marked = {
                        file.id: known[file.id] if file.id in known else _may_have_sync(store, file) for file in files
                    }
                    marked = (file for file in files if state.marked[file.id])
                    documents = (item for file in marked for item in self._load(store, file.path, file.id))
                    state.syncs = list(list_declared_syncs(documents))
                    state.tree = revision.tree
            return state.syncs

    def _audit_declaration(self, item: DeclaredSync, revision: AcceptedRevision, homes: Collection[str]) -> InputAudit:
        with self._open_store(revision) as store, self._get_state(revision).lock:
            reader = self._open_history(store, revision)
            identify = partial(self._identify_settings, store, item.document)
            return InputAudit([reader.read(item.document.file, is_list=True, identify=identify)], homes, reader.policy)

    def _identify_settings(self, store: ObjectStore, current: Document, entry: TreeEntry | None) -> str:
        """Return a digest of the render settings in one version of the Sync's file.

        Other fields of the Sync, and other documents in its file, are not inputs.
        """
        documents = self._load(store, current.file, entry.id) if entry is not None and entry.is_file else ()
        specs = [
            get_object(item.tree, "spec")
            for item in documents
            if (item.id.group_kind, item.id.name) == (SYNC, current.id.name)
        ]
        return digest([[spec.get(key) for key in ("sourceRef", "path", "render")] for spec in specs])

    def _list_own_files(self, store: ObjectStore, tree: str, sync: Sync) -> list[FileEntry]:
        return self._walk(store, tree, sync.spec.path) if sync.spec.render and sync.spec.render.reads_path else []

    def _walk(self, store: ObjectStore, tree: str, path: str) -> list[FileEntry]:
        with self._documents.walk_lock:
            files = list(walk_tree(store, tree, path=path, cache=self._documents.directories))
        return [file for file in files if stat.S_ISREG(file.mode) and is_document_name(file.path)]

    def _load(self, store: ObjectStore, path: str, blob: str) -> Sequence[Document]:
        return self._documents.load(file=path, blob=blob, read=lambda: store.blob(blob), limits=LoadLimits()).documents

    def _get_state(self, revision: AcceptedRevision) -> _SourceState:
        return self._sources.get(revision.source) or self._sources.setdefault(
            revision.source, _SourceState(self._create_history())
        )

    def _open_history(self, store: ObjectStore, revision: AcceptedRevision) -> InputHistoryReader:
        request = revision.provenance.request
        if request is None:
            raise Refused("the revision has no verified history", code=ErrorCode.RENDER_NOT_AUTHORIZED)
        return self._get_state(revision).history.open(store, request=request, commit=revision.commit)


def _list_unauthorized(
    sync: Sync,
    revision: AcceptedRevision,
    documents: DocumentSet,
    reader: InputHistoryReader,
    inputs: Sequence[InputHistory],
) -> Iterator[tuple[tuple[GroupKind, str], str]]:
    """Yield the kind and name, and a reason, of each rendered object whose authors lack the authority for it.

    The content of a plain document has been audited with its revision, so only the files that select it count.
    """
    audit = AuthorityAudit(revision.provenance.authority.writes, lambda: reader)
    for document in documents.documents:
        relevant = (history for history in inputs if history.is_list or is_rendered_file(document.file))
        if denial := audit.find_rendered_denial(document, relevant, namespace=sync.spec.target_namespace or ""):
            yield (document.id.group_kind, document.id.name), denial


def _may_have_sync(store: ObjectStore, file: FileEntry) -> bool:
    return store.size(file.id) <= LoadLimits().file_bytes and SYNC_MARKER in store.blob(file.id)


def _is_self_applied(sync: Sync) -> bool:
    owner = parse_owner(sync.to_dict())
    return owner is not None and (owner.namespace, owner.sync) == (sync.metadata.namespace, sync.metadata.name)


def _list_files_under_path(path: str, files: Sequence[FileEntry], inputs: RenderInputs) -> list[str]:
    """Return the files under `spec.path`, except hidden ones that the render does not read.

    Files that are not inputs are included, because removing a file from a kustomization must not lift its rule.
    """
    prefix = f"{path}/".removeprefix("/")
    visible = (file.path for file in files if "/." not in f"/{file.path.removeprefix(prefix)}")
    return list({*visible, *(file for file in inputs.files if file.startswith(prefix))})


def _read_inputs(reader: InputHistoryReader, inputs: RenderInputs) -> Iterator[InputHistory]:
    """Yield the history of each input file of a render.

    Deleted files count too: any former file of a chart, and what made a generated kustomization read other files.
    """
    charts, scanned = (
        tuple(f"{directory}/".removeprefix("/") for directory in directories)
        for directories in (inputs.directories, inputs.scanned)
    )
    former = {path for path in reader.paths if path.startswith(charts)} if charts else set()
    # The missing target of a symlink may have been a directory.
    gone = tuple(f"{path}/" for path in inputs.lists - inputs.files - set(map(posixpath.dirname, inputs.lists)))
    former |= {path for path in reader.paths if path.startswith(gone)} if gone else set()
    beside = (path for path in reader.paths if path.startswith(scanned)) if scanned else ()
    lists = inputs.lists.union(path for path in beside if is_renderer_file(path) or reader.was_symlink(path))
    for path in sorted(inputs.files | lists | former):
        yield reader.read(path, is_list=path in lists)


class SecretAudit:
    """Checks whether the authors of one Sync's encrypted Secrets were allowed to change or delete them.

    `names` caches the encrypted Secrets of each blob between commits.
    """

    def __init__(
        self, sync: Sync, store: ObjectStore, reader: InputHistoryReader, *, names: dict[str, frozenset[ObjectId]]
    ) -> None:
        self._store = store
        self._reader = reader
        self._names = names
        self._prefix = f"{sync.spec.path}/".removeprefix("/")
        self._namespace = sync.spec.target_namespace or ""

    def screen(self, documents: DocumentSet, authority: Authority) -> DocumentSet:
        """Return the set with an error for each encrypted Secret whose authors may not write it.

        As for a plain Secret, a second declaration does not hold one that a device or a controller uses.
        """
        audit = AuthorityAudit(authority.writes, lambda: self._reader)
        problems = list(documents.problems)
        confirmed = set(authority.confirmed)
        for document in (*documents.documents, *documents.duplicates):
            if not document.encrypted:
                continue
            history = self._histories.get(document.file) or InputHistory(document.file, False, ())
            denial = self._find_denial(history, "edit")
            if denial := denial or audit.find_rendered_denial(document, [history], namespace=self._namespace):
                problems.append(document.to_diagnostic(ObjectDiagnostic(ErrorCode.AUTHORITY_MISSING, denial)))
            elif authority.writes.list_needs(document, namespace=self._namespace):
                confirmed.add(document.place)
        audited = replace(documents, problems=sort_diagnostics(problems))
        return replace(authority, confirmed=frozenset(confirmed)).screen(audited, namespace=self._namespace)

    def list_undeletable(self) -> Iterator[tuple[ObjectId, str]]:
        """Yield each encrypted Secret, with the reason, that was last removed by someone who may not delete it."""
        removals = sorted(
            ((history, version) for history in self._histories.values() for version in history.versions),
            key=lambda pair: pair[1].step,
        )
        last = {
            name._replace(namespace=name.namespace or self._namespace): replace(history, versions=(version,))
            for history, version in removals
            for name in self._names.get(version.before, frozenset()) - self._names.get(version.after, frozenset())
        }
        return ((name, denial) for name, history in last.items() if (denial := self._find_denial(history, "delete")))

    def _find_denial(self, history: InputHistory, verb: str) -> str:
        return InputAudit([history], [history.path], self._reader.policy).find_denial(SECRET, verb, False)

    @cached_property
    def _histories(self) -> Mapping[str, InputHistory]:
        """The changes of encrypted Secrets in each file of the Sync, including deleted files."""
        paths = (path for path in self._reader.paths if path.startswith(self._prefix) and is_document_name(path))
        return {path: self._reader.read(path, is_list=False, identify=partial(self._identify, path)) for path in paths}

    def _identify(self, path: str, entry: TreeEntry | None) -> str:
        """Return the blob ID of a file version with an encrypted Secret, and an empty string for any other version."""
        if entry is None or not entry.is_file:
            return ""
        if entry.id not in self._names:
            data = self._store.blob(entry.id) if self._store.size(entry.id) <= LoadLimits().file_bytes else b""
            self._names[entry.id] = _list_secret_names(data, path)
        return entry.id if self._names[entry.id] else ""


def _list_secret_names(data: bytes, path: str) -> frozenset[ObjectId]:
    if MARKER.encode() not in data:
        return frozenset()
    loaded = add_encrypted_secrets(load(data, file=path), lambda: data)
    return frozenset(document.id for document in loaded.documents if document.encrypted)
