"""A full disk is named, is no internal error, and keeps each file as it was."""

import errno
import os
import re
import resource
import shlex
import subprocess
from contextlib import contextmanager
from types import SimpleNamespace

import pygit2
import pytest

from gitops_ctl.cli.output import report_error, report_internal
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.system.full_disk import find_mount_point
from gitops_ctl.documents.check.cache import CheckCache
from gitops_ctl.trust.committing import explain_unwritten, write_files

WORDS = os.strerror(errno.ENOSPC)


@pytest.fixture
def disk(monkeypatch, tmp_path):
    """The mount point of the working directory, which has no free block."""
    status = SimpleNamespace(f_flag=0, f_blocks=100, f_bavail=0, f_frsize=4096, f_files=0, f_favail=0)
    monkeypatch.setattr(os, "statvfs", lambda _path: status)
    monkeypatch.chdir(tmp_path)
    return find_mount_point(tmp_path)


@contextmanager
def fail_long_writes():
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (10, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)


@pytest.mark.parametrize("kind", [pygit2.GitError, OSError])
def test_an_error_of_libgit2_names_the_disk(disk, capsys, kind):
    report_internal(kind(f"failed to write out file: {WORDS}"))
    said = capsys.readouterr().err
    assert (ErrorCode.DISK_SHORT.label in said, f" {disk} " in said) == (True, True)


@pytest.mark.parametrize(
    ("cause", "is_named"), [(OSError(errno.ENOSPC, WORDS), True), (Refused(f"flash: {WORDS}"), False)]
)
def test_an_error_that_was_raised_for_a_full_local_disk_names_it(disk, capsys, cause, is_named):
    error = BlockedError("cannot be written", code=ErrorCode.LOCAL_SYSTEM)
    error.__context__ = cause
    report_error(error)
    assert (f" {disk} " in capsys.readouterr().err) == is_named


def test_a_failure_of_git_names_the_disk_and_leaves_no_unfinished_object(disk, tmp_path):
    run_git("init", directory=tmp_path)
    with pytest.raises(Refused) as caught, fail_long_writes():
        run_git("hash-object", "-w", __file__, directory=tmp_path)
    assert (caught.value.code, caught.value.subject) == (ErrorCode.DISK_SHORT, disk)
    assert list(tmp_path.glob(".git/objects/??/*")) == []


def test_a_failed_save_of_the_cache_leaves_only_the_earlier_one(tmp_path):
    cache = CheckCache(tmp_path, directory=tmp_path)
    cache.save(["earlier"])
    with fail_long_writes():
        cache.save(["later"])
    assert (cache.load_as(list[str]), len(list((tmp_path / "check").iterdir()))) == (["earlier"], 1)


def test_a_file_of_a_commit_that_cannot_be_written_stays_whole_and_the_hint_brings_it(tmp_path):
    file = tmp_path / "a.yaml"
    file.write_text("the committed content")
    identity = ("-c", "user.name=author", "-c", "user.email=author@example.net", "-c", "commit.gpgsign=false")
    for command in (("init",), ("add", "."), (*identity, "commit", "-m", "Add")):
        run_git(*command, directory=tmp_path)
    file.write_text("earlier")

    with pytest.raises(BlockedError) as caught, fail_long_writes(), explain_unwritten(tmp_path, [file.name]):
        write_files(tmp_path, {file.name: b"the committed content"})
    assert (file.read_text(), sorted(path.name for path in tmp_path.iterdir())) == ("earlier", [".git", "a.yaml"])

    subprocess.run(shlex.split(re.search("`(.*)`", caught.value.hint)[1]), check=True)
    assert file.read_text() == "the committed content"
