"""The login as a GitHub App, and what open Proposals cost of the rate limit."""

from base64 import b64encode
from collections.abc import AsyncIterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from gitops_ctl.api.gitops.kinds import GitSource, Proposal, parse_git_source
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.push import PushRequest
from gitops_ctl.core.repository.remote.transport import Credentials
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.conditional import ConditionalHttpClient
from gitops_ctl.git.forge.errors import TokenRejected
from gitops_ctl.git.forge.github_app import RENEW_BEFORE_S, GithubAppTokens
from gitops_ctl.git.forge.registry import build_adapter, build_adapter_factory
from gitops_ctl.git.proposal.dependencies import ProposalDependencies
from gitops_ctl.git.proposal.reconciler import OPEN_POLL_S, ProposalReconciler
from gitops_ctl.kube.resources import PROPOSAL
from gitops_ctl.kube.runtime.events import EventRecorder
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.clocks import JumpingClock
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.git.forge.github import FakeGithub
from tests.support.git.forge.github_gateway import APP_ID, INSTALLATION_ID, GithubGateway
from tests.support.git.proposal.controller import ControllerHarness
from tests.support.git.proposal.harness import TEXT, VALUES, LocalGit
from tests.support.trust.scenario import usual_team

pytestmark = pytest.mark.ci

SECRET = {"name": "app"}
FORGE = {"provider": "github", "baseURL": "https://github.com", "project": "net/fabric", "credentialsSecretRef": SECRET}


@cache
def generate_key(_name: str) -> rsa.RSAPrivateKey:
    return rsa.generate_private_key(65537, 2048)


def encode_key(name: str = "app") -> str:
    """GitHub hands out PKCS #1."""
    return generate_key(name).private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()).decode()


def build_source(**spec: Any) -> GitSource:
    least = {"url": "https://github.com/net/fabric.git", "ref": {"branch": "main"}, "credentialsSecretRef": SECRET}
    obj: Any = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "GitSource", "spec": {**least, **spec}}
    return parse_git_source({**obj, "metadata": {"name": "network", "namespace": "lab"}})


class AppSecret:
    """An API server with the App's Secret."""

    def __init__(self, **data: str) -> None:
        self.data = {"githubAppID": APP_ID, "githubAppPrivateKey": encode_key(), **data}

    async def get(self, _path: str) -> Any:
        return {"data": {key: b64encode(value.encode()).decode() for key, value in self.data.items()}}


@pytest.fixture
def clock() -> JumpingClock:
    return JumpingClock()


@pytest.fixture
def gateway(github: FakeGithub, clock: JumpingClock) -> GithubGateway:
    return GithubGateway(github, key=generate_key("app").public_key(), clock=clock)


@pytest.fixture
def apps(gateway: GithubGateway, clock: JumpingClock) -> GithubAppTokens:
    return GithubAppTokens(gateway, clock)


async def test_one_installation_token_serves_the_api_fetches_and_pushes_until_it_is_renewed(
    gateway: GithubGateway, apps: GithubAppTokens, clock: JumpingClock
) -> None:
    secret: Any = AppSecret(githubAppID=f"{APP_ID}\n", githubAppPrivateKey=encode_key().replace("\n", "\r\n"))
    source = build_source(forge=FORGE)
    token = await credentials.read_forge_token(secret, source=source, apps=apps)
    clock.now_s += 3600 - RENEW_BEFORE_S - 1
    login = Credentials("x-access-token", token)
    assert await credentials.read_credentials(secret, source=source, apps=apps) == login
    assert await credentials.read_push_credentials(secret, source=source, apps=apps) == login
    clock.now_s += 1
    assert [token, await credentials.read_forge_token(secret, source=source, apps=apps)] == list(gateway.tokens)


async def test_a_source_without_a_forge_logs_in_for_the_repository_of_its_url(
    gateway: GithubGateway, apps: GithubAppTokens
) -> None:
    secret: Any = AppSecret(githubAppInstallationID=str(INSTALLATION_ID))
    login = await credentials.read_credentials(secret, source=build_source(), apps=apps)
    assert login == Credentials("x-access-token", *gateway.tokens)


@pytest.mark.parametrize(
    ("data", "spec", "reason", "named"),
    [
        ({"githubAppID": "1"}, {}, "TokenRejected", "githubAppID"),
        ({"githubAppID": " "}, {}, "CredentialsMissing", "githubAppID"),
        ({"githubAppPrivateKey": "hidden words"}, {}, "CredentialsMissing", "githubAppPrivateKey"),
        ({}, {"url": "https://github.com/net/other"}, "ForbiddenOrMissing", "installation"),
        ({"githubAppInstallationID": "81"}, {"url": "https://github.com/net/other"}, "ForbiddenOrMissing", "net/other"),
        ({}, {"url": "ssh://git@github.com/net/f", "knownHostsConfigMapRef": SECRET}, "CredentialsMissing", "https"),
        ({}, {"forge": {**FORGE, "provider": "gitea"}}, "CredentialsMissing", "spec.forge.provider"),
    ],
    ids=["other App", "no ID", "no key", "not installed", "other repository", "ssh", "other forge"],
)
async def test_a_login_that_cannot_work_names_its_cause_and_no_secret(
    apps: GithubAppTokens, data: dict[str, str], spec: dict[str, Any], reason: str, named: str
) -> None:
    secret: Any = AppSecret(**data)
    with pytest.raises(BlockedError) as caught:
        await credentials.read_credentials(secret, source=build_source(**spec), apps=apps)
    text = f"{caught.value.message} {caught.value.hint}"
    assert (caught.value.reason, named in text) == (reason, True)
    assert not [part for part in ("hidden", "eyJ", "BEGIN") if part in text]


