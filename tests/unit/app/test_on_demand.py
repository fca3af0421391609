"""Optional domains are imported and started only when their kinds are in use."""

import asyncio
import subprocess
import sys
from functools import partial

import pytest

from gitops_ctl.api.gitops.model_deployment import ModelDeployment
from gitops_ctl.api.kinds import ALL_KINDS, OPTIONAL_KINDS, get_crd_name
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.app.controllers import build_controllers
from gitops_ctl.app.on_demand import OnDemandDomain, wait_for_group
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.errors import NotFound, Unavailable
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import run_informers
from gitops_ctl.workflows.crds import CHECKED_CRDS
from tests.doubles.apiserver import FakeApiServer
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.peer_crds import install, kueue_crds
from tests.support.api.model_deployments import build_deployment, build_role
from tests.support.sync.harness import TIMING
from tests.support.waiting import until

pytestmark = pytest.mark.ci

IDLE_MANAGER = """
import asyncio, sys, tempfile
from pathlib import Path
import gitops_ctl.cli.run.manager as command
from gitops_ctl.app import manager
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.rules.holds import may_hold
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube import resources

async def main():
    async with manager.KubeClient(ClusterConfig("http://server.example.net"), component="tests") as client:
        controllers = manager.build_controllers(
            client,
            cache=Path(sys.argv[1]),
            events=manager.EventRecorder(client, instance="tests"),
            require_leader=lambda: None,
            scheduling=command.SchedulingOptions(),
            devices=manager.ManagedTopologyOptions(),
            network=command.NetworkOptions(namespaces=("campus",), worker_image="worker"),
        )
        manager.measure_domains(manager.Metrics(requests=dict), controllers.domains)
        assert len(controllers.domains.enabled) == 5

asyncio.run(main())
for kind in (resources.TALOS_CLUSTER, resources.ROLLOUT, resources.NETWORK_CONTROLLER, resources.CLUSTER_QUEUE):
    assert may_hold(kind.gvk.group_kind), kind
print(*sys.modules)
"""


class Controllers:
    def __init__(self):
        self.queues = {}
        self.running, self.stopped = asyncio.Event(), asyncio.Event()

    async def run(self):
        self.running.set()
        await self.stopped.wait()

    def stop(self):
        self.stopped.set()


@pytest.mark.slow
def test_an_idle_manager_has_every_rule_and_no_optional_controller(tmp_path):
    done = subprocess.run(
        [sys.executable, "-c", IDLE_MANAGER, str(tmp_path)], capture_output=True, text=True, check=False, timeout=120
    )
    assert done.returncode == 0, done.stderr
    domains = (
        "clusters.operations",
        "clusters.scheduling",
        "network_controllers",
        "devices.config",
        "devices.nodes",
        "devices.upgrades",
    )
    unwanted = {
        "cel_expr_python",
        "rich",
        "gitops_ctl.api.kinds",
        *(f"gitops_ctl.{name}.controller" for name in domains),
    }
    assert unwanted & set(done.stdout.split()) == set()


def test_the_checked_crds_are_those_of_the_kinds_that_are_not_optional():
    assert set(CHECKED_CRDS) == {get_crd_name(kind) for kind in ALL_KINDS if kind not in OPTIONAL_KINDS}


async def test_any_one_trigger_starts_the_domain_and_ends_the_others():
    controllers, used, waiting, ended, seen = Controllers(), asyncio.Event(), asyncio.Event(), asyncio.Event(), []

    async def wait_forever():
        waiting.set()
        try:
            await asyncio.Event().wait()
        finally:
            ended.set()

    domain = OnDemandDomain("shared", lambda: controllers, [wait_forever, used.wait])
    domain.when_loaded(seen.append)
    task = asyncio.create_task(domain.run())
    await waiting.wait()
    assert (domain.loaded, seen) == (None, [])
    used.set()
    await asyncio.wait_for(controllers.running.wait(), 60)
    assert (seen, ended.is_set()) == ([controllers], True)
    domain.stop()
    await asyncio.wait_for(task, 60)


async def test_a_domain_that_is_stopped_while_it_waits_is_never_built():
    domain = OnDemandDomain("shared", partial(pytest.fail, "built"), [asyncio.Event().wait])
    task = asyncio.create_task(domain.run())
    await asyncio.sleep(0)
    domain.stop()
    await asyncio.wait_for(task, 60)
    assert domain.loaded is None


async def test_an_api_group_is_polled_through_errors_until_it_is_served():
    errors = [NotFound("absent"), Unavailable("down")]

    class Server:
        clock = property(lambda self: self)

        async def sleep(self, _seconds):
            pass

        async def get(self, _path):
            if errors:
                raise errors.pop()
            return {}

    await wait_for_group(Server(), "kueue.x-k8s.io")
    assert not errors


