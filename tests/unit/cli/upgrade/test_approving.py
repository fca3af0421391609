"""When `upgrade` signs the approval of a plan."""

from unittest.mock import MagicMock

import pytest

from gitops_ctl.cli.upgrade import approving
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.model.device import APPS_NOT_ACCEPTED, decode_device
from gitops_ctl.devices.upgrades.plan.frozen import parse_frozen_rollout
from gitops_ctl.workflows.upgrade.live import LiveFleet
from tests.support.api.documents import DIGEST
from tests.support.api.rollouts import a_frozen_plan
from tests.support.devices.upgrades.progress import a_moving_rollout

APPS = {"name": "Quiescent", "status": "Fail", "reason": APPS_NOT_ACCEPTED}
UNSAVED = {"name": "SavedConfiguration", "status": "Fail", "reason": "UnsavedConfiguration"}
HOSTING = {"result": "Failed", "checks": [APPS], "hostedApps": ["agent"]}


@pytest.fixture
def session(monkeypatch):
    monkeypatch.setattr(approving, "find_local_signer", lambda *_: None)
    return MagicMock(report={}, request=MagicMock(yes=True))


def approve(session, *, canary=(), plan=(), edits=0, accepts_restarts=True, plan_only=False):
    """`canary` changes the preflight of switch-1, and `edits` counts the edits of the devices since the freeze."""
    obj = a_moving_rollout(effectivePolicy={"epoch": 1, "policy": a_frozen_plan()["policy"]})
    obj["spec"]["plan"].update(plan)
    rollout = parse_frozen_rollout(obj)
    devices = {}
    for target in rollout.targets:
        result = {"rolloutUID": rollout.uid, "planHash": DIGEST, "result": "Passed", "runningVersion": "17.15.01"}
        result.update(canary if target.device_name == "switch-1" else ())
        metadata = {"uid": target.device_uid, "generation": target.device_generation + edits}
        devices[target.device_name] = decode_device({"metadata": metadata, "status": {"preflight": [result]}})
    fleet = LiveFleet(devices, {}, {})
    approving.approve_plan(session, rollout, fleet, plan_only=plan_only, accepts_restarts=accepts_restarts)


def test_the_approval_names_the_hash_and_each_application_that_was_shown(session, capsys):
    approve(session, canary=HOSTING)
    approval = {"planHash": DIGEST, "acceptedRestarts": [{"device": "switch-1", "application": "agent"}]}
    session.open_files().set_block.assert_called_once_with("to-17-18", "approval", approval)
    assert session.report["result"] == "Approved"
    assert "agent" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("given", "result"),
    [
        ({"canary": HOSTING, "accepts_restarts": False}, "AwaitingApproval"),
        ({"canary": {**HOSTING, "checks": [APPS, UNSAVED]}}, "PreflightFailed"),
        ({"canary": {"planHash": "another"}}, "PreflightFailed"),
        ({"canary": {"runningVersion": "17.18.3"}}, "Outdated"),
        ({"plan": {"activationWindow": {"notAfter": "2020-01-01T04:00:00Z"}}}, "Outdated"),
        ({"edits": 1}, "Outdated"),
    ],
)
def test_yes_does_not_approve_a_plan_that_is_not_ready(session, given, result):
    with pytest.raises(GitopsError):
        approve(session, **given)
    assert session.report["result"] == result
    session.commit.assert_not_called()


def test_plan_only_signs_no_approval(session):
    approve(session, plan_only=True)
    session.commit.assert_not_called()


@pytest.mark.parametrize(("running", "warns"), [("17.18.03a.0.1", True), ("17.9.5", False)])
def test_a_downgrade_is_named(session, capsys, running, warns):
    approve(session, canary={"runningVersion": running}, plan_only=True)
    assert ("downgrade for switch-1" in capsys.readouterr().out) is warns
