"""Evaluates the fleet policy for a device, and computes the policy's two hashes.

Hashing sorts copies, so a policy's lists keep the order in which they were written.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.encoding import drop_empty, order_fields, sha256_json, sorted_map
from gitops_ctl.devices.model.policy.model import FleetPolicy, Protection, RiskGroup, WorkloadDrain
from gitops_ctl.devices.model.policy.parser import read_policy
from gitops_ctl.devices.model.selector import Selector, SelectorRequirement, parse_selector
from gitops_ctl.devices.model.strict_json import MalformedError

__all__ = [
    "FleetPolicy",
    "Protection",
    "RiskGroup",
    "Selector",
    "SelectorRequirement",
    "WorkloadDrain",
    "get_protection",
    "get_risk_groups",
    "matches_fleet",
    "parse_policy",
    "parse_selector",
    "semantic_hash",
    "semantic_input",
    "structural_hash",
    "structural_input",
    "transfer_rate",
]

Labels = Mapping[str, str]

_OPTIONAL: Final = frozenset({"workloadDrain", "disruptionProtections", "riskGroups"})
"""Hashed fields that are omitted when empty. `configLeaseNamespace` is always included."""


@lru_cache(maxsize=4)  # a rollout reads the same text several times for each device
def parse_policy(text: str) -> FleetPolicy:
    """Parse the `policy.json` value of the policy ConfigMap.

    Raises:
        Refused: the policy is invalid. The subject is `policy.json#` followed by the JSON pointer of the error.
    """
    try:
        return read_policy(text)
    except MalformedError as error:
        pointer = f"{names.POLICY_KEY}#{error.pointer}"
        raise Refused(error.message, code=ErrorCode.FLEET_POLICY_INVALID, subject=pointer) from error


def matches_fleet(policy: FleetPolicy, labels: Labels) -> bool:
    """Return True if a device with these labels is in the fleet, in any namespace."""
    return policy.fleet_selector.matches(labels)


def get_protection(policy: FleetPolicy, labels: Labels) -> str:
    """Return why the policy protects a device from rollouts, such as `CriticalServiceProtected`, or "".

    If several protections match its labels, the first by name counts.
    """
    matching = [rule for rule in policy.protections if rule.selector.matches(labels)]
    return f"{min(matching, key=lambda rule: rule.name).reason}Protected" if matching else ""


def get_risk_groups(policy: FleetPolicy, labels: Labels) -> tuple[str, ...]:
    """Return the sorted names of the device's risk groups."""
    return tuple(sorted(group.name for group in policy.risk_groups if group.selector.matches(labels)))


def transfer_rate(policy: FleetPolicy, labels: Labels) -> int:
    """Return the limit of one image transfer to a device in bytes per second, or 0 for no limit.

    Each of its risk groups divides its total rate by its number of concurrent transfers. The lowest share applies.
    """
    shares = [
        group.bytes_per_transfer
        for group in policy.risk_groups
        if group.max_bytes_per_s and group.selector.matches(labels)
    ]
    return min(shares, default=0)


def semantic_hash(policy: FleetPolicy) -> str:
    """Hash all settings of the policy."""
    return sha256_json(semantic_input(policy))


def structural_hash(policy: FleetPolicy) -> str:
    """Hash the settings whose change invalidates a frozen plan."""
    return sha256_json(structural_input(policy))


def semantic_input(policy: FleetPolicy) -> dict[str, JsonValue]:
    """Return the input of `semantic_hash`, in hash order."""
    return order_fields(_policy_to_json(policy), names.POLICY_SEMANTIC_FIELDS)


def structural_input(policy: FleetPolicy) -> dict[str, JsonValue]:
    """Return the input of `structural_hash`: the policy's accounts, selector, label keys, protections and groups.

    Of the numeric limits, only those of the risk groups are included. For the limits per topology label, only the keys
    are.
    """
    keys: dict[str, JsonValue] = {
        "transferDomainKeys": sorted(policy.domain_transfers),
        "unavailableDomainKeys": sorted(policy.domain_unavailable),
    }
    return order_fields({**_policy_to_json(policy), **keys}, names.POLICY_STRUCTURAL_FIELDS)


def _policy_to_json(policy: FleetPolicy) -> dict[str, JsonValue]:
    obj: dict[str, JsonValue] = {
        "version": policy.version,
        "appHostingServiceAccountName": policy.app_hosting_account,
        "networkManagementServiceAccountName": policy.network_management_account,
        "configLeaseNamespace": policy.config_lease_namespace,
        "fleetSelector": policy.fleet_selector.to_canonical_json(),
        "requiredTopologyKeys": sorted(policy.required_keys),
        "projectedTopologyKeys": sorted(policy.projected_keys),
        "globalMaxConcurrentTransfers": policy.max_concurrent_transfers,
        "globalMaxUnavailable": policy.max_unavailable,
        "domainMaxConcurrentTransfers": sorted_map(policy.domain_transfers),
        "domainMaxUnavailable": sorted_map(policy.domain_unavailable),
        "healthFreshnessSeconds": policy.health_freshness_s,
        "maxCampaignTargets": policy.max_campaign_targets,
        "maxActiveReservations": policy.max_active_reservations,
        "maxLedgerBytes": policy.max_ledger_bytes,
        "workloadDrain": _drain_to_json(policy.drain) if policy.drain else {},
        "disruptionProtections": [
            _protection_to_json(rule) for rule in sorted(policy.protections, key=lambda r: r.name)
        ],
        "riskGroups": [_group_to_json(group) for group in sorted(policy.risk_groups, key=lambda g: g.name)],
        "ledgerName": policy.ledger_name,
    }
    return drop_empty(obj, keep=obj.keys() - _OPTIONAL)


def _drain_to_json(drain: WorkloadDrain) -> dict[str, JsonValue]:
    return {
        "enabled": True,
        "allowedNamespaces": sorted(drain.allowed_namespaces),
        "maxTimeoutSeconds": drain.max_timeout_s,
        "maxPods": drain.max_pods,
        "maxTerminationGraceSeconds": drain.max_grace_s,
    }


def _protection_to_json(rule: Protection) -> dict[str, JsonValue]:
    obj: dict[str, JsonValue] = {
        "name": rule.name,
        "reason": rule.reason,
        "selector": rule.selector.to_canonical_json(),
    }
    return order_fields(obj, names.PROTECTION_FIELDS)


def _group_to_json(group: RiskGroup) -> dict[str, JsonValue]:
    return {
        "name": group.name,
        "selector": group.selector.to_canonical_json(),
        "maxConcurrentTransfers": group.max_concurrent_transfers,
        "maxUnavailable": group.max_unavailable,
        **({"maxAggregateTransferBytesPerSecond": group.max_bytes_per_s} if group.max_bytes_per_s else {}),
    }
