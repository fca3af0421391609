"""Property tests of the migration state machine under any order of events.

A small model of Kueue observes the queue at arbitrary times, admits by what it last saw, and writes its counters in one
update.
"""

from dataclasses import dataclass, field, replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.migration import DesiredQueue, UnsettledNodes, plan_queue_write
from gitops_ctl.clusters.scheduling.queues.model import (
    DESIRED_POLICY,
    EMPTY_HOLD,
    PHASE,
    SAVED_POLICY,
    ManagedFields,
    ManagedQueue,
    QueueUsage,
    flavor_quotas,
)
from gitops_ctl.clusters.scheduling.queues.plan import PlanRejection
from tests.support.clusters.scheduling.queues import NOW, TAS, plan
from tests.support.runner.hypothesis_profiles import examples

pytestmark = [pytest.mark.property, pytest.mark.ci]

PLANS = st.sampled_from([plan(), plan(a=2), plan(a=1), plan(a=2, b=2), plan(b=2), plan(b=1, c=3)])
REFUSED = PlanRejection("NonConservedQuota", "why")
POLICIES = st.sampled_from(["", "None", "Hold", "HoldAndDrain"])
OWN_EVENTS = st.one_of(
    st.just(("reconcile", None)),
    st.just(("reconcile", None)),
    st.just(("lost", None)),
    st.just(("observe", None)),
    st.just(("admit", None)),
    st.just(("finish", None)),
    st.tuples(st.just("plan"), PLANS),
    st.just(("refuse", None)),
    st.tuples(st.just("settled"), st.booleans()),
    st.tuples(st.just("wanted"), st.sampled_from(["None", "Hold", "HoldAndDrain"])),
)
EDITS = st.tuples(st.just("edit"), POLICIES)
EVENTS = st.lists(st.one_of(OWN_EVENTS, EDITS), max_size=40)
OPTIONS = st.builds(SchedulingOptions, drain_when_no_flavors=st.booleans(), hold_before_drop=st.booleans())


@dataclass
class QueueModel:
    """One queue, its desired plan, and a Kueue that has observed some earlier version of it."""

    options: SchedulingOptions
    managed: ManagedFields = field(default_factory=lambda: ManagedFields("Hold", (), (), {EMPTY_HOLD: "true"}))
    wanted: str = "None"
    plan: object = field(default_factory=plan)
    settled: bool = True
    generation: int = 1
    seen: tuple[int, ManagedFields] = (0, ManagedFields("Hold"))
    counted: dict = field(default_factory=dict)
    reserved: list = field(default_factory=list)

    def queue(self):
        generation, observed = self.seen
        lists = {name: self.counted.get(name, 0) > 0 for name in flavor_quotas(observed.groups)}
        is_current = generation == self.generation
        usage = QueueUsage(
            is_current=is_current,
            is_stopped=is_current and not observed.is_open,
            reserving=sum(self.counted.values()),
            admitted=sum(self.counted.values()),
            reserved=lists,
            used=lists,
        )
        annotations = {DESIRED_POLICY: self.wanted, **self.managed.annotations}
        return ManagedQueue("q", "uid", "7", {}, annotations, False, self.managed, usage)

    def decide(self):
        unsettled = None if self.settled else UnsettledNodes("n", "x", 40.0)
        return plan_queue_write(self.queue(), DesiredQueue(self.plan, unsettled), now=NOW, options=self.options)

    def change(self, managed):
        spec_changed = (managed.policy, managed.groups, managed.checks) != (
            self.managed.policy,
            self.managed.groups,
            self.managed.checks,
        )
        self.generation += spec_changed
        self.managed = managed

    def reconcile(self):
        result = self.decide()
        assert self.decide() == result
        if result.write is not None:
            self.judge(result.write)
            self.change(result.write)
        # Whatever happened before, an empty queue is not open after a reconcile.
        assert self.managed.groups or not self.managed.is_open
        return result

    def judge(self, write):
        """Check the invariants of a write."""
        switched = write.groups != self.managed.groups
        if PHASE in self.managed.annotations and switched:
            assert not self.reserved, "a switch with a live reservation"
            assert write.policy == "HoldAndDrain"
        if PHASE in self.managed.annotations and PHASE not in write.annotations:
            assert write.groups == self.plan.groups, "released on another plan"
            assert not self.reserved, "released while an old reservation lives"
        if switched and not isinstance(self.plan, PlanRejection):
            assert write.groups == self.plan.groups, "a plan is switched whole"
        if switched:
            assert self.settled
        if switched and self.options.hold_before_drop:
            gone = flavor_quotas(self.managed.groups).keys() - flavor_quotas(write.groups).keys()
            assert not gone & set(self.reserved), "a flavor in use was dropped"

    def event(self, name, value):
        match name:
            case "reconcile":
                self.reconcile()
            case "lost":
                self.decide()  # killed before the write
            case "observe":
                self.seen = (self.generation, self.managed)
                self.counted = {flavor: self.reserved.count(flavor) for flavor in self.reserved}
            case "admit":
                self.admit()
            case "finish":
                if self.reserved:
                    self.reserved.pop()
            case "plan":
                self.plan = value
            case "refuse":
                self.plan = REFUSED
            case "settled":
                self.settled = value
            case "wanted":
                self.wanted = value
            case "edit":
                self.change(replace(self.managed, policy=value))

    def admit(self):
        observed = self.seen[1]
        if observed.is_open:
            for flavor, quota in flavor_quotas(observed.groups).items():
                if self.reserved.count(flavor) < quota:
                    self.reserved.append(flavor)
                    return


