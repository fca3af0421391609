"""Find trust policy rules that an earlier rule shadows, or that guard only some kinds of device configuration.

Only what is evident from the patterns is reported. The findings are warnings and reject no commit.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.single_upgrade import ROLLOUT, UPGRADE
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS
from gitops_ctl.trust.policy.globs import Glob
from gitops_ctl.trust.policy.model import ANY_DEVICE_CONFIG, PolicyRule, TrustPolicy

_HINT: Final = "the first rule that matches decides: put the narrower rule first, or remove it"
_GAP_HINT: Final = f"write {ANY_DEVICE_CONFIG} in its kinds, or give the other kinds a rule of their own"
_OWN_DIRECTORY: Final = ".gitops-ctl/"
_EVERYWHERE: Final = (Glob("**"),)


def find_ineffective_rules(policy: TrustPolicy) -> Iterator[tuple[PolicyRule, str, str]]:
    """Yield (rule, message, hint) for each rule that does not apply as it is written.

    Such a rule is shadowed by earlier rules, or leaves some kinds of device configuration to a laxer rule.
    """
    yield from ((rule, message, _HINT) for rule, message in find_shadowed_rules(policy))
    yield from ((rule, message, _GAP_HINT) for rule, message in find_device_gaps(policy))


def find_device_gaps(policy: TrustPolicy) -> Iterator[tuple[PolicyRule, str]]:
    """Yield (rule, message) for each rule that guards some device configuration kinds, but not the others.

    A rule is reported only if a later, laxer rule decides for one of the other kinds.
    """
    for rule in policy.rules:
        named = [kind.kind for kind in DEVICE_CONFIG_KINDS if kind in (rule.kinds or ())]
        others = [kind for kind in DEVICE_CONFIG_KINDS if named and kind.kind not in named]
        if laxer := {kind.kind: found for kind in others if (found := _find_laxer_rule(policy, rule, kind))}:
            covered = " and ".join(named)
            open_kinds = " and ".join(laxer)
            yield rule, f"{rule} covers {covered} but not {open_kinds}, for which {next(iter(laxer.values()))} decides"


def _find_laxer_rule(policy: TrustPolicy, rule: PolicyRule, kind: GroupKind) -> PolicyRule | None:
    """Return a later, less strict rule without `kinds` that decides one of the verbs of `rule` for `kind`, or None.

    Less strict means that it admits other people, has a lower threshold, or counts the author when `rule` does not.
    """
    wanted = replace(rule, kinds=frozenset({kind}))
    for verb in sorted(rule.verbs):
        for other in policy.rules:
            if verb not in other.verbs:
                continue
            is_fallback = other.kinds is None and other.number > rule.number and _overlaps(other, rule)
            if is_fallback and _is_laxer(policy, other, rule, verb):
                return other
            if _covers(other, wanted):
                break
    return None


def _overlaps(first: PolicyRule, second: PolicyRule) -> bool:
    """Return True if both rules may match one file, judging by the literal directories of their path patterns.

    Patterns of `first` under `.gitops-ctl/` are ignored, because no Sync applies that directory.
    """
    ours, theirs = ([glob.directory for glob in rule.paths or _EVERYWHERE] for rule in (first, second))
    pairs = ((one, other) for one in ours for other in theirs if not one.startswith(_OWN_DIRECTORY))
    return any(one.startswith(other) or other.startswith(one) for one, other in pairs)


def _is_laxer(policy: TrustPolicy, rule: PolicyRule, than: PolicyRule, verb: str) -> bool:
    people = (name for role in rule.roles for name in policy.roles.get(role, ()))
    has_others = not all(policy.has_role(name, than.roles) for name in people)
    return has_others or rule.threshold < than.threshold or (than.is_distinct(verb) and not rule.is_distinct(verb))


def find_shadowed_rules(policy: TrustPolicy) -> Iterator[tuple[PolicyRule, str]]:
    """Yield (rule, message) for each rule that never applies, because earlier rules match everything that it does."""
    for index, rule in enumerate(policy.rules):
        wider = list_wider_rules(rule, policy.rules[:index])
        if rule.verbs <= {verb for other in wider for verb in other.verbs}:
            earlier = " and ".join(f"rule {other.number}" for other in wider)
            yield rule, f"{rule} never applies: it is shadowed by {earlier}"


def list_wider_rules(rule: PolicyRule, others: Iterable[PolicyRule]) -> list[PolicyRule]:
    """Return those of `others` that share a verb with `rule` and evidently cover all its paths and kinds."""
    return [other for other in others if other.verbs & rule.verbs and _covers(other, rule)]


def _covers(wide: PolicyRule, narrow: PolicyRule) -> bool:
    covered = wide.kinds | {UPGRADE} if wide.kinds is not None and ROLLOUT in wide.kinds else wide.kinds
    if covered is not None and (narrow.kinds is None or not narrow.kinds <= covered):
        return False
    return all(
        any(_contains(pattern, glob) for pattern in wide.paths or _EVERYWHERE) for glob in narrow.paths or _EVERYWHERE
    )


def _contains(wide: Glob, narrow: Glob) -> bool:
    return wide == narrow or (wide.text.endswith("**") and narrow.text.startswith(wide.text.removesuffix("**")))
