"""The cluster worker with shorter waits, as the program of a process of its own."""

from collections.abc import Sequence
from functools import partial
from unittest import mock

from gitops_ctl.cli.main import run
from gitops_ctl.cni.worker import unit
from gitops_ctl.cni.worker.effects import Waits


def run_with(waits: Waits, argv: Sequence[str]) -> int:
    """`gitops-ctl`; no option sets these waits, because real machines need them."""
    with mock.patch.object(unit, "Pace", partial(unit.Pace, waits=waits)):
        return run(argv)
