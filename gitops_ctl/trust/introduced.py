"""Builds the `Provenance` of an accepted revision: who introduced its authorising fields.

A consent that is not spent yet is looked at with the eyes of the newest policy (gitops.md, sections 4.4 and 4.6): the person must
still hold a role of the rule, the signature must still count, as many as the rule asks for must have stood behind it, and where
the rule asks for it somebody else must have introduced what the consent is about.  One that fails is listed as void, with the
reason; it authorises nothing and refuses no commit.
"""

from collections.abc import Iterable

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.documents.loader import Document, Place
from gitops_ctl.git.store import ObjectStore
from gitops_ctl.trust.chain import RangeRequest, VerdictCache, judge_at
from gitops_ctl.trust.changes import BlobDocuments, Change
from gitops_ctl.trust.file_history import FileHistory
from gitops_ctl.trust.introducers import Introducers
from gitops_ctl.trust.judge import Judge
from gitops_ctl.trust.lines import Lines
from gitops_ctl.trust.policies import Policies
from gitops_ctl.trust.provenance import Introduced, Provenance
from gitops_ctl.trust.rulebook import TrustPolicy
from gitops_ctl.trust.verbs import CONSENT_VERBS, SPEC, consented_fields, followed_fields


def provenance_of(
    store: ObjectStore,
    *,
    request: RangeRequest,
    commit: str,
    documents: Iterable[Document],
    cache: VerdictCache,
) -> Provenance:
    """Answers about one accepted commit.

    Args:
        store: the objects.
        request: under which the commit was accepted.
        commit: an accepted commit of the first-parent line.
        documents: those of the commit's tree that will be asked about.
        cache: of the source.

    Raises:
        NotFound: history is missing.
    """
    lines = Lines(store, root=request.root.commit, tip=commit)
    blobs = BlobDocuments(store, cache=cache.documents, policy_path=request.policy_path)
    newest = _policy_at(store, commit, request=request, cache=cache)
    judge = judge_at(
        store, request=request, cache=cache, lines=lines, revoked=newest.revoked if newest is not None else ()
    )
    builder = _Builder(store, judge=judge, lines=lines, blobs=blobs, newest=newest)
    for document in documents:
        builder.add(document, commit=commit)
    return Provenance(builder.fields, builder.void, frozenset(builder.lost), request.root.commit)


def last_change(store: ObjectStore, *, request: RangeRequest, document: Document, cache: VerdictCache) -> str | None:
    """The commit that gave a document of the tip its present content; None for what stood in the pinned root.

    Raises:
        NotFound: history is missing.
    """
    lines = Lines(store, root=request.root.commit, tip=request.tip)
    blobs = BlobDocuments(store, cache=cache.documents, policy_path=request.policy_path)
    policies = Policies(store, path=request.policy_path, cache=cache.policies)
    looks = Introducers(store, documents=blobs, lines=lines, policies=policies)
    return looks.of_field(document.id, "", path=document.file, commit=request.tip)


def _policy_at(store: ObjectStore, commit: str, *, request: RangeRequest, cache: VerdictCache) -> TrustPolicy | None:
    """None when it cannot be read: then nothing may have effects, and nothing is consented to."""
    try:
        return Policies(store, path=request.policy_path, cache=cache.policies).at(commit)
    except GitopsError:
        return None


