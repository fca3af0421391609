"""Look up the document and provenance of a live object in the accepted revision.

The owner annotation names the object's Sync, but counts only if that Sync's inventory lists the object. Authorizing
values are always read from Git, and the live object is compared with them.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_RECREATE, GROUP, OWN_GROUPS, VERSION
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document
from gitops_ctl.jobs.holds import index_holds
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.changes.model import SPEC
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

_API: Final = f"/apis/{GROUP}/{VERSION}"

ReadDocuments = Callable[[AcceptedRevision, str], DocumentSet]
"""Returns the documents of a revision under a directory. Called from a worker thread."""


@dataclass(frozen=True, slots=True)
class SyncOwner:
    """The Sync that an owner annotation names, and its GitSource."""

    cluster: str
    namespace: str
    source: str
    sync: str


@dataclass(frozen=True, slots=True)
class OwnedObject:
    """The UID of a live object and the Sync that its owner annotation names."""

    uid: str
    owner: SyncOwner | None


@dataclass(frozen=True, slots=True)
class GitDeclaration:
    """What Git declares about a live object.

    Attributes:
        document: its document in the effective revision, or None.
        revision: its source's accepted revision. Without a document it only provides revocations.
        sync: the Sync that applies the object.
        message: why there is no document; empty if there is one or the source is not reconciled yet.
        is_in_doubt: there is no document because the source has no usable revision, not because Git lacks it.
    """

    document: Document | None = None
    revision: AcceptedRevision | None = None
    sync: JsonObject = field(default_factory=lambda: EMPTY)
    message: str = ""
    is_in_doubt: bool = False

    @property
    def is_known(self) -> bool:
        """True once the object's source has been reconciled. Before that, a missing document means nothing."""
        return self.document is not None or bool(self.message)


class _InventoryMatch(NamedTuple):
    """The result of looking up live objects in an inventory.

    Attributes:
        listed: the objects that it lists.
        former_uids: its UID for each object that it lists under another UID than the live one.
    """

    listed: Sequence[ObjectId]
    former_uids: Mapping[ObjectId, str]


