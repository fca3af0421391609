"""Expected permissions of the device workers' ClusterRoles, which the manager binds but never writes.

A role that grants more, or that others can extend by aggregation, is not bound: widening it would widen every worker.
"""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

from gitops_ctl.api.names import ACTIVITY_SECRET, CONFIG_GROUP, GROUP, LOGIN_RECORD_SECRET, WORKER_KEY_SECRET
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects
from gitops_ctl.kube.resources import DEVICE_CONFIGS

Permissions = Mapping[tuple[str, str], frozenset[str]]
"""Verbs by API group and resource."""

PODS_ROLE: Final = "app-hosting-pods"
"""Bound only where a device hosts applications."""

_DEVICES: Final = ("cisco.vk", "ciscodevices")
_LEASES: Final = ("coordination.k8s.io", "leases")
_NODES: Final = ("", "nodes")
_SYNCS: Final = (GROUP, "syncs")
"""To see a pause. It is cluster-wide, because a Sync can be in another namespace."""
_GET: Final = frozenset({"get"})
_READ: Final = frozenset({"get", "list", "watch"})
_PATCH: Final = frozenset({"patch"})
_NETWORK_READ: Final[Permissions] = MappingProxyType(
    {
        _DEVICES: _READ,
        ("cisco.vk", "ciscodevices/status"): _PATCH,
        ("ops.cisco.vk", "iosxesoftwarerollouts"): frozenset({"list", "watch"}),
        ("ops.cisco.vk", "iosxesoftwareupgrades"): _READ,
        ("ops.cisco.vk", "deviceoperations"): _READ | {"delete"},
        ("ops.cisco.vk", "deviceoperations/status"): _PATCH,
        (CONFIG_GROUP, "iosxetelemetries"): frozenset({"list", "watch"}),
        (CONFIG_GROUP, "iosxetelemetries/status"): _PATCH,
        **{(CONFIG_GROUP, kind.plural): _READ for kind in DEVICE_CONFIGS.values()},
        **{(CONFIG_GROUP, f"{kind.plural}/status"): _PATCH for kind in DEVICE_CONFIGS.values()},
        ("events.k8s.io", "events"): frozenset({"create", "patch"}),
    }
)
_KEY_RULE: Final = {
    "apiGroups": [""],
    "resources": ["secrets"],
    "resourceNames": [WORKER_KEY_SECRET],
    "verbs": ["get", "patch"],
}
"""For backups. Without `create`, which would let a worker ask for another account's token."""
_LOGIN_RULE: Final = {**_KEY_RULE, "resourceNames": [LOGIN_RECORD_SECRET]}
"""For the count of failed logins."""
_ACTIVITY_RULE: Final = {**_KEY_RULE, "resourceNames": [ACTIVITY_SECRET]}
"""For the turns between several network workers."""
_NAMED_RULES: Final = {
    "network-management-read-only": (_KEY_RULE, _LOGIN_RULE),
    "network-management-read-write": (_KEY_RULE, _LOGIN_RULE, _ACTIVITY_RULE),
    "app-hosting-device-read": (_LOGIN_RULE,),
}
WORKER_PERMISSIONS: Final[Mapping[str, Permissions]] = MappingProxyType(
    {
        "app-hosting-read-only": {_NODES: _GET},
        "app-hosting-read-write": {_NODES: _GET, ("", "nodes/status"): _PATCH, _SYNCS: _GET},
        PODS_ROLE: {("", "pods"): frozenset({"list", "watch", "delete"}), ("", "pods/status"): _PATCH},
        "app-hosting-device-read": {_DEVICES: frozenset({"list", "watch"})},
        "network-management-global-read": {_NODES: _GET, ("", "pods"): frozenset({"list"}), _SYNCS: _GET},
        "network-management-read-only": _NETWORK_READ,
        "network-management-read-write": {**_NETWORK_READ, ("ops.cisco.vk", "iosxesoftwareupgrades/status"): _PATCH},
        "network-management-lease-read-only": {_LEASES: frozenset({"get", "list"})},
        "network-management-lease-read-write": {_LEASES: frozenset({"get", "list", "patch"})},
    }
)
"""Keyed by role name without its prefix."""


def check_role(live: JsonObject | None, name: str) -> str:
    """Return how a ClusterRole differs from this release's, or "". `name` excludes the prefix."""
    if live is None:
        return "it does not exist"
    if get_object(live, "aggregationRule"):
        return "it is aggregated from other roles"
    rules = [rule for rule in get_objects(live, "rules") if rule not in _NAMED_RULES.get(name, ())]
    if any(rule.get(key) for rule in rules for key in ("resourceNames", "nonResourceURLs")):
        return "it has rules that are not part of this release"
    granted: dict[tuple[str, str], set[str]] = {}
    for rule in rules:
        for group in get_list(rule, "apiGroups"):
            for resource in get_list(rule, "resources"):
                granted.setdefault((str(group), str(resource)), set()).update(map(str, get_list(rule, "verbs")))
    desired = WORKER_PERMISSIONS[name]
    extra = [
        f"{verb} {resource}"
        for (group, resource), verbs in granted.items()
        for verb in verbs - desired.get((group, resource), frozenset())
    ]
    missing = [
        f"{verb} {resource}"
        for key, verbs in desired.items()
        for resource in key[1:]
        for verb in verbs - granted.get(key, set())
    ]
    for rule in _NAMED_RULES.get(name, ()):
        if rule not in get_objects(live, "rules"):
            missing.append(f"get and patch secrets/{rule['resourceNames'][0]}")
    parts = [
        f"it {label} {format_list(sorted(permissions), limit=5)}"
        for label, permissions in (("also grants", extra), ("does not grant", missing))
        if permissions
    ]
    return "; ".join(parts)
