"""The interface between `trust` and the domains: field provenance and accepted revisions.

`AcceptedRevisions` passes the newest accepted revision of each GitSource to the Syncs. It is kept in memory and rebuilt
from the GitSource statuses after a restart.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.trust.authority.screen import Authority

if TYPE_CHECKING:
    # `check` imports this module, and must not load the cryptography that comes with the other.
    from gitops_ctl.trust.emergency.declaration import Emergency
    from gitops_ctl.trust.ranges import RangeRequest


@dataclass(frozen=True, slots=True)
class FieldOrigin:
    """The commit that gave a field its current value, and the responsible person.

    Attributes:
        person: the signer or, for a forge merge, the earliest counted reviewer.
        at: the commit's committer date.
        first_seen: when the controller first saw the commit, by its own clock.
        principals: all principals of the commit.
        counted: for the verb `recover`, everyone the rule counted, including consenters.
    """

    commit: str
    person: str
    verb: str
    kubernetes_user: str
    at: datetime
    first_seen: datetime
    principals: tuple[str, ...] = ()
    counted: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class PatchRemoval:
    """A first-parent commit that took a patch from a Talos cluster. `refusal` says why it may not change machines."""

    commit: str
    person: str = ""
    refusal: str = ""


@dataclass(frozen=True)
class Provenance:
    """Who introduced each authorizing value in one revision. A value from the pinned root has no introducer.

    Attributes:
        fields: the origins of authorizing and authorized fields, by (document, JSON pointer).
        void: why a value in Git authorizes nothing, by the same key. Disjoint from `fields`.
        lost: the keys of `void` whose introducer's key or commit is no longer trusted.
        root: the pinned root.
        request: the request under which the revision was accepted, for later queries of its history.
        authority: which of the documents that decide about writes to devices count.
        removals: by TalosCluster, the removal of a patch that is newer than each of its present patches.
    """

    fields: Mapping[tuple[DocumentKey, str], FieldOrigin] = field(default_factory=dict)
    void: Mapping[tuple[DocumentKey, str], str] = field(default_factory=dict)
    lost: frozenset[tuple[DocumentKey, str]] = frozenset()
    root: str = field(default="", compare=False)
    request: RangeRequest | None = field(default=None, compare=False, repr=False)
    authority: Authority = field(default_factory=Authority)
    removals: Mapping[DocumentKey, PatchRemoval] = field(default_factory=dict)

    def get(self, key: DocumentKey, pointer: str) -> FieldOrigin | None:
        """Return the commit and person that introduced the value at a JSON pointer, or None if none is on record."""
        return self.fields.get((key, pointer))

    @cached_property
    def emergencies(self) -> Mapping[str, Emergency]:
        """The emergency reverts of the history, each by its signed commit and by the merge of that."""
        recorded = self.request.emergencies if self.request else ()
        return {commit: item for item in recorded for commit in (item.revert, item.commit)}

    @cached_property
    def reverted_specs(self) -> frozenset[tuple[str, str]]:
        """The file and the name of each document that has its spec from an emergency revert."""
        specs = ((key, origin) for (key, pointer), origin in self.fields.items() if pointer == "/spec")
        return frozenset((key.file, key.id.name) for key, origin in specs if origin.commit in self.emergencies)

    def get_void_reason(self, key: DocumentKey, pointer: str) -> str:
        """Return why a value in Git authorizes nothing; empty if it is valid or absent."""
        return self.void.get((key, pointer), "")

    def list_fields(self, key: DocumentKey) -> Mapping[str, FieldOrigin]:
        """Return the known origins of a document's fields, by pointer."""
        return self._by_document.get(key, {})

    def list_void(self, key: DocumentKey) -> Mapping[str, str]:
        """Return why each void value in a document authorizes nothing, by pointer."""
        return {pointer: reason for (item, pointer), reason in self.void.items() if item == key}

    @cached_property
    def _by_document(self) -> Mapping[DocumentKey, Mapping[str, FieldOrigin]]:
        result: dict[DocumentKey, dict[str, FieldOrigin]] = {}
        for (key, pointer), origin in self.fields.items():
            result.setdefault(key, {})[pointer] = origin
        return result


