"""What the Manager demands of a parcel, after the JSON Schemas in CiscoDevNet/terraform-provider-sdwan.

Only the envelope, the form of a leaf and the required top-level members are checked, and not the ranges of values.
The types without rules of their own, and the associations, are those of https://github.com/CiscoDevNet/sastre.
"""

import re
import secrets
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Final

from aiohttp import web

_VARIABLE: Final = re.compile(r"\{\{([./\[\]a-zA-Z0-9_-]+)\}\}")
_ENCRYPTED_PREFIX: Final = "$CRYPT_CLUSTER$"


@dataclass(frozen=True, slots=True)
class ParcelType:
    """The rules of one type of parcel. `required` and `encrypted` are separated by spaces."""

    required: str = ""
    encrypted: str = ""
    is_single: bool = True
    has_only_options: bool = True


_BASIC: Final = (
    "clock description location gpsLocation deviceGroups overlayId portOffset portHop consoleBaudRate maxOmpSessions "
    "adminTechOnFailure onDemand"
)
_OMP: Final = (
    "gracefulRestart overlayAs sendPathLimit ecmpLimit shutdown ompAdminDistanceIpv4 ompAdminDistanceIpv6 "
    "advertisementInterval gracefulRestartTimer eorTimer holdtime advertiseIpv4 advertiseIpv6"
)
_INTERFACE: Final = "shutdown interfaceName"
_ROUTING: Final = "routing/bgp routing/ospf routing/ospfv3/ipv4 routing/ospfv3/ipv6"
_TRACKERS: Final = "tracker trackergroup ipv6-tracker ipv6-trackergroup"
_OTHER_TYPES: Final = {
    "system": "ca-cert flexible-port-speed ipv4-device-access-policy ipv6-device-access-policy remote-access",
    "transport": f"{_ROUTING} {_TRACKERS} cellular-controller cellular-profile ipv4-acl ipv6-acl route-policy "
    "t1-e1-controller wan/vpn/interface/cellular wan/vpn/interface/gre wan/vpn/interface/ipsec "
    "wan/vpn/interface/serial",
    "service": f"{_ROUTING} routing/eigrp routing/multicast appqoe dhcp-server dual-router-ha ipv4-acl ipv6-acl "
    "objecttracker objecttrackergroup route-policy switchport tracker trackergroup wirelesslan "
    "lan/vpn/interface/gre lan/vpn/interface/ipsec lan/vpn/interface/svi",
    "other": "thousandeyes ucse",
    "application-priority": "policy-settings qos-policy traffic-policy",
    "embedded-security": "policy unified/ngfirewall",
    "policy-object": "app-list app-probe as-path class color data-ipv6-prefix data-prefix expanded-community "
    "ext-community ipv6-prefix mirror policer preferred-color-group prefix security-data-ip-prefix security-fqdn "
    "security-geolocation security-identity security-ipssignature security-localapp security-localdomain "
    "security-port security-protocolname security-scalablegrouptag security-urllist security-zone sla-class "
    "standard-community tloc vpn-group unified/advanced-inspection-profile unified/advanced-malware-protection "
    "unified/intrusion-prevention unified/ssl-decryption unified/ssl-decryption-profile unified/url-filtering",
}
ASSOCIATIONS: Final = {
    "wan/vpn": _ROUTING,
    "wan/vpn/interface/ethernet": _TRACKERS,
    "wan/vpn/interface/cellular": _TRACKERS,
    "wan/vpn/interface/gre": "tracker",
    "wan/vpn/interface/ipsec": "tracker",
    "cellular-controller": "cellular-profile gps",
    "lan/vpn": f"{_ROUTING} routing/eigrp routing/multicast",
    "lan/vpn/interface/ethernet": "dhcp-server tracker trackergroup",
    "lan/vpn/interface/ipsec": "dhcp-server",
    "lan/vpn/interface/svi": "dhcp-server",
}
"""The types of parcel that can be associated with each type."""
PARCEL_TYPES: Final = {
    **{
        f"{profile}/{name}": ParcelType(is_single=False, has_only_options=False)
        for profile, names in _OTHER_TYPES.items()
        for name in names.split()
    },
    "system/aaa": ParcelType(
        "serverAuthOrder authorizationConsole authorizationConfigCommands authenticationGroup accountingGroup",
        "user.password radius.server.key tacacs.server.key",
    ),
    "system/banner": ParcelType("login motd"),
    "system/basic": ParcelType(_BASIC),
    "system/bfd": ParcelType("multiplier pollInterval defaultDscp"),
    "system/global": ParcelType("services_global"),
    "system/logging": ParcelType("disk"),
    "system/mrf": ParcelType(),
    "system/ntp": ParcelType("server", "authentication.authenticationKeys.md5Value"),
    "system/omp": ParcelType(_OMP),
    "system/perfmonitor": ParcelType(),
    "system/security": ParcelType("", "key.keyString"),
    "system/snmp": ParcelType("", "community.name user.authPassword user.privPassword"),
    "transport/gps": ParcelType(is_single=False),
    "transport/wan/vpn": ParcelType("vpnId enhanceEcmpKeying"),
    "transport/wan/vpn/interface/ethernet": ParcelType(f"{_INTERFACE} description tunnelInterface", is_single=False),
    "transport/management/vpn": ParcelType("vpnId"),
    "transport/management/vpn/interface/ethernet": ParcelType(f"{_INTERFACE} intfIpAddress advanced", is_single=False),
    "service/lan/vpn": ParcelType("vpnId name", is_single=False),
    "service/lan/vpn/interface/ethernet": ParcelType(f"{_INTERFACE} advanced", is_single=False),
    "cli/config": ParcelType("config"),
}


