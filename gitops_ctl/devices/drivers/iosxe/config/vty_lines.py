"""Reads a single vty line, which a device shows without its last number, as a range of one line."""

from gitops_ctl.devices.yang.tree import ConfigNode

_LAST = ("last",)


def complete_vty_ranges(observed: ConfigNode) -> None:
    """Give `line vty 1` the last number 1, as the data renders it. The model has no last number 0."""
    lines = observed.children.get(("line",))
    if lines is None:
        return
    for line in lines.children.values():
        if line.schema.name == "vty" and line.number > 0 and _LAST not in line.children:
            line.children[_LAST] = ConfigNode(line.schema.children["last"], _LAST, value=line.keys[0])
