"""What the supervisor sends to systemd."""

import asyncio
import os
import socket
import uuid
from contextlib import suppress

import pytest

from gitops_ctl.server.health import check_service
from gitops_ctl.server.processes import cancel_task
from gitops_ctl.server.service.installation import render_unit
from gitops_ctl.server.service.watchdog import SystemdNotifier
from tests.support.clocks import SteppedClock


@pytest.mark.parametrize(
    ("variables", "pings"),
    [
        pytest.param({}, 0, id="the unit of an earlier release"),
        pytest.param({"WATCHDOG_USEC": "180000000"}, 3, id="any process"),
        pytest.param({"WATCHDOG_USEC": "180000000", "WATCHDOG_PID": "{pid}"}, 3, id="this process"),
        pytest.param({"WATCHDOG_USEC": "180000000", "WATCHDOG_PID": "{pid}0"}, 0, id="another process"),
        pytest.param({"WATCHDOG_USEC": "soon"}, 0, id="no number"),
    ],
)
async def test_the_watchdog_is_reset_if_the_unit_has_one(variables, pings):
    name = uuid.uuid4().hex
    environment = {key: value.format(pid=os.getpid()) for key, value in variables.items()}
    environment["NOTIFY_SOCKET"] = f"@{name}"
    clock = SteppedClock()
    received = []

    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0{name}")
        task = asyncio.create_task(SystemdNotifier(environment, clock=clock, log=print).report_running())
        await clock.advance(90)
        await cancel_task(task)
        with suppress(BlockingIOError):
            while True:
                received.append(systemd.recv(100, socket.MSG_DONTWAIT))

    assert received == [b"READY=1", *[b"WATCHDOG=1"] * pings]
    assert environment == {}


def test_the_unit_has_a_watchdog_and_doctor_warns_of_one_without():
    assert "WatchdogSec=180" in render_unit("/usr/bin/python3").splitlines()
    service = {"ActiveState": "active", "UnitFileState": "enabled", "NRestarts": "0"}
    assert list(check_service({**service, "WatchdogUSec": "3min"})) == []
    assert [problem.is_error for problem in check_service({**service, "WatchdogUSec": "0"})] == [False]
