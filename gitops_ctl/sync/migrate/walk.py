"""Migrate one cluster: convert each Flux or Argo CD object to a Sync, render it, and convert the objects in its output.

At the end, the dependencies between the tool's objects become `spec.dependsOn`.
"""

import json
import posixpath
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Final

from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.rules.document_rules import check_rules
from gitops_ctl.documents.schemas.own_kinds import check_own_kind
from gitops_ctl.sync.desired.waves import parse_wave
from gitops_ctl.sync.migrate.argo.application import apply_project, convert_application
from gitops_ctl.sync.migrate.argo.application_set import expand_application_set
from gitops_ctl.sync.migrate.checkout import MigrationCheckout, join_path
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.flux.helm_release import convert_helm_release
from gitops_ctl.sync.migrate.flux.kustomization import convert_kustomization, list_variable_sources
from gitops_ctl.sync.migrate.flux.resource_set import convert_resource_set, find_providers
from gitops_ctl.sync.migrate.flux.shared_fields import take_reference
from gitops_ctl.sync.migrate.model import (
    APPLICATION,
    APPLICATION_SET,
    ARTIFACT_GENERATOR,
    CONVERTED_KINDS,
    FLUX_NAMESPACE,
    HELM_RELEASE,
    INPUT_PROVIDER,
    KUSTOMIZATION,
    PROJECT,
    RESOURCE_SET,
    ClusterEntry,
    ClusterMigration,
    FindingSeverity,
    MigrationFinding,
    SyncDraft,
    identify,
    is_tool_kind,
)
from gitops_ctl.sync.migrate.preview import Previewer, installs_argo
from gitops_ctl.sync.migrate.source_object import SourceObject
from gitops_ctl.sync.migrate.steps import ARGO, FLUX

MAX_SYNCS: Final = 5000
_ARGO_NAMESPACE: Final = "argocd"
_REFERABLE: Final = (GroupKind("", "ConfigMap"), GroupKind("", "Secret"))
_CONVERTERS: Final[Mapping[GroupKind, Callable[[ClusterContext, SourceObject], list[SyncDraft]]]] = {
    KUSTOMIZATION: convert_kustomization,
    HELM_RELEASE: convert_helm_release,
    RESOURCE_SET: convert_resource_set,
    APPLICATION: convert_application,
}


