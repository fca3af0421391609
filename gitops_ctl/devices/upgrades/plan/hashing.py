"""The hashes of a plan.

An approval names the plan hash. It includes the rollout's UID, generation and request time, so no two plans share one.
The intent hash is the same for equivalent plans, which helps reviewers and drift reports.
"""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model.encoding import compact_json, order_fields, sha256_json, sorted_map
from gitops_ctl.devices.upgrades.plan.field_order import order_intent, order_plan

SNAPSHOT_FIELDS: Final = (
    "name",
    "namespace",
    "uid",
    "resourceVersion",
    "semanticHash",
    "structuralHash",
    "maxTargets",
    "maxConcurrentTransfers",
    "maxUnavailable",
    "domains",
    "healthFreshnessSeconds",
    "ledgerNamespace",
    "ledgerName",
    "ledgerUID",
    "maxActiveReservations",
    "maxLedgerSizeBytes",
    "yieldsToPlan",
)
DOMAIN_FIELDS: Final = ("topologyKey", "maxConcurrentTransfers", "maxUnavailable")
TARGET_FIELDS: Final = (
    "deviceName",
    "deviceUID",
    "deviceGeneration",
    "physicalIdentity",
    "nodeName",
    "nodeUID",
    "driver",
    "imageFamily",
    "source",
    "qualificationCohort",
    "workerProtocolVersion",
    "projectionHash",
    "topology",
    "riskGroups",
    "maxTransferBytesPerSecond",
    "canaryCohort",
    "wave",
    "childName",
)
SOURCE_FIELDS: Final = ("catalystCenter", "name", "priority", "url", "sha256", "secretName", "secretUID")


def plan_hash_input(
    plan: JsonObject,
    *,
    campaign_uid: str,
    generation: int,
    policy: JsonObject,
    membership_hash: str,
    targets: Iterable[JsonObject],
) -> JsonObject:
    """Build the input of the plan hash.

    Args:
        plan: the stored `spec.plan`.
        generation: the rollout's generation at freeze time.
        policy: the snapshot, in hash order.
        membership_hash: "" if the policy has no risk groups.
        targets: the frozen targets, each in hash order.
    """
    obj: dict[str, JsonValue] = {
        "campaignUID": campaign_uid,
        "generation": generation,
        "plan": order_plan(plan),
        "policy": policy,
    }
    if membership_hash:
        obj["riskGroupMembershipHash"] = membership_hash
    obj["targets"] = list(targets)
    return obj


def hash_and_size(plan_input: JsonObject) -> tuple[str, int]:
    """Return the input's `sha256:` hash and its encoded length."""
    encoded = compact_json(plan_input)
    return digest_bytes(encoded), len(encoded)


def published_hash_input(rollout: JsonObject) -> JsonObject:
    """Rebuild the hash input from a frozen rollout, restoring the field order that storage loses."""
    frozen = get_object(rollout, "status", "frozenPlan")
    return plan_hash_input(
        get_object(rollout, "spec", "plan"),
        campaign_uid=get_str(rollout, "metadata", "uid"),
        generation=get_int(frozen, "campaignGeneration"),
        policy=order_snapshot(get_object(frozen, "policy")),
        membership_hash=get_str(frozen, "riskGroupMembershipHash"),
        targets=[order_target(target) for target in get_objects(frozen, "targets")],
    )


def order_snapshot(obj: JsonObject) -> JsonObject:
    """Put a published policy snapshot in hash order."""
    domains = [order_fields(domain, DOMAIN_FIELDS) for domain in get_objects(obj, "domains")]
    return order_fields({**obj, "domains": domains}, SNAPSHOT_FIELDS)


def order_target(obj: JsonObject) -> JsonObject:
    """Put a published target in hash order."""
    topology = [order_fields(entry, ("key", "value")) for entry in get_objects(obj, "topology")]
    source = order_fields(get_object(obj, "source"), SOURCE_FIELDS)
    return order_fields({**obj, "source": source, "topology": topology}, TARGET_FIELDS)


def membership_hash(groups: Iterable[tuple[str, tuple[str, ...]]]) -> str:
    """Hash the risk groups of each chassis, omitting those without any.

    Args:
        groups: pairs of canonical physical identity and group names, in any order.
    """
    members = sorted_map({identity: sorted(names) for identity, names in groups if names})
    return sha256_json([{"physicalID": identity, "groups": names} for identity, names in members.items()])


def intent_hash_input(plan: JsonObject, *, semantic_hash: str, devices: Iterable[tuple[str, int]]) -> JsonObject:
    """Build the input of the intent hash: the plan without requester and time, the policy's hash, and the devices.

    Args:
        plan: `spec.plan` with its defaults.
        devices: UID and generation of each target, in any order.
    """
    return {
        "plan": order_intent(plan),
        "policySemanticHash": semantic_hash,
        "targets": [{"deviceUID": uid, "deviceGeneration": generation} for uid, generation in sorted(devices)],
    }


def intent_hash(plan: JsonObject, *, semantic_hash: str, devices: Iterable[tuple[str, int]]) -> str:
    """Hash a plan without its requester and time, with the policy's hash and its devices' UIDs and generations.

    Unlike the plan hash, it is the same for equivalent rollouts.
    """
    return sha256_json(intent_hash_input(plan, semantic_hash=semantic_hash, devices=devices))
