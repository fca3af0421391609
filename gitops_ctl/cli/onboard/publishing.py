"""Makes the signed commits of `gitops-ctl onboard`, and creates or extends the trust policy that they need."""

import shutil
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import click

from gitops_ctl.api.names import CONFIG_GROUP, DRIVER_BY_CONFIG_KIND, POLICY_PATH
from gitops_ctl.app.onboarding.policy_rules import list_missing_rules, list_rules_to_extend
from gitops_ctl.app.onboarding.repository import DraftRepository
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
from gitops_ctl.trust.changes.config_verbs import IOSXE_CONFIG
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.committing import commit_files
from gitops_ctl.trust.policy.editing import add_kind, add_rule
from gitops_ctl.trust.policy.model import PolicyRule
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.template import DEVICE_RULES, render_initial_policy
from gitops_ctl.trust.review_branches import requires_review


class CommitPlan:
    """Plans and makes the signed commits of `onboard`, with the signing key and the trust rules that they need.

    Nothing changes before `commit` is called.
    """

    def __init__(self, repository: DraftRepository, *, inventory: str, configs: str, key: Path | None) -> None:
        """Read the trust policy and plan its changes. Raise Refused if no key is available to sign a commit.

        `inventory` and `configs` are the directories of the CiscoDevices and of the device configurations.
        """
        self._repository, self._key = repository, key
        file, checkout = repository.draft / POLICY_PATH, repository.checkout
        self._policy = file.read_bytes() if file.exists() else b""
        self._needs_signing = key is not None or not has_signing_key(checkout)
        self._directories = {"CiscoDevice": inventory, **dict.fromkeys(DRIVER_BY_CONFIG_KIND, configs)}
        self.permit(())
        if not self._policy:
            require_ssh_signing(checkout, key=key)
        elif self._needs_signing and key is None and not get_own_key_path().exists():
            hint = "pass your key of that policy with --key; a colleague adds one with `gitops-ctl trust add-person`"
            message = "the repository has a trust policy, but Git has no key to sign with"
            raise Refused(message, code=ErrorCode.USAGE, subject=POLICY_PATH, hint=hint)

    def permit(self, kinds: Iterable[str]) -> None:
        """Plan the changes that an existing trust policy needs to permit IOSXEConfig and the configuration `kinds`.

        Replaces the previous plan. Without a policy, nothing is planned.
        """
        self._extended: list[tuple[PolicyRule, GroupKind]] = []
        self._rules: list[JsonObject] = []
        if self._policy:
            more = sorted({GroupKind(CONFIG_GROUP, kind) for kind in kinds} - {IOSXE_CONFIG})
            self._extended = list(list_rules_to_extend(load_policy(self._policy, path=POLICY_PATH), more))
            policy = load_policy(self._extend_rules(), path=POLICY_PATH)
            self._rules = list(list_missing_rules(policy, more, self._directories))

    def _extend_rules(self) -> bytes:
        policy = self._policy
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
            yield f"write {POLICY_PATH}, by which only commits that you sign reach the devices"
        for extended, kind in self._extended:
            yield f"add {kind} to the kinds of {extended} in {POLICY_PATH}"
        for rule in self._rules:
            verbs, kinds, roles = (", ".join(map(str, get_list(rule, name))) for name in ("verbs", "kinds", "roles"))
            people = f", {rule['threshold']} of them" if "threshold" in rule else ""
            yield f"add a rule to {POLICY_PATH}: {verbs} on {kinds} for {roles}{people}"

    def describe_commit(self, what: str) -> str:
        """Return the phrase that tells the user that `what` will be committed, or proposed if review is on."""
        if _is_review_on(self._repository.checkout):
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
        checkout, policy = self._repository.checkout, self._extend_rules()
        if not policy:
            person = configure_signing(checkout, key=self._key)
            people = [(person, entry) for entry in read_keys(person)]
            files[POLICY_PATH] = render_initial_policy(
                people, policy_path=POLICY_PATH, more_rules=DEVICE_RULES
            ).encode()
        elif self._needs_signing:
            configure_signing(checkout, key=self._key)
        for rule in self._rules:
            policy = add_rule(policy, rule, policy_path=POLICY_PATH)
        if self._extended or self._rules or (policy and POLICY_PATH in files):
            # A commit is verified by the policy of its parent.
            files.pop(POLICY_PATH, None)
            _commit_or_propose(checkout, {POLICY_PATH: policy}, "Permit configuring devices", target)
        if files:
            _commit_or_propose(checkout, files, message, target)


def _is_review_on(directory: Path) -> bool:
    if not (directory / ".git").exists():
        return False
    with open_checkout(directory) as checkout:
        return not checkout.repository.head_is_unborn and requires_review(checkout)


def _commit_or_propose(directory: Path, files: Mapping[str, bytes], message: str, target: ClusterTarget) -> None:
    """Commit the files. If review is on, propose them instead and exit with 1, since `onboard` needs that commit."""
    if _is_review_on(directory):
        with open_checkout(directory) as checkout:
            request = CommitRequest(message, yes=True, push=False, policy_path=POLICY_PATH, target=target)
            commit_change(checkout, request, edits=files)
            echo("Then run this `onboard` command again. It stores the logins, and compares the devices.")
            raise click.exceptions.Exit(1)
    commit_files(directory, files, message=message)
