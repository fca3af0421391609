"""`gitops-ctl review`: turn review on or off, and propose, list, show, approve or withdraw a change."""

import os
import shlex
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import wraps
from pathlib import Path

import click

from gitops_ctl.cli.checkout_options import checkout_option, policy_path_option
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change, read_cluster
from gitops_ctl.cli.commit.proposing import hand_over
from gitops_ctl.cli.commit.publishing import request_fetch
from gitops_ctl.cli.connection import ClusterTarget, cluster_options
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, confirm, echo, output_option, write_result
from gitops_ctl.cli.prepare_change import print_change
from gitops_ctl.cli.review.approving import (
    PlannedApproval,
    format_turn_on,
    plan_approval,
    require_approver,
    require_review,
    show_proposal,
    sign_approval,
)
from gitops_ctl.cli.setup.signing_key import read_keys
from gitops_ctl.cli.upgrade_rule import print_rule_offer, upgrade_rule_option
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.git_cli import read_git_config, run_git
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.committing import find_local_signer
from gitops_ctl.trust.policy import editing
from gitops_ctl.trust.policy.lockout import find_lockout
from gitops_ctl.trust.policy.model import POLICY_KIND, TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.public_keys import NamedKey
from gitops_ctl.trust.review_branches import PREFIX, ProposedChange, ReviewBranches, get_branch
from gitops_ctl.workflows.changes.cluster_view import find_branches, get_accepted_commit
from gitops_ctl.workflows.changes.draft import require_plain_head
from gitops_ctl.workflows.projects.trees import find_resolved_files, open_commit_tree
from gitops_ctl.workflows.upgrade.rule import offer_upgrade_rule

_name = click.argument("name", default="")
_yes = click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")


@dataclass(frozen=True, slots=True)
class _ReviewContext:
    """The checkout, branches and options that each `review` subcommand receives.

    `accepted` is the commit that the controller last accepted or, if that is unknown, the main branch's tip before the
    fetch.
    """

    checkout: Checkout
    branches: ReviewBranches
    accepted: str
    policy_path: str
    target: ClusterTarget

    @property
    def policy(self) -> TrustPolicy:
        """The trust policy at the tip of the main branch."""
        return self.checkout.load_policy(self.branches.find_tip(), self.policy_path)

    def find_proposal(self, name: str) -> ProposedChange:
        """Return the proposal with this name. If there is none and review is off, the error says that instead.

        The usual hint, to propose a change with `commit`, would then have it applied without a review.
        """
        try:
            return self.branches.find_proposal(name)
        except NotFound:
            require_review(self.policy)
            raise

    def commit(self, edits: dict[str, bytes | None], *, message: str, yes: bool) -> str:
        request = CommitRequest(message, yes, bool(self.branches.remote), self.policy_path, self.target)
        return commit_change(self.checkout, request, edits=edits)


def _pass_context(function: Callable[..., None]) -> Callable[..., None]:
    """Decorate a subcommand: add the common options, fetch the proposals, and pass it a `_ReviewContext`."""

    @policy_path_option
    @checkout_option
    @cluster_options
    @wraps(function)
    def run(*, directory: Path, policy_path: str, target: ClusterTarget, **others: object) -> None:
        with open_checkout(directory) as checkout, pause_gc():
            require_plain_head(checkout)
            sources = read_cluster(target, checkout, (), ()).sources
            branches = find_branches(checkout, sources)
            accepted = get_accepted_commit(sources[0]) if len(sources) == 1 else ""
            accepted = accepted or branches.find_tip()
            branches.fetch()
            function(_ReviewContext(checkout, branches, accepted, policy_path, target), **others)

    return run


@click.group()
def review() -> None:
    """Have a colleague approve each change.

    With review on, `gitops-ctl commit` proposes a change as a branch review/NAME, and `review approve` lands it. NAME
    can be left out if only one proposal waits. With a forge, a colleague approves the pull request instead.
    """


