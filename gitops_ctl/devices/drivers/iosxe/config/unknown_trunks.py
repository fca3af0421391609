"""Trunks whose whole list of allowed VLANs is not in the data: their import, edits, and a new chassis. No I/O."""

from collections.abc import Iterator
from typing import Any

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.devices.drivers.iosxe.config.converters import KEPT_VLANS


def mark_partial_lists(configuration: dict[str, Any]) -> None:
    """In imported data, leave each list of allowed VLANs `(on device)` that was not read whole."""
    interfaces = configuration.get("interfaces", {})
    for port in (*interfaces.get("ethernets", ()), *interfaces.get("port_channels", ())):
        switchport = port.get("switchport", {})
        allowed = switchport.get("trunk_allowed_vlans", {})
        # The `add` lines of a whole list were joined when it was read. Only an unreadable value is still a text.
        lacks_first_line = "add" in allowed and not allowed.get("none")
        if lacks_first_line or any(isinstance(value, str) for value in allowed.values()):
            switchport["trunk_allowed_vlans"] = {"vlans": KEPT_VLANS}
            switchport.pop("trunk_allowed_vlans_legacy", None)


def describe_trunk_edits(before: JsonObject, after: JsonObject) -> Iterator[str]:
    """Yield a note for each edit of a trunk whose effect depends on a list that Git does not have."""
    if before.get("interfaces") == after.get("interfaces"):
        return
    earlier = dict(_list_trunks(before))
    for port, new in _list_trunks(after):
        old = earlier.get(port, {})
        if old == new:
            continue
        if new == {"vlans": KEPT_VLANS}:
            yield f"no allowed VLANs are sent to {port}; it keeps those that it has now"
        elif _lacks_list(new) or new.keys() == {"remove"}:
            yield (
                f"before IOS XE 17.15, the change of {port} is refused if its allowed VLANs take several lines; "
                "then write the whole list as trunk_allowed_vlans: {vlans: ...}"
            )
        elif _lacks_list(old):
            yield (
                f"this replaces all allowed VLANs of {port}, also those that Git does not have; "
                f"compare it with `show running-config interface {port}`"
            )


def require_known_trunks(declared: JsonObject, chassis: JsonObject) -> None:
    """Refuse if a trunk would allow all VLANs, because neither the data nor the new chassis's import has its list."""
    limited = {port for port, allowed in _list_trunks(chassis) if not allowed.get("all")}
    unknown = [port for port, allowed in _list_trunks(declared) if _lacks_list(allowed) and port not in limited]
    if unknown:
        raise Refused(
            f"Git lacks the whole list of allowed VLANs of {', '.join(unknown)}, so the new switch would allow all "
            "VLANs there; nothing was changed",
            code=ErrorCode.USAGE,
            hint="take the list from a backup or from the other end of the trunk; commit it as "
            "trunk_allowed_vlans: {vlans: ...} or enter it on the new switch, and run this again",
        )


def _lacks_list(allowed: JsonObject) -> bool:
    # Releases up to 0.2.0 imported the last line of a long list as `add`.
    return allowed.get("vlans") == KEPT_VLANS or allowed.keys() - {"remove"} == {"add"}


def _list_trunks(configuration: JsonObject) -> Iterator[tuple[str, JsonObject]]:
    for kind in ("ethernets", "port_channels"):
        for port in get_objects(configuration, "interfaces", kind):
            switchport = get_object(port, "switchport")
            allowed = get_object(switchport, "trunk_allowed_vlans")
            if legacy := switchport.get("trunk_allowed_vlans_legacy"):
                allowed = allowed or {"vlans": legacy}
            if switchport.get("mode") in ("trunk", "private-vlan-trunk"):
                allowed = allowed or {"all": True}
            if allowed and port.get("managed") is not False:
                yield f"{port.get('type', 'Port-channel')}{port.get('id')}", allowed