class ClusterWalk:
    """Converts to Syncs all Flux and Argo CD objects that can be reached from one cluster's starting point."""

    def __init__(self, previewer: Previewer, entry: ClusterEntry) -> None:
        self._previewer = previewer
        self._context = previewer.context
        self._entry = entry
        self._pending: list[SourceObject] = []

    def run(self) -> ClusterMigration:
        """Convert every object that the starting point leads to, and return the cluster's draft Syncs and findings."""
        context = self._context
        self._add_entry()
        while self._pending:
            source = min(self._pending, key=self._get_rank)
            self._pending.remove(source)
            self._convert(source)
        self._add_unmanaged_projects()
        for draft in context.drafts:
            if draft.origin.group_kind == APPLICATION:
                apply_project(context, context.known[draft.origin], draft)
        link_drafts(context.drafts, context.known)
        for draft in context.drafts:
            self._validate(draft)
        report_blocked_dependencies(context.drafts, context.known)
        self._report_leftovers()
        declared = {identify(obj) for draft in context.drafts for obj in draft.objects or ()}
        created = (name for name in context.namespaces if ObjectId("", "Namespace", "", name) not in declared)
        return ClusterMigration(
            self._entry.name,
            self._previewer.directory,
            tuple(sorted((draft for draft in context.drafts if not draft.is_empty), key=lambda draft: draft.name)),
            tuple(sorted(created)),
            tuple(sorted(set(context.findings), key=lambda item: (list(FindingSeverity).index(item.severity), item))),
            self._find_tools(),
            any(map(self._reads_root, context.drafts)),
        )

    def _reads_root(self, draft: SyncDraft) -> bool:
        is_listed = not _reads_manifests(draft) or self._context.checkout.find_kustomization("")
        return not draft.spec.get("path") and not is_listed

    def _validate(self, draft: SyncDraft) -> None:
        """Block a finished draft that is not a valid Sync, and add a TODO if it reads the whole repository.

        Dependencies and windows are added after the preview, and may exceed what a Sync accepts.
        """
        source = self._context.known[draft.origin]
        if self._reads_root(draft):
            text = "it reads the whole repository, and so would apply the new Syncs: stop it before you push them"
            source.report(FindingSeverity.TODO, "", text)
        if draft.is_blocked or draft.is_empty:
            return
        text = json.dumps(draft.build_document(namespace=self._context.options.namespace))
        for document in load(text.encode(), file="sync.json").documents:
            for problem in [*map(document.to_diagnostic, check_own_kind(document)), *check_rules(document)]:
                source.report(FindingSeverity.BLOCKED, "", f"its Sync would be invalid: {problem.message}")
                draft.is_blocked = True

    def _add_entry(self) -> None:
        checkout = self._context.checkout
        directory = self._entry.directory
        if directory is not None:
            declared = checkout.tool_documents.get((KUSTOMIZATION, FLUX_NAMESPACE), [])
            own = next(
                (item for item in declared if item.file.startswith(posixpath.join(directory, FLUX_NAMESPACE))), None
            )
            is_encrypted = any(b"ENC[" in checkout.read(file) for file in checkout.walk_inputs(directory))
            spec: JsonObject = {
                "path": directory,
                "prune": True,
                "sourceRef": {"kind": "GitRepository", "name": FLUX_NAMESPACE},
                "decryption": {"provider": "sops"} if is_encrypted else None,
            }
            tree = own.tree if own is not None else _build_object(KUSTOMIZATION, FLUX_NAMESPACE, spec)
            self._add(tree, namespace=FLUX_NAMESPACE, declarations=[own] if own else [], fallback=directory)
        for file in self._entry.files:
            if posixpath.basename(file) == "Chart.yaml":
                source = {"repoURL": next(iter(self._context.options.urls), ""), "path": posixpath.dirname(file)}
                name = posixpath.basename(source["path"]) or "root"
                tree = _build_object(APPLICATION, name, {"source": source, "syncPolicy": {"automated": {}}})
                self._add(tree, namespace=_ARGO_NAMESPACE, declarations=[], fallback=file)
                continue
            for document in checkout.load(file).documents:
                if is_tool_kind(document.id.group_kind):
                    default = FLUX_NAMESPACE if "fluxcd" in document.id.group else _ARGO_NAMESPACE
                    self._add(document.tree_with_nulls, namespace=default, declarations=[document], fallback=file)

    def _add(
        self,
        tree: JsonObject,
        *,
        namespace: str,
        declarations: Sequence[Document],
        fallback: str,
        parent: SyncDraft | None = None,
    ) -> None:
        context = self._context
        item = identify(tree, namespace=namespace)
        source = SourceObject(item, tree, declarations, fallback, context.findings, parent)
        first = context.known.setdefault(item, source)
        if first is source and item.group_kind in CONVERTED_KINDS:
            self._pending.append(source)
        elif item.group_kind in CONVERTED_KINDS and not self._is_redundant(first, source):
            text = f"it is also declared in {first.locate()[0]}; if that is another cluster, migrate each by its path"
            source.report(FindingSeverity.BLOCKED, "", text)

    def _is_redundant(self, first: SourceObject, second: SourceObject) -> bool:
        """Return True if `second`, which has the name of the converted object `first`, needs no Sync of its own.

        That is so if their specs are equal, or if `first` is a starting point of the walk that `second` only maintains.
        """
        if (first.id.namespace, first.id.name) == (FLUX_NAMESPACE, FLUX_NAMESPACE):
            return True
        if first.parent is None and first.fallback == f"{join_path('', str(second.peek('source.path')))}/Chart.yaml":
            return all(draft.is_empty for draft in self._context.drafts if draft.origin == first.id)
        return first.tree.get("spec") == second.tree.get("spec")

    def _get_rank(self, source: SourceObject) -> int:
        """Return the sort key by which objects are converted.

        An object goes last if what it refers to may still appear in the output of another.
        """
        if source.id.group_kind == HELM_RELEASE:
            return 3
        if source.id.group_kind == RESOURCE_SET:
            references = get_objects(source.tree, "spec", "inputsFrom")
            return (
                0 if all("name" in item and find_providers(self._context, source, item) for item in references) else 2
            )
        if source.id.group_kind != KUSTOMIZATION:
            return 0
        reference = take_reference(source, "sourceRef")
        if reference.kind == "ExternalArtifact" and not self._context.list_known(ARTIFACT_GENERATOR):
            return 2
        has_source = self._context.find(reference) or reference.name == FLUX_NAMESPACE
        return int(not has_source or any(item not in self._context.known for item in list_variable_sources(source)))

    def _convert(self, source: SourceObject) -> None:
        context = self._context
        if len(context.drafts) >= MAX_SYNCS:
            source.report(FindingSeverity.BLOCKED, "", f"one cluster is limited to {MAX_SYNCS} Syncs")
        elif source.id.group_kind == APPLICATION_SET:
            for tree in expand_application_set(context, source):
                file = source.locate()[0]
                declarations = source.declarations
                self._add(
                    tree, namespace=source.id.namespace, declarations=declarations, fallback=file, parent=source.parent
                )
        else:
            drafts = _CONVERTERS[source.id.group_kind](context, source)
            for draft in drafts:
                self._preview(source, draft)
            for draft in drafts:
                draft.is_blocked = source.is_blocked

    def _preview(self, source: SourceObject, draft: SyncDraft) -> None:
        findings = len(self._context.findings)
        was_blocked = source.is_blocked
        output = self._previewer.preview(source, draft)
        if output is not None:
            self._add_output(output, draft)
        is_lost = output is None and source.is_blocked and self._may_have_applications(source, draft)
        if source.id.group_kind == APPLICATION and not is_lost and installs_argo(self._context, draft):
            del self._context.findings[findings:]
            draft.objects = []
            source.is_blocked = was_blocked and len(source.list_items("sources")) > 1
            source.report(
                FindingSeverity.DROPPED, "", "it installs Argo CD itself, which the switch stops, so it gets no Sync"
            )

    def _may_have_applications(self, source: SourceObject, draft: SyncDraft) -> bool:
        """Return True if the output of a draft may contain other Applications, judging by its input files."""
        checkout = self._context.checkout
        if not _reads_manifests(draft):
            return source.fallback.endswith("Chart.yaml")
        inputs = set(checkout.walk_inputs(get_str(draft.spec, "path")))
        return any(item.file in inputs and item.id.name != source.id.name for item in checkout.list_converted())

    def _add_output(self, output: DocumentSet, draft: SyncDraft) -> None:
        checkout = self._context.checkout
        path = get_str(draft.spec, "path")
        namespace = get_str(draft.spec, "targetNamespace") or draft.origin.namespace
        # The output of a chart has no document of its own, so name the template.
        templates = (file for file in checkout.tool_files if path and file.startswith(f"{path}/"))
        fallback = next(templates, draft.file)
        is_remote = "remote" in get_object(draft.spec, "render")
        for document in output.documents:
            if is_tool_kind(document.id.group_kind) or document.id.group_kind in _REFERABLE:
                declarations = [] if is_remote else checkout.find_declarations(document.id, path=path)
                self._add(
                    document.tree_with_nulls,
                    namespace=namespace,
                    declarations=declarations,
                    fallback=fallback,
                    parent=draft,
                )

    def _add_unmanaged_projects(self) -> None:
        """Add the AppProjects in the checkout that no Application applies, because their sync windows count too."""
        names = {project.id.name for project in self._context.list_known(PROJECT)}
        for (kind, name), documents in self._context.checkout.tool_documents.items():
            if kind == PROJECT and name not in names:
                self._add(documents[0].tree, namespace=_ARGO_NAMESPACE, declarations=documents, fallback="")

    def _report_leftovers(self) -> None:
        for item, source in self._context.known.items():
            is_source = item.group.startswith("source.") or item.group_kind in (PROJECT, INPUT_PROVIDER)
            if is_tool_kind(item.group_kind) and item.group_kind not in CONVERTED_KINDS and not is_source:
                source.report(FindingSeverity.DROPPED, "", f"the kind {item.kind} of Flux has no equivalent")

    def _find_tools(self) -> dict[str, str]:
        known = [item for item in self._context.known if item.group_kind in CONVERTED_KINDS]
        argo = next((item.namespace for item in known if item.group == APPLICATION.group), "")
        has_flux = any(item.group != APPLICATION.group for item in known)
        return {**({FLUX: FLUX_NAMESPACE} if has_flux else {}), **({ARGO: argo} if argo else {})}

    def list_reached_files(self) -> set[str]:
        """Return the files that declare or patch an object of this cluster, or that one of its Syncs reads."""
        context = self._context
        drafts = (draft for draft in context.drafts if _reads_manifests(draft) and draft.objects is not None)
        paths = {get_str(draft.spec, "path") for draft in drafts}
        files = {source.declarations[0].file for source in context.known.values() if source.declarations}
        return files.union(*map(context.checkout.walk_inputs, paths))


