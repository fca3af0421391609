"""A new value of a secret gets a canary, waves and a halt."""

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import SecretValue
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.model import Pace
from gitops_ctl.devices.config.plan.canary import CANARY_WAIT
from gitops_ctl.devices.config.worker.secret_values import list_new_values, record_failure, record_success
from tests.support.devices.config.fleet import SECOND, Fleet, a_plan, key

SOURCE = "nac-secrets/RADIUS_KEY"


def build_fleet(names):
    fleet = Fleet(names)
    for name in names:
        fleet.report(name, "Applied")
        fleet.set(name, secret_values=(SecretValue(source=SOURCE, applied="old"),), plan=a_plan(changes=0))
        fleet.declare(name, secrets=("nac-secrets",))
    fleet.reconcile()
    return fleet


def store(fleet, value, names):
    for name in names:
        (item,) = fleet.configs[name].secret_values
        values = (item.model_copy(update={"stored": None if value == item.applied else value}),)
        plan = a_plan(fleet.configs[name].generation, new_secrets=list_new_values(values), harmless=True)
        fleet.set(name, secret_values=values, plan=plan, wants_slot=value != item.applied)
        fleet.set(name, unready_since=to_rfc3339(fleet.now))


def finish(fleet, name, result):
    values = fleet.configs[name].secret_values
    fleet.finish(name, result)
    after = record_success(values, is_written=True) if result == "Applied" else record_failure(values)
    fleet.set(name, secret_values=after)


def list_slots(fleet):
    fleet.reconcile()
    return "".join(name for name in fleet.configs if not fleet.grant(name).needs_slot and is_granted(fleet, name))


def is_granted(fleet, name):
    return fleet.grant(name).state == "Granted"


def list_halted(fleet):
    fleet.reconcile()
    return "".join(name for name in fleet.configs if fleet.grant(name).state == "Halted")


def halt(fleet):
    store(fleet, "bad", fleet.configs)
    fleet.reconcile()
    finish(fleet, "a", "RolledBack")


def test_one_device_goes_first_and_then_the_waves_double():
    fleet = build_fleet("abcdefg")
    fleet.pace = Pace(key("main"), 7)
    store(fleet, "new", "abcdefg")
    waves = []
    while wave := list_slots(fleet):
        assert list_slots(fleet) == wave
        waves.append(wave)
        for name in wave:
            finish(fleet, name, "Applied")
    assert waves == ["a", "bc", "defg"]


def test_a_failure_halts_the_others_until_another_value_is_stored():
    fleet = build_fleet("abc")
    halt(fleet)
    assert (list_halted(fleet), list_slots(fleet)) == ("bc", "")
    assert fleet.grant("b").halt.secret_key == "RADIUS_KEY"

    store(fleet, "other", "bc")
    assert (list_halted(fleet), list_slots(fleet)) == ("", "b")


def test_the_previous_value_goes_back_without_a_canary():
    fleet = build_fleet("abc")
    store(fleet, "new", "abc")
    for name in "abc":
        fleet.reconcile()
        finish(fleet, name, "Applied")
    store(fleet, "old", "abc")
    assert list_slots(fleet) == "abc"


def test_a_commit_does_not_carry_a_halted_value_past_the_halt():
    fleet = build_fleet("ab")
    halt(fleet)
    fleet.apply_commit("b", SECOND)
    store(fleet, "bad", "b")
    assert list_halted(fleet) == "b"


def test_the_halt_outlasts_the_object_that_failed():
    fleet = build_fleet("abc")
    halt(fleet)
    fleet.reconcile()
    fleet.delete("a")
    assert (list_halted(fleet), list_halted(fleet)) == ("bc", "bc")


def test_a_canary_that_stops_answering_halts_the_others():
    fleet = build_fleet("abc")
    store(fleet, "new", "abc")
    fleet.reconcile()
    fleet.set("a", is_writing=True, is_lost=True, wants_slot=False)
    assert (list_halted(fleet), list_halted(fleet)) == ("bc", "bc")


def test_a_consent_lets_one_device_go_and_its_success_ends_the_halt():
    fleet = build_fleet("abc")
    halt(fleet)
    fleet.reconcile()
    fleet.declare("b", allowed_halt=fleet.grant("b").halt.digest)
    assert (list_slots(fleet), list_halted(fleet)) == ("b", "c")
    finish(fleet, "b", "Applied")
    assert list_slots(fleet) == "c"


@pytest.mark.parametrize(("waited", "slots"), [(0, ""), (1, "b")])
def test_a_device_that_sees_the_value_first_waits_briefly_for_a_less_critical_one(waited, slots):
    fleet = build_fleet("ab")
    fleet.pace = Pace(key("main"), 2)
    store(fleet, "new", "b")
    fleet.now += waited * CANARY_WAIT
    assert list_slots(fleet) == slots


def test_a_slot_for_one_value_is_none_for_the_next():
    fleet = build_fleet("ab")
    store(fleet, "new", "ab")
    fleet.reconcile()
    finish(fleet, "a", "Applied")
    assert list_slots(fleet) == "b"

    store(fleet, "other", "ab")
    assert fleet.grant("b").lacks_slot(fleet.configs["b"].plan)
    assert list_slots(fleet) == "a"
