"""Recomputes the hashes and derived identifiers in a rollout, upgrade, device, Node, fleet policy or ledger.

It needs no cluster, and also works for objects written by cisco-virtual-kubelet.
"""

import enum
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.encoding import compact_json, sha256_json, sorted_map
from gitops_ctl.devices.model.health import conditions_hash_input
from gitops_ctl.devices.model.identity import canonical_identity, child_name, device_identity_hash, reservation_id
from gitops_ctl.devices.model.ledger.codec import decode_ledger
from gitops_ctl.devices.model.policy.evaluate import parse_policy, semantic_hash, structural_hash
from gitops_ctl.devices.model.receipt import invalidation_hash, receipt_hash, source_identity_hash
from gitops_ctl.devices.upgrades.evaluate.activation import authorization_hash
from gitops_ctl.devices.upgrades.plan.hashing import hash_and_size, intent_hash, order_snapshot, published_hash_input
from gitops_ctl.devices.upgrades.verify.mismatch import explain_mismatch


class HashVerdict(enum.StrEnum):
    """The result of comparing a published hash or identifier with its recomputed value."""

    SAME = "Same"
    DIFFERS = "Differs"
    COMPUTED = "Computed"
    """There is no published value to compare with."""
    UNKNOWN = "Unknown"
    """The value cannot be recomputed from the given objects."""


@dataclass(frozen=True, slots=True)
class HashCheck:
    """A published value and its recomputed counterpart.

    Attributes:
        subject: `Kind/namespace/name`.
        path: the field that publishes it, or the name of an unpublished value.
        detail: the cause of a mismatch, if it can be determined.
    """

    subject: str
    path: str
    state: HashVerdict
    published: str = ""
    computed: str = ""
    detail: str = ""

    def to_json(self) -> JsonObject:
        """Return the JSON output form, omitting empty fields."""
        stored = {"published": self.published, "computed": self.computed, "detail": self.detail}
        obj = {"object": self.subject, "member": self.path, "verdict": self.state.value}
        return obj | {name: value for name, value in stored.items() if value}


def verify_object(obj: JsonObject) -> tuple[HashCheck, ...]:
    """Recompute the hashes and identifiers that this object alone determines, and compare them with those it holds.

    The result is empty for a kind that has none.
    """
    check = _CHECKS.get(get_str(obj, "kind"))
    return tuple(check(obj)) if check is not None else ()


