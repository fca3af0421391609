"""The planners' view of a managed ClusterQueue, and the fields that they write.

Every change is one server-side apply of all `ManagedFields` with the resourceVersion that was read. See
`build_removal_patch` for the only exception.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from fractions import Fraction
from typing import Final, Self

from gitops_ctl.clusters.scheduling.names import ACCELERATABLE, ACCELERATOR, ARCH, GENERAL, OS, TOPOLOGY
from gitops_ctl.clusters.scheduling.selectors import Labels, get_labels
from gitops_ctl.clusters.scheduling.topologies.plan import KUEUE_API_VERSION, has_resource_type
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import (
    get_str_map,
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.kube.quantity import parse_quantity

MARK: Final = "instancetypes"
FIELD_MANAGER: Final = "gitops-ctl-scheduling"

NONE: Final = "None"
HOLD: Final = "Hold"
HOLD_AND_DRAIN: Final = "HoldAndDrain"
POLICIES: Final = frozenset({NONE, HOLD, HOLD_AND_DRAIN})
UNSET: Final = "unset"
"""The saved value of a policy that was absent."""

TAS_QUEUE: Final = f"{TOPOLOGY}/tas-queue"
PHASE: Final = f"{TOPOLOGY}/migration-phase"
SAVED_POLICY: Final = f"{TOPOLOGY}/migration-stop-policy"
STARTED_AT: Final = f"{TOPOLOGY}/migration-started-at"
EMPTY_HOLD: Final = f"{TOPOLOGY}/empty-plan-hold"
APPLIED_POLICY: Final = f"{TOPOLOGY}/applied-stop-policy"
HOLD_RELEASE: Final = f"{TOPOLOGY}/hold-release"
DESIRED_POLICY: Final = f"{TOPOLOGY}/wanted-stop-policy"
DESIRED_CHECKS: Final = f"{TOPOLOGY}/wanted-admission-checks"
USED_CONSENT: Final = f"{TOPOLOGY}/used-drain-consent"
TOLERATES_ALL: Final = f"{TOPOLOGY}/tolerates-every-taint"
_OWNED_ANNOTATIONS: Final = (
    TAS_QUEUE,
    PHASE,
    SAVED_POLICY,
    STARTED_AT,
    EMPTY_HOLD,
    APPLIED_POLICY,
    HOLD_RELEASE,
    USED_CONSENT,
    TOLERATES_ALL,
)
_OWNED_SPEC_FIELDS: Final = ("stopPolicy", "resourceGroups", "admissionChecksStrategy")

Quota = tuple[str, Fraction]
"""A resource and its nominal quota."""


@dataclass(frozen=True, slots=True)
class ResourceGroup:
    """One resource group: its resources, and its flavors in order with a quota for each resource."""

    resources: tuple[str, ...]
    flavors: tuple[tuple[str, tuple[Quota, ...]], ...]


Groups = tuple[ResourceGroup, ...]


@dataclass(frozen=True, slots=True)
class ManagedFields:
    """The fields of a queue that this controller owns.

    Attributes:
        policy: `spec.stopPolicy`; empty if the field is absent.
        checks: the names of the AdmissionChecks, in order; empty if the field is absent.
        annotations: the controller's own annotations.
    """

    policy: str = ""
    groups: Groups = ()
    checks: tuple[str, ...] = ()
    annotations: Mapping[str, str] = field(default_factory=dict)

    @property
    def is_open(self) -> bool:
        """True if the queue is not held."""
        return self.policy in ("", NONE)

    def annotations_with(self, changes: Mapping[str, str | None]) -> Mapping[str, str]:
        """Return the annotations with these changes applied. None removes a key."""
        merged = {**self.annotations, **changes}
        return {key: value for key, value in merged.items() if value is not None}


@dataclass(frozen=True, slots=True)
class QueueUsage:
    """The usage that Kueue reports for a queue.

    Attributes:
        is_current: Kueue has observed the current generation, so all counters refer to it.
        is_stopped: in addition, the queue is inactive because it is stopped.
        reserved, used: whether each flavor has any usage; a missing flavor is unknown.
    """

    is_current: bool = False
    is_stopped: bool = False
    reserving: int = 0
    admitted: int = 0
    reserved: Mapping[str, bool] = field(default_factory=dict)
    used: Mapping[str, bool] = field(default_factory=dict)

    @property
    def is_anything_reserved(self) -> bool:
        return self.reserving > 0 or self.admitted > 0 or any(self.reserved.values())

    @property
    def is_drained(self) -> bool:
        """True if the queue is stopped at this generation and nothing is reserved. Pending Workloads do not count."""
        return self.is_stopped and not self.is_anything_reserved

    def is_idle(self, flavor: str) -> bool:
        """Return True if Kueue reports zero reservation and zero usage for the flavor."""
        return self.reserved.get(flavor) is False and self.used.get(flavor) is False

    def is_busy(self, flavor: str) -> bool:
        """Return True if Kueue reports a reservation or usage for the flavor."""
        return self.reserved.get(flavor, False) or self.used.get(flavor, False)

    def reports(self, flavor: str) -> bool:
        """Return True if Kueue reports both reservation and usage for the flavor."""
        return flavor in self.reserved and flavor in self.used


@dataclass(frozen=True, slots=True)
class ManagedQueue:
    """A parsed live ClusterQueue.

    Attributes:
        annotations: all annotations, including those from Git.
        managed: the fields that the controller owns.
        spec: the stored spec, which has more detail than `managed` if someone else wrote the groups.
        is_deletion_handled: the queue is terminating, and the controller's last write certainly came after the
            deletion.
    """

    name: str
    uid: str
    resource_version: str
    labels: Labels
    annotations: Labels
    is_deleted: bool
    managed: ManagedFields
    usage: QueueUsage
    spec: JsonObject = field(default_factory=dict)
    is_deletion_handled: bool = False

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        """Parse a ClusterQueue."""
        annotations = get_str_map(obj, "metadata", "annotations")
        checks = get_objects(obj, "spec", "admissionChecksStrategy", "admissionChecks")
        return cls(
            name=get_str(obj, "metadata", "name"),
            uid=get_str(obj, "metadata", "uid"),
            resource_version=get_str(obj, "metadata", "resourceVersion"),
            labels=get_labels(obj),
            annotations=annotations,
            is_deleted=is_terminating(obj),
            managed=ManagedFields(
                policy=get_str(obj, "spec", "stopPolicy"),
                groups=parse_groups(obj),
                checks=tuple(get_str(check, "name") for check in checks),
                annotations={key: value for key, value in annotations.items() if key in _OWNED_ANNOTATIONS},
            ),
            usage=_parse_usage(obj),
            spec=get_object(obj, "spec"),
            is_deletion_handled=_was_written_in_deletion(obj),
        )

    @property
    def desired_policy(self) -> str:
        """The stop policy that Git specifies in an annotation: `"None"` if absent, the applied one if invalid."""
        policy = self.annotations.get(DESIRED_POLICY, NONE)
        return policy if policy in POLICIES else self.applied_policy

    @property
    def desired_checks(self) -> tuple[str, ...]:
        """The names of the AdmissionChecks that Git specifies, in an annotation."""
        return tuple(filter(None, self.annotations.get(DESIRED_CHECKS, "").split(",")))

    @property
    def applied_policy(self) -> str:
        """The policy from Git that was last applied."""
        return self.managed.annotations.get(APPLIED_POLICY, NONE)


def is_managed(obj: JsonObject) -> bool:
    """Return True if a ClusterQueue has the resource type label `instancetypes`, and labels that select Nodes.

    Labels for only OS and architecture are not enough.
    """
    return has_resource_type(obj, MARK) and pool_selector(get_labels(obj)) is not None


def parse_managed_queues(objects: Iterable[JsonObject]) -> list[ManagedQueue]:
    """Parse those of the ClusterQueues that are managed."""
    return [ManagedQueue.from_json(obj) for obj in objects if is_managed(obj)]


def discriminators(labels: Labels) -> Labels:
    """Return only the labels that distinguish Node pools: OS, architecture, and the CPU and accelerator types."""
    return {
        key: value
        for key, value in labels.items()
        if key in (OS, ARCH, ACCELERATABLE) or (key.startswith((GENERAL, ACCELERATOR)) and value == "true")
    }


def pool_selector(labels: Labels) -> Labels | None:
    """Return the selector for a queue's flavors, or None if it would have only OS and architecture and match all."""
    selector = discriminators(labels)
    return selector if set(selector) - {OS, ARCH} else None


