"""Locate the user's working repository."""

from pathlib import Path

import pygit2

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused


def find_repository(directory: Path) -> pygit2.Repository | None:
    """Return the repository at or above `directory`, or None.

    Raises:
        Refused: the repository cannot be opened, for example because of its format or its owner.
    """
    try:
        path = pygit2.discover_repository(str(directory))
        return None if path is None else pygit2.Repository(path)
    except (pygit2.GitError, ValueError, OSError) as error:
        raise Refused(
            f"the Git repository of {directory.resolve()} cannot be opened: {error}",
            code=ErrorCode.USAGE,
            hint="use a clone that you own, with SHA-1 IDs and file-based refs (the `git clone` defaults)",
        ) from error
