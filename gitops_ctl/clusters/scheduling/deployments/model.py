"""Immutable values of a ModelDeployment and of the Pods and Workloads that run it."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Self

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, GROUP
from gitops_ctl.clusters.scheduling.deployments import names
from gitops_ctl.clusters.scheduling.names import HOSTNAME
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339


@dataclass(frozen=True)
class DeploymentRole:
    """One role of a ModelDeployment. `level` is the required topology level, or empty."""

    name: str
    replicas: int
    size: int
    level: str
    template: JsonObject

    @cached_property
    def revision(self) -> str:
        """A digest of the fields whose change replaces a replica. The preference for Nodes is no part of it."""
        return digest([self.name, self.size, self.level, self.template])


@dataclass(frozen=True, slots=True)
class Deployment:
    """A parsed ModelDeployment.

    Attributes:
        roles: only those that have replicas.
        attempt: changes with the spec and with each request to reconcile. Workloads that gave up waiting for quota stay
            deactivated until it changes.
    """

    namespace: str
    name: str
    uid: str
    queue: str
    digests: tuple[str, ...]
    roles: tuple[DeploymentRole, ...]
    attempt: str

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        metadata = get_object(obj, "metadata")
        spec = get_object(obj, "spec")
        roles = (
            DeploymentRole(
                name=get_str(role, "name"),
                replicas=get_int(role, "replicas", default=1),
                size=get_int(role, "size", default=1),
                level=get_str(role, "topology", "requiredLevel"),
                template=get_object(role, "template"),
            )
            for role in get_objects(spec, "roles")
        )
        return cls(
            namespace=get_str(metadata, "namespace"),
            name=get_str(metadata, "name"),
            uid=get_str(metadata, "uid"),
            queue=get_str(spec, "queueName"),
            digests=tuple(map(str, get_list(spec, "modelDigests"))),
            roles=tuple(role for role in roles if role.replicas),
            attempt=f"{get_int(metadata, 'generation')}/{get_str(metadata, 'annotations', ANNOTATION_REQUESTED_AT)}",
        )

    @property
    def is_joint(self) -> bool:
        """True if more than one role has replicas, so that the replicas are admitted as one set."""
        return len(self.roles) > 1

    def iterate_slots(self) -> Iterator[tuple[DeploymentRole, int]]:
        """Yield the role and index of every desired replica."""
        return ((role, index) for role in self.roles for index in range(role.replicas))

    def format_group(self, role: DeploymentRole, index: int) -> str:
        """Return the name of a replica's Pod group and Workload. It is short enough to start its Pods' host names."""
        suffix = digest([self.uid, self.queue, role.revision])[-10:]
        return f"{self.name[:24].replace('.', '-')}-{role.name[:18]}-{index}-{suffix}"


@dataclass(frozen=True, slots=True)
class ReplicaMember:
    """The fields that the controller needs of one Pod of a ModelDeployment's replica.

    Attributes:
        owner, owner_uid: its ModelDeployment; empty if it has none.
        affinity: kept only while the Pod has Kueue's scheduling gate, for members that are still to be created.
        problem: why it does not start, if the scheduler or the kubelet says so.
        is_on_preferred_host: None while it has no Node, and if it prefers no host.
    """

    name: str
    uid: str
    owner: str
    owner_uid: str
    group: str
    role: str
    replica: int
    created: datetime
    is_gated: bool
    is_ready: bool
    is_terminating: bool
    has_ended: bool
    affinity: JsonObject
    problem: str
    is_on_preferred_host: bool | None = None

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        metadata = get_object(obj, "metadata")
        status = get_object(obj, "status")
        owner = next(filter(_is_deployment_owner, get_objects(metadata, "ownerReferences")), EMPTY)
        replica = get_str(metadata, "labels", names.REPLICA_LABEL)
        gates = get_objects(obj, "spec", "schedulingGates")
        is_gated = any(get_str(gate, "name") == names.ADMISSION_GATE for gate in gates)
        return cls(
            name=get_str(metadata, "name"),
            uid=get_str(metadata, "uid"),
            owner=get_str(owner, "name"),
            owner_uid=get_str(owner, "uid"),
            group=get_str(metadata, "labels", names.GROUP_LABEL),
            role=get_str(metadata, "labels", names.ROLE_LABEL),
            replica=int(replica) if replica.isdecimal() else -1,
            created=from_rfc3339(get_str(metadata, "creationTimestamp")),
            is_gated=is_gated,
            is_ready=is_true(status, "Ready"),
            is_terminating="deletionTimestamp" in metadata,
            has_ended=get_str(status, "phase") in ("Failed", "Succeeded"),
            affinity=get_object(obj, "spec", "affinity") if is_gated else EMPTY,
            problem=_describe_problem(status),
            is_on_preferred_host=_is_on_preferred_host(get_object(obj, "spec")),
        )


def _is_deployment_owner(owner: JsonObject) -> bool:
    is_ours = get_str(owner, "kind") == names.KIND and get_str(owner, "apiVersion").startswith(f"{GROUP}/")
    return is_ours and get_bool(owner, "controller")


def _is_on_preferred_host(spec: JsonObject) -> bool | None:
    """Return whether a Pod is placed on a host that it prefers; None if it is not placed or prefers none.

    Kueue names its choice in the node selector. Without a topology, the Node's name stands for its host.
    """
    host = get_str(spec, "nodeSelector", HOSTNAME) or get_str(spec, "nodeName")
    preferred = {
        value
        for term in get_objects(spec, "affinity", "nodeAffinity", names.PREFERRED_NODES)
        for expression in get_objects(term, "preference", "matchExpressions")
        if (expression.get("key"), expression.get("operator")) == (HOSTNAME, "In")
        for value in map(str, get_list(expression, "values"))
    }
    return not preferred.isdisjoint((host, host.partition(".")[0])) if host and preferred else None


def _describe_problem(status: JsonObject) -> str:
    containers = (*get_objects(status, "initContainerStatuses"), *get_objects(status, "containerStatuses"))
    reasons = (get_str(container, "state", "waiting", "reason") for container in containers)
    unscheduled = get_str(get_condition(status, "PodScheduled") or EMPTY, "message")
    return get_str(status, "reason") or next(filter(None, reasons), unscheduled)


@dataclass(frozen=True, slots=True)
class QueuedWorkload:
    """The fields that the controller needs of a Kueue Workload.

    Attributes:
        reserved_at: when it got the quota that it holds; None if it holds none.
        check: the state of the joint admission check; empty if its queue has none.
        awaited_checks: its other admission checks that are not Ready.
        message: Kueue's explanation of why it has no quota.
        parked_for: the ModelDeployment's `attempt` during which the controller deactivated it; else empty.
    """

    name: str
    uid: str
    version: str
    is_pod_group: bool
    is_active: bool
    is_admitted: bool
    is_evicted: bool
    is_deleted: bool
    is_finished: bool
    reserved_at: datetime | None
    check: str
    check_message: str
    awaited_checks: tuple[str, ...]
    message: str
    parked_for: str

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        metadata = get_object(obj, "metadata")
        status = get_object(obj, "status")
        reserved = get_condition(status, "QuotaReserved") or EMPTY
        has_quota = is_true(status, "QuotaReserved")
        checks = {get_str(check, "name"): check for check in get_objects(status, "admissionChecks")}
        joint = checks.pop(names.JOINT_CHECK, EMPTY)
        is_active = get_bool(obj, "spec", "active", default=True)
        return cls(
            name=get_str(metadata, "name"),
            uid=get_str(metadata, "uid"),
            version=get_str(metadata, "resourceVersion"),
            is_pod_group=get_str(metadata, "annotations", names.GROUP_WORKLOAD) == "true",
            is_active=is_active,
            is_admitted=is_true(status, "Admitted"),
            is_evicted=is_true(status, "Evicted"),
            is_deleted="deletionTimestamp" in metadata,
            is_finished=is_true(status, "Finished"),
            reserved_at=from_rfc3339(get_str(reserved, "lastTransitionTime")) if has_quota else None,
            check=get_str(joint, "state"),
            check_message=get_str(joint, "message"),
            awaited_checks=tuple(name for name, check in checks.items() if get_str(check, "state") != "Ready"),
            message="" if has_quota else get_str(reserved, "message"),
            parked_for="" if is_active else get_str(metadata, "annotations", names.PARKED),
        )

    @property
    def is_leaving(self) -> bool:
        return self.is_deleted or self.is_finished

    @property
    def keeps_quota(self) -> bool:
        """True if it holds quota and is not about to lose it."""
        return self.reserved_at is not None and self.is_active and not self.is_evicted and not self.is_leaving


@dataclass(frozen=True, slots=True)
class Replica:
    """One replica of a ModelDeployment's role: its group of Pods and their Workload. Either may be missing."""

    group: str
    role: str
    index: int
    members: tuple[ReplicaMember, ...]
    workload: QueuedWorkload | None

    @property
    def is_terminating(self) -> bool:
        return any(member.is_terminating for member in self.members)

    @property
    def keeps_quota(self) -> bool:
        return self.workload is not None and self.workload.keeps_quota

    @property
    def is_admitted(self) -> bool:
        return self.workload is not None and self.workload.is_admitted and self.keeps_quota

    @property
    def is_ready(self) -> bool:
        return bool(self.members) and all(member.is_ready and not member.is_terminating for member in self.members)


def collect_replicas(
    members: Iterable[ReplicaMember],
    get_workload: Callable[[str], QueuedWorkload | None],
    deployment: Deployment | None,
) -> list[Replica]:
    """Group Pods into replicas, and add the Workloads of `deployment` that have outlived their Pods."""
    groups: dict[str, list[ReplicaMember]] = {}
    for member in members:
        groups.setdefault(member.group, []).append(member)
    replicas = [
        Replica(group, pods[0].role, pods[0].replica, tuple(pods), get_workload(group))
        for group, pods in sorted(groups.items())
    ]
    if deployment is not None:
        for role, index in deployment.iterate_slots():
            group = deployment.format_group(role, index)
            if group not in groups and (workload := get_workload(group)) is not None:
                replicas.append(Replica(group, role.name, index, (), workload))
    return replicas
