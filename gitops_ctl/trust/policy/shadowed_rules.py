"""Find rules that never apply, because an earlier rule always matches first.

Only shadowing that is evident from the patterns is reported, so there are no false warnings. It rejects no commit.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.documents.single_upgrade import ROLLOUT, UPGRADE
from gitops_ctl.trust.policy.globs import Glob
from gitops_ctl.trust.policy.model import PolicyRule, TrustPolicy

_HINT: Final = "the first rule that matches decides: put the narrower rule first, or remove it"
_EVERYWHERE: Final = (Glob("**"),)


def find_ineffective_rules(policy: TrustPolicy) -> Iterator[tuple[PolicyRule, str, str]]:
    """Yield each rule that does not apply as it is written, with a message and a hint."""
    yield from ((rule, message, _HINT) for rule, message in find_shadowed_rules(policy))


def find_shadowed_rules(policy: TrustPolicy) -> Iterator[tuple[PolicyRule, str]]:
    """Yield each rule whose verbs are all covered by earlier rules, with a message that names them."""
    for index, rule in enumerate(policy.rules):
        wider = list_wider_rules(rule, policy.rules[:index])
        if rule.verbs <= {verb for other in wider for verb in other.verbs}:
            earlier = " and ".join(f"rule {other.number}" for other in wider)
            yield rule, f"{rule} never applies: it is shadowed by {earlier}"


def list_wider_rules(rule: PolicyRule, others: Iterable[PolicyRule]) -> list[PolicyRule]:
    """Return the rules that match everything that `rule` matches, for at least one of its verbs."""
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
