"""What the write of an emergency revert passes, from Git's history through the judge of outages to the grant."""

from contextlib import nullcontext
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pygit2
import pytest

from gitops_ctl.api.cisco.iosxe_config_status import MAX_HISTORY_ENTRIES, Outcome
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.cached import read_state
from gitops_ctl.devices.config.emergency_writes import EmergencyWrites
from gitops_ctl.devices.config.model import WriteWindow
from gitops_ctl.devices.config.outages import guard
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.windows import judge_windows
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.emergency.declaration import PERIOD, Emergency
from tests.support.devices.config.configs import a_config
from tests.support.devices.config.fleet import Fleet, a_plan, key
from tests.support.devices.config.staged_fleet import StagedFleet
from tests.support.devices.config.star_repository import StarRepository

NOW = datetime(2026, 2, 1, 3, tzinfo=UTC)
SOURCE = key("repository")
SWITCH = "access-3"
CUT = f"{SWITCH}: int te1/1/1; shutdown"
MEND = f"{SWITCH}: int te1/1/1; no shutdown"
NTP = f"{SWITCH}: ntp server 192.0.2.9"
BY_DAY = {"kind": "Allow", "schedule": "0 9 * * *", "duration": "1h"}
FREEZE = {"kind": "Deny", "schedule": "0 0 * * *", "duration": "8h"}


class Night(StarRepository):
    """The star, of which one switch gets changes and a revert."""

    def __init__(self, store):
        super().__init__(store)
        self.fleet = Fleet()
        self.writes = ()
        self.change(NTP.replace(".9", ".1"), hours_ago=500)

    def change(self, ticket, *, hours_ago=None):
        """Commit a ticket, and write it if a time is given."""
        self.before = self.campus
        self.commit(ticket)
        if hours_ago is not None:
            self.writes = ((self.head, to_rfc3339(NOW - timedelta(hours=hours_ago))), *self.writes)

    def revert(self, *, campus=None, passes_deny=False):
        change = self.head
        self.campus = campus or self.before
        self.commit()
        self.emergency = Emergency(self.head, self.head, change, "noc", "down", NOW, passes_deny)
        for version in self.versions:
            is_changed = version.name == SWITCH
            self.fleet.add(version.name, commit=self.head if is_changed else self.writes[0][0])
            self.fleet.set(version.name, applied_commit=self.writes[0][0], plan=a_plan(changes=int(is_changed)))
            declared = {"file": version.path, "blob": version.blob, "device": version.name, "source": SOURCE}
            self.fleet.declare(version.name, **declared, drift_policy="revert", holds_outages=True)
        self.fleet.set(SWITCH, past_writes=self.writes)

    async def complete(self):
        provenance = SimpleNamespace(emergencies={self.head: self.emergency})
        revision = SimpleNamespace(source=SOURCE, commit=self.head, provenance=provenance)
        readers = ({SOURCE: revision}, lambda _revision: nullcontext(self.store), DocumentCache())
        fleet = await EmergencyWrites(*readers).complete(self.fleet.build_state())
        return replace(
            fleet, outages=await guard.OutageGuard(*readers, AsyncMock(return_value=())).read_holds(fleet, "")
        )

    async def plan(self, *windows, window=None):
        self.fleet.windows = {key(SWITCH): window or judge_windows(windows, NOW)}
        return plan_grants(await self.complete())[key(SWITCH)]


@pytest.fixture
def night(tmp_path, monkeypatch):
    pygit2.init_repository(tmp_path, bare=True)
    with ObjectStore.open(tmp_path) as store:
        star = Night(store)
        monkeypatch.setattr(guard._Inputs, "build_cabling", lambda _inputs: star.campus.cabling)
        yield star


