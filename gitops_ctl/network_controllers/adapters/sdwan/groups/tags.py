"""Read and write SD-WAN device tags, by which a configuration group tells the two routers of a site apart."""

from collections.abc import Callable, Mapping
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request, join_path
from gitops_ctl.network_controllers.adapters.model import Entry, EntryKind, EntryOperation, Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.observer import read_list

TAG: Final = "tag"
ROUTER_TAG: Final = "router_tag"
"""A tag on one router. Its name is `<tag>/<chassis>`."""
KINDS: Final = (
    EntryKind(TAG, "sites", frozenset({"Add", "Delete"}), is_newly_applied=True),
    # A request repeats the router's other tags, so it is built only after the one before it was sent.
    EntryKind(ROUTER_TAG, "sites", frozenset({"Add", "Delete"}), is_newly_applied=True, is_serial=True),
)
_PATH: Final = "/dataservice/v1/tags"


def build_router_tag(tag: str, chassis: str, pointer: str) -> Entry:
    """Return the entry that puts a tag on a router."""
    return Entry(Key(ROUTER_TAG, f"{tag}/{chassis}"), pointer, {"chassis_id": chassis}, (Key(TAG, tag),))


async def observe_tags(api: ControllerApi, is_wanted: Callable[[Key], bool]) -> dict[Key, Observed]:
    """Read all tags, and the routers that have those for which `is_wanted` is true."""
    observed = {}
    for tag in await read_list(api, _PATH):
        key = Key(TAG, tag["name"])
        observed[key] = Observed(tag["id"], {})
        if not is_wanted(key):
            continue
        for chassis in await _read_routers(api, tag):
            entry = build_router_tag(tag["name"], chassis, "")
            observed[entry.key] = Observed(tag["id"], entry.values, entry.needs)
    return observed


async def _read_routers(api: ControllerApi, listed: Any) -> list[str]:
    """Return the chassis ids of the routers that have a tag of the list of tags.

    From release 20.18 on, the list leaves them out: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/711
    """
    tag = listed
    if not listed.get("tagAssociation"):
        reply = await api.find(join_path(_PATH, listed["id"]))
        tag = reply.json_object() if reply else {}
    return [device["id"] for device in tag.get("tagAssociation") or ()]


async def build_write(api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that creates or deletes a tag, or puts a tag on a router or removes it from one."""
    key = operation.key
    is_add = operation.change == "Add"
    if key.kind == TAG and is_add:
        return Request("POST", _PATH, {"data": [{"name": key.name, "description": key.name}]})
    if key.kind == TAG:
        return Request("DELETE", _PATH, params={"tagId": observed[key].id})

    source = operation if is_add else observed[key]
    chassis = source.values["chassis_id"]
    tag_ids = [observed[source.needs[0]].id]
    if is_add:
        # The request replaces all tags of the router: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/745
        for tag in await read_list(api, _PATH):
            if tag["id"] not in tag_ids and chassis in await _read_routers(api, tag):
                tag_ids.append(tag["id"])
    objects = [{"id": chassis, "objectType": "DEVICE"}]
    body: Any = {"data": [{"tagId": tag_id, "objects": objects} for tag_id in tag_ids]}
    return Request("POST", f"{_PATH}/associate", body, params=None if is_add else {"operationType": "DELETE"})
