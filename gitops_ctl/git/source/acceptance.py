"""Pure functions that update a GitSource's snapshot after a poll of its ref or a verification of its commits.

The durable record of the accepted revision changes only here.
"""

from dataclasses import replace
from datetime import datetime

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.remote.fetch import RemoteTip
from gitops_ctl.git.source.forge_reviews import ReviewReading
from gitops_ctl.git.source.model import Acceptance, CommitRejection, GitSourceReason, GitSourceSnapshot, ObservedTip
from gitops_ctl.git.source.restore import evidence_to_json, parse_evidence, trim_evidence
from gitops_ctl.git.source.verify import VerificationResult
from gitops_ctl.trust.chain import VERIFIER_VERSION, RangeRequest, RangeVerdict, Root

_VERSIONS_WITHOUT_POLICY_PATH = ("1", "2", "3", "4", "5", "6")
_MAX_RECOVERIES = 20


def observe_tip(snapshot: GitSourceSnapshot, *, commit: str, now: datetime) -> GitSourceSnapshot:
    """Return the snapshot after a poll. A new `commit` is recorded as first seen at `now`.

    Args:
        snapshot: the current snapshot.
        commit: the commit that the server's ref resolves to.
        now: the wall time, which is stored in whole seconds.
    """
    observed = snapshot.observed
    if observed is None or observed.revision != commit:
        observed = ObservedTip(commit, now.replace(microsecond=0))

    if snapshot.restored is not None and snapshot.restored.tip is None:
        snapshot = replace(snapshot, restored=snapshot.restored.model_copy(update={"tip": commit}))
    return replace(snapshot, observed=observed, first_seen=snapshot.first_seen.observed(commit, at=observed.at))


def build_range_request(
    source: GitSource, *, snapshot: GitSourceSnapshot, tip: RemoteTip, url: str, now: datetime
) -> RangeRequest:
    """Return the request to verify from the accepted revision to the tip.

    Args:
        source: a GitSource with `spec.trust`.
        snapshot: the current snapshot, with the tip observed.
        tip: the polled tip.
        url: the URL without user info, for messages.
        now: the wall time.
    """
    trust = source.spec.trust
    assert trust is not None
    assert tip.commit is not None

    ref = source.spec.ref
    from_root = RangeRequest(
        url=url,
        ref=f"refs/heads/{ref.branch}" if ref.branch else f"refs/tags/{ref.tag}",
        root=Root(trust.root.commit, trust.root.policy_digest),
        accepted=None,
        tip=tip.commit,
        first_seen=snapshot.first_seen,
        now=now,
        tag=None if ref.branch else tip.tag,
        policy_path=trust.policy_path,
        limit=source.spec.limits.commits_per_pass,
        restored_tip=(snapshot.restored and snapshot.restored.tip) or "",
    )
    accepted = snapshot.accepted
    if accepted is None:
        return from_root

    stored = parse_evidence(accepted.reviews)
    return replace(
        from_root,
        accepted=accepted.revision,
        accepted_root=accepted.root,
        accepted_key_set_digest=accepted.key_set_digest,
        accepted_verifier_version=accepted.verifier_version,
        accepted_policy_path=_get_policy_path(accepted),
        used_pin=accepted.used_pin or None,
        accepted_tag=accepted.tag or None,
        reviews=stored,
        stored_reviews=frozenset(stored),
        authority_since=accepted.authority_since or accepted.revision,
        emergencies=accepted.emergencies,
    )


def _get_policy_path(accepted: Acceptance) -> str | None:
    """Return the trust policy path under which a revision was accepted.

    Old verifier versions stored no path. They give None, so that an upgrade does not look like a change.
    """
    if accepted.verifier_version in _VERSIONS_WITHOUT_POLICY_PATH:
        return None
    return accepted.policy_path


def apply_verdict(
    snapshot: GitSourceSnapshot,
    *,
    verified: VerificationResult,
    request: RangeRequest,
    readings: tuple[ReviewReading, ...] = (),
) -> GitSourceSnapshot:
    """Return a GitSource's snapshot updated with a verification result: the accepted revision and any rejection.

    `readings` holds the pull request reviews that were read in this reconcile. Those that counted are stored.
    """
    verdict = verified.verdict
    message = verdict.message
    if verdict.verdict == GitSourceReason.ACCEPTED:
        message = f"accepted {verdict.accepted} after verifying the {verdict.objects_judged}"

    evidence = _merge_evidence(snapshot.accepted, verified=verified, readings=readings)
    return replace(
        snapshot,
        accepted=_build_acceptance(snapshot.accepted, verified=verified, request=request, reviews=evidence),
        verdict=verdict.verdict,
        message=message,
        pending=verdict.pending,
        effects_allowed=verdict.effects_allowed,
        rejection=_build_rejection(verdict),
        signer=verdict.signer or _get_known_signer(snapshot, verdict),
    )


