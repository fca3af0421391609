"""Explains the differences that remain after a write by what that write did to the device. No I/O.

A value counts as kept in another form only with evidence: the same place has the same text in another spelling, or a
node with the same values has appeared beside it. Anything else is not verified.
"""

import dataclasses
import ipaddress
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.yang.plan.forms import hash_sent, hash_shown
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.overlay import (
    Trail,
    UnmappedNode,
    build_path,
    find_entry,
    find_node,
    find_trail,
    find_trail_record,
    list_unmapped,
)
from gitops_ctl.devices.yang.plan.ownership import DeviceForm, NodePath, Ownership
from gitops_ctl.devices.yang.plan.tree_planner import get_planning_rules
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig
from gitops_ctl.devices.yang.values import normalize_value

_RANGE: Final = re.compile(r"([0-9]{1,4})-([0-9]{1,4})")
_OPPOSITES: Final = ({"permit", "deny"}, {"in", "out"}, {"input", "output"}, {"import", "export"})
_MAX_PAIRS: Final = 1_000_000
"""Beyond this many comparisons in one list entry, its missing values are only named."""


@dataclass(frozen=True, eq=False)
class DifferingNode:
    """A node that is missing or differs after a write, or an undeclared one that the device may show in its place.

    Attributes:
        edit: the edit that would correct a declared or removed node.
        is_new: this undeclared node was caused by the write, or by an earlier write of this controller.
        was_sent: an earlier write may have sent this declared node too.
    """

    trail: Trail = field(repr=False)
    edit: EditNode | None = None
    is_new: bool = False
    was_sent: bool = False

    @property
    def node(self) -> ConfigNode:
        return self.trail[-1]

    @cached_property
    def ids(self) -> NodePath:
        return tuple(node.node_id for node in self.trail)

    @cached_property
    def values(self) -> frozenset[str]:
        return frozenset(_list_values(self.node)) - {"", "true", "false"}

    @cached_property
    def keys(self) -> frozenset[str]:
        return frozenset(_list_values(ConfigNode(self.node.schema, keys=self.node.keys))) - {""}

    @cached_property
    def names(self) -> frozenset[str]:
        """The names of the childless nodes at or below this one. They tell apart flags, which have no value."""
        return frozenset(_list_ends(self.node))


def _list_values(node: ConfigNode) -> Iterator[str]:
    texts = [*node.keys, "" if node.secret or node.write_only else node.value]
    if isinstance(node, UnmappedNode):
        texts = re.findall(r">([^<]+)<", b"".join(node.elements).decode())
    for word in re.split(r"[\s,/]+", " ".join(texts).casefold()):
        bounds = _RANGE.fullmatch(word)
        yield from map(str, range(int(bounds[1]), int(bounds[2]) + 1)) if bounds else (_simplify(word),)
    for child in node.children.values():
        yield from _list_values(child) if child.exists else ()


def _list_ends(node: ConfigNode) -> Iterator[str]:
    if isinstance(node, UnmappedNode):
        yield from re.findall(r"<([\w.-]+)[^<>]*(?:/>|>[^<]*</)", b"".join(node.elements).decode())
    elif not node.children:
        yield node.schema.name
    for child in node.children.values():
        yield from _list_ends(child)


def _simplify(text: str) -> str:
    """Return a text in lower case, without white space, quotes and the leading zeros of numbers."""
    return re.sub(r"(?<![0-9])0+(?=[0-9])|[\s\"']+", "", text.casefold())


def _is_related(sent: str, kept: str) -> bool:
    """Return True if the text `kept` by a device may be another spelling of the text that was `sent`.

    That holds for a number and a name, an address and its network, and a substring or abbreviation. Two numbers are
    never related.
    """
    if sent.isdecimal() or kept.isdecimal():
        return sent.isdecimal() != kept.isdecimal()
    with suppress(ValueError):
        address, network = (int(ipaddress.ip_interface(text).ip) for text in (sent, kept))
        return 0 <= address - network < network & -network  # the host bits are cleared
    one, other = sorted((re.sub(r"[\W_]", "", _simplify(text)) for text in (sent, kept)), key=len)
    short = re.fullmatch(r"([a-z]+)([0-9]+)", one)
    is_abbreviation = short is not None and re.fullmatch(f"{short[1]}[a-z]+{short[2]}", other) is not None
    return bool(one) and (one in other or is_abbreviation)


