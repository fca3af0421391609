"""Restore a GitSource's state from its status, which is all that survives a restart."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import accumulate
from typing import Final

from gitops_ctl.api.base import parse_or_none
from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops import git_source
from gitops_ctl.api.gitops.kinds import GitSourceStatus
from gitops_ctl.api.names import ANNOTATION_RESTORE_TIME, ANNOTATION_RESTORED_AT, POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.git.source.emergencies import parse_emergency
from gitops_ctl.git.source.expiring_keys import parse_keys_condition
from gitops_ctl.git.source.forge_reviews import ReviewReading
from gitops_ctl.git.source.model import Acceptance, CommitRejection, GitSourceSnapshot, ObservedTip
from gitops_ctl.git.source.plan import compute_initial_silence_s
from gitops_ctl.git.source.status import IN_FORCE, LAST_IN_FORCE, NOTHING_IN_FORCE, format_in_force
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.first_uid import CLUSTER_ID_PATH
from gitops_ctl.trust.ranges import RecoveryRecord
from gitops_ctl.trust.verify.first_seen import FirstSeen, SeenTip
from gitops_ctl.trust.verify.reviews import PullInspection, Review, ReviewEvidence

MAX_REVIEWERS: Final = 32
MAX_EVIDENCE: Final = 100
"""Evidence is stored for this many merges. Older ones are read from the forge on re-verification."""
MAX_NEEDED_EVIDENCE: Final = 400
MAX_NEEDED_BYTES: Final = 200 * 1024
"""Within these limits, the evidence of older merges is stored too, while their reviewers introduce a value."""


async def fetch_last_restore(client: KubeClient) -> git_source.RestoreRecord | None:
    """Return the record for a new GitSource if a backup was restored into this cluster.

    The former installation may have had that source, and have written its devices, after the backup was made.
    """
    marks = get_object(await client.find(CLUSTER_ID_PATH) or EMPTY, "metadata", "annotations")
    record = {"backupTime": marks.get(ANNOTATION_RESTORED_AT), "restoreTime": marks.get(ANNOTATION_RESTORE_TIME)}
    return parse_or_none(git_source.RestoreRecord, record)


def parse_acceptance(status: GitSourceStatus) -> Acceptance | None:
    """Return `status.accepted` of a GitSource as an `Acceptance`, or None if no revision has been accepted."""
    accepted = status.accepted
    if accepted is None:
        return None
    return Acceptance(
        revision=accepted.revision,
        tag=accepted.tag or "",
        policy_digest=accepted.policy_digest,
        key_set_digest=accepted.key_set_digest,
        root=accepted.root,
        verifier_version=accepted.verifier_version,
        at=from_rfc3339(accepted.at),
        reviews=tuple(
            entry.model_dump(mode="json", by_alias=True, exclude_none=True) for entry in accepted.review_evidence
        ),
        used_pin=accepted.used_pin or "",
        policy_path=accepted.policy_path or POLICY_PATH,
        recoveries=tuple(RecoveryRecord(**entry.model_dump(by_alias=False)) for entry in accepted.recoveries),
        authority_since=accepted.authority_since or "",
        emergencies=tuple(map(parse_emergency, accepted.emergencies)),
    )


def parse_snapshot(status: GitSourceStatus, *, trusted: bool) -> GitSourceSnapshot:
    """Rebuild a GitSource's snapshot from its stored status. `trusted` says whether the spec has a trust root.

    If it has, a stored rejection is restored too, and holds until the tip is verified again.
    """
    snapshot = GitSourceSnapshot(
        trusted=trusted,
        first_seen=parse_first_seen(status),
        observed=parse_observed(status),
        accepted=parse_acceptance(status),
        requested_at=status.last_handled_reconcile_at or "",
        restored=status.restored,
        expiring_keys=parse_keys_condition(status) if trusted else None,
        effects_allowed=not (trusted and is_acceptance_void(status.to_dict())),
    )

    rejected = status.rejected
    if not trusted or rejected is None:
        return snapshot

    stored_message = next((item.message for item in status.conditions if item.type == "Verified"), "")
    # The message's suffix is dropped here, because the next status appends it again.
    message = stored_message.removesuffix(f"; {NOTHING_IN_FORCE}").removesuffix(f"; {LAST_IN_FORCE}")
    if snapshot.accepted is not None:
        message = message.removesuffix(f"; {format_in_force(snapshot.accepted.revision)}")

    refusal = CommitRejection(
        commit=rejected.commit,
        reason=rejected.reason,
        message=message,
        path=rejected.path,
        verb=rejected.verb,
        rule=rejected.rule,
        hint=rejected.hint,
        person=rejected.person,
        key=rejected.key,
        cause=rejected.cause,
        recover_command=rejected.recover_command,
    )
    return replace(snapshot, verdict=rejected.reason, message=message, rejection=refusal)


def is_acceptance_void(status: JsonObject) -> bool:
    """Return True if the stored status has a rejection that leaves no revision in force."""
    conditions = view_as(GitSourceStatus, status).conditions
    verified = find_condition(conditions, "Verified")
    if verified is None or verified.status != "False":
        return False
    if in_force := find_condition(conditions, IN_FORCE):
        return in_force.status != "True"

    # Release 0.1.0 said it only at the end of the message, which is cut if it is long. Then nothing is in force until
    # the tip is verified again. This is that release's text, and must not follow a change of ours.
    return not verified.message.endswith(" stays in force")


def parse_silence_s(status: GitSourceStatus, *, interval_s: float, now: datetime) -> float:
    """Estimate from a GitSource's stored conditions for how many seconds no poll has succeeded; 0 if none failed."""
    conditions = [(item.type, item.status, item.reason, item.last_transition_time) for item in status.conditions]
    return compute_initial_silence_s(conditions, interval_s=interval_s, now=now)


