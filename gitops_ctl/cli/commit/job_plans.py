"""Ask the jobs what a commit does besides configuring switches."""

from dataclasses import replace
from functools import partial

from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.jobs.plans import list_plans
from gitops_ctl.jobs.registry import KINDS
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.declared import load_declared_change
from gitops_ctl.workflows.changes.draft import CommitDraft
from gitops_ctl.workflows.status.objects import fetch_live_objects


def plan_jobs(checkout: Checkout, draft: CommitDraft, target: ClusterTarget, *, has_cluster: bool) -> list[ObjectPlan]:
    """Return what a draft does besides configuring switches. A plan says itself what it cannot know without a cluster."""
    commits = (draft.parent, draft.commit)
    unread = LiveObjects(SystemClock().wall())
    change = load_declared_change(checkout.store, checkout.documents, commits, target.namespace, unread)

    kinds = [kind for kind in KINDS if kind.plans_live and change.list_names(kind.resource.gvk.group_kind)]
    if kinds and has_cluster:
        named = {
            name.namespace or target.namespace for kind in kinds for name, _, _ in change.list_changed(kind.resource)
        }
        try:
            live = run_with_client(target, lambda client: fetch_live_objects(client, *sorted(named), kinds=kinds))
        except GitopsError as error:
            echo(f"warning: the plan lacks the live state: {error.message}", err=True)
        else:
            change = _read_controllers(replace(change, live=live), target)
    return list(list_plans(change))


def _read_controllers(change: DeclaredChange, target: ClusterTarget) -> DeclaredChange:
    """Return `change` with the present values of the network controllers that it starts to enforce."""
    if not change.list_names(NETWORK_CONTROLLER_CONFIG.gvk.group_kind):
        return change
    from gitops_ctl.workflows.changes.live_controllers import add_controller_values  # noqa: PLC0415 - loads the adapters

    return run_with_client(target, lambda client: add_controller_values(client, change, warn=partial(echo, err=True)))
