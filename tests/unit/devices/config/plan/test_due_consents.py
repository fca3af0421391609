"""With only kubectl, a person sees what a switch waits for, and the annotation that ends the wait."""

import pytest

from gitops_ctl.api import names
from gitops_ctl.devices.config.explain.lost_secrets import describe_lost_secrets
from gitops_ctl.devices.config.model import OutageHold, WriteWindow
from gitops_ctl.devices.drivers.lockouts import describe_lockout
from gitops_ctl.documents.nac.model import KEPT_SECRET
from tests.support.devices.config.fleet import DIGEST, FIRST, OTHER_DIGEST, Fleet, a_plan, key
from tests.support.notify.judged import judge

SPEC = "sha256:" + "c" * 64
CLOSED = WriteWindow("a Deny window is active")


def read_verdict(fleet, name="a"):
    fleet.reconcile()
    return judge("IOSXEConfig", {"grant": fleet.grant(name).to_dict()}, name=name).verdict.to_json()


def list_values(verdict):
    return {item["annotation"]: item["value"] for item in verdict.get("consents", ())}


def a_fleet_behind_git(window, **declared):
    """The switch has its spec, and the Sync has not applied the next one."""
    fleet = Fleet("a")
    fleet.reconcile()
    fleet.finish("a", "Applied")
    fleet.declare("a", problem="Git has another spec", is_outdated=True, spec_digest=SPEC, **declared)
    fleet.windows = {key("a"): window}
    return fleet


@pytest.mark.parametrize(
    ("window", "state", "values"),
    [
        (CLOSED, ("Unknown", "WindowClosed"), {names.ANNOTATION_ALLOW_OUTSIDE_WINDOW: SPEC}),
        (WriteWindow("it is suspended", hold_reason="Suspended"), ("False", "Suspended"), {}),
        (WriteWindow("it is paused", hold_reason="WritesPaused"), ("False", "WritesPaused"), {}),
        (WriteWindow(), ("Unknown", "Superseded"), {}),
    ],
)
def test_a_spec_that_its_sync_does_not_apply_names_the_real_wait(window, state, values):
    verdict = read_verdict(a_fleet_behind_git(window))
    assert ((verdict["ready"], verdict["reason"]), list_values(verdict)) == (state, values)
    assert all(f"`{annotation}: {value}`" in verdict["message"] for annotation, value in values.items())


def test_a_consent_that_the_sync_has_yet_to_apply_is_not_due():
    verdict = read_verdict(a_fleet_behind_git(CLOSED, has_window_consent=True))
    assert (verdict["reason"], list_values(verdict)) == ("Superseded", {})


def test_a_consent_with_a_wrong_value_says_so():
    verdict = read_verdict(a_fleet_behind_git(CLOSED, given_consents={names.ANNOTATION_ALLOW_OUTSIDE_WINDOW: DIGEST}))
    (consent,) = verdict["consents"]
    assert (consent["value"], consent["given"], consent["file"]) == (SPEC, DIGEST, "devices/a.yaml")
    assert DIGEST in verdict["message"]


def test_the_message_of_a_lost_secret_names_it_and_the_way_to_the_earlier_one():
    fleet = Fleet("a")
    notes = (describe_lockout(["the server TAC gets another key"]), describe_lost_secrets(["aaa.tacacs.key"]))
    fleet.set("a", plan=a_plan(consents_needed=("ManagementChange",), notes=notes))
    message = read_verdict(fleet)["message"]
    assert [note in message for note in (*notes, KEPT_SECRET)] == [True] * 3


def test_all_consents_of_a_write_are_listed_together():
    fleet = Fleet("a")
    fleet.set("a", plan=a_plan(consents_needed=("ManagementChange", "MassRemoval")))
    fleet.declare("a", spec_digest=SPEC, given_consents={names.ANNOTATION_ALLOW_MASS_REMOVAL: OTHER_DIGEST})
    fleet.outages = {key("a"): OutageHold("an outage", (FIRST,), "a:vlan-10; spec 1; after 2")}
    fleet.windows = {key("a"): CLOSED}
    verdict = read_verdict(fleet)
    assert list_values(verdict) == {
        names.ANNOTATION_ALLOW_MANAGEMENT_CHANGE: DIGEST,
        names.ANNOTATION_ALLOW_MASS_REMOVAL: DIGEST,
        names.ANNOTATION_ALLOW_OUTAGE: "a:vlan-10; spec 1; after 2",
        names.ANNOTATION_ALLOW_OUTSIDE_WINDOW: SPEC,
    }
    assert [item["given"] for item in verdict["consents"] if "given" in item] == [OTHER_DIGEST]


def test_a_halted_switch_has_the_digest_of_the_halt_and_the_failed_one_needs_no_consent():
    fleet = Fleet("ab")
    fleet.reconcile()
    fleet.finish("a", "RolledBack")
    halted = list_values(read_verdict(fleet, "b"))
    assert halted == {names.ANNOTATION_ALLOW_HALTED_CHANGE: fleet.grant("b").halt.digest}
    assert list_values(read_verdict(fleet, "a")) == {}


def test_a_message_that_has_the_command_of_its_step_prints_it_once():
    fleet = Fleet("a")
    plan = a_plan(consents_needed=("MassRemoval",))
    fleet.set("a", plan=plan)
    fleet.reconcile()
    verdict = judge("IOSXEConfig", {"grant": fleet.grant("a").to_dict(), "plan": plan.to_dict()}).verdict
    assert verdict.to_json()["message"].count(verdict.steps[0].format_command()) == 1


@pytest.mark.parametrize("is_behind", [False, True])
def test_the_author_of_a_later_commit_is_not_offered_the_consent_to_an_outage(is_behind):
    fleet = Fleet("a")
    fleet.outages = {key("a"): OutageHold("an outage", (FIRST,), "a:vlan-10", is_behind=is_behind)}
    verdict = read_verdict(fleet)
    assert list_values(verdict) == {names.ANNOTATION_ALLOW_OUTAGE: "a:vlan-10"}
    assert (names.ANNOTATION_ALLOW_OUTAGE in verdict["message"]) is not is_behind
