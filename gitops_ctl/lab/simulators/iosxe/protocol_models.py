"""The operational data of a simulated switch's protocols, routes and pings. `models` lists the cited sources."""

from collections.abc import Callable
from ipaddress import IPv4Address
from typing import Any

from lxml import etree

from gitops_ctl.lab.simulators.iosxe.xml_builder import XmlBuilder

_NO_ADDRESS = str(IPv4Address(0))

_STATIC_ROUTE: dict[str, Any] = {"protocol": "static", "nextHop": "192.0.2.1", "distance": 1}


def _build_bgp(records: list[dict[str, Any]]) -> etree._Element:
    xml = XmlBuilder("bgp-oper", "bgp-state-data")
    neighbors = xml.add_child(xml.root, "neighbors")
    for record in records:
        keys = {"afi_safi": record.get("family", "ipv4-unicast"), "vrf_name": record.get("vrf", "default")}
        entry = xml.add_path(neighbors, "neighbor", **keys, neighbor_id=record["id"])
        xml.add_leaves(entry, session_state=f"fsm-{record['state']}")
        xml.add_path(entry, "negotiated-keepalive-timers", hold_time=record["holdS"])
        activity = xml.add_child(entry, "prefix-activity")
        for direction in ("sent", "received"):
            xml.add_path(activity, direction, current_prefixes=record[direction])
    return xml.root


def _build_ospf(records: list[dict[str, Any]]) -> etree._Element:
    """Build the operational data of OSPFv2 and OSPFv3 neighbors.

    Each record is the only neighbor of its interface. The global table has no name (nautobot-testsuite).
    """
    xml = XmlBuilder("ospf-oper", "ospf-oper-data")
    area = xml.add_path(xml.add_path(xml.root, "ospfv2-instance", instance_id=1, vrf_name=""), "ospfv2-area", area_id=0)
    table = xml.add_path(
        xml.add_path(xml.root, "ospfv3-router", process_id=1), "ospfv3-afi", af="ospfv3-address-family-ipv6", vrf=""
    )
    ipv6_area = xml.add_path(table, "ospfv3-area", area_id=0)
    for record in records:
        local = {"name": record["interface"], "dead_interval": record["holdS"]}
        if ":" in record["address"]:
            entry = xml.add_path(xml.add_path(ipv6_area, "ospfv3-intf", **local), "ospfv3-nbr", nbr_id=record["id"])
            xml.add_leaves(entry, address=record["address"], nbr_state=record["state"])
        else:
            interface = xml.add_path(area, "ospfv2-interface", **local)
            number = int(IPv4Address(record["id"]))
            entry = xml.add_path(interface, "ospfv2-neighbor", nbr_id=number)
            xml.add_leaves(entry, address=record["address"], state=f"ospf-nbr-{record['state']}")
    return xml.root


def _build_isis(records: list[dict[str, Any]]) -> etree._Element:
    xml = XmlBuilder("isis-oper", "isis-oper-data")
    instance = xml.add_path(xml.root, "isis-instance", tag="core")
    for record in records:
        level = record.get("level", "isis-level-2")
        keys = {"system_id": record["id"], "level": level, "if_name": record["interface"]}
        entry = xml.add_path(instance, "isis-neighbor", **keys, ipv4_address=record["address"])
        xml.add_leaves(entry, state=f"isis-adj-{record['state']}", holdtime=record["holdS"])
    return xml.root


def _build_eigrp(instances: list[dict[str, Any]]) -> etree._Element:
    """Build the operational data of EIGRP. The global table has no name (nautobot-testsuite)."""
    xml = XmlBuilder("eigrp-oper", "eigrp-oper-data")
    for record in instances:
        family = f"eigrp-af-{record.get('family', 'ipv4')}"
        instance = xml.add_path(xml.root, "eigrp-instance", afi=family, vrf_name=record["vrf"], as_num=record["as"])
        for local in record["interfaces"]:
            interface = xml.add_path(instance, "eigrp-interface", name=local["name"], hold_timer=local["holdS"])
            for address in local["neighbors"]:
                is_pending = address in local.get("pending", ())
                neighbor = xml.add_path(interface, "eigrp-nbr", afi=family, nbr_address=address)
                xml.add_leaves(neighbor, retry_count=int(is_pending), last_seq_number=int(not is_pending))
    return xml.root


def _build_hsrp(records: list[dict[str, Any]]) -> etree._Element:
    """Build the operational data of HSRP groups. No capture shows an unknown router; here its address is zero."""
    xml = XmlBuilder("hsrp-oper", "hsrp-oper-data")
    for record in records:
        group = xml.add_path(xml.root, "hsrp-group-info", group_id=record["group"], if_name=record["interface"])
        xml.add_leaves(group, state=f"hsrp-state-{record['state']}", active_ip=record.get("active", _NO_ADDRESS))
        xml.add_leaves(group, standby_ip=record.get("standby", _NO_ADDRESS), virtual_ip=record["virtual"])
    return xml.root


