"""What stands before GitHub's REST API: the login of an App, conditional requests and the rate limit.

PyJWT checks the App's token. The rules are those of docs.github.com: "Generating a JSON Web Token for a GitHub App"
and "Best practices for using the REST API".
"""

import hashlib
import json
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

import jwt
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.http import HttpResponse
from gitops_ctl.core.timestamps import to_rfc3339
from tests.support.git.forge.github import FakeGithub

APP_OPERATIONS = ("GET /repos/{owner}/{repo}/installation", "POST /app/installations/{installation_id}/access_tokens")
APP_ID, INSTALLATION_ID = "4711", 81


class GithubGateway:
    """An `HttpClient` in front of a `FakeGithub`.

    Attributes:
        tokens: when each installation token expires.
        requests, charged: the calls with such a token, and those that count against its rate limit.
    """

    def __init__(self, github: FakeGithub, *, key: RSAPublicKey, clock: Clock) -> None:
        self.github, self.key, self.clock = github, key, clock
        self.tokens: dict[str, datetime] = {}
        self.requests = self.charged = 0
        github.user = ""

    async def request(
        self, method: str, url: str, *, headers: Mapping[str, str], body: bytes = b"", **_: Any
    ) -> HttpResponse:
        interface, bearer = self.github.interface, headers["Authorization"].removeprefix("Bearer ")
        path = urlsplit(url).path.removeprefix(urlsplit(interface.base).path)
        template, places = interface.operation(method, path)
        if f"{method} {template}" in APP_OPERATIONS:
            status, values = self._answer_app(places, json.loads(body or b"{}"), bearer=bearer)
            response = HttpResponse(status, {}, json.dumps(interface.whole(method, path, status, values)).encode())
            interface.judge(method, url, headers, body, response)
            return response
        is_valid = bearer in self.tokens and self.clock.wall() < self.tokens[bearer]
        inner = {**headers, "Authorization": f"Bearer {self.github.token if is_valid else 'bad'}"}
        response = await self.github.request(method, url, headers=inner, body=body)
        # The tag covers the token and the body, and not the `link` header.
        etag = f'W/"{hashlib.sha256(bearer.encode() + response.body).hexdigest()}"'
        self.requests += 1
        if (method, response.status, headers.get("If-None-Match")) == ("GET", 200, etag):
            return HttpResponse(304, {"etag": etag}, b"")
        self.charged += 1
        return HttpResponse(response.status, {**response.headers, "etag": etag}, response.body)

    def _answer_app(self, places: Mapping[str, str], body: Mapping[str, Any], *, bearer: str) -> tuple[int, Any]:
        if not self._is_signed_by_app(bearer):
            return 401, {"message": "A JSON web token could not be decoded"}
        if "repo" in places:
            is_installed = f"{places['owner']}/{places['repo']}" == self.github.full_name
            return (200, {"id": INSTALLATION_ID}) if is_installed else (404, {"message": "Not Found"})
        if places["installation_id"] != str(INSTALLATION_ID):
            return 404, {"message": "Not Found"}
        if body["repositories"] != [self.github.full_name.partition("/")[2]]:
            return 422, {"message": "There is at least one repository that does not exist or is not accessible"}
        token = f"installation-token-{len(self.tokens)}"
        self.tokens[token] = self.clock.wall().replace(microsecond=0) + timedelta(hours=1)
        return 201, {"token": token, "expires_at": to_rfc3339(self.tokens[token])}

    def _is_signed_by_app(self, bearer: str) -> bool:
        options: Any = {"verify_exp": False, "verify_iat": False}
        try:
            claims = jwt.decode(
                bearer, jwt.Key.load(self.key, "RS256"), algorithms=["RS256"], issuer=APP_ID, options=options
            )
        except jwt.InvalidTokenError:
            return False
        now = self.clock.wall().timestamp()
        return bool(claims["iat"] <= now < claims["exp"] <= now + 600)
