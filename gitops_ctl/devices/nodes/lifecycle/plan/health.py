"""Plans a device's health snapshot.

The snapshot is renewed after a third of the freshness limit, and earlier only for a cause. It ages with the heartbeat
in it, so a silent Node gets no new snapshot.

The worker's network samples come at the same interval, and each is accepted at once. On two schedules, an idle device
would cost two reconciles and two writes per interval, which is most of the load of a large fleet. So the write that
accepts a sample also renews the snapshot, and the snapshot's own timer leaves the next sample a little time to arrive.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.health import DEFAULT_OBSERVATION_AGE_S, conditions_hash, freshness_limit
from gitops_ctl.devices.model.network_gate import ExpectedProducer, NetworkRules, check_sample
from gitops_ctl.devices.nodes.lifecycle.plan.identity import IdentityClaim

_NO_RULES: Final = NetworkRules(require_complete=False)
"""Check only a sample's origin, age and format."""
_SAMPLE_WAIT: Final = 1 / 30
"""Share of the freshness limit that a due snapshot waits for a sample, which is late by the time to collect it."""
FINISHED: Final = ("Succeeded", "Cancelled")
"""Phases in which a rollout needs no evidence. A Failed rollout still needs it to settle claimed work."""


@dataclass(frozen=True, slots=True)
class EvidenceNeeds:
    """What an unfinished rollout requires of health evidence.

    Attributes:
        device_uids: its targets. None until they are frozen, which means all devices in its namespace.
        age_s: maximum evidence age for its targets.
        secrets: the Secrets of its image sources.
        policy_s: maximum evidence age for the whole fleet under its policy epoch, or 0 before the first epoch.
        has_failed: it starts nothing more.
    """

    namespace: str
    device_uids: frozenset[str] | None
    age_s: int
    secrets: frozenset[str] = frozenset()
    policy_s: int = 0
    has_failed: bool = False

    def needs_node(self, device_uid: str) -> bool:
        """Return True if a device of the fleet must have a Node for this rollout. A failed plan is tried again."""
        return not self.has_failed or self.device_uids is None or device_uid in self.device_uids

    def covers(self, claim: IdentityClaim) -> bool:
        """Return True if the device is a target or may become one."""
        return claim.namespace == self.namespace if self.device_uids is None else claim.uid in self.device_uids


def parse_evidence_needs(rollout: JsonObject) -> EvidenceNeeds | None:
    """Return which devices an IOSXESoftwareRollout targets, how fresh their health must be, and its image Secrets.

    None if it has succeeded or was cancelled. A failed one still has needs.
    """
    if get_str(rollout, "status", "phase") in FINISHED:
        return None
    plan = get_object(rollout, "spec", "plan")
    targets = get_objects(rollout, "status", "frozenPlan", "targets")
    age = get_object(plan, "health").get("maxObservationAgeSeconds")
    secrets = (get_str(source, "urlSecretRef", "name") for source in get_objects(plan, "image", "sources"))
    return EvidenceNeeds(
        namespace=get_str(rollout, "metadata", "namespace"),
        device_uids=frozenset(get_str(target, "deviceUID") for target in targets) if targets else None,
        age_s=age if isinstance(age, int) and age > 0 else DEFAULT_OBSERVATION_AGE_S,
        secrets=frozenset(name for name in secrets if name),
        policy_s=get_int(rollout, "status", "effectivePolicy", "policy", "healthFreshnessSeconds"),
        has_failed=get_str(rollout, "status", "phase") == "Failed",
    )


def get_freshness_limit(device: IdentityClaim, *, policy_s: int, rollouts: Iterable[EvidenceNeeds]) -> int:
    """Return the maximum age of a device's health evidence in seconds: the strictest limit that applies.

    The limits of the policy and of each rollout's epoch apply to the whole fleet, and a plan's limit to its targets.
    """
    known = tuple(rollouts)
    strictest_s = min([policy_s, *(item.policy_s for item in known if item.policy_s)])
    return min((freshness_limit(strictest_s, item.age_s) for item in known if item.covers(device)), default=strictest_s)


@dataclass(frozen=True, slots=True, kw_only=True)
class SnapshotInputs:
    """Inputs of a health snapshot.

    Attributes:
        phase, conditions: the values written together with the snapshot.
        freshness_s: the effective limit.
        upgraded_at: the completion time of an unsettled upgrade.
        has_new_sample: the status is written anyway, to accept a network sample.
    """

    phase: str
    conditions: Collection[JsonObject]
    node: JsonObject
    now: datetime
    freshness_s: int
    upgraded_at: datetime | None = None
    has_new_sample: bool = False


