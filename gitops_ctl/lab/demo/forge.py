"""Support for demos with pull requests, which run against a real Gitea."""

import re
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from gitops_ctl.api.names import API_VERSION
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_list, get_object, get_str
from gitops_ctl.lab.demo.driver import DemoDriver, poll_until, require
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.demo.repository import PLATFORM, DemoRepository, Team
from gitops_ctl.lab.git.checkout import DemoCheckout, DemoSigner
from gitops_ctl.lab.git.server import GitLogin
from gitops_ctl.server.forge.gitea import BOT, DOMAIN, OWNER, GiteaDirectory
from gitops_ctl.server.forge.gitea_client import GiteaClient

_PROPOSER: Final = "gitops-ctl"
_COMMENT: Final = re.compile(r"<!--.*?-->\n?")
"""HTML comments, which the forge does not display."""


class DemoForgeRepository(DemoRepository):
    """A demo's repository on the local Gitea. Its GitSource is set up so that the controller can open pull requests."""

    def __init__(self, env: DemoEnvironment, cluster: DemoCluster, team: Team, api: GiteaClient) -> None:
        self._api = api
        self._forge_url = cluster.state.forge
        self._directory = GiteaDirectory(cluster.directory.forge)
        self._project = f"{OWNER}/{team.name}"
        super().__init__(
            team,
            DemoCheckout(env.home, self._directory.ca_file, GitLogin(OWNER, self._directory.password(OWNER))),
            url=f"{self._forge_url}/{self._project}.git",
            reader=GitLogin(BOT, self._directory.token(BOT)),
            proposer_key=DemoSigner(BOT, self._directory.bot_key).public_key,
            forge_key=DemoSigner("forge", self._directory.instance_key).public_key,
        )

    async def call_forge(self, method: str, path: str = "", payload: JsonObject | None = None) -> JsonObject:
        """Send a request to Gitea's API as the repository's owner. `path` is below that of the repository."""
        return await self._api.call(method, f"/repos/{self._project}{path}", payload)

    async def get_pull_request(self, proposal: JsonObject) -> JsonObject:
        """Return the pull request of a Proposal from the forge API."""
        return await self.call_forge("GET", f"/pulls/{get_int(proposal, 'status', 'number')}")

    async def publish(self, message: str, cluster: DemoCluster, *, author: str = PLATFORM) -> None:
        """Create the repository on Gitea, commit and push the checkout, and create its GitSource and Sync in `cluster`.

        Returns once Gitea has registered the push. The controller's bot account may push, and a pushed merge closes its
        pull request.
        """
        await self._api.call("POST", "/user/repos", {"name": self.team.name, "default_branch": "main"})
        await self.call_forge("PATCH", "", {"allow_manual_merge": True, "autodetect_manual_merge": True})
        await self.call_forge("PUT", f"/collaborators/{BOT}", {"permission": "write"})
        await super().publish(message, cluster, author=author)

        async def takes_pull_requests() -> bool:
            return not (await self.call_forge("GET")).get("empty")

        is_noticed = await poll_until(takes_pull_requests, clock=cluster.client.clock)
        require(is_noticed, "Gitea did not register the first push")

    def _build_objects(self) -> Iterator[JsonObject]:
        """Yield the objects that set up the GitSource and Sync, extended so that the controller can open pull requests.

        This adds the GitSource's `forge` and `proposer`, their Secrets, and permission to read those.
        """
        namespace = self.team.namespace
        token = f"{self.team.name}-forge"
        key = f"{self.team.name}-proposer"
        for obj in super()._build_objects():
            if get_str(obj, "kind") == "Role":
                yield build_secret(namespace, token, {"token": self._directory.token(BOT)})
                yield build_secret(namespace, key, {"identity": self._directory.bot_key.read_text(encoding="ascii")})
                rule = {"apiGroups": [""], "resources": ["secrets"], "resourceNames": [token, key], "verbs": ["get"]}
                yield {**obj, "rules": [*get_list(obj, "rules"), rule]}
            elif get_str(obj, "kind") == "GitSource":
                forge = {"provider": "gitea", "baseURL": self._forge_url, "project": self._project}
                more: JsonObject = {
                    "forge": {**forge, "credentialsSecretRef": {"name": token}},
                    "proposer": {
                        "name": _PROPOSER,
                        "email": f"{BOT}@{DOMAIN}",
                        "signingKeySecretRef": {"name": key},
                        "completePullRequests": True,
                    },
                }
                yield {**obj, "spec": {**get_object(obj, "spec"), **more}}
            else:
                yield obj


