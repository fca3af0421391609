"""Each job lists its due consents in the verdict, and gives the annotation that does what a command does."""

import json
import re
from copy import deepcopy

import pytest

from gitops_ctl.api import names
from gitops_ctl.api.base import parse
from gitops_ctl.api.gitops.sync import SyncStatus
from gitops_ctl.api.verdict import StoredVerdict
from gitops_ctl.api.write_holds import Pause, SyncHolds
from gitops_ctl.clusters.operations.validation.holds import check_consent
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.jobs.registry import get_description
from gitops_ctl.jobs.state import LiveObjects, get_key
from gitops_ctl.jobs.verdict import judge_object
from gitops_ctl.workflows.status.objects import list_rows
from tests.support.api import talos
from tests.support.api.write_holds import a_paused_sync
from tests.support.notify.judged import NOW
from tests.unit.jobs.situations import SITUATIONS, condition

DIGEST = "sha256:" + "a" * 64
WRONG = "sha256:" + "b" * 64


def an_object(kind, state="good", annotations=(), **status):
    obj = deepcopy(SITUATIONS[kind][state].objects[0])
    obj["metadata"]["annotations"] |= dict(annotations)
    obj["status"] |= status
    return obj


def read_live(*objects):
    return LiveObjects(NOW, {obj["kind"]: {get_key(obj): obj} for obj in objects})


def read_verdict(obj, *others):
    stored = judge_object(get_description(obj["kind"]), obj, read_live(obj, *others)).to_json()
    parse(StoredVerdict, stored)
    return stored


@pytest.mark.parametrize("given", [{}, {"given": WRONG}])
@pytest.mark.parametrize(
    ("kind", "annotation", "status"),
    [
        ("Sync", names.ANNOTATION_ALLOW_PRUNE, {"blockedPruneDigest": DIGEST}),
        ("TopologySource", names.ANNOTATION_ALLOW_NODE_DROP, {"blockedDropDigest": DIGEST}),
        (
            "CiscoDevice",
            names.ANNOTATION_ALLOW_CERTIFICATE,
            {"certificate": {"phase": "CertificateAwaitingConsent", "materialDigest": DIGEST}},
        ),
    ],
)
def test_the_verdict_and_status_have_the_value_and_say_if_git_has_another(kind, annotation, status, given):
    obj = an_object(kind, "fail", {annotation: WRONG} if given else {}, **status)
    verdict = read_verdict(obj)
    (row,) = list_rows(read_live(obj))
    assert verdict["consents"] == row["consents"] == [{"annotation": annotation, "value": DIGEST, **given}]
    assert (WRONG in verdict["message"], WRONG in row["message"]) == (bool(given), bool(given))


def test_a_sync_lists_the_consent_of_an_object_that_it_holds():
    new = talos.a_cluster(cni={"kubeProxy": "replaced"})
    annotation, value = check_consent(HoldInputs(new, talos.a_cluster())).consent
    assert (annotation, value) == (names.ANNOTATION_CONFIRM_SWITCH, "replaced")

    consent = {"annotation": annotation, "value": value, "object": "TalosCluster/north", "file": "north.yaml"}
    held = [
        {
            "object": "TalosCluster/north",
            "reason": "ConsentMissing",
            "since": "2026-01-01T00:00:00Z",
            "consent": consent,
        }
    ]
    assert parse(SyncStatus, {"held": held}).held[0].consent.value == value
    assert read_verdict(an_object("Sync", "fail", held=held))["consents"] == [consent]


def test_a_topology_source_lists_the_consent_of_a_queue_which_stores_no_verdict():
    message = f"evicting needs the consent {names.ANNOTATION_ALLOW_DRAIN}: {DIGEST}, or a window"
    waiting = {**condition("False", "AwaitingDrainApproval", "TopologyReady"), "message": message}
    queue = an_object("ClusterQueue", conditions=[waiting])
    (consent,) = read_verdict(an_object("TopologySource"), queue)["consents"]
    assert (consent["annotation"], consent["value"]) == (names.ANNOTATION_ALLOW_DRAIN, DIGEST)
    assert consent["object"].endswith(f"/{queue['metadata']['name']}")


def test_a_rollout_lists_its_approval_as_a_field():
    rollout = an_object("IOSXESoftwareRollout", "wait", phase="AwaitingApproval")
    rollout["spec"]["approval"] = {"planHash": WRONG, "approvedBy": "approver"}
    (consent,) = read_verdict(rollout)["consents"]
    assert (consent["field"], json.loads(consent["given"])) == ("spec.approval", {"planHash": WRONG})
    assert json.loads(consent["value"]) == {"planHash": rollout["status"]["frozenPlan"]["hash"]}


@pytest.mark.parametrize(
    ("kind", "target", "annotation"),
    [
        ("IOSXEConfig", "iosxeconfig", names.ANNOTATION_REQUESTED_AT),
        ("GitSource", "gsrc", names.ANNOTATION_REQUESTED_AT),
        ("Sync", "gsync", names.ANNOTATION_REQUESTED_AT),
        ("NetworkControllerConfig", "nccfg", names.ANNOTATION_REQUESTED_AT),
        ("Proposal", "prop", names.ANNOTATION_REOPEN_AT),
    ],
)
def test_a_failure_gives_the_annotation_that_tries_again(kind, target, annotation):
    obj = an_object(kind, "fail")
    namespace, name = get_key(obj)
    command = f"`kubectl -n {namespace} annotate --overwrite {target}/{name} {annotation}=$(date +%s)`"
    assert command in read_verdict(obj)["message"]


def test_a_paused_switch_names_resume_once_and_the_annotation_of_its_sync():
    hold = SyncHolds.from_sync(a_paused_sync(Pause(by="operator"))).find(NamespacedName("team-a", "access-1"), NOW)
    grant = {"generation": 2, "state": "Waiting", "reason": hold.reason, "message": hold.message}
    message = read_verdict(an_object("IOSXEConfig", grant=grant))["message"]
    assert re.findall(r"`(gitops-ctl resume|kubectl.*?)[ `](?:-n team-a`|$)", message) == [
        "gitops-ctl resume",
        f"kubectl -n team-a annotate --overwrite gsync/main {names.ANNOTATION_PAUSES}-",
    ]
