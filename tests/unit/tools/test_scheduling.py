"""The groups of test files that must not run beside each other."""

import re
from pathlib import Path

from tests.support.runner.scheduling import NOT_BESIDE_EACH_OTHER

ROOT = Path(__file__).parents[3]


def test_every_file_that_runs_a_device_controller_on_the_shared_server_takes_turns():
    files = {
        path.relative_to(ROOT).as_posix()
        for path in (ROOT / "tests/cluster").rglob("test_*.py")
        if re.search(r"ManagedTopology(Options|Controller)\b|import .*OneDeviceFleet\b", path.read_text())
    }
    assert files
    assert files <= set(NOT_BESIDE_EACH_OTHER["nodes of devices"].split())
