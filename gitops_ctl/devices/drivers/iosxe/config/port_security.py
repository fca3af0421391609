"""Reads what the mapping tables cannot say about port security: learned addresses, and the nodes of older releases."""

from copy import deepcopy
from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.second_nodes import detach_element

_SWITCH: Final = f"{{{NAMESPACE_PREFIX}switch}}"


def drop_learned_addresses(native: etree._Element) -> etree._Element:
    """Return a configuration without its sticky MAC addresses. The argument is not changed.

    A switch adds them to its running configuration at any time. They are not imported, compared or undone.
    """
    if not _list_learned(native):
        return native

    native = deepcopy(native)
    for entry in _list_learned(native):
        if entry.tag == f"{_SWITCH}mac-address":
            # This older node holds one address, and also stands for the command that turns learning on.
            entry[:] = entry.findall(f"{_SWITCH}sticky")
        else:
            detach_element(entry)
    return native


def _list_learned(native: etree._Element) -> list[etree._Element]:
    entries = (address.getparent() for address in native.iter(f"{_SWITCH}hw-address"))
    return [entry for entry in entries if entry is not None and entry.find(f"{_SWITCH}sticky") is not None]


def rename_older_port_security(native: etree._Element) -> None:
    """Give the nodes of port security in 17.3 their later names, in place.

    There, `port-security-conf` holds the settings. Later it is the command that turns port security on.
    """
    for element in list(native.iter(f"{_SWITCH}port-security-cfg", f"{_SWITCH}port-security-conf")):
        element.tag = f"{_SWITCH}port-security-config" if len(element) else f"{_SWITCH}port-security-conf"
