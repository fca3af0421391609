"""Validates one device's `configuration` mapping. It must be resolved: the controller expands no template or default."""

import re
from collections.abc import Collection, Iterator
from functools import cache
from typing import TYPE_CHECKING, Final

import msgspec

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.data.leaves import ConfigLeaf, walk_leaves
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.catalog import list_secret_leaves
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.tables.table import TableSet
from gitops_ctl.devices.yang.text_secrets import list_cli_secrets, list_text_secrets
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.nac.model import KEPT_SECRET
from gitops_ctl.documents.shape import ObjectDiagnostic

if TYPE_CHECKING:
    from gitops_ctl.devices.yang.tables.repeated import RepeatedValidator

_RESOLVE_HINT: Final = "keep it in raw data and commit what `gitops-ctl nac resolve` writes"

_RAW_KEYS: Final = frozenset(
    (
        "iosxe",
        "defaults",
        "modules",
        "global",
        "devices",
        "device_groups",
        "interface_groups",
        "variables",
        "configuration",
        "cli_templates",
        "write_model_file",
        "managed_devices",
        "managed_device_groups",
        "yaml_files",
        "yaml_directories",
    )
)
_EXPRESSION: Final = re.compile(r"[$%]\{|<<\s*[A-Za-z_][\w.-]*\s*>>")
_TAG: Final = re.compile(r"^!env |^!vault|\$ANSIBLE_VAULT;")
_UNRESOLVED_SIGNS: Final = (b"null", b"${", b"%{", b"<<", b"!env ", b"!vault", b"$ANSIBLE_VAULT;")
"""The JSON text of a null, and of any match of the two patterns, has one of these."""


def check_mapping(
    configuration: JsonObject,
    *,
    secret_pointers: Collection[str],
    profile: DeviceProfile,
    mistyped: Severity = "error",
    validator: RepeatedValidator | None = None,
) -> list[ObjectDiagnostic]:
    """Validate a configuration against the mapping tables, and return the errors and warnings.

    `mistyped` is the severity for a secret that cannot be of its declared type.
    """
    validate = validator.validate if validator else validate_configuration
    return [
        ObjectDiagnostic(
            ErrorCode.CONFIGURATION_INVALID,
            diagnostic.message,
            diagnostic.pointer,
            diagnostic.hint,
            diagnostic.severity,
        )
        for diagnostic in validate(configuration, profile, secret_pointers=tuple(secret_pointers), mistyped=mistyped)
    ]


def check_release(profile: DeviceProfile, pointer: str) -> Iterator[ObjectDiagnostic]:
    """Yield a warning at `pointer` if the declared release is unknown, so that the data is checked against another."""
    if profile.release_note:
        hint = f"the known releases are {', '.join(profile.releases)}; the device may take other keys than that one"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, profile.release_note, pointer, hint, "warning")


def check_extra_nodes(profile: DeviceProfile, pointer: str) -> Iterator[ObjectDiagnostic]:
    """Yield a warning at `pointer` for each declared extra node that no known release lacks, and that has no effect."""
    for node in profile.extra_nodes:
        if node not in profile.dialect.facts.optional_nodes:
            hint = "remove it, or write it as the error of the key that needs it does"
            message = f"the extra node {node[:80]!r} has no effect"
            yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, pointer, hint, "warning")


def check_cli(profile: DeviceProfile, pointer: str) -> Iterator[ObjectDiagnostic]:
    """Yield a warning at `pointer` if the profile's driver cannot send CLI templates.

    Call it for a device that has some. Such a device can still be compared, but not written.
    """
    if not profile.dialect.takes_cli:
        message = f"{profile.product} takes no CLI templates, and nothing is written to a device that has one"
        hint = "move their commands into the data before you enforce"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, pointer, hint, "warning")


def check_cli_secrets(name: str, block: str, pointer: str) -> Iterator[ObjectDiagnostic]:
    """Yield a warning at `pointer` for each line of a CLI block that has a secret. It does not quote the line."""
    for number, _ in list_cli_secrets(block):
        message = f"line {number} of the CLI block {name} holds a secret, and its value is in Git, so rotate it"
        yield ObjectDiagnostic(ErrorCode.PLAIN_SECRET, message, pointer, "set it in the data instead", "warning")


def check_literal_secrets(
    configuration: JsonObject, profile: DeviceProfile, *, secret_pointers: Collection[str], hint: str
) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each secret whose value is written out. The value is never part of the warning."""
    found = {leaf.pointer: (leaf, "holds a secret") for leaf in list_text_secrets(configuration)}
    found |= {leaf.pointer: (leaf, "is a secret") for leaf in find_secret_leaves(profile.dialect.tables, configuration)}
    for leaf, what in found.values():
        if leaf.pointer not in secret_pointers and leaf.value != KEPT_SECRET:
            message = f"{leaf.path} {what}, and its value is in Git, so rotate it"
            yield ObjectDiagnostic(ErrorCode.PLAIN_SECRET, message, leaf.pointer, hint, "warning")


def find_secret_leaves(tables: TableSet, configuration: JsonObject) -> Iterator[ConfigLeaf]:
    """Yield each secret value, whether it is written out or comes from a Secret."""
    for key, value in configuration.items():
        if key in tables.keys and (paths := list_secret_paths(tables, key)):
            yield from walk_leaves({key: value}, paths.__contains__)


@cache
def list_secret_paths(tables: TableSet, key: str) -> frozenset[str]:
    """Return the dotted keys of the secrets below one top-level key."""
    return frozenset(list_secret_leaves(tables, key))


def is_unresolved(text: str) -> bool:
    """Return True if a value looks like a template expression or a tag, which resolving removes."""
    return bool(_EXPRESSION.search(text) or _TAG.search(text))


def find_unresolved(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each thing that only raw data may have: a key such as `devices`, a null, a tag or a template.

    No value is quoted, because any of them may be a secret.
    """
    for key in configuration:
        if key in _RAW_KEYS:
            message = f"{key} is a key of raw data, not of a device's configuration"
            yield ObjectDiagnostic(ErrorCode.NOT_RESOLVED, message, f"/{key}", _RESOLVE_HINT)
    yield from find_unresolved_values(configuration)


def _may_be_unresolved(configuration: JsonObject) -> bool:
    """Return False if no value can be unresolved. It searches the JSON text, which is much faster than a walk."""
    try:
        text = msgspec.json.encode(configuration)
    except TypeError, ValueError:
        return True
    return any(sign in text for sign in _UNRESOLVED_SIGNS)


def find_unresolved_values(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each null, tag and template expression."""
    if not _may_be_unresolved(configuration):
        return
    for leaf in walk_leaves(configuration):
        if leaf.value is None:
            yield ObjectDiagnostic(
                ErrorCode.NOT_RESOLVED, f"an entry of {leaf.path} has no value", leaf.pointer, "remove it"
            )
        elif isinstance(leaf.value, str) and _TAG.search(leaf.value):
            hint = "refer to a Secret in spec.secretRefs"
            yield ObjectDiagnostic(
                ErrorCode.NOT_RESOLVED, f"{leaf.path} holds an !env or !vault value", leaf.pointer, hint
            )
        elif isinstance(leaf.value, str) and _EXPRESSION.search(leaf.value):
            hint = "a device never gets ${, %{ or <<name>>; if the text is meant literally, send it in a CLI block"
            yield ObjectDiagnostic(
                ErrorCode.NOT_RESOLVED, f"{leaf.path} holds a template expression", leaf.pointer, hint
            )
