"""`gitops-ctl commit --emergency REASON`: sign the revert in the working tree as one that needs no review."""

from collections.abc import Mapping
from dataclasses import replace

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.commit.checks import TrustCheck
from gitops_ctl.cli.commit.flow import CommitRequest, open_draft, read_cluster, require_signing_key, show_change
from gitops_ctl.cli.commit.publishing import describe_next_step, find_push_arguments, push_head, request_fetch
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs
from gitops_ctl.git.source.restore import parse_first_seen
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.committing import find_local_signer, sign_tree
from gitops_ctl.trust.emergency.declaration import TRAILER, Emergency
from gitops_ctl.trust.emergency.trial import try_emergency
from gitops_ctl.trust.review_branches import ReviewBranches, get_branch
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.workflows.changes.cluster_view import ClusterView, find_branches, get_accepted_commit
from gitops_ctl.workflows.changes.draft import CommitDraft, move_head
from gitops_ctl.workflows.changes.reverts import describe_revert, plan_kept_files


def commit_emergency(checkout: Checkout, request: CommitRequest, reason: str) -> None:
    """Show the uncommitted revert, ask, and sign it as an emergency. Refuse one that the controller would reject."""
    require_signing_key(checkout)
    subject = request.message.strip() or describe_revert(checkout) or "Revert in an emergency"
    message = f"{subject}\n\n{TRAILER}: {' '.join(reason.split())}"
    if kept := plan_kept_files(checkout):
        echo(
            f"note: an emergency takes back only switch data, so all else stays in {format_list(sorted(kept))}",
            err=True,
        )

    with open_draft(checkout, edits=kept, enforced=None, unconfirmed=(), tree=None) as (draft, updates):
        changed = load_changed_specs(checkout.store, draft.parent, draft.commit, cache=checkout.documents)
        if not changed.files:
            hint = "run `git revert -m 1 --no-commit COMMIT` first"
            raise Refused("the working tree has no revert of switch data", code=ErrorCode.EMERGENCY_REFUSED, hint=hint)

        view = read_cluster(request.target, checkout, (), ())
        branches = find_branches(checkout, view.sources)
        trust = TrustCheck(checkout, _build_request(branches, draft, view, request.policy_path))
        trust.require_accepted_history(get_accepted_commit(view.sources[0]) if len(view.sources) == 1 else "")
        emergency = _require_emergency(trust, draft, message)
        trust.require_accepted_draft(draft, message)
        show_change(checkout, draft, changed, updates, request.target, emergency=emergency)

        push = find_push_arguments(checkout, view.sources) if request.push else ()
        if not request.yes:
            confirm("Sign this as an emergency, without a review?", hint="review the change above, then pass --yes")
        signed = sign_tree(checkout, draft.tree, parents=[draft.parent], message=message)
        trust.require_accepted(signed)
        move_head(checkout, signed, draft, updates)

    echo("", f"Committed {signed[:12]} as an emergency. Everyone is notified, and a colleague must ratify it.")
    if push:
        _push(branches, push, request, view)
    echo(describe_next_step(checkout, view.sources, is_pushed=bool(push)))


def _build_request(branches: ReviewBranches, draft: CommitDraft, view: ClusterView, policy_path: str) -> RangeRequest:
    """Return the history that the revert builds on, with the times at which the manager saw it, if those are known."""
    checkout = branches.checkout
    is_alone = is_ancestor(checkout.store, draft.parent, branches.find_tip())
    if not branches.is_on_main and not (is_alone and branches.uses_pull_requests(policy_path)):
        message = f"an emergency revert is one commit on {branches.main}, or the only one of a pull request"
        hint = f"run `git revert --abort` and `git switch {branches.main}`, and revert there"
        raise Refused(message, code=ErrorCode.EMERGENCY_REFUSED, hint=hint)

    history = checkout.build_range_request(f"{draft.parent}..{draft.parent}", policy_path=policy_path)
    if len(view.sources) != 1:
        return history
    return replace(history, first_seen=parse_first_seen(view_as(GitSource, view.sources[0]).status))


def _require_emergency(trust: TrustCheck, draft: CommitDraft, message: str) -> Emergency:
    checkout = trust.checkout
    assert trust.request is not None
    drafts: Mapping[str, Signer] = {}
    if signer := find_local_signer(checkout, checkout.load_policy(draft.parent, trust.request.policy_path)):
        arguments = ("commit-tree", "--no-gpg-sign", "-p", draft.parent, "-m", message, draft.tree)
        commit = run_git(*arguments, directory=checkout.path)
        drafts = {commit: signer}
    else:  # only a signature shows who this is
        commit = sign_tree(checkout, draft.tree, parents=[draft.parent], message=message)

    request = replace(trust.request, tip=commit)
    verdict = try_emergency(checkout.store, request, cache=checkout.build_verdict_cache(), drafts=drafts)
    if isinstance(verdict, Emergency):
        return verdict
    assert verdict is not None
    hint = "to propose it for a review instead, run `gitops-ctl commit`"
    raise Refused(f"nothing was committed, because {verdict.message}", code=verdict.code, hint=hint)


def _push(branches: ReviewBranches, arguments: tuple[str, ...], request: CommitRequest, view: ClusterView) -> None:
    checkout = branches.checkout
    try:
        push_head(checkout, arguments, policy_path=request.policy_path, sources=view.sources)
    except Refused as error:
        error.hint = (
            f"the commit is made. If {branches.main} is protected, run `git push {branches.remote} HEAD:refs/heads/emergency` "
            "and merge a pull request of that. If it has moved, run `git pull --rebase --gpg-sign` and `git push`"
        )
        raise
    request_fetch(request.target, view.sources, get_branch(checkout))
