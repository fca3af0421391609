"""Builds the cabling of the worker's namespace from the samples in the status of its devices, as the manager does."""

from collections.abc import Iterable
from typing import NamedTuple

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.cabling import build_cabling
from gitops_ctl.devices.config.worker.network_check.scope import SiteMap
from gitops_ctl.devices.worker.network.other_devices import OtherDevices


class _ParsedDevice(NamedTuple):
    version: str
    address: str
    state: DeviceState


class SiteMapBuilder:
    """Builds the `SiteMap` for each check. It parses the sample of a device again only after the device has changed."""

    def __init__(self) -> None:
        self._parsed: dict[str, _ParsedDevice] = {}

    def build(self, namespace: str, served: Iterable[tuple[str, JsonObject]], others: OtherDevices) -> SiteMap:
        """Return the map of the `served` CiscoDevices and those of the other workers."""
        parsed = {}
        for name, obj in served:
            parsed[name] = self._find_parsed(name, get_str(obj, "metadata", "resourceVersion")) or _parse(obj)
        for name, version in others.versions.items():
            parsed[name] = self._find_parsed(name, version) or _parse(others.read(name) or EMPTY)
        self._parsed = parsed

        cabling = build_cabling({NamespacedName(namespace, name): item.state for name, item in parsed.items()}, {})
        links = {key.name: {peer.name for peer in peers} for key, peers in cabling.links.items()}
        addresses = {name: item.address for name, item in parsed.items()}
        return SiteMap(links, addresses)

    def _find_parsed(self, name: str, version: str) -> _ParsedDevice | None:
        known = self._parsed.get(name)
        return known if known is not None and known.version == version else None


def _parse(device: JsonObject) -> _ParsedDevice:
    version = get_str(device, "metadata", "resourceVersion")
    return _ParsedDevice(version, get_str(device, "spec", "address"), DeviceState().with_neighbors(device))
