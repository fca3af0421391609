"""Authorize a change against the rules of a trust policy.

The first rule that matches the path, verb and kind decides; if none matches, the change is denied. The signer, or at
least one reviewer of a forge merge, must have a role of the rule. They and the people who committed a Consent earlier
count toward the threshold, each once and only with such a role. The module is pure: history is queried through
`HistoryLookup`.
"""

from dataclasses import dataclass
from typing import Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.trust.changes.classify import ClassifiedChange
from gitops_ctl.trust.changes.verbs import CONSENT_KIND, CONSENT_VERBS
from gitops_ctl.trust.policy.model import PolicyRule, TrustPolicy
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails, RuleDecision

FORGE_GATED_VERBS = frozenset({"trust", "policy", "approve", "activate", "recover", "install", *CONSENT_VERBS})
"""Verbs that a forge merge may carry only if `merges.allowVerbs` lists them."""


@dataclass(frozen=True, slots=True)
class PolicyView:
    """A trust policy that must allow a commit, and the people whose roles are checked against it.

    Attributes:
        persons: the signer, or the reviewers of a forge merge, earliest first.
        by_reviews: whether `persons` are reviewers.
        head: the commit that they reviewed; empty while the head of a squash is unknown.
        min_reviews: the number of reviews that is required even if the policy asks for fewer.
        authors: the people whose reviews were left out, because they wrote the change.
    """

    policy: TrustPolicy
    persons: tuple[str, ...]
    by_reviews: bool = False
    head: str = ""
    min_reviews: int = 0
    authors: tuple[str, ...] = ()

    @property
    def required_reviews(self) -> int:
        return max(self.min_reviews, self.policy.merges.require_reviews if self.policy.merges else 1)


@dataclass(frozen=True, slots=True)
class Authors:
    """The people who wrote what a change approves. A rule that requires a different person does not count them.

    Attributes:
        from_fields: they are the people who last set the approved fields. If False, the signer is the author.
        unknown: one such field has not changed since the pinned root, so its author is unknown.
    """

    persons: frozenset[str]
    from_fields: bool
    unknown: bool = False


class HistoryLookup(Protocol):
    """Answers from Git history who consented to a change or approved it, and who wrote what the change approves."""

    def find_consenters(self, change: ClassifiedChange) -> frozenset[str]: ...

    def find_approvers(self, change: ClassifiedChange) -> tuple[str, ...]: ...

    def find_authors(self, change: ClassifiedChange) -> Authors: ...


def authorize_change(
    change: ClassifiedChange, *, view: PolicyView, history: HistoryLookup, commit: str
) -> RuleDecision:
    """Check that the people in `view` may make a change, and return the matching rule with the people counted.

    `history` supplies earlier consents, which count toward the rule's threshold, and authors, whom a rule may exclude.

    Raises:
        CommitRefused: PATH_NOT_AUTHORISED. The message names the unmet condition.
    """
    rule = change.find_rule(view.policy)
    denial = _Denial(change, view=view, rule=rule, commit=commit)
    if rule is None:
        raise denial.build("no policy rule grants this verb here", hint=_format_rule_hint(change))
    if view.by_reviews and change.verb in FORGE_GATED_VERBS and not is_allowed_in_forge_merge(view.policy, change.verb):
        raise denial.build(f"a forge merge may carry {change.verb} only if merges.allowVerbs lists it")

    # The signer, or one of the reviewers, must have a role of the rule.
    eligible = [person for person in view.persons if view.policy.has_role(person, rule.roles)]
    if not eligible:
        hint = _format_review_hint(view, rule) if view.by_reviews else ""
        members = _format_members(view.policy, rule)
        roles = f"{'the role' if len(rule.roles) == 1 else 'one of the roles'} {', '.join(rule.roles)}"
        cause = f"lacks {roles}, which rule {rule.number} requires to {change.verb} {change.path} (held by: {members})"
        raise denial.build(f"{rule} grants it only to: {members}", hint=hint, cause=cause)

    # The rule may require a person other than the author of what the change approves.
    authors = None
    if rule.is_distinct(change.verb) and not _is_held_instead(change):
        authors = history.find_authors(change)
        eligible = _exclude_authors(eligible, authors=authors, denial=denial)

    # Consents and approvals can make up the threshold. They are looked up only if they are needed.
    counted = dict.fromkeys(eligible)
    if len(counted) < rule.threshold:
        others = history.find_consenters(change).union(history.find_approvers(change))
        consenters = sorted(name for name in others if view.policy.has_role(name, rule.roles))
        counted |= dict.fromkeys(name for name in consenters if authors is None or name not in authors.persons)
    if len(counted) < rule.threshold:
        raise denial.build(
            f"{rule} requires {rule.threshold} people but has {len(counted)} ({', '.join(counted) or 'nobody'})",
            hint=_format_review_hint(view, rule) if view.by_reviews else _format_consent_hint(change, rule),
        )

    return RuleDecision(change, str(rule), tuple(counted))


