"""Render the objects and keys that the adapter for Catalyst Center covers."""

from collections.abc import Iterable, Iterator

from gitops_ctl.network_controllers.adapters.catalyst_center import (
    REGISTRATION,
    devices,
    inventory,
    pools,
    settings,
    sites,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.adapter import HANDLERS, CatalystCenterAdapter
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import Rows
from gitops_ctl.network_controllers.adapters.model import EntryKind


def render_keys() -> str:
    lines = [
        "# Keys of Catalyst Center",
        "",
        "gitops-ctl compares and applies these objects on [Catalyst Center](network-controllers.md#catalyst-center). Each",
        "heading is a section of the data, and *Object* is the word in a plan. `gitops-ctl check` names each key of your data",
        "that is not covered.",
        "",
        "- A key in italics cannot change once the object exists. Delete the object, and then declare it again.",
        "- Some keys follow from where an item stands in the data, such as `fabric`, `device` and `project`.",
        "- An object without keys stands for a step or an assignment, such as the deploy of a template or the tag of a device.",
        "- A [part](../howto/network-controllers.md#what-a-revert-takes-back) is deleted when it leaves the data.",
    ]
    keys_by_kind = _collect_keys()
    for section in REGISTRATION.descriptor.apply_sections:
        lines += ["", f"## {section}", "", "| Object | Keys |", "|---|---|"]
        kinds = (kind for kind in CatalystCenterAdapter.kinds if kind.section == section)
        lines += [_format_row(kind, keys_by_kind.get(kind.name, ())) for kind in kinds]
    return "\n".join((*lines, ""))


def _collect_keys() -> dict[str, Iterable[str]]:
    """Return the keys that the parsers accept, by the kind of object."""
    objects = {name: handler for name, handler in HANDLERS.items() if isinstance(handler, ObjectType)}
    return {
        **{name: list(_walk_keys(handler.rows)) for name, handler in objects.items()},
        **{name: site.fields for name, site in sites.TYPES.items()},
        **{setting.name: setting.table for setting in settings.HANDLERS},
        "aaa": [f"{role}.{key}" for role in settings.AAA_ROLES for key in settings.AAA_SERVER],
        pools.POOL: pools.POOL_FIELDS,
        pools.RESERVATION: pools.RESERVATION_FIELDS,
        devices.DEVICE_TYPE.name: inventory.DEVICE_FIELDS,
        devices.DEPLOY.name: inventory.DEPLOY_DEFAULTS,
    }


def _walk_keys(rows: Rows) -> Iterator[str]:
    for key, row in rows.items():
        if row.items:
            yield from (f"{key}.{inner}" for inner in _walk_keys(row.items))
        else:
            yield key


def _format_row(kind: EntryKind, keys: Iterable[str]) -> str:
    name = f"`{kind.name}` (a part)" if kind.part_of else f"`{kind.name}`"
    cells = (f"*`{key}`*" if key in kind.immutable else f"`{key}`" for key in keys)
    return f"| {name} | {', '.join(cells)} |"
