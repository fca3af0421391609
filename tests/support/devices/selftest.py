"""A selftest of a simulated device, without SSH and on virtual time."""

import asyncio
import io
from contextlib import asynccontextmanager
from functools import partial

from lxml import etree

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.devices.access.credentials import Login, SshEndpoint
from gitops_ctl.devices.access.netconf.client import NetconfClient
from gitops_ctl.devices.selftest.device import DeviceUnderTest
from gitops_ctl.devices.selftest.model import CUT_CHECKS, READS, SelftestVerdict
from gitops_ctl.devices.selftest.reads import check_reads
from gitops_ctl.devices.selftest.run import check_writes, plan_writes, restore_device
from gitops_ctl.devices.selftest.trials import SelftestTimers
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.devices.config.device import LIMITS
from tests.support.devices.config.onboarding import CONFIGURATION
from tests.support.devices.config.worker import open_session
from tests.support.simulation.loop import LoopClock, run_virtually

ENDPOINT = SshEndpoint("device", "192.0.2.10", 830, (), Login("operator"))


class Killed(BaseException):
    """Passes every handler of the code under test."""


class SelftestHarness:
    """Takes the place of the NETCONF client.

    Attributes:
        on_point: is called with `before X` and `after X` for each request, and with `before connect`.
        delays: how long the device takes for each request of a name.
    """

    def __init__(self, driver, **properties):
        self.clock = LoopClock()
        self.switch = (SimulatedRouter if driver == "XR" else SimulatedSwitch)("device", clock=self.clock, **properties)
        if driver != "XR":
            self.switch.edit(CONFIGURATION)
        self.on_point = lambda _point: None
        self.delays = {}
        self.connections = []
        self.is_killed = False

    @asynccontextmanager
    async def session(self, endpoint):
        self._reach("before connect")
        if not self.switch.is_reachable():
            raise Unavailable("connection refused")
        with open_session(self.switch, endpoint, self._reach, self._note_connection) as session:
            session.call = partial(self._call_late, session.call)
            yield session

    async def _call_late(self, call, operation, **options):
        await asyncio.sleep(self.delays.get(etree.QName(operation).localname, 0))
        return await call(operation, **options)

    def _reach(self, point):
        if self.is_killed:
            raise Killed
        self.on_point(point)

    def kill(self):
        """End the run as a SIGKILL would: nothing more reaches the device."""
        self.is_killed = True
        raise Killed

    def refuse(self, find_failure):
        """Let the device answer a request with `find_failure(name, request, session_id, datastores)`, if any."""

        def teach(connection):
            dispatch = connection._session._dispatch

            def answer(stores, request):
                if failure := find_failure(etree.QName(request).localname, request, connection.id, stores):
                    raise failure
                return dispatch(stores, request)

            connection._session._dispatch = answer

        self._teach = teach

    def _note_connection(self, connection):
        self.connections.append(connection)
        self._teach(connection)

    def _teach(self, _connection):
        pass

    async def read(self, **options):
        """Start a run with the checks that only read, and return its report."""
        self.is_killed = False
        self.device = DeviceUnderTest(self, ENDPOINT, clock=self.clock)
        self.device.progress = LineProgress(io.StringIO())
        await check_reads(self.device, **options)
        return self.device.report

    async def write(self, tables=(), *, allows_unconfirmed=False, driver="", cuts=False, saves=False):
        """Make a whole run with `--write`, and return its report."""
        await self.read(allows_unconfirmed=allows_unconfirmed, driver=driver)
        self.writer = plan_writes(self.device, SelftestTimers(), allows_unconfirmed=allows_unconfirmed)
        if self.writer is not None:
            await check_writes(self.writer, tables, cuts=cuts, saves=saves)
            await restore_device(self.writer)
        return self.device.report

    def show(self):
        """Return all that a run could leave behind."""
        with self.switch.access() as stores:
            return (
                stores.running,
                stores.get("candidate"),
                getattr(stores, "startup", None),
                stores.pending,
                {**stores.locks},
            )


def play(scenario, driver="XE", **properties):
    """Run `scenario(rig)`, and return its result."""

    async def main():
        return await scenario(SelftestHarness(driver, **properties))

    return run_virtually(main())


def list_findings(report):
    """Return the verdicts other than `Holds` and `NotTried`, by check."""
    return {
        name: result.verdict.value
        for name, result in report.results.items()
        if result.verdict in (SelftestVerdict.DIFFERS, SelftestVerdict.FAILS)
    }


def list_untried(report):
    return {result.assumption.id for result in report.list_results() if result.verdict is SelftestVerdict.NOT_TRIED}


async def write_to_server(endpoint, driver, tables=()):
    """Make a whole run against a real server, whose timer runs in real time and so is short."""
    device = DeviceUnderTest(NetconfClient(limits=LIMITS), endpoint, clock=SystemClock())
    await check_reads(device, driver=driver, allows_unconfirmed=True)
    # netconfd runs its timer only after a second without requests.
    timers = SelftestTimers(timer_s=12, margin_s=4, short_timer_s=3, table_timer_s=30, poll_s=1.3)
    writer = plan_writes(device, timers, allows_unconfirmed=True)
    await check_writes(writer, tables)
    await restore_device(writer)
    return device.report


def list_write_findings(report):
    """Return the verdicts of the checks that write, other than `Holds`. No real server here has an ACL to cut with."""
    rows = [row for row in report.list_results() if row.assumption not in (*READS, *CUT_CHECKS)]
    return {row.assumption.id: row.verdict.value for row in rows if row.verdict is not SelftestVerdict.HOLDS}
