"""Settings that a device shows only in a deprecated leaf while they have the default of the leaf that replaces it."""

from collections.abc import Iterator
from typing import Any, Final

from lxml import etree

from gitops_ctl.devices.yang.tree import ConfigNode

REPLACED_LEAVES: Final = {"burst": "burst-opt", "iburst": "iburst-opt", "version": "ssh-version"}


def add_deprecated_settings(configuration: dict[str, Any], observed: ConfigNode) -> None:
    """Add them to imported data. The importer drops again what would change the device."""
    ssh = _find(observed, ("ip",), ("ssh",))
    if ssh is not None and ("version", "2") in _list_leaves(ssh):
        configuration.setdefault("system", {}).setdefault("ssh", {}).setdefault("version", "2")
    for server in configuration.get("ntp", {}).get("servers", ()):
        vrf = (("vrf", str(server["vrf"])),) if "vrf" in server else ()
        entry = _find(observed, ("ntp",), ("server",), *vrf, ("server-list", str(server.get("ip"))))
        for name, value in _list_leaves(entry) if entry else ():
            if name in ("burst", "iburst") and value == "false":
                server.setdefault(name, False)


def is_declared(name: str, parent: ConfigNode | None) -> bool:
    """Return True if a desired node declares the setting of its deprecated leaf."""
    leaf = parent.children.get((REPLACED_LEAVES[name],)) if parent and name in REPLACED_LEAVES else None
    return leaf is not None and (leaf.exists or leaf.absent)


def _find(node: ConfigNode | None, *path: tuple[str, ...]) -> ConfigNode | None:
    for node_id in path:
        node = node.children.get(node_id) if node else None
    return node


def _list_leaves(node: ConfigNode) -> Iterator[tuple[str, str]]:
    for tag, elements in (node.unmapped or {}).items():
        yield etree.QName(tag).localname, (etree.fromstring(elements[0]).text or "").strip()
