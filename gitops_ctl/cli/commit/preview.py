"""Print what a commit will change before it is signed: who loses the network, each device's diff, the files, and the order of the writes."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.nac.diff_output import print_diffs
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.documents import load_changed_documents
from gitops_ctl.workflows.changes.draft import CommitDraft
from gitops_ctl.workflows.changes.preview import ChangePreview

if TYPE_CHECKING:
    from gitops_ctl.jobs.change import ObjectPlan


def list_job_plans(
    checkout: Checkout, draft: CommitDraft, changed: ChangedSpecs, target: ClusterTarget, view: ClusterView
) -> list[ObjectPlan]:
    """Return the plans of all that a draft changes besides device configurations."""
    old, new = load_changed_documents(checkout.store, changed.files, checkout.documents)
    may_render = view.rendering or (view.error and not (changed.before or changed.after))
    if not may_render and all(name.kind in DRIVER_BY_CONFIG_KIND for name in (*old, *new)):
        return []
    from gitops_ctl.cli.commit.job_plans import plan_jobs  # noqa: PLC0415 - most commits only configure switches

    return plan_jobs(checkout, draft, changed, target, view)


def print_review(
    draft: CommitDraft, changed: ChangedSpecs, preview: ChangePreview, plans: Sequence[ObjectPlan]
) -> None:
    """Print the preview of an unsigned commit: its consequences, the jobs' plans, each device's diff, and its files.

    It also names the devices that are not enforced and so will not be written, and says if the cluster could not be
    read.
    """
    if preview.network and (lines := preview.network.describe()):
        echo(*lines, *preview.network.describe_consent(), "")
    for plan in plans:
        # `upgrade` edits a rollout itself, and has shown its devices already.
        effects = () if plan.devices and draft.rewritten else plan.effects
        warnings = (f"! {line}" for line in (*plan.risks, *plan.consents))
        echo(f"{plan.subject}:", *(f"  {line}" for line in (*warnings, *effects)), "")
    if preview.diffs or not plans:
        print_diffs(preview.diffs, with_commands=True)
    for line in preview.caveats:
        echo(line)

    configs = {spec.file for spec in (*changed.before, *changed.after)}
    others = [file.path + ("" if file.new else " (deleted)") for file in changed.files if file.path not in configs]
    counted = [f"{len(configs)} configuration {'file' if len(configs) == 1 else 'files'}"] if configs else []
    echo("", "The commit changes:", *(f"  {line}" for line in (*others, *counted)))
    print_left_out(draft)

    for line in preview.schedule:
        echo(line)


def print_left_out(draft: CommitDraft) -> None:
    """Name the untracked files that are not committed."""
    if draft.left_out:
        echo(f"Untracked files that are not included (`git add` includes one): {format_list(draft.left_out)}")
