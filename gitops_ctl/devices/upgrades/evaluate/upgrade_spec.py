"""Builds a target's IOSXESoftwareUpgrade, and compares stored upgrades with it.

An upgrade is created once and its spec never changes. An object with the planned name is either exactly this upgrade or
foreign.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.reload_window import ReloadWindow
from gitops_ctl.devices.model.upgrade import (
    PREPARE_ONLY,
    NetworkAuthorization,
    Upgrade,
    list_accepted_removals,
    list_accepted_restarts,
)
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, RolloutControl
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget, image_source
from gitops_ctl.kube.resources import UPGRADE

API_VERSION: Final = f"{names.OPERATIONS_GROUP}/v1alpha1"
CONTROL_REASON: Final = "CampaignControl"

_WORKER_BINDING: Final = (
    names.APP_WORKER_USERNAME,
    names.APP_WORKER_POD_NAME,
    names.APP_WORKER_POD_UID,
    names.NETWORK_WORKER_POD_NAME,
    names.NETWORK_WORKER_POD_UID,
)
"""Copied from the Node and renewed with it, so not compared."""
_BINDING: Final = (
    names.SOURCE_SECRET_UID,
    names.PREPARED_UPGRADE_UID,
    names.PREPARED_RECEIPT_HASH,
    names.ACTIVATION_HASH,
)
"""Annotations that must be absent unless the plan sets them."""
_DEFAULTS: Final[dict[str, JsonValue]] = {
    "requireNetworkEvidence": False,
    "strategy": "Reload",
    "rollbackOnFailure": True,
    "resumePolicy": "Retry",
    "maxRetries": 3,
    "installTimeoutSeconds": 3600,
    "rebootTimeoutSeconds": 1800,
}
_TRACE_MAX_LENGTH: Final = 512
_TRACE_PARENT: Final = r"00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}"
"""W3C Trace Context version 00. An all-zero ID is invalid."""
_TRACE_STATE_MEMBER: Final = r"[a-z0-9][a-z0-9_*/@-]*=[ -+\--<>-~]+"
"""The value is printable ASCII without commas or equals signs."""
_TRACE_PATTERNS: Final = {
    names.TRACEPARENT: _TRACE_PARENT,
    names.UPSTREAM_TRACEPARENT: _TRACE_PARENT,
    names.TRACESTATE: rf"{_TRACE_STATE_MEMBER}(, *{_TRACE_STATE_MEMBER}){{0,31}}",
    names.TRACE_WINDOW_END: r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)",
    names.LIFECYCLE_ID: r"[A-Za-z0-9][\w.:/@-]{0,127}",
}


@dataclass(frozen=True, slots=True)
class Activation:
    """The prepared upgrade to activate, and the window for doing so."""

    prepared_name: str
    prepared_uid: str
    receipt_hash: str
    authorization_hash: str
    window: ReloadWindow

    def check_window(self, now: datetime) -> Blocker | None:
        """Return a blocker unless the window is open at `now`."""
        start, end = self.window.find_period(now)
        if now < start:
            return Blocker(RolloutBlockReason.WINDOW_NOT_OPEN, f"the activation window opens at {to_rfc3339(start)}")
        if now >= end:
            return Blocker(RolloutBlockReason.WINDOW_CLOSED, f"the activation window closed at {to_rfc3339(end)}")
        return None


@dataclass(frozen=True, slots=True)
class UpgradePlan:
    """Inputs for building one upgrade.

    Attributes:
        account: user name of the network worker that executes it.
        activation: None for an upgrade that installs.
    """

    rollout: FrozenRollout
    target: FrozenTarget
    account: str
    activation: Activation | None = None

    @property
    def name(self) -> str:
        return (
            self.target.child_name if self.activation is None else activation_child_name(self.activation.prepared_name)
        )

    @property
    def path(self) -> str:
        return UPGRADE.path(self.rollout.namespace, self.name)

    def to_manifest(self, *, device: Device | None = None, node: DeviceNode | None = None) -> JsonObject:
        """Build the IOSXESoftwareUpgrade to create. It names the worker Pods only if both device and Node are given."""
        rollout = self.rollout
        inherited = extract_trace_context(get_str_map(rollout.obj, "metadata", "annotations"))
        owner: JsonObject = {
            "apiVersion": API_VERSION,
            "kind": names.ROLLOUT_KIND,
            "name": rollout.name,
            "uid": rollout.uid,
            "controller": True,
        }
        return {
            "apiVersion": API_VERSION,
            "kind": names.UPGRADE_KIND,
            "metadata": {
                "name": self.name,
                "namespace": rollout.namespace,
                "labels": {names.ROLLOUT_UID_KEY: rollout.uid},
                "annotations": {**inherited, **self.binding(), **worker_binding(device, node)},
                "finalizers": [names.UPGRADE_FINALIZER],
                "ownerReferences": [owner],
            },
            "spec": self.spec(),
        }

    def binding(self) -> dict[str, str]:
        """Return the immutable annotations that bind the upgrade to its rollout, device, Node and account."""
        rollout = self.rollout
        target = self.target
        annotations = {
            names.MANAGED: "true",
            names.ROLLOUT_NAMESPACE_KEY: rollout.namespace,
            names.ROLLOUT_NAME_KEY: rollout.name,
            names.ROLLOUT_UID_KEY: rollout.uid,
            names.PLAN_HASH: rollout.plan_hash,
            names.LEDGER_UID: rollout.frozen.ledger_uid,
            names.RESERVATION_ID: rollout.get_reservation_id(target),
            names.DEVICE_NAMESPACE: rollout.namespace,
            names.DEVICE_NAME: target.device_name,
            names.DEVICE_UID: target.device_uid,
            names.DEVICE_GENERATION: str(target.device_generation),
            names.NODE_NAME: target.node_name,
            names.NODE_UID: target.node_uid,
            names.WORKER_USERNAME: self.account,
            names.NETWORK_WORKER_USERNAME: self.account,
            names.WORKER_PROTOCOL: target.worker_protocol,
        }
        if self.activation is None:
            return annotations | (
                {names.SOURCE_SECRET_UID: target.source.secret_uid} if target.source.secret_uid else {}
            )
        return annotations | {
            names.PREPARED_UPGRADE_UID: self.activation.prepared_uid,
            names.PREPARED_RECEIPT_HASH: self.activation.receipt_hash,
            names.ACTIVATION_HASH: self.activation.authorization_hash,
        }

    def spec(self) -> dict[str, JsonValue]:
        """Return the upgrade's spec, from the frozen plan and target. The API server adds defaults for other fields."""
        plan = self.rollout.plan
        target = self.target
        activation = self.activation
        obj: dict[str, JsonValue] = {
            "deviceRef": {"name": target.device_name},
            "imageSource": {"preinstalled": {}} if activation is not None else image_source(target),
            "targetVersion": plan.target_version,
            "strategy": plan.strategy if activation is None else "Reload",
            "rollbackOnFailure": get_bool(plan.obj, "rollbackOnFailure", default=True),
            "installTimeoutSeconds": plan.install_timeout_s,
            "rebootTimeoutSeconds": get_int(plan.obj, "rebootTimeoutSeconds", default=1800),
        }
        if target.max_bytes_per_s:
            obj["maxTransferBytesPerSecond"] = target.max_bytes_per_s
        if plan.has_network_gate:
            obj["requireNetworkEvidence"] = True
        if comparison := get_object(plan.obj, "health", "comparison"):
            obj["comparison"] = comparison
        window = self._window()
        return obj | ({"maintenanceWindow": window} if window else {})

    def _window(self) -> JsonObject:
        if self.activation is None:
            return get_object(self.rollout.plan.obj, "maintenanceWindow")
        return self.activation.window.to_json()

    def diff(self, obj: JsonObject) -> str:
        """List the fields in which a stored upgrade differs from this plan, or return ""."""
        annotations = get_object(obj, "metadata", "annotations")
        desired = self.binding()
        foreign = {key for key in annotations if key in _BINDING and key not in desired}
        differing = sorted(foreign | {key for key, value in desired.items() if annotations.get(key) != value})
        owners = [get_str(item, "uid") for item in get_objects(obj, "metadata", "ownerReferences")]
        if get_str(obj, "metadata", "labels", names.ROLLOUT_UID_KEY) != self.rollout.uid:
            differing.append(f"label {names.ROLLOUT_UID_KEY}")
        is_orphaned = self.rollout.deleting and not owners
        if owners != [self.rollout.uid] and not is_orphaned:
            differing.append("ownerReferences")
        live = {**_DEFAULTS, **get_object(obj, "spec")}
        spec = {**_DEFAULTS, **self.spec()}
        differing += [f"spec.{key}" for key in sorted({*live, *spec}) if live.get(key) != spec.get(key)]
        return format_list(differing)

    def check_stored(self, obj: JsonObject) -> Blocker | None:
        """Return a blocker if a stored upgrade differs from this plan."""
        if not (difference := self.diff(obj)):
            return None
        return Blocker(RolloutBlockReason.CHILD_CONFLICT, f"upgrade {self.name} differs from the plan in {difference}")

    def protocol(self) -> str:
        """Return the worker protocol that the upgrade's features require."""
        plan = self.rollout.plan
        if self.activation is not None or plan.strategy == PREPARE_ONLY:
            return names.PROTOCOL_STAGED
        if plan.has_network_gate:
            return names.PROTOCOL_EVIDENCE
        return names.PROTOCOL_PACING if self.target.max_bytes_per_s else names.PROTOCOL

    def pending_admission(self, upgrade_uid: str, acquisition: Acquisition, *, now: datetime) -> dict[str, JsonValue]:
        """Build `managerAdmission` for an upgrade that waits for its worker and its grant."""
        rollout = self.rollout
        target = self.target
        admission: dict[str, JsonValue] = {
            "state": "Pending",
            "protocolVersion": self.protocol(),
            "campaignUID": rollout.uid,
            "planHash": rollout.plan_hash,
            "policyUID": rollout.frozen.uid,
            "policyResourceVersion": rollout.effective.policy.resource_version,
            "policyEpoch": acquisition.policy_epoch,
            "ledgerUID": rollout.frozen.ledger_uid,
            "reservationID": acquisition.reservation_id,
            "topologyLockID": acquisition.lock_id,
            "leafUID": upgrade_uid,
            "deviceUID": target.device_uid,
            "deviceGeneration": target.device_generation,
            "physicalIdentity": target.physical_identity,
            "nodeUID": target.node_uid,
            "controlRevision": rollout.control.revision,
            "updatedAt": to_rfc3339(now),
        }
        # Not in the spec, because a change of the policy can create the upgrade before the approval.
        if rollout.approved and (restarts := list_accepted_restarts(rollout.obj, target.device_name)):
            admission["acceptedRestarts"] = restarts
        if rollout.approved and (removals := list_accepted_removals(rollout.obj, target.device_name)):
            admission["acceptedRemovals"] = removals
        return admission


