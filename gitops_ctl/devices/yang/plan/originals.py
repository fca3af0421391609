"""Saves what a device had before the data changed it, and writes that original back when the data leaves Git.

For example, a port has the description "spare", and Git sets "uplink". When Git drops the key, the port gets "spare"
again. If the device already had the declared value, the value counts as imported. It has no original, and is deleted
when it leaves Git.
"""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import NamedTuple

import msgspec

from gitops_ctl.core.unreadable_text import is_unreadable
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.overlay import (
    Trail,
    TreeOverlay,
    build_path,
    find_entry,
    find_node,
    find_trail,
    find_trail_record,
)
from gitops_ctl.devices.yang.plan.ownership import (
    UNKNOWN,
    NodePath,
    Original,
    Ownership,
    confirm_record,
    find_owned_id,
    find_record,
)
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode, DesiredConfig, build_node_id, is_deferred


class SavedNode(msgspec.Struct, array_like=True, omit_defaults=True):
    """A configuration node with its children as the device had it before a write, in the form that is stored."""

    name: str
    keys: tuple[str, ...] = ()
    value: str = ""
    children: tuple["SavedNode", ...] = ()
    atomic: bool = False
    secret: bool = False
    unmapped: dict[str, list[bytes]] | None = None


class RestoredOriginals(NamedTuple):
    """The desired tree with the originals to write back, those that must wait, and how many entries stop being owned."""

    desired: DesiredConfig
    waiting: list[Original]
    released_entries: int


def restore_originals(
    desired: DesiredConfig, observed: ConfigNode, owned: Ownership, settled: Collection[NodeId]
) -> RestoredOriginals:
    """Add to the desired tree the device's saved original values for the settings that Git no longer declares.

    Those of the `settled` sections are known to wait.
    """
    mask = desired.mask
    overlay = TreeOverlay(desired)
    waiting = []
    released: set[Trail] = set()

    for original in sorted(owned.originals, key=lambda original: len(original.path)):
        if original.path[0] in settled:
            waiting.append(original)
            continue

        present = find_trail(observed, original.path, mask)
        is_present = len(present) == len(original.path)
        record = find_trail_record(present, owned, mask) if is_present else None
        if is_present and not _is_ours(present[-1], record, mask):
            continue  # the write did not happen, or someone has set the node since

        # An original waits while Git declares its node, or something that displaces it.
        if any(_is_declared(desired, path) for path in (original.path, *original.causes)):
            waiting.append(original)
            continue
        trail = _load_original(original, observed, present, mask)
        if trail is None:
            continue
        if _is_excluded(desired, trail):
            waiting.append(original)
            continue

        *parents, node = trail
        if original.is_entry and record is not None:
            # A node that was removed from Git while its entry stayed is not brought back.
            node = _keep_owned(node, record, mask)
        elif original.is_entry:
            continue

        overlay.put((*parents, node), pointer=f"/{original.key}", restored=True)
        if node.keys and record is not None:
            released.add(present)
    return RestoredOriginals(overlay.root, waiting, len(released))


def _is_declared(desired: DesiredConfig, path: NodePath) -> bool:
    node = find_node(desired, path, desired.mask)
    return node is not None and (node.exists or node.absent) and not (node.restored or node.kept)


def _is_excluded(desired: ConfigNode, trail: Trail) -> bool:
    """Return True if `desired` rules out the node at `trail`.

    It does by marking the node or an ancestor as absent, or by declaring another case of a choice on the way.
    """
    for node in trail:
        if node.schema.cases and any(
            sibling.exists and node.schema.excludes(sibling.schema) for sibling in desired.children.values()
        ):
            return True
        if node.node_id not in desired.children:
            return False
        desired = desired.children[node.node_id]
        if desired.absent:
            return True
    return False


def _is_ours(node: ConfigNode, record: Ownership | None, mask: SecretMask) -> bool:
    """Return True if a write of the node, or of something below it, is known to have happened."""
    record = confirm_record(record, node)
    if record is None or record.implicit:
        return False
    if record.expected != UNKNOWN and node.schema.kind != "container":
        return True
    return record.atomic or any(
        _is_ours(child, find_record(child, record, mask)[0], mask) for child in node.children.values()
    )