def parse_observed(status: GitSourceStatus) -> ObservedTip | None:
    """Return the last recorded tip, or None."""
    return ObservedTip(status.observed.revision, from_rfc3339(status.observed.at)) if status.observed else None


def parse_first_seen(status: GitSourceStatus) -> FirstSeen:
    """Return the commits that the followed ref has pointed to, each with the time it was first seen, oldest first."""
    return FirstSeen(tuple(SeenTip(entry.tip, from_rfc3339(entry.first_seen_at)) for entry in status.first_seen))


def parse_evidence(stored: tuple[JsonObject, ...]) -> Mapping[str, ReviewEvidence]:
    """Parse the entries of `status.accepted.reviewEvidence`, by merge commit, so that the forge need not be asked."""
    entries = (view_as(git_source.ReviewEvidence, entry) for entry in stored)
    return {entry.merge: _parse_evidence_entry(entry) for entry in entries}


def parse_inspected_evidence(status: GitSourceStatus) -> Mapping[str, ReviewEvidence]:
    """Return the stored review evidence, by merge commit, of the pull requests whose commits were inspected.

    These are the merges in which reviewers vouched for a squash or for the commits of a bot.
    """
    accepted = parse_acceptance(status)
    return parse_evidence(tuple(entry for entry in accepted.reviews if "inspection" in entry)) if accepted else {}


def _parse_evidence_entry(entry: git_source.ReviewEvidence) -> ReviewEvidence:
    reviews = []
    for reviewer in entry.reviewers:
        login, _, number = reviewer.account.partition("#")
        reviews.append(Review(login, int(number or 0), entry.head, True, from_rfc3339(reviewer.at)))

    inspection = None
    if (stored := entry.inspection) is not None:
        inspection = PullInspection(
            stored.opened_by, stored.authors, stored.differences, stored.recovers, stored.recovered_by
        )
    return ReviewEvidence(entry.merge, entry.head, tuple(reviews), entry.number, inspection)


def evidence_to_json(reading: ReviewReading, *, counted: Iterable[tuple[str, Review]]) -> JsonObject:
    """Return an entry for `accepted.reviewEvidence`.

    Args:
        reading: the reviews from the forge.
        counted: the (person, review) pairs that counted, earliest first.
    """
    evidence = reading.evidence
    reviewers: list[JsonValue] = [
        {"person": person, "account": review.account, "at": to_rfc3339(review.at)} for person, review in counted
    ]
    entry: dict[str, JsonValue] = {
        "merge": evidence.merge,
        "head": evidence.head,
        "forge": reading.forge,
        "number": evidence.number,
        "readAt": to_rfc3339(reading.read_at),
        "reviewers": reviewers[:MAX_REVIEWERS],
    }

    if (inspection := evidence.inspection) is not None:
        entry["inspection"] = {
            "openedBy": inspection.opened_by,
            "authors": list(inspection.authors),
            "differences": list(inspection.differences),
            "recovers": inspection.recovers,
            "recoveredBy": inspection.recovered_by,
        }
    return entry


def trim_evidence(entries: Sequence[JsonObject], *, needed: Collection[str] | None) -> tuple[JsonObject, ...]:
    """Return the review evidence to keep in the status, within its size limits.

    That is the newest entries, and older ones with an inspection whose merge is in `needed`. None means all merges.
    """
    older = [
        entry
        for entry in entries[:-MAX_EVIDENCE]
        if "inspection" in entry and (needed is None or get_str(entry, "merge") in needed)
    ]

    # Keep as many of those as fit, newest first.
    sizes = accumulate(len(canonical_json(entry)) for entry in reversed(older[-MAX_NEEDED_EVIDENCE:]))
    fitting = sum(size <= MAX_NEEDED_BYTES for size in sizes)
    return (*older[len(older) - fitting :], *entries[-MAX_EVIDENCE:])
