"""After a crash at any point, the journal has every acknowledged record and nothing else."""

import os
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.core.errors import InternalError
from gitops_ctl.devices.access.journal.records import JournalStep
from gitops_ctl.devices.access.journal.store import ClaimJournal
from tests.support.devices.access.journal import STAGES, Crash, FailingDisk, a_claim, open_journal

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[5]


def a_life(journal: ClaimJournal, reported: list) -> None:
    """A worker's run; `told` gets every record that it may rely on."""
    for device in ("device-1", "device-2"):
        for stage in STAGES:
            claim = a_claim(stage, device=device)
            if journal.find_sent(claim.key) is None:
                reported.append(journal.record_intent(claim))
                reported.append(journal.record_claim(claim.key))
            if journal.find_sent(claim.key).step is JournalStep.CLAIMED and stage != "InstallCommit":
                reported.append(journal.record_settled(claim.key))
        journal.compact()


def a_crashed_life(directory: Path, reported: list, disk: FailingDisk) -> None:
    journal = None
    with suppress(Crash):
        journal = open_journal(directory, disk=disk)
        a_life(journal, reported)
    if journal is not None:
        journal.close()


def length_of_a_life(directory: Path) -> int:
    disk = FailingDisk()
    journal = open_journal(directory, disk=disk)
    a_life(journal, [])
    journal.close()
    return len(disk.asked)


def last_records(reported: list) -> dict:
    return {record.key: record for record in reported}


def holds(journal: ClaimJournal, reported: list) -> None:
    """Each claim is where it was told to be, or one step further: a record can reach the disk although its writer died."""
    order = list(JournalStep)
    for key, record in last_records(reported).items():
        result = journal.claims[key]
        assert result == record or (
            order.index(result.step) == order.index(record.step) + 1 or result.step is JournalStep.INTENT is record.step
        )
    for key, result in journal.claims.items():
        assert key in last_records(reported) or result.step is JournalStep.INTENT


def test_a_crash_at_every_operation_loses_no_record_that_was_acknowledged(tmp_path):
    operations = length_of_a_life(tmp_path / "whole")
    assert operations > 40
    for at in range(operations):
        for partial in (0, 7, 10_000):
            directory = tmp_path / f"{at}-{partial}"
            reported: list = []
            a_crashed_life(directory, reported, FailingDisk(at=at, error=Crash(), partial=partial))
            result = open_journal(directory, disk=FailingDisk())
            holds(result, reported)
            a_life(result, reported)
            assert {claim.key.stage for claim in result.list_open_claims("device-2")} == {"InstallCommit"}
            result.close()


def test_a_journal_that_is_torn_at_any_byte_is_a_beginning_of_itself(tmp_path):
    journal = open_journal(tmp_path / "whole")
    reported: list = []
    journal_id = journal.id
    reported.append(journal.record_intent(a_claim()))
    reported.append(journal.record_claim(a_claim().key))
    journal.close()
    data = (tmp_path / "whole" / "claims.log").read_bytes()
    first = data.index(b"\n") + 1
    directory = tmp_path / "torn"
    directory.mkdir()
    for length in range(first, len(data) + 1):
        (directory / "claims.log").write_bytes(data[:length])
        result = open_journal(directory, new_id="another", disk=FailingDisk())
        count = data[:length].count(b"\n") - 1
        assert result.id == journal_id
        assert result.claims == last_records(reported[:count])
        result.close()
    for length in range(first):
        (directory / "claims.log").write_bytes(data[:length])
        result = open_journal(directory, new_id="another", disk=FailingDisk())
        assert (result.id, result.claims) == ("another", {})
        result.close()


@pytest.mark.property
@given(
    st.lists(
        st.tuples(
            st.sampled_from(["record_intent", "record_claim", "record_settled", "compact"]), st.sampled_from(STAGES)
        ),
        max_size=25,
    ),
    st.integers(0, 60),
    st.integers(0, 400),
)
def test_whatever_is_recorded_in_whatever_order_a_crash_keeps_what_was_acknowledged(
    tmp_path_factory, steps, at, partial
):
    directory = tmp_path_factory.mktemp("journal")
    reported: list = []
    journal = None
    try:
        journal = open_journal(directory, disk=FailingDisk(at=at, error=Crash(), partial=partial))
        for step, stage in steps:
            try:
                if step == "compact":
                    journal.compact()
                elif step == "record_intent":
                    reported.append(journal.record_intent(a_claim(stage)))
                else:
                    reported.append(getattr(journal, step)(a_claim(stage).key))
            except InternalError:
                continue
    except Crash:
        pass
    if journal is not None:
        journal.close()
    result = open_journal(directory)
    holds(result, reported)
    result.close()


@pytest.mark.quick
def test_a_worker_that_is_killed_has_every_record_that_it_was_told_of(tmp_path):
    program = (
        "import sys; from tests.support.devices.access.journal import *\n"
        "from pathlib import Path\n"
        "journal = open_journal(Path(sys.argv[1]))\n"
        "for number in range(10**6):\n"
        "    claim = a_claim(f'stage-{number}')\n"
        "    journal.record_intent(claim); journal.record_claim(claim.key)\n"
        "    print(number, flush=True)\n"
    )
    worker = subprocess.Popen(
        [sys.executable, "-c", program, str(tmp_path)], cwd=ROOT, stdout=subprocess.PIPE, env={**os.environ}
    )
    assert worker.stdout is not None
    reported = [worker.stdout.readline() for _ in range(50)]
    worker.send_signal(signal.SIGKILL)
    reported += worker.stdout.readlines()
    worker.stdout.close()
    assert worker.wait(30) == -signal.SIGKILL
    count = len([line for line in reported if line.endswith(b"\n")])
    assert count >= 50
    result = open_journal(tmp_path)
    claimed = result.list_open_claims("device-1")
    assert count <= len(claimed) <= count + 1
    result.close()


@pytest.mark.ci
def test_a_disk_that_is_really_full_stops_claims_and_keeps_what_was_acknowledged(tmp_path):
    """The kernel cuts the write at the limit, in the middle of a record."""
    program = (
        "import resource, sys; from tests.support.devices.access.journal import *\n"
        "from pathlib import Path\n"
        "from gitops_ctl.devices.access.journal.store import JournalUnavailable\n"
        "journal = open_journal(Path(sys.argv[1]), disk=JournalDisk())\n"
        "hard = resource.getrlimit(resource.RLIMIT_FSIZE)[1]\n"
        "resource.setrlimit(resource.RLIMIT_FSIZE, (5000, hard))\n"
        "told = 0\n"
        "try:\n"
        "    while True: journal.record_intent(a_claim(f'stage-{told}')); told += 1\n"
        "except JournalUnavailable as error: print(told, error)\n"
        "resource.setrlimit(resource.RLIMIT_FSIZE, (hard, hard))\n"
        "journal.record_intent(a_claim('later'))\n"
    )
    worker = subprocess.run(
        [sys.executable, "-c", program, str(tmp_path)],
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=120,
        check=True,
    )
    reported, _, why = worker.stdout.strip().partition(" ")
    assert why == "File too large"
    assert int(reported) > 3
    result = open_journal(tmp_path)
    assert {key.stage for key in result.claims} == {*(f"stage-{number}" for number in range(int(reported))), "later"}
    result.close()
