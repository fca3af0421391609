"""The writing part of a selftest, in three steps: plan, write, restore."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.config.worker.transaction.steps import DeviceBusy
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.drivers.registry import load_capability, supports
from gitops_ctl.devices.drivers.selftest import SELFTEST
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.cut import CutChecks
from gitops_ctl.devices.selftest.device import DeviceUnderTest
from gitops_ctl.devices.selftest.loopback import MARKER, NUMBERS, choose_loopback, find_marked
from gitops_ctl.devices.selftest.model import SelftestVerdict
from gitops_ctl.devices.selftest.saving import SaveChecks
from gitops_ctl.devices.selftest.tables import TableChecks
from gitops_ctl.devices.selftest.trials import SelftestTimers, TrialWriter
from gitops_ctl.devices.selftest.writes import WriteChecks

_CUT_NOTICE: Final = (
    "  - close NETCONF to everybody with an access list, until the rollback timer ends after about 30 s"
)
_SAVE_NOTICE: Final = "  - save to startup once the loopback is gone, but only if nothing was unsaved before"
_NO_SAVE_NOTICE: Final = "It never saves, so the device may report unsaved changes afterwards."
_TABLES_NOTICE: Final = "  - ON A LAB DEVICE ONLY: put test values for {} into effect, and cancel them"


def plan_writes(device: DeviceUnderTest, timers: SelftestTimers, *, allows_unconfirmed: bool) -> TrialWriter | None:
    """Return a writer for the selftest's writes, with an unused loopback chosen. Call it after the read checks.

    If nothing can be written, say why in the report and return None. `allows_unconfirmed` permits a device without a
    rollback timer.
    """
    report = device.report
    for needed in (model.LOGIN, model.READ, model.SECOND_SESSION):
        if report.get_verdict(needed) is not SelftestVerdict.HOLDS:
            report.skip_after(model.ALL_WRITES, needed)
            return None
    if not (why := _find_obstacle(device, allows_unconfirmed=allows_unconfirmed)):
        guide = load_capability(report.driver, SELFTEST)
        if (loopback := choose_loopback(device, guide, device.running)) is not None:
            return TrialWriter(device, guide, loopback, timers)
        why = f"the configuration has every number from {NUMBERS[0]} to {NUMBERS[-1]}"
    report.skip(model.ALL_WRITES, why)
    return None


def _find_obstacle(device: DeviceUnderTest, *, allows_unconfirmed: bool) -> str:
    if not supports(device.report.driver, SELFTEST.name):
        return "the driver offers nothing to write"
    if device.mode is TransactionMode.READ_ONLY:
        return "the device cannot be written"
    if not device.mode.has_rollback_timer and not allows_unconfirmed:
        return "without a rollback timer, it needs --allow-unconfirmed-writes"
    return ""


def describe_writes(
    writer: TrialWriter, tables: Sequence[str] = (), *, cuts: bool = False, saves: bool = False
) -> list[str]:
    """Return the lines that tell the user what the selftest will write, for the confirmation prompt."""
    device = writer.device
    timer_s = writer.timers.timer_s
    leftovers = [loopback.name for loopback in find_marked(device, writer.guide, device.running)]
    duration = "for about four minutes" + (" and then several commits for each table" if tables else "")
    after_kill = (
        f"After a kill, the timer removes the loopback within {timer_s} s, or else the next run with --write does."
        if device.mode.has_rollback_timer
        else "The device has no rollback timer. After a kill, only the next run with --write removes the loopback."
    )
    return [
        f"On {device.endpoint.name}, {duration}, selftest will:",
        *(
            [f"  - remove {format_list(leftovers)}, which an earlier run left, unless it is in use"]
            if leftovers
            else []
        ),
        f"  - create and remove {writer.loopback.name} several times: shut down, without an address, described as",
        f'    "{MARKER}"',
        "  - lock the configuration, which keeps others from changing it meanwhile",
        *(["  - make the device synchronize its datastore twice, which takes CPU"] if device.has_sync else []),
        *([_TABLES_NOTICE.format(format_list(tables, limit=3))] if tables else []),
        *([_CUT_NOTICE] if cuts else []),
        _SAVE_NOTICE if saves else _NO_SAVE_NOTICE,
        "Nobody else should configure or save meanwhile: a rollback could take their change back too.",
        after_kill,
    ]


async def check_writes(
    writer: TrialWriter, tables: Sequence[str] = (), *, cuts: bool = False, saves: bool = False
) -> None:
    """Run the checks that write a loopback, then those of the mapping `tables` and of a cut, if the rollbacks worked.

    Call `restore_device` afterwards, also after an interruption.
    """
    report = writer.device.report
    save_checks = SaveChecks(writer)
    await save_checks.note_start()
    await WriteChecks(writer).run()
    # The save comes before the tables, whose test values may leave lines that NETCONF hides.
    await save_checks.run(saves=saves)

    if not tables:
        report.skip((model.TABLES,), "it needs --tables")
    elif any(report.get_verdict(needed) is not SelftestVerdict.HOLDS for needed in (model.CANCEL, model.EXPIRY)):
        report.skip((model.TABLES,), "it needs a cancel and a timer that work")
    else:
        await TableChecks(writer).run(tables)

    if not cuts:
        report.skip(model.CUT_CHECKS, "it needs --cut")
    elif why := _find_cut_obstacle(writer):
        report.skip(model.CUT_CHECKS, why)
    else:
        await CutChecks(writer).run()


def _find_cut_obstacle(writer: TrialWriter) -> str:
    if writer.guide.build_cut is None:
        return "the driver cannot close NETCONF"
    if writer.device.report.get_verdict(model.EXPIRY_LOCKED) is not SelftestVerdict.HOLDS:
        return "it needs a timer that works despite the locks"
    return ""


async def restore_device(writer: TrialWriter) -> None:
    """Remove what the selftest has left on the device, and report whether the configuration is as it was found."""
    device = writer.device
    report = writer.device.report
    if writer.found is None:
        report.skip((model.RESTORED,), "the checks that write did not start")
        return
    device.progress.update("restoring the configuration, and comparing it")
    try:
        paths = device.driver.list_differences(writer.found, await writer.clear())
    except (DeviceBusy, GitopsError) as error:
        why = error.message if isinstance(error, GitopsError) else str(error)
        seen = f"{writer.loopback.name} may be left, which the next run with --write removes: {why}"
        report.add(model.RESTORED, SelftestVerdict.FAILS, seen)
        return
    notes = [f"removed {name} of an earlier run" for name in writer.removed]
    notes += [f"{name} stays, because {use}" for name, use in writer.kept.items()]
    if paths:
        seen = "; ".join((f"it differs at {format_list(paths, limit=3)}", *notes))
        report.add(model.RESTORED, SelftestVerdict.FAILS, seen, paths)
    else:
        report.add(
            model.RESTORED, SelftestVerdict.HOLDS, "; ".join(("the whole configuration is equal", *notes)), writer.kept
        )
