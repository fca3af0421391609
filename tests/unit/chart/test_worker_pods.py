"""Every kind of worker Pod has probes that reach its process, and time to finish a request."""

import kubernetes_validate
import pytest

from gitops_ctl.cli.run.cluster_worker import worker
from gitops_ctl.clusters.operations.worker.cluster import WorkerIntervals
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.nodes.workers.plan import Plane, WorkerNamespace, desired_objects
from gitops_ctl.devices.worker.network.worker import DRAIN_S
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.network_controllers.plan.lifecycle import decide_worker
from gitops_ctl.network_controllers.plan.manifests import build_manifests
from tests.support.network_controllers.manager import DESCRIPTORS, OPTIONS, a_stored_controller
from tools.render_install import chart_objects


def list_objects(kind):
    if kind == "cluster":
        return chart_objects({"workers": [{"namespace": "team", "clusters": [{"name": "a", "talosconfig": "a"}]}]})
    if kind == "controller":
        controller = a_stored_controller()
        decision = decide_worker(controller, owner=controller, configs=(), descriptors=DESCRIPTORS)
        return build_manifests(decision.worker, OPTIONS).values()
    accounts = {plane: plane.value for plane in Plane}
    tenant = WorkerNamespace(namespace="campus", accounts=accounts, secrets=(), lease_namespace="campus")
    objects = desired_objects(tenant, ManagedTopologyOptions(worker_image="gitops-ctl:1", image_source_ca="ca"))
    return [item.manifest for item in objects if item.manifest and item.plane == kind]


@pytest.mark.parametrize("kind", ["network", "node", "controller", "cluster"])
def test_the_probes_reach_the_worker_and_outlast_a_rollback_timer(kind):
    deployment = [obj for obj in list_objects(kind) if obj["kind"] == "Deployment"][-1]
    kubernetes_validate.validate(deployment, "1.36", strict=True)
    pod = deployment["spec"]["template"]["spec"]
    [container] = pod["containers"]
    _, command, *arguments = container["args"]
    given = worker.commands[command].make_context(command, arguments, resilient_parsing=True).params
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    assert (given["health_address"], given["metrics_address"]) == (f":{ports['health']}", f":{ports['metrics']}")
    for name, path in (("livenessProbe", "/healthz"), ("readinessProbe", "/readyz")):
        probe = container[name]
        assert probe["httpGet"] == {"path": path, "port": "health"}
        assert probe["periodSeconds"] * probe["failureThreshold"] >= 300
    assert pod["terminationGracePeriodSeconds"] >= 10 + max(
        DRAIN_S, RetryIntervals().drain_s, WorkerIntervals().drain_s
    )
