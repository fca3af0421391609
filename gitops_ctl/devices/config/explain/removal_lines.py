"""Turns the outcomes of YANG nodes that have left the data into lines of a diff, in the keys of the data. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from gitops_ctl.devices.config.explain.removal_plan import Outcomes, RemovalOutcome
from gitops_ctl.devices.yang.data.diff import describe_values, format_text
from gitops_ctl.devices.yang.data.tree import DataChange, DataKey, DataNode, DataStep


@dataclass(frozen=True, slots=True)
class RemovalLine:
    """One value that has left the data, as a removal, and what the write does to it.

    Attributes:
        data, node: the data that had the value, and its node there. Of a list, it has only the items that are meant.
        is_earlier: an earlier commit has deleted it.
        is_drifted: the device has another value than the data had, which `change` shows.
        is_implied: the line of an update says the same, so this one is shown only if the value stays.
        is_doubtful: the value was in the data only for a while, so it may never have been on the device.
    """

    change: DataChange
    outcome: RemovalOutcome
    data: DataNode
    node: DataNode
    is_earlier: bool = False
    is_drifted: bool = False
    is_implied: bool = False
    is_doubtful: bool = False


class RemovalReader:
    """Finds the outcome of each change in the data, by the pointers of the YANG nodes that were rendered from it."""

    def __init__(self, before: DataNode, outcomes: Outcomes, drifted: Mapping[str, str]) -> None:
        self._before = before
        self._drifted = drifted
        self._at: dict[str, RemovalOutcome] = {}
        self._below: dict[str, RemovalOutcome] = {}
        for trail, outcome in outcomes.items():
            pointer = trail[-1].pointer
            self._at[pointer] = max(outcome, self._at.get(pointer, outcome))
            while pointer := pointer.rpartition("/")[0]:
                self._below[pointer] = max(outcome, self._below.get(pointer, outcome))

    def split(self, change: DataChange) -> tuple[list[RemovalLine], DataChange | None]:
        """Return the values that a change takes out of the data, and what is left of the change without those."""
        node = self._before.find(change.steps)
        if node is None or change.operation not in ("remove", "update"):
            return [], change
        if node.kind == "values" and (split := self._split_list(change, node)):
            return split

        if change.operation == "update":
            # The value is a part of the node's name on the device, so the new one does not replace it.
            outcome = self._find(node.pointer) if node.kind == "value" else None
            if outcome is None:
                return [], change
            rest = replace(change, operation="create", old="") if outcome.is_staying else change
            return [self._build_part(node, outcome, is_implied=True)], rest

        if (value := self._drifted.get(node.pointer)) is not None:
            change = replace(change, old=format_text(value))
        return [
            RemovalLine(change, self._find_nearest(node.pointer), self._before, node, is_drifted=value is not None)
        ], None

    def _split_list(self, change: DataChange, node: DataNode) -> tuple[list[RemovalLine], DataChange | None] | None:
        """Split the change of a list of values by the outcomes of its items. Return None if it need not be split."""
        # Each item can be a YANG node with its own outcome: one may be removed while another stays on the device.
        items: dict[RemovalOutcome | None, list[str]] = {}
        for index, item in enumerate(node.items):
            items.setdefault(self._find(f"{node.pointer}/{index}"), []).append(item)

        # One line is enough if no item has an outcome, or the whole list leaves the data with a single one.
        is_update = change.operation == "update"
        if items.keys() == {None} or (len(items) == 1 and not is_update):
            return None

        lines = [
            self._build_part(replace(node, items=tuple(part)), outcome, is_implied=is_update)
            for outcome, part in items.items()
            if outcome is not None
        ]
        if not is_update:
            return lines, None

        # An item that stays is no loss, so the update must not show it as one. If nothing else differs, no update is
        # left.
        staying = {item for outcome, part in items.items() if outcome and outcome.is_staying for item in part}
        old = describe_values(replace(node, items=tuple(item for item in node.items if item not in staying)), None).old
        return lines, None if staying and old == change.new else replace(change, old=old)

    def _build_part(self, node: DataNode, outcome: RemovalOutcome, *, is_implied: bool) -> RemovalLine:
        return RemovalLine(_describe_part(node), outcome, self._before, node, is_implied=is_implied)

    def _find(self, pointer: str) -> RemovalOutcome | None:
        return self._at.get(pointer) or self._below.get(pointer)

    def _find_nearest(self, pointer: str) -> RemovalOutcome:
        """Return the outcome of a key. One without a node of its own, such as `action`, has that of its entry."""
        while pointer:
            if outcome := self._find(pointer):
                return outcome
            pointer = pointer.rpartition("/")[0]
        return RemovalOutcome.UNKNOWN


def _describe_part(node: DataNode) -> DataChange:
    """Return the removal of what a key had. Its steps differ from the key's, which has a change of its own."""
    change = describe_values(node, None)
    *above, last = change.steps
    return replace(change, steps=(*above, DataStep(last.text, hash(change.old))))


def merge_lines(lines: Sequence[RemovalLine]) -> Iterator[RemovalLine]:
    """Yield each value of several versions of the data once, with the outcome that is closest to a removal."""
    outcomes: dict[DataKey, RemovalOutcome] = {}
    for line in lines:
        outcomes[line.change.steps] = max(line.outcome, outcomes.get(line.change.steps, line.outcome))
    undrifted = {line.change.steps for line in lines if not line.is_drifted}
    certain = {(line.change.steps, line.change.old) for line in lines if not line.is_doubtful}

    seen = set()
    for line in lines:
        steps = line.change.steps
        if (steps, line.change.old) in seen or (line.is_drifted and steps in undrifted):
            continue
        seen.add((steps, line.change.old))

        # A value is shown inside its entry only if both go, or both stay.
        outcome = outcomes[steps]
        is_apart = outcomes.get(line.change.entry, outcome).is_staying != outcome.is_staying
        change = replace(line.change, entry=()) if is_apart else line.change
        yield replace(line, outcome=outcome, change=change, is_doubtful=(steps, change.old) not in certain)
