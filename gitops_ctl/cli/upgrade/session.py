"""What the steps of `upgrade` share: the checkout, the connection, and the way in which an edit takes effect.

Unlike `commit`, it signs only its own files. An uncommitted edit of the data must not reach a switch with an upgrade.
"""

from collections.abc import Mapping
from functools import partial
from typing import Final

from gitops_ctl.cli.commit.checks import TrustCheck, require_no_rewrite
from gitops_ctl.cli.commit.flow import CommitRequest, require_signing_key
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.session import ClusterSession
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, NotFound, Refused
from gitops_ctl.core.json_value import JsonValue, get_str
from gitops_ctl.core.repository.commit_builder import write_tree
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.trust.approvers import list_approvers
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.committing import find_draft_refusal, sign_tree
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.review_branches import ProposedChange, is_own_proposal
from gitops_ctl.workflows.changes.cluster_view import find_branches, get_accepted_commit
from gitops_ctl.workflows.changes.draft import require_plain_head
from gitops_ctl.workflows.checkout.sources import list_checkout_sources
from gitops_ctl.workflows.follow.follower import CommitFollower, FollowRequest
from gitops_ctl.workflows.upgrade.live import LiveFleet, fetch_fleet
from gitops_ctl.workflows.upgrade.proposals import parse_subject
from gitops_ctl.workflows.upgrade.repository import UpgradeFiles

SUBJECT: Final = "Upgrade"
"""The first word of each commit, and so of the name of each proposal."""


