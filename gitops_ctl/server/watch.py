"""Run the supervisor's notifications and metrics address, if the system has them."""

from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager

from gitops_ctl.core.clock import Clock
from gitops_ctl.kube.telemetry.logs import configure_logs
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.processes import ProcessStatus
from gitops_ctl.server.replacements import Replacement
from gitops_ctl.server.state import SystemDirectory


@asynccontextmanager
async def watch_server(
    job: SupervisorJob,
    *,
    clock: Clock,
    list_replacements: Callable[[], Sequence[Replacement]],
    list_statuses: Callable[[], Mapping[str, ProcessStatus]],
) -> AsyncIterator[None]:
    """Notify and serve metrics during the block. An error that ends the block is announced as a failed start."""
    directory = SystemDirectory(job.directory)
    has_endpoints = directory.endpoints.exists()
    if not job.manager or not (has_endpoints or job.metrics_address):
        yield
        return

    # Imported here, so that a system without monitoring stays small.
    from gitops_ctl.server.monitoring.machine import MachineWatch  # noqa: PLC0415
    from gitops_ctl.server.monitoring.metrics import ServerMetrics  # noqa: PLC0415

    configure_logs(json_lines=False)
    metrics = ServerMetrics(list_statuses)
    async with AsyncExitStack() as stack:
        if job.metrics_address:
            await stack.enter_async_context(metrics.serve(job.metrics_address, clock=clock))
        if has_endpoints:
            watch = MachineWatch(directory, metrics.notifications, clock=clock, list_replacements=list_replacements)
            await stack.enter_async_context(watch.run())
        yield
