"""The records of the claim journal, and the cases in which it allows no claim."""

import errno
import json
import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import InternalError
from gitops_ctl.devices.access.journal.records import JournalStep
from gitops_ctl.devices.access.journal.store import ClaimHistoryLost, ClaimJournal, JournalUnavailable, ReportedJournal
from tests.support.devices.access.journal import JOURNAL_ID, FailingDisk, a_claim, open_journal

FULL = OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


@pytest.fixture
def journal(tmp_path):
    journal = open_journal(tmp_path, disk=FailingDisk())
    yield journal
    journal.close()


def again(journal, directory):
    """The journal as the next worker finds it."""
    journal.close()
    return open_journal(directory, new_id="another", disk=FailingDisk())


def test_a_new_directory_is_a_new_journal_and_a_worker_that_comes_back_finds_its_own(journal, tmp_path):
    assert journal.id == JOURNAL_ID
    result = again(journal, tmp_path)
    assert result.id == JOURNAL_ID
    result.close()


def test_an_intent_that_no_claim_follows_was_never_sent(journal, tmp_path):
    journal.record_intent(a_claim())
    result = again(journal, tmp_path)
    assert result.find_sent(a_claim().key) is None
    assert result.list_open_claims("device-1") == ()
    assert result.record_intent(a_claim()).step is JournalStep.INTENT
    result.close()


def test_a_claim_is_known_with_all_its_members_after_a_restart(journal, tmp_path):
    journal.record_intent(a_claim())
    made = journal.record_claim(a_claim().key)
    result = again(journal, tmp_path)
    assert result.list_open_claims("device-1") == (made,)
    assert (made.physical_identity, made.claimed_at, made.policy_epoch, made.control_revision) == (
        "foc1234",
        "2026-11-30T18:00:00Z",
        3,
        7,
    )
    result.close()


def test_a_claim_is_the_same_one_under_a_new_upgrade(journal):
    journal.record_intent(a_claim(leaf="leaf-1"))
    journal.record_claim(a_claim().key)
    with pytest.raises(InternalError, match="is already claimed"):
        journal.record_intent(a_claim(leaf="leaf-2"))


def test_a_settled_claim_is_never_forgotten(journal, tmp_path):
    journal.record_intent(a_claim())
    journal.record_claim(a_claim().key)
    journal.record_settled(a_claim().key)
    journal.compact()
    result = again(journal, tmp_path)
    assert result.find_sent(a_claim().key).step is JournalStep.SETTLED
    assert result.list_open_claims("device-1") == ()
    with pytest.raises(InternalError):
        result.record_intent(a_claim())
    result.close()


@pytest.mark.parametrize("wrong", ["record_claim", "record_settled"])
def test_steps_come_in_their_order(journal, wrong):
    with pytest.raises(InternalError):
        getattr(journal, wrong)(a_claim().key)


def test_a_stage_is_claimed_once(journal):
    journal.record_intent(a_claim())
    journal.record_claim(a_claim().key)
    with pytest.raises(InternalError):
        journal.record_claim(a_claim().key)


def test_open_claims_of_a_device_come_in_their_order_and_without_those_of_others(journal):
    for stage, device in [
        ("PrimaryInstall", "device-1"),
        ("PrimaryInstall", "device-2"),
        ("InstallCommit", "device-1"),
    ]:
        journal.record_intent(a_claim(stage, device=device))
        journal.record_claim(a_claim(stage, device=device).key)
    assert [claim.key.stage for claim in journal.list_open_claims("device-1")] == ["PrimaryInstall", "InstallCommit"]