@dataclass(frozen=True)
class AcceptedRevision:
    """An accepted commit of a GitSource.

    Attributes:
        tree: the tree ID; if empty, the commit's tree.
        store_path: the directory of the Git object store that has the commit.
        generation: the GitSource generation under which it was accepted.
        trusted: the GitSource has a trust root.
        effects_allowed: False while the accepted commit itself is rejected.
        signer: the person responsible for the commit, for Events.
        policy_path: the path of the trust policy in the commit.
        restored_tip: the first tip that was seen after a restore from a backup; empty without one.
        restore_time: if the source is newer than that restore, its time. A later commit does not predate it.
        takes_proposals: the GitSource has a forge, or a proposer that pushes branches.
    """

    source: NamespacedName
    uid: str
    url: str
    ref: str
    commit: str
    tree: str
    store_path: Path
    provenance: Provenance
    generation: int
    trusted: bool
    effects_allowed: bool
    signer: str = ""
    policy_path: str = POLICY_PATH
    restored_tip: str = ""
    restore_time: datetime | None = None
    takes_proposals: bool = True


class AcceptedRevisions:
    """The newest accepted revision of each GitSource. Use it from one event loop."""

    def __init__(self) -> None:
        self._revisions: dict[NamespacedName, AcceptedRevision] = {}
        self._reasons: dict[NamespacedName, str] = {}
        self._callbacks: list[Callable[[NamespacedName], None]] = []
        self._exists: Callable[[NamespacedName], bool] = lambda _source: True
        self._is_current: Callable[[NamespacedName], bool] = lambda _source: True

    def set_exists_check(self, exists: Callable[[NamespacedName], bool]) -> None:
        """Set the check for whether a GitSource exists. By default, all are assumed to exist."""
        self._exists = exists

    def set_current_check(self, is_current: Callable[[NamespacedName], bool]) -> None:
        """Set the function that answers `request_current` when managers share the sources. The default is True."""
        self._is_current = is_current

    def request_current(self, source: NamespacedName) -> bool:
        """Return True if `get` has the source's newest state. Call this before a revision authorizes anything.

        If another manager serves the source, the call starts following its revision, and the subscribers are notified.
        """
        return self._is_current(source)

    def publish(self, revision: AcceptedRevision) -> None:
        """Store a source's newest revision and notify the subscribers."""
        self._revisions[revision.source] = revision
        self._reasons.pop(revision.source, None)
        self.notify(revision.source)

    def withdraw(self, source: NamespacedName, *, reason: str = "") -> None:
        """Remove a source's revision, recording `reason` for `get_absence_reason`."""
        self._revisions.pop(source, None)
        self._reasons[source] = reason
        self.notify(source)

    def halt(self, source: NamespacedName) -> None:
        """Mark a GitSource's revision so that nothing is applied from it until another is published, and notify."""
        if (revision := self._revisions.get(source)) is not None and revision.effects_allowed:
            self.publish(replace(revision, effects_allowed=False))

    def get(self, source: NamespacedName) -> AcceptedRevision | None:
        return self._revisions.get(source)

    def get_absence_reason(self, source: NamespacedName) -> str:
        """Return why there is no revision; empty if there is one or the source is not reconciled yet."""
        if source not in self._revisions and not self._exists(source):
            return ErrorCode.SOURCE_NOT_FOUND.reason
        return self._reasons.get(source, "")

    def subscribe(self, callback: Callable[[NamespacedName], None]) -> None:
        """Call `callback` with the source on every change. It must not raise or block."""
        self._callbacks.append(callback)

    def notify(self, source: NamespacedName) -> None:
        """Tell the subscribers that a source has changed."""
        for callback in self._callbacks:
            callback(source)
