"""Verify the signature of one commit, and authorize its changes against the trust policy.

The policy of the commit's parent must allow it. A merged commit must also be allowed by the policy of the merge's first
parent. A parent below the pinned root was never verified, so the root's policy is used instead.

The principal, whose roles are checked, is the signer. For a proposer's commit, it is the principal of the merge that
brings it in. For a commit that the forge signed, it is the reviewers of the pull request (see `adoption`).
A proposer's commit that writes the resolved files for other people's data has further rules (see `completion`).

If the policy requires review, a first-parent commit must also be approved or a plain revert (see `second_person`),
unless it is an emergency (see `trust.emergency`).
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import product

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.objects import RawCommit
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry
from gitops_ctl.documents.loader import Document
from gitops_ctl.trust.attribution.introducers import IntroducerFinder
from gitops_ctl.trust.changes.classify import BlobDocuments, ClassifiedChange, classify_changes
from gitops_ctl.trust.changes.fast_path import FastPath
from gitops_ctl.trust.changes.lookalike_paths import reject_lookalikes
from gitops_ctl.trust.changes.model import WHOLE
from gitops_ctl.trust.changes.verbs import CONSENT_KIND, get_authorized_fields, get_field_verb
from gitops_ctl.trust.emergency.declaration import read_ratified_commit
from gitops_ctl.trust.emergency.rule import EmergencyRule
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused, RuleDecision, VerifiedCommit, to_commit_error
from gitops_ctl.trust.verify import adoption, completion
from gitops_ctl.trust.verify.authorize import Authors, PolicyView, authorize_change
from gitops_ctl.trust.verify.branch_update import authorize_merge_or_update
from gitops_ctl.trust.verify.consent import ConsentContext, Introduction, find_consenting_people, is_uninterrupted
from gitops_ctl.trust.verify.forge_merge import (
    build_unclean_merge_error,
    require_reviewed,
)
from gitops_ctl.trust.verify.merge_changes import list_merge_changes
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.reviews import list_reviewers
from gitops_ctl.trust.verify.scope import DataAuthors, Principal, VerificationScope
from gitops_ctl.trust.verify.second_person import StepApproval
from gitops_ctl.trust.verify.signers import VerificationTimes, verify_signer

MERGE_HINT = "merge it, don't fast-forward"


class CommitVerifier:
    """Verifies the signatures of commits, and authorizes their changes against the trust policy.

    Args:
        store: the object store, which is only read.
        scope: the settings of the verification run.
        policies: the policy of each commit.
        documents: loads the documents in a file.
        graph: the merge structure of the history.
        fast_path: skips parsing for ordinary changes. Pass None to get decisions for every commit.
    """

    def __init__(
        self,
        store: ObjectStore,
        *,
        scope: VerificationScope,
        policies: PolicyReader,
        documents: BlobDocuments,
        graph: MergeGraph,
        fast_path: FastPath | None = None,
    ) -> None:
        self.scope = scope
        self.policies = policies
        self._store = store
        self._documents = documents
        self._graph = graph
        self._fast_path = fast_path
        self._signers: LruCache[tuple[str, str], Signer] = LruCache(256)
        self._merging_principals: tuple[str, dict[str, Principal]] = ("", {})
        self._completions: LruCache[tuple[str, str], tuple[VerificationScope, Principal]] = LruCache(256)
        self._approval: StepApproval | None = None

    def verify(self, commit: str, *, step: MainlineStep) -> VerifiedCommit:
        """Check the signature and permissions of `step.tip` or a commit it merges. Its parents must be verified.

        Raises:
            CommitRefused: its code is the verdict, which may be pending.
        """
        principal = None
        try:
            raw = self._store.commit(commit)
            if not raw.parents:
                raise Refused("it has no parent, which only the pinned root may", code=ErrorCode.MALFORMED_OBJECT)

            # Verify the signature, and find who answers for the commit: its signer, merger or reviewers.
            principal = self._resolve_principal(raw, step=step)

            # The policy from before the commit must allow those people every change.
            paths = self._list_path_changes(raw)
            if principal.data_authors and len(raw.parents) > 1:
                paths = completion.compare_with_main(self._store, raw, paths)
            reject_lookalikes(paths, policy_path=self.scope.policy_path)
            decisions = self._authorize_paths(raw, principal=principal, paths=paths, step=step)

            # The policy that it leaves behind will judge the next commit.
            self._require_valid_policy(raw)

            verified = VerifiedCommit(
                commit=raw.id,
                owner=principal.owner,
                fingerprint=principal.fingerprint,
                persons=principal.persons,
                first_seen=self.scope.first_seen(raw.id),
                decisions=decisions,
            )

            # A commit of the main branch may also need the approval of a second person.
            if raw.id == step.tip:
                require = partial(self.get_approval(step).require, own_changes=paths, fast_path=self._fast_path)
                verified = self.build_emergency_rule(step).apply(verified, require_approval=require)
            return verified
        except CommitRefused as error:
            if principal is not None:
                _name_signer(error, principal)
            raise
        except GitopsError as error:
            if error.code is ErrorCode.REPOSITORY_DAMAGED:
                raise
            raise to_commit_error(error, commit=commit) from error

    def get_principal(self, commit: str, *, step: MainlineStep) -> Principal:
        """Return who must be authorized for a commit (its signer, merger or reviewers), without checking its changes.

        Raises:
            CommitRefused: the commit has no acceptable signature, or is a proposer's commit that nobody else merged.
        """
        return self._resolve_principal(self._store.commit(commit), step=step)

    def _resolve_principal(self, raw: RawCommit, *, step: MainlineStep) -> Principal:
        own = self._identify_signer(raw, step=step)
        if own.owner.kind is OwnerKind.FORGE and len(raw.parents) == 1:
            return self._find_adopters(own, raw, step=step)
        if own.owner.kind is OwnerKind.PROPOSER and completion.is_marked(raw):
            return self._find_completion_principal(own, raw, step=step)
        if own.owner.kind is OwnerKind.PROPOSER:
            merger = self._find_merging_principal(raw.id, step=step)
            return replace(merger, owner=own.owner, fingerprint=own.fingerprint)
        return own

    def _find_completion_principal(self, own: Principal, raw: RawCommit, *, step: MainlineStep) -> Principal:
        """Cached, because each device of the commit asks for it, and it reads the whole branch."""
        known = self._completions.get((raw.id, step.tip))
        if known is not None and known[0] is self.scope:
            return known[1]

        reader = completion.CompletionReader(
            self._store,
            self._graph,
            self.scope,
            identify=lambda raw, step: self._identify_signer(raw, step=step),
            get_principal=lambda raw, step: self._resolve_principal(raw, step=step),
            list_changes=lambda raw, step: self._classify(self._list_path_changes(raw), step=step),
        )
        principal = reader.build_principal(raw, own, step=step)
        self._completions.put((raw.id, step.tip), (self.scope, principal))
        return principal

    def _find_adopters(self, own: Principal, raw: RawCommit, *, step: MainlineStep) -> Principal:
        """Return the reviewers as those who authorize a forge-signed non-merge commit, or `own` if they may not."""
        policies = self._list_key_policies(raw, step=step)
        if not adoption.is_adoptable(raw.id, step=step, policy=policies[-1]):
            return own
        merger = self._identify_signer(self._store.commit(step.tip), step=step)
        if merger.owner.kind is not OwnerKind.FORGE:
            return own

        evidence = self.scope.reviews.get(step.tip)
        views = adoption.build_adoption_views(evidence, policies=policies)
        if signer := adoption.get_recovery_signer(evidence, parent=raw.parents[0]):
            views += tuple(PolicyView(policy, (signer,)) for policy in policies)
        return replace(own, views=views, effective_commit=step.tip, is_adopted=True)

    def _identify_signer(self, raw: RawCommit, *, step: MainlineStep) -> Principal:
        """Verify the signature under each applicable policy, and return its key's owner and the people to authorize."""
        policies = self._list_key_policies(raw, step=step)
        signers = [self.get_signer(raw, policy=policy) for policy in policies]
        kinds = {signer.key.owner.kind for signer in signers}
        if len(kinds) > 1:
            raise _build_denial(raw.id, "the key belongs to a person in only one of the two policies that apply")

        owner = signers[-1].key.owner
        views: tuple[PolicyView, ...] = ()
        if owner.kind is OwnerKind.PERSON:
            views = tuple(
                PolicyView(policy, (signer.key.owner.name,)) for policy, signer in zip(policies, signers, strict=True)
            )
        elif owner.kind is OwnerKind.FORGE:
            views = self._build_review_views(raw, policies=policies)
        return Principal(owner, signers[-1].fingerprint, views, raw.id)

    def _find_merging_principal(self, commit: str, *, step: MainlineStep) -> Principal:
        """Return who must be authorized for a proposer's commit: the same as for the nearest merge by a non-proposer.

        Chains of proposer merges can be arbitrarily long, so the search is iterative and memoized.
        """
        if self._merging_principals[0] != step.tip:
            self._merging_principals = (step.tip, {})
        known = self._merging_principals[1]

        chain = [commit]
        while chain[-1] not in known:
            if chain[-1] == step.tip:
                owner = self._identify_signer(self._store.commit(step.tip), step=step).owner
                raise _build_denial(step.tip, f"a commit by {owner} counts only through a merge", hint=MERGE_HINT)
            merge = step.merged_by[chain[-1]]
            principal = self._identify_signer(self._store.commit(merge), step=step)
            if principal.owner.kind is not OwnerKind.PROPOSER:
                known[chain[-1]] = principal
            else:
                chain.append(merge)

        result = known[chain[-1]]
        known.update(dict.fromkeys(chain, result))
        return result

    def get_signer(self, raw: RawCommit, *, policy: TrustPolicy) -> Signer:
        """Verify a commit's signature against one policy and return its signer, or raise CommitRefused. Cached."""
        known = self._signers.get((raw.id, policy.digest))
        if known is not None:
            return known

        times = VerificationTimes(at=self.scope.first_seen(raw.id), now=self.scope.now)
        planned = self.scope.drafts.get(raw.id)
        signer = verify_signer(
            self._store, raw, policy=policy, revoked=self.scope.revoked, times=times, planned=planned
        )
        return self._signers.put((raw.id, policy.digest), signer)

    def get_approval(self, step: MainlineStep) -> StepApproval:
        """Return the approval of a first-parent commit. The last one is cached, because each change may ask for it."""
        known = self._approval
        if known is None or known.step is not step or known.scope is not self.scope:
            policy = self.policies.get(step.first_parent)
            get_principal = partial(self.get_principal, step=step)
            known = StepApproval(self._store, self._documents, self.scope, step, policy, get_principal)
            self._approval = known
        return known

    def build_emergency_rule(self, step: MainlineStep) -> EmergencyRule:
        """Return the rule that says whether a first-parent commit is an emergency."""
        policy = self.policies.get(step.first_parent)
        return EmergencyRule(self._store, self._documents, self._graph, self.scope, step, policy, self.get_principal)

    def _is_allowed_by_fast_path(self, raw: RawCommit, *, principal: Principal, paths: Sequence[PathChange]) -> bool:
        if self._fast_path is None or principal.owner.kind is not OwnerKind.PERSON or len(raw.parents) != 1:
            return False
        return self._fast_path.allows(paths, views=principal.views)

    def _authorize_paths(
        self, raw: RawCommit, *, principal: Principal, paths: Sequence[PathChange], step: MainlineStep
    ) -> tuple[RuleDecision, ...]:
        """Find the verbs that the changed files need, and require them. The fast path returns no decisions."""
        if self._is_allowed_by_fast_path(raw, principal=principal, paths=paths):
            return ()

        changes: Sequence[ClassifiedChange] = self._classify(paths, step=step)

        # The keys of a forge and of a proposer have further limits.
        if principal.is_adopted:
            policy = principal.views[-1].policy
            adoption.require_reviewed_content(self._store, raw.id, step=step, policy=policy, scope=self.scope)
        elif principal.owner.kind is OwnerKind.FORGE:
            return self._authorize_forge_merge(raw, changes=changes, step=step)
        if principal.owner.kind is OwnerKind.PROPOSER:
            self._require_proposer_paths(raw, step=step, changes=changes)
        if principal.data_authors:
            completion.list_named_authors(principal, scope=self.scope)  # until they are known, the verdict is pending
            changes = completion.drop_carried_settings(self._store, raw, changes, partial(self._classify, step=step))
            main_policy = self.policies.get(step.first_parent)
            completion.require_authorized_authors(raw, principal, changes, step=step, policy=main_policy)

        return self._authorize_changes(raw, principal=principal, changes=changes, step=step)

    def _classify(self, paths: Sequence[PathChange], *, step: MainlineStep) -> tuple[ClassifiedChange, ...]:
        return classify_changes(
            self._documents,
            paths,
            policy_path=self.scope.policy_path,
            policy=self.policies.get(step.first_parent),
            judges_removals=self.scope.are_removals_judged(step.tip),
        )

    def _list_key_policies(self, raw: RawCommit, *, step: MainlineStep) -> tuple[TrustPolicy, ...]:
        """Return the policies that must list the signing key: a merged commit's parent's, then the main line's."""
        main = self.policies.get(step.first_parent)
        if raw.id == step.tip or not raw.parents:
            return (main,)
        own = self._get_parent_policy(raw.parents[0], step=step)
        return (main,) if own.digest == main.digest else (own, main)

    def _get_parent_policy(self, parent: str, *, step: MainlineStep) -> TrustPolicy:
        return self.policies.get(parent if parent in step.rooted else self.scope.root)

    def _build_review_views(self, raw: RawCommit, *, policies: Iterable[TrustPolicy]) -> tuple[PolicyView, ...]:
        """Pair each policy with the valid reviewers of a forge's merge, none if unread. A non-merge gets no views."""
        if len(raw.parents) < 2:
            return ()

        evidence = self.scope.reviews.get(raw.id)
        head = raw.parents[1]
        return tuple(
            PolicyView(
                policy,
                list_reviewers(evidence, policy=policy, head=head) if evidence else (),
                by_reviews=True,
                head=head,
            )
            for policy in policies
        )

    def _list_path_changes(self, raw: RawCommit) -> tuple[PathChange, ...]:
        first = self._store.links(raw.parents[0]).tree
        if len(raw.parents) == 1:
            return tuple(diff_trees(self._store, first, raw.tree))
        return list_merge_changes(
            self._store,
            parents=raw.parents,
            tree=raw.tree,
            documents=self._documents,
            policy_path=self.scope.policy_path,
        )

    def _authorize_forge_merge(
        self, raw: RawCommit, *, changes: Collection[ClassifiedChange], step: MainlineStep
    ) -> tuple[RuleDecision, ...]:
        if len(raw.parents) < 2:
            raise adoption.build_unadoptable_error(raw.id, step=step, policy=self.policies.get(step.first_parent))
        if changes:
            raise build_unclean_merge_error(self._store, raw, paths=[change.path for change in changes])
        return (RuleDecision(ClassifiedChange("", "merge", None, None, (), ""), "merges.forgeKeys", ()),)

    def _authorize_changes(
        self, raw: RawCommit, *, principal: Principal, changes: Collection[ClassifiedChange], step: MainlineStep
    ) -> tuple[RuleDecision, ...]:
        views = require_reviewed(raw.id, principal=principal, changes=changes, scope=self.scope)
        history = _CommitHistory(self, raw, principal=principal, step=step)
        main_policy = self.policies.get(step.first_parent)

        # Each policy that applies must allow the commit. The decisions of the last one are returned.
        decisions: list[RuleDecision] = []
        for view in views:
            decisions = authorize_merge_or_update(self._store, raw, view=view, step=step, main_policy=main_policy)
            decisions += [authorize_change(change, view=view, history=history, commit=raw.id) for change in changes]
            if not decisions and not any(view.policy.has_any_role(person) for person in view.persons):
                raise _build_denial(raw.id, f"{', '.join(view.persons)} has no role in the policy")

        # The second parent of a completing merge is on the main branch, whose policy has just been applied.
        if len(raw.parents) > 1 and changes and not principal.data_authors:
            self._authorize_by_second_parent(raw, principal=principal, changes=changes, step=step)
        return tuple(decisions)

    def _authorize_by_second_parent(
        self, raw: RawCommit, *, principal: Principal, changes: Collection[ClassifiedChange], step: MainlineStep
    ) -> None:
        """Authorize a merge's own changes against its second parent's policy too."""
        if principal.owner.kind is not OwnerKind.PERSON:
            raise _build_denial(raw.id, f"a merge by {principal.owner} is not clean", hint="merge it as a person")

        policy = self._get_parent_policy(raw.parents[1], step=step)
        if any(policy.digest == view.policy.digest for view in principal.views):
            return

        signer = self.get_signer(raw, policy=policy)
        if signer.key.owner.kind is not OwnerKind.PERSON:
            raise _build_denial(raw.id, "the key does not belong to a person in the policy of the second parent")

        view = PolicyView(policy, (signer.key.owner.name,))
        history = _CommitHistory(self, raw, principal=principal, step=step)
        for change in changes:
            authorize_change(change, view=view, history=history, commit=raw.id)

    def _require_proposer_paths(
        self, raw: RawCommit, *, step: MainlineStep, changes: Iterable[ClassifiedChange]
    ) -> None:
        for policy in self._list_key_policies(raw, step=step):
            owner = self.get_signer(raw, policy=policy).key.owner
            paths = policy.proposers[owner.name].paths
            for change in changes:
                if not read_ratified_commit(change.path) and not any(glob.matches(change.path) for glob in paths):
                    hint = f"add the file to the `paths` of {owner.name}, under `proposers` in {policy.path}"
                    raise _build_denial(raw.id, f"{owner} may not propose a change of {change.path}", hint=hint)

    def _require_valid_policy(self, raw: RawCommit) -> None:
        """Require a changed policy to be valid, even if it comes from a merged branch."""
        if self.policies.get_blob_id(raw.parents[0]) != self.policies.get_blob_id(raw.id):
            self.policies.get(raw.id)

    def find_consenters(
        self, raw: RawCommit, *, principal: Principal, step: MainlineStep, change: ClassifiedChange
    ) -> frozenset[str]:
        """Return the people who committed an unexpired, unused Consent for this exact change beforehand."""
        parents = self._store.links(principal.effective_commit).parents
        blob = change.blob
        if principal.effective_commit != raw.id:  # for a proposer's commit, the consent applies to the merge
            entry = find_entry(self._store, self._store.links(principal.effective_commit).tree, change.path)
            blob = entry.id if entry is not None else "0" * 40
        finder = self._build_finder()

        def trace_consent(consent: Document, commit: str) -> Introduction | None:
            # Trace the document, not the file: moving it or removing its neighbors is not consent.
            trail = finder.trace(consent.id, WHOLE, path=consent.file, commit=commit)
            if not trail or not is_uninterrupted(
                self._store, consent=consent, trail=trail, trusted=step.first_parent, documents=self._documents
            ):
                return None
            origin, path = trail[-1]
            consent_change = ClassifiedChange(path, "consent", CONSENT_KIND, None, (), "")
            return Introduction(origin, self.find_introducer(origin, near=step, change=consent_change))

        return find_consenting_people(
            self._store,
            change=replace(change, blob=blob),
            context=ConsentContext(parents[0], step.first_parent, self.scope.first_seen(principal.effective_commit)),
            documents=self._documents,
            find_introducer=trace_consent,
        )

    def find_authors(
        self, raw: RawCommit, *, principal: Principal, step: MainlineStep, change: ClassifiedChange
    ) -> Authors:
        """Return who last set the fields that a change approves; if it approves none, the commit's own authors."""
        fields = get_authorized_fields(change.kind, change.verb)
        if fields is None or change.object is None:
            writers = adoption.require_inspection(principal, scope=self.scope).authors
            return Authors(frozenset((*principal.persons, *writers)), from_fields=False)

        people: set[str] = set()
        finder = self._build_finder()
        starts = [raw.id]
        if principal.is_adopted and find_entry(self._store, self._store.links(step.tip).tree, change.path):
            # Reviewers see only the result. A field that the branch changes and changes back keeps its author.
            starts.append(step.tip)

        for pointer, start in product(fields, dict.fromkeys(starts)):
            origin = finder.find_origin(change.object, pointer, path=change.path, commit=start)
            if origin is None:
                return Authors(frozenset(), from_fields=True, unknown=True)
            origin_commit, origin_path = origin
            if start != raw.id and origin_commit == start:
                continue  # a clean merge writes nothing
            verb = get_field_verb(change.object.group_kind, pointer)
            field_change = ClassifiedChange(origin_path, verb, change.kind, change.object, (pointer,), "")
            people |= self.find_writers(origin_commit, near=step, change=field_change)

        if "" in people:
            return Authors(frozenset(), from_fields=True, unknown=True)
        return Authors(frozenset(people), from_fields=True)

    def find_writers(self, commit: str, *, near: MainlineStep, change: ClassifiedChange) -> frozenset[str]:
        """Return a set with the person responsible for a change in `commit`, or `{""}` if that is unknown.

        For a non-merge commit that the forge signed, the set also has the authors of its pull request. For a
        completing commit, it has everyone who signed the data.
        """
        person = self.find_introducer(commit, near=near, change=change)
        if not person:
            return frozenset({""})
        principal = self.get_principal(commit, step=self._find_step(commit, near=near))
        inspection = adoption.require_inspection(principal, scope=self.scope)
        named = completion.list_named_authors(principal, scope=self.scope)
        return frozenset((person, *principal.data_signers, *inspection.authors)) | named

    def find_introducer(self, commit: str, *, near: MainlineStep, change: ClassifiedChange) -> str:
        """Return the person responsible for a change in `commit`; "" if there is none or the signature is invalid.

        Among several reviewers, the earliest one who counts for the change's rule is preferred.

        Raises:
            CommitRefused: reviewers authorize the commit, and its pull request has not been or cannot be read.
        """
        step = self._find_step(commit, near=near)
        raw = self._store.commit(commit)
        try:
            principal = self._resolve_principal(raw, step=step)
        except CommitRefused:
            return ""

        adoption.require_inspection(principal, scope=self.scope)
        if principal.data_authors and not principal.data_authors.has_unsigned:
            return principal.data_signers[-1]
        if len(principal.persons) < 2:
            return next(iter(principal.persons), "")

        policy = principal.views[-1].policy
        rule = change.find_rule(policy)
        eligible = [person for person in principal.persons if rule is not None and policy.has_role(person, rule.roles)]
        if rule is not None and rule.is_distinct(change.verb):
            authors = self.find_authors(raw, principal=principal, step=step, change=change).persons
            for person in eligible:
                if person not in authors:
                    return person
        if eligible:
            return eligible[0]
        return principal.persons[0]

    def list_persons(self, commit: str, *, near: MainlineStep) -> tuple[str, ...]:
        """Return who must be authorized for a commit (signer, merger or reviewers); none if the signature fails."""
        try:
            return self.get_principal(commit, step=self._find_step(commit, near=near)).persons
        except CommitRefused:
            return ()

    def find_data_authors(self, commit: str, *, step: MainlineStep) -> DataAuthors | None:
        """Return who changed the data of a completing commit; None for any other commit, or if a signature fails."""
        try:
            return self.get_principal(commit, step=step).data_authors
        except CommitRefused:
            return None

    def is_by_forge(self, commit: str) -> bool:
        """Return True if an accepted commit is a merge signed by a valid forge key, so it has no changes of its own."""
        try:
            principal = self.get_principal(commit, step=self._graph.find_step(commit))
        except CommitRefused:
            return False
        return principal.owner.kind is OwnerKind.FORGE and not principal.is_adopted

    def list_counted(self, commit: str, *, step: MainlineStep, change: ClassifiedChange) -> tuple[str, ...]:
        """Verify a commit again, and return who counted toward the threshold for `change`; none if it is rejected."""
        try:
            decisions = self.verify(commit, step=step).decisions
        except CommitRefused as error:
            if error.details.needs_inspection:
                raise
            return ()

        for decision in decisions:
            decided = decision.change
            if (decided.object, decided.verb, decided.path) == (change.object, change.verb, change.path):
                return decision.persons
        return ()

    def _find_step(self, commit: str, *, near: MainlineStep) -> MainlineStep:
        """Return the step that has a commit. `near` is tried first, which saves a search."""
        if commit in near:
            return near
        return self._graph.find_step(commit)

    def _build_finder(self) -> IntroducerFinder:
        return IntroducerFinder(self._store, documents=self._documents, graph=self._graph, policies=self.policies)


def _build_denial(commit: str, message: str, *, hint: str = "") -> CommitRefused:
    return CommitRefused(message, code=ErrorCode.PATH_NOT_AUTHORISED, commit=commit, hint=hint)


def _name_signer(error: CommitRefused, principal: Principal) -> None:
    """Name the signer and key in a rejection, even if only a permission is missing."""
    person = error.details.person or str(principal.owner)
    key = error.details.key_seen or principal.fingerprint
    error.details = replace(error.details, person=person, key_seen=key)


@dataclass(frozen=True, slots=True)
class _CommitHistory:
    """Looks up who consented to a change of one commit and who wrote what it approves, for `authorize_change`."""

    verifier: CommitVerifier
    raw: RawCommit
    principal: Principal
    step: MainlineStep

    def find_consenters(self, change: ClassifiedChange) -> frozenset[str]:
        return self.verifier.find_consenters(self.raw, principal=self.principal, step=self.step, change=change)

    def find_approvers(self, change: ClassifiedChange) -> tuple[str, ...]:
        return self.verifier.get_approval(self.step).list_counted(change.verb)

    def find_authors(self, change: ClassifiedChange) -> Authors:
        return self.verifier.find_authors(self.raw, principal=self.principal, step=self.step, change=change)
