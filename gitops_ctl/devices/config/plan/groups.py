"""Finds the objects that are written together. The workers keep their writes in step; the planner starts them at once."""

from collections.abc import Callable, Iterable

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import ConfigState


class Groups:
    """The members of each `checks.group`. An object counts only once its live spec has the same group."""

    def __init__(self, configs: Iterable[ConfigState]) -> None:
        self._grouped = {config.key: config for config in configs if config.group is not None}

    def list_others(self, config: ConfigState) -> list[ConfigState]:
        """Return the other members that exist."""
        names = config.group.members if config.group else ()
        found = (self._grouped.get(NamespacedName(config.key.namespace, name)) for name in names)
        return [other for other in found if other and other.group == config.group and other.key != config.key]

    def describe_wait(self, config: ConfigState, find_obstacle: Callable[[ConfigState], str]) -> str:
        """Say which member keeps the object from starting; "" if none does."""
        if config.group is None or config.is_settled:
            return ""
        others = {other.key.name: other for other in self.list_others(config)}
        for name in sorted(set(config.group.members) - {config.key.name}):
            obstacle = find_obstacle(others[name]) if name in others else "it lacks the same checks.group"
            if obstacle:
                return f"waiting for IOSXEConfig {name}, which is written together with this one: {obstacle}"
        return ""

    def describe_split(self, config: ConfigState) -> str:
        """Name the members if some have the change and others have failed; "" otherwise."""
        if config.group is None:
            return ""
        members = sorted((config, *self.list_others(config)), key=lambda member: member.key)
        applied = [member.key.name for member in members if member.outcome and member.outcome.result == "Applied"]
        failed = [member.key.name for member in members if member.has_failed]
        if not applied or not failed:
            return ""
        return (
            f"the group differs: the change is confirmed on {format_list(applied)}, and failed on {format_list(failed)}"
        )
