"""What the simulated switch does beyond netconfd: the management path, faults, and the parts of YANG that netconfd lacks."""

import threading

import pytest
from lxml import etree

from gitops_ctl.core.errors import BlockedError, ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfLimits, NetconfRefused, parse_ssh_endpoint
from gitops_ctl.devices.drivers.iosxe.config.facts import find_platform
from gitops_ctl.devices.drivers.iosxe.session import IosXeSession
from gitops_ctl.lab.simulators.iosxe.switch import FULL_SYNC_S, Fault, SimulatedSwitch
from tests.support.devices.config.device import CISCO, list_vlans, native, vlan, vlans
from tests.unit.devices.config.worker.transaction.test_device_contract import loopback


def management(content):
    return f"<interface><GigabitEthernet><name>0/0</name>{content}</GigabitEthernet></interface>"


def vty(content):
    return f"<line><vty><first>0</first>{content}</vty></line>"


def acl(kind, *rules):
    entries = "".join(
        f"<access-list-seq-rule><sequence>{5 * number}</sequence>{rule}</access-list-seq-rule>"
        for number, rule in enumerate(rules, 1)
    )
    return f'<ip><access-list><{kind} xmlns="{CISCO}acl"><name>M</name>{entries}</{kind}></access-list></ip>'


def standard(action, network):
    source = f"<ipv4-address-prefix>{network}</ipv4-address-prefix><mask>0.0.0.255</mask>"
    return f"<{action}><std-ace>{source}</std-ace></{action}>"


def extended(action, port):
    return (
        f"<ace-rule><action>{action}</action><protocol>tcp</protocol><any/><dst-any/><dst-eq>{port}</dst-eq></ace-rule>"
    )


INBOUND = management("<ip><access-group><in><acl><acl-name>M</acl-name><in/></acl></in></access-group></ip>")
ACCESS_CLASS = vty(
    "<access-class><acccess-list><direction>in</direction><access-list>M</access-list></acccess-list></access-class>"
)
NETCONF_LIST = (
    f'<yang-interfaces-cfg-data xmlns="{CISCO}yang-interfaces-cfg">'
    "<acl><netconf-yang-ssh><ipv4-acl-name>M</ipv4-acl-name></netconf-yang-ssh></acl></yang-interfaces-cfg-data>"
)


@pytest.mark.parametrize(
    ("change", "has_netconf", "has_command_line"),
    [
        (management("<description>uplink</description>"), True, True),
        (management("<shutdown/>"), False, False),
        (management('<ip><address nc:operation="remove"/></ip>'), False, False),
        (management("<ip><address><primary><address>192.0.2.99</address></primary></address></ip>"), False, False),
        (INBOUND, True, True),
        (INBOUND + acl("standard", standard("permit", "198.51.100.0")), False, False),
        (INBOUND + acl("extended", extended("deny", 23), extended("permit", 830)), True, False),
        (
            INBOUND + acl("extended", extended("deny", 830), extended("permit", 830), extended("permit", 22)),
            False,
            True,
        ),
        (ACCESS_CLASS + acl("standard", standard("permit", "192.0.2.0")), True, True),
        (ACCESS_CLASS + acl("standard", standard("deny", "192.0.2.0")), True, False),
        (NETCONF_LIST + acl("standard", standard("permit", "192.0.2.0")), True, True),
        (NETCONF_LIST + acl("standard", standard("permit", "198.51.100.0")), False, True),
        (vty("<transport><input><input>ssh</input></input></transport>"), True, True),
        (vty("<transport><input><input>telnet</input></input></transport>"), True, False),
        (vty("<no-exec><exec>false</exec></no-exec>"), True, False),
    ],
)
def test_the_running_configuration_decides_which_service_admits_a_client(change, has_netconf, has_command_line):
    switch = SimulatedSwitch("access-1")
    switch.edit(change)
    assert (switch.is_reachable(), switch.admits_command_line()) == (has_netconf, has_command_line)


async def test_new_connections_fail_until_the_management_path_is_back_and_open_ones_go_on(make_device):
    device = make_device()
    async with device.connect() as editor:
        device.server.edit(management("<shutdown/>"))
        with pytest.raises(Unavailable):
            async with device.connect():
                pass
        assert (await editor.read("running", native())).find(".//{*}shutdown") is not None
    device.server.edit(management('<shutdown nc:operation="remove"/>'))
    async with device.connect() as editor:
        assert (await editor.read("running", native())).findtext("{*}hostname") == "access-1"


def test_a_leaf_with_its_default_is_left_out():
    switch = SimulatedSwitch("access-1")
    for value, expected in (("false", "false"), ("true", None)):
        switch.edit(loopback(f"<ip><proxy-arp>{value}</proxy-arp></ip>"))
        assert switch.read().findtext(".//{*}proxy-arp") == expected


@pytest.mark.parametrize(("kind", "expected"), [("drop-before", {}), ("drop-after", {30: None}), ("silent", {})])
async def test_a_fault_loses_the_reply_before_or_after_the_effect(make_device, kind, expected):
    device = make_device()
    device.server.inject(Fault(kind, on="commit", skip=1))
    async with device.connect() as editor:
        await editor.commit()
        await editor.edit("candidate", vlans(vlan(30)))
    async with NetconfClient(limits=NetconfLimits(write_s=0.05 if kind == "silent" else 60)).session(
        device.endpoint
    ) as session:
        with pytest.raises(ReplyLost):
            await IosXeSession(session).commit()
    assert (list_vlans(device.server.read()), device.server.faults) == (expected, [])


