"""The Proposals that an operation creates, and when they are withdrawn."""

from dataclasses import replace
from typing import Any

from gitops_ctl.clusters.operations.authorization import CONSENT
from gitops_ctl.clusters.operations.decode import parse_cluster, parse_operation
from gitops_ctl.clusters.operations.model import ConsentCommit
from gitops_ctl.clusters.operations.proposals import (
    build_cleanup_proposal,
    build_pull_request_status,
    build_values_proposal,
    needs_cleanup,
)
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.git.forge.proposal_request import build_proposal, build_withdrawn, extract_desired, is_watched
from tests.support.clusters.operations.plan_harness import BEGIN, PlanHarness, make_harness


def parts(harness: PlanHarness) -> Any:
    operation = parse_operation(harness.operation)
    assert operation is not None
    return parse_cluster(harness.cluster), operation


def waiting() -> PlanHarness:
    harness = make_harness("replaced")
    harness.run()
    return harness


def finished() -> PlanHarness:
    harness = make_harness("replaced")
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"
    return harness


def values(harness: PlanHarness) -> Any:
    cluster, operation = parts(harness)
    edit = YamlEdit(document=0, pointer="/kubeProxyReplacement", op="replace", before=False, after=True)
    desired, owner = build_values_proposal(
        cluster, operation, source="network", edits=(("cni.yaml", edit),), rationale="one place", expires=BEGIN
    )
    return build_proposal(desired, owner=owner)


def test_the_values_are_one_proposal_of_the_operation() -> None:
    harness = waiting()
    obj = values(harness)
    assert obj["spec"]["reason"] == "cni/north/replaced"
    assert obj["spec"]["subject"]["uid"] == "uid-1"
    assert obj["spec"]["expires"] == "2026-03-01T08:00:00Z"
    assert obj["metadata"]["name"] == f"{harness.operation['metadata']['name']}-values"
    assert obj["metadata"]["ownerReferences"][0]["kind"] == "TalosOperation"
    assert [change["to"] for change in obj["spec"]["changes"]] == [True]


def test_the_text_says_what_waits_what_breaks_and_what_stays() -> None:
    text = values(waiting())["metadata"]["annotations"]["gitops-ctl.dev/why"]
    assert "is waiting for this change" in text
    assert "Existing connections on a node break when Cilium changes mode." in text
    assert "Old kube-proxy rules stay on each node until it reboots." in text
    assert "5 machine(s): cp-1, cp-2, cp-3, node-1, node-2" in text


def test_a_spent_consent_is_taken_away_by_one_removal_that_names_its_value() -> None:
    harness = finished()
    cluster, operation = parts(harness)
    assert needs_cleanup(cluster, operation, harness.authority)
    desired, owner = build_cleanup_proposal(cluster, operation, authorization=harness.authority, document=2)
    obj: Any = build_proposal(desired, owner=owner)
    assert obj["spec"]["reason"] == "cni-consent/north"
    assert obj["spec"]["changes"] == [
        {"file": "clusters/north.yaml", "document": 2, "pointer": CONSENT, "op": "remove", "from": "replaced"}
    ]
    assert obj["metadata"]["ownerReferences"][0]["kind"] == "TalosCluster"


def test_no_clean_up_where_it_is_off_or_the_consent_is_another_one_or_gone() -> None:
    harness = finished()
    cluster, operation = parts(harness)
    known = harness.authority
    assert not needs_cleanup(replace(cluster, cleanup=False), operation, known)
    fresh = replace(known, introduced=ConsentCommit("b" * 40, "network-author"))
    assert not needs_cleanup(cluster, operation, fresh)
    assert not needs_cleanup(cluster, operation, replace(known, consent="", introduced=None))
    assert not needs_cleanup(cluster, operation, replace(known, file=""))


def test_no_clean_up_before_the_end() -> None:
    harness = waiting()
    cluster, operation = parts(harness)
    assert not needs_cleanup(cluster, operation, harness.authority)


def test_a_withdrawn_proposal_asks_for_nothing_and_is_not_withdrawn_again() -> None:
    stored = values(waiting())
    assert is_watched(stored)
    gone = build_withdrawn(stored)
    assert gone["spec"]["changes"] == []  # type: ignore[index,call-overload]
    assert not is_watched(gone)
    assert is_watched({**stored, "status": {"phase": "Open"}})


def test_a_merged_proposal_is_withdrawn_too_so_that_the_switch_back_is_no_revert_of_it() -> None:
    stored = values(waiting())
    assert is_watched({**stored, "status": {"phase": "Merged"}})
    assert not is_watched({**stored, "status": {"phase": "Closed"}})  # a user's rejection stays visible


def test_what_we_asked_for_is_found_again_in_what_the_server_stores() -> None:
    asked = values(waiting())
    stored = {
        **asked,
        "metadata": {**asked["metadata"], "uid": "p", "resourceVersion": "9", "generation": 1},
        "status": {"phase": "Open"},
    }
    assert extract_desired(stored) == asked


def test_the_pull_request_is_mirrored_for_people() -> None:
    stored: Any = {
        "status": {
            "phase": "Open",
            "url": "https://git.example.net/pulls/7",
            "number": 7,
            "headCommit": "e" * 40,
            "contentHash": "sha256:1",
        }
    }
    assert build_pull_request_status(stored) == {
        "url": "https://git.example.net/pulls/7",
        "number": 7,
        "state": "Open",
        "headSha": "e" * 40,
        "valuesHash": "sha256:1",
    }
    assert build_pull_request_status({}) == {"state": "Pending"}
