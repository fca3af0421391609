"""Finds the rules that an existing trust policy lacks for configuring devices or network controllers. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import product

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_list
from gitops_ctl.trust.changes.config_verbs import IOSXE_CONFIG
from gitops_ctl.trust.policy.model import ANY_DEVICE_CONFIG, POLICY_KIND, PolicyRule, TrustPolicy
from gitops_ctl.trust.policy.template import CONTROLLER_RULES, DEVICE_RULES


def list_rules_to_extend(policy: TrustPolicy, kinds: Sequence[GroupKind]) -> Iterator[tuple[PolicyRule, GroupKind]]:
    """Yield (rule, kind) for each trust rule that names IOSXEConfig and should also get one of `kinds`.

    A pair is skipped if a rule already names that kind for one of the rule's verbs. Extending a rule keeps its position
    and its conditions.
    """
    for kind in kinds:
        decided = {verb for rule in policy.rules if kind in (rule.kinds or ()) for verb in rule.verbs}
        for rule in policy.rules:
            if IOSXE_CONFIG in (rule.kinds or ()) and decided.isdisjoint(rule.verbs):
                yield rule, kind


def list_missing_rules(
    policy: TrustPolicy, more_kinds: Sequence[GroupKind], directories: Mapping[str, str]
) -> Iterator[JsonObject]:
    """Yield new trust rules for the verbs on devices and configurations that no rule covers yet.

    Each of `more_kinds` gets a copy of the rule for IOSXEConfig. Other verbs go to the roles that may change the
    policy. `directories` has the directory of each kind's files, by kind name.
    """

    def find_rule(verb: object, kind: GroupKind) -> PolicyRule | None:
        return policy.find_rule(path=f"{directories[kind.kind]}/device.yaml", verb=str(verb), kind=kind)

    admins = policy.find_rule(path=POLICY_PATH, verb="trust", kind=POLICY_KIND)
    for needed in DEVICE_RULES:
        named = GroupKind.parse(str(get_list(needed, "kinds")[0]))
        verbs = get_list(needed, "verbs")
        first = IOSXE_CONFIG if named == ANY_DEVICE_CONFIG else named
        if admins and (missing := [verb for verb in verbs if not find_rule(verb, first)]):
            yield {**needed, "verbs": missing, "roles": sorted(admins.roles)}
        if first != IOSXE_CONFIG:
            continue
        for kind, verb in product(more_kinds, verbs):
            if (model := find_rule(verb, first)) and not find_rule(verb, kind):
                yield _copy_rule(model, kind, str(verb))


def list_missing_controller_rules(policy: TrustPolicy, directories: Mapping[str, str]) -> Iterator[JsonObject]:
    """Yield new trust rules for the verbs on network controllers that no rule covers yet, for the policy's admins."""
    admins = policy.find_rule(path=POLICY_PATH, verb="trust", kind=POLICY_KIND)
    for needed in CONTROLLER_RULES:
        kind = GroupKind.parse(str(get_list(needed, "kinds")[0]))
        path = f"{directories[kind.kind]}/controller.yaml"
        missing = [
            verb for verb in get_list(needed, "verbs") if not policy.find_rule(path=path, verb=str(verb), kind=kind)
        ]
        if admins and missing:
            yield {**needed, "verbs": missing, "roles": sorted(admins.roles)}


def _copy_rule(rule: PolicyRule, kind: GroupKind, verb: str) -> JsonObject:
    paths: JsonObject = {"paths": [glob.text for glob in rule.paths]} if rule.paths else {}
    threshold: JsonObject = {"threshold": rule.threshold} if rule.threshold > 1 else {}
    distinct: JsonObject = {} if rule.distinct is None else {"distinctFromAuthor": rule.distinct}
    return {**paths, "kinds": [str(kind)], "verbs": [verb], "roles": list(rule.roles), **threshold, **distinct}
