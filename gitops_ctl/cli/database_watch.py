"""End a command that only reads as soon as the database is down.

The API server holds a request for a minute while etcd does not answer, and the client sends it five times. A time
limit for the whole command would also end one that reads a large fleet. So a small read runs beside the command.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, ReplyLost, Unavailable
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.resources import GIT_SOURCE

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_STEP_S: Final = 1.0
_STEPS: Final = 8
"""Longer than the client retries a refused connection, which has a more exact error."""


@asynccontextmanager
async def watch_database(client: KubeClient, *, namespace: str) -> AsyncIterator[None]:
    """Cancel the block if the database stops answering. `namespace` is one that the user may read, or "" for all.

    Raises:
        BlockedError: CLUSTER_UNREACHABLE, the block was cancelled.
    """
    deadline = asyncio.timeout(None)

    async def watch() -> None:
        await asyncio.sleep(_STEP_S)
        while await _is_answering(client, namespace):  # noqa: ASYNC110 - no event reports an outage
            await asyncio.sleep(_STEP_S)
        deadline.reschedule(0)

    watching = asyncio.create_task(watch(), name="watch the database")
    try:
        async with deadline:
            yield
    except TimeoutError:
        if not deadline.expired():
            raise
        raise BlockedError(
            f"the API server or its database, etcd, did not answer within {_STEPS * _STEP_S:g} s",
            code=ErrorCode.CLUSTER_UNREACHABLE,
            hint="run `gitops-ctl doctor` on the machine that runs them, with sudo on a server; "
            "in a cluster, run `kubectl get --raw '/readyz?verbose'`",
        ) from None
    finally:
        await cancel_tasks(watching)


async def _is_answering(client: KubeClient, namespace: str) -> bool:
    reading = asyncio.create_task(_read_until_answered(client, namespace))
    try:
        # In steps, so that the time in which this process computes or is suspended does not count.
        for _ in range(_STEPS):
            await asyncio.wait([reading], timeout=_STEP_S)
            if reading.done():
                return True
        return False
    finally:
        await cancel_tasks(reading)


async def _read_until_answered(client: KubeClient, namespace: str) -> None:
    """Get an object by its name, which always asks etcd. It need not exist."""
    while True:
        try:
            await client.find(GIT_SOURCE.path(namespace or "default", "main"), metadata_only=True)
        except Unavailable, ReplyLost:
            await asyncio.sleep(_STEP_S)
        except GitopsError:
            return  # the command gets the same refusal, and reports it
        else:
            return
