"""The intent hash of a plan.

The plan hash includes the rollout's UID, generation and request time, so no two plans share one. The intent hash is the
same for equivalent plans, which helps reviewers and drift reports. An approval always names the plan hash.
"""

from collections.abc import Iterable

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.encoding import sha256_json
from gitops_ctl.devices.upgrades.plan.field_order import order_intent


def intent_hash_input(plan: JsonObject, *, semantic_hash: str, devices: Iterable[tuple[str, int]]) -> JsonObject:
    """Build the hash input: the plan without requester and time, the policy's hash, and the devices.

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
    """Return the `sha256:` hash of the intent."""
    return sha256_json(intent_hash_input(plan, semantic_hash=semantic_hash, devices=devices))
