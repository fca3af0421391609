"""Saves what a device had before the data changed it, and writes that original back when the data leaves Git.

For example, a port has the description "spare", and Git sets "uplink". When Git drops the key, the port gets "spare"
again. If the device already had the declared value, the value counts as imported. It has no original, and is deleted
when it leaves Git. A secret does not come back either; see `earlier_secrets`.

A plan calls `restore_originals` and `collect_originals`. After the write, `collect_side_effects` saves what the device
dropped by itself, and `release_restored` ends the ownership of what was written back.
"""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import NamedTuple

import msgspec

from gitops_ctl.core.unreadable_text import is_unreadable
from gitops_ctl.devices.yang.plan.earlier_secrets import drop_replaced_secrets, is_deleted_secret, keep_present_secrets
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
    children: tuple[SavedNode, ...] = ()
    atomic: bool = False
    secret: bool = False
    unmapped: dict[str, list[bytes]] | None = None


class RestoredOriginals(NamedTuple):
    """The desired tree with the originals to write back, those that must wait, and how many entries stop being owned."""

    desired: DesiredConfig
    waiting: list[Original]
    released_entries: int


class LostNode(NamedTuple):
    """A node that a write makes the device drop or overwrite, although the edit does not name it.

    Attributes:
        key: the top-level key of the data that causes this.
        causes: the paths of the writes that displace the node.
    """

    trail: Trail
    key: str
    causes: tuple[NodePath, ...] = ()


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
            waiting.append(original if is_present else _forget_replaced_secrets(original, desired, observed, present))
            continue
        trail = _load_original(original, observed, present, mask)
        if trail is None:
            continue
        if _is_excluded(desired, trail):
            waiting.append(original)
            continue
        is_entry_gone = original.is_entry and record is None
        if is_entry_gone or is_deleted_secret(original, trail, desired, observed):
            continue

        *parents, node = trail
        if original.is_entry and record is not None:
            # A node that was removed from Git while its entry stayed is not brought back.
            node = _keep_owned(node, record, mask)

        overlay.put((*parents, node), pointer=f"/{original.key}", restored=True)
        if node.keys and record is not None:
            released.add(present)
    return RestoredOriginals(overlay.root, waiting, len(released))


def _forget_replaced_secrets(
    original: Original, desired: DesiredConfig, observed: ConfigNode, present: Trail
) -> Original:
    """Return the original of a removed flag without the secrets that Git is about to set anew below it."""
    declared = find_node(desired, original.path, desired.mask)
    if not original.is_sealed or declared is None or declared.schema.kind != "presence" or declared.atomic:
        return original
    trail = _load_original(original, observed, present, desired.mask)
    if trail is None or (kept := drop_replaced_secrets(trail[-1], declared)) is trail[-1]:
        return original

    collector = _OriginalsCollector(desired.mask, is_first=False)
    collector.save((*trail[:-1], kept), original.key, kept, causes=original.causes)
    return collector.originals.get(original.path, original)


def _is_declared(desired: DesiredConfig, path: NodePath) -> bool:
    node = find_node(desired, path, desired.mask)
    if node is None or node.restored or node.kept:
        return False
    return node.exists or node.absent


def _is_excluded(desired: ConfigNode, trail: Trail) -> bool:
    """Return True if `desired` rules out the node at `trail`.

    It does by marking the node or an ancestor as absent, or by declaring another case of a choice on the way.
    """
    parent = desired
    for node in trail:
        siblings = parent.children.values()
        if node.schema.cases and any(other.exists and node.schema.excludes(other.schema) for other in siblings):
            return True

        declared = parent.children.get(node.node_id)
        if declared is None:
            return False
        if declared.absent:
            return True
        parent = declared
    return False


def _is_ours(node: ConfigNode, record: Ownership | None, mask: SecretMask) -> bool:
    """Return True if a write of the node, or of something below it, is known to have happened."""
    record = confirm_record(record, node)
    if record is None or record.implicit:
        return False
    if record.atomic or (record.expected != UNKNOWN and node.schema.kind != "container"):
        return True

    # The record of a container, or of an entry that was there before, proves no write. Its children may.
    for child in node.children.values():
        child_record, _ = find_record(child, record, mask)
        if _is_ours(child, child_record, mask):
            return True
    return False


