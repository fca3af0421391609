"""`selftest --write` against netconfd with the models of IOS-XR."""

from lxml import etree

from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.tables.engine import render_configuration
from tests.support.devices.selftest import list_write_findings, write_to_server

CONFIGURATION = {"hostname": "a", "interfaces": {"loopbacks": [{"id": 0, "description": "router ID"}]}}


async def test_a_run_ends_with_the_configuration_that_it_found(netconfd):
    netconfd.edit(build_xml(render_configuration(CONFIGURATION, XrProfile())))
    before = etree.tostring(netconfd.read())

    report = await write_to_server(netconfd.endpoint, "", ["prefix_lists"])

    # netconfd has no operational state, and drops a rollback that meets a lock.
    assert list_write_findings(report) == {
        "timer-state": "NotTried",
        "expiry-locked": "Fails",
        "follow-up": "NotTried",
        "sync": "NotTried",
        "sync-additions": "NotTried",
        "sync-user": "NotTried",
        "unsaved-flag": "NotTried",
        "save": "NotTried",
    }
    assert [report.results[name].verdict for name in ("import-plan", "table-prefix_lists")] == ["Holds", "Holds"]
    assert etree.tostring(netconfd.read()) == before
