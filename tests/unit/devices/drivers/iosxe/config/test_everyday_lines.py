"""Lines of ordinary tickets and backups are read. In the texts, `;` ends a line."""

import pytest
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.lookup.model import LookupResult
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.drivers.iosxe.config.validation.interfaces import check_interfaces
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.workflows.twins.assembly import read_text

pytestmark = pytest.mark.ci

PROFILE = Profile("17.15")
POOL = "ip dhcp pool P"
PORT = "interface GigabitEthernet1/0/1"
GROUP = "router bgp 1; neighbor UP peer-group; address-family ipv4"
SEND = "neighbor UP send-community"


def apply(before, ticket):
    return apply_ticket(before, read_ticket(ticket.replace(";", "\n")), SecretNames(())).configuration


def find(data, path):
    for step in path.split("."):
        data = data.get(step)
        data = data[0] if isinstance(data, list) else data
    return data


@pytest.mark.parametrize(
    ("lines", "path", "value"),
    [
        (f"{POOL}; client-identifier 0100.1122.3344.55", "dhcp_pools.client_identifier", "0100.1122.3344.55"),
        (f"{POOL}; hardware-address 0011.2233.4455", "dhcp_pools.hardware_address", "0011.2233.4455"),
        (f'{POOL}; address 192.0.2.6 client-id "Gi1/0/1" ascii', "dhcp_pools.addresses.client_id", "Gi1/0/1"),
        (f"{POOL}; address 192.0.2.6 client-id 0100.1122", "dhcp_pools.addresses.client_id", "0100.1122"),
        ("policy-map W; class class-default;  fair-queue", "policy.policy_maps.classes.actions.type", "fair-queue"),
        ("policy-map W; class A;  fair-queue 64", "policy.policy_maps.classes.actions.fair_queue_dynamic_queues", 64),
        (f"{POOL}; hardware-address 0011.2233.4455 ethernet", "dhcp_pools.hardware_address", "0011.2233.4455"),
        ("ip igmp snooping querier address 192.0.2.1", "system.igmp_snooping_querier_address", "192.0.2.1"),
        ("ip igmp snooping vlan 10 querier", "system.igmp_snooping_vlans.querier", True),
        (
            "ip igmp snooping vlan 10 querier address 192.0.2.1",
            "system.igmp_snooping_vlans.querier_address",
            "192.0.2.1",
        ),
        (f"{GROUP};  {SEND}", "routing.bgp.address_family.ipv4_unicast.peer_groups.send_community", "standard"),
        (f"{PORT}; spanning-tree mst 1 cost 100", "interfaces.ethernets.spanning_tree.mst_instances.cost", 100),
        ("ipv6 router ospf 1", "routing.ipv6_ospf_processes.id", 1),
        ("mpls label protocol ldp", "mpls.label_protocol", "ldp"),
        ("mpls label range 100 199", "mpls.label_range_max", 199),
        ("mpls ldp explicit-null", "mpls.ldp_explicit_null", True),
        ("mpls ldp router-id Loopback1 force", "mpls.ldp_router_id_interface_id", 1),
        ("mpls traffic-eng tunnels", "mpls.traffic_eng_tunnels", True),
        ("interface Vlan9; mpls traffic-eng tunnels", "interfaces.vlans.mpls.traffic_eng_tunnels", True),
        ("alias configure sh do show", "system.configure_aliases.command", "do show"),
        ("line vty 0 4; activation-character 13", "line.vtys.activation_character", 13),
        ("service config", "service.config", True),
        ("license smart enable", "license.smart_enable", True),
    ],
)
def test_a_ticket_and_a_backup_give_the_same_value(lines, path, value):
    backup = read_text(lines.replace(";", "\n"), PROFILE)
    assert list(backup.left_out) == []
    assert str(find(apply({}, lines), path)) == str(find(backup.imported, path)) == str(value)


def test_a_line_that_says_off_is_read_and_still_turns_its_setting_off():
    lines = "no service timestamps debug uptime\nno service timestamps log uptime\nno license smart enable"
    assert list(read_text(lines, PROFILE).left_out) == []

    before = apply({}, "license smart enable;service timestamps log uptime")
    after = apply(before, "no license smart enable;no service timestamps log")
    assert after == {"license": {"smart_enable": False}}


@pytest.mark.parametrize(
    ("before", "line", "after"),
    [
        ("extended", SEND, "both"),
        ("standard", f"{SEND} extended", "both"),
        ("both", SEND, "both"),
        ("both", f"no {SEND}", "extended"),
        ("both", f"no {SEND} extended", "standard"),
        ("extended", f"no {SEND}", "extended"),
        ("standard", f"no {SEND}", None),
        ("both", f"no {SEND} both", None),
    ],
)
def test_each_kind_of_community_is_turned_on_and_off_alone(before, line, after):
    data = apply(apply({}, f"{GROUP};neighbor UP next-hop-self;{SEND} {before}"), f"{GROUP};{line}")
    assert find(data, "routing.bgp.address_family.ipv4_unicast.peer_groups.send_community") == after


def test_send_community_without_a_word_is_imported_as_standard():
    native = read_text(f"{GROUP};  {SEND}".replace(";", "\n"), PROFILE).native
    etree.strip_elements(native, "{*}send-community-where")
    imported = import_configuration(parse_native(native, None, PROFILE), PROFILE)
    assert (
        find(imported.configuration, "routing.bgp.address_family.ipv4_unicast.peer_groups.send_community") == "standard"
    )


@pytest.mark.parametrize(
    "lines",
    [
        "xconnect logging redundancy",
        "pseudowire-class A",
        "ip dhcp pool P; reserved-only",
        "ipv6 router ospf 1; router-id 192.0.2.1",
    ],
)
def test_a_command_that_the_data_lacks_has_no_key(lines):
    lookup = look_up_commands(lines.replace(";", "\n"))
    assert lookup.lines[-1].result is LookupResult.NO_KEY


@pytest.mark.parametrize(("line", "errors"), [("0 cost 200", 1), ("3 cost 200", 0), ("0 port-priority 64", 0)])
def test_an_mst_instance_has_one_cost(line, errors):
    data = apply({}, f"{PORT};spanning-tree mst 0-2 cost 100;spanning-tree mst {line}")
    assert len(list(check_interfaces(data, PROFILE))) == errors
