"""A network worker of another release gets no new grant, and may finish the write that it has one for."""

from gitops_ctl.core.worker_release import describe_other_release
from tests.support.devices.config.fleet import SECOND, Fleet, a_plan, a_policy

OTHER = describe_other_release("99.0.0")
WAITS = "WorkerReleaseDiffers"


def test_it_gets_no_slot_until_it_is_replaced_and_the_other_devices_go_on():
    fleet = Fleet("ab", a_policy(fleet=1))
    fleet.set_device("a", other_release=OTHER)
    assert fleet.reconcile() == [WAITS, "Canary"]
    assert (fleet.grant("a").state, fleet.grant("a").message) == ("Waiting", OTHER)

    fleet.finish("b", "Applied")
    assert fleet.reconcile() == [WAITS, "Completed"]
    fleet.set_device("a", other_release="")
    assert fleet.reconcile() == ["Admitted", "Completed"]


def test_a_plan_that_arrives_before_the_first_report_of_the_worker_waits_for_it():
    fleet = Fleet("a")
    fleet.set_device("a", is_unreported=True)
    assert fleet.reconcile() == ["PlanPending"]

    fleet.set_device("a", is_unreported=False, other_release=OTHER)
    assert fleet.reconcile() == [WAITS]
    fleet.set_device("a", other_release="")
    assert fleet.reconcile() == ["Canary"]


def test_it_finishes_its_write_and_gets_neither_a_repair_nor_the_next_commit():
    fleet = Fleet("a")
    assert fleet.reconcile() == ["Canary"]
    fleet.set("a", is_writing=True)
    fleet.set_device("a", other_release=OTHER)
    assert fleet.reconcile() == ["Canary"]
    fleet.finish("a", "Applied")
    assert fleet.reconcile() == ["Completed"]

    fleet.set("a", wants_slot=True)
    assert fleet.reconcile() == [WAITS]
    fleet.set("a", wants_slot=False)  # the worker now shows the reason of the grant
    assert fleet.reconcile() == [WAITS]

    # Even without a change, a grant would let it save the configuration.
    fleet.apply_commit("a", SECOND, plan=a_plan(2, changes=0))
    assert fleet.reconcile() == [WAITS]