def parse_groups(obj: JsonObject) -> Groups:
    """Parse the resource groups of a ClusterQueue. An invalid quantity becomes -1."""
    return tuple(
        ResourceGroup(
            get_strings(group, "coveredResources"),
            tuple((get_str(flavor, "name"), _parse_quotas(flavor)) for flavor in get_objects(group, "flavors")),
        )
        for group in get_objects(obj, "spec", "resourceGroups")
    )


def flavor_quotas(groups: Groups) -> Mapping[str, Fraction]:
    """Return the quota of each flavor for its first resource: cores, GPUs or credits."""
    return {name: quotas[0][1] if quotas else Fraction(0) for group in groups for name, quotas in group.flavors}


def build_apply(queue: ManagedQueue, desired: ManagedFields) -> JsonObject:
    """Return the body of the forced server-side apply that gives the queue the desired fields.

    Unchanged groups and checks are repeated as stored, because foreign ones may have limits that our plans do not
    model.
    """
    spec: dict[str, JsonValue] = {"stopPolicy": desired.policy} if desired.policy else {}
    if desired.groups:
        stored = queue.spec.get("resourceGroups") if desired.groups == queue.managed.groups else None
        spec["resourceGroups"] = stored or [_encode_group(group) for group in desired.groups]
    if desired.checks:
        stored = queue.spec.get("admissionChecksStrategy") if desired.checks == queue.managed.checks else None
        spec["admissionChecksStrategy"] = stored or {"admissionChecks": [{"name": name} for name in desired.checks]}
    return {
        "apiVersion": KUEUE_API_VERSION,
        "kind": "ClusterQueue",
        "metadata": {
            "name": queue.name,
            "uid": queue.uid,
            "resourceVersion": queue.resource_version,
            "annotations": dict(desired.annotations),
        },
        "spec": spec,
    }


