"""Secrets that the data leaves as the device has them. No I/O."""

from dataclasses import replace

from gitops_ctl.devices.yang.plan.overlay import TreeOverlay, find_node, find_trail
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode, DesiredConfig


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