def _keep_owned(node: ConfigNode, record: Ownership, mask: SecretMask) -> ConfigNode:
    """Return a saved node with only the descendants that have an ownership record. An atomic node stays whole."""
    if node.atomic or record.atomic:
        return node
    records = ((child, find_record(child, record, mask)[0]) for child in node.children.values())
    kept = (_keep_owned(child, below, mask) for child, below in records if below)
    return replace(node, children={child.node_id: child for child in kept})


def _keep_foreign(node: ConfigNode, parent: Ownership, mask: SecretMask) -> ConfigNode | None:
    """Return the part of a device's node that this controller did not write, or None if it wrote all of it.

    `parent` is the ownership record of the node's parent.
    """
    record = find_record(node, parent, mask)[0]
    if record is None or not _is_ours(node, record, mask):
        return node
    kept = [] if record.atomic else [_keep_foreign(child, record, mask) for child in node.children.values()]
    return replace(node, children={child.node_id: child for child in kept if child}) if any(kept) else None


def _load_original(original: Original, observed: ConfigNode, present: Trail, mask: SecretMask) -> Trail | None:
    """Decode a saved original, and return the nodes from the root down to it.

    Return None if it has no readable content, its list entry is gone from the device, or the schema lacks it.
    """
    text = mask.unseal(original.content) if original.is_sealed else original.content
    if not text:
        return None
    trail = [observed, *present[: len(original.path) - 1]]
    for step in original.path[len(trail) - 1 : -1]:
        schema = trail[-1].schema.children.get(step[0])
        if schema is None or schema.kind != "container":
            return None
        trail.append(ConfigNode(schema, step))
    node = _build_node(msgspec.json.decode(text, type=SavedNode), trail[-1])
    return None if node is None else (*trail[1:], node)


def _build_node(saved: SavedNode, parent: ConfigNode) -> ConfigNode | None:
    if (schema := parent.schema.children.get(saved.name)) is None or saved.name in parent.schema.missing:
        return None
    node = ConfigNode(schema, build_node_id(saved.name, schema, saved.keys), saved.keys, saved.value)
    node.atomic = saved.atomic
    node.secret = saved.secret
    node.unmapped = saved.unmapped
    children = (_build_node(child, node) for child in saved.children)
    node.children = {child.node_id: child for child in children if child}
    return node


@dataclass(slots=True)
class _OriginalsCollector:
    """Saves the device's values that one write replaces. `is_first` is True if nothing on the device is owned yet."""

    mask: SecretMask
    is_first: bool
    originals: dict[NodePath, Original] = field(default_factory=dict)

    def collect(self, edit: EditNode, owned: Ownership, trail: Trail) -> bool:
        """Save the device's values that an edit replaces below its node, to restore them later.

        Return True if it changes anything. At the first write, secrets do not count, because they cannot be compared.
        """
        is_changed = False
        secrets: list[tuple[Trail, ConfigNode]] = []
        for child in edit.children:
            desired = child.desired
            observed = child.observed
            if desired is not None and desired.restored:
                continue
            for node in child.displaced:
                if desired and (foreign := _keep_foreign(node, owned, self.mask)):
                    self.save((*trail, foreign), desired.key)
            if observed is None:
                is_changed |= _has_comparable(child) or not self.is_first
                continue
            record = confirm_record(find_record(observed, owned, self.mask)[0], observed)
            if record is not None and record.implicit and record.keep:
                record = None  # a secret that was left alone is still the device's own
            is_changed |= self._collect_existing(child, record, (*trail, observed))
            if desired is not None and record is None and not _has_comparable(child) and not child.children:
                secrets.append(((*trail, observed), desired))
        # A secret and its encryption type are one command.
        if any(build_path(leaf, self.mask) in self.originals for leaf, _ in secrets):
            for leaf, desired in secrets:
                self.save(leaf, desired.key, desired)
        return is_changed

    def _collect_existing(self, edit: EditNode, record: Ownership | None, trail: Trail) -> bool:
        """Save the values that an edit replaces in a node that the device has, unless the node is already owned.

        Return True if it changes anything. At the first write, secrets do not count, because they cannot be compared.
        """
        desired = edit.desired
        observed = trail[-1]
        is_known = record is not None and record.expected != UNKNOWN
        if edit.operation == "merge" and observed.schema.kind != "leaf":
            is_changed = self.collect(edit, record or Ownership(), trail)
            if is_changed and not is_known and desired and desired.exists and observed.schema.kind != "container":
                self.save(trail, desired.key, desired, is_entry=True)
            return is_changed or edit.move_last
        # A device hashes secrets, so at the first write they differ also if the data was made for this device.
        is_changed = _has_comparable(edit) or not (self.is_first or (desired and desired.value == observed.value))
        if desired is not None and not is_known and is_changed:
            self.save(trail, desired.key, desired)
        return is_changed

    def save(
        self,
        trail: Trail,
        key: str,
        desired: ConfigNode | None = None,
        *,
        is_entry: bool = False,
        causes: tuple[NodePath, ...] = (),
    ) -> None:
        """Save the device's node at the end of `trail` for a later restore, encrypted if it holds a secret.

        Nothing is saved if its path already has an original, or its value is unreadable. `key` is the top-level key of
        the data. With `is_entry`, only the children that `desired` declares are saved. `causes` are the paths of the
        writes that made the device drop the node.
        """
        path = build_path(trail, self.mask)
        if path in self.originals or (saved := _save_node(trail[-1], desired, is_whole=not is_entry)) is None:
            return
        text = msgspec.json.encode(saved).decode()
        is_sealed = _holds_secret(saved, self.mask)
        content = self.mask.seal(text) if is_sealed else text
        self.originals[path] = Original(path, key, content, is_sealed, is_entry, causes)


