"""Decoding of devices, Nodes and upgrades, including malformed fields."""

import copy
from datetime import UTC, datetime
from typing import get_args

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from gitops_ctl.api.cisco.upgrade import UpgradePhase
from gitops_ctl.core.json_fields import get_optional_object, get_strings, get_time
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import LOCK_ACTIVE, WorkerRevision, decode_device
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.model.upgrade import (
    ACTIVATION_PHASES,
    ACTIVATIONS,
    FAILED,
    STAGES,
    SUCCEEDED,
    TERMINAL,
    decode_upgrade,
    parse_binding,
)
from tests.support.devices.model.objects import (
    NOW,
    POD_UID,
    REVISION,
    SETTLED,
    before,
    build_device,
    build_node,
    build_sample,
    build_upgrade,
    claim,
)
from tests.support.devices.model.vectors import vector


def test_a_device_is_read_whole():
    obj = build_device(spec={"nodeName": "edge-1"})
    obj["status"]["healthObservation"]["network"] = build_sample()
    device = decode_device(obj)
    assert (device.namespace, device.name, device.uid, device.generation) == ("plant", "switch-1", "device-switch-1", 3)
    assert (device.driver, device.physical_identity, device.node_name) == ("XE", "FOC-SWITCH-1", "edge-1")
    assert device.node_identity is not None
    assert device.node_identity.physical_identity == "foc-switch-1"
    assert device.health is not None
    assert device.health.heartbeat == datetime(2026, 10, 2, 11, 59, tzinfo=UTC)
    assert device.health.network == build_sample()
    assert device.health.accepted is None
    assert device.network_worker_revision is not None
    assert device.network_worker_revision.is_proven
    assert [result.type for result in device.health.observations] == list(names.REQUIRED_CONDITIONS)
    assert (device.lock, device.session, device.worker_report, device.retired, device.preflight) == (None,) * 4 + ((),)
    assert not device.deleting


def test_a_node_is_named_after_its_device_unless_the_spec_says_otherwise():
    assert decode_device(build_device()).node_name == "switch-1"
    assert decode_device({"metadata": {"name": "a"}, "spec": {"nodeName": ""}}).node_name == "a"


def test_the_published_device_is_read():
    device = decode_device(vector("conditions-hash")["derived_from"])
    assert (device.phase, device.generation, len(device.conditions)) == ("Ready", 7, 6)
    result = device.condition(names.MAINTENANCE_READY)
    assert result is not None
    assert result.reason == "Idle"
    assert device.condition("Other") is None


def test_what_the_worker_and_the_manager_report_is_read():
    obj = build_device()
    obj["status"] |= {
        "workerReport": {
            "podUID": POD_UID,
            "observedRevision": REVISION,
            "loadedAt": before(10),
            "materialValid": True,
            "message": "",
            "imageSourceAllow": ["192.0.2.0/24"],
            "journal": {"id": "j1", "sequence": 4, "state": "HistoryLost"},
        },
        "preflight": [
            {
                "rolloutUID": "r1",
                "planHash": "h",
                "observedAt": before(9),
                "workerPodUID": POD_UID,
                "workerRevision": REVISION,
                "result": "Failed",
                "imageSize": 9,
                "runningVersion": "17.15.1",
                "checks": [{"name": "Spool", "status": "Fail", "message": "full"}],
            }
        ],
        "retired": {"rolloutName": "r", "rolloutUID": "r1", "leafUID": "l1", "persons": ["a", "b"], "commit": "c"},
        "maintenanceSession": {
            "phase": "Active",
            "protocolVersion": "rollout-v1",
            "purpose": "SoftwareMutation",
            "sessionToken": "t" * 16,
            "lease": {"namespace": "plant", "name": "lease", "uid": "u", "holder": "software-upgrade/leaf-1"},
            "operation": {"namespace": "plant", "name": "leaf", "uid": "leaf-1"},
            "deviceUID": "d",
            "controlRevision": 2,
        },
    }
    obj["metadata"]["deletionTimestamp"] = before(1)
    device = decode_device(obj)
    assert device.worker_report is not None
    assert device.worker_report.journal is not None
    assert device.worker_report.journal.state == "HistoryLost"
    assert device.worker_report.image_source_allow == ("192.0.2.0/24",)
    result = device.get_preflight("r1")
    assert result is not None
    assert result.checks[0].name == "Spool"
    assert device.get_preflight("r2") is None
    assert device.retired is not None
    assert device.retired.persons == ("a", "b")
    assert device.session is not None
    assert device.session.lease.holder == "software-upgrade/leaf-1"
    assert device.session.operation.uid == "leaf-1"
    assert device.deleting


