"""The address of the worker's session in a sample, as the model of consequences reads it."""

from types import SimpleNamespace

import pytest
from lxml import etree

from gitops_ctl.devices.access.netconf.editor import MONITORING
from gitops_ctl.devices.consequences.cabling import read_sample
from tests.doubles.netconf import DirectSession
from tests.support.devices.access.workers import in_planes

REPORTS = {"192.0.2.80": "192.0.2.80", "::ffff:192.0.2.80": "192.0.2.80", "127.0.0.1": "", "jump.example.net": ""}


@pytest.mark.parametrize(("reported", "expected"), REPORTS.items())
def test_the_sample_has_the_address_that_the_switch_reports(tmp_path, monkeypatch, reported, expected):
    get = DirectSession.get

    async def get_with_sessions(self, *trees):
        if trees[0].tag != f"{{{MONITORING}}}netconf-state":
            return await get(self, *trees)
        sources = {self.id: reported, self.id + 1: "198.51.100.7"}
        entries = (
            f"<session><session-id>{key}</session-id><source-host>{ip}</source-host></session>"
            for key, ip in sources.items()
        )
        text = f'<netconf-state xmlns="{MONITORING}"><sessions>{"".join(entries)}</sessions></netconf-state>'
        return SimpleNamespace(data=[etree.fromstring(text)])

    async def scenario(planes):
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        assert (await planes.sample())["complete"]
        assert read_sample(await planes.harness.seen("access-1")).session_source == expected

    monkeypatch.setattr(DirectSession, "get", get_with_sessions)
    in_planes(tmp_path, scenario)
