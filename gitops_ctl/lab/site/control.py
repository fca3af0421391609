"""Starts the practice site in the background, or finds the one that runs."""

import os
import signal
from collections.abc import Callable
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, TerminalError
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.lab.git.server import find_git
from gitops_ctl.lab.own_files import delete_own_files
from gitops_ctl.lab.programs.kueue import find_kueue
from gitops_ctl.lab.programs.nfd import find_nfd
from gitops_ctl.lab.site.state import ReadySite, SiteDirectory
from gitops_ctl.server.forge.gitea import find_gitea
from gitops_ctl.server.lab_processes import stop_lab
from gitops_ctl.server.processes import read_log_tail
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.server.supervisor import is_running, spawn_detached

_POLL_S: Final = 0.1


async def ensure_site(
    site: SiteDirectory,
    *,
    has_queues: bool,
    has_review: bool,
    progress: ProgressDisplay,
    note: Callable[[str], None],
    clock: Clock,
) -> ReadySite:
    """Return the running site, or else start a new one. The checkout of one that has ended is kept.

    Raises:
        BlockedError: LOCAL_BUSY, another command is starting it, or it runs without the queues or the review.
        GitopsError: a program is missing, or a part failed to start. Nothing is left running.
    """
    site.path.mkdir(parents=True, exist_ok=True, mode=0o700)
    with lock_path(site.path, blocking=False) as is_acquired:
        if not is_acquired:
            hint = "wait for that command, or stop the site with `gitops-ctl lab stop site`"
            raise BlockedError("another command is starting the site", code=ErrorCode.LOCAL_BUSY, hint=hint)

        if site.is_running() and (ready := site.read_ready()):
            if (has_queues and not ready.has_queues) or (has_review and not ready.has_review):
                option = "--queues" if has_queues and not ready.has_queues else "--review"
                hint = "run `gitops-ctl lab stop site` first; the new site starts from the example again"
                raise BlockedError(f"the site is running without {option}", code=ErrorCode.LOCAL_BUSY, hint=hint)
            note("the site is running already")
            return ready

        await _fetch_programs(site, has_queues=has_queues, progress=progress)
        await stop_lab(site)  # a killed site leaves its switches
        if kept := _clear_directory(site):
            note(f"the last site has ended; its checkout is now {kept}")
        progress.update("starting the site, which takes a minute or two")
        return await _start(site, has_queues=has_queues, has_review=has_review, clock=clock)


def _clear_directory(site: SiteDirectory) -> Path | None:
    """Delete the files of a site that has ended. If anyone could work in its checkout, move that, and return where."""
    kept = None
    if site.ready_file.exists() and site.checkout.exists():
        site.earlier.mkdir(exist_ok=True)
        kept = next(path for number in count(1) if not (path := site.earlier / str(number)).exists())
        site.checkout.rename(kept)
        with suppress(Refused):  # the user may have deleted its repository
            # Its worktrees would otherwise point to the checkout of the new site.
            run_git("--git-dir=.git", "worktree", "repair", directory=kept)

    delete_own_files(site, keep=[site.earlier])
    return kept


async def _fetch_programs(site: SiteDirectory, *, has_queues: bool, progress: ProgressDisplay) -> None:
    """Get what the site's process will run, here, where the user sees the progress and any error."""
    find_git()
    await find_binaries(progress=progress)
    await find_gitea(progress=progress)
    if has_queues:
        await find_nfd(progress=progress)
        await find_kueue(progress=progress)


async def _start(site: SiteDirectory, *, has_queues: bool, has_review: bool, clock: Clock) -> ReadySite:
    parts = ("queues" if has_queues else "plain", "review" if has_review else "direct")
    pid = spawn_detached("gitops_ctl.lab.site.server", ",".join(parts), log=site.site_log)
    try:
        while is_running(pid):
            if ready := site.read_ready():
                return ready
            await clock.sleep(_POLL_S)
    except BaseException:
        os.kill(pid, signal.SIGTERM)
        raise
    raise TerminalError(
        f"the site did not start: {read_log_tail(site.site_log, lines=1)}",
        code=ErrorCode.LOCAL_SYSTEM,
        subject=str(site.site_log),
        hint="run the command again; until then, the logs of all parts stay in that directory",
    )
