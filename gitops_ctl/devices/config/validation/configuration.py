"""Validates one device's `configuration` mapping, wherever it was read from."""

from collections.abc import Collection, Iterator
from functools import cache

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.data.leaves import ConfigLeaf, walk_leaves
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.catalog import list_secret_leaves
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.tables.table import TableSet
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.nac.model import KEPT_SECRET
from gitops_ctl.documents.shape import ObjectDiagnostic


def check_mapping(
    configuration: JsonObject, *, secret_pointers: Collection[str], profile: DeviceProfile, mistyped: Severity = "error"
) -> list[ObjectDiagnostic]:
    """Return the errors and warnings of the mapping tables. `mistyped` is for a secret that cannot be of its type."""
    return [
        ObjectDiagnostic(
            ErrorCode.CONFIGURATION_INVALID,
            diagnostic.message,
            diagnostic.pointer,
            diagnostic.hint,
            diagnostic.severity,
        )
        for diagnostic in validate_configuration(
            configuration, profile, secret_pointers=tuple(secret_pointers), mistyped=mistyped
        )
    ]


def check_release(profile: DeviceProfile, pointer: str) -> Iterator[ObjectDiagnostic]:
    """Yield a warning if another release stands in for the declared one."""
    if profile.release_note:
        hint = f"the known releases are {', '.join(profile.releases)}; the device may take other keys than that one"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, profile.release_note, pointer, hint, "warning")


def check_literal_secrets(
    configuration: JsonObject, profile: DeviceProfile, *, secret_pointers: Collection[str], hint: str
) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each secret whose value is written out. The value is never part of the warning."""
    for leaf in find_secret_leaves(profile.dialect.tables, configuration):
        if leaf.pointer not in secret_pointers and leaf.value != KEPT_SECRET:
            message = f"{leaf.path} is a secret, and its value is in Git"
            yield ObjectDiagnostic(ErrorCode.PLAIN_SECRET, message, leaf.pointer, hint, "warning")


def find_secret_leaves(tables: TableSet, configuration: JsonObject) -> Iterator[ConfigLeaf]:
    """Yield each secret value, whether it is written out or comes from a Secret."""
    for key, value in configuration.items():
        if key in tables.keys and (paths := _list_secret_paths(tables, key)):
            yield from (leaf for leaf in walk_leaves({key: value}) if leaf.path in paths)


@cache
def _list_secret_paths(tables: TableSet, key: str) -> frozenset[str]:
    return frozenset(list_secret_leaves(tables, key))
