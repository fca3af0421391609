"""Reads the OSPF processes of IOS XE 16, which has one list for all VRFs, and other names for some keys."""

from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.yang.encoding.tree import MOVED

_OSPF: Final = f"{{{NAMESPACE_PREFIX}ospf}}"
_RENAMED_KEYS: Final = {"{*}network/{*}mask": "wildcard", "{*}area/{*}id": "area-id"}


def move_older_processes(native: etree._Element) -> None:
    """Move each process to its path in the mapping tables, in place, unless the device shows that path too."""
    router = native.find("{*}router")
    if router is None or router.find("{*}router-ospf") is not None:
        return
    processes = router.findall(f"{_OSPF}ospf")
    if not processes:
        return

    section = etree.SubElement(router, f"{_OSPF}router-ospf", {MOVED: ""})
    etree.SubElement(section, f"{_OSPF}ospf").extend(processes)
    for process in processes:
        process.tag = _OSPF + ("process-id" if process.find("{*}vrf") is None else "process-id-vrf")
        for path, name in _RENAMED_KEYS.items():
            for key in process.findall(path):
                key.tag = _OSPF + name
