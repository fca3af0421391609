"""Deduplication, rate limits, retries and reloads, on a clock that the test moves."""

import asyncio
from itertools import pairwise

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TransientError
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.notify.notifier import RELOAD_S, REPEAT_S, Notifier
from gitops_ctl.notify.outbox import BURST, INTERVAL_S, MAX_AGE_S, MAX_QUEUED, MAX_RETRY_S, NotifyDependencies
from gitops_ctl.notify.trouble.model import SERVER, Trouble, TroubleReason
from tests.support.clocks import SteppedClock
from tests.support.notify.endpoints import write_settings
from tests.support.notify.judged import judge_change

pytestmark = pytest.mark.ci


class Harness:
    """A notifier whose endpoints behave as their URL says."""

    def __init__(self, path):
        self.path, self.clock, self.metrics = path, SteppedClock(), Metrics()
        self.attempts, self.delivered, self.events = [], {}, []

    def start(self, *endpoints):
        if endpoints:
            write_settings(self.path, *endpoints)
        deps = NotifyDependencies(
            self.clock, self.send, lambda *event: self.events.append(event), self.metrics.notifications
        )
        self.notifier = Notifier(self.path, deps)
        self.task = asyncio.create_task(self.notifier.run())

    async def send(self, endpoint, notifications, cluster):
        self.attempts.append((self.clock.now_s, [item.id for item in notifications]))
        if endpoint.chat == "slow":
            await asyncio.Event().wait()
        if endpoint.chat == "bug":
            raise KeyError
        if endpoint.chat != "ok" or any(item.subject.key.name == "refused" for item in notifications):
            wait_s = 42 if endpoint.chat == "busy" else None
            raise TransientError("no connection", code=ErrorCode.NOTIFICATION_FAILED, retry_after_s=wait_s)
        self.delivered.setdefault(endpoint.name, []).extend(item.subject.key.name for item in notifications)

    def drift(self, name, namespace="team-a"):
        self.notifier.observe_change(*judge_change("Drifted", "DriftDetected", name=name, namespace=namespace))

    def read(self, name, receiver="chat"):
        return self.metrics.registry.get_sample_value(f"gitops_ctl_{name}", {"receiver": receiver} if receiver else {})


def endpoint(behaviour, name="chat", **more):
    return {"name": name, "chat": behaviour, **more}


@pytest.fixture
async def harness(tmp_path):
    made = Harness(tmp_path / "endpoints.yaml")
    yield made
    assert not made.task.done()
    made.task.cancel()
    await asyncio.gather(made.task, return_exceptions=True)


async def test_a_problem_that_flaps_is_sent_once_an_hour(harness):
    harness.start(endpoint("ok"))
    for _ in range(4):
        harness.drift("a")
        await harness.clock.advance(REPEAT_S / 4)
    assert harness.delivered == {"chat": ["a"]}
    harness.drift("a")
    await harness.clock.advance(1)
    assert harness.delivered == {"chat": ["a", "a"]}


async def test_a_flood_is_merged_into_few_messages_and_nothing_is_lost(harness):
    harness.start(endpoint("ok"))
    names = [f"switch-{number}" for number in range(600)]
    for name in names:
        harness.drift(name)
        await harness.clock.advance(0.1, settle=3)
    assert len(harness.attempts) <= BURST + 60 / INTERVAL_S
    await harness.clock.advance(INTERVAL_S)
    assert harness.delivered == {"chat": names}
    assert harness.read("notifications_delivered_total") == 600


async def test_filters_select_by_topic_and_namespace(harness):
    harness.start(endpoint("ok", "pager", topics=["RolloutFailed"]), endpoint("ok", "b", namespaces=["team-b"]))
    harness.drift("a")
    harness.drift("b", namespace="team-b")
    await harness.clock.advance(1)
    assert harness.delivered == {"b": ["b"]}


@pytest.mark.parametrize("behaviour", ["slow", "dead", "bug"])
async def test_a_broken_endpoint_holds_up_no_other_and_its_queue_is_bounded(harness, behaviour):
    harness.start(endpoint(behaviour, "broken"), endpoint("ok"))
    for number in range(MAX_QUEUED + 5):
        harness.drift(f"switch-{number}")
        if number % 100 == 0:
            await harness.clock.advance(INTERVAL_S)
    await harness.clock.advance(INTERVAL_S)
    assert len(harness.delivered["chat"]) == MAX_QUEUED + 5
    assert harness.read("notifications_queued", "broken") == MAX_QUEUED
    assert harness.read("notifications_dropped_total", "broken") == 5


