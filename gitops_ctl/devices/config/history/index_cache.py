"""Keeps the search index of a history on a Git server in the user's cache directory, between the fetches of it."""

import hashlib
import os
import shutil
from pathlib import Path
from typing import Final

import structlog

from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.search_index import DIRECTORY_NAME
from gitops_ctl.documents.check.cache import get_cache_directory

log = structlog.get_logger(__name__)

MAX_HISTORIES: Final = 8


def link_cached_index(fetched: HistoryRepository, url: str) -> None:
    """Let a temporary copy of all branches at `url` use the cached index. A failure only slows the search."""
    try:
        # A URL can contain a password.
        directory = get_cache_directory() / DIRECTORY_NAME / hashlib.sha256(url.encode()).hexdigest()[:16]
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        os.utime(directory)
        (fetched.path / DIRECTORY_NAME).symlink_to(directory)

        _delete_former_devices(directory, fetched)
        _delete_least_used(directory)
    except (OSError, RuntimeError) as error:  # the latter without a home directory
        log.warning("search index not cached", error=str(error))


def _delete_former_devices(directory: Path, fetched: HistoryRepository) -> None:
    current = {directory.joinpath(*device) for device in fetched.list_devices()}
    for path in set(directory.glob("*/*")) - current:
        path.unlink(missing_ok=True)


def _delete_least_used(current: Path) -> None:
    others = sorted(set(current.parent.iterdir()) - {current}, key=os.path.getmtime, reverse=True)
    for directory in others[MAX_HISTORIES - 1 :]:
        shutil.rmtree(directory)
