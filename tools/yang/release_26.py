"""Describes IOS XE 26.1 by what differs from the model of 17.18, in the nodes that the tables name.

`python -m tools.yang.release_26 DIR_17_18 DIR_26_1` prints the differences that this file lacks.
"""

import argparse
import gc
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.facts import FACTS
from gitops_ctl.devices.yang.schema import YangNode
from tools.yang.schema import Modules, SchemaNode
from tools.yang.types import resolve_default

RELEASE: Final = "26.1"
BASE_RELEASE: Final = "17.18"
REMOVED: Final = (
    "/ip/domain/name",
    "/ip/name-server/no-vrf",
    "/ip/name-server/vrf/server-ip-list",
    "/ip/community-list",
    "/ip/http/access-class",
    "/configuration-entry/member/evpn-instance",
    "/switchport-config/switchport/trunk/allowed/vlan",
    "/Port-channel/evpn/ethernet-segment",
    "/Tunnel/tunnel/mode/ipsec/ipv4",
    "/route-map-without-order-seq/set/ip/next-hop/address",
    "/route-map-without-order-seq/match/ip/address/access-list",
    "/route-map-without-order-seq/match/ip/address/prefix-list",
    "/route-map-without-order-seq/match/ip/next-hop/access-list",
    "/route-map-without-order-seq/match/ip/next-hop/prefix-list",
    "/accounting/commands/action-type",
    "/accounting/commands/broadcast",
    "/accounting/commands/group-config",
    "/track/tracked-object",
    "/vtp/pruning",
    "/ip/nat/service/gatekeeper",
    "/ipv4-unicast/redistribute/eigrp",
    "/ipv4-unicast/redistribute-vrf/eigrp",
    "/ospf/process-id/maximum-paths",
    "/ospf/process-id-vrf/maximum-paths",
    "/mst/instance-range/priority",
    "/pathcost/method/long",
    "/pathcost/method/short",
    "Ethernet/keepalive",
    "GigE/keepalive",
    "/errdisable/detect/cause",
    "/router/bgp/bgp/graceful-restart",
    "/traps/frame-relay",
    "/traps/nhrp",
    "/timer-choice/watchdog/time",
    "/syslog-choice/period",
    "/syslog-choice/maxrun",
    "/syslog-choice/ratelimit",
)
"""The ends of the paths of the nodes that became obsolete. The published replies of 26.1 devices do not show them."""
DEFAULTS: Final = {
    "/ip/arp/inspection/log-buffer/entries": "32",
    "/ip/bootp/server": "false",
    "/ip/source-route": "false",
    "/ip/tcp/mss": "1460",
    "/ipv6/dhcp/pool/address/prefix/lifetime/valid-lifetime": "172800",
    "/ipv6/dhcp/pool/address/prefix/lifetime/preferred-lifetime": "86400",
    "/crypto/ipsec/profile/set/pfs/group": None,
}
"""The leaves whose default has changed."""


def list_undescribed(mapped: YangNode, base: SchemaNode, published: SchemaNode, above: str = "") -> Iterator[str]:
    """Yield the nodes below `mapped` whose presence or default in the `published` model is not as this file says."""
    for name, child in mapped.children.items():
        path = f"{above}/{name}"
        old = base.children.get(name)
        if old is None or old.get("status") == "obsolete":
            continue

        new = published.children.get(name)
        if new is None or new.get("status") == "obsolete" or new.place.module != old.place.module:
            if not path.endswith(REMOVED):
                yield f"{path}: add it to REMOVED"
        elif path.endswith(REMOVED):
            yield f"{path}: {RELEASE} has it"
        elif resolve_default(new) != DEFAULTS.get(path, resolve_default(old)):
            yield f"{path}: its default is {resolve_default(new)}"
        else:
            yield from list_undescribed(child, old, new, path)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("base", type=Path)
    parser.add_argument("published", type=Path)
    arguments = parser.parse_args()
    gc.disable()  # the trees are large, and live until the end

    base = Modules(arguments.base).native
    published = Modules(arguments.published).native
    problems = list(list_undescribed(FACTS.load(BASE_RELEASE), base, published))
    print(*problems, f"{len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
