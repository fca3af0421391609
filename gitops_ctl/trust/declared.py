"""What the accepted revision declares about an object of the cluster: its document, and the provenance that goes with it (gitops.md, 4.6).

The mark on the object says which Sync it belongs to; it counts only when the inventory of that Sync has the object.  Every value that
authorises something is read from Git, and what stands in the cluster is compared with it.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, GROUP, OWN_GROUPS, VERSION
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, object_at, objects_at, text_at
from gitops_ctl.documents.collection import DocumentSet
from gitops_ctl.documents.loader import Document
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

_API: Final = f"/apis/{GROUP}/{VERSION}"

Read = Callable[[AcceptedRevision, str], DocumentSet]
"""The documents of a revision below a folder; called from a thread."""


@dataclass(frozen=True, slots=True)
class Owner:
    """The Sync that a mark names, and the source that it follows."""

    cluster: str
    namespace: str
    source: str
    sync: str


@dataclass(frozen=True, slots=True)
class Marked:
    """The UID of a live object and the Sync that its mark names."""

    uid: str
    owner: Owner | None


@dataclass(frozen=True, slots=True)
class Declared:
    """What stands behind an object.

    Attributes:
        document: its document in the revision that is in force; None where there is none, for `why`.
        revision: the accepted revision of its source.  Without a document it authorises nothing, and still says who is revoked.
        sync: the Sync that applies it.
        why: why there is no document; empty when there is one, or when nobody looked at the source yet.
    """

    document: Document | None = None
    revision: AcceptedRevision | None = None
    sync: JsonObject = field(default_factory=lambda: EMPTY)
    why: str = ""

    @property
    def is_known(self) -> bool:
        """False while nobody has looked at the source yet: nothing may be concluded."""
        return self.document is not None or bool(self.why)


class DeclaredReader:
    """Answers about objects; remembers the document of the newest revision of each."""

    def __init__(self, client: KubeClient, *, revisions: AcceptedRevisions, read: Read) -> None:
        self._client = client
        self._revisions = revisions
        self._read = read
        self._found: dict[tuple[str, str], Document | None] = {}
        self._listed: set[tuple[str, str]] = set()

    async def of(self, tree: JsonObject) -> Declared:
        """What stands behind an object as it is in the cluster.

        Raises:
            TransientError, BlockedError: its Sync cannot be read; nothing is known then.
        """
        owner = owner_of(tree)
        if owner is None:
            return Declared(why=f"no Sync applied this {text_at(tree, 'kind') or 'object'}")
        sync = await self._client.find(f"{_API}/namespaces/{owner.namespace}/syncs/{owner.sync}") or EMPTY
        if why := await self._why_not_its(sync, owner, tree):
            return Declared(why=f"the Sync that its mark names {why}")
        return await self._in_source(NamespacedName(owner.namespace, owner.source), sync, tree)

    async def read_all(self, objects: Mapping[ObjectId, Marked]) -> dict[ObjectId, Declared]:
        """Answer as `of` does for many objects, reading each Sync, its inventory and its documents once.

        Raises:
            TransientError, BlockedError: a Sync cannot be read; nothing is known then.
        """
        by_owner: dict[Owner | None, list[ObjectId]] = {}
        for identity, marked in objects.items():
            by_owner.setdefault(marked.owner, []).append(identity)
        found = {identity: Declared(why=f"no Sync applied this {identity.kind}") for identity in by_owner.get(None, ())}
        for owner, identities in by_owner.items():
            if owner is not None:
                found |= await self._read_owned(owner, {identity: objects[identity].uid for identity in identities})
        return found

    async def _read_owned(self, owner: Owner, uids: Mapping[ObjectId, str]) -> dict[ObjectId, Declared]:
        sync = await self._client.find(f"{_API}/namespaces/{owner.namespace}/syncs/{owner.sync}") or EMPTY
        if object_at(sync, "spec", "kubeConfigSecretRef"):
            return dict.fromkeys(uids, Declared(why="the Sync that its mark names applies to another cluster"))
        is_same_source = text_at(sync, "spec", "sourceRef", "name") == owner.source
        listed = await self._find_listed(sync, uids) if is_same_source else ()
        found = dict.fromkeys(uids, Declared(why="the Sync that its mark names does not have it"))
        revision = self._find_revision(NamespacedName(owner.namespace, owner.source))
        if isinstance(revision, Declared):
            return found | dict.fromkeys(listed, revision)
        try:
            documents = await asyncio.to_thread(self._read, revision, text_at(sync, "spec", "path"))
        except GitopsError as error:
            return found | dict.fromkeys(listed, _describe_unreadable(revision, error))
        target = text_at(sync, "spec", "targetNamespace")
        return found | {one: _describe(declared(documents, one, target=target), revision, sync) for one in listed}

    def _find_revision(self, source: NamespacedName) -> AcceptedRevision | Declared:
        """Return the revision that may authorise something, or the reason why there is none."""
        revision = self._revisions.get(source)
        if revision is None:
            return Declared(why=self._revisions.state(source))
        if not revision.trusted:
            return Declared(why=f"{source} has no trust")
        if not revision.effects_allowed:
            return Declared(revision=revision, why="the accepted commit itself is refused now")
        return revision

    async def _in_source(self, source: NamespacedName, sync: JsonObject, tree: JsonObject) -> Declared:
        revision = self._find_revision(source)
        if isinstance(revision, Declared):
            return revision
        try:
            return _describe(await self._document(revision, sync, tree), revision, sync)
        except GitopsError as error:
            return _describe_unreadable(revision, error)

    async def _document(self, revision: AcceptedRevision, sync: JsonObject, tree: JsonObject) -> Document | None:
        path, target = text_at(sync, "spec", "path"), text_at(sync, "spec", "targetNamespace")
        # Keyed by all that decides which document it is: the same commit has others under another path (fault P08).
        seen = "\n".join((revision.commit, text_at(sync, "metadata", "uid"), path, target))
        place = (text_at(tree, "metadata", "uid"), seen)
        if place not in self._found:
            found = await asyncio.to_thread(self._read, revision, path)
            self._found = {known: document for known, document in self._found.items() if known[0] != place[0]}
            self._found[place] = declared(found, ObjectId.of(tree), target=target)
        return self._found[place]

    async def _why_not_its(self, sync: JsonObject, owner: Owner, tree: JsonObject) -> str:
        """Why a Sync does not stand behind the object; empty when it does."""
        if object_at(sync, "spec", "kubeConfigSecretRef"):
            return "applies to another cluster"
        uids = {ObjectId.of(tree): text_at(tree, "metadata", "uid")}
        is_its = text_at(sync, "spec", "sourceRef", "name") == owner.source and await self._find_listed(sync, uids)
        return "" if is_its else "does not have it"

    async def _find_listed(self, sync: JsonObject, uids: Mapping[ObjectId, str]) -> Sequence[ObjectId]:
        """Return the objects that the Sync's inventory has: a mark alone can be written by anybody who may edit it."""
        sync_uid = text_at(sync, "metadata", "uid")
        name, namespace = text_at(sync, "metadata", "name"), text_at(sync, "metadata", "namespace")
        missing = {identity for identity, uid in uids.items() if (uid, sync_uid) not in self._listed}
        number = 0
        while missing and sync_uid:
            shard = await self._client.find(f"{_API}/namespaces/{namespace}/inventories/{name}-{number}")
            if not shard:
                break
            is_its = text_at(shard, "spec", "owner", "uid") == sync_uid
            for entry in objects_at(shard, "spec", "entries") if is_its else ():
                identity = ObjectId(*(text_at(entry, part) for part in ("group", "kind", "namespace", "name")))
                if identity in missing and text_at(entry, "uid") in ("", uids[identity]):
                    missing.remove(identity)
                    self._listed.add((uids[identity], sync_uid))
            number += 1
        return [identity for identity in uids if identity not in missing]


