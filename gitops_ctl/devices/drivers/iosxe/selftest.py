"""What `gitops-ctl selftest` may write to IOS-XE.

`--tables` leaves out logins, lines, AAA, crypto, ports, VLANs, spanning tree, VTP, licences, the stack, the clock and
applets. They carry the access to a device, are kept outside of its configuration, or act as soon as they are entered.
"""

from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.selftest import CLOSED_LIST, SelftestGuide, build_shut_loopback
from gitops_ctl.devices.yang.tree import ConfigNode

_TABLES: Final = (
    "access_lists",
    "banner",
    "bfd",
    "bridge_domains",
    "cdp",
    "community_lists",
    "device_sensor",
    "dhcp_pools",
    "evpn",
    "evpn_profile",
    "flow",
    "interfaces.loopbacks",
    "interfaces.tunnels",
    "ipv6_dhcp_pools",
    "ipv6_local_pools",
    "ipv6_prefix_lists",
    "key_chains",
    "l2_vfi",
    "lldp",
    "logging",
    "msdp",
    "object_groups_fqdn",
    "object_groups_network",
    "object_groups_service",
    "policy",
    "prefix_lists",
    "route_maps",
    "routing",
    "service_templates",
    "snmp_server",
    "templates",
    "vrfs",
)
_LEFT_OUT: Final = (
    "logging.file_",
    "logging.persistent_",
    "snmp_server.hosts",
    "snmp_server.snmp_communities",
    "snmp_server.system_shutdown",
    "snmp_server.users",
)
_WEB_RULE: Final[JsonObject] = {
    "sequence": 10,
    "action": "permit",
    "protocol": "tcp",
    "source": {"any": True},
    "destination": {"any": True, "port_type": "equal", "port": 80},
}
_CLASSFUL_NETWORK: Final = {"ipv4_unicast": {"networks": [{"network": "203.0.113.0", "mask": "255.255.255.0"}]}}


def _build_cut(_running: ConfigNode) -> JsonObject:
    closed: JsonObject = {"name": CLOSED_LIST, "entries": [{"sequence": 10, "action": "deny", "any": True}]}
    return {"access_lists": {"standard": [closed]}, "system": {"netconf_access_list": CLOSED_LIST}}


GUIDE: Final = SelftestGuide(
    build_loopback=build_shut_loopback,
    build_cut=_build_cut,
    tables=_TABLES,
    left_out=_LEFT_OUT,
    # Numbers refer to the pull requests of https://github.com/CiscoDevNet/terraform-provider-iosxe.
    samples=(
        {"banner": {"motd": "first line\nsecond line"}},  # 420
        {"access_lists": {"extended": [{"name": "sample", "entries": [_WEB_RULE]}]}},  # 613
        # https://github.com/ansible/ansible/issues/59083
        {"routing": {"bgp": {"as_number": 10, "address_family": _CLASSFUL_NETWORK}}},
    ),
    prerequisites=Path(__file__).with_name("row_prerequisites.yaml"),
)
