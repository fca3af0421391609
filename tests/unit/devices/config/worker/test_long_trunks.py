"""A trunk whose allowed VLANs take two lines, of which a switch before 17.15 shows only the last."""

import pytest
from lxml import etree

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, Profile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.reverse import plan_reverse
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration
from tests.support.devices.config.plans import trunk
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import find_condition, run_with_worker

FIRST_LINE = "11,12,14,15,22,23,101,168,169,171-173,175"
LAST_LINE = "300-302,666,2010-2012"
WHOLE = f"{FIRST_LINE},{LAST_LINE}"
PARTIAL = f"<add>{LAST_LINE}</add>"
KEPT = trunk(vlans="(on device)")
OLDER = Profile("17.9")


def build_port(allowed):
    switch = f'xmlns="{NAMESPACE_PREFIX}switch"'
    settings = f"<mode {switch}><trunk/></mode><trunk {switch}><allowed><vlan>{allowed}</vlan></allowed></trunk>"
    entry = f"<name>1/0/1</name><switchport-config><switchport>{settings}</switchport></switchport-config>"
    return f"<interface><GigabitEthernet>{entry}</GigabitEthernet></interface>"


def parse(content):
    return parse_native(etree.fromstring(f'<native xmlns="{NAMESPACE_PREFIX}native">{content}</native>'), None, OLDER)


async def start(rig, data, allowed=PARTIAL):
    rig.switch.edit(f"<version>17.9</version>{build_port(allowed)}")
    await rig.declare(data)
    await rig.wait_for_reason("InSync")
    assert count_edits(rig) == 0


def count_edits(rig):
    return rig.switch.requests.count("edit-config")


async def expect_refusal(rig, data):
    edits = count_edits(rig)
    await rig.declare(data)
    status = await rig.wait_for_reason("ConfigurationInvalid")
    assert "GigabitEthernet1/0/1" in find_condition(status).message
    assert count_edits(rig) == edits


@pytest.mark.parametrize("allowed", [PARTIAL, f"<vlans>5</vlans>{PARTIAL}", "<vlans>10,20,</vlans>"])
def test_an_import_leaves_the_list_on_the_device(allowed):
    imported = import_configuration(parse(build_port(allowed)), OLDER)
    assert imported.configuration == KEPT
    assert any(path.endswith("/vlan/add") for path in imported.unmapped) == (PARTIAL in allowed)


@pytest.mark.parametrize("lines", [("10,20", "710"), ("10,x",)])
def test_an_import_names_each_line_of_another_list_that_it_leaves_out(lines):
    entries = "".join(f"<vlan-list><id>{line}</id></vlan-list>" for line in lines)
    snooping = f'<snooping-conf xmlns="{NAMESPACE_PREFIX}dhcp"><snooping>{entries}</snooping></snooping-conf>'
    imported = import_configuration(parse(f"<ip><dhcp>{snooping}</dhcp></ip>"), OLDER)
    assert imported.unmapped == (f"/ip/dhcp/snooping-conf/snooping/vlan-list[id={lines[-1]}]",)


def test_a_template_with_a_partial_list_is_neither_imported_as_open_nor_restored():
    switchport = (
        f"<switchport><mode><trunk/></mode><trunk><allowed><vlan>{PARTIAL}</vlan></allowed></trunk></switchport>"
    )
    namespace = "http://cisco.com/ns/yang/ios-xe/template"
    entry = f'<template_details xmlns="{namespace}"><template_name>UP</template_name>{switchport}</template_details>'
    before = parse(f"<template>{entry}</template>")
    after = parse(f"<template>{entry}</template>".replace(PARTIAL, "<vlans>10</vlans>"))
    assert plan_reverse(before, after, None).children == []

    imported = import_configuration(before, OLDER)
    assert imported.configuration == {"templates": [{"name": "UP"}]}
    assert any(path.endswith("/vlan/add") for path in imported.unmapped)


@pytest.mark.ci
@pytest.mark.parametrize(
    "edited",
    [trunk(add=f"{LAST_LINE},730"), trunk(add="666"), trunk(remove="12"), trunk(remove="666"), trunk(add="12")],
)
def test_an_imported_last_line_stays_in_sync_and_an_edit_of_it_is_refused(tmp_path, edited):
    async def scenario(rig):
        await start(rig, trunk(add=LAST_LINE))
        await expect_refusal(rig, edited)
        await rig.declare(trunk(add=LAST_LINE))
        await rig.wait_for_reason("InSync")

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("data", [KEPT, trunk(add=LAST_LINE)])
def test_the_list_stays_when_the_port_leaves_git(tmp_path, data):
    async def scenario(rig):
        await start(rig, data)
        await rig.declare({})
        await rig.wait_for_reason("InSync")
        assert PARTIAL in rig.read_xml()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("at_once", [False, True])
