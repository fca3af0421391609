"""The rows of the table of verdicts that need no routing protocol, from the data through a session to the findings."""

import pytest

from gitops_ctl.api.cisco.network_checks import NetworkChecks
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.devices.config.network import an_interface
from tests.support.devices.config.verdicts.rows import NETWORKS, ROWS, DataWriter, connect_directly, select_rows
from tests.support.simulation.loop import LoopClock, run_virtually

EVENTS = {
    "down": "darkPorts",
    "disabled": "disabledPorts",
    "unbundled": "unbundledPorts",
    "standby": "standbyPorts",
    "blocked": "blockedPorts",
}


def plug_in(device, row, state):
    ports = [port["type"] + port["id"] for port in row.before["interfaces"]["ethernets"]]
    device.operational |= {EVENTS.get(key, key): value for key, value in state.items()}
    device.operational["interfaces"] = list(map(an_interface, (*ports, *device.operational.get("subscribers", ()))))


async def list_findings(row):
    clock = LoopClock()
    device = (SimulatedRouter if row.driver == "XR" else SimulatedSwitch)("access-1", clock=clock)
    writer = DataWriter(device, row.driver)
    writer.write(row.before)
    plug_in(device, row, NETWORKS[row.network]["state"])
    plan, before = writer.plan(row.after), device.observe()
    assert {record["oper"] for record in before["interfaces"]} == {"up"}
    check = NetworkCheck(NetworkChecks(mode="undo"), writer.driver.assess_impact(plan.changes), 1, clock)
    assert check.is_needed
    async with connect_directly(device, writer.driver) as session:
        assert await check.read_before(session) == ""
        writer.apply(plan)
        plug_in(device, row, row.options.get("then", {}))
        assert any(device.observe().get(key) != before.get(key) for key in ("interfaces", "cdp", "lldp"))
        await check.judge(session)
    assert check.result.result != "Unreadable"
    return check.result.findings


@pytest.mark.ci
@pytest.mark.parametrize("row", select_rows("switch", "router"))
def test_the_check_gives_the_verdict_of_an_engineer(row):
    row.require_verdict(run_virtually(list_findings(row)))


def test_the_table_has_enough_rows_of_each_kind_and_no_harm_among_its_limits():
    kinds = [row.kind for row in ROWS]
    assert min(map(kinds.count, ("intended", "unrelated", "harmful"))) >= 20
    assert [row.title for row in ROWS if row.kind == "harmful" and "limit" in row.options] == []
