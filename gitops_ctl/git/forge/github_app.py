"""Log in as a GitHub App: sign a JSON Web Token, and exchange it for an installation token.

The token is limited to one repository, lasts an hour and is renewed on use. It serves the API and Git over https.
"""

import asyncio
import hashlib
import json
from base64 import urlsafe_b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final
from weakref import WeakValueDictionary

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.http import HttpClient, HttpRequestLimits
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.git.forge.errors import AnswerRefused, ReplyLost, TokenRejected, Unavailable
from gitops_ctl.git.forge.providers.github import build_headers
from gitops_ctl.git.forge.rest import RestClient, find_time, quote_segment, validate_token

RENEW_BEFORE_S: Final = 600.0
"""A token is replaced this long before it expires, so that it outlasts the reconcile that uses it."""

_TOKEN_LIFETIME_S: Final = 3600.0
_MIN_USE_S: Final = 60.0
_JWT_BACKDATE_S: Final = 60
_JWT_LIFETIME_S: Final = 540
"""How long a JWT is valid. GitHub rejects more than ten minutes, and the rest allows for clock skew."""
_PERMISSION: Final = "an installation of the App that includes the repository"


@dataclass(frozen=True, slots=True)
class AppLogin:
    """A GitHub App and the repository that it acts on.

    Attributes:
        app_id: the App's ID or client ID.
        installation_id: empty to look up the installation of the repository.
        subject: the Secret, for messages.
    """

    api_url: str
    project: str
    app_id: str
    installation_id: str
    private_key: bytes = field(repr=False)
    ca: bytes | None = field(default=None, repr=False)
    subject: str = ""


@dataclass(frozen=True, slots=True)
class _Token:
    value: str = field(repr=False)
    renew_at_s: float


class GithubAppTokens:
    """Creates installation tokens, and keeps each in memory until it is due for renewal."""

    def __init__(self, http: HttpClient, clock: Clock) -> None:
        self._http = http
        self._clock = clock
        self._tokens: dict[bytes, _Token] = {}
        self._locks: WeakValueDictionary[bytes, asyncio.Lock] = WeakValueDictionary()

    async def get(self, login: AppLogin) -> str:
        """Return an installation token from the cache, or request one. It is renewed ten minutes before it expires.

        Raises:
            BlockedError: the key is unusable, GitHub rejects it, or the App is not installed on the repository.
            TransientError: GitHub cannot be reached.
        """
        key = hashlib.sha256(repr((login, login.private_key, login.ca)).encode()).digest()
        async with self._locks.setdefault(key, asyncio.Lock()):
            now_s = self._clock.boot_s()
            self._tokens = {name: token for name, token in self._tokens.items() if token.renew_at_s > now_s}
            token = self._tokens.get(key) or await self._create(login)
            self._tokens[key] = token
            return token.value

    def discard(self, rejected: str) -> None:
        """Forget a token that the forge rejected before it expired, as it does when the App is suspended."""
        self._tokens = {name: token for name, token in self._tokens.items() if token.value != rejected}

    async def _create(self, login: AppLogin) -> _Token:
        began_s = self._clock.boot_s()
        now = self._clock.wall()
        try:
            obj = await self._request_token(login, jwt=await asyncio.to_thread(sign_jwt, login, now=now))
        except TokenRejected as error:
            hint = "check githubAppID, that githubAppPrivateKey is a current key of that App, and the manager's clock"
            raise TokenRejected(error.message, subject=login.subject, hint=hint) from error
        except ReplyLost as error:  # a token that nobody received does no harm
            raise Unavailable(error.message, code=error.code, retry_after_s=error.retry_after_s) from error
        expires = find_time(obj, "expires_at")
        if expires is None or not get_str(obj, "token"):
            raise AnswerRefused("GitHub returned no installation token with an expiry", subject=login.subject)
        lifetime_s = min(_TOKEN_LIFETIME_S, (expires - now).total_seconds())
        return _Token(validate_token(get_str(obj, "token")), began_s + max(_MIN_USE_S, lifetime_s - RENEW_BEFORE_S))

    async def _request_token(self, login: AppLogin, *, jwt: str) -> JsonObject:
        limits = HttpRequestLimits(ca=login.ca)
        rest = RestClient(self._http, login.api_url, build_headers(jwt), jwt, limits, limits)
        owner, _, name = login.project.partition("/")
        installation = login.installation_id
        if not installation:
            path = f"/repos/{quote_segment(owner)}/{quote_segment(name)}/installation"
            installation = str(get_int((await rest.get(path, permission=_PERMISSION)).object, "id"))
        path = f"/app/installations/{quote_segment(installation)}/access_tokens"
        response = await rest.try_send("POST", path, {"repositories": [name]})
        if response.status == 422:
            raise BlockedError(
                f"installation {installation} of the App has no access to {login.project}",
                code=ErrorCode.FORBIDDEN_OR_MISSING,
                subject=login.subject,
                hint="add the repository to the installation",
            )
        if response.status >= 300:
            rest.raise_for_status(response, permission=_PERMISSION)
        return response.object


@contextmanager
def discard_if_rejected(apps: GithubAppTokens | None, token: str) -> Iterator[None]:
    """Remove `token` from the cache `apps` if the block raises an authentication error, which is then re-raised.

    The next attempt then gets a new installation token. With `apps` None, nothing is removed.
    """
    try:
        yield
    except GitopsError as error:
        if apps is not None and error.code in (ErrorCode.TOKEN_REJECTED, ErrorCode.AUTHENTICATION_FAILED):
            apps.discard(token)
        raise


def sign_jwt(login: AppLogin, *, now: datetime) -> str:
    """Return the App's JSON Web Token (RFC 7519), signed with RS256.

    Raises:
        BlockedError: CREDENTIALS_MISSING if the key is not an unencrypted RSA key.
    """
    try:
        key = load_pem_private_key(login.private_key, password=None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        key = None
    if not isinstance(key, rsa.RSAPrivateKey):
        raise BlockedError(
            "the key githubAppPrivateKey is not an unencrypted RSA private key in PEM format",
            code=ErrorCode.CREDENTIALS_MISSING,
            subject=login.subject,
            hint="store the .pem file that GitHub generated for the App",
        )
    seconds = int(now.timestamp())
    claims = {"iat": seconds - _JWT_BACKDATE_S, "exp": seconds + _JWT_LIFETIME_S, "iss": login.app_id}
    signed = b".".join(_encode(json.dumps(part).encode()) for part in ({"alg": "RS256", "typ": "JWT"}, claims))
    return (signed + b"." + _encode(key.sign(signed, padding.PKCS1v15(), hashes.SHA256()))).decode()


def _encode(data: bytes) -> bytes:
    return urlsafe_b64encode(data).rstrip(b"=")
