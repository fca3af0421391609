"""The tables and the entry kinds of VRFs and networks.

The controller takes three requests to put either on a switch, so each is an entry: the definition, its attachment, and
the deployment. The last two exist for each target, which is a switch or a vPC pair, and have names such as
`fabric/blue/leaf-1+leaf-2`. The members are those of the modules `dcnm_vrf` and `dcnm_network` in
https://github.com/CiscoDevNet/ansible-dcnm.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.network_controllers.adapters.api import ControllerApi, join_path
from gitops_ctl.network_controllers.adapters.fields import build_number, to_address, to_text
from gitops_ctl.network_controllers.adapters.model import EntryKind, Key
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import (
    ItemList,
    Members,
    SettingTable,
    TemplateSetting,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.fabric import REST_PATH, read_list
from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import (
    build_optional,
    to_flag,
    to_interfaces,
    to_ip,
    to_lines,
    to_number,
    to_prefixes,
    to_segment,
    to_vlan,
    to_vni,
)

NO_VRF: Final = "NA"
"""The VRF of a network without layer 3."""
DEPLOYED: Final = "DEPLOYED"
ABSENT: Final = "NA"
_NAMES_PER_QUERY: Final = 30
_TRM: Final = "trmEnabled=true"
_to_mtu: Final = build_optional(build_number(68, 9216))


@dataclass(frozen=True, slots=True)
class Overlay:
    """Describes one of the two overlay types, VRFs or networks: its entry kinds, keys and API paths.

    Attributes:
        kind: the entry kind of a definition, and the first word of its keys, paths and members.
        id_key: the key of the VNI.
        cleared: the keys that are set to empty if the data leaves them out.
        switch_table: the keys of a switch in an attach group.
    """

    kind: str
    id_key: str
    table: SettingTable
    cleared: tuple[str, ...]
    switch_table: SettingTable

    @property
    def attachment(self) -> str:
        return f"{self.kind}_attachment"

    @property
    def deployment(self) -> str:
        return f"{self.kind}_deployment"

    def build_path(self, fabric: str) -> str:
        return f"{join_path(f'{REST_PATH}/top-down/fabrics', fabric)}/{self.kind}s"

    async def read_attachments(
        self, api: ControllerApi, fabric: str, names: list[str]
    ) -> dict[str, dict[str, Members]]:
        """Return the attachment records of the named VRFs or networks, by name and then by switch serial number.

        Switches in the state `NA`, which do not have the object, are left out.
        """
        rows: dict[str, dict[str, Members]] = {}
        for start in range(0, len(names), _NAMES_PER_QUERY):
            query = {f"{self.kind}-names": ",".join(names[start : start + _NAMES_PER_QUERY])}
            for item in await read_list(api, f"{self.build_path(fabric)}/attachments", query):
                listed = (row for row in item.get("lanAttachList") or () if get_state(row) != ABSENT)
                rows[item[f"{self.kind}Name"]] = {row["switchSerialNo"]: row for row in listed}
        return rows


def get_state(row: Members | None) -> str:
    """Return the uppercase state in an attachment record. `IN-SYNC` becomes `DEPLOYED`; no record gives `NA`."""
    state = str(row["lanAttachState"]).upper().replace("_", " ") if row else ABSENT
    return DEPLOYED if state == "IN-SYNC" else state


def build_key(kind: str, fabric: str, name: str, switches: Iterable[str] = ()) -> Key:
    """Return the key of a VRF or network, `fabric/name`, or of its attachment or deployment on `switches`.

    Their sorted names are appended, as in `fabric/blue/leaf-1+leaf-2`.
    """
    return Key(kind, "/".join(filter(None, (fabric, name, "+".join(sorted(switches))))))


def list_port_claims(fabric: str, ports: Mapping[str, Iterable[str]]) -> frozenset[str]:
    """Return the claims of a network on the `ports` of each switch.

    An access port has one network, so a port that moves is detached first:
    https://github.com/CiscoDevNet/ansible-dcnm/issues/691
    """
    return frozenset(f"{fabric}/{switch}/{port}" for switch, names in ports.items() for port in names)


def list_vni_claims(fabric: str, vni: object) -> frozenset[str]:
    """Return the claim of a VRF or network on its VNI, which only one object of a fabric can have."""
    return frozenset([f"VNI {vni} of {fabric}"] if vni else [])


_ROUTE_TARGETS: Final = {
    f"{way}_{family.lower() or 'vpn'}_rt": TemplateSetting(f"routeTarget{way.title()}{family}", to_text)
    for way in ("import", "export")
    for family in ("", "Evpn", "Mvpn")
}
VRF: Final = Overlay(
    "vrf",
    "vrf_id",
    {
        "name": TemplateSetting("vrfName", to_segment, required=True),
        "vrf_id": TemplateSetting("vrfId", to_vni),
        "vlan_id": TemplateSetting("vrfVlanId", build_number(2, 4094), when="enableL3VniNoVlan=false"),
        "enable_l3_vni_no_vlan": TemplateSetting("enableL3VniNoVlan", to_flag),
        "vrf_vlan_name": TemplateSetting("vrfVlanName", to_text),
        "vrf_intf_desc": TemplateSetting("vrfIntfDescription", to_text),
        "vrf_description": TemplateSetting("vrfDescription", to_text),
        "vrf_int_mtu": TemplateSetting("mtu", _to_mtu),
        "loopback_route_tag": TemplateSetting("tag", to_number),
        "max_bgp_paths": TemplateSetting("maxBgpPaths", build_number(1, 64)),
        "max_ibgp_paths": TemplateSetting("maxIbgpPaths", build_number(1, 64)),
        "ipv6_linklocal_enable": TemplateSetting("ipv6LinkLocalFlag", to_flag),
        "adv_host_routes": TemplateSetting("advertiseHostRouteFlag", to_flag),
        "adv_default_routes": TemplateSetting("advertiseDefaultRouteFlag", to_flag),
        "static_default_route": TemplateSetting("configureStaticDefaultRouteFlag", to_flag),
        "bgp_password": TemplateSetting("bgpPassword", to_text),
        "bgp_password_encryption_type": TemplateSetting("bgpPasswordKeyType", to_number),
        "redist_direct_routemap": TemplateSetting("vrfRouteMap", to_text),
        "ipv6_redist_direct_routemap": TemplateSetting("v6VrfRouteMap", to_text),
        "disable_rt_auto": TemplateSetting("disableRtAuto", to_flag),
        **_ROUTE_TARGETS,
        "netflow_enable": TemplateSetting("ENABLE_NETFLOW", to_flag),
        "netflow_monitor": TemplateSetting("NETFLOW_MONITOR", to_text, when="ENABLE_NETFLOW=true"),
        "trm_enable": TemplateSetting("trmEnabled", to_flag),
        "trm_bgw_msite": TemplateSetting("trmBGWMSiteEnabled", to_flag),
        "no_rp": TemplateSetting("isRPAbsent", to_flag),
        "rp_external": TemplateSetting("isRPExternal", to_flag),
        "rp_address": TemplateSetting("rpAddress", to_ip, when=_TRM),
        "rp_loopback_id": TemplateSetting("loopbackNumber", to_number, when=_TRM),
        "underlay_mcast_ip": TemplateSetting("L3VniMcastGroup", to_ip, when=_TRM),
        "overlay_multicast_group": TemplateSetting("multicastGroup", to_prefixes, when=_TRM),
    },
    ("vrf_vlan_name", *_ROUTE_TARGETS, "netflow_monitor", "rp_address", "rp_loopback_id", "overlay_multicast_group"),
    {
        "loopback_id": TemplateSetting("loopbackId", to_number),
        "loopback_ipv4": TemplateSetting("loopbackIpAddress", to_ip),
        "loopback_ipv6": TemplateSetting("loopbackIpV6Address", to_ip),
        "freeform_config": TemplateSetting("freeformConfig", to_lines),
    },
)
NETWORK: Final = Overlay(
    "network",
    "net_id",
    {
        "name": TemplateSetting("networkName", to_segment, required=True),
        "net_id": TemplateSetting("networkId", to_vni),
        "vrf_name": TemplateSetting("vrf", to_segment),
        "is_l2_only": TemplateSetting("isLayer2Only", to_flag),
        "vlan_id": TemplateSetting("vlanId", build_number(2, 4094)),
        "vlan_name": TemplateSetting("vlanName", to_text),
        "int_desc": TemplateSetting("intfDescription", to_text),
        "gw_ip_address": TemplateSetting("gatewayIpAddress", to_prefixes),
        "gw_ipv6_address": TemplateSetting("gatewayIpV6Address", to_prefixes),
        "secondary_ip_addresses": ItemList(
            {
                "ip_address": TemplateSetting("gatewayIpAddress", to_prefixes, required=True),
                "route_tag": TemplateSetting("", to_number),
            },
            "secondaryGWs",
            tuple((f"secondaryGW{number}",) for number in (1, 2, 3, 4)),
            is_mirrored=True,
            most=4,
        ),
        "dhcp_servers": ItemList(
            {
                "ip_address": TemplateSetting("srvrAddr", to_address, required=True),
                "vrf": TemplateSetting("srvrVrf", to_text),
            },
            "dhcpServers",
            (("dhcpServerAddr1", "vrfDhcp"), ("dhcpServerAddr2", "vrfDhcp2"), ("dhcpServerAddr3", "vrfDhcp3")),
            most=16,
        ),
        "dhcp_loopback_id": TemplateSetting("loopbackId", to_number),
        "arp_suppress": TemplateSetting("suppressArp", to_flag),
        "l3gw_on_border": TemplateSetting("enableL3OnBorder", to_flag),
        "mtu_l3intf": TemplateSetting("mtu", _to_mtu),
        "multicast_group_address": TemplateSetting("mcastGroup", to_ip, when="REPLICATION_MODE=multicast"),
        "route_target_both": TemplateSetting("rtBothAuto", to_flag),
        "route_tag": TemplateSetting("tag", to_number),
        "trm_enable": TemplateSetting("trmEnabled", to_flag),
        "netflow_enable": TemplateSetting("ENABLE_NETFLOW", to_flag),
        "vlan_netflow_monitor": TemplateSetting("VLAN_NETFLOW_MONITOR", to_text, when="ENABLE_NETFLOW=true"),
    },
    (
        "vlan_name",
        "gw_ip_address",
        "gw_ipv6_address",
        "secondary_ip_addresses",
        "dhcp_servers",
        "dhcp_loopback_id",
        "vlan_netflow_monitor",
    ),
    {"ports": TemplateSetting("ports", to_interfaces)},
)
OVERLAYS: Final = (VRF, NETWORK)
OVERLAY_OF_KIND: Final[Mapping[str, Overlay]] = {
    kind: overlay for overlay in OVERLAYS for kind in (overlay.kind, overlay.attachment, overlay.deployment)
}
SWITCH_FACTS: Final[SettingTable] = {
    "serial_number": TemplateSetting("switchSerialNo", to_text),
    "vlan_id": TemplateSetting("vlanId", to_vlan),
}
"""The keys of an attached switch that come from the topology and from the definition."""
_DESCRIPTION: Final = "Configured by Ansible NetAsCode"
_ROUTE_MAP: Final = "FABRIC-RMAP-REDIST-SUBNET"
DEFAULTS: Final[JsonObject] = {
    "vrfs": {
        **dict.fromkeys(("vrf_description", "vrf_intf_desc"), _DESCRIPTION),
        **dict.fromkeys(("redist_direct_routemap", "ipv6_redist_direct_routemap"), _ROUTE_MAP),
        **dict.fromkeys(("ipv6_linklocal_enable", "adv_default_routes", "static_default_route"), True),
        **dict.fromkeys(("adv_host_routes", "disable_rt_auto", "netflow_enable", "no_rp", "rp_external"), False),
        **dict.fromkeys(("trm_enable", "trm_bgw_msite"), False),
        "vrf_int_mtu": 9216,
        "loopback_route_tag": 12345,
        "max_bgp_paths": 1,
        "max_ibgp_paths": 2,
    },
    "networks": {
        **dict.fromkeys(("is_l2_only", "arp_suppress", "l3gw_on_border", "netflow_enable"), False),
        **dict.fromkeys(("route_target_both", "trm_enable"), False),
        "int_desc": _DESCRIPTION,
        "mtu_l3intf": 9216,
        "multicast_group_address": "239.1.1.1",
        "route_tag": 12345,
    },
}
"""The defaults of Cisco's Ansible collection, so that a fabric which it has built shows no drift."""
_UNSET: Final[JsonObject] = {
    "vrfs": {"enable_l3_vni_no_vlan": False, "bgp_password": "", "underlay_mcast_ip": ""},
}
"""What clears the optional keys that have no default and are not in `Overlay.cleared`."""


def _list_kinds(overlay: Overlay) -> Iterator[EntryKind]:
    unset = {**get_object(DEFAULTS, f"{overlay.kind}s"), **get_object(_UNSET, f"{overlay.kind}s")}
    on_switch = overlay.switch_table if overlay is VRF else ()
    yield EntryKind(
        overlay.kind,
        "overlay",
        immutable=frozenset({overlay.id_key}),
        clearable={(name,): value for name, value in unset.items()},
    )
    # The data leads from a deployment through its attachment to the definition. A removal goes the other way round.
    yield EntryKind(
        overlay.attachment,
        "overlay",
        deployed_by=overlay.deployment,
        clearable={("*", name): "" for name in on_switch},
        part_of=frozenset({overlay.kind, overlay.deployment}),
    )
    yield EntryKind(
        overlay.deployment,
        "overlay",
        is_retried=False,
        is_serial=True,
        part_of=frozenset({overlay.kind, overlay.attachment}),
    )


KINDS: Final = tuple(replace(kind, is_newly_applied=True) for overlay in OVERLAYS for kind in _list_kinds(overlay))
