"""What a team does with pull requests, on a real Gitea and on the doubles of GitHub and GitLab.

The doubles keep their Git data in the team's own checkout, and merge with the real git, in the shapes that ADR 0029
lists.
"""

from abc import ABC, abstractmethod
from collections import Counter
from typing import Any

from gitops_ctl.core.http import HttpClient
from gitops_ctl.server.forge.gitea import BOT
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.git.forge import gitlab
from tests.support.git.forge.gitea import GiteaHandle
from tests.support.git.forge.github import FakeGithub
from tests.support.waiting import block_until


class PullDriver(ABC):
    """One project on a forge.

    Attributes:
        key: the forge's signing key.
        url, spec, token, ca: what a GitSource needs to follow the project.
    """

    repo: RepoBuilder
    url: str
    spec: dict[str, str]
    token = "good"
    ca = b""

    def __init__(self, http: HttpClient, key: SshKey) -> None:
        self.http, self.key = http, key

    def host(self, repo: RepoBuilder) -> None:
        """Create the project from a checkout."""
        self.repo, self.url = repo, f"file://{repo.git_dir}"

    @abstractmethod
    def push(self, branch: str) -> None: ...

    @abstractmethod
    def open(self, branch: str, *, user: str = BOT, base: str = "main") -> int: ...

    @abstractmethod
    def approve(self, number: int, *users: str) -> None: ...

    @abstractmethod
    def dismiss(self, number: int) -> None:
        """Take back every approval."""

    @abstractmethod
    def retarget(self, number: int) -> None:
        """Make main the base."""

    @abstractmethod
    def merge(self, number: int, *, how: str = "squash") -> str:
        """Press the button, and return the new tip of the base."""

    @abstractmethod
    def mark_merged(self, number: int, commit: str) -> None:
        """Record a commit that is already on main as the merge of the pull request."""


class GiteaPulls(PullDriver):
    def __init__(self, http: HttpClient, key: SshKey, server: GiteaHandle) -> None:
        super().__init__(http, key)
        self.server, self.token, self.ca = server, server.bot_token, server.ca
        self._open: dict[int, str] = {}

    def host(self, repo: RepoBuilder) -> None:
        self.repo, self.project = repo, self.server.create_repo(like=repo.path)
        self.url = f"file://{self.project.on_disk}"
        self.spec = {"provider": "gitea", "baseURL": self.server.url, "project": self.project.project}

    def git(self, *arguments: str) -> str:
        """Run git in the server's copy."""
        return self.server.git(f"--git-dir={self.project.on_disk}", *arguments).strip()

    def push(self, branch: str) -> None:
        head = self.repo.head(branch)
        self.project.put(branch, commit=head, source=self.repo.path)
        refs = [f"refs/pull/{number}/head" for number, name in self._open.items() if name == branch]
        block_until(
            lambda: all(self.git("rev-parse", ref) == head for ref in refs), what="the pull request has the push"
        )

    def open(self, branch: str, *, user: str = BOT, base: str = "main") -> int:
        answers: list[Any] = []

        def is_open() -> bool:
            answers.append(self.project.api("POST", "/pulls", {"head": branch, "base": base, "title": "t"}, user=user))
            return bool(answers[-1].status == 201)

        block_until(is_open, what="the forge has seen the branch")
        number = int(answers[-1].body["number"])
        self._open[number] = branch
        return number

    def approve(self, number: int, *users: str) -> None:
        for user in users:
            assert self.project.review(number, user, "APPROVED").status == 200

    def dismiss(self, number: int) -> None:
        for review in self.project.api("GET", f"/pulls/{number}/reviews").body:
            path = f"/pulls/{number}/reviews/{review['id']}/dismissals"
            assert self.project.api("POST", path, {"message": "no"}).status == 200

    def retarget(self, number: int) -> None:
        assert self.project.api("PATCH", f"/pulls/{number}", {"base": "main"}).status == 201

    def merge(self, number: int, *, how: str = "squash") -> str:
        tip = self.project.merge(number, how=how)
        del self._open[number]
        self.repo.git("fetch", "--quiet", str(self.project.on_disk), self.project.pull(number)["base"]["ref"])
        self.repo.branch(self.project.pull(number)["base"]["ref"], at=tip)
        return tip

    def mark_merged(self, number: int, commit: str) -> None:
        assert self.project.api("PATCH", "", {"has_pull_requests": True, "allow_manual_merge": True}).status == 200
        body = {"Do": "manually-merged", "MergeCommitID": commit}
        block_until(lambda: self.project.api("POST", f"/pulls/{number}/merge", body).status == 200, what="it is marked")
        del self._open[number]


