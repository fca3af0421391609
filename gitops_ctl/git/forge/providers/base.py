"""The base class of the adapters for forges with a REST API, with the logic that they share."""

from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Mapping
from typing import ClassVar, Literal, NamedTuple, NoReturn

from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.git.forge.comments import CLOSE_MARKER, add_marker, find_own_comment
from gitops_ctl.git.forge.errors import BaseMissing, HeadMissing, RepositoryUnavailable
from gitops_ctl.git.forge.model import ForgeBranch, PullComment, PullRequest
from gitops_ctl.git.forge.rest import RestClient, RestResponse, take


class TokenPermissions(NamedTuple):
    """The names of the permissions that a token needs for each kind of request to a forge, for error messages."""

    read: str
    pulls: str
    comments: str
    statuses: str
    user: str


class RestAdapter(ABC):
    """The part of `ForgeAdapter` that is the same for every forge. Paths are relative to the project."""

    _NEEDS: ClassVar[TokenPermissions]
    _PULL_NOUN: ClassVar = "pull request"
    _LOGIN_FIELD: ClassVar = "login"

    def __init__(self, rest: RestClient, *, project: str, root: str) -> None:
        self._rest = rest
        self._project = project
        self._root = root
        self._login = ""

    @abstractmethod
    async def get_branch(self, name: str) -> ForgeBranch | None: ...

    @abstractmethod
    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]: ...

    @abstractmethod
    def _list_pulls(
        self, state: Literal["open", "all"], *, base: str = "", head: str = ""
    ) -> AsyncIterator[PullRequest]:
        """Yield the pull requests in `state`, filtered by `base` branch if given. The forge may ignore `head`.

        The most recently updated come first, unless `head` is given.
        """

    @abstractmethod
    async def _write_comment(self, pr: PullRequest, body: str, *, replaces: PullComment | None) -> RestResponse: ...

    @abstractmethod
    async def _set_open(self, pr: PullRequest, *, is_open: bool) -> PullRequest: ...

    async def find_open(self, head_branch: str, *, base: str) -> PullRequest | None:
        async for pr in self._list_pulls("open", base=base, head=head_branch):
            if pr.head.branch == head_branch and pr.base.branch == base and not pr.is_fork:
                return pr
        return None

    async def list_open(self, base: str, *, limit: int = 50) -> tuple[PullRequest, ...]:
        return tuple([pr async for pr in take(self._list_pulls("open", base=base), limit)])

    async def find_by_marker(self, marker: str, *, limit: int = 200) -> tuple[PullRequest, ...]:
        return tuple([pr async for pr in take(self._list_pulls("all"), limit) if marker in pr.body])

    async def put_comment(self, pr: PullRequest, *, marker: str, text: str) -> int:
        body = add_marker(text, marker)
        existing = await self._find_own_comment(await self.list_comments(pr), marker)
        if existing is None:
            return get_int((await self._write_comment(pr, body, replaces=None)).object, "id")
        if existing.text != body:
            await self._write_comment(pr, body, replaces=existing)
        return existing.id

    async def close(self, pr: PullRequest, *, reason: str) -> PullRequest:
        await self.put_comment(pr, marker=CLOSE_MARKER, text=reason)
        return await self._set_open(pr, is_open=False)

    async def reopen(self, pr: PullRequest) -> PullRequest:
        if await self.get_branch(pr.head.branch) is None:
            raise HeadMissing(f"the branch {pr.head.branch} of {self._PULL_NOUN} {pr.number} does not exist")
        return await self._set_open(pr, is_open=True)

    async def _get(self, path: str, query: Mapping[str, str] | None = None) -> RestResponse:
        return await self._rest.get(self._root + path, permission=self._NEEDS.read, query=query)

    async def _find(self, path: str) -> RestResponse | None:
        return await self._rest.find(self._root + path, permission=self._NEEDS.read)

    async def _send(self, method: str, path: str, payload: JsonObject, permission: str) -> RestResponse:
        return await self._rest.send(method, self._root + path, payload, permission=permission)

    async def _find_own_comment(self, comments: tuple[PullComment, ...], marker: str) -> PullComment | None:
        if not self._login:
            user = await self._rest.get("/user", permission=self._NEEDS.user)
            self._login = get_str(user.object, self._LOGIN_FIELD)
        return find_own_comment(comments, login=self._login, marker=marker)

    def _require_name(self, full_name: str) -> None:
        if full_name.lower() != self._project.lower():
            raise RepositoryUnavailable(f"the project {self._project} was moved to {full_name}")

    async def _raise_create_error(
        self, response: RestResponse, *, head: str, base: str, unclear: tuple[int, ...]
    ) -> NoReturn:
        """Raise the error for a pull request that could not be created.

        For an HTTP status in `unclear`, first check whether the base or head branch is missing.
        """
        if response.status in unclear:
            if await self.get_branch(base) is None:
                raise BaseMissing(f"{response.call}: the base branch {base} does not exist")
            if await self.get_branch(head) is None:
                raise HeadMissing(f"{response.call}: the head branch {head} does not exist")
        self._rest.raise_for_status(response, permission=self._NEEDS.pulls)
