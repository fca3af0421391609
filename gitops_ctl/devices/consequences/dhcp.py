"""Finds the ports that keep their gateway, but get no more DHCP leases."""

from collections import defaultdict
from collections.abc import Iterator, Mapping

from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.flow import Flow
from gitops_ctl.devices.consequences.gateways import collect_vlans
from gitops_ctl.devices.consequences.host_ports import group_hosts
from gitops_ctl.devices.consequences.links import Block, Traffic
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.possible_paths import merge_sources
from gitops_ctl.devices.consequences.switch import Interface
from gitops_ctl.devices.consequences.vlans import VlanSet, has_vlan, unite


def list_dhcp_losses(paths: VlanPaths) -> Iterator[Consequence]:
    """Yield the hosts that lose DHCP. That is certain only if it came from their gateway or their way out."""
    change = paths.change
    served = _follow_known_servers(paths)
    guessed = _follow(paths, paths.sources_before, paths.sources_after, {}) if change.after.has_guards else served

    for device in change.before.switches:
        working = paths.flow.after.get(device) & ~paths.select_harmed(device)
        certain = served.select_lost(device) & working
        # A server in the VLAN itself may be anywhere, and its hosts may have fixed addresses.
        doubtful = guessed.select_lost(device) & working & ~served.before.get(device)
        if not certain | doubtful:
            continue
        for vlan, ports in group_hosts(change, device, certain | doubtful, paths.select_served(device)).items():
            found = Consequence(Level.OUTAGE, Effect.DHCP_LOST, device, 1 << vlan, ports)
            if has_vlan(certain, vlan):
                yield found._replace(causes=served.explain(device, found.vlans))
            else:
                doubt = f"no DHCP server of VLAN {vlan} is known"
                yield found._replace(level=Level.UNKNOWN, causes=guessed.explain(device, found.vlans), doubt=doubt)

    for device in change.edited:
        yield from _check_option_82(paths, device, served.after.get(device))


def _follow_known_servers(paths: VlanPaths) -> Flow:
    """Follow the offers of each gateway that has a helper address or a pool, and of each way out."""
    serving = [gateway for gateway in paths.gateways if gateway.serves_dhcp]
    after = collect_vlans(gateway for gateway in paths.kept if gateway.serves_dhcp)
    kept = {(gateway.node, gateway.vlan): gateway.interface for gateway in paths.kept}

    lost: dict[str, list[Block]] = defaultdict(list, {node: list(old) for node, old in paths.lost_gateways.items()})
    for gateway in serving:
        if (interface := kept.get((gateway.node, gateway.vlan))) and not has_vlan(after[gateway.node], gateway.vlan):
            cause = _explain_unserved(paths.change.after, gateway.device, interface)
            lost[gateway.node].append(Block(1 << gateway.vlan, cause))

    exits = paths.anchors.exits
    return _follow(paths, merge_sources(collect_vlans(serving), exits), merge_sources(after, exits), lost)


def _explain_unserved(network: Network, device: str, interface: Interface) -> Cause:
    """Return why a gateway serves no DHCP, which may be a setting of the managed server that it relays to."""
    servers = [name for ip in interface.helpers for name in network.find_owners(ip)]
    for name in (device, *servers):
        if not network.switches[name].dhcp.is_enabled:
            return Cause(Fault.DHCP_OFF, name)
        if any(map(interface.has_subnet_of, network.switches[name].dhcp.excluded_pools)):
            detail = f"excludes all addresses of its pool for {interface.ipv4[0].value.network}"
            return Cause(Fault.OTHER, name, pointer="/dhcp/excluded_addresses", detail=detail)
    if servers:
        return Cause(Fault.DHCP_POOL_GONE, servers[0], detail=str(interface.ipv4[0].value.network))
    return Cause(Fault.DHCP_NOT_SERVED, device, interface.name, interface.pointer)


def _follow(
    paths: VlanPaths, before: Mapping[str, VlanSet], after: Mapping[str, VlanSet], lost: Mapping[str, list[Block]]
) -> Flow:
    change = paths.change
    traffic = Traffic.FROM_DHCP_SERVER
    reach_before = Reach(change.before.get_graph(traffic), before)
    reach_after = Reach(change.after.get_graph(traffic), after)
    return Flow(change, traffic, reach_before, reach_after, lost)


def _check_option_82(paths: VlanPaths, device: str, served: VlanSet) -> Iterator[Consequence]:
    """Yield the hosts whose requests newly get option 82. The relay and the server of IOS drop those by default.

    It is a risk, because `ip dhcp relay information trusted` on the gateway's interface has no key in the data.
    """
    change = paths.change
    old = change.before.switches[device].dhcp
    new = change.after.switches[device].dhcp
    marked = new.marked & ~old.marked & served
    if not marked:
        return

    refusing = unite(
        1 << gateway.vlan
        for gateway in paths.kept
        if gateway.serves_dhcp and gateway.device != device
        if not change.after.switches[gateway.device].dhcp.accepts_option_82
    )
    doubt = "the gateway drops such requests, unless it has `ip dhcp relay information trusted`"
    for vlan, ports in group_hosts(change, device, marked & refusing, served).items():
        causes = (Cause(Fault.OPTION_82, device),)
        yield Consequence(Level.RISK, Effect.DHCP_LOST, device, 1 << vlan, ports, causes, doubt=doubt)
