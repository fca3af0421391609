"""Checks the spec of one device configuration document, such as an IOSXEConfig, beyond its schema."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_address, ip_network
from typing import Final

import msgspec

from gitops_ctl.api.cisco.network_checks import MAX_PINGS, ChangeGroup, Expectation
from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE, PACKED_KEY
from gitops_ctl.api.view import get_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.devices.config.driver import build_profile, describe_unusable_driver, read_profile
from gitops_ctl.devices.config.objects import get_driver_name, get_inline, view_config
from gitops_ctl.devices.config.validation.configuration import (
    check_cli,
    check_cli_secrets,
    check_literal_secrets,
    check_mapping,
    check_release,
    find_unresolved,
)
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.tables.repeated import IncrementalValidator
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.documents.parsing.yaml_parser import MAX_PARSE_DIAGNOSTICS
from gitops_ctl.documents.shape import ObjectDiagnostic

_INLINE: Final = "/spec/source/inline"
_SECRET_HINT: Final = f'write "{SECRET_PLACEHOLDER}" instead, and refer to a Secret in spec.secretRefs'
_VALIDATOR: Final = IncrementalValidator(limit=50_000)
"""Reuses results between commits, and between the devices of a commit, which all wait for the last."""


def check_spec(document: Document) -> list[ObjectDiagnostic]:
    """Validate a device configuration's data, Secret references and checks, and return a limited number of findings.

    If there are errors, only those are returned. A file that `nac resolve` wrote gets no warnings, because they are
    reported at its raw data. Pointers lead into the document.
    """
    config = view_config(document.tree)
    driver = get_driver_name(document.tree)
    if problem := describe_unusable_driver(driver, document.id.kind):
        message, _, hint = problem.partition("; ")
        return [ObjectDiagnostic(ErrorCode.RULE, message, "/spec/driver", hint or "change the kind")]
    configuration = get_inline(config)
    if PACKED_KEY in configuration:
        message = "a packed source cannot be reviewed, so only the cluster may have one"
        hint = "write the data itself; `gitops-ctl nac resolve` does that"
        return [ObjectDiagnostic(ErrorCode.RULE, message, f"{_INLINE}/{PACKED_KEY}", hint)]
    pointers = [ref.pointer for ref in config.spec.secret_refs]
    secrets = frozenset(pointers)
    profile = read_profile(driver, get_json(config.spec.yang_profile))
    diagnostics = [*_find_nulls(document), *_prefix_pointers(find_unresolved(configuration))]
    diagnostics = diagnostics or list(_check_secret_refs(pointers, configuration))
    # A Sync must still apply the commits that it has accepted. The worker never sends a mistyped secret.
    diagnostics = diagnostics or _prefix_pointers(
        check_mapping(configuration, secret_pointers=secrets, profile=profile, mistyped="warning", validator=_VALIDATOR)
    )
    diagnostics += _check_removals(get_objects(document.tree, "spec", "removals"), driver)
    if (checks := config.spec.checks) is not None:
        diagnostics += _check_expectations(checks.expect, document.id.kind)
        diagnostics += _check_group(checks.group, config.metadata.name)
    errors = [diagnostic for diagnostic in diagnostics if diagnostic.severity == "error"]
    # The warnings about a resolved file are reported at the raw data, where they can be fixed.
    if errors or ANNOTATION_NAC_SOURCE in get_object(document.tree, "metadata", "annotations"):
        return errors[:MAX_PARSE_DIAGNOSTICS]
    diagnostics += check_release(profile, "/spec/yangProfile/release")
    if config.spec.cli:
        diagnostics += check_cli(profile, "/spec/cli")
    for index, block in enumerate(config.spec.cli):
        diagnostics += check_cli_secrets(block.name, block.content, f"/spec/cli/{index}")
    diagnostics += _prefix_pointers(
        check_literal_secrets(configuration, profile, secret_pointers=secrets, hint=_SECRET_HINT)
    )
    # Not errors here: a Sync must still apply the commits that it has accepted.
    found = profile.dialect.check_data(configuration, profile, secrets)
    diagnostics += _prefix_pointers(replace(item, severity="warning") for item in found)
    return diagnostics[:MAX_PARSE_DIAGNOSTICS]


def _prefix_pointers(diagnostics: Iterable[ObjectDiagnostic]) -> list[ObjectDiagnostic]:
    return [replace(diagnostic, pointer=_INLINE + diagnostic.pointer) for diagnostic in diagnostics]


def _check_removals(removals: Iterable[JsonObject], driver: str) -> Iterator[ObjectDiagnostic]:
    """Report the errors in the earlier data of `spec.removals`. It may have a key of any release."""
    for position, removal in enumerate(removals):
        for found in check_mapping(get_object(removal, "inline"), secret_pointers=(), profile=build_profile(driver)):
            if found.severity == "error":
                yield replace(found, pointer=f"/spec/removals/{position}/inline{found.pointer}")


def _find_nulls(document: Document) -> Iterator[ObjectDiagnostic]:
    """Report each key without a value. The loader drops it, and the worker would remove it from the device."""
    for pointer in document.nulls:
        if pointer.startswith(f"{_INLINE}/"):
            yield ObjectDiagnostic(
                ErrorCode.NOT_RESOLVED, "this key has no value", pointer, "give it a value or remove it"
            )


def _check_expectations(expectations: Sequence[Expectation], config_kind: str) -> Iterator[ObjectDiagnostic]:
    """Report each entry of `checks.expect` that the network check could not test as it is written."""
    pings = 0
    for position, expected in enumerate(expectations):
        kind = expected.type
        pointer = f"/spec/checks/expect/{position}"
        if config_kind == "IOSXRConfig" and kind in ("EIGRP", "HSRP", "VRRP"):
            message = f"the state of {kind} is not read on IOS XR"
            yield ObjectDiagnostic(ErrorCode.RULE, message, f"{pointer}/type", "remove this expectation")

        # Pings run while the rollback timer does, so their number is limited. Only the first one over the limit is
        # reported, because its hint covers the rest.
        if kind == "Ping":
            pings += 1
            if pings == MAX_PINGS + 1:
                message = f"a device takes at most {MAX_PINGS} pings"
                yield ObjectDiagnostic(ErrorCode.RULE, message, pointer, "remove this ping and those after it")

        # The schema has these keys for every type, but with another type they would have no effect.
        for key, kinds in (("minPrefixes", ("BGP",)), ("vrf", ("BGP", "Route", "Ping"))):
            if key in get_json(expected) and kind not in kinds:
                message = f"{key} is only for the type {' or '.join(kinds)}"
                yield ObjectDiagnostic(ErrorCode.RULE, message, f"{pointer}/{key}", f"remove {key}")

        # The schema reports a missing name.
        if expected.name and (form := _find_missed_form(kind, expected.name)):
            message = f"{expected.name[:60]!r} cannot name a {kind} entry"
            yield ObjectDiagnostic(ErrorCode.RULE, message, f"{pointer}/name", f"write {form}")


def _find_missed_form(kind: str, name: str) -> str:
    """Return the form that the name of an expectation must have, or "" if it has it."""
    try:
        if kind in ("BGP", "Ping"):
            ip_address(name)
        elif kind == "Route":
            # `ip_network` would take a bare address for a host route, so a name without a length is made to fail.
            ip_network(name if "/" in name else "")
    except ValueError:
        if kind == "Route":
            return "a network address with its length, such as 10.1.0.0/16"
        return "an address, such as 10.0.0.2"
    return ""


def _check_group(group: ChangeGroup | None, name: str) -> Iterator[ObjectDiagnostic]:
    if group is not None and group.members and name not in group.members:
        pointer = "/spec/checks/group/members"
        yield ObjectDiagnostic(ErrorCode.RULE, "the group does not list this object", pointer, f"add {name}")


def _list_placeholders(configuration: JsonObject) -> list[str]:
    """Return the pointer of each placeholder. Searching the JSON text of a key is much faster than a walk."""
    sign = SECRET_PLACEHOLDER.encode()
    with_sign = {key: value for key, value in configuration.items() if sign in msgspec.json.encode(value)}
    return [leaf.pointer for leaf in walk_leaves(with_sign) if leaf.value == SECRET_PLACEHOLDER]


def _check_secret_refs(pointers: Sequence[str], configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Report each pointer of `secretRefs` without a placeholder in the data, and each placeholder without a pointer."""
    placeholders = _list_placeholders(configuration)
    for position, pointer in enumerate(pointers):
        if pointer not in placeholders:
            message = f'spec.source.inline does not hold "{SECRET_PLACEHOLDER}" at {pointer}'
            hint = "correct the pointer; list positions start at 0"
            yield ObjectDiagnostic(
                ErrorCode.CONFIGURATION_INVALID, message, f"/spec/secretRefs/{position}/pointer", hint
            )
    for pointer in placeholders:
        if pointer not in pointers:
            message = "no entry of spec.secretRefs provides this value"
            hint = f"add an entry with the pointer {pointer}"
            yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, _INLINE + pointer, hint)
