"""Informer recovery: both forms of 410, deletions during a gap, backoff, 403, removed kinds and suspect lists."""

import asyncio
from collections.abc import AsyncIterator
from itertools import accumulate
from typing import Any

import pytest

from gitops_ctl.kube.runtime.informer import InformerState
from tests.support.clocks import JumpingClock
from tests.support.kube.informer import PATH, a_list, an_object, bookmark, event, expired, watching
from tests.support.kube.server import KubeServer, reply, status_object, stream
from tests.support.waiting import until

pytestmark = pytest.mark.ci

WATCH = "WATCH GET"


@pytest.fixture
async def server() -> AsyncIterator[KubeServer]:
    async with KubeServer() as running:
        yield running


@pytest.fixture
def hold() -> asyncio.Event:
    return asyncio.Event()


def rounds_in_a_minute(clock: JumpingClock) -> int:
    """Attempts in the first minute, when only back-off takes time."""
    return 1 + sum(1 for after_s in accumulate(clock.slept) if after_s <= 60)


async def test_a_list_and_its_watch_make_one_cache(server: KubeServer, hold: asyncio.Event) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"), an_object("b"))))
    events = [
        event("ADDED", an_object("c", version="11")),
        event("MODIFIED", an_object("a", version="12", value="new")),
        event("DELETED", an_object("b", version="13")),
    ]
    server.on(WATCH, PATH, stream(*events, hold=hold))
    async with watching(server) as result:
        await until(lambda: result.names == {"a", "c"}, timeout_s=10)
    assert result.changes == [("added", "a"), ("added", "b"), ("added", "c"), ("modified", "a"), ("deleted", "b")]
    query = next(seen.query for seen in server.requests if "watch" in seen.query)
    assert query["resourceVersion"] == "10"
    assert query["allowWatchBookmarks"] == "true"
    assert 300 <= int(query["timeoutSeconds"]) <= 540


@pytest.mark.parametrize(
    "form",
    [stream(expired()), reply(410, status_object(410, "Expired"))],
    ids=["event", "status"],
)
async def test_H09_objects_deleted_during_a_gap_are_reported_deleted(
    server: KubeServer, hold: asyncio.Event, form: Any
) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"), an_object("b"))), reply(200, a_list(an_object("a"))))
    server.on(WATCH, PATH, form, stream(hold=hold))
    async with watching(server) as result:
        await until(lambda: result.names == {"a"}, timeout_s=10)
    assert result.changes == [("added", "a"), ("added", "b"), ("deleted", "b")]
    assert server.count("GET", PATH) == 2


async def test_H09_an_object_made_again_during_a_gap_is_a_delete_and_an_add(
    server: KubeServer, hold: asyncio.Event
) -> None:
    again = an_object("a", uid="second", version="20")
    server.on("GET", PATH, reply(200, a_list(an_object("a"))), reply(200, a_list(again)))
    server.on(WATCH, PATH, stream(expired()), stream(hold=hold))
    async with watching(server) as result:
        await until(lambda: len(result.changes) == 3, timeout_s=10)
    assert result.changes == [("added", "a"), ("deleted", "a"), ("added", "a")]


@pytest.mark.parametrize(
    "form",
    [stream(expired()), reply(410, status_object(410)), stream(bookmark("11"), expired())],
    ids=["event", "status", "after a bookmark"],
)
async def test_H09_a_server_that_answers_410_for_ever_is_not_stormed(server: KubeServer, form: Any) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"))))
    server.on(WATCH, PATH, form)
    async with watching(server) as result:
        await until(lambda: sum(result.clock.slept) > 60, timeout_s=10)
    assert all(delay_s >= 0.79 for delay_s in result.clock.slept)
    assert result.changes == [("added", "a")]


async def test_H09_a_410_that_stays_slows_the_relists_down(server: KubeServer) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"))))
    server.on(WATCH, PATH, stream(expired()))
    async with watching(server) as result:
        await until(lambda: sum(result.clock.slept) > 60, timeout_s=10)
    assert 3 <= rounds_in_a_minute(result.clock) <= 10


@pytest.mark.parametrize("form", [stream(), stream(cut=True)], ids=["end", "cut"])
async def test_H09_a_stream_that_is_closed_at_once_costs_at_most_ten_requests_in_a_minute(
    server: KubeServer, form: Any
) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"))))
    server.on(WATCH, PATH, form)
    async with watching(server) as result:
        await until(lambda: sum(result.clock.slept) > 60, timeout_s=10)
        assert result.informer.usable
    assert server.count("GET", PATH) == 1
    assert 1 + rounds_in_a_minute(result.clock) <= 10


