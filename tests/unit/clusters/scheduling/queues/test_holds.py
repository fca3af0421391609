"""Holds on empty queues, from Git, and set by other clients."""

import pytest

from gitops_ctl.clusters.scheduling.profiles.convergence import PublishedLabels, check_convergence, remaining_wait_s
from gitops_ctl.clusters.scheduling.queues.migration import DesiredQueue, UnsettledNodes
from gitops_ctl.clusters.scheduling.queues.plan import PlanRejection
from tests.support.clusters.scheduling.queues import (
    APPLIED,
    EMPTY,
    PHASE,
    RELEASE,
    SAVED,
    STOPPED,
    TAS,
    WANTED,
    groups,
    plan,
    queue,
    row,
    step,
)

OURS = {TAS: "true"}
MARKED = {EMPTY: "true"}
UNSETTLED = DesiredQueue(plan(), unsettled=UnsettledNodes("n", "x", 0.0))
REFUSED = PlanRejection("MissingTopology", "why")


@pytest.mark.parametrize("policy", ["", "None"])
@pytest.mark.parametrize("desired", [plan(), REFUSED, UNSETTLED], ids=["no flavor", "refused", "unsettled"])
def test_an_open_queue_without_groups_is_held_with_our_mark(policy, desired):
    result = step(queue(policy), desired)
    assert (result.write.policy, result.write.annotations, result.write.groups) == ("Hold", MARKED, ())
    assert step(queue("Hold", MARKED), desired).write is None


def test_a_queue_that_never_had_a_flavor_is_ready_only_if_git_holds_it():
    assert row(step(queue("Hold", MARKED), plan())) == ("Unknown/NoManagedNodes", None)
    assert row(step(queue("Hold", {WANTED: "Hold", APPLIED: "Hold"}), plan())) == ("True/Ready", None)


@pytest.mark.parametrize("desired", [plan(), REFUSED, UNSETTLED])
def test_a_hold_of_an_administrator_is_left_unmarked(desired):
    result = step(queue("Hold"), desired)
    assert result.write is None
    assert [event.reason for event in result.events] == ["NotFromGit"]


def test_the_first_plan_takes_the_mark_and_keeps_the_hold_until_it_is_observed():
    first = step(queue("Hold", MARKED), plan(a=4))
    assert (first.write.policy, first.write.groups) == ("Hold", groups(a=4))
    assert first.write.annotations == {TAS: "true", RELEASE: "pending"}
    assert row(first) == ("True/Ready", 5.0)
    waiting = queue("Hold", {**OURS, RELEASE: "pending"}, observed=2, a=4)
    assert (step(waiting, plan(a=4)).write, step(waiting, plan(a=4)).requeue_s) == (None, 5.0)
    second = step(queue("Hold", {**OURS, RELEASE: "pending"}, active=STOPPED, a=4), plan(a=4))
    assert (second.write.policy, second.write.annotations) == ("None", {**OURS, APPLIED: "None"})


def test_the_release_sets_the_newest_desired_policy():
    live = queue("Hold", {**OURS, RELEASE: "pending", WANTED: "HoldAndDrain"}, a=4)
    result = step(live, plan(a=4))
    assert (result.write.policy, result.write.annotations[APPLIED]) == ("HoldAndDrain", "HoldAndDrain")


@pytest.mark.parametrize("policy", ["None", "HoldAndDrain"])
def test_a_policy_that_changed_before_the_release_is_foreign(policy):
    result = step(queue(policy, {**OURS, RELEASE: "pending"}, a=4), plan(a=4))
    assert (result.write.policy, result.write.annotations) == (policy, OURS)


@pytest.mark.parametrize(("policy", "held"), [("None", "Hold"), ("Hold", "Hold"), ("HoldAndDrain", "HoldAndDrain")])
def test_a_release_never_opens_a_queue_whose_groups_are_gone(policy, held):
    result = step(queue(policy, {**OURS, RELEASE: "pending"}), plan(a=4))
    assert (result.write.policy, RELEASE in result.write.annotations) == (held, False)


def test_an_administrators_hold_is_kept_by_the_first_plan_and_ever_after():
    first = step(queue("Hold"), plan(a=4))
    assert (first.write.policy, first.write.annotations) == ("Hold", OURS)
    later = step(queue("Hold", OURS, a=4), plan(a=4))
    assert later.write is None
    assert [event.reason for event in later.events] == ["NotFromGit"]


def test_a_queue_that_an_older_version_drained_opens_with_its_first_plan():
    result = step(queue("HoldAndDrain"), plan(a=4))
    assert (result.write.policy, result.write.groups, result.write.annotations[APPLIED]) == (
        "None",
        groups(a=4),
        "None",
    )
    desired = step(queue("HoldAndDrain", {WANTED: "Hold", APPLIED: "Hold"}), plan(a=4))
    assert desired.write.policy == "Hold"


@pytest.mark.parametrize("desired", ["Hold", "HoldAndDrain"])
def test_a_desired_hold_takes_the_mark_of_an_empty_queue(desired):
    result = step(queue("Hold", {**MARKED, WANTED: desired}), plan(a=4))
    assert (result.write.policy, result.write.annotations, result.write.groups) == (desired, {APPLIED: desired}, ())
    after = step(queue(desired, {APPLIED: desired, WANTED: desired}), plan(a=4))
    assert (after.write.policy, RELEASE in after.write.annotations, after.events) == (desired, False, ())


