"""Check a pull request head against the accepted base: documents, trust policy and affected objects.

* The head never configures the check. The policy, schemas and ignore files come from the accepted base. The head
  can only ignore less.

* The check runs on the merge result, or on the head itself if the merge conflicts.

* Only diagnostics that the base does not have are reported, and stale resolved files. Previews are shown only for trusted heads.

* It runs in a sandboxed child process and never contacts a cluster.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

import pygit2

from gitops_ctl.api.names import ICHOR_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.history import find_merge_bases
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import FileEntry, PathChange, TreeLimits, diff_trees, walk_tree
from gitops_ctl.documents.check.checker import DocumentChecker, check_cross_references, check_own_source
from gitops_ctl.documents.check.per_sync import PerSyncChecker, warn_of_unchecked_rules
from gitops_ctl.documents.check.sync_paths import OldVersions, find_sync_paths
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet, FileReader, assemble_set
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY, TreeFile, has_ignore_name, is_document_name
from gitops_ctl.documents.loader import Document, Loaded, LoadLimits
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.rules.references import ReferenceNode, collect_references
from gitops_ctl.documents.rules.set_rules import validate_set
from gitops_ctl.documents.schemas.catalog import SchemaCatalog, is_crd
from gitops_ctl.git.source.checks.completion_plan import decide_completion, merge_pull
from gitops_ctl.git.source.checks.consent_offer import build_offer
from gitops_ctl.git.source.checks.device_comparison import PullChange, PullDeviceComparison, compare_devices
from gitops_ctl.git.source.checks.emergency import add_emergency, list_emergency_warnings
from gitops_ctl.git.source.checks.ignores import narrow_ignores
from gitops_ctl.git.source.checks.job_plans import list_applied, list_due, list_refusals, list_wanted, plan_merge
from gitops_ctl.git.source.checks.merge_rules import apply_data_rules, apply_merge_rules
from gitops_ctl.git.source.checks.model import (
    MAX_PATHS,
    MAX_TOUCHED,
    PullCheckRequest,
    PullReport,
    ReviewForecast,
    TouchedObject,
    build_error_report,
    summarize_diagnostics,
)
from gitops_ctl.git.source.checks.previews import (
    MAX_RISKS,
    limit_device_changes,
    limit_lines,
    limit_plans,
)
from gitops_ctl.git.source.checks.renders import compare_renders
from gitops_ctl.git.source.checks.required_approvals import (
    IncomingCommits,
    list_requirements,
    verify_incoming,
)
from gitops_ctl.git.source.checks.stops import only_stops
from gitops_ctl.git.source.checks.takeovers import check_takeovers
from gitops_ctl.git.source.checks.trial_merge import TrialMerge, write_commit
from gitops_ctl.jobs.change import ObjectPlan
from gitops_ctl.sync.render.trees import GitTree
from gitops_ctl.trust.chain import VerdictCache
from gitops_ctl.trust.changes.classify import BlobDocuments, classify_changes
from gitops_ctl.trust.changes.kind_verbs import DEVICE
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.model import POLICY_LIMIT_BYTES, TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy

MAX_HEAD_BYTES: Final = 500 * 2**20
"""The maximum total size of a head's files."""

TALOS_MACHINE: Final = GroupKind(ICHOR_GROUP, "TalosMachine")
DEVICES: Final = frozenset({DEVICE, TALOS_MACHINE})

_MAX_POLICY_LINES: Final = 50
_TALOS_CLUSTER: Final = GroupKind(ICHOR_GROUP, "TalosCluster")
_Key: TypeAlias = tuple[str, str, str, str, ObjectId | None]


def check_pull(request: PullCheckRequest) -> PullReport:
    """Check a pull request against the accepted base commit, and return the report.

    It covers new errors in documents, what the trust policy requires, and the affected objects. If the head cannot be
    read or merged, the report has one diagnostic. If the clone is damaged, it has `unready` set instead.
    """
    try:
        with ObjectStore.open(Path(request.repository)) as store:
            return _PullCheck(store, request).run()
    except GitopsError as error:
        if error.code is ErrorCode.REPOSITORY_DAMAGED:
            return PullReport(unready=truncate(error.message, limit=500))
        return build_error_report(error)
    except pygit2.GitError as error:
        return build_error_report(Refused(f"the merge cannot be tried: {error}", code=ErrorCode.CHECK_ENDED))