def plan_snapshot(old: JsonObject, inputs: SnapshotInputs) -> JsonObject:
    """Return the health observation to store in a device's status, without its network samples.

    The `old` one is kept until the Node has a heartbeat. After that it is replaced if the phase or conditions changed,
    or if there is a new Ready heartbeat and a cause to renew it, such as its age.
    """
    ready = get_condition(get_object(inputs.node, "status"), "Ready") or {}
    heartbeat = get_str(ready, "lastHeartbeatTime")
    digest = conditions_hash(inputs.phase, inputs.conditions)
    has_new_heartbeat = get_str(ready, "status") == "True" and heartbeat != get_str(old, "nodeReadyHeartbeatTime")
    is_same = get_str(old, "deviceConditionsHash") == digest
    needs_renewal = (
        inputs.has_new_sample
        or is_due(old, now=inputs.now, freshness_s=inputs.freshness_s)
        or became_ready_again(old, inputs.node)
        or _predates_upgrade(old, inputs.upgraded_at)
    )
    if not heartbeat or (is_same and not (has_new_heartbeat and needs_renewal)):
        return {name: value for name, value in old.items() if name not in ("network", "acceptedNetwork")}
    return {
        "observedAt": to_rfc3339(inputs.now),
        "nodeReadyHeartbeatTime": heartbeat,
        "deviceConditionsHash": digest,
        "conditionObservations": [*_build_observations(inputs)],
    }


def plan_snapshot_without_node(old: JsonObject, *, digest: str, now: datetime) -> JsonObject:
    """Return the health observation of a device that needs no Node, without its network samples.

    It gives those samples their place in the status. Without a heartbeat it proves nothing to a rollout.
    """
    is_same = get_str(old, "deviceConditionsHash") == digest
    return {"observedAt": get_str(old, "observedAt") if is_same else to_rfc3339(now), "deviceConditionsHash": digest}


def _build_observations(inputs: SnapshotInputs) -> Iterable[JsonValue]:
    """Yield an entry, dated now, for each condition that a healthy device needs. Every reconcile checks them all."""
    now = to_rfc3339(inputs.now)
    for condition in sorted(inputs.conditions, key=lambda item: get_str(item, "type")):
        if (kind := get_str(condition, "type")) in names.REQUIRED_CONDITIONS:
            fields = {name: condition[name] for name in ("status", "observedGeneration") if name in condition}
            yield {"type": kind, **fields, "observedAt": now}


def became_ready_again(old: JsonObject, node: JsonObject) -> bool:
    """Return True if the Node is Ready and became so after the heartbeat in the health observation `old`.

    That voids the heartbeat. Also True if `old` has none.
    """
    ready = get_condition(get_object(node, "status"), "Ready") or {}
    since = get_time(ready, "lastTransitionTime")
    heartbeat = get_time(old, "nodeReadyHeartbeatTime")
    return get_str(ready, "status") == "True" and since is not None and (heartbeat is None or since > heartbeat)


def _predates_upgrade(old: JsonObject, upgraded_at: datetime | None) -> bool:
    """Return True if the health observation `old`, or its heartbeat, is not newer than the end of an upgrade.

    The rollout's other devices wait for a newer one. False if `upgraded_at` is None.
    """
    times = (get_time(old, key) for key in ("observedAt", "nodeReadyHeartbeatTime"))
    return upgraded_at is not None and any(at is None or at <= upgraded_at for at in times)


def is_due(old: JsonObject, *, now: datetime, freshness_s: int) -> bool:
    """Return True if the health observation `old` is missing, future-dated, or at least `freshness_s` / 3 old."""
    observed = get_time(old, "observedAt")
    return observed is None or not timedelta(0) <= now - observed < timedelta(seconds=freshness_s / 3)


def seconds_until_due(old: JsonObject, *, now: datetime, freshness_s: int) -> float:
    """Return the seconds until the health observation `old` is a third of `freshness_s` old; 0 if it is already.

    Without an observation, that is the whole third. If the device has an accepted network sample, a short margin lets
    the next one arrive first.
    """
    observed = get_time(old, "observedAt")
    period_s = freshness_s / 3
    left_s = period_s if observed is None else min(period_s, max(0.0, period_s - (now - observed).total_seconds()))
    return left_s + freshness_s * _SAMPLE_WAIT if left_s and "acceptedNetwork" in old else left_s


def is_newer_sample(accepted: JsonObject, sample: JsonObject) -> bool:
    """Return True if no network sample is accepted yet, or `sample` is from another Pod or has a higher sequence."""
    if not accepted:
        return True
    if get_str(accepted, "workerPodUID") != get_str(sample, "workerPodUID"):
        return True
    old = accepted.get("sampleSequence")
    new = sample.get("sampleSequence")
    return isinstance(new, int) and (not isinstance(old, int) or new > old)


def select_accepted_sample(
    accepted: JsonObject, sample: JsonObject, *, expected: ExpectedProducer, now: datetime, freshness_s: int
) -> JsonObject:
    """Return the network `sample` if it is newer and its origin, age and format are valid, and otherwise `accepted`.

    A plan's rules (completeness, interfaces, headroom, neighbors) are checked where they are needed. An accepted sample
    that has become stale is kept but proves nothing.
    """
    if not sample or not is_newer_sample(accepted, sample):
        return accepted
    problem = check_sample(sample, rules=_NO_RULES, expected=expected, now=now, freshness_s=freshness_s)
    return accepted if problem else sample
