"""The real oauth2-proxy in front of the web view, with an identity provider that signs everyone in as one person."""

import asyncio
import base64
import json
import os
import re
import secrets
import shlex
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path

from aiohttp import web
from aiohttp.test_utils import TestServer, unused_port
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from yarl import URL

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import CondaPackage, install_package
from tests.support.waiting import until

OAUTH2_PROXY = CondaPackage(
    "oauth2-proxy-7.15.1-ha8f183a_0.conda",
    "8783036839c1f9ea9bf7225aa0c2ac33243628e574385eea63865077d99835f5",
    16_678_333,
    ("bin/oauth2-proxy",),
)
_PAGE = Path(__file__).parents[3] / "docs/howto/history.md"


def _encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def _build_provider() -> web.Application:
    key = rsa.generate_private_key(65537, 2048)

    async def answer(request: web.Request) -> web.Response:
        issuer = str(request.url.origin())
        if request.path == "/authorize":
            raise web.HTTPFound(URL(request.query["redirect_uri"]).with_query(code="1", state=request.query["state"]))
        claims = {
            "iss": issuer,
            "aud": "view",
            "sub": "noc",
            "email": "noc@example.net",
            "exp": int(time.time()) + 3600,
        }
        signed = ".".join(_encode(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
        signature = key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256())
        modulus = _encode(key.public_key().public_numbers().n.to_bytes(256))
        endpoints = {"authorization_endpoint": "authorize", "token_endpoint": "token", "jwks_uri": "keys"}
        replies = {
            "/.well-known/openid-configuration": {"issuer": issuer}
            | {k: f"{issuer}/{v}" for k, v in endpoints.items()},
            "/keys": {"keys": [{"kty": "RSA", "alg": "RS256", "n": modulus, "e": "AQAB"}]},
            "/token": {"access_token": "-", "token_type": "Bearer", "id_token": f"{signed}.{_encode(signature)}"},
        }
        return web.json_response(replies[request.path])

    application = web.Application()
    application.router.add_route("*", "/{path:.*}", answer)
    return application


@asynccontextmanager
async def run_oidc_proxy(view: str, *, token: str) -> AsyncIterator[str]:
    """Run the command of the how-to, and yield the proxy's address."""
    program = await install_package(OAUTH2_PROXY, progress=stderr_progress()) / "bin/oauth2-proxy"
    (command,) = re.findall(r"^oauth2-proxy (.*)$", _PAGE.read_text().replace("\\\n", ""), re.MULTILINE)
    async with TestServer(_build_provider()) as provider:
        command = command.replace("https://login.example.net", str(provider.make_url("/").origin()))
        port = unused_port()
        settings = {
            "BASIC_AUTH_PASSWORD": token,
            "CLIENT_ID": "view",
            "CLIENT_SECRET": "-",
            "COOKIE_SECRET": secrets.token_hex(16),
            "COOKIE_SECURE": "false",
            "HTTP_ADDRESS": f"127.0.0.1:{port}",
        }
        process = await asyncio.create_subprocess_exec(
            program,
            *shlex.split(command.replace("http://127.0.0.1:8480/", view)),
            env={**os.environ, **{f"OAUTH2_PROXY_{name}": value for name, value in settings.items()}},
        )
        try:
            await until(lambda: process.returncode is not None or _is_listening(port), what="the proxy listens")
            assert process.returncode is None
            yield f"http://127.0.0.1:{port}/"
        finally:
            with suppress(ProcessLookupError):
                process.kill()
            await process.wait()


async def _is_listening(port: int) -> bool:
    with suppress(OSError):
        _, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.close()
        return True
    return False
