"""`plan` and the manager's guard agree, on a campus whose switches report, are paused, are off, fail or are held."""

import random
import subprocess
from collections import Counter

import pytest

from gitops_ctl.devices.config.outages.guard import OutageGuard
from tests.support.devices.campus.guarded_site import ADD, CUT, GuardedSite
from tests.support.devices.campus.system import open_campus_system

pytestmark = [pytest.mark.simulation, pytest.mark.slow]

PROVIDERS = ("core", "dist-1")
SEEDS = (1, 2, 3)
STEPS = 8


class RandomTeam:
    """Makes random commits on a site in a random state. Each VLAN that it adds needs core and dist-1."""

    def __init__(self, site, seed):
        self.site = site
        self.random = random.Random(seed)
        self.vlan = 70
        self.paused = set()
        self.is_cut = False

    def disturb(self):
        name = self.random.choice(PROVIDERS)
        state = self.random.choice(("report", "revert", "revert", "pause", "power", "fail", "none"))
        switch = self.site.system.network.switches["dist-1"]
        if state in ("report", "revert"):
            self.site.set_drift_policy(name, state)
        elif state == "pause":
            self.site.run(*(("resume", name, "--yes") if name in self.paused else ("pause", name)))
            self.paused ^= {name}
        elif state == "power":
            switch.set_power(is_on=not switch.is_powered)
        elif state == "fail":  # the network check rolls the loss of a link back
            self.site.edit("core", "int gi1/0/2; shutdown")
        self.site.system.wait(330 if state == "power" else 10)  # the next comparison notices a switch that is off

    def edit(self):
        kind = self.random.choice(("provide", "move", "both", "both", "cut", "server"))
        if kind in ("provide", "both"):
            self.vlan += 1
            self._carry("core", 1, more=f"int vlan{self.vlan}; ip address 198.18.{self.vlan}.1 255.255.255.0")
            self._carry("dist-1", 1, 3)
        if kind in ("move", "both"):
            self._carry("access-2", 1, more=f"int gi1/0/8; switchport access vlan {self.vlan}")
        if kind == "cut":
            self.site.edit("dist-1", f"int gi1/0/3; {ADD}" if self.is_cut else CUT)
            self.is_cut = not self.is_cut
        name = self.random.choice((*PROVIDERS, "access-2", "access-3"))
        self.site.edit(name, f"ntp server 198.19.{self.random.randrange(250)}.{self.random.randrange(1, 250)}")

    def _carry(self, name, *ports, more=""):
        lines = [f"vlan {self.vlan}", *(f"int gi1/0/{n}; switchport trunk allowed vlan add {self.vlan}" for n in ports)]
        self.site.edit(name, "; ".join(filter(None, (*lines, more))))


def compare_commits(site, seed, answers):
    """Yield for each commit whether it was held, waited or went free."""
    team = RandomTeam(site, seed)
    for _ in range(STEPS):
        team.disturb()
        team.edit()
        plan = site.read_plan()
        changed = {device["name"] for device in plan["devices"]}
        held_before = {name for name, status in site.read_statuses().items() if status["grant"].get("outageCommits")}
        site.run("commit", "--yes")
        site.system.wait(150)

        # The first answer counts: a write that fails afterwards changes the next ones.
        head = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=site.system.checkout, text=True).strip()
        holds = next(holds for commits, holds in answers if head in commits)
        held = {key.name for key, hold in holds.items() if hold.reason == "ConsentRequired"}
        waiting = {key.name for key in holds} - held
        assert plan["held"] == bool(held & changed or held - held_before), site.system.transcript[-20:]
        assert {wait["device"] for wait in plan["waits"]} == waiting & changed, site.system.transcript[-20:]
        yield "held" if plan["held"] else "waits" if plan["waits"] else "free"


def test_plan_and_the_guard_always_agree(tmp_path, monkeypatch):
    answers = []
    read_holds = OutageGuard.read_holds

    async def record(guard, fleet, graph):
        holds = await read_holds(guard, fleet, graph)
        answers.append(({declared.commit for declared in fleet.declarations.values()}, holds))
        return holds

    monkeypatch.setattr(OutageGuard, "read_holds", record)
    seen = Counter()
    for seed in SEEDS:
        home = tmp_path / str(seed)
        home.mkdir()
        with open_campus_system(home, seed) as system:
            seen.update(compare_commits(GuardedSite(system), seed, answers))
    assert seen.keys() == {"held", "waits", "free"}
