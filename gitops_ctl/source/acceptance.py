"""What a poll and a verdict make of the facts of a source.  Pure: the durable record moves here and nowhere else."""

from dataclasses import replace
from datetime import datetime

from gitops_ctl.api.gitops import GitSource
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.git.fetching import RemoteTip
from gitops_ctl.source.durable import EVIDENCE_KEPT, evidence_of, evidence_tree
from gitops_ctl.source.forge_reviews import Reading
from gitops_ctl.source.judging import Judged
from gitops_ctl.source.model import Acceptance, Facts, Observed, Refusal
from gitops_ctl.source.summarise import ACCEPTED
from gitops_ctl.trust.chain import VERIFIER_VERSION, RangeRequest, RangeVerdict, Root

_VERSIONS_WITHOUT_POLICY_PATH = ("1", "2", "3", "4", "5", "6")


def observe(facts: Facts, *, commit: str, now: datetime) -> Facts:
    """The facts after a poll that found `commit`: when it is new, this moment is when it was first seen.

    Args:
        facts: of the pass.
        commit: what the ref names at the server, or leads to.
        now: wall clock; kept in whole seconds, as it is stored.
    """
    seen = facts.observed if facts.observed is not None and facts.observed.revision == commit else None
    observed = seen or Observed(commit, now.replace(microsecond=0))
    return replace(facts, observed=observed, first_seen=facts.first_seen.observed(commit, at=observed.at))


def range_request(source: GitSource, *, facts: Facts, tip: RemoteTip, url: str, now: datetime) -> RangeRequest:
    """What to judge: from what is accepted, under what it was accepted, to the tip.

    Args:
        source: has `spec.trust`.
        facts: of the pass, with the tip observed.
        tip: of this poll.
        url: for messages, without user info.
        now: wall clock.
    """
    trust, accepted = source.spec.trust, facts.accepted
    assert trust is not None
    assert tip.commit is not None
    ref = source.spec.ref
    stored = evidence_of(accepted.reviews) if accepted else {}
    return RangeRequest(
        url=url,
        ref=f"refs/heads/{ref.branch}" if ref.branch else f"refs/tags/{ref.tag}",
        root=Root(trust.root.commit, trust.root.policy_digest),
        accepted=accepted.revision if accepted else None,
        tip=tip.commit,
        first_seen=facts.first_seen,
        now=now,
        tag=None if ref.branch else tip.tag,
        policy_path=trust.policy_path,
        limit=source.spec.limits.commits_per_pass,
        accepted_root=accepted.root if accepted else None,
        accepted_key_set_digest=accepted.key_set_digest if accepted else None,
        accepted_verifier_version=accepted.verifier_version if accepted else None,
        accepted_policy_path=_get_policy_path(accepted),
        used_pin=accepted.used_pin or None if accepted else None,
        accepted_tag=accepted.tag or None if accepted else None,
        reviews=stored,
        stored_reviews=frozenset(stored),
    )


def _get_policy_path(accepted: Acceptance | None) -> str | None:
    """Return the policy path of the record; None if its verifier stored none, so that an upgrade is no change of path."""
    if accepted is None or accepted.verifier_version in _VERSIONS_WITHOUT_POLICY_PATH:
        return None
    return accepted.policy_path


def judged_facts(facts: Facts, *, judged: Judged, request: RangeRequest, readings: tuple[Reading, ...] = ()) -> Facts:
    """The facts after the verdict; `readings` is what the forge said in this pass."""
    verdict = judged.verdict
    message = verdict.message
    if verdict.verdict == ACCEPTED:
        message = f"{verdict.accepted} is accepted; judged: {verdict.objects_judged}"
    evidence = _evidence(facts.accepted, judged=judged, readings=readings)
    return replace(
        facts,
        accepted=_acceptance(facts.accepted, judged=judged, request=request, reviews=evidence),
        verdict=verdict.verdict,
        message=message,
        pending=verdict.pending,
        effects_allowed=verdict.effects_allowed,
        refusal=_refusal(verdict),
        signer=verdict.signer or _known_signer(facts, verdict),
    )


