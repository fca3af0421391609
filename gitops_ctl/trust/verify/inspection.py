"""Inspect a pull request's commits: whether the merged tree is their clean merge, and who wrote them (ADR 0029).

The commits are not verified here. What they claim about their authors is used only to exclude people from counting as a
second person. The exception is the signature of a recovery commit.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.objects import RawCommit
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.recovery.declaration import find_branch_start, read_declared_base
from gitops_ctl.trust.signatures.base import SignatureRefused, Signer, verify_signature
from gitops_ctl.trust.signatures.registry import VERIFIERS
from gitops_ctl.trust.verify.merge_changes import list_merge_changes
from gitops_ctl.trust.verify.reviews import PullInspection, find_account_owner

MAX_COMMITS: Final = 500
"""The authors are taken from this many of the newest commits."""
MAX_AUTHORS: Final = 32
MAX_DIFFERENCES: Final = 5
MAX_PATH_LENGTH: Final = 250

_NO_REPLY: Final = re.compile(r"(?:\d+[+-])?([^@]+)@(?:users\.)?noreply\..+")
"""The address that a forge writes for an account with a private email. GitHub and GitLab put its ID first."""


@dataclass(frozen=True, slots=True)
class MergedPull:
    """A pull request and the result of merging it.

    Attributes:
        base: the commit that it was merged onto.
        tree: the tree after the merge.
        opened_by: the account that opened it, as `login#id`; empty if unknown.
    """

    base: str
    head: str
    tree: str
    opened_by: str = ""


def inspect_pull(
    store: ObjectStore, pull: MergedPull, *, policy: TrustPolicy, documents: BlobDocuments
) -> PullInspection:
    """Recompute a pull request's merge, and report where the merged tree differs from it and who its authors are.

    Authors have their names in `policy`. The result also names a signed recovery commit that starts the branch.

    Raises:
        NotFound: the head or its history back to the base is missing.
        Refused: the head has malformed objects or exceeds the limits.
    """
    changes = list_merge_changes(
        store, parents=(pull.base, pull.head), tree=pull.tree, documents=documents, policy_path=policy.path
    )
    differences = tuple(dict.fromkeys(change.path[:MAX_PATH_LENGTH] for change in changes))[:MAX_DIFFERENCES]

    login, _, number = pull.opened_by.partition("#")
    opener = find_account_owner(login, int(number or 0), policy=policy)
    authors = dict.fromkeys([opener.name] if opener is not None else [])
    for commit in list_commits_between(store, pull.base, pull.head)[-MAX_COMMITS:]:
        if _is_authored(store, commit, policy=policy, documents=documents):
            with suppress(Refused):
                authors |= dict.fromkeys(_list_authors(store.commit(commit), policy=policy))

    recovers, recovered_by = _find_signed_recovery(store, pull, policy=policy)
    return PullInspection(pull.opened_by, tuple(authors)[:MAX_AUTHORS], differences, recovers, recovered_by)


def _is_authored(store: ObjectStore, commit: str, *, policy: TrustPolicy, documents: BlobDocuments) -> bool:
    """Return True if whoever made a commit is an author of its pull request.

    "Update branch" makes a merge in the name of whoever clicks it. So a merge counts only with changes of its own, such
    as a settled conflict. Without review it never does, because accepted squashes must keep their verdicts.
    """
    links = store.links(commit)
    if len(links.parents) < 2:
        return True
    if not policy.requires_review:
        return False
    if len(links.parents) > 2:
        return True

    try:
        changes = list_merge_changes(
            store, parents=links.parents, tree=links.tree, documents=documents, policy_path=policy.path
        )
    except NotFound:  # the branch is older than the clone, so nothing shows that the merge is clean
        return True
    return bool(changes)


def _list_authors(raw: RawCommit, *, policy: TrustPolicy) -> Iterator[str]:
    email = raw.author.email.lower()
    yield from (person.name for person in policy.people.values() if email in person.emails)
    if account := _NO_REPLY.fullmatch(email):
        for person in policy.people.values():
            if any(listed.partition("#")[0].lower() == account[1] for listed in person.accounts):
                yield person.name
    if signer := _find_signer(raw, policy=policy):
        yield signer.key.owner.name


def _find_signer(raw: RawCommit, *, policy: TrustPolicy) -> Signer | None:
    """Return a commit's signer, or None unless the signature is by a person's key that was valid at its date."""
    if raw.signature is None:
        return None
    # The commit's own date gives the same answer on every later reading, also after the key has expired.
    at = raw.committer_time
    try:
        signer = verify_signature(
            raw.payload, signature=raw.signature, keys=policy.keys, at=at, now=at, verifiers=VERIFIERS
        )
    except SignatureRefused:
        return None
    return signer if signer.key.owner.kind is OwnerKind.PERSON else None


def _find_signed_recovery(store: ObjectStore, pull: MergedPull, *, policy: TrustPolicy) -> tuple[str, str]:
    """Return (`ACCEPTED..BASE`, signer's name) if the pull request's first commit is a recovery; else ("", "").

    That commit must have exactly the merged tree, and be signed by a person whose key is not revoked.
    """
    with suppress(NotFound):  # the branch reaches below the clone, so it does not start at the base
        start = find_branch_start(store, pull.head, parent=pull.base)
        if not start or store.links(start).tree != pull.tree:
            return "", ""
        accepted = read_declared_base(store, start)
        if not accepted:
            return "", ""

        signer = _find_signer(store.commit(start), policy=policy)
        if signer is not None and not any(entry.fingerprint in signer.fingerprints for entry in policy.revoked):
            return f"{accepted}..{pull.base}", signer.key.owner.name
    return "", ""
