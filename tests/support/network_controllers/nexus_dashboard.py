"""A fabric of a vPC pair and a border switch on the Nexus Dashboard simulator, and `vxlan` data that matches it."""

import json
from pathlib import Path
from typing import Any

import yaml

from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import NexusDashboardSimulator, build_switch

_SECTIONS = """
fabric: {name: east, type: VXLAN_EVPN}
global:
  ibgp:
    bgp_asn: 65001
    anycast_gateway_mac: 20:20:00:00:00:AA
    layer2_vni_range: {from: 30000, to: 49000}
    dns_servers: [{ip_address: 192.0.2.53, vrf: management}, {ip_address: 192.0.2.54, vrf: management}]
    netflow: {enable: true, exporter: [{name: flows, ip_address: 192.0.2.55, source_interface: eth1/11, udp_port: 2055}]}
underlay:
  general: {routing_protocol: ospf, replication_mode: multicast}
  isis: {overload_bit: true, overload_bit_elapsed_time: 60}
topology:
  switches:
    - name: leaf-1
      serial_number: EAST1
      role: leaf
      management: {management_ipv4_address: 192.0.2.1}
      interfaces:
        - {name: eth1/5, mode: trunk, speed: auto, trunk_allowed_vlans: [{from: 10, to: 15}, {from: 16}]}
        - {name: Port-Channel10, mode: access, vpc_id: 7, access_vlan: 30, members: [eth1/6, eth1/7]}
    - {name: leaf-2, serial_number: EAST2, role: leaf}
    - name: leaf-3
      serial_number: EAST3
      role: border_gateway
      interfaces: [{name: Ethernet1/8.2, mode: routed_sub, dot1q_id: 2, ipv6_address: "2001:DB8:0::1/64"}]
  vpc_peers:
    - {peer1: leaf-1, peer2: leaf-2, domain_id: 1, fabric_peering: false, peer1_peerlink_interfaces: [{name: e1/3}]}
  fabric_links:
    - {source_device: leaf-1, source_interface: e1/3, dest_device: leaf-2, dest_interface: e1/4, source_description: near}
  edge_connections:
    - source_device: leaf-3
      source_interface: Ethernet1/9
      dest_device: core
      dest_fabric: wan
      local_ip: 198.51.100.1/30
      bgp_section: {neighbor_asn: 65100}
policy:
  policies: [{name: lab banner, template_name: switch_freeform, template_vars: {CONF: "  feature bash\\n"}}]
  groups: [{name: leaves, priority: 500, policies: [{name: lab banner, priority: 400}]}]
  switches: [{name: leaf-2, groups: [leaves]}]
overlay:
  vrfs:
    - {name: blue, vrf_id: 150001, vlan_id: 2001, vrf_description: tenant-one, vrf_attach_group: all}
    - {name: red, vrf_attach_group: border}
  vrf_attach_groups:
    - {name: all, switches: [{hostname: 192.0.2.1}, {hostname: leaf-2}, {hostname: leaf-3}]}
    - {name: border, switches: [{hostname: leaf-3, loopback_id: 7, loopback_ipv4: 203.0.113.7}]}
  networks:
    - name: web
      vrf_name: blue
      net_id: 130001
      vlan_id: 2301
      gw_ip_address: 203.0.113.129/25
      dhcp_servers: [{ip_address: 192.0.2.67, vrf: default}]
      network_attach_group: servers
    - {name: storage, vrf_name: red, network_attach_group: border}
  network_attach_groups:
    - {name: servers, switches: [{hostname: leaf-1, ports: [eth1/13, eth1/14]}, {hostname: leaf-2}]}
    - {name: border, switches: [{hostname: leaf-3}]}
"""
_EXPORTER = {"EXPORTER_NAME": "flows", "IP": "192.0.2.55", "VRF": "", "SRC_IF_NAME": "Ethernet1/11", "UDP_PORT": 2055}
_SETTINGS = {
    "BGP_AS": "65001",
    "ANYCAST_GW_MAC": "2020.0000.00aa",
    "L2_SEGMENT_ID_RANGE": "30000-49000",
    "DNS_SERVER_IP_LIST": "192.0.2.53,192.0.2.54",
    "DNS_SERVER_VRF": "management",
    "ENABLE_NETFLOW": "true",
    "NETFLOW_EXPORTER_LIST": json.dumps({"NETFLOW_EXPORTER_LIST": [_EXPORTER]}),
    "LINK_STATE_ROUTING": "ospf",
    "ISIS_OVERLOAD_ENABLE": "",
    "ISIS_OVERLOAD_ELAPSE_TIME": "",
}


def build_sections() -> Any:
    return yaml.safe_load(_SECTIONS)


def _build_interface(policy: str, serial: str, name: str, **members: str) -> dict[str, Any]:
    return {"policy": policy, "serialNumber": serial, "ifName": name, "nvPairs": members}


def make_simulator(directory: Path) -> NexusDashboardSimulator:
    """Two fabrics in a group, of which one takes two pages. `east` is as in the data, without VRFs and networks."""
    simulator = NexusDashboardSimulator(directory)
    simulator.page_limit = 2
    simulator.fabrics = {
        "east": [build_switch(f"EAST{number}", f"leaf-{number}", f"192.0.2.{number}") for number in (1, 2, 3)],
        "west": [build_switch("WEST1", "edge", "192.0.2.9", model="C8300-1N1S-6T")],
    }
    simulator.fabrics["east"][2]["switchRole"] = "border gateway"
    simulator.fabric_groups = {"all": ["east", "west"]}
    east = simulator.configuration.get_fabric("east")
    east.settings |= _SETTINGS
    east.peers = [("EAST2", "EAST1")]
    channel = {"PEER2_PCID": "10", "PEER2_ACCESS_VLAN": "30", "PEER2_MEMBER_INTERFACES": "e1/6-7", "PEER1_PCID": "11"}
    east.interfaces = [
        _build_interface("int_trunk_host", "EAST1", "Ethernet1/5", SPEED="Auto", ALLOWED_VLANS="10-16"),
        _build_interface("int_vpc_access_host", "EAST2~EAST1", "vpc7", **channel),
        _build_interface("int_subif", "EAST3", "Ethernet1/8.2", VLAN="2", IPv6="2001:db8::1", IPv6_PREFIX="64"),
    ]
    east.links = [
        {
            "sw1-info": {"sw-serial-number": "EAST2", "if-name": "Ethernet1/4"},
            "sw2-info": {"sw-serial-number": "EAST1", "if-name": "ethernet1/3"},
            "nvPairs": {"PEER1_DESC": "far", "PEER2_DESC": "near"},
        }
    ]
    session = {"BGP_TEMPLATE_NAME": "east-wan-IPV4-EBGP", "INTF_NAME": "Ethernet1/9", "IP_MASK": "198.51.100.1/30"}
    east.policies = [
        {"serialNumber": "EAST3", "nvPairs": {"TEMPLATE_NAME": "east-wan-IPV4-EBGP", "NEIGHBOR_ASN": "65100"}},
        {
            "serialNumber": "EAST3",
            "nvPairs": session,
            "description": "nace_ebgp_underlay_dci_template_leaf-3_Ethernet1/9_core",
        },
        {
            "serialNumber": "EAST2",
            "description": "nac_lab_banner",
            "templateName": "switch_freeform",
            "priority": 400,
            "nvPairs": {"CONF": "feature bash"},
        },
    ]
    return simulator