class DeclarationReader:
    """Finds the Git document that declares a live object, in the accepted revision of the Sync that applied it."""

    def __init__(self, client: KubeClient, *, revisions: AcceptedRevisions, read: ReadDocuments) -> None:
        self._client = client
        self._revisions = revisions
        self._read = read
        self._documents: dict[tuple[str, str], Document | None] = {}
        self._listed: set[tuple[str, str]] = set()

    async def read(self, obj: JsonObject) -> GitDeclaration:
        """Return a live object's document in Git with its revision and Sync, or the reason why there is none.

        Raises:
            TransientError, BlockedError: its Sync cannot be read.
        """
        owner = parse_owner(obj)
        if owner is None:
            return GitDeclaration(message=f"no Sync applied this {get_str(obj, 'kind') or 'object'}")
        sync = await self._client.find(f"{_API}/namespaces/{owner.namespace}/syncs/{owner.sync}") or EMPTY
        if problem := await self._check_ownership(sync, owner, obj):
            return GitDeclaration(message=f"the Sync in its owner annotation {problem}")
        return await self._read_from_source(NamespacedName(owner.namespace, owner.source), sync, obj)

    async def is_removed(self, obj: JsonObject) -> bool:
        """Return True if the accepted revision clearly no longer has an object, and its Sync prunes.

        A document that is hidden, may be in a broken file, or may be rendered is not removed. Raises as `read`.
        """
        owner = parse_owner(obj)
        if owner is None:
            return False
        sync = await self._client.find(f"{_API}/namespaces/{owner.namespace}/syncs/{owner.sync}") or EMPTY
        revision = self._find_revision(NamespacedName(owner.namespace, owner.source))
        if isinstance(revision, GitDeclaration) or await self._check_ownership(sync, owner, obj):
            return False
        if not get_bool(sync, "spec", "prune", "enabled") or "render" in get_object(sync, "spec"):
            return False

        documents = await asyncio.to_thread(self._read_screened, revision, sync)
        identity = ObjectId.from_object(obj)
        known = (*documents.by_id, *documents.hidden_ids)
        is_named = any((item.group_kind, item.name) == (identity.group_kind, identity.name) for item in known)
        return not (is_named or documents.problems or documents.hidden_broken)

    async def read_all(self, objects: Mapping[ObjectId, OwnedObject]) -> dict[ObjectId, GitDeclaration]:
        """Return what Git declares about each live object, reading each Sync, inventory and document set only once.

        Raises:
            TransientError, BlockedError: a Sync cannot be read.
        """
        by_owner: dict[SyncOwner | None, list[ObjectId]] = {}
        for identity, owned in objects.items():
            by_owner.setdefault(owned.owner, []).append(identity)
        declarations = {
            identity: GitDeclaration(message=f"no Sync applied this {identity.kind}")
            for identity in by_owner.get(None, ())
        }
        for owner, identities in by_owner.items():
            if owner is not None:
                declarations |= await self._read_owned(
                    owner, {identity: objects[identity].uid for identity in identities}
                )
        return declarations

    async def _read_owned(self, owner: SyncOwner, uids: Mapping[ObjectId, str]) -> dict[ObjectId, GitDeclaration]:
        sync = await self._client.find(f"{_API}/namespaces/{owner.namespace}/syncs/{owner.sync}") or EMPTY
        if get_object(sync, "spec", "kubeConfigSecretRef"):
            return dict.fromkeys(
                uids, GitDeclaration(message="the Sync in its owner annotation applies to another cluster")
            )
        is_same_source = get_str(sync, "spec", "sourceRef", "name") == owner.source
        listed, former_uids = await self._find_listed(sync, uids) if is_same_source else ((), {})
        declarations = dict.fromkeys(
            uids, GitDeclaration(message="the Sync in its owner annotation does not manage it")
        )
        revision = self._find_revision(NamespacedName(owner.namespace, owner.source))
        if isinstance(revision, GitDeclaration):
            return declarations | dict.fromkeys(listed, revision)
        try:
            documents = await asyncio.to_thread(self._read_screened, revision, sync)
        except GitopsError as error:
            return declarations | dict.fromkeys(listed, _describe_unreadable(revision, error))
        target = get_str(sync, "spec", "targetNamespace")
        for object_id in (*listed, *former_uids):
            document = find_declared_document(documents, object_id, target=target)
            if object_id not in former_uids or _is_recreated(document, former_uids[object_id]):
                declarations[object_id] = _describe(document, revision, sync)
        return declarations

    def _read_screened(self, revision: AcceptedRevision, sync: JsonObject) -> DocumentSet:
        documents = self._read(revision, get_str(sync, "spec", "path"))
        return revision.provenance.authority.screen(documents, namespace=get_str(sync, "spec", "targetNamespace"))

    def _find_revision(self, source: NamespacedName) -> AcceptedRevision | GitDeclaration:
        """Return the source's revision if it may authorize something, or a declaration that says why not."""
        if not self._revisions.request_current(source):
            return GitDeclaration()
        revision = self._revisions.get(source)
        if revision is None:
            return GitDeclaration(message=self._revisions.get_absence_reason(source), is_in_doubt=True)
        if not revision.trusted:
            return GitDeclaration(message=f"{source} has no trust root", is_in_doubt=True)
        if not revision.effects_allowed:
            return GitDeclaration(
                revision=revision, message="the accepted commit itself is now rejected", is_in_doubt=True
            )
        return revision

    async def _read_from_source(self, source: NamespacedName, sync: JsonObject, obj: JsonObject) -> GitDeclaration:
        revision = self._find_revision(source)
        if isinstance(revision, GitDeclaration):
            return revision
        try:
            return _describe(await self._find_document(revision, sync, obj), revision, sync)
        except GitopsError as error:
            return _describe_unreadable(revision, error)

    async def _find_document(self, revision: AcceptedRevision, sync: JsonObject, obj: JsonObject) -> Document | None:
        path = get_str(sync, "spec", "path")
        target = get_str(sync, "spec", "targetNamespace")
        # The key includes everything that selects the document: one commit has other documents under another path.
        inputs = "\n".join((revision.commit, get_str(sync, "metadata", "uid"), path, target))
        cache_key = (get_str(obj, "metadata", "uid"), inputs)
        if cache_key not in self._documents:
            documents = await asyncio.to_thread(self._read_screened, revision, sync)
            self._documents = {
                known: document for known, document in self._documents.items() if known[0] != cache_key[0]
            }
            self._documents[cache_key] = find_declared_document(documents, ObjectId.from_object(obj), target=target)
        return self._documents[cache_key]

    async def _check_ownership(self, sync: JsonObject, owner: SyncOwner, obj: JsonObject) -> str:
        """Return why the Sync does not own the object, or an empty string if it does."""
        if get_object(sync, "spec", "kubeConfigSecretRef"):
            return "applies to another cluster"
        uids = {ObjectId.from_object(obj): get_str(obj, "metadata", "uid")}
        is_same_source = get_str(sync, "spec", "sourceRef", "name") == owner.source
        is_owner = is_same_source and (await self._find_listed(sync, uids)).listed
        return "" if is_owner else "does not manage it"

    async def _find_listed(self, sync: JsonObject, uids: Mapping[ObjectId, str]) -> _InventoryMatch:
        """Return which of these objects the Sync's inventory lists, and which it lists under another UID.

        The owner annotation alone proves nothing, because anyone who can edit an object can forge it.
        """
        sync_uid = get_str(sync, "metadata", "uid")
        name = get_str(sync, "metadata", "name")
        namespace = get_str(sync, "metadata", "namespace")
        missing = {identity for identity, uid in uids.items() if (uid, sync_uid) not in self._listed}
        former_uids: dict[ObjectId, str] = {}
        number = 0
        while missing and sync_uid:
            shard = await self._client.find(f"{_API}/namespaces/{namespace}/inventories/{name}-{number}")
            if not shard:
                break
            number += 1
            if get_str(shard, "spec", "owner", "uid") != sync_uid:
                continue
            for entry in get_objects(shard, "spec", "entries"):
                identity = ObjectId(*(get_str(entry, part) for part in ("group", "kind", "namespace", "name")))
                if identity in missing and get_str(entry, "uid") in ("", uids[identity]):
                    missing.remove(identity)
                    self._listed.add((uids[identity], sync_uid))
                elif identity in missing:
                    former_uids[identity] = get_str(entry, "uid")
        return _InventoryMatch([identity for identity in uids if identity not in missing], former_uids)