def list_differences(edit: EditNode, trail: Trail = ()) -> Iterator[DifferingNode]:
    """Yield the uppermost leaves and entries that an edit creates, changes, removes or moves."""
    for child in edit.children:
        node = child.desired or child.node
        is_whole = child.operation == "remove" or node.schema.kind == "leaf" or node.schema.rules.is_command
        if is_whole or (child.observed is None and node.schema.kind != "container"):
            if child.observed is not None or child.displaced or not node.is_default:
                yield DifferingNode((*trail, node), child)
        elif child.children:
            yield from list_differences(child, (*trail, node))
        elif child.move_last:
            yield DifferingNode((*trail, node), child)


@dataclass(frozen=True)
class WriteResult:
    """The desired tree of a write and the device before and after it. It explains the differences that remain.

    Attributes:
        owned: the ownership record before the write.
        is_repair: the write sent values that had been sent before, so what the device had may be its form of them.
    """

    desired: DesiredConfig
    before: ConfigNode
    after: ConfigNode
    owned: Ownership
    profile: DeviceProfile
    is_repair: bool

    def explain(
        self, places: Sequence[DifferingNode], *, is_trusted: bool
    ) -> list[tuple[DeviceForm, list[DifferingNode]]]:
        """Find the differences `places` that arise because the device stores a sent value in another form.

        Return a `DeviceForm` for each such case, with the differences that it explains. Others are left out.

        Args:
            is_trusted: nobody else can have changed the device, so weaker evidence counts too.
        """
        found = []
        missing = defaultdict(list)
        for place in places:
            assert place.edit is not None
            if place.edit.observed is None and self._is_omitted_default(place):
                found.append((self.build_form([place], [], is_verified=True), [place]))
            elif place.edit.observed is None:
                missing[find_entry(place.trail)].append(place)
            elif place.edit.operation != "remove" and self._is_respelled(place, is_trusted=is_trusted):
                found.append((self.build_form([place], [place], is_verified=True), [place]))
        for entry, lost in missing.items():
            others = list(self._list_undeclared(entry))
            marked = {dataclasses.replace(place, was_sent=self._has_record(place.trail)): place for place in lost}
            for sent, shown in _pair_places(list(marked), others, is_trusted=is_trusted):
                form = self.build_form(sent, shown, is_verified=_is_whole(sent, shown))
                found.append((form, [marked[place] for place in sent]))
        return found

    def _has_record(self, trail: Trail) -> bool:
        return find_trail_record(trail, self.owned, self.desired.mask) is not None

    def _was_form(self, trail: Trail) -> bool:
        return build_path(trail, self.desired.mask) in self._earlier_forms

    @cached_property
    def _earlier_forms(self) -> frozenset[NodePath]:
        return frozenset(path for form in self.owned.forms if form.is_verified for path in form.shown)

    def is_gone(self, place: DifferingNode) -> bool:
        """Return True if a removal worked although the node is still shown.

        That is so if the node has nothing of its old content, and thus shows the device's default.
        """
        old = find_node(self.before, place.ids, self.desired.mask)
        if place.edit is None or place.edit.desired is not None or old is None:
            return False
        content = set(_list_content(old, ()))
        return bool(content) and content.isdisjoint(_list_content(place.node, ()))

    def is_destroyed(self, place: DifferingNode) -> bool:
        """Return True if the device had a declared value before the write, and has it no more."""
        if place.edit is None or place.edit.desired is None or place.edit.operation == "remove" or place.edit.move_last:
            return False
        return _has_declared(find_node(self.before, place.ids, self.desired.mask), place.node)

    def build_unverified(self, place: DifferingNode) -> DeviceForm:
        """Return the record of a sent value, removal or order that the device does not show, so it is not resent."""
        assert place.edit is not None
        if place.edit.move_last and not place.edit.children:
            path = (*build_path(place.trail[:-1], self.desired.mask), place.node.node_id[:1])
            return self._add_hashes(DeviceForm((path,), (), place.node.key, is_order=True))
        is_partial = get_planning_rules(place.node).is_partial(place.node)
        return self.build_form([place], [place] if place.edit.observed and not is_partial else [], is_verified=False)

    def build_form(
        self, sent: Sequence[DifferingNode], shown: Sequence[DifferingNode], *, is_verified: bool
    ) -> DeviceForm:
        """Return the record that the device shows the `shown` nodes in place of the `sent` ones."""
        mask = self.desired.mask
        paths = [tuple(build_path(place.trail, mask) for place in places) for places in (sent, shown)]
        key = sent[0].node.key or (find_trail_record(sent[0].trail, self.owned, mask) or self.owned).key
        return self._add_hashes(DeviceForm(paths[0], paths[1], key, is_verified))

    def _add_hashes(self, form: DeviceForm) -> DeviceForm:
        hashes = hash_sent(form, self.desired), hash_shown(form, self.desired, self.after)
        return replace(form, sent_hash=hashes[0], shown_hash=hashes[1])

    def _is_omitted_default(self, place: DifferingNode) -> bool:
        """Return True if a missing leaf has the default value of some platform, and the platform is not known.

        A device leaves out what is its default, so such a leaf is missing although the write worked.
        """
        if place.node.schema.kind != "leaf" or place.node.schema.default is not None or self.profile.platform:
            return False
        for platform in self.profile.platform_names:
            schema: YangNode | None = dataclasses.replace(self.profile, platform=platform).schema
            for name, *_ in place.ids:
                schema = schema.children.get(name) if schema else None
            if schema and ConfigNode(schema, value=place.node.value).is_default:
                return True
        return False

    def _is_respelled(self, place: DifferingNode, *, is_trusted: bool) -> bool:
        """Return True if a leaf has the value that was sent, in another spelling."""
        leaf = place.node
        kept = place.edit and place.edit.observed
        if leaf.schema.kind != "leaf" or not kept:
            return False
        if (
            _simplify(leaf.value) == _simplify(kept.value)
            or frozenset() != place.values == DifferingNode((kept,)).values
        ):
            return True
        old = find_node(self.before, place.ids, self.desired.mask)
        is_expected = self._was_form(place.trail) or (self.is_repair and is_trusted)
        if old is not None and (old.value == leaf.value or (old.value == kept.value and not is_expected)):
            return False  # a side effect, or the write was ignored
        sent = leaf.value.strip()
        shown = kept.value.strip()
        if {"true", "false", *(name for member in leaf.schema.type for name in member.names)} >= {sent, shown}:
            return False
        return (is_trusted or sent.startswith(shown)) and _is_related(sent, shown)

    def _list_undeclared(self, entry: tuple[NodeId, ...]) -> Iterator[DifferingNode]:
        """Yield the nodes that the device has after the write and Git does not declare, in the list entry `entry`.

        An empty `entry` means outside of all list entries.
        """
        declared, old = (find_node(root, entry, self.desired.mask) for root in (self.desired, self.before))
        trail = find_trail(self.after, entry, self.desired.mask)
        return self._walk_undeclared(trail, declared, old) if len(trail) == len(entry) else iter(())

    def _walk_undeclared(
        self, trail: Trail, declared: ConfigNode | None, old: ConfigNode | None
    ) -> Iterator[DifferingNode]:
        parent = (self.after, *trail)[-1]
        mask = self.desired.mask
        for node in (*parent.children.values(), *list_unmapped(parent)):
            wanted, was = (find_node(side, (node.node_id,), mask) if side else None for side in (declared, old))
            is_declared = wanted is not None and wanted.exists
            is_unmapped = isinstance(node, UnmappedNode)
            is_new = was is None or was.value != node.value or self._was_form((*trail, node))
            is_branch = not node.keys and not is_unmapped and bool(node.children or node.unmapped)
            if is_branch and (node.schema.kind == "container" or is_declared or not is_new):
                yield from self._walk_undeclared((*trail, node), wanted, was)
            elif not is_declared and (is_new or not (is_unmapped or self._has_record((*trail, node)))):
                yield DifferingNode((*trail, node), is_new=is_new)


