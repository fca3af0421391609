"""Derives what the rollouts of a namespace need from one device: samples and preflights.

These are pure functions over the cached rollouts and upgrades.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.health import DEFAULT_OBSERVATION_AGE_S, freshness_limit
from gitops_ctl.devices.model.network_gate import NetworkRules
from gitops_ctl.devices.model.upgrade import (
    INSTALL_S,
    PREPARE_ONLY,
    TERMINAL,
    Upgrade,
    decode_upgrade,
    get_local_path,
    list_accepted_removals,
    list_accepted_restarts,
)

SETTLED_PHASES: Final = ("Succeeded", "Cancelled")
"""Phases with nothing left to settle. A failed rollout still needs samples to settle its claims."""

UNSUPPORTED_CALLS: Final = {"InstallUnsupported": "OS.Install", "ActivationUnsupported": "OS.Activate"}
"""Failure reasons that record an unimplemented gNOI call for the version that was running."""
_RESERVED_PHASES: Final = ("Admitted", "Running", "Soaking", "Cancelling")
"""Phases of a target whose device is reserved. Blocked is left out: it may be waiting for this worker's journal."""


@dataclass(frozen=True, slots=True)
class SampleRequirements:
    """What a device's network health sample must satisfy.

    Attributes:
        freshness_s: its maximum age in seconds.
        interfaces: the interfaces that it must include.
        has_routing: it must include routing neighbors.
        neighbors: the neighbors that it must include, even if they are hosts.
    """

    freshness_s: int
    interfaces: frozenset[str]
    has_routing: bool = False
    neighbors: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class PreflightRequest:
    """One preflight to run. `preinstalled` skips the checks of the image.

    Attributes:
        driver: the device's driver in the frozen plan.
        version: the plan's `targetVersion`.
        secret: the name of the Secret of an sftp source; empty for https.
        secret_uid: the UID of that Secret in the frozen plan.
        install_s: the plan's `installTimeoutSeconds`.
        max_bytes_per_s: the download rate limit; 0 for none.
        prepares: the version is only installed, and activated later.
        local_path: the image file on the device; empty if the image is downloaded.
        accepted_restarts: the hosted applications whose restart the approval accepts.
        accepted_removals: the files and versions whose removal from flash it accepts.
        drains: the plan moves the device's Pods away first.
        compares: the plan requires a comparison of the device before and after its reload.
    """

    rollout_uid: str
    plan_hash: str
    driver: str
    version: str
    url: str
    sha256: str
    secret: str
    secret_uid: str
    preinstalled: bool
    install_s: int
    max_bytes_per_s: int = 0
    prepares: bool = False
    local_path: str = ""
    no_reboot: bool = False
    accepted_restarts: tuple[str, ...] = ()
    drains: bool = False
    compares: bool = False
    accepted_removals: tuple[str, ...] = ()


class CachedRollouts(NamedTuple):
    """Two callbacks that return the namespace's rollouts and upgrades from the worker's informers."""

    rollouts: Callable[[], Sequence[JsonObject]]
    upgrades: Callable[[], Sequence[JsonObject]]

    def list_requests(self, device_uid: str) -> tuple[PreflightRequest, ...]:
        return list_preflight_requests(device_uid, self.rollouts(), self.upgrades())

    def list_upgrades(self, device_uid: str) -> tuple[Upgrade, ...]:
        own = (
            obj for obj in self.upgrades() if get_str(obj, "metadata", "annotations", names.DEVICE_UID) == device_uid
        )
        return tuple(map(decode_upgrade, own))


