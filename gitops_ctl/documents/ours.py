"""Our own kinds by their models: rules between members, which a JSON Schema cannot say."""

import difflib
import re
from collections.abc import Iterator

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP, GROUP, ICHOR_GROUP, OPS_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import pointer_of
from gitops_ctl.documents.shape import Flaw

CONSENT = GroupKind(GROUP, "Consent")
ROLLOUT = GroupKind(OPS_GROUP, "IOSXESoftwareRollout")
"""Its blocks answer to a status that a document has not: the API server judges them against it."""
DEVICE = GroupKind(CISCO_GROUP, "CiscoDevice")
_SECRET_NAME = re.compile(r"(?:password|passphrase|secret|token|privatekey|community)$", re.IGNORECASE)


def check_ours(document: Document) -> Iterator[Flaw]:
    """What the model of one of our kinds says.  The semantics of a TrustPolicy are checked where trust is decided."""
    if document.id.group not in (GROUP, ICHOR_GROUP, CISCO_GROUP, OPS_GROUP, CONFIG_GROUP):
        return
    # The models bring pydantic, a third of the start-up time: only for repositories that hold our kinds.
    from gitops_ctl.api.crd import kind_of  # noqa: PLC0415
    from gitops_ctl.api.kinds import ALL_KINDS  # noqa: PLC0415
    from gitops_ctl.api.model import parse  # noqa: PLC0415
    from gitops_ctl.api.rollout import RolloutDocument  # noqa: PLC0415
    from gitops_ctl.api.trust_policy import ConsentDocument  # noqa: PLC0415

    models = {GroupKind(kind_of(model).group, model.__name__): model for model in ALL_KINDS} | {
        CONSENT: ConsentDocument,
        ROLLOUT: RolloutDocument,
    }
    model = models.get(document.id.group_kind)
    if model is None:
        return
    try:
        parsed = parse(model, document.tree)
    except Refused as error:
        yield Flaw(ErrorCode.SCHEMA, error.message)
        return
    if document.id.group_kind == DEVICE:
        yield from _find_unused_members(getattr(parsed, "spec", None), ("spec",))


def _find_unused_members(part: object, steps: tuple[str | int, ...]) -> Iterator[Flaw]:
    """A device keeps members that it does not know, so neither its schema nor the server notices a misspelt one."""
    from pydantic import BaseModel  # noqa: PLC0415

    if isinstance(part, tuple):
        for place, item in enumerate(part):
            yield from _find_unused_members(item, (*steps, place))
    if not isinstance(part, BaseModel):
        return
    known = {field.alias or name: name for name, field in type(part).model_fields.items()}
    for member, name in known.items():
        yield from _find_unused_members(getattr(part, name), (*steps, member))
    for member, value in (part.model_extra or {}).items():
        pointer = pointer_of((*steps, member))
        if isinstance(value, str) and value and _SECRET_NAME.search(member):
            hint = "move it to the Secret that spec.credentialSecretRef names, and change the committed value"
            yield Flaw(
                ErrorCode.PLAIN_SECRET, f"{member} is readable in Git, and is never used", pointer, hint, "warning"
            )
        else:
            near = difflib.get_close_matches(member, known, n=1)
            hint = f"did you mean {near[0]}?" if near else "remove it, or correct its name or its indentation"
            yield Flaw(ErrorCode.SCHEMA, f"{member} is stored, and has no effect", pointer, hint, "warning")
