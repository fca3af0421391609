"""Checks that a configuration is resolved: the controller expands no template, tag, group or default."""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.documents.shape import ObjectDiagnostic

_RESOLVE_HINT: Final = "keep it in raw data and commit what `gitops-ctl nac resolve` writes"

_RAW_KEYS: Final = frozenset(
    (
        *("iosxe", "defaults", "modules", "global", "devices", "device_groups", "interface_groups", "variables"),
        *("configuration", "cli_templates", "write_model_file", "managed_devices", "managed_device_groups"),
        *("yaml_files", "yaml_directories"),
    )
)
_EXPRESSION: Final = re.compile(r"[$%]\{|<<\s*[A-Za-z_][\w.-]*\s*>>")
_TAG: Final = re.compile(r"^!env |^!vault|\$ANSIBLE_VAULT;")


def is_unresolved(text: str) -> bool:
    """Return True if a value looks like a template expression or a tag, which resolving removes."""
    return bool(_EXPRESSION.search(text) or _TAG.search(text))


def find_unresolved(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each piece of raw data. No value is quoted, because any of them may be a secret."""
    for key in configuration:
        if key in _RAW_KEYS:
            message = f"{key} is a key of raw data, not of a device's configuration"
            yield ObjectDiagnostic(ErrorCode.NOT_RESOLVED, message, f"/{key}", _RESOLVE_HINT)
    yield from find_unresolved_values(configuration)


def find_unresolved_values(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each null, tag and template expression."""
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