@pytest.mark.parametrize("cut", [False, True], ids=["end", "cut"])
async def test_H09_a_healthy_stream_that_ends_is_resumed_at_once_from_the_last_version(
    server: KubeServer, hold: asyncio.Event, *, cut: bool
) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"))))
    server.on(
        WATCH, PATH, stream(event("ADDED", an_object("b", version="11")), bookmark("17"), cut=cut), stream(hold=hold)
    )
    async with watching(server) as result:
        await until(lambda: server.count("GET", PATH, watch=True) == 2, timeout_s=10)
    assert [seen.query["resourceVersion"] for seen in server.requests if "watch" in seen.query] == ["10", "17"]
    assert result.clock.slept == []
    assert server.count("GET", PATH) == 1


@pytest.mark.parametrize(("status", "names"), [(503, {"restored"}), (502, {"restored"}), (429, {"a"})])
async def test_H17_a_server_that_was_away_is_listed_again_and_one_that_was_busy_is_not(
    server: KubeServer, hold: asyncio.Event, status: int, names: set[str]
) -> None:
    """A restored store whose versions have caught up with ours is neither silent nor does it answer 410."""
    server.on("GET", PATH, reply(200, a_list(an_object("a"))), reply(200, a_list(an_object("restored"))))
    caught_up = stream(event("ADDED", an_object("later", version="11")), hold=hold)
    server.on(WATCH, PATH, reply(status, status_object(status, "")), caught_up)
    async with watching(server) as result:
        await until(lambda: "later" in result.names, timeout_s=10)
    assert result.names == {*names, "later"}


async def test_H09_events_that_come_again_after_a_resume_reach_no_handler_twice(
    server: KubeServer, hold: asyncio.Event
) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"))))
    added = event("ADDED", an_object("b", version="11"))
    server.on(WATCH, PATH, stream(added), stream(added, bookmark("12"), hold=hold))
    async with watching(server) as result:
        await until(
            lambda: server.count("GET", PATH, watch=True) == 2 and result.informer.health.failures == 0, timeout_s=10
        )
        await until(lambda: result.names == {"a", "b"}, timeout_s=10)
    assert result.changes == [("added", "a"), ("added", "b")]


async def test_H09_a_late_delete_of_a_former_bearer_of_the_name_removes_nothing(
    server: KubeServer, hold: asyncio.Event
) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a", uid="second"))))
    late = event("DELETED", an_object("a", uid="first", version="11"))
    server.on(WATCH, PATH, stream(late, event("ADDED", an_object("b", version="12")), hold=hold))
    async with watching(server) as result:
        await until(lambda: "b" in result.names, timeout_s=10)
    assert result.names == {"a", "b"}


async def test_H09_a_cut_off_last_line_is_dropped_and_comes_again(server: KubeServer, hold: asyncio.Event) -> None:
    server.on("GET", PATH, reply(200, a_list()))
    half = b'{"type":"ADDED","object":{"metadata":{"name":"x"'
    server.on(WATCH, PATH, stream(bookmark("11"), half, cut=True), stream(event("ADDED", an_object("x")), hold=hold))
    async with watching(server) as result:
        await until(lambda: result.names == {"x"}, timeout_s=10)
    assert [seen.query["resourceVersion"] for seen in server.requests if "watch" in seen.query][-1] == "11"


async def test_a_line_of_two_megabytes_is_one_event(server: KubeServer, hold: asyncio.Event) -> None:
    server.on("GET", PATH, reply(200, a_list()))
    server.on(WATCH, PATH, stream(event("ADDED", an_object("big", value="x" * 2_000_000)), hold=hold))
    async with watching(server) as result:
        await until(lambda: result.names == {"big"}, timeout_s=10)
        assert [len(value) for _, value in result.informer.cache.items()] == [2_000_000]


