"""The devices that the web view counts for a commit."""

from datetime import UTC, datetime

from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.web.commit_progress import CommitTracker
from gitops_ctl.web.commits import CommitRow
from gitops_ctl.web.snapshot import Snapshot
from tests.support.devices.config.configs import MOMENT, a_config

OLD, NEW = "1" * 40, "2" * 40


def build_config(name, *, granted, commit):
    grant = {"generation": granted, "state": "Granted", "reason": "Admitted", "commit": commit, "since": MOMENT}
    return {**a_config(name, metadata={"generation": 2}, driftPolicy="revert"), "status": {"grant": grant}}


def test_a_device_that_has_no_grant_yet_waits_for_the_commit_that_is_being_written():
    configs = {
        ("campus", "a"): build_config("a", granted=2, commit=NEW),
        ("campus", "b"): build_config("b", granted=1, commit=OLD),
    }
    tracker = CommitTracker(Snapshot(datetime(2026, 2, 1, tzinfo=UTC), {"IOSXEConfig": configs}))
    tracked = tracker.track(("campus", "main"), CommitRow(NEW, "Accepted", "True"))
    assert tracked.stages == ((CommitStage.WAITING, 2),)


def test_a_renamed_or_retired_device_is_not_said_to_lack_an_accepted_commit():
    tracker = CommitTracker(Snapshot(datetime(2026, 2, 1, tzinfo=UTC), {"IOSXEConfig": {}}))
    changed = ChangedSpecs((), (), (read_device_spec(a_config("former")),), frozenset())
    rows = (CommitRow(OLD, "Accepted", "True"), CommitRow(NEW, "Rejected", "False"))
    stages = [
        device.stage_name for row in rows for device in tracker.list_devices(("campus", "main"), row, changed, ())
    ]
    assert stages == ["Unmanaged", "NotApplied"]
