"""Lists the values that a write sends although they do not differ. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from gitops_ctl.api.cisco.iosxe_config_status import ResendCause
from gitops_ctl.devices.drivers.iosxe.config.converters import format_vlans
from gitops_ctl.devices.drivers.iosxe.config.spanning_tree import PRIORITY, SPANNING_TREE, parse_entry_id
from gitops_ctl.devices.drivers.iosxe.config.stages import EditStages
from gitops_ctl.devices.drivers.iosxe.config.stored_forms import address_edit
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import is_trunk_vlans
from gitops_ctl.devices.yang.plan.changes import format_owned_path
from gitops_ctl.devices.yang.plan.model import Change, EditNode, Plan
from gitops_ctl.devices.yang.plan.overlay import Trail, find_node
from gitops_ctl.devices.yang.tree import ConfigNode


def list_resends(plan: Plan) -> list[tuple[ResendCause, Change]]:
    """Return what the edits of a plan hold besides its changes, read from the edits as they are sent."""
    if not plan.changes:
        return []
    stages = EditStages(plan.edit)
    lister = _Lister(plan, stages.rewritten_addresses, {change.path for change in plan.changes})
    lister.visit(address_edit(stages.whole), ())
    return lister.found


@dataclass(slots=True)
class _Lister:
    plan: Plan
    addresses: set[ConfigNode]
    changed: set[str]
    found: list[tuple[ResendCause, Change]] = field(default_factory=list)

    def visit(self, edit: EditNode, trail: Trail) -> None:
        for child in edit.children:
            desired, below = child.desired, (*trail, child.desired or child.node)
            if child.operation == "remove" or child.move_last:
                continue  # the removal or the move of an entry stands for all that is in it
            if edit.node.node_id == SPANNING_TREE and parse_entry_id(child.node.node_id):
                self._add_range(child, trail)
            elif desired is None:
                self.visit(child, below)
            elif child.observed in self.addresses:
                for leaf in self._list_unchanged(below):
                    self._add("VrfChange", leaf)
            elif child.operation == "replace" or is_trunk_vlans(desired.schema):
                self._add_entry(below)
            elif desired.schema.kind != "leaf":
                self.visit(child, below)
            elif child.observed is None and desired.is_default and self._format(below) not in self.changed:
                self._add("WholeEntry", below)

    def _add_entry(self, trail: Trail) -> None:
        """An entry that is one command is listed once, and its secrets by name."""
        unchanged = list(self._list_unchanged(trail))
        for sent in [trail, *(leaf for leaf in unchanged if leaf[-1].secret)] if unchanged else ():
            self._add("WholeEntry", sent)

    def _add_range(self, entry: EditNode, trail: Trail) -> None:
        priority = entry.desired.children[PRIORITY] if entry.desired else None
        section = self._format(trail)
        vlans = parse_entry_id(entry.node.node_id)
        unchanged = [vlan for vlan in sorted(vlans) if f"{section}/vlan[id={vlan}]/priority" not in self.changed]
        if priority is not None and unchanged:
            steps = (section[1:], f"vlan[id={format_vlans(unchanged)}]", "priority")
            self.found.append(("SpanningTreeRange", Change("update", steps, "", "spanning_tree", priority.value)))

    def _list_unchanged(self, trail: Trail) -> Iterator[Trail]:
        children = [child for child in trail[-1].children.values() if child.exists]
        for child in children:
            yield from self._list_unchanged((*trail, child))
        if not children and trail[-1].schema.kind != "container" and self._format(trail) not in self.changed:
            yield trail

    def _add(self, cause: ResendCause, trail: Trail) -> None:
        declared = find_node(self.plan.desired, tuple(node.node_id for node in trail), self.plan.desired.mask)
        node = declared if declared is not None and declared.exists else trail[-1]
        pointer = "" if node.restored else node.pointer
        self.found.append((cause, Change("update", (self._format(trail)[1:],), pointer, node.key, node.format_value())))

    def _format(self, trail: Trail) -> str:
        """Return the path as the changes have it, with the device's spelling of the keys that it has."""
        nodes, observed = [], self.plan.observed
        for node in trail:
            observed = observed.children.get(node.node_id) or ConfigNode(node.schema)
            nodes.append(observed if observed.keys and not node.secret else node)
        return format_owned_path(nodes, self.plan.previous_ownership, self.plan.desired.mask)