def _reads_manifests(draft: SyncDraft) -> bool:
    """Return True unless the draft's objects come from a chart or from outside the checkout."""
    return not get_object(draft.spec, "render").keys() & {"helm", "remote"}


def _build_object(kind: GroupKind, name: str, spec: JsonObject) -> JsonObject:
    return {"apiVersion": f"{kind.group}/v1", "kind": kind.kind, "metadata": {"name": name}, "spec": spec}


def list_unreached(checkout: MigrationCheckout, reached: Iterable[str]) -> list[MigrationFinding]:
    """Return a finding for each Flux or Argo CD object, and each unreadable file, outside the `reached` files."""
    files = set(reached)
    text = "no migrated object leads to it: it is unused, a patch, or needs its path as an argument"
    unreached = [doc for doc in checkout.list_converted() if doc.file not in files]
    unreadable = [problem for problem in checkout.list_unreadable() if problem.file not in files]
    return sorted(
        [
            *(MigrationFinding(FindingSeverity.DROPPED, text, doc.file, doc.line, str(doc.id)) for doc in unreached),
            *(
                MigrationFinding(
                    FindingSeverity.BLOCKED, f"the file cannot be read: {item.message}", item.file, item.line, ""
                )
                for item in unreadable
            ),
        ]
    )


def link_drafts(drafts: Sequence[SyncDraft], sources: Mapping[ObjectId, SourceObject]) -> None:
    """Set `spec.dependsOn` in the draft Syncs from the dependencies and sync waves of the objects that they replace.

    An object exists only once its parent is applied, so it inherits the parent's dependencies. It does not depend on
    the parent itself, whose health may need it.
    """
    graph = _Graph(drafts)
    _order_applications(drafts, sources)
    for draft in drafts:
        for item in draft.needs:
            if item not in graph.by_origin:
                text = f"the dependency {item} has no Sync, so it is not waited for"
                sources[draft.origin].report(FindingSeverity.DROPPED, "dependsOn", text)
        names = sorted(other.name for other in graph.list_needed(draft, set()) if other is not draft)
        if names:
            draft.spec["dependsOn"] = list(names)


