"""A fleet of IOSXEConfigs for the grant planner, without a cluster."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

from gitops_ctl.api.cisco.iosxe_config_status import ApplyRecord, ChangeCounts, Outcome, PublishedPlan
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, DeviceState
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.plan.halts import build_deletion_halt
from gitops_ctl.devices.config.plan.seen_plans import SeenPlans
from gitops_ctl.devices.config.plan.state import FleetState, list_reserved_devices
from gitops_ctl.devices.model import names
from tests.support.devices.config.configs import a_config
from tests.support.devices.nodes.objects import policy

FIRST, SECOND, THIRD = "1" * 40, "2" * 40, "3" * 40
DIGEST, OTHER_DIGEST = "sha256:" + "a" * 64, "sha256:" + "b" * 64
ROLE = "operations.cisco.vk/role"
VOICE = {
    "name": "voice",
    "selector": {"matchLabels": {ROLE: "voice"}},
    "maxConcurrentTransfers": 1,
    "maxUnavailable": 1,
}


def key(name):
    return NamespacedName("campus", name)


def a_policy(fleet=10, zone=10):
    return policy(
        globalMaxUnavailable=fleet,
        domainMaxUnavailable={names.ZONE: zone},
        requiredTopologyKeys=[names.REGION, names.ZONE, ROLE],
        riskGroups=[VOICE],
    )


def a_plan(generation=1, changes=1, **members):
    return PublishedPlan(generation=generation, digest=DIGEST, counts=ChangeCounts(create=changes), **members)


class Fleet:
    """Objects that keep the grants which the planner gives them, as the cluster does."""

    def __init__(self, objects="", fleet_policy=None):
        self.policy = fleet_policy or a_policy()
        self.now = datetime(2026, 2, 1, tzinfo=UTC)
        self.configs, self.declarations, self.devices, self.overdue = {}, {}, {}, []
        self.writes, self.reserved, self.deleted = 0, frozenset(), []
        self.windows, self.pace, self.has_default_policy = {}, None, False
        self.seen_plans = SeenPlans()
        self.outages, self.absent, self.taken_back = {}, {}, set()
        self.stages, self.merges, self.returning, self.unstaged_commits = {}, {}, set(), set()
        for name in objects:
            self.add(name)

    def add(self, name, *, commit=FIRST, zone="north", role="access", device=None, **members):
        labels = {names.MANAGED: "true", ROLE: role, **({names.ZONE: zone} if zone else {})}
        self.devices.setdefault(key(device or name), DeviceState(labels=labels))
        defaults = {"created": "2026-01-01T00:00:00Z", "drift_policy": "revert", "keys": frozenset({"vlan"})}
        members = {**defaults, "plan": a_plan(), **members}
        self.configs[name] = ConfigState(key=key(name), generation=1, device=key(device or name), **members)
        self.declarations[key(name)] = DeclaredConfig(file=f"devices/{name}.yaml", commit=commit, signer="author")

    def set(self, name, **members):
        self.configs[name] = replace(self.configs[name], **members)

    def declare(self, name, **members):
        self.declarations[key(name)] = replace(self.declarations[key(name)], **members)

    def set_device(self, name, **members):
        self.devices[key(name)] = replace(self.devices[key(name)], **members)

    def report(self, name, result):
        generation = self.configs[name].generation
        self.set(name, outcome=Outcome(generation=generation, result=result, at="2026-02-01T00:00:00Z"))
        self.set(name, is_writing=False)

    def finish(self, name, result, *, spends_slot=False):
        """End a write under the stored grant, a second later. Only a worker that knows `singleUse` spends its slot."""
        self.now += timedelta(seconds=1)
        grant, at = self.grant(name), to_rfc3339(self.now)
        written = {"generation": grant.generation, "result": result, "at": at}
        failure = None if result == "Applied" else ApplyRecord(commit=grant.commit, **written)
        spent = grant.generation if spends_slot and grant.single_use and not failure else None
        outcome = (
            Outcome(**written, spent_generation=spent) if grant.generation == self.configs[name].generation else None
        )
        self.set(name, outcome=outcome, failed_write=failure, is_writing=False, wants_slot=False)
        if failure:
            self.set(name, failed_commits=self.configs[name].failed_commits | {grant.commit})

    def delete(self, name):
        if halt := build_deletion_halt(self.configs[name], to_rfc3339(self.now)):
            self.deleted.append(halt)
        del self.configs[name], self.declarations[key(name)]

    def observe(self, name, *, generation=1, policy="revert", **status):
        """Take an object's state from a live object with this status, and keep its grant."""
        tree = a_config(name, metadata={"namespace": "campus", "generation": generation}, driftPolicy=policy)
        self.configs[name] = replace(trim_config({**tree, "status": status}).state, grant=self.grant(name))

    def apply_commit(self, name, commit, **members):
        generation = self.configs[name].generation + 1
        self.set(name, generation=generation, plan=a_plan(generation), outcome=None, wants_slot=False)
        self.set(name, **members)
        self.declare(name, commit=commit, problem="", is_outdated=False)

    def build_state(self):
        return FleetState(
            disruptive_commits=self.seen_plans.disruptive_commits,
            configs=list(self.configs.values()),
            declarations=self.declarations,
            devices=self.devices,
            policy=self.policy,
            now=self.now,
            overdue=self.overdue,
            outages=self.outages,
            absent=self.absent,
            taken_back=self.taken_back,
            stages=self.stages,
            merges=self.merges,
            returning=self.returning,
            unstaged_commits=self.unstaged_commits,
            deleted=self.deleted,
            windows=self.windows,
            paces={config.key: self.pace for config in self.configs.values() if self.pace},
            has_default_policy=self.has_default_policy,
        )

    def reconcile(self, lost=(), *, delay=None):
        """Store the planned grants, except those that are `lost` or that `delay` holds, and return the reason of each."""
        self.seen_plans.update(self.configs.values())
        state = self.build_state()
        grants = plan_grants(state)
        self.deleted = self.deleted if lost else []
        self.reserved, self.last_plan = list_reserved_devices(state, grants), (state, grants)
        if delay is not None:
            grants = delay.select(grants, state, self.now.timestamp())
        if any(changed.name in lost and self._is_granted(changed.name) for changed in grants):
            # The reconciler gives no slot away before every withdrawal is stored.
            grants = {changed: grant for changed, grant in grants.items() if self._is_granted(changed.name)}
            grants = {changed: grant for changed, grant in grants.items() if grant.reason not in SLOT_REASONS}
        grants = {changed: grant for changed, grant in grants.items() if changed.name not in lost}
        self.writes += len(grants)
        for changed, grant in grants.items():
            self.set(changed.name, grant=grant)
        return [config.grant.reason if config.grant else "" for config in self.configs.values()]

    def _is_granted(self, name):
        grant = self.configs[name].current_grant
        return grant is not None and grant.state == "Granted"

    def grant(self, name):
        return self.configs[name].grant
