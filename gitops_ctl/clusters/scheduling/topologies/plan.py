"""Name and build the Kueue Topology of each profile (list of levels), detect drift, and check if it is deletable."""

import re
from collections.abc import Iterable
from typing import Final

from gitops_ctl.clusters.scheduling.names import PROFILE, RESOURCE_TYPE
from gitops_ctl.clusters.scheduling.profiles.plan import profile_name
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str

KUEUE_API_VERSION: Final = "kueue.x-k8s.io/v1beta2"
MARK: Final = "topology"
_SUFFIX: Final = re.compile(r".*-(fnv64-[0-9a-f]{16})")


def topology_name(profile: str) -> str:
    """Return the name of a profile's Topology."""
    return f"gpustack-{profile}"


def build_topology(levels: tuple[str, ...]) -> JsonObject:
    """Return the Topology object for these level keys, which include the hostname."""
    return {
        "apiVersion": KUEUE_API_VERSION,
        "kind": "Topology",
        "metadata": {"name": topology_name(profile_name(levels)), "labels": {RESOURCE_TYPE: MARK}},
        "spec": {"levels": [{"nodeLabel": level} for level in levels]},
    }


def get_levels(topology: JsonObject) -> tuple[str, ...]:
    """Return the level keys of a Topology."""
    return tuple(get_str(level, "nodeLabel") for level in get_objects(topology, "spec", "levels"))


def check_drift(live: JsonObject, levels: tuple[str, ...]) -> str:
    """Return a message if the live Topology's levels differ from `levels`; empty if they match."""
    actual = get_levels(live)
    if actual == levels:
        return ""
    name = get_str(live, "metadata", "name")
    return f"immutable level drift: Topology {name} has the levels {', '.join(actual)} instead of {', '.join(levels)}"


def profile_in_flavor_name(flavor: str) -> str:
    """Return the profile name, `fnv64-` and 16 hex digits, that ends a ResourceFlavor's name; empty if none does."""
    match = _SUFFIX.fullmatch(flavor)
    return match[1] if match is not None else ""


def has_resource_type(item: JsonObject, resource_type: str) -> bool:
    """Return True if the object's resource type label has that value."""
    return get_object(item, "metadata", "labels").get(RESOURCE_TYPE) == resource_type


def find_deletion_blocker(topology: JsonObject, *, nodes: Iterable[Labels], flavors: Iterable[JsonObject]) -> str:
    """Return why a Topology cannot be deleted; empty if it can.

    Args:
        nodes: the labels of all Nodes, read from the API server.
        flavors: all ResourceFlavors, read from the API server. A terminating one still refers to its Topology.
    """
    name = get_str(topology, "metadata", "name")
    if not has_resource_type(topology, MARK):
        return "it is not managed by gitops-ctl"
    if is_terminating(topology):
        return "it is already terminating"
    if any(topology_name(labels[PROFILE]) == name for labels in nodes if PROFILE in labels):
        return "a Node has its profile"
    user = next((item for item in flavors if get_str(item, "spec", "topologyName") == name), None)
    return f"ResourceFlavor {get_str(user, 'metadata', 'name')} refers to it" if user is not None else ""
