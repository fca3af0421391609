"""The `/metrics` endpoint of a running manager."""

import aiohttp
import pytest

from gitops_ctl.app.metrics import build_refresher
from gitops_ctl.kube.telemetry.endpoints import Endpoints, build_metrics_app
from gitops_ctl.kube.telemetry.metrics import Metrics
from tests.support.cluster.controllers import RunningControllers, config_map, people, running_controllers  # noqa: F401
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


async def test_metrics_show_requests_queues_syncs_and_objects(harness: RunningControllers) -> None:
    assert harness.rooms is not None
    syncs, sources = harness.rooms.syncs, harness.rooms.sources
    metrics = Metrics(requests=lambda: harness.manager.calls)
    metrics.controllers.instrument("gitsource", sources.queue)
    metrics.controllers.instrument("sync", syncs.queue)
    refresh = build_refresher(metrics, syncs=syncs.syncs)
    harness.push({"site/broken.yaml": config_map("broken").replace('"1"', "1")})
    async with Endpoints({"metrics": (build_metrics_app(metrics, refresh=refresh), "127.0.0.1:0")}) as served:
        async with aiohttp.ClientSession() as session:

            async def values() -> dict[str, float]:
                async with session.get(f"http://{served.addresses['metrics']}/metrics") as reply:
                    lines = (await reply.text()).splitlines()
                return {line.rpartition(" ")[0]: float(line.rpartition(" ")[2]) for line in lines if line[0] != "#"}

            async def held() -> dict[str, float]:
                result = await values()
                return result if result['gitops_ctl_objects{state="held"}'] == 1.0 else {}

            result = await until(held, what="the held object is counted")
    assert result['rest_client_requests_total{resource="configmaps",verb="apply"}'] >= 1.0
    assert result['gitops_ctl_syncs{ready="False"}'] == 1.0
    assert result['gitops_ctl_syncs{ready="True"}'] == 0.0
    assert result['gitops_ctl_objects{state="applied"}'] == 1.0
    assert result['workqueue_depth{name="sync"}'] == 0.0
    assert result['workqueue_adds_total{name="sync"}'] >= 1.0
    assert {'workqueue_depth{name="gitsource"}', 'workqueue_unfinished_work_seconds{name="sync"}'} <= result.keys()
