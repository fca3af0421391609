"""Ask Git which files changed recently."""

import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Final

RECENT_HOURS: Final = 8
"""Without a base, the commits of this time before the newest one count as one change."""


@dataclass(frozen=True, slots=True)
class RecentChanges:
    """The changed paths, and the number of commits in the history, which decides whose turn it is."""

    paths: frozenset[str]
    commit_count: int


def read_changes(root: Path, base: str = "") -> RecentChanges:
    """Return what changed in the commits that `base` lacks, or else in the recent ones, and in the working tree.

    Raises:
        subprocess.CalledProcessError: `root` is no checkout, or `base` is no commit in it.
    """

    def run_git(*arguments: str) -> str:
        return subprocess.run(["git", "-C", root, *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout

    newest_s = int(run_git("log", "-1", "--format=%ct"))
    commits = f"{base}..HEAD" if base else f"--max-age={newest_s - RECENT_HOURS * 3600}"
    names = ("--name-only", "--no-renames", "-z")
    listings = (
        run_git("log", "--format=", *names, commits, "--"),
        run_git("diff", *names, "HEAD", "--"),
        run_git("ls-files", "--others", "--exclude-standard", "-z"),
    )
    paths = frozenset(path for listing in listings for path in listing.split("\0") if path)
    return RecentChanges(paths, int(run_git("rev-list", "--count", "HEAD")))
