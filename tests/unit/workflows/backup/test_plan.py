"""What a restore writes for each object of a backup."""

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.names import ANNOTATION_FIRST_UID, ANNOTATION_REQUESTED_AT, LABEL_OWNER, WORKER_KEY_SECRET
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.model.names import COMPONENT, COMPONENT_LEDGER, COMPONENT_POLICY, LEDGER_UID, POLICY_KEY
from gitops_ctl.devices.model.policy.evaluate import parse_policy
from gitops_ctl.devices.model.policy.local_default import build_local_policy
from gitops_ctl.server.managed_topology import load_topology_objects
from gitops_ctl.workflows.backup.model import get_label, get_path
from gitops_ctl.workflows.backup.move import require_movable
from gitops_ctl.workflows.backup.plan import build_manifest, build_status, list_restored, plan_steps, relocate_backup
from tests.support.cluster.backups import a_backup, a_uid, an_object
from tests.support.devices.config.configs import DIGEST, MOMENT, a_full_config, an_outcome

FROM_GIT = {"labels": {LABEL_OWNER: "0123"}}


def test_nothing_that_could_carry_an_approval_or_a_used_consent_is_restored():
    left_out = [
        *map(an_object, ("IOSXESoftwareRollout", "IOSXESoftwareUpgrade", "TalosOperation", "Proposal")),
        an_object("TalosCluster", metadata=FROM_GIT),
        an_object("ConfigMap", metadata={"labels": {COMPONENT: COMPONENT_LEDGER}}),
        an_object("Sync", metadata={"deletionTimestamp": MOMENT}),
    ]
    by_hand = an_object("TalosCluster", "by-hand", status={"cni": {"inheritedConsent": ""}})
    assert list_restored(a_backup(*left_out, by_hand)) == [by_hand]
    assert build_status(by_hand, a_backup(), generation=1) == {}


def test_an_object_follows_those_whose_uids_it_names_and_gets_the_new_ones():
    sync, device, remote = an_object("Sync"), an_object("CiscoDevice"), a_uid("in another cluster")
    old = [obj["metadata"]["uid"] for obj in (sync, device)]
    metadata = {
        "ownerReferences": [{"uid": old[0]}, {"uid": a_uid("not in the backup")}],
        "annotations": {ANNOTATION_REQUESTED_AT: "now", LEDGER_UID: remote, "gitops-ctl.dev/allow-prune": DIGEST},
        "finalizers": ["example.net/wait"],
    }
    inventory = an_object("Inventory", metadata=metadata, spec={"entries": [{"uid": old[1]}, {"uid": remote}]})
    assert list_restored(a_backup(inventory, device, sync)) == [sync, device, inventory]
    manifest = build_manifest(inventory, a_backup(), dict(zip(old, (a_uid("a"), a_uid("b")), strict=True)))
    assert manifest["spec"] == {"entries": [{"uid": a_uid("b")}, {"uid": remote}]}
    place = {"name": "one", "namespace": "campus"}
    assert manifest["metadata"] == {**place, "annotations": {}, "ownerReferences": [{"uid": a_uid("a")}]}


@pytest.mark.parametrize(
    ("saved", "live", "action"),
    [
        (an_object("Secret", data={"a": "old"}), {"a": "new"}, "keep"),
        (an_object("Secret", WORKER_KEY_SECRET, data={"a": "key"}), {}, "replace"),
        (an_object("Secret", WORKER_KEY_SECRET), {"a": "key"}, "keep"),
        (an_object("ConfigMap", metadata={"labels": {COMPONENT: COMPONENT_POLICY}}, data={"a": "1"}), {}, "replace"),
    ],
    ids=["newer password", "empty key", "no key saved", "fleet policy"],
)
def test_only_what_a_new_installation_starts_with_is_replaced(saved, live, action):
    (step,) = plan_steps(a_backup(saved), {get_path(saved): {**saved, "data": live}})
    assert step.action == action


def test_the_default_policy_of_a_server_does_not_loosen_that_of_a_cluster():
    (default,) = (item for item in load_topology_objects("lab") if get_label(item, COMPONENT) == COMPONENT_POLICY)
    saved = build_local_policy(default)
    assert [parse_policy(item["data"][POLICY_KEY]).health_freshness_s for item in (default, saved)] == [300, 3600]
    (step,) = plan_steps(a_backup(saved), {get_path(saved): default})
    assert step.action == "keep"


