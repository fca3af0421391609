"""250 cabled switches of two series are upgraded within three nights of six hours, and then downgraded.

A reload takes 20 minutes. Two switches are off, a canary rolls back, a switch dies, the manager restarts, and
configuration changes go on. The workers are scripted; `test_nights.py` tells the story with the real ones.
"""

import os
import random
import re
from datetime import timedelta

import pytest

from gitops_ctl.devices.model.reload_window import ReloadWindow
from gitops_ctl.devices.upgrades import pipeline
from gitops_ctl.devices.upgrades.steps import dependencies
from gitops_ctl.workflows.upgrade.document import UpgradeSettings
from tests.doubles.apiserver import custom
from tests.doubles.apiserver.schema_facts import Fact
from tests.support.devices.nights.fleet import NEW, OLD, TURN, LargeFleet

pytestmark = pytest.mark.simulation

SEED = int(os.environ.get("SIMULATION_SEED", "1"))
STILL = ("Scheduled", "Halted", "Succeeded", "CanariesPassed")


async def wait_until_still(fleet, draw):
    """Take turns until the upgrade needs a person or its night. Return its standing."""
    for _ in range(timedelta(hours=7) // TURN):
        if draw.random() < 0.02:
            fleet.reborn()
        free = [name for name in fleet.versions if fleet.is_up(name) and fleet.lock(name) is None]
        fleet.writing = set(draw.sample(free, 1)) if draw.random() < 0.1 else set()
        if not await fleet.take_turn() and fleet.standing in STILL and not fleet.is_soaking:
            fleet.writing = set()
            return fleet.standing
    raise AssertionError(fleet.summarize()["message"])


async def request_for_tonight(fleet, hours):
    fleet.skip_to(9)
    start = fleet.now.replace(hour=22)
    window = ReloadWindow(start, start + timedelta(hours=hours), is_daily=True)
    return await fleet.request(NEW, UpgradeSettings(window=window, pauses=False))


async def upgrade(fleet, draw, hours):
    """Do what the status says each morning. Return the standing after each night."""
    standings = []
    while len(standings) < 9:
        assert await wait_until_still(fleet, draw) == "Scheduled"
        fleet.skip_to(22)
        standings.append(await wait_until_still(fleet, draw))
        if standings[-1] == "Succeeded":
            break
        if standings[-1] == "Halted":
            assert "`gitops-ctl upgrade IMAGE` again" in fleet.next_step
            fleet.faulty.clear()
            fleet.control(cancels=True)
            await request_for_tonight(fleet, hours)
    return standings


def build_fleet(size, draw, monkeypatch):
    # Checking the schema at each write, and decoding the same objects again and again, would take most of the time.
    monkeypatch.setattr(custom, "problems", lambda *_arguments, **_options: ())
    monkeypatch.setattr(pipeline, "decode_upgrade", Fact(pipeline.decode_upgrade, most=2000))
    monkeypatch.setattr(dependencies, "parse_frozen_rollout", Fact(dependencies.parse_frozen_rollout, most=10))
    fleet = LargeFleet(size)
    fleet.off = set(fleet.layout.draw_leaves(draw, 2))
    return fleet


def list_behind(fleet, version):
    return {name for name, running in fleet.versions.items() if running != version}


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("size", [pytest.param(12, marks=pytest.mark.ci), pytest.param(250, marks=pytest.mark.slow)])
async def test_a_campus_is_upgraded_within_three_nights_and_then_downgraded(size, monkeypatch):
    draw = random.Random(SEED)
    fleet = build_fleet(size, draw, monkeypatch)
    plan = await request_for_tonight(fleet, 6)
    assert re.search(r"\d+ waves in 1 night", plan)
    assert all(name in plan for name in fleet.off)

    canaries = fleet.list_canaries()
    fleet.faulty.add(draw.choice(canaries))
    fleet.dying.add(next(name for name in fleet.layout.draw_leaves(draw, 5) if name not in (*fleet.off, *canaries)))
    assert await upgrade(fleet, draw, 6) == ["Halted", "Halted", "Succeeded"]
    assert list_behind(fleet, NEW) == fleet.off
    assert all(not 4 <= time.hour < 22 for time, _ in fleet.reloads)

    await fleet.request(OLD, UpgradeSettings())
    assert await wait_until_still(fleet, draw) == "CanariesPassed"
    assert "`gitops-ctl upgrade --continue" in fleet.next_step
    fleet.control(cancels=False)
    assert await wait_until_still(fleet, draw) == "Succeeded"

    assert list_behind(fleet, OLD) == set()
    assert set(fleet.requests.values()) == {1}
    assert fleet.violations == []


@pytest.mark.ci
async def test_a_window_that_is_too_short_repeats_until_the_work_is_done(monkeypatch):
    draw = random.Random(SEED)
    fleet = build_fleet(9, draw, monkeypatch)
    nights = int(re.search(r"in (\d+) nights", await request_for_tonight(fleet, 1))[1])

    standings = await upgrade(fleet, draw, 1)
    assert standings == [*["Scheduled"] * (len(standings) - 1), "Succeeded"]
    assert abs(len(standings) - nights) <= 1
    assert {time.hour for time, _ in fleet.reloads} == {22}
    assert (list_behind(fleet, NEW), fleet.violations) == (fleet.off, [])
