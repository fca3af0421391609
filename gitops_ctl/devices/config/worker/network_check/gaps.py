"""Collects what the check of one write leaves out, for `status.checkGaps`."""

from collections.abc import Callable, Collection

from gitops_ctl.api.cisco.network_checks import MAX_FINDING_LENGTH, MAX_GAP_NAMES, CheckGap, GapCause
from gitops_ctl.core.conditions import truncate


class GapList:
    """The gaps of one check. `hide_secrets` is applied to the names, because an address can come from a Secret."""

    def __init__(self) -> None:
        self.hide_secrets: Callable[[str], str] = str
        self._names: dict[GapCause, set[str]] = {}
        self._counts: dict[GapCause, int] = {}

    def add(self, cause: GapCause, names: Collection[str] | None = None) -> None:
        """Note a gap. Without `names` it is about the whole change, and with an empty collection there is none."""
        if names is None or names:
            self._names.setdefault(cause, set()).update(names or ())

    def add_count(self, cause: GapCause, count: int) -> None:
        """Note a gap whose devices are too many to be worth naming."""
        if count:
            self._counts[cause] = count

    def list_entries(self) -> tuple[CheckGap, ...]:
        named = (
            CheckGap(cause=cause, names=tuple(map(self._format, sorted(names)[:MAX_GAP_NAMES])), total=len(names))
            for cause, names in self._names.items()
        )
        return (*named, *(CheckGap(cause=cause, total=count) for cause, count in self._counts.items()))

    def _format(self, name: str) -> str:
        return truncate(self.hide_secrets(name), limit=MAX_FINDING_LENGTH)
