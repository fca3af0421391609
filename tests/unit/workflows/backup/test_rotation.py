"""A series of backups stays within its space, keeps its last good file, and leaves the disk some room."""

import shutil
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.server.backup_schedule import BackupSchedule
from gitops_ctl.workflows.backup.rotation import MIB, add_to_series, list_series

START = datetime(2026, 3, 1, tzinfo=UTC)


@pytest.fixture(autouse=True)
def disk(monkeypatch):
    usage = SimpleNamespace(total=8192 * MIB, free=4096 * MIB)
    monkeypatch.setattr(shutil, "disk_usage", lambda path: usage)
    return usage


def add(directory, *hours, size=100, is_complete=True):
    for hour in hours:
        created = START + timedelta(hours=hour)
        add_to_series(directory, bytes([hour]) * size, created=created, is_complete=is_complete, max_bytes=300)


def list_hours(directory):
    return [item.created.hour for item in list_series(directory)]


def test_the_oldest_go_and_a_backup_by_hand_stays(tmp_path):
    by_hand = tmp_path / "gitops-ctl-20200101T000000Z.age"
    unfinished = tmp_path / ".gitops-ctl-20200101T000000Z-0123456789ab.age.77"
    by_hand.touch()
    unfinished.touch()
    add(tmp_path, 1, 2, 3, 4, 5)
    assert (list_hours(tmp_path), by_hand.exists(), unfinished.exists()) == ([3, 4, 5], True, False)


def test_incomplete_backups_replace_each_other(tmp_path):
    add(tmp_path, 1, 2)
    add(tmp_path, 3, 4, 5, 6, is_complete=False)
    assert list_hours(tmp_path) == [1, 2, 6]


def test_a_damaged_file_is_not_taken_for_the_last_good_one(tmp_path):
    add(tmp_path, 1, 2, 3)
    list_series(tmp_path)[-1].path.write_bytes(bytes(100))
    add(tmp_path, 4, size=200)
    assert list_hours(tmp_path) == [2, 4]


@pytest.mark.parametrize(("size", "spare"), [(201, MIB), (150, 49), (10, -1)])
def test_a_backup_that_does_not_fit_deletes_nothing(tmp_path, disk, size, spare):
    add(tmp_path, 1, 2)
    disk.free = 1024 * MIB + spare
    with pytest.raises(Refused) as caught:
        add(tmp_path, 3, size=size)
    assert (caught.value.code, list_hours(tmp_path)) == (ErrorCode.BACKUP_INCOMPLETE, [1, 2])


def test_on_a_nearly_full_disk_an_old_backup_makes_room(tmp_path, disk):
    add(tmp_path, 1, 2)
    disk.free = 1024 * MIB
    add(tmp_path, 3)
    assert list_hours(tmp_path) == [2, 3]


@pytest.mark.parametrize(
    ("hours", "since", "is_due"),
    [
        ([], -9, True),
        ([-5], -9, False),
        ([-7], -9, True),
        ([-5], -1, True),
        ([99], -9, True),
        ([-1, 99], 99, False),
    ],
)
def test_a_backup_is_due_after_its_interval_or_new_settings_whatever_the_clock_did(hours, since, is_due):
    schedule = BackupSchedule(("key",), since=START + timedelta(hours=since))
    assert schedule.is_due([START + timedelta(hours=hour) for hour in hours], START) is is_due