class TestHistory:
    def test_a_device_without_a_report_is_ready(self, journal):
        assert journal.get_state("device-1", None) == "Ready"

    def test_the_journal_that_served_the_device_is_ready(self, journal):
        number = journal.record_intent(a_claim()).sequence
        assert journal.get_state("device-1", ReportedJournal(JOURNAL_ID, number)) == "Ready"
        assert journal.get_state("device-1", ReportedJournal(JOURNAL_ID, 0)) == "Ready"

    def test_another_journal_has_lost_the_history(self, journal):
        assert (
            journal.get_state("device-1", ReportedJournal("00000000-0000-0000-0000-00000000000f", 0)) == "HistoryLost"
        )

    def test_an_older_copy_of_the_journal_has_lost_the_history(self, journal, tmp_path):
        journal.record_intent(a_claim())
        copy = (tmp_path / "claims.log").read_bytes()
        number = journal.record_claim(a_claim().key).sequence
        (tmp_path / "claims.log").write_bytes(copy)
        result = again(journal, tmp_path)
        assert result.get_state("device-1", ReportedJournal(JOURNAL_ID, number)) == "HistoryLost"
        result.close()

    def test_a_removed_journal_has_lost_the_history(self, journal, tmp_path):
        number = journal.record_intent(a_claim()).sequence
        (tmp_path / "claims.log").unlink()
        result = again(journal, tmp_path)
        assert result.id == "another"
        assert result.get_state("device-1", ReportedJournal(JOURNAL_ID, number)) == "HistoryLost"
        result.close()

    def test_a_lost_history_is_reported_with_both_sides(self, journal):
        journal.require_history("device-1", None, name="switch-17")
        journal.require_history("device-1", ReportedJournal(JOURNAL_ID, 0), name="switch-17")
        with pytest.raises(ClaimHistoryLost, match=f"has journal {JOURNAL_ID}, .* served by journal another") as raised:
            journal.require_history("device-1", ReportedJournal("another", 0), name="switch-17")
        assert (raised.value.reason, raised.value.subject) == ("ClaimHistoryLost", "switch-17")
        with pytest.raises(ClaimHistoryLost, match=r"ends at record 0 .* has seen 5"):
            journal.require_history("device-1", ReportedJournal(JOURNAL_ID, 5), name="switch-17")

    def test_records_of_another_device_do_not_change_the_number_of_this_one(self, journal):
        first = journal.record_intent(a_claim()).sequence
        journal.record_intent(a_claim(device="device-2"))
        assert journal.get_sequence("device-1") == first


class TestToLook:
    """A journal that cannot be used ends no worker: devices are looked at, and nothing is claimed."""

    def test_a_long_journal_on_a_full_disk_is_opened_and_compacted_later(self, tmp_path):
        journal = open_journal(tmp_path, disk=FailingDisk())
        while (tmp_path / "claims.log").stat().st_size < 260 * 1024:
            journal.record_intent(a_claim())
        journal.close()
        before = (tmp_path / "claims.log").read_bytes()
        result = open_journal(tmp_path, disk=FailingDisk(at=0, error=FULL))
        assert (result.problem, (tmp_path / "claims.log").read_bytes()) == ("", before)
        assert not (tmp_path / "claims.new").exists()
        assert result.record_claim(a_claim().key).step is JournalStep.CLAIMED
        result.close()

    def test_a_torn_end_that_cannot_be_cut_off_now_is_cut_off_before_the_next_record(self, journal, tmp_path):
        journal.record_intent(a_claim())
        journal.close()
        with (tmp_path / "claims.log").open("ab") as file:
            file.write(b"torn")
        result = open_journal(tmp_path, disk=FailingDisk(at=0, error=FULL))
        assert result.record_claim(a_claim().key).step is JournalStep.CLAIMED
        assert again(result, tmp_path).find_sent(a_claim().key) is not None

    def test_a_new_journal_on_a_full_disk_claims_nothing_until_it_is_written(self, tmp_path):
        disk = FailingDisk(at=0, error=FULL)
        result = ClaimJournal.open(tmp_path, new_id=JOURNAL_ID, disk=disk, allow_degraded=True)
        assert "No space left" in result.problem
        assert result.get_state("device-1", None) == "HistoryLost"
        with pytest.raises(ClaimHistoryLost, match="No space left"):
            result.require_history("device-1", None, name="switch-17")
        with pytest.raises(JournalUnavailable, match="No space left"):
            result.record_intent(a_claim())
        result.retry_create()
        assert (result.problem, result.get_state("device-1", None)) == ("", "Ready")
        result.record_intent(a_claim())
        assert again(result, tmp_path).id == JOURNAL_ID

    def test_a_damaged_journal_knows_what_stands_before_the_damage_and_claims_nothing(self, journal, tmp_path):
        journal.record_intent(a_claim())
        journal.record_claim(a_claim().key)
        journal.record_intent(a_claim("PrimaryActivation"))
        journal.close()
        data = (tmp_path / "claims.log").read_bytes()
        whole = data.splitlines(keepends=True)
        damaged = b"".join([*whole[:3], b"x" + whole[3]])
        (tmp_path / "claims.log").write_bytes(damaged)
        result = ClaimJournal.open(tmp_path, new_id="another", allow_degraded=True)
        assert "line 4 of claims.log is damaged" in result.problem
        assert result.id == JOURNAL_ID
        assert result.find_sent(a_claim().key) is not None
        assert result.get_state("device-1", ReportedJournal(JOURNAL_ID, 1)) == "HistoryLost"
        for record in (lambda: result.record_intent(a_claim("Staging")), lambda: result.record_settled(a_claim().key)):
            with pytest.raises(JournalUnavailable, match="line 4"):
                record()
        result.retry_create()
        assert result.problem
        result.close()
        assert (tmp_path / "claims.log").read_bytes() == damaged


