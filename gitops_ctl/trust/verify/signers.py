"""Identify the signer of a commit or tag: check the signature, key validity, revocation and committer email."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.history import list_reachable
from gitops_ctl.core.repository.objects import RawCommit, RawTag
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import Revocation, TrustPolicy
from gitops_ctl.trust.signatures.base import SignatureRefused, Signer, verify_signature
from gitops_ctl.trust.signatures.registry import VERIFIERS
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails

_FORGE_COMMITTERS = ("noreply@github.com", "noreply@gitlab.com")
_FORGE_KEY_HINT = (
    "the committer is a forge: list its key in merges.forgeKeys; a squash also needs merges.allowSquash, and the commit "
    "of a bot merges.allowForgeCommits"
)


@dataclass(frozen=True, slots=True)
class VerificationTimes:
    """The times that verification uses, both from the controller's clock.

    Attributes:
        at: when the object was first seen.
        now: the current time.
    """

    at: datetime
    now: datetime


def verify_signer(
    store: ObjectStore,
    obj: RawCommit | RawTag,
    *,
    policy: TrustPolicy,
    revoked: Iterable[Revocation],
    times: VerificationTimes,
    planned: Signer | None = None,
) -> Signer:
    """Verify a commit or tag object against one policy, and return its signer.

    Args:
        store: used only for the ancestry checks of revocations.
        obj: the commit or tag.
        policy: provides the trusted keys.
        revoked: revocations in addition to those in the policy.
        times: the first-seen and current times.
        planned: who is about to sign a draft. It stands in for the signature.

    Raises:
        CommitRefused: its code is the verdict.
    """
    signer = planned
    if signer is None:
        signer = _check_signature(obj, policy=policy, times=times)

    _require_not_revoked(store, obj, signer=signer, revoked=(*policy.revoked, *revoked), at=times.at)
    _require_committer(obj, signer=signer, policy=policy)
    return signer


def _check_signature(obj: RawCommit | RawTag, *, policy: TrustPolicy, times: VerificationTimes) -> Signer:
    kind = "tag object" if isinstance(obj, RawTag) else "commit"
    if obj.signature is None:
        raise CommitRefused(f"the {kind} has no signature", code=ErrorCode.UNSIGNED, commit=obj.id)

    try:
        return verify_signature(
            obj.payload,
            signature=obj.signature,
            keys=policy.keys,
            at=times.at,
            now=times.now,
            verifiers=VERIFIERS,
        )
    except SignatureRefused as error:
        details = RejectionDetails(key_seen=error.key_seen)
        is_by_forge = isinstance(obj, RawCommit) and obj.committer_email in _FORGE_COMMITTERS
        hint = error.hint
        if is_by_forge and error.code is ErrorCode.UNKNOWN_SIGNER:
            hint = _FORGE_KEY_HINT
        raise CommitRefused(error.message, code=error.code, commit=obj.id, hint=hint, details=details) from error


def _require_not_revoked(
    store: ObjectStore, obj: RawCommit | RawTag, *, signer: Signer, revoked: Iterable[Revocation], at: datetime
) -> None:
    for entry in revoked:
        if entry.fingerprint not in signer.fingerprints or not is_distrusted(store, obj, entry, at=at):
            continue

        since = ""
        hint = ""
        if entry.time is not None:
            since = to_rfc3339(entry.time)
            hint = f"it was first seen at {to_rfc3339(at)}; sign it again with another key"
        if entry.commit:
            since = entry.commit
        period = f"after {since}" if entry.keeps_commit else f"from {since} on"
        raise CommitRefused(
            f"the trust policy revokes the key of {signer.key.owner} {period}",
            code=ErrorCode.REVOKED_SIGNER,
            commit=obj.id,
            hint=hint,
            details=_build_details(signer),
        )


def is_distrusted(store: ObjectStore, obj: RawCommit | RawTag, entry: Revocation, *, at: datetime) -> bool:
    """Return True if a revocation applies to an object that its key signed, and that was first seen at `at`."""
    if entry.time is not None:
        return at >= entry.time
    # A tag object has no position in the history: it can be created later, on any commit.
    if entry.commit is None or isinstance(obj, RawTag):
        return True
    if obj.id == entry.commit:
        return not entry.keeps_commit
    return not _is_before(store, obj.id, entry.commit)


def _is_before(store: ObjectStore, commit: str, limit: str) -> bool:
    """Return True if `commit` is an ancestor of `limit`; False if that is unknown."""
    ancestors = store.ancestors.get(limit) or store.ancestors.put(limit, frozenset(list_reachable(store, [limit])))
    return commit in ancestors


def _require_committer(obj: RawCommit | RawTag, *, signer: Signer, policy: TrustPolicy) -> None:
    if signer.key.owner.kind is not OwnerKind.PERSON:
        return

    person = policy.people[signer.key.owner.name]
    email = obj.tagger_email if isinstance(obj, RawTag) else obj.committer_email
    if person.emails and email.lower() not in person.emails:
        raise CommitRefused(
            f"{person.name} signed it, but the committer is {email}; "
            f"the policy lists {', '.join(sorted(person.emails))}",
            code=ErrorCode.COMMITTER_MISMATCH,
            commit=obj.id,
            details=_build_details(signer),
        )


def _build_details(signer: Signer) -> RejectionDetails:
    return RejectionDetails(person=str(signer.key.owner), key_seen=f"{signer.key_type} {signer.fingerprint}")