@pytest.mark.parametrize(
    ("windows", "passes_deny", "state"),
    [([BY_DAY], False, "Granted"), ([BY_DAY, FREEZE], False, "Waiting"), ([BY_DAY, FREEZE], True, "Granted")],
)
async def test_it_passes_an_allow_window_and_a_deny_only_by_the_policy(night, windows, passes_deny, state):
    night.change(NTP, hours_ago=1)
    night.revert(passes_deny=passes_deny)
    assert (await night.plan(*windows)).state == state


async def test_it_passes_no_pause(night):
    night.change(NTP, hours_ago=1)
    night.revert(passes_deny=True)
    assert (await night.plan(window=WriteWindow("paused", hold_reason="WritesPaused"))).reason == "WritesPaused"


async def test_it_carries_no_commit_past_its_window(night):
    night.change(NTP, hours_ago=1)
    good = night.before
    waiting = f"{SWITCH}: vlan 77"
    night.change(waiting)
    night.revert(campus=good.edit(waiting))
    assert (await night.plan(BY_DAY)).reason == "WindowClosed"


@pytest.mark.parametrize("waiting", [{}, {"removals": ["/vlan/vlans/77"]}])
async def test_it_carries_no_waiting_removal_to_a_switch_that_never_got_the_change(night, waiting):
    night.settings = waiting
    night.change("")
    night.change(NTP)
    night.revert()
    assert ((await night.complete()).declarations[key(SWITCH)].emergency is None) == bool(waiting)


async def test_the_exemptions_end_after_72_hours(night):
    night.change(NTP, hours_ago=1)
    night.revert()
    night.fleet.now = NOW + PERIOD + timedelta(seconds=1)
    assert not (await night.complete()).unstaged_commits
    assert (await night.plan(BY_DAY)).reason == "WindowClosed"


@pytest.mark.parametrize(("mended_hours_ago", "state"), [(71, "Granted"), (73, "Waiting")])
async def test_an_outage_needs_no_consent_only_if_the_switch_ran_that_data_in_time(night, mended_hours_ago, state):
    night.change(CUT, hours_ago=200)
    night.change(MEND, hours_ago=mended_hours_ago)
    night.revert()
    assert (await night.plan()).state == state


async def test_data_that_was_held_and_never_ran_still_needs_its_consent(night):
    night.change(CUT)
    night.change(f"{MEND} + {NTP}", hours_ago=1)
    night.revert()
    assert (await night.plan()).reason == "ConsentRequired"


async def test_the_exemptions_cover_the_plan_of_the_revert_and_no_later_repair(night):
    night.change(NTP, hours_ago=1)
    night.revert()
    plan = a_plan(consents_needed=("ManagementChange",))
    night.fleet.set(SWITCH, plan=plan)
    grant = await night.plan(BY_DAY)
    assert (grant.state, grant.has_consent("ManagementChange", plan.digest)) == ("Granted", True)

    night.fleet.set(SWITCH, outcome=Outcome(generation=1, result="Applied", at=to_rfc3339(NOW)), wants_slot=True)
    grant = await night.plan(BY_DAY)
    assert (grant.needs_slot, grant.consents) == (True, ())


async def test_it_waits_for_no_stage(night):
    night.change(NTP, hours_ago=1)
    night.revert()
    assert night.head in (await night.complete()).unstaged_commits

    fleet = StagedFleet()
    commit = fleet.commit("lab1", "us1")
    fleet.reconcile()
    state = replace(fleet.build_state(), unstaged_commits={commit})
    assert plan_grants(state)[key("us1")].reason == "CanaryPending"


@pytest.mark.parametrize(("count", "is_whole"), [(1, True), (MAX_HISTORY_ENTRIES, False)])
def test_only_a_whole_history_shows_what_a_switch_had_before_its_first_write(count, is_whole):
    write = {"at": to_rfc3339(NOW), "generation": 1, "commit": "a" * 40, "result": "Applied"}
    config = read_state({**a_config("sw1"), "status": {"history": [write] * count}})
    assert (config.past_writes[-1] == ("", "")) == is_whole
