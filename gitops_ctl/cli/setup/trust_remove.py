"""`gitops-ctl trust remove-person` and `revoke-key`: take trust away, after showing what that stops."""

from dataclasses import replace
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.commit.command import commit_options
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change, read_cluster
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.prepare_change import print_change
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.documents.edit.location import replace_file
from gitops_ctl.trust.approvers import NoApproverLeft
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.committing import find_local_signer
from gitops_ctl.trust.policy import editing
from gitops_ctl.trust.policy.removal import find_fingerprint, plan_removal
from gitops_ctl.trust.review_branches import ReviewBranches
from gitops_ctl.workflows.changes.cluster_view import find_branches

_EPILOG: Final = (
    "The command shows what would stop, asks, and signs a commit, as `gitops-ctl commit` does.\n\n"
    "Exit code: 0 if it is committed or proposed, or there is nothing to do, 1 if it is refused."
)


@click.command("remove-person", epilog=_EPILOG)
@click.argument("name")
@commit_options
def remove_person(name: str, directory: Path, request: CommitRequest) -> None:
    """Remove NAME, with their keys, accounts and roles. Their accepted commits stay accepted."""
    with open_checkout(directory) as checkout:
        text = editing.read_working_policy(checkout, request.policy_path)
        changed = plan_removal(text, name, policy_path=request.policy_path, now=SystemClock().wall())
        _fetch_branches(checkout, request)
        _commit_policy(checkout, request, before=text, after=changed, subject=f"Remove {name} from the trust policy")


@click.command("revoke-key", epilog=_EPILOG)
@click.argument("key")
@click.option(
    "--from",
    "first",
    metavar="COMMIT",
    help="Also distrust what the key signed from COMMIT on. If that was accepted, all writes stop.",
)
@commit_options
def revoke_key(key: str, first: str | None, directory: Path, request: CommitRequest) -> None:
    """Revoke a lost or stolen key. Its commits on the main branch stay accepted.

    KEY is a fingerprint from `gitops-ctl trust show`, or the name of a person who has one key.

    If review is on and nobody would be left to approve the revocation, it is only written to the policy file. The
    command then exits with 1, and prints the steps to a new root.
    """
    with open_checkout(directory) as checkout:
        text = editing.read_working_policy(checkout, request.policy_path)
        policy = checkout.load_policy(checkout.commit("HEAD"), request.policy_path)
        fingerprint = find_fingerprint(policy, key, allows_unlisted=bool(first))
        if not first and any(entry.fingerprint == fingerprint and entry.commit for entry in policy.revoked):
            echo(f"Nothing to do: {fingerprint} is revoked already.")
            return

        signer = find_local_signer(checkout, policy)
        if signer is not None and fingerprint in signer.fingerprints:
            raise Refused(
                f"Git signs with {fingerprint}, so the revocation would reject its own commit and stop all writes",
                code=ErrorCode.REVOKED_SIGNER,
                hint="have a colleague revoke it, or commit `gitops-ctl trust add-key` first and sign with the new key",
            )

        # A commit of a work branch will not do: after a squash or rebase, the controller would not know it.
        branches = _fetch_branches(checkout, request)
        tip = branches.find_shared_tip()
        commit = checkout.commit(first) if first else tip
        if not is_ancestor(checkout.store, commit, tip):
            hint = "leave out --from; the key is then distrusted on all other branches"
            raise Refused(f"{first} is not on {branches.main}", code=ErrorCode.USAGE, hint=hint)
        changed = editing.add_revocation(text, {"fingerprint": fingerprint, "from" if first else "after": commit})
        try:
            _commit_policy(checkout, request, before=text, after=changed, subject=f"Revoke the key {fingerprint}")
        except NoApproverLeft:
            replace_file(checkout.path / request.policy_path, changed, before=text)
            echo("", f"The revocation is written to {request.policy_path}. It is not committed, and not in force yet.")
            raise


def _fetch_branches(checkout: Checkout, request: CommitRequest) -> ReviewBranches:
    branches = find_branches(checkout, read_cluster(request.target, checkout, (), ()).sources)
    try:
        branches.fetch(everything=True)
    except Refused as error:
        echo(f"warning: newer commits are unknown, so more may stop than is shown: {error.message}", err=True)
    return branches


def _commit_policy(checkout: Checkout, request: CommitRequest, *, before: bytes, after: bytes, subject: str) -> None:
    print_change(Path(request.policy_path), before=before, after=after)
    commit_change(checkout, replace(request, message=request.message or subject), edits={request.policy_path: after})
