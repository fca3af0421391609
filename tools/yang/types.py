"""Flattens the type of a YANG leaf into the facts that the engine needs."""

import re

from msgspec.structs import replace

from gitops_ctl.devices.yang.schema import YangType
from gitops_ctl.devices.yang.values import compile_pattern
from tools.yang.named_numbers import find_numbers
from tools.yang.schema import SchemaNode, Statement, split_path

_INTEGERS = {
    **{f"uint{bits}": (0, 2**bits - 1) for bits in (8, 16, 32, 64)},
    **{f"int{bits}": (-(2 ** (bits - 1)), 2 ** (bits - 1) - 1) for bits in (8, 16, 32, 64)},
}
_BASES = {"decimal64": "decimal", "boolean": "boolean", "empty": "empty", "enumeration": "enumeration"}
_STRINGS = {"string", "binary", "bits", "identityref", "instance-identifier"}
_RESOLVED: dict[Statement, list[YangType]] = {}


def resolve_type(node: SchemaNode, platform: str = "") -> tuple[YangType, ...]:
    statement = node.find("type", platform)
    return tuple(dict.fromkeys(_resolve(statement, node))) if statement else ()


def resolve_default(node: SchemaNode, platform: str = "") -> str | None:
    if node.kind != "leaf":
        return None
    default = node.get("default", platform)
    statement = node.find("type", platform)
    while default is None and statement and not _is_builtin(statement.argument):
        typedef = node.modules.find_definition("typedef", statement)
        default = typedef.get("default")
        statement = typedef.find_all("type")[0]
    return default


def _is_builtin(name: str) -> bool:
    return name in {*_INTEGERS, *_BASES, *_STRINGS, "union", "leafref"}


def _resolve(statement: Statement, node: SchemaNode) -> list[YangType]:
    if statement not in _RESOLVED:
        members = _resolve_anew(statement, node)
        if _has_leafref(statement, node):
            return members
        _RESOLVED[statement] = members
    return _RESOLVED[statement]


def _has_leafref(statement: Statement, node: SchemaNode) -> bool:
    if not _is_builtin(statement.argument):
        statement = node.modules.find_definition("typedef", statement)
    return statement.argument == "leafref" or any(_has_leafref(inner, node) for inner in statement.find_all("type"))


def _resolve_anew(statement: Statement, node: SchemaNode) -> list[YangType]:
    name = statement.argument
    if name == "union":
        return [member for inner in statement.find_all("type") for member in _resolve(inner, node)]
    if name == "leafref":
        target = _follow(statement.get("path") or "", node)
        return list(resolve_type(target)) if target else [YangType("string")]
    if name in _INTEGERS:
        members = [YangType("integer", (_INTEGERS[name],))]
    elif _is_builtin(name):
        members = [YangType(_BASES.get(name, "string"))]
    else:
        members = _resolve(node.modules.find_definition("typedef", statement).find_all("type")[0], node)
        kind = next((kind for kind in ("ipv4", "ipv6", "mac") if re.search(rf"\b{kind}-.*(addr|prefix)", name)), "")
        members = [replace(m, format=m.format or kind) if m.base == "string" else m for m in members]
    return [_restrict(member, statement) for member in members]


def _follow(path: str, node: SchemaNode) -> SchemaNode | None:
    steps = split_path(path)
    target, steps = (node.modules.native, steps[1:]) if path.strip().startswith("/") else (node, steps)
    for step in steps:
        target = target and (target.parent if step == ".." else target.children.get(step))
    return target


def _restrict(member: YangType, statement: Statement) -> YangType:
    if bounds := statement.get("range") or statement.get("length"):
        limits = (member.ranges[0][0], member.ranges[-1][1]) if member.ranges else (0, 2**32)
        member = replace(member, ranges=tuple(_parse_range(part, limits) for part in bounds.split("|")))
    for pattern in statement.find_all("pattern"):
        translated = _translate_pattern(pattern.argument)
        if translated and pattern.get("modifier"):
            member = replace(member, inverted_patterns=(*member.inverted_patterns, translated))
        elif translated:
            member = replace(member, patterns=(*member.patterns, translated))
    if enums := statement.find_all("enum"):
        names = tuple(enum.argument for enum in enums)
        member = replace(member, names=names, numbers=find_numbers(names))
    return member


def _parse_range(text: str, limits: tuple[float, float]) -> tuple[float, float]:
    named = {"min": limits[0], "max": limits[1]}
    bounds = [bound.strip() for bound in text.split("..")]
    numbers = [named[bound] if bound in named else float(bound) if "." in bound else int(bound) for bound in bounds]
    return numbers[0], numbers[-1]


def _translate_pattern(pattern: str) -> str:
    """Translate from XML Schema, where ^ and $ are plain characters. Returns "" if the engine cannot run it."""
    translated = re.sub(r"\\.|\[(?:\\.|[^\]\\])*\]|[$^]", lambda m: "\\" + m[0] if m[0] in "$^" else m[0], pattern)
    try:
        compile_pattern(translated)
    except ValueError:
        return ""
    return translated
