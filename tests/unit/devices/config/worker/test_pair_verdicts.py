"""The rows of the table of verdicts for HSRP, VRRP and EIGRP, on three cabled switches that the worker manages."""

from types import SimpleNamespace

import pytest

from gitops_ctl.api.cisco.network_checks import NetworkChecks
from gitops_ctl.devices.config.worker.network_check.answers import NeighborAnswer
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.devices.config.worker.network_check.gaps import GapList
from gitops_ctl.devices.config.worker.network_check.live_writes import LiveWrite, LiveWrites
from gitops_ctl.devices.config.worker.network_check.neighbors import ManagedNeighbors
from gitops_ctl.devices.config.worker.network_check.reader import read_network
from gitops_ctl.devices.config.worker.network_check.scope import SiteMap
from gitops_ctl.devices.model.neighbors import DeviceAliases, DeviceDirectory
from gitops_ctl.lab.simulators.cables import connect_devices
from gitops_ctl.lab.simulators.iosxe.peering import observe_peering
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.devices.config.verdicts.rows import NETWORKS, DataWriter, connect_directly, edit_data, select_rows
from tests.support.simulation.loop import LoopClock, run_virtually

pytestmark = pytest.mark.slow

CHANGED = {"gateway pair": "dist-1", "switch below the pair": "access-1"}
CABLES = (
    *(("dist-1", port, "dist-2", port) for port in (1, 2, 3)),
    ("dist-1", 4, "access-1", 1),
    ("dist-2", 4, "access-1", 2),
)


class DirectReader:
    """Reads the neighbors without a worker."""

    def __init__(self, writers):
        self._writers = writers

    async def ask(self, queries):
        return {name: await self._read(self._writers[name]) for name in queries}

    async def _read(self, writer):
        async with connect_directly(writer.device, writer.driver) as session:
            return NeighborAnswer(has_login=True, state=(await read_network(session)).value)


def build_neighbors(name, writers, clock, *, is_group):
    """In a group, `dist-2` is written at the same time."""
    context = SimpleNamespace(device=SimpleNamespace(deleting=False, retired=None, session=None))
    directory = DeviceDirectory((other, DeviceAliases()) for other in writers)
    deps = SimpleNamespace(
        devices=SimpleNamespace(
            directory=directory, find_any_context=lambda _key: context, list_served=list, others=None
        ),
        other_workers=None,
        writes=LiveWrites(),
        worker=SimpleNamespace(clock=clock, namespace="campus"),
        site_maps=SimpleNamespace(build=lambda *_devices, **_options: SiteMap({}, dict.fromkeys(writers, ""))),
    )
    write = LiveWrite(name, "pair", concurrent=[LiveWrite("dist-2", "pair")] if is_group else [])
    neighbors = ManagedNeighbors(deps, write, GapList())
    neighbors._reader = DirectReader(writers)
    return neighbors


def build_switches(data, clock):
    writers = {name: DataWriter(SimulatedSwitch(name, clock=clock), "XE") for name in data}
    for name, writer in writers.items():
        writer.write(data[name])
    stem = "TenGigabitEthernet1/1/"
    for near, port, far, far_port in CABLES:
        connect_devices(writers[near].device, f"{stem}{port}", writers[far].device, f"{stem}{far_port}", has_cdp=True)
    return writers


async def check_row(row):
    clock = LoopClock()
    name = CHANGED[row.network]
    pair = NETWORKS["gateway pair"]
    data = {switch: NETWORKS[network]["data"] for network, switch in CHANGED.items()} | {name: row.before}
    data["dist-2"] = edit_data(pair["data"], pair["peer"] | row.options.get("peer_first", {}))
    writers = build_switches(data, clock)
    writer = writers[name]

    is_group = "together" in row.options
    plan = writer.plan(row.after)
    neighbors = build_neighbors(name, writers, clock, is_group=is_group)
    impact = writer.driver.assess_impact(plan.changes)
    check = NetworkCheck(NetworkChecks(mode="undo"), impact, 1, clock, neighbors=neighbors)
    assert check.is_needed

    before = [observe_peering(item.device) for item in writers.values()]
    async with connect_directly(writer.device, writer.driver) as session:
        assert await check.read_before(session) == ""
        await check.read_neighbors()
        writer.apply(plan)
        if edits := row.options.get("set" if is_group else "set_peer"):
            writers["dist-2"].write(edit_data(data["dist-2"], edits))
        assert [observe_peering(item.device) for item in writers.values()] != before
        await check.judge(session)
    return check.result


@pytest.mark.parametrize("row", select_rows(*CHANGED))
def test_the_check_gives_the_verdict_of_an_engineer(row):
    result = run_virtually(check_row(row))
    assert result.result != "Unreadable"
    row.require_verdict(result.findings)
    if "waits" in row.options:
        assert result.settle_seconds == row.options["waits"]
