"""Which writes a Sync holds, and for how long."""

from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.names import ANNOTATION_PAUSES
from gitops_ctl.api.write_holds import Pause, SyncHolds, parse_owning_sync, parse_pauses
from gitops_ctl.core.ids import NamespacedName
from tests.support.api.documents import a_sync
from tests.support.api.write_holds import a_paused_sync

NOW = datetime(2026, 12, 1, tzinfo=UTC)
TARGETS = [NamespacedName("net", "a"), NamespacedName("net", "b"), NamespacedName("lab", "a")]


def list_held(sync, now=NOW):
    return [str(target) for target in TARGETS if SyncHolds.from_sync(sync).find(target, now)]


@pytest.mark.parametrize(
    ("members", "held"),
    [
        ({}, ["net/a", "net/b", "lab/a"]),
        ({"namespace": "net"}, ["net/a", "net/b"]),
        ({"namespace": "net", "names": frozenset("a")}, ["net/a"]),
        ({"namespace": "net", "resumed": frozenset("a")}, ["net/b"]),
    ],
)
def test_a_pause_covers_what_it_names_until_it_ends(members, held):
    pause = Pause(by="oncall", until=NOW + timedelta(hours=4), **members)
    sync = a_paused_sync(pause)
    assert (parse_pauses(sync), list_held(sync), list_held(sync, pause.until)) == ((pause,), held, [])


def test_only_a_pause_that_names_the_former_name_holds_a_renamed_device():
    def find(**members):
        sync = a_paused_sync(Pause(by="oncall", **members))
        return SyncHolds.from_sync(sync).find(NamespacedName("net", "new"), NOW, "old")

    assert "`gitops-ctl resume old -n net`" in find(namespace="net", names=frozenset({"old"})).message
    assert find(namespace="lab", names=frozenset({"old"})) is None
    assert find(namespace="net", resumed=frozenset({"new"})) is None


def test_a_suspended_sync_holds_everything_and_an_ordinary_one_nothing():
    assert SyncHolds.from_sync(a_sync(suspend=True)).find(TARGETS[0], NOW).reason == "Suspended"
    assert (len(list_held(a_sync(suspend=True))), list_held(a_sync()), list_held({})) == (3, [], [])


@pytest.mark.parametrize("text", ["yes", "{}", '[{"names": ["a"]}]', '[{"by": "a", "until": "2020-01-01T00:00:00"}]'])
def test_an_annotation_that_cannot_be_read_holds_everything(text):
    assert len(list_held({"metadata": {"annotations": {ANNOTATION_PAUSES: text}}})) == len(TARGETS)


@pytest.mark.parametrize(
    ("owner_id", "sync"),
    [
        ("uid/net/source/main:cisco.vk/CiscoDevice:net/a", NamespacedName("net", "main")),
        ("", None),
        ("uid/net/source/main?watch=1:a/b:c/d", None),
        ("uid/../source/main:a/b:c/d", None),
    ],
)
def test_only_a_well_formed_owner_names_a_sync(owner_id, sync):
    assert parse_owning_sync(owner_id) == sync
