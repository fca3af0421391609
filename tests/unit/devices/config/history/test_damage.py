"""Damage stays with its device, and a repair keeps all that can be read. Git itself checks the results."""

import os
import random
import shutil
import subprocess
from datetime import timedelta
from types import SimpleNamespace

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.devices.config.history import packing
from gitops_ctl.devices.config.history.model import HistoryDamaged, StateOrigin
from gitops_ctl.devices.config.history.pack_file import ScannedPack, read_index
from gitops_ctl.devices.config.history.queries import list_changes, search_configurations
from gitops_ctl.devices.config.history.remote import HistoryRemote
from gitops_ctl.devices.config.history.repair import apply_repair, export_readable, plan_repair
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.server.history_backup import add_history, count_devices, list_damaged_devices
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.web.device_history import read_timeline
from tests.support.cluster.backups import a_backup
from tests.support.devices.config.history import START

SW1 = NamespacedName("net", "sw1")
SW2 = NamespacedName("net", "sw2")
ALL = [0, 1, 2, 3, 4]
REF = "refs/heads/history/net/sw1"
FAULTS = {
    "empty": lambda data: b"",
    "missing": lambda data: None,
    "cut": lambda data: data[: len(data) * 3 // 4],
    "garbled": lambda data: data[: len(data) // 2] + b"\xfe" * 8 + data[len(data) // 2 + 8 :],
}


def build_content(device, number):
    common = "".join(f"<port{port}>up</port{port}>" for port in range(30))
    return f"<native>{common}<note>{device.name} state {number}</note></native>".encode()


def record(repository, device, *numbers):
    for number in numbers:
        origin = StateOrigin(users=("night-shift",))
        repository.append(device, build_content(device, number), origin, START + timedelta(hours=number))


def list_states(repository, device=SW1):
    states = map(repository.read_content, reversed(repository.list_entries(device)))
    return [int(state.split()[-1].partition(b"<")[0]) for state in states]


def run_git(repository, *arguments):
    return subprocess.check_output(["git", "-C", repository.path, *arguments], text=True).strip()


def find_file(repository, revision=""):
    object_id = run_git(repository, "rev-parse", REF + revision)
    return repository.path / "objects" / object_id[:2] / object_id[2:]


def find_pack(repository):
    (pack,) = repository.path.glob(f"objects/pack/*{repository.list_entries(SW1)[-1].id[:16]}*.pack")
    return pack


def damage(file, fault="empty"):
    data = FAULTS[fault](file.read_bytes())
    file.unlink()
    if data is not None:
        file.write_bytes(data)


def read_files(repository):
    return {file: file.read_bytes() for file in repository.path.rglob("*") if file.is_file()}


def repair(repository):
    apply_repair(repository, plan_repair(repository))
    assert plan_repair(repository).is_empty
    assert repository.list_damaged() == []
    run_git(repository, "rev-list", "--all", "--objects", "--verify-objects")


def check_other_device(repository, tmp_path):
    """Return a repository that is restored from a backup."""
    assert SW2 in [match.device for match in search_configurations(repository, [SW1, SW2], "state 4").matches]
    answer = list_changes(repository, repository.list_devices())
    assert sum(change.device == SW2 for change in answer.changes) == 5
    assert {gap.device for gap in answer.gaps} <= {SW1}
    assert read_timeline(SW2, location=str(repository.path)).total == 5

    restored = HistoryRepository(tmp_path / "restored")
    restored.import_branches(*export_readable(repository)[0])
    assert restored.list_entries(SW2) == repository.list_entries(SW2)
    record(HistoryRepository(repository.path), SW2, 5)
    assert list_states(repository, SW2) == [*ALL, 5]
    return restored


@pytest.fixture
def repository(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "fsync", lambda descriptor: None)
    monkeypatch.setattr(packing, "PACK_AFTER_ENTRIES", 2)
    repository = HistoryRepository(SystemDirectory(tmp_path).get_history_path("net"))
    record(repository, SW1, *ALL)
    record(repository, SW2, *ALL)
    return repository


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("number", [pytest.param(0, marks=pytest.mark.soak), 2, 4])
@pytest.mark.parametrize(
    ("part", "is_lost"), [("", True), ("^{tree}", False), (":running-config.xml", True), (":running-config.txt", False)]
)
def test_a_damaged_object_costs_at_most_its_entry(repository, tmp_path, part, is_lost, number, fault):
    damage(find_file(repository, f"~{4 - number}{part}"), fault)
    left = [item for item in ALL if item != number or not is_lost]

    assert list_states(check_other_device(repository, tmp_path)) == left
    assert repository.list_damaged() == [SW1]

    record(repository, SW1, 5)
    list(repository.pack())
    repair(repository)
    assert list_states(repository) == [*left, 5]
    marked = [entry.at for entry in repository.list_entries(SW1) if entry.follows_loss]
    assert marked == [START + timedelta(hours=number + 1)] * is_lost
    remains = "".join(file.read_text() for file in repository.path.glob("lost+found/*.txt"))
    assert (f"sw1 state {number}" in remains) is is_lost


def test_a_partial_result_says_so_until_the_hint_is_followed(repository, tmp_path):
    system = SystemDirectory(tmp_path)
    damage(find_file(repository))
    for answer in (search_configurations(repository, [SW1, SW2], "state"), list_changes(repository, [SW1, SW2])):
        assert [(gap.device, gap.reason) for gap in answer.gaps] == [(SW1, "HistoryDamaged")]
    assert read_timeline(SW1, location=str(repository.path)).error
    saved = add_history(a_backup(), system)
    assert (count_devices(saved), list_damaged_devices(system)) == (2, ["sw1"])

    command = saved.gaps[0].split("`")[1].split()[1:]
    before = read_files(repository)
    assert (run([*command, "--dry-run"]), run(command), read_files(repository)) == (2, 1, before)
    assert (run([*command, "--yes"]), run([*command, "--dry-run"])) == (0, 0)
    assert (add_history(a_backup(), system).gaps, list_damaged_devices(system)) == ([], [])


@pytest.mark.slow
@pytest.mark.parametrize("later", [[], [5]])
@pytest.mark.parametrize("fault", ["empty", "missing", "garbled"])
def test_a_damaged_ref_loses_no_entry(repository, tmp_path, fault, later):
    entries = repository.list_entries(SW1)
    damage(repository.path / REF, fault)
    (repository.path / f"{REF}.lock").touch()
    record(repository, SW1, *later)
    assert list_states(check_other_device(repository, tmp_path)) == ALL + later
    repair(repository)
    assert (list_states(repository), repository.list_entries(SW1)[-5:]) == (ALL + later, entries)


@pytest.mark.ci
@pytest.mark.parametrize("name", ["HEAD", "config"])
def test_an_empty_file_of_the_repository_itself_is_written_again(repository, tmp_path, name):
    before = (repository.path / name).read_bytes()
    damage(repository.path / name)
    check_other_device(repository, tmp_path)
    assert (repository.path / name).read_bytes() == before


def test_the_copy_that_is_pushed_follows_no_redirect():
    with packing.open_scratch() as copy:
        assert run_git(copy, "config", "--local", "http.followRedirects") == "false"


def test_reading_the_same_state_again_mends_its_files(repository):
    damage(find_file(repository, ":running-config.xml"), "cut")
    record(repository, SW1, 4)
    assert (list_states(repository), plan_repair(repository).is_empty) == (ALL, True)


def test_a_repair_follows_a_rename_and_keeps_what_is_recorded_during_its_prompt(repository):
    renamed = SW1._replace(name="new")
    repository.rename(SW1, renamed, START + timedelta(hours=5))
    damage(repository.path / "refs/heads/history/net/new")
    plan = plan_repair(repository)
    record(repository, renamed, 6)
    apply_repair(repository, plan)
    assert (repository.list_devices(), list_states(repository, renamed)) == ([renamed, SW2], [*ALL, 4, 6])


def test_a_device_that_lost_its_newest_entry_is_outdated_until_it_is_read(repository):
    damage(find_file(repository))
    repair(repository)
    assert repository.list_outdated() == {"sw1"}
    record(repository, SW1, 4)
    assert (repository.list_outdated(), repository.list_entries(SW1)[0].follows_loss) == (set(), True)


def test_a_second_repair_lists_no_entry_twice(repository):
    damage(find_file(repository, "~3"))
    repair(repository)
    damage(repository.path / REF)
    repair(repository)
    assert list_states(repository) == [0, 2, 3, 4]


@pytest.mark.parametrize("is_collected", [False, True])
def test_each_device_gets_one_pack_and_its_newest_entry_stays_outside(repository, is_collected):
    if is_collected:
        run_git(repository, "gc", "--quiet")
    for numbers in ((), (5, 6, 7)):
        record(repository, SW1, *numbers)
        list(repository.pack())
        assert len(list(repository.path.glob("objects/pack/*.pack"))) == 2
        assert len(list(repository.path.glob("objects/??/*"))) == 8
    assert (list_states(repository), list_states(repository, SW2)) == ([*ALL, 5, 6, 7], ALL)
    run_git(repository, "fsck", "--strict")


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("suffix", [".pack", ".idx"])
def test_a_damaged_pack_stays_with_its_device(repository, tmp_path, suffix, fault):
    list(repository.pack())
    damage(find_pack(repository).with_suffix(suffix), fault)
    assert search_configurations(repository, [SW1, SW2], "state 4").matching_devices == 2
    saved = list_states(check_other_device(repository, tmp_path))
    list(repository.pack())
    assert repository.list_damaged() == [SW1]

    repair(repository)
    assert (list_states(repository), saved[-1]) == (saved, 4)
    assert saved == ALL or suffix == ".pack"
    assert len(saved) > 1 or fault != "cut"


@pytest.mark.slow
def test_any_changed_byte_of_a_pack_can_be_repaired(repository, tmp_path):
    list(repository.pack())
    for seed in range(30):
        draw = random.Random(seed)
        copy = HistoryRepository(shutil.copytree(repository.path, tmp_path / str(seed)))
        file = find_pack(copy).with_suffix(draw.choice([".pack", ".pack", ".idx"]))
        data = bytearray(file.read_bytes())
        data[draw.randrange(len(data))] ^= draw.randrange(1, 256)
        file.write_bytes(data)
        repair(copy)
        assert (list_states(copy)[-1], list_states(copy, SW2)) == (4, ALL)


@pytest.mark.parametrize("has_offsets", ["true", "false"])
def test_a_scan_finds_every_object_in_a_pack_of_git(repository, has_offsets):
    run_git(repository, "-c", f"repack.useDeltaBaseOffset={has_offsets}", "repack", "-adq")
    (pack,) = repository.path.glob("objects/pack/*.pack")
    listed = {line[:40] for line in run_git(repository, "rev-list", "--all", "--objects").splitlines()}
    assert set(ScannedPack(pack).offsets) == read_index(pack) == listed


def test_masking_one_device_keeps_what_the_repair_of_another_needs(repository):
    damage(find_file(repository, "~1"))
    list(repository.pack())
    replaced = repository.list_entries(SW2)[2]
    repository.replace_contents(SW2, {replaced.id: build_content(SW2, 9)})
    repository.purge_replaced()
    repair(repository)
    assert (list_states(repository), list_states(repository, SW2)) == ([0, 1, 2, 4], [0, 1, 9, 3, 4])
    stored = subprocess.check_output(["git", "-C", repository.path, "cat-file", "--batch-all-objects", "--batch"])
    assert b"sw2 state 2" not in stored


def test_an_older_backup_mends_damage_and_undoes_no_later_entry_or_masking(repository):
    packs, _ = export_readable(repository)
    record(repository, SW1, 5)
    damage(find_file(repository, "~2"))
    repository.replace_contents(SW2, {repository.list_entries(SW2)[2].id: build_content(SW2, 9)})
    repository.import_branches(*packs)
    assert (list_states(repository), list_states(repository, SW2)) == ([*ALL, 5], [0, 1, 9, 3, 4])


@pytest.mark.slow
async def test_the_others_are_pushed_and_a_repaired_branch_gets_its_entries_back_from_the_remote(repository, tmp_path):
    async def find_no_secret(_name):
        return None

    server = HistoryRepository(tmp_path / "remote.git")
    subprocess.run(["git", "init", "--quiet", "--bare", server.path], check=True)
    url = parse_url(server.path.as_uri(), allow_file=True)
    remote = HistoryRemote(repository, url, SimpleNamespace(read=find_no_secret))
    list(repository.pack())
    await remote.push(SW1)

    for file in (find_pack(repository), find_file(repository)):
        damage(file, "empty" if file.suffix else "cut")
    await remote.push(SW2)
    record(repository, SW1, 5)
    with pytest.raises(HistoryDamaged):
        await remote.push(SW1)

    repair(repository)
    await remote.push(SW1)
    assert (list_states(server), list_states(repository), list_states(server, SW2)) == ([*ALL, 5], [*ALL, 5], ALL)