def test_a_whole_list_is_sent_once_for_each_change_and_is_unverified(tmp_path, at_once):
    async def scenario(rig):
        with rig.switch.access() as datastores:
            datastores.rewrites_at_once = at_once
        await start(rig, KEPT)
        for edits, vlans in enumerate((WHOLE, WHOLE.replace("101", "102")), start=1):
            await rig.declare(trunk(vlans=vlans))
            await rig.clock.sleep(1800)
            assert (find_condition(await rig.read_status()).reason, count_edits(rig)) == ("ValueUnverified", edits)
            assert PARTIAL in rig.read_xml()

        await rig.declare(
            trunk(vlans=vlans), acceptUnverified=["interfaces.ethernets.switchport.trunk_allowed_vlans.vlans"]
        )
        await rig.wait_for_reason("InSync")
        rig.switch.edit(build_port("<add>300-302</add>"))
        await rig.clock.sleep(1800)
        assert (count_edits(rig), PARTIAL in rig.read_xml()) == (3, True)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_an_addition_that_makes_the_list_wrap_is_undone_with_the_earlier_list(tmp_path):
    async def scenario(rig):
        await start(rig, KEPT, f"<vlans>{FIRST_LINE}</vlans>")
        await rig.declare(trunk(add=f"5,{LAST_LINE}"))
        await rig.clock.sleep(1800)
        assert (find_condition(await rig.read_status()).reason, count_edits(rig)) == ("ValueUnverified", 1)
        await rig.declare({})
        await rig.wait_for_reason("InSync")
        assert f"<vlans>{FIRST_LINE}</vlans>" in rig.read_xml()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_the_last_line_is_not_restored_when_a_list_leaves_git(tmp_path):
    async def scenario(rig):
        await start(rig, KEPT)
        await rig.declare(trunk(vlans="10"))
        await rig.wait_for_reason("InSync")
        await expect_refusal(rig, {})
        for data in (KEPT, {}):
            await rig.declare(data)
            await rig.wait_for_reason("InSync")
        assert "<vlans>10</vlans>" in rig.read_xml()

    run_with_worker(tmp_path, scenario)


def test_an_undo_does_not_send_the_last_line(tmp_path):
    async def scenario(rig):
        await start(rig, KEPT)
        await write(rig, trunk(vlans="10"))
        status = await undo(rig)
        assert (status["undo"]["result"], count_edits(rig)) == ("Skipped", 1)

    run_with_worker(tmp_path, scenario)
    assert plan_reverse(parse(build_port(PARTIAL)), parse(build_port("<vlans>10</vlans>")), None).children == []


def test_a_list_cannot_stay_on_a_device_that_has_none(tmp_path):
    async def scenario(rig):
        await expect_refusal(rig, KEPT)

    run_with_worker(tmp_path, scenario)


def test_a_trunk_that_an_earlier_version_took_for_open_is_named_and_not_opened():
    def forget_notes(record):
        record.shown = ""
        for child in record.children.values():
            forget_notes(child)

    desired = render_configuration(trunk(), OLDER)
    owned = compute_plan(desired, parse(build_port("")), Ownership()).ownership
    assert compute_plan(desired, parse(build_port(PARTIAL)), owned).changes
    forget_notes(owned)
    plan = compute_plan(desired, parse(build_port(PARTIAL)), owned)
    assert (plan.changes, len(plan.unverified)) == ((), 1)


@pytest.mark.parametrize("data", [KEPT, trunk(add=LAST_LINE)])
def test_a_new_chassis_needs_the_whole_list(data):
    for chassis in ({}, trunk()):
        with pytest.raises(Refused, match="GigabitEthernet1/0/1"):
            IOS_XE.require_known_values(data, chassis)
    IOS_XE.require_known_values(data, KEPT)
    IOS_XE.require_known_values(trunk(vlans=WHOLE), {})


@pytest.mark.parametrize(
    ("before", "after", "is_named"),
    [
        (KEPT, trunk(vlans="730"), True),
        (KEPT, trunk(), True),
        (trunk(vlans="10"), KEPT, True),
        (trunk(add="710"), trunk(add="710,730"), True),
        (KEPT, KEPT, False),
        (trunk(vlans="10"), trunk(vlans="20"), False),
    ],
)
def test_a_preview_names_the_port_whose_list_git_lacks(before, after, is_named):
    assert any("GigabitEthernet1/0/1" in note for note in IOS_XE.describe_effects(before, after)) == is_named


@pytest.mark.ci
def test_the_whole_list_of_an_imported_port_channel_is_sent_once(tmp_path):
    group = f'<channel-group xmlns="{NAMESPACE_PREFIX}ethernet"><number>1</number><mode>active</mode></channel-group>'
    member = build_port(PARTIAL).replace("</name>", f"</name>{group}")
    channel = build_port(PARTIAL).replace("GigabitEthernet", "Port-channel").replace("1/0/1", "1")
    data = import_configuration(parse(member + channel), OLDER).configuration

    async def scenario(rig):
        rig.switch.edit(channel)
        rig.switch.edit(member)
        await start(rig, data)
        data["interfaces"]["port_channels"][0]["switchport"]["trunk_allowed_vlans"] = {"vlans": f"{WHOLE},3000"}
        await rig.declare(data)
        await rig.wait_for_reason("ValueUnverified", within_s=900)
        edits = count_edits(rig)
        await rig.clock.sleep(1800)
        assert (count_edits(rig), rig.read_xml().count(f"<add>{LAST_LINE},3000</add>")) == (edits, 2)

    run_with_worker(tmp_path, scenario)
