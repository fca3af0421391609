"""Completes the imported `switchport` settings of ports, where the mapping tables cannot be read backwards."""

from typing import Any

from gitops_ctl.devices.yang.tree import ConfigNode


def complete_switchports(configuration: dict[str, Any], observed: ConfigNode) -> None:
    """Change in place the data that the tables have read from `observed`."""
    for kind in ("ethernets", "port_channels"):
        for port in configuration.get("interfaces", {}).get(kind, ()):
            node = observed.children["interface",].children.get((port.get("type", "Port-channel"), str(port["id"])))
            if node is not None and (switchport := port.get("switchport")):
                _add_default(switchport, node)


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
