"""Snapshots of the fleet policy, taken when a rollout's plan is frozen and when the rollout adopts a changed policy.

A snapshot is published in the rollout's status and is part of the plan hash, so its field order is fixed.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from gitops_ctl.api.cisco.fields import DEFAULT_MAX_TARGETS, MAX_TARGETS
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_objects, get_str
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, semantic_hash, structural_hash


@dataclass(frozen=True, slots=True)
class PolicyRecord:
    """The fleet policy and the identity of its ConfigMap. `ledger_uid` is "" until a reservation ledger is bound.

    It `is_default` if it came with the installation, and no administrator has taken it over.
    """

    policy: FleetPolicy
    name: str
    namespace: str
    uid: str
    resource_version: str
    ledger_uid: str
    is_default: bool = False

    def get_max_targets(self, *, in_waves: bool) -> int:
        """Return the most devices of one rollout."""
        return MAX_TARGETS if in_waves and self.yields else self.policy.max_campaign_targets

    @property
    def yields(self) -> bool:
        """True if it is the default policy, and nobody has edited its limits for upgrades."""
        limits = (self.policy.max_concurrent_transfers, self.policy.max_campaign_targets)
        return self.is_default and limits == (1, DEFAULT_MAX_TARGETS)


@dataclass(frozen=True, slots=True)
class SnapshotDomain:
    """The fleet policy's limits on image transfers and unavailable devices, per value of the topology label `key`.

    None means that the policy sets no such limit.
    """

    key: str
    transfers: int | None
    unavailable: int | None

    def to_json(self) -> JsonObject:
        limits = {"maxConcurrentTransfers": self.transfers, "maxUnavailable": self.unavailable}
        return {"topologyKey": self.key, **{name: limit for name, limit in limits.items() if limit is not None}}


@dataclass(frozen=True, slots=True)
class PolicySnapshot:
    """The fleet policy's identity and limits as a rollout records them. `max_targets` is the policy's, not a plan's.

    If it `yields_to_plan`, the plan's limits on transfers and unavailable devices replace these.
    """

    name: str
    namespace: str
    uid: str
    resource_version: str
    semantic_hash: str
    structural_hash: str
    max_targets: int
    transfers: int
    unavailable: int
    domains: tuple[SnapshotDomain, ...]
    freshness_s: int
    ledger_namespace: str
    ledger_name: str
    ledger_uid: str
    max_reservations: int
    max_ledger_bytes: int
    yields_to_plan: bool = False

    def to_json(self) -> JsonObject:
        """Return the snapshot as stored in the rollout's status. The plan hash depends on the order of the keys."""
        return {
            "name": self.name,
            "namespace": self.namespace,
            "uid": self.uid,
            "resourceVersion": self.resource_version,
            "semanticHash": self.semantic_hash,
            "structuralHash": self.structural_hash,
            "maxTargets": self.max_targets,
            "maxConcurrentTransfers": self.transfers,
            "maxUnavailable": self.unavailable,
            "domains": [domain.to_json() for domain in self.domains],
            "healthFreshnessSeconds": self.freshness_s,
            "ledgerNamespace": self.ledger_namespace,
            "ledgerName": self.ledger_name,
            "ledgerUID": self.ledger_uid,
            "maxActiveReservations": self.max_reservations,
            "maxLedgerSizeBytes": self.max_ledger_bytes,
            **({"yieldsToPlan": True} if self.yields_to_plan else {}),
        }


def build_snapshot(record: PolicyRecord, *, in_waves: bool = False) -> PolicySnapshot:
    """Copy the identity and limits of the fleet policy and its reservation ledger, and compute the policy's hashes.

    For a plan that goes `in_waves`, the default policy yields.
    """
    policy = record.policy
    return PolicySnapshot(
        name=record.name,
        namespace=record.namespace,
        uid=record.uid,
        resource_version=record.resource_version,
        semantic_hash=semantic_hash(policy),
        structural_hash=structural_hash(policy),
        max_targets=record.get_max_targets(in_waves=in_waves),
        transfers=policy.max_concurrent_transfers,
        unavailable=policy.max_unavailable,
        domains=tuple(
            SnapshotDomain(key, policy.domain_transfers.get(key), policy.domain_unavailable.get(key))
            for key in policy.domain_keys
        ),
        freshness_s=policy.health_freshness_s,
        ledger_namespace=record.namespace,
        ledger_name=policy.ledger_name,
        ledger_uid=record.ledger_uid,
        max_reservations=policy.max_active_reservations,
        max_ledger_bytes=policy.max_ledger_bytes,
        yields_to_plan=in_waves and record.yields,
    )


def parse_snapshot(obj: JsonObject) -> PolicySnapshot:
    """Parse a snapshot of the fleet policy from a rollout's status. Missing fields are empty or zero."""
    return PolicySnapshot(
        name=get_str(obj, "name"),
        namespace=get_str(obj, "namespace"),
        uid=get_str(obj, "uid"),
        resource_version=get_str(obj, "resourceVersion"),
        semantic_hash=get_str(obj, "semanticHash"),
        structural_hash=get_str(obj, "structuralHash"),
        max_targets=get_int(obj, "maxTargets"),
        transfers=get_int(obj, "maxConcurrentTransfers"),
        unavailable=get_int(obj, "maxUnavailable"),
        domains=tuple(_parse_domains(get_objects(obj, "domains"))),
        freshness_s=get_int(obj, "healthFreshnessSeconds"),
        ledger_namespace=get_str(obj, "ledgerNamespace"),
        ledger_name=get_str(obj, "ledgerName"),
        ledger_uid=get_str(obj, "ledgerUID"),
        max_reservations=get_int(obj, "maxActiveReservations"),
        max_ledger_bytes=get_int(obj, "maxLedgerSizeBytes"),
        yields_to_plan=get_bool(obj, "yieldsToPlan"),
    )


def _parse_domains(objects: Iterable[JsonObject]) -> Iterable[SnapshotDomain]:
    for obj in objects:
        transfers = get_int(obj, "maxConcurrentTransfers")
        unavailable = get_int(obj, "maxUnavailable")
        yield SnapshotDomain(get_str(obj, "topologyKey"), transfers or None, unavailable or None)
