"""Moves the telemetry subscriptions into `native` after a read, and out of it before an edit.

A device has them in a second top-level node. With this move, tables, ownership records and the history have one root,
and keep the paths that earlier versions stored.
"""

from collections.abc import Iterable
from copy import deepcopy

from lxml import etree

from gitops_ctl.devices.access.netconf.editor import Datastore, NetconfEditor
from gitops_ctl.devices.access.netconf.reply import BASE
from gitops_ctl.devices.drivers.iosxe.config.facts import NATIVE_TAG, TELEMETRY_TAG


class NativeEditor(NetconfEditor):
    """A NETCONF editor that reads and edits the telemetry subscriptions as if they were below the `native` node."""

    async def read(self, source: Datastore, subtree: etree._Element) -> etree._Element | None:
        if subtree.tag == NATIVE_TAG and not len(subtree) and self._has_telemetry:
            roots = select_roots()
        elif (roots := split_roots(subtree)) is subtree:
            return await super().read(source, subtree)
        found = await super().read(source, roots)
        return None if found is None else join_roots(found)

    async def edit(self, target: Datastore, element: etree._Element) -> None:
        await super().edit(target, split_roots(element))

    @property
    def _has_telemetry(self) -> bool:
        """True unless the NETCONF hello lists the native module without the telemetry module.

        Since 17.12 it lists neither.
        """
        native, telemetry = (self.session.offers(tag[1:].partition("}")[0]) for tag in (NATIVE_TAG, TELEMETRY_TAG))
        return telemetry or not native


def select_roots() -> etree._Element:
    """Return a NETCONF filter that selects all of `native` and of the telemetry subscriptions."""
    config = etree.Element(f"{BASE}config")
    etree.SubElement(config, NATIVE_TAG)
    etree.SubElement(config, TELEMETRY_TAG)
    return config


def split_roots(native: etree._Element) -> etree._Element:
    """Move the telemetry subscriptions out of `native`, and return a `config` element with both roots.

    Without subscriptions, return the argument itself. It can be a filter, an edit or a tree, and is not changed.
    """
    if native.tag != NATIVE_TAG or native.find(TELEMETRY_TAG) is None:
        return native
    native = deepcopy(native)
    config = etree.Element(f"{BASE}config", nsmap={None: BASE[1:-1]})  # type: ignore[dict-item]
    config.extend(native.findall(TELEMETRY_TAG))
    if len(native):
        config.insert(0, native)
    return config


def list_roots(native: etree._Element) -> list[etree._Element]:
    """Return copies of the top-level elements that `native` stands for: itself and its telemetry subscriptions."""
    return [deepcopy(native)] if (config := split_roots(native)) is native else list(config)


def join_roots(roots: Iterable[etree._Element]) -> etree._Element | None:
    """Return the `native` element among `roots`, with the telemetry subscriptions moved into it.

    The element is created if there are only subscriptions. None if there is neither.
    """
    by_tag = {root.tag: root for root in roots}
    native = by_tag.get(NATIVE_TAG)
    telemetry = by_tag.get(TELEMETRY_TAG)
    if telemetry is not None and len(telemetry):
        native = etree.Element(NATIVE_TAG) if native is None else native
        native.append(telemetry)
    return native