async def test_a_wrong_password_is_refused(server):
    port = server.add(SimulatedSwitch("access-1")).port
    wrong = parse_ssh_endpoint(
        {**server.build_credentials(), "password": b"guess"}, name="a", address="127.0.0.1", port=port
    )
    with pytest.raises(BlockedError) as raised:
        async with NetconfClient().session(wrong):
            pass
    assert raised.value.reason == "DeviceCredentialRefused"


@pytest.mark.ci
async def test_two_hundred_switches_need_no_thread_and_each_has_its_own_serial(server):
    threads = threading.active_count()
    endpoints = [server.add(SimulatedSwitch(f"access-{number}", serial=f"FOC{number}")) for number in range(200)]
    assert threading.active_count() <= threads
    async with NetconfClient().session(endpoints[137]) as session:
        reply = await session.get(etree.Element(f"{{{CISCO}device-hardware-oper}}device-hardware-data"))
    assert reply.data[0].findtext(".//{*}serial-number") == "FOC137"


def spanning_tree(*ids, content="<priority>0</priority>", operation="merge"):
    entry = f'<vlan xmlns="{CISCO}spanning-tree" nc:operation="{operation}"><id>{{}}</id>{content}</vlan>'
    return native(f"<spanning-tree>{''.join(map(entry.format, ids))}</spanning-tree>")


async def commit(editor, *edits):
    for edit in edits:
        await editor.edit("candidate", edit)
        await editor.commit()


async def test_entries_take_time_and_are_merged_once_the_lock_is_gone(make_device):
    device = make_device()
    async with device.connect() as editor:
        await editor.lock("candidate")
        await commit(editor, spanning_tree(*range(1, 61)))
        assert len(device.server.read().find("{*}spanning-tree")) == 60
        await editor.unlock()
    assert [key.text for key in device.server.read().iterfind(".//{*}vlan/{*}id")] == ["1-60"]
    assert round(sum(device.clock.slept)) == 1


async def test_only_the_removal_of_an_entry_without_a_setting_turns_spanning_tree_off(make_device):
    device = make_device()
    async with device.connect() as editor:
        await editor.lock("candidate")
        await commit(editor, spanning_tree(1), spanning_tree(2, content=""), spanning_tree(1, 2, operation="remove"))
    with device.server.access() as datastores:
        assert datastores.ios.without_spanning_tree == {2}


async def test_a_tunnel_key_is_refused_until_the_mode_is_in_effect(make_device):
    def tunnel(content):
        return native(
            f'<interface><Tunnel><name>5</name><tunnel xmlns="{CISCO}tunnel">{content}</tunnel></Tunnel></interface>'
        )

    mode, key = "<mode><gre-config><multipoint/></gre-config></mode>", "<key>7</key>"
    device = make_device()
    async with device.connect() as editor:
        with pytest.raises(NetconfRefused):
            await commit(editor, tunnel(mode + key))
        await editor.discard_changes()
        await commit(editor, tunnel(mode), tunnel(key))
    assert device.server.read().findtext(".//{*}tunnel/{*}key") == "7"


@pytest.mark.parametrize(("sent", "kept"), [("10.0.0.1", None), ("10.0.0.2", "10.0.0.2")])
def test_a_change_of_vrf_drops_an_address_that_does_not_change(sent, kept):
    switch = SimulatedSwitch("access-1", management=None)
    for vrf, address in (("amber", "10.0.0.1"), ("teal", sent)):
        primary = f"<primary><address>{address}</address><mask>255.0.0.0</mask></primary>"
        switch.edit(loopback(f"<vrf><forwarding>{vrf}</forwarding></vrf><ip><address>{primary}</address></ip>"))
    assert switch.read().findtext(".//{*}primary/{*}address") == kept


async def test_a_sync_waits_for_a_clean_candidate_and_then_refuses_writes(make_device):
    template = "<source><template><template-name><template-name>T</template-name></template-name></template></source>"
    device = make_device()
    async with device.connect() as editor:
        await editor.edit("candidate", native(management(template)))
        device.server.edit("<hostname>by-hand</hostname>", sync_s=1)
        with device.server.access() as datastores:
            flags = {name for name, is_set in datastores.describe_sync().items() if is_set}
        assert flags == {"syncs-pending", "candidate-datastore-dirty"}
        await editor.commit()
        await device.clock.sleep(FULL_SYNC_S - 0.5)
        with pytest.raises(NetconfRefused):
            await editor.lock("running")
        with pytest.raises(NetconfRefused):
            await editor.edit("candidate", vlans(vlan(30)))
        await device.clock.sleep(0.5)
        await editor.lock("running")


@pytest.mark.ci
@pytest.mark.parametrize(("platform", "shown"), [("C9000", "true"), ("C8000V", None), ("ISR", None), ("", "true")])
async def test_a_switch_announces_its_platform_and_has_its_defaults(server, platform, shown):
    switch = SimulatedSwitch("access-1", platform=platform)
    async with NetconfClient().session(server.add(switch)) as session:
        assert find_platform(session.capabilities) == platform
        await commit(IosXeSession(session), native("<ip><routing-conf><routing>true</routing></routing-conf></ip>"))
    assert switch.read().findtext(".//{*}routing") == shown


async def test_a_switch_refuses_a_node_that_its_release_lacks(server):
    trunk = f'<trunk xmlns="{CISCO}switch"><allowed><vlan-v2><except>5</except></vlan-v2></allowed></trunk>'
    edit = management(f"<switchport-config><switchport>{trunk}</switchport></switchport-config>")
    switch = SimulatedSwitch("access-1", release="17.12")
    async with NetconfClient().session(server.add(switch)) as session:
        with pytest.raises(NetconfRefused):
            await commit(IosXeSession(session), native(edit))
        switch.edit("<version>17.15</version>")
        await commit(IosXeSession(session), native(edit))
    assert switch.read().findtext(".//{*}vlans") == "1-4,6-4094"
