"""Limits how many devices are written at once, by giving out slots. A slot lets a worker write one device. No I/O.

Two things limit the slots: the *budgets*, which are the `maxUnavailable` limits of the fleet policy, and the *pace*,
which is `devicesAtOnce` of the device's Sync. The policy that an installation comes with allows one device. A pace
replaces that limit, but never one that an administrator wrote.
"""

from collections.abc import Collection, Mapping, Sequence
from functools import cached_property

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import ConfigState, Pace
from gitops_ctl.devices.config.plan.cabling import Cabling
from gitops_ctl.devices.config.plan.holders import HolderNames, describe_dead
from gitops_ctl.devices.config.plan.pace import Pacer, rank_by_cabling
from gitops_ctl.devices.config.plan.reloads import ReloadRules, build_reload_rules
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.model.budgets import FLEET, BudgetScope, Occupant, list_scopes
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, get_protection, get_risk_groups, matches_fleet

Rank = tuple[bool, int, tuple[object, ...]]
Labels = Mapping[str, str]


class SlotTable:
    """Gives out write slots, the permissions to change a device now, within the limits on concurrent writes.

    It serves one planning pass. A managed device that is being upgraded holds a slot from the start. One that died in
    its upgrade may stay held for days, so it counts only in an administrator's policy, and for its redundant partners.
    One that was lost in a write counts in no limit, like any device that is off. It holds back its neighbors too, because
    it may come back with half of a change to their links.
    """

    def __init__(self, fleet: FleetState) -> None:
        self._fleet = fleet
        self._budgets = _WriteBudgets(fleet.policy)
        self._pacer = Pacer(fleet.build_cabling)
        self._taken: dict[NamespacedName, bool] = {}
        """The objects that got a slot in this plan, and whether that was without regard to their neighbors."""
        self._dead: set[NamespacedName] = set()
        self._lost = {config.device for config in fleet.configs if config.is_lost}

        for key, device in fleet.devices.items():
            if not device.is_upgrading or (fleet.policy is not None and not matches_fleet(fleet.policy, device.labels)):
                continue
            if device.has_died:
                self._dead.add(key)
            else:
                self._pacer.occupy(key, None, is_harmless=False)
            if not (device.has_died and fleet.has_default_policy):
                self._budgets.occupy(key, device.labels)

    def is_taken(self, config: ConfigState) -> bool:
        """Return True if the configuration got a new write slot from this table, and False for a kept one."""
        return config.key in self._taken

    def is_harmless_only(self, config: ConfigState) -> bool:
        """Return True if the object's slot, new or kept, is only for a plan that cannot disturb traffic."""
        return self._taken.get(config.key, config.grant is not None and bool(config.grant.harmless_only))

    def occupy(self, config: ConfigState) -> None:
        """Count a configuration that has a write slot against the fleet policy's and its Sync's limits."""
        self._budgets.occupy(config.device, self._fleet.get_device(config).labels)
        self._pacer.occupy(config.device, self._fleet.paces.get(config.key), is_harmless=self.is_harmless_only(config))

    def take_unplanned(self, config: ConfigState) -> bool:
        """Give a slot for a write without a published plan, such as an undo, and return False if there is no room.

        It counts as disruptive, so with `devicesAtOnce` it also waits for the device's neighbors.
        """
        pace = self._fleet.paces.get(config.key)
        if pace is not None and not self._pacer.has_room({config.device: False}, pace):
            return False
        if not self._budgets.admit([(config.device, self._fleet.get_device(config).labels)]):
            return False

        self._taken[config.key] = False
        self.occupy(config)
        return True

    def take(
        self,
        members: Sequence[ConfigState],
        *,
        started: Sequence[ConfigState],
        successes: int | None,
        names: HolderNames,
    ) -> str:
        """Give a write slot to all of `members` and return "", or give none and return why they have to wait.

        Args:
            members: one object, or all that are still to start of a declared group.
            started: the members of that group that have a slot already.
            successes: the number of devices on which the commit has succeeded, if that limits how many may follow.
            names: says which of the devices in the way the answer names.
        """
        pace = self._fleet.paces.get(members[0].key)
        harmless = {item.device: item.is_harmless for item in (*members, *started)}

        # The Sync's limit and the cabling must have room.
        if pace is not None:
            current = pace if successes is None else pace.narrow(successes)
            if len(harmless) == 1 and self._may_be_harmless(members[0]) and not self._pacer.has_room(harmless, current):
                # Without this, devices that are not planned yet would be spaced even for a new description.
                harmless = {members[0].device: True}
            if not self._pacer.has_room(harmless, current):
                after = names.format_after(lambda: self._pacer.list_holders(harmless, current))
                return self._describe_pace(members[0], pace, after)

        # A device that died in its upgrade or its write leaves its partner as the last way.
        for device, is_harmless in harmless.items():
            if obstacle := self.describe_dead_obstacle(device, is_harmless=is_harmless):
                return obstacle

        # The fleet policy must have room, unless the Sync's limit replaces it.
        has_limits = pace is None or not self._fleet.has_default_policy
        devices = [(member.device, self._fleet.get_device(member).labels) for member in members]
        if not self._budgets.admit(devices, has_limits=has_limits):
            return self._describe_budgets(members, names.format_after(self._budgets.list_holders))

        for member in members:
            self._taken[member.key] = pace is not None and harmless[member.device]
            self.occupy(member)
        return ""

    def rank(self, config: ConfigState, *, missed_specs: int = 0) -> Rank:
        """Return a sort key that puts the least critical device first.

        Unprotected devices come first, then those in fewer risk groups, then, with `devicesAtOnce`, fewer neighbors.
        Among equals, more `missed_specs` come first.
        """
        policy = self._fleet.policy
        labels = self._fleet.get_device(config).labels
        is_protected = policy is not None and bool(get_protection(policy, labels))
        risk_groups = len(get_risk_groups(policy, labels)) if policy is not None else 0
        if config.key not in self._fleet.paces:
            return is_protected, risk_groups, ((), -missed_specs)

        *place, name = rank_by_cabling(self._pacer.cabling, config.device)
        return is_protected, risk_groups, (tuple(place), -missed_specs, name)

    @cached_property
    def _reload_rules(self) -> ReloadRules:
        return build_reload_rules(self._remembered_cabling)

    @cached_property
    def _remembered_cabling(self) -> Cabling:
        return self._fleet.build_cabling(remembers=True)

    def describe_dead_obstacle(self, device: NamespacedName, *, is_harmless: bool) -> str:
        """Say which device that has not come back from an upgrade or a write holds this write back; "" if none does."""
        down = self._dead | self._lost
        obstacles = [device] if device in down else []
        if down and not obstacles and not is_harmless:
            obstacles = self._reload_rules.list_partners(device, down) or self._list_lost_beside(device)
        if not obstacles:
            return ""
        return describe_dead(obstacles[0], "its upgrade" if obstacles[0] in self._dead else "a write")

    def _list_lost_beside(self, device: NamespacedName) -> list[NamespacedName]:
        """Return the lost devices that are cabled to this one, or use up the limit of one of its risk groups."""
        found = {other for other in self._lost if self._remembered_cabling.is_cabled(device, other)}
        if not self._fleet.policy:
            return sorted(found)

        devices = self._fleet.devices
        for group in self._fleet.policy.risk_groups:
            members = {
                key for key in (device, *self._lost) if key in devices and group.selector.matches(devices[key].labels)
            }
            if device in members and len(members) > group.max_unavailable:
                found |= members - {device}
        return sorted(found)

    def _may_be_harmless(self, config: ConfigState) -> bool:
        """Return True if a configuration has no plan, and the plans of its commit do not suggest a disruptive one."""
        commit = self._fleet.declarations[config.key].commit
        return config.is_unplanned and commit not in self._fleet.disruptive_commits

    def _describe_pace(self, config: ConfigState, pace: Pace, after: str) -> str:
        """Say why a configuration waits under its Sync's `devicesAtOnce`. `after` names the devices in its way."""
        if pace.limit > 1 and not config.is_harmless and not self._pacer.cabling.is_known(config.device):
            return f"waiting for its turn{after}: its neighbors or gateways are unknown, so it is changed alone"

        rule = "one device is changed at a time"
        if pace.limit > 1:
            rule = f"up to {pace.limit} devices are changed at a time, with neighbors and redundant pairs kept apart"
        return f"waiting for its turn{after}: {rule}; `devicesAtOnce` in the repository sets that number"

    def _describe_budgets(self, members: Sequence[ConfigState], after: str) -> str:
        if self._fleet.has_default_policy:
            what = f"a turn for all {len(members)} devices of the group" if len(members) > 1 else "its turn"
            return f"waiting for {what}{after}: one device is changed at a time; to raise that, set `devicesAtOnce` in the repository"

        limits = self._budgets.describe_limits(self._fleet.get_device(members[0]).labels)
        if len(members) == 1:
            return f"waiting for its turn{after}: {limits}; `maxUnavailable` in the fleet policy raises that"
        advice = "if a limit is lower, raise `maxUnavailable` in the fleet policy"
        return f"waiting for a turn for all {len(members)} devices of the group{after}: {limits}; {advice}"


