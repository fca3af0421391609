"""Open a configuration history that is in a directory or at a URL."""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.branches import format_ref
from gitops_ctl.devices.config.history.repository import HistoryRepository

SETTING: Final = "gitops-ctl.history"


def open_location(location: str, device: NamespacedName, scratch: Path, git: Callable[..., str]) -> HistoryRepository:
    """Open the configuration history in the directory `location`, or fetch it from that URL into `scratch`.

    Only the branch of `device` is fetched. Its namespace may be `*`, and an empty name matches every device. `git` runs
    a Git command.
    """
    if os.path.isdir(location):
        return HistoryRepository(Path(location))
    ref = format_ref(device).removesuffix("/")
    # A pattern, because Git takes a missing branch for a failure.
    pattern = ref if "*" in ref else f"{ref}*"
    git("init", "--quiet", "--bare", directory=scratch)
    hint = f"check the URL or directory in --history, or in the Git setting {SETTING}"
    git("fetch", "--quiet", "--no-tags", "--", location, f"{pattern}:{pattern}", directory=scratch, hint=hint)
    return HistoryRepository(scratch)
