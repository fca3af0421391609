"""A client that administers the local Gitea: accounts and repositories, which forge adapters do not cover."""

import json
from base64 import b64encode
from typing import Self

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TerminalError
from gitops_ctl.core.http import HttpRequestLimits
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.git.forge.http import ForgeHttpClient


class GiteaClient:
    """A Gitea API client with basic authentication, to be used with `async with`.

    Args:
        url: URL of the server.
        login: user name and password.
        ca: the server's CA certificate in PEM format.
        clock: used for retries.
    """

    def __init__(self, url: str, *, login: tuple[str, str], ca: bytes, clock: Clock) -> None:
        self._url = f"{url}/api/v1"
        self._login = login
        self._limits = HttpRequestLimits(ca=ca)
        self._http = ForgeHttpClient(clock=clock)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._http.close()

    async def call(self, method: str, path: str, payload: JsonObject | None = None) -> JsonObject:
        """Send one request and return the response object, or an empty one if the body is not an object.

        Raises:
            TerminalError: LOCAL_SYSTEM, the server rejects the request.
        """
        user, password = self._login
        headers = {"Authorization": "Basic " + b64encode(f"{user}:{password}".encode()).decode()}
        body = b"" if payload is None else json.dumps(payload).encode()
        if body:
            headers["Content-Type"] = "application/json"
        response = await self._http.request(method, self._url + path, headers=headers, body=body, limits=self._limits)
        if response.status >= 300:
            output = redact_text(response.body.decode("utf-8", "replace")[:300], known=(password,))
            raise TerminalError(f"{method} {path}: status {response.status}: {output}", code=ErrorCode.LOCAL_SYSTEM)
        result = json.loads(response.body) if response.body.strip() else {}
        return result if isinstance(result, dict) else {}

    async def create_account(self, user: str, *, password: str, email: str) -> None:
        """Create an account. Requires an administrator.

        Raises:
            TerminalError: the server rejects the request.
        """
        desired: JsonObject = {"username": user, "email": email, "password": password, "must_change_password": False}
        await self.call("POST", "/admin/users", desired)

    async def create_token(self, user: str) -> str:
        """Create and return a token with all scopes.

        Raises:
            TerminalError: the server rejects the request.
        """
        created = await self.call("POST", f"/users/{user}/tokens", {"name": "gitops-ctl", "scopes": ["all"]})
        return get_str(created, "sha1")


async def wait_until_ready(url: str, *, ca: bytes, clock: Clock, poll_s: float) -> None:
    """Poll the Gitea server at `url` until its version endpoint returns status 200, without a time limit."""
    async with ForgeHttpClient(clock=clock) as http:
        while True:
            try:
                response = await http.request(
                    "GET", f"{url}/api/v1/version", idempotent=False, limits=HttpRequestLimits(ca=ca)
                )
                if response.status == 200:
                    return
            except GitopsError:
                pass
            await clock.sleep(poll_s)