def worker_binding(device: Device | None, node: DeviceNode | None) -> dict[str, str]:
    """Return the annotations that name a device's current worker Pods and the node worker's confirmed revision.

    Empty without the device or its Node.
    """
    if device is None or node is None:
        return {}
    annotations = {key: node.annotations.get(key, "") for key in _WORKER_BINDING}
    revision = device.worker_revision
    if revision is not None and revision.is_proven:
        annotations[names.APP_WORKER_CONFIG_REVISION] = revision.observed
    return {key: value for key, value in annotations.items() if value}


def control_to_json(control: RolloutControl, *, now: datetime, reason: str = CONTROL_REASON) -> dict[str, JsonValue]:
    """Build an upgrade's `status.managerControl` from a rollout's control. With a cancel, `pause` is omitted."""
    obj: dict[str, JsonValue] = {"revision": control.revision, "updatedAt": to_rfc3339(now), "reason": reason}
    if control.pause and not control.cancel:  # invalidating a receipt requires cancel without pause
        obj["pause"] = True
    if control.cancel:
        obj["cancel"] = True
    return obj


def control_patch(control: RolloutControl, *, now: datetime) -> dict[str, JsonValue]:
    """Build the merge patch for `managerControl`, clearing flags that this control does not set."""
    return {"pause": None, "cancel": None, **control_to_json(control, now=now)}


