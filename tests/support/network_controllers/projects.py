"""A small project for each product, laid out as its own tool has it, with one edit that changes a value."""

import shutil
from dataclasses import dataclass
from pathlib import Path

_ROOT = Path(__file__).parents[3]
ANSIBLE = {
    "inventory.yaml": "all:\n  children:\n    fabrics:\n      hosts:\n        east: {}\n",
    "requirements.yaml": "collections:\n  - name: cisco.nac_dc_vxlan\n",
    "deploy.yaml": "- name: Deploy the fabric\n  hosts: east\n  roles: [cisco.nac_dc_vxlan.dtc.create]\n",
    "group_vars/fabrics/login.yaml": "ansible_user: automation\n",
    "schema/schema.yaml": "vxlan: include('vxlan')\n---\nvxlan:\n  fabric: any()\n",
    "defaults/defaults.yaml": "defaults:\n  vxlan:\n    underlay: {general: {replication_mode: multicast}}\n",
    "host_vars/east/fabric.nac.yaml": """\
vxlan:
  fabric: {name: east, type: VXLAN_EVPN}
  global: {ibgp: {bgp_asn: 65001, dns_servers: [{ip_address: 192.0.2.53, vrf: management}]}}
  topology:
    switches:
      - {name: leaf-1, serial_number: EAST1, role: leaf, management: {management_ipv4_address: 192.0.2.1}}
  overlay:
    vrfs: [{name: blue, vrf_id: 150001, vlan_id: 2001, vrf_description: tenant-one, vrf_attach_group: all}]
    vrf_attach_groups: [{name: all, switches: [{hostname: leaf-1}]}]
""",
}


@dataclass(frozen=True)
class ExampleProject:
    """`source` is a directory to copy, or the files by path. Replacing `old` by `new` in `file` changes one value."""

    source: Path | dict[str, str]
    file: str
    old: str
    new: str

    def write(self, directory: Path) -> None:
        if isinstance(self.source, Path):
            shutil.copytree(self.source, directory, dirs_exist_ok=True)
            return
        for name, text in self.source.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(text)


PROJECTS = {
    "catalyst-center": ExampleProject(
        _ROOT / "examples-repo/catalyst-center", "data/ip_pools.nac.yaml", "192.0.2.53", "192.0.2.99"
    ),
    "sdwan": ExampleProject(
        Path(__file__).with_name("sdwan_project"), "data/profiles.nac.yaml", "Europe/Oslo", "Europe/Rome"
    ),
    "nexus-dashboard": ExampleProject(ANSIBLE, "host_vars/east/fabric.nac.yaml", "tenant-one", "tenant-two"),
}
