"""A team that merges at a forge, and the real GitSource reconciler that follows it on an in-memory API server."""

from base64 import b64encode
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.names import API_VERSION
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.http import HttpClient, HttpResponse
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.source.dependencies import GitSourceDependencies, SourceGit
from gitops_ctl.git.source.forge_reviews import build_reader_factory
from gitops_ctl.git.source.reconciler import GitSourceReconciler
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.server.forge.gitea import BOT, OWNER
from gitops_ctl.trust.provenance import AcceptedRevisions, FieldOrigin
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.clocks import ShiftedClock
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.git.forge.merges import APPROVER, AUTHOR, SECOND
from tests.support.git.forge.pulls import PullDriver
from tests.support.git.proposal.harness import LocalGit
from tests.support.trust.rollouts import ROLLOUT
from tests.support.trust.scenario import DEFAULT_RULES, POLICY_PATH, person, ssh_line, usual_team

KEY = NamespacedName("lab", "network")
SOURCE = f"/apis/{API_VERSION}/namespaces/lab/gitsources/network"
ROLLOUT_FILE = "clusters/r.yaml"
OPT_IN = {"allowSquash": True, "allowForgeCommits": True}
RULES = (
    {"paths": ["clusters/core/**"], "verbs": ["edit"], "roles": ["approver"], "threshold": 2},
    {"paths": ["clusters/**"], "verbs": ["approve"], "roles": ["approver"]},
    {"paths": ["clusters/**"], "verbs": ["plan"], "roles": ["author"]},
    *DEFAULT_RULES,
)


def build_policy(forge: PullDriver, **merges: object) -> str:
    """AUTHOR and SECOND may edit and plan. They and APPROVER may approve. OWNER may change the policy."""
    keys = usual_team()
    return keys.policy(
        {"author": [AUTHOR, SECOND], "approver": [AUTHOR, SECOND, APPROVER], "admin": [OWNER]},
        rules=RULES,
        people=[person(name, keys[name], forgeAccounts=[name]) for name in (AUTHOR, SECOND, APPROVER, OWNER)],
        merges={"forgeKeys": [{"ssh": ssh_line(forge.key)}], "allowVerbs": ["approve"], **merges},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(keys["robot"])}], "paths": ["clusters/**"]}],
    )


@dataclass
class SwitchedHttp:
    """A forge that a test can take away."""

    http: HttpClient
    is_away: bool = False

    async def request(self, method: str, url: str, **options: Any) -> HttpResponse:
        if self.is_away:
            raise Unavailable("the forge is away")
        return await self.http.request(method, url, **options)


