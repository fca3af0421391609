"""Validates many configurations that come from the same templates, without rendering each one.

Rendering is most of the cost of validation, and the devices of a fleet often differ only in descriptions, host names
and addresses. The renderer copies such a value into a leaf and never examines it, so it selects no variant, names no
node and conflicts with nothing. Its only possible effect is to be invalid for that leaf. A configuration that equals an
accepted one in all else therefore has the same warnings, provided that its copied values fit their leaves. Any other
configuration is rendered, so every error comes from the renderer.
"""

import sys
from collections.abc import Hashable, Iterable
from typing import Any, Literal, TypeAlias

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tables.data import read_plain_text
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.values import is_valid_value

_Targets: TypeAlias = tuple[tuple[YangNode, ...], ...]
"""For each value in document order, the leaves that it is copied into; none if it is examined."""
_Accepted: TypeAlias = dict[tuple[Any, ...], tuple[list[Any], list[MappingDiagnostic]]]
"""All values and the warnings of a configuration, by its examined values."""


class RepeatedValidator:
    """Validates device configurations, skipping the rendering of those that resemble one that it has accepted.

    Such a configuration differs only in values that are just copied into YANG leaves. The cache holds up to about
    `limit` values. Threads may share it.
    """

    def __init__(self, limit: int = sys.maxsize) -> None:
        self._limit = limit
        self._size = 0
        self._known: dict[Hashable, dict[_Targets, _Accepted]] = {}

    def validate(
        self,
        configuration: JsonObject,
        profile: DeviceProfile,
        *,
        secret_pointers: Iterable[str] = (),
        mistyped: Literal["error", "warning"] | None = None,
    ) -> list[MappingDiagnostic]:
        """Return a configuration's errors and warnings as `validate_configuration` does, from the cache if possible."""
        pointers = tuple(secret_pointers)
        values = list[Any]()
        structure: list[object] = [profile, pointers, mistyped]
        _flatten(configuration, structure, values)
        known = self._known.setdefault(tuple(structure), {})
        for targets, accepted in tuple(known.items()):
            example = accepted.get(_select_examined(values, targets))
            if example is not None and all(map(_is_valid_copy, values, example[0], targets)):
                return list(example[1])
        self._size += 1 + len(values)
        if self._size > self._limit:
            self._known = {}
            self._size = 0
        copies: dict[str, list[YangNode]] = {}
        found = validate_configuration(
            configuration, profile, secret_pointers=pointers, mistyped=mistyped, copies=copies
        )
        if not any(diagnostic.severity == "error" for diagnostic in found):
            targets = tuple(tuple(copies.get(leaf.pointer, ())) for leaf in walk_leaves(configuration))
            known.setdefault(targets, {})[_select_examined(values, targets)] = values, list(found)
        return found


def _flatten(container: Any, structure: list[object], values: list[Any]) -> None:
    """Append the keys, lengths and value types of a container to `structure`, and its values to `values`.

    The types are needed because Python has `1 == True`.
    """
    is_mapping = isinstance(container, dict)
    structure.append(tuple(container) if is_mapping else len(container))
    for child in container.values() if is_mapping else container:
        if isinstance(child, (dict, list, tuple)):
            _flatten(child, structure, values)
        else:
            structure.append(type(child))
            values.append(child)


def _select_examined(values: list[Any], targets: _Targets) -> tuple[Any, ...]:
    return tuple([value for value, leaves in zip(values, targets, strict=True) if not leaves])


def _is_valid_copy(value: Any, accepted: Any, leaves: tuple[YangNode, ...]) -> bool:
    if value == accepted:
        return True
    text = read_plain_text(value)
    return text is not None and all(is_valid_value(leaf, text) for leaf in leaves)
