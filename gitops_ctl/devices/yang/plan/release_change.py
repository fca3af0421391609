"""Carries an ownership record over to another release of the device's software.

A new release can keep a setting in another YANG node; a table lists both under `$first`. The record and the saved
originals then move to the new node. Otherwise the next plan would remove the old node, and the setting with it.
"""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple, TypeAlias

import msgspec
from msgspec.structs import replace

from gitops_ctl.devices.yang.plan.originals import SavedNode
from gitops_ctl.devices.yang.plan.ownership import NodePath, Original, Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.tables.syntax import PathTemplate, StepTemplate, TableTemplate, Vocabulary, parse_template
from gitops_ctl.devices.yang.tables.table import TableGroup, TableRow, choose_form
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

_TOP: Final = "0"
"""The number of the uppermost node of an original; see `_move_saved`."""
_SavedNodes: TypeAlias = dict[str, tuple[NodeId, SavedNode]]
"""The nodes of one original with their ids, by their number."""
_ENTRY: Final = parse_template("{.}", Vocabulary())
"""The value of a leaf-list entry, which is its key."""


def move_ownership(ownership: Ownership, old: DeviceProfile, desired: DesiredConfig) -> Ownership:
    """Return an ownership record from the software release `old`, with its paths moved to those of a new release.

    The new release is the one for which `desired` was rendered.
    """
    originals = tuple(moved for original in ownership.originals for moved in _move_original(original, old, desired))
    return replace(_move_records(ownership, old, desired), originals=originals)


def _move_original(original: Original, old: DeviceProfile, desired: DesiredConfig) -> Iterator[Original]:
    """Yield a saved original value once for each YANG path that its setting has in the new software release.

    Git no longer declares the old path, so an original that stayed there would be restored at once.
    """
    mask = desired.mask
    text = mask.unseal(original.content) if original.is_sealed else original.content
    if not text:
        yield original
        return

    # A cause is only a path, so it is moved as an empty node.
    causes = []
    for cause in original.causes:
        for path, _ in _move_saved(cause, SavedNode(""), original.key, old, desired):
            causes.append(path)

    saved = msgspec.json.decode(text, type=SavedNode)
    for path, moved in _move_saved(original.path, saved, original.key, old, desired):
        content = msgspec.json.encode(moved).decode()
        if original.is_sealed:
            content = mask.seal(content)
        yield replace(original, path=path, content=content, causes=tuple(causes))


def _move_saved(
    path: NodePath, top: SavedNode, key: str, old: DeviceProfile, desired: DesiredConfig
) -> Iterator[tuple[NodePath, SavedNode]]:
    """Yield each (path, content) that the node `top`, saved at `path`, has in the new software release.

    It is moved like an ownership record, with the number of each saved node as the record's fingerprint. `key` is the
    top-level key whose mapping table applies.
    """
    nodes: _SavedNodes = {}
    root = _build_record(path[-1], top, nodes)
    for node_id in reversed(path):
        root = Ownership({"\t".join(node_id): root})

    moved = _move_records(root, old, desired, key=key)
    return _find_tops(moved, (), nodes)


def _build_record(node_id: NodeId, saved: SavedNode, nodes: _SavedNodes) -> Ownership:
    """Return a temporary ownership record with the shape of a saved node, and add each of its nodes to `nodes`."""
    number = str(len(nodes))
    nodes[number] = node_id, saved

    record = Ownership(fingerprint=number)
    for child in saved.children:
        child_id = (child.name, *child.keys)
        record.children["\t".join(child_id)] = _build_record(child_id, child, nodes)
    return record


def _find_tops(parent: Ownership, above: NodePath, nodes: _SavedNodes) -> Iterator[tuple[NodePath, SavedNode]]:
    """Yield the path and content of each copy of the uppermost saved node in a moved record."""
    for owned_id, record in parent.children.items():
        node_id = _split_owned_id(owned_id)
        if record.fingerprint != _TOP:
            yield from _find_tops(record, (*above, node_id), nodes)
        elif saved := _build_saved(node_id, record, nodes):
            yield (*above, node_id), saved


def _build_saved(node_id: NodeId, record: Ownership, nodes: _SavedNodes) -> SavedNode | None:
    """Convert a temporary ownership record, which has been moved to a new release's path, back to a saved node.

    `nodes` has the saved nodes by the record's fingerprint. Return None for what the move left at the old path.
    """
    children = []
    for owned_id, child in record.children.items():
        if saved_child := _build_saved(_split_owned_id(owned_id), child, nodes):
            children.append(saved_child)
    if record.implicit or (record.keep and not children):
        return None

    # A node that was moved, or added on the way, takes its name and keys from its new id.
    old_id, saved = nodes.get(record.fingerprint, ((), SavedNode("")))
    if old_id != node_id:
        saved = replace(saved, name=node_id[0], keys=node_id[1:])
    return replace(saved, children=tuple(children))


