"""What the manager and the child process that checks resolved files send each other."""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.git.forge.file_edits import Resolve

MAX_CACHE_BYTES: Final = 4 * 2**20


@dataclass(frozen=True, slots=True)
class StaleRequest:
    """A request to find the files in a commit that no longer match the Network as Code data they were generated from.

    `repository` is the path of a clone. `cache` comes from the source's last report, so that only changed devices are
    resolved.

    With `held_files`, it asks instead which commits had changed the data of those files before `commit` resolved it.
    `held_interfaces` are where the outages of that change have their causes.

    With `plans_resolve`, it asks for the new content of the stale files.
    """

    repository: str
    commit: str
    cache: str = ""
    held_files: tuple[str, ...] = ()
    held_interfaces: tuple[str, ...] = ()
    plans_resolve: bool = False


@dataclass(frozen=True, slots=True)
class StaleReport:
    """The result of a check for stale generated files: one message for each directory that has any.

    `cache` is opaque to the manager, which passes it to the next check. `configs` names the stale configurations.
    `data_commits` answers a request with `held_files`, and `resolve` one with `plans_resolve`.
    """

    messages: tuple[str, ...]
    cache: str = ""
    configs: tuple[str, ...] = ()
    data_commits: tuple[str, ...] = ()
    resolve: Resolve | None = None
