"""Invariants that must hold after every write of a Sync simulation. A violation fails the run.

The checks use only stored objects, their writers, and the manifests of each commit.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, GROUP, LABEL_OWNER
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync.model import OwnerId
from tests.doubles.apiserver.store import Change, Store, Tree
from tests.support.simulation.git import SignedCommits

SOURCES, SYNCS, INVENTORIES = (GROUP, "gitsources"), (GROUP, "syncs"), (GROUP, "inventories")
OURS = (SOURCES, SYNCS, INVENTORIES)
SILENT = (("coordination.k8s.io", "leases"),)
MOST_REQUESTS = 400
"""Per minute. A restart takes about 50, and a reconcile of a scenario's objects about 30."""


def identity_of(collection: tuple[str, str], obj: Tree) -> ObjectId:
    metadata = obj["metadata"]
    return ObjectId(collection[0], obj["kind"], metadata.get("namespace", ""), metadata["name"])


def mark_of(obj: Tree) -> str:
    """The owner annotation of an object that carries the label too."""
    metadata = obj["metadata"]
    labelled = LABEL_OWNER in (metadata.get("labels") or {})
    return str((metadata.get("annotations") or {}).get(ANNOTATION_OWNER_ID, "")) if labelled else ""


def contains(live: Any, declared: Any) -> bool:
    """Whether everything declared is in the live object; lists are compared item by item."""
    if isinstance(declared, Mapping):
        return isinstance(live, Mapping) and all(contains(live.get(name), value) for name, value in declared.items())
    if isinstance(declared, (list, tuple)):
        return isinstance(live, list) and len(live) == len(declared) and all(map(contains, live, declared, strict=True))
    return bool(live == declared)