@pytest.mark.parametrize(
    ("phase", "is_maintenance"),
    [("Acknowledged", True), ("Active", True), ("Recovering", False), ("Settled", False), ("", False)],
)
def test_a_session_counts_as_maintenance_until_it_recovers(phase, is_maintenance):
    obj = build_device()
    obj["status"]["maintenanceSession"] = {"phase": phase, "sessionToken": "t" * 16}
    session = decode_device(obj).session
    assert session is not None
    assert session.is_maintenance is is_maintenance


def test_a_lock_is_read_and_an_empty_one_is_none():
    obj = {
        "state": "Active",
        "policyEpoch": 2,
        "acquisitionID": "a" * 32,
        "campaignNamespace": "plant",
        "campaignName": "c",
        "campaignUID": "cu",
        "planHash": "h",
        "reservationID": "r",
        "deviceUID": "d",
        "deviceGeneration": 3,
        "nodeUID": "n",
        "projectionHash": "p",
        "acquiredAt": before(5),
    }
    lock = decode_device({"status": {"topologyLock": obj}}).lock
    assert lock is not None
    assert (lock.state, lock.acquisition_id, lock.device_generation) == (LOCK_ACTIVE, "a" * 32, 3)
    assert decode_device({"status": {"topologyLock": {}}}).lock is None
    assert decode_device({"status": {"topologyLock": None}}).lock is None


PROVEN = WorkerRevision(REVISION, REVISION, "d", POD_UID, NOW, NOW, NOW)


@pytest.mark.parametrize(
    ("changes", "is_proven"),
    [
        ({}, True),
        ({"observed": "sha256:other"}, False),
        ({"desired": "", "observed": ""}, False),
        ({"deployment_uid": ""}, False),
        ({"pod_uid": ""}, False),
        ({"pod_started": None}, False),
        ({"ready_at": None}, False),
        ({"ready_at": datetime(2026, 10, 2, 11, 59, 59, tzinfo=UTC)}, False),
    ],
)
def test_a_worker_revision_is_proven_by_one_pod_that_answered_after_its_start(changes, is_proven):
    assert replace(PROVEN, **changes).is_proven is is_proven


def test_a_node_is_read_whole():
    obj = build_node()
    obj["spec"]["taints"] = [
        {"key": names.UNINITIALIZED, "value": "true", "effect": "NoSchedule"},
        {"key": names.DEVICE_MAINTENANCE, "value": "gnoi", "effect": "NoSchedule"},
    ]
    node = decode_node(obj)
    assert (node.name, node.uid, node.machine_id, node.kernel_version) == (
        "switch-1",
        "node-switch-1",
        "FOC-SWITCH-1",
        "17.18.3",
    )
    assert node.ready is not None
    assert (node.ready.status, node.ready.heartbeat) == ("True", datetime(2026, 10, 2, 11, 59, tzinfo=UTC))
    assert node.managed_writer is not None
    assert node.managed_writer.reason == names.MANAGED_WRITER_REASON
    assert node.has_initialization_guard
    taint = node.taint(names.DEVICE_MAINTENANCE)
    assert taint is not None
    assert taint.value == "gnoi"
    assert node.taint("other") is None


