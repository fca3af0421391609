"""Reconcile one Proposal step by step, with a bare repository, a fake forge and a crash at any point."""

import itertools
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.clones.layout import lock_repository, prepare_repository
from gitops_ctl.core.repository.commit_builder import GitIdentity, PayloadSigner
from gitops_ctl.core.repository.remote import fetch_child, push_child
from gitops_ctl.core.repository.remote.push import PushRefused, PushRequest, PushResult, parse_push_response
from gitops_ctl.core.repository.remote.transport import FetchRequest, FetchResult, Ref, RemoteTip
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.git.forge.file_edits import FileEdit
from gitops_ctl.git.forge.messages import MessageInputs
from gitops_ctl.git.proposal.branch import Authorship, ProposalBranch
from gitops_ctl.git.proposal.executor import ProposalExecutor
from gitops_ctl.git.proposal.judge import Judgement
from gitops_ctl.git.proposal.model import ProposalRecord
from gitops_ctl.git.proposal.request import ProposalOutcome, ProposalRequest
from gitops_ctl.trust.signatures.signing import load_signer
from tests.support.clocks import JumpingClock
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.core.repository.keys import SshKey
from tests.support.git.forge.fake import FakeForge

VALUES = "clusters/site-1/cilium.yaml"
TEXT = "# the CNI of site-1\nkubeProxyReplacement: false  # for now\nhubble:\n  enabled: true\n"
SUBJECT = ObjectId("ichor.maesh.dev", "TalosCluster", "team-a", "site-1")
PURPOSE = "cni/site-1/replaced"
CREATED = datetime(2026, 11, 30, 8, tzinfo=UTC)
ROBOT = GitIdentity("gitops-ctl", "gitops-ctl@example.net")
REPLACE: FileEdit = (VALUES, YamlEdit(0, "/kubeProxyReplacement", "replace", False, True))
ADD: FileEdit = (VALUES, YamlEdit(0, "/k8sServicePort", "add", after=7445))


class Crash(Exception):
    """Simulates the death of the process."""


def no_point(_call: str, _when: str) -> None:
    """Nothing happens."""


class LocalGit:
    """The real fetch and push, without child processes. `pushes` lists those that the server accepted."""

    def __init__(self, point: Callable[[str, str], None] = no_point) -> None:
        self.point = point
        self.pushes: list[PushRequest] = []
        self.refuse: Callable[[PushRequest], str] = lambda _request: ""
        self.between: Callable[[PushRequest], None] = lambda _request: None

    async def resolve(self, request: FetchRequest) -> RemoteTip:
        self.point("resolve", "before")
        bare = BareRemoteReader(request)
        return RemoteTip(bare.tip(), None)

    async def fetch(self, request: FetchRequest) -> FetchResult:
        self.point("fetch", "before")
        with lock_repository(request.repository):
            prepare_repository(request.repository)
            result = fetch_child.fetch(request)
        self.point("fetch", "after")
        return FetchResult(result.tip, None, result.changed, False, 0, True)

    async def push(self, request: PushRequest) -> PushResult:
        self.point("push", "before")
        self.between(request)
        if why := self.refuse(request):
            raise PushRefused(why)
        pushed = parse_push_response(push_child.push(request), request)
        self.pushes.append(request)
        self.point("push", "after")
        return pushed

    async def collect(self, request: FetchRequest, *, keep: tuple[str, ...], into: Path) -> None:
        raise AssertionError("a small copy is never collected")


@dataclass(frozen=True)
class BareRemoteReader:
    """Refs of the repository that a request names."""

    request: FetchRequest

    def tip(self) -> str | None:
        place = Path(self.request.url.path) / self.request.ref.full
        return place.read_text().strip() if place.exists() else None


@dataclass
class ProposalHarness:
    """The manager and its environment. `status` is the stored status of the Proposal."""

    directory: Path
    remote: BareRemote
    forge: FakeForge
    git: LocalGit
    signer: PayloadSigner
    edits: tuple[FileEdit, ...] = (REPLACE,)
    operation: str = "op-1"
    status: ProposalRecord = field(default_factory=ProposalRecord)
    clock: JumpingClock = field(default_factory=lambda: JumpingClock(wall=CREATED))
    point: Callable[[str, str], None] = no_point
    plain: bool = False
    options: dict[str, Any] = field(default_factory=dict)
    written: list[ProposalRecord] = field(default_factory=list)
    lives: Iterable[int] = field(default_factory=itertools.count)
    clones: CloneCache | None = None
    why: str = "site-1 waits"

    @classmethod
    def make(cls, directory: Path, *, key: SshKey, **more: Any) -> ProposalHarness:
        remote = BareRemote.holding(directory, {VALUES: TEXT, "README.md": "# network\n"})
        signer = load_signer({"identity": key.path.read_bytes()})
        return cls(directory, remote, FakeForge(remote), LocalGit(), signer, **more)

    @property
    def branch(self) -> str:
        return self.asked().first_branch

    def asked(self, **more: Any) -> ProposalRequest:
        reported = MessageInputs(SUBJECT, PURPOSE, self.why, self.edits, (), "", "", None)
        return ProposalRequest(reported, self.operation, **{**self.options, **more})

    def watch(self, point: Callable[[str, str], None]) -> None:
        """`point` sees each I/O of the next passes."""
        self.point = self.forge.point = self.git.point = point

    def restart(self) -> None:
        """A new process: memory is what the status holds; the copies on disk are what they are."""
        self.clones = None

    async def run(self, **more: Any) -> ProposalOutcome:
        """One pass, and what it remembers."""
        self.clones = self.clones or CloneCache(self.directory / "cache")
        request = FetchRequest(parse_url(self.remote.url, allow_file=True), Path(), Ref("branch", "main"))
        async with ProposalBranch(self.git, self.clones, request, push_credentials=None, tenant="t") as harness:
            carrier = ProposalExecutor(
                self.asked(**more),
                branch=harness,
                forge=None if self.plain else self.forge,
                authorship=Authorship(ROBOT, CREATED, self.signer),
                previous=self.status,
                persist=self._record,
                clock=self.clock,
                judge=AsyncMock(return_value=Judgement()),
            )
            try:
                outcome = await carrier.run()
            except Exception as error:
                if not isinstance(error, Crash):
                    self.status = replace(carrier.record)
                raise
            await self._record(carrier.record)
            return outcome

    async def _record(self, remembered: ProposalRecord) -> None:
        self.point("record", "before")
        if remembered != self.status:
            self.status = remembered
            self.written.append(remembered)
        self.point("record", "after")

    async def settle(self, **more: Any) -> ProposalOutcome:
        """Passes until one changes nothing."""
        while True:
            before = (len(self.git.pushes), self.status, dict(self.forge.pulls))
            outcome = await self.run(**more)
            if before == (len(self.git.pushes), self.status, dict(self.forge.pulls)):
                return outcome

    def commits_of(self, branch: str) -> int:
        """Commits that the branch has and main lacks."""
        return int(self.remote.git("rev-list", "--count", f"main..{branch}"))


def require_one_of_everything(harness: ProposalHarness, where: str, *, pushes: int = 1) -> None:
    """One pull request with one commit of ours, and no push more than there had to be."""
    assert len(harness.forge.pulls) == 1, where
    assert harness.commits_of(harness.branch) == 1, where
    assert len(harness.git.pushes) == pushes, where
