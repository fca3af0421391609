"""The network check expects the routes to the needs by itself, on virtual time."""

import pytest

from gitops_ctl.lab.simulators.netconf.tree import get_node
from tests.support.devices.config.network import UPLINK
from tests.support.devices.config.worker import DEVICE, run_with_worker

WAY_OUT, SERVER = "0.0.0.0/0", "192.0.2.53"
ROUTING = {"system": {"ip_routing": True}}
BOTH = [{"address": WAY_OUT}, {"address": SERVER}]
DISCARD = {"prefix": "192.0.2.0/24", "nextHop": "Null0"}


class ChangingRoutes:
    """Gives one switch other routes once the rig's switch has `ip routing`."""

    def __init__(self, rig, before, after):
        self._rig = rig
        self._routes = (before, after)

    def configure(self, native):
        """The routes depend on the rig's switch."""

    def observe(self):
        is_written = get_node(self._rig.switch.peek_running(), "native", "ip", "routing-conf") is not None
        return {"routes": {"default": self._routes[is_written]}}


async def write(rig, expected, **checks):
    await rig.declare(ROUTING, grant=False, checks={"mode": "undo", **checks})
    digest = (await rig.wait_for_reason("GrantPending"))["plan"]["digest"]
    terms = {} if expected is None else {"expectedRoutes": expected}
    await rig.grant(consents=[{"type": "ManagementChange", "digest": digest}], **terms)
    status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=600)
    return status["outcome"]["result"], status["networkCheck"]["findings"]


ROWS = {
    "the way out goes": (["192.0.2.0/24"], BOTH, {}, WAY_OUT),
    "a server is discarded": ([WAY_OUT, DISCARD], BOTH, {}, SERVER),
    "both go": ([], BOTH, {}, f"{WAY_OUT}, {SERVER}"),
    "both are ignored": ([], BOTH, {"ignore": [WAY_OUT, SERVER]}, ""),
    "a server takes the default route": ([WAY_OUT], BOTH, {}, ""),
    "the preview names it": (["192.0.2.0/24"], [{"address": WAY_OUT, "mayLose": [DEVICE]}], {}, ""),
    "it names another switch": (["192.0.2.0/24"], [{"address": WAY_OUT, "mayLose": ["other"]}], {}, WAY_OUT),
    "it is ignored": (["192.0.2.0/24"], BOTH, {"ignore": [WAY_OUT]}, ""),
    "a return": ([], [], {}, ""),
    "not judged": ([], None, {}, WAY_OUT),
    "outages are only reported": ([], None, {"outages": "report"}, ""),
}


@pytest.mark.ci
@pytest.mark.parametrize(
    ("after", "expected", "checks", "lost"),
    [
        pytest.param(*row, id=name, marks=[pytest.mark.quick] * (name == "the way out goes"))
        for name, row in ROWS.items()
    ],
)
def test_a_write_that_loses_a_route_to_a_need_is_undone(tmp_path, after, expected, checks, lost):
    async def scenario(rig):
        rig.switch.network = ChangingRoutes(rig, [WAY_OUT, "192.0.2.0/24"], after)
        result, findings = await write(rig, expected, **checks)
        assert result == ("RolledBack" if lost else "Applied")
        assert [f"`ignore: [{lost}]`" in text for text in findings] == [True] * bool(lost)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize(("may_lose", "result"), [([], "RolledBack"), (["dist-1"], "Applied")])
def test_a_managed_neighbor_must_keep_its_route_too(tmp_path, may_lose, result):
    async def scenario(rig):
        rig.switch.operational["cdp"] = [{"id": "dist-1", "interface": UPLINK}]
        neighbor = await rig.add_switch("dist-1")
        neighbor.operational["cdp"] = [{"id": DEVICE, "interface": UPLINK}]
        neighbor.network = ChangingRoutes(rig, [WAY_OUT], [])
        await rig.restart()
        assert (await write(rig, [{"address": WAY_OUT, "mayLose": may_lose}]))[0] == result

    run_with_worker(tmp_path, scenario)
