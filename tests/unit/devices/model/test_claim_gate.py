"""The claim gate: each decision and each binding check."""

import re
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.claim_gate import BindingProblems, ClaimGate, WorkerRuntime, check_bindings, evaluate_gate
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.model.upgrade import STAGES, TERMINAL, decode_upgrade
from tests.support.devices.model.objects import (
    POD_UID,
    REVISION,
    SETTLED,
    build_device,
    build_node,
    build_upgrade,
    claim,
)

VALID = BindingProblems()
CLAIMED = {"managedMutationClaims": [claim("Staging")]}


def make_upgrade(state="Granted", *, pause=False, cancel=False, reason="", **status):
    obj = build_upgrade(**status)
    obj["status"]["managerAdmission"] |= {"state": state, "revocationReason": reason}
    if "managerControl" in obj["status"]:
        obj["status"]["managerControl"] |= {"pause": pause, "cancel": cancel}
    return decode_upgrade(obj)


BY_HAND = {"managerRecovery": {"outcome": "OutcomeVerifiedByHand", "claims": [], "persons": ["a", "b"]}}
RETIRED = {"managerRecovery": {"outcome": "DeviceRetired", "claims": [], "persons": ["a", "b"]}}
ENDED = {"phase": "Failed"}

TABLE = {
    "terminal, no claim": (make_upgrade(**ENDED), "Settled", True, False),
    "terminal, settled": (make_upgrade(**ENDED, **CLAIMED, conditions=[SETTLED]), "Settled", True, False),
    "terminal, unresolved claim": (make_upgrade(**ENDED, **CLAIMED), "Claimed", True, False),
    "terminal, whatever the admission": (make_upgrade("Revoked", cancel=True, **ENDED), "Settled", True, False),
    "Pending with cancel": (make_upgrade("Pending", cancel=True), "Cancelled", False, False),
    "Pending with pause": (make_upgrade("Pending", pause=True), "Paused", False, False),
    "Pending with both": (make_upgrade("Pending", pause=True, cancel=True), "Cancelled", False, False),
    "Pending, neutral": (make_upgrade("Pending"), "Ready", False, False),
    "Pending without control": (make_upgrade("Pending", managerControl=...), "Denied", False, False),
    "Revoked with a claim": (make_upgrade("Revoked", **CLAIMED), "Claimed", True, False),
    "Revoked with a claim and cancel": (make_upgrade("Revoked", cancel=True, **CLAIMED), "Claimed", True, False),
    "Revoked, verified by hand": (make_upgrade("Revoked", **BY_HAND), "Claimed", True, False),
    "Revoked, retired": (make_upgrade("Revoked", **RETIRED), "Denied", False, False),
    "Revoked and cancel": (make_upgrade("Revoked", cancel=True), "Cancelled", False, False),
    "Revoked and pause": (make_upgrade("Revoked", pause=True), "Denied", False, False),
    "Revoked": (make_upgrade("Revoked"), "Denied", False, False),
    "Settled": (make_upgrade("Settled"), "Settled", False, False),
    "Settled with cancel": (make_upgrade("Settled", cancel=True), "Settled", False, False),
    "no admission": (decode_upgrade(build_upgrade(managerAdmission=...)), "Denied", False, False),
    "an admission that nobody knows": (make_upgrade("Permitted"), "Denied", False, False),
    "Granted with cancel, claimed": (make_upgrade(cancel=True, **CLAIMED), "Claimed", True, False),
    "Granted with pause, claimed": (make_upgrade(pause=True, **CLAIMED), "Claimed", True, False),
    "Granted with cancel, idle": (make_upgrade(cancel=True), "Cancelled", False, False),
    "Granted with pause, idle": (make_upgrade(pause=True), "Paused", False, False),
    "Granted with both, idle": (make_upgrade(pause=True, cancel=True), "Cancelled", False, False),
    "Granted without control": (make_upgrade(managerControl=...), "Denied", False, False),
    "Granted without control, claimed": (make_upgrade(managerControl=..., **CLAIMED), "Claimed", True, False),
    "Granted, neutral": (make_upgrade(), "Ready", True, True),
    "Granted, neutral, claimed": (make_upgrade(**CLAIMED), "Ready", True, True),
}


@pytest.mark.parametrize(("seen", "state", "may_progress", "may_claim"), TABLE.values(), ids=TABLE)
def test_a_row_of_the_table(seen, state, may_progress, may_claim):
    result = evaluate_gate(seen, VALID)
    assert (result.effective_state, result.may_progress, result.may_claim) == (state, may_progress, may_claim)
    assert result.publishes


@pytest.mark.parametrize("seen", [row[0] for row in TABLE.values()], ids=TABLE)
def test_an_invalid_binding_is_denied_and_nothing_is_written(seen):
    result = evaluate_gate(seen, BindingProblems(identity="another device"))
    assert result == ClaimGate("Denied", publishes=False, message="another device")


