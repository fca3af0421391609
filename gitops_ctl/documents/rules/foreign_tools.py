"""Recognize documents that are meant for another tool: hooks, local configuration and ytt templates."""

import re
from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.api.names import ANNOTATION_APPLY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.document_set import is_rendered_file
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.hooks import ARGO_HOOK, HELM_HOOK, parse_hook
from gitops_ctl.documents.shape import ObjectDiagnostic

_FOREIGN_ANNOTATIONS: Final[Mapping[str, str]] = {
    HELM_HOOK: "a Helm hook, which Helm runs only at certain steps of a release",
    ARGO_HOOK: "an Argo CD hook, which Argo CD runs only at certain steps of a sync",
    "config.kubernetes.io/local-config": "Kustomize or kpt configuration that is not meant for a cluster",
}
_HARMLESS: Final = ("", "false", "crd-install")
"""Annotation values that need no error. `crd-install` is a Helm 2 hook that only applied a CRD first."""
_HOW_TO_APPLY: Final = (
    f"remove the object; to apply it like any other, remove this annotation or add {ANNOTATION_APPLY}: Override"
)
_HOW_TO_RUN: Final = f"set `render: {{kustomize: {{}}, hooks: Run}}` in its Sync to run it, or {_HOW_TO_APPLY}"

_YTT_STATEMENT: Final = re.compile(rb"^#@(?: (?:load\(|if |for |def )|overlay/|data/values|yaml/)", re.MULTILINE)
_YTT_VALUE: Final = re.compile(rb"[:-][ \t]+#@ ")


def check_foreign(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield an error if a document is a Helm or Argo CD hook, Kustomize or kpt local config, or a ytt template.

    It would otherwise be applied as a plain object. A document with the annotation `gitops-ctl.dev/apply` is exempt,
    and so is a rendered hook that its Sync runs.
    """
    annotations = get_object(document.tree, "metadata", "annotations")
    if ANNOTATION_APPLY in annotations or (is_rendered_file(document.file) and parse_hook(document.tree)):
        return
    if annotations:
        for name, meaning in _FOREIGN_ANNOTATIONS.items():
            if annotations.get(name, "") not in _HARMLESS:
                pointer = format_pointer(("metadata", "annotations", name))
                hint = _HOW_TO_RUN if name in (HELM_HOOK, ARGO_HOOK) else _HOW_TO_APPLY
                yield ObjectDiagnostic(ErrorCode.NOT_RESOLVED, f"the object is {meaning}", pointer, hint)
    if _is_ytt_template(document):
        hint = "render it with ytt before committing, and list the template in .gitops-ctlignore"
        yield ObjectDiagnostic(
            ErrorCode.NOT_RESOLVED, "the document is a ytt template: its #@ comments are code", hint=hint
        )


def _is_ytt_template(document: Document) -> bool:
    """Return True if the document has ytt directives (`#@`). An item of a Kubernetes List is not checked.

    A directive counts if it starts a line, or if it takes the place of a value and the document has a null field. This
    leaves out `#@` inside strings.
    """
    if document.base or b"#@" not in document.text:
        return False
    return bool(_YTT_STATEMENT.search(document.text) or (document.nulls and _YTT_VALUE.search(document.text)))
