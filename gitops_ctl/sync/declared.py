"""A Sync as Git declares it, beside the one in the cluster (promise P2; gitops.md, section 9).  Pure.

The two differ from the commit that changes the document until that is applied, and after an edit with kubectl.  Neither may delete
what the other would keep.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops import parse_sync
from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE
from gitops_ctl.api.sync import Sync
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.jsonvalue import object_at
from gitops_ctl.documents.units import SYNC
from gitops_ctl.sync.model import Desired, DesiredState, Mode
from gitops_ctl.sync.prune import PruneSpec

_UNSEEN: Final = (
    "the document of the Sync is gone, moved or unreadable: bring it back, or end the Sync with kubectl delete"
)


@dataclass(frozen=True, slots=True)
class Terms:
    """What a removal goes by.

    Attributes:
        consent_commit: commit of the consent in `spec`.
        delay_s: how long a removal stays pending.
        withheld: why nothing is pruned, whatever `spec` says; empty when something may be.
    """

    spec: PruneSpec
    consent_commit: str = ""
    delay_s: float = 0.0
    withheld: str = ""


def identity_of(sync: Sync) -> ObjectId:
    """The Sync as an object that a document declares."""
    return ObjectId(SYNC.group, SYNC.kind, sync.metadata.namespace, sync.metadata.name)


def decides(document: Desired) -> bool:
    """Whether the Sync in the cluster follows this document."""
    return document.mode not in (Mode.IGNORE, Mode.IF_NOT_PRESENT)


def declared_sync(document: Desired | None) -> Sync | None:
    """The Sync of a document, with defaults for what it leaves out; None where the document does not decide."""
    if document is not None and decides(document):
        with suppress(Refused):  # the Sync that applies it says what is wrong with it
            return parse_sync(
                {**document.tree, "metadata": {"name": document.id.name, "namespace": document.id.namespace}}
            )
    return None


def declared_syncs(state: DesiredState) -> Iterator[Sync]:
    """The Syncs among the documents of a unit."""
    found = (declared_sync(one) for item, one in state.objects.items() if item.group_kind == SYNC)
    return (sync for sync in found if sync is not None)


def other_places(live: Sync, declared: Sync) -> list[str]:
    """The members that differ among those that say which documents go where."""
    one, other = live.spec, declared.spec
    differs = {
        "sourceRef": one.source_ref != other.source_ref,
        "path": one.path != other.path,
        "targetNamespace": one.target_namespace != other.target_namespace,
        "kubeConfigSecretRef": one.kube_config_secret_ref != other.kube_config_secret_ref,
    }
    return [name for name, is_other in differs.items() if is_other]


def outdated(live: Sync, document: Desired | None) -> str:
    """The member of the spec that has to follow the document before anything else is applied; empty when there is none.

    Only what the document sets: no apply of it changes a member that is somebody else's.  Never the account: the
    new one may get its rights from the same commit.
    """
    if document is None or (declared := declared_sync(document)) is None:
        return ""
    found = other_places(live, declared)
    if declared.spec.suspend and not live.spec.suspend:
        found.append("suspend")
    return next((f"spec.{name}" for name in found if object_at(document.tree, "spec").get(name) is not None), "")


def terms_of(live: Sync, document: Desired | None, *, is_from_git: bool) -> Terms:
    """The stricter of the limits of the Sync and of its document, and the consent, which only the document can give.

    `is_from_git`: a Sync of its own source has applied it, so there should be a document.
    """
    declared = declared_sync(document)
    both = [one.spec.prune for one in (live, declared or live)]
    spec = PruneSpec(
        live.spec.prune.enabled,
        min(one.max_percent for one in both),
        all(one.allow_empty for one in both),
        skipped=frozenset(both[0].skip_safeguards).intersection(both[1].skip_safeguards),
    )
    consent = document.consents.get(ANNOTATION_ALLOW_PRUNE) if document is not None else None
    return Terms(
        replace(spec, consent=consent.value) if consent else spec,
        consent.commit if consent else "",
        max(to_seconds(one.delay or "0s") for one in both),
        _UNSEEN if is_from_git and document is None else _withheld(live, declared),
    )


def _withheld(live: Sync, declared: Sync | None) -> str:
    if declared is None:
        return ""
    if places := other_places(live, declared):
        return f"the document of the Sync has another spec.{places[0]}"
    return "" if declared.spec.prune.enabled else "the document of the Sync does not set spec.prune.enabled"


def deletes_its_objects(live: Sync, document: Desired | None) -> bool:
    """Whether the end of a Sync is that of its objects: where Git still declares it, Git has to say so too."""
    return all(one.spec.deletion_policy == "Delete" for one in (live, declared_sync(document) or live))


def with_needs(item: ObjectId, *, state: DesiredState) -> set[ObjectId]:
    """An object, and all that it waits for in its unit."""
    found, unread = set[ObjectId](), [item]
    while unread:
        if (one := unread.pop()) not in found:
            found.add(one)
            unread += state.objects[one].depends_on if one in state.objects else ()
    return found