def _has_comparable(edit: EditNode) -> bool:
    """Return True if an edit changes a value that can be compared with the device, unlike a secret."""
    desired = edit.desired
    if desired is not None and desired.schema.kind == "container" and edit.operation == "merge":
        return any(map(_has_comparable, edit.children))
    return desired is None or desired.schema.kind != "leaf" or not (desired.secret or desired.write_only)


def _save_node(node: ConfigNode, desired: ConfigNode | None, *, is_whole: bool) -> SavedNode | None:
    """Convert a device's node to its stored form, or return None if its value is unknown or unreadable.

    Unless `is_whole` or `desired` is atomic, only the children that `desired` sets are included.
    """
    if isinstance(node, AssumedNode) or any(map(is_unreadable, (node.value, *node.keys))):
        return None
    is_atomic = desired is not None and desired.atomic
    is_whole |= is_atomic
    declared = desired.children if desired else {}
    children = (
        _save_node(child, declared.get(node_id), is_whole=is_whole)
        for node_id, child in node.children.items()
        if is_whole or (node_id in declared and not declared[node_id].kept)
    )
    saved = SavedNode(node.node_id[0], node.keys, node.value, tuple(filter(None, children)), is_atomic, node.secret)
    if node.node_id[0] != node.schema.name and ":" not in node.node_id[0]:
        saved.name = node.schema.name  # a form that shares its id with another one
    saved.secret |= desired is not None and desired.secret
    saved.unmapped = node.unmapped if is_atomic else None
    return saved


def _holds_secret(saved: SavedNode, mask: SecretMask) -> bool:
    texts = (saved.value, *saved.keys)
    is_secret = saved.secret or bool(saved.unmapped) or not mask.values.isdisjoint(texts)
    return (
        is_secret or any(map(mask.has_referenced, texts)) or any(_holds_secret(child, mask) for child in saved.children)
    )


def collect_originals(
    edit: EditNode, desired: DesiredConfig, owned: Ownership, known: list[Original], settled: Collection[NodeId]
) -> list[Original]:
    """Return the `known` originals, and the device's values of the nodes that an edit changes for the first time.

    A node that Git requires to be absent gets an empty original if it has none. The `settled` sections have theirs.
    """
    sections = [section for section in desired.children.values() if section.node_id not in settled]
    absences = {build_path(trail, desired.mask): trail[-1].key for trail in _list_absences(sections, ())}

    # An absence has no ownership record. Without this mark, a later change by hand would pass for the original.
    marks = [original for original in owned.originals if original.path in absences]
    originals = {original.path: original for original in (*known, *marks)}

    collector = _OriginalsCollector(desired.mask, is_first=not owned.children, originals=originals)
    collector.collect(edit, owned, ())

    for path, key in absences.items():
        collector.originals.setdefault(path, Original(path, key))
    return list(collector.originals.values())


