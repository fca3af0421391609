"""Push a signed commit, ask the controller to fetch it, and tell the user what is left to get it there."""

import asyncio
import shlex
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from gitops_ctl.api.names import REQUEST_WITHOUT_RETRY
from gitops_ctl.cli.connection import ClusterTarget, connect, find_cluster, run_async
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.git_cli import run_git_push
from gitops_ctl.kube.reconcile_requests import make_request_token, request_comparisons
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.review_branches import ReviewBranches, find_remote, get_branch
from gitops_ctl.workflows.changes.cluster_view import get_followed_branch
from gitops_ctl.workflows.checkout.sources import describe_ref, reads_checkout

_REQUEST_TIMEOUT_S: Final = 3.0


def push_head(
    checkout: Checkout, arguments: Sequence[str], *, policy_path: str, sources: Sequence[JsonObject] = ()
) -> None:
    """Run `git push` with `arguments`, and print the forge's link for a pull request, unless `sources` follow the branch.

    A failure raises Refused. Its hint depends on whether the trust policy at `policy_path` now requires review.
    """
    try:
        link = run_git_push(*arguments, directory=checkout.path)
    except Refused as error:
        branches = ReviewBranches.find(checkout)
        is_reachable = fetch_or_warn(branches)
        is_ahead = branches.find_tip() == checkout.commit("HEAD")
        error.hint = "the commit is made; run `git pull --rebase` and `git push`, or open a pull request"
        if is_ahead and is_reachable and branches.is_on_main:
            error.hint = _describe_refused_push(branches, policy_path)
        elif not is_ahead and branches.requires_review(policy_path):
            shared = f"{branches.remote}/{branches.main}"
            error.hint = (
                f"review is on now; run `git rebase {shared}`, `git reset --soft {shared}` and `gitops-ctl commit`"
            )
        raise
    if link and get_branch(checkout) not in map(get_followed_branch, sources):
        echo(f"Pull request: {link}")


def _describe_refused_push(branches: ReviewBranches, policy_path: str) -> str:
    """Return the way for a commit that the remote refuses, although it is on top of the remote's main branch."""
    checkout = branches.checkout
    start = f"the commit is made, but you may not push it to {branches.main}"
    with suppress(NotFound):  # there is no policy
        if checkout.load_policy(branches.find_shared_tip(), policy_path).has_forge:
            push = shlex.join(("git", "push", branches.remote, f"HEAD:refs/heads/change-{checkout.commit('HEAD')[:8]}"))
            return f"{start}; run `{push}`, open a pull request, merge it with a merge commit, and run `git pull`"
    return f"{start}; have the branch's rule lifted for one push, and run `git push`"


def request_fetch(target: ClusterTarget, sources: Sequence[JsonObject], branch: str) -> None:
    """Ask those of `sources` that follow `branch` to fetch now. A failure is only a note, because they poll too.

    `sources` are those that the preview has read, so a controller that could not be reached is not tried again.
    """
    keys = [NamespacedName.from_object(source) for source in sources if get_followed_branch(source) == branch]
    if not keys or find_cluster(target).is_foreign:
        return

    async def request() -> None:
        async with connect(target) as client:
            token = REQUEST_WITHOUT_RETRY + make_request_token(client.clock)
            await request_comparisons(client, [GIT_SOURCE.path(*key) for key in keys], token)

    try:
        run_async(asyncio.wait_for(request(), _REQUEST_TIMEOUT_S))
    except (GitopsError, TimeoutError) as error:
        cause = error.message if isinstance(error, GitopsError) else "it did not answer in time"
        echo(f"note: the controller finds the commit at its next poll, and cannot be asked now: {cause}", err=True)


def fetch_or_warn(branches: ReviewBranches) -> bool:
    """Fetch the main branch and the proposals. A failure gives a warning and False, so that work can go on offline."""
    try:
        branches.fetch()
    except Refused as error:
        echo(f"warning: {error.message}", err=True)
        return False
    return True


def find_push_arguments(checkout: Checkout, sources: Sequence[JsonObject]) -> tuple[str, ...]:
    """Return the arguments of `git push` for the current branch; none if the controller reads the checkout itself.

    Raises:
        Refused: there is no branch or no remote.
    """
    if sources and all(reads_checkout(source, checkout) for source in sources):
        return ()
    if checkout.repository.head_is_detached:
        raise Refused("HEAD is on no branch to push", code=ErrorCode.USAGE, hint="run `git switch -c NAME`")
    branch = get_branch(checkout)
    if not (remote := find_remote(checkout, branch)):
        raise Refused("this checkout has no remote to push to", code=ErrorCode.USAGE, hint="run `git remote add`")
    return "--set-upstream", "--", remote, f"HEAD:refs/heads/{branch}"


def describe_next_step(checkout: Checkout, sources: Sequence[JsonObject], *, is_pushed: bool) -> str:
    """Return the sentence that tells the user what to do after a commit: push it, merge it, or only run `follow`."""
    branch = get_branch(checkout)
    own = [source for source in sources if get_followed_branch(source) == branch]
    if sources and not own and is_pushed:
        return f"It is pushed. Merge it into {describe_ref(sources[0])}, then run `gitops-ctl follow`."
    if sources and not own:
        return f"The controller follows {describe_ref(sources[0])}. Get the commit there, then run `gitops-ctl follow`."
    if is_pushed:
        main = branch if own else ReviewBranches.find(checkout).main
        step = "Next:" if main == branch else f"Merge it into {main}, then run"
        return f"It is pushed. {step} `gitops-ctl follow`."
    if own and all(reads_checkout(source, checkout) for source in own):
        return "The controller reads this checkout, so no push is needed. Next: `gitops-ctl follow`."
    if own or len(checkout.repository.remotes):
        return "It is not pushed. Next: `git push`, then `gitops-ctl follow`."
    return "This checkout has no remote to push to. Next: `gitops-ctl follow`."