def test_a_zero_time_of_the_server_is_no_time():
    obj = build_node()
    obj["status"]["conditions"][0]["lastTransitionTime"] = "0001-01-01T00:00:00Z"
    ready = decode_node(obj).ready
    assert ready is not None
    assert ready.transition is None


@pytest.mark.parametrize(
    ("text", "moment"),
    [
        ("2026-10-02T12:00:00Z", NOW),
        ("2026-10-02T14:00:00+02:00", NOW),
        ("2026-10-02T12:00:00.000000Z", NOW),
        ("2026-10-02T12:00:00", None),
        ("yesterday", None),
        ("2026-10-01T24:00:00Z", None),
        ("9999-12-31T23:59:59-01:00", None),
        (7, None),
        (None, None),
    ],
)
def test_a_time_without_an_offset_or_of_another_form_proves_nothing(text, moment):
    assert get_time({"at": text}, "at") == moment
    assert get_time({}, "at") is None


def test_lists_and_parts_of_another_shape_are_absent():
    assert get_strings({"a": ["x", 1, None, "y"]}, "a") == ("x", "y")
    assert get_strings({"a": "x"}, "a") == ()
    assert get_optional_object({"a": []}, "a") is None
    assert get_optional_object({"a": {}}, "a") is None
    assert get_optional_object({"a": {"b": 1}}, "a") == {"b": 1}


# ---- upgrades ----


def test_an_upgrade_is_read_whole():
    upgrade = decode_upgrade(
        build_upgrade(
            managedMutationClaims=[claim("PrimaryActivation"), claim("Staging")],
            completionTime=before(3),
            installCommit={"state": "Requested", "requestedAt": before(4)},
            managerRecovery={
                "outcome": "DeviceRetired",
                "claims": [{"stage": "Staging", "claimedAt": before(40)}],
                "persons": ["a", "b"],
                "commit": "c",
            },
            workerControl={"observedAdmissionState": "Granted", "observedPolicyEpoch": 1, "effectiveState": "Ready"},
        )
    )
    assert (upgrade.device_name, upgrade.target_version, upgrade.strategy, upgrade.rollback_on_failure) == (
        "switch-1",
        "17.18.03",
        "Reload",
        True,
    )
    assert upgrade.binding.is_complete
    assert upgrade.binding.device_generation == 3
    assert upgrade.admission is not None
    assert (upgrade.admission.state, upgrade.admission.policy_version, upgrade.admission.network) == (
        "Granted",
        "55",
        None,
    )
    assert upgrade.manager_control is not None
    assert not upgrade.manager_control.pause
    assert upgrade.worker_control is not None
    assert upgrade.worker_control.admission_state == "Granted"
    result = upgrade.claim("Staging")
    assert result is not None
    assert result.claimed_at_text == before(40)
    assert upgrade.claim("StandbyInstall") is None
    assert upgrade.install_commit is not None
    assert upgrade.install_commit.observed_at is None
    assert upgrade.recovery is not None
    assert upgrade.recovery.claims[0].claimed_at_text == before(40)


def test_an_absent_control_revision_is_not_revision_0():
    obj = build_upgrade()
    assert decode_upgrade(obj).admission.control_revision == 0
    del obj["status"]["managerAdmission"]["controlRevision"]
    assert decode_upgrade(obj).admission.control_revision is None


def test_evidence_fields_are_read_on_every_protocol_also_in_part():
    obj = build_upgrade()
    obj["status"]["managerAdmission"] |= {"protocolVersion": "rollout-byte-pacing-v1", "networkEvidenceHash": "h"}
    authority = decode_upgrade(obj).admission.network
    assert authority is not None
    assert (authority.evidence_hash, authority.not_after) == ("h", None)


def test_phases_are_sorted_by_what_they_mean():
    assert ACTIVATION_PHASES.isdisjoint(TERMINAL)
    assert FAILED.isdisjoint(SUCCEEDED)
    before = {"Pending", "Resolving", "Staging", "Transferring", "TransferInterrupted", "Validating"}
    assert set(get_args(UpgradePhase)) ^ (ACTIVATION_PHASES | TERMINAL) == before
    assert set(STAGES) > ACTIVATIONS


