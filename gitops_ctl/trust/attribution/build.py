"""Build the `Provenance` of an accepted revision: who introduced each authorizing field.

An unspent consent is re-evaluated against the newest policy. The person must still have a role of the rule, the
signature must still be valid, the threshold must be met, and, if the rule requires it, a different person must have
introduced the consented change. A consent that fails is listed as void with the reason. It authorizes nothing, but
rejects no commit.
"""

from collections.abc import Iterable
from dataclasses import replace

from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE, CONFIG_GROUP, DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.loader import Document, DocumentKey
from gitops_ctl.trust.attribution.file_history import FileHistory
from gitops_ctl.trust.attribution.introducers import IntroducerFinder
from gitops_ctl.trust.attribution.patch_removals import RemovalFinder
from gitops_ctl.trust.chain import RangeRequest, VerdictCache, build_verifier
from gitops_ctl.trust.changes.classify import BlobDocuments, ClassifiedChange
from gitops_ctl.trust.changes.model import SPEC
from gitops_ctl.trust.changes.verbs import CONSENT_VERBS, get_consented_fields, list_tracked_fields
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.provenance import FieldOrigin, Provenance
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph


def build_provenance(
    store: ObjectStore,
    *,
    request: RangeRequest,
    commit: str,
    documents: Iterable[Document],
    cache: VerdictCache,
) -> Provenance:
    """Return who introduced each authorizing field of the documents at an accepted commit, and which fields are void.

    Args:
        store: the object store.
        request: the request under which the commit was accepted.
        commit: an accepted first-parent commit.
        documents: the commit's documents that will be queried.
        cache: the source's cache.

    Raises:
        NotFound: history is missing.
        CommitRefused: pending, if the evidence of an adopted commit must be read first.
    """
    store = follow_recoveries(store, root=request.root.commit, accepted=commit, cache=cache.recoveries)
    graph = MergeGraph(store, root=request.root.commit, tip=commit)
    blobs = BlobDocuments(store, cache=cache.documents, policy_path=request.policy_path)
    newest = _find_policy(store, commit, request=request, cache=cache)
    verifier = build_verifier(
        store, request=request, cache=cache, graph=graph, revoked=newest.revoked if newest is not None else ()
    )
    verifier.scope = replace(verifier.scope, is_accepted=True)
    scope = (request.root.commit, request.policy_path)
    known = cache.origins.get(scope) or {}
    introducers = IntroducerFinder(store, documents=blobs, graph=graph, policies=verifier.policies, known=known)
    builder = _Builder(store, verifier=verifier, graph=graph, introducers=introducers, newest=newest)
    documents = list(documents)
    for document in documents:
        builder.add(document, commit=commit)
    cache.origins.put(scope, introducers.found)

    finder = RemovalFinder(store, blobs, graph, verifier, searched=cache.removals.get(scope) or {})
    removals = dict(finder.find(documents, builder.fields))
    cache.removals.put(scope, finder.searched)
    return Provenance(builder.fields, builder.void, frozenset(builder.lost), request.root.commit, removals=removals)


def find_last_change(
    store: ObjectStore, *, request: RangeRequest, document: Document, cache: VerdictCache
) -> str | None:
    """Return the commit that gave a document its content at the tip; None if it is unchanged since the pinned root.

    Raises:
        NotFound: history is missing.
    """
    store = follow_recoveries(store, root=request.root.commit, accepted=request.tip, cache=cache.recoveries)
    graph = MergeGraph(store, root=request.root.commit, tip=request.tip)
    blobs = BlobDocuments(store, cache=cache.documents, policy_path=request.policy_path)
    policies = PolicyReader(store, path=request.policy_path, cache=cache.policies)
    introducers = IntroducerFinder(store, documents=blobs, graph=graph, policies=policies)
    return introducers.find_commit(document.id, "", path=document.file, commit=request.tip)


def _find_policy(store: ObjectStore, commit: str, *, request: RangeRequest, cache: VerdictCache) -> TrustPolicy | None:
    """Return the policy, or None if it is unreadable, in which case no consent counts."""
    try:
        return PolicyReader(store, path=request.policy_path, cache=cache.policies).get(commit)
    except GitopsError:
        return None


