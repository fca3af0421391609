"""Facts per release and platform: forms, refusals, defaults, and a device that changes its release."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.facts import find_platform, load_facts
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from tests.support.devices.config.engine import import_configuration, render_configuration, validate_configuration
from tests.support.devices.config.worker import find_condition, run_with_worker

pytestmark = pytest.mark.ci

SWITCH = "http://cisco.com/ns/yang/Cisco-IOS-XE-switch"
IDS = {"vlans": {"ids": [10, 20]}}
COUNT = {"logging": {"count": True}}


def build_trunk(kind="ethernets", **switchport):
    port = {"type": "GigabitEthernet", "id": "1/0/7"} if kind == "ethernets" else {"id": 7}
    return {"interfaces": {kind: [port | {"switchport": {"mode": "trunk", **switchport}}]}}


def list_changes(data, device, profile):
    desired = render_configuration(data, release=profile.release, platform=profile.platform)
    return compute_plan(desired, parse_native(device, None, profile), Ownership()).changes


@pytest.mark.parametrize(
    ("announced", "used", "has_note"),
    [
        ("17.12", "17.12", False),
        ("17.09.04a", "17.9", False),
        ("17.10", "17.9", True),
        ("17.17.1", "17.18", True),
        ("16.12", "17.9", True),
        ("26.1", "26.1", False),
        ("26.2", "26.1", True),
        ("unheard-of", "", True),
        ("", "", False),
    ],
)
def test_the_nearest_release_is_used(announced, used, has_note):
    assert (Profile(announced).model_release, bool(Profile(announced).release_note)) == (used, has_note)


@pytest.mark.parametrize(
    ("queries", "platform"),
    [
        (["module=cisco-xe-routing-csr-openconfig-platform-deviation&revision=2010-10-09"], "C8000V"),
        (["module=Cisco-IOS-XE-native&deviations=Cisco-IOS-XE-cef-deviation,Cisco-IOS-XE-switch-deviation"], "C9000"),
        (["module=Cisco-IOS-XE-poch-lb-switch-deviation"], ""),
        (["module=Cisco-IOS-XE-switch-deviation", "module=cisco-xe-routing-csr-openconfig-platform-deviation"], ""),
    ],
)
def test_the_hello_shows_the_platform(queries, platform):
    assert find_platform(f"urn:example?{query}" for query in queries) == platform


def test_profiles_share_what_is_equal():
    old, new = load_facts(Profile("17.12", "C9000")), load_facts(Profile("17.15", "C9000"))
    assert old.children["banner"] is new.children["banner"]
    assert old.children["logging"] is not new.children["logging"]
    assert load_facts(Profile("17.12.4", "C9000")) is old


@pytest.mark.parametrize(
    ("data", "old", "new"),
    [
        (build_trunk(trunk_allowed_vlans=IDS), "allowed/vlan/vlans", "vlan-v2/vlan-choices/vlans"),
        ({"logging": {"buffered_size": 8192}}, "logging/buffered/size-value", "common-config/buffered/size-value"),
        ({"dhcp": {"snooping_vlans": {"ids": [10, 20]}}}, "snooping/vlan-list/id", "snooping/vlan-v2/id"),
        (
            {"system": {"track_objects": [{"number": 1, "ip_sla_number": 1, "ip_sla_reachability": True}]}},
            "tracked-object/ip/sla/reachability-sla",
            "tracked-object-v2/ip/sla/reachability",
        ),
    ],
)
def test_a_release_gets_its_own_form_and_imports_it(data, old, new):
    for release, expected in (("17.12", [True, False]), ("17.15", [False, True]), ("", [False, True])):
        native = build_xml(render_configuration(data, release=release))
        assert [native.find(".//{*}" + path.replace("/", "/{*}")) is not None for path in (old, new)] == expected
        imported = import_configuration(parse_native(native, None, Profile(release)), release=release)
        assert (imported.configuration, imported.unmapped) == (data, ())


@pytest.mark.parametrize(("release", "parent"), [("17.15", "tag"), ("17.18", "set")])
def test_an_obsolete_form_gives_way_to_its_successor(release, parent):
    data = {"route_maps": [{"name": "a", "entries": [{"seq": 10, "operation": "permit", "set": {"tag": 7}}]}]}
    (leaf,) = build_xml(render_configuration(data, release=release)).iter("{*}tag-val")
    assert leaf.getparent().tag.rpartition("}")[2] == parent


def test_a_trunk_without_a_list_allows_all_vlans_in_the_old_form_too():
    profile = Profile("17.12", "C9000")
    device = build_xml(render_configuration(build_trunk(trunk_allowed_vlans=IDS), release="17.12"))
    assert [change.desired for change in list_changes(build_trunk(), device, profile)] == ["1-4094"]
    (allowed,) = device.iter("{*}allowed")
    allowed.clear()
    assert not list_changes(build_trunk(), device, profile)


ACTION = {"eem": {"applets": [{"name": "a", "actions": [{"sequence": 1, "set": {"variable_name": "x"}}]}]}}
BFD = {"interfaces": {"loopbacks": [{"id": 0, "bfd": {"echo": False}}]}}


@pytest.mark.parametrize(
    ("data", "release", "platform", "pointers"),
    [
        pytest.param(COUNT, "17.12", "", ["/logging/count"], id="newer leaf"),
        pytest.param({"logging": {"count": False}}, "17.12", "", [], id="false removes nothing"),
        pytest.param(BFD, "17.12", "", ["/interfaces/loopbacks/0/bfd/echo"], id="false is a value"),
        pytest.param(
            {"evpn_profile": {"profiles": [{"name": "a"}]}}, "17.9", "", ["/evpn_profile/profiles/0"], id="list"
        ),
        pytest.param(ACTION, "17.12", "", ["/eem/applets/0/actions/0/set/variable_name"], id="mapping in an old form"),
        pytest.param({"system": {"ssh": {"bulk_mode": True}}}, "17.9", "", ["/system/ssh/bulk_mode"], id="no presence"),
        pytest.param({"udld": {"enable": True}}, "", "ISR", ["/udld/enable"], id="module of another platform"),
    ],
)
def test_a_key_that_a_device_cannot_take_is_refused_by_its_pointer(data, release, platform, pointers):
    assert validate_configuration(data) == []
    diagnostics = validate_configuration(data, release=release, platform=platform)
    assert [(item.pointer, item.severity) for item in diagnostics] == [(pointer, "error") for pointer in pointers]


@pytest.mark.parametrize(("platform", "written"), [("C9000", [True]), ("ISR", [False]), ("", [True, False])])
def test_a_default_is_assumed_only_if_it_is_that_of_the_platform(platform, written):
    profile = Profile("17.15", platform)
    assert [on for on in (True, False) if list_changes({"system": {"ip_routing": on}}, None, profile)] == written


def set_release(rig, release):
    rig.switch.edit(f"<version>{release}</version>")


def test_a_refused_key_is_written_after_an_upgrade(tmp_path):
    async def scenario(rig):
        set_release(rig, "17.12")
        await rig.declare({"logging": {"buffered_size": 8192}})
        await rig.wait_for_reason("InSync")
        writes = rig.count_writes()
        await rig.declare(COUNT)
        assert "/logging/count" in find_condition(await rig.wait_for_reason("ConfigurationInvalid")).message
        assert rig.count_writes() == writes
        set_release(rig, "17.15")
        await rig.wait_for_reason("InSync", within_s=400)
        assert rig.switch.read().find("{*}logging/{*}count") is not None

    run_with_worker(tmp_path, scenario)


def test_an_unknown_release_is_named_in_status_and_an_unchanged_device_costs_one_read(tmp_path):
    async def scenario(rig):
        set_release(rig, "17.13")
        await rig.declare(build_trunk(trunk_allowed_vlans=IDS))
        status = await rig.wait_for_reason("InSync")
        assert (status["deviceRelease"], status["devicePlatform"]) == ("17.13", "C9000")
        assert Profile("17.13").release_note in find_condition(status).message
        rig.switch.requests.clear()
        await rig.request()
        assert rig.switch.requests.count("get-config") == 1

    run_with_worker(tmp_path, scenario, platform="C9000")


def upgrade_trunk(rig, kind, *, keeps_old_form):
    """A device builds its datastore anew from its CLI. It may show the deprecated node beside the new one."""
    name, number = ("GigabitEthernet", "1/0/7") if kind == "ethernets" else ("Port-channel", 7)
    old = "" if keeps_old_form else '<vlan nc:operation="remove"/>'
    allowed = f"<allowed>{old}<vlan-v2><vlan-choices><vlans>10,20</vlans></vlan-choices></vlan-v2></allowed>"
    switchport = (
        f'<switchport-config><switchport><trunk xmlns="{SWITCH}">{allowed}</trunk></switchport></switchport-config>'
    )
    rig.switch.edit(
        f"<version>17.15</version><interface><{name}><name>{number}</name>{switchport}</{name}></interface>"
    )


@pytest.mark.parametrize(
    ("key", "kind", "keeps_old_form", "is_checked_first"),
    [
        ("trunk_allowed_vlans", "port_channels", True, True),
        ("trunk_allowed_vlans", "port_channels", False, False),
        ("trunk_allowed_vlans", "ethernets", False, False),
        ("trunk_allowed_vlans_legacy", "port_channels", True, True),
    ],
)
def test_ownership_survives_an_upgrade(tmp_path, key, kind, keeps_old_form, is_checked_first):
    async def scenario(rig):
        set_release(rig, "17.12")
        await rig.declare(build_trunk(kind, **{key: IDS["vlans"] if key.endswith("legacy") else IDS}))
        await rig.wait_for_reason("InSync")
        upgrade_trunk(rig, kind, keeps_old_form=keeps_old_form)
        if is_checked_first:
            writes = rig.count_writes()
            await rig.clock.sleep(900)
            status = await rig.read_status()
            assert (status["deviceRelease"], status["phase"], rig.count_writes()) == ("17.15", "InSync", writes)
        await rig.declare({})
        await rig.wait_for_reason("InSync")
        assert "10,20" not in rig.read_xml()

    run_with_worker(tmp_path, scenario)


def test_what_the_device_had_before_is_restored_in_the_form_of_its_new_release(tmp_path):
    def build_logging(*names, size):
        return f"<logging>{''.join(f'<{name}>' for name in names)}<size-value>{size}</size-value>" + "".join(
            f"</{name}>" for name in (*reversed(names), "logging")
        )

    async def scenario(rig):
        set_release(rig, "17.12")
        allowed = f'<trunk xmlns="{SWITCH}"><allowed><vlan><vlans>30</vlans></vlan></allowed></trunk>'
        port = f"<name>1/0/7</name><switchport-config><switchport>{allowed}</switchport></switchport-config>"
        rig.switch.edit(f"<interface><GigabitEthernet>{port}</GigabitEthernet></interface>")
        rig.switch.edit(build_logging("buffered", size=4096))
        await rig.declare(build_trunk(trunk_allowed_vlans=IDS) | {"logging": {"buffered_size": 8192}})
        await rig.wait_for_reason("InSync")

        upgrade_trunk(rig, "ethernets", keeps_old_form=False)
        rig.switch.edit('<logging nc:operation="remove"/>')
        rig.switch.edit(build_logging("buffered-config", "common-config", "buffered", size=8192))
        writes = rig.count_writes()
        await rig.clock.sleep(900)
        assert ((await rig.read_status())["deviceRelease"], rig.count_writes()) == ("17.15", writes)

        await rig.declare({})
        await rig.wait_for_reason("InSync")
        native = rig.switch.read()
        assert [leaf.text for leaf in native.iter("{*}vlans", "{*}size-value")] == ["30", "4096"]
        assert native.findtext(".//{*}vlan-choices/{*}vlans") == "30"
        assert native.findtext(".//{*}common-config/{*}buffered/{*}size-value") == "4096"

    run_with_worker(tmp_path, scenario)
