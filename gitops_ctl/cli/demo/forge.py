"""A demo with pull requests: its repository is on a real Gitea, and people read and merge what the controller proposes."""

import re
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from gitops_ctl.api.names import API_VERSION
from gitops_ctl.cli.demo.repository import Repository, Team
from gitops_ctl.cli.demo.stage import Cluster, Stage, secret
from gitops_ctl.cli.demo.world import World, comes_true, require
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, int_at, list_at, object_at, text_at
from gitops_ctl.local.gitea import BOT, DOMAIN, OWNER, GiteaFolder
from gitops_ctl.local.giteaclient import GiteaClient
from gitops_ctl.local.gitserver import Login
from gitops_ctl.local.workshop import Person, Workshop

_PROPOSER: Final = "gitops-ctl"
_COMMENT: Final = re.compile(r"<!--.*?-->\n?")
"""What the forge does not show of a text."""


class ForgeRepository(Repository):
    """A repository on the Gitea that runs beside a cluster; its source has a forge and a proposer."""

    def __init__(self, stage: Stage, cluster: Cluster, team: Team, api: GiteaClient) -> None:
        self._api, self._forge_url, self._folder = api, cluster.state.forge, GiteaFolder(cluster.folder.forge)
        self._project = f"{OWNER}/{team.name}"
        super().__init__(
            team,
            Workshop(stage.home, self._folder.ca_file, Login(OWNER, self._folder.password(OWNER))),
            url=f"{self._forge_url}/{self._project}.git",
            reader=Login(BOT, self._folder.token(BOT)),
            proposer_key=Person(BOT, self._folder.bot_key).public_key,
        )

    async def pull_request(self, proposal: JsonObject) -> JsonObject:
        """The pull request of a Proposal, as the forge shows it."""
        return await self._api.call("GET", f"/repos/{self._project}/pulls/{int_at(proposal, 'status', 'number')}")

    async def publish(self, message: str, cluster: Cluster) -> None:
        """The repository is made first: the bot may push, and a merge that a person pushes closes the pull request."""
        api, path = self._api, f"/repos/{self._project}"
        await api.call("POST", "/user/repos", {"name": self.team.name, "default_branch": "main"})
        await api.call("PATCH", path, {"allow_manual_merge": True, "autodetect_manual_merge": True})
        await api.call("PUT", f"{path}/collaborators/{BOT}", {"permission": "write"})
        await super().publish(message, cluster)

        async def takes_pull_requests() -> bool:
            return not (await api.call("GET", path)).get("empty")

        is_noticed = await comes_true(takes_pull_requests, clock=cluster.client.clock)
        require(is_noticed, "Gitea does not notice the first push")

    def _objects(self) -> Iterator[JsonObject]:
        """With the token for the API, the key that signs what is proposed, and the manager's right to read both."""
        namespace, token, key = self.team.namespace, f"{self.team.name}-forge", f"{self.team.name}-proposer"
        for tree in super()._objects():
            if text_at(tree, "kind") == "Role":
                yield secret(namespace, token, {"token": self._folder.token(BOT)})
                yield secret(namespace, key, {"identity": self._folder.bot_key.read_text(encoding="ascii")})
                rule = {"apiGroups": [""], "resources": ["secrets"], "resourceNames": [token, key], "verbs": ["get"]}
                yield {**tree, "rules": [*list_at(tree, "rules"), rule]}
            elif text_at(tree, "kind") == "GitSource":
                forge = {"provider": "gitea", "baseURL": self._forge_url, "project": self._project}
                more: JsonObject = {
                    "forge": {**forge, "credentialsSecretRef": {"name": token}},
                    "proposer": {"name": _PROPOSER, "email": f"{BOT}@{DOMAIN}", "signingKeySecretRef": {"name": key}},
                }
                yield {**tree, "spec": {**object_at(tree, "spec"), **more}}
            else:
                yield tree


async def on_forge(stage: Stage, cluster: Cluster, team: Team) -> ForgeRepository:
    """The repository of a team on the forge beside `cluster`."""
    folder = GiteaFolder(cluster.folder.forge)
    login = (OWNER, folder.password(OWNER))
    api = GiteaClient(cluster.state.forge, login=login, ca=folder.ca_file.read_bytes(), clock=stage.clock)
    return ForgeRepository(stage, cluster, team, await stage.stack.enter_async_context(api))


class ForgeWorld(World):
    """A world with pull requests."""

    repository: ForgeRepository

    async def proposals(self) -> Sequence[JsonObject]:
        """All Proposals, those that are over too."""
        path = f"/apis/{API_VERSION}/namespaces/{self.repository.team.namespace}/proposals"
        return (await self.client.list_all(path)).items

    async def proposal(self, purpose: str) -> JsonObject:
        """The Proposal of that purpose whose pull request is open; empty when there is none."""
        fitting = (one for one in await self.proposals() if text_at(one, "spec", "reason") == purpose)
        return next((one for one in fitting if text_at(one, "status", "phase") == "Open"), EMPTY)

    async def opened(self, purpose: str) -> JsonObject:
        """The Proposal of that purpose, once its pull request is open."""

        async def is_open() -> bool:
            return bool(text_at(await self.proposal(purpose), "status", "url"))

        await self.until(f"a pull request for {purpose} is open", is_open)
        return await self.proposal(purpose)

    async def review(self, proposal: JsonObject, *, expected: Sequence[str], with_text: bool = False) -> None:
        """Show a pull request and its difference, in which exactly the expected lines have to be changed."""
        status, shown = object_at(proposal, "status"), await self.repository.pull_request(proposal)
        self.show(f"{text_at(status, 'url')}\n{text_at(shown, 'title')}")
        if with_text:
            self.show(_COMMENT.sub("", text_at(shown, "body")))
        self.workshop.git("fetch", "--quiet", "origin", "main", text_at(status, "branch"))
        difference = self.workshop.git("diff", f"origin/main...{text_at(status, 'headCommit')}")
        self.show(difference)
        changed = [
            line for line in difference.splitlines() if line[:1] in ("+", "-") and line[:3] not in ("+++", "---")
        ]
        require(sorted(changed) == sorted(expected), "the pull request changes other lines")

    async def merge(self, purpose: str, *, author: str) -> None:
        """A signed merge commit, made in the checkout and pushed."""
        proposal = await self.proposal(purpose)
        branch, number = text_at(proposal, "status", "branch"), int_at(proposal, "status", "number")
        self.show(f"$ git fetch origin {branch} && git merge --no-ff -S FETCH_HEAD && git push")
        self.workshop.git("fetch", "--quiet", "origin", branch)
        message = f"Merge pull request #{number}: {purpose}"
        self.workshop.run_signed("merge", "--quiet", "--no-ff", "-m", message, "FETCH_HEAD", author=author)
        await self.push()
        await self.until_applied(f"{self.head()[:12]} is accepted and applied")
        await self.until(f"pull request #{number} is open no longer", partial(self._is_closed, proposal))

    async def _is_closed(self, proposal: JsonObject) -> bool:
        return text_at(await self.repository.pull_request(proposal), "state") != "open"

    async def witnesses(self) -> list[JsonObject]:
        """The Proposals too."""
        return [*await super().witnesses(), *await self.proposals()]
