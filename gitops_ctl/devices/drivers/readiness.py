"""Whether a device is ready for a software upgrade. Nothing here changes the device.

The preflight and the upgrade worker both use these checks, so the worker demands nothing that the approver did not see.
"""

from dataclasses import dataclass

from gitops_ctl.devices.access.gnoi.client import StandbyState, StandbySupervisor, VerifyResult
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.model import DeviceReading, InstallState, Platform, SavedConfiguration
from gitops_ctl.devices.access.preflight import PreflightCheck, check_quiescent, check_target_not_running, fail_check
from gitops_ctl.devices.access.shell import DeviceShell
from gitops_ctl.devices.drivers.operations import INSTALL, UPGRADE, require_capability
from gitops_ctl.devices.model.versions import matches_target


@dataclass(frozen=True, slots=True)
class UpgradeRequest:
    """What is asked of a device.

    Attributes:
        target: the version to upgrade to; empty for any.
        prepares: the version is only installed, and activated later.
        local_path: the image's file, if it is on the device already.
        block_on_unsaved: unsaved configuration is a failure instead of a warning.
    """

    target: str = ""
    uses_gnoi: bool = True
    prepares: bool = False
    no_reboot: bool = False
    local_path: str = ""
    block_on_unsaved: bool = True


@dataclass(frozen=True, slots=True)
class Readiness:
    """What was read from a device. `boot` has a check for each finding about its next boot."""

    install: DeviceReading[InstallState]
    platform: DeviceReading[Platform]
    saved: DeviceReading[SavedConfiguration]
    boot: tuple[PreflightCheck, ...] = ()


async def read_readiness(driver: str, session: NetconfSession, shell: DeviceShell | None) -> Readiness:
    """Read what `check_readiness` needs. Raises GitopsError if the session is lost."""
    reader = require_capability(driver, INSTALL)
    install = await reader.read_install_state(session)
    saved = await reader.read_saved_configuration(session)
    platform = await reader.read_platform_info(session)
    boot = await require_capability(driver, UPGRADE).check_next_boot(session, shell, install.value)
    return Readiness(install, platform, saved, tuple(boot))


def check_readiness(
    driver: str, readiness: Readiness, request: UpgradeRequest, *, running: str, verified: VerifyResult | None = None
) -> list[PreflightCheck]:
    """Return the checks of a device that do not depend on the image. Several may have the same name.

    Args:
        running: the running version; empty if it is unknown.
        verified: the response to gNOI OS.Verify, if there is one.
    """
    rules = require_capability(driver, UPGRADE)
    install = readiness.install
    full_running = install.value.expand_running(running)
    uses_files = not request.uses_gnoi or bool(request.local_path)
    too_old = rules.check_releases(running=running, target=request.target, uses_files=uses_files)
    checks = [
        check_target_not_running(full_running, request.target) if request.prepares else None,
        too_old or rules.check_install_mode(install),
        check_quiescent(install, verified=running),
        rules.check_saved_configuration(readiness.saved, block=request.block_on_unsaved),
    ]
    # A device that runs the target is not reloaded.
    if not matches_target(full_running, request.target):
        checks += [*readiness.boot, _check_strategy(request, verified)]
    return [check for check in checks if check is not None]


def _check_strategy(request: UpgradeRequest, verified: VerifyResult | None) -> PreflightCheck | None:
    if request.no_reboot and not request.uses_gnoi:
        return fail_check("Netconf", "StrategyUnsupported", "NoReboot needs spec.gnoi: use PrepareOnly instead")
    if verified is None or not verified.individual_installs:
        return None

    if request.no_reboot:
        # Only its reload proves the standby's activation, and the active supervisor is not activated before that.
        message = "NoReboot is not supported for supervisors that are activated one by one"
        return fail_check("Gnoi", "StrategyUnsupported", message)
    if request.prepares and request.local_path:
        # Its receipt needs a claim for each supervisor, and a file is added with one.
        message = "PrepareOnly needs a url for supervisors that are installed one by one"
        return fail_check("Gnoi", "StrategyUnsupported", message)
    if problem := find_standby_problem(verified.standby):
        return fail_check("Gnoi", "StandbyUnavailable", f"{problem}: wait until `show redundancy` has STANDBY HOT")
    return None


def find_standby_problem(standby: StandbySupervisor) -> str:
    """Return why the standby supervisor is not ready for a separate install, or an empty string."""
    is_ready = standby.state is StandbyState.READY
    return "" if is_ready else f"the standby supervisor is {standby.state.value}"