def report_blocked_dependencies(drafts: Sequence[SyncDraft], sources: Mapping[ObjectId, SourceObject]) -> None:
    """Add a TODO finding for each unblocked draft Sync whose `dependsOn` names a blocked one, which is not applied."""
    blocked = {draft.name for draft in drafts if draft.is_blocked}
    for draft in drafts:
        if draft.is_blocked or draft.is_empty:
            continue
        if names := sorted(blocked.intersection(map(str, get_list(draft.spec, "dependsOn")))):
            text = f"its Sync applies nothing until these are complete or removed from dependsOn: {', '.join(names)}"
            sources[draft.origin].report(FindingSeverity.TODO, "dependsOn", text)


def _order_applications(drafts: Sequence[SyncDraft], sources: Mapping[ObjectId, SourceObject]) -> None:
    """Make each Application depend on those of the previous sync wave of its parent."""
    families: dict[SyncDraft, dict[int, list[SyncDraft]]] = {}
    for draft in drafts:
        if draft.parent is not None and draft.origin.group_kind == APPLICATION:
            with suppress(ValueError):  # Argo CD ignores an invalid wave too
                families.setdefault(draft.parent, {}).setdefault(parse_wave(sources[draft.origin].tree), []).append(
                    draft
                )
    for waves in families.values():
        earlier: list[SyncDraft] = []
        for _, members in sorted(waves.items()):
            for draft in members:
                draft.needs += [other.origin for other in earlier]
            earlier = members


class _Graph:
    """Resolves the dependencies between Flux or Argo CD objects to the draft Syncs that replace them.

    The `seen` parameter stops the recursion in a cycle, which `check` then reports.
    """

    def __init__(self, drafts: Sequence[SyncDraft]) -> None:
        self.by_origin: dict[ObjectId, list[SyncDraft]] = {}
        self._children: dict[SyncDraft | None, list[SyncDraft]] = {}
        for draft in drafts:
            self.by_origin.setdefault(draft.origin, []).append(draft)
            self._children.setdefault(draft.parent, []).append(draft)

    def list_needed(self, draft: SyncDraft, seen: set[SyncDraft]) -> set[SyncDraft]:
        """Return the Syncs that must be Ready before this one."""
        needed = self.list_needed(draft.parent, seen) if draft.parent is not None else set()
        for other in (other for item in draft.needs for other in self.by_origin.get(item, ())):
            needed |= self._list_replacements(other, seen)
        return needed

    def _list_replacements(self, draft: SyncDraft, seen: set[SyncDraft]) -> set[SyncDraft]:
        """Return the draft Syncs that must all be Ready to stand for the readiness of the object that `draft` replaces.

        They include those of the objects that it waits for. A draft that needs no Sync is replaced by its dependencies.
        """
        if draft in seen:
            return set()
        seen.add(draft)
        awaited = (
            self._children.get(draft, [])
            if draft.awaits is None
            else [other for item in sorted(draft.awaits) for other in self.by_origin.get(item, ())]
        )
        found = {other for child in awaited for other in self._list_replacements(child, seen)}
        return found | (self.list_needed(draft, seen) if draft.is_empty else {draft})