def _build_vrrp(records: list[dict[str, Any]]) -> etree._Element:
    """Build the operational data of VRRP groups.

    Timers are in milliseconds. A master names itself, and has a down timer of 0 (nautobot-testsuite).
    """
    xml = XmlBuilder("vrrp-oper", "vrrp-oper-data")
    for number, record in enumerate(records, start=1):
        family = "ipv6-address" if ":" in record["virtual"] else "ipv4-address"
        group = xml.add_path(xml.root, "vrrp-oper-state", if_number=number, group_id=record["group"], addr_type=family)
        down_ms = record["intervalMs"] * (4 * 256 - record["priority"]) // 256  # RFC 5798, 6.1
        xml.add_leaves(
            group,
            version="vrrp-v3",
            virtual_ip=record["virtual"],
            if_name=record["interface"],
            vrrp_state=f"proto-state-{record['state']}",
            master_ip=record.get("master", _NO_ADDRESS),
            priority=record["priority"],
            advertisement_timer=record["intervalMs"],
            master_down_timer=down_ms if record["state"] == "backup" else 0,
            preempt=str(record.get("preempts", True)).lower(),
            new_master_reason=f"reason-{record.get('reason', 'not-master')}",
        )
    return xml.root


def _build_bfd(records: list[dict[str, Any]]) -> etree._Element:
    xml = XmlBuilder("bfd-oper", "bfd-state")
    sessions = xml.add_child(xml.root, "sessions")
    direct, multihop = (xml.add_path(sessions, "session", type=kind) for kind in ("ipv4", "ipv4-multihop"))
    parents = {"bfd-nbr": direct, "bfd-mhop-nbr": multihop, "bfd-mhop-vrf-nbr": multihop}
    lists = {kind: xml.add_child(session, f"{kind}s") for kind, session in parents.items()}
    for record in records:
        keys = {name: record[name] for name in ("ip", "interface", "vrf", "src-ip") if name in record}
        kind = "bfd-nbr" if "interface" in keys else "bfd-mhop-vrf-nbr" if "vrf" in keys else "bfd-mhop-nbr"
        xml.add_path(lists[kind], kind, **keys, state=record["state"])
    return xml.root


def _build_lacp(records: list[dict[str, Any]]) -> etree._Element:
    """Build the operational data of LACP port channels and their members.

    A member that is down has a partner of zeros (nautobot-testsuite). Before 17.15 it has no `state`.
    """
    xml = XmlBuilder("lacp-oper", "lag-oper-data")
    numbers = dict.fromkeys(record.get("channel", 1) for record in records)
    channels = {number: xml.add_path(xml.root, "lacp-port-channel", channel_group=number) for number in numbers}
    for record in records:
        channel = channels[record.get("channel", 1)]
        entry = xml.add_path(channel, "lacp-member-state", if_name=record["interface"], partner_id=record["partner"])
        if "state" in record:
            xml.add_leaves(entry, state=f"lacp-{record['state']}")
    return xml.root


def _build_routes(tables: dict[str, list[str | dict[str, Any]]]) -> etree._Element:
    """Build the routing tables. A plain prefix stands for a static route, and the next hop `Null0` for a discard."""
    xml = XmlBuilder("ietf-routing", "routing-state", prefix="urn:ietf:params:xml:ns:yang:")
    for vrf, listed in tables.items():
        instance = xml.add_path(xml.root, "routing-instance", name=vrf)
        routes = xml.add_child(xml.add_path(instance, "ribs/rib", name="ipv4-default", address_family="ipv4"), "routes")
        for item in listed:
            record = _STATIC_ROUTE | ({"prefix": item} if isinstance(item, str) else item)
            route = xml.add_path(
                routes, "route", destination_prefix=record["prefix"], route_preference=record["distance"]
            )
            xml.add_leaves(route, source_protocol=record["protocol"])
            leaf = "outgoing_interface" if record["nextHop"] == "Null0" else "next_hop_address"
            xml.add_path(route, "next-hop", **{leaf: record["nextHop"]})
    return xml.root


def _build_pings(jobs: list[dict[str, Any]]) -> etree._Element:
    """Build the operational data of ping jobs, with each echo's result once the job is done.

    A reachable target loses only the first echo, to ARP. Each lost echo takes two seconds.
    """
    xml = XmlBuilder("livetools-oper", "livetools-oper-data")
    for job in jobs:
        lost = 1 if job["isAnswered"] else job["echoes"]
        is_done = job["ageS"] >= 2 * lost
        result = xml.add_path(xml.root, "ip-ping-result", job_id=job["id"], error="ip-ping-no-err")
        xml.add_path(result, "job-info", status="job-completed" if is_done else "job-in-progress")
        echoes = xml.add_child(result, "resp-info")
        for number in range(job["echoes"] if is_done else 0):
            xml.add_path(echoes, "echo-info", seq_num=number, status="echo-failed" if number < lost else "echo-success")
    return xml.root


PROTOCOLS: dict[str, tuple[str, Callable[[Any], etree._Element]]] = {
    "bgp-state-data": ("bgp", _build_bgp),
    "ospf-oper-data": ("ospf", _build_ospf),
    "isis-oper-data": ("isis", _build_isis),
    "eigrp-oper-data": ("eigrp", _build_eigrp),
    "hsrp-oper-data": ("hsrp", _build_hsrp),
    "vrrp-oper-data": ("vrrp", _build_vrrp),
    "bfd-state": ("bfd", _build_bfd),
    "lag-oper-data": ("lacp", _build_lacp),
    "routing-state": ("routes", _build_routes),
    "livetools-oper-data": ("pings", _build_pings),
}