def _is_recreated(document: Document | None, former_uid: str) -> bool:
    """Return True if the document's recreate annotation names `former_uid`, so that the Sync replaces that object.

    The Sync records the new UID only at the end of its run. Until then, its entry stands for the new object, as the
    entry without a UID does for a first creation.
    """
    return document is not None and get_str(document.tree, "metadata", "annotations", ANNOTATION_RECREATE) == former_uid


def _describe(document: Document | None, revision: AcceptedRevision, sync: JsonObject) -> GitDeclaration:
    if document is None:
        return GitDeclaration(
            revision=revision, message=f"the accepted revision {revision.commit[:12]} does not declare it"
        )
    return GitDeclaration(document, revision, sync)


def _describe_unreadable(revision: AcceptedRevision, error: GitopsError) -> GitDeclaration:
    return GitDeclaration(
        revision=revision, message=f"the accepted revision cannot be read: {error.message}", is_in_doubt=True
    )


class SpecRefusal(NamedTuple):
    """Why a live spec may not be written. `is_outdated` is False if the cause is a signer who is no longer trusted."""

    message: str
    is_outdated: bool = True


def check_spec(declared: GitDeclaration, *, live_digest: str, declared_digest: str) -> SpecRefusal | None:
    """Return why a live config may not write to its device or controller, or None if it may.

    Its spec must equal the valid one in Git, whose signer must still be trusted. The digests are from `digest_spec`.
    """
    document = declared.document
    revision = declared.revision
    assert document is not None
    assert revision is not None
    if not declared_digest:
        return SpecRefusal(f"the spec in {document.file} is invalid; run `gitops-ctl check`")
    if live_digest != declared_digest:
        held = get_hold_message(declared.sync, document.tree)
        fix = f"that file is held back: {held}" if held else "only what comes from Git can be written"
        return SpecRefusal(f"the configuration in use differs from {document.file}; {fix}")
    if (document.place, SPEC) in revision.provenance.lost:
        detail = revision.provenance.get_void_reason(document.place, SPEC)
        return SpecRefusal(f"{detail}; review the spec and commit a change to it", is_outdated=False)
    return None


def parse_owner(obj: JsonObject) -> SyncOwner | None:
    """Return the Sync in the owner annotation. An annotation that names another object is ignored."""
    identity = ObjectId.from_object(obj)
    owner, _, named = get_str(obj, "metadata", "annotations", ANNOTATION_OWNER_ID).partition(":")
    parts = owner.split("/")
    if len(parts) != 4 or named != f"{identity.group}/{identity.kind}:{identity.namespace}/{identity.name}":
        return None
    return SyncOwner(*parts)


def find_declared_document(documents: DocumentSet, object_id: ObjectId, *, target: str) -> Document | None:
    """Return an object's document, which may omit the target namespace or have one that the Sync drops."""
    bare = ObjectId(object_id.group, object_id.kind, "", object_id.name)
    # A gitops-ctl document with a stray namespace is held and authorizes nothing.
    if object_id == bare and bare not in documents.by_id and object_id.group not in OWN_GROUPS:
        named = (document for document in documents.documents if document.id.name == object_id.name)
        return next((document for document in named if document.id.group_kind == object_id.group_kind), None)
    return documents.by_id.get(object_id) or (documents.by_id.get(bare) if object_id.namespace == target else None)


def get_hold_message(sync: JsonObject, obj: JsonObject) -> str:
    """Return why a Sync does not apply an object, from the Sync's `status.held`, or an empty string."""
    entry = index_holds(sync).get(str(ObjectId.from_object(obj)))
    return f"{get_str(entry, 'reason')}: {get_str(entry, 'message')}" if entry else ""