async def test_403_is_asked_for_slowly_and_names_the_missing_right(server: KubeServer) -> None:
    text = 'configmaps is forbidden: User "x" cannot list resource "configmaps" in API group "" at the cluster scope'
    server.on("GET", PATH, reply(403, status_object(403, "Forbidden", text)))
    async with watching(server) as result:
        await until(lambda: sum(result.clock.slept) > 60, timeout_s=10)
        assert result.informer.health.state is InformerState.FORBIDDEN
        assert 'cannot list resource "configmaps"' in str(result.informer.health.error)
        assert result.informer.settled.is_set()
        assert not result.informer.usable
    assert rounds_in_a_minute(result.clock) <= 10


async def test_H18_a_kind_that_disappears_is_parked_and_its_objects_are_not_evaluated_missing(
    server: KubeServer, hold: asyncio.Event
) -> None:
    gone = reply(404, "404 page not found")
    server.on("GET", PATH, reply(200, a_list(an_object("a"))), gone, gone, reply(200, a_list(an_object("b"))))
    server.on(WATCH, PATH, stream(bookmark("11")), gone, stream(hold=hold))
    states: list[tuple[InformerState, bool, set[str]]] = []
    async with watching(server) as result:
        original = result.clock.sleep

        async def sleep(seconds: float) -> None:
            states.append((result.informer.health.state, result.informer.usable, result.names))
            await original(seconds)

        result.clock.sleep = sleep  # type: ignore[method-assign]
        await until(lambda: result.names == {"b"}, timeout_s=10)
        assert result.informer.usable
    assert states == [(InformerState.ABSENT, False, {"a"})] * 3
    assert result.clock.slept == [2.5, 5.0, 10.0]
    assert result.changes == [("added", "a"), ("deleted", "a"), ("added", "b")]


async def test_H18_another_kind_goes_on_while_one_is_absent(server: KubeServer, hold: asyncio.Event) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"))))
    server.on(WATCH, PATH, stream(event("ADDED", an_object("b", version="11")), hold=hold))
    async with KubeServer() as without, watching(without) as absent, watching(server) as present:
        await until(lambda: absent.informer.settled.is_set() and present.names == {"a", "b"}, timeout_s=10)
        assert absent.informer.health.state is InformerState.ABSENT
        assert present.informer.usable


async def test_a_list_that_lacks_most_of_the_cache_is_suspect_until_a_second_list_agrees(
    server: KubeServer, hold: asyncio.Event
) -> None:
    full = [an_object(f"o{n}") for n in range(30)]
    server.on("GET", PATH, reply(200, a_list(*full)), reply(200, a_list()), reply(200, a_list(*full)))
    server.on(WATCH, PATH, stream(expired()), stream(hold=hold))
    suspicions: list[bool] = []
    async with watching(server) as result:
        result.informer.add_handler(
            lambda change: suspicions.append(result.informer.suspect) if change.kind == "deleted" else None
        )
        await until(lambda: server.count("GET", PATH) == 3 and result.informer.usable, timeout_s=10)
        assert len(result.names) == 30
    assert suspicions == [True] * 30
    assert result.clock.slept[-1] == 5.0


async def test_a_handler_that_raises_stops_nothing_and_its_key_is_rescued(
    server: KubeServer, hold: asyncio.Event
) -> None:
    server.on("GET", PATH, reply(200, a_list(an_object("a"), an_object("b"))))
    server.on(WATCH, PATH, stream(hold=hold))
    rescued: list[str] = []

    def broken(_: object) -> None:
        raise ValueError

    async with watching(server) as result:
        result.informer.add_handler(broken, on_error=lambda key: rescued.append(key.name))
        await result.informer.synced.wait()
    assert rescued == ["a", "b"]
    assert result.informer.counts["handler_errors"] == 2
    assert result.informer.health.state is InformerState.STOPPED


async def test_an_object_that_cannot_be_taken_hides_its_kind_until_it_is_fixed(
    server: KubeServer, hold: asyncio.Event
) -> None:
    lists = [a_list(an_object("a")), a_list(an_object("a", version="12", value="mended"), version="12")]
    server.on("GET", PATH, *(reply(200, item) for item in lists))
    server.on(WATCH, PATH, stream(event("MODIFIED", an_object("a", version="11", value="odd"))), stream(hold=hold))
    usable_when_lost: list[bool] = []
    async with watching(server, trim=lambda obj: {"": "", "mended": "mended"}[obj["data"]["value"]]) as result:
        result.informer.on_lost = lambda: usable_when_lost.append(result.informer.usable)
        await until(lambda: ("modified", "a") in result.changes and result.informer.usable, timeout_s=10)
    assert usable_when_lost == [False]
