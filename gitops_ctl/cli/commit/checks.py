"""Checks of a draft (a commit that is not signed yet): valid files, no rewritten branch, and the trust policy."""

import io
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import chdir, contextmanager, redirect_stdout
from dataclasses import dataclass, replace
from pathlib import Path

import click

from gitops_ctl.cli.nac.options import report_problems, stop_on_errors
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.edited_lines import read_edited_lines
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.history import is_ancestor, list_first_parents
from gitops_ctl.core.repository.tree import PathChange, find_entry
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY
from gitops_ctl.documents.nac.overrides import list_files
from gitops_ctl.trust.authority.held import list_held_documents
from gitops_ctl.trust.chain import RangeRequest, VerdictCache
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.committing import find_draft_refusal, find_local_signer, find_signed_refusal
from gitops_ctl.trust.history_report import report_history
from gitops_ctl.trust.review_branches import get_branch
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit, get_followed_branch
from gitops_ctl.workflows.changes.draft import CommitDraft
from gitops_ctl.workflows.changes.new_warnings import split_warnings
from gitops_ctl.workflows.changes.preview import list_unsafe_edits
from gitops_ctl.workflows.changes.shared_data import require_authorized_data
from gitops_ctl.workflows.checkout.sources import reads_checkout
from gitops_ctl.workflows.projects.override_warnings import report_overrides
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.trees import ResolvedFiles


def require_no_rewrite(checkout: Checkout, parent: str, sources: Sequence[JsonObject]) -> None:
    """Refuse to commit on a branch that was rewritten and has lost the commit that the controller last accepted.

    This happens after `git commit --amend`, and the controller would accept nothing more from the branch. A branch that
    is merely behind its remote passes. Only the GitSources in `sources` that follow the current branch are considered.
    """
    branch = get_branch(checkout)
    for source in sources:
        if not branch or get_followed_branch(source) != branch:
            continue
        accepted = get_accepted_commit(source)
        if not accepted or not checkout.store.contains(accepted) or is_ancestor(checkout.store, accepted, parent):
            continue
        earlier_tips = run_git("reflog", "--format=%H", f"refs/heads/{branch}", "--", directory=checkout.path).split()
        if reads_checkout(source, checkout) or accepted in earlier_tips:
            raise Refused(
                f"the branch {branch} was rewritten: it no longer has {accepted[:12]}, which was accepted, "
                "so no commit on it would be applied",
                code=ErrorCode.HISTORY_REWRITTEN,
                hint=f"run `git reset --soft {accepted[:12]}`, which keeps your files as they are, and commit again",
            )


def report_copies(resolved: ResolvedFiles) -> None:
    """Name the directories whose resolved files are left as they are."""
    if resolved.copies:
        names = format_list(sorted(resolved.copies))
        echo(f"note: the resolved files in {names} are not updated: they are ignored, and no Sync reads them", err=True)


def require_valid_data(checkout: Checkout, updates: Sequence[DirectoryUpdate]) -> None:
    """If the data has an error, print its problems and exit with code 1."""
    stop_on_errors(_list_problems(updates), checkout.path)


def _list_problems(updates: Sequence[DirectoryUpdate]) -> list[Diagnostic]:
    return list(dict.fromkeys(problem for update in updates for problem in update.problems))


def report_data_warnings(checkout: Checkout, updates: Sequence[DirectoryUpdate], *, device: str) -> None:
    """Print the warnings of valid data. Call it after the gate, since they take each secret to be in Git already.

    Warnings that HEAD has too are only counted. With `device`, only the warnings about that one are shown.
    """
    problems = _list_problems(updates)
    if not problems:
        return

    if device:
        _report_own_warnings(checkout, updates, device, len(problems))
    else:
        split = [split_warnings(checkout, update) for update in updates]
        report_problems(dict.fromkeys(problem for new, _ in split for problem in new), checkout.path)
        if old := sum(count for _, count in split):
            note = f"{pluralize(old, 'warning')} from before this change not shown; `gitops-ctl check` lists all"
            echo(f"note: {note}", err=True)


def _report_own_warnings(checkout: Checkout, updates: Sequence[DirectoryUpdate], device: str, total: int) -> None:
    own: list[Diagnostic] = []
    for project in (update.project for update in updates):
        if (found := project.find_device(device)) is not None:
            own += validate_project(replace(project, devices=(found,), problems=()))
    report_problems(own, checkout.path)
    if total > len(own):
        echo("note: the data of other devices has warnings, which `gitops-ctl check` shows", err=True)


@contextmanager
def hold_back_output() -> Iterator[None]:
    """Print what the block writes to stdout only if it raises."""
    held = io.StringIO()
    try:
        with redirect_stdout(held):
            yield
    except BaseException:
        sys.stdout.write(held.getvalue())
        raise


