"""`lab --from` for a folder of backups, at one size and at ten times that."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

from gitops_ctl.server.state import find_lock_holder
from tests.support.devices.config.backups import save_as_oxidized
from tools.bench.figures import Report
from tools.bench.process import rss_mib
from tools.bench.real_switches import build_text
from tools.bench.scaling import FACTOR, Costs, compare_growth

_COMMAND = (sys.executable, "-m", "gitops_ctl", "lab")


def measure_backups(directory: Path, report: Report, *, files: int) -> None:
    usual, large = (_start_twins(directory / str(count), count) for count in (files, files * FACTOR))
    report.add(*compare_growth("backups of real size", files, usual, large))


def _start_twins(directory: Path, count: int) -> Costs:
    folder = directory / "backups"
    folder.mkdir(parents=True)
    for number in range(count):
        (folder / f"sw{number}").write_text(save_as_oxidized(build_text(number)))
    environment = {**os.environ, "XDG_STATE_HOME": str(directory)}

    began = time.monotonic()
    try:
        arguments = (*_COMMAND, "--from", str(folder), "-o", "json")
        with subprocess.Popen(arguments, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
            assert process.stdout is not None
            result = json.loads(process.stdout.read())
            _, _, usage = os.wait4(process.pid, 0)
        took_s = time.monotonic() - began
        assert len(result["switches"]) == count
        server = find_lock_holder(directory / "gitops-ctl/lab/backups/lock")
        assert server is not None
        return {
            ("lab --from", "s"): took_s,
            ("lab --from, peak memory", "MiB"): usage.ru_maxrss / 1024,
            ("the twins, memory", "MiB"): rss_mib(server),
        }
    finally:
        subprocess.run((*_COMMAND, "stop"), env=environment, capture_output=True, check=True)
