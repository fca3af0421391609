"""Run the checks reconciler step by step, with a fake forge and a bare repository of pull request heads."""

import asyncio
from base64 import b64encode
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.transport import FetchRequest, Ref
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.model import (
    ActivityMark,
    ForgeAccount,
    ForgeBranch,
    ForgeRepository,
    PullBase,
    PullHead,
    PullRequest,
    PullReview,
)
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.completer import PullCompleter
from gitops_ctl.git.source.checks.model import PullCheckRequest, PullReport
from gitops_ctl.git.source.checks.publisher import ChecksDependencies, ChecksIntervals, PullChecker
from gitops_ctl.git.source.checks.reconciler import ChecksReconciler
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions, Provenance
from tests.support.clocks import JumpingClock
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.core.repository.repositories import Signer
from tests.support.git.proposal.harness import CREATED, LocalGit
from tests.support.git.source.checks import build_forge_settings
from tests.support.trust.scenario import POLICY_PATH, Team, config_map, usual_team

KEY = NamespacedName("team-a", "network")
TOKEN = "only-for-tests-0123456789abcdef"
HERE = ForgeRepository("1", "net/fabric", "main")
AT = datetime(2026, 11, 30, 8, tzinfo=UTC)


@dataclass
class ChecksForge:
    """The state visible on the forge, and the number of writes.

    Attributes:
        fails: asked with the name of each call before it is carried out; an error that it gives is raised.
        project: what stands under the name that the source gives.
    """

    project: ForgeRepository = HERE

    pulls: list[PullRequest] = field(default_factory=list)
    statuses: dict[tuple[str, str], tuple[str, str]] = field(default_factory=dict)
    comments: dict[int, str] = field(default_factory=dict)
    writes: list[str] = field(default_factory=list)
    calls: Counter[str] = field(default_factory=Counter)
    fails: Callable[[str], GitopsError | None] = lambda _call: None
    reviews: dict[int, list[PullReview]] = field(default_factory=dict)
    base_changed_at: datetime | None = None
    read_tip: Callable[[str], str] = lambda _branch: ""
    methods: tuple[str, ...] = ()
    activity: list[ActivityMark] = field(default_factory=list)

    async def read_methods(self, _source: object) -> tuple[str, ...]:
        return self.methods

    async def get_branch(self, name: str) -> ForgeBranch:
        return ForgeBranch(name, self.read_tip(name))

    async def read_activity(self, branch: str) -> frozenset[ActivityMark]:
        return frozenset(self.activity)

    async def get(self, number: int) -> PullRequest:
        return next(pr for pr in self.pulls if pr.number == number)

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        self._called("list_reviews")
        return tuple(self.reviews.get(pr.number, ()))

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        return self.base_changed_at

    async def get_repository(self) -> ForgeRepository:
        if (error := self.fails("repo")) is not None:
            raise error
        return self.project

    async def list_open(self, base: str, *, limit: int = 50) -> tuple[PullRequest, ...]:
        self._called("list_open")
        return tuple(pr for pr in self.pulls if base in ("", pr.base.branch))[:limit]

    async def put_comment(self, pr: PullRequest, *, marker: str, text: str) -> int:
        self._called("put_comment")
        desired = f"{text}\n\n{marker}"
        if self.comments.get(pr.number) != desired:
            self.comments[pr.number] = desired
            self.writes.append(f"comment {pr.number}")
        return pr.number

    async def set_status(self, sha: str, *, context: str, state: str, text: str, url: str = "") -> bool:
        self._called("set_status")
        if self.statuses.get((sha, context)) == (state, text):
            return False
        self.statuses[(sha, context)] = (state, text)
        self.writes.append(f"{context} {sha[:7]}")
        return True

    def _called(self, name: str) -> None:
        self.calls[name] += 1
        if (error := self.fails(name)) is not None:
            raise error


@dataclass
class DirectCheck:
    """Runs the check in this process and records its requests."""

    orders: list[PullCheckRequest] = field(default_factory=list)
    answer: PullReport | None = None

    async def check(self, request: PullCheckRequest) -> PullReport:
        self.orders.append(request)
        return await asyncio.to_thread(check_pull, request) if self.answer is None else self.answer


class Secrets:
    """A fake API server that serves the token and records reads."""

    def __init__(self) -> None:
        self.token = TOKEN
        self.read: list[str] = []

    async def get(self, path: str) -> JsonObject:
        self.read.append(path)
        return {"data": {"token": b64encode(self.token.encode()).decode()}}

    async def list_all(self, _path: str) -> SimpleNamespace:
        """It has no Proposals."""
        return SimpleNamespace(items=[])


class Events:
    """Records emitted Events as (reason, note)."""

    def __init__(self) -> None:
        self.told: list[tuple[str, str]] = []

    def emit(self, regarding: JsonObject, *, type: str, reason: str, action: str, note: str) -> None:
        self.told.append((reason, note))