def serving(options, **given):
    """An open queue with two flavors, which Kueue has observed."""
    managed = ManagedFields("None", plan(a=2, b=2).groups, (), {TAS: "true"})
    return QueueModel(options, managed=managed, plan=plan(a=2, b=2), seen=(1, managed), **given)


def fresh(options):
    """A newly created queue: held and without groups."""
    return QueueModel(options)


STARTS = st.sampled_from([fresh, serving])


@settings(max_examples=examples(150), deadline=None)
@given(STARTS, OPTIONS, EVENTS)
def test_nothing_is_switched_or_released_over_a_reservation_and_no_empty_queue_is_open(start, options, events):
    harness = start(options)
    for name, value in events:
        harness.event(name, value)


@settings(max_examples=examples(150), deadline=None)
@given(STARTS, OPTIONS, EVENTS, PLANS)
def test_from_every_state_the_queue_reaches_its_plan_and_then_writes_nothing(start, options, events, last):
    harness = start(options)
    for name, value in events:
        harness.event(name, value)
    harness.plan, harness.settled = last, True
    for _ in range(15):
        harness.event("observe", None)
        result = harness.reconcile()
        harness.reserved.clear()
    assert result.write is None
    output = (result.condition.status, result.condition.reason)
    assert output == ("True", "Ready") or (output == ("Unknown", "NoManagedNodes") and not last.groups)
    assert harness.managed.groups == last.groups
    # Only an empty plan may stay in its migration: held, until a flavor returns.
    assert PHASE not in harness.managed.annotations or (not last.groups and harness.managed.policy == "HoldAndDrain")


@settings(max_examples=examples(150), deadline=None)
@given(OPTIONS, st.lists(OWN_EVENTS, max_size=40), st.booleans())
def test_a_hold_of_an_administrator_survives_every_path(options, events, empty):
    harness = QueueModel(
        options, managed=ManagedFields("Hold", () if empty else plan(a=2).groups, (), {} if empty else {TAS: "true"})
    )
    for name, value in events:
        harness.event(name, value)
        held = harness.managed.policy == "Hold"
        assert held or (harness.managed.policy, harness.managed.annotations.get(SAVED_POLICY)) == (
            "HoldAndDrain",
            "Hold",
        )


@settings(max_examples=examples(150), deadline=None)
@given(STARTS, st.lists(OWN_EVENTS, max_size=40), PLANS.filter(lambda item: item.groups))
def test_the_policy_of_git_comes_through_in_the_end_when_nobody_else_edits(start, events, last):
    harness = start(SchedulingOptions())
    for name, value in events:
        harness.event(name, value)
    harness.plan, harness.settled = last, True
    for _ in range(15):
        harness.event("observe", None)
        harness.reconcile()
        harness.reserved.clear()
    assert harness.managed.policy == harness.wanted
