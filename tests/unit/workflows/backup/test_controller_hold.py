"""When a restored NetworkControllerConfig may apply again."""

import pytest

from gitops_ctl.app.domains.network_controllers import end_restore_hold
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.network_controllers.validation.restored import hold_restored_config
from gitops_ctl.workflows.backup.plan import build_manifest
from tests.support.cluster.backups import a_backup, an_object

SPEC = {
    "controllerRef": {"name": "catalyst"},
    "managedSections": ["sites"],
    "source": {"inline": {"sites": {}}},
    "modelSource": {"format": "netascode-catalyst-center", "modelVersion": "0.3.0"},
    "mode": "apply",
}
SAVED = an_object("NetworkControllerConfig", spec={**SPEC, "scope": "global"})


def failed(reason):
    return {"phase": "Failed", "conditions": [{"type": "Ready", "status": "False", "reason": reason}]}


@pytest.mark.parametrize(
    ("change", "status", "code"),
    [
        ({}, {"phase": "InSync"}, None),
        ({}, {}, ErrorCode.DEPENDENCY_NOT_READY),
        ({}, failed("Unreachable"), ErrorCode.DEPENDENCY_NOT_READY),
        ({}, failed("Unsupported"), None),
        ({}, failed("SectionOwnedElsewhere"), ErrorCode.RESTORE_UNREVIEWED),
        ({}, {"phase": "Drifted", "driftCount": 1}, ErrorCode.RESTORE_UNREVIEWED),
        ({"prunePolicy": "Delete"}, {"phase": "InSync"}, ErrorCode.RESTORE_UNREVIEWED),
        ({"prunePolicy": "Delete", "mode": "report"}, {}, None),
    ],
)
def test_apply_mode_returns_only_if_there_is_nothing_to_repeat(change, status, code):
    new, live = {**SAVED, "spec": SPEC | change}, {**build_manifest(SAVED, a_backup(), {}), "status": status}
    hold = hold_restored_config(HoldInputs(new, live))
    assert (hold and hold.code) == code
    assert hold_restored_config(HoldInputs(new, SAVED)) is None


def test_the_next_apply_of_the_sync_ends_the_hold_and_is_not_skipped():
    live = build_manifest(SAVED, a_backup(), {})
    assert hold_restored_config(HoldInputs(SAVED, end_restore_hold(SAVED, live))) is None
    assert end_restore_hold(SAVED, SAVED) is SAVED
    entries = [{"kind": kind, "declaredDigest": "1"} for kind in ("NetworkControllerConfig", "ConfigMap")]
    inventory = build_manifest(an_object("Inventory", spec={"entries": entries}), a_backup(), {})
    assert [entry.get("declaredDigest") for entry in inventory["spec"]["entries"]] == [None, "1"]


def test_a_restored_inventory_does_not_say_that_the_hooks_have_run():
    saved = an_object("Inventory", spec={"entries": [], "hooks": {"phase": "Done"}})
    assert build_manifest(saved, a_backup(), {})["spec"] == {"entries": []}
