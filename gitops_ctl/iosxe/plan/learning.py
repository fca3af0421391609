"""Explains the differences that remain after a write by what that write did to the device. No I/O.

A value counts as kept in another form only with evidence: the same place has the same text in another spelling, or a
node with the same values has appeared beside it. Anything else is not verified.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from gitops_ctl.iosxe.mapping.facts import YangNode, load_facts
from gitops_ctl.iosxe.mapping.profile import PLATFORMS, Profile
from gitops_ctl.iosxe.mapping.tree import ConfigNode, DesiredConfig, NodeId
from gitops_ctl.iosxe.mapping.trunk_vlans import is_complete_list, is_trunk_vlans
from gitops_ctl.iosxe.plan.forms import hash_sent, hash_shown
from gitops_ctl.iosxe.plan.model import EditNode
from gitops_ctl.iosxe.plan.overlay import Trail, UnmappedNode, build_path, find_entry, find_node, list_unmapped
from gitops_ctl.iosxe.plan.ownership import DeviceForm, NodePath, Ownership, find_record

_RANGE: Final = re.compile(r"([0-9]{1,4})-([0-9]{1,4})")
_MAX_PAIRS: Final = 1_000_000
"""Beyond this many comparisons in one list entry, its missing values are only named."""


@dataclass(frozen=True, eq=False)
class Place:
    """A node that is missing or differs after a write, or one that may be its form on the device.

    Attributes:
        edit: what would put a declared or removed node right.
        is_new: the device did not have this undeclared node before the write.
    """

    trail: Trail = field(repr=False)
    edit: EditNode | None = None
    is_new: bool = False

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
    def names(self) -> frozenset[str]:
        """The names at the ends of the branch, which tell flags apart."""
        return frozenset(_list_ends(self.node))


def _list_values(node: ConfigNode) -> Iterator[str]:
    texts = [*node.keys, node.value]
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
    """Drop case, white space, quotes and leading zeros."""
    return re.sub(r"(?<![0-9])0+(?=[0-9])|[\s\"']+", "", text.casefold())


def list_differences(edit: EditNode, trail: Trail = ()) -> Iterator[Place]:
    """Yield the uppermost leaves and entries that an edit creates, changes, removes or moves."""
    for child in edit.children:
        node = child.desired or child.node
        is_whole = child.operation == "remove" or node.schema.kind == "leaf" or is_trunk_vlans(node.schema)
        if is_whole or (child.observed is None and node.schema.kind != "container"):
            if child.observed is not None or child.displaced or not node.is_default:
                yield Place((*trail, node), child)
        elif child.children:
            yield from list_differences(child, (*trail, node))
        elif child.move_last:
            yield Place((*trail, node), child)


@dataclass(frozen=True, slots=True)
class WriteResult:
    """One write: what it should have left, and the device before and after it. `owned` is the record before it."""

    desired: DesiredConfig
    before: ConfigNode
    after: ConfigNode
    owned: Ownership
    profile: Profile

    def explain(self, places: Sequence[Place], *, is_trusted: bool) -> list[tuple[DeviceForm, list[Place]]]:
        """Return the forms that account for some of the differences.

        Args:
            is_trusted: nobody else can have changed the device, so weaker evidence counts too.
        """
        found, missing = [], defaultdict(list)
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
            for sent, shown in _pair_places(lost, others, is_trusted=is_trusted):
                found.append((self.build_form(sent, shown, is_verified=True), sent))
        return found

    def is_gone(self, place: Place) -> bool:
        """Return True if a removed node is back with nothing of its old content: that is the device's default."""
        old = find_node(self.before, place.ids, self.desired.mask)
        if place.edit is None or place.edit.desired is not None or old is None:
            return False
        content = set(_list_content(old, ()))
        return bool(content) and content.isdisjoint(_list_content(place.node, ()))

    def build_unverified(self, place: Place) -> DeviceForm:
        """Return the record of a difference that sending it again does not mend."""
        assert place.edit is not None
        if place.edit.move_last and not place.edit.children:
            path = (*build_path(place.trail[:-1], self.desired.mask), place.node.node_id[:1])
            return self._seal(DeviceForm((path,), (), place.node.key, is_order=True))
        # To own a list of VLANs to which the data only adds would be to open the trunk when it leaves Git.
        is_partial = is_trunk_vlans(place.node.schema) and not is_complete_list(place.node)
        return self.build_form([place], [place] if place.edit.observed and not is_partial else [], is_verified=False)

    def build_form(self, sent: Sequence[Place], shown: Sequence[Place], *, is_verified: bool) -> DeviceForm:
        mask = self.desired.mask
        paths = [tuple(build_path(place.trail, mask) for place in places) for places in (sent, shown)]
        record, key = self.owned, sent[0].node.key
        for node in () if key else sent[0].trail:
            record = find_record(node, record, mask)[0] or record
        return self._seal(DeviceForm(paths[0], paths[1], key or record.key, is_verified))

    def _seal(self, form: DeviceForm) -> DeviceForm:
        hashes = hash_sent(form, self.desired), hash_shown(form, self.desired, self.after)
        return replace(form, sent_hash=hashes[0], shown_hash=hashes[1])

    def _is_omitted_default(self, place: Place) -> bool:
        """A device of an unknown platform omits what is its default. It is known only by not coming back."""
        if place.node.schema.kind != "leaf" or place.node.schema.default is not None or self.profile.platform:
            return False
        for platform in PLATFORMS:
            schema: YangNode | None = load_facts(Profile(self.profile.release, platform))
            for name, *_ in place.ids:
                schema = schema.children.get(name) if schema else None
            if schema and ConfigNode(schema, value=place.node.value).is_default:
                return True
        return False

    def _is_respelled(self, place: Place, *, is_trusted: bool) -> bool:
        leaf, kept = place.node, place.edit and place.edit.observed
        if leaf.schema.kind != "leaf" or not kept:
            return False
        if _simplify(leaf.value) == _simplify(kept.value):
            return True
        old = find_node(self.before, place.ids, self.desired.mask)
        keywords = {"true", "false", *(name for member in leaf.schema.type for name in member.names)}
        texts = leaf.value.strip(), kept.value.strip()
        # Another number or another keyword is another setting.
        is_other = all(text.isdecimal() for text in texts) or keywords.issuperset(texts)
        return is_trusted and not is_other and (old is None or old.value not in (leaf.value, kept.value))

    def _list_undeclared(self, entry: tuple[NodeId, ...]) -> Iterator[Place]:
        """Yield what the device has in a list entry, or outside of all entries, and the data does not declare."""
        trail: Trail = ()
        owned: Ownership | None = self.owned
        for node_id in entry:
            trail = (*trail, (self.after, *trail)[-1].children[node_id])
            owned = find_record(trail[-1], owned, self.desired.mask)[0] if owned else None
        declared, old = (find_node(root, entry, self.desired.mask) for root in (self.desired, self.before))
        yield from self._walk(trail, declared, old, owned)

    def _walk(
        self, trail: Trail, declared: ConfigNode | None, old: ConfigNode | None, owned: Ownership | None
    ) -> Iterator[Place]:
        parent = (self.after, *trail)[-1]
        for node in (*parent.children.values(), *list_unmapped(parent)):
            wanted, was = (
                find_node(side, (node.node_id,), self.desired.mask) if side else None for side in (declared, old)
            )
            record = find_record(node, owned, self.desired.mask)[0] if owned else None
            is_declared = wanted is not None and wanted.exists
            is_new = was is None or was.value != node.value or bool(record and not record.implicit)
            if node.children and not node.keys and (node.schema.kind == "container" or is_declared or not is_new):
                yield from self._walk((*trail, node), wanted, was, record)
            elif not is_declared and (is_new or not isinstance(node, UnmappedNode)):
                yield Place((*trail, node), is_new=is_new)


