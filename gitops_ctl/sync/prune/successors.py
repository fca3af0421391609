"""Determine which prune candidates must wait because their possible replacement is held.

Git does not record renames, so any new held object may replace an old one with the same kind, name or file. An applied
object that references a held one cannot replace anything yet either. The exception is a new object that the server
rejects only because the old one exists: then the old one is deleted first.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from posixpath import basename
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER, RBAC_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects
from gitops_ctl.sync.desired.order import BINDINGS, WORKLOADS
from gitops_ctl.sync.model import DesiredManifest, DesiredState, HeldObject, InventoryEntry
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.prune.references import SECRET, SERVICE, find_references

ROUTES: Final = frozenset(
    {GroupKind("networking.k8s.io", "Ingress"), GroupKind("gateway.networking.k8s.io", "HTTPRoute")}
)
_FAMILIES: Final = (
    WORKLOADS,
    BINDINGS,
    ROUTES,
    frozenset({GroupKind(RBAC_GROUP, "Role"), GroupKind(RBAC_GROUP, "ClusterRole")}),
)
"""Groups of kinds that can replace each other."""

_MAY_EXIST: Final = frozenset({ErrorCode.ENCRYPTED, ErrorCode.OWNED_ELSEWHERE, ErrorCode.FIELD_CONFLICT})
"""Hold reasons that suggest that something else supplies the object."""

_CONFLICT_WORDS: Final = re.compile(r"already|duplicate|conflict", re.IGNORECASE)
_QUOTA: Final = re.compile(r"exceeded quota: \S+ requested: (\S+), used: (\S+), limited: (\S+)")
_NON_COUNT_RESOURCE: Final = re.compile(r"cpu|memory|storage|^requests\.|^limits\.|^hugepages-")


def may_replace(held: HeldObject, old: InventoryEntry, *, is_new: bool) -> bool:
    """Return True if an object that could not be applied may be the renamed successor of the prune candidate `old`.

    That is guessed from their files, kinds and names. `is_new` means that the held object was never applied.
    """
    if held.code is ErrorCode.ENCRYPTED:  # its kind and name may be unreadable
        return old.id.group_kind == SECRET or _get_stem(held.file) == _get_stem(old.file)
    if held.file and held.file == old.file:
        return True
    return is_new and (_is_alike(held.id, old.id) or held.id.name == old.id.name)


def _is_alike(first: ObjectId, other: ObjectId) -> bool:
    return first.kind == other.kind or any({first.group_kind, other.group_kind} <= family for family in _FAMILIES)


def _get_stem(file: str) -> str:
    return basename(file).partition(".")[0]


async def find_replaced(
    candidates: Collection[InventoryEntry],
    *,
    held: Collection[HeldObject],
    state: DesiredState,
    entries: Mapping[ObjectId, InventoryEntry],
    remover: Remover,
) -> dict[ObjectId, str]:
    """Return the prune candidates that must stay because a `held` object may replace them, each with the reason."""
    waiting: dict[ObjectId, str] = {}
    conflicting: set[ObjectId] = set()
    by_kind: dict[GroupKind, list[InventoryEntry]] = {}
    for old in candidates:
        by_kind.setdefault(old.id.group_kind, []).append(old)

    undecided = list(candidates)
    absent: set[ObjectId] = set()
    for held_object in sorted(held, key=lambda item: item.id):
        alike = by_kind.get(held_object.id.group_kind, [])
        desired = state.objects.get(held_object.id)

        # An old object that has the new one's port, host or quota must go first.
        rivals = await _find_conflicting_objects(held_object, alike, desired=desired, remover=remover)
        if rivals:
            conflicting |= rivals
            continue
        if lacks_only_quota(held_object) and any(old.id.namespace == held_object.id.namespace for old in alike):
            continue

        is_new = held_object.id not in entries or not entries[held_object.id].uid
        name = held_object.file if held_object.code is ErrorCode.ENCRYPTED else held_object.id
        reason = f"{name} is held and may replace it"
        waiting |= {old.id: reason for old in undecided if may_replace(held_object, old, is_new=is_new)}
        undecided = [old for old in undecided if old.id not in waiting]
        if is_new and held_object.code not in _MAY_EXIST:
            absent.add(held_object.id)

    waiting |= _find_replaced_by_users(undecided, absent=absent, state=state)
    return {item: reason for item, reason in waiting.items() if item not in conflicting}


def _find_replaced_by_users(
    candidates: Sequence[InventoryEntry], *, absent: set[ObjectId], state: DesiredState
) -> dict[ObjectId, str]:
    """Return, with a reason, the prune candidates whose possible replacement refers to an object in `absent`.

    Those are new objects that could not be created.
    """
    if not candidates or not absent:
        return {}

    waiting: dict[ObjectId, str] = {}
    for item, desired in state.objects.items():
        if lacking := absent & find_references(item, desired.manifest, strict=True):
            reason = f"{item} may replace it and needs {min(lacking)}, which is held"
            waiting |= {old.id: reason for old in candidates if _is_alike(item, old.id)}
    return waiting


def lacks_only_quota(held: HeldObject) -> bool:
    """Return True if an object count quota rejected the object, so that deleting another one frees capacity.

    Quota is the last admission step, so the object has passed validation.
    """
    match = _QUOTA.search(held.message)
    if match is None:
        return False
    requested, used, limited = (dict(re.findall(r"([^,=]+)=(\d+)(?:,|$)", part)) for part in match.groups())
    return len(requested) == match[1].count("=") and all(
        not _NON_COUNT_RESOURCE.search(name) and name in used and used[name] == limited.get(name) for name in requested
    )


async def _find_conflicting_objects(
    held: HeldObject, alike: Sequence[InventoryEntry], *, desired: DesiredManifest | None, remover: Remover
) -> set[ObjectId]:
    """Return the prune candidates in `alike` that hold a unique value, such as a port, that got `held` rejected."""
    if (
        desired is None
        or not alike
        or held.code is not ErrorCode.APPLY_REFUSED
        or not _CONFLICT_WORDS.search(held.message)
    ):
        return set()

    if held.id.group_kind == SERVICE:
        try:
            return await _find_conflicting_services(desired, alike, remover)
        except GitopsError:
            return set()

    # Admission errors name the current holder of, for example, an Ingress host or the default PriorityClass.
    words = {word.rstrip(".") for word in re.findall(r"[\w./-]+", held.message)}
    return {old.id for old in alike if f"{old.id.namespace}/{old.id.name}".lstrip("/") in words}


async def _find_conflicting_services(
    desired: DesiredManifest, alike: Sequence[InventoryEntry], remover: Remover
) -> set[ObjectId]:
    """Return the old Services that have a port or an IP that a new one requests.

    The server allocates ports and IPs before it validates, so a dry run without them reveals any other error.
    """
    requested = _read_allocations(desired.manifest)
    if not requested:
        return set()

    taken = set[JsonValue]()
    rivals = set[ObjectId]()
    for old in alike:
        live = await remover.fetch(old)
        shared = requested & _read_allocations(live or {})
        if shared:
            taken |= shared
            rivals.add(old.id)

    if rivals:
        cluster = remover.cluster
        item = desired.id
        path = (await cluster.mapper.get_resource(desired.gvk)).path(item.namespace, item.name)
        body = _drop_allocations(desired.build_body(), taken)
        await cluster.client.apply(path, body, manager=FIELD_MANAGER, dry_run=True, account=remover.account)
    return rivals


def _read_allocations(service: JsonObject) -> set[JsonValue]:
    spec = get_object(service, "spec")
    node_ports = (port.get("nodePort") for port in get_objects(spec, "ports"))
    values = (spec.get("clusterIP"), spec.get("healthCheckNodePort"), *get_list(spec, "clusterIPs"), *node_ports)
    return {value for value in values if isinstance(value, (int, str)) and value not in (0, "", "None")}


def _drop_allocations(service: JsonObject, taken: set[JsonValue]) -> JsonObject:
    def drop(obj: JsonObject, *names: str) -> dict[str, JsonValue]:
        return {key: value for key, value in obj.items() if key not in names or value not in list(taken)}

    spec = drop(get_object(service, "spec"), "clusterIP", "healthCheckNodePort")
    spec["ports"] = [drop(port, "nodePort") for port in get_objects(spec, "ports")]
    if any(address in list(taken) for address in get_list(spec, "clusterIPs")):
        spec = {key: value for key, value in spec.items() if key not in ("clusterIP", "clusterIPs")}
    return {**service, "spec": spec}
