"""Which Sync reads a file, as far as the repository itself says (gitops.md, section 5.1).

An identity is declared once in a unit.  Whoever reads a whole repository meets it again in the folder of each cluster or stage.
"""

from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.jsonvalue import text_at
from gitops_ctl.documents.shape import Flaw

if TYPE_CHECKING:
    from gitops_ctl.documents.loader import Document

SYNC: Final = GroupKind(GROUP, "Sync")
_OTHER_FOLDER: Final = "keep one of the two; if different Syncs read these folders, check one at a time, or all of the repository with its Syncs"


def unit_folders(documents: Iterable["Document"]) -> frozenset[str]:
    """The paths of the Syncs among the documents; the empty one is the root."""
    return frozenset(text_at(one.tree, "spec", "path") for one in documents if one.id.group_kind == SYNC)


def unit_of(file: str, *, folders: Collection[str]) -> str:
    """The outermost of the folders that holds the file; empty for the root, and for what lies in none."""
    if not folders or "" in folders:
        return ""
    above = (file[:end] for end, character in enumerate(file) if character == "/")
    return next((folder for folder in above if folder in folders), "")


def declared_twice(name: ObjectId, *, file: str, first: tuple[str, int]) -> Flaw:
    """Of a further declaration in `file`; `first` is file and line of the one before (fault Y10)."""
    is_beside = file.rpartition("/")[0] == first[0].rpartition("/")[0]
    message = f"{name} is declared twice, first in {first[0]}:{first[1]}"
    return Flaw(ErrorCode.DUPLICATE_IDENTITY, message, hint="" if is_beside else _OTHER_FOLDER)
