"""Adds the removal of foreign entries to a plan, or holds them for a person to decide.

A foreign entry is removed only if somebody could know that it would be:

- its list has been equal to Git while the device was enforced, so the entry is a later change by hand;
- a comparison under `report` covered its list, so the preview of enforcing had the entry; or
- a signed commit names it.

Any other is held. So neither an upgrade of gitops-ctl nor a lost ownership record removes an entry.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

import msgspec

from gitops_ctl.core.canonical import digest
from gitops_ctl.devices.yang.lists.cli_blocks import drop_added, group_list_lines
from gitops_ctl.devices.yang.lists.declared import DeclaredList, find_declared_lists, list_ids
from gitops_ctl.devices.yang.partial.modes import is_sequence
from gitops_ctl.devices.yang.partial.words import list_unmapped_words
from gitops_ctl.devices.yang.plan.changes import list_edit_changes
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode, HeldEntry
from gitops_ctl.devices.yang.plan.overlay import Trail, TreeOverlay, build_path, find_trail_record
from gitops_ctl.devices.yang.plan.ownership import UNKNOWN, ListRecord, Ownership, find_owned_id, hash_content
from gitops_ctl.devices.yang.plan.removals import replan_with_record
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tables.engine import validate_and_render
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, find_descendant

_EQUAL: Final = SectionCache[tuple[str, ...]](2 * 2**20)
"""The ids of the lists of each section that has no foreign entry, so that it need not be parsed again."""


@dataclass(frozen=True, slots=True)
class ListPolicy:
    """Which foreign entries a plan may remove, beyond those of the lists that have been equal to Git.

    Attributes:
        is_preview: all that have a key, because the plan shows what enforcing would do.
        reported: the ids of the lists that such a plan has covered.
        signed: the ids of the held entries that a commit names.
        given_up: the ids of the lists that lack a value which was written. A foreign entry may be what the device has
            made of that value, so it is held.
        cli: the text of the CLI blocks. The entries that they add are not foreign. Blocks are not parsed as the device
            does, so any other entry of such a list is held.
    """

    is_preview: bool = False
    reported: Collection[str] = ()
    signed: Collection[str] = ()
    given_up: Collection[str] = ()
    cli: str = field(default="", repr=False)


def plan_foreign_entries(
    plan: ConfigPlan, desired: DesiredConfig, observed: ConfigNode, profile: DeviceProfile, policy: ListPolicy
) -> ConfigPlan:
    """Return `plan`, which was made from these two trees, with the foreign entries that it removes or holds."""
    judge = _ListJudge(plan, desired, observed, profile, policy)
    for node_id in desired.children:
        judge.judge_section(node_id)

    result = plan
    if judge.removed:
        paths = tuple(build_path(trail, desired.mask) for trail in judge.removed)
        # The removal of an entry must not write back what the device had there before Git.
        originals = tuple(
            original
            for original in judge.claimed.originals
            if not any(original.path[: len(path)] == path for path in paths)
        )
        record = msgspec.structs.replace(judge.claimed, originals=originals)
        result = replace(
            replan_with_record(plan, desired, observed, record),
            foreign=paths,
            foreign_names=tuple(judge.removed_names),
            added_by_hand=tuple(tuple(list_ids(trail)) for trail in judge.added_by_hand),
            # Git never had these entries, so they count neither as owned nor towards a mass removal.
            previous_ownership=plan.previous_ownership,
            owned_entries=plan.owned_entries,
            removed_entries=plan.removed_entries,
        )
    return replace(result, lists=judge.records, held=tuple(judge.held))


class _ListJudge:
    """Sorts the foreign entries of one device.

    Attributes:
        claimed: the ownership record with the `removed` entries, so that a plan made from it removes them.
        records: what to remember of each list once the write has succeeded.
    """

    def __init__(
        self, plan: ConfigPlan, desired: DesiredConfig, observed: ConfigNode, profile: DeviceProfile, policy: ListPolicy
    ) -> None:
        self._plan = plan
        self._desired = desired
        self._observed = observed
        self._profile = profile
        self._policy = policy
        self._mask = desired.mask
        self._owned = plan.previous_ownership
        self._cli_lines = group_list_lines(policy.cli, profile.dialect.modes.list_command)
        self.claimed = self._owned
        self.records: dict[str, ListRecord] = {}
        self.removed: list[Trail] = []
        self.removed_names: list[str] = []
        self.added_by_hand: list[Trail] = []
        self.held: list[HeldEntry] = []

    def judge_section(self, node_id: tuple[str, ...]) -> None:
        section = self._desired.children[node_id]
        key = self._desired.digests.build_key(section, self._observed.children.get(node_id), None)

        equal_ids = _EQUAL.find(key)
        if equal_ids is None:
            lists = self._find_lists(section)
            if any(any(found.list_undeclared(self._desired)) for found in lists):
                self._judge_lists(lists)
                return
            equal_ids = tuple(found.identify(self._mask) for found in lists)
            _EQUAL.keep(key, equal_ids, size=64 * len(equal_ids))

        for list_id in equal_ids:
            self.records[list_id] = ListRecord(kept=self._owned.lists.get(list_id, ListRecord()).kept)

    def _find_lists(self, section: ConfigNode) -> list[DeclaredList]:
        kinds = self._profile.dialect.modes.whole_lists
        own_kinds = [kind for kind in kinds if section.schema.name in kind.partition("/")[0].split("|")]
        root = ConfigNode(self._desired.schema, children={section.node_id: section})
        return find_declared_lists(root, self._observed, own_kinds)

    def _judge_lists(self, lists: Sequence[DeclaredList]) -> None:
        after = self._plan.edit.build_result()
        for found in lists:
            staying = [trail for trail in found.list_undeclared(self._plan.desired) if self._stays(trail, after)]
            self._judge_list(found, drop_added(staying, self._cli_lines.get(found.name, ())))

    def _stays(self, trail: Trail, after: ConfigNode) -> bool:
        """Return False for a node that the write removes anyway, or that the device added to an entry from Git."""
        record = find_trail_record(trail, self._owned, self._mask)
        if record is not None and record.implicit and not is_sequence(trail[-1].schema):
            return False
        return find_descendant(after, list_ids(trail)) is not None

    def _judge_list(self, found: DeclaredList, undeclared: Sequence[Trail]) -> None:
        list_id = found.identify(self._mask)
        earlier = self._owned.lists.get(list_id)
        was_equal = earlier is not None and earlier.is_whole
        is_expected = was_equal or self._policy.is_preview or list_id in self._policy.reported
        is_in_cli = found.name in self._cli_lines
        may_remove = is_expected and not is_in_cli and list_id not in self._policy.given_up
        kept = list(earlier.kept) if earlier else []
        known_hashes = {text for pair in kept for text in pair}

        unknown = [trail for trail in undeclared if self._hash_entry(trail) not in kept]
        imported = self._import_list(found) if unknown else None
        held_before = len(self.held)
        for trail in unknown:
            hashes = self._hash_entry(trail)
            has_key = find_descendant(imported, list_ids(trail)) is not None and not list_unmapped_words(trail[-1])
            if not has_key and trail[-1].schema.kind != "list":
                continue  # it may be the device's second node for a declared line
            if not has_key and earlier is None:
                kept.append(hashes)  # the import had to leave it out
                continue

            # Git could not bring back an entry without a key, so one that was only moved or edited is held.
            is_removable = may_remove and known_hashes.isdisjoint(hashes)
            entry = self._describe_entry(found, trail)
            if is_removable or entry.id in self._policy.signed:
                self._claim_entry(found, trail, was_equal=was_equal)
                self.removed_names.append(entry.name)
                if was_equal and is_removable:
                    self.added_by_hand.append(trail)
            else:
                self.held.append(entry)

        # What a CLI block has added stays when the block leaves Git, so it must be held then.
        is_whole = not is_in_cli and (was_equal or len(self.held) == held_before)
        self.records[list_id] = ListRecord(is_whole=is_whole, kept=tuple(kept))

    def _import_list(self, found: DeclaredList) -> ConfigNode:
        """Return the tree of what an import takes of a device's list."""
        narrowed = TreeOverlay(ConfigNode(self._observed.schema))
        for trail in found.present:
            narrowed.put(trail, pointer="/")
        configuration = import_configuration(narrowed.root, self._profile).configuration
        return validate_and_render(configuration, self._profile)[0]

    def _hash_entry(self, trail: Trail) -> tuple[str, str]:
        """Return the hashes of the place and of the content of a device's entry."""
        node = trail[-1]
        place = digest(repr(build_path(trail, self._mask)))
        # An entry without a number is identified by its keys, so they are its content too.
        keys = () if is_sequence(node.schema) else place
        content = digest(repr((keys, hash_content(node), sorted(list_unmapped_words(node)))))
        return place[-8:], content[-8:]

    def _describe_entry(self, found: DeclaredList, trail: Trail) -> HeldEntry:
        *parents, node = trail
        edit = EditNode("merge", None, None, [EditNode("remove", None, node)])
        steps = tuple(parent.format_step() for parent in parents)
        changes = tuple(list_edit_changes(edit, Ownership(key=found.key), self._mask, steps))

        words = [key for step in trail for key in step.keys]
        if not node.keys:
            words.append(node.schema.name)
        return HeldEntry(self._mask.redact_referenced(" ".join(words)), "".join(self._hash_entry(trail)), changes)

    def _claim_entry(self, found: DeclaredList, trail: Trail, *, was_equal: bool) -> None:
        # Before the first write, data of an earlier import may lack a word of this entry; see `plan.later_words`.
        is_whole = was_equal or hash_content(trail[-1]) in map(hash_content, _list_nodes(found.declared))
        claim = Ownership(key=found.key, atomic=trail[-1].schema.kind != "leaf", whole=is_whole)
        self.claimed = _put_record(self.claimed, trail, claim, self._mask)
        self.removed.append(trail)


def _list_nodes(trails: Sequence[Trail]) -> Iterator[ConfigNode]:
    """Yield the last node of each trail, and all list entries below it."""
    for *_, node in trails:
        if node.keys:
            yield node
        if not node.atomic:
            yield from _list_nodes([(child,) for child in node.children.values()])


def _put_record(owned: Ownership, trail: Trail, claim: Ownership, mask: SecretMask) -> Ownership:
    """Return an ownership record in which the last node of `trail` has the record `claim`."""
    owned_id = find_owned_id(trail[0], owned, mask)
    record = claim
    if trail[1:]:
        # This is the record of a node that is somebody else's.
        unowned = Ownership(key=claim.key, keep=True, preexisting=True, expected=UNKNOWN)
        record = _put_record(owned.children.get(owned_id, unowned), trail[1:], claim, mask)
    return msgspec.structs.replace(owned, children=owned.children | {owned_id: record})
