"""Run the Proposal controller for one tenant, on a real or fake API server, with a bare repository and a fake forge."""

import asyncio
from base64 import b64encode
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from gitops_ctl.api.names import API_VERSION
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.forge.proposal_request import DesiredProposal, build_proposal
from gitops_ctl.git.proposal.controller import ProposalController, ProposalOptions
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import InformerTiming
from gitops_ctl.trust.provenance import AcceptedRevisions
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.core.repository.keys import SshKey
from tests.support.git.forge.fake import FakeForge
from tests.support.git.forge.run import run_with
from tests.support.git.proposal.harness import PURPOSE, REPLACE, TEXT, VALUES, LocalGit
from tests.support.sync.harness import DOMAINS, install_crds
from tests.support.waiting import until

TIMING = InformerTiming(absent_s=0.2, absent_cap_s=0.4, backoff_s=0.1, confirm_s=0.5)
SUBJECT = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": "TalosCluster", "namespace": "lab", "name": "site-1"}
TOKEN = "only-for-tests-0123456789abcdef"


PROPOSER = {
    "name": "gitops-ctl",
    "email": "gitops-ctl@example.net",
    "signingKeySecretRef": {"name": "proposer"},
}


def ready_of(obj: Any) -> Mapping[str, Any]:
    """The condition Ready of an object; empty when it has none, or is not there."""
    conditions = (obj or {}).get("status", {}).get("conditions", [])
    return next((item for item in conditions if item["type"] == "Ready"), {})


@dataclass
class ControllerHarness:
    """A tenant's actions through the API server, and the controller that reconciles its Proposals."""

    admin: KubeClient
    manager: KubeClient
    namespace: str
    directory: Path
    controller: ProposalController | None = field(default=None, init=False)
    running: asyncio.Task[None] | None = field(default=None, init=False)

    def path(self, plural: str, name: str = "") -> str:
        return f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{self.namespace}/{plural}" + (f"/{name}" if name else "")

    async def source(self, name: str = "network", **spec: Any) -> None:
        """Make the GitSource."""
        least = {"ref": {"branch": "main"}, "proposer": PROPOSER}
        obj = {
            "apiVersion": API_VERSION,
            "kind": "GitSource",
            "metadata": {"name": name},
            "spec": {**least, **spec},
        }
        await self.admin.create(self.path("gitsources"), obj)

    async def secret(self, name: str, **data: str) -> None:
        """Make or change a Secret."""
        place = f"/api/v1/namespaces/{self.namespace}/secrets"
        encoded = {key: b64encode(value.encode()).decode() for key, value in data.items()}
        obj = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": encoded}
        if await self.admin.find(f"{place}/{name}") is None:
            await self.admin.create(place, obj)
        else:
            await self.admin.patch_merge(f"{place}/{name}", {"data": encoded})

    async def stop(self) -> None:
        """It ends in order."""
        if self.controller is not None and self.running is not None:
            self.controller.stop()
            await self.running
        self.controller = self.running = None

    async def kill(self) -> None:
        """It ends at once."""
        if self.running is not None:
            self.running.cancel()
            await asyncio.gather(self.running, return_exceptions=True)
        self.controller = self.running = None

    async def ask(self, name: str = "site-1-cni", **changes: Any) -> Any:
        """What a domain controller applies."""
        least: dict[str, Any] = {
            "namespace": self.namespace,
            "name": name,
            "source": "network",
            "subject": SUBJECT,
            "purpose": PURPOSE,
            "reason": "site-1 waits for the new values",
            "changes": (REPLACE,),
        }
        obj = build_proposal(DesiredProposal(**{**least, **changes}))
        return await self.admin.apply(self.path("proposals", name), obj, manager="tests", force=True)

    async def annotate(self, name: str = "site-1-cni", **annotations: str) -> None:
        marks = {f"gitops-ctl.dev/{key.replace('_', '-')}": value for key, value in annotations.items()}
        await self.admin.patch_merge(self.path("proposals", name), {"metadata": {"annotations": marks}})

    async def get(self, name: str = "site-1-cni") -> Any:
        return await self.admin.find(self.path("proposals", name))

    async def ready(self, name: str = "site-1-cni") -> Mapping[str, Any]:
        return ready_of(await self.get(name))

    async def until_reason(self, reason: str, *, name: str = "site-1-cni") -> Any:
        """The object once Ready has that reason."""

        async def has() -> Any:
            obj = await self.get(name)
            return obj if ready_of(obj).get("reason") == reason else None

        async def shown() -> str:
            return str(await self.ready(name))

        try:
            return await until(has, what=f"{name} is {reason}")
        except AssertionError as error:
            raise AssertionError(f"{error}; it is {await shown()}") from None

    def wake(self, name: str = "site-1-cni") -> None:
        """Look again now, as a moved base would."""
        assert self.controller is not None
        self.controller.queue.add(NamespacedName(self.namespace, name))


@dataclass
class Tenant(ControllerHarness):
    """A harness with a local bare repository and an in-memory forge."""

    remote: BareRemote
    forge: FakeForge
    git: LocalGit
    key: SshKey
    plain: bool = False
    revisions: AcceptedRevisions = field(default_factory=AcceptedRevisions)
    tokens: list[str] = field(default_factory=list)
    elsewhere: dict[str, FakeForge] = field(default_factory=dict)
    """Forges of other repositories, by their address."""

    async def prepare(self) -> None:
        """Secrets and the GitSource."""
        await self.secret("proposer", identity=self.key.path.read_text())
        await self.secret("forge", token=TOKEN)
        forge = {
            "provider": "gitea",
            "baseURL": "https://git.example.net",
            "project": "net/fabric",
            "credentialsSecretRef": {"name": "forge"},
        }
        await self.source(url=self.remote.url, **({} if self.plain else {"forge": forge}))

    async def start(self) -> None:
        """A manager begins."""

        def adapter(source: Any, token: str, _ca: bytes | None) -> ForgeAdapter | None:
            self.tokens.append(token)
            return None if self.plain else self.elsewhere.get(source.spec.url, self.forge)

        http = ForgeHttpClient(clock=self.manager.clock)
        self.controller = ProposalController(
            self.manager,
            git=self.git,
            clones=CloneCache(self.directory / "cache"),
            events=EventRecorder(self.manager, instance="tests"),
            http=http,
            options=ProposalOptions(
                allow_file=True, namespace=self.namespace, timing=TIMING, adapter=adapter, revisions=self.revisions
            ),
        )
        self.running = asyncio.create_task(run_with(http, self.controller.run()))


@asynccontextmanager
async def tenant(
    admin: KubeClient, manager: KubeClient, namespace: str, directory: Path, *, key: SshKey, plain: bool = False
) -> AsyncIterator[Tenant]:
    """A tenant with a running controller."""
    await install_crds(admin, but=DOMAINS)
    remote = BareRemote.holding(directory, {VALUES: TEXT})
    made = Tenant(admin, manager, namespace, directory, remote, FakeForge(remote), LocalGit(), key, plain=plain)
    await made.prepare()
    await made.start()
    try:
        yield made
    finally:
        await made.stop()
