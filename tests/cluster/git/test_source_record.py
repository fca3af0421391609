"""A GitSource's durable record, under a concurrent writer and a failing API server."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Conflict, Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.transport import ChildTransport
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.source.dependencies import GitSourceDependencies
from gitops_ctl.git.source.forge_reviews import build_reader_factory
from gitops_ctl.git.source.reconciler import GitSourceReconciler
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.trust.provenance import AcceptedRevisions
from tests.support.cluster.controllers import SOURCE, RunningControllers, config_map, people, running_controllers  # noqa: F401

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


class Stale:
    """A manager whose GitSource cache is frozen until the test advances it."""

    def __init__(self, harness: RunningControllers, tree: Any, *, name: str) -> None:
        self.tree = tree
        self.revisions = AcceptedRevisions()
        self.key = NamespacedName(harness.namespace, SOURCE)
        http = ForgeHttpClient(clock=SystemClock())
        ports = GitSourceDependencies(
            client=harness.admin,
            resource=GIT_SOURCE,
            git=ChildTransport(),
            clones=CloneCache(harness.cache.with_name(name)),
            revisions=self.revisions,
            events=EventRecorder(harness.admin, instance=name),
            clock=SystemClock(),
            random=lambda: 0.5,
            require_leader=lambda: None,
            reviews=build_reader_factory(harness.admin, http=http, clock=SystemClock()),
            http=http,
            apps=GithubAppTokens(http, SystemClock()),
        )
        self.controller = GitSourceReconciler(
            ports, lookup=lambda _key: self.tree, sources=lambda: (), documents=DocumentCache(), allow_file=True
        )

    async def look(self) -> None:
        self.controller.request_poll(self.key)
        await self.controller.reconcile(self.key)

    @property
    def handed_over(self) -> str:
        result = self.revisions.get(self.key)
        return result.commit if result is not None else ""


@asynccontextmanager
async def unreachable_once(harness: RunningControllers) -> AsyncIterator[list[str]]:
    """The next status write of the product's manager fails."""
    exchange: Any = harness.manager._transport
    send, failed = exchange.perform, []

    async def perform(call: Any) -> bytes:
        if "/gitsources/" in call.path and call.verb == "apply" and not failed:
            failed.append(call.path)
            raise Unavailable("planted", subject=call.subject)
        response: bytes = await send(call)
        return response

    exchange.perform = perform
    try:
        yield failed
    finally:
        exchange.perform = send


async def test_H13_a_manager_that_read_an_older_record_cannot_put_it_back(harness: RunningControllers) -> None:
    older: Any = await harness.admin.get(harness.source_path)
    first = harness.commit({"site/base.yaml": config_map("base", "2")})
    second = harness.push({"site/base.yaml": config_map("base", "3")})
    await harness.until_applied(second)
    await harness.kill()
    harness.repo.git("reset", "--quiet", "--hard", first)
    stale = Stale(harness, older, name="stale")
    with pytest.raises(Conflict):
        await stale.look()
    assert await harness.accepted() == second
    assert stale.handed_over == "", "nothing is applied from what could not be recorded"

    stale.tree = await harness.admin.get(harness.source_path)
    await stale.look()
    assert await harness.accepted() == second
    assert (await harness.condition())["reason"] == "HistoryRewritten"
    assert stale.handed_over in ("", second)


async def test_H13_a_manager_that_worked_before_takes_over_what_another_recorded_meanwhile(
    harness: RunningControllers,
) -> None:
    early = Stale(harness, await harness.admin.get(harness.source_path), name="early")
    await early.look()
    assert early.handed_over == harness.root
    first = harness.commit({"site/base.yaml": config_map("base", "2")})
    second = harness.push({"site/base.yaml": config_map("base", "3")})
    await harness.until_applied(second)
    await harness.kill()
    harness.repo.git("reset", "--quiet", "--hard", first)
    early.tree = await harness.admin.get(harness.source_path)
    await early.look()
    assert await harness.accepted() == second, "its own memory of the root does not count"


async def test_its_own_last_write_is_known_before_the_cache_shows_it(harness: RunningControllers) -> None:
    tree = await harness.admin.get(harness.source_path)
    await harness.kill()
    alone = Stale(harness, tree, name="alone")
    for value in ("2", "3", "4"):
        commit = harness.commit({"site/base.yaml": config_map("base", value)})
        await alone.look()
        assert await harness.accepted() == commit
        assert alone.handed_over == commit


async def test_a_record_that_could_not_be_written_is_not_handed_over_and_the_poll_is_made_again(
    harness: RunningControllers,
) -> None:
    async with unreachable_once(harness) as failed:
        commit = harness.push({"site/base.yaml": config_map("base", "2")})
        await harness.until_applied(commit)
        assert failed
    assert await harness.accepted() == commit
