"""Lists the values that a write sends although they do not differ. No I/O."""

from collections.abc import Iterator

from gitops_ctl.api.cisco.iosxe_config_status import ResendCause
from gitops_ctl.devices.yang.plan.changes import format_owned_path
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.overlay import Trail, find_node
from gitops_ctl.devices.yang.tree import ConfigNode


class ResendLister:
    """Lists the unchanged values that a plan's edit sends anyway, such as the rest of an entry that is sent whole.

    A driver that sends more overrides `_visit_child`.
    """

    def __init__(self, plan: ConfigPlan) -> None:
        self.plan = plan
        self.changed = {change.path for change in plan.changes}
        self.found: list[tuple[ResendCause, Change]] = []

    def list_resends(self) -> list[tuple[ResendCause, Change]]:
        self._visit(self.plan.edit, ())
        return self.found

    def _visit(self, edit: EditNode, trail: Trail) -> None:
        for child in edit.children:
            # The removal or the move of an entry stands for all that is in it.
            if child.operation != "remove" and not child.move_last:
                self._visit_child(edit, child, (*trail, child.desired or child.node))

    def _visit_child(self, parent: EditNode, child: EditNode, trail: Trail) -> None:
        desired = child.desired
        if desired is not None and (child.operation == "replace" or desired.schema.rules.is_command):
            self._add_entry(trail)
        elif desired is None or desired.schema.kind != "leaf":
            self._visit(child, trail)
        elif child.observed is None and desired.is_default and self._format(trail) not in self.changed:
            self._add("WholeEntry", trail)  # a default that is sent with its parent

    def _add_entry(self, trail: Trail) -> None:
        """Add an entry that is sent whole to `found`, if it has unchanged values. Unchanged secrets are added too."""
        unchanged = list(self._list_unchanged(trail))
        if not unchanged:
            return

        self._add("WholeEntry", trail)
        for leaf_trail in unchanged:
            if leaf_trail[-1].secret:
                self._add("WholeEntry", leaf_trail)

    def _list_unchanged(self, trail: Trail) -> Iterator[Trail]:
        children = [child for child in trail[-1].children.values() if child.exists]
        for child in children:
            yield from self._list_unchanged((*trail, child))
        if not children and trail[-1].schema.kind != "container" and self._format(trail) not in self.changed:
            yield trail

    def _add(self, cause: ResendCause, trail: Trail) -> None:
        # The desired node knows the place in the data, also where the trail is from the device.
        path = tuple(node.node_id for node in trail)
        declared = find_node(self.plan.desired, path, self.plan.desired.mask)
        node = declared if declared is not None and declared.exists else trail[-1]

        steps = (self._format(trail).removeprefix("/"),)
        pointer = "" if node.restored else node.pointer
        self.found.append((cause, Change("update", steps, pointer, node.key, node.format_value())))

    def _format(self, trail: Trail) -> str:
        """Return a trail's YANG path as the plan's changes spell it: with the device's keys, and secret ones hidden."""
        nodes = []
        observed = self.plan.observed
        for node in trail:
            observed = observed.children.get(node.node_id) or ConfigNode(node.schema)
            nodes.append(observed if observed.keys and not node.secret else node)
        return format_owned_path(nodes, self.plan.previous_ownership, self.plan.desired.mask)
