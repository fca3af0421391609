"""From a signed revision to an operation: the consent, its single use, and the lock."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.clusters.operations.model import ConsentCommit, Mode
from gitops_ctl.clusters.operations.plan.operation import plan
from gitops_ctl.core.conditions import get_condition
from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness


def test_field_and_consent_of_one_accepted_revision_make_one_operation() -> None:
    harness = make_harness("replaced")
    harness.rest()
    [operation] = harness.operations.values()
    assert operation["spec"] == {
        "clusterRef": {"name": "north"},
        "kind": "cni",
        "target": "replaced",
        "sourceCommit": "c" * 40,
    }
    assert operation["metadata"]["annotations"]["gitops-ctl.dev/introduced-by"] == "consent=network-author"
    assert operation["metadata"]["annotations"]["gitops-ctl.dev/introduced-commit"] == f"consent={'a' * 40}"


def test_the_consent_is_recorded_before_the_lock_and_before_the_first_step() -> None:
    harness = make_harness("replaced")
    order = []
    while harness.round():
        status = harness.cluster["status"]
        order.append(
            (
                bool(harness.operations),
                "consumedConsent" in status.get("cni", {}),
                harness.lock is not None,
                harness.step != "",
            )
            if harness.operations
            else ()
        )
    assert order[:5] == [
        (True, False, False, False),
        (True, True, False, False),
        (True, True, False, False),  # the operation's first status
        (True, True, True, False),
        (True, True, True, True),
    ]
    consumed = harness.cluster["status"]["cni"]["consumedConsent"]
    assert consumed == {"commit": "a" * 40, "target": "replaced", "operationUID": "uid-1"}


def test_a_spent_consent_starts_nothing_again() -> None:
    harness = make_harness("replaced")
    harness.rest()
    harness.steer(cancel=True)
    harness.authority = replace(harness.authority, controls=make_harness().authority.controls)
    harness.run()
    assert harness.phase == "AwaitingCNIChange", "a value that authorises nothing stops nothing"
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Cancelled"
    harness.steer()
    harness.run()
    assert len(harness.operations) == 1
    assert harness.last.problem is not None
    assert harness.last.problem.reason == "ConsentMissing"
    assert f"in {'a' * 40} has already been used" in harness.last.problem.message


def test_a_consent_whose_operation_runs_is_no_problem() -> None:
    harness = make_harness("replaced")
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    assert harness.last.problem is None
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"
    assert harness.last.problem is None


def test_a_consent_that_is_introduced_again_starts_another_operation() -> None:
    harness = make_harness("replaced")
    harness.rest()
    harness.steer(cancel=True)
    harness.run()
    harness.steer()
    harness.authority = replace(harness.authority, introduced=ConsentCommit("b" * 40, "network-author"))
    harness.run()
    assert len(harness.operations) == 2
    assert harness.phase == "AwaitingCNIChange"
    assert harness.cluster["status"]["cni"]["consumedConsent"]["commit"] == "b" * 40


def made_anew(harness: PlanHarness) -> PlanHarness:
    """The TalosCluster is deleted with its operations, and applied again."""
    harness.cluster["metadata"]["uid"], harness.cluster["status"] = "another-uid", {}
    harness.operations.clear()
    return harness


def test_a_cluster_that_is_deleted_and_applied_again_does_not_spend_its_consent_again() -> None:
    harness = made_anew(running(make_harness("replaced")))
    harness.rest()
    assert harness.operations == {}
    assert harness.last.problem is not None
    assert harness.last.problem.reason == "ConsentMissing"
    assert "add it again in a later commit" in harness.last.problem.message
    harness.authority = replace(harness.authority, introduced=ConsentCommit("b" * 40, "network-author"))
    harness.rest()
    assert harness.cluster["status"]["cni"]["consumedConsent"]["commit"] == "b" * 40


def test_a_consent_that_comes_after_the_first_observation_counts() -> None:
    harness = made_anew(make_harness("replaced"))
    given, harness.authority = harness.authority, replace(harness.authority, consent="", introduced=None)
    harness.rest()
    harness.authority = given
    running(harness)


@pytest.mark.parametrize(
    "hidden",
    [{"revision": "", "consent": "", "unavailable_reason": "SourceNotAccepted"}, {"void_reason": "no role any more"}],
    ids=["no revision", "void"],
)
def test_a_consent_that_is_hidden_at_the_first_observation_is_inherited_all_the_same(hidden: dict[str, Any]) -> None:
    harness = made_anew(make_harness("replaced"))
    given, harness.authority = harness.authority, replace(harness.authority, introduced=None, **hidden)
    harness.rest()
    harness.authority = given
    harness.rest()
    assert harness.operations == {}


def test_an_operation_that_is_left_of_an_earlier_cluster_cannot_spend_an_inherited_consent() -> None:
    harness = make_harness("replaced")
    harness.round()
    harness.cluster["status"] = {}
    harness.rest()
    assert (harness.phase, harness.lock) == ("Cancelled", None)


def test_a_value_that_stands_only_in_the_cluster_authorises_nothing_and_is_reported() -> None:
    harness = make_harness("replaced")
    harness.authority = replace(harness.authority, consent="", introduced=None)
    assert not harness.round()
    assert harness.operations == {}
    assert harness.last.problem is not None
    assert harness.last.problem.reason == "NotFromGit"


def test_another_mode_in_git_than_in_the_cluster_authorises_nothing() -> None:
    harness = make_harness("replaced")
    harness.authority = replace(harness.authority, mode=Mode.ENABLED)
    assert not harness.round()
    assert harness.last.problem is not None
    assert harness.last.problem.reason == "NotFromGit"


def test_a_consent_that_nobody_introduced_since_the_root_authorises_nothing() -> None:
    harness = make_harness("replaced")
    harness.authority = replace(harness.authority, introduced=None)
    assert not harness.round()
    assert harness.last.problem is not None
    assert "add it again in a later commit" in harness.last.problem.message


def test_a_void_consent_says_why_it_counts_for_nothing() -> None:
    harness = make_harness("replaced")
    why = "network-author introduced field and consent, and the rule asks for two persons"
    harness.authority = replace(harness.authority, introduced=None, void_reason=why)
    assert not harness.round()
    assert harness.last.problem is not None
    assert (harness.last.problem.reason, harness.last.problem.message) == ("ConsentMissing", why)


def test_an_object_that_the_sync_holds_starts_nothing() -> None:
    harness = make_harness("replaced")
    harness.authority = replace(harness.authority, held="ConsentMissing: not yet")
    assert not harness.round()
    assert harness.operations == {}


def test_without_an_accepted_revision_nothing_starts() -> None:
    harness = make_harness("replaced")
    harness.authority = replace(harness.authority, revision="", unavailable_reason="SourceNotAccepted")
    assert not harness.round()
    assert harness.operations == {}


def test_a_consent_for_the_other_mode_starts_nothing() -> None:
    harness = make_harness("replaced")
    harness.cluster["metadata"]["annotations"][ANNOTATION_CONFIRM_SWITCH] = "enabled"
    harness.authority = replace(harness.authority, consent="enabled")
    assert not harness.round()
    assert harness.operations == {}
    assert harness.last.problem is None


def test_an_operation_that_nothing_in_git_stands_behind_is_cancelled_before_it_takes_the_lock() -> None:
    harness = make_harness("replaced")
    harness.round()
    harness.authority = replace(harness.authority, introduced=ConsentCommit("b" * 40, "network-author"))
    name = next(iter(harness.operations))
    harness.operations[name]["metadata"]["annotations"] = {}
    decision = plan(harness.inputs())
    assert decision.create is not None  # the real consent gets its own operation
    harness.rest()
    assert harness.operations[name]["status"]["phase"] == "Cancelled"
    result = get_condition(harness.operations[name]["status"], "Succeeded")
    assert result is not None
    assert result["reason"] == "NotFromGit"


def test_the_lock_of_another_operation_keeps_a_new_one_pending_with_its_name() -> None:
    harness = make_harness("replaced")
    lock = {
        "holder": "upgrade-7",
        "operationUID": "other",
        "kind": "kubernetes-upgrade",
        "since": "2026-03-01T07:00:00Z",
    }
    harness.cluster["status"]["lock"] = lock
    harness.run()
    assert harness.phase == "Pending"
    assert "kubernetes-upgrade upgrade-7" in harness.condition("Succeeded")["message"]
    assert harness.lock == lock
    del harness.cluster["status"]["lock"]
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_second_operation_of_the_cluster_stays_pending_with_the_name_of_the_holder() -> None:
    harness = running(make_harness("replaced"))
    first = next(iter(harness.operations))
    harness.authority = replace(harness.authority, introduced=ConsentCommit("b" * 40, "network-author"))
    harness.run()
    assert len(harness.operations) == 2
    assert harness.phase == "Pending"
    assert first in harness.condition("Succeeded")["message"]
    assert harness.lock is not None
    assert harness.lock["holder"] == first


def test_a_left_over_cancel_keeps_a_new_operation_pending_and_names_the_value() -> None:
    harness = make_harness("replaced")
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Pending"
    assert "spec.cni.operation.cancel" in harness.condition("Succeeded")["message"]
    harness.steer(break_lock=True)
    harness.run()
    assert "spec.cni.operation.breakLock" in harness.condition("Succeeded")["message"]
    harness.steer()
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_cancel_that_authorises_nothing_keeps_a_new_operation_pending_too() -> None:
    harness = make_harness("replaced")
    harness.cluster["spec"]["cni"]["operation"] = {"cancel": True}  # it has been there since the pinned root
    harness.rest()
    assert harness.phase == "Pending"
    assert harness.lock is None
    assert "spec.cni.operation.cancel is still true; remove it" in harness.condition("Succeeded")["message"]
    harness.steer()
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_cluster_that_is_being_deleted_is_left_alone() -> None:
    harness = make_harness("replaced")
    harness.cluster["metadata"]["deletionTimestamp"] = "2026-03-01T08:00:00Z"
    assert not harness.round()
    assert harness.operations == {}


def test_the_lock_of_a_deleted_operation_is_freed_by_a_person_only() -> None:
    harness = running(make_harness("replaced"))
    harness.operations.clear()
    harness.rest()
    assert harness.lock is not None
    assert plan(harness.inputs()).problem.reason == "LockOrphaned"
    harness.steer(break_lock=True)
    harness.rest()
    assert harness.lock is None


def test_the_lock_is_freed_when_the_end_was_written_and_the_process_died_before_it() -> None:
    harness = running(make_harness("replaced"))
    harness.steer(cancel=True)
    while harness.phase != "Cancelled":
        harness.round()
    assert harness.lock is not None
    harness.rest()
    assert harness.lock is None


def running(harness: PlanHarness) -> PlanHarness:
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    return harness