def _has_declared(observed: ConfigNode | None, desired: ConfigNode) -> bool:
    """Return True if an observed node has one of the values at or below a desired one."""
    if observed is None:
        return False
    if declared := [child for child in desired.children.values() if child.exists]:
        return any(_has_declared(observed.children.get(child.node_id), child) for child in declared)
    return normalize_value(desired.schema, desired.value) == normalize_value(observed.schema, observed.value)


def _list_content(node: ConfigNode, path: NodePath) -> Iterator[tuple[NodePath, str]]:
    if node.value or (path and not node.children):
        yield path, node.value
    for node_id, child in node.children.items():
        yield from _list_content(child, (*path, node_id))


def _pair_places(
    lost: Sequence[DifferingNode], others: Sequence[DifferingNode], *, is_trusted: bool
) -> Iterator[tuple[list[DifferingNode], list[DifferingNode]]]:
    """Match nodes that are missing after a write (`lost`) with undeclared ones that may have taken their place.

    Yield (missing nodes, their replacements) for each match, and nothing if there are too many pairs to compare.
    """
    if len(lost) * len(others) > _MAX_PAIRS:
        return
    scores = {
        (sent, shown): score
        for sent in lost
        for shown in others
        if (score := _score_pair(sent, shown, is_trusted=is_trusted))
    }
    groups: dict[DifferingNode, tuple[list[DifferingNode], list[DifferingNode]]] = {}
    for sent, shown in sorted(scores, key=lambda pair: (not pair[1].is_new, -scores[pair])):
        if sent not in groups and shown not in groups:
            groups[sent] = groups[shown] = ([sent], [shown])
        elif sent not in groups and sent.values and sent.values <= shown.values:
            groups[sent] = groups[shown]
            groups[sent][0].append(sent)
        elif shown not in groups and shown.is_new and shown.values and shown.values <= sent.values:
            groups[shown] = groups[sent]
            groups[shown][1].append(shown)
    yield from {id(group): group for group in groups.values()}.values()


