"""After a death at any step of a write, an undo or a save, the worker saves its own change and nobody's trial."""

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import WRITABLE_RUNNING, Fault
from tests.support.devices.config.undo import ask_for_undo, write
from tests.support.devices.config.worker import build_vlans, run_with_worker
from tests.unit.devices.config.worker.test_save_guard import HELD, TRIAL, both_ways, compare, list_saved, type_by_hand

OPT_IN = {"allowUnconfirmedWrites": True}
TRIALS = {"in the written list": TRIAL, "elsewhere": ("snmp-server location trial",), "removal": ("no vlan 98",)}
EFFECTS = ("edit-config", "commit", "save-config", "iosxeconfigs", "leases", "unlock")
"""A death at any other point leaves the same state as one after the last of these."""


async def prepare_write(rig):
    await rig.declare(build_vlans(10, 30), grant=OPT_IN)
    await rig.clock.sleep(5)
    return lambda: rig.declare(build_vlans(10, 20), grant=OPT_IN)


async def prepare_undo(rig):
    await write(rig, build_vlans(10, 20))
    await write(rig, build_vlans(10, 30), commit="b" * 40)
    await rig.clock.sleep(5)
    return lambda: ask_for_undo(rig)


async def prepare_save(rig):
    begin = await prepare_write(rig)
    rig.switch.inject(Fault("refuse", "save-config", tag="operation-failed", times=2))
    await begin()
    await rig.wait_for(lambda status: status.get("unsaved"))
    return lambda: rig.clock.sleep(60)


async def die(rig, prepare, is_last, *, before=(), after=(), down_s=5):
    """Kill the worker once `is_last` holds for its points, with a trial before or after that. Return those points."""
    rig.set_vlan(98, "foreign")
    begin = await prepare(rig)
    if before:
        type_by_hand(rig, *before)

    rig.points.clear()
    rig.on_point = lambda _point: rig.kill() if is_last(rig.points) else None
    await begin()
    await rig.clock.sleep(3)
    points = list(rig.points)
    rig.on_point = lambda _point: None

    await rig.stop()
    await rig.clock.sleep(down_s)
    if after:
        type_by_hand(rig, *after)
    rig.start()
    await rig.clock.sleep(200)
    return points


def has_saved_trial(rig):
    return "trial" in rig.read_xml("startup") or 98 not in list_saved(rig)


@pytest.mark.parametrize("sessions", [1, pytest.param(None, marks=pytest.mark.ci)], ids=["history", "no history"])
@pytest.mark.parametrize("trial", TRIALS)
def test_a_recovery_that_confirms_does_not_save_a_later_trial(tmp_path, sessions, trial):
    async def scenario(rig):
        await die(rig, prepare_write, lambda points: "after commit" in points, after=TRIALS[trial])
        assert (await compare(rig), 20 in rig.read_vlans(), has_saved_trial(rig)) == (HELD, True, False)

        type_by_hand(rig, "write memory")
        assert await compare(rig) == "InSync"

    run_with_worker(tmp_path, scenario, history_sessions=sessions)


@pytest.mark.ci
@both_ways
def test_a_write_that_nobody_has_read_back_is_saved_if_it_is_as_planned(tmp_path, sessions):
    async def scenario(rig):
        await die(rig, prepare_write, lambda points: "after edit-config" in points)
        assert (await compare(rig), list_saved(rig)) == ("InSync", {10, 20, 98})

    run_with_worker(tmp_path, scenario, history_sessions=sessions, capabilities=WRITABLE_RUNNING)


@pytest.mark.parametrize(
    "trial",
    [
        pytest.param(("vlan 98", "name trial"), id="beside the edit"),
        *(pytest.param(lines, id=name, marks=pytest.mark.ci) for name, lines in TRIALS.items()),
    ],
)
def test_a_write_that_nobody_has_read_back_is_not_saved_with_a_later_trial(tmp_path, trial):
    async def scenario(rig):
        await die(rig, prepare_write, lambda points: "after edit-config" in points, after=trial)
        assert (await compare(rig), list_saved(rig), has_saved_trial(rig)) == (HELD, {10, 30, 98}, False)

    run_with_worker(tmp_path, scenario, history_sessions=None, capabilities=WRITABLE_RUNNING)


@pytest.mark.slow
@both_ways
@pytest.mark.parametrize("down_s", [5, 900], ids=["short", "long"])
@pytest.mark.parametrize("typed", ["never", "before", "after"])
@pytest.mark.parametrize("prepare", [prepare_write, prepare_undo, prepare_save], ids=["write", "undo", "retry"])
def test_a_death_at_any_step_saves_all_but_a_trial(tmp_path, prepare, typed, down_s, sessions):
    def run(name, is_last, trial):
        async def scenario(rig):
            points = await die(rig, prepare, is_last, down_s=down_s, **({} if typed == "never" else {typed: trial}))
            await compare(rig)
            assert not has_saved_trial(rig), (trial, points)
            assert typed != "never" or rig.read_vlans() == rig.read_vlans("startup"), points
            return points

        return run_with_worker(tmp_path / name, scenario, history_sessions=sessions)

    points = run("whole", lambda _points: False, TRIAL)
    counts = [index + 1 for index, point in enumerate(points) if point.removeprefix("after ") in EFFECTS]
    trials = list(TRIALS.values())
    assert counts
    for turn, count in enumerate(counts):
        run(str(count), lambda points, count=count: len(points) == count, trials[turn % len(trials)])
