"""The part of the trust policy that says who may upgrade switches. No I/O.

A rule covers only later commits. With review on it would cost a review of its own, so `review on` and `forge connect`
offer it along with their change of the policy.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list
from gitops_ctl.documents.single_upgrade import ROLLOUT
from gitops_ctl.trust.policy.editing import add_rule, remove_rule_field
from gitops_ctl.trust.policy.model import POLICY_KIND, PolicyRule, TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.verify.authorize import is_allowed_in_forge_merge
from gitops_ctl.workflows.forge.policy import allow_verb

_VERBS: Final = ("plan", "approve", "control")
SOLE_ADMIN_RULE: Final[JsonObject] = {
    "kinds": [str(ROLLOUT)],
    "verbs": list(_VERBS),
    "roles": ["policy-admin"],
    "distinctFromAuthor": False,
}
"""The rule for a new policy, which has one person."""
_BY_PULL_REQUEST: Final = "let a reviewed pull request approve the plan of an upgrade"


@dataclass(frozen=True, slots=True)
class UpgradeRuleOffer:
    """The text of a policy that is ready for upgrades, and a phrase for each edit that this took."""

    text: bytes
    steps: tuple[str, ...] = ()


def build_missing_rule(policy: TrustPolicy, *, path: str) -> JsonObject | None:
    """Return the trust rule that the rollout in the file `path` lacks, or None."""
    return _build_rule(policy, [verb for verb in _VERBS if not policy.find_rule(path=path, verb=verb, kind=ROLLOUT)])


def build_first_rule(policy: TrustPolicy) -> JsonObject | None:
    """Return the trust rule for the verbs that no rule grants for any rollout, or None."""
    return _build_rule(policy, [verb for verb in _VERBS if not _list_rules(policy, verb)])


def describe_own_approvals(before: TrustPolicy, after: TrustPolicy) -> Iterator[str]:
    """Yield a sentence for each rule that lets authors approve their own upgrades, and now has a second person."""
    for rule in _list_rules(after, "approve"):
        has_grown = _count_people(before, rule.roles) == 1 and _count_people(after, rule.roles) > 1
        if has_grown and not rule.is_distinct("approve"):
            yield f"By {rule}, an upgrade's author may approve it. To require a second person, remove distinctFromAuthor."


def add_upgrade_rule(text: bytes, policy: TrustPolicy, rule: JsonObject) -> bytes:
    """Return the text of `policy` with the rule of `build_missing_rule`."""
    text = add_rule(text, rule, policy_path=policy.path)
    return allow_verb(text, "approve") if _needs_forge_verb(policy, rule) else text


def describe_upgrade_rule(policy: TrustPolicy, rule: JsonObject) -> Iterator[str]:
    """Yield a phrase for each effect of `add_upgrade_rule`."""
    verbs, roles = (", ".join(map(str, get_list(rule, field))) for field in ("verbs", "roles"))
    yield f"add a rule to {policy.path}: {roles} may {verbs} upgrades"
    if "distinctFromAuthor" in rule:
        yield "let the author of a plan approve it, because only one person has that role"
    if _needs_forge_verb(policy, rule):
        yield _BY_PULL_REQUEST


def offer_upgrade_rule(text: bytes, *, policy_path: str) -> UpgradeRuleOffer:
    """Add what a team needs to request and approve an upgrade. A verb that any rule grants for rollouts is left alone."""
    policy = load_policy(text, path=policy_path)
    steps: list[str] = []

    # One person may have started alone, and approved their own plans.
    if policy.requires_review:
        for own in _list_rules(policy, "approve"):
            if (
                own.kinds == frozenset({ROLLOUT})
                and not own.is_distinct("approve")
                and _count_people(policy, own.roles) > 1
            ):
                text = remove_rule_field(text, "distinctFromAuthor", rule_number=own.number)
                steps.append("require that someone other than its author approves the plan of an upgrade")

    if _list_rules(policy, "approve") and blocks_pull_request(policy):
        text = allow_verb(text, "approve")
        steps.append(_BY_PULL_REQUEST)

    if rule := build_first_rule(policy):
        text = add_upgrade_rule(text, policy, rule)
        steps += describe_upgrade_rule(policy, rule)
    return UpgradeRuleOffer(text, tuple(steps))


def blocks_pull_request(policy: TrustPolicy) -> bool:
    """Return True if the policy has a forge, whose reviews cannot approve a plan."""
    return policy.has_forge and not is_allowed_in_forge_merge(policy, "approve")


def _build_rule(policy: TrustPolicy, verbs: Sequence[str]) -> JsonObject | None:
    """Give the verbs to the roles that may change the policy. Only a sole person with them approves their own plan."""
    admins = policy.find_rule(path=policy.path, verb="trust", kind=POLICY_KIND)
    if not verbs or admins is None:
        return None

    rule: dict[str, JsonValue] = {"kinds": [str(ROLLOUT)], "verbs": list(verbs), "roles": sorted(admins.roles)}
    if "approve" in verbs and _count_people(policy, admins.roles) == 1:
        rule["distinctFromAuthor"] = False
    return rule


def _list_rules(policy: TrustPolicy, verb: str) -> list[PolicyRule]:
    """Return the rules that grant a verb for rollouts, in any path."""
    return [rule for rule in policy.rules if verb in rule.verbs and (rule.kinds is None or ROLLOUT in rule.kinds)]


def _count_people(policy: TrustPolicy, roles: Sequence[str]) -> int:
    return sum(policy.has_role(person, roles) for person in policy.people)


def _needs_forge_verb(policy: TrustPolicy, rule: JsonObject) -> bool:
    return blocks_pull_request(policy) and "approve" in get_list(rule, "verbs")