def authorize_approval(change: ClassifiedChange, *, view: PolicyView, commit: str) -> RuleDecision:
    """Check that an approver in `view` has a role of the rule that matches a change, and return the decision.

    The rule's threshold is not checked here, but with the commit that made the change.

    Raises:
        CommitRefused: PATH_NOT_AUTHORISED.
    """
    rule = change.find_rule(view.policy)
    denial = _Denial(change, view=view, rule=rule, commit=commit)
    if rule is None:
        raise denial.build("no policy rule grants this verb here", hint=_format_rule_hint(change))

    eligible = tuple(person for person in view.persons if view.policy.has_role(person, rule.roles))
    if not eligible:
        hint = "an approver needs every verb of the change; have one of those people approve it"
        raise denial.build(f"{rule} grants it only to: {_format_members(view.policy, rule)}", hint=hint)
    return RuleDecision(change, str(rule), eligible)


def authorize_merge(*, view: PolicyView, commit: str) -> RuleDecision:
    """Check that enough people in `view` have a role of the policy's `merge` rule, and return the decision.

    The verb `merge` is checked once for the commit, not for each path.

    Raises:
        CommitRefused: PATH_NOT_AUTHORISED.
    """
    rule = view.policy.find_merge_rule()
    change = ClassifiedChange("", "merge", None, None, (), "")
    denial = _Denial(change, view=view, rule=rule, commit=commit)
    if rule is None:
        raise denial.build("no policy rule grants the verb merge")

    eligible = tuple(person for person in view.persons if view.policy.has_role(person, rule.roles))
    if len(eligible) < rule.threshold:
        raise denial.build(f"{rule} requires {rule.threshold} or more of: {_format_members(view.policy, rule)}")
    return RuleDecision(change, str(rule), eligible)


def is_allowed_in_forge_merge(policy: TrustPolicy, verb: str) -> bool:
    """Return True if `merges.allowVerbs` lists the verb, which a sensitive verb needs in a merge by the forge."""
    return policy.merges is not None and verb in policy.merges.allow_verbs


def _exclude_authors(eligible: list[str], *, authors: Authors, denial: _Denial) -> list[str]:
    """Return the eligible people who did not write what the change approves.

    Raises:
        CommitRefused: the author is unknown, or every eligible person set one of the approved fields.
    """
    if authors.unknown:
        raise denial.build(
            "the field that it authorizes has not changed since the pinned root, so its author is unknown",
            hint="commit the authorized field again",
        )

    remaining = [person for person in eligible if person not in authors.persons]
    if authors.from_fields and not remaining:
        raise denial.build(
            f"{', '.join(sorted(authors.persons))} introduced what it authorizes, and the rule requires a "
            "different person",
            hint="have another authorized person sign",
        )
    return remaining


def _format_members(policy: TrustPolicy, rule: PolicyRule) -> str:
    names = sorted({name for role in rule.roles for name in policy.roles.get(role, ())})
    text = ", ".join(names[:10])
    if len(names) > 10:
        text += f" and {len(names) - 10} more"
    return text or "nobody"


def _is_held_instead(change: ClassifiedChange) -> bool:
    """Return True if the change is a consent given by annotation, which is not checked here for a distinct author.

    Consenting to one's own change only holds the object back later. The commit cannot be rejected for that, because a
    consent may be committed before the change that it covers.
    """
    return change.verb in CONSENT_VERBS and change.kind != CONSENT_KIND


def _format_rule_hint(change: ClassifiedChange) -> str:
    scope = f" --kind {change.kind}" if change.kind else ""
    return (
        f"commit the result of `gitops-ctl trust add-rule --verb {change.verb}{scope} --role ROLE` first, and make "
        "this change after it; a rule does not cover earlier commits"
    )


def _format_review_hint(view: PolicyView, rule: PolicyRule) -> str:
    return f"have {rule.threshold} of the roles {', '.join(rule.roles)} approve the pull request at exactly {view.head}"


def _format_consent_hint(change: ClassifiedChange, rule: PolicyRule) -> str:
    if change.verb in CONSENT_VERBS:
        return "a Consent cannot cover another consent; only the reviewers of a forge merge can reach this threshold"
    return (
        f"have another person in {', '.join(rule.roles)} first commit a Consent with verb {change.verb}, path "
        f"{change.path} and blob {change.blob}"
    )


@dataclass(frozen=True, slots=True)
class _Denial:
    """Builds the errors that deny one change."""

    change: ClassifiedChange
    view: PolicyView
    rule: PolicyRule | None
    commit: str

    def build(self, reason: str, *, hint: str = "", cause: str = "") -> CommitRefused:
        """Return the error. `cause` says the reason in plainer words, which follow the name of the signer."""
        who = ", ".join(self.view.persons) or "nobody"
        cause = cause or f"may not {self.change.verb} {self.change.path}: {reason}"
        location = f" on {self.change.path}" if self.change.path else ""
        kind = f" ({self.change.kind})" if self.change.kind else ""
        reviewed = f" by reviews of {self.view.head}" if self.view.by_reviews else ""

        return CommitRefused(
            f"{who} is not authorized for the verb {self.change.verb}{location}{kind}{reviewed}: {reason}",
            code=ErrorCode.PATH_NOT_AUTHORISED,
            commit=self.commit,
            hint=hint,
            details=RejectionDetails(
                path=self.change.path,
                verb=self.change.verb,
                rule=str(self.rule or "no rule"),
                person=who,
                cause=f"{who if self.view.persons else 'the commit'} {cause}",
            ),
        )