def _describe(document: Document | None, revision: AcceptedRevision, sync: JsonObject) -> Declared:
    if document is None:
        return Declared(revision=revision, why=f"the accepted revision {revision.commit[:12]} does not declare it")
    return Declared(document, revision, sync)


def _describe_unreadable(revision: AcceptedRevision, error: GitopsError) -> Declared:
    return Declared(revision=revision, why=f"the accepted revision cannot be read: {error.message}")


def owner_of(tree: JsonObject) -> Owner | None:
    """The Sync that the mark names; a mark that names another object than the one it sits on is ignored."""
    identity = ObjectId.of(tree)
    owner, _, named = text_at(tree, "metadata", "annotations", ANNOTATION_OWNER_ID).partition(":")
    parts = owner.split("/")
    if len(parts) != 4 or named != f"{identity.group}/{identity.kind}:{identity.namespace}/{identity.name}":
        return None
    return Owner(*parts)


def declared(found: DocumentSet, wanted: ObjectId, *, target: str) -> Document | None:
    """The document of an object: it may leave out the namespace that the Sync gives it, or name one that the Sync drops."""
    bare = ObjectId(wanted.group, wanted.kind, "", wanted.name)
    # A document of our own kinds with a stray namespace is held, and authorises nothing.
    if wanted == bare and bare not in found.by_id and wanted.group not in OWN_GROUPS:
        named = (one for one in found.documents if one.id.name == wanted.name)
        return next((one for one in named if one.id.group_kind == wanted.group_kind), None)
    return found.by_id.get(wanted) or (found.by_id.get(bare) if wanted.namespace == target else None)


def held_by(sync: JsonObject, tree: JsonObject) -> str:
    """Why the Sync keeps the object back, from its status."""
    name = str(ObjectId.of(tree))
    for entry in objects_at(sync, "status", "held"):
        if text_at(entry, "object") == name:
            return f"{text_at(entry, 'reason')}: {text_at(entry, 'message')}"
    return ""