@dataclass
class SyncInvariants:
    """Watches one store.

    Attributes:
        acceptable: the commits that may ever be accepted.
        writer: who writes now: `product` or `scenario`.
        replaced: the process that writes has lost the Lease: its request was on the way already.  What it says may be untrue
            until the next leader sees it; that nothing of it stays is seen at the end.
        broken: what did not hold, oldest first.
        accepted: commits that a status has named as accepted, in order.
        last_write_s: when gitops-ctl wrote last, Leases apart.
    """

    store: Store
    signed_commits: SignedCommits
    acceptable: frozenset[str]
    writer: str = "story"
    replaced: bool = False
    broken: list[str] = field(default_factory=list)
    accepted: list[str] = field(default_factory=list)
    last_write_s: float = 0.0
    minutes: Counter[int] = field(default_factory=Counter)
    uids: dict[ObjectId, str] = field(default_factory=dict)
    removed: set[ObjectId] = field(default_factory=set)

    def begin(self) -> None:
        """Accept the current state as the baseline, and check every later write."""
        self.accepted = [revision for _, obj in self.store.all(SOURCES) if (revision := _accepted(obj))]
        self.uids = {identity_of(place, obj): obj["metadata"]["uid"] for place, obj in self._objects()}
        self.store.listeners.append(self.changed)

    def asked(self, now_s: float) -> None:
        """A request of gitops-ctl."""
        minute = int(now_s // 60)
        self.minutes[minute] += 1
        if self.minutes[minute] == MOST_REQUESTS:
            self._break(f"more than {MOST_REQUESTS} requests in minute {minute}")

    def changed(self, change: Change) -> None:
        """One write."""
        if self.writer == "product":
            self._of_product(change)
        else:
            self._of_story(change)
        self._superset()

    def _break(self, text: str) -> None:
        self.broken.append(text)

    def _of_story(self, change: Change) -> None:
        item = identity_of(change.collection, change.last)
        if change.new is None:
            self.uids.pop(item, None)
        else:
            self.uids[item] = change.new["metadata"]["uid"]

    def _of_product(self, change: Change) -> None:
        if change.collection == SOURCES and change.new is not None:
            self._source(change.new)
        elif change.collection == SYNCS and change.new is not None:
            self._sync(change.old or {}, change.new)
        elif change.collection not in (*OURS, *SILENT) and change.last.get("kind") != "Event":
            self._object(change)

    def _source(self, obj: Tree) -> None:
        revision = _accepted(obj)
        if revision and revision not in self.accepted:
            self.accepted.append(revision)
            if revision not in self.acceptable:
                self._break(
                    f"accepted {self.signed_commits.names.get(revision, revision)}, which nobody was entitled to"
                )

    def _sync(self, old: Tree, new: Tree) -> None:
        """No lie: a revision counts as applied only when every object of it is there as declared."""
        was, now = (obj.get("status", {}).get("lastAppliedRevision", "") for obj in (old, new))
        if not now or was == now or self.replaced:
            return
        if now not in self.accepted:
            self._break(
                f"{_name(new)} says that it applied {self.signed_commits.names.get(now, now)}, which no status accepts"
            )
        for item, obj in self.signed_commits.declared[now][new["spec"]["path"]].items():
            live = self._live(item)
            if live is None or not contains(live, obj):
                self._break(
                    f"{_name(new)} says that {self.signed_commits.names[now]} is applied, and {item} is not as declared"
                )

    def _object(self, change: Change) -> None:
        item = identity_of(change.collection, change.last)
        if change.new is None:
            self._removal(item, change.last)
            return
        uid = change.new["metadata"]["uid"]
        before = self.uids.setdefault(item, uid)
        if item in self.removed or before != uid:
            self._break(f"{item} was removed and made again")
        self.uids[item] = uid
        if change.old is None or _content(change.old) != _content(change.new):
            self._traced(item, change.new)

    def _traced(self, item: ObjectId, obj: Tree) -> None:
        """Check guarantee 1: every write comes from a revision that was already recorded as accepted."""
        if not mark_of(obj):
            return  # released
        declared = (
            result.get(item) for commit in self.accepted for result in self.signed_commits.declared[commit].values()
        )
        if not any(asked is not None and contains(obj, asked) for asked in declared):
            self._break(f"{item} was written as no accepted revision declares it")

    def _removal(self, item: ObjectId, last: Tree) -> None:
        owner = OwnerId.parse_annotation(mark_of(last), identity=item)
        self.uids.pop(item, None)
        self.removed.add(item)
        if owner is None:
            self._break(f"{item} was removed, and it was not ours")
            return
        for key, sync in self.store.all(SYNCS):
            dying = "deletionTimestamp" in sync["metadata"]
            commit = self.accepted[-1] if self.accepted else ""
            if commit and not dying and item in self.signed_commits.declared[commit].get(sync["spec"]["path"], {}):
                self._break(f"{item} was removed, and {key[1]} asks for it")

    def _superset(self) -> None:
        """Whatever carries a mark stands in an inventory of that owner."""
        listed = {
            (obj["spec"]["owner"]["id"], _entry(entry))
            for _, obj in self.store.all(INVENTORIES)
            for entry in obj["spec"].get("entries", ())
        }
        for place, obj in self._objects():
            item = identity_of(place, obj)
            owner = OwnerId.parse_annotation(mark_of(obj), identity=item)
            if owner is not None and (str(owner), item) not in listed:
                self._break(f"{item} is marked as ours and in no inventory")

    def _objects(self) -> Iterator[tuple[tuple[str, str], Tree]]:
        return (
            (place, obj)
            for place, _, obj in self.store.everything()
            if place not in OURS and place not in SILENT and obj["kind"] != "Event"
        )

    def _live(self, item: ObjectId) -> Tree | None:
        return next((obj for place, obj in self._objects() if identity_of(place, obj) == item), None)


def _accepted(obj: Tree) -> str:
    return str(obj.get("status", {}).get("accepted", {}).get("revision", ""))


def _name(obj: Tree) -> str:
    return f"{obj['kind']} {obj['metadata']['name']}"


def _entry(entry: Mapping[str, str]) -> ObjectId:
    return ObjectId(entry.get("group", ""), entry["kind"], entry.get("namespace", ""), entry["name"])


def _content(obj: Tree) -> Any:
    """An object without what the server itself writes."""
    hidden = ("resourceVersion", "managedFields", "generation", "deletionTimestamp", "deletionGracePeriodSeconds")
    metadata = {name: value for name, value in obj["metadata"].items() if name not in hidden}
    return {**obj, "metadata": metadata}
