"""The changes of many devices, the search, and the copy of a history for a backup."""

import os
import subprocess
import tempfile
from datetime import timedelta
from pathlib import Path

import pygit2
import pyrage
import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.branches import FILE_NAME
from gitops_ctl.devices.config.history.model import HistoryPack
from gitops_ctl.devices.config.history.queries import list_changes, search_configurations
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.states import diff_states
from gitops_ctl.server import history_backup as backups
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.archive import decrypt_backup, encrypt_backup
from tests.support.cluster.backups import a_backup
from tests.support.devices.config.history import START, record_state

IDENTITY = pyrage.x25519.Identity.generate()
RECIPIENTS = [IDENTITY.to_public()]
SW1, SW2 = NamespacedName("net", "sw1"), NamespacedName("net", "sw2")
PORT = {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", "description": "Desk (a+b)"}]}}
USER = {"aaa": {"usernames": [{"name": "operator", "secret": "tulip-one"}]}}


def build_vlans(*numbers):
    return {"vlan": {"vlans": [{"id": number, "name": "users"} for number in numbers]}}


def fill(path):
    record_state(path, build_vlans(10, 30))
    record_state(path, build_vlans(10), trigger="Change", commit="c" * 40)
    record_state(path, build_vlans(10) | PORT | USER, users=("night-shift",))
    record_state(path, build_vlans(100, 110), device="net/sw2")
    return HistoryRepository(path)


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    return fill(tmp_path_factory.mktemp("history") / "history.git")


def test_a_period_has_the_entries_of_all_devices_and_the_lines_of_a_change_by_hand(repository):
    changes = list_changes(repository, [SW1, SW2]).changes
    assert [(change.device.name, change.entry.at.hour, bool(change.lines)) for change in changes] == [
        ("sw1", 14, True),
        ("sw1", 13, False),
        ("sw1", 12, False),
        ("sw2", 12, False),
    ]
    hour = START + timedelta(hours=1)
    assert list_changes(repository, [SW1, SW2], since=hour).changes == changes[:2]
    assert [list_changes(repository, [SW1], limit=limit).is_cut for limit in (2, 3)] == [True, False]


@pytest.mark.parametrize(
    ("text", "devices"),
    [
        ("vlan 10", ["sw1"]),
        ("vlan USERS", ["sw1", "sw2", "sw2"]),
        ("vlan 30", []),
        ("GigabitEthernet1/0/1 desk", ["sw1"]),
        ("Gi1/0/1 desk", ["sw1"]),
        ("gig1/0/1 desk", ["sw1"]),
        ("Te1/0/1 desk", []),
        ("Gi1/0/10 desk", []),
        ("(a+b)", ["sw1"]),
        (".*", []),
        ("operator secret masked-", ["sw1"]),
        ("tulip-one", []),
        ("operator secret tul", []),
    ],
)
def test_a_search_finds_words_and_whole_numbers_in_the_latest_state_and_no_secret(repository, text, devices):
    assert [match.device.name for match in search_configurations(repository, [SW1, SW2], text).matches] == devices


def test_a_search_counts_what_it_leaves_out(repository):
    answer = search_configurations(repository, [SW1, SW2], "users", limit=1)
    assert (len(answer.matches), answer.match_count, answer.matching_devices, answer.is_cut) == (1, 3, 2, True)


@pytest.mark.parametrize("text", ["", " ", "a" * 201, "a\nb"])
def test_a_text_that_cannot_be_in_a_line_is_refused(repository, text):
    with pytest.raises(Refused):
        search_configurations(repository, [SW1], text)


def test_the_states_of_two_devices_are_compared(repository):
    first, second = (repository.read_state(repository.list_entries(key)[-1]) for key in (SW1, SW2))
    assert [(line[0], line.split()[3]) for line in diff_states(first, second)] == [
        ("-", "10"),
        ("-", "30"),
        ("+", "100"),
        ("+", "110"),
    ]


def test_an_entry_of_an_earlier_release_is_searched_too(tmp_path):
    record_state(path := tmp_path / "history.git", build_vlans(10))
    git = pygit2.Repository(str(path))
    tip = git.references["refs/heads/history/net/sw1"].peel(pygit2.Commit)
    builder = git.TreeBuilder()
    builder.insert(FILE_NAME, tip.tree[FILE_NAME].id, tip.tree[FILE_NAME].filemode)
    git.create_commit("refs/heads/history/net/sw2", tip.author, tip.author, tip.message, builder.write(), [])
    assert search_configurations(HistoryRepository(path), [SW1, SW2], "vlan 10").matching_devices == 2


def test_the_branch_of_a_former_name_on_a_server_is_not_listed_twice(tmp_path):
    repository, renamed = fill(tmp_path / "history.git"), SW1._replace(name="new")
    tip = repository.find_tip(SW1)
    repository.rename(SW1, renamed, START + timedelta(hours=2))
    pygit2.Repository(str(repository.path)).references.create("refs/heads/history/net/sw1", tip)
    assert [change.device for change in list_changes(repository, [renamed, SW1]).changes] == [renamed] * 4
    repository.rename(renamed, SW2, START)  # the name of another device
    assert [len(repository.list_entries(key)) for key in (renamed, SW2)] == [4, 1]


def test_a_backup_brings_the_entries_back_for_the_user_of_the_service():
    """Only root can give the directories to another user. That user must be able to reach them."""
    owner = 65534 if os.geteuid() == 0 else os.geteuid()
    with tempfile.TemporaryDirectory(dir="/tmp") as home:  # only its owner may enter the TMPDIR of a test run
        old, new = SystemDirectory(Path(home, "old")), SystemDirectory(Path(home, "new"))
        entries = fill(old.get_history_path("net")).list_entries(SW1)
        new.create()
        subprocess.run(["chown", "-R", str(owner), home], check=True)
        data = encrypt_backup(backups.add_history(a_backup(), old), RECIPIENTS)
        for _ in range(2):  # as after an interruption
            backups.restore_history(decrypt_backup(data, [IDENTITY], subject=""), new)
        assert {path.lstat().st_uid for path in new.path.rglob("*")} == {owner}
        subprocess.run(["chown", "-R", str(os.geteuid()), home], check=True)
        restored = HistoryRepository(new.get_history_path("net"))
        assert (restored.list_devices(), restored.list_entries(SW1)) == ([SW1, SW2], entries)
        record_state(restored.path, build_vlans(20))
        assert HistoryRepository(restored.path).list_entries(SW1)[1:] == entries


def test_a_history_that_is_too_large_or_damaged_is_a_gap_of_the_backup(tmp_path, monkeypatch):
    system = SystemDirectory(tmp_path)
    path = fill(system.get_history_path("net")).path
    with monkeypatch.context() as patch:
        patch.setattr(backups, "_MAX_PACK_BYTES", 10)
        too_large = backups.add_history(a_backup(), system)
    (path / "objects").rename(tmp_path / "gone")
    for saved in (too_large, backups.add_history(a_backup(), system)):
        assert (saved.history, len(saved.gaps)) == ([], 1)


def test_a_backup_whose_history_names_no_namespace_is_unreadable():
    backup = a_backup(history=[HistoryPack(((NamespacedName("..", "sw1"), "a" * 40),), b"", b"")])
    with pytest.raises(Refused):
        decrypt_backup(encrypt_backup(backup, RECIPIENTS), [IDENTITY], subject="")