def apply_offline_verdict(before: GitSourceSnapshot, *, verified: GitSourceSnapshot) -> GitSourceSnapshot:
    """Return the snapshot to publish after the accepted revision was verified again without reaching the server.

    That says nothing about the tip. So an earlier rejection of the tip is kept if nothing else changed, and otherwise
    the verdict is cleared unless the tip is the accepted revision. A verdict that disallows effects always stands.

    Args:
        before: the snapshot with the previous verdict on the tip.
        verified: the snapshot with the verdict on the accepted revision.
    """
    if not verified.effects_allowed:
        return verified
    if before.rejection and not before.pending and before.effects_allowed and before.accepted == verified.accepted:
        return replace(before, signer=verified.signer)

    tip = verified.observed
    accepted = verified.accepted
    if verified.verdict == GitSourceReason.ACCEPTED and tip and accepted and tip.revision == accepted.revision:
        return verified
    return clear_verdict(verified)


def clear_verdict(snapshot: GitSourceSnapshot) -> GitSourceSnapshot:
    """Return a GitSource's snapshot with its verdict, message, pending flag and rejection cleared."""
    return replace(snapshot, verdict="", message="", pending=False, rejection=None)


def _get_known_signer(snapshot: GitSourceSnapshot, verdict: RangeVerdict) -> str:
    """Return the snapshot's signer if the verdict accepts the same revision as the snapshot, else ""."""
    return snapshot.signer if snapshot.accepted is not None and snapshot.accepted.revision == verdict.accepted else ""


def _merge_evidence(
    before: Acceptance | None, *, verified: VerificationResult, readings: tuple[ReviewReading, ...]
) -> tuple[JsonObject, ...]:
    """Return the pull request reviews to store: earlier ones, then those that this verification counted, trimmed."""
    kept = before.reviews if before else ()
    new = tuple(
        evidence_to_json(item, counted=verified.counted[item.evidence.merge])
        for item in readings
        if item.evidence.merge in verified.counted
    )
    return trim_evidence((*kept, *new), needed=verified.needed)


def _build_rejection(verdict: RangeVerdict) -> CommitRejection | None:
    refused = verdict.refused
    if refused is None:
        return None
    return CommitRejection(
        commit=refused.commit,
        reason=refused.reason,
        message=refused.message,
        path=refused.path,
        verb=refused.verb,
        rule=refused.rule,
        hint=refused.hint,
        person=refused.person,
        key=refused.key,
        cause=refused.cause,
        recover_command=refused.recover_command,
    )


def _build_acceptance(
    before: Acceptance | None, *, verified: VerificationResult, request: RangeRequest, reviews: tuple[JsonObject, ...]
) -> Acceptance | None:
    """Return the record of the accepted revision to store. If nothing changed, that is `before`, with its timestamp.

    A verdict without digests (a rewritten ref) was reached before the accepted revision was read, so it establishes
    neither a root nor a verifier version. `before`, which may be None, is then kept.

    While effects are disallowed, the revision still advances, so a force push cannot undo a revocation that was once
    seen. The settings it was accepted under lag behind, which tells the next process to re-verify the range. A newly
    pinned root is marked as used regardless: if it stayed new while the range is rejected, it would let such a force
    push through.
    """
    verdict = verified.verdict
    pin = request.root.commit
    if before is not None and not verdict.is_pin_used:
        pin = before.used_pin or before.root

    if verdict.accepted is None or not verified.tree or not verdict.key_set_digest or not verdict.policy_digest:
        if before is None:
            return None
        return _set_used_pin(before, pin)

    root = request.root.commit
    version = VERIFIER_VERSION
    policy_path = request.policy_path
    if before is not None and not verdict.effects_allowed:
        root = before.root
        version = before.verifier_version
        policy_path = before.policy_path

    earlier = before.recoveries if before else ()
    recoveries = tuple(dict.fromkeys((*earlier, *verdict.recoveries)))
    record = Acceptance(
        revision=verdict.accepted,
        tag=_get_accepted_tag(before, verified=verified, request=request),
        policy_digest=verdict.policy_digest,
        key_set_digest=verdict.key_set_digest,
        root=root,
        verifier_version=version,
        at=request.now.replace(microsecond=0),
        reviews=reviews,
        policy_path=policy_path,
        authority_since=request.authority_since or request.root.commit,
        recoveries=recoveries[-_MAX_RECOVERIES:],
        emergencies=verdict.emergencies,
    )
    record = _set_used_pin(record, pin)

    if before is not None and replace(record, at=before.at) == before:
        return before
    return record


def _set_used_pin(record: Acceptance, pin: str) -> Acceptance:
    used = "" if pin == record.root else pin
    return record if used == record.used_pin else replace(record, used_pin=used)


def _get_accepted_tag(before: Acceptance | None, *, verified: VerificationResult, request: RangeRequest) -> str:
    """Return the ID of the tag object to record as accepted, or "" for none.

    It is the requested tag if the verdict accepts it. Otherwise the earlier tag is kept, provided that the accepted
    revision and the policy path are unchanged.
    """
    if verified.verdict.verdict == GitSourceReason.ACCEPTED:
        return request.tag or ""
    if before is None or request.has_new_policy_path:
        return ""
    return before.tag if before.revision == verified.verdict.accepted else ""
