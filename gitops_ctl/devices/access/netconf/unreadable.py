"""Keeps unreadable values out of NETCONF requests. No I/O.

A value is unreadable if the device sent bytes that are not text, which were replaced by marks. NETCONF cannot carry
those bytes back, and writing the marks instead would change the value on the device.
"""

from copy import deepcopy

from lxml import etree

from gitops_ctl.core.unreadable_text import MARK, is_unreadable
from gitops_ctl.devices.access.netconf.reply import BASE, NetconfRefused, RpcError

_MESSAGE = (
    "nothing was sent: a value from the device has bytes that are not UTF-8 text and cannot be written back; "
    "retype or remove it on the device"
)


def require_readable(request: etree._Element, *, subject: str) -> None:
    """Raise NetconfRefused, with the path, if a request other than a read holds an unreadable value.

    That is a value from the device in which bytes that are not UTF-8 text were replaced by marks.
    """
    if request.tag not in (f"{BASE}get", f"{BASE}get-config") and (leaves := _find_unreadable(request)):
        error = RpcError("application", "invalid-value", "error", _format_path(leaves[0]), _MESSAGE)
        raise NetconfRefused((error,), subject=subject)


def drop_unreadable(edit: etree._Element) -> etree._Element:
    """Return a copy of an edit without the values that the device sent as invalid UTF-8, so that the rest can be sent.

    If such a value is a first child, it may be the key of a list entry, so its parent is dropped with it.
    """
    result = deepcopy(edit)
    for leaf in _find_unreadable(result):
        parent = leaf.getparent()
        node = parent if parent is not None and parent is not result and leaf.getprevious() is None else leaf
        if (holder := node.getparent()) is not None:
            holder.remove(node)
    return result


def _find_unreadable(root: etree._Element) -> list[etree._Element]:
    if MARK not in etree.tostring(root, method="text", encoding="unicode"):
        return []
    return [element for element in root.iter() if is_unreadable(element.text or "")]


def _format_path(leaf: etree._Element) -> str:
    """Return the path of a leaf for a message. Only interfaces show their key, because others can be secrets."""
    steps = [""]
    for element in (*reversed(list(leaf.iterancestors())), leaf):
        if not element.tag.startswith(BASE):
            name = element.findtext("{*}name") if steps[1:] == ["native", "interface"] else None
            steps.append(etree.QName(element).localname + (f"[name='{name}']" if name else ""))
    return "/".join(steps)