def _keep_owned(node: ConfigNode, record: Ownership, mask: SecretMask) -> ConfigNode:
    """Return a saved node with only the descendants that have an ownership record. An atomic node stays whole."""
    if node.atomic or record.atomic:
        return node

    children = {}
    for child in node.children.values():
        child_record, _ = find_record(child, record, mask)
        if child_record is not None:
            children[child.node_id] = _keep_owned(child, child_record, mask)
    return replace(node, children=children)


def _keep_foreign(node: ConfigNode, parent: Ownership, mask: SecretMask) -> ConfigNode | None:
    """Return the part of a device's node that this controller did not write, or None if it wrote all of it.

    `parent` is the ownership record of the node's parent.
    """
    record, _ = find_record(node, parent, mask)
    if record is None or not _is_ours(node, record, mask):
        return node
    if record.atomic:
        return None

    children = {}
    for child in node.children.values():
        if foreign := _keep_foreign(child, record, mask):
            children[child.node_id] = foreign

    unmapped = {tag: elements for tag, elements in (node.unmapped or {}).items() if tag not in record.children}
    return replace(node, children=children, unmapped=unmapped or None) if children or unmapped else None


def _merge_nodes(first: ConfigNode | None, second: ConfigNode) -> ConfigNode:
    """Return `first` with the descendants of `second` that it lacks, and that no case of a choice in it rules out."""
    if first is None:
        return second

    children = dict(first.children)
    for node_id, child in second.children.items():
        if not any(child.schema.excludes(other.schema) for other in first.children.values()):
            children[node_id] = _merge_nodes(children.get(node_id), child)

    unmapped = (second.unmapped or {}) | (first.unmapped or {})
    return replace(first, children=children, unmapped=unmapped or None)


def _load_original(original: Original, observed: ConfigNode, present: Trail, mask: SecretMask) -> Trail | None:
    """Decode a saved original, and return the nodes from the root down to it.

    Return None if it has no readable content, its list entry is gone from the device, or the schema lacks it.
    """
    text = mask.unseal(original.content) if original.is_sealed else original.content
    if not text:
        return None

    # Take the ancestors from the device. A container that it lacks is added, but a list entry is not.
    parent_path = original.path[:-1]
    parents = list(present[: len(parent_path)])
    parent = parents[-1] if parents else observed
    for node_id in parent_path[len(parents) :]:
        schema = parent.schema.children.get(node_id[0])
        if schema is None or schema.kind != "container":
            return None
        parent = ConfigNode(schema, node_id)
        parents.append(parent)

    node = _build_node(msgspec.json.decode(text, type=SavedNode), parent)
    if node is None:
        return None
    if node.keys and len(present) == len(original.path):
        node = keep_present_secrets(node, present[-1])
    return (*parents, node)


def _build_node(saved: SavedNode, parent: ConfigNode) -> ConfigNode | None:
    """Convert a stored node back to a child of `parent`, or return None if the device's release lacks it."""
    schema = parent.schema.children.get(saved.name)
    if schema is None or saved.name in parent.schema.missing:
        return None

    node_id = build_node_id(saved.name, schema, saved.keys)
    node = ConfigNode(
        schema, node_id, saved.keys, saved.value, atomic=saved.atomic, secret=saved.secret, unmapped=saved.unmapped
    )
    for saved_child in saved.children:
        if child := _build_node(saved_child, node):
            node.children[child.node_id] = child
    return node


