"""Subtree filters for the models of IOS-XR, and a read of state with them."""

from collections.abc import Callable, Iterable, Sequence
from copy import deepcopy
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.devices.access.netconf.reply import NetconfRefused, UnusableResponse
from gitops_ctl.devices.access.operational.leaves import XmlTrees
from gitops_ctl.devices.access.operational.model import DeviceReading

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession


MODELS: Final = "http://cisco.com/ns/yang/Cisco-IOS-XR-"


def build_filter(model: str, root: str, paths: Iterable[str]) -> etree._Element:
    """Build a NETCONF subtree filter that selects leaves below the container `root` of an IOS-XR model.

    Each path has the form `list/entry: leaf container/leaf`. Paths with a common prefix share its elements.
    """
    element = etree.fromstring(f'<{root} xmlns="{MODELS}{model}"/>')
    for path in paths:
        entry, _, leaves = path.partition(":")
        for leaf in leaves.split():
            add_path(element, f"{entry}/{leaf}")
    return element


def add_path(element: etree._Element, path: str, *, is_new: bool = False) -> etree._Element:
    """Return the descendant at a path such as `a/b`, creating the missing elements.

    With `is_new`, the last element is created even if one exists.
    """
    namespace = etree.QName(element).namespace
    names = path.split("/")
    for number, name in enumerate(names, start=1):
        found = None if is_new and number == len(names) else element.find(f"{{{namespace}}}{name}")
        element = etree.SubElement(element, f"{{{namespace}}}{name}") if found is None else found
    return element


def select_offered(
    session: NetconfSession, roots: Sequence[etree._Element], refusal: NetconfRefused
) -> list[etree._Element]:
    """Return copies of a refused filter's roots, without the modules that the router's hello does not list.

    Raise `refusal` if it is not about unknown elements, or if no root or every root would be dropped.
    """
    if any(not error.tag.startswith("unknown-") for error in refusal.errors):
        raise refusal
    offered = [deepcopy(root) for root in roots if session.offers(etree.QName(root).namespace or "")]
    if len(offered) in (0, len(roots)):
        raise refusal
    return offered


async def read_state[T](
    session: NetconfSession, filters: list[etree._Element], parse: Callable[[XmlTrees], DeviceReading[T]]
) -> DeviceReading[T]:
    """Read operational state with these filters, and parse it.

    A refusal for modules that the router lacks is retried without them. Any other refusal or an unusable reply gives an
    empty reading with the error as its gap. A lost session raises.
    """
    try:
        try:
            reply = await session.get(*map(deepcopy, filters))
        except NetconfRefused as refusal:
            reply = await session.get(*select_offered(session, filters, refusal))
    except (NetconfRefused, UnusableResponse) as error:
        return DeviceReading(parse(()).value, (error.message,))
    return parse(reply.data)
