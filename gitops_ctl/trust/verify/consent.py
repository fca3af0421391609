"""Find the people who consented in advance to an exact change.

A `Consent` counts if its verb, path and resulting blob match, it has not expired, and it is in the tree of the changing
commit's first parent. It is single-use: it is spent once the path has had that blob since the consent was introduced.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from gitops_ctl.api.gitops.trust_policy import ConsentDocument, parse_consent
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import TreeLimits, find_entry, walk_tree
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.documents.loader import Document
from gitops_ctl.trust.changes.classify import NO_BLOB, BlobDocuments, ClassifiedChange
from gitops_ctl.trust.changes.verbs import CONSENT_KIND

CONSENT_DIRECTORY = ".gitops-ctl/consents"
_LIMITS = TreeLimits(entries=2_000, depth=8, bytes=16 * 2**20)


@dataclass(frozen=True, slots=True)
class ConsentContext:
    """The position in history and the time of a commit whose change needs a Consent.

    Attributes:
        first_parent: the commit whose tree must contain the consent.
        trusted: the first-parent commit before the one that merges the change; equal to `first_parent` for a direct
            commit. A consent used there is spent on every branch.
        first_seen: when the changing commit was first seen. `notAfter` must be later.
    """

    first_parent: str
    trusted: str
    first_seen: datetime


@dataclass(frozen=True, slots=True)
class Introduction:
    """The commit that gave a consent its current value, and the responsible person, if any."""

    commit: str
    person: str


IntroducerLookup = Callable[[Document, str], Introduction | None]
"""Maps (consent, commit) to its introduction; None if it predates the root or was interrupted."""


def find_consenting_people(
    store: ObjectStore,
    *,
    change: ClassifiedChange,
    context: ConsentContext,
    documents: BlobDocuments,
    find_introducer: IntroducerLookup,
) -> frozenset[str]:
    """Return the people who committed a Consent that matches the change, has not expired and was not used yet.

    `find_introducer` tells which commit and person gave a consent.

    Raises:
        NotFound: history that affects a consent is missing.
    """
    people: set[str] = set()
    for document, consent in _list_consents(store, commit=context.first_parent, documents=documents):
        if not _matches(consent, change=change, context=context):
            continue
        introduced = find_introducer(document, context.first_parent)
        if introduced is None or _is_spent(store, change=change, since=introduced.commit, context=context):
            continue
        people.add(introduced.person)
    return frozenset(people - {""})


def is_uninterrupted(
    store: ObjectStore, *, consent: Document, trail: Sequence[tuple[str, str]], trusted: str, documents: BlobDocuments
) -> bool:
    """Return True if a consent has been in effect ever since it was given.

    It must have stayed in the consent directory, alone in its file, and not been withdrawn in `trusted` or in a branch
    merged since.

    Args:
        trail: (commit, path) pairs back to the commit that introduced it.
        trusted: the last verified first-parent commit.
    """
    for commit, path in trail:
        entry = find_entry(store, store.links(commit).tree, path)
        if not path.startswith(f"{CONSENT_DIRECTORY}/") or len(documents.get_documents(path, entry)) != 1:
            return False

    # A commit that descends from the introduction and lacks the consent has withdrawn it.
    side_commits = {trusted, *(parent for commit, _ in trail[:-1] for parent in store.links(commit).parents)}
    for other in side_commits - dict(trail).keys():
        consents = _list_consents(store, commit=other, documents=documents)
        has_consent = any(document.digest == consent.digest for document, _ in consents)
        if not has_consent and is_ancestor(store, trail[-1][0], other):
            return False
    return True


def _list_consents(
    store: ObjectStore, *, commit: str, documents: BlobDocuments
) -> Iterator[tuple[Document, ConsentDocument]]:
    """Yield (document, parsed consent) for each file in a commit's consent directory that holds just one Consent.

    Malformed consents are ignored. Expiry is not checked.
    """
    for file in walk_tree(store, store.links(commit).tree, path=CONSENT_DIRECTORY, limits=_LIMITS):
        entry = find_entry(store, store.links(commit).tree, file.path)
        file_documents = documents.get_documents(file.path, entry)
        if len(file_documents) != 1 or file_documents[0].gvk.group_kind != CONSENT_KIND:
            continue
        try:
            yield file_documents[0], parse_consent(file_documents[0].tree)
        except GitopsError:
            continue


def _matches(consent: ConsentDocument, *, change: ClassifiedChange, context: ConsentContext) -> bool:
    return (
        consent.verb == change.verb
        and consent.path == change.path
        and consent.blob == change.blob
        and from_rfc3339(consent.not_after) > context.first_seen
    )


def _is_spent(store: ObjectStore, *, change: ClassifiedChange, since: str, context: ConsentContext) -> bool:
    """Return True if a consent is used up: the path has had the consented content in commit `since` or later."""
    later = dict.fromkeys((since, *list_commits_between(store, since, context.first_parent)))
    if context.trusted != context.first_parent:
        later |= dict.fromkeys(list_commits_between(store, since, context.trusted))

    for commit in later:
        entry = find_entry(store, store.links(commit).tree, change.path)
        if (entry.id if entry else NO_BLOB) == change.blob:
            return True
    return False
