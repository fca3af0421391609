"""Git, a Sync with stages, and the workers of its switches, for the grant planner."""

from dataclasses import dataclass, field
from datetime import timedelta

from gitops_ctl.api.cisco.iosxe_config_status import Outcome
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.plan.records import find_gap
from gitops_ctl.documents.rules.stages import Stage
from tests.support.devices.config.fleet import DIGEST, Fleet, a_plan, key

HOUR = timedelta(hours=1)
PILOT = Stage(key("site"), 0, "pilot", 2 * HOUR, {"matchLabels": {"site": "lab"}})
EUROPE = Stage(key("site"), 1, "europe", HOUR, {"matchLabels": {"site": "eu"}}, earlier=[PILOT])
OTHERS = Stage(key("site"), 2, "others", earlier=[PILOT, EUROPE])
STAGES = {"lab1": PILOT, "lab2": PILOT, "eu1": EUROPE, "eu2": EUROPE, "us1": OTHERS}
START = "0" * 40


@dataclass
class Switch:
    """The data of one switch, as the set of the commits whose lines it has."""

    log: dict = field(default_factory=lambda: {START: frozenset()})
    live: str = START
    running: frozenset = frozenset()
    before_write: frozenset | None = None

    @property
    def newest(self):
        return next(reversed(self.log))


class StagedFleet(Fleet):
    """Switches that have had their first commit a day ago."""

    def __init__(self):
        super().__init__()
        self.stages = {key(name): stage for name, stage in STAGES.items()}
        self.switches = {name: Switch() for name in STAGES}
        self.reverted = {}
        self.commits = 0
        for name in STAGES:
            self.add(name, commit=START, plan=a_plan(changes=0), is_checked_since_grant=True)
            self.declare(name, drift_policy="revert", staged_generation=1, spec_digest=DIGEST)
            self._settle(name, "Unchanged")
        self.reconcile()
        self.now += 24 * HOUR

    def commit(self, *names, reverts=None, applies=True):
        self.commits += 1
        commit = f"{self.commits:x}".rjust(12, "c").ljust(40, "0")
        self.reverted[commit] = reverts
        for name in names:
            switch = self.switches[name]
            data = switch.log[switch.newest]
            switch.log[commit] = data - {reverts} if reverts else data | {commit}
            self.declare(name, commit=commit, problem="it differs", is_outdated=True, has_window_consent=False)
            if applies:
                self.apply(name)
        return commit

    def revert(self, commit, **options):
        names = [name for name, switch in self.switches.items() if commit in switch.log[switch.newest]]
        return self.commit(*names, reverts=commit, **options)

    def apply(self, name):
        """Let the Sync apply the spec in Git, and the worker compare the switch with it."""
        switch = self.switches[name]
        if switch.live == switch.newest:
            return
        switch.live = switch.newest
        self.apply_commit(name, switch.live, plan=None)
        if self.configs[name].is_unreachable:
            self.turn_off(name)
        else:
            self._compare(name)

    def consent(self, name):
        self.now += timedelta(seconds=1)
        self.declare(name, has_window_consent=True, window_consent_at=to_rfc3339(self.now))

    def turn_off(self, name):
        self.set(name, is_unreachable=True)
        self.set_ready(name, "DeviceUnreachable")
        if self.configs[name].outcome is None:
            self.report(name, "Blocked")

    def turn_on(self, name):
        self.now += timedelta(seconds=1)
        config = self.configs[name]
        self.set(name, is_unreachable=False, outcome=config.outcome if config.is_settled else None)
        self._compare(name)

    def drift(self, name):
        self.set(name, wants_slot=True, plan=a_plan(self.configs[name].generation))
        self.set_ready(name, "SlotPending")

    def set_ready(self, name, reason):
        if (reason == "InSync") != (self.configs[name].ready_reason == "InSync"):
            self.set(name, ready_since=to_rfc3339(self.now))
        self.set(name, ready_reason=reason)

    def may_write(self, name):
        config = self.configs[name]
        has_slot = config.is_granted and not config.grant.needs_slot
        return has_slot and not config.is_unreachable and (config.outcome is None or config.wants_slot)

    def work(self, name):
        """Do what the grant permits. Return True if that was a write."""
        config = self.configs[name]
        switch = self.switches[name]
        if config.is_granted and config.is_in_sync and config.outcome is None and not config.is_unreachable:
            self._settle(name, "Unchanged")
        if not self.may_write(name) or config.is_in_sync:
            return False

        if not config.is_settled:
            switch.before_write = switch.running
            switch.running = switch.log[switch.live]
            self.set(name, written_commits=(switch.live, *config.written_commits)[:2])
        self._settle(name, "Applied" if not config.is_settled else config.outcome.result)
        return True

    def fail(self, name):
        self.finish(name, "RolledBack")
        self.set_ready(name, "ManagementLost")

    def run(self, hours=0):
        """Let that time pass, and then all that can happen. Return the grant's reason for each unfinished switch."""
        self.now += hours * HOUR
        for _ in range(2 * len(STAGES)):
            self.reconcile()
            for name in STAGES:
                self.work(name)
        reasons = dict(zip(STAGES, self.reconcile(), strict=True))
        return {name: reason for name, reason in reasons.items() if reason != "Completed"}

    def reconcile(self, *arguments, **options):
        self.returning = set()
        for name, switch in self.switches.items():
            self._read_git(name)
            if switch.log[switch.newest] == switch.before_write:
                self.returning.add(key(name))
        return super().reconcile(*arguments, **options)

    def _read_git(self, name):
        gap = find_gap(self.configs[name], self.declarations[key(name)])
        if gap is None:
            return
        log = self.switches[name].log
        commits = list(log)
        between = commits[commits.index(gap.old) + 1 : commits.index(gap.new)] if gap.old else []
        kept = {commit for commit in log if self.reverted.get(commit) or commit in {START, *log[gap.new]}}
        lacked = (*reversed(between), *gap.unwritten)
        self.declare(name, lacked_commits={commit: "Current" if commit in kept else "Replaced" for commit in lacked})

    def _compare(self, name):
        config = self.configs[name]
        switch = self.switches[name]
        changes = len(switch.log[switch.live] ^ switch.running) or int(config.wants_slot)
        self.set(name, plan=a_plan(config.generation, changes))
        self.set_ready(name, "InSync" if config.is_settled and not changes else "SlotPending")

    def _settle(self, name, result):
        self.now += timedelta(seconds=1)
        generation = self.configs[name].generation
        outcome = Outcome(generation=generation, result=result, at=to_rfc3339(self.now))
        self.set(name, outcome=outcome, applied_commit=self.switches[name].live, wants_slot=False)
        self._compare(name)
