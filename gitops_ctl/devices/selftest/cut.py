"""The checks of `--cut`: close NETCONF with its access list, and leave the rollback to the timer.

A change of the management path needs no consent, because the next login would fail and the timer would undo it. No
source says that a device does either. The command line stays open, so a person can repair a device that does not.
"""

from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.worker.transaction.steps import DeviceBusy
from gitops_ctl.devices.drivers.base import ConfigSession
from gitops_ctl.devices.drivers.selftest import CLOSED_LIST
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.model import SelftestVerdict
from gitops_ctl.devices.selftest.trials import TrialWriter


class CutChecks:
    """Tries whether a change that closes NETCONF fails the next login at once, and is undone by the timer."""

    def __init__(self, writer: TrialWriter) -> None:
        self._writer = writer
        self._device = writer.device
        self._report = writer.device.report
        self._clock = writer.device.clock

    async def run(self) -> None:
        self._device.progress.update("closing NETCONF, and waiting for the timer")
        try:
            await self._writer.clear()
            async with self._writer.open_locked() as session:
                await self._commit_cut(session)
                if await self._can_log_in():
                    self._report.add(model.CUT_SHOWS, SelftestVerdict.FAILS, "a new login still worked")
                    self._report.skip_after(model.CUT_CHECKS, model.CUT_SHOWS)
                    return
                self._report.add(model.CUT_SHOWS, SelftestVerdict.HOLDS)
                await self._check_expiry(session)
        except (DeviceBusy, GitopsError) as error:
            failed = model.CUT_UNDONE if model.CUT_SHOWS.id in self._report.results else model.CUT_SHOWS
            why = error.message if isinstance(error, GitopsError) else str(error)
            self._report.add(failed, SelftestVerdict.FAILS, why)
            self._report.skip_after(model.CUT_CHECKS, failed)

    async def _commit_cut(self, session: ConfigSession) -> None:
        device = self._device
        writer = self._writer
        assert writer.guide.build_cut is not None
        plan = device.plan(device.render(writer.guide.build_cut(device.parse(writer.found))), writer.found)
        timer_s = max(writer.timers.short_timer_s, round(3 * (writer.slowest_commit_s or 0.0)))
        try:
            await writer.commit(session, device.driver.build_edit(plan.edit), timer_s, has_marker=False)
        except GitopsError as error:
            # A device may end the open session with the cut, before it replies.
            if isinstance(error, NetconfRefused) or writer.compute_timer_left_s() <= 0:
                raise

    async def _check_expiry(self, session: ConfigSession) -> None:
        # The row `expiry-locked` has tried the timer under the locks.
        with log_and_suppress(GitopsError, action="unlock", device=self._device.endpoint.name):
            await session.unlock()

        await self._clock.sleep(max(self._writer.compute_timer_left_s(), 0.0))
        if await self._writer.wait_until(self._can_log_in, self._clock.boot_s() + self._writer.timers.margin_s):
            self._report.add(model.CUT_UNDONE, SelftestVerdict.HOLDS)
        else:
            seen = f"NETCONF is still closed; take the list {CLOSED_LIST} off it on the command line"
            self._report.add(model.CUT_UNDONE, SelftestVerdict.FAILS, seen)

    async def _can_log_in(self) -> bool:
        """Try one login. The device's own `connect` would repeat it, and report that as a fault."""
        device = self._device
        try:
            async with device.driver.connect(device.client, device.endpoint):
                return True
        except Unavailable:
            return False
