"""A release before 17.9 is read through its older nodes, and these are never written."""

import re

import pytest
from lxml import etree

from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.config.worker.change_steps import PlanSteps
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.importer import measure_coverage
from gitops_ctl.devices.drivers.iosxe.config.native_xml import build_edit, parse_native
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import list_older_edits
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from tests.support.devices.config import worker
from tests.support.devices.config.engine import render_configuration

OLD = Profile("17.3", "C9000")


def declare(module):
    return f'xmlns="{NAMESPACE_PREFIX}{module}"'


def build_port(body):
    return f"<interface><GigabitEthernet><name>1/0/1</name>{body}</GigabitEthernet></interface>"


def build_data(**keys):
    return {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", **keys}]}}


def build_access(vlan):
    switch = declare("switch")
    return f"<switchport><access {switch}><vlan><vlan>{vlan}</vlan></vlan></access><mode {switch}><access/></mode></switchport>"


def build_trunk(native):
    switch, allowed = declare("switch"), "<allowed><vlan><vlans>5,7</vlans></vlan></allowed>"
    return f"<switchport><mode {switch}><trunk/></mode><trunk {switch}>{allowed}<native>{native}</native></trunk></switchport>"


def parse_xml(body):
    return etree.fromstring(f"<native {declare('native')}>{body}</native>")


def plan(data, body, ownership=None, profile=OLD):
    desired = render_configuration(data, release=profile.release, platform=profile.platform)
    return compute_plan(desired, parse_native(parse_xml(body), None, profile), ownership or Ownership())


def list_refused(planned):
    return [re.split("[: ]", message)[0] for message in list_older_edits(planned.edit, OLD.release)]


ACCESS = build_data(switchport={"mode": "access", "access_vlan": 10})
TRUNK = build_data(
    switchport={"mode": "trunk", "trunk_native_vlan_id": 5, "trunk_allowed_vlans": {"vlans": {"ids": [5, 7]}}}
)
LINK_STATUS = "<logging><event><link-status/></event></logging>"
PORT = "/interface/GigabitEthernet[name=1/0/1]"
CASES = [
    (build_port(build_access(10)), ACCESS),
    (build_port(build_trunk("<vlan>5</vlan>")), TRUNK),
    (build_port(build_trunk("<vlan-config><vlan-id>5</vlan-id></vlan-config>")), TRUNK),
    (build_port(LINK_STATUS), build_data(logging_event_link_status=True)),
    (
        build_port(f"<cdp {declare('cdp')}><tlv><app/><server-location/><location/></tlv></cdp>"),
        build_data(cdp_tlv_app=True, cdp_tlv_location=True, cdp_tlv_server_location=True),
    ),
    (f"<cdp><run {declare('cdp')}/></cdp>", {"cdp": {"run": True}}),
    ("<logging><console-conf><console>false</console></console-conf></logging>", {"logging": {"console": False}}),
    ("<ip><routing/></ip>", {"system": {"ip_routing": True}}),
    (
        build_port(f"<device-tracking {declare('switch')}><attach-policy>A</attach-policy></device-tracking>"),
        build_data(device_tracking=True, device_tracking_attached_policies=["A"]),
    ),
    (
        f"<aaa><authentication {declare('aaa')}><dot1x><default><a1><group>A</group></a1><a2><local/></a2></default>"
        "</dot1x></authentication></aaa>",
        {"aaa": {"authentication": {"dot1x_defaults": ["A", "local"]}}},
    ),
    ("<ip><ssh><version>2</version></ssh></ip>", {"system": {"ssh": {"version": "2"}}}),
    (
        f"<ip><multicast><route-limit {declare('multicast')}>99</route-limit></multicast></ip>",
        {"system": {"ip_multicast_route_limit": 99}},
    ),
    (
        f"<ip><access-list><standard {declare('acl')}><name>A</name><access-list-seq-rule><sequence>10</sequence>"
        "<deny><std-ace><host>192.0.2.1</host></std-ace></deny></access-list-seq-rule></standard></access-list></ip>",
        {
            "access_lists": {
                "standard": [{"name": "A", "entries": [{"sequence": 10, "action": "deny", "host": "192.0.2.1"}]}]
            }
        },
    ),
]


@pytest.mark.parametrize(("body", "data"), CASES)
def test_a_setting_is_imported_and_in_sync_until_the_device_loses_it(body, data):
    native = parse_xml(body)
    imported = import_resolvable(parse_native(native, None, OLD), OLD)
    assert imported.configuration == data
    coverage = measure_coverage(native, imported.unmapped, OLD)
    assert coverage.imported == coverage.leaves == sum(not len(element) for element in native.iter())
    assert not plan(data, body).changes
    assert plan(data, build_port("")).changes


def test_nested_options_are_all_imported_and_count_as_the_one_leaf_that_was_sent():
    options = "<datetime><msec><localtime><year/></localtime></msec></datetime>"
    native = parse_xml(f"<service><timestamps><debug>{options}</debug></timestamps></service>")
    imported = import_resolvable(parse_native(native, None, OLD), OLD)
    keys = {"debug_datetime_msec": True, "debug_datetime_localtime": True, "debug_datetime_year": True}
    assert imported.configuration["service"]["timestamps"].items() >= keys.items()
    assert measure_coverage(native, imported.unmapped, OLD).leaves == 1


@pytest.mark.parametrize("release", ["17.9", "17.10", "26.1", "", "unknown"])
def test_other_releases_are_not_read_through_older_nodes(release):
    profile = Profile(release, "C9000")
    assert len(plan(ACCESS, build_port(build_access(10)), profile=profile).changes) == 2
    assert not plan(build_data(logging_event_link_status=True), build_port(""), profile=profile).changes


def test_a_newer_node_that_the_device_shows_wins_and_is_written():
    planned = plan(ACCESS, build_port(f"{build_access(10)}<switchport-config>{build_access(20)}</switchport-config>"))
    assert [(change.observed, change.desired) for change in planned.changes] == [("20", "10")]
    assert not list_refused(planned)


@pytest.mark.parametrize(
    ("data", "body", "path"),
    [
        (ACCESS, build_access(20), "switchport-config/switchport/access/vlan/vlan"),
        (build_data(logging_event_link_status=False), LINK_STATUS, "logging/event/link-status-enable"),
        (build_data(logging_event_link_status=True), "", "logging/event/link-status-enable"),
    ],
)
def test_a_change_of_an_older_node_is_refused_by_name(data, body, path):
    assert list_refused(plan(data, build_port(body))) == [f"{PORT}/{path}"]


def test_a_removal_from_an_older_node_is_refused():
    owned = plan(ACCESS, build_port("")).ownership
    planned = plan(build_data(switchport={"mode": "access"}), build_port(build_access(10)), owned)
    assert list_refused(planned) == [f"{PORT}/switchport-config/switchport/access/vlan/vlan"]


def test_an_entry_is_removed_whole_and_comes_back_with_its_older_nodes():
    loopback = f"<interface><Loopback><name>1</name>{LINK_STATUS}</Loopback></interface>"
    planned = plan({}, loopback, plan({"interfaces": {"loopbacks": [{"id": 1}]}}, "").ownership)
    assert not list_refused(planned)
    assert [etree.QName(item).localname for item in build_edit(planned).iter()][2:] == ["Loopback", "name"]
    reverse = PlanSteps(CONFIG_DRIVER, planned, OLD).prepare().build_reverse(parse_xml(loopback), parse_xml(""))
    assert [etree.QName(item).localname for item in reverse.find(".//{*}event")] == ["link-status"]


def test_the_worker_writes_other_keys_and_sends_nothing_for_drift_in_an_older_node(tmp_path, monkeypatch):
    send, call, filters = worker.DirectConnection.send, worker.DirectConnection.call, []

    def send_older_nodes(self, message):
        send(self, re.sub(rb"</?switchport-config[^>]*>", b"", message))

    def record_filter(self, operation, **options):
        filters.extend(len(section) for section in operation.iterfind("{*}filter/{*}native/{*}cdp"))
        return call(self, operation, **options)

    monkeypatch.setattr(worker.DirectConnection, "send", send_older_nodes)
    monkeypatch.setattr(worker.DirectConnection, "call", record_filter)

    async def scenario(rig):
        rig.switch.edit(build_port(f"<switchport-config>{build_access(10)}</switchport-config>"))
        await rig.declare({**ACCESS, **worker.build_vlans(10), "cdp": {"timer": 30}})
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users-10"}
        assert filters[-1] == 0, "the whole section is read, with its older nodes"
        rig.switch.edit(build_port(f"<switchport-config>{build_access(20)}</switchport-config>"))
        rig.points.clear()
        await rig.request()
        status = await rig.wait_for_reason("ConfigurationInvalid")
        assert status["phase"] == "Drifted"
        assert "/interfaces/ethernets/0/switchport/access_vlan" in worker.find_condition(status).message
        assert "before edit-config" not in rig.points

    worker.run_with_worker(tmp_path, scenario, release="17.3", platform="C9000")
