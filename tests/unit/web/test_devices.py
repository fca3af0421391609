"""The device table: when a switch is green, whether it is reachable, and the order of the rows."""

from datetime import timedelta

import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.jobs.state import get_key
from gitops_ctl.web.devices import build_device_rows, parse_order, sort_device_rows
from gitops_ctl.web.snapshot import Snapshot, _trim
from gitops_ctl.web.waits import list_waits
from tests.support.api.documents import a_condition, a_source, with_status
from tests.support.api.rollouts import a_device
from tests.support.devices.config.configs import MOMENT, a_checked_config, a_plan, an_outcome
from tests.support.ui.campus import Campus

NOW = from_rfc3339(MOMENT) + timedelta(minutes=65)
LONG_AGO = to_rfc3339(NOW - timedelta(minutes=71))


def take_snapshot(*objects):
    kinds = {}
    for obj in objects:
        kinds.setdefault(obj["kind"], {})[get_key(obj)] = obj
    return Snapshot(NOW, kinds)


def failing(reason, phase="Pending", **status):
    return a_checked_config(phase=phase, conditions=[a_condition(status="False", reason=reason)], **status)


def lost(result):
    return failing("ManagementPathLost", "Failed", outcome={**an_outcome(result), "reason": "ManagementPathLost"})


HALTED = {"generation": 1, "state": "Halted", "reason": "CommitFailed"}
CASES = {
    "healthy": (a_checked_config(), "True InSync", "yes", 0),
    "silent worker": (a_checked_config(lastDeviceCheck=LONG_AGO), "Unknown Stale", "unknown", None),
    "long interval": (
        a_checked_config(spec={"driftDetectInterval": "1h"}, lastDeviceCheck=LONG_AGO),
        "True InSync",
        "yes",
        0,
    ),
    "new spec": (
        a_checked_config(observedGeneration=0, plan=a_plan(0)),
        "Unknown LatestGenerationNotObserved",
        "yes",
        None,
    ),
    "CLI template": (a_checked_config(cli=[{"name": "banner", "state": "Sent"}]), "True PartlyCompared", "yes", 0),
    "accepted": (a_checked_config(spec={"acceptUnverified": ["/vlan"]}), "True PartlyCompared", "yes", 0),
    "not saved": (a_checked_config(unsaved=True), "Unknown NotSaved", "yes", 0),
    "unverified": (
        a_checked_config(
            conditions=[a_condition(reason="ValueUnverified")], drift={"total": 1, "entries": [{"unverified": True}]}
        ),
        "False ValueUnverified",
        "yes",
        0,
    ),
    "drift": (
        a_checked_config(
            conditions=[a_condition(reason="DriftDetected")], drift={"total": 2}, plan=a_plan(counts={"cli": 1})
        ),
        "True DriftDetected",
        "yes",
        3,
    ),
    "unreachable": (failing("DeviceUnreachable", lastDeviceCheck=LONG_AGO), "False DeviceUnreachable", "no", None),
    "wrong password": (failing("DeviceCredentialRefused"), "False DeviceCredentialRefused", "login refused", None),
    "no credentials": (failing("CredentialsUnusable"), "False CredentialsUnusable", "unknown", 0),
    "rolled back": (lost("RolledBack"), "False RolledBack", "at last check", 0),
    "cut off": (lost("Failed"), "False ManagementPathLost", "no", None),
    "halted": (failing("CommitFailed", grant=HALTED), "False Halted", "yes", 0),
}


@pytest.mark.parametrize(("config", "state", "reachable", "pending"), CASES.values(), ids=CASES)
def test_a_switch_has_the_state_and_the_readiness_of_status(config, state, reachable, pending):
    device = with_status(a_device(), phase="Provisioning")
    device["metadata"] |= {"namespace": "team-a", "name": "access-1"}
    (row,) = build_device_rows(take_snapshot(config, device)).values()
    assert (f"{row.status['ready']} {row.status['state']}", row.reachability["text"], row.pending) == (
        state,
        reachable,
        pending,
    )


