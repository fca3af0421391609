"""A fast path that authorizes ordinary changes (`edit` and `delete`) without parsing them.

Parsing dominates the cost of verifying a long history, and few documents have special verbs. If the signer may do
everything that a file's change could mean, its content does not matter. The fast path never rejects: other changes, and
any whose decisions are reported, are classified in full. It is exact for these reasons:

* A special verb comes from a kind or a consent annotation whose name must appear in the text (`verbs.list_markers`).
  Likewise, a rule with `kinds` applies only if the kind's name appears.

* YAML and JSON can hide a name only with an escape. Text with a backslash, a `!` (a tag changes how a scalar is read)
  or a NUL (UTF-16) is never plain. Line folding inserts a space, which no name contains.

* Documents are compared across files, so a commit takes the fast path entirely or not at all.

* The signer alone must satisfy the rule: threshold 1, and no distinct author required.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Final, TypeAlias

from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import LoadLimits
from gitops_ctl.trust.changes.verbs import list_markers
from gitops_ctl.trust.verify.authorize import PolicyView

FAST_PATH_CACHE_SIZE: Final = 4096
MAX_KINDS: Final = 100
"""Every file is searched for each kind that has its own rule. With more kinds, parse instead."""

_MAY_HIDE: Final = re.compile(rb"[\\!\0]")

FastPathCache: TypeAlias = LruCache[tuple[str, frozenset[bytes]], bool]
"""Whether a blob is plain, by (blob ID, searched names)."""


class FastPath:
    """Authorizes a commit's ordinary edits and deletions without parsing the files, where their content cannot matter.

    Args:
        store: the object store.
        cache: earlier results, owned by the caller.
        policy_path: the policy file, which has its own verb.
    """

    def __init__(self, store: ObjectStore, *, cache: FastPathCache, policy_path: str) -> None:
        self._store = store
        self._cache = cache
        self._policy_path = policy_path
        self._limit = LoadLimits().file_bytes
        self._markers = list_markers()
        self._needles: dict[frozenset[str], frozenset[bytes]] = {}

    def allows(self, changes: Sequence[PathChange], *, views: Iterable[PolicyView]) -> bool:
        """Return True if the signer may make these changes under every policy in `views`, whatever the files mean.

        False is no rejection: the files must then be parsed.

        Raises:
            NotFound, Refused: a blob cannot be read.
        """
        views = tuple(views)
        kinds = frozenset[str]().union(*(view.policy.index.ordinary_kinds for view in views))
        if not changes or not views or len(kinds) > MAX_KINDS:
            return False
        needles = self._needles.get(kinds)
        if needles is None:
            needles = self._needles[kinds] = frozenset(name.encode() for name in self._markers | kinds)
        return all(self._is_allowed(change, views=views, needles=needles) for change in changes)

    def _is_allowed(self, change: PathChange, *, views: Sequence[PolicyView], needles: frozenset[bytes]) -> bool:
        path = change.path
        if path == self._policy_path:
            return False
        is_document = is_document_name(path)
        for verb in _list_possible_verbs(change, is_document=is_document):
            if not all(_is_signer_sufficient(view, path=path, verb=verb) for view in views):
                return False
        return not is_document or (self._is_plain(change.old, needles) and self._is_plain(change.new, needles))

    def _is_plain(self, entry: TreeEntry | None, needles: frozenset[bytes]) -> bool:
        if entry is None or not entry.is_file:
            return True
        cached = self._cache.get((entry.id, needles))
        return (
            self._cache.put((entry.id, needles), self._has_no_marker(entry.id, needles)) if cached is None else cached
        )

    def _has_no_marker(self, blob: str, needles: frozenset[bytes]) -> bool:
        if self._store.size(blob) > self._limit:  # too large to be parsed anyway
            return True
        text = self._store.blob(blob)
        return _MAY_HIDE.search(text) is None and not any(name in text for name in needles)


def _list_possible_verbs(change: PathChange, *, is_document: bool) -> tuple[str, ...]:
    """Return which of `edit` and `delete` a changed file may need, without parsing it.

    An existing document file may need both: a document can leave a file that stays, or move out of a deleted one.
    """
    if is_document and change.old is not None:
        return ("edit", "delete")
    return ("edit",) if change.new is not None else ("delete",)


def _is_signer_sufficient(view: PolicyView, *, path: str, verb: str) -> bool:
    """Return True if each principal alone satisfies the rule for files without a kind."""
    rule = view.policy.find_rule(path=path, verb=verb, kind=None)
    if rule is None or rule.threshold > 1 or rule.is_distinct(verb) or view.by_reviews or not view.persons:
        return False
    return all(view.policy.has_role(person, rule.roles) for person in view.persons)
