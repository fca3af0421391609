"""A Sync as Git declares it, beside the one in the cluster (promise P2; gitops.md, section 9).  Pure.

The two differ from the commit that changes the document until that is applied, and after an edit with kubectl.  Neither may delete
what the other would keep.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops import parse_sync
from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE, GROUP
from gitops_ctl.api.sync import Sync
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.jsonvalue import object_at
from gitops_ctl.sync.model import Desired, DesiredState, Entry, Mode
from gitops_ctl.sync.prune import PruneSpec

_KIND: Final = GroupKind(GROUP, "Sync")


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
    return ObjectId(_KIND.group, _KIND.kind, sync.metadata.namespace, sync.metadata.name)


def declared_sync(document: Desired | None) -> Sync | None:
    """The Sync of a document, with defaults for what it leaves out; None where the document does not decide."""
    if document is not None and document.mode not in (Mode.IGNORE, Mode.IF_NOT_PRESENT):
        with suppress(Refused):  # the Sync that applies it says what is wrong with it
            return parse_sync(
                {**document.tree, "metadata": {"name": document.id.name, "namespace": document.id.namespace}}
            )
    return None


def declared_syncs(state: DesiredState) -> Iterator[Sync]:
    """The Syncs among the documents of a unit."""
    found = (
        declared_sync(one) for item, one in state.objects.items() if item.kind == _KIND.kind and item.group == GROUP
    )
    return (sync for sync in found if sync is not None)


def other_places(live: Sync, declared: Sync) -> list[str]:
    """The members that differ among those that say which documents go where."""
    one, other = live.spec, declared.spec
    differs = {
        "sourceRef": one.source_ref != other.source_ref,
        "path": one.path.strip("/") != other.path.strip("/"),
        "targetNamespace": one.target_namespace != other.target_namespace,
        "kubeConfigSecretRef": one.kube_config_secret_ref != other.kube_config_secret_ref,
    }
    return [name for name, is_other in differs.items() if is_other]


def outdated(live: Sync, document: Desired | None) -> str:
    """The member of the spec that has to follow the document before anything else is applied; empty when there is none.

    Only what the document sets: no apply of it changes a member that is somebody else's.
    """
    if document is None or (declared := declared_sync(document)) is None:
        return ""
    found = other_places(live, declared)
    if live.spec.service_account_name != declared.spec.service_account_name:
        found.append("serviceAccountName")
    if declared.spec.suspend and not live.spec.suspend:
        found.append("suspend")
    return next((f"spec.{name}" for name in found if object_at(document.tree, "spec").get(name) is not None), "")


def terms_of(live: Sync, document: Desired | None, *, entries: Mapping[ObjectId, Entry]) -> Terms:
    """The stricter of the limits of the Sync and of its document, and the consent, which only the document can give."""
    declared = declared_sync(document)
    both = [one.spec.prune for one in (live, declared or live)]
    spec = PruneSpec(
        live.spec.prune.enabled, min(one.max_percent for one in both), all(one.allow_empty for one in both)
    )
    consent = document.consents.get(ANNOTATION_ALLOW_PRUNE) if document is not None else None
    return Terms(
        replace(spec, consent=consent.value) if consent else spec,
        consent.commit if consent else "",
        max(to_seconds(one.delay or "0s") for one in both),
        _withheld(live, declared) if declared else "" if document else _out_of_sight(live, entries),
    )


def _withheld(live: Sync, declared: Sync) -> str:
    if places := other_places(live, declared):
        return f"the document of the Sync has another spec.{places[0]}"
    return "" if declared.spec.prune.enabled else "the document of the Sync does not set spec.prune.enabled"


def _out_of_sight(live: Sync, entries: Mapping[ObjectId, Entry]) -> str:
    """A Sync that applied itself and reads another folder now cannot tell whether Git wants that."""
    entry, folder = entries.get(identity_of(live)), live.spec.path.strip("/")
    if (
        entry is None
        or live.spec.kube_config_secret_ref is not None
        or not folder
        or entry.file.startswith(f"{folder}/")
    ):
        return ""
    return f"the document of the Sync, {entry.file}, is not below spec.path any more"