@pytest.mark.parametrize("name", TABLE)
def test_another_runtime_forbids_claims_and_not_to_look_after_an_accepted_one(name):
    seen, _, may_progress, _ = TABLE[name]
    result = evaluate_gate(seen, BindingProblems(runtime="a Secret changed"))
    assert not result.may_claim
    if not seen.has_unresolved_claim:
        assert result == ClaimGate("Denied", publishes=False, message="a Secret changed")
    elif may_progress:
        assert result == ClaimGate("Claimed", may_progress=True, message="a Secret changed")


UPGRADES = st.builds(
    make_upgrade,
    st.sampled_from(["Pending", "Granted", "Revoked", "Settled", ""]),
    pause=st.booleans(),
    cancel=st.booleans(),
    phase=st.sampled_from([*sorted(TERMINAL), "Pending", "Verifying", ""]),
    managedMutationClaims=st.lists(st.sampled_from(STAGES), unique=True, max_size=2).map(
        lambda stages: [claim(stage) for stage in stages]
    ),
    conditions=st.sampled_from([[], [SETTLED]]),
)


@pytest.mark.ci
@pytest.mark.property
@settings(max_examples=60)
@given(UPGRADES, st.sampled_from(["", "other"]), st.sampled_from(["", "other"]))
def test_only_a_granted_neutral_upgrade_that_has_not_ended_may_claim(seen, identity, runtime):
    result = evaluate_gate(seen, BindingProblems(identity, runtime))
    is_free = (
        seen.admission is not None
        and seen.admission.state == "Granted"
        and seen.manager_control is not None
        and not (seen.manager_control.pause or seen.manager_control.cancel)
        and not seen.is_terminal
        and not identity
        and not runtime
    )
    assert result.may_claim is is_free
    assert result.may_progress or not result.may_claim


# ---- bindings ----

ACCOUNT = "system:serviceaccount:plant:release-network-management"
RUNTIME = WorkerRuntime(
    namespace="plant",
    username=ACCOUNT,
    pod_name="network-0",
    pod_uid=POD_UID,
    loaded_revision=REVISION,
    has_current_secrets=True,
    drivers=("XE",),
)


def compared(*, change_upgrade=None, change_device=None, change_node=None, runtime=RUNTIME):
    trees = [build_upgrade(), build_device(), build_node()]
    for obj, change in zip(trees, (change_upgrade, change_device, change_node), strict=True):
        if change is not None:
            change(obj)
    seen, device, node = trees
    return check_bindings(decode_upgrade(seen), decode_device(device), decode_node(node), runtime)


def test_an_upgrade_is_bound_when_everything_agrees():
    assert compared() == BindingProblems()


def annotated(key, value):
    return lambda obj: obj["metadata"]["annotations"].update({key: value})


def admitted(**changes):
    return lambda obj: obj["status"]["managerAdmission"].update(changes)


