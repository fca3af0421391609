"""Verify a range of commits, and trace who introduced each value (the provenance), which Syncs need.

This runs in a worker thread. The store is opened and closed here, and only values are returned. `ObjectStore` and
`VerdictCache` are not thread-safe; the caller runs one reconcile per source at a time.
"""

from collections import UserDict
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.repository.clones.layout import has_missing_pack
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import TreeLimits, find_entry
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.git.source.emergencies import update_emergencies
from gitops_ctl.trust.attribution.build import build_provenance
from gitops_ctl.trust.attribution.input_history import InputHistoryCache
from gitops_ctl.trust.authority.revision import open_audit
from gitops_ctl.trust.chain import RangeRequest, RangeVerdict, RefusedCommit, VerdictCache, judge_range
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.provenance import Provenance
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.review_evidence import collect_used_evidence
from gitops_ctl.trust.verify.reviews import Review, ReviewEvidence


@dataclass(frozen=True, slots=True)
class VerificationResult:
    """The verdict on a ref's tip, with the accepted revision's tree and who introduced its values.

    `tree` is empty if no revision is accepted, or if the clone lacks it.
    """

    verdict: RangeVerdict
    tag: str | None = None
    tree: str = ""
    provenance: Provenance = field(default_factory=Provenance)
    counted: Mapping[str, tuple[tuple[str, Review], ...]] = field(default_factory=dict)
    """The (person, review) pairs that counted, for each accepted forge merge that needed evidence."""
    needed: frozenset[str] | None = None
    """The merges whose evidence the provenance rests on; None if there is no provenance."""
    has_resolved_files: bool = False
    """The accepted revision has a document that `nac resolve` wrote; False if there is no provenance."""


@dataclass(slots=True)
class SourceCaches:
    """The disposable caches that a source keeps between reconciles."""

    verdicts: VerdictCache
    documents: DocumentCache
    provenance: Provenance | None = None
    """The last computed provenance."""
    provenance_range: tuple[str, str] = ("", "")
    """The pinned root and the commit for which it was computed."""
    needed: frozenset[str] = frozenset()
    """The merges whose evidence it rests on."""
    has_resolved_files: bool = False
    policy: TrustPolicy | None = None
    """The trust policy of the accepted revision."""
    policy_blob: str = ""
    history: InputHistoryCache = field(init=False)

    def __post_init__(self) -> None:
        self.history = InputHistoryCache(self.verdicts)


class _RecordingEvidence(UserDict[str, ReviewEvidence]):
    """A mapping from merge commit to review evidence that records in `used` which keys are read."""

    def __init__(self, evidence: Mapping[str, ReviewEvidence]) -> None:
        super().__init__()
        self.data = dict(evidence)
        self.used: set[str] = set()

    def __getitem__(self, merge: str) -> ReviewEvidence:
        evidence = self.data[merge]
        self.used.add(merge)
        return evidence


def has_commits(path: Path, *commits: str) -> bool:
    """Return True if the bare repository exists and has the commits."""
    if not (path / "HEAD").exists():
        return False
    with ObjectStore.open(path) as store:
        return all(store.contains(commit) for commit in commits)


def is_intact(path: Path, *commits: str) -> bool:
    """Return True if the repository has the commits and has lost no pack."""
    return not has_missing_pack(path) and has_commits(path, *commits)


def verify_source(path: Path, *, request: RangeRequest, caches: SourceCaches, limits: TreeLimits) -> VerificationResult:
    """Verify the requested commits in a clone, and return the verdict with the accepted revision's tree.

    At most the request's limit of commits is verified. If the accepted revision may have effects, the result also says
    who introduced each of its values.

    Args:
        path: the bare repository.
        request: the range to verify.
        caches: the source's caches.
        limits: the limits for tree walks, from `spec.limits`.

    Raises:
        Refused: the clone is damaged, or the tree exceeds the limits.
    """
    with ObjectStore.open(path) as store:
        verdict = judge_range(store, request=request, cache=caches.verdicts)
        accepted = verdict.accepted
        if accepted is None or not store.contains(accepted):
            return VerificationResult(verdict, request.tag)

        # From here on, both have the whole record of emergencies. The planner reads it from the provenance.
        tree = store.links(accepted).tree
        emergencies = update_emergencies(store, request, verdict)
        verdict = replace(verdict, emergencies=emergencies)
        request = replace(request, emergencies=emergencies)

        if not verdict.effects_allowed:
            # Provenance is not needed now, and under a new root there may be no history to trace it along.
            return VerificationResult(verdict, request.tag, tree)

        _remember_policy(store, tree, request.policy_path, caches)
        counted = collect_used_evidence(store, accepted, request=request, caches=caches.verdicts)

        # Trace who introduced each value. That may need the reviews of an older pull request.
        try:
            provenance = _trace_provenance(store, accepted, tree=tree, request=request, caches=caches, limits=limits)
        except CommitRefused as error:
            if not error.details.needs_inspection:
                raise
            return VerificationResult(_build_pending_verdict(verdict, error), request.tag, tree, counted=counted)

        return VerificationResult(
            verdict, request.tag, tree, provenance, counted, caches.needed, caches.has_resolved_files
        )


def _remember_policy(store: ObjectStore, tree: str, path: str, caches: SourceCaches) -> None:
    entry = find_entry(store, tree, path)
    if entry is not None and entry.id != caches.policy_blob:
        caches.policy = load_policy(store.blob(entry.id), path=path)
        caches.policy_blob = entry.id


def _build_pending_verdict(verdict: RangeVerdict, error: CommitRefused) -> RangeVerdict:
    """Return the verdict as pending and without effects, because `error` asks for a pull request's reviews.

    Without them, a value would have no known author, and that person's approvals would be withdrawn.
    """
    message = f"{error.message}; {error.hint}"
    refused = RefusedCommit(error.commit, error.reason, "", "", "", error.hint, message, merge=error.details.merge)
    return replace(verdict, verdict=error.reason, refused=refused, pending=True, effects_allowed=False, message=message)


def _trace_provenance(
    store: ObjectStore,
    commit: str,
    *,
    tree: str,
    request: RangeRequest,
    caches: SourceCaches,
    limits: TreeLimits,
) -> Provenance:
    root = request.root.commit
    if caches.provenance is not None and caches.provenance_range == (root, commit):
        return caches.provenance

    document_set = load_set(store, tree=tree, cache=caches.documents, tree_limits=limits)
    documents = (*document_set.documents, *document_set.duplicates, *document_set.unrendered)

    # Record which reviews the trace and the audit read, because those must be kept.
    evidence = _RecordingEvidence(request.reviews)
    recording = replace(request, reviews=evidence)
    provenance = build_provenance(store, request=recording, commit=commit, documents=documents, cache=caches.verdicts)
    history = partial(caches.history.open, store, request=recording, commit=commit)
    audit = open_audit(
        store, document_set, cache=caches.documents, policy_path=request.policy_path, open_history=history
    )
    authority = audit.audit()

    caches.provenance = replace(provenance, request=request, authority=authority)
    caches.provenance_range = (root, commit)
    caches.needed = frozenset(evidence.used)
    caches.has_resolved_files = any(
        get_str(document.tree, "metadata", "annotations", ANNOTATION_NAC_SOURCE) for document in documents
    )

    # The first run may read a long history, which must not fill the cache of the Syncs. Later commits change files
    # that the Syncs have parsed or soon will, and those of a whole fleet do not fit into the verifier's own cache.
    caches.verdicts.documents = caches.documents
    return caches.provenance
