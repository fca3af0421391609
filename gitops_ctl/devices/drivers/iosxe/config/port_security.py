"""Reads what the mapping tables cannot say about port security: learned addresses, and the nodes of older releases."""

from copy import deepcopy
from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from gitops_ctl.devices.drivers.iosxe.config.second_nodes import detach_element, remember_dependent
from gitops_ctl.devices.yang.tree import ConfigNode

_SWITCH: Final = f"{{{NAMESPACE_PREFIX}switch}}"
_STICKY: Final = (
    ("port-security-config",),
    ("port-security",),
    ("mac-address-sticky-on",),
    ("mac-address",),
    ("sticky",),
)
_ACCESS_MODE: Final = (("mode",), ("access",))
_LEARNED_LISTS: Final = {
    f"{_SWITCH}hw-address-access": (("hw-address",), (_STICKY, _ACCESS_MODE)),
    f"{_SWITCH}hw-address-voice": (
        ("hw-address", "vlan", "voice"),
        (_STICKY, _ACCESS_MODE, (("voice",), ("vlan",), ("vlan",))),
    ),
    f"{_SWITCH}hw-address-trunk": (("hw-address", "vlan"), (_STICKY, (("mode",), ("trunk",)))),
}
"""The keys of each list of learned addresses, and the settings without which Cisco-IOS-XE-switch allows no entry."""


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


def remember_learned_addresses(tree: ConfigNode, native: etree._Element) -> None:
    """Note the sticky addresses of `native` in its parsed tree, so that an edit removes them with what they need."""
    for entry in _list_learned(native):
        port = next(entry.iterancestors("{*}switchport"), None)
        if port is not None and entry.tag in _LEARNED_LISTS:
            remember_dependent(tree, port, entry, *_LEARNED_LISTS[entry.tag])
        elif port is not None:
            # Without `sticky`, the older node would stand for a static address.
            for leaf in entry.iterchildren(f"{_SWITCH}hw-address", f"{_SWITCH}vlan"):
                remember_dependent(tree, port, leaf, (), (_STICKY,))


def _list_learned(native: etree._Element) -> list[etree._Element]:
    entries = (address.getparent() for address in native.iter(f"{_SWITCH}hw-address"))
    return [entry for entry in entries if entry is not None and entry.find(f"{_SWITCH}sticky") is not None]


def rename_older_port_security(native: etree._Element) -> None:
    """Give the nodes of port security in 17.3 their later names, in place.

    There, `port-security-conf` holds the settings. Later it is the command that turns port security on.
    """
    for element in list(native.iter(f"{_SWITCH}port-security-cfg", f"{_SWITCH}port-security-conf")):
        element.tag = f"{_SWITCH}port-security-config" if len(element) else f"{_SWITCH}port-security-conf"
