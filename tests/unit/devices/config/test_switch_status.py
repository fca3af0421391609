"""What the judge of outages learns from a live configuration."""

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import Grant, PlanBlocker
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.devices.config.model import WriteWindow
from gitops_ctl.devices.config.outages.status import add_window, read_status
from gitops_ctl.workflows.changes.statuses import read_live_status
from tests.support.devices.config.configs import a_checked_config
from tests.support.devices.config.fleet import FIRST, SECOND, Fleet, a_plan

OPT_IN = (PlanBlocker(reason="UnconfirmedWritesNotAllowed"),)


def read(reason="CanaryPending", *, opts_in=False, **fields):
    fleet = Fleet("a")
    grant = Grant(generation=1, state="Waiting", reason=reason, commit=SECOND, allow_unconfirmed_writes=opts_in)
    fleet.set("a", grant=grant, applied_commit=FIRST, **fields)
    return read_status(fleet.configs["a"])


def test_a_device_has_the_commit_of_its_last_write_unless_it_matches_the_live_spec():
    assert read().base == FIRST
    assert read(plan=a_plan(changes=0)).base == SECOND


@pytest.mark.parametrize(
    ("reason", "fields", "needs_person", "may_pass"),
    [
        ("CanaryPending", {}, False, False),
        ("CanaryPending", {"is_unreachable": True}, True, False),
        ("Restored", {}, True, False),
        ("DeviceBlocked", {}, False, True),
        ("OtherWriteFirst", {"plan": a_plan(consents_needed=("MassRemoval",))}, True, False),
        ("OtherWriteFirst", {"plan": a_plan(blockers=OPT_IN)}, True, False),
        ("OtherWriteFirst", {"plan": a_plan(blockers=OPT_IN), "opts_in": True}, False, False),
    ],
)
def test_an_obstacle_is_known_whatever_else_the_device_waits_for(reason, fields, needs_person, may_pass):
    status = read(reason, **fields)
    assert (bool(status.obstacle), bool(status.delay)) == (needs_person, may_pass)


@pytest.mark.parametrize(("is_asked", "void"), [(True, "given"), (False, None)])
def test_a_switch_that_is_held_for_the_outage_of_another_keeps_its_consent(is_asked, void):
    due = [{"annotation": ANNOTATION_ALLOW_OUTAGE, "value": "wanted"}] if is_asked else []
    config = a_checked_config(grant={"generation": 1, "state": "Waiting", "outageCommits": [FIRST], "dueConsents": due})
    config["metadata"]["annotations"] = {ANNOTATION_ALLOW_OUTAGE: "given"}
    assert read_live_status(config).void_consent == void


def test_a_pause_needs_a_person_and_a_window_does_not():
    paused = add_window(read(), WriteWindow("paused", hold_reason="WritesPaused"))
    closed = add_window(read(), WriteWindow("closed"))
    assert [(item.obstacle, item.closed_window) for item in (paused, closed)] == [("paused", ""), ("", "closed")]
