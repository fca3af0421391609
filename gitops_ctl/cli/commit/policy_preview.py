"""Before a commit is signed, say what its change of the trust policy stops, and which keys expire soon."""

from collections.abc import Sequence
from dataclasses import replace

from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.trust.committing import find_local_signer
from gitops_ctl.trust.policy.warnings import find_expiring_keys
from gitops_ctl.trust.policy_effect_text import describe_policy_change
from gitops_ctl.trust.policy_effects import PolicyChange
from gitops_ctl.trust.review_branches import ReviewBranches
from gitops_ctl.workflows.changes.draft import CommitDraft


def show_policy_effects(
    branches: ReviewBranches, draft: CommitDraft, sources: Sequence[JsonObject], *, policy_path: str
) -> None:
    """Print what stops if the draft's trust policy takes effect. If that is unchanged, warn of expiring keys."""
    checkout = branches.checkout
    old = find_entry(checkout.store, checkout.store.links(draft.parent).tree, policy_path)
    new = find_entry(checkout.store, draft.tree, policy_path)
    if old is None or new is None:
        return
    before = checkout.load_policy(draft.parent, policy_path)
    if old == new:  # otherwise `check` has warned
        for warning in find_expiring_keys(before, now=SystemClock().wall()):
            echo(str(warning), err=True)
        return

    pinned = get_str(sources[0], "spec", "trust", "root", "commit") if len(sources) == 1 else ""
    root = pinned if pinned and checkout.store.contains(pinned) else None
    request = checkout.build_range_request(f"{draft.parent}..{draft.parent}", root=root, policy_path=policy_path)
    after = checkout.load_policy(draft.commit, policy_path)
    signer = find_local_signer(checkout, before)
    change = PolicyChange(checkout, replace(request, tip=draft.commit), branches.find_tip(), before, after, signer)
    if lines := list(describe_policy_change(change)):
        echo("", "With this trust policy:", *(f"  {line}" for line in lines))
