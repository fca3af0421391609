"""Names the ports that stop forwarding because an edit of `nac-iosxe` data deletes or shuts down their VLAN."""

from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.devices.drivers.iosxe.config.converters import format_vlans
from gitops_ctl.devices.drivers.iosxe.config.ports import list_ports, read_allowed_vlans
from gitops_ctl.devices.yang.profile import StoppedVlans

_PERMANENT: Final = frozenset({1, 1002, 1003, 1004, 1005})
_LISTED_PORTS: Final = 8
"""More ports than this are written as ranges."""


def list_stopped_vlans(before: JsonObject, after: JsonObject) -> Iterator[StoppedVlans]:
    """Yield a note for the VLANs that stop while ports use them. VLANs with the same ports share a note."""
    if before.get("vlan") == after.get("vlan"):
        return

    # A VLAN stops by `no vlan 20`, or by `shutdown` below `vlan 20`. IOS never deletes VLAN 1 and 1002 to 1005. A VLAN
    # that the data did not have may be up on the device, so its `shutdown` counts too.
    old = _read_states(before)
    new = _read_states(after)
    stopped = {vlan: "deleted" for vlan, is_up in old.items() if is_up and vlan not in new and vlan not in _PERMANENT}
    stopped |= {vlan: "shut down" for vlan, is_up in new.items() if not is_up and old.get(vlan, True)}
    if not stopped:
        return

    # The ports are those after the edit: one that the same edit moves to another VLAN loses nothing.
    users: dict[int, dict[str, list[str]]] = {}
    for role, name, vlans in _list_uses(after):
        for vlan in vlans.intersection(stopped):
            users.setdefault(vlan, {}).setdefault(role, []).append(name)

    notes: dict[tuple[str, str], list[int]] = {}
    for vlan, roles in sorted(users.items()):
        ports = "; ".join(f"{_format_ports(names)} ({role})" for role, names in roles.items())
        notes.setdefault((stopped[vlan], ports), []).append(vlan)
    for (cause, ports), ids in notes.items():
        yield StoppedVlans(
            f"VLAN {format_vlans(list(ids))} is {cause}, so its traffic will stop on {ports}", ids, ports
        )

    # An import takes no access VLAN from a port without a mode. Such ports cannot be named, so they are counted.
    declared = (*list_ports(after, "ethernets"), *list_ports(after, "port_channels"))
    if unknown := sum(_has_unknown_vlan(port.data) for port in declared):
        yield StoppedVlans(
            f"VLAN {format_vlans(list(stopped))} may be in use on the ports whose mode and VLAN are not in the data "
            f"({unknown} of them); check with `show vlan brief`"
        )


def _has_unknown_vlan(port: JsonObject) -> bool:
    """Return True for a port that may switch a VLAN which the data lacks. An import takes none without a mode."""
    is_subinterface = "." in str(port.get("id"))
    is_routed = is_subinterface or "vrf_forwarding" in port or "address" in get_object(port, "ipv4")
    return not is_routed and not any(map(port.get, ("shutdown", "switchport", "source_templates", "port_channel_id")))


def _read_states(configuration: JsonObject) -> dict[int, bool]:
    """Return for each declared VLAN whether it forwards."""
    states: dict[int, bool] = {}
    for item in get_objects(configuration, "vlan", "vlans"):
        for vlan in _read_id(item.get("id")):
            states[vlan] = states.get(vlan, True) and item.get("shutdown") is not True
    return states


def _read_id(value: object) -> frozenset[int]:
    """Return the VLAN that a value names. It is none for a word, such as the voice VLAN `dot1p`."""
    return frozenset([int(str(value))] if str(value).isdecimal() else [])


def _list_uses(configuration: JsonObject) -> Iterator[tuple[str, str, frozenset[int]]]:
    """Yield (role, interface, VLANs) for the interfaces that are not shut down."""
    templates = {get_str(item, "name"): item for item in get_objects(configuration, "templates")}
    channels = {port.name: port for port in list_ports(configuration, "port_channels")}
    for port in (*list_ports(configuration, "ethernets"), *channels.values()):
        channel = channels[port.channel].data if port.channel in channels else {}
        if port.data.get("shutdown") or channel.get("shutdown"):
            continue
        sourced = (templates.get(get_str(item, "name"), {}) for item in get_objects(port.data, "source_templates"))
        layers = (*sourced, channel, port.data)
        switchport = {key: value for layer in layers for key, value in get_object(layer, "switchport").items()}
        if switchport.get("enable") is not False:
            yield from ((role, port.name, vlans) for role, vlans in _list_roles(switchport))

    for item in get_objects(configuration, "interfaces", "vlans"):
        if not item.get("shutdown"):
            yield "SVI", f"Vlan{item.get('id')}", _read_id(item.get("id"))


def _list_roles(switchport: JsonObject) -> Iterator[tuple[str, frozenset[int]]]:
    mode = get_str(switchport, "mode")
    if not mode.endswith("trunk"):
        yield "access", _read_id(switchport.get("access_vlan", 1 if mode else None))
        yield "voice", _read_id(switchport.get("voice_vlan"))

    # A port without a mode may have negotiated a trunk.
    if mode.endswith("trunk") or (not mode and any(key.startswith("trunk_") for key in switchport)):
        native = _read_id(switchport.get("trunk_native_vlan_id", 1))
        yield "native", native
        is_known = read_allowed_vlans(switchport, frozenset()) == read_allowed_vlans(switchport)
        role = "trunk" if is_known else "trunk, if its list on the device has it"
        yield role, read_allowed_vlans(switchport) - native


def _format_ports(names: list[str]) -> str:
    """Return all names. In a long list, consecutive ports become a range such as `GigabitEthernet1/0/1-24`."""
    unique = list(dict.fromkeys(names))
    return ", ".join(unique if len(unique) <= _LISTED_PORTS else _list_ranges(unique))


def _list_ranges(names: Iterable[str]) -> Iterator[str]:
    numbers: dict[str, set[int]] = {}
    for name in names:
        prefix = name.rstrip("0123456789")
        numbers.setdefault(prefix, set()).add(int(name.removeprefix(prefix) or 0))

    for prefix, found in numbers.items():
        firsts = sorted(number for number in found if number - 1 not in found)
        lasts = sorted(number for number in found if number + 1 not in found)
        for first, last in zip(firsts, lasts, strict=True):
            yield f"{prefix}{first}" if first == last else f"{prefix}{first}-{last}"
