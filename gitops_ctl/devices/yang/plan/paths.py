"""Split the YANG paths of plans and of NETCONF errors into steps."""

import re
from dataclasses import dataclass
from typing import Final

_STEP: Final = re.compile(r"/(?:[\w.-]+:)?([\w.-]+)((?:\[[^\]]*\])*)")
_KEY_VALUE: Final = re.compile(r"\[[^=\]]*=\s*['\"]?([^\]]*?)['\"]?\s*\]")


@dataclass(frozen=True, slots=True)
class PathStep:
    """A node name without its prefix, and the key values if the node is a list entry."""

    name: str
    keys: tuple[str, ...] = ()


def split_path(path: str, root: str) -> tuple[PathStep, ...]:
    """Return the steps below the node named `root` of `/vlans/vlan[id=10]` or `/x:ROOT/x:vlans/x:vlan[x:id='10']`."""
    steps = tuple(PathStep(name, tuple(_KEY_VALUE.findall(keys))) for name, keys in _STEP.findall(path))
    start = next((index for index, step in enumerate(steps) if step.name not in ("rpc", "edit-config", "config")), 0)
    if root == "config":  # the schema has several roots
        return steps[start:]
    return steps[start + 1 :] if steps and steps[start].name == root else steps
