"""The live view of a cluster: informers, and the overlay of our own writes."""

from typing import Any

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.ids import GroupVersionKind, NamespacedName, ObjectId
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.resources import Resource
from gitops_ctl.kube.runtime.cache import CacheChange, CacheEntry
from gitops_ctl.kube.runtime.informer import Informer, InformerHealth, InformerState
from gitops_ctl.sync.live.cluster import WRITE_OVERLAY_S, LiveCluster
from gitops_ctl.sync.model import UNSEEN, LiveView, OwnerId
from tests.support.clocks import JumpingClock
from tests.support.sync.builders import OWNER

KIND = GroupVersionKind("", "v1", "ConfigMap")
ITEM = ObjectId("", "ConfigMap", "lab", "a")
KEY = NamespacedName("lab", "a")


def seen(version: str, *, uid: str = "u") -> LiveView:
    return LiveView(uid, version, f"sha256:{version}", OWNER.format_annotation(ITEM))


class Stage:
    """A cluster with one informer, which the test feeds."""

    def __init__(self) -> None:
        self.clock = JumpingClock()
        client = KubeClient(ClusterConfig("http://127.0.0.1:1"), component="tests", clock=self.clock)
        self.heard: list[tuple[OwnerId, ObjectId]] = []
        self.cluster = LiveCluster(client, on_change=lambda owner, item: self.heard.append((owner, item)))
        self.informer: Informer[LiveView] = Informer(
            client, Resource(KIND, "configmaps", namespaced=True), trim=lambda _: seen("0")
        )
        self.informer.add_handler(lambda change: self.cluster._on_cache_change(KIND.group_kind, change))
        self.cluster._informers[KIND] = self.informer
        self.informer.synced.set()

    def shows(self, value: LiveView | None) -> None:
        old = self.informer.cache.get_entry(KEY)
        new = CacheEntry(value.uid, value.version, value) if value is not None else None
        kind: Any = "deleted" if new is None else "added" if old is None else "modified"
        self.informer._apply_change(CacheChange(kind, KEY, old, new))

    def see(self) -> Any:
        return self.cluster.observe(ITEM, KIND)


def test_H19_a_kind_that_cannot_be_seen_is_never_taken_for_missing() -> None:
    stage = Stage()
    assert stage.see() is None
    stage.informer.synced.clear()
    assert stage.see() is UNSEEN
    assert stage.cluster.observe(ITEM, GroupVersionKind("x.example.net", "v1", "W")) is UNSEEN


def test_H17_after_a_list_that_lost_most_objects_nothing_is_concluded() -> None:
    stage = Stage()
    stage.informer.suspect = True
    assert stage.see() is UNSEEN


def test_S20_our_write_counts_until_the_cache_has_caught_up() -> None:
    stage = Stage()
    stage.shows(seen("5"))
    stage.cluster.record_write(ITEM, seen("7"), uid="u")
    stage.shows(seen("6"))
    assert stage.see().version == "7"
    stage.shows(seen("8"))
    assert stage.see().version == "8"


def test_a_deletion_after_our_write_is_seen_at_once() -> None:
    stage = Stage()
    stage.cluster.record_write(ITEM, seen("7"), uid="u")
    assert stage.see().version == "7"
    stage.shows(seen("7"))
    stage.shows(None)
    assert stage.see() is None


def test_our_delete_counts_until_the_cache_shows_it_or_another_object() -> None:
    stage = Stage()
    stage.shows(seen("5"))
    stage.cluster.record_write(ITEM, None, uid="u")
    assert stage.see() is None
    stage.shows(seen("9", uid="new"))
    assert stage.see().uid == "new"


def test_a_watch_that_is_faster_than_the_answer_to_our_delete_is_believed() -> None:
    stage = Stage()
    stage.shows(seen("5"))
    stage.shows(None)
    stage.cluster.record_deletion(ITEM, KIND, remaining=seen("6"), uid="u")
    assert stage.see() is None


def test_a_write_that_the_cache_never_shows_is_forgotten_in_the_end() -> None:
    stage = Stage()
    stage.cluster.record_write(ITEM, seen("7"), uid="u")
    stage.clock.now_s += WRITE_OVERLAY_S
    assert stage.see() is None


def test_the_owner_hears_of_changes_also_when_its_mark_was_taken_off() -> None:
    stage = Stage()
    stage.shows(seen("5"))
    stage.shows(LiveView("u", "6", "", ""))
    stage.shows(None)
    assert stage.heard == [(OWNER, ITEM), (OWNER, ITEM)]


def test_a_kind_that_may_not_be_watched_is_read_by_name() -> None:
    stage = Stage()
    assert stage.cluster.is_watched(KIND)
    stage.informer.health = type(stage.informer.health)(InformerState.FORBIDDEN)
    assert not stage.cluster.is_watched(KIND)
    assert not stage.cluster.is_watched(GroupVersionKind("", "v1", "Secret"))


def test_a_kind_that_may_not_be_watched_is_reported_to_the_syncs_that_have_it_alone() -> None:
    stage = Stage()
    stage.informer.health = InformerHealth(
        InformerState.FORBIDDEN, BlockedError("may not list configmaps", code=ErrorCode.FORBIDDEN)
    )
    having, other = NamespacedName("lab", "site"), NamespacedName("another-tenant", "site")
    stage.cluster._watched_kinds = {
        having: frozenset({KIND}),
        other: frozenset({GroupVersionKind("", "v1", "Service")}),
    }
    assert stage.cluster.list_watch_errors(having) == {KIND: "forbidden"}
    assert stage.cluster.list_watch_errors(other) == {}
    assert stage.cluster.list_watch_errors(NamespacedName("lab", "new")) == {}


def test_an_object_that_we_created_again_counts_while_the_cache_shows_the_former_one() -> None:
    stage = Stage()
    stage.shows(seen("5"))
    stage.cluster.record_write(ITEM, seen("7", uid="new"), uid="new")
    assert stage.see().uid == "new"
    stage.shows(seen("9", uid="third"))
    assert stage.see().uid == "third"
