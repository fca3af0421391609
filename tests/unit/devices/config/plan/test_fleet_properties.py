"""Random commits, failures, repairs, upgrades, lost grant writes and stages against the grant planner."""

import random
from collections import Counter

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import Grant
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS
from gitops_ctl.devices.config.plan.seen_plans import SeenPlans
from gitops_ctl.devices.config.plan.state import holds_slot
from tests.support.devices.config.fleet import Fleet, a_policy, key
from tests.support.devices.config.staged_fleet import HOUR, STAGES, StagedFleet

pytestmark = pytest.mark.ci

ZONES = {"a": "north", "b": "north", "c": "north", "d": "south", "e": "south"}
FLEET_LIMIT, ZONE_LIMIT = 3, 2


class World:
    """Plays Git, the workers and a rollout, and keeps its own record of the commits that must stay halted."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.fleet = Fleet(fleet_policy=a_policy(fleet=FLEET_LIMIT, zone=ZONE_LIMIT))
        self.commits = 0
        self.failed, self.halted, self.retries = {}, {}, set()
        self.seen = Counter()
        self.commit(list(ZONES))

    def commit(self, names, **members):
        self.commits += 1
        commit = f"{self.commits:040x}"
        for name in names:
            if name in self.fleet.configs:
                self.fleet.apply_commit(name, commit, **{"drift_policy": "revert", **members})
            else:
                self.fleet.add(name, commit=commit, zone=ZONES[name])

    def reconcile(self, lost=()):
        self.fleet.reconcile(lost)
        if not lost:
            self.halted |= self.failed

    def may_write(self, name):
        grant = self.fleet.configs[name].current_grant
        return grant is not None and grant.state == "Granted" and not grant.needs_slot

    def work(self, name, result):
        config = self.fleet.configs[name]
        if config.is_writing:
            self.finish(name, result)
        elif self.may_write(name) and (config.outcome is None or config.wants_slot):
            self.start(name)

    def start(self, name):
        config, declaration = self.fleet.configs[name], self.fleet.declarations[key(name)]
        commit = config.grant.commit
        if commit in self.halted and not config.is_settled:
            assert name in self.halted[commit] or declaration.allowed_halt, f"{name} got the halted commit {commit}"
        if name in self.failed.get(commit, ()) or declaration.allowed_halt:
            self.retries.add(name)
        self.seen[config.grant.reason] += 1
        self.fleet.set(name, is_writing=True, wants_slot=False)

    def finish(self, name, result):
        commit, was_settled = self.fleet.grant(name).commit, self.fleet.configs[name].is_settled
        self.fleet.finish(name, result)
        if result != "Applied":
            self.failed.setdefault(commit, set()).add(name)
        elif name in self.retries and not was_settled:
            self.failed.pop(commit, None)
            self.halted.pop(commit, None)
        self.retries.discard(name)

    def delete(self, name):
        config = self.fleet.configs[name]
        if config.is_writing and not config.is_settled:
            self.failed.setdefault(config.grant.commit, set()).add(name)
        self.retries.discard(name)
        self.fleet.delete(name)

    def list_upgrading(self):
        return {device.name for device, state in self.fleet.devices.items() if state.is_upgrading}

    def upgrade(self, name):
        """Start or end an upgrade, counting what the rollout controller is told."""
        busy = {device.name for device in self.fleet.reserved} | self.list_upgrading()
        busy |= {other for other, config in self.fleet.configs.items() if holds_slot(config)}
        self.fleet.set_device(name, is_upgrading=name not in self.list_upgrading() and fits(busy | {name}))

    def step(self):
        name, chance = self.random.choice(list(ZONES)), self.random.random()
        config = self.fleet.configs.get(name)
        if chance < 0.05 or config is None:
            self.commit(self.random.sample(list(ZONES), self.random.choice((1, 1, 3, 5))))
        elif chance < 0.06:
            self.commit([name], drift_policy="pause")
        elif chance < 0.07:
            self.delete(name)
        elif chance < 0.08 and config.grant is not None and config.grant.reason == "CommitFailed":
            self.fleet.declare(name, allowed_halt=config.grant.halt.digest)
        elif chance < 0.15:
            self.fleet.set(name, wants_slot=config.outcome is not None and not config.is_writing)
        elif chance < 0.2:
            self.upgrade(name)
        elif chance < 0.45:
            self.reconcile(self.random.sample(list(ZONES), self.random.choice((0, 0, 2))))
        else:
            self.work(name, self.random.choice(("Applied", "Applied", "Applied", "RolledBack")))

    def check_budgets(self):
        configs = self.fleet.configs
        assert fits(
            self.list_upgrading() | {name for name in configs if configs[name].is_writing or self.may_write(name)}
        )

    def drain(self):
        for name in self.list_upgrading():
            self.fleet.set_device(name, is_upgrading=False)
        for _ in range(4 * len(ZONES)):
            self.reconcile()
            for name in self.fleet.configs:
                self.work(name, "Applied")


def fits(names):
    return len(names) <= FLEET_LIMIT and all(count <= ZONE_LIMIT for count in Counter(map(ZONES.get, names)).values())


@pytest.mark.parametrize(
    "seeds", [range(12), pytest.param(range(12, 120), marks=pytest.mark.soak)], ids=["few", "many"]
)
def test_halts_hold_budgets_are_kept_and_every_wait_ends(seeds):
    seen = Counter()
    for seed in seeds:
        world = World(seed)
        for _ in range(250):
            world.step()
            world.check_budgets()
        world.drain()
        fleet, writes = world.fleet, world.fleet.writes
        assert set(fleet.reconcile()) <= {"Completed", "RetryAllowed", "CommitFailed", "Paused"}, seed
        assert not [name for name, config in fleet.configs.items() if config.wants_slot], seed
        assert (fleet.writes, fleet.reserved) == (writes, set()), seed
        seen += world.seen
    assert seen.keys() == SLOT_REASONS


class StagedWorld:
    """Plays a team whose Sync has stages, and keeps its own record of what each switch has run, and for how long."""

    def __init__(self, seed):
        self.seed = seed
        self.random = random.Random(seed)
        self.fleet = StagedFleet()
        self.revertible = []
        self.soaking = {name: {} for name in STAGES}
        self.soaked = {name: set() for name in STAGES}
        self.seen = Counter()

    def list_carried(self, name):
        """Return the commits whose lines a write of the live spec adds, and the reverts whose lines it takes away."""
        switch = self.fleet.switches[name]
        data = switch.log[switch.live]
        reverts = {commit for commit in switch.log if self.fleet.reverted.get(commit) in switch.running - data}
        return (data - switch.running) | reverts

    def is_proven_on(self, name, commit):
        switch = self.fleet.switches[name]
        if commit not in switch.log or commit in self.soaked[name]:
            return True
        if self.fleet.configs[name].is_unreachable and self.fleet.declarations[key(name)].has_window_consent:
            return True
        if commit in self.soaking[name]:
            return False
        # It was never written there. That is right only for the revert of what the switch does not have.
        reverted = self.fleet.reverted[commit]
        return reverted is not None and reverted not in switch.running

    def reconcile(self):
        self.fleet.reconcile()
        for name, config in self.fleet.configs.items():
            self.seen[config.grant.reason] += 1
            if not self.fleet.may_write(name) or config.is_settled:
                continue
            switch = self.fleet.switches[name]
            if self.fleet.declarations[key(name)].has_window_consent or switch.log[switch.live] == switch.before_write:
                self.seen["skipped"] += 1
                continue
            for earlier in (other for other in STAGES if STAGES[other].number < STAGES[name].number):
                early = [commit for commit in self.list_carried(name) if not self.is_proven_on(earlier, commit)]
                assert not early, f"seed {self.seed}: {name} gets {early} before {earlier} has soaked it"

    def work(self, name):
        carried = self.list_carried(name)
        is_repair = self.fleet.configs[name].is_settled
        if self.fleet.work(name):
            self.soaking[name] |= dict.fromkeys(self.soaking[name] if is_repair else carried, self.fleet.now)
        if self.fleet.configs[name].ready_reason == "InSync":  # the write of a newer commit has repaired its drift too
            self.soaking[name] = {commit: since or self.fleet.now for commit, since in self.soaking[name].items()}
        self.pass_time(0)

    def pass_time(self, hours):
        self.fleet.now += hours * HOUR
        for name, soaks in self.soaking.items():
            ended = (commit for commit, since in soaks.items() if since and since + STAGES[name].soak <= self.fleet.now)
            self.soaked[name].update(ended)

    def disturb(self, name):
        config = self.fleet.configs[name]
        if config.is_unreachable:
            self.fleet.turn_on(name)
            self.soaking[name] = dict.fromkeys(self.soaking[name], None if config.wants_slot else self.fleet.now)
            return
        self.pass_time(0)
        self.soaking[name] = dict.fromkeys(self.soaking[name])
        if config.is_settled and self.random.random() < 0.5:
            self.fleet.drift(name)
        else:
            self.fleet.turn_off(name)

    def restart(self):
        """Let time pass without a manager, which then knows only what is stored."""
        steady = [name for name, config in self.fleet.configs.items() if config.is_settled and not config.wants_slot]
        for name in self.random.sample(steady, min(1, len(steady))) * 2:
            self.pass_time(self.random.choice((0.1, 1)))
            self.disturb(name)
        for name, config in self.fleet.configs.items():
            self.fleet.set(name, grant=parse(Grant, config.grant.to_dict()))
        self.fleet.seen_plans = SeenPlans()

    def step(self):
        name = self.random.choice(list(STAGES))
        chance = self.random.random()
        applies = self.random.random() < 0.7
        if chance < 0.06:
            names = self.random.sample(list(STAGES), self.random.choice((1, 2, 3, 5)))
            self.revertible.append(self.fleet.commit(*names, applies=applies))
        elif chance < 0.09 and self.revertible:
            self.fleet.revert(self.revertible.pop(self.random.choice((-1, -1, 0))), applies=applies)
        elif chance < 0.1:
            self.fleet.consent(name)
        elif chance < 0.13 or (chance < 0.2 and self.fleet.configs[name].is_unreachable):
            self.disturb(name)
        elif chance < 0.16:
            self.restart()
        elif chance < 0.3:
            self.pass_time(self.random.choice((0.1, 0.5, 1.5)))
        elif chance < 0.45:
            self.fleet.apply(name)
        else:
            self.work(name)
        self.reconcile()

    def drain(self):
        """Let all happen that needs no person. Return the switches that are on, and do not have what Git has."""
        for name in STAGES:
            self.fleet.apply(name)
        for _ in range(8):
            self.pass_time(2)
            for _ in range(4):
                self.reconcile()
                for name in STAGES:
                    self.work(name)
        self.reconcile()
        behind = (name for name, switch in self.fleet.switches.items() if switch.running != switch.log[switch.newest])
        return [name for name in behind if not self.fleet.configs[name].is_unreachable]


@pytest.mark.parametrize("seeds", [range(4), pytest.param(range(4, 100), marks=pytest.mark.soak)], ids=["few", "many"])
def test_no_switch_gets_a_commit_before_its_stage_and_each_wait_ends_or_names_its_way_out(seeds):
    seen = Counter()
    for seed in seeds:
        world = StagedWorld(seed)
        for _ in range(200):
            world.step()

        # Whatever still waits names a switch that is off, and the consent for that switch ends the wait.
        behind = world.drain()
        for _ in STAGES:
            for name in behind:
                grant = world.fleet.grant(name)
                assert grant.reason == "StageBlocked", (seed, name, grant.message)
                if world.fleet.configs[awaited := grant.stage.waits_for].is_unreachable:
                    assert f"consent outside-window devices/{awaited}.yaml" in grant.message, seed
                    world.fleet.consent(awaited)
            behind = behind and world.drain()
        assert behind == [], seed
        seen += world.seen
    assert seen.keys() >= {"StagePending", "StageBlocked", "Superseded", "NoChanges", "Repair", "skipped"}
