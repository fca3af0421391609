"""Read and write SD-WAN device tags, by which a configuration group tells the two routers of a site apart."""

from collections.abc import Mapping
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request
from gitops_ctl.network_controllers.adapters.model import Entry, EntryKind, EntryOperation, Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.observer import read_list

TAG: Final = "tag"
ROUTER_TAG: Final = "router_tag"
"""A tag on one router. Its name is `<tag>/<chassis>`."""
KINDS: Final = tuple(
    EntryKind(kind, "sites", frozenset({"Add", "Delete"}), is_newly_applied=True) for kind in (TAG, ROUTER_TAG)
)
_PATH: Final = "/dataservice/v1/tags"


def build_router_tag(tag: str, chassis: str, pointer: str) -> Entry:
    """Return the entry that puts a tag on a router."""
    return Entry(Key(ROUTER_TAG, f"{tag}/{chassis}"), pointer, {"chassis_id": chassis}, (Key(TAG, tag),))


async def observe_tags(api: ControllerApi) -> dict[Key, Observed]:
    """Read all tags, and the routers that have them."""
    observed = {}
    for tag in await read_list(api, _PATH):
        observed[Key(TAG, tag["name"])] = Observed(tag["id"], {})
        for device in tag.get("tagAssociation") or ():
            entry = build_router_tag(tag["name"], device["id"], "")
            observed[entry.key] = Observed(tag["id"], entry.values, entry.needs)
    return observed


def build_write(operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that creates or deletes a tag, or puts a tag on a router or removes it from one."""
    key = operation.key
    is_add = operation.change == "Add"
    if key.kind == TAG and is_add:
        return Request("POST", _PATH, {"data": [{"name": key.name, "description": key.name}]})
    if key.kind == TAG:
        return Request("DELETE", _PATH, params={"tagId": observed[key].id})
    source = operation if is_add else observed[key]
    objects = [{"id": source.values["chassis_id"], "objectType": "DEVICE"}]
    body: Any = {"data": [{"tagId": observed[source.needs[0]].id, "objects": objects}]}
    return Request("POST", f"{_PATH}/associate", body, params=None if is_add else {"operationType": "DELETE"})
