"""Finds routes and EIGRP processes that pass the YANG types, and do not do what they seem to say."""

import ipaddress
from collections.abc import Iterator

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.documents.shape import ObjectDiagnostic


def check_routing(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for an autonomous system in both modes of EIGRP, and for a link-local next hop without a port."""
    processes = get_objects(configuration, "routing", "eigrp_processes")
    named = {str(item.get("autonomous_system")) for item in processes if "name" in item and "vrf" not in item}
    for index, process in enumerate(processes):
        if "name" not in process and str(process.get("autonomous_system")) in named:
            message = f"the EIGRP autonomous system {process['autonomous_system']} is in both classic and named mode"
            pointer = f"/routing/eigrp_processes/{index}"
            yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, pointer, "keep one of the two")

    for index, route in enumerate(get_objects(configuration, "routing", "ipv6_static_routes")):
        for position, hop in enumerate(get_objects(route, "next_hops")):
            if _is_link_local(str(hop.get("ip"))):
                message = f"the link-local next hop {hop['ip']} needs an interface"
                pointer = f"/routing/ipv6_static_routes/{index}/next_hops/{position}/ip"
                hint = "write it as via, beside interface_type and interface_id"
                yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, pointer, hint)


def describe_passive_defaults(before: JsonObject, after: JsonObject) -> Iterator[str]:
    """Yield a note for each process that gets `passive-interface default`, and whose model has no exceptions to it."""
    old = set(_list_passive_processes(before))
    for process in _list_passive_processes(after):
        if process not in old:
            yield (
                f"{process} becomes passive on all interfaces, and has no neighbors. "
                "Cisco's model lacks `no passive-interface` here; list the passive_interfaces instead"
            )


def _list_passive_processes(configuration: JsonObject) -> Iterator[str]:
    for protocol, key, number in (
        ("EIGRP", "eigrp_processes", "autonomous_system"),
        ("IPv6 EIGRP", "ipv6_eigrp_processes", "autonomous_system"),
        ("OSPFv3", "ospfv3_processes", "process_id"),
        ("IS-IS", "isis_processes", "area_tag"),
    ):
        for process in get_objects(configuration, "routing", key):
            parts = (process, *process.values(), *get_objects(process, "vrfs"))
            if any(isinstance(part, dict) and part.get("passive_interface_default") is True for part in parts):
                yield f"{protocol} {process.get(number)}"


def _is_link_local(text: str) -> bool:
    try:
        return ipaddress.IPv6Address(text).is_link_local
    except ValueError:
        return False