class _Builder:
    """Collects, one document at a time, who introduced each authorizing field and which fields are void."""

    def __init__(
        self,
        store: ObjectStore,
        *,
        verifier: CommitVerifier,
        graph: MergeGraph,
        introducers: IntroducerFinder,
        newest: TrustPolicy | None,
    ) -> None:
        self.fields: dict[tuple[DocumentKey, str], FieldOrigin] = {}
        self.void: dict[tuple[DocumentKey, str], str] = {}
        self.lost: set[tuple[DocumentKey, str]] = set()
        self._store = store
        self._verifier = verifier
        self._graph = graph
        self._newest = newest
        self._introducers = introducers
        self._history = FileHistory(store, graph)

    def add(self, document: Document, *, commit: str) -> None:
        fields = list_tracked_fields(document.tree, kind=document.id.group_kind)
        for verb, pointer in fields:
            result = self._find_introduction(document, verb=verb, pointer=pointer, commit=commit)
            if isinstance(result, str):
                self.void[(document.place, pointer)] = result
            else:
                self.fields[(document.place, pointer)] = result
        for verb, pointer in fields:
            introduced = self.fields.get((document.place, pointer)) if verb in CONSENT_VERBS else None
            if introduced is not None and (reason := self._check_consent(document, pointer, introduction=introduced)):
                del self.fields[(document.place, pointer)]
                self.void[(document.place, pointer)] = reason

    def _find_introduction(self, document: Document, *, verb: str, pointer: str, commit: str) -> FieldOrigin | str:
        """Return the origin of a value, or as a string the reason why it has none."""
        if pointer == SPEC:
            # One spec per device is followed: a walk through history for each would cost devices times commits.
            commit = self._history.find_last_change(document.file)
        result = self._introducers.find_origin(document.id, pointer, path=document.file, commit=commit)
        if result is None:
            return "it has not changed since the pinned root, so it has no introducer"
        origin, path = result
        if verb in CONSENT_VERBS and path.rpartition("/")[0] != document.file.rpartition("/")[0]:
            # The same identity in another directory may be a different object in another cluster.
            return (
                f"it was given in {origin} for {path}, in another directory: remove it, and add it again in a later "
                "commit"
            )

        step = self._graph.find_step(origin)
        trail = [origin]
        if pointer == SPEC and document.id.group == CONFIG_GROUP and self._traces_merges(document, step):
            trail = self._trace_merged_spec(document, origin, path=path, step=step)
            origin = next((merge for merge in trail[:-1] if not self._is_clean_merge(merge, step)), trail[-1])

        change = ClassifiedChange(path, verb, document.gvk.group_kind, document.id, (pointer,), "")
        person = self._verifier.find_introducer(origin, near=step, change=change)
        if not person:
            self.lost.add((document.place, pointer))
            return f"the signature of {origin}, which introduced it, no longer counts"
        account = self._verifier.policies.get(step.first_parent).people.get(person)
        return FieldOrigin(
            commit=trail[-1],
            person=person,
            verb=verb,
            kubernetes_user=account.kubernetes_user if account else f"gitops-ctl:{person}",
            at=self._store.commit(origin).committer_time,
            first_seen=self._verifier.scope.first_seen(origin),
            principals=self._verifier.list_persons(origin, near=step),
            counted=self._verifier.list_counted(origin, step=step, change=change) if verb == "recover" else (),
        )

    def _traces_merges(self, document: Document, step: MainlineStep) -> bool:
        """Return False for history that release 0.2.0 could have accepted.

        There, a spec that the forge combined has no signer, and is not written. An upgrade must not start that write.
        """
        policy = self._verifier.policies.get(step.first_parent)
        if policy.allows_branch_updates or (policy.requires_review and policy.has_forge):
            return True
        if document.id.kind not in DRIVER_BY_CONFIG_KIND:
            return False  # the resolved file of a network controller never had a digest
        is_resolved = bool(get_str(document.tree, "metadata", "annotations", ANNOTATION_NAC_SOURCE))
        return is_resolved and not get_str(document.tree, "spec", "modelSource", "digest")

    def _trace_merged_spec(self, document: Document, origin: str, *, path: str, step: MainlineStep) -> list[str]:
        """Return `origin` and, if it is a merge, the commits that lead from it to the branch's own change of the spec.

        A merged spec counts for that last commit. Its device then has the canary, the waves and the halt of the other
        devices of that change, instead of being written at once as the only device of the merge.
        """
        trail = [origin]
        while len(parents := self._store.links(trail[-1]).parents) > 1:
            sides = (
                self._introducers.find_commit(document.id, SPEC, path=path, commit=parent)
                for parent in parents
                if parent in step and find_entry(self._store, self._store.links(parent).tree, path)
            )
            earlier = next((side for side in sides if side is not None and side in step), None)
            if earlier is None:
                break
            trail.append(earlier)
        return trail

    def _is_clean_merge(self, merge: str, step: MainlineStep) -> bool:
        """Return True for an approval or a forge's merge. Those are accepted only without changes of their own."""
        is_approval = merge == step.tip and self._verifier.policies.get(step.first_parent).requires_review
        return is_approval or self._verifier.is_by_forge(merge)

    def _check_consent(self, document: Document, pointer: str, *, introduction: FieldOrigin) -> str:
        """Return why a consent is void under the newest policy, or an empty string."""
        kind = document.gvk.group_kind
        policy = self._newest
        rule = policy.find_rule(path=document.file, verb=introduction.verb, kind=kind) if policy is not None else None
        if policy is None or rule is None:
            return (
                f"the policy no longer grants the verb {introduction.verb} to anyone; {introduction.person} "
                f"introduced it in {introduction.commit}"
            )
        if not policy.has_role(introduction.person, rule.roles):
            return f"{introduction.person}, who introduced it in {introduction.commit}, no longer has a role of {rule}"
        counted = [person for person in introduction.principals if policy.has_role(person, rule.roles)]
        if len(counted) < rule.threshold:
            return f"{rule} requires {rule.threshold} people, but {introduction.commit} has only {', '.join(counted)}"
        if not rule.is_distinct(introduction.verb):
            return ""
        for field in get_consented_fields(kind, pointer, verb=introduction.verb):
            authors = self._find_authors(document, field)
            if not authors or introduction.person in authors:
                who = introduction.person if authors else "nobody since the pinned root"
                return (
                    f"{introduction.person} introduced it in {introduction.commit}, and {field} was introduced "
                    f"by {who}; {rule} requires two different people"
                )
        return ""

    def _find_authors(self, document: Document, field: str) -> frozenset[str]:
        """Return the authors of a field's value, or an empty set if any of them is unknown."""
        origins = self._introducers.find_merged_origins(document.id, field, path=document.file, commit=self._graph.tip)
        people = frozenset(
            person
            for origin, path in origins.items()
            if not self._verifier.is_by_forge(origin)
            for person in self._verifier.find_writers(
                origin,
                near=self._graph.find_step(origin),
                change=ClassifiedChange(path, "edit", document.gvk.group_kind, document.id, (field,), ""),
            )
        )
        return frozenset() if "" in people else people
