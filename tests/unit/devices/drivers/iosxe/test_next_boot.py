"""Boot settings and module lists, in the shapes that Catalyst 9200 to 9800 report."""

from types import SimpleNamespace

import pytest
from lxml import etree

from gitops_ctl.devices.access.lab_clients import LabShell
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfReply
from gitops_ctl.devices.access.netconf.reply import RpcError
from gitops_ctl.devices.access.operational.model import InstallState
from gitops_ctl.devices.drivers.iosxe.operational.boot import parse_show_boot
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS
from gitops_ctl.devices.drivers.iosxe.operational.queries import read_hosted_apps
from gitops_ctl.devices.drivers.iosxe.upgrade import check_install_requests, check_next_boot, evaluate_boots

CONF = "flash:packages.conf;"
NO_SSH = LabShell(SimpleNamespace(name="access-1"))


class Session:
    """Gives its replies in turn: XML, or the tag of an error."""

    def __init__(self, *replies):
        self.replies = iter(replies)

    async def get(self, *_):
        reply = next(self.replies)
        if not reply.startswith("<"):
            raise NetconfRefused((RpcError("application", reply, "error", "", "no"),))
        return NetconfReply((etree.fromstring(reply),), has_data=True, ok=False, warnings=())

    get_config = get


def entity(chassis=1, register="", fru="rp", **variables):
    entry = "<rommon-entry><var-name>{}</var-name><var-value>{}</var-value></rommon-entry>"
    return (
        f"<entity-information><fru>device-hardware-fru-{fru}</fru><slotnum>0</slotnum><chassisnum>{chassis}</chassisnum>"
        + "".join(entry.format(*item) for item in variables.items())
        + f"<cr-info><cr-next-hex>{register}</cr-next-hex></cr-info></entity-information>"
    )


def hardware(*entities):
    return f'<device-hardware-data xmlns="{MODELS}device-hardware-oper">{"".join(entities)}</device-hardware-data>'


REPLIES = {
    "9200": ([hardware(entity(BOOT=CONF, MANUAL_BOOT="no"))], []),
    "9300": ([hardware(entity(BOOT=CONF, MANUAL_BOOT="yes", BOOTMODE="DEVICE"))], ["Fail ManualBoot"]),
    "misspelt in a stack": ([hardware(entity(BOOT=CONF), entity(6, BOOT=CONF, SWTICH_IGNORE_STARTUP_CFG="1"))], []),
    "9400": ([hardware(entity(-1, "01:02"), entity(-1, fru="esp"))], ["Warn NextBootUnknown"]),
    "9500 and 9600": ([hardware(entity(-1, "01:02", BOOT=f"boot{CONF}"), entity(-1, fru="cp"))], []),
    "no BOOT": ([hardware(entity(BAUD="9600"))], ["Fail BootVariableWrong"]),
    "network boot": ([hardware(entity(BOOT=CONF, BOOTMODE="IPXE-FOREVER"))], ["Fail BootVariableWrong"]),
    "password recovery": ([hardware(entity(-1, "21:42", BOOT=CONF))], ["Fail StartupConfigurationIgnored"]),
    "older model": (["unknown-element", hardware(entity(BOOT=CONF, MANUAL_BOOT="yes"))], ["Fail ManualBoot"]),
    "unreadable": (["access-denied"] * 2, ["Unknown NextBootUnknown"]),
}


@pytest.mark.parametrize(("replies", "expected"), REPLIES.values(), ids=REPLIES)
async def test_the_next_boot_is_evaluated_over_netconf(replies, expected):
    checks = await check_next_boot(Session(*replies), None, InstallState(supervisors=1))
    assert [f"{check.status} {check.reason}" for check in checks] == expected


async def test_settings_that_only_ssh_has_do_not_pass_while_it_fails():
    (check,) = await check_next_boot(Session(hardware(entity())), NO_SSH, InstallState(supervisors=1))
    assert (check.reason, check.is_blocking) == ("NextBootUnknown", True)


@pytest.mark.parametrize(
    ("lines", "reasons"),
    [
        (["BOOT variable does not exist", "Boot Variables on next reload:", f"BOOT variable = {CONF}"], []),
        ([f"BOOT variable = {CONF}", "Boot Variables on next reload:", "BOOT variable ="], ["BootVariableWrong"]),
        (["BOOT variable = bootflash:/packages.conf,12;", "MANUAL_BOOT variable does not exist"], []),
        ([f"Standby BOOT variable = {CONF}", "Standby MANUAL_BOOT variable = yes"], ["ManualBoot"]),
        ([f"BOOT variable = {CONF}", "Configuration Register is 0x102 (will be 0x0 at next reload)"], ["ManualBoot"]),
        (["BOOT variable = ftp://user:hidden@192.0.2.1/a.bin;"], ["BootVariableWrong"]),
    ],
)
def test_show_boot_is_evaluated_by_the_next_reload(lines, reasons):
    (boot,) = parse_show_boot("\r\n".join(lines))
    checks = evaluate_boots([boot])
    assert [check.reason for check in checks] == reasons
    assert "hidden" not in str(checks)


@pytest.mark.parametrize(("names", "reasons"), [(["oper", "rpc"], []), (["oper"], ["InstallRpcMissing"])])
async def test_the_install_rpcs_are_looked_up_in_the_yang_library(names, reasons):
    modules = "".join(f"<module><name>Cisco-IOS-XE-install-{name}</name></module>" for name in names)
    session = Session(f'<modules-state xmlns="urn:ietf:params:xml:ns:yang:ietf-yang-library">{modules}</modules-state>')
    assert [check.reason for check in await check_install_requests(session)] == reasons


@pytest.mark.parametrize(("tag", "is_complete"), [("unknown-namespace", True), ("operation-failed", False)])
async def test_a_platform_without_app_hosting_differs_from_a_failed_read(tag, is_complete):
    assert (await read_hosted_apps(Session(tag, tag))).is_complete is is_complete
