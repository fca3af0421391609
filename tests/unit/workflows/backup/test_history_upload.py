"""A restore hands the history to a network worker through the API server."""

from dataclasses import replace
from functools import partial

import pytest

from gitops_ctl.api.names import HISTORY_IMPORT_SECRET
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history import reader as readers
from gitops_ctl.devices.config.history import transfer
from gitops_ctl.devices.config.history.reader import HistoryReader, WorkerSilent
from gitops_ctl.devices.config.history.repair import export_readable
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.workflows.backup.history_upload import upload_history
from tests.support.devices.config.worker import DEVICE, NAMESPACE, build_vlans, run_with_worker

pytestmark = pytest.mark.ci

KEY = NamespacedName(NAMESPACE, DEVICE)
MAILBOX = SECRET.path(NAMESPACE, HISTORY_IMPORT_SECRET)
run = partial(run_with_worker, history_sessions=200)


@pytest.fixture(autouse=True)
def _person(monkeypatch):
    async def fetch_user_info(_client):
        return {"username": "admin"}

    monkeypatch.setattr(readers, "fetch_user_info", fetch_user_info)


@pytest.fixture
def packs(tmp_path):
    """The history of the old server, in which someone has made a change by hand."""
    saved = []

    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(30)
        rig.set_vlan(99, "lab", user="night-shift")
        await rig.clock.sleep(5)
        saved.extend(export_readable(rig.history)[0])

    run(tmp_path / "server", scenario)
    return saved


async def list_users(rig):
    answer = await HistoryReader(rig.admin, NAMESPACE).list_changes()
    return [change.entry.origin.users for change in answer.changes]


def test_the_worker_continues_the_old_history_and_a_second_upload_adds_nothing(tmp_path, packs, monkeypatch):
    monkeypatch.setattr(transfer, "PART_LENGTH", 1000)

    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(30)
        await upload_history(rig.admin, packs, timeout_s=0)
        users = await list_users(rig)
        assert users.count(("night-shift",)) == 1
        assert await rig.admin.find(MAILBOX) is None

        await upload_history(rig.admin, packs, timeout_s=0)
        rig.set_vlan(98, "later", user="day-shift")
        await rig.clock.sleep(5)
        assert await list_users(rig) == [("day-shift",), *users]

    run(tmp_path / "cluster", scenario)


@pytest.mark.parametrize("lack", ["worker", "history", "namespace"])
def test_a_history_that_was_not_stored_is_an_error_and_leaves_no_secret(tmp_path, packs, lack):
    async def scenario(rig):
        await rig.clock.sleep(1)
        sent = packs
        if lack == "namespace":
            tip = packs[0].tips[0][1]
            sent = [replace(packs[0], tips=((KEY, tip), (NamespacedName("other", DEVICE), tip)))]
        else:
            rig._history_sessions = None
            await (rig.stop() if lack == "worker" else rig.restart())

        with pytest.raises(BlockedError) as raised:
            await upload_history(rig.admin, sent, timeout_s=60)
        assert isinstance(raised.value, WorkerSilent) is (lack == "worker")
        assert await rig.admin.find(MAILBOX) is None
        assert not (rig.history.path.exists() and rig.history.list_devices())

    run(tmp_path / "cluster", scenario)
