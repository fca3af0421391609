"""Check whether the signer of an older commit has since been revoked.

An approval that a controller has recorded stays valid even if a newer root is pinned above its commit, which is then no
longer verified. Only a revocation in the newest policy ends it.
"""

from dataclasses import dataclass
from datetime import datetime

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.lockout import list_people_with_keys
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.recovery.declaration import read_declared_base
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.signers import VerificationTimes, verify_signer

_POLICY_CACHE_SIZE = 4


@dataclass(frozen=True, slots=True)
class RecordedApproval:
    """An approval as a controller recorded it: the commit that gave it and the person who did.

    Attributes:
        at: when it was recorded. The controller had seen the commit by then.
    """

    commit: str
    person: str
    at: datetime


def is_signer_revoked(store: ObjectStore, record: RecordedApproval, *, tip: str, policy_path: str) -> bool:
    """Return True if the trust policy at `tip` revokes the key that signed an approval's commit, for that commit.

    An invalid policy, or one without revocations, gives False. Otherwise, if the commit is no longer in the store, the
    person counts as revoked if the policy lists them without any valid key.

    Raises:
        NotFound, Refused: the clone lacks `tip` or is damaged, so the result is unknown.
    """
    policies = PolicyReader(store, path=policy_path, cache=LruCache(_POLICY_CACHE_SIZE))
    try:
        newest = policies.get(tip)
    except Refused as error:
        if error.code is not ErrorCode.POLICY_INVALID:
            raise
        return False  # a tip without a valid policy has no effects, which is reported elsewhere

    if not newest.revoked:
        return False
    if not record.commit or not store.contains(record.commit):
        return record.person in newest.people and record.person not in list_people_with_keys(newest, now=record.at)
    return _is_revoked(store, record, policies=policies, newest=newest)


def _is_revoked(store: ObjectStore, record: RecordedApproval, *, policies: PolicyReader, newest: TrustPolicy) -> bool:
    raw = store.commit(record.commit)
    candidates: list[tuple[str, ...]] = [raw.parents]
    # A recovery was verified against its base: the policy of its parent may be anyone's.
    if base := read_declared_base(store, raw.id):
        candidates.append((base,))

    for parents in candidates:
        policy = _get_original_policy(policies, parents, newest)
        try:
            verify_signer(
                store, raw, policy=policy, revoked=newest.revoked, times=VerificationTimes(record.at, record.at)
            )
        except CommitRefused as error:
            if error.code is ErrorCode.REVOKED_SIGNER:
                return True
    return False


def _get_original_policy(policies: PolicyReader, parents: tuple[str, ...], newest: TrustPolicy) -> TrustPolicy:
    """Return the policy of the commit's first parent, or the newest one if that is unreadable."""
    try:
        return policies.get(parents[0]) if parents else newest
    except GitopsError:
        return newest
