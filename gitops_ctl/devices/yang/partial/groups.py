"""Finds the groups of lines that only make sense together, and that the data has in part."""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from lxml import etree

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.yang.encoding.tree import parse_stored
from gitops_ctl.devices.yang.partial.missing_lines import MissingLine, list_missing_lines
from gitops_ctl.devices.yang.partial.modes import CommandModes, LineGroup
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tree import ConfigNode, find_descendant, format_path


@dataclass(frozen=True, slots=True)
class PartialGroup:
    """One group of a device, such as one route map, that the data has in part.

    Attributes:
        members: the trails of its nodes in the data.
        missing: the lines that the device shows, and the data lacks.
        hidden: the command that the device may have too, and does not show.
    """

    group: LineGroup
    members: tuple[Trail, ...]
    missing: tuple[MissingLine, ...]
    hidden: str = ""

    @property
    def path(self) -> str:
        return format_path(self.members[0])

    @property
    def words(self) -> str:
        """What the data lacks, for a message. It has no values."""
        paths = {line.steps for line in self.missing}
        uppermost = (
            "/".join(line.steps)
            for line in self.missing
            if not any(line.steps[:depth] in paths for depth in range(1, len(line.steps)))
        )
        return self.hidden or format_list(list(dict.fromkeys(uppermost)))

    def is_incomplete_without(self, member: Trail) -> bool:
        """Return True if a device that loses this member loses a line that the data cannot bring back."""
        lines = set(list_missing_lines(member[-1], member[-1]))
        return bool(self.hidden) or not lines.isdisjoint(self.missing)

    def describe_import(self) -> str:
        """Say what an import does with the group, and why."""
        if self.hidden:
            return f"{self.path} is not imported: NETCONF hides its exceptions, `{self.hidden}`"
        if self.group.is_imported_in_part:
            return f"{self.path} is imported without {self.words}; another device must not get it alone"
        return f"{self.path} is not imported: it means something else without {self.words}"

    def describe_write(self) -> str:
        """Say what a device would lack that got the group from the data."""
        if self.hidden:
            return f"{self.path} would be written without its exceptions, `{self.hidden}`, which NETCONF hides"
        return f"{self.path} would be written without {self.words}"


def find_partial_groups(
    desired: ConfigNode, observed: ConfigNode, groups: Iterable[LineGroup]
) -> Iterator[PartialGroup]:
    """Yield each group of a device of which `desired` has a part, and lacks another."""
    for group in groups:
        declared = _collect_groups(desired, group, group.members)
        if not declared:
            continue
        present = _collect_groups(observed, group, group.members)
        others = _collect_groups(observed, group, group.others)

        for name in declared:
            if name not in present:
                continue
            lines = (line for trail in (*present[name], *others.get(name, ())) for line in _compare(trail, desired))
            missing = tuple(line for line in lines if group.is_needed(line.names))
            hidden = group.find_hidden(present[name][0], declared[name][0])
            if missing or hidden:
                yield PartialGroup(group, tuple(declared[name]), missing, hidden)


def find_lost_groups(desired: ConfigNode, old: ConfigNode, new: ConfigNode, modes: CommandModes) -> list[PartialGroup]:
    """Return the groups of the configuration `old` that would be incomplete on the device `new`, once it has `desired`.

    What `new` has already is not lost, so a person can enter the missing lines there.
    """
    lost = []
    for partial in find_partial_groups(desired, old, modes.groups):
        group = partial.group
        name = group.identify(partial.members[0])
        present = _collect_groups(new, group, (*group.members, *group.others)).get(name, ())
        entered = {line for trail in present for line in _compare(trail, desired)}

        missing = tuple(line for line in partial.missing if not line.is_among(entered))
        is_written = not all(_is_contained(trail[-1], _follow(trail, new)) for trail in partial.members)
        if is_written and (missing or partial.hidden):
            lost.append(replace(partial, missing=missing))
    return lost


def list_lost_definitions(desired: ConfigNode, old: ConfigNode, new: ConfigNode, modes: CommandModes) -> list[str]:
    """Return the paths of the named groups, such as route maps, that `desired` uses and that only `old` defines."""
    paths = []
    for group in modes.groups:
        if not group.used_by:
            continue
        defined = {*_collect_groups(desired, group, group.members), *_collect_groups(new, group, group.members)}
        for name, (trail, *_) in _collect_groups(old, group, group.members).items():
            if name not in defined and any(map(group.is_use, _list_uses(desired, trail[-1].keys[0], ""))):
                paths.append(format_path(trail))
    return paths


def _list_uses(node: ConfigNode, name: str, path: str) -> Iterator[str]:
    for child in node.children.values():
        below = f"{path}/{child.schema.name}"
        if child.exists and name in (child.value, *child.keys):
            yield below
        yield from _list_uses(child, name, below)


def _collect_groups(root: ConfigNode, group: LineGroup, paths: Sequence[str]) -> dict[Hashable, list[Trail]]:
    """Return the trails of the nodes at `paths`, by the group that each belongs to."""
    found: dict[Hashable, list[Trail]] = {}
    for path in paths:
        for trail in select_nodes(root, path.split("/")):
            found.setdefault(group.identify(trail), []).append(trail)
    return found


def select_nodes(node: ConfigNode, steps: Sequence[str], above: Trail = ()) -> Iterator[Trail]:
    """Yield the trail of each node at a path of a `LineGroup`. A keyword that is turned off does not count."""
    if not steps:
        yield above
        return
    names = steps[0].split("|")
    for child in node.children.values():
        if child.exists and child.value != "false" and (names == ["*"] or child.schema.name in names):
            yield from select_nodes(child, steps[1:], (*above, child))
    if len(steps) == 1:
        yield from ((*above, child) for child in _list_unknown_sections(node, names))


def _list_unknown_sections(node: ConfigNode, names: Sequence[str]) -> Iterator[ConfigNode]:
    """Yield a container for each child with one of these names that no table has, such as that of ARP access lists."""
    for tag, elements in (node.unmapped or {}).items():
        namespace, _, name = tag[1:].partition("}")
        if name in names:
            content: dict[str, list[bytes]] = {}
            for child in (child for xml in elements for child in parse_stored(xml).iterchildren("*")):
                content.setdefault(str(child.tag), []).append(etree.tostring(child))
            yield ConfigNode(YangNode(name, namespace, "container"), (tag,), unmapped=content)


def _compare(trail: Trail, desired: ConfigNode) -> Iterator[MissingLine]:
    return list_missing_lines(trail[-1], _follow(trail, desired))


def _follow(trail: Trail, root: ConfigNode) -> ConfigNode | None:
    """Return the node that another tree has at the place of a trail."""
    return find_descendant(root, (step.node_id for step in trail))


def _is_contained(desired: ConfigNode, observed: ConfigNode | None) -> bool:
    """Return True if a device has each node that the data declares at and below `desired`."""
    if not desired.exists or desired.is_default:
        return True
    if observed is None or (observed.value == "false") != (desired.value == "false"):
        return False
    return all(_is_contained(child, observed.children.get(node_id)) for node_id, child in desired.children.items())