async def create_forge_repository(env: DemoEnvironment, cluster: DemoCluster, team: Team) -> DemoForgeRepository:
    """Return a new demo repository for the Gitea of `cluster`. It exists only locally until it is published."""
    directory = GiteaDirectory(cluster.directory.forge)
    login = (OWNER, directory.password(OWNER))
    api = GiteaClient(cluster.state.forge, login=login, ca=directory.ca_file.read_bytes(), clock=env.clock)
    return DemoForgeRepository(env, cluster, team, await env.stack.enter_async_context(api))


class ForgeDriver(DemoDriver):
    """A demo driver whose steps can also wait for, show and merge the controller's pull requests on Gitea."""

    repository: DemoForgeRepository

    async def list_proposals(self) -> Sequence[JsonObject]:
        """Return all Proposals, including finished ones."""
        path = f"/apis/{API_VERSION}/namespaces/{self.repository.team.namespace}/proposals"
        return (await self.client.list_all(path)).items

    async def find_proposal(self, purpose: str) -> JsonObject:
        """Return the open Proposal whose `spec.reason` is `purpose`, or an empty object."""
        matches = (item for item in await self.list_proposals() if get_str(item, "spec", "reason") == purpose)
        return next((match for match in matches if get_str(match, "status", "phase") == "Open"), EMPTY)

    async def wait_for_pull_request(self, purpose: str) -> JsonObject:
        """Wait until the Proposal whose `spec.reason` is `purpose` has an open pull request. Return the Proposal."""

        async def is_open() -> bool:
            return bool(get_str(await self.find_proposal(purpose), "status", "url"))

        await self.wait_until(f"a pull request for {purpose} is open", is_open)
        return await self.find_proposal(purpose)

    async def review(self, proposal: JsonObject, *, expected: Sequence[str], with_text: bool = False) -> None:
        """Show a Proposal's pull request and its diff, and require that it changes exactly the `expected` lines.

        Those lines start with `+` or `-`. `with_text` also shows the pull request's description.
        """
        status = get_object(proposal, "status")
        shown = await self.repository.get_pull_request(proposal)
        self.show(f"{get_str(status, 'url')}\n{get_str(shown, 'title')}")
        if with_text:
            self.show(_COMMENT.sub("", get_str(shown, "body")))
        self.git.run("fetch", "--quiet", "origin", "main", get_str(status, "branch"))
        difference = self.git.run("diff", f"origin/main...{get_str(status, 'headCommit')}")
        self.show(difference)
        changed = [
            line for line in difference.splitlines() if line[:1] in ("+", "-") and line[:3] not in ("+++", "---")
        ]
        require(sorted(changed) == sorted(expected), "the pull request changes unexpected lines")

    async def merge(self, purpose: str, *, author: str) -> None:
        """Merge the open pull request for `purpose` with a merge commit that `author` signs, and push it.

        Waits until the commit is applied and the pull request is closed.
        """
        proposal = await self.find_proposal(purpose)
        branch = get_str(proposal, "status", "branch")
        number = get_int(proposal, "status", "number")
        self.show(f"$ git fetch origin {branch} && git merge --no-ff -S FETCH_HEAD && git push")
        self.git.run("fetch", "--quiet", "origin", branch)
        message = f"Merge pull request #{number}: {purpose}"
        self.git.run_signed("merge", "--quiet", "--no-ff", "-m", message, "FETCH_HEAD", author=author)
        await self.push()
        await self.wait_until_applied(f"{self.head()[:12]} is accepted and applied")
        await self.wait_until(f"pull request #{number} is closed", partial(self._is_closed, proposal))

    async def _is_closed(self, proposal: JsonObject) -> bool:
        return get_str(await self.repository.get_pull_request(proposal), "state") != "open"

    async def list_relevant_objects(self) -> list[JsonObject]:
        """Return the objects whose status helps to explain a timeout, including the Proposals."""
        return [*await super().list_relevant_objects(), *await self.list_proposals()]