class TestUnavailable:
    def test_two_workers_never_share_a_journal(self, journal, tmp_path):
        with pytest.raises(JournalUnavailable, match="another worker"):
            open_journal(tmp_path)

    def test_a_directory_that_cannot_be_made_is_reported(self, tmp_path):
        (tmp_path / "file").write_text("")
        with pytest.raises(JournalUnavailable) as raised:
            open_journal(tmp_path / "file" / "journal")
        assert raised.value.code is ErrorCode.JOURNAL_UNAVAILABLE
        assert raised.value.reason == "JournalUnavailable"

    @pytest.mark.parametrize("partial", [0, 1, 40, 10_000])
    def test_a_full_disk_refuses_the_record_and_leaves_nothing_of_it(self, tmp_path, partial):
        disk = FailingDisk()
        journal = open_journal(tmp_path, disk=disk)
        journal.record_intent(a_claim())
        before = (tmp_path / "claims.log").read_bytes()
        disk.at, disk._error, disk._partial = len(disk.asked), FULL, partial
        with pytest.raises(JournalUnavailable, match="No space left"):
            journal.record_claim(a_claim().key)
        assert (tmp_path / "claims.log").read_bytes() == before
        assert journal.find_sent(a_claim().key) is None
        assert journal.record_claim(a_claim().key).step is JournalStep.CLAIMED
        journal.close()

    def test_a_record_that_was_not_synced_is_not_recorded(self, tmp_path):
        disk = FailingDisk()
        journal = open_journal(tmp_path, disk=disk)
        before = (tmp_path / "claims.log").read_bytes()
        disk.at, disk._error = len(disk.asked) + 1, OSError(errno.EIO, "Input/output error")
        with pytest.raises(JournalUnavailable):
            journal.record_intent(a_claim())
        assert (tmp_path / "claims.log").read_bytes() == before
        journal.close()

    def test_while_the_rest_of_a_failed_record_cannot_be_cut_off_nothing_is_recorded(self, tmp_path):
        journal = open_journal(tmp_path, disk=(disk := FailingDisk()))
        real, full = disk.truncate, OSError(errno.EROFS, "Read-only file system")

        def refuses(handle, length):
            raise full

        disk.truncate = refuses
        disk.at, disk._error, disk._partial = len(disk.asked), FULL, 30
        with pytest.raises(JournalUnavailable):
            journal.record_intent(a_claim())
        with pytest.raises(JournalUnavailable, match="Read-only"):
            journal.record_intent(a_claim())
        disk.truncate = real
        journal.record_intent(a_claim())
        result = again(journal, tmp_path)
        assert [claim.step for claim in result.claims.values()] == [JournalStep.INTENT]
        result.close()

    def test_a_closed_journal_records_nothing(self, tmp_path):
        journal = open_journal(tmp_path)
        journal.close()
        with pytest.raises(JournalUnavailable):
            journal.record_intent(a_claim())