def check_draft(draft: CommitDraft, updates: Sequence[DirectoryUpdate], changes: Sequence[PathChange]) -> None:
    """Run `gitops-ctl check` on the files of the unsigned commit `draft`, and exit with code 1 if it fails.

    The check is skipped if only Network as Code data and the devices' files generated from it change, since `updates`
    has validated those.
    """
    validated = {path for update in updates for path in update.project.input_files}
    for_devices = (update for update in updates if not update.is_for_controller)
    validated.update(path for update in for_devices for path in update.plan.changed if path not in draft.edited)
    if all(change.path in validated for change in changes):
        return
    from gitops_ctl.cli.commands.check import check  # noqa: PLC0415 - it loads the rules of all domains

    with tempfile.TemporaryDirectory(prefix="gitops-ctl-commit-") as directory:
        draft.index.run("checkout-index", "--all", f"--prefix={directory}/")
        Path(directory, CONTROL_DIRECTORY).mkdir(exist_ok=True)  # marks the top of the repository
        # What a deletion breaks is in other files.
        paths = ["."] if any(change.new is None for change in changes) else [change.path for change in changes]
        with chdir(directory):
            if check.main(["--no-cache", "--", *paths], standalone_mode=False):
                raise click.exceptions.Exit(1)


def warn_of_overrides(checkout: Checkout, draft: CommitDraft, updates: Sequence[DirectoryUpdate]) -> None:
    """Name the ports and devices that a value which the draft edits does not reach."""
    overrides = dict.fromkeys(override for update in updates for override in update.overrides)
    if overrides:
        edited = read_edited_lines(checkout.path, list_files(overrides), draft.parent, draft.commit)
        report_problems(report_overrides(overrides, edited), checkout.path)


def require_safe_edits(changed: ChangedSpecs) -> None:
    """Refuse an edit that a driver knows to do harm, as to a port channel's member."""
    if error := next(list_unsafe_edits(changed), None):
        raise Refused(f"nothing was committed: {error.message}", code=error.code, hint=error.hint)


@dataclass(frozen=True, slots=True)
class TrustCheck:
    """Tries a new commit against the trust policy. Without a policy, `request` is None and every check passes."""

    checkout: Checkout
    request: RangeRequest | None

    @classmethod
    def build(cls, checkout: Checkout, parent: str, *, policy_path: str) -> TrustCheck:
        if find_entry(checkout.store, checkout.store.links(parent).tree, policy_path) is None:
            echo(f"warning: this commit is not accepted without {policy_path}; see `gitops-ctl trust init`", err=True)
            return cls(checkout, None)
        return cls(checkout, checkout.build_range_request(f"{parent}..{parent}", policy_path=policy_path))

    def require_accepted_history(self, base: str) -> None:
        """Refuse if the trust policy rejects a commit after `base`, because that blocks every later one.

        Nothing is checked if `base` is empty, or is not in this branch's history.
        """
        request = self.request
        store = self.checkout.store
        if request is None or not base or not store.contains(base) or not is_ancestor(store, request.root.commit, base):
            return
        try:
            if not list_first_parents(store, request.tip, stop=base):
                return
        except GitopsError:  # the branch has not caught up with `base`; its merge or rebase will be verified
            return
        for report in report_history(store, request=replace(request, accepted=base), cache=VerdictCache()):
            if report.refused and not report.refused.is_pending:
                raise Refused(
                    f"the earlier commit {report.commit[:12]} is rejected, and so would this one be: "
                    f"{report.refused.message}",
                    code=report.refused.code,
                    hint="if the controller has seen it, run `gitops-ctl recover revert` or `recover ratify`; "
                    "otherwise take it back with `git reset --soft`",
                )

    def require_accepted_draft(self, draft: CommitDraft, message: str) -> None:
        """Refuse if the trust policy would reject the unsigned commit `draft`, once it is signed with the user's key.

        If the verdict would only be pending, print a note.
        """
        if self.request is not None:
            refusal = find_draft_refusal(self.checkout, self.request, tree=draft.tree, message=message)
            if refusal is not None and refusal.is_pending:
                echo(f"note: the commit will wait: {refusal.message}; {refusal.hint}")
            _raise_rejection(refusal)

    def check_authority(self, draft: CommitDraft, updates: Sequence[DirectoryUpdate]) -> None:
        """Refuse a draft that would carry an unauthorized person's change of the data to a device.

        It also warns of each document that will be held because the user lacks the authority.
        """
        request = self.request
        store = self.checkout.store
        if request is None:
            return
        require_authorized_data(store, request, updates)
        policy = self.checkout.load_policy(request.tip, request.policy_path)
        if (signer := find_local_signer(self.checkout, policy)) is not None:
            warn_of_held_documents(self.checkout, replace(request, tip=draft.commit), drafts={draft.commit: signer})

    def require_accepted(self, commit: str) -> None:
        """Refuse if the trust policy rejects the commit now that it is signed, such as for an expired certificate."""
        if self.request is not None:
            _raise_rejection(find_signed_refusal(self.checkout, self.request, commit))


def warn_of_held_documents(checkout: Checkout, request: RangeRequest, *, drafts: Mapping[str, Signer]) -> None:
    """Warn of each document at `request.tip` that will not be applied, because its signer lacks the authority.

    `drafts` maps each commit that is not signed yet to the person who will sign it.
    """
    for held in list_held_documents(checkout.store, request, drafts=drafts, cache=checkout.documents):
        echo(f"warning: {held.file} will be held: {held.message}", err=True)


def _raise_rejection(refusal: CommitRefused | None) -> None:
    if refusal is not None and not refusal.is_pending:
        message = f"nothing was committed, because the trust policy would reject it: {refusal.message}"
        raise Refused(message, code=refusal.code, hint=refusal.hint)
