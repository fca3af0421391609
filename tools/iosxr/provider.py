"""Reads from the definitions of the Terraform provider which YANG node each attribute is."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from tools.yang.releases import MergedNode


class NoRowError(Exception):
    """An attribute cannot be a row. The message is the reason that users get."""


@dataclass(frozen=True)
class Attribute:
    """An attribute, or a resource. The path of a resource has `%s` for each of its `is_key` attributes."""

    path: str
    members: dict[str, Attribute]
    is_key: bool = False
    is_secret: bool = False
    choices: tuple[str, ...] = ()
    default: str | None = None


def read_definitions(checkout: Path) -> dict[str, Attribute]:
    """Return the resources by their type."""
    resources = {}
    for file in sorted((checkout / "gen/definitions").glob("*.yaml")):
        source = yaml.load(file.read_bytes(), Loader=yaml.CSafeLoader)
        resources["iosxr_" + source["name"].lower().replace(" ", "_")] = _read_attribute(source, source["path"])
    return resources


def _read_attribute(source: dict[str, Any], path: str) -> Attribute:
    members = {}
    for member in source.get("attributes") or ():
        below = member.get("xpath") or member.get("yang_name", "")
        name = member.get("tf_name") or re.sub("[-/]", "_", re.sub(r"[\w-]+:", "", below)).lstrip("_")
        members[name] = _read_attribute(member, below)
    keys = re.findall(r"\[([\w-]+)=%[sdv]\]", path)
    for name, member in members.items():
        if member.path in keys:
            members[name] = Attribute(member.path, {}, True, member.is_secret)
    default = source.get("default_value")
    return Attribute(
        path,
        members,
        bool(source.get("id") or source.get("reference")),
        bool(source.get("sensitive")),
        tuple(source.get("enum_values", ())),
        str(default).lower() if isinstance(default, bool) else None if default is None else str(default),
    )


def find_child(parent: MergedNode, step: str, module: str = "") -> tuple[str, MergedNode] | None:
    """Return the child for `module:name` or `name`, with the name that the tables use. None for a choice or a case."""
    named, _, name = step.rpartition(":")
    module = named or module or parent.newest.place.module
    found = [(label, child) for label, child in parent.children.items() if child.name == name]
    exact = [item for item in found if item[1].newest.place.module == module]
    if exact or (found and parent.parent is not None):
        return (exact or found)[0]
    if any(name in case for child in parent.children.values() for case in child.newest.place.cases):
        return None
    is_unified = "-um-" in module
    raise NoRowError("the YANG model has no node for it" if is_unified else "it is not in the unified YANG models")