@review.command()
@click.argument("colleague", default="")
@click.option("--key", "keys", metavar="FILE", multiple=True, help="Public key of COLLEAGUE. Repeatable.")
@click.option("--forge-account", "account", metavar="LOGIN", help="Account of COLLEAGUE, as LOGIN or LOGIN#ID.")
@upgrade_rule_option
@_yes
@_pass_context
def on(
    context: _ReviewContext,
    *,
    colleague: str,
    keys: Sequence[str],
    account: str | None,
    upgrade_rule: bool | None,
    yes: bool,
) -> None:
    """Require that a second person approves each change from now on.

    An approver needs the same rights as the author, so COLLEAGUE is added to the trust policy with your roles.
    """
    if keys and not colleague:
        raise click.UsageError("--key needs the name of the colleague, as in `review on NAME --key FILE`")
    if account and not colleague:
        raise click.UsageError("--forge-account needs the name of the colleague")
    checkout = context.checkout
    path = context.policy_path
    before = editing.read_working_policy(checkout, path)
    text = _add_colleague(context, before, colleague, keys) if colleague else before
    if account:
        text = editing.add_person(text, colleague, accounts=[account])
    text = editing.set_review(text, is_required=True)
    policy = load_policy(text, path=path)
    if lockout := find_lockout(policy, now=SystemClock().wall()):
        hint = _advise_on_lockout(checkout, policy)
        raise Refused(f"nobody could approve a change: {lockout}", code=ErrorCode.USAGE, hint=hint)
    was_on = context.branches.requires_review(path)
    message = f"Let {colleague} review changes" if was_on and colleague else "Turn review on"
    if upgrade_rule or (upgrade_rule is None and not was_on):
        offer = offer_upgrade_rule(text, policy_path=path)
        print_rule_offer(offer.steps)
        message = "Say who may upgrade switches" if text == before else message
        text = offer.text
    if not _commit_policy(context, text, message=message, yes=yes) or was_on:
        return

    if not context.branches.is_on_main:
        echo("Review is on as soon as this commit is on the branch that the controller follows.")
        return
    if policy.has_forge:
        echo("Review is on: from now on, each change needs a pull request that a colleague has approved.")
        return
    echo("Review is on: from now on, `gitops-ctl commit` proposes a change, and a colleague approves it.")
    if not context.branches.remote and not read_git_config("receive.denyCurrentBranch", directory=checkout.path):
        run_git("config", "--local", "receive.denyCurrentBranch", "updateInstead", directory=checkout.path)
        echo(f"They can approve here with `--key FILE`, or in a clone of {checkout.path}, which may now push to it.")


@review.command()
@_yes
@_pass_context
def off(context: _ReviewContext, *, yes: bool) -> None:
    """Propose to turn review off. Like any change, that needs an approval."""
    text = editing.set_review(editing.read_working_policy(context.checkout, context.policy_path), is_required=False)
    _commit_policy(context, text, message="Turn review off", yes=yes)


def _advise_on_lockout(checkout: Checkout, policy: TrustPolicy) -> str:
    """Return how to get a second approver. A colleague gets the user's roles, which helps only if those are enough."""
    trust = policy.find_rule(path=policy.path, verb="trust", kind=POLICY_KIND)
    signer = find_local_signer(checkout, policy)
    merge = policy.find_merge_rule()
    if trust is None or merge is None or merge.threshold > 1:
        return f"{policy.path} needs a rule for the verb trust, and one that lets one person of its roles merge"

    admins = sorted(name for name in policy.people if policy.has_role(name, trust.roles))
    if signer is not None and signer.key.owner.name not in admins:
        return f"you may not change the trust policy: ask {' or '.join(admins)} to turn review on"
    if admins and not any(policy.has_role(name, merge.roles) for name in admins):
        return f"let an admin merge, with `gitops-ctl trust add-person {admins[0]} --role {merge.roles[0]}`, and run this again"
    return "add a colleague with their public key: `gitops-ctl review on NAME --key FILE`"


def _add_colleague(context: _ReviewContext, text: bytes, name: str, keys: Sequence[str]) -> bytes:
    policy = load_policy(text, path=context.policy_path)
    if name not in policy.people and not keys:
        raise click.UsageError(f"{name} is new, and needs --key with their public key")
    signer = find_local_signer(context.checkout, policy)
    if signer is None:
        hint = "add them with `gitops-ctl trust add-person`, and then run `gitops-ctl review on`"
        raise Refused("your roles cannot be told from the key that Git signs with", code=ErrorCode.USAGE, hint=hint)
    entries = [entry for source in keys for entry in read_keys(NamedKey(name, source))]
    return editing.add_person(text, name, keys=entries, roles=policy.list_roles(signer.key.owner.name))


