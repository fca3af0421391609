"""The request and result types for verifying a range of commits."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.verify.first_seen import FirstSeen
from gitops_ctl.trust.verify.reviews import ReviewEvidence


@dataclass(frozen=True, slots=True)
class Root:
    """The commit and policy digest that an operator has pinned. Verification starts there."""

    commit: str
    policy_digest: str


@dataclass(frozen=True, slots=True)
class RangeRequest:
    """All inputs for verifying a range.

    Attributes:
        url, ref: for messages. `ref` is `refs/heads/…`, `refs/tags/…` or a short branch name.
        root: the pinned root.
        accepted: the last accepted commit, or None if there is none under this root.
        tip: the commit to verify up to.
        tag: the ID of the followed tag object; None for a branch or a lightweight tag.
        limit: the maximum number of commits to verify in this call.
        accepted_root, accepted_key_set_digest, accepted_verifier_version, accepted_policy_path:
            the settings under which `accepted` was verified. None means the current ones.
        used_pin: the last root that had its one chance to replace `accepted`. None means
            `accepted_root`.
        is_polled: True if `tip` comes from the server; False if only the local clone is verified.
        accepted_tag: the tag object that was accepted with `accepted`.
        reviews: the forge's review evidence, by merge commit.
        stored_reviews: the merges whose evidence was stored by an earlier acceptance.
        authority_since: only the commits above this one are audited for authority (ADR 47). None means the root.
        emergencies: the emergencies up to `accepted`, oldest first. No verdict depends on them.
        restored_tip: the first tip after a restore from a backup. The former installation may have accepted it.
    """

    url: str
    ref: str
    root: Root
    accepted: str | None
    tip: str
    first_seen: FirstSeen
    now: datetime
    tag: str | None = None
    policy_path: str = POLICY_PATH
    limit: int = 1000
    accepted_root: str | None = None
    accepted_key_set_digest: str | None = None
    accepted_verifier_version: str | None = None
    used_pin: str | None = None
    is_polled: bool = True
    accepted_tag: str | None = None
    reviews: Mapping[str, ReviewEvidence] = field(default_factory=dict)
    stored_reviews: frozenset[str] = frozenset()
    accepted_policy_path: str | None = None
    authority_since: str | None = None
    emergencies: tuple[Emergency, ...] = ()
    restored_tip: str = ""

    @property
    def follows_tag(self) -> bool:
        return self.tag is not None or self.ref.startswith("refs/tags/")

    @property
    def has_new_policy_path(self) -> bool:
        return self.accepted_policy_path not in (None, self.policy_path)


@dataclass(frozen=True, slots=True)
class RefusedCommit:
    """The oldest rejected commit in the range, or the rejected tag object."""

    commit: str
    reason: str
    path: str
    verb: str
    rule: str
    hint: str
    message: str
    merge: str = ""
    """The forge merge whose reviews must be read before there is a verdict."""
    head: str = ""
    person: str = ""
    key: str = ""
    recover_command: str = ""
    """The command that clears the rejection with one more commit; empty if none can."""
    cause: str = ""
    """Why the policy does not allow the change, in one sentence without advice."""


@dataclass(frozen=True, slots=True)
class RecoveryRecord:
    """An accepted recovery commit.

    Attributes:
        person: who signed it, and so answers for the net change since `base`.
        base: the commit that was the last accepted one.
        rejected, reason: the oldest rejected commit and its verdict.
        skipped: the number of first-parent commits between `base` and `commit`.
    """

    commit: str
    person: str
    base: str
    rejected: str
    reason: str
    skipped: int


@dataclass(frozen=True, slots=True)
class RangeVerdict:
    """The result of one `judge_range` call.

    Attributes:
        accepted: the newest accepted first-parent commit; the request's value if it did not advance.
        verdict: `Accepted`, or the reason of an 11xx error code.
        refused: the commit that stopped verification, or None.
        pending: the verdict is not a rejection and can clear without a new commit.
        judged, remaining: the number of commits verified in this call, and still to verify.
        policy_digest: the digest of the policy at `accepted`, which authorizes the next commit.
        key_set_digest: the key set that root..accepted was verified with. It lags behind the
            policy during re-verification.
        effects_allowed: False while root..accepted is being re-verified, or if that failed.
        objects_judged: a description of the verified objects, for the status.
        signer: the person responsible for the newest commit that this call accepted, if any.
        is_pin_used: the root has had its chance to replace the accepted commit: it did, or that
            commit was compared with the server's tip under this root.
        recoveries: the recovery commits that this call accepted, oldest first.
        emergencies: the same for emergencies.
    """

    accepted: str | None
    verdict: str
    refused: RefusedCommit | None
    pending: bool
    judged: int
    remaining: int
    policy_digest: str
    key_set_digest: str
    objects_judged: str
    effects_allowed: bool = True
    message: str = ""
    signer: str = ""
    is_pin_used: bool = False
    recoveries: tuple[RecoveryRecord, ...] = ()
    emergencies: tuple[Emergency, ...] = ()
