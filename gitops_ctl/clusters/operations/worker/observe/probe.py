"""Probe the Service `kubernetes` and the cluster DNS from where the worker runs, if no Pod can do that.

The address and port are read from the Service object, because a pod's environment can be overridden in its manifest. A
TCP connection is not enough: only a TLS handshake verified against the cluster's CA shows that an API server responded.
The result is valid only for the worker's node.
"""

import asyncio
import socket
import ssl
from contextlib import suppress
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.core.tls import PRIVATE_CA_FLAGS, build_client_context
from gitops_ctl.kube.client import KubeClient

TIMEOUT_S: Final = 5.0
KUBERNETES: Final = "/api/v1/namespaces/default/services/kubernetes"
DNS: Final = "/api/v1/namespaces/kube-system/services/kube-dns"
KUBE_SYSTEM: Final = "/api/v1/namespaces/kube-system"

_QUERY_NAME: Final = "kubernetes.default.svc.cluster.local."
_MAX_DATAGRAM_BYTES: Final = 65535
_ANSWERED: Final = (0, 3)
"""Response codes of a working server: NOERROR and NXDOMAIN."""

When = Literal["auto", "on", "off"]
Result = Literal["Answered", "NotAnswered", "NotPossible"]


@dataclass(frozen=True, slots=True)
class ProbeOptions:
    """Command-line settings: whether to probe, and a port that overrides the Service's (0 for none)."""

    when: When = "auto"
    port: int = 0


@dataclass(frozen=True, slots=True)
class ProbeOutcome:
    """The result of a probe. `reason` is set if probing was not possible, and `node` if it failed in a Pod."""

    result: Result
    message: str
    reason: str = ""
    node: str = ""


async def probe(
    own: KubeClient, target: KubeClient, *, tls: ssl.SSLContext | None, options: ProbeOptions
) -> ProbeOutcome:
    """Check once that the target cluster's Service `kubernetes` answers a TLS handshake from the worker.

    If the worker runs in that cluster, its DNS is checked too. With `auto`, a worker outside it does not probe. `own`
    is the client for the worker's own cluster, and `tls` has the target's CA. Failures are returned, not raised.
    """
    inside = False
    try:
        inside = options.when != "off" and await _is_inside(own, target)
    except GitopsError as error:
        if options.when == "auto":
            return ProbeOutcome(
                "NotAnswered", f"cannot determine whether the worker runs in the target cluster: {error.message}"
            )
    try:
        if options.when == "off" or (options.when == "auto" and not inside):
            reason = "the worker runs outside the cluster" if options.when == "auto" else "probing is turned off"
            return ProbeOutcome("NotPossible", f"the Service kubernetes was not probed: {reason}", "ProbeNotPossible")
        service = await target.get(KUBERNETES)
        problem = await _check_handshake(service, tls=tls, port=options.port)
        if not problem and inside:
            problem = await _check_dns(target)
    except GitopsError as error:
        return ProbeOutcome("NotAnswered", f"the Service kubernetes cannot be read: {error.message}")
    if problem:
        return ProbeOutcome("NotAnswered", problem)
    return ProbeOutcome("Answered", "the cluster worker reached the Service kubernetes; other nodes were not probed")


def get_endpoint(service: JsonObject) -> tuple[str, int]:
    """Return the cluster IP of a Service and its first port, which is 0 if it has none."""
    ports = get_objects(service, "spec", "ports")
    return get_str(service, "spec", "clusterIP"), get_int(ports[0], "port") if ports else 0


async def _is_inside(own: KubeClient, target: KubeClient) -> bool:
    """Return True if both clients talk to the same cluster, going by the UID of the namespace kube-system."""
    uids = [get_str(await client.get(KUBE_SYSTEM), "metadata", "uid") for client in (own, target)]
    return bool(uids[0]) and uids[0] == uids[1]


async def _check_handshake(service: JsonObject, *, tls: ssl.SSLContext | None, port: int) -> str:
    """Return why the TLS handshake with the Service fails, or an empty string if it succeeds."""
    address, own_port = get_endpoint(service)
    port = port or own_port
    if not address or address == "None" or not port:
        return "the Service kubernetes has no address or no port"
    try:
        async with asyncio.timeout(TIMEOUT_S):
            _, writer = await asyncio.open_connection(
                address, port, ssl=_anonymous_context(tls), server_hostname=address
            )
    except TimeoutError:
        return f"{address}:{port} did not respond within {TIMEOUT_S:g} s"
    except ssl.SSLError as error:
        return f"{address}:{port} responds, but not as the API server of this cluster ({error.reason or 'TLS'})"
    except OSError as error:
        return f"{address}:{port} did not respond ({type(error).__name__})"
    writer.close()
    with suppress(OSError, ssl.SSLError):
        await writer.wait_closed()
    return ""


def _anonymous_context(tls: ssl.SSLContext | None) -> ssl.SSLContext:
    """Return a context with the CAs of `tls` but no client certificate, since the peer is not yet verified."""
    cas = tls.get_ca_certs(binary_form=True) if tls is not None else []
    return build_client_context("".join(map(ssl.DER_cert_to_PEM_cert, cas)).encode() or None, flags=PRIVATE_CA_FLAGS)


async def _check_dns(target: KubeClient) -> str:
    """Return why the cluster DNS fails, or an empty string if it works or has no Service."""
    service = await target.find(DNS)
    address = get_str(service, "spec", "clusterIP") if service is not None else ""
    if not address or address == "None":
        return ""
    ports = [item for item in get_objects(service or {}, "spec", "ports") if get_str(item, "protocol") == "UDP"]
    try:
        async with asyncio.timeout(TIMEOUT_S):
            code = await query_dns(address, get_int(ports[0], "port") if ports else 53)
    except (TimeoutError, OSError) as error:
        return f"the cluster DNS at {address} did not respond ({type(error).__name__})"
    return "" if code in _ANSWERED else f"the cluster DNS at {address} failed with response code {code}"


async def query_dns(address: str, port: int) -> int:
    """Look up the Service `kubernetes` and return the DNS response code. The caller must set a timeout.

    Raises:
        OSError: the address cannot be reached.
    """
    import dns.exception  # noqa: PLC0415  only a worker inside the target cluster needs it
    import dns.message  # noqa: PLC0415

    loop = asyncio.get_running_loop()
    query = dns.message.make_query(_QUERY_NAME, "A")
    # A connected socket reports a closed port immediately and receives datagrams from that peer only.
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as connection:
        connection.setblocking(False)
        await loop.sock_connect(connection, (address, port))
        await loop.sock_sendall(connection, query.to_wire())
        while True:
            datagram = await loop.sock_recv(connection, _MAX_DATAGRAM_BYTES)
            with suppress(dns.exception.DNSException):
                response = dns.message.from_wire(datagram, question_only=True)
                if query.is_response(response):
                    return response.rcode()
