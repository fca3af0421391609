"""The names and contents of the Leases that sharded managers use.

| Lease | Holder | Renewed |
|---|---|---|
| `gitops-ctl-manager` | All replicas with the same settings, under one identity | By each of them |
| `gitops-ctl-replica-N` | One replica, to show that it is alive | Yes |
| `gitops-ctl-shard-N` | One replica, for as long as it renews its replica Lease | No |
| `gitops-ctl-fleet` | The replica that runs the fleet-wide controllers | Yes |
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.api.names import GROUP
from gitops_ctl.core.ids import NamespacedName, get_resource_version
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_str
from gitops_ctl.core.timestamps import format_micro_time
from gitops_ctl.kube.runtime.leader_election import LeaseTiming

FLEET_LEASE: Final = "gitops-ctl-fleet"

ANNOTATION_POLL: Final = f"{GROUP}/poll"
"""On a shard Lease: the sources for which another replica received a webhook, one per line."""

MAX_POLLS: Final = 500
"""With the longest names, this many fit into the 256 KiB that annotations may have."""


def format_group_identity(count: int, timing: LeaseTiming, *, has_devices: bool = False) -> str:
    """Return the holder identity that all replicas of a sharded manager share on the manager Lease.

    It encodes every setting on which the replicas must agree. `has_devices` also keeps out the releases in which the
    holder of the fleet Lease reconciles every device.
    """
    return f"shards-{count}/{timing.whole_duration_s}s{'/devices' if has_devices else ''}"


def format_replica_lease(number: int) -> str:
    """Return the name of a replica Lease. The chart grants access to these names."""
    return f"gitops-ctl-replica-{number}"


def format_shard_lease(number: int) -> str:
    """Return the name of a shard Lease. The chart grants access to these names."""
    return f"gitops-ctl-shard-{number}"


def get_holder(lease: JsonObject) -> str:
    """Return the identity that a Lease names; empty if it is free."""
    return get_str(lease, "spec", "holderIdentity")


@dataclass(frozen=True, slots=True)
class LeaseListing:
    """The replica and shard Leases that exist, by number."""

    replicas: Mapping[int, JsonObject]
    shards: Mapping[int, JsonObject]

    def collect_versions(self) -> dict[str, tuple[str, ...]]:
        """Return, for each holder of a shard or replica Lease, the resource versions of its replica Leases."""
        versions: dict[str, tuple[str, ...]] = {get_holder(lease): () for lease in self.shards.values()}
        for lease in self.replicas.values():
            versions[get_holder(lease)] = (*versions.get(get_holder(lease), ()), get_resource_version(lease))
        versions.pop("", None)
        return versions


def parse_listing(leases: Iterable[JsonObject], *, count: int) -> LeaseListing:
    """Return the replica and shard Leases among `leases` by number. Those left by a larger shard count are ignored."""
    by_name = {get_str(lease, "metadata", "name"): lease for lease in leases}
    replicas, shards = (
        {number: by_name[name] for number in range(count) if (name := format_name(number)) in by_name}
        for format_name in (format_replica_lease, format_shard_lease)
    )
    return LeaseListing(replicas, shards)


def build_shard_lease(number: int, stored: JsonObject, *, holder: str, now: datetime) -> JsonObject:
    """Return shard `number`'s Lease with a new `holder`; "" frees it. `stored` is the current Lease, or empty.

    The result keeps the stored resource version, so the write is conditional.
    """
    transitions = get_int(stored, "spec", "leaseTransitions") + bool(holder and stored)
    return {
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {**get_object(stored, "metadata"), "name": format_shard_lease(number)},
        "spec": {"holderIdentity": holder, "acquireTime": format_micro_time(now), "leaseTransitions": transitions},
    }


def parse_polls(lease: JsonObject) -> set[NamespacedName]:
    """Return the GitSources that a shard Lease's annotation asks its holder to poll."""
    lines = get_str(lease, "metadata", "annotations", ANNOTATION_POLL).split()
    return {NamespacedName(*line.split("/")) for line in lines if line.count("/") == 1}


def set_polls(lease: JsonObject, sources: Collection[NamespacedName]) -> JsonObject:
    """Return a shard Lease whose annotation asks its holder to poll these GitSources, replacing earlier requests.

    Those beyond `MAX_POLLS` wait for their regular poll.
    """
    annotations: dict[str, JsonValue] = dict(get_object(lease, "metadata", "annotations"))
    annotations.pop(ANNOTATION_POLL, None)
    if sources:
        annotations[ANNOTATION_POLL] = "\n".join(sorted(map(str, sources))[:MAX_POLLS])
    return {**lease, "metadata": {**get_object(lease, "metadata"), "annotations": annotations}}
