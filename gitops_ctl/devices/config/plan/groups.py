"""Finds the device configurations that `checks.group` declares to be written together.

The planner starts them at once, and the workers keep their writes in step.
"""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState, GrantDecision
from gitops_ctl.devices.config.plan.messages import format_retry
from gitops_ctl.devices.config.plan.state import Decisions, holds_slot

_MEMBER_READY: Final = SLOT_REASONS | {GrantReason.NO_CHANGES, GrantReason.COMPLETED}


def is_under_way(member: ConfigState) -> bool:
    """Return True if a configuration holds permission to write its current spec, which its device has not had yet."""
    grant = member.current_grant
    return grant is not None and grant.reason in SLOT_REASONS and not member.is_settled and holds_slot(member)


class ChangeGroups:
    """The members of each `checks.group`. An object counts only once its live spec has the same group."""

    def __init__(self, configs: Iterable[ConfigState]) -> None:
        self._grouped = {config.key: config for config in configs if config.group is not None}

    def list_others(self, config: ConfigState) -> list[ConfigState]:
        """Return the other members of a configuration's `checks.group` that exist and declare the same group."""
        if config.group is None:
            return []
        found = (self._grouped.get(NamespacedName(config.key.namespace, name)) for name in config.group.members)
        return [other for other in found if other and other.group == config.group and other.key != config.key]

    def has_started(self, config: ConfigState) -> bool:
        """Return True if another member of a configuration's group holds permission to write the group's change."""
        return any(map(is_under_way, self.list_others(config)))

    def is_retried(self, config: ConfigState, failed: str) -> bool:
        """Return True if `failed`, as `namespace/name`, is another member of the group that failed and is retrying."""
        others = (other for other in self.list_others(config) if str(other.key) == failed and other.has_failed)
        return any(other.wants_slot or is_under_way(other) for other in others)

    def decide(self, config: ConfigState, decided: Decisions) -> GrantDecision | None:
        """Return a configuration's own decision, or one to wait if another member of its group is not ready."""
        decision = decided[config.key]
        if decision is not None and not decision.has_slot:
            return decision

        message = self._describe_wait(config, decided)
        if not message:
            return decision
        if config.has_failed:
            return GrantDecision("Granted", GrantReason.RETRY_ALLOWED, message)
        return GrantDecision("Waiting", GrantReason.GROUP_PENDING, message)

    def _describe_wait(self, config: ConfigState, decided: Decisions) -> str:
        """Say which member of its group keeps a configuration from being written, and why; "" if none does."""
        if config.group is None or config.is_settled:
            return ""

        others = {other.key.name: other for other in self.list_others(config)}
        for name in sorted(set(config.group.members) - {config.key.name}):
            if name not in others:
                obstacle = "it lacks the same checks.group. If that lasts, resolve with --group, or remove checks.group"
            elif others[name].device == config.device:
                obstacle = "it is for the same device; remove it from checks.group"
            else:
                obstacle = _describe_obstacle(others[name], decided)
            if obstacle:
                kind = others.get(name, config).kind
                return f"waiting for {kind} {name}, which is written together with this one: {obstacle}"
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


def _describe_obstacle(member: ConfigState, decided: Decisions) -> str:
    """Say what keeps a member of a group from being written now; "" if nothing does."""
    if member.key not in decided:
        if is_under_way(member):
            return ""
        return "it is finishing another write, or its source is not read yet"

    decision = decided[member.key]
    if decision is None or decision.reason in _MEMBER_READY:
        return ""
    if member.has_failed:
        return f"it failed; run {format_retry(member)}"
    return decision.reason
