"""The steps with which every command makes a signed commit.

1. The command builds a tree: `build_draft` from the working tree, or `draft_files` from a few files.
2. `find_draft_refusal` tries it against the trust policy, so that nobody signs what would be rejected.
3. `sign_tree` makes the commit object, and `find_signed_refusal` verifies the real signature.
4. `advance_head` and `write_files` change the checkout. Nothing in it changes before this step.

`commit_files` runs all four. Git hooks do not run.
"""

import shlex
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime
from pathlib import Path

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.repository.commit_builder import write_tree
from gitops_ctl.core.repository.git_cli import SIGNING_HINT, read_git_config, require_git_identity, run_git
from gitops_ctl.core.repository.store import EMPTY_TREE
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.system.private_file import replace_file
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.history_report import report_history
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.policy.public_keys import NamedKey, read_key_entries
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.signatures.ssh_key import parse_key_line
from gitops_ctl.trust.verdict import CommitRefused


def commit_files(directory: Path, files: Mapping[str, bytes], *, message: str) -> None:
    """Sign a commit of only these files, and write them. It may be the first commit. Other edits stay uncommitted.

    Raises:
        CommitRefused: the trust policy of HEAD would reject the commit. Nothing has changed.
    """
    with open_checkout(directory) as checkout:
        parent = "" if checkout.repository.head_is_unborn else checkout.commit("HEAD")
        has_policy = parent and find_entry(checkout.store, checkout.store.links(parent).tree, POLICY_PATH)
        request = checkout.build_next_commit_request() if has_policy else None
        tree = draft_files(checkout, parent, files)
        if request and (refusal := find_draft_refusal(checkout, request, tree=tree, message=message)):
            raise refusal
        commit = sign_tree(checkout, tree, parents=[parent] if parent else [], message=message)
        if request and (refusal := find_signed_refusal(checkout, request, commit)):
            raise refusal
        advance_head(checkout, commit, parent=parent, message=message)
        with explain_unwritten(checkout.path, files):
            write_files(checkout.path, files)
            run_git("reset", "--quiet", "--", *(f":(literal){name}" for name in files), directory=checkout.path)


def draft_files(checkout: Checkout, parent: str, files: Mapping[str, bytes]) -> str:
    """Write a Git tree that is that of the commit `parent` with `files` added or replaced, and return its ID.

    An empty `parent` stands for an empty tree.
    """
    base = checkout.store.links(parent).tree if parent else EMPTY_TREE
    return write_tree(checkout.store, base, files)


def find_draft_refusal(
    checkout: Checkout,
    request: RangeRequest,
    *,
    tree: str,
    message: str,
    first_seen: Callable[[str], datetime] | None = None,
) -> CommitRefused | None:
    """Return why a commit of `tree` on `request.tip` would be rejected if Git signed it now.

    The draft is an unsigned commit object that no branch refers to. None is no promise: the policy may know the key in
    a way that only a signature shows, such as by a certificate, so verify the signed commit too.

    Args:
        request: the range up to the parent. `accepted` is the parent, or the base of a recovery.
        first_seen: as for `report_history`.
    """
    base = request.accepted or request.root.commit
    policy = checkout.load_policy(base, request.policy_path)
    try:
        signer = find_local_signer(checkout, policy)
    except CommitRefused as error:
        return error
    if signer is None:
        return None
    try:
        draft = run_git("commit-tree", "--no-gpg-sign", "-p", request.tip, "-m", message, tree, directory=checkout.path)
    except Refused:
        return None  # Git has no name or address yet, which `sign_tree` reports
    *_, report = report_history(
        checkout.store,
        request=replace(request, tip=draft),
        cache=checkout.build_verdict_cache(),
        first_seen=first_seen,
        drafts={draft: signer},
    )
    return report.refused


def find_local_signer(checkout: Checkout, policy: TrustPolicy) -> Signer | None:
    """Return the policy's entry for the key that Git signs with, or None if Git's settings do not identify one key.

    Raises:
        CommitRefused: Git signs with an SSH key that the policy does not list.
    """
    setting = read_git_config("user.signingkey", directory=checkout.path).removeprefix("key::")
    if read_git_config("gpg.format", directory=checkout.path) != "ssh":
        known = policy.keys.openpgp.get(setting.lower().removeprefix("0x").removesuffix("!"), ())
        if len(known) != 1:
            return None
        return Signer(known[0].trusted, "openpgp", known[0].fingerprint.upper(), (known[0].fingerprint,))
    try:
        entries = read_key_entries(NamedKey("", setting), warn=lambda _text: None)  # only OpenPGP keys have warnings
        key = parse_key_line(get_str(entries[0], "ssh"))
    except Refused, ValueError:
        return None
    if key.blob not in policy.keys.ssh:
        raise CommitRefused(
            f"Git signs with {key.type} {key.fingerprint}, which the trust policy does not list",
            code=ErrorCode.UNKNOWN_SIGNER,
            commit="",
            hint="have the key added with `gitops-ctl trust add-person` or `trust add-key`, or set user.signingKey",
        )
    return Signer(policy.keys.ssh[key.blob][1], key.type, key.fingerprint, (key.fingerprint,))


def sign_tree(checkout: Checkout, tree: str, *, parents: Sequence[str], message: str) -> str:
    """Have Git create a commit of `tree`, signed with the user's key, and return its ID. No branch refers to it yet."""
    options = [word for parent in parents for word in ("-p", parent)]
    try:
        return run_git("commit-tree", "-S", *options, "-m", message, tree, directory=checkout.path, hint=SIGNING_HINT)
    except Refused:
        require_git_identity(directory=checkout.path)  # a clearer message than Git's, if that is the cause
        raise


def find_signed_refusal(checkout: Checkout, request: RangeRequest, commit: str) -> CommitRefused | None:
    """Return why a signed commit on `request.tip` is rejected, such as for an expired certificate, or None."""
    request = replace(request, tip=commit, now=SystemClock().wall())
    *_, report = report_history(checkout.store, request=request, cache=checkout.build_verdict_cache())
    return report.refused


def advance_head(checkout: Checkout, commit: str, *, parent: str, message: str) -> None:
    """Move HEAD from `parent` to `commit`. Raises Refused if HEAD has moved in the meantime."""
    subject = message.partition("\n")[0]
    hint = "nothing was committed; run the command again"
    run_git("update-ref", "-m", f"commit: {subject}", "HEAD", commit, parent, directory=checkout.path, hint=hint)


@contextmanager
def explain_unwritten(directory: Path, paths: Iterable[str]) -> Iterator[None]:
    """If the block cannot write the `paths` of a commit that is made, say how to get them.

    Left as they are, the next commit would undo that one.
    """
    try:
        yield
    except (OSError, GitopsError) as error:
        restore = shlex.join(("git", "-C", str(directory), "restore", "-s", "HEAD", "-SW", "--", *paths))
        hint = f"make room or correct the cause, and run `{restore}`"
        cause = error.message if isinstance(error, GitopsError) else error.strerror
        message = f"the commit is made, but the working tree lacks some of it: {cause}"
        raise BlockedError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(directory), hint=hint) from error


def write_files(directory: Path, files: Mapping[str, bytes | None]) -> None:
    """Write files into a working tree. None deletes the file."""
    for name, data in files.items():
        if data is None:
            (directory / name).unlink(missing_ok=True)
        else:
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            replace_file((directory / name).resolve(), data)
