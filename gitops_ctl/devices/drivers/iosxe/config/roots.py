"""Moves the telemetry subscriptions and the access lists of NETCONF into `native` after a read, and out before an edit.

A device has them in top-level nodes of their own. With this move, tables, ownership records and the history have one
root, and keep the paths that 0.1.0 stored.
"""

from collections.abc import Iterable
from copy import deepcopy
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.netconf.editor import Datastore, NetconfEditor
from gitops_ctl.devices.access.netconf.reply import BASE
from gitops_ctl.devices.drivers.iosxe.config.facts import NATIVE_TAG, OTHER_ROOT_TAGS, SERVICES_TAG

_SERVICE_PARTS: Final = tuple(f"{{{etree.QName(SERVICES_TAG).namespace}}}{name}" for name in ("acl", "aaa"))
"""The access lists and method lists of NETCONF. The rest of their root has an SNMP community, and defaults that are no commands."""


class NativeEditor(NetconfEditor):
    """A NETCONF editor that reads and edits the other top-level nodes as if they were below the `native` node."""

    async def read(self, source: Datastore, subtree: etree._Element) -> etree._Element | None:
        is_whole = subtree.tag == NATIVE_TAG and not len(subtree)
        if is_whole and (offered := self._list_offered_roots()):
            roots = select_roots(offered)
        elif (roots := split_roots(subtree)) is subtree:
            return await super().read(source, subtree)
        found = await super().read(source, roots)
        return None if found is None else join_roots(found)

    async def edit(self, target: Datastore, element: etree._Element) -> None:
        await super().edit(target, split_roots(element))

    def _list_offered_roots(self) -> list[str]:
        """Return the tags of the other top-level nodes that the device has.

        Since 17.12 the NETCONF hello lists none of these modules, nor the native one, and the device has them all.
        """
        lists_modules = self._offers(NATIVE_TAG)
        return [tag for tag in OTHER_ROOT_TAGS if not lists_modules or self._offers(tag)]

    def _offers(self, tag: str) -> bool:
        return self.session.offers(etree.QName(tag).namespace or "")


def select_roots(tags: Iterable[str] = OTHER_ROOT_TAGS) -> etree._Element:
    """Return a NETCONF filter that selects all of `native`, and the other top-level nodes with these tags."""
    config = etree.Element(f"{BASE}config")
    etree.SubElement(config, NATIVE_TAG)
    for tag in tags:
        root = etree.SubElement(config, tag)
        if tag == SERVICES_TAG:
            root.extend([etree.Element(part) for part in _SERVICE_PARTS])
    return config


def split_roots(native: etree._Element) -> etree._Element:
    """Move the other top-level nodes out of `native`, and return a `config` element with all roots.

    Without any, return the argument itself. It can be a filter, an edit or a tree, and is not changed.
    """
    if native.tag != NATIVE_TAG or next(native.iterchildren(*OTHER_ROOT_TAGS), None) is None:
        return native
    native = deepcopy(native)
    config = etree.Element(f"{BASE}config", nsmap={None: BASE[1:-1]})  # type: ignore[dict-item]
    config.extend(list(native.iterchildren(*OTHER_ROOT_TAGS)))
    if len(native):
        config.insert(0, native)
    return config


def list_roots(native: etree._Element) -> list[etree._Element]:
    """Return copies of the top-level elements that `native` stands for: itself and those that were moved into it."""
    return [deepcopy(native)] if (config := split_roots(native)) is native else list(config)


def join_roots(roots: Iterable[etree._Element]) -> etree._Element | None:
    """Return the `native` element among `roots`, with the other top-level nodes moved into it.

    The element is created if there are only those. None if there is neither.
    """
    by_tag = {root.tag: root for root in roots}
    if (services := by_tag.get(SERVICES_TAG)) is not None:
        services[:] = list(services.iterchildren(*_SERVICE_PARTS))

    native = by_tag.get(NATIVE_TAG)
    for root in map(by_tag.get, OTHER_ROOT_TAGS):
        if root is not None and len(root):
            native = etree.Element(NATIVE_TAG) if native is None else native
            native.append(root)
    return native
