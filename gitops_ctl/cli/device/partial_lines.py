"""The part of `device replace` that keeps a new chassis from getting a part of what only makes sense whole."""

from collections.abc import Iterator, Sequence

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.yang.partial.losses import describe_lost_lines, find_replacement_losses
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.profile import Dialect
from gitops_ctl.devices.yang.tree import ConfigNode


class PartialLines:
    """Compares the first write to a new chassis with `old`, the last known configuration of the old one.

    `records` are the texts of `status.ownership` of the device's configurations.
    """

    def __init__(
        self, name: str, plan: ConfigPlan, old: ConfigNode | None, records: Sequence[str], dialect: Dialect
    ) -> None:
        self._name = name
        owned = [dialect.read_ownership(record) for record in records or [""]]
        losses = (loss for record in owned for loss in find_replacement_losses(plan, old, record, dialect.modes))
        self._commands = list(dict.fromkeys(map(str, losses)))
        lines = (line for record in owned for line in describe_lost_lines(plan, old, record, dialect.modes))
        self._groups = list(dict.fromkeys(lines))

    def require_whole_commands(self) -> None:
        """Refuse to give the new chassis a command without words that the old one had.

        A switch that is not enforced is refused too, because the replacement makes the worker forget those words.
        """
        if self._commands:
            title = "the data has only a part of these commands of the old switch; nothing was changed"
            hint = "enter them on the new switch by hand, or take them out of the data; then run this command again"
            raise Refused("\n".join((title, *self._commands)), code=ErrorCode.USAGE, subject=self._name, hint=hint)

    def require_whole_groups(self) -> None:
        """Refuse to give the new chassis lines without the others that they need."""
        if self._groups:
            title = "the data has only a part of these lines, which belong together; nothing was changed"
            hint = (
                "enter what is missing on the new switch by hand, and a default together with its exceptions; "
                "then run this command again. To do without it, pass --allow-partial"
            )
            raise Refused("\n".join((title, *self._groups)), code=ErrorCode.USAGE, subject=self._name, hint=hint)

    def describe_groups(self) -> Iterator[str]:
        """Yield a warning for each group that is written in part."""
        return (f"warning: {line}." for line in self._groups)