def build_open_crd(kind):
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{kind.plural}.{kind.gvk.group}", "labels": {"app.kubernetes.io/part-of": "gitops-ctl"}},
        "spec": {
            "group": kind.gvk.group,
            "names": {"kind": kind.gvk.kind, "plural": kind.plural},
            "scope": "Namespaced" if kind.namespaced else "Cluster",
            "versions": [{"name": kind.gvk.version, "served": True, "storage": True, "schema": schema}],
        },
    }


@pytest.mark.parametrize(
    ("kind", "name"),
    [
        (resources.TALOS_CLUSTER, "cluster_operations"),
        (resources.TOPOLOGY_SOURCE, "scheduling"),
        (resources.MODEL_DEPLOYMENT, "scheduling"),
        (resources.DEVICE, "fleet"),
        (resources.IOSXE_CONFIG, "fleet"),
    ],
    ids=lambda value: getattr(value, "plural", value),
)
async def test_the_first_object_of_a_kind_that_is_installed_later_starts_only_its_domain(tmp_path, kind, name):
    async with FakeApiServer() as server, KubeClient(ClusterConfig(server.url), component="tests") as client:
        domains = build_controllers(
            client,
            cache=tmp_path,
            events=EventRecorder(client, instance="tests"),
            require_leader=lambda: None,
            timing=TIMING,
            scheduling=SchedulingOptions(model_namespaces=("team",)),
            devices=ManagedTopologyOptions(),
        ).domains.enabled

        def list_started():
            return [domain.name for domain in domains if domain.loaded is not None]

        running = asyncio.gather(*(domain.run() for domain in domains))
        try:
            await client.create("/api/v1/namespaces", {"metadata": {"name": "team"}})
            if kind is resources.MODEL_DEPLOYMENT:
                install(server.api, [build_open_crd(resources.TOPOLOGY_SOURCE)])
            await until(lambda: client.calls["list", kind.plural], what="the kind is asked for")
            await client.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", build_open_crd(kind))
            await until(lambda: client.calls["watch", kind.plural], what="the kind is watched")
            assert list_started() == []
            obj = {"apiVersion": kind.gvk.api_version, "kind": kind.gvk.kind, "metadata": {"name": "first"}}
            await client.create(kind.path("team"), obj)
            assert await until(list_started, what="a domain starts") == [name]
        finally:
            for domain in domains:
                domain.stop()
            await running


async def test_a_model_deployment_gets_a_status_although_no_namespace_is_enabled(tmp_path):
    async with (
        FakeApiServer(ApiServer(lag=0)) as server,
        KubeClient(ClusterConfig(server.url), component="tests") as client,
    ):
        await client.create("/api/v1/namespaces", {"metadata": {"name": "team"}})
        install(server.api, [build_crd(ModelDeployment)])
        await client.create(resources.MODEL_DEPLOYMENT.path("team"), build_deployment(build_role("decode")))
        events = EventRecorder(client, instance="tests")
        domains = build_controllers(
            client, cache=tmp_path, events=events, require_leader=lambda: None, scheduling=SchedulingOptions()
        ).domains

        async def read_conditions():
            status = (await client.get(resources.MODEL_DEPLOYMENT.path("team", "chat"))).get("status", {})
            return {item["type"]: (item["status"], item["reason"]) for item in status.get("conditions", ())}

        running = asyncio.gather(*(domain.run() for domain in domains.enabled))
        try:
            conditions = await until(read_conditions, what="a status")
        finally:
            for domain in domains.enabled:
                domain.stop()
            await running
    assert conditions == {"Ready": ("False", "NamespaceNotEnabled"), "Stalled": ("True", "NamespaceNotEnabled")}
    assert domains.scheduling.loaded is None


@pytest.mark.parametrize("has_kueue", [False, True])
async def test_delivery_asks_only_for_the_kinds_of_the_jobs_that_run_here(tmp_path, has_kueue):
    api = ApiServer(lag=0)
    install(api, [*map(build_crd, ALL_KINDS), *(kueue_crds() if has_kueue else ())])
    async with FakeApiServer(api) as server, KubeClient(ClusterConfig(server.url), component="tests") as client:
        events = EventRecorder(client, instance="tests")
        options = {"timing": TIMING, "scheduling": SchedulingOptions()}
        controllers = build_controllers(client, cache=tmp_path, events=events, require_leader=lambda: None, **options)
        expected = {"GitSource", "Sync", "TalosCluster", "TalosOperation", "ModelDeployment", "TopologySource"}
        expected |= {"ClusterQueue"} if has_kueue else set()

        def is_complete():
            live = controllers.deliveries.get_live_objects()
            return live is not None and live.objects.keys() == expected

        async with run_informers(controllers.sources.informer, controllers.syncs.informer):
            running = asyncio.create_task(controllers.deliveries.run())
            try:
                await until(is_complete, what="the kinds are listed")
            finally:
                controllers.deliveries.stop()
                await running

        asked = {plural for _, plural in client.calls} & {"clusterqueues", "iosxeconfigs", "networkcontrollers"}
        assert asked == ({"clusterqueues"} if has_kueue else set())