@dataclass(slots=True)
class _OriginalsCollector:
    """Saves the device's values that one write replaces. `is_first` is True if nothing on the device is owned yet."""

    mask: SecretMask
    is_first: bool
    originals: dict[NodePath, Original] = field(default_factory=dict)
    desired: DesiredConfig | None = None
    observed: ConfigNode | None = None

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

            self._save_removed(child, owned, trail)
            if observed is None:
                is_changed |= _has_comparable(child) or not self.is_first
                continue

            record = self._find_written_record(observed, owned)
            is_changed |= self._collect_existing(child, record, (*trail, observed))
            if desired is not None and record is None and not _has_comparable(child) and not child.children:
                secrets.append(((*trail, observed), desired))

        # A secret and its encryption type are one command, so both are saved if one is.
        if any(build_path(secret_trail, self.mask) in self.originals for secret_trail, _ in secrets):
            for secret_trail, desired in secrets:
                self.save(secret_trail, desired.key, desired)
        return is_changed

    def _save_removed(self, edit: EditNode, parent_record: Ownership, parent_trail: Trail) -> None:
        """Save what others have set in the nodes that this edit takes away as a whole.

        These are the cases of a choice that the device drops for it, and an owned node that the data sets to `false`.
        """
        desired = edit.desired
        if desired is None:
            return

        removed = list(edit.displaced)
        if desired.absent and not desired.secret and edit.observed is not None:
            record = self._find_written_record(edit.observed, parent_record)
            if record is not None and record.expected != UNKNOWN:
                removed.append(edit.observed)

        for node in removed:
            path = build_path((*parent_trail, node), self.mask)
            if known := self.originals.get(path):
                # The mark of an earlier `false` says nothing about what was set by hand after the data set the flag.
                is_old_mark = node is edit.observed and not known.content
                if not (known.is_entry or is_old_mark):
                    continue
            if earlier := self._build_earlier(node, path, parent_record):
                self.originals.pop(path, None)
                self.save((*parent_trail, earlier), desired.key)

    def _build_earlier(self, node: ConfigNode, path: NodePath, parent_record: Ownership) -> ConfigNode | None:
        """Return a device's node as it would be without the data: what others have set, and the originals within it.

        Those originals cannot be restored by themselves once the node is gone. An earlier secret is left out, as when
        the data deletes the new one.
        """
        earlier = _keep_foreign(node, parent_record, self.mask)
        within = [original for original in self.originals.values() if original.path[: len(path)] == path]
        if self.desired is None or self.observed is None:
            return earlier

        for original in within:
            present = find_trail(self.observed, original.path, self.mask)
            trail = _load_original(original, self.observed, present, self.mask)
            if trail is None or is_deleted_secret(original, trail, self.desired, self.observed):
                continue

            *parents, restored = trail[len(path) - 1 :]
            if original.is_entry:
                entry_record = find_trail_record(present[len(path) - 1 :], parent_record, self.mask)
                restored = _keep_owned(restored, entry_record or Ownership(), self.mask)
            for parent in reversed(parents):
                restored = replace(parent, children={restored.node_id: restored})
            earlier = _merge_nodes(earlier, restored)
        return earlier

    def _find_written_record(self, observed: ConfigNode, parent_record: Ownership) -> Ownership | None:
        """Return the record of a device's node, or None if the node still has the device's own value."""
        record, _ = find_record(observed, parent_record, self.mask)
        record = confirm_record(record, observed)
        if record is not None and record.implicit and record.keep:
            return None  # a secret that was left alone
        return record

    def _collect_existing(self, edit: EditNode, record: Ownership | None, trail: Trail) -> bool:
        """Save the values that an edit replaces in a node that the device has, unless the node is already owned.

        Return True if it changes anything. At the first write, secrets do not count, because they cannot be compared.
        """
        desired = edit.desired
        observed = trail[-1]
        is_owned = record is not None and record.expected != UNKNOWN

        # A merge changes only what is below the node. Of an entry, the children that Git declares are saved too.
        if edit.operation == "merge" and observed.schema.kind != "leaf":
            is_changed = self.collect(edit, record or Ownership(), trail)
            is_entry = observed.schema.kind != "container"
            if is_changed and is_entry and not is_owned and desired is not None and desired.exists:
                self.save(trail, desired.key, desired, is_entry=True)
            return is_changed or edit.move_last

        # A device hashes secrets, so at the first write they differ also if the data was made for this device.
        has_same_value = desired is not None and desired.value == observed.value
        if not _has_comparable(edit) and (self.is_first or has_same_value):
            return False

        # A revoked secret must not come back when its revocation leaves the data.
        is_revoked = desired is not None and desired.absent and desired.secret
        if desired is not None and not is_owned and not is_revoked:
            self.save(trail, desired.key, desired)
        return True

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
        if path in self.originals:
            return
        saved = _build_saved_node(trail[-1], desired, is_whole=not is_entry)
        if saved is None:
            return

        content = msgspec.json.encode(saved).decode()
        is_sealed = _holds_secret(saved, self.mask)
        if is_sealed:
            content = self.mask.seal(content)
        self.originals[path] = Original(path, key, content, is_sealed, is_entry, causes)