def _commit_policy(context: _ReviewContext, text: bytes, *, message: str, yes: bool) -> str:
    before = context.checkout.read_policy(context.checkout.commit("HEAD"), context.policy_path)
    if text == before:
        echo("Nothing to do: the trust policy already has this.")
        return ""
    print_change(Path(context.policy_path), before=before, after=text)
    return context.commit({context.policy_path: text}, message=message, yes=yes)


@review.command()
@_name
@click.option("--again", is_flag=True, help="Replace the proposal NAME with one commit on the newest main branch.")
@_yes
@_pass_context
def propose(context: _ReviewContext, *, name: str, again: bool, yes: bool) -> None:
    """Propose the signed commits of the branch NAME. Default: the current branch.

    For edits that are not committed yet, use `gitops-ctl commit`, which proposes them itself.
    """
    checkout = context.checkout
    branches = context.branches
    if again:
        _propose_again(context, context.find_proposal(name), yes=yes)
        return
    branch = name or get_branch(checkout)
    known = next((item for item in (branch, PREFIX + branch) if item in list(checkout.repository.branches.local)), "")
    head = checkout.commit(f"refs/heads/{known}") if known else ""
    if not head or known == branches.main or is_ancestor(checkout.store, head, branches.find_tip()):
        require_review(context.policy)
        hint = "to propose edits, run `gitops-ctl commit`"
        raise NotFound(f"{branch or 'HEAD'} is no branch with commits that {branches.main} lacks", hint=hint)
    proposal = ProposedChange(known.removeprefix(PREFIX), head)
    with plan_approval(branches, proposal, policy_path=context.policy_path, accepted=context.accepted) as planned:
        show_proposal(branches, planned, context.target)
        hand_over(
            branches, proposal, planned.approvers, by_pull_request=branches.uses_pull_requests(context.policy_path)
        )


def _propose_again(context: _ReviewContext, old: ProposedChange, *, yes: bool) -> None:
    """Propose the edits of an old proposal as one commit on the newest main branch, and then delete the old one."""
    store = context.checkout.store
    branches = context.branches
    require_review(context.policy)
    branches.update_main()
    tip = branches.find_tip()
    first = list_commits_between(store, tip, old.head)[0]
    resolved = {path for paths in find_resolved_files(open_commit_tree(store, tip)).devices.values() for path in paths}
    # Only the subject is kept: a trailer of someone else would count as a statement of whoever signs now.
    if context.commit(branches.plan_renewal(old, resolved=resolved), message=store.commit(first).subject, yes=yes):
        branches.delete(old)
    else:
        echo(f"The proposal is kept. To delete it, run `gitops-ctl review withdraw {old.argument}`.")


@review.command("list")
@output_option
@_pass_context
def list_proposals(context: _ReviewContext, *, output: OutputFormat) -> None:
    """List the proposals that wait for approval. `review show` verifies who signed one."""
    items: list[JsonObject] = []
    for proposal in context.branches.list_proposals():
        commit = context.checkout.store.commit(proposal.head)
        time = to_rfc3339(commit.committer_time)
        items.append({"name": proposal.name, "commit": proposal.head, "time": time, "subject": commit.subject})
    if output.is_table and not items:
        off = f"Review is off; `{format_turn_on(context.policy)}` turns it on."
        echo("No change waits for approval." if context.policy.requires_review else off)
        return
    rows = tuple(
        (str(item["name"]), str(item["commit"])[:12], str(item["time"]), str(item["subject"])) for item in items
    )
    table = Table(("NAME", "COMMIT", "TIME", "SUBJECT"), rows)
    names = tuple(row[0] for row in rows)
    write_result(CommandResult("ReviewList", {"items": items}, table, names), form=output)


