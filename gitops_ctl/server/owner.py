"""Let root work in the directory of a local system as the user who owns it."""

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager

import pygit2
from pygit2.enums import ConfigLevel


@contextmanager
def act_as_owner(path: os.PathLike[str]) -> Iterator[None]:
    """If running as root, switch the effective user and group to the owner of `path` for the block.

    That user could put links into its own directory, and has to own what is written there.
    """
    owner = os.stat(path)
    group = os.getegid()
    if os.geteuid() != 0 or owner.st_uid == 0:
        yield
        return
    paths = pygit2.settings.search_path
    saved = {level: paths[level] for level in (ConfigLevel.GLOBAL, ConfigLevel.XDG)}
    for level in saved:
        paths[level] = ""  # libgit2 fails on root's Git settings, which that user may not read
    # Root's TMPDIR may be closed to that user, as with pam_tmpdir. Python then searches for one that works.
    temporary = tempfile.tempdir
    tempfile.tempdir = None
    os.setegid(owner.st_gid)
    os.seteuid(owner.st_uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(group)
        tempfile.tempdir = temporary
        for level, value in saved.items():
            paths[level] = value
