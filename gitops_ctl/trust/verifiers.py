"""Build the commit verifier and its scope for a range."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Protocol

from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.single_upgrade import UPGRADE
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.changes.fast_path import FastPath
from gitops_ctl.trust.policy.cache import PolicyCache, PolicyReader
from gitops_ctl.trust.policy.model import Revocation, TrustPolicy
from gitops_ctl.trust.ranges import RangeRequest
from gitops_ctl.trust.verdict import CommitRefused, VerifiedCommit
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.first_seen_lookup import FirstSeenLookup
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.scope import VerificationScope


class ParsedFiles(Protocol):
    """The caches of policies and documents that verifiers share."""

    policies: PolicyCache
    documents: DocumentCache


class _EarlierPolicies(PolicyReader):
    """Reads policies as up to 0.1.0 of 2026-12-28: IOSXESoftwareUpgrade in the `kinds` of a rule matches nothing."""

    def get(self, commit: str) -> TrustPolicy:
        policy = super().get(commit)
        rules = (replace(rule, kinds=rule.kinds and rule.kinds - {UPGRADE}) for rule in policy.rules)
        return replace(policy, rules=tuple(rules))


class _CompatibleVerifier(CommitVerifier):
    """A verifier that retries a rejected commit of the accepted history under the rules up to 0.1.0 of 2026-12-28.

    A revocation has that history verified again, and what those releases accepted must stay accepted.
    """

    def verify(self, commit: str, *, step: MainlineStep) -> VerifiedCommit:
        try:
            return super().verify(commit, step=step)
        except CommitRefused:
            if self.scope.is_accepted:
                policies = _EarlierPolicies(self._store, path=self.scope.policy_path, cache=LruCache(4))
                earlier = CommitVerifier(
                    self._store, scope=self.scope, policies=policies, documents=self._documents, graph=self._graph
                )
                with suppress(CommitRefused):
                    return earlier.verify(commit, step=step)
            raise


def build_verifier(
    store: ObjectStore,
    *,
    request: RangeRequest,
    cache: ParsedFiles,
    graph: MergeGraph,
    policy: TrustPolicy | None = None,
    revoked: tuple[Revocation, ...] = (),
) -> CommitVerifier:
    """Return a verifier that checks single commits of a range against the trust policy.

    `policy` overrides every policy in the history, and `revoked` adds key revocations to each.
    """
    scope = build_scope(store, request=request, graph=graph, revoked=revoked)
    verifier = new_verifier(store, request=request, cache=cache, scope=scope, graph=graph)
    verifier.policies.override = policy
    return verifier


def new_verifier(
    store: ObjectStore,
    *,
    request: RangeRequest,
    cache: ParsedFiles,
    scope: VerificationScope,
    graph: MergeGraph,
    fast_path: FastPath | None = None,
) -> CommitVerifier:
    """Return a commit verifier with the settings in `scope`, which shares the parsed files in `cache`."""
    return _CompatibleVerifier(
        store,
        scope=scope,
        policies=PolicyReader(store, path=request.policy_path, cache=cache.policies),
        documents=BlobDocuments(store, cache=cache.documents, policy_path=request.policy_path),
        graph=graph,
        fast_path=fast_path,
    )


def build_scope(
    store: ObjectStore,
    *,
    request: RangeRequest,
    graph: MergeGraph,
    revoked: tuple[Revocation, ...] = (),
    since: str | None = None,
) -> VerificationScope:
    """Return the settings for verifying the commits of a request.

    First-seen times are computed for the commits after `since` first, which usually spares walking the rest.
    """
    ranges: list[Callable[[], frozenset[str]]] = [lambda: graph.above_root]
    if since is not None:
        ranges.insert(0, lambda: frozenset(list_commits_between(store, since, request.tip)))
    times = FirstSeenLookup(store, first_seen=request.first_seen, now=request.now, ranges=ranges)
    return VerificationScope(
        root=request.root.commit,
        policy_path=request.policy_path,
        now=request.now,
        first_seen=times.get,
        revoked=revoked,
        reviews=request.reviews,
        restored_tip=request.restored_tip,
    )
