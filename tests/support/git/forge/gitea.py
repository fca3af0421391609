"""A real Gitea server, started once per test process.

`gitea` signs its merge commits; `gitea_unsigned` does not. Repositories, branches, reviews and merges are created
through Gitea's API and git, independently of the adapter under test. In a repository without rules, test setup is
written directly to the server's disk, because a push starts the whole Gitea program once per hook. gitops-ctl itself
always pushes.

    repo = gitea.create_repo()
    repo.push("topic", {"a.yaml": "a: 2\n"})
    pull = repo.api("POST", "/pulls", {"head": "topic", "base": "main", "title": "t"}, user="bot")
"""

import asyncio
import configparser
import json
import secrets
import ssl
import subprocess
import sys
import threading
import urllib.error
import urllib.request
from base64 import b64encode
from collections.abc import Coroutine, Iterator, Mapping
from concurrent.futures import Future
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.lab.git.server import build_git_environment
from gitops_ctl.server.forge.gitea import BOT, OWNER, GiteaServer, build_gitea, find_gitea
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.runner.needs import prefers_newest
from tests.support.waiting import block_until

REVIEWERS = ("network-author", "change-approver", "second-approver", "stranger")
_NO_COMMIT = "0" * 40


@dataclass(frozen=True)
class GiteaResponse:
    """A response of the server."""

    status: int
    body: Any


