"""Run the Proposal controller against a real Gitea, over HTTPS and with the bot's token and key."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.transport import ChildTransport
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.proposal.controller import ProposalController, ProposalOptions
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.runtime.events import EventRecorder
from tests.doubles.apiserver import ApiServer, FakeApiServer
from tests.support.core.repository.forks import forked_children
from tests.support.git.forge.gitea import GiteaHandle, GiteaRepo
from tests.support.git.forge.run import run_with
from tests.support.git.proposal.controller import PROPOSER, TIMING, ControllerHarness, ready_of
from tests.support.sync.harness import DOMAINS, install_crds
from tests.support.waiting import until

FILE = "values.yaml"
SWITCH = (FILE, YamlEdit(0, "/kubeProxyReplacement", "replace", False, True))
PORT = (FILE, YamlEdit(0, "/k8sServicePort", "add", after=7445))


@dataclass
class GiteaProposalHarness(ControllerHarness):
    """A tenant whose repository is on Gitea."""

    gitea: GiteaHandle
    repo: GiteaRepo

    async def prepare(self) -> None:
        """Secrets, the authority and the GitSource."""
        await self.secret("proposer", identity=self.gitea.bot_key.read_text())
        await self.secret("forge", token=self.gitea.bot_token)
        config_maps = f"/api/v1/namespaces/{self.namespace}/configmaps"
        await self.admin.create(config_maps, {"metadata": {"name": "ca"}, "data": {"ca.crt": self.gitea.ca.decode()}})
        await self.secret("git", username="bot", password=self.gitea.bot_token)
        await self.source(
            url=self.repo.clone_url,
            caConfigMapRef={"name": "ca"},
            credentialsSecretRef={"name": "git"},
            proposer={**PROPOSER, "email": "bot@example.net"},
            forge={
                "provider": "gitea",
                "baseURL": self.gitea.url,
                "project": self.repo.project,
                "credentialsSecretRef": {"name": "forge"},
            },
        )

    async def start(self) -> None:
        """A manager begins."""
        http = ForgeHttpClient(clock=self.manager.clock)
        self.controller = ProposalController(
            self.manager,
            git=ChildTransport(),
            clones=CloneCache(self.directory / "cache"),
            events=EventRecorder(self.manager, instance="tests"),
            http=http,
            options=ProposalOptions(namespace=self.namespace, timing=TIMING),
        )
        self.running = asyncio.create_task(run_with(http, self.controller.run()))

    async def opened(self, **more: Any) -> Any:
        """Ask for the switch, and the status once the pull request is open."""
        await self.ask(changes=(SWITCH,), **more)
        return (await self.until_reason("Open"))["status"]

    async def protect(self, rule: str, **members: Any) -> None:
        output = self.repo.api("POST", "/branch_protections", {"rule_name": rule, **members})
        assert output.status == 201, output

    @property
    def is_idle(self) -> bool:
        """Whether no pass runs or is due."""
        assert self.controller is not None
        return not any(self.controller.queue.collect_gauges().values())

    async def woken_until(self, reason: str) -> Any:
        """The object, once Ready has that reason."""
        return await self.woken_until_it(lambda tree: ready_of(tree).get("reason") == reason, what=reason)

    async def woken_until_it(self, holds: Callable[[Any], bool], *, what: str) -> Any:
        """Reconcile until the object matches, because a forge processes changes in the background."""

        async def has() -> Any:
            # No pass between the two looks: the object is what the last one has left.
            tree = await self.get() if self.is_idle else None
            if tree is None or not self.is_idle:
                return None
            if holds(tree):
                return tree
            self.wake()
            return None

        return await until(has, what=f"{what}; it is {await self.ready()}")


@asynccontextmanager
async def gitea_harness(gitea: GiteaHandle, directory: Path) -> AsyncIterator[GiteaProposalHarness]:
    """A tenant with a repository of its own and a running controller; objects are in a server in memory."""
    async with AsyncExitStack() as stack:
        stack.enter_context(forked_children())
        server = await stack.enter_async_context(FakeApiServer(ApiServer(lag=0)))
        config = ClusterConfig(server.url)
        admin = await stack.enter_async_context(KubeClient(config, component="tests"))
        manager = await stack.enter_async_context(KubeClient(config, component="manager"))
        await admin.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
        await install_crds(admin, but=DOMAINS)
        repo = gitea.create_repo()
        harness = GiteaProposalHarness(admin, manager, "lab", directory, gitea, repo)
        await harness.prepare()
        await harness.start()
        try:
            yield harness
        finally:
            await harness.stop()
