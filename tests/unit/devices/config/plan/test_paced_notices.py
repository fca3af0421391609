"""A large commit under `devicesAtOnce`: a device that only waits gets no grant while the waves go on."""

from datetime import timedelta

import pytest

from gitops_ctl.devices.config.explain.waves import read_device_changes
from gitops_ctl.devices.config.model import Pace
from gitops_ctl.devices.config.plan.notices import MAX_DELAY_S, PERIOD_S, SLOW_WRITE, NoticeDelay
from gitops_ctl.devices.config.plan.state import holds_slot
from gitops_ctl.devices.model.neighbors import Announcement
from tests.support.devices.config.configs import a_config
from tests.support.devices.config.fleet import SECOND, Fleet, a_plan, key

ACCESSES = [f"sw{number:02}" for number in range(20)]


class Campus(Fleet):
    """Twenty access switches on one core. A worker plans a device only when it has a slot."""

    def __init__(self, limit=8):
        super().__init__()
        self.pace = Pace(key("main"), limit)
        self.delay = NoticeDelay()
        for name, neighbors in {"core": ACCESSES, **{name: ["core"] for name in ACCESSES}}.items():
            self.add(name, plan=None)
            self.set_device(name, neighbors=frozenset(map(Announcement, neighbors)))

    def wait(self, seconds):
        for _ in range(int(seconds / PERIOD_S)):
            self.now += timedelta(seconds=PERIOD_S)
            self.reconcile(delay=self.delay)

    def start_wave(self, *, harmless=None):
        self.reconcile(delay=self.delay)
        wave = [name for name, config in self.configs.items() if holds_slot(config)]
        for name in wave:
            self.set(name, plan=a_plan(harmless=harmless), is_writing=True)
        return wave

    def write_wave(self, seconds=20, *, harmless=None):
        wave = self.start_wave(harmless=harmless)
        self.wait(seconds)
        for name in wave:
            self.finish(name, "Applied", spends_slot=True)
            self.set(name, plan=a_plan(changes=0))
        return wave


@pytest.mark.parametrize(("harmless", "sizes"), [(None, [1, 2, 4, 8, 5, 1]), (True, [1, 2, 4, 8, 6])])
def test_each_device_gets_two_grants_and_the_last_follows_the_last_write_at_once(harmless, sizes):
    campus = Campus()
    assert [len(campus.write_wave(harmless=harmless)) for _ in sizes] == sizes
    assert set(campus.reconcile(delay=campus.delay)) == {"Completed"}
    assert campus.writes == 2 * len(campus.configs)

    campus.reconcile(delay=campus.delay)
    assert campus.delay.until_s is None


def test_a_period_that_ends_between_two_waves_is_followed_by_another():
    campus = Campus()
    campus.write_wave()
    campus.now += timedelta(seconds=PERIOD_S)
    assert campus.start_wave() == ["sw01", "sw02"]
    assert campus.grant("core") is None


def test_a_core_with_a_plan_does_not_overtake_the_access_switches():
    campus = Campus()
    campus.set("core", plan=a_plan())
    assert [campus.write_wave() for _ in range(2)] == [["sw00"], ["sw01", "sw02"]]


def test_a_failure_halts_the_devices_without_a_grant_at_once():
    campus = Campus()
    campus.write_wave()
    campus.finish(campus.start_wave()[0], "RolledBack")
    assert set(campus.reconcile(delay=campus.delay)[4:]) == {"CommitFailed"}


@pytest.mark.parametrize(("limit", "quiet_s"), [(1, 0), (8, SLOW_WRITE.total_seconds() - PERIOD_S)])
def test_a_wait_for_a_single_slot_or_for_a_hanging_write_is_announced(limit, quiet_s):
    campus = Campus(limit)
    campus.start_wave()
    campus.wait(quiet_s)
    assert campus.grant("core") is None
    campus.wait(PERIOD_S)
    assert campus.grant("core").reason == "PlanPending"


def test_a_long_change_announces_its_waits():
    campus = Campus(2)
    for _ in range(4):
        campus.write_wave(MAX_DELAY_S / 5)
    assert campus.grant("core") is None
    campus.write_wave(MAX_DELAY_S / 5 + PERIOD_S)
    assert campus.grant("core").reason == "PlanPending"


def test_the_waves_of_one_commit_do_not_hide_the_wait_of_another():
    campus = Campus()
    campus.start_wave()
    campus.add("other", commit=SECOND, plan=None)
    campus.wait(2 * PERIOD_S)
    assert (campus.grant("other").reason, campus.grant("core")) == ("PlanPending", None)


@pytest.mark.parametrize(("plans", "is_harmless"), [([], False), ([True], True), ([True, None], False)])
def test_the_forecast_takes_a_device_without_a_plan_to_be_like_the_others(plans, is_harmless):
    config = a_config("core", metadata={"generation": 1})
    configs = {key("core"): config}
    for name, harmless in zip(ACCESSES, plans, strict=False):
        configs[key(name)] = {**config, "status": {"plan": a_plan(harmless=harmless).to_dict()}}
    assert read_device_changes(configs)[key("core")].is_harmless is is_harmless