@pytest.mark.parametrize(
    ("status", "is_resolved"),
    [
        ({"phase": "Succeeded", "completionTime": before(1)}, True),
        ({"phase": "Succeeded"}, False),
        ({"phase": "Verifying", "completionTime": before(1)}, False),
        ({"phase": "Failed", "completionTime": before(1), "managedMutationClaims": [claim("Staging")]}, False),
        (
            {
                "phase": "Failed",
                "completionTime": before(1),
                "managedMutationClaims": [claim("Staging")],
                "conditions": [SETTLED],
            },
            True,
        ),
        (
            {
                "phase": "Failed",
                "completionTime": before(1),
                "managedMutationClaims": [claim("Staging")],
                "conditions": [{**SETTLED, "status": "Unknown"}],
            },
            False,
        ),
    ],
)
def test_an_outcome_is_resolved_by_its_end_its_time_and_proof_for_what_was_claimed(status, is_resolved):
    assert decode_upgrade(build_upgrade(**status)).is_outcome_resolved is is_resolved


BOUND_BY = [
    names.MANAGED,
    names.ROLLOUT_NAMESPACE_KEY,
    names.ROLLOUT_NAME_KEY,
    names.ROLLOUT_UID_KEY,
    names.PLAN_HASH,
    names.LEDGER_UID,
    names.RESERVATION_ID,
    names.DEVICE_NAMESPACE,
    names.DEVICE_NAME,
    names.DEVICE_UID,
    names.DEVICE_GENERATION,
    names.NODE_NAME,
    names.NODE_UID,
    names.WORKER_USERNAME,
    names.NETWORK_WORKER_USERNAME,
    names.WORKER_PROTOCOL,
]


@pytest.mark.parametrize("key", BOUND_BY)
def test_a_binding_without_one_of_its_annotations_is_incomplete(key):
    annotations = dict(build_upgrade()["metadata"]["annotations"])
    assert parse_binding(annotations).is_complete
    del annotations[key]
    assert not parse_binding(annotations).is_complete


@pytest.mark.parametrize("text", ["", "0", "-1", "+3", "3 ", "03", "3.0", "٣", "9" * 20, "x"])
def test_a_generation_is_a_plain_decimal_number(text):
    assert parse_binding({names.DEVICE_GENERATION: text}).device_generation == 0
    assert parse_binding({names.DEVICE_GENERATION: "31"}).device_generation == 31


# ---- decoding never fails ----

JUNK = st.recursive(
    st.none() | st.booleans() | st.integers(-3, 3) | st.text(max_size=3),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=3), inner, max_size=3),
    max_leaves=6,
)


def places(obj, path=()):
    """The path of every member, however deep."""
    yield path
    if isinstance(obj, dict):
        for name, member in obj.items():
            yield from places(member, (*path, name))
    elif isinstance(obj, list):
        for index, member in enumerate(obj):
            yield from places(member, (*path, index))


READERS = {
    "device": (decode_device, build_device()),
    "node": (decode_node, build_node()),
    "leaf": (decode_upgrade, build_upgrade(managedMutationClaims=[claim("Staging")], conditions=[SETTLED])),
}


@pytest.mark.ci
@pytest.mark.property
@pytest.mark.parametrize("kind", READERS)
@settings(max_examples=30)
@given(data=st.data())
def test_an_object_with_anything_in_the_place_of_a_member_is_read_without_an_error(kind, data):
    read, whole = READERS[kind]
    *path, last = data.draw(st.sampled_from([place for place in places(whole) if place]))
    obj = copy.deepcopy(whole)
    place = obj
    for step in path:
        place = place[step]
    place[last] = data.draw(JUNK)
    result = read(obj)
    assert type(result) is type(read(whole))
    assert result == read(copy.deepcopy(obj))