def get_sample_requirements(
    device_uid: str, rollouts: Iterable[JsonObject], *, policy_s: int = DEFAULT_OBSERVATION_AGE_S, is_ready: bool = True
) -> SampleRequirements:
    """Return what a device's health samples must satisfy for the fleet policy and the rollouts that may target it.

    The strictest values win; `policy_s` is the policy's maximum age. If the device `is_ready`, a plan's default maximum
    age applies too, because a new rollout checks the samples when it is planned.
    """
    freshness_s = freshness_limit(policy_s) if is_ready else policy_s
    interfaces = set[str]()
    has_routing = False
    neighbors: set[str] = set()
    for rollout in rollouts:
        targets = get_objects(rollout, "status", "frozenPlan", "targets")
        is_named = not targets or any(get_str(target, "deviceUID") == device_uid for target in targets)
        if get_str(rollout, "status", "phase") in SETTLED_PHASES or not is_named:
            continue
        health = get_object(rollout, "spec", "plan", "health")
        freshness_s = min(
            freshness_s, freshness_limit(_get_policy_freshness_s(rollout), get_int(health, "maxObservationAgeSeconds"))
        )
        rules = NetworkRules.from_json(get_object(health, "network"))
        interfaces.update(rules.required_interfaces)
        neighbors.update(rules.required_neighbors)
        has_routing |= rules.neighbors_full
    return SampleRequirements(freshness_s, frozenset(interfaces), has_routing, frozenset(neighbors))


def _get_policy_freshness_s(rollout: JsonObject) -> int:
    """Return the lower `healthFreshnessSeconds` of a rollout's effective and frozen policy, or else the default."""
    status = get_object(rollout, "status")
    known = (get_object(status, "effectivePolicy", "policy"), get_object(status, "frozenPlan", "policy"))
    limits = [get_int(policy, "healthFreshnessSeconds") for policy in known]
    return min((limit for limit in limits if limit > 0), default=DEFAULT_OBSERVATION_AGE_S)


def list_preflight_requests(
    device_uid: str, rollouts: Iterable[JsonObject], upgrades: Iterable[JsonObject]
) -> tuple[PreflightRequest, ...]:
    """Return a preflight for each rollout that is yet to start an upgrade on the device, sorted by rollout UID."""
    own = (
        upgrade for upgrade in upgrades if get_str(upgrade, "metadata", "annotations", names.DEVICE_UID) == device_uid
    )
    started = {_get_upgrade_key(upgrade) for upgrade in own if not decode_upgrade(upgrade).awaits_rearm}
    requests = (_build_request(device_uid, rollout, started) for rollout in rollouts)
    return tuple(
        sorted((request for request in requests if request is not None), key=lambda request: request.rollout_uid)
    )


def _get_upgrade_key(upgrade: JsonObject) -> tuple[str, str, bool]:
    annotations = get_object(upgrade, "metadata", "annotations")
    is_activation = bool(get_str(annotations, names.PREPARED_UPGRADE_UID))
    return get_str(annotations, names.ROLLOUT_UID_KEY), get_str(annotations, names.DEVICE_UID), is_activation


def _build_request(
    device_uid: str, rollout: JsonObject, started: set[tuple[str, str, bool]]
) -> PreflightRequest | None:
    uid = get_str(rollout, "metadata", "uid")
    plan = get_object(rollout, "status", "frozenPlan")
    targets = [target for target in get_objects(plan, "targets") if get_str(target, "deviceUID") == device_uid]
    if not targets or not uid:
        return None
    is_activating = get_bool(rollout, "status", "activation", "valid")
    activates = is_activating or "activationApproval" in get_object(rollout, "spec")
    phase = get_str(rollout, "status", "phase")
    has_ended = phase in names.ROLLOUT_ENDED_PHASES and not (activates and phase == "Succeeded")
    if has_ended or (uid, device_uid, activates) in started:
        return None
    source = get_object(targets[0], "source")
    spec_plan = get_object(rollout, "spec", "plan")
    prepares = get_str(spec_plan, "strategy") == PREPARE_ONLY and not activates
    return PreflightRequest(
        rollout_uid=uid,
        plan_hash=get_str(plan, "hash"),
        driver=get_str(targets[0], "driver"),
        version=get_str(spec_plan, "targetVersion"),
        url=get_str(source, "url"),
        sha256=get_str(source, "sha256").removeprefix("sha256:"),
        secret=get_str(source, "secretName"),
        secret_uid=get_str(source, "secretUID"),
        preinstalled=activates,
        install_s=get_int(spec_plan, "installTimeoutSeconds", default=INSTALL_S),
        max_bytes_per_s=get_int(targets[0], "maxTransferBytesPerSecond"),
        prepares=prepares,
        local_path="" if activates else get_local_path(get_str(source, "url")),
        no_reboot=get_str(spec_plan, "strategy") == "NoReboot",
        accepted_restarts=tuple(list_accepted_restarts(rollout, get_str(targets[0], "deviceName"))),
        accepted_removals=tuple(list_accepted_removals(rollout, get_str(targets[0], "deviceName"))),
        drains=bool(get_object(spec_plan, "workloads", "drain")),
        compares=get_bool(spec_plan, "health", "comparison", "enabled"),
    )


