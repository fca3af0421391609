"""The worker on a simulated switch that keeps settings in its own form."""

import pytest

from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, WRITABLE_RUNNING
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.plans import trunk
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker

HOUR_S = 3600
ACE = {"sequence": 10, "action": "permit", "protocol": "tcp", "dscp": 46, "source": {"any": True}}
NETWORKS = [{"network": "198.51.100.0", "mask": "255.255.255.0"}, {"network": "10.9.0.0", "mask": "255.255.240.0"}]
TRUNK = {"mode": "trunk", "trunk_allowed_vlans": {"except": "20"}}
ECHOED = {
    "banner": {"motd": "North\n Staff only\n"},
    "routing": {"bgp": {"as_number": 65000, "address_family": {"ipv4_unicast": {"networks": NETWORKS}}}},
    "aaa": {
        "accounting": {"execs": [{"name": "default", "wait_start_groups": ["tacacs+"]}]},
        "tacacs": {"servers": [{"name": "one", "ip": "192.0.2.50", "key": "made-up-key", "encryption": "0"}]},
    },
    "service": {"password_encryption": True},
    "snmp_server": {
        "ifindex_persist": True,
        "source_interface_traps_type": "Loopback",
        "source_interface_traps_id": 9,
        "users": [{"name": "poller", "group": "ro", "v3_authentication": {"algorithm": "sha", "password": "made-up"}}],
    },
    "spanning_tree": {
        "vlans": [{"id": 1}, {"id": 2, "priority": 32768}, {"id": 9, "priority": 0}, {"vlans": "10-19", "priority": 0}]
    },
    "access_lists": {
        "extended": [
            {"name": "WEB", "entries": [ACE | {"destination": {"any": True, "port_type": "equal", "port": 80}}]}
        ]
    },
    "interfaces": {
        "loopbacks": [{"id": 9, "ipv4": {"proxy_arp": True}, "ipv6": {"addresses": [{"prefix": "2001:db8::a/64"}]}}],
        "ethernets": [{"type": "GigabitEthernet", "id": "1/0/7", "switchport": {"enable": True, **TRUNK}}],
    },
    "community_lists": {"standard": [{"name": "OURS", "entries": [{"action": "permit", "communities": ["1:1"]}]}]},
    "clock": {"summer_time": {"zone": "CEST", "recurring": {"enable": True, "start_time": "02:00"}}},
}
KEPT_AS = {
    "banner/motd/banner": "North   \nStaff only   ",
    "no-mask/number": "198.51.100.0",
    "start-stop/group1/group": "tacacs+",
    "tacacs/server/key/encryption": "7",
    "ifmib/ifindex/persist": "",
    "trap-source/Loopback": "9",
    "snmp-server/user": None,
    "spanning-tree/vlan/id": "9-19",
    "dst-eq": "www",
    "dscp": "ef",
    "prefix-list/prefix": "2001:DB8::A/64",
    "vlan-choices/vlans": "1-19,21-4094",
    "permit-list": "65537",
    "recurring-start-time": "2:00",
}


def read_text(rig, path):
    return rig.switch.read().findtext(".//" + "/".join(f"{{*}}{step}" for step in path.split("/")))


async def converge(rig, inline, **spec):
    """Declare a generation with every consent that it needs, and return the status once it is Ready."""
    await rig.declare(inline, grant={"allowUnconfirmedWrites": True}, **spec)
    await rig.clock.sleep(3)
    plan = (await rig.read_status()).get("plan", {})
    if needed := plan.get("consentsNeeded"):
        consents = [{"type": kind, "digest": plan["digest"], "signer": "approver"} for kind in needed]
        await rig.grant(allowUnconfirmedWrites=True, consents=consents)
    return await rig.wait_for(lambda status: find_condition(status).status == "True", within_s=120)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("capabilities", "at_once"),
    [(CONFIRMED_COMMIT, False), (CONFIRMED_COMMIT, True), (WRITABLE_RUNNING, True)],
    ids=["after the sync", "at once", "without a candidate"],
)
def test_rewritten_settings_are_written_once_and_removed_when_they_leave_git(tmp_path, capabilities, at_once):
    async def scenario(rig):
        with rig.switch.access() as datastores:
            datastores.rewrites_at_once = at_once
        rig.switch.edit("<interface><GigabitEthernet><name>1/0/7</name></GigabitEthernet></interface>")
        await converge(rig, build_vlans(10))
        first = rig.read_xml()

        rig.switch.requests.clear()
        await converge(rig, ECHOED | build_vlans(10))
        assert {path: read_text(rig, path) for path in KEPT_AS} == KEPT_AS
        await rig.clock.sleep(HOUR_S)
        assert ((await rig.read_status())["phase"], rig.switch.requests.count("edit-config")) == ("InSync", 1)
        assert rig.read_xml("startup") == rig.read_xml()

        await converge(rig, build_vlans(10))
        assert rig.read_xml() == first

    run_with_worker(tmp_path, scenario, capabilities=capabilities)


def test_a_priority_leaves_a_merged_range_and_the_protocol_keeps_running(tmp_path):
    async def scenario(rig):
        entry = "<id>1-299</id><priority>8192</priority>"
        rig.switch.edit(
            f'<spanning-tree><vlan xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-spanning-tree">{entry}</vlan></spanning-tree>'
        )
        first = rig.read_xml()
        await converge(rig, {"spanning_tree": {"vlans": [{"vlans": "300-309", "priority": 8192}]}})
        assert read_text(rig, "spanning-tree/vlan/id") == "1-309"
        await converge(rig, {"spanning_tree": {}})
        assert rig.read_xml() == first
        with rig.switch.access() as datastores:
            assert not datastores.ios.without_spanning_tree

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_write_waits_for_the_sync_after_a_command_at_the_console(tmp_path):
    async def scenario(rig):
        rig.switch.edit("<hostname>by-hand</hostname>", sync_s=20)
        await rig.declare(build_vlans(10))
        await rig.clock.sleep(19)
        assert rig.count_writes() == 0
        await rig.wait_for(lambda status: status.get("phase") == "InSync", within_s=120)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_port_becomes_an_access_port_before_it_gets_dot1x_and_a_template(tmp_path):
    async def scenario(rig):
        port = {"type": "GigabitEthernet", "id": "1/0/7", "switchport": {"mode": "access"}}
        port |= {"network_access_control": {"dot1x_pae": "authenticator"}, "source_templates": [{"name": "DESK"}]}
        await converge(rig, {"interfaces": {"ethernets": [port]}, "templates": [{"name": "DESK"}]})
        assert (read_text(rig, "dot1x/pae"), rig.switch.requests.count("edit-config")) == ("authenticator", 2)
        assert rig.read_xml("startup") == rig.read_xml()

    run_with_worker(tmp_path, scenario)


def test_a_vlan_is_added_to_the_list_of_a_trunk_on_17_12(tmp_path):
    async def scenario(rig):
        rig.switch.edit(build_xml(render_configuration(trunk(vlans="5"), release="17.12")))
        for data, expected in ((trunk(add="20"), "5,20"), (trunk(add="30"), "5,30"), (build_vlans(10), "5")):
            assert (await converge(rig, data))["phase"] == "InSync"
            assert read_text(rig, "allowed/vlan/vlans") == expected

    run_with_worker(tmp_path, scenario, release="17.12")
