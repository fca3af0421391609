"""Imports SNMP communities: the data gets an `!env` reference, and the value goes into a Secret. No I/O.

A community is the name of its entry, so it cannot stay `(on device)` like a password. If the data had no entry for it,
no commit could ever remove it. A trap host gets the same reference as its community, so a new value reaches both.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_types import list_community_trails
from gitops_ctl.devices.yang.tables.importer import ImportResult, import_configuration
from gitops_ctl.devices.yang.tree import ConfigNode, find_descendant, format_path, has_unmapped, set_node
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER

SECTION: Final = "snmp_server"
_LISTS: Final = ("snmp_communities", "communities")
"""The key of the communities in IOS-XE and in IOS-XR."""
_HOST_KEY: Final = "community"


@dataclass(frozen=True, slots=True)
class DeviceCommunities:
    """The communities of one device.

    Attributes:
        entries: the items of the list `key` in the data, with the communities in clear text.
        paths: the YANG paths that they cover, as an import lists them.
        hosts: the part of `snmp_server` that has the trap hosts, with their communities in clear text.
    """

    key: str = ""
    entries: Sequence[JsonObject] = field(default=(), repr=False)
    paths: frozenset[str] = frozenset()
    hosts: JsonObject = field(default_factory=dict, repr=False)

    def list_values(self) -> dict[str, str]:
        """Return each community by its pointer in the data."""
        names = {f"/{SECTION}/{self.key}/{n}/name": get_str(entry, "name") for n, entry in enumerate(self.entries)}
        return names | dict(_list_host_communities(self.hosts, f"/{SECTION}"))

    def add_to(self, configuration: JsonObject) -> JsonObject:
        """Return imported data with these entries and hosts, whose communities are placeholders."""
        own = _hide_host_communities(self.hosts)
        if self.entries:
            own[self.key] = [{**entry, "name": SECRET_PLACEHOLDER} for entry in self.entries]
        if not own:
            return configuration
        return {**configuration, SECTION: _merge(own, get_object(configuration, SECTION))}

    def cover(self, imported: ImportResult) -> ImportResult:
        """Return an import that no longer lists these communities as left out."""
        return replace(imported, unmapped=tuple(path for path in imported.unmapped if path not in self.paths))


def read_communities(observed: ConfigNode, profile: DeviceProfile) -> DeviceCommunities:
    """Return the communities of a device that the data can express whole. The tree's secrets must be unmasked."""
    entries: list[JsonObject] = []
    hosts = ConfigNode(observed.schema)
    key = ""
    covered = set()
    left_out = set()
    for _, *trail in list_community_trails(observed):
        alone = ConfigNode(observed.schema)
        _add_entry(alone, trail)
        imported = import_configuration(alone, profile, keep_secrets=True)

        section = get_object(imported.configuration, SECTION)
        found = next((name for name in _LISTS if name in section), "")
        if not section or imported.unmapped or has_unmapped(trail[-1]):
            left_out.add(format_path(trail))
        elif found:
            key = found
            entries += get_objects(section, key)
            covered.add(format_path(trail))
        elif _has_clear_community(section):
            _add_entry(hosts, trail)
            covered.add(format_path(trail))
        else:
            left_out.add(format_path(trail))

    # The same order on each device lets them share the list in a group.
    entries.sort(key=lambda entry: get_str(entry, "name"))
    host_data = get_object(import_configuration(hosts, profile, keep_secrets=True).configuration, SECTION)
    return DeviceCommunities(key, entries, frozenset(covered - left_out), host_data)


def _add_entry(root: ConfigNode, trail: Sequence[ConfigNode]) -> None:
    set_node(root, trail, "")
    entry = find_descendant(root, (node.node_id for node in trail))
    assert entry is not None
    entry.children = trail[-1].children


def _has_clear_community(data: JsonValue) -> bool:
    """Return True if the data of one host has a community as `gitops-ctl secret` would store it.

    With version 3, that word is the name of a user. An encrypted one cannot be matched with the community that it is.
    """
    if isinstance(data, list):
        return any(map(_has_clear_community, data))
    if not isinstance(data, dict):
        return False
    if _HOST_KEY in data:
        return str(data.get("version")) not in ("3", "v3") and str(data.get("encryption", "0")) == "0"
    return any(map(_has_clear_community, data.values()))


def _list_host_communities(data: JsonValue, pointer: str) -> Iterator[tuple[str, str]]:
    if isinstance(data, list):
        for position, item in enumerate(data):
            yield from _list_host_communities(item, f"{pointer}/{position}")
    elif isinstance(data, dict):
        for key, value in data.items():
            if key == _HOST_KEY:
                yield f"{pointer}/{key}", str(value)
            else:
                yield from _list_host_communities(value, f"{pointer}/{key}")


def _hide_host_communities(data: JsonObject) -> dict[str, Any]:
    hidden: dict[str, Any] = {}
    for key in data:
        if items := get_objects(data, key):
            hidden[key] = list(map(_hide_host_communities, items))
        else:
            hidden[key] = SECRET_PLACEHOLDER if key == _HOST_KEY else data[key]
    return hidden


def _merge(own: JsonObject, imported: JsonObject) -> dict[str, Any]:
    """Return both as one. The items of `own` come first in each list, so that their pointers stay.

    On IOS XR, the import has the hosts and VRFs too, without the entries that a community names.
    """
    merged: dict[str, Any] = {**imported, **own}
    for key in own.keys() & imported.keys():
        if items := get_objects(own, key):
            others = {_identify(item, n): item for n, item in enumerate(get_objects(imported, key))}
            joined = [_merge(item, others.pop(_identify(item, -1), {})) for item in items]
            merged[key] = [*joined, *others.values()]
    return merged


def _identify(item: JsonObject, position: int) -> str | int:
    """Return the address of a host of IOS XR or the name of its VRF, and else `position`."""
    return get_str(item, "address") or get_str(item, "vrf") or position