async def test_a_secret_with_another_key_does_not_get_the_cached_token(apps: GithubAppTokens) -> None:
    secrets: Any = [AppSecret(), AppSecret(githubAppPrivateKey=encode_key("other"))]
    await credentials.read_credentials(secrets[0], source=build_source(), apps=apps)
    with pytest.raises(TokenRejected):
        await credentials.read_credentials(secrets[1], source=build_source(), apps=apps)


@pytest.mark.parametrize(("limit_bytes", "charged"), [(2**20, 2), (100, 3)], ids=["cached", "too large"])
async def test_a_conditional_request_sees_a_review_behind_an_unchanged_full_page(
    gateway: GithubGateway, apps: GithubAppTokens, clock: JumpingClock, limit_bytes: int, charged: int
) -> None:
    secret: Any = AppSecret()
    token = await credentials.read_forge_token(secret, source=build_source(forge=FORGE), apps=apps)
    http = ConditionalHttpClient(gateway, limit_bytes=limit_bytes)
    adapter = build_adapter(
        "github", base_url="https://github.com", project="net/fabric", token=token, http=http, clock=clock
    )
    gateway.github.open("topic")
    for _ in range(100):
        gateway.github.review(1, "reader", "COMMENTED", commit="d" * 40, hour=1)
    pull = await adapter.get(1)
    assert (await adapter.get(1), len(await adapter.list_reviews(pull)), gateway.charged) == (pull, 100, charged)
    gateway.github.review(1, "reader", "CHANGES_REQUESTED", commit="d" * 40, hour=2)
    assert (await adapter.list_reviews(pull))[-1].state == "changes_requested"


@dataclass
class OpenProposals:
    """The Proposal reconciler, with a GitSource whose forge Secret is that of an App."""

    tenant: ControllerHarness
    reconciler: ProposalReconciler
    objects: dict[NamespacedName, Any]
    git: LocalGit

    async def add(self, name: str) -> None:
        self.objects[NamespacedName("lab", name)] = await self.tenant.ask(name, purpose=f"cni/{name}/replaced")

    async def poll(self) -> list[Any]:
        """Reconcile each Proposal once, and return the statuses."""
        for key in self.objects:
            await self.reconciler.reconcile(key)
            self.objects[key] = await self.tenant.get(key.name)
        return [obj["status"] for obj in self.objects.values()]


@pytest.fixture
async def proposals(
    gateway: GithubGateway, apps: GithubAppTokens, clock: JumpingClock, tmp_path: Path
) -> AsyncIterator[OpenProposals]:
    api, remote, git = ApiServer(seed=8, lag=0), BareRemote.holding(tmp_path, {VALUES: TEXT}), LocalGit()
    crds: Any = [build_crd(GitSource), build_crd(Proposal)]
    install(api, crds)

    def show_branch(push: PushRequest) -> None:
        commit, _, branch = push.refspec.partition(":refs/heads/")
        gateway.github.branches[branch] = commit

    git.between = show_branch
    async with direct_client(api, component="tests", clock=clock) as client:
        await client.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
        tenant = ControllerHarness(client, client, "lab", tmp_path)
        await tenant.secret("app", **AppSecret().data)
        await tenant.secret("proposer", identity=usual_team()["robot"].path.read_text())
        await tenant.source(url=remote.url, forge=FORGE)
        source = await client.get(tenant.path("gitsources", "network"))
        events, adapters = EventRecorder(client, instance="tests"), build_adapter_factory(gateway, clock)
        clones = CloneCache(tmp_path / "clones")
        deps = ProposalDependencies(client, PROPOSAL, git, clones, events, clock, lambda: None, adapters, apps)
        objects: dict[NamespacedName, Any] = {}
        reconciler = ProposalReconciler(
            deps, lookup=objects.get, source=lambda _key: source, all_proposals=objects.values, allow_file=True
        )
        yield OpenProposals(tenant, reconciler, objects, git)


@pytest.mark.parametrize("count", [3, pytest.param(15, marks=pytest.mark.soak)])
async def test_open_proposals_are_charged_once_per_token_and_for_what_changes(
    proposals: OpenProposals, gateway: GithubGateway, clock: JumpingClock, count: int
) -> None:
    async def count_calls(*, after_s: float) -> tuple[int, int]:
        clock.now_s += after_s
        gateway.requests = gateway.charged = 0
        assert [status["phase"] for status in await proposals.poll()] == ["Open"] * count
        return gateway.requests, gateway.charged

    for number in range(count):
        await proposals.add(f"site-{number}")
    await proposals.poll()
    assert {push.remote.credentials for push in proposals.git.pushes} == {
        Credentials("x-access-token", *gateway.tokens)
    }
    await proposals.poll()

    assert await count_calls(after_s=OPEN_POLL_S) == (5 * count, 0)
    gateway.github.review(1, "reader", "CHANGES_REQUESTED", commit=gateway.github.pulls[0].sha, hour=2)
    assert await count_calls(after_s=OPEN_POLL_S) == (5 * count, 1)
    assert await count_calls(after_s=3600) == (5 * count, 2 * count + 1)
    assert len(gateway.tokens) == 2


async def test_a_token_that_github_revokes_early_is_replaced(proposals: OpenProposals, gateway: GithubGateway) -> None:
    await proposals.add("site-1")
    await proposals.poll()
    gateway.tokens.update(dict.fromkeys(gateway.tokens, gateway.clock.wall()))
    with pytest.raises(TokenRejected):
        await proposals.poll()
    (status,) = await proposals.poll()
    assert (status["phase"], len(gateway.tokens)) == ("Open", 2)
