"""Checks that a plan is consistent with its policy, Nodes, devices and upgrades."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import get_handoff_phase
from gitops_ctl.devices.model.identity import activation_child_name, canonical_identity
from gitops_ctl.devices.model.network_gate import sample_hash
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, get_risk_groups, matches_fleet, parse_policy
from gitops_ctl.devices.model.policy.local_default import is_default_policy
from gitops_ctl.devices.upgrades.evaluate.activation import authorization_hash
from gitops_ctl.devices.upgrades.plan.hashing import membership_hash, order_snapshot
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord, build_snapshot
from gitops_ctl.devices.upgrades.verify.hashes import HashCheck, HashVerdict, compare_values, format_subject

_FROZEN: Final = "status.frozenPlan"


def verify_consistency(objects: Iterable[JsonObject]) -> tuple[HashCheck, ...]:
    """Compare each rollout's frozen plan with the policy, Nodes, devices and upgrades among `objects`.

    Return one result for each compared value. Comparisons with an object that is not given are skipped.
    """
    all_objects = tuple(objects)
    rollouts = [
        obj
        for obj in all_objects
        if get_str(obj, "kind") == names.ROLLOUT_KIND and get_object(obj, "status", "frozenPlan")
    ]
    return tuple(check for rollout in rollouts for check in _verify_rollout(rollout, all_objects))


def _verify_rollout(rollout: JsonObject, objects: tuple[JsonObject, ...]) -> Iterator[HashCheck]:
    frozen = get_object(rollout, "status", "frozenPlan")
    record = _find_policy(frozen, objects)
    if record is not None:
        yield from _compare_policy(rollout, frozen, record)
        yield from _compare_fleet(rollout, frozen, record.policy, objects)
    namespace = get_str(rollout, "metadata", "namespace")
    for index, target in enumerate(get_objects(frozen, "targets")):
        field = f"{_FROZEN}.targets[{index}]"
        node = _find_object(objects, "Node", "", get_str(target, "nodeName"))
        device = _find_object(objects, names.DEVICE_KIND, namespace, get_str(target, "deviceName"))
        child = get_str(target, "childName")
        upgrade = _find_object(objects, names.UPGRADE_KIND, namespace, child)
        activation = _find_object(objects, names.UPGRADE_KIND, namespace, activation_child_name(child))
        if node is not None:
            yield from _compare_node(rollout, field, target, node)
        if device is not None:
            yield from _compare_device(rollout, field, target, device)
        for created in (upgrade, activation):
            if created is not None:
                yield from _compare_upgrade(rollout, target, created)
                yield from _compare_evidence(created, device or {})
        if upgrade is not None and activation is not None:
            yield from _compare_activation(rollout, upgrade, activation)


def _find_object(objects: Iterable[JsonObject], kind: str, namespace: str, name: str) -> JsonObject | None:
    expected = (kind, namespace, name)
    for obj in objects:
        if (get_str(obj, "kind"), get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name")) == expected:
            return obj
    return None


def _find_policy(frozen: JsonObject, objects: Iterable[JsonObject]) -> PolicyRecord | None:
    """Return the policy that the plan was frozen with, if it is present and valid."""
    for obj in objects:
        text = get_str(obj, "data", names.POLICY_KEY)
        if not text or get_str(obj, "metadata", "uid") != get_str(frozen, "policy", "uid"):
            continue
        try:
            return _build_record(obj, parse_policy(text))
        except Refused:
            return None
    return None


def _build_record(obj: JsonObject, policy: FleetPolicy) -> PolicyRecord:
    return PolicyRecord(
        policy,
        name=get_str(obj, "metadata", "name"),
        namespace=get_str(obj, "metadata", "namespace"),
        uid=get_str(obj, "metadata", "uid"),
        resource_version=get_str(obj, "metadata", "resourceVersion"),
        ledger_uid=get_str(obj, "metadata", "annotations", names.LEDGER_UID),
        is_default=is_default_policy(obj),
    )


def _compare_policy(rollout: JsonObject, frozen: JsonObject, record: PolicyRecord) -> Iterator[HashCheck]:
    published = order_snapshot(get_object(frozen, "policy"))
    live = build_snapshot(record, in_waves="yieldsToPlan" in published).to_json()
    if published.get("resourceVersion") != record.resource_version:
        stored = str(published.get("resourceVersion"))
        now = record.resource_version
        detail = "the policy was rewritten after the plan was frozen, so it cannot be compared"
        yield HashCheck(format_subject(rollout), f"{_FROZEN}.policy", HashVerdict.UNKNOWN, stored, now, detail)
        return
    subject = format_subject(rollout)
    detail = f"ConfigMap {record.namespace}/{record.name} has another value"
    for name in live:
        yield compare_values(subject, f"{_FROZEN}.policy.{name}", published.get(name), live[name], detail)


def _compare_fleet(
    rollout: JsonObject, frozen: JsonObject, policy: FleetPolicy, objects: Iterable[JsonObject]
) -> Iterator[HashCheck]:
    published = get_str(frozen, "riskGroupMembershipHash")
    field = f"{_FROZEN}.riskGroupMembershipHash"
    devices = [obj for obj in objects if get_str(obj, "kind") == names.DEVICE_KIND]
    if not published or not devices:
        return
    computed = membership_hash(_iter_groups(devices, policy))
    if computed == published:
        yield HashCheck(format_subject(rollout), field, HashVerdict.SAME, published, computed)
        return
    detail = "the given devices are not the whole fleet, or a membership has changed"
    yield HashCheck(format_subject(rollout), field, HashVerdict.UNKNOWN, published, computed, detail)


def _iter_groups(devices: Iterable[JsonObject], policy: FleetPolicy) -> Iterator[tuple[str, tuple[str, ...]]]:
    for device in devices:
        labels = get_str_map(device, "metadata", "labels")
        retired = get_object(device, "status", "retired")
        if matches_fleet(policy, labels) and not retired and not get_handoff_phase(device).is_released:
            yield _get_identity(device), get_risk_groups(policy, labels)


def _get_identity(device: JsonObject) -> str:
    declared = get_str(device, "spec", "physicalIdentity")
    try:
        return canonical_identity(declared)
    except Refused:
        return get_str(device, "status", "nodeIdentity", "physicalIdentity")


def _compare_node(rollout: JsonObject, field: str, target: JsonObject, node: JsonObject) -> Iterator[HashCheck]:
    subject = format_subject(rollout)
    detail = f"{format_subject(node)} has another value"
    yield compare_values(
        subject, f"{field}.nodeUID", get_str(target, "nodeUID"), get_str(node, "metadata", "uid"), detail
    )
    hashed = get_str_map(node, "metadata", "annotations").get(names.PROJECTION_HASH)
    if hashed is not None:
        yield compare_values(subject, f"{field}.projectionHash", get_str(target, "projectionHash"), hashed, detail)


def _compare_device(rollout: JsonObject, field: str, target: JsonObject, device: JsonObject) -> Iterator[HashCheck]:
    subject = format_subject(rollout)
    detail = f"{format_subject(device)} has another value"
    metadata = get_object(device, "metadata")
    status = get_object(device, "status")
    yield compare_values(subject, f"{field}.deviceUID", get_str(target, "deviceUID"), get_str(metadata, "uid"), detail)
    generation = get_int(metadata, "generation")
    yield compare_values(subject, f"{field}.deviceGeneration", get_int(target, "deviceGeneration"), generation, detail)
    others: Mapping[str, str] = {
        "physicalIdentity": _get_identity(device),
        "projectionHash": get_str(status, "topologyProjection", "effectiveLabelHash"),
        "nodeUID": get_str(status, "nodeIdentity", "nodeUID"),
    }
    for name, value in others.items():
        if value:
            yield compare_values(subject, f"{field}.{name}", get_str(target, name), value, detail)
    labels = get_str_map(metadata, "labels")
    for entry in get_objects(target, "topology"):
        key = get_str(entry, "key")
        if labels:
            yield compare_values(
                subject, f"{field}.topology[{key}]", get_str(entry, "value"), labels.get(key, ""), detail
            )


def _compare_upgrade(rollout: JsonObject, target: JsonObject, upgrade: JsonObject) -> Iterator[HashCheck]:
    subject = format_subject(upgrade)
    detail = f"{format_subject(rollout)} has another value"
    annotations = get_str_map(upgrade, "metadata", "annotations")
    expected = {
        names.PLAN_HASH: get_str(rollout, "status", "frozenPlan", "hash"),
        names.ROLLOUT_UID_KEY: get_str(rollout, "metadata", "uid"),
        names.DEVICE_UID: get_str(target, "deviceUID"),
        names.DEVICE_GENERATION: str(get_int(target, "deviceGeneration")),
        names.NODE_UID: get_str(target, "nodeUID"),
    }
    for name, value in expected.items():
        yield compare_values(subject, f"metadata.annotations[{name}]", annotations.get(name, ""), value, detail)
    for name, frozen in (("sha256", "sha256"), ("localPathSHA256", "sha256"), ("localPath", "url")):
        if value := get_str(upgrade, "spec", "imageSource", name):
            yield compare_values(subject, f"spec.imageSource.{name}", value, get_str(target, "source", frozen), detail)


def _compare_evidence(upgrade: JsonObject, device: JsonObject) -> Iterator[HashCheck]:
    """Compare the network health sample hash in an upgrade's grant with the hash of the device's accepted sample.

    Yield nothing if either is missing, or the device has accepted another sample since.
    """
    admission = get_object(upgrade, "status", "managerAdmission")
    sample = get_object(device, "status", "healthObservation", "acceptedNetwork")
    sequence = get_int(admission, "networkEvidenceSampleSequence")
    stored = get_str(admission, "networkEvidenceHash")
    if stored and sample and get_int(sample, "sampleSequence") == sequence:
        detail = "the sample was changed, or cisco-virtual-kubelet hashed its fields in another order"
        field = "status.managerAdmission.networkEvidenceHash"
        yield compare_values(format_subject(upgrade), field, stored, sample_hash(sample), detail)


def _compare_activation(rollout: JsonObject, upgrade: JsonObject, activation: JsonObject) -> Iterator[HashCheck]:
    """Check that the annotations of `activation` match the preparing `upgrade`, its receipt, and any approval."""
    subject = format_subject(activation)
    annotations = get_str_map(activation, "metadata", "annotations")
    expected = {
        names.PREPARED_UPGRADE_UID: get_str(upgrade, "metadata", "uid"),
        names.PREPARED_RECEIPT_HASH: get_str(upgrade, "status", "preparedReceipt", "receiptHash"),
    }
    approval = get_object(rollout, "spec", "activationApproval")
    if approval:
        uid = get_str(rollout, "metadata", "uid")
        expected[names.ACTIVATION_HASH] = authorization_hash(approval, campaign_uid=uid)
    detail = f"{format_subject(upgrade)} or {format_subject(rollout)} has another value"
    for name, value in expected.items():
        yield compare_values(subject, f"metadata.annotations[{name}]", annotations.get(name, ""), value, detail)