def _is_whole(sent: Sequence[DifferingNode], shown: Sequence[DifferingNode]) -> bool:
    """Return True if the nodes `shown` by the device keep all values and flags of the `sent` ones that they replace.

    An entry that got another sequence number returns False, because its order may have changed.
    """
    is_one_list = sent[0].node.schema is shown[0].node.schema
    if is_one_list and sent[0].keys.isdisjoint(shown[0].keys) and any(map(str.isdecimal, sent[0].node.keys)):
        return False  # another sequence number may be another order
    values, names = (set().union(*(getattr(place, name) for place in shown)) for name in ("values", "names"))
    return all(place.values - place.keys <= values and (not is_one_list or place.names <= names) for place in sent)


def _score_pair(sent: DifferingNode, shown: DifferingNode, *, is_trusted: bool) -> float:
    """Rate the evidence that the shown node is the device's form of the sent one. Return 0 if it is too weak."""
    shared = sent.values & shown.values
    has_same_name = not sent.names.isdisjoint(shown.names)
    fork = next(((a, b) for a, b in zip(sent.trail, shown.trail, strict=False) if a.node_id != b.node_id), None)
    if fork is None or {node.schema.name for node in fork} in _OPPOSITES:
        return 0
    # Another case of a choice is what a person might set.
    is_other_case = fork[0].schema.excludes(fork[1].schema)
    is_same_list = fork == (sent.node, shown.node) and sent.node.schema is shown.node.schema
    if not (has_same_name or sent.ids[0] == shown.ids[0]) or (is_other_case and not is_trusted):
        return 0
    if not shown.is_new:
        # It may be someone else's, unless it is the same entry or stems from a write whose result was not seen.
        is_ours = sent.was_sent or (is_same_list and sent.keys == shown.keys)
        return len(shared) if is_trusted and is_ours and frozenset() != shown.values <= sent.values else 0
    if is_same_list:
        # Entries of one list share values by chance, so their keys decide, or all of the rest.
        is_renamed = frozenset() != sent.values - sent.keys == shown.values - shown.keys
        is_respelled = is_trusted and all(map(_is_related, sent.node.keys, shown.node.keys))
        keys = sent.keys & shown.keys
        return 10 * len(keys) + len(shared) + 0.5 if keys or is_renamed or is_respelled else 0
    is_same_flag = has_same_name and not (is_other_case or sent.values or shown.values)
    return len(shared) + has_same_name / 2 if shared or is_same_flag else 0
