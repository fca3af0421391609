"""Print what a commit will change before it is signed: each device's diff, the files, and the order of the writes."""

from collections.abc import Sequence
from dataclasses import replace

from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.cli.nac.diff_output import print_diffs
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.jobs.change import ObjectPlan
from gitops_ctl.jobs.plans import list_plans
from gitops_ctl.jobs.registry import KINDS
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.documents import load_declared_change
from gitops_ctl.workflows.changes.draft import CommitDraft
from gitops_ctl.workflows.changes.preview import ChangePreview


def plan_jobs(checkout: Checkout, draft: CommitDraft, target: ClusterTarget, *, has_cluster: bool) -> list[ObjectPlan]:
    """Return what a draft does besides configuring switches. A plan says itself what it cannot know without a cluster."""
    commits = (draft.parent, draft.commit)
    unread = LiveObjects(SystemClock().wall())
    change = load_declared_change(checkout.store, checkout.documents, commits, target.namespace, unread)

    kinds = [kind for kind in KINDS if kind.plans_live and change.list_names(kind.resource.gvk.group_kind)]
    if kinds and has_cluster:
        from gitops_ctl.workflows.status.objects import fetch_live_objects  # noqa: PLC0415 - few commits need it

        named = {
            name.namespace or target.namespace for kind in kinds for name, _, _ in change.list_changed(kind.resource)
        }
        try:
            live = run_with_client(target, lambda client: fetch_live_objects(client, *sorted(named), kinds=kinds))
        except GitopsError as error:
            echo(f"warning: the plan lacks the live state: {error.message}", err=True)
        else:
            change = replace(change, live=live)
    return list(list_plans(change))


def print_review(
    draft: CommitDraft, changed: ChangedSpecs, preview: ChangePreview, plans: Sequence[ObjectPlan]
) -> None:
    """Print the preview of an unsigned commit: the jobs' plans, each device's diff, and the files that change or are left out.

    It also names the devices that are not enforced and so will not be written, and says if the cluster could not be
    read.
    """
    for plan in plans:
        # `upgrade` edits a rollout itself, and has shown its devices already.
        effects = () if plan.devices and draft.rewritten else plan.effects
        warnings = (f"! {line}" for line in (*plan.risks, *plan.consents))
        echo(f"{plan.subject}:", *(f"  {line}" for line in (*warnings, *effects)), "")
    if preview.diffs or not plans:
        print_diffs(preview.diffs)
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
