"""A trust scenario on a real Gitea: people and a proposer push, the forge merges, and reviews are read back."""

import base64
from collections.abc import Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from gitops_ctl.api.gitops.kinds import parse_git_source
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.revision_cache import load_set
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.source.forge_reviews import ReadReviews, build_reader_factory
from gitops_ctl.git.source.verify import VerificationResult
from gitops_ctl.git.source.verify_with_reviews import ReviewedResult, verify_with_reviews
from gitops_ctl.server.forge.gitea import BOT
from gitops_ctl.trust.attribution.build import build_provenance
from gitops_ctl.trust.chain import RangeRequest, judge_range
from gitops_ctl.trust.provenance import Provenance
from gitops_ctl.trust.verify.reviews import ReviewEvidence
from tests.support.core.repository.keys import SshKey
from tests.support.git.forge.gitea import GiteaHandle, GiteaRepo
from tests.support.trust.scenario import DEFAULT_RULES, URL, Team, TrustScenario, person
from tests.support.waiting import block_until

AUTHOR, APPROVER, SECOND, STRANGER = "network-author", "change-approver", "second-approver", "stranger"
RULES = (
    {"paths": ["clusters/**"], "verbs": ["approve"], "roles": ["approver", "author"]},
    {"paths": ["clusters/**"], "verbs": ["plan"], "roles": ["author"]},
    *DEFAULT_RULES,
)


def forge_policy(gitea: GiteaHandle, team: Team, **merges: object) -> str:
    """`network-author` writes, `change-approver` (who has two accounts) approves; the instance key and a proposer are listed."""
    key = " ".join(gitea.signing_key_pub.split()[:2])
    people = [
        person(AUTHOR, team[AUTHOR], forgeAccounts=[AUTHOR]),
        person(APPROVER, team[APPROVER], forgeAccounts=[f"{APPROVER}#{gitea.account_id(APPROVER)}", SECOND]),
        person("adm", team["adm"]),
    ]
    return team.policy(
        {"author": [AUTHOR], "approver": [APPROVER], "admin": ["adm"], "merger": [AUTHOR, APPROVER]},
        rules=tuple({**rule, "roles": ["merger"]} if rule["verbs"] == ["merge"] else rule for rule in RULES),
        people=people,
        merges={"forgeKeys": [{"ssh": key}], "requireReviews": 1, "allowVerbs": ["approve"], **merges},
        proposers=[
            {"name": "robot", "keys": [{"ssh": " ".join(team["robot"].public.split()[:2])}], "paths": ["clusters/**"]}
        ],
    )


