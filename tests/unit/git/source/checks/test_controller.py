"""The checks controller: what enqueues a source, and that a hanging forge delays no source."""

import asyncio
from base64 import b64encode
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast

import pytest

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.forge.model import ActivityMark
from gitops_ctl.git.source.checks.controller import ChecksController, ChecksOptions, SharedCaches
from gitops_ctl.git.source.checks.publisher import ChecksIntervals
from gitops_ctl.git.source.controller import GitSourceController
from gitops_ctl.git.source.controller import GitSourceOptions as SourceOptions
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.trust.provenance import AcceptedRevisions
from tests.doubles.apiserver import ApiServer, FakeApiServer
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.git.forge.run import run_with
from tests.support.git.proposal.harness import LocalGit
from tests.support.git.source.checks_forge import ChecksForge, DirectCheck
from tests.support.git.source.checks_gitea import SYNC, TIMING
from tests.support.sync.harness import DOMAINS, install_crds
from tests.support.trust.scenario import POLICY_PATH, Team, config_map
from tests.support.waiting import until

pytestmark = pytest.mark.ci

API = "/apis/gitops-ctl.dev/v1alpha1/namespaces/lab"
CONTEXT = "gitops-ctl/verdict"


class HangingForge(ChecksForge):
    """A forge that accepts a connection and never responds."""

    async def set_status(self, sha: str, *, context: str, state: str, text: str, url: str = "") -> bool:
        self.calls["set_status"] += 1
        await asyncio.Event().wait()
        return False


@dataclass
class Running:
    """Run the GitSource and checks controllers."""

    admin: KubeClient
    remote: BareRemote
    team: Team
    root: str
    forge: ChecksForge
    sources: GitSourceController

    async def accepted(self, commit: str) -> None:
        async def is_accepted() -> bool:
            tree: Any = await self.admin.get(f"{API}/gitsources/network")
            return bool(tree.get("status", {}).get("accepted", {}).get("revision") == commit)

        await until(is_accepted, what=f"{commit} is accepted", timeout_s=15)

    def verdict(self, commit: str) -> tuple[str, str] | None:
        return self.forge.statuses.get((commit, CONTEXT))


async def running(directory: Path, forge: ChecksForge, stack: AsyncExitStack) -> Running:
    server = await stack.enter_async_context(FakeApiServer(ApiServer(lag=0)))
    admin, manager = [
        await stack.enter_async_context(KubeClient(ClusterConfig(server.url), component=name))
        for name in ("tests", "manager")
    ]
    await admin.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
    await install_crds(admin, but=DOMAINS)
    team, remote = Team(directory), BareRemote(directory)
    policy = team.policy()
    root = remote.commit({POLICY_PATH: policy, "clusters/a.yaml": config_map("a")}, signer=team["adm"])
    token: JsonObject = {"token": b64encode(b"only-for-tests").decode()}
    await admin.create("/api/v1/namespaces/lab/secrets", {"metadata": {"name": "forge"}, "data": token})
    spec: JsonObject = {
        "url": remote.url,
        "ref": {"branch": "main"},
        "interval": "1h",
        "trust": {"root": {"commit": root, "policyDigest": digest_bytes(policy.encode())}},
        "forge": {
            "provider": "gitea",
            "baseURL": "https://git.example.net",
            "project": "net/fabric",
            "credentialsSecretRef": {"name": "forge"},
        },
    }
    await admin.create(f"{API}/gitsources", _object("GitSource", "network", spec))
    git, clones, revisions = LocalGit(), CloneCache(directory / "cache"), AcceptedRevisions()
    events = EventRecorder(manager, instance="tests")
    http = ForgeHttpClient(clock=manager.clock)
    sources = GitSourceController(
        manager,
        git=git,
        clones=clones,
        revisions=revisions,
        events=events,
        documents=DocumentCache(),
        http=http,
        options=SourceOptions(allow_file=True, timing=TIMING),
    )
    syncs: Informer[JsonObject] = Informer(manager, SYNC, trim=strip_managed_fields, timing=TIMING)
    options = ChecksOptions(
        allow_file=True,
        adapter=lambda _source, _token, _ca: cast("ForgeAdapter", forge),
        intervals=ChecksIntervals(status_s=0.05),
        on_push=sources.request_poll,
    )
    places = SharedCaches(sources.informer, syncs, git, clones, revisions)
    tellings = ChecksController(manager, places, events=events, check=DirectCheck(), http=http, options=options)
    tasks = [asyncio.create_task(work) for work in (syncs.run(), sources.run(), run_with(http, tellings.run()))]

    async def end() -> None:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    stack.push_async_callback(end)
    return Running(admin, remote, team, root, forge, sources)


def _object(kind: str, name: str, spec: JsonObject) -> JsonObject:
    return {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


@pytest.fixture
async def stack() -> AsyncIterator[AsyncExitStack]:
    async with AsyncExitStack() as made:
        yield made


@pytest.mark.slow
async def test_a_forge_that_hangs_delays_no_source(tmp_path: Path, stack: AsyncExitStack) -> None:
    forge = HangingForge()
    lab = await running(tmp_path, forge, stack)
    await lab.accepted(lab.root)
    await until(lambda: forge.calls["set_status"] == 1, what="the forge is asked")
    for number in range(3):
        commit = lab.remote.commit({"clusters/a.yaml": config_map("a", v=str(number))}, signer=lab.team["ann"])
        lab.sources.request_poll(NamespacedName("lab", "network"))
        await lab.accepted(commit)
    assert forge.calls["set_status"] == 1


async def test_sources_and_syncs_that_change_are_reported(tmp_path: Path, stack: AsyncExitStack) -> None:
    lab = await running(tmp_path, ChecksForge(), stack)
    await until(lambda: lab.verdict(lab.root) == ("success", "accepted; no Sync uses this source"))
    spec: JsonObject = {"sourceRef": {"name": "network"}, "serviceAccountName": "applier", "suspend": True}
    await lab.admin.create(f"{API}/syncs", _object("Sync", "site", spec))
    await until(lambda: lab.verdict(lab.root) == ("pending", "accepted; waiting for Sync site (Suspended)"))
    await lab.admin.delete(f"{API}/syncs/site")
    await until(lambda: lab.verdict(lab.root) == ("success", "accepted; no Sync uses this source"))
    unsigned = lab.remote.commit({"clusters/a.yaml": config_map("a", v="9")})
    lab.forge.activity.append(ActivityMark(unsigned, moves_branch=True))  # the interval is an hour
    await until(lambda: (lab.verdict(unsigned) or ("", ""))[0] == "failure")
