"""A second replica reads the revisions that the holder of a GitSource accepts, as the fleet-wide controllers need."""

import asyncio
import shutil
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.app.controllers import build_controllers
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.source.follower import FollowerHooks, SourceFollower
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import run_informers
from gitops_ctl.trust.attribution.declared import DeclarationReader, GitDeclaration
from gitops_ctl.trust.provenance import AcceptedRevisions
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    PLATFORM,
    SOURCE,
    RunningControllers,
    config_map,
    people,
    policy_text,
    running_controllers,
)
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


@dataclass
class OtherReplica:
    client: KubeClient
    source: NamespacedName
    follower: SourceFollower
    revisions: AcceptedRevisions
    reader: DeclarationReader
    events: EventRecorder
    authorizing: list[str] = field(default_factory=list)
    """At each notification, the commit that could authorize something; empty for none."""

    async def read(self) -> GitDeclaration:
        return await self.reader.read(
            await self.client.get(f"/api/v1/namespaces/{self.source.namespace}/configmaps/base")
        )

    def record(self, source: NamespacedName) -> None:
        revision = self.revisions.get(source) if self.revisions.request_current(source) else None
        self.authorizing.append(revision.commit if revision is not None and revision.effects_allowed else "")


@pytest.fixture
async def other_replica(harness: RunningControllers, tmp_path: Path) -> AsyncIterator[OtherReplica]:
    assert harness.connect is not None
    client = await harness.connect(None)
    events = EventRecorder(client, instance="other")
    controllers = build_controllers(
        client,
        cache=tmp_path / "other",
        events=events,
        require_leader=lambda: None,
        allow_file=True,
        namespace=harness.namespace,
    )
    hooks = FollowerHooks(lambda _: False, lambda _: False, lambda _: None, lambda _: None)
    follower, shared = controllers.sources.build_follower(hooks), controllers.rendering.deps
    shared.revisions.set_current_check(follower.pin)
    reader = DeclarationReader(client, revisions=shared.revisions, read=shared.reader)
    replica = OtherReplica(
        client, NamespacedName(harness.namespace, SOURCE), follower, shared.revisions, reader, events
    )
    shared.revisions.subscribe(replica.record)
    async with run_informers(controllers.sources.informer):
        running = asyncio.create_task(follower.run())
        yield replica
        follower.stop()
        await running


async def test_only_the_commit_in_the_status_authorizes_and_never_an_older_one(harness, other_replica):
    harness.commit({"site/base.yaml": config_map("base", "not polled yet")})
    assert not (await other_replica.read()).is_known
    await until(lambda: other_replica.authorizing)
    assert (await other_replica.read()).document.tree["data"] == {"value": "1"}

    commit = harness.push({"site/base.yaml": config_map("base", "2")})
    await until(lambda: commit in other_replica.authorizing)
    assert other_replica.authorizing == [harness.root, "", commit]
    assert (await other_replica.read()).document.tree["data"] == {"value": "2"}
    held = harness.rooms.rendering.deps.revisions.get(other_replica.source)
    assert other_replica.revisions.get(other_replica.source).provenance == held.provenance
    assert {verb for verb, _ in other_replica.client.calls} == {"get", "list", "watch"}


async def test_a_revision_that_its_holder_rejects_afterwards_authorizes_nothing(harness, other_replica):
    commit = harness.push({"site/base.yaml": config_map("base", "2")})
    await harness.until_applied(commit)
    await other_replica.read()
    await until(lambda: commit in other_replica.authorizing)
    revoked = [{"fingerprint": harness.keys[PLATFORM].fingerprint, "from": "2026-01-01T00:00:00Z"}]
    harness.push({POLICY_PATH: policy_text(harness.keys, revoked=revoked)}, by=ADMIN)
    await harness.until_reason("SourceNotAccepted", sync="site")
    await until(lambda: len(other_replica.authorizing) > 1 and other_replica.follower.is_read(other_replica.source))
    declaration = await other_replica.read()
    assert (declaration.is_known, declaration.document, other_replica.authorizing[-1]) == (True, None, "")


async def test_a_commit_that_cannot_be_fetched_is_reported_and_authorizes_nothing(harness, other_replica):
    shutil.rmtree(harness.repo.git_dir)
    harness.repo = type(harness.repo)(harness.repo.path)
    harness.commit(by=ADMIN, message="another history")
    await other_replica.read()
    await until(lambda: other_replica.follower.is_read(other_replica.source))
    assert not (await other_replica.read()).is_known
    await other_replica.events.flush()
    events = await harness.admin.list_all(f"/apis/events.k8s.io/v1/namespaces/{harness.namespace}/events")
    assert [event["reason"] for event in events.items] == [ErrorCode.SOURCE_NOT_FOLLOWED.reason]