def test_only_the_source_has_a_task_for_stale_resolved_files():
    stale = a_condition(type="ResolvedFilesStale", reason="ResolvedFilesStale")
    config = a_checked_config()
    owner = "cluster/team-a/network/fabric:config.cisco.vk/IOSXEConfig:team-a/access-1"
    config["metadata"]["annotations"] = {ANNOTATION_OWNER_ID: owner}
    snapshot = take_snapshot(config, with_status(a_source(), conditions=[a_condition(), stale]))
    assert [wait.steps[0].format_command() for wait in list_waits(snapshot)] == ["gitops-ctl check"]


def test_a_refused_login_gets_the_commands_that_allow_another_try():
    (wait,) = list_waits(take_snapshot(CASES["wrong password"][0]))
    assert [step.format_command() for step in wait.steps] == [
        "gitops-ctl device login --stored-only -n team-a",
        "gitops-ctl reconcile access-1 --retry-login -n team-a",
    ]


def test_the_worst_configuration_stands_for_its_switch():
    second = a_checked_config("banners", spec={"deviceRef": {"name": "access-1"}}, lastDeviceCheck=LONG_AGO)
    (row,) = build_device_rows(take_snapshot(a_checked_config(), second)).values()
    assert (row.status["state"], row.last_check) == ("Stale", LONG_AGO)


@pytest.mark.parametrize(("case", "needs_person"), [("silent worker", [True]), ("CLI template", [])])
def test_a_silent_worker_needs_a_person_and_a_cli_template_does_not(case, needs_person):
    assert [bool(wait.steps) for wait in list_waits(take_snapshot(CASES[case][0]))] == needs_person


@pytest.mark.parametrize(
    ("order", "names"),
    [
        ("", "sw10 sw3 sw1 sw2"),
        ("no such column", "sw10 sw3 sw1 sw2"),
        ("name", "sw1 sw2 sw3 sw10"),
        ("-name", "sw10 sw3 sw2 sw1"),
        ("release", "sw2 sw1 sw3 sw10"),
        ("pending", "sw3 sw1 sw2 sw10"),
        ("checked", "sw10 sw1 sw2 sw3"),
        ("reachable", "sw10 sw1 sw2 sw3"),
    ],
)
def test_rows_sort_by_numbers_and_worst_first(order, names):
    down = [a_condition(status="False", reason="DeviceUnreachable")]
    snapshot = take_snapshot(
        a_checked_config("sw3", drift={"total": 2}),
        a_checked_config("sw10", conditions=down, lastDeviceCheck="", deviceRelease="", plan={}),
        a_checked_config("sw2", deviceRelease="17.9"),
        a_checked_config("sw1", deviceRelease="17.12"),
    )
    rows = sort_device_rows(list(build_device_rows(snapshot).values()), parse_order(order))
    assert " ".join(row.key[1] for row in rows) == names


def test_the_web_view_sees_an_overdue_write_and_not_its_token():
    writing = a_condition(status="False", reason="Progressing", lastTransitionTime=LONG_AGO)
    config = a_checked_config(phase="Applying", attempt="token", conditions=[writing])
    trimmed = _trim(config)
    (row,) = build_device_rows(take_snapshot(trimmed)).values()
    assert (row.status["ready"], row.status["reason"], "token" in str(trimmed)) == ("False", "WriteOverdue", False)


def test_a_switch_that_is_off_keeps_its_cables_although_no_neighbor_sees_it():
    campus = Campus([("dist-1", "access-1"), ("dist-1", "access-2")])
    for name, device in campus.devices.items():
        sample = device["status"]["healthObservation"]["network"]
        if name == "dist-1":
            sample |= {"complete": False, "lastNeighbors": sample["neighbors"]}
        sample["neighbors"] = []

    devices = {("team-a", name): device for name, device in campus.devices.items()}
    links = Snapshot(from_rfc3339(MOMENT), {"CiscoDevice": devices}).links
    assert links["team-a", "dist-1"] == {("team-a", "access-1"), ("team-a", "access-2")}
