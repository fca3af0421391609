"""Rules that never decide, because the first rule that matches does (gitops.md, section 4.4).

Only what the text of the patterns shows is found, so that no warning is false.  No commit is refused for it.
"""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.trust.globs import Glob
from gitops_ctl.trust.rulebook import PolicyRule, TrustPolicy

HINT: Final = "the first rule that matches decides: put the narrower rule first, or remove it"
_EVERYWHERE: Final = (Glob("**"),)


def shadowed(policy: TrustPolicy) -> Iterator[tuple[PolicyRule, str]]:
    """Each rule of which every verb is taken by an earlier one, and a sentence that says by which."""
    for place, rule in enumerate(policy.rules):
        wider = [one for one in policy.rules[:place] if one.verbs & rule.verbs and _covers(one, rule)]
        if rule.verbs <= {verb for one in wider for verb in one.verbs}:
            earlier = " and ".join(f"rule {one.number}" for one in wider)
            yield rule, f"{rule} never decides: all that it matches is matched before by {earlier}"


def _covers(wide: PolicyRule, narrow: PolicyRule) -> bool:
    if wide.kinds is not None and (narrow.kinds is None or not narrow.kinds <= wide.kinds):
        return False
    return all(any(_holds(one, glob) for one in wide.paths or _EVERYWHERE) for glob in narrow.paths or _EVERYWHERE)


def _holds(wide: Glob, narrow: Glob) -> bool:
    return wide == narrow or (wide.text.endswith("**") and narrow.text.startswith(wide.text.removesuffix("**")))
