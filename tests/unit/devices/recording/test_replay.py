"""Replays each file in tests/recordings; its README says how to add one."""

import re
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from gitops_ctl.devices.access.netconf.exchanges import report_session_end
from gitops_ctl.devices.recording.file import read_recording
from gitops_ctl.devices.recording.recorder import DeviceRecorder
from gitops_ctl.lab.simulators.recorded import build_recorded_device
from tests.recordings.simulators.record import record_simulator
from tests.support.devices.replay import list_simulator_differences, list_unread
from tests.support.devices.selftest import ENDPOINT, SelftestHarness
from tests.support.simulation.loop import run_virtually

pytestmark = pytest.mark.ci

ROOT = Path(__file__).parents[4]
RECORDINGS = ROOT / "tests" / "recordings"
FILES = sorted(RECORDINGS.rglob("*.json"))


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.stem)
async def test_the_readers_understand_a_recording_and_the_simulator_answers_alike(file):
    recording, listed = read_recording(file), file.with_suffix(".known.txt")
    found = [*await list_unread(recording), *await list_simulator_differences(recording)]
    known = listed.read_text().splitlines() if listed.exists() else []

    lines = [line for line in found if line not in known] + [
        f"no longer: {line}" for line in known if line not in found
    ]
    if lines:
        pytest.fail("\n".join((f"{file.name} differs; see tests/recordings/README.md", *lines)), pytrace=False)


def test_only_the_recordings_of_real_devices_are_listed_as_hardware():
    page = (ROOT / "docs/reference/supported-systems.md").read_text()
    section = page.partition("\n## Hardware\n")[2].partition("\n## ")[0]
    header, _, *rows = (tuple(re.findall(r"[^|`\s]+", line)) for line in section.split("\n") if line.startswith("|"))
    recordings = {file: read_recording(file) for file in FILES}
    real = {file: item for file, item in recordings.items() if file.parent.name != "simulators"}

    assert len(header) == 4
    assert [item.origin for item in recordings.values()] == [
        "device" if file in real else "simulator" for file in FILES
    ]
    assert set(rows) <= {
        (item.driver, item.platform or "other", item.release, file.name) for file, item in real.items()
    }
    assert real or "**No physical switch, router," in page


def change_reply(exchanges, old, new, *, skip=0):
    exchange = [item for item in exchanges if old in "".join(item.reply)][skip]
    exchange.reply = [line.replace(old, new) for line in exchange.reply]
    return exchange.number


@pytest.mark.parametrize(("driver", "leaf"), [("XE", "hostname"), ("XR", "system-network-name")])
async def test_each_changed_reply_is_listed(tmp_path, driver, leaf):
    recording = await record_simulator(driver, tmp_path / "file")
    assert await list_unread(recording) == await list_simulator_differences(recording) == []

    lock = change_reply(recording.exchanges, "lock-denied", "in-use")
    edit = change_reply(recording.exchanges, "<ok/>", "", skip=1)
    read = change_reply(recording.exchanges, f"<{leaf}>", f"<{leaf}>other", skip=1)
    first, second, third = await list_simulator_differences(recording)

    assert re.match(f"{lock} lock: .*in-use.*lock-denied", first)
    assert second.startswith(f"{edit} edit-config: ")
    assert re.match(f"{read} get-config: .*/{leaf}$", third)
    assert [line.split(":")[0] for line in await list_unread(recording)] == [f"{edit} edit-config"]


class EndReportingHarness(SelftestHarness):
    @asynccontextmanager
    async def session(self, endpoint):
        async with super().session(endpoint) as session:
            try:
                yield session
            finally:
                report_session_end(session.id, session.capabilities)


@pytest.mark.slow
@pytest.mark.parametrize("driver", ["XE", "XR"])
def test_a_whole_selftest_replays_alike_and_passes_on_its_own_recording(tmp_path, driver):
    async def scenario():
        harness = EndReportingHarness(driver)
        recorder = DeviceRecorder(tmp_path / "file", clock=harness.clock)
        with recorder.listen():
            first = await harness.write()
        await recorder.write(harness, ENDPOINT, driver=driver, results=first.to_json())
        recording = read_recording(tmp_path / "file")
        harness.switch = build_recorded_device(recording, clock=harness.clock)
        second = await harness.write()
        verdicts = [
            [(check["id"], check["result"]) for check in item["checks"]]
            for item in (first.to_json(), recording.results, second.to_json())
        ]

        assert verdicts[0] == verdicts[1] == verdicts[2]
        assert [*await list_unread(recording), *await list_simulator_differences(recording)] == []

    run_virtually(scenario())


async def test_state_that_a_reader_does_not_understand_is_listed(tmp_path):
    recording = await record_simulator("XE", tmp_path / "file")
    change_reply(recording.state, "provisioned-committed", "novel")

    assert {line.split(":")[0] for line in await list_unread(recording)} == {"read_install_state"}
