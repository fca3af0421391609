"""Each NETCONF request of an upgrade, and each reply of the simulator, against Cisco's published models."""

import pytest
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.install_rpc import INSTALL_RPC, send_remove_version
from gitops_ctl.lab.simulators.gnoi.switch import add_gnoi_state
from gitops_ctl.lab.simulators.iosxe.netconf import OperationalSession
from gitops_ctl.lab.simulators.iosxe.state import new_device, new_member
from tests.conformance.test_operational import MODULES, find_releases
from tests.doubles.netconf import DirectSession, MemoryDevice
from tests.support.devices.upgrades.netconf_harness import NetconfHarness
from tests.support.devices.upgrades.worker_harness import NEW, ODD, UpgradeHarness
from tools.conformance.libyang import LibyangValidator
from tools.conformance.yang_copies import YangModules

CISCO = "http://cisco.com/ns/yang/Cisco-IOS-XE-"
UPGRADE_MODULES = (*MODULES, "Cisco-IOS-XE-install-rpc", "Cisco-IOS-XE-app-hosting-cfg")
CHECKED_ELSEWHERE = {"native", "bgp-state-data", "ospf-oper-data", "isis-oper-data", "bfd-state", "lag-oper-data"}
"""The comparison around a reload also reads these. test_health.py and test_rows.py have their models."""


@pytest.fixture(scope="module", params=find_releases(), ids=lambda directory: directory.name)
def validator(request):
    return LibyangValidator(YangModules(request.param, UPGRADE_MODULES))


@pytest.fixture
def exchanges(monkeypatch):
    """The operation of each request, with the content of its reply."""
    recorded = []
    respond = OperationalSession.respond

    def record(session, rpc):
        respond(session, rpc)
        recorded.append((rpc[0], etree.fromstring(session._wire.sent[-1])[0]))

    monkeypatch.setattr(OperationalSession, "respond", record)
    return recorded


def list_errors(validator, request, reply):
    if etree.QName(request).namespace == INSTALL_RPC:
        # These RPCs have no output.
        assert etree.QName(reply).localname == "ok"
        return [validator.find_rpc_error(request)]

    def select(trees):
        return [tree for tree in trees if etree.QName(tree).localname not in CHECKED_ELSEWHERE]

    assert etree.QName(reply).localname == "data"
    filters = select(request.iterfind("{*}filter/*"))
    return [*map(validator.find_filter_error, filters), *map(validator.find_state_error, select(reply))]


@pytest.mark.parametrize(
    ("kind", "state", "settings", "phase", "requests"),
    [
        (NetconfHarness, {}, {}, "Succeeded", {"install", "activate", "install-commit", "remove"}),
        (NetconfHarness, {}, {"bootsInstead": {NEW: ODD}}, "RolledBack", {"install", "activate", "abort"}),
        (NetconfHarness, {"platform": "C9500-24Y4C"}, {}, "Failed", {"install"}),
        (UpgradeHarness, {}, {}, "Succeeded", {"install-commit"}),
    ],
    ids=["netconf", "abort", "failed add", "gnoi"],
)
async def test_each_request_and_reply_is_valid(validator, exchanges, tmp_path, kind, state, settings, phase, requests):  # noqa: PLR0917
    harness = kind(tmp_path, effectAfterS=100, **settings)
    with harness.switch.change() as device:
        device.update(members=[new_member("FOC5678", number=2)], addSeconds=100, **state)
    await harness.grant()
    await harness.run()
    harness.journal.close()

    assert harness.status["phase"] == phase
    assert {etree.QName(request).localname for request, _ in exchanges} == {"get", "get-config", *requests}
    assert {error for exchange in exchanges for error in list_errors(validator, *exchange)} == {None}


async def test_the_removal_of_a_version_is_valid(validator, exchanges):
    session = DirectSession(MemoryDevice(add_gnoi_state(new_device("FOC1234"))), "edge-1")
    await send_remove_version(session, ODD, operation_id="an-id")
    assert [list_errors(validator, *exchange) for exchange in exchanges] == [[None]]


def test_the_validator_rejects_a_wrong_request_and_a_wrong_filter(validator):
    request = etree.fromstring(f'<activate xmlns="{INSTALL_RPC}"><version>17.15.04.0.6839</version></activate>')
    assert "uuid" in validator.find_rpc_error(request)
    subtree = etree.fromstring(f'<install-oper-data xmlns="{CISCO}install-oper"><history/></install-oper-data>')
    assert "history" in validator.find_filter_error(subtree)
