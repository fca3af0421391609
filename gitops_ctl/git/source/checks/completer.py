"""Push the commit that the check has planned for a pull request, with its resolved files (ADR 143).

The commit is signed first, and then checked like any other head. So the verifier judges exactly what is pushed, and
the comment can show the changes of the devices at once.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Forbidden, Refused
from gitops_ctl.core.repository.commit_builder import GitIdentity, PayloadSigner, commit_tree
from gitops_ctl.core.repository.remote.fetch import FetchRequest
from gitops_ctl.core.repository.remote.push import GitPusher, LeaseLost, PushRequest
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.messages import format_completing_text
from gitops_ctl.git.forge.model import PullRequest
from gitops_ctl.git.source.checks.completed_commits import list_completed
from gitops_ctl.git.source.checks.completion import Completion, Obstacle
from gitops_ctl.git.source.checks.model import MergeVerdict, PullCheckRequest, PullReport, keep_offered_methods
from gitops_ctl.git.source.checks.previews import ConsentOffer
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.signatures.signing import load_signer
from gitops_ctl.trust.verify.completion_trailer import format_trailers

_LACKS_APPROVAL: Final = (ErrorCode.PATH_NOT_AUTHORISED.reason, ErrorCode.REVIEW_REQUIRED.reason)


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckedPull:
    """A pull request whose check has just run. The repository of `request` still exists.

    Attributes:
        remote: the source's fetch settings.
        check: the name of the status that the forge should require.
        methods: the merge methods that the forge offers.
    """

    source: GitSource
    adapter: ForgeAdapter
    pr: PullRequest
    request: PullCheckRequest
    remote: FetchRequest
    check: str
    methods: Collection[str]
    default_branch: str


@dataclass(frozen=True, slots=True, kw_only=True)
class PullCompleter:
    """Signs, checks and pushes completing commits.

    Attributes:
        is_check_required: asks the forge whether a merge needs the status of that name. Unknown is False.
        list_followed: returns the branches that GitSources follow in the repository of this one.
    """

    client: KubeClient
    git: GitPusher
    clock: Clock
    require_leader: Callable[[], None]
    run_check: Callable[[PullCheckRequest], Awaitable[PullReport]]
    is_check_required: Callable[[GitSource, str], Awaitable[bool]]
    list_followed: Callable[[GitSource], Collection[str]]
    apps: GithubAppTokens | None = None

    async def complete(self, pull: CheckedPull, report: PullReport) -> PullReport:
        """Push the commit that `report` plans, and return the report on it. Otherwise return `report` with the obstacle.

        Raises:
            LeaseLost: the branch or its base has moved, so the check must start again.
            TransientError: the forge is unreachable.
        """
        planned = report.completion
        if planned is None or not planned.tree:
            return report
        # A proposer's commit at the tip of a followed branch would be rejected, and stop that source.
        if pull.pr.head.branch in (pull.default_branch, *self.list_followed(pull.source)):
            return _refuse(report, Obstacle.MAIN_BRANCH)
        if not report.requires_review and not await self.is_check_required(pull.source, pull.check):
            return _refuse(report, Obstacle.UNPROTECTED)

        try:
            return await self._check_and_push(pull, report, planned)
        except (BlockedError, Forbidden, Refused) as error:
            return _refuse(report, Obstacle.PUSH_FAILED, error.message)

    async def _check_and_push(self, pull: CheckedPull, report: PullReport, planned: Completion) -> PullReport:
        secret = await credentials.read_signing_key(self.client, source=pull.source)
        signer = load_signer(secret.data, subject=secret.subject, clock=self.clock)
        commit, files = await asyncio.to_thread(self._write_commit, pull, planned, signer)

        completed = await self.run_check(replace(pull.request, head=commit))
        if verdict := _find_rejection(completed, pull.methods):
            return _refuse(report, Obstacle.REJECTED, "; ".join(filter(None, (verdict.message, verdict.hint))))
        if completed.errors or not completed.merges or completed.completion is None or not completed.completion.commit:
            report = _show_errors(report, completed, files) if completed.errors else report
            errors = (f"{item.place}: {item.message}; {item.hint}" for item in completed.findings)
            return _refuse(report, Obstacle.ERRORS, next(errors, completed.unready))

        await self._require_unmoved(pull)
        login = await credentials.read_push_credentials(self.client, source=pull.source, apps=self.apps)
        remote = replace(pull.remote, repository=Path(pull.request.repository), credentials=login)
        head = pull.request.head
        merged = pull.request.base if planned.merges_base else ""
        self.require_leader()
        await self.git.push(
            PushRequest(remote, f"{commit}:refs/heads/{pull.pr.head.branch}", head, head, files, merged)
        )
        return completed

    def _write_commit(
        self, pull: CheckedPull, planned: Completion, signer: PayloadSigner
    ) -> tuple[str, tuple[str, ...]]:
        """Return the signed commit, and the paths in which it differs from the head."""
        proposer = pull.source.spec.proposer
        assert proposer is not None
        head = pull.request.head
        parents: tuple[str, ...] = (head,)
        if planned.merges_base:
            parents = (head, pull.request.base)

        with ObjectStore.open(Path(pull.request.repository)) as store:
            text = format_completing_text(list_completed(store, pull.request.base, head))
            commit = commit_tree(
                store,
                planned.tree,
                parents=parents,
                message=f"{text}\n\n{format_trailers([head])}",
                author=GitIdentity(proposer.name, proposer.email),
                at=self.clock.wall(),
                signer=signer,
            )
            return commit, tuple(change.path for change in diff_trees(store, store.links(head).tree, planned.tree))

    async def _require_unmoved(self, pull: CheckedPull) -> None:
        """The checks took time. The push itself notices a new head."""
        current = await pull.adapter.get(pull.pr.number)
        tip = await pull.adapter.get_branch(pull.pr.base.branch)
        is_open = current.state == "open" and current.base.branch == pull.pr.base.branch
        if not is_open or tip is None or tip.sha != pull.request.base:
            raise LeaseLost(f"pull request {pull.pr.number} or its base has changed; nothing was pushed")


def _find_rejection(report: PullReport, methods: Collection[str]) -> MergeVerdict | None:
    """Return a verdict that no approval would change. That of a merge commit counts even if the forge offers none."""
    merge = [verdict for verdict in report.merges if verdict.method == "merge"]
    for verdict in (*merge, *keep_offered_methods(report, methods).merges):
        if verdict.state != "success" and not (verdict.state == "pending" and verdict.reason in _LACKS_APPROVAL):
            return verdict
    return None


def _show_errors(report: PullReport, completed: PullReport, written: Collection[str]) -> PullReport:
    """Return the report on the head with what its author has to correct or sign. Stale files have hidden that."""
    offer = completed.consents
    kept = tuple(file for file in offer.files if file.path not in written)  # the head has these files too
    return replace(
        report,
        findings=completed.findings,
        errors=completed.errors,
        warnings=completed.warnings,
        risks=completed.risks,
        consents=ConsentOffer(kept, offer.count - len(offer.files) + len(kept)),
    )


def _refuse(report: PullReport, obstacle: Obstacle, detail: str = "") -> PullReport:
    return replace(report, completion=Completion(obstacle=obstacle, detail=detail))