def _list_absences(nodes: Iterable[ConfigNode], trail: Trail) -> Iterator[Trail]:
    for node in nodes:
        if node.absent:
            yield (*trail, node)
        elif node.children:
            yield from _list_absences(node.children.values(), (*trail, node))


def collect_side_effects(plan: ConfigPlan, owned: Ownership, after: ConfigNode) -> Ownership:
    """Return the ownership record with originals for the nodes that the device dropped as a side effect of a write.

    They are restored when the settings that caused this leave Git. `after` is the device after the write.
    """
    mask = plan.desired.mask
    found = []
    dropped = list(_list_dropped(plan.observed, after, plan.edit, plan.pending_ownership, mask, ()))
    written = list(_list_written(plan.edit, ())) if dropped else []
    for trail in dropped:
        place = find_entry(trail) or tuple(node.node_id for node in trail[:-1])
        causes = [cause for cause in written if tuple(node.node_id for node in cause[: len(place)]) == place]
        # A neighboring entry goes only by being merged into a form. Otherwise a person has removed it.
        is_merged = any(form.sent[0][:-1] == place for form in owned.forms if form.is_verified)
        if place and causes and (find_entry(trail) or not trail[-1].keys or is_merged):
            found.append((trail, causes[0][-1].key, tuple(build_path(cause, mask) for cause in causes)))
    return save_originals(owned, found, mask)


def save_originals(
    owned: Ownership, nodes: Iterable[tuple[Trail, str, tuple[NodePath, ...]]], mask: SecretMask
) -> Ownership:
    """Return the ownership record with these device nodes saved as originals, to be restored later.

    Each is given as its trail, its top-level key in the data, and the paths of the writes that displace it.
    """
    collector = _OriginalsCollector(mask, False, {original.path: original for original in owned.originals})
    for trail, key, causes in nodes:
        collector.save(trail, key, causes=causes)
    return msgspec.structs.replace(owned, originals=tuple(collector.originals.values()))


def _list_dropped(
    before: ConfigNode,
    after: ConfigNode | None,
    edit: EditNode | None,
    owned: Ownership,
    mask: SecretMask,
    trail: Trail,
) -> Iterator[Trail]:
    """Yield the trail of each unowned node that is gone after a write, although the edit did not remove it."""
    edits = edit.children if edit else []
    edit_by_node = {child.observed: child for child in edits}
    displaced = {node for child in edits for node in child.displaced}

    for node_id, child in before.children.items():
        child_edit = edit_by_node.get(child)
        kept = after.children.get(node_id) if after else None
        if kept is child:
            continue  # both reads have the same bytes for this section
        if child in displaced or (child_edit is not None and child_edit.operation != "merge"):
            continue  # the edit itself has removed or replaced it
        if child_edit is None and child.keys and kept is not None:
            continue  # a write has no side effects in an entry that it does not touch

        record, _ = find_record(child, owned, mask)
        if kept is not None or child.schema.kind == "container":
            yield from _list_dropped(child, kept, child_edit, record or Ownership(), mask, (*trail, child))
        elif record is None and not child.is_default:
            yield (*trail, child)


def _list_written(edit: EditNode, trail: Trail) -> Iterator[Trail]:
    """Yield the uppermost nodes that an edit sets or removes because the data says so."""
    for child in edit.children:
        if child.desired is None or child.desired.restored:
            continue
        if child.operation == "merge" and child.children and (child.observed or child.node.schema.kind == "container"):
            yield from _list_written(child, (*trail, child.desired))
        else:
            yield (*trail, child.desired)


def release_restored(owned: Ownership, desired: ConfigNode, mask: SecretMask) -> Ownership:
    """Return the ownership record without the nodes whose original value was written back.

    Such a node that still has owned children stays, marked to be kept.
    """
    children = dict(owned.children)
    for child in desired.children.values():
        if is_deferred(child) or not (child.restored or child.children):
            continue
        owned_id = find_owned_id(child, owned, mask)
        if owned_id not in children:
            continue

        record = release_restored(children[owned_id], child, mask)
        if not child.restored:
            children[owned_id] = record
        elif all(below.implicit for below in record.children.values()):
            del children[owned_id]
        else:
            children[owned_id] = msgspec.structs.replace(record, keep=True)
    return msgspec.structs.replace(owned, children=children)
