"""`selftest --write` against netconfd with the models of IOS-XE."""

from lxml import etree

from tests.support.devices.config.device import native
from tests.support.devices.selftest import list_write_findings, write_to_server

CONFIGURATION = (
    "<version>17.15</version><hostname>a</hostname><interface><Loopback><name>0</name></Loopback></interface>"
)


async def test_a_run_ends_with_the_configuration_that_it_found(netconfd):
    netconfd.edit(native(CONFIGURATION))
    before = etree.tostring(netconfd.read())

    report = await write_to_server(netconfd.endpoint, "XE", ["prefix_lists"])

    # netconfd has no operational state, and drops a rollback that meets a lock. A save needs its own option.
    assert list_write_findings(report) == {
        "timer-state": "NotTried",
        "expiry-locked": "Fails",
        "unsaved-flag": "NotTried",
        "save": "NotTried",
    }
    assert [report.results[name].verdict for name in ("import-plan", "table-prefix_lists")] == ["Holds", "Holds"]
    assert etree.tostring(netconfd.read()) == before