class _DoublePulls(PullDriver):
    """Each action on a pull request takes an hour. The doubles date every merge at nine."""

    ref: str

    def __init__(self, http: HttpClient, key: SshKey) -> None:
        super().__init__(http, key)
        self._hours: Counter[int] = Counter()

    def _next_hour(self, number: int) -> int:
        self._hours[number] += 1
        return self._hours[number]

    def _move_ref(self, number: int, head: str) -> None:
        self.repo.git("update-ref", self.ref.format(number), head)


class GithubPulls(_DoublePulls):
    ref = "refs/pull/{}/head"

    def __init__(self, github: FakeGithub, key: SshKey) -> None:
        super().__init__(github, key)
        self.github = github
        self.spec = {"provider": "github", "baseURL": "https://github.com", "project": github.full_name}

    def push(self, branch: str) -> None:
        head = self.github.branches[branch] = self.repo.head(branch)
        for pull in self.github.pulls:
            if (pull.head, pull.state) == (branch, "open"):
                pull.sha = head
                self._move_ref(pull.number, head)

    def open(self, branch: str, *, user: str = BOT, base: str = "main") -> int:
        pull = self.github.open(branch, author=user, base=base)
        self._move_ref(pull.number, pull.sha)
        return pull.number

    def approve(self, number: int, *users: str) -> None:
        for user in users:
            head = self.github.pulls[number - 1].sha
            self.github.review(number, user, "APPROVED", commit=head, hour=self._next_hour(number))

    def dismiss(self, number: int) -> None:
        for review in self.github.reviews[number]:
            review["state"] = "DISMISSED"

    def retarget(self, number: int) -> None:
        self.github.pulls[number - 1].base = "main"
        self.github.event(number, "base_ref_changed", hour=self._next_hour(number))

    def merge(self, number: int, *, how: str = "squash") -> str:
        pull = self.github.pulls[number - 1]
        self.repo.switch(pull.base)
        if how == "squash":
            self.repo.git("merge", "--quiet", "--squash", pull.sha)
            tip = self.repo.commit(signer=self.key, message=self.repo.git("log", "-1", "--format=%B", pull.sha))
        else:
            tip = self.repo.merge(pull.sha, signer=self.key)
        self.mark_merged(number, tip)
        return tip

    def mark_merged(self, number: int, commit: str) -> None:
        pull = self.github.pulls[number - 1]
        pull.state, pull.merge_sha = "closed", commit


class GitlabPulls(_DoublePulls):
    """GitLab squashes onto the merge base, and then merges that commit (app/services/merge_requests/create_ref_service.rb)."""

    ref = "refs/merge-requests/{}/head"

    def __init__(self, server: gitlab.FakeGitlab, key: SshKey) -> None:
        super().__init__(server, key)
        self.gitlab = server
        self.spec = {"provider": "gitlab", "baseURL": gitlab.BASE, "project": server.path}

    def push(self, branch: str) -> None:
        head = self.gitlab.branches[branch] = self.repo.head(branch)
        for request in self.gitlab.requests:
            if (request.source, request.state) == (branch, "opened"):
                self.gitlab.push(request, head, hour=self._next_hour(request.iid))
                self._move_ref(request.iid, head)

    def open(self, branch: str, *, user: str = BOT, base: str = "main") -> int:
        request = self.gitlab.open(branch, author=user, target=base)
        self._move_ref(request.iid, request.sha)
        return request.iid

    def approve(self, number: int, *users: str) -> None:
        for user in users:
            self.gitlab.approve(self.gitlab.requests[number - 1], user, hour=self._next_hour(number))

    def dismiss(self, number: int) -> None:
        self.gitlab.requests[number - 1].approved_by = []

    def retarget(self, number: int) -> None:
        request = self.gitlab.requests[number - 1]
        self.gitlab.retarget(request, "main", hour=self._next_hour(number))

    def merge(self, number: int, *, how: str = "squash") -> str:
        """`how` is `merge`, `squash`, or `squash-ff` for a project that allows only fast-forward merges."""
        request, repo = self.gitlab.requests[number - 1], self.repo
        merged = request.sha
        if how != "merge":
            onto = request.target if how == "squash-ff" else repo.git("merge-base", request.target, request.sha)
            repo.branch("squashed", at=onto)
            repo.git("merge", "--quiet", "--squash", request.sha)
            merged = request.squash_sha = repo.commit(signer=self.key)
        repo.switch(request.target)
        if how == "squash-ff":
            repo.git("merge", "--quiet", "--ff-only", merged)
        else:
            request.merge_sha = repo.merge(merged, signer=self.key)
        request.state = "merged"
        return repo.head()

    def mark_merged(self, number: int, commit: str) -> None:
        request = self.gitlab.requests[number - 1]
        request.state, request.squash_sha = "merged", commit