@dataclass(frozen=True, slots=True)
class _MergePreview:
    """The Git tree that a pull request check looks at, and the tree `before` to compare it with.

    They are the merge result and the base. If the merge has `conflicts`, they are the head and its fork point.
    """

    before: str
    tree: str
    conflicts: tuple[str, ...]


class _Findings(NamedTuple):
    """What reading the merge has shown. `rendered` has the rendered objects that it touches."""

    conflicts: tuple[str, ...]
    changed: Sequence[PathChange]
    diagnostics: list[Diagnostic]
    rendered: Sequence[tuple[str, ObjectId]]


class _PullCheck:
    """Runs the check of one pull request on a repository's objects, and builds its report."""

    def __init__(self, store: ObjectStore, request: PullCheckRequest) -> None:
        self._store = store
        self._check_request = request
        self._limits = TreeLimits(entries=request.entries, depth=request.depth, bytes=MAX_HEAD_BYTES)
        self._load_limits = LoadLimits()
        self._cache = DocumentCache()

    def run(self) -> PullReport:
        store = self._store
        request = self._check_request
        policy = PolicyReader(store, path=request.policy_path, cache=LruCache(2)).get(request.base)
        base_tree = store.links(request.base).tree
        merged = self._preview_merge(base_tree)
        base_files = list(walk_tree(store, base_tree, limits=self._limits))
        head_files = list(walk_tree(store, merged.tree, limits=self._limits))
        changed = diff_trees(store, merged.before, merged.tree)

        verdicts = VerdictCache()
        verdicts.documents = self._cache
        trial = TrialMerge(store, request, policy, merged.tree, verdicts)
        incoming = verify_incoming(trial)
        if request.asks_first and incoming.signed and not request.is_fork and not merged.conflicts:
            paths = {file.path for file in changed}
            edited = self._load_sets(base_files, head_files, includes=paths.__contains__)
            asked = compare_devices(replace(self._build_change(merged, *edited, trial), only_asks=True))
            if asked.wanted:
                return PullReport(wanted=tuple(asked.wanted), only_asks=True)

        base, head = self._load_sets(base_files, head_files)
        base, head, diagnostics, rendered = self._render((base, base_tree), (head, merged.tree))
        diagnostics += [*self._check_documents(base, head, head_files), *self._check_control_files(changed, policy)]
        change = self._build_change(merged, base, head, trial)
        diagnostics += apply_data_rules(change, request)
        change = replace(change, has_errors=bool(merged.conflicts) or any(item.is_error for item in diagnostics))
        report = self._judge(change, trial, incoming, _Findings(merged.conflicts, changed, diagnostics, rendered))
        return add_emergency(self._add_trust(report, incoming, trial, changed), trial)

    def _judge(self, change: PullChange, trial: TrialMerge, incoming: IncomingCommits, found: _Findings) -> PullReport:
        """Return the report on what the merge does to objects and devices."""
        request = self._check_request
        conflicts, changed, diagnostics, rendered = found
        held = []
        if incoming.signed and not incoming.refused and not conflicts and not request.rejected_tip:
            held = trial.list_held()

        report = PullReport(conflicts=conflicts, trusted=incoming.signed and not request.is_fork)
        problems, takeovers = check_takeovers(change, changed, source=request.source[1], unauthorized=held)
        diagnostics += [*problems, *list_emergency_warnings(trial)]
        touched = [*_list_touched(change.base, change.head), *rendered]
        names = [name for _, name in touched]
        # A revert that was made at the forge is not trusted, and the live object refuses it all the same.
        plans = [] if request.is_fork else list(plan_merge(change, names))
        ruled = apply_merge_rules(change, request)
        # A rule makes an error of what is otherwise a warning, such as a secret that is new.
        raised = {(item.code, item.file, item.line) for item in ruled.problems}
        diagnostics = [item for item in diagnostics if item.is_error or (item.code, item.file, item.line) not in raised]
        diagnostics += [*list_refusals(plans), *ruled.problems]
        report = replace(
            report,
            wanted_objects=(*list_wanted(change, names), *ruled.wanted),
            takeovers=takeovers if report.trusted else (),
            only_stops=only_stops(change.base, change.head, names, [file.path for file in changed]),
        )
        # A preview might repeat the secret.
        if report.trusted and all(item.code is not ErrorCode.PLAIN_SECRET for item in ruled.problems):
            compared = compare_devices(change)
            diagnostics += compared.problems
            report = _add_previews(report, change, compared, plans, touched=touched)
            due = (*compared.due, *list_due(change, plans))
            report = replace(report, consents=build_offer(self._store, request.head, due))

        completion = decide_completion(trial, incoming, conflicts=conflicts, diagnostics=diagnostics)
        findings, errors, warnings = summarize_diagnostics(sort_diagnostics(diagnostics))
        return replace(report, findings=findings, errors=errors, warnings=warnings, completion=completion)

    def _build_change(
        self, merged: _MergePreview, base: DocumentSet, head: DocumentSet, trial: TrialMerge
    ) -> PullChange:
        request = self._check_request
        return PullChange(
            store=self._store,
            cache=self._cache,
            before=write_commit(self._store, merged.before),
            after=write_commit(self._store, merged.tree),
            base=base,
            head=head,
            history=trial.history,
            namespace=request.source[0],
            live_state=request.live_state,
            now=request.now,
            emergency=trial.emergency if isinstance(trial.emergency, Emergency) else None,
        )

    def _render(
        self, base: tuple[DocumentSet, str], head: tuple[DocumentSet, str]
    ) -> tuple[DocumentSet, DocumentSet, list[Diagnostic], Sequence[tuple[str, ObjectId]]]:
        """Render the Syncs whose inputs the pull request changes.

        Return the documents of the base and of the head without the inputs of renders, the diagnostics that only the
        head's renders have, and the rendered objects that the pull request touches.
        """
        documents = (item for side, _ in (base, head) for item in (*side.documents, *side.duplicates, *side.unrendered))
        if not any(sync.renders for sync in find_sync_paths(documents)):
            return base[0], head[0], [], ()
        sides = [(side, GitTree(self._store, tree)) for side, tree in (base, head)]
        result = compare_renders(self._check_request, sides[0], sides[1])
        # That a changed Sync was not rendered or checked is worth saying even if its base was not either.
        unchecked = (ErrorCode.REMOTE_UNAVAILABLE, ErrorCode.LIBRARY_MISSING)
        known = {identify_diagnostic(item) for item in result.base.diagnostics if item.code not in unchecked}
        diagnostics = [item for item in result.head.diagnostics if identify_diagnostic(item) not in known]
        return result.base.documents, result.head.documents, diagnostics, result.touched

    def _add_trust(
        self, report: PullReport, incoming: IncomingCommits, trial: TrialMerge, changed: Iterable[PathChange]
    ) -> PullReport:
        """Return the report with the verification of the pull request's commits, and the approvals that it needs."""
        request = self._check_request
        policy = trial.policy
        documents = BlobDocuments(self._store, cache=self._cache, policy_path=request.policy_path)
        changes = classify_changes(documents, changed, policy_path=request.policy_path, policy=policy)
        effects = trial.describe_policy_effects() if report.trusted and not report.conflicts else []
        forecast = None
        if policy.merges is not None and (
            policy.merges.allow_squash or incoming.adopted == incoming.commits - len(incoming.completing) > 0
        ):
            merges = policy.merges
            needed = max(1, merges.require_reviews)
            forecast = ReviewForecast(merges.allow_squash, needed, merges.reviewer_roles, trial.inspection.authors)
        return replace(
            report,
            needs=list_requirements(changes, policy=policy, allowed=incoming.allowed),
            commits=incoming.commits,
            proposed=incoming.proposed,
            adopted=incoming.adopted,
            refused=tuple(incoming.refused),
            refused_count=incoming.refused_count,
            by_forge=policy.has_forge,
            merges=() if report.conflicts else trial.judge_methods(),
            recovered_by=incoming.recovered_by,
            forecast=forecast,
            base=request.base,
            policy_effects=tuple(limit_lines(effects, limit=_MAX_POLICY_LINES)),
            requires_review=policy.requires_review,
        )

    def _preview_merge(self, base_tree: str) -> _MergePreview:
        store = self._store
        request = self._check_request
        for _ in walk_tree(store, store.links(request.head).tree, limits=self._limits):
            pass  # enforce the limits here, because libgit2's merge has none
        index = merge_pull(store, request.base, request.head)
        if index.conflicts is None:
            return _MergePreview(base_tree, str(index.write_tree(store.repository)), ())
        paths = dict.fromkeys(_list_conflict_paths(index.conflicts))
        bases = find_merge_bases(store, request.base, request.head)
        before = store.links(bases[0]).tree if bases else base_tree
        return _MergePreview(before, store.links(request.head).tree, tuple(paths)[:MAX_PATHS])

    def _load_sets(
        self, base: Sequence[FileEntry], head: Sequence[FileEntry], *, includes: Callable[[str], bool] = lambda _: True
    ) -> tuple[DocumentSet, DocumentSet]:
        """Load the documents of the base and of the head, from the files whose paths are included."""
        ignores = [file for file in base if has_ignore_name(file.path)]
        head_ignores = list(narrow_ignores(self._store, ignores, head))
        old, new = ([file for file in files if includes(file.path)] for files in (base, head))
        return self._load_set(old, ignores), self._load_set(new, head_ignores)

    def _load_set(self, files: Sequence[FileEntry], ignores: Sequence[FileEntry]) -> DocumentSet:
        """Load the documents in `files`, using the ignore files `ignores`, from the base, in place of their own."""
        entries = [TreeFile(*file) for file in files if not has_ignore_name(file.path)]
        entries += [TreeFile(*file) for file in ignores]
        reader = FileReader(lambda entry: self._store.blob(entry.id), self._load)
        return assemble_set(reader, entries, path="", per_sync=True)

    def _load(self, entry: TreeFile) -> Loaded:
        size = self._store.size(entry.id)
        if size > self._load_limits.file_bytes:
            message = f"the file has {size / 2**20:.1f} MiB; the limit is {self._load_limits.file_bytes // 2**20} MiB"
            return Loaded((), (Diagnostic(ErrorCode.DOCUMENT_TOO_LARGE, message, entry.path),))
        return self._cache.load(
            file=entry.path, blob=entry.id, read=lambda: self._store.blob(entry.id), limits=self._load_limits
        )

    def _check_documents(
        self, base: DocumentSet, head: DocumentSet, head_files: Sequence[FileEntry]
    ) -> Iterator[Diagnostic]:
        """Yield the head's diagnostics: load and cross-document ones that the base lacks, and all of changed files."""
        known = {
            identify_diagnostic(diagnostic) for diagnostic in (*base.problems, *base.warnings, *_check_references(base))
        }
        own = NamespacedName(*self._check_request.source)
        diagnostics = [*head.problems, *head.warnings, *_check_references(head), *check_own_source(head, own=own)]
        yield from (diagnostic for diagnostic in diagnostics if identify_diagnostic(diagnostic) not in known)
        accepted = (*base.documents, *base.duplicates)
        checker = PerSyncChecker(head.sync_paths, crds=[document for document in accepted if is_crd(document)])
        old = OldVersions(
            accepted,
            sync_paths=head.sync_paths.merge(base.sync_paths),
            exists={file.path for file in head_files}.__contains__,
        )
        same = {(document.file, document.blob) for document in accepted}
        for document in (*head.documents, *head.duplicates):
            if (document.file, document.blob) not in same:
                yield from checker.check(document, before=old.find(document))
        yield from warn_of_unchecked_rules(checker.server_only)

    def _check_control_files(self, changed: Iterable[PathChange], policy: TrustPolicy) -> Iterator[Diagnostic]:
        """Validate changed trust policies and consents as documents. They are never put into effect."""
        checker = DocumentChecker(SchemaCatalog())
        for change in changed:
            path = change.path
            entry = change.new
            is_policy = path == policy.path
            if (
                entry is None
                or not (is_policy or path.startswith(f"{CONTROL_DIRECTORY}/"))
                or not is_document_name(path)
            ):
                continue
            if not entry.is_file:
                yield Diagnostic(ErrorCode.PATH_REFUSED, "only regular files are read", path)
                continue
            loaded = self._load(TreeFile(path, entry.mode, entry.id))
            yield from loaded.problems
            for document in loaded.documents:
                yield from checker.check(document)
            if is_policy:
                yield from self._check_policy(path, entry.id)

    def _check_policy(self, path: str, blob: str) -> Iterator[Diagnostic]:
        if self._store.size(blob) > POLICY_LIMIT_BYTES:
            yield Diagnostic(
                ErrorCode.POLICY_INVALID, f"the policy exceeds the limit of {POLICY_LIMIT_BYTES} bytes", path
            )
            return
        try:
            load_policy(self._store.blob(blob), path=path)
        except Refused as error:
            yield Diagnostic(error.code, error.message, path, hint=error.hint)


