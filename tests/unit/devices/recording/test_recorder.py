import json

import pytest
from lxml import etree

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.recording import recorder as recorder_module
from gitops_ctl.devices.recording.file import read_recording
from gitops_ctl.devices.recording.recorder import DeviceRecorder, list_state_readers
from gitops_ctl.lab.devices.example import build_example_switches
from gitops_ctl.lab.devices.server import build_switch
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.recorded import build_recorded_device
from tests.support.devices.config.router import build_routed_state
from tests.support.devices.recording import ENDPOINT, DirectClient, assert_private_and_faithful, record_device

pytestmark = pytest.mark.ci


@pytest.fixture
def path(tmp_path):
    return tmp_path / "device.json"


def build_access_switch():
    return build_switch(build_example_switches()[1])


def build_router():
    router = SimulatedRouter("core-1")
    router.operational |= build_routed_state()
    return router


async def read_state(device, driver):
    async with DirectClient(device).session(ENDPOINT) as session:
        return [await read(session) for read in list_state_readers(driver)]


async def test_no_planted_value_of_a_switch_is_in_the_file_and_the_same_keys_import(path):
    await assert_private_and_faithful("XE", [build_access_switch().read()], path)


async def test_no_planted_value_of_a_router_is_in_the_file_and_the_same_keys_import(path):
    await assert_private_and_faithful("XR", list(build_router().read()), path)


@pytest.mark.parametrize(("driver", "build"), [("XE", build_access_switch), ("XR", build_router)])
async def test_the_state_reads_as_before_under_other_names(path, driver, build):
    device = build()
    recording = await record_device(device, path)
    before, after = await read_state(device, driver), await read_state(build_recorded_device(recording), driver)

    assert (recording.driver, recording.origin) == (driver, "simulator")
    assert [reading.gaps for reading in after] == [reading.gaps for reading in before]
    assert after[0].value != before[0].value
    assert before[0].value not in path.read_text()
    assert after[2].value.interfaces == before[2].value.interfaces
    kept = [
        [(item.type, item.state, item.interface, item.hold_s, item.sent) for item in side[3].value]
        for side in (before, after)
    ]
    assert kept[0] == kept[1]
    assert [item.value.versions for item in after[4:5]] == [item.value.versions for item in before[4:5]]


async def test_a_repeated_reply_is_in_the_file_once(path):
    async def read_twice(session):
        await session.get_config("running")
        await session.get_config("running")

    first, second, end = (await record_device(build_access_switch(), path, read_twice)).exchanges

    assert (second.reply, second.same_reply_as, end.ends_session) == (first.reply, first.number, True)
    assert "reply" not in json.loads(path.read_text())["exchanges"][1]
    assert path.stat().st_mode & 0o777 == 0o600


async def test_what_could_not_be_read_or_kept_is_named_in_the_file_and_to_the_user(path, monkeypatch):
    monkeypatch.setattr(recorder_module, "MAX_RECORDED_CHARACTERS", 1000)
    client, recorder = DirectClient(build_access_switch()), DeviceRecorder(path)
    with recorder.listen():
        async with client.session(ENDPOINT) as session:
            await session.call(etree.fromstring('<discard-changes xmlns="urn:ietf:params:xml:ns:netconf:base:1.0"/>'))
            await session.get_config("running")
    client.device.inject(Fault("refuse", on="get-config"))
    lines = await recorder.write(client, ENDPOINT, driver="XE", results={})
    recording = read_recording(path)

    assert (len(recording.exchanges), recording.configuration, len(recording.gaps)) == (1, [], 2)
    assert recording.state
    assert sum("missing:" in line for line in lines) == 2


async def test_a_device_that_admitted_no_login_is_not_asked_again(path):
    switch = SimulatedSwitch("access-1")
    await DeviceRecorder(path).write(DirectClient(switch), ENDPOINT, driver="", results={"checks": [{"id": "login"}]})

    assert list(switch.requests) == []
    assert read_recording(path).results == {"checks": [{"id": "login"}]}


async def test_only_an_earlier_recording_is_replaced(path):
    await record_device(build_router(), path)
    DeviceRecorder(path)
    path.write_text("notes")
    for other in (path, path.parent, path / "below", path.parent / "missing" / "device.json"):
        with pytest.raises(Refused):
            DeviceRecorder(other)
