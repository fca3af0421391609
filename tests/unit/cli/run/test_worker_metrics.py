"""The metrics endpoint of the cluster worker."""

from collections import Counter
from pathlib import Path

import aiohttp

from gitops_ctl.cli.run.cluster_worker import ClusterWorkerSettings, _build_apps
from gitops_ctl.kube.telemetry.cluster_worker_metrics import ClusterWorkerMetrics
from gitops_ctl.kube.telemetry.endpoints import Endpoints


class FakeRunner:
    """A fake cluster with two machines."""

    running = 1

    def machine_states(self) -> Counter[str]:
        return Counter(reachable=1, unseen=1)


class FakeWorker:
    is_ready = True
    runners = (FakeRunner(), FakeRunner())


def settings(metrics: str) -> ClusterWorkerSettings:
    return ClusterWorkerSettings(None, None, "net", "w", Path("/etc"), "off", 0, 10.0, "127.0.0.1:0", metrics)


async def test_metrics_are_served_where_an_address_is_given() -> None:
    calls = {("get", "taloscluster"): 3}
    metrics = ClusterWorkerMetrics(requests=lambda: calls)
    metrics.effects.labels("apply-mode", "Done").inc()
    async with (
        Endpoints(_build_apps(settings("127.0.0.1:0"), FakeWorker(), metrics)) as served,  # type: ignore[arg-type]
        aiohttp.ClientSession() as session,
        session.get(f"http://{served.addresses['metrics']}/metrics") as response,
    ):
        lines = (await response.text()).splitlines()
    assert "gitops_ctl_worker_clusters 2.0" in lines
    assert 'gitops_ctl_worker_machines{state="reachable"} 2.0' in lines
    assert 'gitops_ctl_worker_machines{state="unreachable"} 0.0' in lines
    assert 'gitops_ctl_worker_machines{state="unseen"} 2.0' in lines
    assert "gitops_ctl_worker_effects_running 2.0" in lines
    assert 'gitops_ctl_worker_effects_total{action="apply-mode",result="Done"} 1.0' in lines
    assert 'rest_client_requests_total{resource="taloscluster",verb="get"} 3.0' in lines


def test_without_an_address_there_are_none() -> None:
    assert set(_build_apps(settings(""), FakeWorker(), ClusterWorkerMetrics())) == {"health"}  # type: ignore[arg-type]
