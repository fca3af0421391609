"""List a server's refs over https with one smart-protocol GET.

libgit2 is not used for this because it follows redirects and hides the HTTP status, `Retry-After` and the reason why a
certificate was rejected.
"""

import base64
import http.client
import re
import ssl
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.repository.remote.errors import error_from_status, host_verification_error, sanitize
from gitops_ctl.core.repository.remote.fetch import Credentials, FetchRequest, RemoteTip
from gitops_ctl.core.repository.remote.tunnel import open_tunnel
from gitops_ctl.core.tls import PRIVATE_CA_FLAGS, build_client_context

MAX_RESPONSE_BYTES: Final = 64 * 1024 * 1024
USER_AGENT: Final = "git/2.0 (gitops-ctl)"
"""Some servers speak the Git protocol only to user agents that start with `git/`."""

_SERVICE: Final = "git-upload-pack"
_CONTENT_TYPE: Final = f"application/x-{_SERVICE}-advertisement"
_OBJECT_ID: Final = re.compile(rb"[0-9a-f]{40}")


def discover_tip(request: FetchRequest) -> RemoteTip:
    """Return the server's current tip for the requested ref.

    Raises:
        TransientError, Refused: with a 30xx code.
    """
    return get_tip(_list_refs(request), request.ref.full)


def get_tip(refs: dict[str, str], ref: str) -> RemoteTip:
    """Return the commit of `ref` and, for an annotated tag, the tag object. Both are None if `ref` is missing.

    `refs` has the object IDs that a server advertised, by full ref name.
    """
    object_id = refs.get(ref)
    peeled = refs.get(f"{ref}^{{}}")
    return RemoteTip(commit=peeled or object_id, tag=object_id if peeled else None)


def build_authorization(credentials: Credentials | None) -> str:
    """Return the Authorization header value: Bearer for a token, else Basic for a user name or password, else ""."""
    if credentials is None:
        return ""
    if credentials.bearer_token:
        return f"Bearer {credentials.bearer_token}"
    if credentials.username or credentials.password:
        return "Basic " + base64.b64encode(f"{credentials.username}:{credentials.password}".encode()).decode()
    return ""


def check_push_redirect(request: FetchRequest) -> None:
    """Check that the push endpoint does not redirect. Other failures are left for the push to report.

    libgit2 would follow a redirect to another path or port on the same host.

    Raises:
        Refused: URL_REFUSED.
        Unavailable: PROXY_FAILED.
    """
    with suppress(OSError, http.client.HTTPException), _get(request, service="git-receive-pack") as response:
        if http.HTTPStatus.MULTIPLE_CHOICES <= response.status < http.HTTPStatus.BAD_REQUEST:
            raise _status_error(response, request)


@contextmanager
def _get(request: FetchRequest, *, service: str) -> Iterator[http.client.HTTPResponse]:
    url = request.url
    headers = {"User-Agent": USER_AGENT, "Accept": "*/*", "Pragma": "no-cache"}
    if value := build_authorization(request.credentials):
        headers["Authorization"] = value
    context = build_client_context(request.ca or None, flags=PRIVATE_CA_FLAGS)
    host = url.host.strip("[]")
    with closing(
        http.client.HTTPSConnection(host, url.port, timeout=request.limits.timeout_s, context=context)
    ) as connection:
        if request.proxy is not None:
            tunnel = open_tunnel(request.proxy, host, url.port, timeout_s=request.limits.timeout_s)
            connection.sock = context.wrap_socket(tunnel, server_hostname=host)
        connection.request("GET", f"{url.path}/info/refs?service={service}", headers=headers)
        with connection.getresponse() as response:
            yield response


def _status_error(response: http.client.HTTPResponse, request: FetchRequest) -> GitopsError:
    headers = {name.lower(): value for name, value in response.getheaders()}
    return error_from_status(
        response.status,
        headers,
        url=request.url.display,
        has_credentials=bool(build_authorization(request.credentials)),
    )


def _list_refs(request: FetchRequest) -> dict[str, str]:
    url = request.url
    try:
        with _get(request, service=_SERVICE) as response:
            if response.status != http.HTTPStatus.OK:
                raise _status_error(response, request)
            if response.getheader("Content-Type", "") != _CONTENT_TYPE:
                raise _discovery_error(url.display, "the response is not from a Git server")
            return _parse_advertisement(response.read(MAX_RESPONSE_BYTES + 1), url.display)
    except ssl.SSLCertVerificationError as error:
        raise host_verification_error(url.display, is_ssh=False, detail=error.verify_message) from error
    except ssl.SSLError as error:
        raise _discovery_error(url.display, f"TLS: {error.reason}") from error
    except (OSError, http.client.HTTPException) as error:
        raise _discovery_error(url.display, str(error) or type(error).__name__) from error


def _parse_advertisement(data: bytes, url: str) -> dict[str, str]:
    """Parse a Git server's version 0 or 1 ref advertisement into object IDs by ref name.

    Raise TransientError if it is too large, malformed or truncated, or reports an error.
    """
    if len(data) > MAX_RESPONSE_BYTES:
        raise TransientError(
            f"{url} lists more than {MAX_RESPONSE_BYTES} bytes of refs", code=ErrorCode.FETCH_TOO_LARGE, subject=url
        )
    refs: dict[str, str] = {}
    offset = 0
    while offset < len(data):
        try:
            length = int(data[offset : offset + 4], 16)
        except ValueError:
            raise _discovery_error(url, "the ref advertisement is malformed") from None
        line = data[offset + 4 : offset + max(length, 4)]
        offset += max(length, 4)
        if offset > len(data):
            raise _discovery_error(url, "the ref advertisement is truncated")
        if line.startswith(b"ERR "):
            raise _discovery_error(url, line[4:].decode(errors="replace"))
        object_id, _, name = line.split(b"\0", 1)[0].rstrip(b"\n").partition(b" ")
        if name and _OBJECT_ID.fullmatch(object_id):
            refs[name.decode(errors="surrogateescape")] = object_id.decode()
    if not data.endswith(b"0000"):
        raise _discovery_error(url, "the ref advertisement is truncated")
    return refs


def _discovery_error(url: str, detail: str) -> TransientError:
    return TransientError(
        f"cannot list the refs of {url}: {sanitize(detail)}", code=ErrorCode.FETCH_FAILED, subject=url
    )
