"""What `gitops-ctl selftest` may write to IOS-XR.

`--tables` leaves out logins, lines, AAA, the management agents, ports, the clock and firmware. They carry the access to a
router, or act as soon as they are committed.
"""

from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.lockouts import list_entries
from gitops_ctl.devices.drivers.selftest import CLOSED_LIST, SelftestGuide, build_shut_loopback
from gitops_ctl.devices.yang.tree import ConfigNode

_TABLES: Final = (
    "access_lists",
    "banners",
    "bmp_server",
    "cdp",
    "class_maps",
    "evpn",
    "flow",
    "interfaces.loopbacks",
    "interfaces.tunnel_ips",
    "key_chains",
    "l2vpn",
    "lldp",
    "logging",
    "policy_maps",
    "prefix_lists",
    "routing",
    "snmp_server",
    "vrfs",
)


def _build_cut(running: ConfigNode) -> JsonObject:
    anywhere = {"any": True}
    deny: JsonObject = {
        "sequence": 10,
        "action": "deny",
        "protocol": "ipv4",
        "source": anywhere,
        "destination": anywhere,
    }
    vrfs = [entry.keys[0] for entry in list_entries(running, "ssh server netconf vrfs vrf")] or ["default"]
    return {
        "access_lists": {"ipv4": [{"name": CLOSED_LIST, "entries": [deny]}]},
        "ssh": {"server": {"netconf_vrfs": [{"name": vrf, "ipv4_access_list": CLOSED_LIST} for vrf in vrfs]}},
    }


GUIDE: Final = SelftestGuide(
    build_loopback=build_shut_loopback,
    takes_follow_ups=False,
    build_cut=_build_cut,
    tables=_TABLES,
    left_out=(
        "logging.archive",
        "logging.files",
        "snmp_server.communities",
        "snmp_server.engine_ids",
        "snmp_server.hosts",
        "snmp_server.users",
        "snmp_server.vrfs",
    ),
    # A generated text is no valid policy or set.
    samples=(
        {"route_policies": [{"name": "sample-policy", "rpl": "route-policy sample-policy\n  pass\nend-policy\n"}]},
        {
            "routing_sets": [
                {"type": "prefix", "name": "sample-set", "rpl": "prefix-set sample-set\n  192.0.2.0/24\nend-set"}
            ]
        },
        {"banners": [{"type": "motd", "banner": "#first line\nsecond line#"}]},
    ),
)
