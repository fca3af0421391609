"""Warn about misspelled or misplaced annotations on the Talos kinds, which would be silently ignored.

Annotations of the same API group that do not resemble ours belong to other tools and are not reported.
"""

import difflib
from collections.abc import Iterator
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ANNOTATION_HOLD, ICHOR_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

_VALUES: Final = {ANNOTATION_CONFIRM_SWITCH: ("enabled", "replaced"), ANNOTATION_HOLD: ("true", "false")}
_KINDS: Final = {ANNOTATION_CONFIRM_SWITCH: "TalosCluster", ANNOTATION_HOLD: "TalosMachine"}
_SIMILARITY: Final = 0.85


def check_annotations(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each `ichor.maesh.dev` annotation that is misspelled, on the wrong kind or has a bad value.

    Warnings do not keep the object from being applied, because the annotations are optional.
    """
    for name, value in get_object(document.tree, "metadata", "annotations").items():
        if name.startswith(f"{ICHOR_GROUP}/"):
            yield from _check_annotation(document, name, value)


def _check_annotation(document: Document, name: str, value: object) -> Iterator[ObjectDiagnostic]:
    pointer = format_pointer(("metadata", "annotations", name))
    if name not in _VALUES:
        for suggestion in difflib.get_close_matches(name, list(_VALUES), n=1, cutoff=_SIMILARITY):
            yield _warning(f"unknown annotation {name}", pointer, hint=f"did you mean {suggestion}?")
    elif document.id.kind != _KINDS[name]:
        yield _warning(f"{name} has no effect on a {document.id.kind}", pointer, hint=f"it belongs on a {_KINDS[name]}")
    elif value not in _VALUES[name]:
        yield _warning(f"{name} must be one of {', '.join(_VALUES[name])}", pointer)


def _warning(message: str, pointer: str, *, hint: str = "") -> ObjectDiagnostic:
    return ObjectDiagnostic(ErrorCode.ANNOTATION_INVALID, message, pointer, hint, severity="warning")