def format_subject(obj: JsonObject) -> str:
    """Return `Kind/namespace/name` of an object, omitting empty parts."""
    parts = (get_str(obj, "kind"), get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name"))
    return "/".join(part for part in parts if part)


def compare_values(subject: str, field: str, published: JsonValue, computed: JsonValue, detail: str = "") -> HashCheck:
    """Return a Same or Differs result for `field` of the object `subject`, comparing both values as text.

    `detail` is kept only if they differ.
    """
    stored = _to_str(published)
    actual = _to_str(computed)
    same = stored == actual
    return HashCheck(
        subject, field, HashVerdict.SAME if same else HashVerdict.DIFFERS, stored, actual, "" if same else detail
    )


def _to_str(value: JsonValue) -> str:
    return value if isinstance(value, str) else "" if value is None else compact_json(value).decode()


def _verify_rollout(obj: JsonObject) -> Iterator[HashCheck]:
    subject = format_subject(obj)
    frozen = get_object(obj, "status", "frozenPlan")
    if not frozen:
        yield HashCheck(subject, "status.frozenPlan", HashVerdict.UNKNOWN, detail="the rollout has no frozen plan")
        return
    published = get_str(frozen, "hash")
    try:
        plan_input = published_hash_input(obj)
    except ValueError as error:
        yield HashCheck(
            subject, "status.frozenPlan.hash", HashVerdict.UNKNOWN, published, detail=f"invalid plan: {error}"
        )
        return
    computed, size = hash_and_size(plan_input)
    detail = explain_mismatch(obj, published) if published != computed else ""
    yield compare_values(subject, "status.frozenPlan.hash", published, computed, detail)
    yield compare_values(subject, "status.frozenPlan.encodedSizeBytes", get_int(frozen, "encodedSizeBytes"), size)
    yield from _verify_targets(obj, subject)
    yield from _verify_copies(obj, subject)
    yield from _verify_intent_and_activation(obj, subject)


def _verify_intent_and_activation(obj: JsonObject, subject: str) -> Iterator[HashCheck]:
    spec = get_object(obj, "spec")
    frozen = get_object(obj, "status", "frozenPlan")
    if stored := get_str(obj, "status", "intentHash"):
        devices = [
            (get_str(item, "deviceUID"), get_int(item, "deviceGeneration")) for item in get_objects(frozen, "targets")
        ]
        policy = get_str(frozen, "policy", "semanticHash")
        computed = intent_hash(get_object(spec, "plan"), semantic_hash=policy, devices=devices)
        yield compare_values(
            subject, "status.intentHash", stored, computed, "it is derived from the plan, the policy and the devices"
        )
    stored = get_str(obj, "status", "activation", "authorizationHash")
    approval = get_object(spec, "activationApproval")
    if stored and approval:
        computed = authorization_hash(approval, campaign_uid=get_str(obj, "metadata", "uid"))
        explanation = "spec.activationApproval differs from the accepted one"
        yield compare_values(subject, "status.activation.authorizationHash", stored, computed, explanation)


def _verify_targets(obj: JsonObject, subject: str) -> Iterator[HashCheck]:
    rollout = get_str(obj, "metadata", "name")
    uid = get_str(obj, "metadata", "uid")
    for index, target in enumerate(get_objects(obj, "status", "frozenPlan", "targets")):
        device = get_str(target, "deviceName")
        computed = child_name(rollout, device, reservation_id(uid, get_str(target, "deviceUID")))
        field = f"status.frozenPlan.targets[{index}].childName"
        explanation = f"it is derived from the names and UIDs of the rollout and device {device}"
        yield compare_values(subject, field, get_str(target, "childName"), computed, explanation)


def _verify_copies(obj: JsonObject, subject: str) -> Iterator[HashCheck]:
    """Compare the plan hashes in a rollout's approvals, activation and invalidation with that of its frozen plan.

    In the first policy epoch, also compare the effective policy with the frozen one.
    """
    expected = get_str(obj, "status", "frozenPlan", "hash")
    blocks = (("spec", "approval"), ("status", "approval"), ("spec", "activationApproval"), ("status", "activation"))
    for path in (*blocks, ("spec", "preparationInvalidation")):
        stored = get_str(obj, *path, "planHash")
        if stored:
            yield compare_values(
                subject, f"{'.'.join(path)}.planHash", stored, expected, "it is the hash of another plan"
            )
    effective = get_object(obj, "status", "effectivePolicy")
    if get_int(effective, "epoch") == 1:
        ours = order_snapshot(get_object(effective, "policy"))
        frozen = order_snapshot(get_object(obj, "status", "frozenPlan", "policy"))
        field = "status.effectivePolicy.policy"
        yield compare_values(subject, field, sha256_json(ours), sha256_json(frozen), describe_differences(ours, frozen))


def describe_differences(ours: JsonObject, theirs: JsonObject) -> str:
    """Name the top-level fields in which two objects differ, or return "" if there are none."""
    result = [name for name in {**ours, **theirs} if ours.get(name) != theirs.get(name)]
    return f"they differ in {', '.join(result)}" if result else ""


def _verify_config_map(obj: JsonObject) -> Iterator[HashCheck]:
    """Compute the hashes of a fleet policy, or check the reservation IDs of a ledger.

    Data that cannot be parsed yields an Unknown result. Other ConfigMaps yield nothing.
    """
    for key, check in ((names.POLICY_KEY, _verify_policy), (names.LEDGER_KEY, _verify_ledger)):
        text = get_str(obj, "data", key)
        if not text:
            continue
        try:
            yield from check(obj, text)
        except Refused as error:
            detail = f"{error.subject}: {error.message}"
            yield HashCheck(format_subject(obj), f"data[{key}]", HashVerdict.UNKNOWN, detail=detail)


def _verify_policy(obj: JsonObject, text: str) -> list[HashCheck]:
    subject = format_subject(obj)
    policy = parse_policy(text)
    return [
        HashCheck(subject, "semanticHash", HashVerdict.COMPUTED, computed=semantic_hash(policy)),
        HashCheck(subject, "structuralHash", HashVerdict.COMPUTED, computed=structural_hash(policy)),
    ]


def _verify_ledger(obj: JsonObject, text: str) -> list[HashCheck]:
    subject = format_subject(obj)
    ledger = decode_ledger(text, get_str(obj, "metadata", "uid"))
    explanation = "it is derived from the UIDs of the rollout and the device"
    return [
        compare_values(
            subject,
            f"reservations[{reservation.id}].id",
            reservation.id,
            reservation_id(reservation.campaign_uid, reservation.device_uid),
            explanation,
        )
        for reservation in ledger.reservations
    ]


def _verify_node(obj: JsonObject) -> Iterator[HashCheck]:
    annotations = get_str_map(obj, "metadata", "annotations")
    published = annotations.get(names.PROJECTION_HASH, "")
    keys = [key for key in annotations.get(names.PROJECTED_KEYS, "").split(",") if key]
    if not published and not keys:
        return
    labels = get_str_map(obj, "metadata", "labels")
    field = f"metadata.annotations[{names.PROJECTION_HASH}]"
    missing = [key for key in keys if key not in labels]
    computed = sha256_json(sorted_map({key: labels[key] for key in keys if key in labels}))
    detail = f"the Node lacks label {', '.join(missing)}" if missing else "a projected label was changed"
    yield compare_values(format_subject(obj), field, published, computed, detail)


def _verify_device(obj: JsonObject) -> Iterator[HashCheck]:
    subject = format_subject(obj)
    status = get_object(obj, "status")
    published = get_str(status, "healthObservation", "deviceConditionsHash")
    hash_input = conditions_hash_input(get_str(status, "phase"), get_objects(status, "conditions"))
    field = "status.healthObservation.deviceConditionsHash"
    if published:
        detail = "the phase or conditions changed after the observation"
        yield compare_values(subject, field, published, sha256_json(hash_input), detail)
    else:
        yield HashCheck(subject, field, HashVerdict.COMPUTED, computed=sha256_json(hash_input))
    yield from _verify_identity(obj, subject)
    lock = get_object(status, "topologyLock")
    if lock:
        computed = reservation_id(get_str(lock, "campaignUID"), get_str(lock, "deviceUID"))
        explanation = "it is derived from the UIDs of the rollout and the device"
        yield compare_values(
            subject, "status.topologyLock.reservationID", get_str(lock, "reservationID"), computed, explanation
        )


def _verify_identity(obj: JsonObject, subject: str) -> Iterator[HashCheck]:
    declared = get_str(obj, "spec", "physicalIdentity")
    recorded = get_str(obj, "status", "nodeIdentity", "physicalIdentity")
    try:
        canonical = canonical_identity(declared or recorded)
    except Refused as error:
        if declared or recorded:
            yield HashCheck(
                subject, "spec.physicalIdentity", HashVerdict.UNKNOWN, declared or recorded, detail=error.message
            )
        return
    if declared and recorded:
        yield compare_values(
            subject, "status.nodeIdentity.physicalIdentity", recorded, canonical, "the spec declares another identity"
        )
    for name in ("network", "acceptedNetwork"):
        stored = get_str(obj, "status", "healthObservation", name, "deviceIdentityHash")
        if stored:
            field = f"status.healthObservation.{name}.deviceIdentityHash"
            yield compare_values(
                subject, field, stored, device_identity_hash(canonical), "the sample is from another chassis"
            )


def _verify_upgrade(obj: JsonObject) -> Iterator[HashCheck]:
    subject = format_subject(obj)
    annotations = get_str_map(obj, "metadata", "annotations")
    rollout_uid = annotations.get(names.ROLLOUT_UID_KEY, "")
    device = annotations.get(names.DEVICE_UID, "")
    if not rollout_uid or not device:
        yield HashCheck(
            subject, "metadata.annotations", HashVerdict.UNKNOWN, detail="it has no binding, so no rollout created it"
        )
        return
    reservation = reservation_id(rollout_uid, device)
    explanation = "it is derived from the UIDs of the rollout and the device"
    field = f"metadata.annotations[{names.RESERVATION_ID}]"
    yield compare_values(subject, field, annotations.get(names.RESERVATION_ID, ""), reservation, explanation)
    if names.PREPARED_UPGRADE_UID not in annotations:
        rollout = annotations.get(names.ROLLOUT_NAME_KEY, "")
        name = annotations.get(names.DEVICE_NAME, "")
        computed = child_name(rollout, name, reservation)
        yield compare_values(subject, "metadata.name", get_str(obj, "metadata", "name"), computed, explanation)
    admission = get_object(obj, "status", "managerAdmission")
    bound = (("planHash", names.PLAN_HASH), ("reservationID", names.RESERVATION_ID), ("deviceUID", names.DEVICE_UID))
    for name, annotation in bound:
        if admission:
            expected = annotations.get(annotation, "")
            stored = get_str(admission, name)
            yield compare_values(
                subject, f"status.managerAdmission.{name}", stored, expected, "the binding annotation differs"
            )
    digest = get_str(obj, "status", "sourceDigest")
    source = get_object(obj, "spec", "imageSource")
    expected = get_str(source, "sha256") or get_str(source, "localPathSHA256")
    if digest and expected:
        yield compare_values(subject, "status.sourceDigest", digest, f"sha256:{expected}", "the image digest differs")
    yield from _verify_receipt(obj, subject)
    if stored := get_str(obj, "status", "preparedInvalidation", "requestHash"):
        computed = invalidation_hash(get_object(obj, "status", "managerInvalidation"))
        yield compare_values(
            subject, "status.preparedInvalidation.requestHash", stored, computed, "it responds to another request"
        )


def _verify_receipt(obj: JsonObject, subject: str) -> Iterator[HashCheck]:
    receipt = get_object(obj, "status", "preparedReceipt")
    if not receipt:
        return
    field = "status.preparedReceipt"
    hashes = (
        ("receiptHash", receipt_hash(receipt), "a field of the receipt was changed"),
        (
            "sourceIdentityHash",
            source_identity_hash(get_object(obj, "spec", "imageSource")),
            "it was prepared from another source",
        ),
    )
    for name, computed, explanation in hashes:
        yield compare_values(subject, f"{field}.{name}", get_str(receipt, name), computed, explanation)


_CHECKS: Final = {
    names.ROLLOUT_KIND: _verify_rollout,
    "ConfigMap": _verify_config_map,
    "Node": _verify_node,
    names.DEVICE_KIND: _verify_device,
    names.UPGRADE_KIND: _verify_upgrade,
}


def get_hash_input(obj: JsonObject) -> JsonValue:
    """Return the input of a frozen rollout's plan hash for inspection, or None for any other object."""
    if get_str(obj, "kind") == names.ROLLOUT_KIND and get_object(obj, "status", "frozenPlan"):
        return published_hash_input(obj)
    return None
