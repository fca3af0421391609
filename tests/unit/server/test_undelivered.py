"""`doctor` reports a server whose notifications do not arrive."""

import os
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest
from prometheus_client import CollectorRegistry, generate_latest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.kube.telemetry.notification_metrics import NotificationMetrics
from gitops_ctl.notify.record import DeliveryRecord
from gitops_ctl.server.health import find_problems
from gitops_ctl.server.monitoring import undelivered
from gitops_ctl.server.monitoring.record import RecordFile
from gitops_ctl.server.state import SystemDirectory, SystemState
from tests.support.notify.endpoints import a_notification, write_settings

RUNNING = SystemState(
    "kind",
    "",
    "",
    "v1",
    os.getpid(),
    {},
    processes={"manager": {"pid": 0, "restarts": 0, "metrics": "http://manager.example.net"}},
)
WAITING = DeliveryRecord(queued=[(a_notification(), ["pager"])])


@pytest.fixture
def system(tmp_path, monkeypatch):
    monkeypatch.setattr(SystemDirectory, "state", lambda _self: RUNNING)
    directory = SystemDirectory(tmp_path)
    directory.notifications.mkdir()
    write_settings(directory.endpoints, {"name": "pager", "chat": "json://chat.example.net"})
    return directory


@pytest.mark.parametrize(("age_s", "count"), [(10, 2), (300, 3)])
async def test_only_failed_and_overdue_notifications_count(system, monkeypatch, age_s, count):
    registry = CollectorRegistry()
    metrics = NotificationMetrics(registry)
    metrics.add_endpoint("pager", count_queued=lambda: 2).up.set(0)
    metrics.add_endpoint("expired", count_queued=lambda: 0).up.set(0)
    metrics.add_endpoint("busy", count_queued=lambda: 5)
    monkeypatch.setattr(undelivered, "fetch_metrics", AsyncMock(return_value=generate_latest(registry).decode()))
    await RecordFile(system.notification_record).save(WAITING)

    now = a_notification().time + timedelta(seconds=age_s)
    assert dict(await undelivered.count_undelivered(system, RUNNING, now=now, timeout_s=1)) == {"pager": count}


async def test_a_waiting_notification_is_a_warning_and_an_invalid_copy_an_error(system):
    async def check():
        problems = await find_problems(system, clock=SystemClock())
        return [problem.is_error for problem in problems if problem.check == "notifications"]

    assert await check() == []
    await RecordFile(system.notification_record).save(WAITING)
    assert await check() == [False]
    system.endpoints.write_text("endpoints: 1")
    assert await check() == [True]
