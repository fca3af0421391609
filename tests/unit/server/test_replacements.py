"""The record of replaced processes."""

from gitops_ctl.server.replacements import ReplacementRecord, read_replacements
from gitops_ctl.server.state import SystemDirectory
from tests.support.clocks import JumpingClock


def test_each_replacement_is_recorded_once_and_outlasts_the_supervisor(tmp_path):
    directory = SystemDirectory(tmp_path)
    record = ReplacementRecord(directory, clock=JumpingClock())
    record.add_hang("manager", "hung")
    for restarts in (0, 1, 1, 2, 2, 0):
        record.add_restarts({"manager": {"pid": 7, "restarts": restarts, "last_exit": "crashed"}})
    record.save()

    assert [(entry.cause, entry.was_hung) for entry in record.entries] == [("hung", True), ("crashed", False)]
    assert read_replacements(directory) == record.entries


def test_a_crash_is_recorded_after_a_hung_worker_got_a_new_pod(tmp_path):
    record = ReplacementRecord(SystemDirectory(tmp_path), clock=JumpingClock())
    record.add_hang("worker", "hung")
    for pid, restarts in ((7, 0), (0, 0), (8, 0), (9, 1)):
        record.add_restarts({"worker": {"pid": pid, "restarts": restarts}})
    assert [entry.was_hung for entry in record.entries] == [True, False]