def restore_config(**status):
    config = a_full_config()
    config["metadata"]["generation"] = 7
    config["status"] |= status
    return config["status"], parse(IOSXEConfigStatus, build_status(config, a_backup(), generation=1))


def test_a_config_keeps_its_records_and_loses_its_permission():
    block = {"name": "banner", "digest": DIGEST, "state": "Sending"}
    saved, status = restore_config(cli=[block], outcome=an_outcome("Applied", 7))
    assert (status.ownership, status.cli[0].state) == (saved["ownership"], "Unknown")
    assert (status.attempt, status.outcome, status.plan, status.conditions) == (None, None, None, ())
    assert (status.grant.state, status.grant.restore, status.grant.consents) == ("Waiting", "Held", ())
    assert status.grant.halt.digest == saved["grant"]["halt"]["digest"]


def test_a_config_keeps_what_became_of_its_commits():
    commits = [{"commit": "b" * 40, "result": "Current"}, {"commit": "a" * 40, "result": "Replaced", "by": "b" * 40}]
    record = {"commits": commits, "releasedBy": "c" * 40, "baseCommit": "d" * 40}
    _, status = restore_config(grant={**a_full_config()["status"]["grant"], **record})
    assert record.items() <= status.grant.to_dict().items()


@pytest.mark.parametrize(("saved", "restored"), [("Conflict", "Conflict"), ("Completed", "PlanPending")])
def test_a_config_that_lost_a_key_to_another_does_not_win_it_by_a_restore(saved, restored):
    _, status = restore_config(grant={**a_full_config()["status"]["grant"], "reason": saved})
    assert (status.grant.state, status.grant.reason) == ("Waiting", restored)


@pytest.mark.parametrize(("failed", "restored"), [(7, 1), (1, 0)])
def test_a_failure_stays_with_the_spec_that_failed(failed, restored):
    _, status = restore_config(outcome=an_outcome("RolledBack", failed))
    assert (status.outcome.result, status.outcome.generation) == ("RolledBack", restored)


def test_a_device_stays_retired_and_a_source_starts_a_new_restore_record():
    device = an_object("CiscoDevice", status={"retired": {"at": MOMENT}, "topologyLock": {}, "workerReport": {}})
    accepted = {"revision": "1", "authoritySince": "0"}
    source = an_object("GitSource", status={"accepted": accepted, "restored": {"tip": "2"}})
    assert build_status(device, a_backup(), generation=1) == {"retired": {"at": MOMENT}}
    expected = {"accepted": accepted, "restored": {"backupTime": MOMENT}}
    assert build_status(source, a_backup(), generation=1) == expected


def test_a_controller_config_only_reports_and_keeps_its_first_uid_through_two_restores():
    config = an_object("NetworkControllerConfig", spec={"mode": "apply"})
    first = build_manifest(config, a_backup(), {})
    second = build_manifest({**first, "metadata": {**first["metadata"], "uid": a_uid("second")}}, a_backup(), {})
    assert first["spec"]["mode"] == "report"
    assert second["metadata"]["annotations"][ANNOTATION_FIRST_UID] == config["metadata"]["uid"]


def test_a_site_is_not_moved_with_a_gap_or_during_a_rollout():
    require_movable(a_backup(an_object("IOSXESoftwareRollout", status={"phase": "Succeeded"})))
    for backup in (a_backup(gaps=["a key"]), a_backup(an_object("IOSXESoftwareRollout", status={"phase": "Paused"}))):
        with pytest.raises(Refused):
            require_movable(backup)


def test_a_backup_moves_to_the_namespace_of_the_new_manager_unless_git_names_the_old_one():
    old = a_backup().namespace
    manager = {"kind": "ServiceAccount", "name": "gitops-ctl-manager", "namespace": old}
    sync = {**manager, "name": "gitops-ctl-sync", "namespace": "campus"}
    binding = an_object("RoleBinding", subjects=[manager, sync])
    policy = an_object("ConfigMap", metadata={"namespace": old})
    namespace = {"kind": "Namespace", "metadata": {"name": old}}

    moved = relocate_backup(a_backup(namespace, binding, policy), "platform")
    assert moved.namespace == "platform"
    assert [obj["metadata"]["namespace"] for obj in moved.objects] == ["campus", "platform"]
    assert moved.objects[0]["subjects"] == [{**manager, "namespace": "platform"}, sync]

    from_git = a_backup(binding, an_object("ConfigMap", metadata={"namespace": old, **FROM_GIT}))
    assert relocate_backup(from_git, "platform") == from_git