def build_refusal(code: str, details: str, message: str = "Invalid request") -> web.HTTPBadRequest:
    """Return the Manager's form of an error. The codes are the simulator's own."""
    reply = web.json_response({"error": {"message": message, "code": code, "details": details}})
    return web.HTTPBadRequest(text=reply.text, content_type="application/json")


def check_envelope(body: dict[str, Any], *members: str) -> None:
    """Refuse a body without a valid name, or with a member other than `name`, `description` and `members`."""
    if not isinstance(body.get("name"), str) or not re.fullmatch(r'[^&<>! "]{1,128}', body["name"]):
        raise build_refusal("INVALID_NAME", "name is missing or has a forbidden character")
    if unknown := set(body) - {"name", "description", *members}:
        raise build_refusal("UNKNOWN_MEMBER", f"unknown members: {sorted(unknown)}")


def store_payload(rules: ParcelType, payload: dict[str, Any]) -> dict[str, Any]:
    """Check a payload and encrypt its secrets."""
    check_envelope(payload, "data")
    data = payload.get("data")
    if not isinstance(data, dict) or set(rules.required.split()) - set(data):
        raise build_refusal("SCHEMA", f"data needs {rules.required}")
    if rules.required == "config":
        return payload
    for path, leaf in list_leaves(data, is_strict=rules.has_only_options):
        option = leaf["optionType"]
        value = leaf.get("value")
        is_valid = {"default": True, "global": value is not None, "variable": bool(_VARIABLE.fullmatch(str(value)))}
        if not is_valid.get(option, option == "network-settings") or set(leaf) - {"optionType", "value"}:
            raise build_refusal("SCHEMA", f"{path} is not a valid option: {leaf}")
        if option == "global" and path in rules.encrypted.split():
            leaf["value"] = encrypt(value)
    return payload


def encrypt(value: object) -> str:
    """Return what the Manager shows in place of a secret. Equal secrets look different."""
    return str(value) if str(value).startswith(_ENCRYPTED_PREFIX) else f"{_ENCRYPTED_PREFIX}{secrets.token_hex(8)}"


def list_leaves(node: Any, path: str = "", *, is_strict: bool = False) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the options of a parcel with their dotted paths. With `is_strict`, refuse a bare value."""
    if isinstance(node, list):
        for item in node:
            yield from list_leaves(item, path, is_strict=is_strict)
    elif not isinstance(node, dict):
        if is_strict and path != "portChannel.subInterface.wan":
            raise build_refusal("SCHEMA", f"{path} is not an option")
    elif "optionType" in node:
        yield path, node
    else:
        for key, value in node.items():
            yield from list_leaves(value, f"{path}.{key}".lstrip("."), is_strict=is_strict)


def list_references(data: dict[str, Any]) -> list[str]:
    """Return the ids of the parcels that a parcel names."""
    leaves = (leaf for path, leaf in list_leaves(data) if path.endswith("refId") and leaf["optionType"] == "global")
    values = (leaf["value"] if isinstance(leaf["value"], list) else [leaf["value"]] for leaf in leaves)
    return [parcel_id for value in values for parcel_id in value]


def list_variables(rules: ParcelType, data: dict[str, Any]) -> Iterator[tuple[str, bool]]:
    """Yield the name of each variable of a parcel, and whether its values are encrypted."""
    if rules.required == "config":
        yield from ((name, False) for name in _VARIABLE.findall(data["config"]))
        return
    for path, leaf in list_leaves(data):
        if leaf["optionType"] == "variable":
            yield leaf["value"].strip("{}"), path in rules.encrypted.split()
