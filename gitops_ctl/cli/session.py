"""One connection to the cluster for a command that prompts the user between its requests."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import AsyncExitStack, contextmanager
from typing import TYPE_CHECKING, Any

from gitops_ctl.cli.connection import ClusterTarget, connect
from gitops_ctl.core.threads import ThreadPool

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


class ClusterSession:
    """Runs several async jobs from synchronous code with one Kubernetes client, which the first job connects.

    No event loop runs between the jobs, because a prompt inside one could not be interrupted with Ctrl-C.
    """

    def __init__(self, target: ClusterTarget, runner: asyncio.Runner, stack: AsyncExitStack) -> None:
        self._target = target
        self._runner = runner
        self._stack = stack
        self._client: KubeClient | None = None

    def run[T](self, job: Callable[[KubeClient], Awaitable[T]]) -> T:
        """Run a job with the client, and return its result. A job that fails closes the connection."""
        return _run_and_end_threads(self._runner, self._run(job))

    async def _run[T](self, job: Callable[[KubeClient], Awaitable[T]]) -> T:
        if self._client is None:
            self._client = await self._stack.enter_async_context(connect(self._target))
        try:
            return await job(self._client)
        except BaseException:
            self._client = None
            async with self._stack:  # `connect` sees the error, and explains a cluster that does not respond
                raise


@contextmanager
def open_cluster_session(target: ClusterTarget) -> Iterator[ClusterSession]:
    """Yield a session that runs async jobs against the cluster over one connection, and close that afterwards."""
    stack = AsyncExitStack()
    with asyncio.Runner() as runner:
        try:
            yield ClusterSession(target, runner, stack)
        finally:
            _run_and_end_threads(runner, stack.aclose())


def _run_and_end_threads[T](runner: asyncio.Runner, coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine, and end the threads that it used, for example to look up the cluster's address.

    A process with an idle thread does not fork, so the command would resolve a large fleet on one core.
    """
    with ThreadPool() as executor:
        runner.get_loop().set_default_executor(executor)
        return runner.run(coroutine)
