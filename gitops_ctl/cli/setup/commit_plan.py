"""Makes the signed commits that set up a repository, and creates or extends the trust policy that they need."""

import shutil
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import click

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.setup.signing_key import (
    configure_signing,
    get_own_key_path,
    has_signing_key,
    read_keys,
    require_ssh_signing,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_list
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.committing import commit_files
from gitops_ctl.trust.policy.editing import add_kind, add_rule
from gitops_ctl.trust.policy.model import PolicyRule
from gitops_ctl.trust.policy.template import render_initial_policy
from gitops_ctl.trust.review_branches import requires_review
from gitops_ctl.workflows.checkout.repository import UserRepository
from gitops_ctl.workflows.joining.rules import JobNeeds, PolicyEdit, plan_policy_edit


@dataclass(frozen=True, slots=True)
class CommitPurpose:
    """What a command's commits are for.

    Attributes:
        subject: what the commits configure, such as `devices`.
        rules: what a new trust policy needs beyond the initial rules.
        after_review: what the user must do once a proposed commit is approved.
    """

    subject: str
    rules: Sequence[JsonObject] = ()
    after_review: str = "Then run this command again."


class CommitPlan:
    """Plans and makes a command's signed commits, with the signing key and the trust rules that they need.

    Nothing changes before `commit` is called.
    """

    def __init__(self, repository: UserRepository, purpose: CommitPurpose, *, policy: bytes, key: Path | None) -> None:
        """Raise Refused if no key is available to sign a commit. `policy` is empty if the repository has none."""
        checkout = repository.checkout
        self._repository = repository
        self._purpose = purpose
        self._policy = policy
        self._key = key
        self._needs_signing = key is not None or not has_signing_key(checkout)
        self._extended: list[tuple[PolicyRule, GroupKind]] = []
        self._rules: list[JsonObject] = []
        self._edit = PolicyEdit(policy)

        if not self._policy:
            require_ssh_signing(checkout, key=key)
        elif self._needs_signing and key is None and not get_own_key_path().exists():
            hint = "pass your key of that policy with --key; a colleague adds one with `gitops-ctl trust add-person`"
            message = "the repository has a trust policy, but Git has no key to sign with"
            raise Refused(message, code=ErrorCode.USAGE, subject=POLICY_PATH, hint=hint)

    def permit_job(self, needs: JobNeeds) -> None:
        """Plan the edits that an existing trust policy needs for a job."""
        if self._policy:
            self._edit = plan_policy_edit(self._policy, needs)

    def _extend_rules(self) -> bytes:
        policy = self._edit.text
        for rule, kind in self._extended:
            policy = add_kind(policy, str(kind), rule_number=rule.number)
        return policy

    def describe(self) -> Iterator[str]:
        """Yield a phrase for each step before the commit, such as a change of the trust policy, to show the user."""
        if not (self._repository.checkout / ".git").exists():
            yield f"create a Git repository in {self._repository.checkout}"
        if self._needs_signing:
            key = self._key or get_own_key_path()
            yield f"sign the commits of this repository with the {'' if key.exists() else 'new '}SSH key {key}"
        if not self._policy:
            yield f"write {POLICY_PATH}, by which only commits that you sign reach the {self._purpose.subject}"
        yield from self._edit.steps
        for extended, kind in self._extended:
            yield f"add {kind} to the kinds of {extended} in {POLICY_PATH}"
        for rule in self._rules:
            verbs, kinds, roles = (", ".join(map(str, get_list(rule, name))) for name in ("verbs", "kinds", "roles"))
            people = f", {rule['threshold']} of them" if "threshold" in rule else ""
            own = ", also for their own commits" if rule.get("distinctFromAuthor") is False else ""
            yield f"add a rule to {POLICY_PATH}: {verbs} on {kinds} for {roles}{people}{own}"

    @property
    def changes_policy(self) -> bool:
        return bool(self._edit.steps)

    def describe_commit(self, what: str) -> str:
        """Return the phrase that tells the user that `what` will be committed, or proposed if review is on."""
        if _is_review_on(self._repository.checkout):
            if self._edit.must_come_first:
                what = f"these rules, and in the next run {what},"
            return f"propose {what} for review, and stop; the other steps follow when you run this again after the approval"
        return f"commit {what} to the branch {self._repository.branch}"

    def commit(self, files: Mapping[str, bytes], *, message: str, target: ClusterTarget) -> None:
        """Commit `files` with a signature, after setting up the repository, the signing key and the trust policy.

        If review is on, the change is proposed and the command exits. On a failure, a `.git` that was just created is
        removed.
        """
        checkout = self._repository.checkout
        is_new = not (checkout / ".git").exists()
        try:
            if is_new:
                run_git("init", "--quiet", f"--initial-branch={self._repository.branch}", directory=checkout)
            self._commit(dict(files), message, target)
        except BaseException:
            if is_new:
                shutil.rmtree(checkout / ".git", ignore_errors=True)
            raise

    def _commit(self, files: dict[str, bytes], message: str, target: ClusterTarget) -> None:
        checkout = self._repository.checkout
        policy = self._extend_rules()
        if not policy:
            person = configure_signing(checkout, key=self._key)
            people = [(person, entry) for entry in read_keys(person)]
            files[POLICY_PATH] = render_initial_policy(
                people, policy_path=POLICY_PATH, more_rules=self._purpose.rules
            ).encode()
        elif self._needs_signing:
            configure_signing(checkout, key=self._key)
        for rule in self._rules:
            policy = add_rule(policy, rule, policy_path=POLICY_PATH)
        if self._extended or self._rules or self._edit.must_come_first or (policy and POLICY_PATH in files):
            # A commit is verified by the policy of its parent.
            files.pop(POLICY_PATH, None)
            self._commit_or_propose({POLICY_PATH: policy}, f"Permit configuring {self._purpose.subject}", target)
        elif self._edit.steps:
            files[POLICY_PATH] = policy  # one commit takes one review
        if files:
            self._commit_or_propose(files, message, target)

    def _commit_or_propose(self, files: Mapping[str, bytes], message: str, target: ClusterTarget) -> None:
        """Commit the files. If review is on, propose them instead and exit with 1, since the command needs the commit."""
        directory = self._repository.checkout
        if _is_review_on(directory):
            with open_checkout(directory) as checkout:
                request = CommitRequest(message, yes=True, push=False, policy_path=POLICY_PATH, target=target)
                commit_change(checkout, request, edits=files)
                echo(self._purpose.after_review)
                raise click.exceptions.Exit(1)
        commit_files(directory, files, message=message)


def _is_review_on(directory: Path) -> bool:
    if not (directory / ".git").exists():
        return False
    with open_checkout(directory) as checkout:
        return not checkout.repository.head_is_unborn and requires_review(checkout)
