"""The text of an access switch, and the forms in which tools and terminals save it."""

import re

SECRETS = ("$9$4Qx7Lb2mTzR1kE$Jq0", "0822455D0A16", "n0c-reader", "Wl4nPassphrase")
_SHARED = """\
vrf definition Mgmt-vrf
 !
 address-family ipv4
 exit-address-family
!
enable secret 9 $9$4Qx7Lb2mTzR1kE$Jq0
no aaa new-model
switch 1 provision c9300-48p
ip domain name example.net
ip routing
username netops privilege 15 password 7 0822455D0A16
!
vlan 10
 name users
!
vlan 20
 name voice
!
"""
_TAIL = """\
interface TenGigabitEthernet1/1/1
 description uplink
 switchport trunk allowed vlan 10,20
 switchport trunk allowed vlan add 99
 switchport mode trunk
!
interface Vlan1
 no ip address
 shutdown
!
router eigrp 1
 network 198.51.100.0 0.0.0.255
 passive-interface default
 no passive-interface Vlan10
!
access-list 10 permit 192.0.2.0 0.0.0.255
snmp-server community n0c-reader RO 10
wlan staff 1 staff
 security wpa psk set-key ascii 0 Wl4nPassphrase
banner motd ^C
Authorized use only.
end
^C
!
line vty 0 4
 transport input ssh
!
ntp server 192.0.2.123
end
"""


def build_text(name: str = "access-1", *, release: str = "17.15", ports: int = 2, number: int = 1) -> str:
    """Return `show running-config` of a switch. Its `number` gives it its own descriptions and address."""
    desks = "".join(
        f"interface GigabitEthernet1/0/{port}\n description desk {number}.{port}\n switchport access vlan 10\n"
        " switchport mode access\n switchport voice vlan 20\n spanning-tree portfast\n!\n"
        for port in range(1, ports + 1)
    )
    gateway = f"interface Vlan10\n ip address 198.51.100.{number % 250 + 1} 255.255.255.0\n!\n"
    return f"version {release}\n!\nhostname {name}\n!\n{_SHARED}{desks}{gateway}{_TAIL}"


def save_as_oxidized(text: str) -> str:
    """With `remove_secret`, as its model for IOS does."""
    text = re.sub(r"(?m)^(snmp-server community).*", r"\1 <configuration removed>", text)
    text = re.sub(r"(?m)^(.*(?:secret|password|ascii) [0-9]) \S+$", r"\1 <secret hidden>", text)
    return f"! Cisco IOS XE Software, Version 17.15.03\n! Chassis type: C9300-48P\n! VTP: VTP version : 1\n!\n{text}"


def save_as_rancid(text: str) -> str:
    """With FILTER_PWDS=ALL and NOCOMMSTR, as its module for IOS does."""
    text = re.sub(r"(?m)^(snmp-server community) \S+", r"!\1 <removed>", text)
    text = re.sub(r"(?m)^(.* (?:secret|password)) [0-9] \S+$", r"!\1 <removed>", text)
    return f"!RANCID-CONTENT-TYPE: cisco\n!\n!Chassis type: C9300-48P\n!\nconfig-register 0x102\n{text}"


def save_as_terminal_log(text: str, *, pager: str = " --More-- " + "\b" * 9 + " " * 8 + "\b" * 9) -> str:
    """A session with a login, the pager, a syslog message and an older startup configuration."""
    lines = [pager * (number % 7 == 6) + line for number, line in enumerate(text.replace("^C", "\x03").splitlines())]
    lines.insert(12, "*Mar  1 00:01:02.003: %SYS-5-CONFIG_I: Configured from console by netops")
    session = (
        "=~=~=~=~=~= PuTTY log 2026.03.01 09:00:00 =~=~=~=~=~=",
        "login as: netops",
        "sw#show run | include version",
        "version 17.15",
        "sw#show running-config",
        "Building configuration...",
        *lines,
        "sw#show startup-config",
        *text.replace("name users", "name old").splitlines(),
        "sw#exit",
    )
    return "\r\n".join(session)
