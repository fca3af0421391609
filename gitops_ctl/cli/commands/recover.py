"""`gitops-ctl recover`: sign one commit that reverts or ratifies rejected commits (ADR 0030).

The commit is verified before it is signed, and again before the local branch moves to it. The user then pushes it. If
it needs a review, it is pushed to a proposal branch instead.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

import click
from pygit2.enums import DiffOption

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.checkout_options import directory_option, policy_path_option
from gitops_ctl.cli.commit.proposing import hand_over
from gitops_ctl.cli.commit.publishing import fetch_or_warn
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, is_cluster_named, run_with_client
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.prepare_change import print_file_lines
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.trust.approvers import list_approvers
from gitops_ctl.trust.chain import VerdictCache
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.committing import find_draft_refusal, sign_tree
from gitops_ctl.trust.history_report import get_subject, report_history, report_newly_revoked
from gitops_ctl.trust.policy.new_root import PINNED_ROOT_HINT, format_restart_steps
from gitops_ctl.trust.recovery.declaration import format_trailer
from gitops_ctl.trust.recovery.revert import RevertPlan, plan_revert
from gitops_ctl.trust.recovery.stall import RecoverableRange, find_stall
from gitops_ctl.trust.review_branches import ProposedChange, ReviewBranches
from gitops_ctl.trust.verdict import CommitRefused, VerifiedCommit
from gitops_ctl.workflows.checkout.cluster import read_checkout_cluster
from gitops_ctl.workflows.checkout.sources import list_checkout_sources

_STASH_HINT: Final = "commit or stash your changes first"
_MAX_LISTED: Final = 100
"""Commits named in the message, which must stay below the size limit of a commit."""


@click.group()
def recover() -> None:
    """Clear rejected commits with one signed commit, without a force push.

    You are verified for the whole change since the last accepted commit, by that commit's policy. The commit is made
    only if it would be accepted. Push it, or open a pull request with it.

    If review is on, a recovery that keeps any change is proposed, and waits for `gitops-ctl review approve`.
    """


def _add_options[FunctionT: Callable[..., object]](
    function: FunctionT,
) -> FunctionT:
    for option in (
        directory_option,
        policy_path_option,
        click.option("--root", metavar="COMMIT", help="Pinned root. Default: the first commit with a trust policy."),
        click.option("--yes", is_flag=True, help="Sign without a prompt."),
        click.argument("accepted", default=""),
    ):
        function = option(function)
    return function


@recover.command()
@click.option("--drop", metavar="COMMIT", multiple=True, help="Drop this commit too. Repeatable.")
@click.option("--keep", metavar="COMMIT", multiple=True, help="Keep this commit, whatever its verdict. Repeatable.")
@_add_options
@cluster_options
def revert(  # noqa: PLR0913 - one parameter per option
    *,
    drop: Sequence[str],
    keep: Sequence[str],
    yes: bool,
    directory: Path,
    accepted: str,
    root: str | None,
    policy_path: str,
    target: ClusterTarget,
) -> None:
    """Undo the rejected commits after ACCEPTED, and keep the good ones.

    ACCEPTED is the last accepted commit, as `status` prints it. Without it, the controller is asked, or else the history
    is verified.
    """
    with open_checkout(directory) as checkout:
        accepted = accepted or _ask_controller(checkout, target)
        stall = _require_stall(checkout, accepted=accepted, root=root, policy_path=policy_path)
        chosen = _parse_choices(checkout, stall, keep=keep, drop=drop)
        plan = plan_revert(checkout.store, request=stall.request, ahead=stall.ahead, chosen=chosen)
        _commit(checkout, stall, plan, action="Revert", is_confirmed=yes)


@recover.command()
@_add_options
@cluster_options
def ratify(
    *, yes: bool, directory: Path, accepted: str, root: str | None, policy_path: str, target: ClusterTarget
) -> None:
    """Adopt everything after ACCEPTED as your own change.

    ACCEPTED is the last accepted commit, as `status` prints it. Without it, the controller is asked, or else the history
    is verified. To correct something first, commit the correction and then ratify.
    """
    with open_checkout(directory) as checkout:
        accepted = accepted or _ask_controller(checkout, target)
        stall = _require_stall(checkout, accepted=accepted, root=root, policy_path=policy_path)
        plan = RevertPlan(checkout.store.links(stall.request.tip).tree, {})
        _commit(checkout, stall, plan, action="Ratify", is_confirmed=yes)


def _require_stall(checkout: Checkout, *, accepted: str, root: str | None, policy_path: str) -> RecoverableRange:
    stall = find_stall(checkout, accepted=accepted, root=root, policy_path=policy_path)
    if stall is None:
        _require_unrevoked_history(checkout, root=root, policy_path=policy_path)
        raise Refused(
            "there is nothing to recover: no commit up to HEAD is rejected, unless for its reviews at a forge",
            code=ErrorCode.USAGE,
            subject=str(checkout.path),
            hint="run `git pull`, and pass --kubeconfig, or the accepted commit that the rejection names",
        )
    if not (accepted or root):
        echo(f"note: verified from {stall.request.root.commit[:12]}; {PINNED_ROOT_HINT}", err=True)
    return stall


def _ask_controller(checkout: Checkout, target: ClusterTarget) -> str:
    """Return the commit after which the controller has rejected one of HEAD's history; "" if that is not known.

    Only the controller has read the reviews at the forge, so only it knows that a merge lacks them.
    """
    try:
        sources = run_with_client(
            target, lambda client: list_checkout_sources(client, checkout, namespace=target.namespace)
        )
    except GitopsError as error:
        if is_cluster_named(target):
            echo(f"note: the controller was not asked: {error.message}", err=True)
        return ""

    head = checkout.commit("HEAD")
    bases = set()
    for source in sources:
        status = view_as(GitSource, source).status
        if not (status.accepted and status.rejected and status.rejected.recover_command):
            continue
        if checkout.store.contains(status.rejected.commit) and is_ancestor(
            checkout.store, status.rejected.commit, head
        ):
            bases.add(status.accepted.revision)
    return bases.pop() if len(bases) == 1 else ""


def _require_unrevoked_history(checkout: Checkout, *, root: str | None, policy_path: str) -> None:
    """Refuse if a revocation rejects a commit that was accepted. A recovery cannot take the place of that."""
    try:
        request = checkout.build_range_request("HEAD", root=root, policy_path=policy_path)
        revoked = next(report_newly_revoked(checkout.store, request=request, cache=VerdictCache()), None)
    except NotFound:
        return  # a shallow clone cannot tell
    if revoked is None:
        return

    steps = format_restart_steps(checkout.load_policy(request.tip, policy_path), now=request.now)
    raise Refused(
        f"no recovery helps: a revoked key signed the accepted commit {revoked.commit[:12]}, which stops all writes",
        code=ErrorCode.REVOKED_SIGNER,
        subject=str(checkout.path),
        hint=steps if root else f"{PINNED_ROOT_HINT}; otherwise {steps}",
    )


def _parse_choices(
    checkout: Checkout, stall: RecoverableRange, *, keep: Sequence[str], drop: Sequence[str]
) -> Mapping[str, bool]:
    chosen: dict[str, bool] = {}
    for text, is_kept in (*((text, True) for text in keep), *((text, False) for text in drop)):
        commit = checkout.commit(text)
        if commit not in stall.ahead:
            raise click.UsageError(f"{text} is not among `git log --first-parent {stall.base[:12]}..HEAD`")
        if chosen.setdefault(commit, is_kept) != is_kept:
            raise click.UsageError(f"{text} is passed to both --keep and --drop")
    return chosen


def _commit(checkout: Checkout, stall: RecoverableRange, plan: RevertPlan, *, action: str, is_confirmed: bool) -> None:
    store = checkout.store
    tip = stall.request.tip
    lines = [_describe_commit(store, commit, plan) for commit in stall.ahead]
    echo(f"last accepted: {stall.base}", f"{stall.cause.reason} at {stall.cause.commit[:12]}: {stall.cause.message}")
    if stall.cause.is_pending:
        echo("note: the recovery counts only if `gitops-ctl status` shows that commit as rejected", err=True)
    echo("", *(f"  {line}" for line in lines), "")
    trailer = format_trailer(base=stall.base, parent=tip)
    listed = "\n".join(line[:200] for line in lines[:_MAX_LISTED])
    message = f"{action} the rejected commits after {stall.base[:12]}\n\n{listed}\n\n{trailer}\n"
    error = find_draft_refusal(checkout, stall.request, tree=plan.tree, message=message, first_seen=stall.first_seen)
    if error is not None and error.code is not ErrorCode.REVIEW_REQUIRED:
        raise _build_refusal(store, stall, plan, error)
    # read-tree takes a touched file for an edited one.
    run_git("update-index", "-q", "--refresh", directory=checkout.path)
    run_git("read-tree", "--dry-run", "-m", "-u", tip, plan.tree, directory=checkout.path, hint=_STASH_HINT)
    if plan.tree == store.links(stall.base).tree:
        echo("The files return to those of the last accepted commit.")
    else:
        echo("You take on this change, as if you had written it:", "")
        # As text, so that a rejected .gitattributes cannot hide a change.
        diff = store.repository.diff(stall.base, plan.tree, flags=DiffOption.FORCE_TEXT)
        print_file_lines((diff.patch or "").split("\n"))
        if not is_confirmed:
            confirm("Sign this change?", hint="review the change above, then pass --yes")
    commit = sign_tree(checkout, plan.tree, parents=[tip], message=message)
    needs_approval = checkout.load_policy(stall.base, stall.request.policy_path).requires_review
    if needs_approval and plan.tree != store.links(stall.base).tree:
        approvers = list_approvers(checkout, stall.request, commit, tree=plan.tree, drafts={})
        branches = ReviewBranches.find(checkout)
        fetch_or_warn(branches)
        hand_over(branches, ProposedChange(branches.choose_name(f"{action} {tip[:7]}"), commit), approvers)
    else:
        _land(checkout, stall, plan, commit=commit, trailer=trailer)


def _land(checkout: Checkout, stall: RecoverableRange, plan: RevertPlan, *, commit: str, trailer: str) -> None:
    """Verify the signed recovery commit, fast-forward the local branch to it, and print the next step.

    `trailer` is the line of the commit message that marks a recovery, which a squash must keep.
    """
    verified = _verify(checkout.store, stall, plan, commit=commit)
    run_git("merge", "--quiet", "--ff-only", commit, directory=checkout.path, hint=_STASH_HINT)
    verbs = ", ".join(sorted({decision.change.verb for decision in verified.decisions})) or "no change"
    echo("", f"committed {commit[:12]}, which verifies as signed by {verified.signer_text} ({verbs})")
    if not len(checkout.repository.remotes) and read_checkout_cluster(checkout.path):
        echo("This checkout has no remote to push to. Next: `gitops-ctl follow`.")
        return
    echo(
        "Run `git push`. For a protected branch, push it to a new branch and merge that before anything else.",
        f"A squash must keep this line in its message: {trailer}",
    )


def _describe_commit(store: ObjectStore, commit: str, plan: RevertPlan) -> str:
    reason = plan.dropped.get(commit)
    subject = get_subject(store, commit)
    return f"drop {commit[:12]} ({reason}) {subject}" if reason else f"keep {commit[:12]} {subject}"


def _verify(store: ObjectStore, stall: RecoverableRange, plan: RevertPlan, *, commit: str) -> VerifiedCommit:
    request = replace(stall.request, tip=commit)
    *_, report = report_history(store, request=request, cache=VerdictCache(), first_seen=stall.first_seen)
    if report.accepted is not None:
        return report.accepted
    assert report.refused is not None
    raise _build_refusal(store, stall, plan, report.refused)


def _build_refusal(store: ObjectStore, stall: RecoverableRange, plan: RevertPlan, error: CommitRefused) -> Refused:
    message = f"nothing was committed, because the recovery would be rejected: {error.message}"
    return Refused(message, code=error.code, hint=_format_hint(store, stall, plan, error))


def _format_hint(store: ObjectStore, stall: RecoverableRange, plan: RevertPlan, error: CommitRefused) -> str:
    """Return the hint for a refused recovery: `--drop` each kept commit that changes the refused path.

    If no kept commit changes that path, return the error's own hint.
    """
    options = [
        f"--drop {commit[:12]}"
        for parent, commit in zip((stall.base, *stall.ahead), stall.ahead, strict=False)
        if commit not in plan.dropped
        and any(
            change.path == error.details.path
            for change in diff_trees(store, store.links(parent).tree, store.links(commit).tree)
        )
    ]
    if not options:
        return error.hint
    return (
        f"ask a person who may make all of the change, or run `gitops-ctl recover revert {stall.base[:12]}` with "
        f"{' '.join(options)} and have those changes made again afterwards, with their consents"
    )
