"""Validates many configurations that come from the same templates, without rendering each one.

Rendering is most of the cost of validation, and the devices of a fleet often differ only in descriptions, host names
and addresses. The renderer copies such a value into a leaf and never examines it, so it selects no variant, names no
node and conflicts with nothing. Its only possible effect is to be invalid for that leaf. A configuration that equals an
accepted one in all else therefore has the same warnings, provided that its copied values fit their leaves. Any other
configuration is rendered, so every error comes from the renderer.
"""

import sys
from collections.abc import Hashable, Iterable
from functools import partial
from typing import Any, Final, Literal, TypeAlias

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tables.branches import digest_key_groups
from gitops_ctl.devices.yang.tables.data import read_plain_text
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.values import is_valid_value

_Targets: TypeAlias = tuple[tuple[YangNode, ...], ...]
"""For each value in document order, the leaves that it is copied into; none if it is examined."""
_Accepted: TypeAlias = dict[tuple[Any, ...], tuple[list[Any], list[MappingDiagnostic]]]
"""All values and the warnings of a configuration, by its examined values."""
_ACCEPTED_GROUPS: Final = SectionCache[bool](8 * 2**20)
"""By the digest of some keys without findings: whether the types of their secrets were checked too."""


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
            if example is not None and all(map(_is_valid_copy, values, example[0], targets, strict=False)):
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


class IncrementalValidator(RepeatedValidator):
    """Also skips the top-level keys whose data had no error, warning or secret reference in an earlier configuration.

    So a change of one VLAN does not render the ports of a stack again. By default, the validators of a process
    share what they have accepted, since the data of a device is also checked in its resolved file.
    """

    def __init__(self, limit: int = sys.maxsize, *, accepted_groups: SectionCache[bool] = _ACCEPTED_GROUPS) -> None:
        super().__init__(limit)
        self._accepted_groups = accepted_groups

    def validate(
        self,
        configuration: JsonObject,
        profile: DeviceProfile,
        *,
        secret_pointers: Iterable[str] = (),
        mistyped: Literal["error", "warning"] | None = None,
    ) -> list[MappingDiagnostic]:
        pointers = tuple(secret_pointers)
        validate = partial(super().validate, profile=profile, secret_pointers=pointers, mistyped=mistyped)
        try:
            # A resolved file has the keys of its data in another order.
            groups = digest_key_groups(configuration, profile, dict.fromkeys(pointers), order="sorted")
        except UnicodeEncodeError:  # the renderer names the value
            return validate(configuration)

        checks_types = mistyped is not None
        known = {keys: self._accepted_groups.find(digest) for keys, digest in groups.items()}
        skipped = frozenset[str]().union(*(keys for keys, found in known.items() if found in (True, checks_types)))

        found = validate({key: value for key, value in configuration.items() if key not in skipped})
        if any(diagnostic.severity == "error" for diagnostic in found):
            return validate(configuration) if skipped else found

        noted = {_get_top_key(pointer) for pointer in (*pointers, *(diagnostic.pointer for diagnostic in found))}
        # A warning that names no key could come from any of them.
        if noted <= configuration.keys():
            for keys, digest in groups.items():
                if keys.isdisjoint(noted) and keys.isdisjoint(skipped):
                    self._accepted_groups.keep(digest, checks_types)
        return found


def _get_top_key(pointer: str) -> str:
    return pointer.removeprefix("/").partition("/")[0]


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
