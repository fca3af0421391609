"""Turn the dependencies between the former tool's objects into `spec.dependsOn`. No I/O."""

from collections.abc import Mapping, Sequence
from contextlib import suppress

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_list
from gitops_ctl.sync.desired.waves import parse_wave
from gitops_ctl.sync.migrate.model import APPLICATION, Severity, SyncDraft
from gitops_ctl.sync.migrate.source_object import SourceObject


def link_drafts(drafts: Sequence[SyncDraft], sources: Mapping[ObjectId, SourceObject]) -> None:
    """Set `dependsOn` in every draft.

    An object exists only once its parent is applied, so it inherits the parent's dependencies. It does not depend on
    the parent itself, whose health may need it.
    """
    graph = _Graph(drafts)
    _order_applications(drafts, sources)
    for draft in drafts:
        for item in draft.needs:
            if item not in graph.by_origin:
                text = f"the dependency {item} has no Sync, so it is not waited for"
                sources[draft.origin].report(Severity.DROPPED, "dependsOn", text)
        names = sorted(other.name for other in graph.list_needed(draft, set()) if other is not draft)
        if names:
            draft.spec["dependsOn"] = list(names)


def report_blocked_dependencies(drafts: Sequence[SyncDraft], sources: Mapping[ObjectId, SourceObject]) -> None:
    """Report each complete Sync that would wait for one that is not applied."""
    blocked = {draft.name for draft in drafts if draft.is_blocked}
    for draft in (draft for draft in drafts if not draft.is_blocked and not draft.is_empty):
        if names := sorted(blocked.intersection(map(str, get_list(draft.spec, "dependsOn")))):
            text = f"its Sync applies nothing until these are complete or removed from dependsOn: {', '.join(names)}"
            sources[draft.origin].report(Severity.TODO, "dependsOn", text)


def _order_applications(drafts: Sequence[SyncDraft], sources: Mapping[ObjectId, SourceObject]) -> None:
    """Make each Application depend on those of the previous sync wave of its parent."""
    families: dict[SyncDraft, dict[int, list[SyncDraft]]] = {}
    for draft in drafts:
        if draft.parent is not None and draft.origin.group_kind == APPLICATION:
            with suppress(ValueError):  # Argo CD ignores an invalid wave too
                families.setdefault(draft.parent, {}).setdefault(parse_wave(sources[draft.origin].tree), []).append(
                    draft
                )
    for waves in families.values():
        earlier: list[SyncDraft] = []
        for _, members in sorted(waves.items()):
            for draft in members:
                draft.needs += [other.origin for other in earlier]
            earlier = members


class _Graph:
    """The drafts by origin and by parent. `seen` stops the recursion in a cycle, which `check` then reports."""

    def __init__(self, drafts: Sequence[SyncDraft]) -> None:
        self.by_origin: dict[ObjectId, list[SyncDraft]] = {}
        self._children: dict[SyncDraft | None, list[SyncDraft]] = {}
        for draft in drafts:
            self.by_origin.setdefault(draft.origin, []).append(draft)
            self._children.setdefault(draft.parent, []).append(draft)

    def list_needed(self, draft: SyncDraft, seen: set[SyncDraft]) -> set[SyncDraft]:
        """Return the Syncs that must be Ready before this one."""
        needed = self.list_needed(draft.parent, seen) if draft.parent is not None else set()
        for other in (other for item in draft.needs for other in self.by_origin.get(item, ())):
            needed |= self._list_replacements(other, seen)
        return needed

    def _list_replacements(self, draft: SyncDraft, seen: set[SyncDraft]) -> set[SyncDraft]:
        """Return the Syncs whose readiness together stands for that of a draft's origin."""
        if draft in seen:
            return set()
        seen.add(draft)
        awaited = (
            self._children.get(draft, [])
            if draft.awaits is None
            else [other for item in sorted(draft.awaits) for other in self.by_origin.get(item, ())]
        )
        found = {other for child in awaited for other in self._list_replacements(child, seen)}
        return found | (self.list_needed(draft, seen) if draft.is_empty else {draft})
