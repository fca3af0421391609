"""The sections `fabric`, `global` and `underlay`, which are compared with the members of the fabric's template.

The members are those of `roles/dtc/common/templates/ndfc_fabric` in https://github.com/netascode/ansible-dc-vxlan.
"""

from collections.abc import Collection
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.network_controllers.adapters.fields import read_mapping, to_host, to_text
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, Key, Observed
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import (
    ItemList,
    SettingTable,
    TemplateSetting,
    UnusedSetting,
    decode_table,
    read_table,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.fabric import Fabric
from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import (
    to_flag,
    to_interface,
    to_ip,
    to_isis_area,
    to_keyword,
    to_lines,
    to_mac,
    to_number,
    to_prefixes,
    to_ranges,
    to_segment,
)

_TEMPLATES: Final = {
    "VXLAN_EVPN": "Easy_Fabric",
    "eBGP_VXLAN": "Easy_Fabric_eBGP",
    "MSD": "MSD_Fabric",
    "MCFG": "MSD_Fabric",
    "External": "External_Fabric",
    "ISN": "External_Fabric",
}
_V4: Final = "UNDERLAY_IS_V6=false"
_V6: Final = "UNDERLAY_IS_V6=true"
_AUTO: Final = "STATIC_UNDERLAY_IP_ALLOC=false"
_ISIS: Final = "LINK_STATE_ROUTING=is-is"
_MULTICAST: Final = "REPLICATION_MODE=multicast"
_BIDIR: Final = f"{_MULTICAST} RP_MODE=bidir"
_BFD: Final = "BFD_ENABLE=true"
_DHCP: Final = "DHCP_ENABLE=true"
_NETFLOW: Final = "ENABLE_NETFLOW=true"


def _to_template(value: JsonValue) -> str:
    if not isinstance(value, str) or value not in _TEMPLATES:
        raise ValueError(f"one of {', '.join(_TEMPLATES)}")
    return _TEMPLATES[value]


def _build_servers(prefix: str, **columns: TemplateSetting) -> ItemList:
    address = TemplateSetting(f"{prefix}_SERVER_IP_LIST", to_host)
    vrf = TemplateSetting(f"{prefix}_SERVER_VRF", to_text)
    return ItemList({"ip_address": address, "vrf": vrf, **columns})


def _build_authentication(prefix: str, **numbers: str) -> SettingTable:
    when = f"{prefix}_AUTH_ENABLE=true"
    return {
        "authentication_enable": TemplateSetting(f"{prefix}_AUTH_ENABLE", to_flag),
        "authentication_key": TemplateSetting(f"{prefix}_AUTH_KEY", to_text, when=when),
        **{f"authentication_{name}": TemplateSetting(member, to_number, when=when) for name, member in numbers.items()},
    }


_FREEFORM: Final = {
    "aaa": "AAA_SERVER_CONF",
    "banner": "BANNER",
    "intra_fabric_link": "EXTRA_CONF_INTRA_LINKS",
    "spine_ibgp_peer_template": "IBGP_PEER_TEMPLATE",
    "leaf_ibgp_peer_template": "IBGP_PEER_TEMPLATE_LEAF",
    **{f"{role}_pre_interface": f"preInterfaceConfig{role.title()}" for role in ("spine", "leaf", "tor")},
    **{f"{role}_post_interface": f"EXTRA_CONF_{role.upper()}" for role in ("spine", "leaf", "tor")},
}
_NETFLOW_TABLE: Final[SettingTable] = {
    "enable": TemplateSetting("ENABLE_NETFLOW", to_flag),
    "exporter": ItemList(
        {
            "name": TemplateSetting("EXPORTER_NAME", to_text),
            "ip_address": TemplateSetting("IP", to_ip),
            "vrf": TemplateSetting("VRF", to_text),
            "source_interface": TemplateSetting("SRC_IF_NAME", to_interface),
            "udp_port": TemplateSetting("UDP_PORT", to_number),
        },
        "NETFLOW_EXPORTER_LIST",
        when=_NETFLOW,
    ),
    "record": ItemList(
        {
            "name": TemplateSetting("RECORD_NAME", to_text),
            "template": TemplateSetting("RECORD_TEMPLATE", to_text),
            "layer2": TemplateSetting("LAYER2_RECORD", to_flag),
        },
        "NETFLOW_RECORD_LIST",
        when=_NETFLOW,
    ),
    "monitor": ItemList(
        {
            "name": TemplateSetting("MONITOR_NAME", to_text),
            "record": TemplateSetting("RECORD_NAME", to_text),
            "exporter1": TemplateSetting("EXPORTER1", to_text),
            "exporter2": TemplateSetting("EXPORTER2", to_text),
        },
        "NETFLOW_MONITOR_LIST",
        when=_NETFLOW,
    ),
}
_GLOBAL: Final[SettingTable] = {
    "auth_proto": UnusedSetting("", to_keyword, cause="it serves only the discovery of a new switch"),
    "bgp_asn": TemplateSetting("BGP_AS", to_text),
    "route_reflectors": TemplateSetting("RR_COUNT", to_number),
    "anycast_gateway_mac": TemplateSetting("ANYCAST_GW_MAC", to_mac),
    "overlay_mode": TemplateSetting("OVERLAY_MODE", to_keyword),
    "multisite_site_id": TemplateSetting("SITE_ID", to_text),
    "enable_l3_vni_no_vlan": TemplateSetting("ENABLE_L3VNI_NO_VLAN", to_flag),
    "tcam_allocation": TemplateSetting("TCAM_ALLOCATION", to_flag),
    "snmp_server_host_trap": TemplateSetting("SNMP_SERVER_HOST_TRAP", to_flag),
    "enable_nxapi_https": TemplateSetting("ENABLE_NXAPI", to_flag),
    "nxapi_https_port": TemplateSetting("NXAPI_HTTPS_PORT", to_number, when="ENABLE_NXAPI=true"),
    "enable_nxapi_http": TemplateSetting("ENABLE_NXAPI_HTTP", to_flag, when="ENABLE_NXAPI=true"),
    "nxapi_http_port": TemplateSetting("NXAPI_HTTP_PORT", to_number, when="ENABLE_NXAPI_HTTP=true"),
    "layer2_vni_range": TemplateSetting("L2_SEGMENT_ID_RANGE", to_ranges),
    "layer3_vni_range": TemplateSetting("L3_PARTITION_ID_RANGE", to_ranges),
    "layer2_vlan_range": TemplateSetting("NETWORK_VLAN_RANGE", to_ranges),
    "layer3_vlan_range": TemplateSetting("VRF_VLAN_RANGE", to_ranges),
    "dns_servers": _build_servers("DNS"),
    "ntp_servers": _build_servers("NTP"),
    "syslog_servers": _build_servers("SYSLOG", severity=TemplateSetting("SYSLOG_SEV", to_number)),
    "netflow": _NETFLOW_TABLE,
    "vpc": {
        "peer_link_vlan": TemplateSetting("VPC_PEER_LINK_VLAN", to_number),
        "peer_keep_alive": TemplateSetting("VPC_PEER_KEEP_ALIVE_OPTION", to_keyword),
        "auto_recovery_time": TemplateSetting("VPC_AUTO_RECOVERY_TIME", to_number),
        "delay_restore_time": TemplateSetting("VPC_DELAY_RESTORE", to_number),
        "peer_link_port_channel_id": TemplateSetting("VPC_PEER_LINK_PO", to_number),
        "ipv6_nd_sync": TemplateSetting("VPC_ENABLE_IPv6_ND_SYNC", to_flag),
        "advertise_pip": TemplateSetting("ADVERTISE_PIP_BGP", to_flag),
        "advertise_pip_border_only": TemplateSetting(
            "ADVERTISE_PIP_ON_BORDER", to_flag, when="ADVERTISE_PIP_BGP=false"
        ),
        "advertise_pip_border_gateway": TemplateSetting("ANYCAST_BGW_ADVERTISE_PIP", to_flag),
        "domain_id_range": TemplateSetting("VPC_DOMAIN_ID_RANGE", to_ranges),
        "fabric_vpc_qos": TemplateSetting("FABRIC_VPC_QOS", to_flag),
        "fabric_vpc_qos_policy_name": TemplateSetting(
            "FABRIC_VPC_QOS_POLICY_NAME", to_text, when="FABRIC_VPC_QOS=true"
        ),
    },
    "ptp": {
        "enable": TemplateSetting("FEATURE_PTP", to_flag),
        "domain_id": TemplateSetting("PTP_DOMAIN_ID", to_number, when="FEATURE_PTP=true"),
        "lb_id": TemplateSetting("PTP_LB_ID", to_number, when="FEATURE_PTP=true"),
        "vlan_id": TemplateSetting("PTP_VLAN_ID", to_number, when="FEATURE_PTP=true"),
    },
    "spanning_tree": {
        "root_bridge_protocol": TemplateSetting("STP_ROOT_OPTION", to_keyword),
        "vlan_range": TemplateSetting("STP_VLAN_RANGE", to_ranges, when="STP_ROOT_OPTION=rpvst+"),
        "mst_instance_range": TemplateSetting("MST_INSTANCE_RANGE", to_ranges, when="STP_ROOT_OPTION=mst"),
        "bridge_priority": TemplateSetting("STP_BRIDGE_PRIORITY", to_number, when="STP_ROOT_OPTION=rpvst+|mst"),
    },
    "mpls_handoff": {
        "enable": TemplateSetting("MPLS_HANDOFF", to_flag),
        "loopback_id": TemplateSetting("MPLS_LB_ID", to_number, when="MPLS_HANDOFF=true"),
        "loopback_ip_range": TemplateSetting("MPLS_LOOPBACK_IP_RANGE", to_prefixes, when="MPLS_HANDOFF=true"),
        "isis_net_area_number": TemplateSetting("MPLS_ISIS_AREA_NUM", to_isis_area, when="MPLS_HANDOFF=true"),
    },
    "bootstrap": {
        "enable_bootstrap": TemplateSetting("BOOTSTRAP_ENABLE", to_flag),
        "enable_local_dhcp_server": TemplateSetting("DHCP_ENABLE", to_flag, when="BOOTSTRAP_ENABLE=true"),
        "enable_cdp_mgmt": TemplateSetting("CDP_ENABLE", to_flag),
        "bootstrap_freeform": TemplateSetting("BOOTSTRAP_CONF", to_lines, when="BOOTSTRAP_ENABLE=true"),
        "dhcp_version": TemplateSetting("DHCP_IPV6_ENABLE", to_keyword, when=_DHCP),
        "dhcp_v4": {
            "scope_start_address": TemplateSetting("DHCP_START", to_ip, when=_DHCP),
            "scope_end_address": TemplateSetting("DHCP_END", to_ip, when=_DHCP),
            "switch_mgmt_default_gw": TemplateSetting("MGMT_GW", to_ip, when=_DHCP),
            "mgmt_prefix": TemplateSetting("MGMT_PREFIX", to_number, when=_DHCP),
            "multi_subnet_scope": TemplateSetting("BOOTSTRAP_MULTISUBNET", to_lines, when=_DHCP),
        },
    },
    **{f"{name}_freeform": TemplateSetting(member, to_lines) for name, member in _FREEFORM.items()},
}
_EBGP: Final[SettingTable] = {
    "spine_bgp_asn": TemplateSetting("BGP_AS", to_text),
    "super_spine_bgp_asn": TemplateSetting("SUPER_SPINE_BGP_AS", to_text),
    "leaf_bgp_asn": TemplateSetting("LEAF_BGP_AS", to_text),
    "border_bgp_asn": TemplateSetting("BORDER_BGP_AS", to_text),
    "bgp_asn_mode": TemplateSetting("BGP_AS_MODE", to_keyword),
    "leaf_same_bgp_asn": TemplateSetting("ALLOW_LEAF_SAME_AS", to_flag),
}
# Earlier models have the keys of these two tables one level higher, or below `general`.
_NUMBERING: Final[SettingTable] = {
    "fabric_interface_numbering": TemplateSetting("FABRIC_INTERFACE_TYPE", to_keyword, when=_V4),
    "subnet_mask": TemplateSetting("SUBNET_TARGET_MASK", to_number, when=_V4),
}
_MULTICAST_V4: Final[SettingTable] = {
    "group_subnet": TemplateSetting("MULTICAST_GROUP_SUBNET", to_prefixes, when=f"{_MULTICAST} {_V4}"),
    "trm_enable": TemplateSetting("ENABLE_TRM", to_flag, when=_MULTICAST),
    "trm_default_group": TemplateSetting("L3VNI_MCAST_GROUP", to_ip, when="ENABLE_TRM=true"),
}
_UNDERLAY: Final[SettingTable] = {
    "general": {
        "routing_protocol": TemplateSetting("LINK_STATE_ROUTING", to_keyword),
        "enable_ipv6_underlay": TemplateSetting("UNDERLAY_IS_V6", to_flag),
        "replication_mode": TemplateSetting("REPLICATION_MODE", to_keyword),
        "manual_underlay_allocation": TemplateSetting("STATIC_UNDERLAY_IP_ALLOC", to_flag),
        "underlay_routing_loopback_id": TemplateSetting("BGP_LB_ID", to_number),
        "underlay_vtep_loopback_id": TemplateSetting("NVE_LB_ID", to_number),
        "underlay_routing_protocol_tag": TemplateSetting("LINK_STATE_ROUTING_TAG", to_text),
        "intra_fabric_interface_mtu": TemplateSetting("FABRIC_MTU", to_number),
        "layer2_host_interface_mtu": TemplateSetting("L2_HOST_INTF_MTU", to_number),
        "underlay_rp_loopback_id": TemplateSetting("RP_LB_ID", to_number, when=_MULTICAST),
        "unshut_host_interfaces": TemplateSetting("HOST_INTF_ADMIN_STATE", to_flag),
        **_NUMBERING,
    },
    "ipv4": {
        "underlay_routing_loopback_ip_range": TemplateSetting("LOOPBACK0_IP_RANGE", to_prefixes, when=f"{_AUTO} {_V4}"),
        "underlay_vtep_loopback_ip_range": TemplateSetting("LOOPBACK1_IP_RANGE", to_prefixes, when=f"{_AUTO} {_V4}"),
        "underlay_rp_loopback_ip_range": TemplateSetting(
            "ANYCAST_RP_IP_RANGE", to_prefixes, when=f"{_AUTO} {_V4} {_MULTICAST}"
        ),
        "underlay_subnet_ip_range": TemplateSetting("SUBNET_RANGE", to_prefixes, when=f"{_AUTO} {_V4}"),
        **_NUMBERING,
    },
    "ipv6": {
        "enable_ipv6_link_local_address": TemplateSetting("USE_LINK_LOCAL", to_flag, when=_V6),
        "underlay_subnet_mask": TemplateSetting("V6_SUBNET_TARGET_MASK", to_number, when=f"{_V6} USE_LINK_LOCAL=false"),
        "underlay_subnet_ip_range": TemplateSetting(
            "V6_SUBNET_RANGE", to_prefixes, when=f"{_AUTO} {_V6} USE_LINK_LOCAL=false"
        ),
        "underlay_routing_loopback_ip_range": TemplateSetting(
            "LOOPBACK0_IPV6_RANGE", to_prefixes, when=f"{_AUTO} {_V6}"
        ),
        "underlay_vtep_loopback_ip_range": TemplateSetting("LOOPBACK1_IPV6_RANGE", to_prefixes, when=f"{_AUTO} {_V6}"),
        "underlay_rp_loopback_ip_range": TemplateSetting(
            "IPv6_ANYCAST_RP_IP_RANGE", to_prefixes, when=f"{_AUTO} {_V6} {_MULTICAST}"
        ),
    },
    "ospf": {
        "area_id": TemplateSetting("OSPF_AREA_ID", to_text, when="LINK_STATE_ROUTING=ospf"),
        **_build_authentication("OSPF", key_id="OSPF_AUTH_KEY_ID"),
    },
    "isis": {
        "level": TemplateSetting("ISIS_LEVEL", to_keyword, when=_ISIS),
        "net_area_number": TemplateSetting("ISIS_AREA_NUM", to_isis_area, when=_ISIS),
        "network_point_to_point": TemplateSetting("ISIS_P2P_ENABLE", to_flag, when=_ISIS),
        "overload_bit": TemplateSetting("ISIS_OVERLOAD_ENABLE", to_flag, when=_ISIS),
        "overload_bit_elapsed_time": TemplateSetting(
            "ISIS_OVERLOAD_ELAPSE_TIME", to_number, when="ISIS_OVERLOAD_ENABLE=true"
        ),
        "authentication_keychain_name": TemplateSetting(
            "ISIS_AUTH_KEYCHAIN_NAME", to_text, when="ISIS_AUTH_ENABLE=true"
        ),
        **_build_authentication("ISIS", key_id="ISIS_AUTH_KEYCHAIN_KEY_ID"),
    },
    "bgp": _build_authentication("BGP", key_type="BGP_AUTH_KEY_TYPE"),
    "bfd": {
        "enable": TemplateSetting("BFD_ENABLE", to_flag),
        **{
            name: TemplateSetting(f"BFD_{name.upper()}_ENABLE", to_flag, when=_BFD)
            for name in ("ibgp", "ospf", "isis", "pim")
        },
        **_build_authentication("BFD", key_id="BFD_AUTH_KEY_ID"),
    },
    "multicast": {
        "rendezvous_points": TemplateSetting("RP_COUNT", to_number, when=_MULTICAST),
        "rp_mode": TemplateSetting("RP_MODE", to_keyword, when=_MULTICAST),
        "underlay_rp_loopback_id": TemplateSetting("RP_LB_ID", to_number, when=_MULTICAST),
        "underlay_primary_rp_loopback_id": TemplateSetting("PHANTOM_RP_LB_ID1", to_number, when=_BIDIR),
        "underlay_backup_rp_loopback_id": TemplateSetting("PHANTOM_RP_LB_ID2", to_number, when=_BIDIR),
        "underlay_second_backup_rp_loopback_id": TemplateSetting(
            "PHANTOM_RP_LB_ID3", to_number, when=f"{_BIDIR} RP_COUNT=4"
        ),
        "underlay_third_backup_rp_loopback_id": TemplateSetting(
            "PHANTOM_RP_LB_ID4", to_number, when=f"{_BIDIR} RP_COUNT=4"
        ),
        "enable_mvpn_vri_id_range": TemplateSetting("enableMvpnVriId", to_flag, when="ENABLE_TRM=true"),
        "mvpn_vri_id_range": TemplateSetting("MVPN_VRI_ID_RANGE", to_ranges, when="ENABLE_TRM=true"),
        "ipv4": {**_MULTICAST_V4, **_build_authentication("PIM_HELLO")},
        "ipv6": {
            "group_subnet": TemplateSetting("IPv6_MULTICAST_GROUP_SUBNET", to_prefixes, when=f"{_MULTICAST} {_V6}"),
            "trmv6_enable": TemplateSetting("ENABLE_TRMv6", to_flag, when=_MULTICAST),
            "trmv6_default_group": TemplateSetting("L3VNI_IPv6_MCAST_GROUP", to_ip, when="ENABLE_TRMv6=true"),
        },
        **_MULTICAST_V4,
    },
}
_NAME: Final = TemplateSetting("fabricName", to_segment)
_TYPE: Final = TemplateSetting("templateName", _to_template)
TABLES: Final[dict[str, SettingTable]] = {
    "fabric": {"name": _NAME, "type": _TYPE},
    "global": {
        "name": _NAME,
        "fabric_type": _TYPE,
        "ibgp": _GLOBAL,
        "ebgp": {**_GLOBAL, **_EBGP},
        "external": _GLOBAL,
        **_GLOBAL,
    },
    "underlay": _UNDERLAY,
}
"""The table of each section. A section is one entry, whose kind has the same name."""
PRIVATE_KEYS: Final = frozenset({"authentication_key", "bootstrap_freeform", *(f"{key}_freeform" for key in _FREEFORM)})


def parse_settings(intent: Intent, sections: JsonObject, managed: Collection[str], fabric: str) -> None:
    """Add one entry to `intent` for each of the sections `fabric`, `global` and `underlay` that is managed."""
    for section in TABLES:
        if section in managed:
            values = read_table(intent, read_mapping(intent, sections, "", section), f"/{section}", TABLES[section])
            intent.entries.append(Entry(Key(section, fabric), f"/{section}", values))


def observe_settings(fabric: Fabric, entry: Entry) -> Observed:
    """Return the fabric's current values for the keys that a `fabric`, `global` or `underlay` entry declares."""
    return Observed("", decode_table(fabric.settings, TABLES[entry.key.kind], entry.values), raw=fabric)