def _split_owned_id(owned_id: str) -> NodeId:
    """Split a tab-joined key of an ownership record into a node id. Secret keys become a tab and their fingerprint."""
    name, is_hidden, fingerprint = owned_id.partition("\t\t\t")
    return (name, "\t", fingerprint) if is_hidden else tuple(owned_id.split("\t"))


class _RecordStep(NamedTuple):
    """One step of a path through an ownership record, while it is moved to a new software release.

    It has the record and its key, the node in the old and in the new release, and what Git now declares there.
    """

    owned_id: str
    record: Ownership
    old: ConfigNode
    new: ConfigNode
    desired: ConfigNode | None


_Trail: TypeAlias = tuple[_RecordStep, ...]
_Texts: TypeAlias = dict[str, str]
"""What each template of a path stands for."""


def _move_records(ownership: Ownership, old: DeviceProfile, desired: ConfigNode, *, key: str = "") -> Ownership:
    """Return a copy of an ownership record, with each node at the YANG path that the new software release uses.

    The new release is the one for which `desired` was rendered. A device often still shows the old node. Were that
    still owned, the next plan would remove it, and with it the setting that both nodes stand for. It becomes implicit,
    like anything else that a device adds.

    Args:
        key: use only this mapping table. The records then stand for values, so they move only to a node with the same
            values.
    """
    moved = _copy(ownership)
    root = _RecordStep("", moved, ConfigNode(old.schema), desired, desired)
    for name in old.dialect.tables.keys:
        if key in ("", name):
            _move_variants(old.dialect.tables.load(name).variants, (root,), has_values=bool(key))
    return moved


def _move_variants(variants: Sequence[TableRow | TableGroup], base: _Trail, *, has_values: bool) -> None:
    """Move the records that these rows and groups of a table match, in place. Their paths start at `base`."""
    for variant in variants:
        new_path = _choose_new_path(variant, base)
        if new_path is None:
            continue
        has_new_path = new_path is not variant.path
        if isinstance(variant, TableRow) and not has_new_path:
            continue

        # The matches are listed first, because a move changes the records.
        matches = list(_match(variant.path.steps, _find_start(variant.path, base), {}))
        for trail, texts in matches:
            new_ids, new_node = _fill_path(new_path, _find_start(new_path, base), texts)
            last = trail[-1]
            is_moved = has_new_path and not last.record.implicit

            # The rows of a group move before the group itself.
            if isinstance(variant, TableGroup):
                group_trail = (*trail[:-1], last._replace(new=new_node)) if is_moved else trail
                for children in (*variant.children.values(), variant.also):
                    _move_variants(children, group_trail, has_values=has_values)
            if not is_moved:
                continue

            if last.desired is not None and last.desired.exists:
                # A key such as `trunk_allowed_vlans_legacy` goes on writing the old form, and the device adds the new.
                _add_implicit_path(trail[0].record, new_ids, last.record.key)
            elif has_values and not _has_same_values(variant, new_path, variants):
                _move(trail, [])
            else:
                _move(trail, new_ids)


def _choose_new_path(variant: TableRow | TableGroup, base: _Trail) -> PathTemplate | None:
    """Return the path that the new release uses for a row or group, or None if the old release did not use this form."""
    if not variant.forms:
        return variant.path
    if choose_form(variant.forms, [step.old for step in base]) is not variant.path:
        return None
    return choose_form(variant.forms, [step.new for step in base])


def _add_implicit_path(root: Ownership, ids: list[str], key: str) -> None:
    """Add an implicit record for each node on the path `ids` that has no record, in place."""
    parent = root
    for owned_id in ids:
        parent = parent.children.setdefault(owned_id, Ownership(key=key, implicit=True))


def _has_same_values(
    variant: TableRow | TableGroup, path: PathTemplate, variants: Sequence[TableRow | TableGroup]
) -> bool:
    """Return True if the form at `path` writes the same value as `variant` does for the same data."""
    other = next(other for other in variants if other.path is path and other.forms is variant.forms)
    if isinstance(variant, TableRow) and isinstance(other, TableRow):
        return (variant.value, variant.converter) == (other.value, other.converter)
    return True


def _find_start(path: PathTemplate, base: _Trail) -> _Trail:
    """Return the trail at which a table's path starts: the root, `base`, or an ancestor of it."""
    return base[:1] if path.absolute else base[: len(base) - path.up]


def _find_node(parent: ConfigNode, name: str) -> ConfigNode | None:
    schema: YangNode | None = parent.schema.children.get(name) or parent.schema.missing.get(name)
    return ConfigNode(schema) if schema else None


