"""Every kind of worker Pod has probes that reach its process, time to finish a request, and the settings of the chart."""

from copy import deepcopy
from dataclasses import replace

import kubernetes_validate
import pytest

from gitops_ctl.cli.run.cluster_worker import worker
from gitops_ctl.cli.run.manager import manager
from gitops_ctl.clusters.operations.worker.cluster import WorkerIntervals
from gitops_ctl.devices.model.names import NODE_TYPE, TYPE_VIRTUAL
from gitops_ctl.devices.nodes.deployments.plan import Plane, WorkerNamespace, desired_objects
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.worker.network.worker import DRAIN_S
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.network_controllers.plan.lifecycle import decide_worker
from gitops_ctl.network_controllers.plan.manifests import build_manifests
from gitops_ctl.network_controllers.plan.workers import _is_current
from tests.support.network_controllers.manager import DESCRIPTORS, OPTIONS, a_stored_controller
from tools.render_install import chart_objects

SETTINGS = {
    "nodeSelector": {"example.net/management": "true"},
    "tolerations": [{"operator": "Exists"}],
    "labels": {"example.net/team": "network"},
    "priorityClassName": "infrastructure",
    "resources": {"requests": {"cpu": 0.5, "memory": "1Gi"}, "limits": {"cpu": 2, "memory": "1Gi"}},
}


def list_objects(kind, settings={}):  # noqa: B006
    workers = [{"namespace": "team", "clusters": [{"name": "a", "talosconfig": "a"}]}]
    rendered = chart_objects({"workers": workers, "devices": "campus", "workerPods": settings})
    if kind == "cluster":
        return rendered
    deployment = next(obj for obj in rendered if obj["kind"] == "Deployment")
    _, *arguments = deployment["spec"]["template"]["spec"]["containers"][0]["args"]
    pod = manager.make_context("manager", arguments).params["worker_pod"]
    if kind == "controller":
        controller = a_stored_controller()
        decision = decide_worker(controller, owner=controller, configs=(), descriptors=DESCRIPTORS)
        return build_manifests(decision.worker, replace(OPTIONS, worker_pod=pod)).values()
    accounts = {plane: plane.value for plane in Plane}
    tenant = WorkerNamespace(namespace="campus", accounts=accounts, secrets=(), lease_namespace="campus")
    objects = desired_objects(
        tenant, ManagedTopologyOptions(worker_image="gitops-ctl:1", image_source_ca="ca", worker_pod=pod)
    )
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


@pytest.mark.ci
@pytest.mark.parametrize("kind", ["network", "node", "controller", "cluster"])
def test_every_worker_takes_the_settings_and_stays_off_the_nodes_of_switches(kind):
    deployment = [obj for obj in list_objects(kind, SETTINGS) if obj["kind"] == "Deployment"][-1]
    kubernetes_validate.validate(deployment, "1.36", strict=True)
    template = deployment["spec"]["template"]
    pod = template["spec"]
    placement = ("nodeSelector", "tolerations", "priorityClassName")
    assert [pod[name] for name in placement] == [SETTINGS[name] for name in placement]
    resources = pod["containers"][0]["resources"]
    assert (float(resources["requests"]["cpu"]), resources["limits"]["memory"]) == (0.5, "1Gi")
    assert template["metadata"]["labels"] == {**deployment["spec"]["selector"]["matchLabels"], **SETTINGS["labels"]}
    [term] = pod["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
    assert term["matchExpressions"] == [{"key": NODE_TYPE, "operator": "NotIn", "values": [TYPE_VIRTUAL]}]


@pytest.mark.ci
def test_a_controller_worker_is_replaced_when_a_setting_goes_but_not_when_the_server_rewrites_one():
    plain, wanted = ([*list_objects("controller", settings)][-1] for settings in ({}, SETTINGS))
    stored = deepcopy(wanted)
    stored["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = "500m"
    assert _is_current(stored, wanted)
    assert not _is_current(stored, plain)
    assert not _is_current(plain, wanted)
