"""Verify the range of commits from the last accepted commit (L) to the tip (T).

Checking only the tip would not do. The trust policy is a file in the repository, so whoever can push could add their own
key and sign with it. Each commit is therefore judged by the policy of its parent, and that parent by the policy of its
own, down to a root commit that a person pinned. Trust reaches the tip only through an unbroken line of such steps.

The walk from the root is long, so the GitSource stores L and a call continues from there. L is only a saved result: it
is thrown away when something that it was computed from changes. The rules that follow from this:

* L must be on the first-parent line of T. Otherwise the branch was rewritten, and nothing is accepted.

* Every commit in L..T is verified after its parents, including merged commits, because a signed merge says nothing about
  who wrote them. The oldest rejected commit stops the source, since every later tree contains its change, unless a later
  recovery commit takes its place (ADR 0030).

* L advances along the first-parent line as each commit and everything it merges is accepted.

* A new revocation, pinned root, policy path or verifier version re-verifies root..L before any further effect.

* A new pinned root replaces L if necessary, but only once: at the first tip polled from the server, whatever the
  verdict. A pin that stayed usable would let a later force push return to any descendant of the root.

* Each call verifies a limited number of commits, recoveries included, and keeps its progress in the `VerdictCache`, so
  that one long history does not delay the other sources.

The module uses neither the clock nor the network. A call must run on the thread that owns its `ObjectStore`.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from gitops_ctl.core.canonical import digest_lines
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between, list_first_parents
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.attribution.introducers import KnownOrigins
from gitops_ctl.trust.budget import BudgetExhausted, CommitBudget
from gitops_ctl.trust.changes.fast_path import FAST_PATH_CACHE_SIZE, FastPath, FastPathCache
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.policy.cache import PolicyCache, PolicyReader
from gitops_ctl.trust.policy.model import Revocation, TrustPolicy
from gitops_ctl.trust.ranges import RangeRequest, RangeVerdict, RecoveryRecord, RefusedCommit, Root
from gitops_ctl.trust.recovery.declaration import DeclaredRecovery
from gitops_ctl.trust.recovery.history import RecoveryCache, follow_recoveries, get_recoveries, get_stored
from gitops_ctl.trust.recovery.search import (
    RecoverySearch,
    SearchProgress,
    VerifiedRecovery,
    VerifierFactory,
    load_step,
    reject_misplaced_recovery,
    require_personal_signature,
    require_rejected_start,
)
from gitops_ctl.trust.rejection import StalledRange, format_recover_command, format_rejection
from gitops_ctl.trust.verdict import ACCEPTED, CommitRefused, get_object_id, to_commit_error
from gitops_ctl.trust.verifiers import build_scope, build_verifier, new_verifier
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.reviews import ReviewEvidence
from gitops_ctl.trust.verify.scope import VerificationScope
from gitops_ctl.trust.verify.tags import has_tag_name, verify_tag
from gitops_ctl.trust.verify.unsigned import expand_unsigned_error

__all__ = [
    "VERIFIER_VERSION",
    "RangeRequest",
    "RangeVerdict",
    "RefusedCommit",
    "Root",
    "VerdictCache",
    "build_verifier",
    "format_rejection",
    "judge_range",
]

VERIFIER_VERSION = "10"
"""Increment this for any change that can alter the verdict on an accepted commit. Accepted ranges are then re-verified."""

DOCUMENT_BYTES = 2**21
"""Size of the per-source cache of parsed files: the latest versions of a few thousand files."""

PARTIAL_LIMIT = 500_000
"""Maximum number of commits under one merge whose progress is kept between calls."""


class VerdictCache:
    """The caches and progress that one GitSource keeps between verifications. It is disposable and not thread-safe."""

    def __init__(self) -> None:
        self.policies: PolicyCache = LruCache(64)
        self.documents = DocumentCache(limit_bytes=DOCUMENT_BYTES)
        self.plain: FastPathCache = LruCache(FAST_PATH_CACHE_SIZE)
        self.passed: LruCache[tuple[str, str], str] = LruCache(8)
        """The newest re-verified first-parent commit, by (cache key, root)."""
        self.recoveries: RecoveryCache = LruCache(8)
        self.origins: LruCache[tuple[str, str], KnownOrigins] = LruCache(1)
        """The results of the last provenance, by (root, policy path)."""
        self.removals: LruCache[tuple[str, str], dict[DocumentKey, tuple[str, str | None]]] = LruCache(1)
        """How far the removals of Talos patches were searched, by (root, policy path)."""
        self.search = SearchProgress()
        self._merge: tuple[str, str] = ("", "")
        self._done: set[str] = set()
        self._reviews: dict[str, ReviewEvidence] = {}

    def get_merge_progress(
        self, cache_key: str, merge: str, *, reviews: Mapping[str, ReviewEvidence] | None = None
    ) -> set[str]:
        """Return the merged commits that are accepted so far, for a merge that takes several calls to verify.

        The caller adds to the set. It is emptied for another merge, and when the reviews that it may depend on change.
        """
        reviews = reviews or {}
        changed = any(self._reviews.get(name, evidence) != evidence for name, evidence in reviews.items())
        if changed or self._merge != (cache_key, merge) or len(self._done) > PARTIAL_LIMIT:
            self._merge = (cache_key, merge)
            self._done = set()
            self._reviews = {}
        self._reviews.update(reviews)
        return self._done


def judge_range(store: ObjectStore, *, request: RangeRequest, cache: VerdictCache) -> RangeVerdict:
    """Verify the commits from the last accepted one to the tip against the trust policy, at most `request.limit`.

    The verdict names the newest accepted commit. A rejected commit is reported in it, not raised.

    Raises:
        Refused: REPOSITORY_DAMAGED if the local clone is unreadable.
    """
    verification = _RangeVerification(store, request=request, cache=cache)
    try:
        # Trust begins at the pinned root, whose policy must have the pinned digest.
        root_policy = verification.require_pinned_root()

        # Continue from the last accepted commit, or else from the root. The tip must descend from that commit.
        verification.select_start(root_policy)
        verification.require_descent()

        # What was accepted under other trust settings or keys has no effect until it is verified again.
        verification.reverify_if_needed()

        # Accept the new commits, oldest first. `CommitVerifier.verify` judges each by the policy of its parent.
        verification.accept_new_commits()
    except BudgetExhausted:
        return verification.build_progress_verdict()  # the next call continues from here
    except CommitRefused as error:
        return verification.build_rejection(error)
    except (NotFound, Refused) as error:
        if error.code is ErrorCode.REPOSITORY_DAMAGED:
            raise  # a fault of the clone says nothing about a commit
        commit = get_object_id(error, default=request.tip)
        return verification.build_rejection(to_commit_error(error, commit=commit))

    return verification.build_verdict(ACCEPTED)


class _RangeVerification:
    """The steps of one call of `judge_range`, and the state that they share."""

    def __init__(self, store: ObjectStore, *, request: RangeRequest, cache: VerdictCache) -> None:
        self._store = store
        self._request = request
        self._cache = cache
        self._policies = PolicyReader(store, path=request.policy_path, cache=cache.policies)
        self._graph = MergeGraph(store, root=request.root.commit, tip=request.tip)
        self._accepted = request.accepted
        self._ahead: tuple[str, ...] = ()
        self._budget = CommitBudget(request.limit)
        self._remaining = 0
        self._key_set_digest: str | None = None
        self._effects_allowed = False
        self._is_pin_used = False
        self._signer = ""
        self._verifier: CommitVerifier | None = None
        self._records: list[RecoveryRecord] = []
        self._emergencies: list[Emergency] = []
        self._stalled: StalledRange | None = None

    def require_pinned_root(self) -> TrustPolicy:
        """Return the trust policy at the pinned root, or raise CommitRefused if it does not have the pinned digest."""
        root = self._request.root
        self._follow_recoveries()

        # Disallow effects until the range is re-verified, even if this call fails earlier.
        self._effects_allowed = not self._has_new_trust_settings

        policy = self._require_policy(root.commit)
        if policy.digest != root.policy_digest:
            self._effects_allowed = False  # the root of trust is not established
            raise CommitRefused(
                f"the policy at the pinned root has the digest {policy.digest}, but {root.policy_digest} is pinned",
                code=ErrorCode.POLICY_INVALID,
                commit=root.commit,
                hint="pin the digest that you have reviewed, or another root",
            )
        return policy

    def select_start(self, root_policy: TrustPolicy) -> None:
        """Start at the last accepted commit, or at the root if there is none or a newly pinned root replaces it."""
        request = self._request
        if self._accepted is not None and self._is_pin_new and self._is_disconnected():
            self._accepted = None
            self._use_history(get_stored(self._store))
        self._is_pin_used = request.is_polled or self._accepted is None

        if self._accepted is None:
            self._accepted = request.root.commit
            self._effects_allowed = True
            self._key_set_digest = root_policy.key_set_digest
        elif self._store.contains(self._accepted):  # after a force push the server may no longer have it
            current_digest = self._require_policy(self._accepted).key_set_digest
            self._key_set_digest = request.accepted_key_set_digest or current_digest
            if self._key_set_digest != current_digest:
                self._effects_allowed = False

    def _follow_recoveries(self) -> None:
        if self._accepted is not None:
            root = self._request.root.commit
            cache = self._cache.recoveries
            self._use_history(follow_recoveries(self._store, root=root, accepted=self._accepted, cache=cache))

    def _use_history(self, store: ObjectStore) -> None:
        self._store = store
        self._verifier = None
        self._graph = MergeGraph(store, root=self._request.root.commit, tip=self._request.tip)

    def _require_policy(self, commit: str) -> TrustPolicy:
        """Return the trust policy at a commit. If it is invalid, raise, and forbid applying the accepted commit.

        Missing history raises too, but forbids nothing; it only delays the verdict.
        """
        try:
            return self._policies.get(commit)
        except Refused as error:
            self._effects_allowed = False
            if error.code is not ErrorCode.POLICY_INVALID:
                raise
            error.hint = "commit a valid trust policy, and pin that commit as spec.trust.root"
            raise to_commit_error(error, commit=commit) from error

    @property
    def _is_pin_new(self) -> bool:
        request = self._request
        return (request.used_pin or request.accepted_root) not in (None, request.root.commit)

    @property
    def _has_new_trust_settings(self) -> bool:
        """True if the last accepted commit was accepted under a different root, verifier version or policy path."""
        request = self._request
        same_root = request.accepted_root in (None, request.root.commit) and not self._is_pin_new
        version = request.accepted_verifier_version
        same_rules = version in (None, VERIFIER_VERSION) and not request.has_new_policy_path
        return not (same_root and same_rules)

    def _is_disconnected(self) -> bool:
        """Return True if the accepted commit does not contain the new root, or is no ancestor of the tip."""
        assert self._accepted is not None
        root = self._request.root.commit
        # Search only root..T, which is fetched completely. The clone may end just below L.
        if self._accepted == root:
            return not is_ancestor(self._store, root, self._request.tip)
        above = list_commits_between(self._store, root, self._request.tip)
        return self._accepted not in above or not is_ancestor(self._store, root, self._accepted)

    def require_descent(self) -> None:
        """List the first-parent commits from the start to the tip. Raise CommitRefused if history was rewritten."""
        accepted = self._accepted
        tip = self._request.tip
        assert accepted is not None

        try:
            self._ahead = self._list_mainline(accepted)
        except Refused as error:
            if error.code is not ErrorCode.HISTORY_REWRITTEN:
                raise
            self._require_well_formed_root(tip)
            raise CommitRefused(
                f"the ref now points to {tip}, which does not descend from the last accepted commit {accepted}; "
                "the source stays at that commit",
                code=ErrorCode.HISTORY_REWRITTEN,
                commit=tip,
                hint=self._format_rewind_hint(),
            ) from error

    def _list_mainline(self, accepted: str) -> tuple[str, ...]:
        tip = self._request.tip
        root = self._request.root.commit
        try:
            return list_first_parents(self._store, tip, stop=accepted)
        except NotFound as error:
            if self._store.contains(accepted):
                raise
            # A fresh clone of a rewritten branch never receives L. L was above the root, and the line is complete down
            # to the root.
            list_first_parents(self._store, tip, stop=root)
            raise Refused(f"{tip} does not descend from {accepted}", code=ErrorCode.HISTORY_REWRITTEN) from error

    def _require_well_formed_root(self, tip: str) -> None:
        """Raise MALFORMED_OBJECT if the first-parent line of `tip` ends only because bad headers hide the parents.

        That must not be reported as a rewritten history.
        """
        commit = tip
        with suppress(NotFound):  # the clone is shallow
            while parents := self._store.links(commit).parents:
                commit = parents[0]
            if not is_ancestor(self._store, commit, self._request.root.commit):
                self._store.commit(commit)

    def _format_rewind_hint(self) -> str:
        tip = self._request.tip
        restore = f"push a branch that contains {self._accepted} again"
        if tip == self._request.root.commit:
            return f"{restore}, or push a commit on top of {tip} and pin that; the current pin has no further effect"

        try:
            pin = f"spec.trust.root {{commit: {tip}, policyDigest: {self._policies.get(tip).digest}}}"
        except NotFound, Refused:
            pin = f"spec.trust.root with the commit {tip} and the digest of its policy, which must be fixed first"
        return f"{restore}, or pin {pin}"

    def reverify_if_needed(self) -> None:
        """Verify the accepted history again if the root, verifier version, policy path or revocations have changed."""
        assert self._accepted is not None
        policy = self._policies.get(self._accepted)
        if self._has_new_trust_settings or self._key_set_digest != policy.key_set_digest:
            self._reverify(policy)

    def _reverify(self, policy: TrustPolicy) -> None:
        """Verify the accepted history with the revocations of `policy`. Only success allows effects."""
        assert self._accepted is not None
        root = self._request.root.commit
        scope = self._build_scope(revoked=policy.revoked)
        scope = replace(scope, is_accepted=True, keeps_forge_approvals=not self._has_new_trust_settings)
        cache_key = _compute_cache_key(scope)

        # Continue where an earlier call ran out of its budget, if that commit is still in the accepted history.
        start = self._cache.passed.get((cache_key, root)) or root
        if start not in self._graph.mainline or self._graph.mainline[start] > self._graph.mainline[self._accepted]:
            start = root

        self._effects_allowed = False
        try:
            commits = list_first_parents(self._store, self._accepted, stop=start)
            for step in self._iter_steps(start, commits):
                self._verify_step(step, scope=scope, cache_key=cache_key)
                recovery = next((item for item in get_recoveries(self._store) if item.commit == step.tip), None)
                if recovery is not None:
                    self._reverify_recovery(recovery, step=step, scope=scope)
                self._cache.passed.put((cache_key, root), step.tip)
        except CommitRefused as error:
            if not error.is_pending:
                error.hint = (
                    f"review what {self._accepted} declares; to continue from there, pin spec.trust.root "
                    f"{{commit: {self._accepted}, policyDigest: {policy.digest}}}"
                )
            raise

        self._effects_allowed = True
        self._key_set_digest = policy.key_set_digest

    def _reverify_recovery(self, recovery: DeclaredRecovery, *, step: MainlineStep, scope: VerificationScope) -> None:
        require_personal_signature(recovery, verifier=self._get_verifier(scope), step=step)
        if self._has_new_trust_settings:  # under which the first skipped commit may be acceptable
            require_rejected_start(self._store, recovery, root=scope.root, new_verifier=self._bind_verifier(scope))

    def _bind_verifier(self, scope: VerificationScope) -> VerifierFactory:
        request = self._request
        cache = self._cache
        return lambda store, graph: new_verifier(store, request=request, cache=cache, scope=scope, graph=graph)

    def accept_new_commits(self) -> None:
        """Verify a followed tag, then advance the accepted commit toward the tip, one first-parent commit at a time."""
        request = self._request
        scope = self._build_scope()
        cache_key = _compute_cache_key(scope)
        assert self._accepted is not None

        if request.follows_tag and not self._is_tag_accepted():
            verify_tag(
                self._store,
                tag=request.tag,
                ref=request.ref,
                tip=request.tip,
                policy=self._policies.get(self._accepted),
                scope=scope,
            )

        index = 0
        while index < len(self._ahead):
            before = self._policies.get(self._accepted)
            self._remaining = len(self._ahead) - index
            try:
                step = load_step(self._graph, self._ahead[index], first_parent=self._accepted)
                reject_misplaced_recovery(self._store, step.tip, root=request.root.commit)
                self._verify_step(step, scope=scope, cache_key=cache_key)
                self._record_emergency(step, scope=scope)
            except CommitRefused as error:
                # A rejected commit ends the range, unless a later recovery commit takes its place.
                index += self._skip_to_recovery(error, base=self._accepted, ahead=self._ahead[index:], scope=scope)

            self._accepted = self._ahead[index]
            index += 1

            # A new revocation may apply to commits that are already accepted.
            policy = self._policies.get(self._accepted)
            if set(policy.revoked) - set(before.revoked):
                self._reverify(policy)
            self._key_set_digest = policy.key_set_digest

    def _record_emergency(self, step: MainlineStep, *, scope: VerificationScope) -> None:
        # The rule is asked again, because a merge may have been verified by an earlier call.
        verifier = self._get_verifier(scope)
        if verifier.policies.get(step.first_parent).allows_emergencies:
            verdict = verifier.build_emergency_rule(step).verdict
            if isinstance(verdict, Emergency):
                self._emergencies.append(verdict)

    def _skip_to_recovery(
        self, error: CommitRefused, *, base: str, ahead: Sequence[str], scope: VerificationScope
    ) -> int:
        """Find a recovery commit for a rejected one and return how many commits it skips. Raise `error` if none."""
        if error.is_pending:
            raise error

        # The search may take several calls, so its progress is kept.
        key = (_compute_cache_key(scope), base, ahead[0])
        if self._cache.search.key != key:
            self._cache.search = SearchProgress(key)
        factory = self._bind_verifier(scope)
        progress = self._cache.search
        result = RecoverySearch(self._store, self._graph, base, ahead, factory, self._budget, progress).run()

        if not isinstance(result, VerifiedRecovery):
            if result is not None and result.error.is_pending:
                raise result.error
            self._stalled = StalledRange(len(ahead), result.error if result else None)
            raise error

        self._use_history(result.store)
        self._remaining -= len(result.skipped) + 1
        self._signer = result.commits[-1].signer_text
        count = len(result.skipped)
        self._records.append(
            RecoveryRecord(result.recovery.commit, result.person, base, error.commit, error.reason, count)
        )
        return count

    def _is_tag_accepted(self) -> bool:
        """Return True if this tag object was accepted together with the last accepted commit.

        It was verified against the previous policy. The policy of that commit applies only to the next tag.
        """
        request = self._request
        if request.tag is None or request.tag != request.accepted_tag or request.tip != request.accepted:
            return False
        # The signature covers the name inside the object, but anyone who can push can publish it under another name.
        return not request.has_new_policy_path and has_tag_name(self._store, tag=request.tag, ref=request.ref)

    def _iter_steps(self, before: str, commits: Sequence[str]) -> Iterator[MainlineStep]:
        self._remaining = len(commits)
        for commit in commits:
            yield self._graph.get_step(commit, first_parent=before)
            before = commit

    def _verify_step(self, step: MainlineStep, *, scope: VerificationScope, cache_key: str) -> None:
        """Verify one first-parent commit and everything that it merges."""
        verifier = self._get_verifier(scope)
        done: set[str] = set()
        if step.merged:
            done = self._cache.get_merge_progress(cache_key, step.tip, reviews=scope.reviews)

        for index, commit in enumerate((*step.merged, step.tip)):
            if commit in done:
                continue
            if self._budget.is_exhausted:
                self._remaining += len(step.merged) - index
                raise BudgetExhausted

            try:
                verified = verifier.verify(commit, step=step)
            except CommitRefused as error:
                raise expand_unsigned_error(self._store, error, step=step) from error

            self._budget.charge()
            done.add(commit)
            self._signer = verified.signer_text

        self._remaining -= 1

    def _get_verifier(self, scope: VerificationScope) -> CommitVerifier:
        if self._verifier is None or self._verifier.scope is not scope:
            fast_path = FastPath(self._store, cache=self._cache.plain, policy_path=self._request.policy_path)
            self._verifier = new_verifier(
                self._store,
                request=self._request,
                cache=self._cache,
                scope=scope,
                graph=self._graph,
                fast_path=fast_path,
            )
        return self._verifier

    def _build_scope(self, *, revoked: tuple[Revocation, ...] = ()) -> VerificationScope:
        since = None if revoked else self._accepted
        return build_scope(self._store, request=self._request, graph=self._graph, revoked=revoked, since=since)

    def build_progress_verdict(self) -> RangeVerdict:
        message = f"verified {self._budget.used} commits in this reconcile, {self._remaining} remain"
        return self.build_verdict(ErrorCode.VERIFICATION_IN_PROGRESS.reason, pending=True, message=message)

    def build_rejection(self, error: CommitRefused) -> RangeVerdict:
        details = error.details
        accepted = self._accepted if self._effects_allowed else None
        stalled = self._stalled
        message = format_rejection(self._request, error, accepted=accepted, stalled=stalled)
        recover_command = ""
        if accepted and stalled and stalled.is_recoverable:
            recover_command = format_recover_command(accepted)

        refused = RefusedCommit(
            commit=error.commit,
            reason=error.reason,
            path=details.path,
            verb=details.verb,
            rule=details.rule,
            hint=error.hint,
            message=message,
            merge=details.merge,
            head=details.head,
            person=details.person,
            key=details.key_seen,
            cause=details.cause,
            recover_command=recover_command,
        )
        return self.build_verdict(error.reason, refused=refused, pending=error.is_pending, message=message)

    def build_verdict(
        self, verdict: str, *, refused: RefusedCommit | None = None, pending: bool = False, message: str = ""
    ) -> RangeVerdict:
        digest = ""
        if self._accepted is not None:
            try:
                digest = self._policies.get(self._accepted).digest
            except NotFound, Refused:
                digest = ""

        return RangeVerdict(
            accepted=self._accepted,
            verdict=verdict,
            refused=refused,
            pending=pending,
            judged=self._budget.used,
            remaining=self._remaining,
            policy_digest=digest,
            key_set_digest=self._key_set_digest or "",
            objects_judged=f"commits and tag object {self._request.tag}" if self._request.tag else "commits",
            effects_allowed=self._effects_allowed,
            message=message,
            signer=self._signer,
            is_pin_used=self._is_pin_used,
            recoveries=tuple(self._records),
            emergencies=tuple(self._emergencies),
        )


def _compute_cache_key(scope: VerificationScope) -> str:
    """Return a digest of everything besides the commits that cached verdicts depend on."""
    return digest_lines(
        [VERIFIER_VERSION, scope.root, scope.policy_path, *(f"revoked {entry}" for entry in scope.revoked)]
    )
