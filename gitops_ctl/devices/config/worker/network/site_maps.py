"""Builds the cabling of the worker's namespace from the samples in the status of its devices, as the manager does."""

from collections.abc import Iterable, Mapping

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.cabling import build_cabling
from gitops_ctl.devices.config.worker.network.scope import SiteMap
from gitops_ctl.devices.model.neighbors import DeviceAliases


class SiteMapBuilder:
    """Builds the `SiteMap` for each check. It parses the sample of a device again only after the device has changed."""

    def __init__(self) -> None:
        self._parsed: dict[str, tuple[str, DeviceState]] = {}

    def build(
        self, namespace: str, served: Iterable[tuple[str, JsonObject]], aliases: Mapping[str, DeviceAliases]
    ) -> SiteMap:
        """Return the map of the `served` CiscoDevices. `aliases` also has the devices of other workers."""
        parsed = {}
        addresses = {}
        for name, obj in served:
            version = get_str(obj, "metadata", "resourceVersion")
            known = self._parsed.get(name)
            parsed[name] = known if known and known[0] == version else (version, DeviceState().with_neighbors(obj))
            addresses[name] = get_str(obj, "spec", "address")
        self._parsed = parsed

        # The device of another worker has the cables that those of this one see.
        states = {name: DeviceState(aliases=aliases[name]) for name in aliases if name not in parsed}
        elsewhere = set(states)
        states |= {name: state for name, (_, state) in parsed.items()}

        cabling = build_cabling({NamespacedName(namespace, name): state for name, state in states.items()}, {})
        links = {key.name: {peer.name for peer in peers} for key, peers in cabling.links.items()}
        return SiteMap(links, addresses, elsewhere)
