"""The progress of a long comparison with a controller, which lets it resume after an interruption.

It is stored as one packed string in `status.checkpoint`, and holds no values. An adapter reads an entry again before it
writes it, so no request is built from what an earlier process read.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple

import msgspec

from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.kube.packed_field import pack_record, unpack_record
from gitops_ctl.network_controllers.adapters.model import EntryKind, Key, LeafPath, Observed
from gitops_ctl.network_controllers.worker.plan.diff import list_changed_leaves
from gitops_ctl.network_controllers.worker.plan.journal import hash_text
from gitops_ctl.network_controllers.worker.plan.model import DesiredState

MAX_IDLE_S: Final = 4200.0
"""After this time without progress a comparison starts again. It exceeds the longest pause that is honored."""
_DIFFERENT: Final = object()
_MISSING: Final = ("",)


class _Result(NamedTuple):
    changed: tuple[str, ...]
    hidden: tuple[LeafPath, ...]


class _Record(msgspec.Struct):
    """The stored form of a checkpoint.

    `results` has one item for each entry in sorted order, which compresses far better than their names.
    """

    intent: str
    request: str
    read_s: float
    results: list[_Result | None]


@dataclass(slots=True)
class Checkpoint:
    """What a comparison has read so far.

    Attributes:
        request: the `requested-at` annotation when it started.
        read_s: the Unix time of its last read.
    """

    desired: DesiredState
    request: str = ""
    read_s: float = 0.0
    results: dict[Key, _Result] = field(default_factory=dict)

    def add(self, kind: EntryKind, key: Key, observed: Observed | None, now_s: float) -> None:
        declared = self.desired.entries[key].values
        changed = list_changed_leaves(kind, declared, observed.values) if observed else _MISSING
        self.results[key] = _Result(changed, observed.hidden if observed else ())
        self.read_s = now_s

    def forget(self, keys: Iterable[Key]) -> None:
        """Drop the results of these entries, so that they are read again after a write."""
        for key in keys:
            self.results.pop(key, None)

    def complete(self, observed: Mapping[Key, Observed]) -> Mapping[Key, Observed]:
        """Return `observed` plus a placeholder for each existing entry that only an earlier pass has read.

        The placeholder differs from the document in the same leaves as the real object did.
        """
        earlier = {}
        for key in self.results.keys() - observed.keys():
            values = self.desired.entries[key].values
            changed, hidden = self.results[key]
            if changed == _MISSING:
                continue
            for pointer in changed:
                values = _mark_leaf(values, parse_pointer(pointer))
            earlier[key] = Observed("", values, hidden=hidden)
        return {**observed, **earlier} if earlier else observed

    def encode(self) -> str:
        """Return the packed string for `status.checkpoint`; empty if nothing has been read."""
        if not self.results:
            return ""
        results = [self.results.get(key) for key in sorted(self.desired.entries)]
        return pack_record(_Record(_identify(self.desired), self.request, self.read_s, results))


def resume_checkpoint(text: str, desired: DesiredState, request: str, now_s: float) -> Checkpoint:
    """Decode `text`, the value of `status.checkpoint`, to resume a comparison.

    Return a new checkpoint for the reconcile request `request` if `text` is empty, damaged, too old or for another
    desired state.
    """
    record = unpack_record(text, _Record) if text else None
    if record is None or record.intent != _identify(desired) or abs(now_s - record.read_s) > MAX_IDLE_S:
        return Checkpoint(desired, request)
    results = {key: result for key, result in zip(sorted(desired.entries), record.results, strict=False) if result}
    return Checkpoint(desired, record.request, record.read_s, results)


def _identify(desired: DesiredState) -> str:
    """Return a hash of the revision and the entry keys, which ties a checkpoint to its desired state.

    The keys count because another version of an adapter may find other entries in the same document.
    """
    return hash_text("\n".join((desired.revision, *map(str, sorted(desired.entries)))), 9)


def _mark_leaf(node: Any, path: tuple[str, ...]) -> Any:
    if not path:
        return _DIFFERENT
    if isinstance(node, Mapping):
        return {**node, path[0]: _mark_leaf(node[path[0]], path[1:])}
    return [_mark_leaf(item, path[1:]) if str(index) == path[0] else item for index, item in enumerate(node)]