def _list_content(node: ConfigNode, path: NodePath) -> Iterator[tuple[NodePath, str]]:
    if node.value or (path and not node.children):
        yield path, node.value
    for node_id, child in node.children.items():
        yield from _list_content(child, (*path, node_id))


def _pair_places(
    lost: Sequence[Place], others: Sequence[Place], *, is_trusted: bool
) -> Iterator[tuple[list[Place], list[Place]]]:
    """Group the missing nodes with those that took their place: one with several, or several with one."""
    if len(lost) * len(others) > _MAX_PAIRS:
        return
    scores = {
        (sent, shown): score
        for sent in lost
        for shown in others
        if (score := _score(sent, shown, is_trusted=is_trusted))
    }
    groups: dict[Place, tuple[list[Place], list[Place]]] = {}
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


def _score(sent: Place, shown: Place, *, is_trusted: bool) -> float:
    """Return how much speaks for one node being the form of the other; 0 if too little does."""
    shared = sent.values & shown.values
    is_sibling = sent.ids[:-1] == shown.ids[:-1]
    has_same_name = not sent.names.isdisjoint(shown.names)
    if not (has_same_name or sent.ids[0] == shown.ids[0]):
        return 0
    # From `permit` to `deny` with the same values is what a person might do.
    fork = next(((a, b) for a, b in zip(sent.trail, shown.trail, strict=False) if a.node_id != b.node_id), None)
    is_weak = fork is None or fork[0].schema.excludes(fork[1].schema)
    if not shown.is_new:
        return len(shared) if is_trusted and not is_weak and shown.values and shown.values <= sent.values else 0
    if is_weak and not is_trusted:
        return 0
    if not sent.values and not shown.values:
        return float(has_same_name and not is_weak)
    if sent.node.keys and shown.node.keys and is_sibling and sent.node.schema is shown.node.schema:
        # Entries of one list share values by chance, so their keys decide.
        keys = [Place((ConfigNode(side.node.schema, keys=side.node.keys),)).values for side in (sent, shown)]
        return 10 * len(keys[0] & keys[1]) + len(shared) + 0.5 if is_trusted or keys[0] & keys[1] else 0
    return len(shared) + has_same_name / 2 if shared else 0
