"""Choose the proxy for a server from the environment. For HTTP and HTTPS, the rules are those of kubectl."""

import base64
import ipaddress
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final
from urllib.parse import quote, unquote, urlsplit

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable

ALWAYS_DIRECT: Final = ("localhost", "127.0.0.0/8", "::1")
_DEFAULT_PORTS: Final = {"http": 80, "socks5": 1080, "socks5h": 1080}
_VARIABLES: Final = {"http": ("HTTP_PROXY",), "https": ("HTTPS_PROXY",), "ssh": ("ALL_PROXY", "HTTPS_PROXY")}
"""The proxy variables by scheme; the first that is set counts. SSH has its own, as many proxies refuse port 22."""


@dataclass(frozen=True, slots=True)
class Proxy:
    """An HTTP or SOCKS5 proxy. Its `str` and `repr` show no login."""

    host: str
    port: int
    username: str = field(default="", repr=False)
    password: str = field(default="", repr=False)
    is_socks: bool = False

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    @property
    def url(self) -> str:
        """The URL with the login, which is a secret."""
        login = f"{quote(self.username, safe='')}:{quote(self.password, safe='')}@" if self.username else ""
        return f"{'socks5' if self.is_socks else 'http'}://{login}{self}"

    @property
    def headers(self) -> dict[str, str]:
        """The `Proxy-Authorization` header for Basic authentication; empty if the proxy has no login."""
        token = base64.b64encode(f"{self.username}:{self.password}".encode()).decode()
        return {"Proxy-Authorization": f"Basic {token}"} if self.username else {}


def get_variable(environment: Mapping[str, str], name: str) -> str:
    """Return the environment variable `name` in upper case or, if that is unset or empty, in lower case; else ""."""
    return environment.get(name.upper()) or environment.get(name.lower(), "")


def find_proxy(
    scheme: str, host: str, port: int, *, environment: Mapping[str, str], allow_socks: bool = False
) -> Proxy | None:
    """Return the proxy for a server, or None for a direct connection.

    Raises:
        BlockedError: PROXY_INVALID, the variable that applies is not the URL of a proxy that the caller can use.
    """
    name = next((name for name in _VARIABLES.get(scheme, ()) if get_variable(environment, name)), None)
    if name is None or bypasses_proxy(host, port, no_proxy=get_variable(environment, "NO_PROXY")):
        return None
    proxy = parse_proxy(get_variable(environment, name), source=name)
    if proxy.is_socks and not allow_socks:
        hint = "use an HTTP proxy here and name the SOCKS proxy in ALL_PROXY, or add the server to NO_PROXY"
        raise BlockedError("only Git can use a SOCKS proxy", code=ErrorCode.PROXY_INVALID, subject=name, hint=hint)
    return proxy


def parse_proxy(text: str, *, source: str = "") -> Proxy:
    """Parse `[scheme://][user:password@]host[:port]`. `source` names the text in the error, which never quotes it.

    Raises:
        BlockedError: PROXY_INVALID.
    """
    with suppress(ValueError):
        url = urlsplit(text if "://" in text else f"http://{text}")
        # A path, query or fragment is usually the rest of a password that was not percent-encoded.
        has_rest = url.path.strip("/") or url.query or url.fragment
        if url.scheme in _DEFAULT_PORTS and url.hostname and not has_rest and " " not in url.hostname:
            url.hostname.encode("idna")
            login = unquote(url.username or ""), unquote(url.password or "")
            return Proxy(url.hostname, url.port or _DEFAULT_PORTS[url.scheme], *login, is_socks=url.scheme != "http")
    message = "the value is not the URL of an HTTP or SOCKS5 proxy"
    raise BlockedError(message, code=ErrorCode.PROXY_INVALID, subject=source)


def bypasses_proxy(host: str, port: int | None, *, no_proxy: str) -> bool:
    """Return True if the server is loopback or matches a name, domain, address or network in `no_proxy`."""
    host = host.strip("[]").lower()
    for entry in (*ALWAYS_DIRECT, *no_proxy.lower().replace(",", " ").split()):
        name = entry.removesuffix(f":{port}").strip("[]").removeprefix("*")
        if entry == "*" or host == name or host.endswith(f".{name.removeprefix('.')}"):
            return True
        with suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(name, strict=False):
                return True
    return False


def build_proxy_error(proxy: Proxy, *, server: str, response: str) -> Unavailable:
    """Return the error for a proxy that opened no tunnel. `response` starts with its HTTP status, if it sent one."""
    status = response[:3]
    if not status.isdecimal():
        problem = f"gives no connection to {server}"
    elif status == "407":
        problem = "rejected the login" if proxy.username else "requires a login"
    else:
        problem = f"refused the connection to {server} with HTTP status {status}"
    return Unavailable(f"the proxy {proxy} {problem}", code=ErrorCode.PROXY_FAILED)
