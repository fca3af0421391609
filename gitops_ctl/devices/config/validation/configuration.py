"""Validates one device's `configuration` mapping, wherever it was read from."""

import difflib
from collections.abc import Collection, Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.validation.secrets import find_secret_leaves
from gitops_ctl.devices.drivers.iosxe.config.validation.references import find_dangling_references
from gitops_ctl.devices.yang.profile import RELEASES, Profile
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.nac.model import KEPT_SECRET
from gitops_ctl.documents.shape import ObjectDiagnostic

_MAX_SUGGESTION_CANDIDATES: Final = 200
"""A suggestion compares a name with every candidate, which is quadratic in a large configuration."""


def check_mapping(
    configuration: JsonObject, *, secret_pointers: Collection[str], profile: Profile, mistyped: Severity = "error"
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
            configuration,
            secret_pointers=tuple(secret_pointers),
            release=profile.release,
            platform=profile.platform,
            mistyped=mistyped,
        )
    ]


def check_release(profile: Profile, pointer: str) -> Iterator[ObjectDiagnostic]:
    """Yield a warning if another release stands in for the declared one."""
    if profile.release_note:
        hint = f"the known releases are {', '.join(RELEASES)}; the device may take other keys than that one"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, profile.release_note, pointer, hint, "warning")


def check_references(configuration: JsonObject, *, secret_pointers: Collection[str]) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each name that is used and not defined."""
    for reference in find_dangling_references(configuration):
        if reference.pointer in secret_pointers:
            continue
        target = reference.target
        hint = f"define it in {target.definition_paths[0].rpartition('.')[0]}, unless the device has it already"
        if not reference.name.isdecimal() and len(reference.defined) <= _MAX_SUGGESTION_CANDIDATES:
            by_lower = {name.lower(): name for name in sorted(reference.defined)}
            for similar in difflib.get_close_matches(reference.name.lower(), by_lower, n=1, cutoff=0.75):
                hint = f"did you mean {by_lower[similar]}? Otherwise {hint}"
        message = f"the {target.noun} {reference.name} is not defined"
        yield ObjectDiagnostic(ErrorCode.REFERENCE, message, reference.pointer, hint, "warning")


def check_literal_secrets(
    configuration: JsonObject, *, secret_pointers: Collection[str], hint: str
) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each secret whose value is written out. The value is never part of the warning."""
    for leaf in find_secret_leaves(configuration):
        if leaf.pointer not in secret_pointers and leaf.value != KEPT_SECRET:
            message = f"{leaf.path} is a secret, and its value is in Git"
            yield ObjectDiagnostic(ErrorCode.PLAIN_SECRET, message, leaf.pointer, hint, "warning")