@review.command()
@_name
@_pass_context
def show(context: _ReviewContext, *, name: str) -> None:
    """Check a proposal, and show what it changes on each device. NAME can also be its commit."""
    branches = context.branches
    proposal = context.find_proposal(name)
    with plan_approval(branches, proposal, policy_path=context.policy_path, accepted=context.accepted) as planned:
        show_proposal(branches, planned, context.target)
        step = f"`gitops-ctl review approve {proposal.head}`"
        if branches.uses_pull_requests(context.policy_path):
            step = f"approve its pull request at the forge, or run {step} if {branches.main} is not protected"
        echo("", f"Who can approve it: {format_list(planned.approvers)}. Next, for them: {step}.")


@review.command()
@_name
@click.option(
    "--key",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Your SSH key, if Git is not set up to sign with it here.",
)
@_yes
@_pass_context
def approve(context: _ReviewContext, *, name: str, key: Path | None, yes: bool) -> None:
    """Show a proposal, ask, and land it with one signature.

    The approval is a merge into the followed branch, which is pushed if there is a remote. NAME can also be the commit
    of the proposal; use its whole ID with --yes, so that a later change of the branch is not approved unseen.
    """
    checkout = context.checkout
    branches = context.branches
    branches.require_known_main()
    proposal = context.find_proposal(name)
    policy = context.policy
    with (
        sign_with(checkout, key, policy),
        plan_approval(branches, proposal, policy_path=context.policy_path, accepted=context.accepted) as planned,
    ):
        require_approver(checkout, planned)
        view = show_proposal(branches, planned, context.target)
        _show_upgrade(context, planned, yes=yes)
        merge = sign_approval(branches, planned, is_confirmed=yes)
    request_fetch(context.target, view.sources, branches.main)
    pushed = " It is pushed." if branches.remote else ""
    echo("", f"Approved {proposal.name}: {branches.main} is now at {merge[:12]}.{pushed} Next: `gitops-ctl follow`.")


def _show_upgrade(context: _ReviewContext, planned: PlannedApproval, *, yes: bool) -> None:
    """Show the plan behind a proposal of `gitops-ctl upgrade`, whose diff has only a hash."""
    if not context.checkout.store.commit(planned.proposal.head).subject.startswith("Upgrade "):
        return
    from gitops_ctl.cli.upgrade.reviewing import show_proposed_step  # noqa: PLC0415 - slow to import

    show_proposed_step(context.checkout, planned, CommitRequest("", yes, False, context.policy_path, context.target))


@contextmanager
def sign_with(checkout: Checkout, key: Path | None, policy: TrustPolicy) -> Iterator[None]:
    """Within the block, make Git sign with the SSH key `key`, and commit as that key's owner in the trust policy.

    Only environment variables are changed. With None, Git's own settings apply.
    """
    before = dict(os.environ)
    try:
        if key is not None:
            first = int(os.environ.get("GIT_CONFIG_COUNT") or 0)
            for number, (name, value) in enumerate((("gpg.format", "ssh"), ("user.signingKey", key.absolute())), first):
                os.environ.update({f"GIT_CONFIG_KEY_{number}": name, f"GIT_CONFIG_VALUE_{number}": str(value)})
                os.environ["GIT_CONFIG_COUNT"] = str(number + 1)
            signer = find_local_signer(checkout, policy)
            if signer is None or signer.key.owner.name not in policy.people:
                raise click.UsageError(f"--key takes the SSH key of a person, with its public key in {key.name}.pub")
            person = policy.people[signer.key.owner.name]
            email = min(person.emails, default=f"{person.name}@localhost")
            for role in ("AUTHOR", "COMMITTER"):
                os.environ.update({f"GIT_{role}_NAME": person.name, f"GIT_{role}_EMAIL": email})
        yield
    finally:
        for name in os.environ.keys() - before.keys():
            del os.environ[name]
        os.environ.update(before)


@review.command()
@_name
@_yes
@_pass_context
def withdraw(context: _ReviewContext, *, name: str, yes: bool) -> None:
    """Delete the branch of a proposal without approving it."""
    proposal = context.find_proposal(name)
    if not yes:
        confirm(f"Delete {proposal.branch}?", hint="pass --yes")
    context.branches.delete(proposal)
    echo(
        f"Withdrew {proposal.name}. To get it back, run `git branch {shlex.quote(proposal.branch)} {proposal.head[:12]}`."
    )
