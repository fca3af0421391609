"""Resumable HTTP download of a file whose size and SHA-256 are known in advance.

Proxies come from `https_proxy`, `http_proxy` and `no_proxy`, and logins from the URL or `~/.netrc`. Messages name only
the host, because a mirror URL may contain a password or token.
"""

import asyncio
import hashlib
import os
import ssl
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError, Unavailable, describe_os_error
from gitops_ctl.core.tls import PRIVATE_CA_FLAGS, build_client_context

# OpenSSL itself reads SSL_CERT_FILE and SSL_CERT_DIR.
_CA_VARIABLES: Final = ("CONDA_SSL_VERIFY", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE")
_ATTEMPTS: Final = 3
_TIMEOUT_S: Final = 30.0


@dataclass(frozen=True, slots=True)
class PinnedFile:
    """The URL of a file, with its expected SHA-256 and size in bytes."""

    url: str
    sha256: str
    size: int

    @property
    def host(self) -> str:
        return urlsplit(self.url).netloc.rpartition("@")[2]


async def download_file(file: PinnedFile, target: Path, *, report: Callable[[int], None]) -> None:
    """Download into `target`, resuming after the bytes it already has. `report` receives the byte count.

    Raises:
        Unavailable: the transfer failed. The partial file is kept for the next call.
        TerminalError: the checksum does not match. The file is removed.
    """
    for _ in range(2):
        is_resumed = _get_size(target) > 0
        await _fetch_with_retries(file, target, report)
        if await asyncio.to_thread(_hash_file, target) == file.sha256:
            return
        await asyncio.to_thread(target.unlink)
        # Only bytes left by an earlier run are worth a second try.
        if not is_resumed:
            break
    raise TerminalError(
        f"the file from {file.host} does not have the pinned SHA-256 {file.sha256}",
        code=ErrorCode.LOCAL_SYSTEM,
        subject=target.name,
        hint="the file was discarded; check the mirror or proxy, which may be returning a login page",
    )


async def _fetch_with_retries(file: PinnedFile, target: Path, report: Callable[[int], None]) -> None:
    import aiohttp  # noqa: PLC0415 - keeps --help fast

    cause = ""
    for _ in range(_ATTEMPTS):
        try:
            if _get_size(target) < file.size:
                await _fetch_remainder(file, target, report)
            return
        except aiohttp.ClientResponseError as error:
            cause = f"HTTP status {error.status}"
        except aiohttp.ClientSSLError as error:
            cause = str(error)
        except aiohttp.ClientConnectorError as error:
            cause = f"cannot connect to {error.host}:{error.port}: {describe_os_error(error.os_error)}"
        except (aiohttp.ClientError, TimeoutError) as error:
            # Their messages may contain the URL.
            cause = type(error).__name__
    raise Unavailable(
        f"cannot download from {file.host}: {cause}",
        code=ErrorCode.LOCAL_SYSTEM,
        subject=target.name,
        hint="check https_proxy, SSL_CERT_FILE or GITOPS_CTL_CONDA_MIRROR and run the command again; it resumes",
    )


async def _fetch_remainder(file: PinnedFile, target: Path, report: Callable[[int], None]) -> None:
    import aiohttp  # noqa: PLC0415 - keeps --help fast

    offset = _get_size(target)
    headers = {"Accept-Encoding": "identity", **({"Range": f"bytes={offset}-"} if offset else {})}
    timeout = aiohttp.ClientTimeout(sock_connect=_TIMEOUT_S, sock_read=_TIMEOUT_S)

    async def confine_login(request: aiohttp.ClientRequest, send: aiohttp.ClientHandlerType) -> aiohttp.ClientResponse:
        # After a redirect, aiohttp looks in ~/.netrc again, whose entries fit any port, plain HTTP, or even any host.
        if not _may_get_login(str(request.url), given=file.url):
            request.headers.popall("Authorization", None)
        return await send(request)

    async with (
        aiohttp.ClientSession(trust_env=True, timeout=timeout, raise_for_status=True) as session,
        session.get(file.url, headers=headers, ssl=_create_tls_context(), middlewares=(confine_login,)) as response,
    ):
        # A server may ignore the range and send everything.
        with target.open("ab" if response.status == 206 else "wb") as stream:
            async for chunk in response.content.iter_any():
                stream.write(chunk)
                if stream.tell() > file.size:
                    return  # cannot match the hash, and must not fill the disk
                report(stream.tell())


def _may_get_login(url: str, *, given: str) -> bool:
    """Return True if the login for the URL `given` may be sent to `url`, such as after a redirect.

    It may go to the same origin, or to the same host on the standard port of HTTPS.
    """
    from yarl import URL  # noqa: PLC0415 - keeps --help fast

    target = URL(url)
    home = URL(given)
    return target.host == home.host and (target.scheme, target.port) in ((home.scheme, home.port), ("https", 443))


def _create_tls_context() -> ssl.SSLContext:
    context = build_client_context(None, flags=PRIVATE_CA_FLAGS)
    for variable in _CA_VARIABLES:
        bundle = Path(os.environ.get(variable, ""))
        if bundle.is_file():
            try:
                context.load_verify_locations(bundle)
            except OSError as error:
                message = f"{variable} does not name a readable file of PEM certificates"
                raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(bundle)) from error
    return context


def _get_size(path: Path) -> int:
    return path.stat().st_size if path.exists() else 0


def _hash_file(path: Path) -> str:
    with path.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest()
