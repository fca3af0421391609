"""Whether a file whose text merged cleanly says what its two sides said (ADR 0018).  Pure.

Git merges lines, and rules are about documents.  Two edits that are each allowed can meet in a document that neither side had: one
gives the `kind` and the other the `apiVersion`, or one takes away the line between a document and what the other wrote below it.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue
from gitops_ctl.documents.loader import Document
from gitops_ctl.trust.verbs import same, value_at, verbs_between

_PLAIN_VERBS: Final = ("edit", "delete")


def is_explained(
    result: Sequence[Document], *, base: Sequence[Document], ours: Sequence[Document], theirs: Sequence[Document]
) -> bool:
    """Whether each document of `result` is what the sides made of it, and each authorising value is wholly that of one side."""
    versions = [_by_identity(documents) for documents in (base, ours, theirs, result)]
    for name in {name for version in versions for name in version}:
        before, one, other, merged = (version.get(name) for version in versions)
        if not _follows(merged, base=before, ours=one, theirs=other):
            return False
        if merged is not None and not _has_whole_values(merged, ours=one, theirs=other):
            return False
    return True


def _by_identity(documents: Sequence[Document]) -> dict[tuple[ObjectId, int], JsonObject]:
    """Documents of one identity are told apart by their order."""
    found: dict[tuple[ObjectId, int], JsonObject] = {}
    seen = Counter[ObjectId]()
    for document in documents:
        found[document.id, seen[document.id]] = document.tree_with_nulls
        seen[document.id] += 1
    return found


def _follows(result: JsonValue, *, base: JsonValue, ours: JsonValue, theirs: JsonValue) -> bool:
    """A three-way merge by members, None for what is absent.  A list or a text that both sides changed may be blended in any way."""
    if same(ours, base):
        return same(result, theirs)
    if same(theirs, base) or same(theirs, ours):
        return same(result, ours)
    if isinstance(result, Mapping) and isinstance(ours, Mapping) and isinstance(theirs, Mapping):
        before = base if isinstance(base, Mapping) else {}
        return all(
            _follows(result.get(key), base=before.get(key), ours=ours.get(key), theirs=theirs.get(key))
            for key in {*result, *ours, *theirs}
        )
    return any(all(isinstance(side, kind) for side in (result, ours, theirs)) for kind in (list, str))


def _has_whole_values(result: JsonObject, *, ours: JsonObject | None, theirs: JsonObject | None) -> bool:
    """A plan or an approval that is half of each side was signed by nobody, and would have the merger as its introducer."""
    return all(
        same(value_at(result, pointer), value_at(theirs, pointer))
        for verb, pointers in verbs_between(ours, result).items()
        if verb not in _PLAIN_VERBS
        for pointer in pointers
    )
