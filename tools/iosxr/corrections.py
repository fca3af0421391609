"""What the tables need beyond what the module and the provider say."""

from typing import Any, Final

from tools.iosxr.provider import Attribute
from tools.iosxr.tables import is_group

SKIPPED_RESOURCES: Final = {"ethernet_unmanaged"}
"""Terraform ignores changes to it. A table leaves such a port alone."""

DEFINITIONS: Final = {
    # The provider writes the label blocks through an older model.
    "iosxr_segment_routing": Attribute(
        "Cisco-IOS-XR-um-segment-routing-cfg:/segment-routing",
        {
            f"{scope}_block_{end}_bound": Attribute(f"{scope}-block/{end}-bound", {})
            for scope in ("global", "local")
            for end in ("lower", "upper")
        },
    ),
    "iosxr_bgp_as_format": Attribute("Cisco-IOS-XR-um-router-bgp-cfg:/as-format", {"as_format": Attribute("", {})}),
}

NO_SECRETS: Final = {
    "snmp_server.users.name",
    "snmp_server.users.group",
    "routing.isis_processes.interfaces.hello_password.text.send_only",
}
"""The provider marks these as sensitive."""

_RENAMED: Final = {
    "class_map_qos": "class_maps",
    "policy_map_qos": "policy_maps",
    "l2vpn_bridge_group_bridge_domain": "l2vpn.bridge_groups",
    "l2vpn_pw_class": "l2vpn.pw_classes",
}


def correct_tables(tables: dict[str, Any]) -> None:
    """Change the generated tables in place."""
    _correct_interfaces(tables["interfaces"])
    for line in tables["line"].values():
        if not is_group(line):
            continue
        for direction in ("input", "output"):
            line[f"transport_{direction}"] = [
                {"$to": f"transport/{direction}/{path}", "$convert": "transports"}
                for path in ("{.:all|none|ssh|telnet}", "ssh/{.:ssh telnet=telnet}")
            ]
    for vrf in tables["ntp"]["vrfs"]:
        # The module asks for "peers or servers". One variant for each is the same, and shorter.
        if vrf["$when"] == "peers":
            del vrf["servers"]
        elif "servers" in vrf:
            vrf.pop("peers", None)
            vrf["$when"] = "servers"
    for lists in (tables[key][family] for key in ("access_lists", "prefix_lists") for family in ("ipv4", "ipv6")):
        # An entry is one command: https://github.com/ansible-collections/cisco.iosxr/issues/321
        lists["entries"]["$atomic"] = True
    _add_released_keys(tables)
    tables["segment_routing"]["enable"] = {"$ignore": "each setting of segment routing turns it on"}


def _add_released_keys(tables: dict[str, Any]) -> None:
    """Release 0.1.1 of the module has keys that were renamed since."""
    for server in (tables["tacacs_server"], tables["tacacs_server"]["hosts"]):
        server["key_type_6"] = {"$to": "key/six", "$secret": True}
        server["key_type_7"] = {"$to": "key/seven", "$secret": True}
    for old, new in _RENAMED.items():
        tables[old] = {"$unsupported": f"the module has replaced it by {new}"}


def _correct_interfaces(interfaces: dict[str, Any]) -> None:
    ports = interfaces["ethernets"]
    ports["subinterfaces"]["$prefix"] = "{^type}{^id}."
    interfaces["bundle_ethernets"]["subinterfaces"]["$prefix"] = "Bundle-Ether{^id}."
    entry = {"$list": ports["$list"], "$permanent": "id!~\\."}
    # The subinterfaces of a port are managed even if the port is not.
    unmanaged = {"$when": "managed=false && subinterfaces", "subinterfaces": ports["subinterfaces"]}
    interfaces["ethernets"] = [entry | ports, entry | unmanaged]
