"""What the guard does with a commit that is held only after one of its writes has begun."""

from contextlib import nullcontext
from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pygit2
import pytest

from gitops_ctl.api.cisco.iosxe_config_status import Grant, Outcome
from gitops_ctl.api.cisco.network_checks import ChangeGroup
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.model import AbsentConfig, ConfigState, DeclaredConfig
from gitops_ctl.devices.config.outages import guard
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.documents.revision_cache import DocumentCache
from tests.support.devices.config.fleet import a_plan, key
from tests.support.devices.config.star_repository import StarRepository

SOURCE = key("repository")
OUTAGE = "access-3: int te1/1/1; shutdown"
NTP = "ntp server 192.0.2.9"
NATIVE = "switchport trunk native vlan 10"
BOTH_ENDS = f"dist-1: int te1/0/1; {NATIVE} + access-1: int te1/1/1; {NATIVE}"


class GuardedStar(StarRepository):
    """The configurations of the star as the manager sees them."""

    def __init__(self, store):
        self.introduced = {}
        super().__init__(store)
        self.configs = {
            name: ConfigState(
                key=key(name),
                generation=1,
                created="",
                device=key(name),
                drift_policy="revert",
                keys=frozenset(),
                plan=a_plan(),
                applied_commit=self.head,
            )
            for name in self.statuses
        }

    def commit(self, ticket=""):
        before = set(getattr(self, "versions", ()))
        super().commit(ticket)
        self.introduced |= {version.name: self.head for version in set(self.versions) - before}

    def set(self, name, **members):
        self.configs[name] = replace(self.configs[name], **members)

    def begin(self, name):
        self.set(name, is_writing=True, grant=Grant(generation=1, state="Granted", commit=self.head))

    def finish(self, name):
        outcome = Outcome(generation=1, result="Applied", at="2026-02-01T00:00:00Z")
        self.set(name, is_writing=False, outcome=outcome, applied_commit=self.head, written_commits=(self.head,))

    async def read_holds(self, *, absent=""):
        declarations = {
            key(item.name): DeclaredConfig(
                file=item.path,
                blob=item.blob,
                device=item.device,
                source=SOURCE,
                commit=self.introduced[item.name],
                drift_policy="revert",
                holds_outages=True,
            )
            for item in self.versions
        }
        missing = (item for item in self.versions if item.name == absent)
        fleet = FleetState(
            configs=[config for name, config in self.configs.items() if name != absent],
            absent={key(absent): AbsentConfig(SOURCE, item, self.configs[absent].base_commit) for item in missing},
            declarations=declarations,
            devices={},
            policy=None,
            now=datetime(2026, 2, 1, tzinfo=UTC),
        )
        revision = SimpleNamespace(source=SOURCE, commit=self.head)
        # A new guard each time: nothing may rest on what a manager remembers.
        own = guard.OutageGuard(
            {SOURCE: revision}, lambda _revision: nullcontext(self.store), DocumentCache(), AsyncMock(return_value=())
        )
        return {name.name: hold for name, hold in (await own.read_holds(fleet, "")).items()}

    async def list_reasons(self, **options):
        return {name: hold.reason for name, hold in (await self.read_holds(**options)).items()}


@pytest.fixture
def site(tmp_path, monkeypatch):
    pygit2.init_repository(tmp_path, bare=True)
    with ObjectStore.open(tmp_path) as store:
        star = GuardedStar(store)
        monkeypatch.setattr(guard._Inputs, "build_cabling", lambda _inputs: star.campus.cabling)
        yield star


async def test_the_rest_stops_and_the_switches_with_the_change_are_named(site):
    site.commit(f"{OUTAGE} + access-1: {NTP} + access-2: {NTP}")
    site.finish("access-1")

    holds = await site.read_holds()
    assert {name: hold.reason for name, hold in holds.items()} == dict.fromkeys(
        ("access-2", "access-3"), "ConsentRequired"
    )
    assert holds["access-2"].message.endswith(" access-1")


async def test_a_group_that_has_begun_is_finished(site):
    site.commit(f"{OUTAGE} + access-1: {NTP} + access-2: {NTP}")
    for name in ("access-1", "access-2"):
        site.set(name, group=ChangeGroup(name="pair", members=("access-1", "access-2")))
    assert (await site.list_reasons()).keys() == {"access-1", "access-2", "access-3"}

    # The repair of a member that needed no write begins nothing.
    site.begin("access-1")
    site.set("access-1", outcome=Outcome(generation=1, result="Unchanged", at="2026-02-01T00:00:00Z"))
    assert "access-2" in await site.list_reasons()

    site.set("access-1", outcome=None)
    assert await site.list_reasons() == {"access-3": "OtherWriteFirst"}
    site.finish("access-1")
    assert await site.list_reasons() == {"access-3": "ConsentRequired"}


async def test_writes_that_rely_on_each_other_are_finished_unless_a_later_commit_would_go_along(site):
    site.commit(f"{OUTAGE} + {BOTH_ENDS} + access-2: {NTP}")
    assert (await site.list_reasons()).keys() == {"access-1", "access-2", "access-3", "dist-1"}

    site.finish("access-1")
    assert (await site.list_reasons()).keys() == {"access-2", "access-3"}

    site.commit("dist-1: int te1/0/2; shutdown")
    assert "dist-1" in await site.list_reasons()


async def test_a_commit_that_takes_back_a_write_under_way_waits_for_its_end(site):
    site.commit("dist-1: vlan 30; int te1/0/1; switchport trunk allowed vlan add 30")
    site.begin("dist-1")
    site.commit(f"dist-1: int te1/0/1; switchport trunk allowed vlan remove 30 + access-2: {NTP}")
    assert (await site.list_reasons())["access-2"] == "OtherWriteFirst"

    site.set("dist-1", is_writing=False)
    assert await site.list_reasons() == {}


@pytest.mark.parametrize("absent", ["dist-1", "access-1"], ids=["the cause", "the victim"])
async def test_a_switch_counts_while_its_object_is_missing(site, absent):
    site.commit(f"dist-1: int te1/0/1; switchport trunk allowed vlan remove 10 + access-2: {NTP}")
    assert (await site.list_reasons(absent=absent))["access-2"] == "ConsentRequired"
