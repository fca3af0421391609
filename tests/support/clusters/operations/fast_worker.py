"""Entry point of a cluster worker process with shortened intervals."""

from collections.abc import Sequence
from functools import partial
from unittest import mock

from gitops_ctl.cli.main import run
from gitops_ctl.clusters.operations.worker import cluster
from gitops_ctl.clusters.operations.worker.executor import ExecutorTimeouts


def run_with(waits: ExecutorTimeouts, argv: Sequence[str]) -> int:
    """`gitops-ctl`; no option sets these waits, because real machines need them."""
    with mock.patch.object(cluster, "WorkerIntervals", partial(cluster.WorkerIntervals, timeouts=waits)):
        return run(argv)