def test_an_empty_queue_that_git_opens_again_is_held_with_the_mark():
    result = step(queue("Hold", {APPLIED: "Hold"}), plan())
    assert (result.write.policy, result.write.annotations) == ("Hold", {APPLIED: "None", EMPTY: "true"})


def test_a_queue_with_groups_follows_git_only_from_what_was_applied():
    live = queue("None", {**OURS, WANTED: "Hold"}, a=4)
    assert (step(live, plan(a=4)).write.policy, step(live, plan(a=4)).write.annotations[APPLIED]) == ("Hold", "Hold")
    back = queue("Hold", {**OURS, APPLIED: "Hold"}, a=4)
    assert step(back, plan(a=4)).write.policy == "None"
    foreign = step(queue("HoldAndDrain", {**OURS, WANTED: "Hold"}, a=4), plan(a=4))
    assert foreign.write is None
    assert [event.reason for event in foreign.events] == ["NotFromGit"]


@pytest.mark.parametrize("lifted", ["Hold", "HoldAndDrain"])
def test_a_hold_of_git_that_was_lifted_by_hand_first_is_over_when_git_follows(lifted):
    followed = step(queue("None", {**OURS, APPLIED: lifted}, a=4), plan(a=4))
    assert (followed.events, followed.write.policy) == ((), "None")
    marks = followed.write.annotations
    assert step(queue(lifted, marks, a=4), plan(a=4)).write is None  # an administrator's hold stays
    assert step(queue("None", {**marks, WANTED: lifted}, a=4), plan(a=4)).write.policy == lifted


def test_an_administrators_hold_of_an_empty_queue_is_not_taken_for_ours():
    result = step(queue("Hold", {WANTED: "HoldAndDrain"}), plan())
    assert result.write is None


def test_a_desired_policy_during_a_migration_goes_to_the_saved_one():
    marks = {**OURS, PHASE: "draining", SAVED: "unset", WANTED: "Hold"}
    result = step(queue("HoldAndDrain", marks, active=STOPPED, workloads=1, a=4), plan(b=4))
    assert (result.write.annotations[SAVED], result.write.annotations[APPLIED], result.write.policy) == (
        "Hold",
        "Hold",
        "HoldAndDrain",
    )
    theirs = {**marks, SAVED: "HoldAndDrain"}
    assert step(queue("HoldAndDrain", theirs, active=STOPPED, workloads=1, a=4), plan(b=4)).write is None
    released = step(queue("HoldAndDrain", {**marks, PHASE: "switched"}, active=STOPPED, b=4), plan(b=4))
    assert (released.write.policy, released.write.annotations) == ("Hold", {**OURS, APPLIED: "Hold"})


def test_a_word_that_is_no_policy_changes_nothing():
    result = step(queue("None", {**OURS, WANTED: "Never"}, a=4), plan(a=4))
    assert (result.write, result.events) == (None, ())


def test_a_pool_without_managed_nodes_warns_and_says_which_labels_count():
    result = step(queue("Hold", MARKED), DesiredQueue(plan(), has_nodes=False))
    assert row(result) == ("Unknown/NoManagedNodes", None)
    assert "no managed Node" in result.condition.message
    assert all(part in result.condition.message for part in ("skips", "feature.gpustack.ai/acceleratable"))
    assert [event.reason for event in result.events] == ["NoManagedNodes"]
    early = step(queue("Hold", MARKED), DesiredQueue(plan(), unsettled=UnsettledNodes("n", "x", 0.0), has_nodes=False))
    assert (early.condition, [event.reason for event in early.events]) == (None, ["NoManagedNodes"])


PROFILE = "topology.gpustack.ai/profile"
RACK = {"topology.gpustack.ai/rack": "r1"}


def test_a_node_has_settled_when_it_has_its_profile_and_its_labels():
    pool = {"a": {PROFILE: "p1", **RACK}, "b": {PROFILE: "p2"}, "c": {}}
    profiles = {"a": "p1", "b": "p1", "c": "p1"}
    published = [PublishedLabels("a", RACK, 60.0), PublishedLabels("gone", RACK, 60.0)]
    result = check_convergence(pool, profiles=profiles, published=published, now_s=0.0)
    assert result.pending == (("b", f"{PROFILE}=p1"), ("c", f"{PROFILE}=p1"))
    assert result.timed_out == ()
    assert check_convergence({}, profiles={}, published=published, now_s=0.0).pending == ()


@pytest.mark.parametrize(("age_s", "waits"), [(0.0, True), (59.0, True), (60.0, False), (600.0, False)])
def test_labels_that_nfd_refuses_are_waited_for_a_minute(age_s, waits):
    published = [PublishedLabels("a", RACK, remaining_wait_s(age_s))]
    result = check_convergence({"a": {PROFILE: "p"}}, profiles={"a": "p"}, published=published, now_s=0.0)
    expected = (("a", "topology.gpustack.ai/rack=r1"),)
    assert (result.pending, result.timed_out) == ((expected, ()) if waits else ((), expected))


@pytest.mark.parametrize(("age_s", "left_s"), [(None, 60.0), (-3600.0, 60.0), (-1.0, 60.0), (20.0, 40.0), (1e9, 0.0)])
def test_labels_are_never_waited_for_longer_than_a_minute_whatever_the_clocks_say(age_s, left_s):
    """A write seen in a watch event is new, even if a clock is behind."""
    assert remaining_wait_s(age_s) == left_s