async def test_a_dead_endpoint_is_retried_with_backoff_reported_once_and_given_up_after_an_hour(harness):
    harness.start(endpoint("dead"))
    harness.drift("a")
    await harness.clock.advance(MAX_AGE_S + MAX_RETRY_S)
    times = [at for at, _ in harness.attempts]
    assert [later - at for at, later in pairwise(times[:9])] == [5, 10, 20, 40, 80, 160, 300, 300]
    assert len({ids[0] for _, ids in harness.attempts}) == 1
    assert [(obj["metadata"]["name"], kind, reason) for obj, kind, reason, _ in harness.events] == [
        ("a", "Warning", "NotificationFailed")
    ]
    assert harness.read("notification_failures_total") == len(times)
    assert (harness.read("notification_endpoint_up"), harness.read("notifications_dropped_total")) == (0, 1)


async def test_a_failure_that_an_endpoint_never_accepts_blocks_no_other(harness):
    harness.start(endpoint("ok"))
    for name in ("a", "refused", "b", "c"):
        harness.notifier.observe_change(*judge_change("Failed", "EditRefused", name=name))
    await harness.clock.advance(2 * MAX_AGE_S)
    assert (harness.delivered, harness.read("notifications_queued")) == ({"chat": ["a", "b", "c"]}, 1)


async def test_retry_after_is_honoured(harness):
    harness.start(endpoint("busy"))
    harness.drift("a")
    await harness.clock.advance(43)
    assert harness.attempts[1][0] - harness.attempts[0][0] == 42


async def test_a_corrected_url_gets_what_is_waiting_and_a_removed_endpoint_leaves_no_series(harness):
    harness.start(endpoint("dead"), endpoint("dead", "old"))
    harness.drift("a")
    await harness.clock.advance(1)
    write_settings(harness.path, endpoint("ok"))
    await harness.clock.advance(2 * RELOAD_S)
    attempts = len(harness.attempts)
    await harness.clock.advance(MAX_RETRY_S)
    assert (harness.delivered, len(harness.attempts)) == ({"chat": ["a"]}, attempts)
    assert (harness.read("notification_endpoint_up"), harness.read("notification_endpoint_up", "old")) == (1, None)


async def test_unusable_settings_are_reported_and_the_last_valid_ones_stay(harness):
    harness.start()
    assert harness.read("notification_settings_invalid", "") == 1
    write_settings(harness.path, endpoint("ok"))
    await harness.clock.advance(RELOAD_S)
    assert harness.read("notification_settings_invalid", "") == 0
    harness.path.write_text("endpoints: 3")
    await harness.clock.advance(RELOAD_S)
    harness.drift("a")
    await harness.clock.advance(1)
    assert (harness.read("notification_settings_invalid", ""), harness.delivered) == (1, {"chat": ["a"]})


@pytest.mark.parametrize("retries", [4, 5])
async def test_the_end_of_trouble_stays_behind_its_start_however_long_an_endpoint_is_down(harness, retries):
    harness.start(endpoint("dead"))
    harness.notifier.observe_trouble("people", [Trouble(TroubleReason.EXPIRING, SERVER, "soon", "renew it")])
    harness.notifier.observe_trouble("people", [])
    await harness.clock.advance(MAX_AGE_S + retries * MAX_RETRY_S)
    write_settings(harness.path, endpoint("ok"))
    await harness.clock.advance(2 * MAX_RETRY_S)

    start, end = harness.attempts[0][1]
    assert [ids for _, ids in harness.attempts[-2:]] == [[start], [end]]
    assert len(harness.delivered["chat"]) == 2


async def test_a_chat_gets_no_more_trouble_in_a_message_than_that_lists(harness):
    harness.start(endpoint("ok"))
    harness.drift("a")
    found = [Trouble(TroubleReason.EXPIRING, SERVER, "soon", "renew it", group) for group in "abcdefg"]
    harness.notifier.observe_trouble("people", found)
    await harness.clock.advance(INTERVAL_S)
    assert [len(ids) for _, ids in harness.attempts] == [1, 5, 2]