@dataclass
class ChecksHarness:
    """One GitSource under test. `status` is its status, and `syncs` are the Syncs that reference it."""

    directory: Path
    team: Team
    remote: BareRemote
    root: str
    digest: str
    forge: ChecksForge = field(default_factory=ChecksForge)
    clock: JumpingClock = field(default_factory=lambda: JumpingClock(wall=CREATED))
    api: Secrets = field(default_factory=Secrets)
    events: Events = field(default_factory=Events)
    git: LocalGit = field(default_factory=LocalGit)
    check: PullChecker = field(default_factory=DirectCheck)
    pace: ChecksIntervals = field(default_factory=ChecksIntervals)
    revisions: AcceptedRevisions = field(default_factory=AcceptedRevisions)
    spec: dict[str, Any] = field(default_factory=dict)
    status: dict[str, Any] = field(default_factory=dict)
    syncs: list[JsonObject] = field(default_factory=list)
    teller: ChecksReconciler = field(init=False)

    @classmethod
    async def make(cls, directory: Path, *, review: bool = False, **members: Any) -> ChecksHarness:
        team = usual_team()
        policy = team.policy(**build_forge_settings(review=review))
        files = {POLICY_PATH: policy, "clusters/a.yaml": config_map("a", v="1")}
        remote = BareRemote.holding(directory, files, signer=team["adm"])
        root = remote.head("main")
        harness = cls(directory, team, remote, root, digest_bytes(policy.encode()), **members)
        harness.forge.read_tip = remote.head
        await harness.accept(root)
        harness.restart()
        return harness

    def restart(self) -> None:
        """A new process: what it knew is gone."""
        clones = CloneCache(self.directory / "clones")
        ports = ChecksDependencies(
            client=cast("KubeClient", self.api),
            git=self.git,
            clones=clones,
            revisions=self.revisions,
            events=cast("EventRecorder", self.events),
            clock=self.clock,
            require_leader=lambda: None,
            adapter=lambda _source, _token, _ca: cast("ForgeAdapter", self.forge),
            checker=self.check,
            completer=self.build_completer(),
            read_methods=self.forge.read_methods,
            intervals=self.pace,
            allow_file=True,
        )
        self.teller = ChecksReconciler(ports, lookup=lambda _key: self.tree, syncs=lambda _key: self.syncs)

    def build_completer(self) -> PullCompleter | None:
        return None

    async def accept(self, commit: str, **status: Any) -> None:
        """The source has fetched and accepted a commit of main."""
        url = parse_url(self.remote.url, allow_file=True)
        copy = CloneCache(self.directory / "clones").get_path(url, tenant="")
        await self.git.fetch(FetchRequest(url, copy, Ref("branch", "main"), known=self.root))
        condition = {
            "type": "Verified",
            "status": "True",
            "reason": "Accepted",
            "message": "",
            "lastTransitionTime": "2026-11-30T08:00:00Z",
        }
        self.status = {
            "observed": {"revision": commit, "at": "2026-11-30T08:00:00Z"},
            "accepted": {
                "revision": commit,
                "policyDigest": self.digest,
                "keySetDigest": self.digest,
                "root": self.root,
                "verifierVersion": "2",
                "at": "2026-11-30T08:00:00Z",
            },
            "conditions": [condition],
            **status,
        }
        self.revisions.publish(
            AcceptedRevision(
                source=KEY,
                uid="u",
                url=url.display,
                ref="refs/heads/main",
                commit=commit,
                tree="",
                store_path=copy,
                provenance=Provenance(),
                generation=1,
                trusted=True,
                effects_allowed=True,
            )
        )

    @property
    def tree(self) -> JsonObject:
        trust = {"root": {"commit": self.root, "policyDigest": self.digest}}
        forge = {
            "provider": "gitea",
            "baseURL": "https://git.example.net",
            "project": "net/fabric",
            "credentialsSecretRef": {"name": "forge"},
        }
        spec = {"url": self.remote.url, "ref": {"branch": "main"}, "trust": trust, "forge": forge, **self.spec}
        return {
            "apiVersion": "gitops-ctl.dev/v1alpha1",
            "kind": "GitSource",
            "metadata": {"name": KEY.name, "namespace": KEY.namespace, "uid": "u", "generation": 1},
            "spec": spec,
            "status": self.status,
        }

    def pull(
        self,
        number: int,
        files: Mapping[str, str | bytes],
        *,
        signer: Signer | None = None,
        fork: bool = False,
        branch: str = "",
        body: str = "",
    ) -> str:
        """Open a pull request or push to it, and return its head."""
        person = self.remote.person
        known = next((pr for pr in self.forge.pulls if pr.number == number), None)
        person.branch(f"pull-{number}", at=known.head.sha if known else "main")
        head = person.commit(files, signer=signer, message="change")
        person.git("push", "--quiet", "--force", "origin", f"HEAD:refs/pull/{number}/head")
        person.switch("main")
        made = PullRequest(
            number=number,
            url=f"https://git.example.net/net/fabric/pulls/{number}",
            state="open",
            title="t",
            body=body,
            head=PullHead("2" if fork else "1", branch or f"topic-{number}", head),
            base=PullBase("main", self.root, "1"),
            author=ForgeAccount("network-author", 2),
            created=AT,
            updated=AT,
        )
        self.forge.pulls = [pr for pr in self.forge.pulls if pr.number != number] + [made]
        return head

    def passes(self, seconds: float) -> None:
        """Time goes by."""
        self.clock.now_s += seconds

    async def tell(self) -> float | None:
        """One pass."""
        return await self.teller.reconcile(KEY)

    def status_of(self, head: str) -> tuple[str, str] | None:
        return self.forge.statuses.get((head, "gitops-ctl/check"))

    @property
    def verdict(self) -> tuple[str, str] | None:
        return self.forge.statuses.get((self.status["observed"]["revision"], "gitops-ctl/verdict"))