def _match(steps: tuple[StepTemplate, ...], trail: _Trail, texts: _Texts) -> Iterator[tuple[_Trail, _Texts]]:
    """Yield the trail to each ownership record that matches a table path, with the values of its placeholders."""
    if not steps:
        yield trail, texts
        return

    step = steps[0]
    parent = trail[-1]
    for owned_id, record in parent.record.children.items():
        name, *keys = owned_id.split("\t")
        if step.name.match(name) is None:
            continue
        old = _find_node(parent.old, name)
        if old is None:
            continue
        key_texts = _match_keys(step, old.schema, keys)
        if key_texts is None:
            continue

        new = _find_node(parent.new, name) or old
        desired = parent.desired.children.get((name, *keys)) if parent.desired else None
        matched = _RecordStep(owned_id, record, old, new, desired)
        yield from _match(steps[1:], (*trail, matched), texts | {step.name.text: name} | key_texts)


def _match_keys(step: StepTemplate, schema: YangNode, keys: list[str]) -> _Texts | None:
    """Return what the key templates of a step stand for in an entry with these `keys`, or None if they do not match."""
    if step.keys.keys() != set(schema.keys):
        return None
    templates = [step.keys[name] for name in schema.keys] or [_ENTRY] * len(keys)

    # The id of an entry with a secret key is a fingerprint, which says nothing of the keys.
    if len(keys) != len(templates) or not all(keys):
        return {}

    key_by_template = dict(zip(templates, keys, strict=True))
    if any(not template.placeholders and template.text != key for template, key in key_by_template.items()):
        return None
    return {template.text: key for template, key in key_by_template.items()}


def _fill_path(path: PathTemplate, start: _Trail, texts: _Texts) -> tuple[list[str], ConfigNode]:
    """Fill a mapping table's path template from `texts`. Return the record keys from the root, and the last node.

    The list is empty if a placeholder has no value, or the new release lacks a node of the path.
    """
    ids = [step.owned_id for step in start[1:]]
    node = start[-1].new
    for step in path.steps:
        name = _fill(step.name, texts)
        if name is None:
            return [], node
        child = _find_node(node, name)
        if child is None:
            return [], node
        node = child

        templates = [_ENTRY] if node.schema.kind == "leaf-list" else [step.keys[key] for key in node.schema.keys]
        keys = [key for template in templates if (key := _fill(template, texts)) is not None]
        if len(keys) < len(templates):
            return [], node
        ids.append("\t".join((name, *keys)))
    return ids, node


def _fill(template: TableTemplate, texts: _Texts) -> str | None:
    return texts.get(template.text) if template.placeholders else template.text


def _move(trail: _Trail, ids: list[str]) -> None:
    """Copy the last ownership record of a trail to the path `ids`, and mark the old record as implicit, in place.

    If `ids` is empty, nothing is copied, and the next comparison with the device adopts the node.
    """
    moved = trail[-1].record
    shared = _count_shared_steps(trail, ids)
    old_steps = trail[shared + 1 :] if ids else trail[-1:]
    new_ids = ids[shared:]

    # Build the new path from where the two part. A record that is there already wins, unless it is implicit.
    parent = trail[shared].record
    for index, owned_id in enumerate(new_ids):
        existing = parent.children.get(owned_id)
        children = existing.children if existing else {}
        if index == len(new_ids) - 1:
            record = _copy(moved)
        elif index == 0 and len(old_steps) > 1:
            # The uppermost nodes of both forms have one role, such as holding the VLANs of a trunk as one set.
            record = replace(old_steps[0].record, children=children)
        else:
            record = Ownership(children, moved.key)

        if existing is None or existing.implicit:
            parent.children[owned_id] = record
        parent = parent.children[owned_id]

    # Nothing on the old path may be removed, because the device may still show the setting there.
    for step in old_steps[:-1]:
        step.record.atomic = False
        step.record.keep = True
    trail[-2].record.children[trail[-1].owned_id] = _make_implicit(moved)


def _count_shared_steps(trail: _Trail, ids: list[str]) -> int:
    """Return how many steps below the root the old `trail` and the new path `ids` have in common."""
    count = 0
    for step, owned_id in zip(trail[1:], ids, strict=False):
        if step.owned_id != owned_id:
            break
        count += 1
    return count


def _copy(record: Ownership) -> Ownership:
    return msgspec.msgpack.decode(msgspec.msgpack.encode(record), type=Ownership)


def _make_implicit(record: Ownership) -> Ownership:
    children = {owned_id: _make_implicit(child) for owned_id, child in record.children.items()}
    return Ownership(children, record.key, implicit=True)