def copy_facts(before: Facts, *, judged: Facts) -> Facts:
    """The facts after the accepted revision was judged from the copy alone, which says nothing about another tip.

    Args:
        before: with what was known about the tip.
        judged: with the verdict on the accepted revision.
    """
    if not judged.effects_allowed:
        return judged
    if before.refusal and not before.pending and before.effects_allowed and before.accepted == judged.accepted:
        return replace(before, signer=judged.signer)
    tip, accepted = judged.observed, judged.accepted
    is_about_tip = judged.verdict == ACCEPTED and tip and accepted and tip.revision == accepted.revision
    return judged if is_about_tip else without_verdict(judged)


def without_verdict(facts: Facts) -> Facts:
    """The same facts, of which none is about the tip's verdict."""
    return replace(facts, verdict="", message="", pending=False, refusal=None)


def _known_signer(facts: Facts, verdict: RangeVerdict) -> str:
    """Who stands behind the accepted revision, when it was accepted in an earlier pass of this process."""
    return facts.signer if facts.accepted is not None and facts.accepted.revision == verdict.accepted else ""


def _evidence(before: Acceptance | None, *, judged: Judged, readings: tuple[Reading, ...]) -> tuple[JsonObject, ...]:
    """The evidence that the accepted history rests on: what was stored, then what this pass read for what it accepted."""
    kept = before.reviews if before else ()
    new = tuple(
        evidence_tree(each, counted=judged.counted[each.evidence.merge])
        for each in readings
        if each.evidence.merge in judged.counted
    )
    return (*kept, *new)[-EVIDENCE_KEPT:]


def _refusal(verdict: RangeVerdict) -> Refusal | None:
    refused = verdict.refused
    if refused is None:
        return None
    return Refusal(
        commit=refused.commit,
        reason=refused.reason,
        message=refused.message,
        path=refused.path,
        verb=refused.verb,
        rule=refused.rule,
        hint=refused.hint,
        person=refused.person,
        key=refused.key,
    )


def _acceptance(
    before: Acceptance | None, *, judged: Judged, request: RangeRequest, reviews: tuple[JsonObject, ...]
) -> Acceptance | None:
    """The record to store; the old one, with its time, when nothing in it changed.

    A verdict without digests came before anything was read at the accepted revision (a rewritten ref): it establishes
    nothing, neither a root nor a version of the rules.  While effects are not allowed the revision moves all the same, so
    that a revocation which was seen once cannot be taken back by a force push; what it was accepted under lags behind, and
    that is how the next process knows that the range has to be judged again (fault X01).  A pin is used up apart from
    that: were it new for as long as the range is refused, it would let such a force push through.
    """
    verdict = judged.verdict
    pin = request.root.commit if before is None or verdict.is_pin_used else before.used_pin or before.root
    if verdict.accepted is None or not judged.tree or not verdict.key_set_digest or not verdict.policy_digest:
        return _with_pin(before, pin) if before is not None else None
    root, version, policy_path = request.root.commit, VERIFIER_VERSION, request.policy_path
    if before is not None and not verdict.effects_allowed:
        root, version, policy_path = before.root, before.verifier_version, before.policy_path
    found = Acceptance(
        revision=verdict.accepted,
        tag=_tag(before, judged=judged, request=request),
        policy_digest=verdict.policy_digest,
        key_set_digest=verdict.key_set_digest,
        root=root,
        verifier_version=version,
        at=request.now.replace(microsecond=0),
        reviews=reviews,
        policy_path=policy_path,
    )
    found = _with_pin(found, pin)
    return before if before is not None and replace(found, at=before.at) == before else found


def _with_pin(record: Acceptance, pin: str) -> Acceptance:
    used = "" if pin == record.root else pin
    return record if used == record.used_pin else replace(record, used_pin=used)


def _tag(before: Acceptance | None, *, judged: Judged, request: RangeRequest) -> str:
    """The accepted tag object: this one only when it was accepted itself (fault X08)."""
    if judged.verdict.verdict == ACCEPTED:
        return request.tag or ""
    if before is None or request.has_new_policy_path:
        return ""
    return before.tag if before.revision == judged.verdict.accepted else ""