class UpgradeSession:
    """One run of `upgrade`.

    Attributes:
        report: what `-o json` prints. Each step adds what it has found or done.
    """

    def __init__(self, checkout: Checkout, cluster: ClusterSession, request: CommitRequest, timeout_s: float) -> None:
        require_plain_head(checkout)
        self.checkout = checkout
        self.cluster = cluster
        self.request = request
        self.timeout_s = timeout_s
        self.report: dict[str, JsonValue] = {}

        namespace = request.target.namespace
        self._sources = cluster.run(lambda client: list_checkout_sources(client, checkout, namespace=namespace))
        if not self._sources:
            hint = "run this in the repository that `gitops-ctl onboard` wrote, or in a clone of it"
            raise NotFound("the controller does not follow this repository", hint=hint)
        self.namespace = namespace or get_str(self._sources[0], "metadata", "namespace")
        self.accepted = get_accepted_commit(self._sources[0])
        self.branches = find_branches(checkout, self._sources)

    @property
    def policy(self) -> TrustPolicy:
        return self.checkout.load_policy(self.checkout.commit("HEAD"), self.request.policy_path)

    @property
    def uses_pull_requests(self) -> bool:
        return self.branches.uses_pull_requests(self.request.policy_path)

    def open_files(self) -> UpgradeFiles:
        return UpgradeFiles(self.checkout, self.namespace)

    def fetch_fleet(self) -> LiveFleet:
        return self.cluster.run(partial(fetch_fleet, namespace=self.namespace))

    def list_proposals(self, name: str) -> list[ProposedChange]:
        """Return the proposals of this command that wait for a review; with a name, only those for that upgrade."""
        if not self.branches.requires_review(self.request.policy_path):
            return []
        store = self.checkout.store
        named = ((item, parse_subject(store.commit(item.head).subject)) for item in self.branches.list_proposals())
        return [item for item, found in named if found and name in ("", found)]

    def ask(self, question: str) -> None:
        """Abort unless the user agrees, or has passed --yes."""
        if not self.request.yes:
            confirm(question, hint="read what is shown above, then pass --yes")

    def require_key(self) -> None:
        """Refuse before any question if the user could not sign."""
        try:
            require_signing_key(self.checkout)
        except Refused as error:
            error.hint = "add --key FILE with your SSH key, or set gpg.format and user.signingKey in Git"
            raise

    def catch_up(self) -> None:
        """Bring the checkout to the commit that the controller can read. Refuse if it has commits of its own."""
        branches = self.branches
        if not branches.is_on_main:
            hint = f"run `git switch {branches.main}`"
            raise Refused(
                "an upgrade starts from the branch that the controller follows", code=ErrorCode.USAGE, hint=hint
            )

        branches.fetch()
        tip = branches.find_shared_tip()
        hint = "run `git pull --rebase` and `git push` first"
        run_git("merge", "--quiet", "--ff-only", tip, directory=self.checkout.path, hint=hint)
        if self.checkout.commit("HEAD") != tip:
            raise Refused("this checkout has commits that are not pushed", code=ErrorCode.USAGE, hint=hint)
        require_no_rewrite(self.checkout, tip, self._sources)

    def commit(self, edits: Mapping[str, bytes | None], what: str, *, details: str = "") -> bool:
        """Sign a commit of only these files, and wait until the controller has it. Return False if it needs a review."""
        checkout = self.checkout
        parent = checkout.commit("HEAD")
        paths = (f":(literal){path}" for path in edits)
        if edited := run_git("diff", "--name-only", "HEAD", "--", *paths, directory=checkout.path).splitlines():
            hint = "commit them with `gitops-ctl commit`, or drop them with `git restore`"
            raise Refused(f"there are uncommitted edits in {format_list(edited)}", code=ErrorCode.USAGE, hint=hint)

        trust = TrustCheck.build(checkout, parent, policy_path=self.request.policy_path)
        trust.require_accepted_history(self.accepted)
        tree = write_tree(checkout.store, checkout.store.links(parent).tree, edits)
        message = "\n\n".join(filter(None, (f"{SUBJECT} {what}", self.request.message, details))).strip()
        if self.policy.requires_review:
            self._propose(trust, tree, message)
            return False

        if trust.request and (refusal := find_draft_refusal(checkout, trust.request, tree=tree, message=message)):
            raise refusal
        commit = sign_tree(checkout, tree, parents=[parent], message=message)
        trust.require_accepted(commit)
        self._land(commit)
        echo(f"Committed {commit[:12]}: {SUBJECT} {what}")
        self.report["commit"] = commit
        self.wait_until_applied()
        return True

    def wait_until_applied(self) -> None:
        """Have the controller fetch HEAD. Raises BlockedError unless it applies that commit."""
        head = self.checkout.commit("HEAD")
        request = FollowRequest(
            self.checkout, head, "", self.request.target.namespace, self.timeout_s, follows_devices=False
        )
        steps = self.cluster.run(
            lambda client: CommitFollower(client, request, lambda _step: None, echo, echo).follow()
        )
        for step in steps:
            if step.stage is not CommitStage.APPLIED:
                raise BlockedError(
                    f"the controller has not applied {head[:12]}: {step.message or step.reason or 'it is still busy'}",
                    code=ErrorCode.ROLLOUT_STATE,
                    hint=f"{step.next_step or 'see `gitops-ctl status`'}; then run this command again",
                )

    def _land(self, commit: str) -> None:
        try:
            problem = self.branches.land(commit)
        except Refused as error:
            error.hint = "nothing was committed; run this command again"
            if remote := self.branches.remote:
                push = f"git push {remote} {commit[:12]}:refs/heads/upgrade-{commit[:7]}"
                error.hint += f". If the branch takes only pull requests, first merge one of `{push}`"
            raise
        if problem:
            hint = "run `git pull`, and this command again"
            raise Refused(
                f"the commit is pushed, but this checkout is behind: {problem}", code=ErrorCode.USAGE, hint=hint
            )

    def _propose(self, trust: TrustCheck, tree: str, message: str) -> None:
        """Publish a signed commit of `tree` for review, unless such a proposal already waits."""
        assert trust.request is not None
        checkout = self.checkout
        same = (item for item in self.branches.list_proposals() if checkout.store.links(item.head).tree == tree)
        proposal = next(same, None)
        if proposal is None:
            commit = sign_tree(checkout, tree, parents=[trust.request.tip], message=message)
            proposal = ProposedChange(self.branches.choose_name(message.splitlines()[0]), commit)

        approvers = list_approvers(checkout, trust.request, proposal.head, tree=tree, drafts={})
        link = self.branches.publish(proposal)
        for earlier in self.list_proposals(parse_subject(message)):
            if earlier != proposal and is_own_proposal(checkout, earlier):
                self.branches.delete(earlier)
                echo(f"This replaces your proposal {earlier.name}.")

        self.report |= {"result": "Proposed", "proposal": proposal.name, "approvers": list(approvers)}
        echo("", f"Review is on, so this waits as {proposal.branch}.")
        who = " or ".join(approvers) or "a colleague"
        if self.uses_pull_requests:
            echo(f"Next: open a pull request for that branch, and have {who} approve it. {link}".rstrip())
            echo("After its merge, `gitops-ctl upgrade` shows the next step.")
        else:
            echo(f"Next, for {who}: `gitops-ctl upgrade --approve`.")