def _has_comparable(edit: EditNode) -> bool:
    """Return True if an edit changes a value that can be compared with the device, unlike a secret."""
    desired = edit.desired
    if desired is None:
        return True
    if desired.schema.kind == "container" and edit.operation == "merge":
        return any(map(_has_comparable, edit.children))
    return desired.schema.kind != "leaf" or not (desired.secret or desired.write_only)


def _build_saved_node(node: ConfigNode, desired: ConfigNode | None, *, is_whole: bool) -> SavedNode | None:
    """Convert a device's node to its stored form, or return None if its value is unknown or unreadable.

    Unless `is_whole` or `desired` is atomic, only the children that `desired` sets are included.
    """
    if isinstance(node, AssumedNode) or any(map(is_unreadable, (node.value, *node.keys))):
        return None
    is_atomic = desired is not None and desired.atomic
    is_whole = is_whole or is_atomic
    declared = desired.children if desired else {}

    children = []
    for node_id, child in node.children.items():
        declared_child = declared.get(node_id)
        is_set = declared_child is not None and not declared_child.kept
        if not (is_whole or is_set):
            continue
        if saved_child := _build_saved_node(child, declared_child, is_whole=is_whole):
            children.append(saved_child)

    # Two forms of a node can share one id. The schema's name says which of them the device had.
    name = node.node_id[0]
    if ":" not in name:
        name = node.schema.name

    is_secret = node.secret or (desired is not None and desired.secret)
    unmapped = node.unmapped if is_whole else None
    return SavedNode(name, node.keys, node.value, tuple(children), is_atomic, is_secret, unmapped)


def _holds_secret(saved: SavedNode, mask: SecretMask) -> bool:
    """Return True if a saved node may hold a secret. Any XML that no table names may."""
    if saved.secret or saved.unmapped:
        return True

    texts = (saved.value, *saved.keys)
    if any(text in mask.values or mask.has_referenced(text) for text in texts):
        return True
    return any(_holds_secret(child, mask) for child in saved.children)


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

    is_first = not owned.children
    collector = _OriginalsCollector(desired.mask, is_first, originals, desired=desired, observed=edit.observed)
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
    dropped = list(_list_dropped(plan.observed, after, plan.edit, plan.pending_ownership, mask, ()))
    written = list(_list_written(plan.edit, ())) if dropped else []

    lost = []
    for trail in dropped:
        # Only a write in the same list entry, or else in the same container, can be the cause.
        entry = find_entry(trail)
        scope = entry or _list_ids(trail[:-1])
        causes = [cause for cause in written if _list_ids(cause[: len(scope)]) == scope]
        if not scope or not causes:
            continue

        # A neighboring entry goes only by being merged into a form. Otherwise a person has removed it.
        is_neighbor = not entry and bool(trail[-1].keys)
        is_merged = any(form.sent[0][:-1] == scope for form in owned.forms if form.is_verified)
        if is_neighbor and not is_merged:
            continue

        key = causes[0][-1].key
        lost.append(LostNode(trail, key, tuple(build_path(cause, mask) for cause in causes)))
    return save_originals(owned, lost, mask)


def _list_ids(trail: Trail) -> NodePath:
    return tuple(node.node_id for node in trail)


def save_originals(owned: Ownership, nodes: Iterable[LostNode], mask: SecretMask) -> Ownership:
    """Return the ownership record with these device nodes saved as originals, to be restored later."""
    originals = {original.path: original for original in owned.originals}
    collector = _OriginalsCollector(mask, is_first=False, originals=originals)
    for node in nodes:
        collector.save(node.trail, node.key, causes=node.causes)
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

        is_new_entry = child.observed is None and child.node.schema.kind != "container"
        if child.operation == "merge" and child.children and not is_new_entry:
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
