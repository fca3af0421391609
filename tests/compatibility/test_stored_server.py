"""The notifications, backups and ownership copies that b8f181e3c stored for a server (see README.md).

The manager has announced that access-1 was changed by hand, and the supervisor that it has replaced the worker. The
endpoint `chat` got both notifications, and `pager` accepted none.
"""

import asyncio
import json
import shutil
from datetime import datetime, timedelta
from types import SimpleNamespace

import pytest
import yaml

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.worker.takeover import Takeovers
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.notify.notifier import Notifier
from gitops_ctl.notify.outbox import NotifyDependencies
from gitops_ctl.notify.record import RecordStore
from gitops_ctl.server.backup_schedule import BackupSchedule, read_last_backup
from gitops_ctl.server.endpoints_backup import restore_endpoints
from gitops_ctl.server.monitoring.record import RecordFile
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.replacements import read_replacements
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.trouble import find_backup_trouble, find_replaced_processes
from gitops_ctl.workflows.backup.rotation import list_series
from tests.compatibility.releases import FIXTURES, assert_read_in_full, extract_archive, read_json
from tests.compatibility.sites import read_backup
from tests.support.clocks import JumpingClock, SteppedClock
from tests.support.notify.judged import judge_live

RELEASE = FIXTURES / "b8f181e3c"
STATE = RELEASE / "state"
SITE = STATE / "server"
NOTIFICATIONS = read_json(SITE / "notifications.json")
DELIVERED = {item["topic"]: item for item in NOTIFICATIONS["delivered"]}
"""What `chat` got."""
NAMESPACE = "campus"


@pytest.fixture(scope="module")
def backup():
    return read_backup(RELEASE)


@pytest.fixture
def server(tmp_path):
    return SystemDirectory(extract_archive(SITE / "server.tar.xz", tmp_path / "server"))


class ResumedNotifier:
    """A notifier that starts a minute after the recorded notifications. It only notes what it would send."""

    def __init__(self, server):
        self.sent = []
        self.clock = SteppedClock()
        self.clock.wall_offset = datetime.fromisoformat(DELIVERED["Trouble"]["time"]) - self.clock.wall()
        self.clock.now_s += 60
        deps = NotifyDependencies(self.clock, self._send, lambda *_event: None, Metrics().notifications)
        self.notifier = Notifier(server.endpoints, deps)

    async def _send(self, endpoint, notifications, _cluster):
        self.sent += [(endpoint.name, item) for item in notifications]

    async def deliver(self):
        """Return each notification that is due, with the name of its endpoint."""
        self.sent = []
        task = asyncio.create_task(self.notifier.run())
        await self.clock.advance(10)
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
        return self.sent


def build_record_store():
    """Return the manager's store, with a client that has only the recorded ConfigMap."""
    stored = NOTIFICATIONS["configMap"]
    key = NamespacedName.from_object(stored)

    async def get(path):
        assert path == CONFIG_MAP.path(*key)
        return stored

    async def patch_merge(*_arguments, **_options):
        pass

    return RecordStore(SimpleNamespace(get=get, patch_merge=patch_merge), key.namespace)


async def test_the_records_of_the_notifications_are_read_in_full(server):
    stored = json.loads(NOTIFICATIONS["configMap"]["data"]["record.json"])
    assert_read_in_full(await build_record_store().load(), stored)

    stored = read_json(server.path / "notifications" / "record.json")
    assert_read_in_full(await RecordFile(server.notification_record).load(), stored)


async def test_the_manager_sends_the_drift_only_to_the_endpoint_that_waits_for_it(server):
    resumed = ResumedNotifier(server)
    await resumed.notifier.resume(build_record_store())
    config = read_json(STATE / "objects" / "IOSXEConfig.json")
    assert config["status"]["phase"] == "Drifted"

    resumed.notifier.observe_kind("IOSXEConfig", [judge_live(config)])
    assert [(name, item.id) for name, item in await resumed.deliver()] == [("pager", DELIVERED["Drift"]["id"])]


async def test_the_supervisor_sends_what_waits_and_then_only_the_end_of_the_incident(server):
    resumed = ResumedNotifier(server)
    await resumed.notifier.resume(RecordFile(server.notification_record))

    def check_processes():
        found = find_replaced_processes(
            read_replacements(server), now=resumed.clock.wall(), within=timedelta(minutes=5)
        )
        resumed.notifier.observe_trouble("processes", found)

    check_processes()
    assert [(name, item.id) for name, item in await resumed.deliver()] == [("pager", DELIVERED["Trouble"]["id"])]

    resumed.clock.now_s += 600
    check_processes()
    ends = [(name, item.fingerprint, item.problem.is_ended) for name, item in await resumed.deliver()]
    assert sorted(ends) == [(name, DELIVERED["Trouble"]["fingerprint"], True) for name in ("chat", "pager")]


@pytest.mark.parametrize("release", ["b8f181e3c", "7cd7c37e5", "05ffde19d", "6777c695c", "5e906be87"])
def test_the_new_options_are_read_in_full(release):
    system = SystemDirectory(FIXTURES / release / "state" / "up")
    assert_read_in_full(SystemOptions.load(system), read_json(system.path / "options.json"))


def test_the_schedule_counts_from_the_last_backup_of_the_series(tmp_path):
    system = SystemDirectory(STATE / "up")
    schedule = BackupSchedule.load(system)
    last = read_last_backup(system)
    assert_read_in_full(schedule, read_json(system.path / "backup" / "schedule.json"))
    assert_read_in_full(last, read_json(system.path / "backup" / "last.json"))

    shutil.copy(SITE / "backup.age", tmp_path / last.file.rpartition("/")[2])
    (stored,) = list_series(tmp_path)
    assert stored.is_good()
    due = [schedule.is_due([stored.created], last.created + timedelta(hours=hours)) for hours in (1, 3)]
    assert due == [False, True]

    troubles = [find_backup_trouble(system, now=last.created + timedelta(hours=hours)) for hours in (3, 5)]
    assert [[trouble.reason for trouble in found] for found in troubles] == [[], ["BackupOld"]]


def test_the_backup_is_read_in_full_and_restores_the_endpoints(backup, server, tmp_path):
    assert (len(backup.objects), backup.gaps) == (2, [])

    new = SystemDirectory(tmp_path / "new")
    new.create()
    assert restore_endpoints(backup, new)
    assert new.endpoints.read_bytes() == server.endpoints.read_bytes()
    assert [item["name"] for item in yaml.safe_load(backup.endpoints)["endpoints"]] == ["chat", "pager"]


async def test_a_renamed_switch_gets_its_ownership_from_the_copy_on_the_volume(backup, server):
    objects = {(obj["kind"], obj["metadata"]["name"]): obj for obj in backup.objects}
    config = objects["IOSXEConfig", "access-1"]

    async def find(path):
        return objects["CiscoDevice", "access-1"] if path == DEVICE.path(NAMESPACE, "renamed") else None

    client = SimpleNamespace(find=find, clock=JumpingClock())
    takeovers = Takeovers(server.devices / NAMESPACE / "worker-network" / "journal" / "ownership")
    former = NamespacedName.from_object(config)
    status = await takeovers.fetch_status(
        client, former, config["metadata"]["uid"], IOSXEConfigStatus(), device="renamed"
    )
    assert status.ownership == config["status"]["ownership"]
