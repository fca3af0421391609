"""`python -m tools.yang.tree YANG_DIR [PATH] [--depth N]`: print a part of Cisco-IOS-XE-native, for writing tables."""

import argparse
from pathlib import Path

from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.values import describe_type
from tools.yang.schema import Modules, SchemaNode, split_path
from tools.yang.types import resolve_default, resolve_type


def print_children(node: SchemaNode, depth: int, indent: str = "") -> None:
    for name, child in node.children.items():
        leaf = YangNode(name, "", "leaf", type=resolve_type(child))
        default = resolve_default(child)
        notes = [
            "".join(f"[{key}]" for key in child.keys),
            child.kind if child.kind in {"presence", "leaf-list"} else "",
            (describe_type(leaf)[:70] if leaf.has_value else "empty") if leaf.type else "",
            "" if default is None else f"default={default}",
            " ".join(f"({choice}:{case})" for choice, case in child.place.cases),
            child.get("status") or "",
            ""
            if child.place.platforms == node.place.platforms
            else f"not on {' '.join(sorted(node.place.platforms - child.place.platforms))}",
        ]
        print(indent + " ".join(filter(None, [name + ("" if leaf.type else "/"), *notes])))
        if depth > 1:
            print_children(child, depth - 1, indent + "  ")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("yang", type=Path)
    parser.add_argument("paths", nargs="*", default=["/"])
    parser.add_argument("--depth", type=int, default=1)
    arguments = parser.parse_args()
    native = Modules(arguments.yang).native
    for path in arguments.paths:
        node = native
        for step in split_path(path):
            if step not in node.children:
                print(f"# {path}: no {step} in {node.name}")
                break
            node = node.children[step]
        else:
            print(f"# {path}")
            print_children(node, arguments.depth)


if __name__ == "__main__":
    main()