class _WriteBudgets:
    """Counts the devices that are being written or upgraded against the fleet policy's `maxUnavailable` limits.

    Without a policy, the limit is one.
    """

    def __init__(self, policy: FleetPolicy | None) -> None:
        self._fleet_limit = 1
        self._domain_limits: Mapping[str, int] = {}
        self._groups = {}
        if policy is not None:
            self._fleet_limit = policy.max_unavailable
            self._domain_limits = policy.domain_unavailable
            self._groups = {group.name: group for group in policy.risk_groups}

        self._busy: dict[NamespacedName, Occupant] = {}
        self._used: dict[BudgetScope, int] = {}
        """The counts of the scopes that were asked for."""

    def occupy(self, device: NamespacedName, labels: Labels) -> None:
        """Count a device as unavailable against every limit that applies to it, unless it is counted already."""
        if device not in self._busy:
            occupant = Occupant(device, device.name, labels, self._list_groups(labels))
            self._busy[device] = occupant
            for scope in self._used:
                self._used[scope] += len(scope.list_holders([occupant]))

    def list_holders(self) -> Collection[NamespacedName]:
        return self._busy.keys()

    def admit(self, devices: Sequence[tuple[NamespacedName, Labels]], *, has_limits: bool = True) -> bool:
        """Count all the devices as unavailable and return True if the limits have room for all; otherwise count none.

        A device that is counted already makes it fail. Without `has_limits`, nothing else does.
        """
        busy_before = self._busy
        used_before = self._used
        if len(devices) > 1:  # a later one may not fit, so count in copies
            self._busy = dict(busy_before)
            self._used = dict(used_before)

        for device, labels in devices:
            if device in self._busy or (has_limits and not self._has_capacity(labels)):
                self._busy = busy_before
                self._used = used_before
                return False
            self.occupy(device, labels)
        return True

    def _has_capacity(self, labels: Labels) -> bool:
        """Return True if every limit that applies to a device allows one more."""
        if not self._has_room(FLEET):
            return False
        return all(map(self._has_room, list_scopes(self._domain_limits, labels, self._list_groups(labels))))

    def describe_limits(self, labels: Labels) -> str:
        """Say how many devices may change at a time. A limit that is no lower than the fleet's is left out."""
        limits = [
            *((n, f"with the same label {key}") for key, n in sorted(self._domain_limits.items())),
            *((self._groups[name].max_unavailable, f"in the risk group {name}") for name in self._list_groups(labels)),
        ]
        lower = "".join(f", at most {limit} {scope}" for limit, scope in limits if limit < self._fleet_limit)
        fleet = "one device is" if self._fleet_limit == 1 else f"up to {self._fleet_limit} devices are"
        return f"{fleet} changed or upgraded at a time{lower}"

    def _list_groups(self, labels: Labels) -> list[str]:
        return [name for name, group in self._groups.items() if group.selector.matches(labels)]

    def _has_room(self, scope: BudgetScope) -> bool:
        if scope not in self._used:
            self._used[scope] = len(scope.list_holders(self._busy.values()))
        if scope.group:
            return self._used[scope] < self._groups[scope.group].max_unavailable
        return self._used[scope] < self._domain_limits.get(scope.key, self._fleet_limit)
