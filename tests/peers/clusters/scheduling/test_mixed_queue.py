"""Real Kueue: one queue takes a job whose head runs on a CPU Node, and whose workers need GPUs."""

import pytest

from tests.doubles.kueue_objects import condition
from tests.peers.clusters.scheduling.test_gpu_queues import hall, run_controller
from tests.support.clusters.scheduling.harness import WORKLOADS

__all__ = ["hall"]
pytestmark = [pytest.mark.peers, pytest.mark.slow, pytest.mark.timeout(400)]


async def test_the_head_is_on_the_cpu_node_and_the_cpu_queue_cannot_give_that_out_again(hall):
    await hall.add_mixed_pool()
    await hall.put_queue("cpu")
    async with run_controller(hall.admin):
        await hall.until_queue("True/Ready", "cpu")
        assert await hall.run_with_head("ray") == [{"head"}, {"n1", "n2"}]

        await hall.submit("whole", queue="cpu", requests={"cpu": "16"})
        await hall.until(f"{WORKLOADS}/whole", lambda job: condition(job, "QuotaReserved") == "False")
        assert await hall.run("rest", queue="cpu", requests={"cpu": "14"}) == {"head"}
