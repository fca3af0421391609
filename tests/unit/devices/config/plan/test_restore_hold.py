"""The grants after a restore from a backup."""

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import ChangeCounts, Grant, PlanBlocker
from tests.support.devices.config.fleet import DIGEST, OTHER_DIGEST, SECOND, Fleet, a_plan

HELD = Grant(generation=1, state="Waiting", reason="PlanPending", restore="Held")


def restore(*, is_in_backup=True, **members):
    fleet = Fleet()
    fleet.add("a", grant=HELD if is_in_backup else None, **members)
    fleet.declare("a", predates_restore=True)
    return fleet


@pytest.mark.parametrize("is_in_backup", [True, False])
def test_a_change_from_before_the_restore_waits_for_a_consent_to_its_plan(is_in_backup):
    fleet = restore(is_in_backup=is_in_backup)
    fleet.declare("a", allowed_halt=OTHER_DIGEST)
    assert fleet.reconcile() == ["Restored"]
    assert f"consent after-restore {DIGEST} devices/a.yaml" in fleet.grant("a").message
    fleet.declare("a", allowed_halt=DIGEST)
    assert fleet.reconcile() == ["Canary"]
    # The annotation is free again, for a consent to a halt.
    fleet.declare("a", allowed_halt="")
    assert fleet.reconcile() == ["Canary"]


def test_a_later_commit_does_not_release_a_device():
    fleet = restore()
    fleet.reconcile()
    fleet.apply_commit("a", SECOND)
    fleet.declare("a", predates_restore=False)
    assert fleet.reconcile() == ["Restored"]


@pytest.mark.parametrize(("predates", "reason"), [(False, "Canary"), (True, "Restored")])
def test_a_device_that_needs_no_change_is_released_for_commits_after_the_restore(predates, reason):
    fleet = restore(plan=a_plan(changes=0))
    assert fleet.reconcile() == ["NoChanges"]
    fleet.apply_commit("a", SECOND)
    fleet.declare("a", predates_restore=predates)
    assert fleet.reconcile() == [reason]


def test_an_empty_plan_proves_nothing_for_an_old_spec_or_without_its_secrets():
    fleet = restore(plan=a_plan(changes=0))
    fleet.declare("a", problem="the spec differs", is_outdated=True)
    fleet.reconcile()
    assert fleet.grant("a").restore == "Held"
    fleet = restore(plan=a_plan(changes=0, blockers=(PlanBlocker(reason="SecretForbidden"),)))
    assert (fleet.reconcile(), fleet.grant("a").restore) == (["DeviceBlocked"], "Held")


def test_a_save_that_was_still_to_come_is_held():
    assert restore(plan=a_plan(changes=0, saves_startup=True)).reconcile() == ["Restored"]


def test_a_retry_of_a_failed_change_is_held_too():
    fleet = restore(wants_slot=True)
    fleet.report("a", "RolledBack")
    assert fleet.reconcile() == ["Restored"]


@pytest.mark.parametrize(("counts", "state"), [(ChangeCounts(create=1), "Released"), (ChangeCounts(cli=1), "Held")])
def test_a_device_that_is_only_compared_is_held_only_for_cli_blocks(counts, state):
    fleet = restore(drift_policy="report", plan=a_plan().model_copy(update={"counts": counts}))
    assert (fleet.reconcile(), fleet.grant("a").restore) == (["ReportOnly"], state)
