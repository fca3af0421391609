"""Secrets that the data leaves as the device has them. No I/O."""

from collections.abc import Iterator
from dataclasses import replace

from gitops_ctl.devices.yang.plan.overlay import TreeOverlay, find_node, find_trail
from gitops_ctl.devices.yang.tables.data import MappingDiagnostic, describe_pointer
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode, DesiredConfig
from gitops_ctl.documents.nac.model import KEPT_SECRET


def list_ignored_types(old: DesiredConfig, new: DesiredConfig) -> Iterator[MappingDiagnostic]:
    """Yield a warning for each encryption type that has changed beside a secret that stays on the device."""
    parents = {tuple(node.node_id for node in cursor): cursor[-2] for cursor in old.secret_leaves if cursor[-1].kept}
    for cursor in new.secret_leaves:
        if not cursor[-1].kept or (before := parents.get(tuple(node.node_id for node in cursor))) is None:
            continue
        for node_id, leaf in cursor[-2].children.items():
            was = before.children.get(node_id)
            if leaf.kept and not leaf.secret and (was is None or was.value != leaf.value):
                secret = describe_pointer(cursor[-1].pointer)
                message = f"the new {describe_pointer(leaf.pointer)} is not sent, because {secret} is {KEPT_SECRET}"
                hint = f"to change the type, replace {KEPT_SECRET} with !env KEY, and store a value of that type"
                yield MappingDiagnostic(leaf.pointer, message, hint, "warning")


def fill_kept_secrets(desired: DesiredConfig, observed: ConfigNode) -> tuple[DesiredConfig, tuple[str, ...]]:
    """Return the tree with the device's values in its kept leaves, and the pointers of those that the device lacks.

    A leaf that the device lacks is planned like a new secret. It has no value, so that plan must not be written.
    """
    overlay, missing = TreeOverlay(desired), []
    for _, *trail in (cursor for cursor in desired.secret_leaves if cursor[-1].kept):
        *path, secret_id = (node.node_id for node in trail)
        parent = overlay.open(find_trail(desired, tuple(path), desired.mask))
        kept = [leaf for leaf in parent.children.values() if leaf.kept]
        present = find_node(observed, tuple(path), desired.mask)
        values = present.children if present and not isinstance(present, AssumedNode) else {}
        # An original that is written back has taken the place of the secret, and brings its own type.
        is_restored = parent.children[secret_id].restored
        if not is_restored and secret_id not in values:
            missing.append(trail[-1].pointer)
            parent.children |= {leaf.node_id: replace(leaf, kept=False) for leaf in kept}
            continue
        for leaf in kept:
            if is_restored or leaf.node_id not in values:
                del parent.children[leaf.node_id]
            else:
                parent.children[leaf.node_id] = replace(leaf, value=values[leaf.node_id].value)
    return overlay.root, tuple(missing)
