"""Applies the `maxUnavailable` limits of the fleet policy to configuration writes. See `devices/model/budgets.py`."""

from collections.abc import Iterator, Mapping

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.budgets import FLEET, Occupant, Scope, list_scopes
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy

Labels = Mapping[str, str]


class Budgets:
    """The devices that are being written to or upgraded. Without a fleet policy, the limit is one."""

    def __init__(self, policy: FleetPolicy | None) -> None:
        self._fleet_limit = policy.max_unavailable if policy is not None else 1
        self._domain_limits = policy.domain_unavailable if policy is not None else {}
        self._groups = {group.name: group for group in (policy.risk_groups if policy is not None else ())}
        self._busy: dict[NamespacedName, Occupant] = {}
        self._full: set[Scope] = set()
        """A full scope stays full, so the many devices that wait for it need no count of their own."""

    def occupy(self, device: NamespacedName, labels: Labels) -> None:
        """Count a device, once."""
        self._busy.setdefault(device, Occupant(device, device.name, labels, tuple(self._list_groups(labels))))

    def has_capacity(self, device: NamespacedName, labels: Labels) -> bool:
        """Return True if the device is idle and every limit that applies to it allows one more."""
        for scope, limit in self._list_limits(labels):
            if scope in self._full or len(scope.list_holders(self._busy.values())) >= limit:
                self._full.add(scope)
                return False
        return device not in self._busy

    def describe_limits(self, labels: Labels) -> str:
        """Name the limits that apply to a device."""
        return ", ".join(f"{limit} in {_describe_scope(scope)}" for scope, limit in self._list_limits(labels))

    def _list_groups(self, labels: Labels) -> Iterator[str]:
        return (name for name, group in self._groups.items() if group.selector.matches(labels))

    def _list_limits(self, labels: Labels) -> Iterator[tuple[Scope, int]]:
        for scope in list_scopes(self._domain_limits, labels, self._list_groups(labels)):
            group = self._groups.get(scope.group)
            yield scope, group.max_unavailable if group else self._domain_limits.get(scope.key, self._fleet_limit)


def _describe_scope(scope: Scope) -> str:
    if scope == FLEET:
        return "the fleet"
    return f"risk group {scope.group}" if scope.group else f"{scope.key} {scope.value or '(label missing)'}"
