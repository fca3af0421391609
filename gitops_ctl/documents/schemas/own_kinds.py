"""Validate gitops-ctl's own kinds with their models, for the cross-field rules that JSON Schema cannot express."""

import difflib
import re
from collections.abc import Iterator

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP, GROUP, ICHOR_GROUP, OPS_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

CONSENT = GroupKind(GROUP, "Consent")
ROLLOUT = GroupKind(OPS_GROUP, "IOSXESoftwareRollout")
"""Its approval blocks refer to the status, which a document lacks, so the API server validates those."""
DEVICE = GroupKind(CISCO_GROUP, "CiscoDevice")
_SECRET_NAME = re.compile(r"(?:password|passphrase|secret|token|privatekey|community)$", re.IGNORECASE)


def check_own_kind(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield an error if the pydantic model of one of gitops-ctl's own kinds rejects a document. Others are skipped.

    A CiscoDevice also gets a warning for each unknown field. The `trust` package validates TrustPolicy semantics.
    """
    if document.id.group not in (GROUP, ICHOR_GROUP, CISCO_GROUP, OPS_GROUP, CONFIG_GROUP):
        return
    # Importing pydantic is a third of the startup time, so do it only for repositories that use these kinds.
    from gitops_ctl.api.base import Model, parse  # noqa: PLC0415
    from gitops_ctl.api.cisco.rollout import RolloutDocument  # noqa: PLC0415
    from gitops_ctl.api.gitops.trust_policy import ConsentDocument  # noqa: PLC0415
    from gitops_ctl.api.kinds import ALL_KINDS  # noqa: PLC0415
    from gitops_ctl.api.schemas.crd import get_custom_kind  # noqa: PLC0415

    models: dict[GroupKind, type[Model]] = {
        GroupKind(get_custom_kind(model).group, model.__name__): model for model in ALL_KINDS
    } | {
        CONSENT: ConsentDocument,
        ROLLOUT: RolloutDocument,
    }
    model = models.get(document.id.group_kind)
    if model is None:
        return
    try:
        parsed = parse(model, document.tree)
    except Refused as error:
        yield ObjectDiagnostic(ErrorCode.SCHEMA, error.message)
        return
    if document.id.group_kind == DEVICE:
        yield from _find_unknown_fields(getattr(parsed, "spec", None), ("spec",))


def _find_unknown_fields(part: object, steps: tuple[str | int, ...]) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each unknown field in `part`, a parsed piece of a CiscoDevice at the path `steps`.

    A CiscoDevice preserves unknown fields, so neither its schema nor the server catches typos. A field that seems to
    hold a password is reported as a secret in Git.
    """
    from pydantic import BaseModel  # noqa: PLC0415

    if isinstance(part, tuple):
        for index, item in enumerate(part):
            yield from _find_unknown_fields(item, (*steps, index))
    if not isinstance(part, BaseModel):
        return
    known = {field.alias or name: name for name, field in type(part).model_fields.items()}
    for key, name in known.items():
        yield from _find_unknown_fields(getattr(part, name), (*steps, key))
    for key, value in (part.model_extra or {}).items():
        pointer = format_pointer((*steps, key))
        if isinstance(value, str) and value and _SECRET_NAME.search(key):
            hint = "move it to the Secret that spec.credentialSecretRef names, and change the committed value"
            yield ObjectDiagnostic(
                ErrorCode.PLAIN_SECRET, f"{key} is readable in Git and is never used", pointer, hint, "warning"
            )
        else:
            matches = difflib.get_close_matches(key, known, n=1)
            hint = f"did you mean {matches[0]}?" if matches else "remove it, or correct its name or indentation"
            yield ObjectDiagnostic(ErrorCode.SCHEMA, f"{key} is stored but has no effect", pointer, hint, "warning")