@dataclass(slots=True)
class OnForge:
    """One repository on the forge, and the source that follows it."""

    gitea: GiteaHandle
    repo: GiteaRepo
    scenario: TrustScenario
    team: Team
    http: HttpClient
    numbers: list[int] = field(default_factory=list)

    # -- what people and the proposer do -----------------------------------------------------------------------------

    def commit(self, files: Mapping[str, str], *, by: str, branch: str = "main") -> str:
        """A commit on the branch, signed with the key of that name, and pushed."""
        builder = self.scenario.repo
        if branch != "main" and branch not in builder.git("branch", "--format=%(refname:short)").split():
            builder.git("checkout", "--quiet", "-b", branch, "main")
        builder.git("checkout", "--quiet", branch)
        commit = builder.commit(files, signer=self.team[by], author=f"{by} <{by}@example.net>")
        self.push(branch)
        return commit

    def push(self, branch: str = "main") -> None:
        self.repo.put(branch, commit=self.scenario.repo.head(branch), source=self.scenario.repo.path)

    def pull(self) -> None:
        """Take over main as the forge has it."""
        self.scenario.repo.git("checkout", "--quiet", "main")
        self.scenario.repo.git("fetch", "--quiet", str(self.repo.on_disk), "main")
        self.scenario.repo.git("reset", "--quiet", "--hard", "FETCH_HEAD")

    def open(self, branch: str, *, user: str = BOT) -> int:
        """A pull request into main, as soon as the forge has seen the push."""
        body = {"head": branch, "base": "main", "title": branch}
        output = block_until(
            lambda: self.repo.api("POST", "/pulls", body, user=user),
            holds=lambda output: output.status != 404,
            what=f"the forge knows the branch {branch}",
        )
        assert output.status == 201, output
        return int(output.body["number"])

    def take_back(self) -> None:
        """The documented way back: main is what was accepted last."""
        builder = self.scenario.repo
        builder.git("checkout", "--quiet", "main")
        builder.git("reset", "--quiet", "--hard", self.scenario.accepted or self.scenario.root.commit)
        self.push()

    def approve(self, number: int, *users: str) -> None:
        for user in users:
            output = self.repo.review(number, user, "APPROVED")
            assert output.status == 200, output

    def merge(self, number: int, *, how: str = "merge") -> str:
        """The button; gives the new tip of main."""
        self.repo.merge(number, how=how)
        self.pull()
        return self.scenario.repo.head("main")

    # -- what the source does ----------------------------------------------------------------------------------------

    @property
    def reader(self) -> ReadReviews:
        """The real reader: its Secret and its authorities come from the cluster."""
        cluster: Any = _Cluster({"token": self.gitea.bot_token.encode()}, self.gitea.ca.decode())
        spec = {
            "url": self.repo.clone_url,
            "ref": {"branch": "main"},
            "caConfigMapRef": {"name": "ca"},
            "forge": {
                "provider": "gitea",
                "baseURL": self.gitea.url,
                "project": self.repo.project,
                "credentialsSecretRef": {"name": "token"},
            },
        }
        metadata = {"name": "network", "namespace": "tenant"}
        source = parse_git_source(
            {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "GitSource", "metadata": metadata, "spec": spec}  # type: ignore[dict-item]
        )
        return build_reader_factory(cluster, http=self.http, clock=SystemClock())(source)

    async def judge(
        self, *, read: ReadReviews | None = None, reviews: Mapping[str, ReviewEvidence] | None = None
    ) -> ReviewedResult:
        """One pass over main, with evidence that was kept; what it accepts is remembered."""
        scenario, tip = self.scenario, self.scenario.repo.head("main")
        scenario.first_seen = scenario.first_seen.observed(tip, at=scenario.now)
        request = RangeRequest(
            url=URL,
            ref="refs/heads/main",
            root=scenario.root,
            accepted=scenario.accepted,
            tip=tip,
            first_seen=scenario.first_seen,
            now=scenario.now,
            reviews=reviews or {},
        )

        async def once(desired: RangeRequest) -> VerificationResult:
            with ObjectStore.open(scenario.repo.git_dir) as store:
                return VerificationResult(judge_range(store, request=desired, cache=scenario.cache))

        result = await verify_with_reviews(request, verify=once, read=read or self.reader)
        scenario.accepted = result.verified.verdict.accepted
        return result

    def answers(self, result: ReviewedResult) -> Provenance:
        """Who introduced what, as the pass saw it."""
        tip = result.request.tip
        with ObjectStore.open(self.scenario.repo.git_dir) as store:
            documents = load_set(store, tree=store.links(tip).tree, cache=self.scenario.cache.documents).documents
            request = replace(result.request, accepted=tip)
            return build_provenance(store, request=request, commit=tip, documents=documents, cache=self.scenario.cache)


@dataclass(frozen=True, slots=True)
class _Cluster:
    """A fake cluster with the two objects that the review reader fetches."""

    secret: Mapping[str, bytes]
    authorities: str

    async def get(self, path: str) -> Any:
        if path == "/api/v1/namespaces/tenant/secrets/token":
            return {"data": {key: base64.b64encode(value).decode() for key, value in self.secret.items()}}
        assert path == "/api/v1/namespaces/tenant/configmaps/ca", path
        return {"data": {"ca.crt": self.authorities}}


@asynccontextmanager
async def on_forge(gitea: GiteaHandle, team: Team, directory: Path, **merges: object) -> Any:
    """A repository on that forge whose main begins with the policy."""
    gitea.token_of(STRANGER)
    scenario = TrustScenario.begin(directory / "checkout", forge_policy(gitea, team, **merges))
    repo = gitea.create_repo(like=scenario.repo.path)
    async with ForgeHttpClient(clock=SystemClock()) as http:
        yield OnForge(gitea, repo, scenario, team, http)


def people_of(result: ReviewedResult) -> Sequence[str]:
    """Accounts whose reviews were read, in their order."""
    return [review.login for reading in result.readings for review in reading.evidence.reviews]


def instance_key(gitea: GiteaHandle, directory: Path) -> SshKey:
    """The forge's own key, which signs its merges and is available to the machine's owner."""
    private = gitea.directory / "keys" / "instance"
    assert private.exists(), sorted(path.name for path in (gitea.directory / "keys").iterdir())
    copy = directory / "instance"
    copy.write_bytes(private.read_bytes())
    copy.chmod(0o600)
    copy.with_name("instance.pub").write_text(gitea.signing_key_pub + "\n")
    return SshKey("instance", copy)
