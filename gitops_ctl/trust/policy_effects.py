"""Predict in a checkout what a change of the trust policy stops: accepted history, people, branches and consents."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.documents.revision_cache import load_set
from gitops_ctl.trust.attribution.build import build_provenance
from gitops_ctl.trust.chain import RangeRequest, build_verifier
from gitops_ctl.trust.changes.verbs import CONSENT_VERBS, list_authorizing_fields
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.history_report import iter_commits
from gitops_ctl.trust.policy.lockout import list_people_with_keys, list_valid_keys
from gitops_ctl.trust.policy.model import PolicyRule, Revocation, TrustPolicy
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.merge_graph import MergeGraph
from gitops_ctl.trust.verify.signers import VerificationTimes, is_distrusted, verify_signer


@dataclass(frozen=True)
class PolicyChange:
    """A commit that changes the trust policy. It need not be signed yet.

    Attributes:
        request: its `tip` is the commit, and its `accepted` the commit that has the policy `before`.
        main: the newest known commit of the main branch, which may be ahead of both.
        signer: who is about to sign the commit, if that is the user.
    """

    checkout: Checkout
    request: RangeRequest
    main: str
    before: TrustPolicy
    after: TrustPolicy
    signer: Signer | None = None

    @property
    def revocations(self) -> Sequence[Revocation]:
        """The revocations that the change adds."""
        return [entry for entry in self.after.revoked if entry not in self.before.revoked]

    @cached_property
    def revoked_commits(self) -> dict[str, bool]:
        """Each commit since the root that a newly revoked key signed, oldest first, and whether it is now rejected.

        Only the controller knows when it first saw a commit, so the committer's date stands in for that.
        """
        store = self.checkout.store
        revocations = self.revocations
        if not revocations:
            return {}
        found: dict[str, bool] = {}
        for commit, signer in self._list_signers():
            raw = store.commit(commit)
            if entries := [entry for entry in revocations if entry.fingerprint in signer.fingerprints]:
                found[commit] = any(is_distrusted(store, raw, entry, at=raw.committer_time) for entry in entries)
        return found

    def list_lost_signers(self) -> list[str]:
        """Return the people who have a valid key before the change, and none after it."""
        now = self.request.now
        return sorted(list_people_with_keys(self.before, now=now) - list_people_with_keys(self.after, now=now))

    def list_lost_roles(self) -> dict[str, list[str]]:
        """Return the roles that each person loses."""
        return {
            name: lost
            for name in self.before.people
            if (lost := [role for role in self.before.list_roles(name) if not self.after.has_role(name, (role,))])
        }

    def list_blocked_rules(self) -> list[PolicyRule]:
        """Return the rules for which enough people had a valid key before the change, and too few have after it."""
        return [
            rule
            for rule in self.after.rules
            if self._has_enough_people(self.before, rule) and not self._has_enough_people(self.after, rule)
        ]

    def list_blocked_branches(self) -> list[str]:
        """Return the fetched and local branches with an unmerged commit whose key the change takes away."""
        if self._list_valid_keys(self.before) <= self._list_valid_keys(self.after) and not self.revocations:
            return []
        blocked = []
        for name in sorted(self.checkout.repository.branches):
            if name.endswith("/HEAD"):
                continue
            commits = list_commits_between(self.checkout.store, self.main, self.checkout.commit(name))
            if any(self._is_trusted(item, self.before) and not self._is_trusted(item, self.after) for item in commits):
                blocked.append(name)
        return blocked

    def list_void_consents(self) -> list[str]:
        """Return the files with a consent that counts before the change, and not after it.

        Raises:
            CommitRefused: only the forge knows who gave a consent.
        """
        if not self.list_lost_roles() and self.before.rules == self.after.rules:
            return []
        store = self.checkout.store
        request = self.request
        documents = [
            document
            for document in load_set(store, tree=store.links(request.tip).tree, cache=self.checkout.documents).documents
            if any(verb in CONSENT_VERBS for verb, _ in list_authorizing_fields(document.tree))
        ]

        cache = self.checkout.build_verdict_cache()
        base = request.accepted or request.root.commit
        old = build_provenance(store, request=request, commit=base, documents=documents, cache=cache)
        new = build_provenance(store, request=request, commit=request.tip, documents=documents, cache=cache)
        # A value that the commit itself sets is "lost" only because the commit is not signed yet.
        void = {place for place, _ in (new.void.keys() & old.fields.keys()) - new.lost}
        return sorted({document.file for document in documents if document.place in void})

    def _list_signers(self) -> Iterator[tuple[str, Signer]]:
        """Yield each validly signed commit of the main branch and of the change's branch, with its signer."""
        root = self.request.root.commit
        cache = self.checkout.build_verdict_cache()
        seen: set[str] = set()
        for tip in (self.main, self.request.tip):
            store = follow_recoveries(self.checkout.store, root=root, accepted=tip, cache=cache.recoveries)
            graph = MergeGraph(store, root=root, tip=tip)
            verifier = build_verifier(store, request=self.request, cache=cache, graph=graph)
            verifier.scope = replace(verifier.scope, first_seen=self.checkout.get_commit_time)
            for commit, step in iter_commits(store, graph=graph, after=root):
                if commit in seen:
                    continue
                seen.add(commit)
                try:
                    signer = verifier.get_signer(store.commit(commit), policy=verifier.policies.get(step.first_parent))
                except CommitRefused:
                    continue  # it is not accepted, with or without the change
                yield commit, signer

    def _list_valid_keys(self, policy: TrustPolicy) -> set[tuple[str, str]]:
        return {(key.owner.name, fingerprint) for key, fingerprint, _ in list_valid_keys(policy, now=self.request.now)}

    def _has_enough_people(self, policy: TrustPolicy, rule: PolicyRule) -> bool:
        signers = list_people_with_keys(policy, now=self.request.now)
        members = {name for name in policy.people if policy.has_role(name, rule.roles)}
        needed = rule.threshold
        able = members & signers
        if policy.requires_review and rule.verbs != {"merge"}:
            needed = max(needed, 2)
        if able and policy.requires_review and policy.has_forge:
            able |= {name for name in members if policy.people[name].accounts}
        return len(able) >= needed

    def _is_trusted(self, commit: str, policy: TrustPolicy) -> bool:
        store = self.checkout.store
        times = VerificationTimes(self.request.now, self.request.now)
        try:
            verify_signer(store, store.commit(commit), policy=policy, revoked=(), times=times)
        except GitopsError:
            return False
        return True
