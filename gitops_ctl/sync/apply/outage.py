"""Distinguish an API server outage from failures that affect only some objects.

A dead webhook, aggregated API or conversion can fail any number of requests while the server is healthy, and the fix
may be among the objects that follow. The failure count therefore only decides when to probe the server.
"""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TransientError, Unavailable
from gitops_ctl.kube.client import KubeClient

PROBE_AFTER: Final = 16
"""Consecutive transient failures after which the server is probed."""

_PROBE_PATH: Final = "/api/v1/namespaces/kube-system"
"""The object that the probe reads. That needs the server's storage, but no webhook and no extension server."""


async def require_server(client: KubeClient) -> None:
    """Check that the API server responds. A rejection counts as a response.

    Raises:
        Unavailable: it does not respond.
    """
    try:
        await client.get(_PROBE_PATH)
    except TransientError as error:
        raise Unavailable(error.message, code=ErrorCode.CLUSTER_UNREACHABLE) from error
    except GitopsError:
        return


@dataclass(slots=True)
class OutageDetector:
    """Counts the consecutive transient apply failures of one reconcile, and probes the API server after many."""

    client: KubeClient
    failures: int = 0

    async def record(self, *, transient: bool) -> None:
        """Count one apply, and probe the API server after `PROBE_AFTER` transient failures in a row.

        Raises:
            Unavailable: the API server does not respond.
        """
        self.failures = self.failures + 1 if transient else 0
        if self.failures >= PROBE_AFTER:
            self.failures = 0
            await require_server(self.client)
