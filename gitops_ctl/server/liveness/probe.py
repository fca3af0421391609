"""Send one request to the health endpoint of a process."""

import enum
import errno
import ssl
from typing import Final

from gitops_ctl.core.tls import PYTHON_FLAGS, build_client_context
from gitops_ctl.server.forge.gitea import GiteaDirectory
from gitops_ctl.server.state import SystemDirectory

ETCD: Final = "etcd"
API_SERVER: Final = "kube-apiserver"


class ProbeResult(enum.Enum):
    """What came of a probe."""

    HEALTHY = enum.auto()
    ANSWERED = enum.auto()
    """The process reacted, but with an error. A restart would not mend a full disk or a wrong clock."""
    NOT_LISTENING = enum.auto()
    SILENT = enum.auto()

    @property
    def is_answer(self) -> bool:
        return self in (ProbeResult.HEALTHY, ProbeResult.ANSWERED)


async def send_probe(directory: SystemDirectory, name: str, url: str, *, timeout_s: float) -> ProbeResult:
    """Probe the process `name` of a local system at `url`.

    Raises:
        OSError: the probe could not be sent, which says nothing about the process.
    """
    import aiohttp  # noqa: PLC0415 - keeps --help fast

    context = _build_context(directory, name) if url.startswith("https:") else True
    timeout = aiohttp.ClientTimeout(total=timeout_s)
    try:
        async with (
            aiohttp.ClientSession(timeout=timeout) as session,
            session.get(url, ssl=context, allow_redirects=False) as reply,
        ):
            return ProbeResult.HEALTHY if reply.ok else ProbeResult.ANSWERED
    except TimeoutError:
        return ProbeResult.SILENT
    except aiohttp.ClientSSLError:
        return ProbeResult.ANSWERED
    except aiohttp.ClientConnectorError as error:
        if error.errno == errno.ETIMEDOUT:  # its queue of new connections is full
            return ProbeResult.SILENT
        if isinstance(error.os_error, ConnectionError):
            return ProbeResult.NOT_LISTENING
        raise
    except aiohttp.ClientError:
        return ProbeResult.ANSWERED  # a busy process closes a connection that has waited for too long


def _build_context(directory: SystemDirectory, name: str) -> ssl.SSLContext:
    if name == "gitea":
        return build_client_context(GiteaDirectory(directory.forge).ca_file)

    authority, client = ("etcd-ca", "etcd-client") if name == ETCD else ("ca", "admin")
    context = build_client_context(directory.certs / f"{authority}.crt", flags=PYTHON_FLAGS)
    context.load_cert_chain(directory.certs / f"{client}.crt", directory.certs / f"{client}.key")
    return context
