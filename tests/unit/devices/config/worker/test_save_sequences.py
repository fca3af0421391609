"""Random days of one switch: no trial reaches startup, and each write is saved unless status asks for `write memory`."""

import os
import random

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import CONFIRMED_COMMIT, SYNC_USER, WRITABLE_RUNNING, Fault
from tests.support.devices.config.worker import build_vlans, find_condition, run_with_worker
from tests.unit.devices.config.worker.test_save_guard import HELD, type_by_hand
from tests.unit.devices.config.worker.test_save_rule import PORT, WEB_LIST, build_port

FIRST_SEED = int(os.environ.get("SIMULATION_SEED", "0"))
POINTS = ("before lock", "after edit-config", "after commit", "after unlock", "after is-syncing", "after save-config")
"""Where a write meets a trial or a death. None is between the last read and the save, and a lock delays a trial."""
REQUESTS = ("edit-config", "commit", "unlock", "get-config", "save-config")
TRIALS = (("vlan {number}", "name {mark}"), ("snmp-server location {mark}",), (PORT, "description {mark}"))


class Day:
    """Does random things to a switch and its worker, and knows which trials nobody has saved."""

    def __init__(self, rig, seed):
        self.rig = rig
        self.random = random.Random(seed)
        self.count = 0
        self.unsaved_marks = set()
        self.log = []

    async def write(self, on_point=lambda _point: None):
        self.count += 1
        vlans = build_vlans(*self.random.sample(range(10, 15), 2), name=f"git{self.count}")
        port = build_port(switchport={"mode": "access", "access_vlan": self.random.randint(50, 53)})
        lists = self.random.choice(({}, {"access_lists": {"extended": [WEB_LIST]}}))
        self.rig.on_point = on_point
        await self.rig.declare(vlans | port | lists, grant={"allowUnconfirmedWrites": True})
        await self.rig.clock.sleep(20)
        self.rig.on_point = lambda _point: None

    async def try_by_hand(self):
        self.type_trial()

    def type_trial(self):
        self.count += 1
        mark = f"trial{self.count}x"
        lines = self.random.choice(TRIALS)
        type_by_hand(self.rig, *(line.format(number=100 + self.count, mark=mark) for line in lines))
        self.unsaved_marks.add(mark)

    async def try_during_write(self):
        points = [self.random.choice(POINTS)]

        def type_once(point):
            with self.rig.switch.access() as datastores:
                is_free = not datastores.locks and datastores.pending is None
            if is_free and point in points:
                points.clear()
                self.type_trial()

        await self.write(type_once)

    async def save_by_hand(self):
        type_by_hand(self.rig, "write memory")
        self.unsaved_marks.clear()

    async def reload(self):
        self.rig.switch.set_power(is_on=False)
        self.rig.switch.set_power(is_on=True)

    async def drop_session(self):
        self.rig.switch.inject(Fault(self.random.choice(("drop-before", "drop-after")), self.random.choice(REQUESTS)))
        await self.write()

    async def die(self):
        last = self.random.choice(POINTS)
        await self.write(lambda point: point == last and self.rig.kill())
        await self.rig.stop()
        await self.rig.clock.sleep(self.random.choice((1, 200)))
        if self.random.random() < 0.5:
            self.type_trial()
        self.rig.start()

    async def lose_history(self):
        await self.rig.stop()
        self.rig.lose_history()
        self.rig.start()

    async def live(self, steps):
        actions = (self.write, self.try_by_hand, self.try_during_write, self.drop_session, self.die, self.lose_history)
        for _ in range(steps):
            action = self.random.choice((*actions, *(self.write, self.save_by_hand, self.reload) * 2))
            self.log.append(action.__name__)
            await action()
            await self.rig.clock.sleep(self.random.choice((2, 330)))
            self.check_trials()
            if self.random.random() < 0.4:
                await self.check_writes()
        await self.check_writes()

        # The hint, followed exactly, works.
        await self.save_by_hand()
        await self.rig.clock.sleep(330)
        assert find_condition(await self.rig.read_status()).reason != HELD, self.log

    def check_trials(self):
        startup = self.rig.read_xml("startup")
        assert not [mark for mark in self.unsaved_marks if mark in startup], self.log

    async def check_writes(self):
        await self.rig.clock.sleep(700)
        self.check_trials()

        ready = find_condition(await self.rig.read_status())
        running = self.rig.read_vlans()
        saved = self.rig.read_vlans("startup")
        is_saved = all(saved.get(number) == name for number, name in running.items() if (name or "").startswith("git"))
        assert ready.reason != "ConfigurationInvalid"
        assert is_saved or ready.reason == HELD, (self.log, ready)


def live_day(directory, seed, steps):
    choose = random.Random(seed).choice

    async def scenario(rig):
        rig.switch.sync_user = (SYNC_USER, "")[seed % 2]
        day = Day(rig, seed)
        await day.write()
        await day.live(steps)

    sessions = (1, 0, None)[seed % 3]
    run_with_worker(
        directory, scenario, history_sessions=sessions, capabilities=choose((CONFIRMED_COMMIT, WRITABLE_RUNNING))
    )


@pytest.mark.ci
@pytest.mark.parametrize("seed", range(3))
def test_a_short_day_saves_each_write_and_no_trial(tmp_path, seed):
    live_day(tmp_path, seed, steps=8)


@pytest.mark.soak
@pytest.mark.parametrize("offset", range(3, 33))
def test_a_long_day_saves_each_write_and_no_trial(tmp_path, offset):
    live_day(tmp_path, FIRST_SEED + offset, steps=25)