IDENTITY = {
    "an incomplete binding": (
        {"change_upgrade": lambda t: t["metadata"]["annotations"].pop(names.NODE_UID)},
        "complete",
    ),
    "an unmanaged leaf": ({"change_upgrade": annotated(names.MANAGED, "false")}, "binding annotations are incomplete"),
    "another namespace": ({"change_upgrade": annotated(names.DEVICE_NAMESPACE, "other")}, "another namespace"),
    "a worker of another namespace": ({"runtime": replace(RUNTIME, namespace="other")}, "another namespace"),
    "another device": ({"change_upgrade": annotated(names.DEVICE_NAME, "switch-2")}, "another device"),
    "another device in the spec": (
        {"change_upgrade": lambda t: t["spec"]["deviceRef"].update(name="x")},
        "another device",
    ),
    "a device made anew": ({"change_device": lambda t: t["metadata"].update(uid="new")}, "was recreated"),
    "another generation": ({"change_device": lambda t: t["metadata"].update(generation=4)}, "generation 4.*bound to 3"),
    "another driver": ({"change_device": lambda t: t["spec"].update(driver="NXOS")}, "'NXOS', not XE"),
    "a retired device": ({"change_device": lambda t: t["status"].update(retired={"leafUID": "x"})}, "is retired"),
    "another account": ({"runtime": replace(RUNTIME, username="system:admin")}, "another worker account"),
    "no account": ({"runtime": replace(RUNTIME, username="")}, "another worker account"),
    "a Node made anew": ({"change_node": lambda t: t["metadata"].update(uid="new")}, "not the one that the upgrade"),
    "another Node": ({"change_node": lambda t: t["metadata"].update(name="other")}, "not the one that the upgrade"),
    "a device without a Node": (
        {"change_device": lambda t: t["status"].pop("nodeIdentity")},
        "not bound to the upgrade's Node",
    ),
    "a device of another Node": (
        {"change_device": lambda t: t["status"]["nodeIdentity"].update(nodeUID="other")},
        "not bound to the upgrade's Node",
    ),
    "a Node of another device": (
        {"change_node": annotated(names.DEVICE_UID, "other")},
        "not annotated with the device's UID",
    ),
    "another chassis on the Node": (
        {"change_node": lambda t: t["status"]["nodeInfo"].update(machineID="FOC-2")},
        "observed as foc-2",
    ),
    "no chassis on the Node": (
        {"change_node": lambda t: t["status"]["nodeInfo"].update(machineID="")},
        "neither machineID",
    ),
    "another chassis recorded": (
        {"change_device": lambda t: t["status"]["nodeIdentity"].update(physicalIdentity="foc-2")},
        "recorded as foc-2",
    ),
    "a chassis that is no identity": (
        {"change_device": lambda t: t["spec"].update(physicalIdentity=" x")},
        "is not a valid physical identity",
    ),
    "another campaign": ({"change_upgrade": admitted(campaignUID="x")}, "differ in their rollout"),
    "another plan": ({"change_upgrade": admitted(planHash="x")}, "differ in their plan"),
    "another ledger": ({"change_upgrade": admitted(ledgerUID="x")}, "differ in their ledger"),
    "another reservation": ({"change_upgrade": admitted(reservationID="x")}, "differ in their reservation"),
    "another leaf": ({"change_upgrade": admitted(leafUID="x")}, "differ in their upgrade"),
    "another device admitted": ({"change_upgrade": admitted(deviceUID="x")}, "differ in their device"),
    "another Node admitted": ({"change_upgrade": admitted(nodeUID="x")}, "differ in their Node"),
    "another generation admitted": ({"change_upgrade": admitted(deviceGeneration=9)}, "differ in their generation"),
    "an unknown protocol": ({"change_upgrade": admitted(protocolVersion="rollout-v9")}, "'rollout-v9'"),
}


@pytest.mark.parametrize(("changes", "why"), IDENTITY.values(), ids=IDENTITY)
def test_a_difference_of_identity_makes_the_binding_invalid(changes, why):
    assert re.search(why, compared(**changes).identity)


def test_a_device_that_is_gone_or_has_no_node_is_no_device():
    assert (
        "CiscoDevice switch-1 does not exist"
        in check_bindings(decode_upgrade(build_upgrade()), None, None, RUNTIME).identity
    )
    result = check_bindings(decode_upgrade(build_upgrade()), decode_device(build_device()), None, RUNTIME)
    assert "is not the one that the upgrade is bound to" in result.identity


RUNTIMES = {
    "another revision loaded": (
        {"runtime": replace(RUNTIME, loaded_revision="sha256:x")},
        "has not confirmed the revision",
    ),
    "no revision": (
        {"change_device": lambda t: t["status"].pop("networkWorkerRevision")},
        "has not confirmed the revision",
    ),
    "a revision that is not proven": (
        {"change_device": lambda t: t["status"]["networkWorkerRevision"].update(observedRevision="x")},
        "has not confirmed the revision",
    ),
    "another proven Pod": (
        {"change_device": lambda t: t["status"]["networkWorkerRevision"].update(podUID="x")},
        "confirmed another Pod",
    ),
    "another Pod name": ({"change_upgrade": annotated(names.NETWORK_WORKER_POD_NAME, "x")}, "bound to another Pod"),
    "another Pod": ({"change_upgrade": annotated(names.NETWORK_WORKER_POD_UID, "x")}, "bound to another Pod"),
    "rotated Secrets": ({"runtime": replace(RUNTIME, has_current_secrets=False)}, "a Secret of the device changed"),
    "another source": ({"runtime": replace(RUNTIME, source_problem="the endpoint differs")}, "the endpoint differs"),
}


@pytest.mark.parametrize(("changes", "why"), RUNTIMES.values(), ids=RUNTIMES)
def test_a_difference_of_the_runtime_is_one_of_the_runtime(changes, why):
    result = compared(**changes)
    assert result.identity == ""
    assert why in result.runtime


@pytest.mark.parametrize(
    "protocol",
    ["rollout-v1", "rollout-byte-pacing-v1", "rollout-network-evidence-v1", "rollout-staged-activation-v1"],
)
def test_every_protocol_of_the_contract_is_known(protocol):
    assert compared(change_upgrade=admitted(protocolVersion=protocol)) == BindingProblems()


def test_before_the_manager_admits_there_is_nothing_to_compare_with_its_admission():
    assert compared(change_upgrade=lambda obj: obj["status"].pop("managerAdmission")) == BindingProblems()
