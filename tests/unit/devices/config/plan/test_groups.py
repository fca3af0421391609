"""The members of a group get their slots together."""

import pytest

from gitops_ctl.api.cisco.network_checks import ChangeGroup
from tests.support.devices.config.fleet import SECOND, Fleet, a_plan, a_policy, key

GROUP = ChangeGroup(name="uplink", members=("a", "b"))


def build_fleet(**limits):
    fleet = Fleet("abc", a_policy(**limits))
    for name in GROUP.members:
        fleet.set(name, group=GROUP)
    return fleet


def test_a_group_is_one_canary_and_passes_only_as_a_whole():
    fleet = build_fleet()
    assert fleet.reconcile() == fleet.reconcile() == ["Canary", "Canary", "CanaryPending"]
    fleet.set("b", is_writing=True)
    fleet.finish("a", "Applied")
    assert fleet.reconcile() == ["Completed", "Canary", "CanaryPending"]
    fleet.finish("b", "Applied")
    assert fleet.reconcile() == ["Completed", "Completed", "Admitted"]


@pytest.mark.parametrize(
    "hold",
    [
        lambda fleet: fleet.set("b", plan=None),
        lambda fleet: fleet.set("b", group=None),
        lambda fleet: fleet.set("b", drift_policy="report"),
        lambda fleet: fleet.set("b", device=key("a")),
        lambda fleet: fleet.report("b", "Blocked"),
        lambda fleet: fleet.declare("b", problem="Git has a newer spec", is_outdated=True),
        lambda fleet: fleet.set_device("b", is_upgrading=True),
    ],
)
def test_a_member_loses_its_slot_if_another_cannot_go(hold):
    fleet = build_fleet()
    fleet.reconcile()
    hold(fleet)
    assert (fleet.reconcile()[0], "IOSXEConfig b" in fleet.grant("a").message) == ("GroupPending", True)


def test_a_member_without_changes_takes_no_slot_and_a_group_never_exceeds_a_budget():
    fleet = build_fleet(fleet=1)
    assert fleet.reconcile() == ["BudgetExhausted", "BudgetExhausted", "Canary"]
    fleet.finish("c", "Applied")
    fleet.set("b", plan=a_plan(changes=0))
    assert fleet.reconcile() == ["Admitted", "NoChanges", "Completed"]


def test_a_member_whose_grant_was_lost_joins_the_one_that_has_started():
    fleet = build_fleet(fleet=2)
    fleet.reconcile(lost="b")
    fleet.set("a", is_writing=True)
    assert fleet.reconcile() == ["Canary", "Canary", "CanaryPending"]


def test_a_retry_waits_until_it_is_asked_for_on_every_member_that_failed():
    fleet = build_fleet()
    fleet.reconcile()
    for name in GROUP.members:
        fleet.finish(name, "RolledBack")
    fleet.set("a", wants_slot=True)
    assert fleet.reconcile() == ["RetryAllowed", "RetryAllowed", "CommitFailed"]
    fleet.set("b", wants_slot=True)
    assert fleet.reconcile() == ["Retry", "Retry", "CommitFailed"]


def test_a_retry_takes_along_the_member_that_was_halted_before_it_wrote():
    fleet = build_fleet()
    fleet.reconcile()
    fleet.finish("b", "RolledBack")
    assert fleet.reconcile() == ["CommitFailed", "RetryAllowed", "CommitFailed"]
    fleet.set("b", wants_slot=True)
    assert fleet.reconcile() == ["Canary", "Retry", "CommitFailed"]
    fleet.set("b", wants_slot=False, is_writing=True)
    assert fleet.reconcile() == ["Canary", "Retry", "CommitFailed"]
    for name in GROUP.members:
        fleet.finish(name, "Applied")
    assert fleet.reconcile() == ["Completed", "Completed", "Admitted"]


def test_an_earlier_write_of_a_member_lets_no_group_pass_the_canary():
    fleet = Fleet("bac")
    fleet.report("c", "Applied")
    fleet.reconcile()
    fleet.set("b", is_writing=True)
    for name in "abc":
        fleet.apply_commit(name, SECOND, group=GROUP if name in GROUP.members else None)
    assert fleet.reconcile() == ["Admitted", "GroupPending", "Canary"]
    fleet.finish("b", "Applied")
    assert fleet.reconcile() == ["CanaryPending", "CanaryPending", "Canary"]


def test_members_that_differ_are_named_on_each_and_halt_the_commit():
    fleet = build_fleet()
    fleet.reconcile()
    fleet.finish("a", "Applied")
    fleet.finish("b", "RolledBack")
    assert fleet.reconcile() == ["Completed", "RetryAllowed", "CommitFailed"]
    assert fleet.grant("a").message == fleet.grant("b").message
    assert {"a,", "b"} <= set(fleet.grant("a").message.split())
    fleet.set("b", wants_slot=True)
    assert fleet.reconcile()[1] == "Retry"
