from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.lab.cli.show import format_as_commands
from tests.support.devices.config.engine import render_configuration


def test_a_community_is_shown_without_its_value():
    configuration = {"snmp_server": {"snmp_communities": [{"name": "amberlantern", "permission": "ro"}]}}
    tree = load_importer("XE").parse(build_xml(render_configuration(configuration), redact=False), Profile())

    assert format_as_commands(tree, Profile()) == ["snmp-server community [redacted] RO"]
