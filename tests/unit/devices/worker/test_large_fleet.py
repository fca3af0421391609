"""Both planes with many devices in one process: every device is served, and memory neither grows nor is large."""

import gc
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from tests.support.devices.access.workers import WorkerHarness, in_planes
from tools.bench.process import rss_mib

pytestmark = pytest.mark.ci

MOST_MIB = 300
PROGRAM = "from tests.unit.devices.worker.test_large_fleet import report; report(count={count}, stretch_s={stretch_s})"


def report(*, count: int, stretch_s: int) -> None:
    """Run in a process of its own: resident MiB after one stretch of time and after three more, and what was written in those."""
    result: dict[str, float] = {}

    async def rest(planes: WorkerHarness, seconds: int) -> int:
        """Let time go by, without a memory of what was asked; how many writes of the workers there were."""
        count = 0
        for _ in range(seconds // 10):
            await planes.harness.clock.sleep(10)
            count += len(planes.writes)
            for seen in (planes.writes, planes.secret_reads, planes.harness.writes, planes.harness.api.audit):
                seen.clear()
        gc.collect()
        return count

    async def scenario(planes: WorkerHarness) -> None:
        planes.harness.api.store.window = 200  # what the server remembers for late watches would grow for hours
        names = [f"access-{number}" for number in range(1, count + 1)]
        for number, name in enumerate(names, start=1):
            await planes.switch(name, number=number)
        await planes.node()
        await planes.network()
        await rest(planes, 300)
        for name in names:
            assert await planes.harness.is_ready(name), name
        before = {name: (await planes.sample(name))["sampleSequence"] for name in names}
        await rest(planes, stretch_s)
        result["first"] = rss_mib(os.getpid())
        result["writes"] = await rest(planes, 3 * stretch_s)
        result["last"] = rss_mib(os.getpid())
        after = [(await planes.sample(name))["sampleSequence"] - before[name] for name in names]
        result["samples"] = min(after)

    with tempfile.TemporaryDirectory() as directory:
        in_planes(Path(directory), scenario)
    print(json.dumps({**result, "most": rss_mib(os.getpid(), peak=True)}))


@pytest.mark.soak
@pytest.mark.timeout(3600)
def test_many_devices_need_less_than_300_mib_and_no_more_from_stretch_to_stretch() -> None:
    count, stretch_s = 20, 100
    program = PROGRAM.format(count=count, stretch_s=stretch_s)
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False, timeout=3600)
    assert done.returncode == 0, done.stderr[-4000:]
    result = json.loads(done.stdout.splitlines()[-1])
    assert result["samples"] >= 4 * stretch_s // 100 - 2, "every device is sampled at a third of 300 s"
    due = 3 * stretch_s * (1 / 10 + 1 / 60 + 1 / 100)
    assert result["writes"] <= 1.1 * count * due, "Leases, heartbeats and samples, and nothing else"
    assert result["most"] < MOST_MIB, "with API server, manager and switches in the same process"
    assert result["last"] < result["first"] + 15
