"""Compare a live Sync with its own document in Git (guarantee 2). No I/O.

They differ between a commit and its apply, and after a kubectl edit. Neither may delete what the other would keep.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.check.sync_paths import SYNC
from gitops_ctl.sync.model import ApplyMode, DesiredManifest, DesiredState
from gitops_ctl.sync.prune.plan import PruneSpec

_DOCUMENT_MISSING: Final = (
    "the Sync's own document is missing, moved or unreadable: restore it, or remove the Sync with kubectl delete"
)


@dataclass(frozen=True, slots=True)
class PruneLimits:
    """The effective prune settings of a Sync.

    Attributes:
        consent_commit: the commit that introduced the consent in `spec`.
        delay_s: how long a deletion stays pending.
        suspend_reason: if set, nothing is pruned regardless of `spec`.
    """

    spec: PruneSpec
    consent_commit: str = ""
    delay_s: float = 0.0
    suspend_reason: str = ""


def get_sync_id(sync: Sync) -> ObjectId:
    """Return the object ID of a Sync."""
    return ObjectId(SYNC.group, SYNC.kind, sync.metadata.namespace, sync.metadata.name)


def is_authoritative(document: DesiredManifest) -> bool:
    """Return True if a Sync's document is applied to the live Sync: its mode is neither Ignore nor IfNotPresent."""
    return document.mode not in (ApplyMode.IGNORE, ApplyMode.IF_NOT_PRESENT)


def parse_declared_sync(document: DesiredManifest | None) -> Sync | None:
    """Parse a Sync from its document, with defaults. Return None if it is invalid or not authoritative."""
    if document is not None and is_authoritative(document):
        with suppress(Refused):  # the Sync that applies it reports the error
            return parse_sync(
                {**document.manifest, "metadata": {"name": document.id.name, "namespace": document.id.namespace}}
            )
    return None


def list_declared_syncs(state: DesiredState) -> Iterator[Sync]:
    """Yield the Syncs among the desired objects."""
    syncs = (parse_declared_sync(desired) for item, desired in state.objects.items() if item.group_kind == SYNC)
    return (sync for sync in syncs if sync is not None)


def diff_routing_fields(live: Sync, declared: Sync) -> list[str]:
    """Return the differing spec fields among those that select the documents and their destination."""
    current = live.spec
    other = declared.spec
    differs = {
        "sourceRef": current.source_ref != other.source_ref,
        "path": current.path != other.path,
        "render": current.render != other.render,
        "targetNamespace": current.target_namespace != other.target_namespace,
        "kubeConfigSecretRef": current.kube_config_secret_ref != other.kube_config_secret_ref,
    }
    return [name for name, is_other in differs.items() if is_other]


def find_outdated_field(live: Sync, document: DesiredManifest | None) -> str:
    """Return the spec field that must be updated from the document before anything else is applied, if any.

    Only fields that the document sets count, because applying it cannot change other managers' fields. The
    ServiceAccount never counts, because the new one may get its permissions from the same commit.
    """
    if document is None or (declared := parse_declared_sync(document)) is None:
        return ""
    fields = diff_routing_fields(live, declared)
    if declared.spec.suspend and not live.spec.suspend:
        fields.append("suspend")
    if declared.spec.windows != live.spec.windows:
        fields.append("windows")
    if declared.spec.stages != live.spec.stages:
        fields.append("stages")
    return next((f"spec.{name}" for name in fields if get_object(document.manifest, "spec").get(name) is not None), "")


def resolve_prune_limits(live: Sync, document: DesiredManifest | None, *, is_from_git: bool) -> PruneLimits:
    """Return the stricter prune limits of the live Sync and its document in Git. Only the document can give a consent.

    `is_from_git` means that a Sync of the same source applied this one. A missing document then suspends pruning.
    """
    declared = parse_declared_sync(document)
    both = [source.spec.prune for source in (live, declared or live)]
    spec = PruneSpec(
        live.spec.prune.enabled,
        min(source.max_percent for source in both),
        all(source.allow_empty for source in both),
        skipped=frozenset(both[0].skip_safeguards).intersection(both[1].skip_safeguards),
    )
    consent = document.consents.get(ANNOTATION_ALLOW_PRUNE) if document is not None else None
    return PruneLimits(
        replace(spec, consent=consent.value) if consent else spec,
        consent.commit if consent else "",
        max(to_seconds(source.delay or "0s") for source in both),
        _DOCUMENT_MISSING if is_from_git and document is None else _find_suspend_reason(live, declared),
    )


def _find_suspend_reason(live: Sync, declared: Sync | None) -> str:
    if declared is None:
        return ""
    if fields := diff_routing_fields(live, declared):
        return f"the Sync's own document has a different spec.{fields[0]}"
    return "" if declared.spec.prune.enabled else "the Sync's own document does not set spec.prune.enabled"


def deletes_its_objects(live: Sync, document: DesiredManifest | None) -> bool:
    """Return True if deleting the Sync deletes its objects. If Git still declares it, the document must agree."""
    return all(item.spec.deletion_policy == "Delete" for item in (live, parse_declared_sync(document) or live))


def collect_dependencies(item: ObjectId, *, state: DesiredState) -> set[ObjectId]:
    """Return an object and its transitive dependencies within the Sync."""
    collected = set[ObjectId]()
    pending = [item]
    while pending:
        if (current := pending.pop()) not in collected:
            collected.add(current)
            pending += state.objects[current].depends_on if current in state.objects else ()
    return collected