class _Builder:
    """Collects the answers, document by document."""

    def __init__(
        self, store: ObjectStore, *, judge: Judge, lines: Lines, blobs: BlobDocuments, newest: TrustPolicy | None
    ) -> None:
        self.fields: dict[tuple[Place, str], Introduced] = {}
        self.void: dict[tuple[Place, str], str] = {}
        self.lost: set[tuple[Place, str]] = set()
        self._store = store
        self._judge = judge
        self._lines = lines
        self._newest = newest
        self._looks = Introducers(store, documents=blobs, lines=lines, policies=judge.policies)
        self._history = FileHistory(store, lines)

    def add(self, document: Document, *, commit: str) -> None:
        wanted = followed_fields(document.tree, kind=document.id.group_kind)
        for verb, pointer in wanted:
            found = self._introduced(document, verb=verb, pointer=pointer, commit=commit)
            if isinstance(found, str):
                self.void[(document.place, pointer)] = found
            else:
                self.fields[(document.place, pointer)] = found
        for verb, pointer in wanted:
            introduced = self.fields.get((document.place, pointer)) if verb in CONSENT_VERBS else None
            if introduced is not None and (reason := self._why_void(document, pointer, by=introduced)):
                del self.fields[(document.place, pointer)]
                self.void[(document.place, pointer)] = reason

    def _introduced(self, document: Document, *, verb: str, pointer: str, commit: str) -> Introduced | str:
        """Who introduced the value, or why nobody did."""
        if pointer == SPEC:
            # One spec per device is followed: a walk through history for each would cost devices times commits.
            commit = self._history.find_last_change(document.file)
        found = self._looks.at_field(document.id, pointer, path=document.file, commit=commit)
        if found is None:
            return "it stands there since the pinned root, so nobody introduced it"
        origin, path = found
        if verb in CONSENT_VERBS and path.rpartition("/")[0] != document.file.rpartition("/")[0]:
            # The same identity in another folder may be another object, of another cluster.
            return f"it was given in {origin} for {path}, in another folder: take it out, and write it again in a later commit"
        line = self._lines.line_of(origin)
        change = Change(path, verb, document.gvk.group_kind, document.id, (pointer,), "")
        person = self._judge.introducer(origin, near=line, change=change)
        if not person:
            self.lost.add((document.place, pointer))
            return f"the signature of {origin}, which introduced it, no longer counts"
        known = self._judge.policies.at(line.first_parent).people.get(person)
        return Introduced(
            commit=origin,
            person=person,
            verb=verb,
            kubernetes_user=known.kubernetes_user if known else f"gitops-ctl:{person}",
            at=self._store.commit(origin).committer_time,
            first_seen=self._judge.scope.first_seen(origin),
            judged=self._judge.persons_of(origin, near=line),
            counted=self._judge.counted_for(origin, line=line, change=change) if verb == "recover" else (),
        )

    def _why_void(self, document: Document, pointer: str, *, by: Introduced) -> str:
        """Why a consent does not count by the newest policy; empty when it does."""
        kind = document.gvk.group_kind
        policy = self._newest
        rule = policy.rule_for(path=document.file, verb=by.verb, kind=kind) if policy is not None else None
        if policy is None or rule is None:
            return f"the policy gives the verb {by.verb} to nobody any more; {by.person} introduced it in {by.commit}"
        if not policy.holds_role(by.person, rule.roles):
            return f"{by.person}, who introduced it in {by.commit}, holds no role of {rule} any more"
        counted = [person for person in by.judged if policy.holds_role(person, rule.roles)]
        if len(counted) < rule.threshold:
            return f"{rule} needs {rule.threshold} persons, and behind {by.commit} it counts {', '.join(counted)}"
        if not rule.is_distinct(by.verb):
            return ""
        for field in consented_fields(kind, pointer, verb=by.verb):
            authors = self._authors(document, field)
            if not authors or by.person in authors:
                who = by.person if authors else "nobody since the pinned root"
                return (
                    f"{by.person} introduced it in {by.commit}, and {field} was introduced by {who}; "
                    f"{rule} asks for two persons"
                )
        return ""

    def _authors(self, document: Document, field: str) -> frozenset[str]:
        """Who wrote the value of a field; nobody as soon as one of them is not known."""
        origins = self._looks.blended_into(document.id, field, path=document.file, commit=self._lines.tip)
        people = frozenset(
            self._judge.introducer(
                origin,
                near=self._lines.line_of(origin),
                change=Change(path, "edit", document.gvk.group_kind, document.id, (field,), ""),
            )
            for origin, path in origins.items()
            if not self._judge.is_by_forge(origin)
        )
        return frozenset() if "" in people else people