def build_removal_patch(live: JsonObject, desired: JsonObject) -> JsonObject | None:
    """Return a merge patch to send instead of the apply if the apply would leave a field behind, else None.

    An apply removes only fields that its manager owns exclusively. After a restore from backup or a manual edit, our
    fields have other owners.
    """
    annotations = get_object(desired, "metadata", "annotations")
    spec = get_object(desired, "spec")
    stale_keys = [
        key
        for key in _OWNED_ANNOTATIONS
        if key in get_object(live, "metadata", "annotations") and key not in annotations
    ]
    stale_fields = [name for name in _OWNED_SPEC_FIELDS if get_object(live, "spec").get(name) and name not in spec]
    paths = [*(("metadata", "annotations", key) for key in stale_keys), *(("spec", name) for name in stale_fields)]
    if all(_owners(live, path) == [(FIELD_MANAGER, "Apply")] for path in paths):
        return None
    return {
        "metadata": {**get_object(desired, "metadata"), "annotations": {**annotations, **dict.fromkeys(stale_keys)}},
        "spec": {**spec, **dict.fromkeys(stale_fields)},
    }


def _owners(live: JsonObject, path: tuple[str, ...]) -> list[tuple[str, str]]:
    """Return the manager and operation of each owner of a field."""
    *parents, last = (f"f:{name}" for name in path)
    return [
        (get_str(entry, "manager"), get_str(entry, "operation"))
        for entry in get_objects(live, "metadata", "managedFields")
        if last in get_object(entry, "fieldsV1", *parents)
    ]


def _encode_group(group: ResourceGroup) -> JsonObject:
    return {
        "coveredResources": list(group.resources),
        "flavors": [
            {"name": name, "resources": [{"name": resource, "nominalQuota": str(value)} for resource, value in quotas]}
            for name, quotas in group.flavors
        ],
    }


def _parse_quotas(flavor: JsonObject) -> tuple[Quota, ...]:
    unreadable = Fraction(-1)
    return tuple(
        (get_str(item, "name"), unreadable if (value := parse_quantity(item.get("nominalQuota"))) is None else value)
        for item in get_objects(flavor, "resources")
    )


def _was_written_in_deletion(obj: JsonObject) -> bool:
    """Return True if the object is being deleted and the scheduling controller wrote it after the deletion began.

    Status writes do not count, nor does a write within the same second.
    """
    deleted = get_str(obj, "metadata", "deletionTimestamp")
    entries = get_objects(obj, "metadata", "managedFields")
    times = (
        get_str(entry, "time")
        for entry in entries
        if get_str(entry, "manager") == FIELD_MANAGER and not get_str(entry, "subresource")
    )
    # The server writes RFC 3339 in UTC without fractions, so the strings compare like times.
    return bool(deleted) and any(time > deleted for time in times)


def _parse_usage(obj: JsonObject) -> QueueUsage:
    status = get_object(obj, "status")
    active = get_condition(status, "Active")
    is_current = active is not None and get_int(active, "observedGeneration", default=-1) >= get_int(
        obj, "metadata", "generation"
    )
    is_stopped = active is not None and (get_str(active, "status"), get_str(active, "reason")) == ("False", "Stopped")
    return QueueUsage(
        is_current=is_current,
        is_stopped=is_current and is_stopped,
        reserving=get_int(status, "reservingWorkloads"),
        admitted=get_int(status, "admittedWorkloads"),
        reserved=_flavors_in_use(status, "flavorsReservation"),
        used=_flavors_in_use(status, "flavorsUsage"),
    )


def _flavors_in_use(status: JsonObject, name: str) -> Mapping[str, bool]:
    """Return whether each flavor has a non-zero total or borrowed amount. An invalid amount counts as non-zero."""
    return {
        get_str(flavor, "name"): any(
            parse_quantity(item.get(field_name, 0)) != 0
            for item in get_objects(flavor, "resources")
            for field_name in ("total", "borrowed")
        )
        for flavor in get_objects(status, name)
    }
