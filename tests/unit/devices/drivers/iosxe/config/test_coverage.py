"""The share of a configuration that an import covers, and the lines that it leaves out."""

import pytest
from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.importer import IMPORTER, measure_coverage
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage

PROFILE = Profile("17.15", "C9000")
SWITCH = f'xmlns="{NAMESPACE_PREFIX}switch"'


def measure(body: str) -> ImportCoverage:
    native = etree.fromstring(f'<data><native xmlns="{NAMESPACE_PREFIX}native">{body}</native></data>')[0]
    return measure_coverage(native, import_resolvable(parse_native(native, None, PROFILE), PROFILE).unmapped, PROFILE)


def build_port(name: str, body: str) -> str:
    return f"<GigabitEthernet><name>{name}</name>{body}</GigabitEthernet>"


def test_leaves_are_counted_and_ports_with_the_same_lines_appear_once() -> None:
    ports = "".join(build_port(f"1/0/{n}", "<rmon><enabled>false</enabled></rmon>") for n in range(1, 6))
    group = "<Multilink><name>0</name><shutdown/></Multilink>"
    coverage = measure(f"<version>17.15</version><hostname>a</hostname><avb/><interface>{ports}{group}</interface>")
    assert (coverage.leaves, coverage.imported, coverage.percent) == (15, 7, 46)
    assert coverage.lines == (
        "avb",
        "interface GigabitEthernet1/0/1, GigabitEthernet1/0/2, GigabitEthernet1/0/3 and 2 more",
        " rmon enabled false",
        "interface Multilink0",
        " shutdown",
    )


def test_a_range_of_vlans_counts_as_the_device_sent_it() -> None:
    entry = f'<vlan xmlns="{NAMESPACE_PREFIX}spanning-tree"><id>1-100</id><priority>4096</priority><max-age>9</max-age>'
    coverage = measure(f"<spanning-tree>{entry}</vlan></spanning-tree>")
    assert (coverage.leaves, coverage.imported, coverage.lines) == (3, 2, ("spanning-tree vlan 1-100 max-age 9",))


def test_a_second_node_counts_only_if_its_own_entry_has_that_value_in_the_data() -> None:
    def build_access(vlan: int) -> str:
        return f"<switchport><access {SWITCH}><vlan><vlan>{vlan}</vlan></vlan></access></switchport>"

    current = f"<switchport-config>{build_access(10)}</switchport-config>"
    current += "<switchport-conf><switchport>true</switchport></switchport-conf>"
    ports = [current + build_access(10), current + build_access(20), build_access(10)]
    coverage = measure(f"<interface>{''.join(build_port(f'1/0/{n}', p) for n, p in enumerate(ports, 1))}</interface>")
    assert coverage.repeated == 1
    assert coverage.lines == (
        "interface GigabitEthernet1/0/2",
        " switchport access vlan 20",
        "interface GigabitEthernet1/0/3",
        " switchport access vlan 10",
    )


def test_a_default_that_only_a_deprecated_leaf_shows_is_imported_if_that_changes_nothing() -> None:
    server = "<server-list><ip-address>192.0.2.1</ip-address><burst>false</burst><iburst>true</iburst></server-list>"
    body = f'<ip><ssh><version>2</version></ssh></ip><ntp><server xmlns="{NAMESPACE_PREFIX}ntp">{server}</server></ntp>'
    native = etree.fromstring(f'<native xmlns="{NAMESPACE_PREFIX}native">{body}</native>')
    ntp = {"servers": [{"ip": "192.0.2.1", "burst": False}]}
    imported = import_resolvable(parse_native(native, None, PROFILE), PROFILE)
    assert imported.configuration == {"ntp": ntp, "system": {"ssh": {"version": "2"}}}
    assert measure(body).lines == ("ntp server 192.0.2.1 iburst",)
    old = Profile("17.9", "C9000")  # where the new leaf has no default
    assert import_resolvable(parse_native(native, None, old), old).configuration == {"ntp": ntp}


@pytest.mark.parametrize(
    ("ftp", "is_passive"), [("<passive/>", True), ("<passive/><passive-enable>false</passive-enable>", False)]
)
def test_an_older_node_is_imported_while_its_successor_has_its_default(ftp: str, is_passive: bool) -> None:
    profile = Profile("17.9", "C8000V")
    ip = f"<ip><ftp>{ftp}</ftp><multicast><route-limit>5</route-limit></multicast></ip>"
    native = etree.fromstring(f'<native xmlns="{NAMESPACE_PREFIX}native">{ip}</native>')
    imported = import_resolvable(IMPORTER.parse(native, profile), profile)
    assert imported.configuration == {"system": {"ip_ftp_passive": is_passive}}


def test_a_probe_is_imported_beside_the_defaults_of_its_history() -> None:
    echo = (
        "<icmp-echo><destination>192.0.2.1</destination><history><buckets-kept>15</buckets-kept></history></icmp-echo>"
    )
    coverage = measure(f'<ip><sla xmlns="{NAMESPACE_PREFIX}sla"><entry><number>1</number>{echo}</entry></sla></ip>')
    assert (coverage.leaves, coverage.imported) == (3, 2)


@pytest.mark.parametrize(
    "body",
    [
        "<ldap><password><secret>hunter2</secret></password></ldap>",
        "<standby><authentication><word>hunter2</word></authentication></standby>",
        "<snmp-server><old><name>hunter2</name><RO/></old></snmp-server>",
        "<kron><cli>username backup password hunter2</cli></kron>",
        "<kron><url>ftp://backup:hunter2@192.0.2.1/</url></kron>",
    ],
)
def test_no_line_shows_a_secret(body: str) -> None:
    (line,) = measure(body).lines
    assert REDACTED in line
    assert "hunter2" not in line
