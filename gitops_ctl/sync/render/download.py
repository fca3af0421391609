"""HTTPS GET for remote inputs, under the address rules that also apply to software images.

Every host, also after a redirect, is resolved once and checked, and the connection goes to a checked address. A proxy
gets the checked name and resolves it again. Messages contain no query and nothing from a response body.
"""

import http.client
import os
import socket
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final
from urllib.parse import urlsplit

from gitops_ctl import __version__
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.http import HttpResponse
from gitops_ctl.core.proxy import find_proxy
from gitops_ctl.core.repository.remote.tunnel import open_tunnel
from gitops_ctl.core.tls import build_client_context
from gitops_ctl.core.url_policy import AddressRules
from gitops_ctl.sync.render.errors import build_fetch_error

MAX_BYTES: Final = 64 * 2**20
DEADLINE_S: Final = 120.0
_IDLE_S: Final = 20.0

Get = Callable[[str, Mapping[str, str], bytes | None], HttpResponse]
"""Sends one GET for (URL, headers, CA bundle), and follows no redirect."""


def format_url(url: str) -> str:
    """Return a URL for messages, without user information and query, which may be credentials."""
    scheme, _, rest = url.partition("?")[0].partition("://")
    host, slash, path = rest.partition("/")
    return f"{scheme}://{host.rpartition('@')[2]}{slash}{path}"[:300] if rest else scheme[:300]


def resolve_allowed(host: str, port: int, *, rules: AddressRules) -> list[str]:
    """Resolve a host and return its addresses, after checking them against `rules`.

    Raises:
        Unavailable: it has none, or one that the rules do not allow.
    """
    try:
        addresses = [str(item[4][0]) for item in socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)]
    except OSError, UnicodeError:
        raise build_fetch_error(f"the name {host} cannot be resolved") from None
    if problem := rules.find_problem(addresses, scheme="https"):
        hint = "for a private server, add its network to the manager's --render-source-allow"
        raise build_fetch_error(f"nothing is fetched from {host}: {problem}", hint=hint)
    return addresses


@dataclass(frozen=True, slots=True)
class HttpsGet:
    """Sends one HTTPS GET to an address that `rules` allow. Tests substitute another `Get`."""

    rules: AddressRules

    def __call__(self, url: str, headers: Mapping[str, str], ca: bytes | None) -> HttpResponse:
        try:
            parts = urlsplit(url)
            if parts.scheme != "https" or not parts.hostname or "@" in parts.netloc:
                raise build_fetch_error(f"{format_url(url)} is not an https URL without user information")
            connection = self._connect(parts.hostname, parts.port or 443, ca)
            try:
                target = f"{parts.path or '/'}?{parts.query}" if parts.query else parts.path or "/"
                own = {"Host": parts.netloc, "User-Agent": f"gitops-ctl/{__version__}"}
                connection.request("GET", target, headers={**own, **headers})
                return _read_response(connection.getresponse(), url)
            finally:
                connection.close()
        except (OSError, ValueError, http.client.HTTPException) as error:
            cause = getattr(error, "strerror", None) or type(error).__name__
            raise build_fetch_error(f"cannot fetch {format_url(url)}: {cause}") from None

    def _connect(self, host: str, port: int, ca: bytes | None) -> http.client.HTTPConnection:
        context = build_client_context(ca or None)
        connection = http.client.HTTPConnection(host, port)
        addresses = resolve_allowed(host, port, rules=self.rules)
        proxy = find_proxy("https", host, port, environment=os.environ)
        plain = open_tunnel(proxy, host, port, timeout_s=_IDLE_S) if proxy else _open_socket(addresses, port)
        connection.sock = context.wrap_socket(plain, server_hostname=host)
        return connection


def _open_socket(addresses: list[str], port: int) -> socket.socket:
    for address in addresses[:-1]:
        try:
            return socket.create_connection((address, port), _IDLE_S)
        except OSError:
            continue
    return socket.create_connection((addresses[-1], port), _IDLE_S)


def _read_response(response: http.client.HTTPResponse, url: str) -> HttpResponse:
    clock = SystemClock()
    deadline = clock.boot_s() + DEADLINE_S
    body = bytearray()
    with response:
        while chunk := response.read1(2**18):
            body += chunk
            if len(body) > MAX_BYTES or clock.boot_s() > deadline:
                raise build_fetch_error(f"{format_url(url)} exceeds {MAX_BYTES // 2**20} MiB or {DEADLINE_S:g} s")
    return HttpResponse(response.status, {name.lower(): value for name, value in response.getheaders()}, bytes(body))
