"""A text that is read in parts gives what it gives in one piece."""

import pytest
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine, split_commands
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.tickets.walk import leaves_modes
from gitops_ctl.workflows.twins import parts
from gitops_ctl.workflows.twins.assembly import read_text

PROFILE = Profile("17.12", "C9000")
STICKY = " switchport port-security mac-address sticky"
PORT = "interface GigabitEthernet1/0/"


def build_desk(number, *more, vlan=10):
    return ";".join(
        (f"{PORT}{number}; description desk {number}; switchport access vlan {vlan}; switchport mode access", *more)
    )


def build_gateway(vlan, host=2):
    return f"interface Vlan{vlan}; ip address 10.1.{vlan}.{host} 255.255.255.0; standby 1 ip 10.1.{vlan}.1"


BLOCKS = (
    "hostname access-1",
    "vlan 10; name desks",
    "vlan 20; name phones",
    build_desk(1),
    build_desk(2, vlan=20),
    build_desk(3, " shutdown"),
    build_desk(4, " shutdown", " no shutdown"),
    build_desk(5, " frobnicate GUESTS"),
    build_desk(6, " spanning-tree port-priority 17"),
    f"{PORT}7; channel-group 1 mode active; switchport mode access",
    "interface Port-channel1; switchport mode trunk",
    build_gateway(10),
    build_gateway(20, host=255),
    "ip access-list standard GUESTS; permit 10.0.0.1; permit any; no 10",
    "ip default-gateway 10.1.10.1",
)


