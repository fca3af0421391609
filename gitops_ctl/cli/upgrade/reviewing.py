"""`upgrade --approve`: merges a colleague's proposal, and goes on to the plan that waits."""

from functools import partial

from gitops_ctl.cli.commit.flow import CommitRequest
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.review.approving import (
    PlannedApproval,
    plan_approval,
    require_approver,
    show_proposal,
    sign_approval,
)
from gitops_ctl.cli.rollout.status import write_upgrade
from gitops_ctl.cli.session import open_cluster_session
from gitops_ctl.cli.upgrade.approving import (
    approve_plan,
    require_accepted_restarts,
    require_runnable,
    show_plan,
    wait_for_plan,
)
from gitops_ctl.cli.upgrade.controls import choose_rollout
from gitops_ctl.cli.upgrade.session import UpgradeSession
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import EMPTY, get_object
from gitops_ctl.devices.upgrades.plan.frozen import parse_frozen_rollout
from gitops_ctl.documents.edit.location import DocumentLocation
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.review_branches import ProposedChange
from gitops_ctl.workflows.follow.rollouts import fetch_summary
from gitops_ctl.workflows.upgrade.proposals import is_upgrade_edit, list_proposed_rollouts, parse_subject


def approve_waiting(session: UpgradeSession, name: str, *, accepts_restarts: bool) -> None:
    """Approve what waits: first a colleague's proposal of `upgrade`, and then a plan."""
    if proposal := _find_proposal(session, name):
        name = _review_proposal(session, proposal, accepts_restarts=accepts_restarts)
        if not name:
            return
    else:
        waiting = [key for key, document in session.open_files().rollouts.items() if _is_unapproved(document)]
        name = choose_rollout(waiting, name, state="waits for approval")
        session.wait_until_applied()

    rollout, fleet = wait_for_plan(session, name)
    approve_plan(session, rollout, fleet, plan_only=False, accepts_restarts=accepts_restarts, must_sign=True)


def show_proposed_step(checkout: Checkout, planned: PlannedApproval, request: CommitRequest) -> None:
    """For `review`, show what a proposal of `upgrade` sets off. Its reviewer need not have access to the controller."""
    if not parse_subject(checkout.store.commit(planned.proposal.head).subject):
        return
    with open_cluster_session(request.target) as cluster:
        try:
            session = UpgradeSession(checkout, cluster, request, timeout_s=0)
        except GitopsError as error:
            echo(f"warning: this may reload switches, and its plan cannot be shown: {error.message}", err=True)
            return
        _show_effects(session, planned, accepts_restarts=False)


def _is_unapproved(document: DocumentLocation) -> bool:
    spec = get_object(document.obj, "spec")
    return "approval" not in spec and not get_object(spec, "control").get("cancel")


def _find_proposal(session: UpgradeSession, name: str) -> ProposedChange | None:
    found = session.list_proposals(name)
    if len(found) > 1:
        hint = "choose one with `gitops-ctl review approve NAME`, or delete one with `gitops-ctl review withdraw NAME`"
        names = format_list([item.argument for item in found])
        raise Refused(f"several proposals wait: {names}", code=ErrorCode.USAGE, hint=hint)
    return found[0] if found else None


def _review_proposal(session: UpgradeSession, proposal: ProposedChange, *, accepts_restarts: bool) -> str:
    """Show a proposal, ask, and merge it. Return the name of the plan that it requests, or ""."""
    request = session.request
    with plan_approval(
        session.branches, proposal, policy_path=request.policy_path, accepted=session.accepted
    ) as planned:
        require_approver(session.checkout, planned)
        _require_only_upgrade(session, planned)
        show_proposal(session.branches, planned, request.target)
        _show_effects(session, planned, accepts_restarts=accepts_restarts)
        try:
            merge = sign_approval(session.branches, planned, is_confirmed=request.yes)
        except Refused as error:
            if session.uses_pull_requests:
                main = session.branches.main
                error.hint = (
                    f"if {main} is protected, merge a pull request for {proposal.branch}. Otherwise: {error.hint}"
                )
            raise

    documents = list_proposed_rollouts(session.checkout.store, planned.changed.files)
    session.report |= {"result": "Merged", "commit": merge}
    session.wait_until_applied()
    requested = next((document.id.name for document in documents if _is_unapproved(document)), "")
    echo("", f"Approved {proposal.name}.")
    if documents and not requested:
        echo("Next: `gitops-ctl follow`.")
    elif any(file.path == request.policy_path for file in planned.changed.files):
        echo("Next, for its author: `gitops-ctl upgrade IMAGE` again.")
    return requested


def _require_only_upgrade(session: UpgradeSession, planned: PlannedApproval) -> None:
    store = session.checkout.store
    for file in planned.changed.files:
        old, new = (store.blob(entry.id) if entry else b"" for entry in (file.old, file.new))
        if not is_upgrade_edit(file.path, old, new, policy_path=session.request.policy_path):
            message = f"{planned.proposal.branch} changes more than an upgrade does"
            hint = f"read it with `gitops-ctl review show {planned.proposal.argument}`"
            raise Refused(message, code=ErrorCode.USAGE, subject=file.path, hint=hint)


def _show_effects(session: UpgradeSession, planned: PlannedApproval, *, accepts_restarts: bool) -> None:
    """Show each plan that a proposal approves, continues or cancels. Refuse the approval of one that cannot run."""
    fleet = session.fetch_fleet()
    for document in list_proposed_rollouts(session.checkout.store, planned.changed.files):
        rollout = parse_frozen_rollout(fleet.rollouts.get(document.id.name, EMPTY))
        approval = get_object(document.obj, "spec", "approval")
        control = get_object(document.obj, "spec", "control")
        if rollout is None or not approval:
            continue

        stops = control.get("cancel") or control.get("pause")
        if rollout.approved or stops:
            write_upgrade(session.cluster.run(partial(fetch_summary, rollout=rollout.obj)), with_next_step=False)
            echo("This stops it." if stops else "This upgrades and reloads the remaining switches.")
            continue

        show_plan(session, rollout, fleet)
        require_runnable(session, rollout, fleet)
        if approval.get("acceptedRestarts"):
            require_accepted_restarts(session, is_accepted=accepts_restarts)