class TestDamage:
    @pytest.fixture
    def lines(self, journal, tmp_path):
        for stage in ("PrimaryInstall", "PrimaryActivation"):
            journal.record_intent(a_claim(stage))
            journal.record_claim(a_claim(stage).key)
        journal.close()
        return (tmp_path / "claims.log").read_bytes().splitlines(keepends=True)

    @pytest.mark.parametrize("number", [0, 1, 2, 3, 4])
    def test_a_changed_line_is_named(self, lines, tmp_path, number):
        lines[number] = lines[number].replace(b'"', b"'", 1)
        (tmp_path / "claims.log").write_bytes(b"".join(lines))
        with pytest.raises(JournalUnavailable, match=f"line {number + 1} of claims.log is damaged"):
            open_journal(tmp_path)

    @pytest.mark.parametrize("number", [0, 1, 2, 3])
    def test_a_line_that_was_taken_out_is_noticed(self, lines, tmp_path, number):
        del lines[number]
        (tmp_path / "claims.log").write_bytes(b"".join(lines))
        with pytest.raises(JournalUnavailable, match="damaged"):
            open_journal(tmp_path)

    def test_lines_in_another_order_are_noticed(self, lines, tmp_path):
        lines[1], lines[2] = lines[2], lines[1]
        (tmp_path / "claims.log").write_bytes(b"".join(lines))
        with pytest.raises(JournalUnavailable, match="damaged"):
            open_journal(tmp_path)

    def test_a_zeroed_end_is_a_torn_one_and_zeros_before_it_are_damage(self, lines, tmp_path):
        (tmp_path / "claims.log").write_bytes(b"".join(lines) + b"\0" * 100)
        result = open_journal(tmp_path)
        assert len(result.list_open_claims("device-1")) == 2
        result.close()
        lines[2] = b"\0" * (len(lines[2]) - 1) + b"\n"
        (tmp_path / "claims.log").write_bytes(b"".join(lines))
        with pytest.raises(JournalUnavailable, match="line 3"):
            open_journal(tmp_path)

    def test_a_damaged_journal_is_left_as_it_is(self, lines, tmp_path):
        lines[2] = b"x" + lines[2]
        (tmp_path / "claims.log").write_bytes(b"".join(lines))
        with pytest.raises(JournalUnavailable):
            open_journal(tmp_path)
        assert (tmp_path / "claims.log").read_bytes() == b"".join(lines)


class TestFolding:
    def test_compaction_keeps_one_line_for_each_claim_and_every_number(self, journal, tmp_path):
        for stage in ("PrimaryInstall", "PrimaryActivation", "InstallCommit"):
            journal.record_intent(a_claim(stage))
        journal.record_claim(a_claim("PrimaryInstall").key)
        journal.record_settled(a_claim("PrimaryInstall").key)
        before, number = dict(journal.claims), journal.get_sequence("device-1")
        journal.compact()
        assert dict(journal.claims) == before
        result = again(journal, tmp_path)
        assert dict(result.claims) == before
        assert result.get_sequence("device-1") == number
        assert result.record_intent(a_claim("Staging")).sequence > number
        assert len((tmp_path / "claims.log").read_bytes().splitlines()) == 1 + 4
        result.close()

    def test_a_long_journal_is_compacted_when_it_is_opened(self, tmp_path):
        journal = open_journal(tmp_path, disk=FailingDisk())
        while (tmp_path / "claims.log").stat().st_size < 260 * 1024:
            journal.record_intent(a_claim())
        result = again(journal, tmp_path)
        assert (tmp_path / "claims.log").stat().st_size < 1024
        assert result.get_sequence("device-1") > 500
        result.close()

    def test_records_after_a_replacement_whose_name_is_not_on_the_disk_wait_for_it(self, tmp_path):
        disk = FailingDisk()
        journal = open_journal(tmp_path, disk=disk)
        journal.record_intent(a_claim())
        fault = OSError(errno.EIO, "Input/output error")
        disk.at, disk._error = len(disk.asked) + 3, fault
        with pytest.raises(JournalUnavailable):
            journal.compact()
        assert disk.asked[-1] == "sync"
        journal.record_claim(a_claim().key)
        assert disk.asked[-3:] == ["sync", "write", "sync"]
        result = again(journal, tmp_path)
        assert result.find_sent(a_claim().key) is not None
        result.close()


def test_devices_may_be_served_by_several_threads(journal, tmp_path):
    def serve(number: int) -> None:
        for stage in ("PrimaryInstall", "PrimaryActivation"):
            claim = a_claim(stage, device=f"device-{number}")
            journal.record_intent(claim)
            journal.record_claim(claim.key)

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(serve, range(16)))
    numbers = sorted(claim.sequence for claim in journal.claims.values())
    assert len(set(numbers)) == 32
    result = again(journal, tmp_path)
    assert all(len(result.list_open_claims(f"device-{number}")) == 2 for number in range(16))
    result.close()


def test_a_line_holds_the_members_of_the_contract(journal, tmp_path):
    journal.record_intent(a_claim())
    last = (tmp_path / "claims.log").read_bytes().splitlines()[-1]
    assert set(json.loads(last.partition(b" ")[2])) == {
        "record",
        "deviceUID",
        "physicalIdentity",
        "planHash",
        "reservationID",
        "leafUID",
        "stage",
        "claimedAt",
        "policyEpoch",
        "controlRevision",
        "sequence",
    }
