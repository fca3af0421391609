"""Warnings about a valid trust policy: keys that expire soon, and review that does not work as it seems to."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.policy.keys import OwnerKind, TrustedKey
from gitops_ctl.trust.policy.lockout import list_keys, list_valid_keys
from gitops_ctl.trust.policy.model import TrustPolicy

EXPIRY_NOTICE: Final = timedelta(days=30)
_KEY_POINTERS: Final = {OwnerKind.PERSON: "/people", OwnerKind.PROPOSER: "/proposers", OwnerKind.FORGE: "/merges"}


@dataclass(frozen=True, slots=True)
class PolicyWarning:
    """A warning about the field at `pointer`."""

    pointer: str
    message: str
    hint: str

    def __str__(self) -> str:
        return f"warning: {self.message}; {self.hint}"


def find_expiring_keys(policy: TrustPolicy, *, now: datetime) -> Iterator[PolicyWarning]:
    """Yield a warning for each key that is valid now, and that can no longer sign after `EXPIRY_NOTICE`."""
    for key, fingerprint, expiry in list_valid_keys(policy, now=now):
        ends = (key.valid_until, expiry, _find_subkey_expiry(policy, fingerprint))
        end = min((item for item in ends if item is not None and item > now), default=None)
        if end is None or end > now + EXPIRY_NOTICE:
            continue

        hint = "before then, extend it in the trust policy, or add a new key"
        if key.owner.kind is OwnerKind.PERSON:
            hint += f" with `gitops-ctl trust add-key {key.owner.name} FILE`"
        message = f"the key {fingerprint} of {key.owner} expires at {to_rfc3339(end)}"
        yield PolicyWarning(_KEY_POINTERS[key.owner.kind], message, hint)


def list_ending_keys(policy: TrustPolicy, *, now: datetime) -> Iterator[tuple[TrustedKey, str, datetime]]:
    """Yield each key that ends within `EXPIRY_NOTICE`, with its fingerprint and its end.

    After its end it is listed for as long again, unless its owner has another key by then.
    """
    revoked = {entry.fingerprint for entry in policy.revoked if entry.time is None or entry.time <= now}
    keys = []
    for key, fingerprint, expiry in list_keys(policy):
        if fingerprint not in revoked:
            ends = (key.valid_until, expiry, _find_subkey_expiry(policy, fingerprint))
            keys.append((key, fingerprint, min(filter(None, ends), default=None)))

    able_to_sign = {key.owner for key, _, end in keys if end is None or end > now}
    for key, fingerprint, end in keys:
        if end is not None and abs(end - now) <= EXPIRY_NOTICE and (end > now or key.owner not in able_to_sign):
            yield key, fingerprint, end


def find_review_gaps(policy: TrustPolicy) -> Iterator[PolicyWarning]:
    """Yield a warning if the policy only seems to require review, or if too few people can review at the forge."""
    merges = policy.merges
    if merges is None:
        return

    if not policy.mentions_review and merges.require_reviews:
        yield PolicyWarning(
            "/merges",
            "merges.requireReviews does not apply to commits that a person signed, so authors can merge or push "
            "without a review",
            "run `gitops-ctl review on`, or write requireReview: false if that is intended",
        )

    reviewers = [name for name, person in policy.people.items() if person.accounts]
    needed = max(1, merges.require_reviews)
    if policy.requires_review and policy.has_forge and len(reviewers) < needed:
        yield PolicyWarning(
            "/people",
            f"no pull request can be approved: {len(reviewers)} of the {needed} needed reviewers have a forge account",
            "run `gitops-ctl trust add NAME --forge-account LOGIN` for each reviewer",
        )


def _find_subkey_expiry(policy: TrustPolicy, fingerprint: str) -> datetime | None:
    """Return when the last signing subkey of an OpenPGP key expires; None if it has none, or one never does."""
    certificates = policy.keys.openpgp.get(fingerprint, ())
    ends = [end for item in certificates for end, is_revoked in item.subkeys.values() if not is_revoked]
    if None in ends:
        return None
    return max(filter(None, ends), default=None)
