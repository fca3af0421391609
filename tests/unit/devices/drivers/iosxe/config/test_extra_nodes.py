"""What a device shows counts before its release number."""

import pytest
from lxml import etree

from gitops_ctl.devices.config.driver import add_declared_nodes
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.importer import IMPORTER
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.snapshot import parse_settings
from gitops_ctl.devices.yang.tables.engine import list_needed_nodes
from tests.support.devices.config.device import CISCO

EXCEPTIONS = "process-id/passive-interface-config"
OSPF = (
    f'<router><router-ospf xmlns="{CISCO}ospf"><ospf><process-id><id>5</id><passive-interface-config><default/>'
    "<disable-interface><Vlan><name>905</name></Vlan></disable-interface></passive-interface-config>"
    "<passive-interface><default>true</default></passive-interface></process-id></ospf></router-ospf></router>"
)
TRUNK = (
    "<interface><GigabitEthernet><name>1/0/1</name><switchport-config><switchport>"
    f'<trunk xmlns="{CISCO}switch"><allowed><vlan-v2><vlan-choices><vlans>10,20</vlans></vlan-choices></vlan-v2></allowed></trunk>'
    "</switchport></switchport-config></GigabitEthernet></interface>"
)
NAT = f'<ip><nat xmlns="{CISCO}nat"><pool><id>OUT</id></pool></nat></ip>'


def show(xml, release):
    return etree.fromstring(f'<native xmlns="{CISCO}native"><version>{release}</version>{xml}</native>')


@pytest.mark.parametrize(
    ("release", "xml", "nodes"),
    [
        ("17.15", OSPF, (EXCEPTIONS,)),
        ("17.16", OSPF, (EXCEPTIONS,)),
        ("17.18", OSPF, ()),
        ("17.12", TRUNK, ("allowed/vlan-v2",)),
        ("17.15", TRUNK, ()),
        ("17.15", NAT, ("ip/nat",)),
        ("26.1", "<ip><domain><name>example.net</name></domain></ip>", ()),
    ],
    ids=["later node", "unknown release", "own node", "later form", "own form", "other platform", "obsolete node"],
)
def test_a_shown_node_extends_the_profile_unless_it_is_obsolete(release, xml, nodes):
    assert Profile(release, "C9000").add_shown_nodes(show(xml, release)).extra_nodes == nodes


def test_an_import_has_the_keys_of_the_shown_nodes_and_needs_only_those_without_another_form():
    running, profile = IMPORTER.read_saved(show(OSPF + TRUNK, "17.12"))

    imported = import_resolvable(IMPORTER.parse(running, profile), profile)

    (process,) = imported.configuration["routing"]["ospf_processes"]
    assert process["passive_interface_default"] is True
    assert [str(item["interface_id"]) for item in process["non_passive_interfaces"]] == ["905"]
    assert "trunk_allowed_vlans" in imported.configuration["interfaces"]["ethernets"][0]["switchport"]
    assert list_needed_nodes(imported.configuration, profile) == [EXCEPTIONS]


def test_an_upgrade_compares_the_same_settings_on_both_releases():
    assert parse_settings(show(OSPF, "17.15")).keys() == parse_settings(show(OSPF, "17.18")).keys()


@pytest.mark.parametrize(("release", "nodes"), [("17.15.4", (EXCEPTIONS,)), ("17.12", ())])
def test_declared_nodes_count_only_for_their_release(release, nodes):
    declared = Profile("17.15", extra_nodes=(EXCEPTIONS, "no/such-node"))

    assert add_declared_nodes(Profile(release), declared).extra_nodes == nodes
