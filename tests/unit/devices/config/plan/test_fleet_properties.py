"""Random commits, failures, repairs, upgrades and lost grant writes against the grant planner."""

import random
from collections import Counter

import pytest

from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS
from gitops_ctl.devices.config.plan.state import holds_slot
from tests.support.devices.config.fleet import Fleet, a_policy, key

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
