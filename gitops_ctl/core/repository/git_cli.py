"""Run the user's `git` executable in a checkout (ADR 0003).

The results of queries are empty if Git is not installed.
"""

import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.system.full_disk import find_full_disk, find_mount_point

SIGNING_HINT: Final = "check the git settings gpg.format and user.signingKey; SSH signatures need ssh-keygen"

_LIST: Final = ("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
_HOOK_VARIABLES: Final = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")
_TIMEOUT_S: Final = 30
_PULL_LINK: Final = re.compile(rb"^remote: +(https?://[!-~]+/(?:pulls?|compare|merge_requests)/[!-~]+)", re.MULTILINE)


def list_git_ignored(root: Path) -> list[str]:
    """Return the untracked paths below `root` that Git ignores; empty if there is no `.git` in it or Git fails.

    A directory that is ignored as a whole is one path.
    """
    if not (root / ".git").exists():
        return []
    environment = {name: value for name, value in os.environ.items() if name not in _HOOK_VARIABLES}
    # Running git is faster than loading libgit2. Disable fsmonitor, which runs a program that the checkout chooses.
    names = _query_git("-c", "core.fsmonitor=", *_LIST, directory=root, environment=environment)
    return [os.fsdecode(name).removesuffix("/") for name in names.split(b"\0") if name]


def read_git_config(name: str, *, directory: Path) -> str:
    """Return the setting that `git commit` would use in `directory`, or an empty string.

    libgit2 ignores `GIT_CONFIG_GLOBAL` and similar variables, and could report the wrong user.
    """
    return _query_git("config", "--get", name, directory=directory).decode(errors="replace").removesuffix("\n")


def has_git_identity(*, directory: Path) -> bool:
    """Return True if Git knows whom to name as the author and the committer in `directory`."""
    return all(_query_git("var", name, directory=directory) for name in ("GIT_AUTHOR_IDENT", "GIT_COMMITTER_IDENT"))


def require_git_identity(*, directory: Path) -> None:
    """Raise Refused unless Git knows whom to name as the author and the committer in `directory`."""
    if not has_git_identity(directory=directory):
        hint = "run `git config user.name NAME` and `git config user.email ADDRESS`, as the trust policy lists you"
        raise Refused("Git has no name and address for the commit", code=ErrorCode.USAGE, hint=hint)


def read_local_git_section(section: str, *, directory: Path) -> dict[str, str]:
    """Return one section of the repository's own settings, by lower-case name; nothing outside of a repository."""
    found = _query_git("config", "--local", "--null", "--get-regexp", rf"^{section}\.", directory=directory)
    entries = (os.fsdecode(entry).partition("\n") for entry in found.split(b"\0") if entry)
    return {name.removeprefix(f"{section}."): value for name, _, value in entries}


def run_git(*arguments: str, directory: Path, hint: str = "") -> str:
    """Run `git` with the user's settings and return its stripped output. There is no timeout, as signing may prompt.

    Raises:
        Refused: USAGE, with Git's message and `hint`, if it fails or cannot be started.
    """
    return _run_git(arguments, directory, hint).stdout.decode(errors="replace").strip()


def run_git_push(*arguments: str, directory: Path, hint: str = "") -> str:
    """Run `git push` as `run_git` does. Return the link to a pull request that the forge answered with, or ""."""
    link = _PULL_LINK.search(_run_git(("push", "--quiet", *arguments), directory, hint).stderr)
    return link[1].decode() if link else ""


def run_git_unattended(*arguments: str, directory: Path, hint: str = "") -> str:
    """Run `git` without stdin or prompts, and return its stripped output. Raise Refused on failure or after 30 s."""
    environment = {**os.environ, "GIT_TERMINAL_PROMPT": "0"}
    try:
        process = _run_git(arguments, directory, hint, environment=environment, is_unattended=True)
    except subprocess.TimeoutExpired:
        raise Refused(f"git {arguments[0]} took over {_TIMEOUT_S} s", code=ErrorCode.USAGE, hint=hint) from None
    return process.stdout.decode(errors="replace").strip()


def run_git_on_index(*arguments: str, directory: Path, index: Path, data: bytes = b"") -> bytes:
    """Run `git` with the index file `index` and `data` on stdin. Return its raw output, or raise Refused."""
    environment = {**os.environ, "GIT_INDEX_FILE": str(index)}
    return _run_git(arguments, directory, "", environment=environment, data=data).stdout


def _run_git(
    arguments: Sequence[str],
    directory: Path,
    hint: str,
    *,
    environment: Mapping[str, str] | None = None,
    data: bytes | None = None,
    is_unattended: bool = False,
) -> subprocess.CompletedProcess[bytes]:
    try:
        process = subprocess.run(
            ("git", *arguments),
            cwd=directory,
            capture_output=True,
            check=False,
            env=environment,
            input=data,
            stdin=subprocess.DEVNULL if is_unattended else None,
            start_new_session=is_unattended,
            timeout=_TIMEOUT_S if is_unattended else None,
        )
    except OSError as error:
        raise Refused(f"cannot run git: {error.strerror}", code=ErrorCode.USAGE, hint="install Git") from error
    if process.returncode:
        reason = " ".join(process.stderr.decode(errors="replace").split())[:500]
        command = next((word for word in arguments if not word.startswith("-") and "=" not in word), arguments[0])
        message = f"git {command} failed: {reason}"
        # Git often leaves out why it could not write, as in "unable to write new index file".
        if disk := find_full_disk([directory]):
            if disk == find_mount_point(directory):
                _remove_unfinished_objects(directory)
            then = f"; {hint}" if hint and hint != SIGNING_HINT else ""
            hint = f"free space on the disk at {disk}{then}"
            raise Refused(message, code=ErrorCode.DISK_SHORT, subject=disk, hint=hint)
        raise Refused(message, code=ErrorCode.USAGE, subject=str(directory), hint=hint)
    return process


def _remove_unfinished_objects(directory: Path) -> None:
    """Remove the temporary files that Git leaves when a disk is full. No other Git can finish one there either."""
    if objects := os.fsdecode(_query_git("rev-parse", "--git-path", "objects", directory=directory)).strip():
        with suppress(OSError):
            for file in (directory / objects).glob("??/tmp_obj_*"):
                file.unlink()


def _query_git(*arguments: str, directory: Path, environment: Mapping[str, str] | None = None) -> bytes:
    argv = ("git", *arguments)
    try:
        process = subprocess.run(
            argv, cwd=directory, env=environment, capture_output=True, check=True, timeout=_TIMEOUT_S
        )
    except OSError, subprocess.SubprocessError:
        return b""
    return process.stdout
