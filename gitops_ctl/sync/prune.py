"""What leaves the cluster, and what does not (gitops.md, section 9).

`survivors` sorts the inventory entries that no document stands behind any more; `guard` says whether the rest may go.  Both
are pure.  Only what is in the inventory of this owner can be chosen, a UID goes with every delete, and a set that is empty,
large or not completely known stops the prune.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from posixpath import basename
from typing import Final, Literal

from gitops_ctl.core.canonical import digest_lines
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import listed
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.sync.model import Desired, DesiredState, Entry, Held, KeepMark, Mode, OwnerId, Seen, Unseen, View
from gitops_ctl.sync.order import HOLDERS, NAMESPACE, Deletion, list_holders

SMALL_SET: Final = 5
"""A set of at most this many objects is not measured by its share."""

IN_DOUBT: Final = "a document that cannot be read or applied may stand for it"

PROTECTED_NAMESPACES: Final = frozenset({"default", "kube-system", "kube-public", "kube-node-lease"})
"""The API server refuses to delete the first three, and the fourth holds the heartbeats of all Nodes."""

Propagation = Literal["Background", "Foreground", "Orphan"]

_FOREGROUND: Final = frozenset(
    {
        GroupKind("apps", "Deployment"),
        GroupKind("apps", "StatefulSet"),
        GroupKind("apps", "DaemonSet"),
        GroupKind("batch", "Job"),
        GroupKind("batch", "CronJob"),
    }
)
_DEVICE_GROUPS: Final = frozenset({"cisco.vk", "config.cisco.vk", "ops.cisco.vk"})


@dataclass(frozen=True, slots=True)
class PruneSpec:
    """`spec.prune` of a Sync, and the consent that stands in Git (empty when there is none)."""

    enabled: bool = False
    max_percent: int = 25
    allow_empty: bool = False
    consent: str = ""
    skipped: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class Survivors:
    """Entries without a document, by what becomes of them.

    Attributes:
        doomed: to delete.
        released: not ours to delete any more: gone, taken over, or moved to another group.
        kept: stay on purpose, with the reason.
        unknown: cannot be seen, so nothing is done about them.
        terminating: deleted already, finalizers are at work.
    """

    doomed: tuple[Deletion, ...] = ()
    released: tuple[ObjectId, ...] = ()
    kept: Mapping[ObjectId, str] = field(default_factory=dict)
    unknown: tuple[ObjectId, ...] = ()
    terminating: tuple[ObjectId, ...] = ()


@dataclass(frozen=True, slots=True)
class PruneFacts:
    """What sorting reads.

    Attributes:
        see: what the cluster shows of an entry's object.
        listed_elsewhere: whether another Sync lists an object, so that dropping it is letting go.  Until that one has taken
            it over, the entry stays: whatever carries our mark is in our inventory.
        live_uids: UIDs of the objects that the unit keeps; one UID under two groups is one object (R11).
        declared: what this unit speaks of, and what others speak of or have on record.
        plural_of: the resource name of a kind, empty when it is not served.
        in_doubt: what `perhaps_meant` found.
        withheld: why nothing goes although prune is enabled.
        protected: namespaces that are never deleted.
        honours_marks: the keep marks of other tools count.
        ends_sync: the whole Sync is being deleted.
    """

    owner: OwnerId
    see: Callable[[Entry], Seen]
    listed_elsewhere: Callable[[ObjectId], bool]
    live_uids: frozenset[str] = frozenset()
    enabled: bool = True
    declared: Collection[ObjectId] = ()
    plural_of: Callable[[GroupKind], str] = lambda _kind: ""
    in_doubt: Collection[ObjectId] = ()
    withheld: str = ""
    protected: frozenset[str] = PROTECTED_NAMESPACES
    honours_marks: bool = True
    ends_sync: bool = False


def candidates(state: DesiredState, entries: Iterable[Entry]) -> tuple[Entry, ...]:
    """Entries that no document, no hidden file and no broken file stands behind."""
    lists, kept_files = state.lists, state.broken_files.keys() | state.hidden_files
    return tuple(entry for entry in entries if entry.id not in lists and entry.file not in kept_files)


def perhaps_meant(going: Iterable[Entry], *, states: Collection[DesiredState]) -> frozenset[ObjectId]:
    """Those of `going` that a document with a slip in it may still stand for, in place or moved (R03).

    That is an unreadable file of the same name; or a document that cannot be applied and has the name of the object, no other
    namespace, and its kind or the name of its file.
    """
    files = {basename(file) for state in states for file in state.broken_files}
    by_name: dict[str, list[Held | Desired]] = {}
    for state in states:
        slips: tuple[Held | Desired, ...] = (*state.held, *state.unserved)
        for slip in slips:
            by_name.setdefault(slip.id.name, []).append(slip)

    def resembles(entry: Entry, slip: Held | Desired) -> bool:
        alike = slip.id.kind.lower() == entry.id.kind.lower() or basename(slip.file) == basename(entry.file)
        # A kind that nobody knows gets the target namespace, also where the one that was meant has none.
        return alike and (slip.id.namespace in ("", entry.id.namespace) or not entry.id.namespace)

    return frozenset(
        entry.id
        for entry in going
        if basename(entry.file) in files or any(resembles(entry, slip) for slip in by_name.get(entry.id.name, ()))
    )


def before_growth(state: DesiredState, entries: Mapping[ObjectId, Entry]) -> dict[ObjectId, Entry]:
    """Entries without a document, each with the present size of the inventory: additions must not make their removal look small."""
    lists = state.lists
    return {
        item: replace(entry, prune_base=len(entries))
        for item, entry in entries.items()
        if item not in lists and not entry.prune_base
    }


def explain_stop(state: DesiredState, *, held: Iterable[Held] = ()) -> str:
    """Return why nothing may be pruned; empty when the documents are sound.

    An encrypted document is no mistake, so it holds only what it may replace.  Some errors show only against the live
    object; those are among `held`.
    """
    faults = () if state.complete else (*state.held, *state.broken_files.values())
    errors = [one for one in faults if one.code is not ErrorCode.ENCRYPTED or state.unit_held]
    errors += [one for one in held if one.code is ErrorCode.RULE]
    is_sound = not errors and (state.complete or faults)
    return "" if is_sound else "nothing is pruned while a document of the unit has an error"


def hidden_entries(state: DesiredState, entries: Mapping[ObjectId, Entry]) -> tuple[ObjectId, ...]:
    """Applied objects whose file is ignored now; kept and listed as `HiddenInGit`."""
    unread = (item for item, entry in entries.items() if entry.file in state.hidden_files and item not in state.objects)
    return tuple(sorted({*unread, *(item for item in state.hidden if item in entries)}))


def ignored_entries(state: DesiredState, entries: Mapping[ObjectId, Entry]) -> tuple[ObjectId, ...]:
    """Applied objects that are now in mode `Ignore`: neither applied nor pruned."""
    return tuple(sorted(item for item, found in state.objects.items() if found.mode is Mode.IGNORE and item in entries))


def said_anew(state: DesiredState, entries: Mapping[ObjectId, Entry]) -> dict[ObjectId, Entry]:
    """Entries that change because of where their documents are now and what those say about keeping; also of what is not applied."""
    moved = {
        item: replace(entry, file=desired.file, keep=desired.keep, prune_base=0)
        for item, desired in state.objects.items()
        if (entry := entries.get(item)) is not None
        and (entry.file != desired.file or entry.prune_base or entry.keep != desired.keep)
    }
    return moved | _marked_ignored(state, {**entries, **moved})


def _marked_ignored(state: DesiredState, entries: Mapping[ObjectId, Entry]) -> dict[ObjectId, Entry]:
    """Entries that have to say anew whether Git leaves their object alone; while its document has an error, the last word holds."""
    alone = {*hidden_entries(state, entries), *ignored_entries(state, entries)}
    marked = {item: replace(entries[item], ignored=True) for item in alone if not entries[item].ignored}
    no_more = (
        entry for entry in entries.values() if entry.ignored and entry.id not in alone and entry.id in state.objects
    )
    return marked | {entry.id: replace(entry, ignored=False) for entry in no_more}


def survivors(found: Iterable[Entry], *, facts: PruneFacts) -> Survivors:
    """Sort entries that nothing in Git stands behind."""
    doomed: list[Deletion] = []
    released: list[ObjectId] = []
    kept: dict[ObjectId, str] = {}
    unknown: list[ObjectId] = []
    terminating: list[ObjectId] = []
    entries = tuple(found)
    for entry in entries:
        seen = facts.see(entry)
        if isinstance(seen, Unseen):
            unknown.append(entry.id)
        elif seen is None or _not_ours(entry, seen, facts):
            released.append(entry.id)
        elif why := _why_kept(entry, seen, facts):
            kept[entry.id] = why
        elif seen.terminating:
            terminating.append(entry.id)
        else:
            doomed.append(Deletion(entry, seen))
    if any(item.entry.id.group_kind in HOLDERS for item in doomed):
        promised = {entry.id for entry in entries if entry.keep}.intersection(unknown)
        holders = _holders({*kept, *promised, *facts.declared}, facts)
        for holder in holders.keys() & {item.entry.id for item in doomed}:
            kept[holder] = f"its deletion would take along {holders[holder]}, which stays"
        doomed = [item for item in doomed if item.entry.id not in kept]
    return Survivors(tuple(doomed), tuple(released), kept, tuple(unknown), tuple(terminating))


def _holders(staying: Iterable[ObjectId], facts: PruneFacts) -> dict[ObjectId, ObjectId]:
    """The namespaces and definitions of objects, each with the first of them: the server deletes what these hold."""
    found: dict[ObjectId, ObjectId] = {}
    for item in sorted(staying):
        for holder in list_holders(item, plural=facts.plural_of(item.group_kind)):
            found.setdefault(holder, item)
    return found


def declared_beside(found: Iterable[Entry], *, state: DesiredState, entries: Iterable[ObjectId]) -> frozenset[ObjectId]:
    """What a unit stands behind: all that it speaks of, and the entries that are no candidates."""
    return state.lists | frozenset(entries).difference(entry.id for entry in found)


def _why_kept(entry: Entry, seen: View, facts: PruneFacts) -> str:
    if facts.listed_elsewhere(entry.id):
        return "another Sync asks for it and has not taken it over yet"
    if entry.id in facts.in_doubt:
        return IN_DOUBT
    if seen.prune_disabled or entry.keep:
        return "its annotation disables prune"
    if not facts.enabled:
        return "spec.prune.enabled is not set"
    return facts.withheld or _find_protection(entry, seen, facts)


def _find_protection(entry: Entry, seen: View, facts: PruneFacts) -> str:
    if seen.terminating:
        return ""
    if entry.id.group_kind == NAMESPACE and entry.id.name in facts.protected:
        return "Kubernetes, the manager or this Sync cannot work without this namespace"
    if seen.lifecycle.controller:
        return f"it is controlled by {seen.lifecycle.controller}"
    return next((f"it is marked {mark.text}" for mark in find_marks(seen, facts) if not mark.asks_consent), "")


def find_marks(view: View, facts: PruneFacts) -> list[KeepMark]:
    """Return the keep marks of other tools that apply to this removal."""
    return [
        mark for mark in view.lifecycle.marks if facts.honours_marks and (facts.ends_sync or not mark.only_with_sync)
    ]


def _not_ours(entry: Entry, seen: View, facts: PruneFacts) -> bool:
    if seen.uid and seen.uid in facts.live_uids:
        return True
    if seen.uid != entry.uid:
        # Another object has the name, or no apply of ours is known to have succeeded: only our own mark makes it ours.
        return seen.owner != facts.owner.mark(entry.id)
    return OwnerId.of_mark(seen.owner, identity=entry.id) not in (None, facts.owner)


def propagation_of(entry: Entry, view: View | None) -> Propagation:
    """How an object is deleted: by its annotation from Git, else by its kind."""
    match view.propagation if view is not None else "":
        case "Foreground":
            return "Foreground"
        case "Orphan":
            return "Orphan"
        case "Background":
            return "Background"
    kind = entry.id.group_kind
    return "Foreground" if kind in _FOREGROUND or kind.group in _DEVICE_GROUPS else "Background"


def set_digest(doomed: Iterable[Deletion]) -> str:
    """The digest that a consent names (gitops.md, section 9.2)."""
    return digest_lines(
        f"{item.entry.id.group}/{item.entry.id.kind}/{item.entry.id.namespace}/{item.entry.id.name}/{_uid(item)}"
        for item in doomed
    )


def _uid(item: Deletion) -> str:
    return item.view.uid if item.view is not None else item.entry.uid


@dataclass(frozen=True, slots=True)
class Guarded:
    """Whether a set may go.  `message` is empty when it may; `consented` when it needed and has a consent."""

    digest: str
    message: str = ""
    consented: bool = False


def guard(
    doomed: tuple[Deletion, ...], *, remaining: int, total: int, spec: PruneSpec, ends_sync: bool = False
) -> Guarded:
    """Judge a set by its size.

    Args:
        doomed: what would be deleted.
        remaining: documents that the unit still has.
        total: entries of the inventory; those that came after the first of the documents went are not counted.
        spec: limits and consent.
        ends_sync: the whole Sync is being deleted.
    """
    digest = set_digest(doomed)
    if not doomed:
        return Guarded(digest)
    total = max(len(doomed), min(total, *(item.entry.prune_base or total for item in doomed)))
    reason = ""
    if remaining == 0 and not spec.allow_empty:
        reason = "the Sync is being deleted, so no document is left" if ends_sync else "no document is left"
    elif len(doomed) > SMALL_SET and len(doomed) * 100 > spec.max_percent * total:
        reason = f"{len(doomed)} of {total} objects is more than spec.prune.maxPercent ({spec.max_percent})"
    if not reason:
        return Guarded(digest)
    if spec.consent == digest:
        return Guarded(digest, consented=True)
    names = listed([str(item.entry.id) for item in sorted(doomed, key=lambda one: one.entry.id)])
    return Guarded(digest, f"{reason}; it would delete {names}. {ask_consent(digest, ends_sync=ends_sync)}")


def describe_losses(losses: Mapping[ObjectId, str]) -> str:
    """Name the objects whose deletion needs a consent, briefly enough to leave room for the digest in a condition."""
    return (
        f"a consent is needed to delete {listed([f'{item} ({why})' for item, why in sorted(losses.items())], limit=4)}"
    )


def ask_consent(digest: str, *, ends_sync: bool) -> str:
    """Tell the user how to allow or avoid the deletion of a set."""
    remedy = "set deletionPolicy to Orphan" if ends_sync else "bring their documents back"
    return (
        f"To allow exactly this set, commit gitops-ctl.dev/allow-prune: {digest} on the Sync; "
        f"to keep the objects, {remedy}"
    )
