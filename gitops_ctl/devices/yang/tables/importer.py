"""Turns the configuration of a device into Network as Code data."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.partial.entries import list_incomplete_commands, list_pointers
from gitops_ctl.devices.yang.partial.groups import PartialGroup, find_partial_groups
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile, Dialect
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.engine import validate_and_render
from gitops_ctl.devices.yang.tables.reverse import TableReader
from gitops_ctl.devices.yang.tables.table import Shape
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER


@dataclass(frozen=True, slots=True)
class ImportResult:
    """Configuration data that was imported from a device.

    It comes with the JSON pointers of its secret placeholders, and the device's YANG paths that it does not cover.
    """

    configuration: JsonObject
    secret_pointers: tuple[str, ...]
    unmapped: tuple[str, ...]
    kept_pointers: tuple[str, ...] = ()
    """The secrets that the data leaves as the device has them."""
    partial_groups: Mapping[str, str] = field(default_factory=dict)
    """By YANG path, a note on each group of lines that the data cannot hold whole."""


def import_configuration(
    observed: ConfigNode, profile: DeviceProfile, *, keep_secrets: bool = False, whole_groups: bool = False
) -> ImportResult:
    """Convert a device's configuration tree to Network as Code data that is valid and would change nothing on it.

    What cannot be expressed so is listed as unmapped, and a command is imported whole or not at all. With
    `whole_groups`, so are the lines that only make sense together. Secrets become placeholders, unless `keep_secrets`
    is set.
    """
    dialect = profile.dialect
    configuration = read_tables(observed, dialect)
    notes: dict[str, str] = {}
    while True:
        desired, diagnostics = validate_and_render(configuration, profile)
        wrong = _find_wrong_pointers(desired, diagnostics, observed, dialect)
        if whole_groups and not wrong:
            groups = list(find_partial_groups(desired, observed, dialect.modes.groups))
            notes |= {group.path: group.describe_import() for group in groups}
            wrong = {pointer for group in groups for pointer in _list_left_out(group)}
        if not wrong:
            break
        configuration = _drop(configuration, "", wrong)

    secrets: list[str] = []
    if not keep_secrets:
        configuration = {
            key: _hide_secrets(value, dialect.tables.load(key).shape, f"/{key}", secrets)
            for key, value in configuration.items()
        }
    unmapped = tuple(_list_unmapped(observed, desired, "", dialect))
    return ImportResult(configuration, tuple(secrets), unmapped, partial_groups=notes)


def _find_wrong_pointers(
    desired: DesiredConfig, diagnostics: list[MappingDiagnostic], observed: ConfigNode, dialect: Dialect
) -> set[str]:
    """Return the next places to drop from imported data: what is invalid, would change the device, or is in part."""
    # Warnings count too: a value that has no effect would only seem to be managed.
    if diagnostics:
        errors = [item for item in diagnostics if item.severity == "error"]
        return {item.pointer for item in errors or diagnostics}

    changes = compute_plan(desired, observed, Ownership()).changes
    if wrong := {change.pointer for change in changes if change.pointer and not (change.is_secret and change.observed)}:
        return wrong

    incomplete = list_incomplete_commands(desired, observed, dialect.modes)
    return {pointer for trail in incomplete for pointer in list_pointers(trail[-1])}


def _list_left_out(partial: PartialGroup) -> Iterator[str]:
    if not partial.group.is_imported_in_part:
        for trail in partial.members:
            yield from list_pointers(trail[-1])


def read_tables(observed: ConfigNode, dialect: Dialect) -> dict[str, Any]:
    """Return all the data that the tables find in a device's configuration. It has secrets, and need not be valid."""
    reader = TableReader()
    configuration: dict[str, Any] = {}
    for key in dialect.tables.keys:
        table = dialect.tables.load(key)
        if (value := reader.read(table.variants, table.shape, (), (observed,))) is not None:
            configuration[key] = value
    dialect.finish_import(configuration, observed)
    return configuration


def _drop(value: Any, pointer: str, wrong: set[str]) -> Any:
    if isinstance(value, dict):
        kept = {
            key: _drop(item, f"{pointer}/{key}", wrong)
            for key, item in value.items()
            if f"{pointer}/{key}" not in wrong
        }
        return {key: item for key, item in kept.items() if item not in ([], {}) or item == value[key]}
    if isinstance(value, list):
        return [
            _drop(item, f"{pointer}/{index}", wrong)
            for index, item in enumerate(value)
            if f"{pointer}/{index}" not in wrong
        ]
    return value


def _hide_secrets(value: Any, shape: Shape, pointer: str, pointers: list[str]) -> Any:
    if isinstance(value, dict) and "converted" not in shape.kinds:
        return {
            key: _hide_secrets(item, shape.children[key], f"{pointer}/{key}", pointers) for key, item in value.items()
        }
    if isinstance(value, list):
        return [_hide_secrets(item, shape, f"{pointer}/{index}", pointers) for index, item in enumerate(value)]
    if shape.secret:
        pointers.append(pointer)
        return SECRET_PLACEHOLDER
    return value


def _list_unmapped(observed: ConfigNode, desired: ConfigNode | None, path: str, dialect: Dialect) -> Iterator[str]:
    for node_id, child in observed.children.items():
        covered = desired.children.get(node_id) if desired else None
        if (covered is not None and covered.exists) or child.schema.kind == "container":
            yield from _list_unmapped(child, covered, f"{path}/{child.format_step()}", dialect)
        else:
            yield f"{path}/{child.format_step()}"
    for tag in observed.unmapped or ():
        if not dialect.is_imported(name := tag.rpartition("}")[2], desired):
            yield f"{path}/{name}"