@dataclass
class SquashingTeam:
    """`delay_s` is what the last reconcile asked to wait."""

    forge: PullDriver
    client: KubeClient
    clock: ShiftedClock
    directory: Path
    http: SwitchedHttp
    git: SourceGit = field(default_factory=LocalGit)
    delay_s: float | None = None
    _obj: Any = None
    _starts: int = 0

    @property
    def repo(self) -> RepoBuilder:
        return self.forge.repo

    def commit(self, files: Mapping[str, str], *, by: str = "", branch: str = "topic", **more: Any) -> str:
        """Commit and push. `by` names a key, `forge` that of the forge; without it the commit is unsigned."""
        if self.repo.git("branch", "--list", branch):
            self.repo.switch(branch)
        else:
            self.repo.branch(branch, at="main")
        signer = self.forge.key if by == "forge" else usual_team()[by] if by else None
        commit = self.repo.commit(files, signer=signer, **more)
        self.forge.push(branch)
        return commit

    def merge(self, *reviewers: str, branch: str = "topic", user: str = BOT, how: str = "squash") -> str:
        """Open a pull request as `user`, have it approved, and merge it."""
        number = self.forge.open(branch, user=user)
        self.forge.approve(number, *reviewers)
        return self.forge.merge(number, how=how)

    def restart(self) -> None:
        """Start a new manager, with an empty clone cache."""
        self._starts += 1
        self.revisions = AcceptedRevisions()
        apps = GithubAppTokens(self.http, self.clock)
        deps = GitSourceDependencies(
            client=self.client,
            resource=GIT_SOURCE,
            git=self.git,
            clones=CloneCache(self.directory / f"clones-{self._starts}"),
            revisions=self.revisions,
            events=EventRecorder(self.client, instance="tests"),
            clock=self.clock,
            random=lambda: 0.5,
            require_leader=lambda: None,
            reviews=build_reader_factory(self.client, http=self.http, clock=self.clock, apps=apps),
            http=self.http,
            apps=apps,
        )
        self._reconciler = GitSourceReconciler(
            deps, lookup=lambda _key: self._obj, sources=lambda: (), documents=DocumentCache(), allow_file=True
        )
        self.notes = self._reconciler.notes

    async def start_new_cluster(self, **spec: object) -> None:
        """Create the GitSource without a status, pinned to the first commit."""
        if self._obj is not None:
            await self.client.delete(SOURCE)
        root = self.repo.git("rev-list", "--max-parents=0", "main")
        digest = digest_bytes(self.repo.raw(f"{root}:{POLICY_PATH}", "blob"))
        least = {
            "url": self.forge.url,
            "ref": {"branch": "main"},
            "trust": {"root": {"commit": root, "policyDigest": digest}},
            "forge": {**self.forge.spec, "credentialsSecretRef": {"name": "forge"}},
            **({"caConfigMapRef": {"name": "ca"}} if self.forge.ca else {}),
        }
        obj: Any = {"apiVersion": API_VERSION, "kind": "GitSource", "metadata": {"name": KEY.name}}
        self._obj = await self.client.create(SOURCE.rpartition("/")[0], {**obj, "spec": {**least, **spec}})
        self.restart()

    async def poll(self) -> Any:
        """Reconcile once. Return the status, with the conditions by type."""
        self._obj = await self.client.get(SOURCE)
        self._reconciler.request_poll(KEY)
        self.delay_s = await self._reconciler.reconcile(KEY)
        status: Any = (await self.client.get(SOURCE))["status"]
        return {**status, **{condition["type"]: condition for condition in status["conditions"]}}

    async def require_accepted(self, commit: str) -> Any:
        status = await self.poll()
        assert self.in_force == commit == status["accepted"]["revision"], status["Ready"]["message"]
        return status

    async def require_rejected(self) -> Any:
        """Return `status.rejected` with the message."""
        status = await self.poll()
        assert status.get("rejected", {}).get("reason") == "PathNotAuthorised", status["Ready"]["message"]
        assert self.in_force != self.repo.head("main")
        return {**status["rejected"], "message": status["Verified"]["message"]}

    @property
    def in_force(self) -> str:
        revision = self.revisions.get(KEY)
        return revision.commit if revision is not None and revision.effects_allowed else ""

    def get_origin(self, pointer: str) -> FieldOrigin:
        """Return who introduced a field of the rollout."""
        revision = self.revisions.get(KEY)
        assert revision is not None
        place = DocumentKey(ROLLOUT_FILE, ObjectId(ROLLOUT.group, ROLLOUT.kind, "demo", "r"))
        origin = revision.provenance.get(place, pointer)
        assert origin is not None, revision.provenance.void
        return origin


@cache
def _build_store() -> Snapshot:
    api = ApiServer(seed=7, lag=0)
    crd: Any = build_crd(GitSource)
    install(api, [crd])
    return api.snapshot()


@asynccontextmanager
async def start_team(forge: PullDriver, directory: Path, merges: Mapping[str, object]) -> AsyncIterator[SquashingTeam]:
    """Yield a team whose policy has these settings under `merges`."""
    repo = RepoBuilder(directory / "checkout", author="someone <someone@example.net>")
    repo.commit({POLICY_PATH: build_policy(forge, **merges)})
    forge.host(repo)
    api, clock = ApiServer(seed=8, lag=0), ShiftedClock()
    api.restore(_build_store())
    async with direct_client(api, component="tests", clock=clock) as client:
        await client.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
        secret = {"metadata": {"name": "forge"}, "data": {"token": b64encode(forge.token.encode()).decode()}}
        await client.create("/api/v1/namespaces/lab/secrets", secret)
        authorities = {"metadata": {"name": "ca"}, "data": {"ca.crt": forge.ca.decode()}}
        await client.create("/api/v1/namespaces/lab/configmaps", authorities)
        team = SquashingTeam(forge, client, clock, directory, SwitchedHttp(forge.http))
        await team.start_new_cluster()
        yield team
