"""Lasting trouble is announced once, and so is its end. Each step goes through the stored record, as a restart does."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import msgspec
import pytest

from gitops_ctl.notify.record import DeliveryRecord, encode_record
from gitops_ctl.notify.trouble.model import Trouble, TroubleReason
from gitops_ctl.notify.trouble.plan import plan_incidents
from tests.support.notify.endpoints import a_subject

TOKEN = Trouble(TroubleReason.EXPIRING, a_subject("fabric"), "expires", "renew it", "the token")


def unreachable(*names, site="north", interval_s=300):
    reason = TroubleReason.DEVICES_UNREACHABLE
    return [Trouble(reason, a_subject(name), "timeout", "look", site, interval_s=interval_s) for name in names]


class Timeline:
    def __init__(self):
        self.now = datetime(2026, 1, 1, tzinfo=UTC)
        self.incidents = []
        self.sent = []

    def hold(self, minutes, troubles=(), unknown=()):
        for _ in range(int(minutes * 2)):
            incidents, due = plan_incidents(self.incidents, troubles, now=self.now, unknown=unknown)
            text = encode_record(DeliveryRecord(incidents={"one": incidents}))
            self.incidents = msgspec.json.decode(text, type=DeliveryRecord).incidents.get("one", [])
            self.sent += due
            self.now += timedelta(seconds=30)

    @property
    def told(self):
        return [f"{'end' if item.problem.is_ended else 'start'} {item.subject.key.name}" for item in self.sent]


@pytest.fixture
def timeline():
    return Timeline()


@pytest.mark.parametrize(("gap", "interval_s"), [(0.5, 300), (4, 300), (50, 3600)])
def test_a_site_whose_switches_go_and_return_minutes_apart_is_one_message_and_so_is_its_end(timeline, gap, interval_s):
    site = unreachable("sw-1", "sw-2", "sw-3", interval_s=interval_s)
    for count in (1, 2, 3):
        timeline.hold(gap, site[:count])
    timeline.hold(90, site)
    for count in (1, 2):
        timeline.hold(gap, site[count:])
    assert timeline.told == ["start sw-1"]

    timeline.hold(70)
    start, end = timeline.sent
    assert (end.problem.is_ended, end.fingerprint) == (True, start.fingerprint)
    assert end.id != start.id
    assert "sw-1, sw-2, sw-3" in end.problem.message
    assert timeline.incidents == []


def test_a_short_outage_is_not_reported(timeline):
    timeline.hold(1.5, unreachable("sw-1"))
    timeline.hold(10)
    assert (timeline.told, timeline.incidents) == ([], [])


@pytest.mark.parametrize(("down", "up", "pairs"), [(0.5, 0.5, 1), (1, 5, 1), (3, 5, 1), (3, 20, 2)])
def test_a_flapping_link_is_not_reported_at_each_flap(timeline, down, up, pairs):
    for _ in range(10):
        timeline.hold(down, unreachable("sw-1"))
        timeline.hold(up)
    timeline.hold(61)
    assert timeline.told == ["start sw-1", "end sw-1"] * pairs


def test_a_switch_that_stays_dead_hides_no_later_outage_of_its_site(timeline):
    timeline.hold(10, unreachable("dead", "sw-1"))
    timeline.hold(70, unreachable("dead"))
    timeline.hold(10, unreachable("dead", "sw-1", "sw-2"))
    timeline.hold(10, unreachable("dead"))
    assert timeline.told == ["start dead", "start sw-1", "end sw-1"]


def test_two_sites_are_distinguished(timeline):
    timeline.hold(5, unreachable("sw-1") + unreachable("sw-2", site="south"))
    timeline.hold(10, unreachable("sw-1"))
    assert timeline.told == ["start sw-1", "start sw-2", "end sw-2"]
    assert timeline.sent[0].fingerprint != timeline.sent[1].fingerprint


def test_trouble_that_cannot_be_checked_does_not_end(timeline):
    timeline.hold(1, [TOKEN])
    timeline.hold(10, unknown={TOKEN.subject.key})
    assert timeline.told == ["start fabric"]
    timeline.hold(1)
    assert timeline.told == ["start fabric", "end fabric"]


def test_only_a_new_revision_is_reported_again(timeline):
    for trouble in (TOKEN, replace(TOKEN, message="expired"), replace(TOKEN, revision="a second key")):
        timeline.hold(2, [trouble])
    assert timeline.told == ["start fabric"] * 2
    assert len({item.id for item in timeline.sent}) == 2


def test_a_clock_that_is_set_back_silences_nothing(timeline):
    timeline.hold(1, unreachable("sw-1"))
    timeline.now -= timedelta(days=1)
    timeline.hold(2, unreachable("sw-1"))
    assert timeline.told == ["start sw-1"]
