"""Document rules for the handoff request of a CiscoDevice."""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.model.handoff import REQUEST, get_request
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic

_UID: Final = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def validate_handoff_request(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield an error if a CiscoDevice's handoff request annotation does not have the form of a Node's UID."""
    if (request := get_request(document.tree)) and not _UID.fullmatch(request):
        yield ObjectDiagnostic(
            ErrorCode.HANDOFF_REJECTED,
            f"{REQUEST} is not the UID of a Node",
            f"/metadata/annotations/{REQUEST.replace('/', '~1')}",
        )
