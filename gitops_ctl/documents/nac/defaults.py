"""Apply the `defaults` tree, which mirrors the data model without its list levels."""

from gitops_ctl.documents.nac.model import FindModelType, Node


def apply_defaults(node: Node, defaults: Node, find_type: FindModelType, path: tuple[str, ...] = ()) -> Node:
    """Return `node` with every value of the `defaults` tree that it lacks, also in each item of its lists.

    An explicit null counts as set, so it switches a default off. `find_type` tells which paths are lists: defaults
    create no list item.
    """
    if type(defaults.value) is not dict:
        return node
    if type(node.value) is list:
        return node.replace_value([apply_defaults(item, defaults, find_type, path) for item in node.value])
    if type(node.value) is not dict:
        return node
    children = dict(node.value)
    for key, default in defaults.value.items():
        below = (*path, key)
        if key in children:
            children[key] = apply_defaults(children[key], default, find_type, below)
        elif type(default.value) is not dict:
            children[key] = default
        elif find_type(below) is not list:  # defaults for the items of a list create no item
            filled = apply_defaults(default.replace_value({}), default, find_type, below)
            if filled.value:
                children[key] = filled
    return node.replace_value(children)
