"""Immutable values that describe the state of a GitSource."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum

from gitops_ctl.api.gitops.git_source import RestoreRecord
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.ranges import RecoveryRecord
from gitops_ctl.trust.verify.first_seen import FirstSeen


class GitSourceReason(StrEnum):
    """The reasons in the conditions and Events of a GitSource. A rejection or a failure has that of its error code."""

    ACCEPTED = "Accepted"
    VERIFICATION_IN_PROGRESS = "VerificationInProgress"
    RECOVERED = "Recovered"
    SUCCEEDED = "Succeeded"
    SUSPENDED = "Suspended"
    PROGRESSING = "Progressing"
    PROGRESSING_WITH_RETRY = "ProgressingWithRetry"
    SOURCE_STALE = "SourceStale"
    NO_FETCH = "NoFetch"
    TIP_TOO_OLD = "TipTooOld"
    UP_TO_DATE = "UpToDate"
    NOTES_NOT_PUSHED = "NotesNotPushed"


@dataclass(frozen=True, slots=True)
class Acceptance:
    """The durable record of an accepted revision, stored as `status.accepted`.

    Attributes:
        tag: the ID of the tag object if a tag is followed, else empty.
        policy_digest: the digest of the revision's policy, which authorizes the next commit.
        key_set_digest: the digest of the fingerprints, roles and revocations in effect.
        root: the pinned commit under which it was accepted.
        at: when it was accepted, by the controller's clock.
        reviews: the stored evidence for forge merges.
        used_pin: the last pin that had its one chance to rewind the revision; empty if it is `root`.
        policy_path: the policy path under which it was accepted.
        recoveries: the newest recoveries, oldest first. No verdict depends on this record.
        authority_since: the commit above which authority is audited; empty in a record up to 0.1.0 of 2026-12-28.
        emergencies: the newest reverts that were accepted as emergencies, oldest first.
    """

    revision: str
    tag: str
    policy_digest: str
    key_set_digest: str
    root: str
    verifier_version: str
    at: datetime
    reviews: tuple[JsonObject, ...] = ()
    used_pin: str = ""
    policy_path: str = POLICY_PATH
    recoveries: tuple[RecoveryRecord, ...] = ()
    authority_since: str = ""
    emergencies: tuple[Emergency, ...] = ()


@dataclass(frozen=True, slots=True)
class ObservedTip:
    """The tip at the last poll, and when it was first observed."""

    revision: str
    at: datetime


@dataclass(frozen=True, slots=True)
class CommitRejection:
    """Says which commit the verifier rejected, why, and how to fix that.

    It is the oldest rejected commit above the accepted revision, or the accepted revision itself.
    """

    commit: str
    reason: str
    message: str
    path: str = ""
    verb: str = ""
    rule: str = ""
    hint: str = ""
    person: str = ""
    key: str = ""
    recover_command: str = ""
    cause: str = ""


@dataclass(frozen=True, slots=True)
class GitSourceSnapshot:
    """The state of a GitSource after a reconcile, from which its status is computed.

    Attributes:
        trusted: the spec has a trust root.
        verdict: `Accepted` or the reason of an 11xx code; empty until the tip is verified.
        message: the verdict's message.
        pending: the verdict is not a rejection, and is retried on every poll.
        effects_allowed: False if the accepted revision itself is rejected.
        error: the error that ended the reconcile early.
        stale_since_s: the seconds without a successful fetch if over the threshold, else None.
        old_tip: `spec.maxTipAge` if the tip is older than that, else empty.
        requested_at: the reconcile annotation that this reconcile handles.
        signer: the person responsible for the newest commit accepted here; not stored.
        resolved_files: whether the accepted revision's generated Network as Code files are stale; None if it has none.
        stale_configs: the device configurations among those files, if this manager has checked them.
        expiring_keys: names the keys of its trust policy that expire soon; None if none does.
        ratifying_pulls: the number and link of the pull request that ratifies an emergency, by commit; not stored.
    """

    trusted: bool
    suspended: bool = False
    first_seen: FirstSeen = field(default_factory=FirstSeen)
    observed: ObservedTip | None = None
    accepted: Acceptance | None = None
    rejection: CommitRejection | None = None
    verdict: str = ""
    message: str = ""
    pending: bool = False
    effects_allowed: bool = True
    error: GitopsError | None = None
    stale_since_s: float | None = None
    old_tip: str = ""
    requested_at: str = ""
    signer: str = ""
    resolved_files: Condition | None = None
    stale_configs: tuple[str, ...] = ()
    expiring_keys: Condition | None = None
    ratifying_pulls: Mapping[str, str] = field(default_factory=dict)
    restored: RestoreRecord | None = None
