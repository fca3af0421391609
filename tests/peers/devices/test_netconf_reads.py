"""Complete, partial and missing readings of a switch over a real session."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfRefused
from gitops_ctl.devices.access.operational.model import BootMode, VersionState
from gitops_ctl.devices.access.operational.network_sample import SampleCollector, SampleRun, build_sample
from gitops_ctl.devices.access.preflight import CheckStatus, check_quiescent, find_quiescence_problem
from gitops_ctl.devices.drivers.iosxe import upgrade as checks
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.lab.simulators.iosxe.state import activate, new_device
from tests.support.devices.access.netconf_device import QUICK, NetconfDevice

pytestmark = [pytest.mark.peers, pytest.mark.slow]
OLD, NEW = "17.18.02.0.4112.1766116039", "17.18.03.0.5496.1776157760"


@pytest.fixture(scope="module")
def shared_device(tmp_path_factory):
    with NetconfDevice(tmp_path_factory.mktemp("device")) as device:
        yield device


@pytest.fixture
def device(shared_device):
    shared_device.renew(new_device("FOC1234"))
    return shared_device


@pytest.fixture
async def session(device):
    async with NetconfClient(limits=QUICK).session(device.endpoint()) as session:
        yield session


async def test_a_healthy_switch_is_read_completely(session):
    around, install, platform = (
        await queries.read_connectivity(session),
        await queries.read_install_state(session),
        await queries.read_platform_info(session),
    )
    apps, saved = await queries.read_hosted_apps(session), await queries.read_saved_configuration(session)
    assert [seen.gaps for seen in (around, install, platform, apps, saved)] == [()] * 5
    assert [item.name for item in around.value.interfaces] == ["TenGigabitEthernet1/1/1", "TenGigabitEthernet1/1/2"]
    assert [item.id for item in around.value.neighbors] == ["core-1.example.net", "core-2.example.net"]
    assert (install.value.running, install.value.committed, install.value.mode) == (OLD, True, BootMode.INSTALL)
    assert (platform.value.serial, platform.value.flash[0].free) == ("FOC1234", 6 * 2**30)
    assert apps.value.is_empty
    assert saved.value.saved


async def test_an_activated_switch_shows_its_timer_and_both_versions(device, session):
    with device.file.change() as state:
        state["packages"].append({"version": NEW, "state": "added", "file": "flash:new.bin", "addedAt": 0})
    added = (await queries.read_install_state(session)).value
    assert added.find_version("17.18.03", states=(VersionState.ADDED,)) == NEW
    with device.file.change() as state:
        activate(state, NEW, now=datetime.now(UTC).timestamp())
    seen = await queries.read_install_state(session)
    assert (seen.value.running, seen.value.committed, seen.value.timer) == (NEW, False, True)
    assert find_quiescence_problem(seen, verified=NEW) == "the auto-abort timer is running"


PARTIAL = [
    ("read_connectivity", {"kind": "omit", "subtree": "interfaces"}, "interfaces is missing"),
    ("read_connectivity", {"kind": "partial", "list": "interface", "leaf": "oper-status"}, "has no oper-status"),
    (
        "read_connectivity",
        {"kind": "partial", "list": "cdp-neighbor-detail", "leaf": "device-name"},
        "has no device-name",
    ),
    ("read_install_state", {"kind": "omit", "subtree": "install-oper-data"}, "install-oper-data is missing"),
    ("read_install_state", {"kind": "partial", "list": "oper-state", "leaf": "sys-activity"}, "has no sys-activity"),
    ("read_install_state", {"kind": "partial", "list": "install-version-info", "leaf": "current"}, "is missing"),
    ("read_platform_info", {"kind": "omit", "subtree": "device-hardware-data"}, "device-hardware-data is missing"),
    ("read_platform_info", {"kind": "partial", "list": "q-filesystem", "leaf": "used-size"}, "has no used-size"),
]


async def test_every_partial_answer_is_reported_as_one_and_the_next_whole_one_counts(device, session):
    for name, fault, gap in PARTIAL:
        read = getattr(queries, name)
        device.fault(on="get", **fault)
        seen = await read(session)
        assert gap in seen.gap_summary, fault
        assert (await read(session)).is_complete, fault


async def test_each_check_of_the_preflight_fails_alone_with_its_reason(device, session):
    different = "<native xmlns='http://cisco.com/ns/yang/Cisco-IOS-XE-native'><hostname>other</hostname></native>"
    cases = {
        "NotInstallMode": {"mode": "bundle"},
        "FlashSpaceInsufficient": {"supervisors": [{**new_device("X")["supervisors"][0], "flashFree": 2**20}]},
        "UnsavedConfiguration": {"startupConfig": different},
        "DeviceNotQuiescent": {"operation": {"kind": "add", "by": "somebody", "startedAt": 0}},
    }
    for reason, change in cases.items():
        healthy = new_device("FOC1234")
        device.file.create({**healthy, **change, "sessions": device.file.read()["sessions"]})
        result = await preflight(session)
        assert [check.reason for check in result if check.status is not CheckStatus.PASS] == [reason]


async def preflight(session, *, block: bool = True):
    install, platform = await queries.read_install_state(session), await queries.read_platform_info(session)
    saved = await queries.read_saved_configuration(session)
    return (
        checks.check_flash_space(platform, install, needed=2**30),
        checks.check_install_mode(install),
        check_quiescent(install, verified=OLD),
        checks.check_saved_configuration(saved, block=block),
    )


async def test_the_device_has_no_startup_datastore(session):
    assert not session.offers("urn:ietf:params:netconf:capability:startup:1.0")
    with pytest.raises(NetconfRefused):
        await session.get_config("startup")


async def test_applications_of_either_kind_are_in_the_way(device, session):
    device.set(apps=[{"name": "edge", "configured": True, "state": ""}])
    assert (await queries.read_hosted_apps(session)).value.configured == ("edge",)
    device.set(apps=[{"name": "edge", "configured": False, "state": "RUNNING"}])
    assert (await queries.read_hosted_apps(session)).value.present == (("edge", "RUNNING"),)


async def test_a_sample_comes_from_a_whole_observation_and_says_when_it_was_not(device, session):
    by, start = SampleCollector("pod-1", "sha256:" + "b" * 64, "sha256:" + "c" * 64), datetime(2026, 11, 30, tzinfo=UTC)
    look = SampleRun(start, start + timedelta(seconds=1), sequence=1)
    whole = build_sample(await queries.read_connectivity(session), collector=by, run=look)
    assert (whole["complete"], [entry["headroomPercent"] for entry in whole["interfaces"]]) == (True, [91, 91])
    device.fault("partial", on="get", list="interface", leaf="oper-status")
    partial = build_sample(await queries.read_connectivity(session), collector=by, run=replace(look, sequence=2))
    assert not partial["complete"]
    assert [entry["name"] for entry in partial["interfaces"]] == ["TenGigabitEthernet1/1/1"]
    assert "oper-status" in partial["unknownReason"]
