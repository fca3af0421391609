"""The worker is killed at every write of a project that has every section of Catalyst Center."""

import asyncio
import re
from collections import Counter
from contextlib import suppress

import pytest

from tests.support.network_controllers.catalyst_center import load_project_case
from tests.support.network_controllers.engine import start_engine, summarize

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(600)]

LONGER_THAN_ANY_WAIT_S = 7200
IDLE_RECONCILES = 3
"""One sees the Leases of a killed worker, one takes them over, and one shows that nothing follows."""


def count_writes(engine):
    writes = (f"{item.method} {item.path.partition('/api/')[2][3:]}" for item in engine.simulator.mutations)
    return Counter(re.sub("[-0-9a-f]{36}", "ID", write) for write in writes)


async def reconcile_until_killed(engine, *, spared):
    """Kill the process at the write after `spared` ones, and start another. Return the writes that were sent."""
    task, sent = asyncio.create_task(engine.reconcile()), []

    async def kill(request):
        sent.append(request)
        if len(sent) > spared:
            task.cancel()

    engine.on_mutation = kill
    with suppress(asyncio.CancelledError):
        await task
    if task.cancelled():
        await engine.restart()
    engine.clock.now_s += LONGER_THAN_ANY_WAIT_S
    return sent


async def run_until_stopped(engine, *, spared=0):
    """Kill the worker at each write after the first `spared` ones, until it sends nothing more. Return the status."""
    idle = 0
    while idle < IDLE_RECONCILES:
        sent = await reconcile_until_killed(engine, spared=spared)
        idle, spared = 0 if sent else idle + 1, max(0, spared - len(sent))
        assert len(engine.simulator.mutations) < 500
    return await engine.read_status()


async def test_a_write_is_repeated_only_if_it_cannot_be_read_back_and_once_for_each_request(start_engine):
    undisturbed = await start_engine(load_project_case())
    await undisturbed.put_config(mode="apply")
    await undisturbed.converge(most=1)

    engine, lost = await start_engine(load_project_case()), []
    await engine.put_config(mode="apply")
    status = await run_until_stopped(engine)
    while summarize(status) != ("InSync", "InSync"):
        assert summarize(status) == ("Failed", "TaskTimeout")
        (task,) = status["tasks"]
        assert task["operation"] not in lost
        lost.append(task["operation"])

        before = count_writes(engine)
        await engine.put_config(mode="apply", driftDetectInterval=f"{len(lost)}h")
        await run_until_stopped(engine)
        assert count_writes(engine) == before

        await engine.request_reconcile(str(len(lost)))
        status = await run_until_stopped(engine, spared=1)

    assert Counter(operation.split()[1] for operation in lost) == {"template_deploy": 3, "reprovision": 1}
    # A wireless controller in the state REPROVISION gets the same request twice in any case.
    repeated = Counter({"POST template-programmer/template/deploy": 3, "POST wirelessControllers/ID/provision": 1})
    assert count_writes(engine) == count_writes(undisturbed) + repeated
