"""Detect a trust policy that can no longer be changed.

Such a policy is valid and may be intended, for example to revoke all keys after a theft, so it rejects no commit. Users
are warned before they sign it, because only pinning a new root can undo it.
"""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.trust.changes.verbs import CONSENT_KIND
from gitops_ctl.trust.policy.keys import OwnerKind, TrustedKey
from gitops_ctl.trust.policy.model import POLICY_KIND, PolicyRule, TrustPolicy
from gitops_ctl.trust.signatures.ssh_key import compute_fingerprint
from gitops_ctl.trust.verify.consent import CONSENT_DIRECTORY

HINT: Final = "only pinning a new root could undo this"
_TRUST: Final = "trust"
_CONSENT: Final = "consent"


def find_lockout(policy: TrustPolicy, *, now: datetime) -> str:
    """Return why the policy can no longer be changed, or an empty string if it can.

    Args:
        now: keys count unless they are expired or revoked at this time, even if not yet valid.
    """
    rule = policy.find_rule(path=policy.path, verb=_TRUST, kind=POLICY_KIND)
    if rule is None:
        return f"no rule grants the verb {_TRUST} on {policy.path}"
    with_key = list_people_with_keys(policy, now=now)
    eligible = {name for role in rule.roles for name in policy.roles.get(role, ()) if name in with_key}
    if len(eligible) < rule.threshold:
        holders = f"only {', '.join(sorted(eligible))}" if eligible else "nobody"
        return f"{rule} requires {rule.threshold}, but {holders} in its roles has a valid key"
    if policy.requires_review and not (_has_approver(policy, eligible) or _has_reviewers(policy, rule, eligible)):
        return f"review needs two people with a valid key and a role of {rule}, one of whom may merge"
    if not _has_enough_consenters(policy, rule, eligible):
        return f"{rule} requires more than one person, but too few of them may add a Consent in {CONSENT_DIRECTORY}"
    return ""


def apply_revocations(policy: TrustPolicy, changed: TrustPolicy) -> TrustPolicy:
    """Return `policy` with the revocations of `changed` too. That is what the commit of `changed` must pass.

    A new key counts only for later commits, but a revocation also for the commit that adds it.
    """
    return replace(policy, revoked=(*policy.revoked, *changed.revoked))


def list_people_with_keys(policy: TrustPolicy, *, now: datetime) -> frozenset[str]:
    """Return the names of the people who have a key that is neither expired nor revoked at `now`."""
    owners = (key.owner for key, _, _ in list_valid_keys(policy, now=now))
    return frozenset(owner.name for owner in owners if owner.kind is OwnerKind.PERSON)


def list_valid_keys(policy: TrustPolicy, *, now: datetime) -> Iterator[tuple[TrustedKey, str, datetime | None]]:
    """Yield the items of `list_keys` that are neither expired nor revoked at `now`."""
    revoked = {entry.fingerprint for entry in policy.revoked if entry.time is None or entry.time <= now}
    for key, fingerprint, end in list_keys(policy):
        if fingerprint not in revoked and all(limit is None or limit > now for limit in (key.valid_until, end)):
            yield key, fingerprint, end


def list_keys(policy: TrustPolicy) -> Iterator[tuple[TrustedKey, str, datetime | None]]:
    """Yield each signing key with the fingerprint that revokes it and its own expiry."""
    for ssh, key in policy.keys.ssh.values():
        yield key, ssh.fingerprint, None
    for blob, entries in policy.keys.ssh_cas.items():
        for key in entries:
            yield key, compute_fingerprint(blob), None
    for certificate in {
        id(certificate): certificate for certificates in policy.keys.openpgp.values() for certificate in certificates
    }.values():
        if not certificate.revoked:
            yield certificate.trusted, certificate.fingerprint, certificate.expires


def _may_cover_consents(rule: PolicyRule) -> bool:
    """Return True if the rule could match a file in the consent directory."""
    if _CONSENT not in rule.verbs or (rule.kinds is not None and CONSENT_KIND not in rule.kinds):
        return False
    directory = f"{CONSENT_DIRECTORY}/"
    return rule.paths is None or any(
        directory.startswith(glob.directory) or glob.directory.startswith(directory) for glob in rule.paths
    )


def _has_approver(policy: TrustPolicy, eligible: set[str]) -> bool:
    """Return True if there are at least two eligible people, and one of them may merge without a second person."""
    rule = policy.find_merge_rule()
    if rule is None or rule.threshold > 1 or len(eligible) < 2:
        return False
    return any(policy.has_role(name, rule.roles) for name in eligible)


def _has_reviewers(policy: TrustPolicy, rule: PolicyRule, authors: set[str]) -> bool:
    """Return True if the pull request of one of the authors can be approved at the forge, which needs no key."""
    merge_rule = policy.find_merge_rule()
    if policy.merges is None or not policy.has_forge or merge_rule is None:
        return False
    role_sets = (rule.roles, merge_rule.roles, policy.merges.reviewer_roles or rule.roles)
    reviewers = {
        name
        for name, person in policy.people.items()
        if person.accounts and all(policy.has_role(name, roles) for roles in role_sets)
    }
    needed = max(policy.merges.require_reviews, merge_rule.threshold)
    return any(len(reviewers - {author}) >= needed for author in authors)


def _has_enough_consenters(policy: TrustPolicy, rule: PolicyRule, eligible: set[str]) -> bool:
    """Return True if enough people other than the committer may add a Consent."""
    needed = rule.threshold if rule.is_distinct(_TRUST) else rule.threshold - 1
    needed -= policy.requires_review  # the approver counts without a Consent
    consent_rules = [item for item in policy.rules if _may_cover_consents(item)]
    consenting = {name for name in eligible if any(policy.has_role(name, item.roles) for item in consent_rules)}
    return needed <= 0 or any(len(consenting - {name}) >= needed for name in eligible)
