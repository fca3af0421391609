"""The options of the commands that write documents into a repository, and have a cluster follow it."""

import functools
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.tenant_options import GitAccess

_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)
_DIRECTORY: Final = click.Path(exists=True, file_okay=False, path_type=Path)
_GIT_FILES: Final = ("password_file", "bearer_token_file", "ssh_key_file", "known_hosts_file", "ca_file")


@dataclass(frozen=True, slots=True, kw_only=True)
class SetupRequest:
    """The values of `setup_options`. `git_access` has the `--git-*` options: the cluster's credentials for `url`."""

    directory: Path
    path: str
    namespace: str
    key: Path | None
    confirmed: bool
    timeout_s: float
    url: str
    git_access: GitAccess


def git_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add the `--git-*` options to a command, which receives them as `git_access`."""
    function = group_options("git_access", GitAccess, prefix="git_")(function)
    for name in reversed(("username", *_GIT_FILES)):
        flag = name.replace("_", "-")
        help_text = f"The cluster's access to --url, as `bootstrap --{flag}`."
        function = click.option(f"--git-{flag}", type=_FILE if name in _GIT_FILES else str, help=help_text)(function)
    return function


def setup_options[T](*, namespace: str, path: str) -> Callable[[Callable[..., T]], Callable[..., T]]:
    """Add the options of a `SetupRequest` with these defaults. The command receives it as `request`."""

    def decorate(function: Callable[..., T]) -> Callable[..., T]:
        @click.option("-C", "directory", type=_DIRECTORY, default=Path(), help="Directory of the repository.")
        @click.option("--path", default=path, show_default=True, help="Directory of the documents in the repository.")
        @click.option(
            "-n",
            "--namespace",
            default="",
            help=f"Namespace of the Sync. Default: that of the GitSource which verifies this branch, or {namespace}.",
        )
        @click.option("--key", type=_FILE, help="SSH key to sign with. Default: that of Git, or else a new one.")
        @click.option("-y", "--yes", "confirmed", is_flag=True, help="Do not ask.")
        @click.option(
            "--timeout",
            "timeout_s",
            type=click.FloatRange(1),
            default=300.0,
            show_default=True,
            help="Seconds to wait for the cluster.",
        )
        @click.option("--url", default="", help="Where the cluster reads the repository. The commit is pushed there.")
        @git_options
        @group_options("request", SetupRequest)
        @functools.wraps(function)
        def run(*, request: SetupRequest, **others: object) -> T:
            return function(request=request, **others)

        return run

    return decorate
