"""Whether NETCONF shows all that the text of the configuration has. It only reads."""

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.config_text.fetching import fetch_configuration
from gitops_ctl.devices.access.config_text.saved import SavedConfiguration
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.drivers.importing import IMPORT, load_importer
from gitops_ctl.devices.drivers.registry import supports
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.device import DeviceUnderTest
from gitops_ctl.devices.selftest.model import SelftestVerdict


async def check_text(device: DeviceUnderTest, source: SavedConfiguration | SshEndpoint) -> None:
    """Add the row `text-only` to the report, from a backup or from the command line. Call it after `check_reads`."""
    report = device.report
    if not isinstance(device.running, etree._Element):
        report.skip_after((model.TEXT_ONLY,), model.READ)
        return
    if not (supports(report.driver, IMPORT.name) and load_importer(report.driver).reads_text):
        report.skip((model.TEXT_ONLY,), "the driver cannot read the text of a configuration")
        return

    device.progress.update("comparing with the text of the configuration")
    profile = device.profile.add_shown_nodes(device.running)
    try:
        saved = await fetch_configuration(source) if isinstance(source, SshEndpoint) else source
        paths = load_importer(report.driver).list_text_only(saved.text, device.running, profile)
    except GitopsError as error:
        if error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED:
            # The check for an upgrade would repeat that login, and AAA servers lock an account after a few.
            seen = "SCP needs a login on the SSH port, which rejected it"
            report.add(model.UPGRADE, SelftestVerdict.DIFFERS, seen, ("ScpUnavailable",))
        report.skip((model.TEXT_ONLY,), f"{error.message}; pass --backup FILE")
        return

    if lines := [" > ".join(path) for path in paths]:
        report.add(model.TEXT_ONLY, SelftestVerdict.DIFFERS, f"lines that only the text has: {len(lines)}", lines)
    elif not saved.is_complete:
        report.skip((model.TEXT_ONLY,), "the text lacks its last line, `end`, so it may be cut off")
    else:
        report.add(model.TEXT_ONLY, SelftestVerdict.HOLDS)