class GiteaHandle:
    """The running server.

    Attributes:
        url: its address, https.
        ca_file, ca: its authority, as a file and as PEM.
        certificate: files of its certificate and key, for a proxy before it.
        bot_key: private SSH key whose signatures it shows as verified.
        signing_key_pub: public SSH key that signs its merges.
        pid: of its process.
        timeout_s: of a call to its API.
    """

    def __init__(self, server: GiteaServer, loop: _Loop) -> None:
        self._server = server
        self._loop = loop
        directory = server.directory
        self.directory = directory.path
        self.url = server.url
        self.ca_file = directory.ca_file
        self.ca = directory.ca_file.read_bytes()
        self.certificate = (directory.certs / "gitea.crt", directory.certs / "gitea.key")
        self.bot_key = directory.bot_key
        self.signing_key_pub = directory.instance_key.read_text().strip()
        self.pid = server.pids["gitea"]
        self.timeout_s = 30.0
        self._ids: dict[str, int] = {}
        self._context = ssl.create_default_context(cafile=str(self.ca_file))

    @property
    def admin_token(self) -> str:
        return self.token_of(OWNER)

    @property
    def bot_token(self) -> str:
        return self.token_of(BOT)

    def token_of(self, user: str) -> str:
        """The token of an account; the account is made when it is not there."""
        if not self._server.directory.has_account(user):
            self._loop.run(self._server.ensure_account(user))
        return self._server.directory.token(user)

    def login_of(self, user: str) -> str:
        """An `Authorization` by password, which the server checks far faster than a token."""
        self.token_of(user)
        return "Basic " + b64encode(f"{user}:{self._server.directory.password(user)}".encode()).decode()

    def account_id(self, user: str) -> int:
        if user not in self._ids:
            self._ids[user] = int(self.call("GET", f"/users/{user}").body["id"])
        return self._ids[user]

    def limited_token(self, user: str, *scopes: str) -> str:
        """A token of that account that may do less."""
        desired = {"name": secrets.token_hex(4), "scopes": list(scopes)}
        made = self.call("POST", f"/users/{user}/tokens", desired, user=user)
        assert made.status == 201, made
        return str(made.body["sha1"])

    def call(self, method: str, path: str, tree: object = None, *, user: str = OWNER) -> GiteaResponse:
        """One plain call of the API as that account, apart from the client under test."""
        return self._send(method, path=f"/v1{path}", tree=tree, headers={"Authorization": self.login_of(user)})

    def notify_push(self, project: str, *, ref: str, old: str, new: str, user: str) -> None:
        """What the hook `post-receive` says to the server (Gitea's cmd/hook.go)."""
        pusher = {"UserID": self.account_id(user), "UserName": user}
        tree = {"RefFullNames": [ref], "OldCommitIDs": [old], "NewCommitIDs": [new], **pusher}
        headers = {"X-Gitea-Internal-Auth": f"Bearer {self._internal_token}"}
        output = self._send("POST", path=f"/internal/hook/post-receive/{project}", tree=tree, headers=headers)
        assert output.status == 200, output

    def create_repo(self, name: str = "", *, like: Path | None = None) -> GiteaRepo:
        """A public repository in which the bot and the reviewers may write: a copy of `like`, else one commit on main."""
        repo = GiteaRepo(self, OWNER, name or f"fabric-{secrets.token_hex(4)}")
        self.git("clone", "--quiet", "--bare", "--template=", str(like or self._first), str(repo.on_disk))
        adopted = self.call("POST", f"/admin/unadopted/{repo.project}")
        assert adopted.status == 204, adopted
        public = repo.api("PATCH", "", {"private": False})
        assert public.status == 200, public
        for user in (BOT, *REVIEWERS[:3]):
            self.token_of(user)
            repo.api("PUT", f"/collaborators/{user}", {"permission": "write"})
        return repo

    def git(self, *arguments: str, user: str = BOT) -> str:
        """What git prints, as that account."""
        options = {
            "http.sslCAInfo": str(self.ca_file),
            # Else it reads all authorities of the system, too.
            "http.sslCAPath": str(self.ca_file.parent),
            "http.extraHeader": f"Authorization: {self.login_of(user)}",
            "user.name": user,
            "user.email": f"{user}@example.net",
            "user.signingKey": str(self.bot_key),
            "gpg.format": "ssh",
            "maintenance.auto": "false",
        }
        given = [part for name, value in options.items() for part in ("-c", f"{name}={value}")]
        done = subprocess.run(
            ["git", *given, *arguments],
            cwd=self.directory,
            env=build_git_environment(self.directory),
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    @cached_property
    def _first(self) -> Path:
        first = RepoBuilder(self.directory / "first", author=f"{BOT} <{BOT}@example.net>")
        first.commit({"values.yaml": "kubeProxyReplacement: false\n"}, message="first")
        return first.path

    @cached_property
    def _internal_token(self) -> str:
        settings = configparser.ConfigParser(interpolation=None)
        settings.read_string(f"[top]\n{self._server.directory.configuration.read_text()}")
        return settings["security"]["INTERNAL_TOKEN"]

    def _send(self, method: str, *, path: str, tree: object, headers: Mapping[str, str]) -> GiteaResponse:
        data = None if tree is None else json.dumps(tree).encode()
        headers = {**headers, "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api{path}", data=data, headers=headers, method=method)
        try:
            with urllib.request.urlopen(request, context=self._context, timeout=self.timeout_s) as reply:
                return _said(reply.status, reply.read())
        except urllib.error.HTTPError as error:
            with error:
                return _said(error.code, error.read())


@dataclass
class GiteaRepo:
    """One repository on the server."""

    server: GiteaHandle
    owner: str
    name: str
    _has_rules: bool = False

    @property
    def project(self) -> str:
        return f"{self.owner}/{self.name}"

    @property
    def clone_url(self) -> str:
        return f"{self.server.url}/{self.project}.git"

    @property
    def on_disk(self) -> Path:
        """Where the server keeps it."""
        return self.server.directory / "data" / "gitea-repositories" / f"{self.project}.git"

    @property
    def id(self) -> int:
        return int(self.api("GET", "").body["id"])

    def api(self, method: str, path: str, tree: object = None, *, user: str = "") -> GiteaResponse:
        """A call below this repository."""
        self._has_rules |= path.startswith("/branch_protections")
        return self.server.call(method, f"/repos/{self.project}{path}", tree, user=user or self.owner)

    @cached_property
    def checkout(self) -> Path:
        """A work tree whose remote is this repository: it fetches from the disk, and pushes to the server."""
        directory = self.server.directory / "checkouts" / self.name
        pushes = f"--config=remote.origin.pushurl={self.clone_url}"
        self.server.git("clone", "--quiet", "--template=", pushes, str(self.on_disk), str(directory))
        return directory

    def git(self, *arguments: str, user: str = BOT) -> str:
        """Git in the checkout, as that account."""
        return self.server.git("-C", str(self.checkout), *arguments, user=user)

    def put(self, branch: str, *, commit: str, source: Path, user: str = BOT) -> None:
        """Force the branch to a commit of the repository at `source`, by a real push if the repository has rules."""
        ref, git = f"refs/heads/{branch}", self.server.git
        if self._has_rules:
            git("-C", str(source), "push", "--quiet", self.clone_url, f"+{commit}:{ref}", user=user)
            return
        there = f"--git-dir={self.on_disk}"
        old = git(there, "for-each-ref", "--format=%(objectname)", ref).strip() or _NO_COMMIT
        if old != commit:
            git(there, "fetch", "--quiet", "--no-write-fetch-head", str(source), f"+{commit}:{ref}")
            self.server.notify_push(self.project, ref=ref, old=old, new=commit, user=user)

    def push(
        self,
        branch: str,
        files: Mapping[str, str],
        *,
        base: str = "",
        user: str = BOT,
        message: str = "change",
        sign: bool = False,
    ) -> str:
        """Commit files on `branch`, which starts at `base` (the branch itself, else main), and push it; gives the commit id."""
        self.git("fetch", "--quiet", "--prune", "origin")
        remote = self.git("branch", "--remotes", "--format=%(refname:short)").split()
        start = base or (branch if f"origin/{branch}" in remote else "main")
        self.git("checkout", "--quiet", "-B", branch, f"origin/{start}" if f"origin/{start}" in remote else start)
        for name, text in files.items():
            path = self.checkout / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", *(["-S"] if sign else []), "-m", message, user=user)
        commit = self.git("rev-parse", "HEAD").strip()
        self.put(branch, commit=commit, source=self.checkout, user=user)
        block_until(
            lambda: self._heads_of(branch) <= {commit}, what="the open pull requests of the branch show the push"
        )
        return commit

    def delete_branch(self, branch: str, *, user: str = BOT) -> None:
        """Delete a branch, and wait until the server has closed what was open for it."""
        self.git("push", "--quiet", "origin", f":refs/heads/{branch}", user=user)
        block_until(lambda: not self._heads_of(branch), what="no pull request of the branch is open")

    def _heads_of(self, branch: str) -> set[str]:
        """Head commits of the open pull requests of a branch of this repository; the server works on them after the push."""
        output = self.api("GET", "/pulls?state=open&limit=50")
        listed = output.body if output.status == 200 else ()
        own = [each for each in listed if each["head"]["repo_id"] == each["base"]["repo_id"]]
        return {each["head"]["sha"] for each in own if each["head"]["label"] == branch}

    def tip(self, branch: str = "main") -> str:
        """Commit id of a branch, empty when there is none."""
        output = self.api("GET", f"/branches/{branch.replace('/', '%2F')}")
        return str(output.body["commit"]["id"]) if output.status == 200 else ""

    def pull(self, number: int) -> Any:
        return self.api("GET", f"/pulls/{number}").body

    def review(self, number: int, user: str, event: str, *, body: str = "looked at it") -> GiteaResponse:
        """A review by that account: APPROVED, REQUEST_CHANGES or COMMENT."""
        return self.api("POST", f"/pulls/{number}/reviews", {"event": event, "body": body}, user=user)

    def merge(self, number: int, user: str = "", *, how: str = "merge") -> str:
        """Merge it with the button, as soon as the server has compared; gives the merge commit."""

        def merged() -> bool:
            output = self.api("POST", f"/pulls/{number}/merge", {"Do": how}, user=user)
            again = output.status == 405 and "try again" in str(output.body).lower()
            assert output.status == 200 or again, output
            return output.status == 200

        block_until(merged, what=f"pull request {number} is merged")
        return str(self.pull(number)["merge_commit_sha"])


def _said(status: int, body: bytes) -> GiteaResponse:
    try:
        return GiteaResponse(status, json.loads(body) if body.strip() else None)
    except ValueError:
        return GiteaResponse(status, body.decode("utf-8", "replace"))


class _Loop:
    """An event loop on a thread that lives as long as the servers, which the kernel kills when that thread exits."""

    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True, name="gitea")
        self._thread.start()

    def run[Result](self, work: Coroutine[Any, Any, Result]) -> Result:
        done: Future[Result] = asyncio.run_coroutine_threadsafe(work, self._loop)
        return done.result(timeout=1200)

    def close(self) -> None:
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()


