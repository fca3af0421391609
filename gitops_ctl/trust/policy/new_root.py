"""The hints for a repository that only a new root can get going again."""

import shlex
from datetime import datetime
from typing import Final

from gitops_ctl.trust.policy.lockout import find_lockout
from gitops_ctl.trust.policy.model import TrustPolicy

PINNED_ROOT_HINT: Final = "if a later commit is pinned as the root, pass it with --root"
"""A checkout does not know the controller's root, so its commands start at the first commit with a trust policy."""
_PIN: Final = (
    "inspect `git log --stat`, and pin the commit and the policy digest that `gitops-ctl trust show` prints "
    "as a new root; see docs/howto/trust.md#pin-a-new-root"
)


def format_repair_steps(policy: TrustPolicy, *, now: datetime) -> str:
    """Return the steps that put `policy`, which is in the working tree, into force without an approval."""
    commit = f"git commit -S -m 'Repair the trust policy' {shlex.quote(policy.path)}"
    steps = f"run `{commit}` on the main branch, and `git push` if it has a remote; then {_PIN}"
    if find_lockout(policy, now=now):
        return f"add a new key with `gitops-ctl trust add-key NAME FILE`; {steps}"
    return steps


def format_restart_steps(policy: TrustPolicy, *, now: datetime) -> str:
    """Return the steps after which the controller writes again, when a revocation in `policy` has stopped it."""
    if find_lockout(policy, now=now):
        return format_repair_steps(policy, now=now)
    return _PIN
