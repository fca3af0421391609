"""One prune from guards to deletion: which sets may be deleted, and how long a permission lasts."""

from collections.abc import Sequence
from typing import Any

from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.sync.desired.order import Deletion
from gitops_ctl.sync.model import InventoryEntry, LiveView
from gitops_ctl.sync.prune.delete import DeletionResult
from gitops_ctl.sync.prune.plan import PruneInputs, PruneSpec
from gitops_ctl.sync.prune.run import PruneResult, RemovalInputs, remove_unlisted
from gitops_ctl.sync.state import SyncState
from tests.support.sync.builders import OWNER

TOTAL = 20


class Watched:
    """A cluster whose kinds all have informers."""

    def is_watched(self, _kind: object) -> bool:
        return True


class Refusing:
    """Stands for an account that may not delete anything."""

    cluster = Watched()

    def __init__(self) -> None:
        self.tried: list[list[str]] = []

    async def delete(self, batch: Sequence[Deletion], result: DeletionResult) -> None:
        self.tried.append([item.entry.id.name for item in batch])
        result.failed |= {item.entry.id: "forbidden" for item in batch}


def entries(*numbers: int) -> list[InventoryEntry]:
    return [InventoryEntry(ObjectId("", "ConfigMap", "lab", f"c{number}"), "v1", f"uid-{number}") for number in numbers]


async def removed(remover: Any, memory: SyncState, *numbers: int) -> PruneResult:
    removal = RemovalInputs(
        PruneInputs(
            OWNER, lambda entry: LiveView(entry.uid, "1", "", OWNER.format_annotation(entry.id)), lambda _item: False
        ),
        remover,
        PruneSpec(enabled=True, allow_empty=True, skipped=frozenset({"InUse"})),
        NamespacedName("lab", "applier"),
        entries={entry.id: entry for entry in entries(*range(TOTAL))},
    )
    return await remove_unlisted(removal, entries(*numbers), sync_state=memory)


async def test_small_sets_that_could_not_go_one_after_another_are_no_permission_for_all_of_them() -> None:
    remover, memory = Refusing(), SyncState(NamespacedName("lab", "site"), "u", None)
    assert (await removed(remover, memory, 0, 1, 2, 3)).blocked == ""
    assert (await removed(remover, memory, 4, 5, 6, 7)).blocked == "", "the first four are in Git again"
    pruned = await removed(remover, memory, *range(8))
    assert "8 of 20 objects" in pruned.blocked
    assert len(remover.tried) == 2


async def test_the_rest_of_a_set_that_passed_the_guards_may_go_without_asking_again() -> None:
    remover, memory = Refusing(), SyncState(NamespacedName("lab", "site"), "u", None)
    memory.permitted = frozenset((entry.id, entry.uid) for entry in entries(*range(12)))
    assert (await removed(remover, memory, *range(10))).blocked == ""
    assert (await removed(remover, memory, *range(8))).blocked == ""
    assert "10 of 20 objects" in (await removed(remover, memory, *range(10))).blocked, "two of them came back meanwhile"


class Unreadable(Refusing):
    """Stands for an account that may not read anything either."""

    async def read(self, unread: Sequence[InventoryEntry], *, denied: dict[ObjectId, str]) -> dict[ObjectId, LiveView]:
        denied |= {entry.id: "forbidden" for entry in unread}
        return {}


async def test_an_unreadable_object_fails_the_prune_only_if_it_was_ever_seen() -> None:
    (created,) = entries(0)
    never_seen = InventoryEntry(ObjectId("", "Service", "lab", "chat"), "v1")
    remover: Any = Unreadable()
    inputs = PruneInputs(OWNER, lambda _entry: None, lambda _item: False)
    removal = RemovalInputs(inputs, remover, PruneSpec(enabled=True), NamespacedName("lab", "applier"))

    memory = SyncState(NamespacedName("lab", "site"), "u", None)
    result = await remove_unlisted(removal, [created, never_seen], sync_state=memory)
    assert (list(result.failed), result.dropped, remover.tried) == ([created.id], (never_seen.id,), [])