@pytest.fixture(scope="session")
def gitea(tmp_path_factory: pytest.TempPathFactory, pytestconfig: pytest.Config) -> Iterator[GiteaHandle]:
    """The server of this test process, with an instance key. The tier decides its release."""
    with run_gitea(tmp_path_factory.mktemp("gitea"), is_newest=prefers_newest(pytestconfig)) as handle:
        yield handle


@pytest.fixture
def gitea_unsigned(tmp_path_factory: pytest.TempPathFactory, pytestconfig: pytest.Config) -> Iterator[GiteaHandle]:
    """A second one that signs nothing; few tests need it, and it would cost more while it waits for them than to start."""
    directory = tmp_path_factory.mktemp("gitea-unsigned")
    with run_gitea(directory, is_newest=prefers_newest(pytestconfig), signs_merges=False) as handle:
        yield handle


@contextmanager
def run_gitea(directory: Path, *, is_newest: bool = False, signs_merges: bool = True) -> Iterator[GiteaHandle]:
    loop = _Loop()
    try:
        find = build_gitea if is_newest else find_gitea
        program = loop.run(find(progress=LineProgress(sys.__stderr__ or sys.stderr)))
        server = GiteaServer(program, directory, clock=SystemClock(), signs_merges=signs_merges)
        loop.run(server.start())
        try:
            yield GiteaHandle(server, loop)
        finally:
            loop.run(server.stop())
    finally:
        loop.close()
