"""`doctor` tells a fleet that is past the limit of history subscriptions what to set."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.nodes.deployments.plan import Plane, WorkerNamespace, desired_objects
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.resources import DEPLOYMENT
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome
from gitops_ctl.workflows.doctor.subscriptions import check_subscriptions

TENANT = WorkerNamespace(
    namespace="campus", accounts={plane: plane.value for plane in Plane}, secrets=(), lease_namespace="campus"
)


def check(devices, *, workers=1, manager=None, **options):
    settings = ManagedTopologyOptions(worker_image="image", **{"history": "local", **options})
    objects = desired_objects(replace(TENANT, network_workers=workers), settings)
    deployments = [item.manifest for item in objects if item.resource is DEPLOYMENT]
    fleet = [{"metadata": {"namespace": "campus", "name": f"access-{number}"}} for number in range(devices)]
    return list(check_subscriptions(CheckedInstallation(None, "", "system", manager), deployments, fleet))


@pytest.mark.parametrize(
    ("devices", "options"),
    [
        (200, {}),
        (201, {"history": "off"}),
        (201, {"history": ""}),
        (201, {"history_sessions": 0}),
        (300, {"workers": 2}),
    ],
)
def test_there_is_no_warning_within_the_limit_or_without_subscriptions(devices, options):
    assert check(devices, **options) == []


@pytest.mark.parametrize(("devices", "sessions", "workers"), [(201, 300, 1), (1000, 1000, 1), (2000, 1000, 3)])
def test_the_warning_ends_once_its_fix_is_followed(devices, sessions, workers):
    (on_server,) = check(devices)
    (in_cluster,) = check(devices, manager={"kind": "Deployment"})

    assert (on_server.outcome, f" {devices - 200} " in on_server.message) == (CheckOutcome.WARNING, True)
    assert f"--history-sessions {sessions}" in on_server.fix
    assert f"history-sessions: {sessions}" in in_cluster.fix
    assert (f"--network-workers {workers}" in on_server.fix, f"campus={workers}" in in_cluster.fix) == (
        workers > 1,
    ) * 2
    assert check(devices, workers=workers, history_sessions=sessions) == []
