"""The `show running-config` of access switches as a campus has them: with 802.1X, QoS, ACLs and 300 VLANs.

A closet has two stack members and about 2,500 lines. Each fifth switch is a stack of four, with about 3,900. Switches
share their policies and VLANs. Each has its own address and descriptions, and its own order of the roles of its ports.
"""

import random
from collections.abc import Iterator

VLANS = range(1000, 1300)
MANAGEMENT_VLAN = VLANS[-1]
GATEWAY = "10.0.0.1"
SECRETS = ("$9$Zt5Qw1Ne8Rk3Lp$Vb7", "13061E010803")
_PORTS = range(1, 49)
_CLASSES = {"VOICE": "ef", "VIDEO": "af41", "SIGNALING": "cs3", "BUSINESS": "af21", "BULK": "af11", "SCAVENGER": "cs1"}
_ACL_COUNT = 6
_ACL_ENTRIES = 19

_LOGINS = f"""\
service timestamps log datetime msec
service password-encryption
enable secret 9 {SECRETS[0]}
aaa new-model
aaa group server radius NAC
 server name nac-1
 server name nac-2
aaa authentication login default local
aaa authentication dot1x default group NAC
aaa authorization exec default local
aaa authorization network default group NAC
ip domain name example.net
ip dhcp snooping
dot1x system-auth-control
spanning-tree mode rapid-pvst
"""
_SERVICES = f"""\
ip default-gateway {GATEWAY}
logging host 192.0.2.14
radius server nac-1
 address ipv4 192.0.2.31 auth-port 1812 acct-port 1813
 key 7 {SECRETS[1]}
radius server nac-2
 address ipv4 192.0.2.32 auth-port 1812 acct-port 1813
 key 7 {SECRETS[1]}
line vty 0 4
 transport input ssh
ntp server 192.0.2.123
end
"""
_AUTHENTICATED = (
    "authentication periodic",
    "authentication port-control auto",
    "mab",
    "dot1x pae authenticator",
    "dot1x timeout tx-period 7",
)
_EDGE = ("storm-control broadcast level 1.00", "spanning-tree portfast", "spanning-tree bpduguard enable")
_ROLES = {
    "desk": (f"switchport voice vlan {VLANS[0]}", *_AUTHENTICATED, *_EDGE, "service-policy input EDGE-IN"),
    "printer": ("ip access-group ZONE-0 in", *_AUTHENTICATED, *_EDGE, "service-policy input EDGE-IN"),
    "camera": ("ip access-group ZONE-1 in", "load-interval 30", *_AUTHENTICATED, *_EDGE),
    "spare": ("shutdown", *_AUTHENTICATED, *_EDGE),
}
_ROLE_WEIGHTS = (12, 1, 1, 2)


def count_members(number: int) -> int:
    return 4 if number % 5 == 4 else 2


def build_text(number: int, *, release: str = "17.15") -> str:
    """Return the configuration of the switch `sw<number>`. Its uplink is TenGigabitEthernet1/1/1."""
    vlans = (f"vlan {vlan}\n name zone-{vlan}\n!" for vlan in VLANS)
    middle = "\n".join((*vlans, *_list_qos(), *_list_interfaces(number), *_list_access_lists()))
    return f"version {release}\nhostname sw{number}\n{_LOGINS}{middle}\n{_SERVICES}"


def _list_qos() -> Iterator[str]:
    for name, dscp in _CLASSES.items():
        yield f"class-map match-any {name}\n match dscp {dscp}"
    yield "policy-map EDGE-IN"
    for name, dscp in _CLASSES.items():
        yield f" class {name}\n  set dscp {dscp}"


def _list_interfaces(number: int) -> Iterator[str]:
    chance = random.Random(number)
    own_vlans = chance.sample(VLANS[1:-1], 6)
    for member in range(1, count_members(number) + 1):
        for port, role in zip(_PORTS, chance.choices(list(_ROLES), _ROLE_WEIGHTS, k=len(_PORTS)), strict=True):
            yield f"interface GigabitEthernet{member}/0/{port}"
            yield f" description {role} {number}.{member}.{port}"
            yield f" switchport access vlan {chance.choice(own_vlans)}\n switchport mode access"
            yield from (f" {line}" for line in _ROLES[role])
            yield "!"

    yield "interface TenGigabitEthernet1/1/1\n description uplink"
    yield f" switchport trunk allowed vlan {VLANS[0]}-{VLANS[-1]}\n switchport mode trunk\n ip dhcp snooping trust\n!"
    yield f"interface Vlan{MANAGEMENT_VLAN}\n ip address 10.0.{number // 250}.{number % 250 + 2} 255.255.0.0\n!"


def _list_access_lists() -> Iterator[str]:
    for zone in range(_ACL_COUNT):
        yield f"ip access-list extended ZONE-{zone}"
        for entry in range(1, _ACL_ENTRIES + 1):
            yield f" {entry * 10} permit tcp any host 10.{100 + zone}.0.{entry} eq {8000 + entry}"
