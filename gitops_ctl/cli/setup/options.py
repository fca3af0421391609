"""The options of the commands that write documents into a repository, and have a cluster follow it."""

import functools
from collections.abc import Callable, Mapping
from dataclasses import dataclass, fields
from pathlib import Path
from typing import Any, Final, TypeVar

import click

T = TypeVar("T")
_FunctionT = TypeVar("_FunctionT", bound=Callable[..., object])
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
    git_access: Mapping[str, object]


def git_options(function: _FunctionT) -> _FunctionT:
    """Add the `--git-*` options to a command."""
    for name in reversed(("username", *_GIT_FILES)):
        flag = name.replace("_", "-")
        help_text = f"The cluster's access to --url, as `bootstrap --{flag}`."
        function = click.option(f"--git-{flag}", type=_FILE if name in _GIT_FILES else str, help=help_text)(function)
    return function


def pop_git_access(options: dict[str, Any]) -> dict[str, object]:
    """Remove the `--git-*` options, and return them under the names that `bootstrap` has for them."""
    return {name: options.pop(f"git_{name}") for name in ("username", *_GIT_FILES)}


def setup_options(*, namespace: str, path: str) -> Callable[[Callable[..., T]], Callable[..., T]]:
    """Add the options of a `SetupRequest` with these defaults. The command receives it as `request`."""

    def decorate(function: Callable[..., T]) -> Callable[..., T]:
        @click.option("-C", "directory", type=_DIRECTORY, default=Path(), help="Directory of the repository.")
        @click.option("--path", default=path, show_default=True, help="Directory of the documents in the repository.")
        @click.option("-n", "--namespace", default=namespace, show_default=True, help="Namespace of the Sync.")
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
        @functools.wraps(function)
        def run(**given: Any) -> T:
            given["git_access"] = pop_git_access(given)
            request = SetupRequest(**{field.name: given.pop(field.name) for field in fields(SetupRequest)})
            return function(request=request, **given)

        return run

    return decorate
