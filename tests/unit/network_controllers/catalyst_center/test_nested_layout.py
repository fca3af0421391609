"""The nested layout of Cisco's module 0.6 declares the same entries as the flat one."""

import pytest

from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.validation.project import load_controller_project
from tests.support.network_controllers.catalyst_center import edit, parse

MODULE = """module "catalyst_center" {
  source           = "netascode/nac-catalystcenter/catalystcenter"
  version          = "0.6.0"
  yaml_directories = ["data/"]
}
"""
NESTED = """catalyst_center:
  sites:
    global:
      network_settings:
        timezone: GMT
        network: [{name: branch, ntp_servers: [192.0.2.123]}]
        ip_pools:
          - {name: town, ip_pool_cidr: 10.8.0.0/16}
          - {name: town-v6, ipv6: {subnet: "2001:db8::", prefix: 48}}
        device_credentials:
          cli_credentials: [{name: operator, username: operator, password: !env CLI, password_version: 2}]
    areas:
      - name: North
        network_settings: {network: branch, dhcp_servers: [192.0.2.67], telemetry: {syslog_servers: [192.0.2.14]}}
        areas:
          - name: Town
            buildings:
              - name: Hall
                country: Norway
                address: 1 Example Road
                floors: [{name: Ground, floor_number: 0}]
                network_settings:
                  network_aaa: {server_type: AAA, protocol: RADIUS, primary_ip: 192.0.2.49}
                  ip_pools_reservations:
                    - {name: desks, global_pool: town, subnet: 10.8.1.0, prefix_length: 24,
                       ipv6_global_pool: town-v6, ipv6_subnet: "2001:db8:0:1::", ipv6_prefix_length: 64}
  design:
    network_profiles: {switching: [{name: switches, sites: [Global/North]}]}
  cli_templates:
    projects: [{name: campus}]
  fabric:
    authentication_templates: [{name: Open Authentication, wake_on_lan: true}]
    fabric_sites:
      - name: Global/North
        fabric_devices:
          - name: border
            fabric_roles: [BORDER_NODE, CONTROL_PLANE_NODE]
            border_types: [LAYER_3]
            l3_handoffs:
              - {ip_transit_name: core, interfaces: [{name: Gi1/0/1, virtual_networks: [{name: Staff, vlan: 100}]}]}
          - name: edge
            fabric_roles: [EDGE_NODE]
            port_assignments:
              interfaces: [{interface_name: Gi1/0/7, connected_device_type: USER_DEVICE}]
              port_channels: [{interface_names: [Gi1/0/8], connected_device_type: TRUNK, protocol: LACP}]
  inventory:
    devices:
      - {name: border, state: PROVISION, site: Global/North/Town/Hall}
      - {name: edge, state: PROVISION, site: Global/North/Town/Hall}
"""
FLAT = """catalyst_center:
  sites:
    global: {network_settings: {network: root}}
    areas:
      - {name: North, network_settings: {network: north, telemetry: north}}
      - {name: Town, parent_name: Global/North}
    buildings:
      - {name: Hall, parent_name: Global/North/Town, country: Norway, address: 1 Example Road,
         network_settings: {aaa_servers: hall}, ip_pools_reservations: [desks]}
    floors: [{name: Ground, parent_name: Global/North/Town/Hall, floor_number: 0}]
  network_settings:
    network: [{name: root, timezone: GMT}, {name: north, ntp_servers: [192.0.2.123], dhcp_servers: [192.0.2.67]}]
    telemetry: [{name: north, syslog_servers: [192.0.2.14]}]
    aaa_servers: [{name: hall, network_aaa: {server_type: AAA, protocol: RADIUS, primary_ip: 192.0.2.49}}]
    ip_pools:
      - {name: town, ip_pool_cidr: 10.8.0.0/16, ip_pools_reservations: [{name: desks, subnet: 10.8.1.0, prefix_length: 24}]}
      - {name: town-v6, ip_pool_cidr: "2001:db8::/48", ip_address_space: IPv6,
         ip_pools_reservations: [{name: desks, subnet: "2001:db8:0:1::", prefix_length: 64}]}
    device_credentials: {cli_credentials: [{name: operator, username: operator, password: !env CLI}]}
  network_profiles: {switching: [{name: switches, sites: [Global/North]}]}
  templates: {projects: [{name: campus}]}
  authentication_templates: [{name: Open Authentication, wake_on_lan: true}]
  fabric:
    fabric_sites: [{name: Global/North}]
    border_devices:
      - name: border
        border_types: [LAYER_3]
        l3_handoffs: [{name: core, interfaces: [{name: Gi1/0/1, virtual_networks: [{name: Staff, vlan: 100}]}]}]
  inventory:
    devices:
      - {name: border, state: PROVISION, site: Global/North/Town/Hall, fabric_site: Global/North,
         fabric_roles: [BORDER_NODE, CONTROL_PLANE_NODE]}
      - {name: edge, state: PROVISION, site: Global/North/Town/Hall, fabric_site: Global/North, fabric_roles: [EDGE_NODE],
         port_assignments: [{interface_name: Gi1/0/7, connected_device_type: USER_DEVICE}],
         port_channels: [{interface_names: [Gi1/0/8], connected_device_type: TRUNK, protocol: LACP}]}
"""


def load(directory, text):
    (directory / "data").mkdir(parents=True)
    (directory / "data" / "main.nac.yaml").write_text(text)
    (directory / "main.tf").write_text(MODULE)
    return load_controller_project(DirectoryFiles(directory), "", "catalyst_center", ADAPTERS)


def list_entries(project):
    document = project.document
    intent = parse(edit(dict(document.sections), {secret.pointer: secret.key for secret in document.secrets}))
    assert (intent.problems, intent.unsupported) == ([], [])
    return {entry.key: (entry.values, set(entry.needs)) for entry in intent.entries}


def test_both_layouts_declare_the_same_entries(tmp_path):
    nested, flat = load(tmp_path / "nested", NESTED), load(tmp_path / "flat", FLAT)
    assert list_entries(nested) == list_entries(flat)
    assert (nested.model.version, flat.document.problems) == ("0.6.0", ())
    # The profile that only lends its keys, and the version of the password.
    assert [(item.severity, item.line) for item in nested.document.problems] == [("warning", 6), ("warning", 11)]


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        ("global_pool: town,", "global_pool: village,", 25),
        ("- name: edge\n", "- name: edge-9\n", 41),
        ("floor_number: 0", "floor_number: low", 21),
        ("[192.0.2.67]", "192.0.2.67", 14),
        ("vlan: 100", "vlan: many", 40),
    ],
)
def test_a_mistake_is_one_error_at_its_line_of_the_nested_data(tmp_path, old, new, line):
    problems = load(tmp_path, NESTED.replace(old, new)).document.problems
    assert [item.line for item in problems if item.is_error] == [line]