def _add_previews(
    report: PullReport,
    change: PullChange,
    compared: PullDeviceComparison,
    plans: Sequence[ObjectPlan],
    *,
    touched: Sequence[tuple[str, ObjectId]],
) -> PullReport:
    names = [name for _, name in touched]
    risks = [f"{plan.subject}: {line}" for plan in plans for line in (*plan.risks, *plan.consents)]
    effects = [plan for plan in plans if plan.effects and not plan.is_listing]
    devices = sorted(_find_devices(touched, change.base, change.head).union(*(plan.devices for plan in plans)))
    return replace(
        report,
        touched=tuple(TouchedObject(action, str(name)) for action, name in touched[:MAX_TOUCHED]),
        touched_count=len(touched),
        devices=tuple(str(name) for name in devices[:MAX_TOUCHED]),
        device_count=len(devices),
        plans=limit_plans(effects),
        plan_count=len(effects),
        risks=tuple(limit_lines(risks, limit=MAX_RISKS)),
        device_changes=limit_device_changes(compared.groups),
        device_change_count=len(compared.groups),
        network=compared.network,
        device_notes=tuple(compared.notes),
        wanted=tuple(compared.wanted),
        applied=list_applied(change, names),
    )


def _list_conflict_paths(conflicts: Iterable[Sequence[pygit2.IndexEntry | None]]) -> Iterator[str]:
    for sides in conflicts:
        yield from (str(side.path) for side in sides if side is not None)


