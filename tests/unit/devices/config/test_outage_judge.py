"""Which consents count for the rest of a change, once some of its switches are written."""

import pygit2
import pytest

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.outages.status import SwitchStatus
from tests.support.devices.config.star_repository import StarRepository

CLOSETS = ("access-1", "access-2", "access-3")
ADD_30 = "switchport trunk allowed vlan add 30"
RETIRE = "*: no vlan 10"
DOUBTS = [f"{name}:vlan-10" for name in CLOSETS]


@pytest.fixture
def site(tmp_path):
    pygit2.init_repository(tmp_path, bare=True)
    with ObjectStore.open(tmp_path) as store:
        yield StarRepository(store)


def test_the_signed_consent_of_a_written_switch_covers_the_rest_of_its_commit(site):
    site.commit(RETIRE)
    assert site.consent() == set(CLOSETS)
    site.write(CLOSETS)
    assert site.list_held() == []
    assert site.list_held(is_signed=False) == DOUBTS

    # A command cannot verify the signature, so it believes a controller that still asks.
    site.statuses["dist-1"] = SwitchStatus(site.statuses["dist-1"].base, void_consent="")
    assert site.consent() == {"dist-1"}


def test_it_covers_a_change_that_came_on_top_only_if_it_was_given_after_that(site):
    site.commit(RETIRE)
    site.commit("dist-1: ntp server 192.0.2.123")
    site.consent()
    site.write(CLOSETS)
    assert site.list_held() == []

    site.commit("dist-1: ntp server 192.0.2.124")
    assert site.list_held() == DOUBTS


def test_it_covers_no_commit_that_left_its_switch_alone(site):
    site.commit(" + ".join(f"{name}: no vlan 10" for name in CLOSETS))
    site.consent()
    site.write(CLOSETS)
    site.commit("dist-1: no vlan 10")
    assert site.list_held() == DOUBTS


PRINTERS = "*: vlan 30 + dist-1: int vlan30; ip address 198.18.30.1 255.255.255.0; int te1/0/1; " + ADD_30
NEW_PORT = "access-1: int gi1/0/9; switchport mode access; switchport access vlan 30"


def test_a_commit_is_judged_against_what_the_earlier_one_will_write(site):
    site.commit(f"{PRINTERS} + access-1: int te1/1/1; {ADD_30}")
    site.write(site.statuses)
    site.commit(NEW_PORT)
    site.commit("dist-1: int te1/0/1; switchport trunk allowed vlan remove 30 + access-2: ntp server 192.0.2.9")

    judgement = site.judge()
    assert [outage.name for outage in judgement.held] == ["access-1:vlan-30"]
    assert judgement.list_commits(judgement.held) == [site.head]
    assert {device for hold in judgement.holds for device in hold.devices} == {"dist-1", "access-2"}

    assert site.consent() == {"dist-1"}
    assert site.list_held() == []


def test_the_fix_of_a_held_commit_is_not_judged_against_that_commit(site):
    site.commit(f"{PRINTERS} + access-1: int te1/1/1; {ADD_30}")
    site.write(site.statuses)
    site.commit(f"{NEW_PORT} + dist-1: int te1/0/2; shutdown")
    assert site.list_held() != []

    site.commit("dist-1: int te1/0/2; no shutdown; int te1/0/1; switchport trunk allowed vlan remove 30")
    assert site.list_held() == []
