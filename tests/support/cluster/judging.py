"""The manager's own wiring of verdicts, metrics and notifications, on a cluster in which nothing else moves.

The objects go straight into the store of the API server double, so a test can give any status. Use a virtual loop.
"""

import asyncio
import re
from contextlib import asynccontextmanager

from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import get_custom_kind
from gitops_ctl.app.controllers import build_controllers
from gitops_ctl.app.monitoring import ResourceMonitor
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube import resources
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import run_informers
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.notify import record
from gitops_ctl.notify.notifier import Notifier
from gitops_ctl.notify.outbox import NotifyDependencies
from gitops_ctl.web.snapshot import LISTED
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clocks import ShiftedClock
from tests.support.notify.endpoints import KEY, write_settings
from tests.support.simulation.loop import BEGIN_S, LoopClock

RESOURCES = {resource.gvk.kind: resource for resource in (*LISTED, resources.DEPLOYMENT)}
KINDS = {kind.kind: kind for kind in map(get_custom_kind, ALL_KINDS)}
_ENDPOINT = {"name": "pager", "webhook": "https://pager.example.net/", "signingKey": KEY}
"""Nothing is sent there: the manager's sender is replaced."""
_OPEN = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}


def build_open_crd(resource, *, is_ours=True):
    """Return a CRD that accepts any object."""
    gvk = resource.gvk
    status = {**_OPEN, "properties": {"verdict": _OPEN}}
    schema = {"openAPIV3Schema": {**_OPEN, "properties": {"status": status}}}
    version = {"name": gvk.version, "served": True, "storage": True, "subresources": {"status": {}}, "schema": schema}
    labels = {"app.kubernetes.io/part-of": "gitops-ctl" if is_ours else "another"}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{resource.plural}.{gvk.group}", "labels": labels},
        "spec": {
            "group": gvk.group,
            "names": {"kind": gvk.kind, "plural": resource.plural},
            "scope": "Namespaced" if resource.namespaced else "Cluster",
            "versions": [version],
        },
    }


class JudgingManager:
    """`sent` has the notifications that an endpoint got."""

    def __init__(self, directory):
        self.clock = ShiftedClock(LoopClock(), wall_s=-BEGIN_S)  # it starts at the MOMENT of the sample objects
        self.api = ApiServer(lag=0, now=self.clock.wall)
        self.client = direct_client(self.api, component="manager", clock=self.clock)
        self.metrics = Metrics()
        self.sent = []
        self.settings = write_settings(directory / "endpoints.yaml", _ENDPOINT)
        self.controllers = build_controllers(
            self.client,
            cache=directory / "clones",
            events=EventRecorder(self.client, instance="tests"),
            require_leader=lambda: None,
            devices=ManagedTopologyOptions(),
            scheduling=SchedulingOptions(),
            network=NetworkOptions(namespaces=frozenset(["campus"]), worker_image="worker"),
        )

    def put(self, obj):
        """Store an object as another writer would: its verdict stays."""
        stored = self.get(obj) or {}
        verdict = {name: value for name, value in stored.get("status", {}).items() if name == "verdict"}
        metadata = {"uid": "/".join((obj["kind"], *get_key(obj))), "generation": 1, **obj["metadata"]}
        new = {**obj, "metadata": metadata, "status": {**obj.get("status", {}), **verdict}}
        self.api.store.put(_get_collection(obj), get_key(obj), new)

    def get(self, obj):
        return self.api.store.get(_get_collection(obj), get_key(obj))

    def get_verdict(self, obj):
        return self.get(obj)["status"].get("verdict")

    def read_columns(self, obj):
        """Return the first two columns of `kubectl get`, by the paths of the shipped CRD."""
        cells = []
        for column in KINDS[obj["kind"]].list_columns()[:2]:
            value = self.get(obj)
            for name in re.findall(r"\w+", column.path):
                value = value.get(name, {})
            cells.append(value or "")
        return tuple(cells)

    def read_metric(self, name):
        """Return the labels and the value of each sample."""
        samples = (sample for family in self.metrics.registry.collect() for sample in family.samples)
        return [(sample.labels, sample.value) for sample in samples if sample.name == f"gitops_ctl_resource_{name}"]

    def count_writes(self):
        return sum((entry.verb, entry.subresource) == ("patch", "status") for entry in self.api.audit)

    async def _send(self, _endpoint, notifications, _cluster):
        self.sent += notifications

    @asynccontextmanager
    async def run(self, objects, *, crds=()):
        """Run with these objects. `crds` replace the CRDs of the same name."""
        used = {"GitSource", "Sync", "Proposal", "CiscoDevice", "IOSXEConfig", *(obj["kind"] for obj in objects)}
        served = (build_open_crd(resource) for resource in LISTED if resource.gvk.kind in used)
        definitions = {crd["metadata"]["name"]: crd for crd in (*served, *crds)}
        for crd in definitions.values():
            await self.client.create(resources.CRDS_PATH, crd)
        await self.client.create(resources.CONFIG_MAP.path("default"), {"metadata": {"name": record.RECORD_NAME}})
        for obj in objects:
            self.put(obj)

        controllers = self.controllers
        monitor = ResourceMonitor(controllers, holds=lambda _source: True)
        self.metrics.resources.read = monitor.list_states
        self.metrics.resources.clock = self.clock
        notifier = Notifier(
            self.settings, NotifyDependencies(self.clock, self._send, lambda *_: None, self.metrics.notifications)
        )
        is_elected = asyncio.Event()
        is_elected.set()

        # Only the informers of the other controllers run, so that they write no status.
        fleet = controllers.domains.fleet.load()
        network = controllers.domains.network_controllers.load()
        informers = (
            *(item.informer for item in (controllers.sources, controllers.syncs, controllers.proposals)),
            *fleet.configs.informer.members,
            fleet.rollouts.rollouts,
            fleet.devices.caches.devices,
            fleet.devices.caches.deployments,
            network.controllers,
            network.configs,
        )
        work = asyncio.gather(
            controllers.deliveries.run(),
            controllers.verdicts.run(),
            notifier.run(),
            monitor.notify(notifier, record.RecordStore(self.client, "default"), is_elected, self.client),
        )
        try:
            async with self.client, run_informers(*informers):
                yield self
            assert not work.done(), work.exception()
        finally:
            work.cancel()
            await asyncio.gather(work, return_exceptions=True)


def _get_collection(obj):
    resource = RESOURCES[obj["kind"]]
    return resource.gvk.group, resource.plural
