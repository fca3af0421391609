"""The user's repository, which another tool deploys, and the branch of it that gitops-ctl verifies.

That branch shares no file and no commit with the deployed one. It has a checkout of its own, so the user's
checkout and its Git settings stay as they are.
"""

import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import read_git_config, read_local_git_section, run_git
from gitops_ctl.workflows.checkout.files import read_checkout_files
from gitops_ctl.workflows.checkout.repository import UserRepository, find_user_repository

BRANCH: Final = "gitops-ctl-talos"
_DEPLOYED: Final = "gitops-ctl.deployedCheckout"
_COPIED_SECTIONS: Final = ("user", "gpg", "http", "credential")
_REMOTE_FORMS: Final = (
    r"https://(?:[^/]*@)?(?P<host>[^/]+)/(?P<project>.+)",
    r"(?:ssh|git|http)://(?:[^/]*@)?(?P<host>[^/:]+)(?::\d+)?/(?P<project>.+)",
    r"(?:[^/:]*@)?(?P<host>[^/:]+):(?!//)/?(?P<project>.+)",
)


def find_checkouts(directory: Path, *, verified: Path | None) -> tuple[UserRepository, Path]:
    """Return the deployed checkout, and the directory of the verified one. `directory` can be in either."""
    repository = find_user_repository(directory)
    if deployed := find_deployed_checkout(repository.checkout):
        return find_user_repository(deployed), repository.checkout
    if not repository.head or repository.branch == BRANCH:
        message = "this is not a checkout of your own branch, with at least one commit"
        hint = "run the command in the one that deploys Cilium, or without Cilium in any repository, or name it with -C"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(repository.checkout), hint=hint)

    verified = (verified or get_default_checkout(repository.checkout)).resolve()
    if verified.is_relative_to(repository.checkout):
        message = "--checkout is inside the repository, where your other tools would read it"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(verified), hint="choose a directory beside it")
    return repository, verified


def get_default_checkout(deployed: Path) -> Path:
    """Return where the verified branch is checked out without `--checkout`."""
    return Path(f"{deployed}-talos")


def find_deployed_checkout(verified: Path) -> Path | None:
    """Return the checkout from which `cni import` made this one, if it is still there."""
    recorded = read_git_config(_DEPLOYED, directory=verified)
    return Path(recorded) if recorded and Path(recorded).is_dir() else None


def read_tracked_files(checkout: Path) -> dict[str, bytes]:
    """Return the files that Git knows. The others, such as generated machine configurations, never reach the manager."""
    tracked = set(run_git("ls-files", "-z", directory=checkout).split("\0"))
    return {name: data for name, data in read_checkout_files(checkout).items() if name in tracked}


def read_push_url(repository: UserRepository) -> str:
    """Return where the user pushes the current branch, or "". It can contain a password."""
    name = read_git_config(f"branch.{repository.branch}.remote", directory=repository.checkout) or "origin"
    if name not in run_git("remote", directory=repository.checkout).split():
        return ""
    return run_git("remote", "get-url", "--push", "--", name, directory=repository.checkout)


def derive_project_url(remote: str) -> str:
    """Return the HTTPS address of a remote's project, without any login. A directory gives ""."""
    for form in _REMOTE_FORMS:
        if match := re.fullmatch(form, remote.rstrip("/").removesuffix(".git")):
            return f"https://{match['host']}/{match['project']}"
    return ""


@contextmanager
def open_verified_checkout(directory: Path, deployed: UserRepository, *, push_url: str) -> Iterator[None]:
    """Create the checkout of the verified branch unless it exists. A new one that gets no commit is removed again."""
    existed = directory.exists()
    if existed and any(directory.iterdir()):
        _require_verified_branch(directory)
        yield
        return

    _require_new_branch(directory, deployed, push_url)
    run_git("init", "--quiet", f"--initial-branch={BRANCH}", "--", str(directory), directory=deployed.checkout)
    try:
        _copy_settings(deployed.checkout, directory)
        yield
    finally:
        if not find_user_repository(directory).head:
            shutil.rmtree(directory / ".git" if existed else directory)


def _require_verified_branch(directory: Path) -> None:
    if not (directory / ".git").exists() or find_user_repository(directory).branch != BRANCH:
        message = f"this directory exists, and is not a checkout of the branch {BRANCH}"
        hint = "switch to that branch there, or choose a new directory with --checkout"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(directory), hint=hint)


def _require_new_branch(directory: Path, deployed: UserRepository, push_url: str) -> None:
    """Refuse a branch that exists already. Its last commit would be trusted, although the user has not seen it."""
    hint = "this uses your own Git login, which must be allowed to push a new branch"
    if run_git("ls-remote", "--", push_url, f"refs/heads/{BRANCH}", directory=deployed.checkout, hint=hint):
        hint = f"name its checkout with --checkout, or clone that branch into {directory} and review it"
        raise Refused(f"the repository already has the branch {BRANCH}", code=ErrorCode.USAGE, hint=hint)


def _copy_settings(deployed: Path, verified: Path) -> None:
    """Copy the user's identity and access, as far as they are set for that one checkout."""
    for section in _COPIED_SECTIONS:
        for name, value in read_local_git_section(section, directory=deployed).items():
            run_git("config", "--local", f"{section}.{name}", value, directory=verified)
    if command := read_local_git_section("core", directory=deployed).get("sshcommand"):
        run_git("config", "--local", "core.sshCommand", command, directory=verified)


def link_checkouts(verified: Path, deployed: Path, *, url: str, push_url: str) -> None:
    """Make `url`, which the controller reads, the remote of the verified checkout. Git reaches it at `push_url`."""
    settings = {
        _DEPLOYED: str(deployed),
        "remote.origin.url": url,
        "remote.origin.fetch": f"+refs/heads/{BRANCH}:refs/remotes/origin/{BRANCH}",
        "remote.origin.tagOpt": "--no-tags",
        f"branch.{BRANCH}.remote": "origin",
        f"branch.{BRANCH}.merge": f"refs/heads/{BRANCH}",
    }
    if push_url != url:
        settings[f"url.{push_url}.insteadOf"] = url
    for name, value in settings.items():
        run_git("config", "--local", "--replace-all", name, value, directory=verified)