NETWORK_FIELDS: Final = (
    "networkEvidenceHash",
    "networkEvidenceProducerRevision",
    "networkEvidenceWorkerPodUID",
    "networkEvidenceSampleSequence",
    "networkEvidenceNotAfter",
)
"""The admission fields that identify the sample behind a grant."""


def authorization_to_json(authorization: NetworkAuthorization) -> dict[str, JsonValue]:
    """Return the admission fields that identify the network sample behind a grant, with the expiry in whole seconds."""
    assert authorization.not_after is not None
    values: tuple[JsonValue, ...] = (
        authorization.evidence_hash,
        authorization.producer_revision,
        authorization.worker_pod_uid,
        authorization.sample_sequence,
        to_rfc3339(authorization.not_after),
    )
    return dict(zip(NETWORK_FIELDS, values, strict=True))


def get_admitted_acquisition(upgrade: Upgrade) -> Acquisition | None:
    """Return the reservation ID, policy epoch and lock ID in an upgrade's admission, or None if an ID is missing."""
    admission = upgrade.admission
    if admission is None or not admission.topology_lock_id or not admission.reservation_id:
        return None
    return Acquisition(admission.reservation_id, admission.policy_epoch, admission.topology_lock_id)


def extract_trace_context(annotations: Mapping[str, str]) -> dict[str, str]:
    """Return the trace context annotations that upgrades inherit from their rollout.

    Anyone who can annotate a rollout can set them, so only known keys with well-formed values are copied, and no
    decision depends on them.
    """
    known = {
        key: value for key, value in annotations.items() if key in _TRACE_PATTERNS and len(value) <= _TRACE_MAX_LENGTH
    }
    return {key: value for key, value in known.items() if re.fullmatch(_TRACE_PATTERNS[key], value, re.ASCII)}
