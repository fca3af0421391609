"""A generated configuration as flat values, so that cases can be completed and merged."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, TypeAlias

from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.devices.yang.tables.syntax import TableCondition
from gitops_ctl.devices.yang.tables.table import Shape
from gitops_ctl.devices.yang.tree import DesiredConfig

Key: TypeAlias = tuple[str, ...]
"""Data keys from the top, without list levels: each list has one item, repeated as often as its key `#` says."""


@dataclass(frozen=True)
class RowCase:
    """A generated test configuration for one row of a mapping table, or for several after `merge`.

    Attributes:
        name: the upstream key and the YANG path.
        lists: whether a key is a list, for the keys on the way to the row. Tables say it for the others.
        problem: why there is no usable configuration.
    """

    name: str
    profile: DeviceProfile
    values: Mapping[Key, Any] = field(default_factory=dict)
    lists: Mapping[Key, bool] = field(default_factory=dict)
    conditions: tuple[tuple[Key, TableCondition], ...] = ()
    problem: str = ""

    def render(self, configuration: dict[str, Any] | None = None) -> DesiredConfig:
        """Render the case's data, or the given `configuration`, into a YANG tree for the case's release."""
        data = self.build_configuration() if configuration is None else configuration
        return render_configuration(data, self.profile)

    def build_configuration(self) -> dict[str, Any]:
        nested: dict[str, Any] = {}
        for key in (*self.lists, *self.values):
            mapping = nested
            for step in key:
                mapping = mapping.setdefault(step, {})
        tables = self.profile.dialect.tables
        return {name: self._build_data((name,), below, tables.load(name).shape) for name, below in nested.items()}

    def _build_data(self, key: Key, below: dict[str, Any], shape: Shape) -> Any:
        if key in self.values:
            item = self.values[key]
        else:
            names = [name for name in below if name not in {"#", "$also"}]
            item = {name: self._build_data((*key, name), below[name], shape.children[name]) for name in names}
        is_list = self.lists.get(key, bool(shape.kinds & {"values", "mappings"}))
        if not is_list or "converted" in shape.kinds or isinstance(item, list):
            return item
        return [item] * int(self.values.get((*key, "#"), 1))

    def meets_conditions(self) -> bool:
        given = {key[:length] for key in (*self.values, *self.lists) for length in range(1, len(key) + 1)}
        return all(
            condition.holds(str(self.values[key]) if key in self.values else "given" if key in given else None)
            for key, condition in self.conditions
        )

    def merge(self, other: RowCase) -> RowCase | None:
        """Return one case with the values of both, or None if they contradict each other."""
        for mine, theirs in ((self.values, other.values), (self.lists, other.lists)):
            if any(mine.get(key, value) != value for key, value in theirs.items()):
                return None
        conditions = tuple(dict.fromkeys((*self.conditions, *other.conditions)))
        merged = RowCase(
            self.name, self.profile, {**self.values, **other.values}, {**self.lists, **other.lists}, conditions
        )
        return merged if merged.meets_conditions() else None
