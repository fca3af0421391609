"""When a device whose change is held gets a slot to repair its drift."""

from datetime import timedelta

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import PendingOutage
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.config.model import OutageHold, WriteWindow
from gitops_ctl.devices.config.plan.state import START_TIMEOUT
from tests.support.devices.config.configs import a_config
from tests.support.devices.config.fleet import FIRST, SECOND, Fleet, a_policy, key


def build_held(names):
    fleet = Fleet(names, a_policy(fleet=1))
    fleet.outages = {key(name): OutageHold("an outage", (FIRST,)) for name in names}
    fleet.reconcile()
    for name in names:
        fleet.set(name, wants_held_repair=True)
    return fleet


def test_the_slot_of_a_repair_counts_in_the_budget_and_permits_no_write_of_the_held_spec():
    fleet = build_held("ab")
    assert fleet.reconcile() == ["HeldRepair", "ConsentRequired"]
    assert fleet.reconcile() == ["HeldRepair", "ConsentRequired"]
    assert not fleet.grant("a").permits_write(fleet.configs["a"].generation)
    assert fleet.grant("a").outage_commits == (FIRST,)

    fleet.set("a", wants_held_repair=False)
    assert fleet.reconcile() == ["ConsentRequired", "HeldRepair"]


def test_the_consent_stays_due_during_a_repair():
    fleet = build_held("a")
    fleet.outages = {key("a"): OutageHold("an outage", (FIRST,), "b:vlan-10")}
    assert fleet.reconcile() == ["HeldRepair"]
    assert [consent.value for consent in fleet.grant("a").due_consents] == ["b:vlan-10"]


def test_a_closed_window_keeps_a_held_device_from_its_repair():
    fleet = build_held("a")
    fleet.windows = {key("a"): WriteWindow("it opens on Saturday")}
    assert fleet.reconcile() == ["ConsentRequired"]


def test_the_grant_stays_while_the_repair_is_written_even_if_the_hold_ends():
    fleet = build_held("a")
    fleet.reconcile()
    fleet.set("a", is_writing=True)
    fleet.outages = {}
    assert fleet.reconcile() == ["HeldRepair"]

    fleet.set("a", is_writing=False, wants_held_repair=False)
    assert fleet.reconcile() == ["Canary"]


def test_a_slot_that_the_worker_does_not_use_goes_to_another_device():
    fleet = build_held("ab")
    fleet.reconcile()
    fleet.now += START_TIMEOUT + timedelta(seconds=1)
    assert fleet.reconcile() == ["ConsentRequired", "HeldRepair"]


@pytest.mark.parametrize("worker", [{"other_release": "it runs 99.0.0"}, {"is_unreported": True}])
def test_a_worker_of_another_or_an_unknown_release_gets_no_slot_for_a_repair(worker):
    fleet = build_held("ab")
    fleet.set_device("a", **worker)
    assert fleet.reconcile() == ["ConsentRequired", "HeldRepair"]


def test_a_hold_keeps_its_age_over_a_later_commit_and_another_hold_has_its_own():
    def hold(commit):
        fleet.outages = {key("a"): OutageHold("an outage", (commit,), pending=(PendingOutage(commits=(commit,)),))}
        fleet.reconcile()
        config = a_config(metadata={"generation": fleet.configs["a"].generation})
        return judge_device({**config, "status": {"grant": fleet.grant("a").to_dict()}}, now=None).since

    fleet = Fleet("a")
    began = hold(FIRST)
    assert began == to_rfc3339(fleet.now)

    fleet.now += timedelta(hours=1)
    fleet.apply_commit("a", SECOND)
    assert (hold(FIRST), fleet.grant("a").since) == (began, to_rfc3339(fleet.now))

    writes = fleet.writes
    fleet.now += timedelta(hours=1)
    assert (hold(FIRST), fleet.writes) == (began, writes)
    assert hold(SECOND) == to_rfc3339(fleet.now)
