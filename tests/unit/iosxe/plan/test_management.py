"""Which changes touch the management path."""

import pytest
from lxml import etree

from gitops_ctl.iosxe.plan.management import find_management_path, is_management_change, is_management_cli


def build_interface(kind, name, content="", address=""):
    ip = f"<ip><address><primary><address>{address}</address></primary></address></ip>" if address else ""
    return f"<{kind}><name>{name}</name>{content}{ip}</{kind}>"


def build_access_port(name, vlan):
    switchport = f"<mode><access/></mode><access><vlan><vlan>{vlan}</vlan></vlan></access>"
    content = f"<switchport-config><switchport>{switchport}</switchport></switchport-config>"
    return build_interface("GigabitEthernet", name, content)


ACL = "<ip><access-group><in><acl><acl-name>PORT</acl-name></acl></in></access-group></ip>"
INTERFACES = (
    build_interface("GigabitEthernet", "0/0", f"<vrf><forwarding>Mgmt</forwarding></vrf>{ACL}", "192.0.2.1"),
    build_interface("Vlan", "10", address="192.0.2.2"),
    build_interface("Loopback", "0", address="192.0.2.3"),
    build_interface(
        "Vlan", "30", "<ipv6><address><prefix-list><prefix>2001:DB8::1/64</prefix></prefix-list></address></ipv6>"
    ),
    f"<Port-channel-subinterface>{build_interface('Port-channel', '1.5', address='192.0.2.4')}</Port-channel-subinterface>",
    build_interface("TenGigabitEthernet", "1/1/1", "<channel-group><number>1</number></channel-group>"),
    build_access_port("1/0/1", 10),
    build_access_port("1/0/2", 20),
)
VTY = "<vty><first>0</first><access-class><acccess-list><access-list>VTY</access-list></acccess-list></access-class></vty>"
NATIVE = etree.fromstring(
    f'<native xmlns="urn:x"><interface>{"".join(INTERFACES)}</interface><line>{VTY}</line></native>'
)
ADDRESSES = {
    "port": "192.0.2.1",
    "svi": "192.0.2.2",
    "loopback": "192.0.2.3",
    "subinterface": "192.0.2.4",
    "ipv6": "2001:db8::1",
    "unknown": "switch.example.net",
}
ALL = " ".join(ADDRESSES)


def list_affected(is_affected):
    return {name for name, address in ADDRESSES.items() if is_affected(find_management_path(NATIVE, address))}


@pytest.mark.parametrize(
    ("path", "affected"),
    [
        ("/interface/GigabitEthernet[name=0/0]/shutdown", "port unknown"),
        ("/interface/Vlan[name=10]/ip/address/primary/mask", "svi loopback unknown"),
        ("/interface/Vlan[name=30]/shutdown", "ipv6 loopback unknown"),
        ("/interface/GigabitEthernet[name=1/0/1]/shutdown", "svi loopback unknown"),
        ("/interface/GigabitEthernet[name=1/0/2]/shutdown", ""),
        ("/interface/TenGigabitEthernet[name=1/1/1]/shutdown", "svi ipv6 subinterface loopback unknown"),
        ("/interface/Port-channel[name=1]/mtu", "subinterface loopback unknown"),
        ("/interface/Port-channel-subinterface/Port-channel[name=1.5]/shutdown", "subinterface loopback unknown"),
        ("/vlan/vlan-list[id=10]/shutdown", "svi loopback unknown"),
        ("/vlan/vlan-list[id=20]/name", ""),
        ("/spanning-tree/mode", "svi ipv6 loopback unknown"),
        ("/vrf/definition[name=Mgmt]/address-family/ipv4", "port unknown"),
        ("/vrf/definition[name=Guests]", ""),
        ("/ip/route/vrf[name=Mgmt]/ip-route-interface-forwarding-list[prefix=0.0.0.0][mask=0.0.0.0]", "port unknown"),
        ("/ip/route/vrf[name=Guests]/ip-route-interface-forwarding-list[prefix=0.0.0.0][mask=0.0.0.0]", ""),
        ("/ip/route/ip-route-interface-forwarding-list[prefix=0.0.0.0][mask=0.0.0.0]", ALL.removeprefix("port")),
        ("/router/router-ospf/ospf/process-id[id=1]/shutdown", ALL.removeprefix("port")),
        ("/ip/default-gateway", ALL),
        ("/ip/access-list/extended[name=PORT]/access-list-seq-rule[sequence=10]", "port unknown"),
        ("/ip/access-list/standard[name=VTY]/access-list-seq-rule[sequence=10]", ALL),
        ("/ip/access-list/standard[name=OTHER]/access-list-seq-rule[sequence=10]", ""),
        ("/line/vty[first=0]/transport/input", ALL),
        ("/line/console[first=0]/stopbits", ""),
        ("/aaa/new-model", ALL),
        ("/username[name=backup]/privilege", ALL),
        ("/ip/ssh/version", ALL),
        ("/netconf-yang/ssh/port", ALL),
        ("/ntp/update-calendar", ""),
    ],
)
def test_a_change_touches_the_management_path_of(path, affected):
    assert list_affected(lambda management: is_management_change(path, management)) == set(affected.split())


@pytest.mark.parametrize(
    ("text", "affected"),
    [
        ("alias exec c show clock\r\n!\r\n", ""),
        ("interface GigabitEthernet1/0/2\n description desk\n no shutdown", ""),
        ("INT Gi 0/0\n shut", "port unknown"),
        ("default interface gi0/0", "port unknown"),
        ("int range gi1/0/2-4", ALL),
        ("no vrf definition Mgmt", "port unknown"),
        ("no ip access-list standard VTY", ALL),
        ("ip access-list standard OTHER", ""),
        ("hostname a\nlin vty 0 4", ALL),
        ("no user backup", ALL),
        ("do reload", ALL),
    ],
)
def test_a_cli_block_touches_the_management_path_of(text, affected):
    assert list_affected(lambda management: is_management_cli(text, management)) == set(affected.split())


def test_every_interface_counts_when_none_has_an_address():
    native = etree.fromstring(f"<native><interface>{build_access_port('1/0/2', 20)}</interface></native>")
    assert is_management_change("/interface/GigabitEthernet[name=1/0/2]/mtu", find_management_path(native, "192.0.2.1"))