def is_reserved(device_uid: str, rollouts: Iterable[JsonObject]) -> bool:
    """Return True if a rollout that has not succeeded or been cancelled lists the device as a target in progress.

    A Blocked target does not count.
    """
    running = [rollout for rollout in rollouts if get_str(rollout, "status", "phase") not in SETTLED_PHASES]
    targets = [target for rollout in running for target in get_objects(rollout, "status", "targets")]
    own = [target for target in targets if get_str(target, "deviceUID") == device_uid]
    return any(get_str(target, "phase") in _RESERVED_PHASES for target in own)


def find_unsupported_call(device_uid: str, running: str, upgrades: Iterable[JsonObject]) -> str:
    """Return a message if an earlier upgrade found that the running version lacks a gNOI call.

    The result applies only to that version; any other one is tried again.
    """
    for upgrade in upgrades:
        reason, version = (
            get_str(upgrade, "status", field_name) for field_name in ("failureReason", "previousVersion")
        )
        is_own = get_str(upgrade, "metadata", "annotations", names.DEVICE_UID) == device_uid
        if is_own and reason in UNSUPPORTED_CALLS and running and version == running:
            name = get_str(upgrade, "metadata", "name")
            return f"{running} does not support {UNSUPPORTED_CALLS[reason]}: upgrade {name} failed with {reason}"
    return ""


def list_sources_in_use(rollouts: Iterable[JsonObject]) -> frozenset[tuple[str, str, str]]:
    """Return the URL, SHA-256 and Secret UID of each image source of an unfinished rollout."""
    running = [rollout for rollout in rollouts if get_str(rollout, "status", "phase") not in names.ROLLOUT_ENDED_PHASES]
    targets = (target for rollout in running for target in get_objects(rollout, "status", "frozenPlan", "targets"))
    return frozenset(_get_source_key(get_object(target, "source")) for target in targets)


def _get_source_key(source: JsonObject) -> tuple[str, str, str]:
    return get_str(source, "url"), get_str(source, "sha256").removeprefix("sha256:"), get_str(source, "secretUID")


def list_ended_rollouts(rollouts: Iterable[JsonObject]) -> frozenset[str]:
    """Return the UIDs of the existing rollouts that have ended."""
    return frozenset(
        get_str(rollout, "metadata", "uid")
        for rollout in rollouts
        if get_str(rollout, "status", "phase") in names.ROLLOUT_ENDED_PHASES
    )


def list_needed_images(upgrades: Iterable[JsonObject]) -> frozenset[str]:
    """Return the SHA-256 of each image that an unfinished upgrade needs."""
    unfinished = [upgrade for upgrade in upgrades if get_str(upgrade, "status", "phase") not in TERMINAL]
    digests = (get_str(upgrade, "spec", "imageSource", "sha256").removeprefix("sha256:") for upgrade in unfinished)
    return frozenset(digest for digest in digests if digest)
