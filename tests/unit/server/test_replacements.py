"""The record of replaced processes."""

import pytest
import structlog

from gitops_ctl.api.names import MOVED_HOLDER, RESTORE_HOLDER
from gitops_ctl.kube.telemetry.logs import configure_logs
from gitops_ctl.server.replacements import ReplacementRecord, read_replacements
from gitops_ctl.server.state import SystemDirectory
from tests.support.clocks import JumpingClock
from tests.support.kube.lease import LeaseStore, Process, pass_time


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


@pytest.mark.parametrize("json_lines", [True, False])
@pytest.mark.parametrize(
    ("holder", "is_recorded"), [(f"{RESTORE_HOLDER}sha256:{'a' * 64}", False), (MOVED_HOLDER, False), ("other", True)]
)
async def test_a_manager_that_a_restore_or_a_move_has_stopped_is_not_recorded(
    tmp_path, holder, is_recorded, json_lines
):
    directory = SystemDirectory(tmp_path)
    directory.logs.mkdir(parents=True, exist_ok=True)
    store = LeaseStore()
    manager = Process(store, "manager")
    settings = structlog.get_config()
    with (directory.logs / "manager.log.1").open("w") as log:
        configure_logs(json_lines=json_lines, stream=log)
        try:
            await pass_time(manager, seconds=1)
            store.put({**store.lease, "spec": {"holderIdentity": holder, "leaseDurationSeconds": 3600}})
            await pass_time(manager, seconds=5)
        finally:
            structlog.configure(**settings)
            await manager.end()

    record = ReplacementRecord(directory, clock=JumpingClock())
    status = {"pid": 7, "restarts": 1, "last_exit": "exited with status 1"}
    record.add_restarts({"manager": status, "worker": status})
    assert [entry.name for entry in record.entries] == (["manager", "worker"] if is_recorded else ["worker"])