@pytest.fixture(autouse=True)
def _empty_cache(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    parts._read_template.cache_clear()


@pytest.fixture
def lines_read(monkeypatch):
    texts = []
    read_lines = parts.read_lines
    monkeypatch.setattr(
        parts, "read_lines", lambda lines, *rest: texts.extend(line.text for line in lines) or read_lines(lines, *rest)
    )
    return texts


def join(blocks):
    return "\n!\n".join(blocks).replace(";", "\n")


def describe(reading):
    native = reading.native if isinstance(reading.native, str) else etree.tostring(reading.native, encoding="unicode")
    return reading.configuration, native, reading.imported, list(reading.left_out), list(reading.origins)


def assert_same_as_in_one_piece(text, profile=PROFILE):
    assert describe(read_text(text, profile)) == describe(parts.read_lines(split_commands(text), profile))


def test_blocks_give_the_same_in_any_order_and_from_any_cache():
    assert_same_as_in_one_piece(join(BLOCKS))
    assert_same_as_in_one_piece(join(reversed(BLOCKS)))  # from memory
    parts._read_template.cache_clear()
    assert_same_as_in_one_piece(join((*BLOCKS[1::2], *BLOCKS[::2])))  # from the files


@pytest.mark.ci
@pytest.mark.parametrize(
    "later",
    [
        "shutdown",
        "no description",
        "frobnicate;shutdown",
        "int gi1/0/1; no description",
        f"{PORT}2; no description",
        "interface range Gi1/0/1 - 2; speed 100",
        f"{PORT}2.10; encapsulation dot1Q 10",
        "default interface Gi1/0/2",
        "no vlan 20",
        build_desk(3, f"{STICKY} 0011.2233.44aa", f"{STICKY} 0011.2233.44aa vlan voice", f"{STICKY} 0011.2233.44bb"),
        build_desk(3, " switchport port-security mac-address 0011.2233.44aa"),
        f"{PORT}3; description -> [core] it's up",
        "interface Vlan10; ip address 10.1.1.1 255.255.255.0; frobnicate 10.1.1.9",
        f"{build_desk(3, ' no description')};{build_desk(4, ' spanning-tree port-priority 17')}",
        "vlan 20,30",
        "vlan 30; name a; name b",
        "ip access-list extended A; permit ip any any;ip access-list standard A; permit any",
        "object-group network A; host 10.0.0.1;object-group service B; tcp eq 22;interface Loopback0",
        build_desk(3, " ip routing", " shutdown"),
        build_desk(3, " desc desk 3"),
        build_desk(3, " switchport trunk allowed vlan remove 3720"),
        build_desk(3, " switchport voice vlan 3719"),
        build_desk(3, " switchport voice vlan 10"),
        build_desk(3, " switchport voice vlan 20", " switchport voice vlan 30", vlan=3791),
        "interface Vlan10; ip address 10.10.10.2 255.255.255.0; standby 10 ip 10.10.10.1; standby 10 priority 10",
        "interface Vlan300; standby 300 ip 10.0.0.1; standby 2 ip 10.0.0.2; standby 300 timers msec 250 msec 750",
        "interface Vlan10; standby 10 ip 10.0.0.1; standby 10 preempt; no standby 10",
        "interface Vlan10; standby 10 ip 10.0.0.1; stand 10 ip 10.0.0.2",
        "interface Vlan10; standby 10 ip 10.0.0.1; standby 10 frobnicate 10; standby 10 priority 999",
        f"{PORT}3; description room 3719; switchport access vlan 10",
        f"{PORT}3; description password tulip123",
        f'{PORT}3; description a<b & "c"',
        "interface Ethernet0/1; description printer; switchport access vlan 10; frobnicate printer",
    ],
)
def test_a_later_line_has_the_same_effect_on_blocks_that_were_read_before(later):
    earlier = ("vlan 10", "vlan 20; name phones", build_desk(1), build_desk(2))
    read_text(join(earlier), PROFILE)
    assert_same_as_in_one_piece(join((*earlier, later)))


@pytest.mark.ci
def test_the_release_and_the_type_of_port_decide_too():
    for profile in (PROFILE, Profile("17.9", "ISR"), Profile("15.2", "")):
        for kind in ("GigabitEthernet", "Ethernet"):
            assert_same_as_in_one_piece(
                join(
                    [
                        build_desk(
                            1, " mab", f"{STICKY} 0011.2233.44aa", f"{STICKY.removesuffix(' sticky')} 0011.2233.44bb"
                        ).replace("GigabitEthernet", kind)
                    ]
                ),
                profile,
            )


def test_ports_that_differ_only_in_number_description_and_vlan_are_read_once(lines_read):
    desks = [build_desk(number, vlan=100 + number) for number in range(1, 49)]
    reading = read_text(join(desks), PROFILE)
    parts._read_template.cache_clear()
    read_text(join(desks[5:]), PROFILE)

    assert lines_read.count("switchport mode access") == 1
    port = reading.imported["interfaces"]["ethernets"][47]
    assert (port["id"], port["description"], port["switchport"]["access_vlan"]) == ("1/0/48", "desk 48", 148)


def test_voice_vlans_and_hsrp_groups_of_their_own_are_read_once(lines_read):
    desks = [build_desk(number, f" switchport voice vlan {200 + number}") for number in range(1, 9)]
    gateways = [
        build_gateway(vlan).replace("standby 1", f"standby {vlan} timers msec 250 msec 750; standby {vlan}")
        for vlan in range(2, 10)
    ]
    interfaces = read_text(join([*desks, *gateways]), PROFILE).imported["interfaces"]

    assert sum("voice" in line for line in lines_read) == sum("timers" in line for line in lines_read) == 1
    assert [port["switchport"]["voice_vlan"] for port in interfaces["ethernets"]] == list(range(201, 209))
    assert [vlan["hsrp"]["groups"][0]["group_id"] for vlan in interfaces["vlans"]] == list(range(2, 10))


@pytest.mark.parametrize("more", [f"{PORT}1.10; encapsulation dot1Q 10", " channel-group 1 mode active"])
def test_a_port_with_a_subinterface_or_a_channel_is_read_once(lines_read, more):
    read_text(join([f"{PORT}1; shutdown;{more}", "ip routing"]), PROFILE)
    assert (lines_read.count("shutdown"), lines_read.count("ip routing")) == (1, 1)


@pytest.mark.parametrize(
    "lines",
    [
        " ip ospf authentication-key tulip",
        " ip ospf authentication-key tulip; no ip ospf authentication-key",
        " frobnicate password tulip",
    ],
)
def test_a_part_with_a_secret_is_not_stored_even_as_a_digest(lines, tmp_path):
    read_text(join([f"interface Vlan10;{lines};interface Vlan20;{lines};username noc secret 0 tulip"]), PROFILE)
    assert list(tmp_path.rglob("*.json")) == []


@pytest.mark.ci
def test_no_block_takes_the_first_line_of_another_for_its_own():
    headers = [f"{PORT}1", "vlan 10", "interface Vlan10", "interface Loopback0"]
    headers += [f"{start} A" for start in ("ip access-list standard", "ip access-list extended")]
    headers += [f"object-group {kind} A" for kind in ("network", "service")]
    modes = [(header,) for header in headers]
    modes += [(f"{PORT}1", "service instance 1 ethernet"), ("interface Vlan10", "vrrp 1 address-family ipv4")]
    assert [header for header in headers if not leaves_modes(TypedLine(1, 0, header), modes)] == []
