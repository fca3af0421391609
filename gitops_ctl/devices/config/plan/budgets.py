"""Counts disrupted devices against the `maxUnavailable` limits of the fleet policy."""

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy

Labels = Mapping[str, str]


class _Scope(NamedTuple):
    """A set of devices with a limit. `value` is None for a device that lacks the label of a topology domain."""

    name: str
    value: str | None
    limit: int


class Budgets:
    """The devices that are being written to or upgraded. Without a fleet policy, the limit is one."""

    def __init__(self, policy: FleetPolicy | None) -> None:
        self._policy = policy
        self._fleet_limit = policy.max_unavailable if policy is not None else 1
        self._busy: set[NamespacedName] = set()
        self._used: Counter[tuple[str, str | None]] = Counter()

    def occupy(self, device: NamespacedName, labels: Labels) -> None:
        """Count a device, once."""
        if device not in self._busy:
            self._busy.add(device)
            self._used.update((scope.name, scope.value) for scope in self._list_scopes(labels))

    def has_capacity(self, device: NamespacedName, labels: Labels) -> bool:
        """Return True if the device is idle and every limit that applies to it allows one more."""
        if device in self._busy or len(self._busy) >= self._fleet_limit:
            return False
        return all(self._count(scope) < scope.limit for scope in self._list_scopes(labels))

    def describe_limits(self, labels: Labels) -> str:
        """Name the limits that apply to a device."""
        scopes = self._list_scopes(labels)
        named = (f"{limit} in {name} {'(label missing)' if value is None else value}" for name, value, limit in scopes)
        return ", ".join((f"{self._fleet_limit} in the fleet", *named))

    def _count(self, scope: _Scope) -> int:
        # A device without the label could be in any domain, so it counts in all of them, and all of them count for it.
        if scope.value is None:
            return len(self._busy)
        return self._used[scope.name, scope.value] + self._used[scope.name, None]

    def _list_scopes(self, labels: Labels) -> Iterator[_Scope]:
        if self._policy is None:
            return
        for key, limit in sorted(self._policy.domain_unavailable.items()):
            yield _Scope(key, labels.get(key) or None, limit)
        for group in self._policy.risk_groups:
            if group.selector.matches(labels):
                yield _Scope("risk group", group.name, group.max_unavailable)
