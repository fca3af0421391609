"""Read and encode `status.added` of a TalosCluster: what our patches have added to each machine, or overwritten."""

from collections.abc import Collection, Mapping
from dataclasses import asdict, dataclass
from typing import TypeAlias

from gitops_ctl.clusters.operations.maintenance.settings import DELETED_PREFIX
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str

AddedSettings: TypeAlias = Mapping[str, str]
"""The name of each setting by its ID. That of a container is empty."""


@dataclass(frozen=True, slots=True)
class OverwrittenValue:
    """A setting of a patch that has taken the place of a machine's own value, or has deleted it.

    Attributes:
        id, name, place: those of the patch's `Setting`. For a deletion, the first two are the `deleted_id` and the name
            of what it took.
        earlier: the machine's value as YAML, or None if it is not recorded.
    """

    id: str
    name: str
    place: str
    earlier: str | None

    @property
    def is_deleted(self) -> bool:
        return self.id.startswith(DELETED_PREFIX)


Overwritten: TypeAlias = Mapping[str, Collection[OverwrittenValue]]
"""The overwritten values by the name of the TalosMachine."""


def parse_added(cluster: JsonObject) -> dict[str, AddedSettings]:
    """Return the added settings by the name of the TalosMachine."""
    added: dict[str, AddedSettings] = {}
    for group in get_objects(cluster, "status", "added"):
        settings = {get_str(item, "id"): get_str(item, "name") for item in get_objects(group, "settings")}
        for machine in get_strings(group, "machines"):
            added[machine] = {**added.get(machine, {}), **settings}
    return added


def parse_overwritten(cluster: JsonObject) -> dict[str, list[OverwrittenValue]]:
    """Return the overwritten values by the name of the TalosMachine."""
    overwritten: dict[str, list[OverwrittenValue]] = {}
    for group in get_objects(cluster, "status", "added"):
        values = [_parse_value(item) for item in get_objects(group, "overwritten")]
        for machine in get_strings(group, "machines"):
            overwritten.setdefault(machine, []).extend(values)
    return overwritten


def encode_added(added: Mapping[str, AddedSettings], overwritten: Overwritten) -> list[JsonObject]:
    """Return `status.added`. Each setting is stored once, with all its machines, which keeps a large cluster's small."""
    machines_of: dict[tuple[str, str] | OverwrittenValue, list[str]] = {}
    for machine in sorted(added.keys() | overwritten.keys()):
        for item in sorted(added.get(machine, {}).items()):
            machines_of.setdefault(item, []).append(machine)
        for replaced in sorted(overwritten.get(machine, ()), key=lambda value: value.id):
            machines_of.setdefault(replaced, []).append(machine)

    groups: dict[tuple[str, ...], dict[str, list[JsonObject]]] = {}
    for setting, machines in machines_of.items():
        group = groups.setdefault(tuple(machines), {"settings": []})
        if isinstance(setting, OverwrittenValue):
            fields = {name: value for name, value in asdict(setting).items() if value is not None}
            group.setdefault("overwritten", []).append(fields)
        else:
            group["settings"].append({"id": setting[0], "name": setting[1]})
    return [{"machines": list(machines), **groups[machines]} for machines in sorted(groups)]


def _parse_value(item: JsonObject) -> OverwrittenValue:
    earlier = get_str(item, "earlier") if "earlier" in item else None
    return OverwrittenValue(get_str(item, "id"), get_str(item, "name"), get_str(item, "place"), earlier)
