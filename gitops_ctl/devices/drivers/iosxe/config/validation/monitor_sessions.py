"""Finds the SPAN sessions that a device refuses, and the ports that an edit turns into destinations."""

from collections.abc import Iterator
from itertools import islice
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_objects
from gitops_ctl.devices.drivers.iosxe.config.span import count_span_ports, list_span_ports
from gitops_ctl.devices.model.interfaces import is_same_interface
from gitops_ctl.documents.shape import ObjectDiagnostic

_MAX_PORTS: Final = 1024
"""Of all sessions together. A stack of sixteen switches has fewer."""
_EXCLUSIVE_KEYS: Final = (
    ("source_interface", "source_vlans", "source_remote_vlan"),
    ("source_vlans", "filter_vlans"),
    ("source_remote_vlan", "destination_remote_vlan"),
)


def check_monitor_sessions(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield a diagnostic for sources of two kinds, a port in two roles, and a remote VLAN that is an ordinary one."""
    for index, session in enumerate(get_objects(configuration, "monitor_sessions")):
        pointer = f"/monitor_sessions/{index}"
        for keys in _EXCLUSIVE_KEYS:
            given = [key for key in keys if session.get(key)]
            if len(given) > 1:
                message = f"a SPAN session cannot have both {given[0]} and {given[1]}"
                hint = "remove one, or move it to another session"
                yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, f"{pointer}/{given[1]}", hint)
        yield from _check_remote_vlans(configuration, session, pointer)

    roles = ("source_interface", "destination_interface")
    if sum(count_span_ports(name) for role in roles for name, _ in _list_names(configuration, role)) > _MAX_PORTS:
        message = f"the SPAN sessions name more than {_MAX_PORTS:,} ports"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, "/monitor_sessions", "correct their ranges")
        return

    used = [port for port, _ in _list_ports(configuration, "source_interface")]
    for port, pointer in _list_ports(configuration, "destination_interface"):
        if any(is_same_interface(port, other) for other in used):
            message = f"the SPAN destination {port} is already a source or a destination"
            yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, pointer, "choose another port")
        used.append(port)


def describe_new_destinations(before: JsonObject, after: JsonObject) -> Iterator[str]:
    """Yield a note for each port that becomes a SPAN destination."""
    old = [port for port, _ in _list_ports(before, "destination_interface")]
    for port, _ in _list_ports(after, "destination_interface"):
        if not any(is_same_interface(port, other) for other in old):
            yield f"{port} becomes a SPAN destination, and stops forwarding its own traffic"


def _check_remote_vlans(configuration: JsonObject, session: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    vlans = get_objects(configuration, "vlan", "vlans")
    ordinary = {str(vlan.get("id")) for vlan in vlans if not vlan.get("remote_span")}
    for key in ("source_remote_vlan", "destination_remote_vlan"):
        if str(session.get(key)) in ordinary:
            message = f"VLAN {session[key]} is not an RSPAN VLAN"
            hint = "choose a VLAN without hosts, and give it remote_span: true in vlan.vlans"
            yield ObjectDiagnostic(ErrorCode.REFERENCE, message, f"{pointer}/{key}", hint, "warning")


def _list_ports(configuration: JsonObject, role: str) -> Iterator[tuple[str, str]]:
    """Yield the name and the JSON pointer of each port that has this role in a session, up to the limit."""
    ports = ((port, pointer) for name, pointer in _list_names(configuration, role) for port in list_span_ports(name))
    return islice(ports, _MAX_PORTS)


def _list_names(configuration: JsonObject, role: str) -> Iterator[tuple[str, str]]:
    """Yield each name or range as it is written for this role, with its JSON pointer."""
    for index, session in enumerate(get_objects(configuration, "monitor_sessions")):
        for position, item in enumerate(get_objects(session, role)):
            yield str(item.get("name")), f"/monitor_sessions/{index}/{role}/{position}/name"
