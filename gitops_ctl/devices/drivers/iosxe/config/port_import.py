"""Completes the imported `switchport` settings of ports, where the mapping tables cannot be read backwards."""

from typing import Any, Final

from gitops_ctl.devices.yang.tree import ConfigNode

_PORT_SECURITY: Final = ("switchport-config", "switchport", "port-security-config", "port-security")
_MAXIMUMS: Final = {
    "": "port_security_maximum",
    "access": "port_security_maximum_vlan_access",
    "voice": "port_security_maximum_vlan_voice",
}


def complete_switchports(configuration: dict[str, Any], observed: ConfigNode) -> None:
    """Change in place the data that the tables have read from `observed`."""
    for kind in ("ethernets", "port_channels"):
        for port in configuration.get("interfaces", {}).get(kind, ()):
            node = observed.children["interface",].children.get((port.get("type", "Port-channel"), str(port["id"])))
            if node is not None and (switchport := port.get("switchport")):
                _add_default(switchport, node)
                _read_maximums(switchport, node)


def _add_default(switchport: dict[str, Any], port: ConfigNode) -> None:
    """State a default that a switch does not show, because the other keys need `enable` or `mode`."""
    if "mode" in switchport or "enable" in switchport:
        return
    layer = port.schema.children.get("switchport-conf")
    if layer is not None and any(leaf.default == "true" for leaf in layer.children.values()):
        switchport["enable"] = True
    else:
        # Without the platform, `enable` would be a change.
        switchport["mode"] = "dynamic-auto"


def _read_maximums(switchport: dict[str, Any], port: ConfigNode) -> None:
    """Read the maximums of port security before 17.15. They are one list, in which each row would match any entry."""
    if _MAXIMUMS[""] not in switchport:
        return
    settings = port
    for name in _PORT_SECURITY:
        settings = settings.children[name,]
    if ("maximum-address-config",) in settings.children:
        return

    for key in _MAXIMUMS.values():
        switchport.pop(key, None)
    for entry in settings.children.values():
        vlan = "".join(leaf.value for leaf in entry.children.values())
        if entry.schema.name == "maxcount" and vlan in _MAXIMUMS:
            switchport[_MAXIMUMS[vlan]] = entry.number
