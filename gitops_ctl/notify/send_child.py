"""The child process that sends one notification message to a webhook or a chat service.

It reads a request from stdin, and writes `{}` or `{"problem": ...}` to stdout. A problem is made of our own words,
status codes and names of exception types only, because libraries and servers quote the URL.
"""

import json
import logging
import os
import re
import ssl
import sys
from contextlib import aclosing, redirect_stdout
from typing import Final

import aiohttp

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.http_session import HttpRequest, HttpSession, NotSent, get_origin, parse_http_url
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.proxy import ALWAYS_DIRECT, build_proxy_error, find_proxy, get_variable
from gitops_ctl.core.sandbox.limits import die_with_parent
from gitops_ctl.core.system.core_dumps import forbid_core_dumps
from gitops_ctl.core.system.linux import memory_file
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.core.tls import PRIVATE_CA_FLAGS, build_client_context, relax_requests_checks

_STATUS_IN_LOG: Final = re.compile(r"\berror[=:] ?(\d{3})\b")
_SECONDS: Final = re.compile(r"[0-9]{1,6}")


def main() -> None:
    """Read one request from stdin, send its webhook or chat message, and write `{}` or the problem to stdout."""
    die_with_parent()
    forbid_core_dumps()
    request: JsonObject = json.load(sys.stdin.buffer)
    for name in ("SSL_CERT_FILE", "SSL_CERT_DIR"):
        os.environ.pop(name, None)  # these variables hide the system CAs from every child
    os.environ.update({name: str(value) for name, value in get_object(request, "environment").items()})
    try:
        with redirect_stdout(sys.stderr):
            response = _send_chat(request) if "chat" in request else run_loop(_post_webhook(request))
    except GitopsError as error:
        response = {"problem": f"{error.subject}: {error.message}".removeprefix(": ")}
    except Exception as error:  # noqa: BLE001 - its text may quote the URL
        response = {"problem": f"the request failed ({type(error).__name__})"}
    json.dump(response, sys.stdout)


async def _post_webhook(request: JsonObject) -> JsonObject:
    """Post one message to a webhook, and return `{}` or the problem.

    Redirects are not followed, and the body of the response is not read. The parent process enforces the deadline.
    """
    url = parse_http_url(get_str(request, "webhook"))
    proxy = find_proxy(*get_origin(url), environment=os.environ)
    tls = build_client_context(get_str(request, "ca").encode("ascii", "ignore") or None, flags=PRIVATE_CA_FLAGS)
    headers = {"Accept": "*/*", "Content-Type": "application/json"}
    headers.update({name: str(value) for name, value in get_object(request, "headers").items()})
    if url.user or url.password:
        headers["Authorization"] = aiohttp.encode_basic_auth(url.user or "", url.password or "")
    post = HttpRequest("POST", url, headers, get_str(request, "body").encode())
    try:
        async with aclosing(HttpSession()) as session, session.send(post, tls=tls, proxy=proxy) as response:
            if 200 <= response.status < 300:
                return {}
            wait = response.headers.get("retry-after", "")
            retry_after_s = int(wait) if _SECONDS.fullmatch(wait) else 0
            return {"problem": f"HTTP status {response.status}", "retryAfter": retry_after_s}
    except NotSent as error:
        if error.is_untrusted:
            return {"problem": "its certificate is not trusted; set ca"}
        if proxy is not None:
            raise build_proxy_error(proxy, server="it", response=error.proxy_status) from None
        return {"problem": f"no connection: {error.cause}".removesuffix(": ")}


class _StatusCollector(logging.Handler):
    """Takes the HTTP status from Apprise's log, the only place that has it."""

    status = ""

    def emit(self, record: logging.LogRecord) -> None:
        if match := _STATUS_IN_LOG.search(record.getMessage()):
            self.status = match[1]


def _send_chat(request: JsonObject) -> JsonObject:
    """Send one message to a chat, and return `{}` or the problem. A request without a body only checks the URL."""
    import apprise  # noqa: PLC0415 - a webhook does not need it

    collector = _StatusCollector(logging.WARNING)
    logging.getLogger("apprise").addHandler(collector)
    # After a redirect, another server would get the token that many services take in a header or in the body.
    asset = apprise.AppriseAsset(app_id="gitops-ctl", image_url_mask="", image_url_logo="", http_redirects=False)
    services = apprise.Apprise(asset=asset)
    if not services.add(get_str(request, "chat")):
        return {"problem": "chat is not a valid Apprise URL", "isInvalid": True}
    if "body" not in request:
        return {}

    ca = get_str(request, "ca")
    with memory_file(ca.encode()) as ca_file:  # the disk may be full
        _configure_requests(ca_file if ca else "")
        if services.notify(get_str(request, "body"), body_format="text", notify_type=apprise.NotifyType.WARNING):
            return {}
    return {"problem": f"HTTP status {collector.status}" if collector.status else "no connection, or it was refused"}


def _configure_requests(ca_file: str) -> None:
    """Make Apprise use the same CAs, certificate checks and proxy exceptions as a webhook."""
    relax_requests_checks()
    os.environ["no_proxy"] = ",".join([*ALWAYS_DIRECT, *get_variable(os.environ, "NO_PROXY").replace(",", " ").split()])
    if "*" in os.environ["no_proxy"].split(","):
        os.environ["no_proxy"] = "*"
    if bundle := ca_file or ssl.get_default_verify_paths().cafile:
        os.environ["REQUESTS_CA_BUNDLE"] = bundle


if __name__ == "__main__":
    main()
