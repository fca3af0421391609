"""A repository with data for two switches, whose pull requests the checks reconciler completes."""

from base64 import b64encode
from dataclasses import dataclass, replace
from types import SimpleNamespace

from gitops_ctl.app.checks import pull_request
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.documents.nac.export import ExportOptions
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.git.forge.model import ForgeAccount, PullBase, PullHead, PullRequest, PullReview
from gitops_ctl.git.source.checks.completer import PullCompleter
from gitops_ctl.workflows.projects.resolve import plan_update
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.trees import ResolveTarget
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.git.source.checks_forge import AT, ChecksHarness, Secrets
from tests.support.trust.scenario import POLICY_PATH, person, ssh_line, usual_team

DATA, OTHER_DATA, ACCESS, CORE = "data/vlans.yaml", "data/work.yaml", "configs/access.yaml", "configs/core.yaml"
PROPOSER = {"name": "robot", "email": "robot@example.net", "signingKeySecretRef": {"name": "key"}}
_RULES = (
    {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
    {"paths": [CORE], "verbs": ["edit", "delete"], "roles": ["admin"]},
    {"paths": ["**"], "verbs": ["edit", "delete", "enforce", "consent"], "roles": ["author"]},
    {"verbs": ["merge"], "roles": ["author"]},
)


def build_data(*vlans, device="access", more=""):
    entries = ", ".join(f"{{id: {vlan}}}" for vlan in vlans)
    return f"iosxe:\n  devices:\n    - name: {device}\n      configuration: {{vlan: {{vlans: [{entries}]}}{more}}}\n"


def build_policy(*, review, **merges):
    team = usual_team()
    return team.policy(
        {"author": ["ann", "bob", "adm"], "admin": ["adm", "bob"]},
        rules=_RULES,
        people=[person(name, team[name], forgeAccounts=[name]) for name in ("ann", "bob", "adm")],
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}], **merges},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["configs/**"]}],
        requireReview=review,
        allowBranchUpdates=True,
    )


def resolve(directory):
    """Return the files that the hook would write in a checkout."""
    options = ExportOptions(namespace="net")
    plan = plan_update(DirectoryFiles(directory), ResolveTarget("", "configs"), ResolveCache(), options).plan
    return plan.created | plan.changed


class _Keys(Secrets):
    """Also has the proposer's key, and keeps the applied Proposals by name."""

    def __init__(self):
        super().__init__()
        self.proposals = {}

    async def list_all(self, _path):
        return SimpleNamespace(items=list(self.proposals.values()))

    async def apply(self, _path, obj, **_options):
        self.proposals[obj["metadata"]["name"]] = obj

    async def get(self, path):
        if not path.endswith("/key"):
            return await super().get(path)
        return {"data": {"identity": b64encode(usual_team()["robot"].path.read_bytes()).decode()}}


@dataclass
class CompletedPulls(ChecksHarness):
    """Pull request 1 is from the branch `topic`. `report` is the last one before the comment was written."""

    requires_check: bool = True
    followed: tuple[str, ...] = ("main",)
    report = None

    @classmethod
    async def start(cls, directory, *, review=False, **merges):
        pull_request.register_device_checks()
        policy = build_policy(review=review, **merges)
        files = {POLICY_PATH: policy, DATA: build_data(10), "data/core.yaml": build_data(10, device="core")}
        for path, text in files.items():
            (directory / "seed" / path).parent.mkdir(parents=True, exist_ok=True)
            (directory / "seed" / path).write_text(text)
        remote = BareRemote.holding(directory, files | resolve(directory / "seed"), signer=usual_team()["adm"])

        spec = {"proposer": {**PROPOSER, "completePullRequests": True}}
        site = cls(
            directory, usual_team(), remote, remote.head("main"), digest_bytes(policy.encode()), api=_Keys(), spec=spec
        )
        site.forge.read_tip = remote.head
        await site.accept(site.root)
        site.restart()
        remote.person.branch("topic")
        return site

    def build_completer(self):
        site = self

        class Recording(PullCompleter):
            async def complete(self, pull, report):
                site.report = await super().complete(pull, report)
                return site.report

        async def is_check_required(_source, _check):
            return self.requires_check

        return Recording(
            client=self.api,
            git=self.git,
            clock=self.clock,
            require_leader=lambda: None,
            run_check=self.check.check,
            is_check_required=is_check_required,
            list_followed=lambda _source: self.followed,
        )

    def commit(self, files, *, by="ann", has_hook=False, delete=()):
        repo = self.remote.person
        for path, text in files.items():
            repo.write(path, text)
        return repo.commit(resolve(repo.path) if has_hook else {}, delete=delete, signer=self.team[by] if by else None)

    def read(self, path):
        return (self.remote.person.path / path).read_text()

    async def change_main(self, files, *, has_hook=True):
        repo = self.remote.person
        repo.switch("main")
        commit = self.commit(files, by="adm", has_hook=has_hook)
        repo.git("push", "--quiet", "origin", "main")
        repo.switch("topic")
        await self.accept(commit)

    def push(self, *, is_fork=False):
        """Push the branch, and let the forge list its head."""
        repo = self.remote.person
        repo.git("push", "--quiet", "origin", "topic", "topic:refs/pull/1/head")
        head = PullHead("2" if is_fork else "1", "topic", repo.head("topic"))
        base = PullBase("main", self.root, "1")
        self.forge.pulls = [PullRequest(1, "", "open", "", "", head, base, ForgeAccount("ann", 1), AT, AT)]

    def pull_branch(self):
        self.remote.person.git("pull", "--quiet", "--ff-only", "origin", "topic")

    def approve(self, login="bob"):
        pull = self.forge.pulls[0]
        self.forge.reviews[1] = [PullReview(ForgeAccount(login, 2), "approved", pull.head.sha, AT)]
        self.forge.pulls = [replace(pull, updated=self.clock.wall())]

    async def check_pull(self, **options):
        """Push, run one pass, and return what the report says about completing."""
        self.push(**options)
        self.passes(61)
        await self.tell()
        return self.report.completion
