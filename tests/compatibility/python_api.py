"""Describe the Python API of docs/reference/python.md as lines, one for each name, parameter and field."""

import builtins
import collections.abc
import dataclasses
import importlib
import inspect
import re
from annotationlib import Format, get_annotations
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "python.md"
_DIRECTIVE = re.compile(r"^::: gitops_ctl\.(\S+)\n((?: +.*\n)*)", re.MULTILINE)
_NOT_OURS = {*vars(builtins), *vars(collections.abc)}


def resolve(path: str) -> Any:
    """Return the module or the member that a dotted path below `gitops_ctl` names."""
    try:
        return importlib.import_module(f"gitops_ctl.{path}")
    except ModuleNotFoundError:
        parent, _, name = path.rpartition(".")
        return getattr(resolve(parent), name)


def read_public_names() -> dict[str, list[str] | None]:
    """Return each name of the page. The value lists the public members of a class, and is None if all are public."""
    names: dict[str, list[str] | None] = {}
    for path, block in _DIRECTIVE.findall(PAGE.read_text()):
        members = (yaml.safe_load(block) or {"options": {}})["options"].get("members")
        if inspect.ismodule(module := resolve(path)):
            own = (name for name, value in vars(module).items() if getattr(value, "__module__", "") == module.__name__)
            names |= {f"{path}.{name}": None for name in members or own if not name.startswith("_")}
        else:
            names[path] = members or []
    return names


def list_python_api() -> Iterator[str]:
    """Yield the signatures, fields and base classes of all public names."""
    for path, members in read_public_names().items():
        yield from describe_member(resolve(path), path, members)


def describe_member(value: Any, path: str, members: list[str] | None = None) -> Iterator[str]:
    yield path
    if inspect.isfunction(value):
        for position, parameter in enumerate(
            inspect.signature(value, annotation_format=Format.FORWARDREF).parameters.values()
        ):
            slot = "keyword" if parameter.kind is parameter.KEYWORD_ONLY else position
            yield f"{path}({parameter.name}) {slot}{'' if parameter.default is parameter.empty else ' optional'}"
    elif inspect.isclass(value):
        yield from (f"{path} extends {base.__name__}" for base in value.__mro__[1:-1])
        if dataclasses.is_dataclass(value) and members is None:
            yield from (f"{path}.{field.name}" for field in dataclasses.fields(value))
        for name, member in _select_members(value, members).items():
            yield from describe_member(member, f"{path}.{name}")


def list_signature_types(value: Any, members: list[str] | None = None) -> Iterator[str]:
    """Yield the names of our own types in the annotations of a function, or of a class and its public members."""
    if inspect.isclass(value):
        for member in _select_members(value, members).values():
            yield from list_signature_types(member)
    if isinstance(value, property | cached_property):
        yield from list_signature_types(value.fget if isinstance(value, property) else value.func)
    elif inspect.isfunction(value) or (inspect.isclass(value) and members is None):
        for annotation in get_annotations(value, format=Format.FORWARDREF).values():
            yield from re.findall(r"gitops_ctl[\w.]*\.(\w+)", repr(annotation))
            # A type that is imported only for the type checker is named without its module.
            quoted = [annotation] if isinstance(annotation, str) else re.findall(r"Ref\('(.*?)'", repr(annotation))
            yield from set(re.findall(r"\b[A-Z]\w+", " ".join(quoted))) - _NOT_OURS


def _select_members(cls: type, members: list[str] | None) -> dict[str, Any]:
    own = vars(cls)
    public = [name for name in own if name == "__init__" or not name.startswith("_")] if members is None else members
    return {name: getattr(own[name], "__func__", own[name]) for name in public}
