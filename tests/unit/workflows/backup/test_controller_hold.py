"""When a restored NetworkControllerConfig may apply again."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.api.names import CONFIG_GROUP
from gitops_ctl.app.domains.network_controllers import end_restore_hold
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.network_controllers.validation.restored import hold_restored_config
from gitops_ctl.trust.changes.verbs import list_tracked_fields
from gitops_ctl.trust.provenance import FieldOrigin
from gitops_ctl.workflows.backup.plan import build_manifest
from tests.doubles.apiserver import FakeApiServer
from tests.support.cluster.backups import a_backup, an_object
from tests.support.sync.harness import document, fake_harness

NOW = datetime(2026, 12, 1, tzinfo=UTC)
SPEC = {
    "controllerRef": {"name": "catalyst"},
    "managedSections": ["sites"],
    "source": {"inline": {"catalyst_center": {"sites": {"areas": [{"name": "North", "parent_name": "Global"}]}}}},
    "modelSource": {"format": "netascode-catalyst-center", "modelVersion": "0.5.0"},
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


@pytest.mark.parametrize(("mode", "code"), [("apply", ErrorCode.RESTORE_UNREVIEWED), ("report", None)])
def test_a_config_that_the_backup_lacks_starts_in_report_mode(mode, code):
    new = {**SAVED, "spec": SPEC | {"mode": mode}}
    hold = hold_restored_config(HoldInputs(new, None, before_restore=frozenset({"/spec"})))
    assert (hold and hold.code) == code
    assert hold_restored_config(HoldInputs(new, None)) is None


@pytest.mark.ci
async def test_a_sync_holds_such_a_config_until_it_was_committed_in_report_mode(tmp_path):
    group = f"{CONFIG_GROUP}/v1alpha1"
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as site:
        identity = ObjectId(CONFIG_GROUP, "NetworkControllerConfig", site.namespace, "a")
        commits = []

        def commit(mode):
            metadata = {"name": "a", "namespace": site.namespace}
            config = {"apiVersion": group, "kind": identity.kind, "metadata": metadata, "spec": SPEC | {"mode": mode}}
            commits.append(site.push({"a.yaml": document(config)}))
            for verb, pointer in list_tracked_fields(config):
                site.consents[identity, pointer] = FieldOrigin(commits[-1], "lead", verb, "lead", NOW, NOW)
            site.publish(commits[-1], restored_tip=commits[0])
            return commits[-1]

        commit("apply")
        await site.sync()
        await site.until_held("RestoreUnreviewed")
        assert await site.get("networkcontrollerconfigs", "a", group=group) is None

        for mode in ("report", "apply"):
            await site.until_ready(commit=commit(mode))
            assert (await site.get("networkcontrollerconfigs", "a", group=group))["spec"]["mode"] == mode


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