def identify_diagnostic(diagnostic: Diagnostic) -> _Key:
    """Identify a diagnostic without its line, so that adding a comment above does not make it new."""
    return diagnostic.code.label, diagnostic.file, diagnostic.message, diagnostic.pointer, diagnostic.object


def _check_references(documents: DocumentSet) -> list[Diagnostic]:
    nodes = [ReferenceNode(document.id, collect_references(document.tree)) for document in documents.documents]
    between = check_cross_references(
        nodes, declared=documents.declared | documents.hidden_ids, documents=documents.by_id
    )
    return [*between, *validate_set(documents.documents)]


def _list_touched(base: DocumentSet, head: DocumentSet) -> Iterator[tuple[str, ObjectId]]:
    """Yield ("added", "changed" or "removed", ID) for each object that differs between the two document sets.

    An object whose document is merely broken in `head` does not count as removed.
    """
    before = base.by_id
    after = head.by_id
    old_twins, new_twins = (
        Counter((duplicate.id, duplicate.digest) for duplicate in documents.duplicates) for documents in (base, head)
    )
    in_twins = {name for name, _ in (old_twins - new_twins) + (new_twins - old_twins)}
    for name in sorted(before.keys() | after.keys()):
        old = before.get(name)
        new = after.get(name)
        if old is None:
            yield "added", name
        elif new is None:
            # A broken document removes nothing, because its object is held.
            if name not in head.declared:
                yield "removed", name
        elif name in in_twins or (old.tree is not new.tree and old.digest != new.digest):
            yield "changed", name


def _find_devices(touched: Iterable[tuple[str, ObjectId]], base: DocumentSet, head: DocumentSet) -> set[ObjectId]:
    """Return the IDs of the CiscoDevices and TalosMachines that a pull request affects.

    They are those in `touched`, those that a touched object refers to, and the machines of a touched TalosCluster.
    """
    names = {name for _, name in touched}
    declared: Mapping[ObjectId, Document] = {**base.by_id, **head.by_id}
    devices = {name for name in names if name.group_kind in DEVICES}
    for name in names & declared.keys():
        devices.update(
            item.target for item in collect_references(declared[name].tree) if item.target.group_kind in DEVICES
        )
    clusters = {(name.namespace, name.name) for name in names if name.group_kind == _TALOS_CLUSTER}
    if clusters:
        devices.update(
            name
            for name, document in declared.items()
            if name.group_kind == TALOS_MACHINE
            and (name.namespace, get_str(document.tree, "spec", "clusterRef", "name")) in clusters
        )
    return devices
