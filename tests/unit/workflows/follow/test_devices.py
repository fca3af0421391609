"""Whether a change of a CiscoDevice is delivered, with the status that the manager's own planners write."""

import pytest

from gitops_ctl.api.names import ANNOTATION_NODE, ANNOTATION_OWNER_ID, NODE_WHEN_NEEDED
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import REQUEST
from gitops_ctl.devices.model.projection import describe_move_risks
from gitops_ctl.devices.nodes.reasons import DeviceProblem, DeviceReason
from gitops_ctl.workflows.follow.devices import assess_device
from tests.unit.devices.nodes.test_status import NodeStatusHarness


def an_enrolled_switch(namespace="network", source="main"):
    """Return a device that a Sync has applied, and that has no status yet."""
    switch = NodeStatusHarness()
    metadata = switch.device["metadata"]
    owner = f"c/{namespace}/{source}/{source}:cisco.vk/CiscoDevice:{namespace}/{metadata['name']}"
    metadata["namespace"] = namespace
    metadata["finalizers"] = [names.DEVICE_FINALIZER]
    metadata["annotations"] = {ANNOTATION_OWNER_ID: owner}
    return switch


def declare(device):
    metadata = {part: dict(device["metadata"][part]) for part in ("labels", "annotations")}
    metadata["name"] = device["metadata"]["name"]
    del metadata["annotations"][ANNOTATION_OWNER_ID]
    return {"apiVersion": device["apiVersion"], "kind": device["kind"], "metadata": metadata, "spec": device["spec"]}


def assess(switch):
    progress = assess_device(switch.device)
    return progress.stage, progress.reason


@pytest.mark.parametrize("has_node_worker", [True, False])
def test_a_new_device_waits_for_the_manager_and_not_for_a_node_worker(has_node_worker):
    switch = an_enrolled_switch()
    assert assess(switch)[0] == "Waiting"
    for _ in range(2):
        switch.step(has_node_worker=has_node_worker)
    assert assess(switch) == ("Applied", "")


@pytest.mark.parametrize(
    ("labels", "annotations", "stage"),
    [
        ({names.MANAGED: "true"}, {}, "Waiting"),
        ({}, {}, "Applied"),
        ({names.MANAGED: "true"}, {REQUEST: "u"}, "Applied"),
    ],
)
def test_only_a_device_that_the_manager_will_enroll_is_waited_for(labels, annotations, stage):
    assert assess_device({"metadata": {"labels": labels, "annotations": annotations}}).stage == stage


def test_a_new_spec_waits_for_its_status():
    switch = an_enrolled_switch().settle()
    switch.device["metadata"]["generation"] += 1
    assert assess(switch)[0] == "Waiting"
    switch.step()
    assert assess(switch)[0] == "Applied"


@pytest.mark.parametrize(("label", "stage"), [(names.ZONE, "Waiting"), (f"{names.TOPOLOGY}unused", "Applied")])
def test_only_a_label_of_the_node_waits_for_a_new_hash(label, stage):
    switch = an_enrolled_switch().settle()
    switch.device["metadata"]["labels"][label] = "other"
    assert assess(switch)[0] == stage


def test_a_device_without_a_node_has_no_hash_to_wait_for():
    switch = an_enrolled_switch().settle()
    switch.device["metadata"]["labels"][names.ZONE] = "other"
    del switch.device["status"]["topologyProjection"]
    assert assess(switch)[0] == "Applied"


def test_a_device_in_error_blocks_with_its_cause():
    switch = an_enrolled_switch().settle()
    switch.identity = DeviceProblem(DeviceReason.IDENTITY_CHANGED, "restore it")
    switch.step()
    assert assess(switch) == ("Blocked", "PhysicalIdentityChanged")

    switch.identity = None
    del switch.device["metadata"]["labels"][names.ZONE]
    switch.step()
    assert assess(switch) == ("Blocked", "RequiredLabelsMissing")
    assert "explain CiscoDevice/" in assess_device(switch.device).steps[0].describe()


@pytest.mark.parametrize(
    ("labels", "annotations", "count"),
    [
        ({names.ZONE: "other"}, {}, 1),
        ({names.ZONE: "other"}, {ANNOTATION_NODE: NODE_WHEN_NEEDED}, 0),
        ({names.COHORT: "other", "team": "other"}, {}, 0),
    ],
)
def test_the_plan_of_a_move_names_the_approval(labels, annotations, count):
    device = an_enrolled_switch().device
    old = declare(device)
    device["metadata"]["labels"] |= labels
    device["metadata"]["annotations"] |= annotations
    risks = list(describe_move_risks("s1", old, declare(device)))
    assert [names.APPROVE_RECLASSIFICATION in risk for risk in risks] == [True] * count
