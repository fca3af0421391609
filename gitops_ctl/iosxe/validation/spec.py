"""Checks the spec of one IOSXEConfig document beyond its schema."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.jsonvalue import JsonObject, object_at, objects_at, text_at
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import Flaw
from gitops_ctl.documents.yamltree import MOST_FINDINGS
from gitops_ctl.iosxe.validation.configuration import (
    find_literal_secret_flaws,
    find_mapping_flaws,
    find_reference_flaws,
)
from gitops_ctl.iosxe.validation.leaves import walk_leaves
from gitops_ctl.iosxe.validation.resolved import find_unresolved
from gitops_ctl.nac.export import SOURCE_ANNOTATION
from gitops_ctl.nac.model import SECRET_PLACEHOLDER

_INLINE: Final = "/spec/source/inline"
_SECRET_HINT: Final = f'write "{SECRET_PLACEHOLDER}" instead, and refer to a Secret in spec.secretRefs'


def check_spec(document: Document) -> list[Flaw]:
    """Return the first findings, errors first, with pointers into the document."""
    configuration = object_at(document.tree, "spec", "source", "inline")
    secrets = frozenset(text_at(ref, "pointer") for ref in objects_at(document.tree, "spec", "secretRefs"))
    flaws = [*_find_nulls(document), *_place(find_unresolved(configuration))]
    flaws = flaws or list(_check_secret_refs(document.tree, configuration))
    flaws = flaws or _place(find_mapping_flaws(configuration, secret_pointers=secrets))
    errors = [flaw for flaw in flaws if flaw.severity == "error"]
    # The warnings about a resolved file are reported at the raw data, where they can be fixed.
    if errors or SOURCE_ANNOTATION in object_at(document.tree, "metadata", "annotations"):
        return errors[:MOST_FINDINGS]
    flaws += _place(find_literal_secret_flaws(configuration, secret_pointers=secrets, hint=_SECRET_HINT))
    flaws += _place(find_reference_flaws(configuration, secret_pointers=secrets))
    return flaws[:MOST_FINDINGS]


def _place(flaws: Iterable[Flaw]) -> list[Flaw]:
    return [replace(flaw, pointer=_INLINE + flaw.pointer) for flaw in flaws]


def _find_nulls(document: Document) -> Iterator[Flaw]:
    """The loader drops a key without a value, and the engine would then remove that value from the device."""
    for pointer in document.nulls:
        if pointer.startswith(f"{_INLINE}/"):
            yield Flaw(ErrorCode.NOT_RESOLVED, "this key has no value", pointer, "give it a value or remove it")


def _check_secret_refs(tree: JsonObject, configuration: JsonObject) -> Iterator[Flaw]:
    placeholders = [leaf.pointer for leaf in walk_leaves(configuration) if leaf.value == SECRET_PLACEHOLDER]
    pointers = [text_at(ref, "pointer") for ref in objects_at(tree, "spec", "secretRefs")]
    for position, pointer in enumerate(pointers):
        if pointer not in placeholders:
            message = f'spec.source.inline does not hold "{SECRET_PLACEHOLDER}" at {pointer}'
            hint = "correct the pointer; list positions start at 0"
            yield Flaw(ErrorCode.CONFIGURATION_INVALID, message, f"/spec/secretRefs/{position}/pointer", hint)
    for pointer in placeholders:
        if pointer not in pointers:
            message = "no entry of spec.secretRefs provides this value"
            hint = f"add an entry with the pointer {pointer}"
            yield Flaw(ErrorCode.CONFIGURATION_INVALID, message, _INLINE + pointer, hint)
